/* The statements that an interactive transaction has run, each with the digest of its
 * result. With them a leader can run the transaction again (command/tx.h). */
#ifndef DBR_SESSIONS_TX_HISTORY_H
#define DBR_SESSIONS_TX_HISTORY_H

#include "base/arena.h"
#include "base/buf.h"
#include "debros.h"

/* A zeroed one is empty. */
struct dbr_tx_history {
    struct dbr_buf statements; /* debros_statement, which point into `arena` */
    struct dbr_buf digests;
    size_t size;     /* on the wire, at most */
    bool is_dropped; /* it grew too large for one request, and is empty for ever */
    struct dbr_arena arena;
};

void dbr_tx_history_finish(struct dbr_tx_history *history);
/* What these statements add to the `size` of a history. */
size_t dbr_tx_history_size_of(const debros_statement *statements, size_t n);
/* Whether one request can hold the history and these statements. */
bool dbr_tx_history_fits(const struct dbr_tx_history *history,
                         const debros_statement *statements, size_t n);
/* Copies the statements, or drops the history if they do not fit. False: out of memory.
 */
bool dbr_tx_history_add(struct dbr_tx_history *history,
                        const debros_statement *statements, size_t n,
                        debros_bytes digests);
const debros_statement *dbr_tx_history_at(const struct dbr_tx_history *history, size_t i);
/* Whether statement `i` had this digest. */
bool dbr_tx_history_saw(const struct dbr_tx_history *history, size_t i,
                        debros_bytes digest);

#endif
