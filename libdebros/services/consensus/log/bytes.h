/* The log is bounded by bytes too: entries differ by a factor of a hundred thousand. When
 * what was applied since the last snapshot is large, the next one is due at once; and it
 * keeps no more entries than fit. */
#ifndef DBR_CONSENSUS_LOG_BYTES_H
#define DBR_CONSENSUS_LOG_BYTES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct dbr_consensus;
struct dbr_consensus_config;
struct dbr_log_state;

struct dbr_log_bytes {
    size_t applied; /* since the last snapshot */
    size_t covered; /* by the snapshot under way */
};

/* A command of `len` bytes is applied. */
void dbr_log_bytes_applied(struct dbr_consensus *c, size_t len);
/* Do the bytes ask for a snapshot? */
bool dbr_log_bytes_are_due(const struct dbr_consensus *c);
/* A snapshot of everything applied begins: returns how many entries to keep below it. */
unsigned dbr_log_bytes_snapshot(struct dbr_consensus *c);
/* It ends at entry `to` instead of `from`. Returns the same. */
unsigned dbr_log_bytes_shorten(struct dbr_consensus *c, uint64_t from, uint64_t to);
/* How many entries up to the snapshot of a log that was opened are of this kind. */
uint64_t dbr_log_bytes_trailing(const struct dbr_consensus_config *config,
                                const struct dbr_log_state *state);
/* The snapshot came to nothing. */
void dbr_log_bytes_failed(struct dbr_consensus *c);

#endif
