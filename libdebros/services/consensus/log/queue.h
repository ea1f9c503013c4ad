/* The operations that wait for the disk, in the one order in which they are made
 * durable. */
#ifndef DBR_CONSENSUS_LOG_QUEUE_H
#define DBR_CONSENSUS_LOG_QUEUE_H

#include <stdbool.h>

#include "base/buf.h"
#include "consensus/log/entries.h"
#include "consensus/log_op.h"

struct dbr_log_item {
    struct dbr_log_op op;
    struct dbr_log_item *after;
    /* The last entry of an APPEND that the log still holds: others may have taken the
     * place of those behind it. 0: none. */
    uint64_t holds;
    struct dbr_entries_block *block; /* what op.entries points to */
    struct dbr_buf configuration;    /* and op.configuration */
    struct dbr_buf descriptor;       /* and op.descriptor */
    struct dbr_buf terms;            /* and op.terms */
};

struct dbr_log_queue {
    struct dbr_log_item *first;
    struct dbr_log_item *last;
    uint64_t last_seq;
    uint64_t durable_seq;
    uint64_t last_meta_seq; /* of the youngest TERM or VOTE */
    size_t changes;         /* unfinished APPEND, TRUNCATE and INSTALL */
};

/* A new op at the end, zeroed but for type and seq; NULL when memory is short. */
struct dbr_log_item *dbr_log_queue_add(struct dbr_log_queue *queue,
                                       enum dbr_log_op_type type);
/* The log has lost its entries from `index` on: who waits for them waits in vain. */
void dbr_log_queue_cut(struct dbr_log_queue *queue, uint64_t index);
/* Takes the first op out when its seq is at most `seq`, and counts it as durable. */
struct dbr_log_item *dbr_log_queue_take(struct dbr_log_queue *queue, uint64_t seq);
void dbr_log_queue_finish(struct dbr_log_queue *queue);
void dbr_log_item_free(struct dbr_log_item *item);

#endif
