/* What the replicated log asks of the disk: one ordered queue of operations. The
 * consensus machine owns an op and its memory until dbr_consensus_log_done() says that
 * the op with its `seq` is durable. store/ executes; a simulator may delay or drop. */
#ifndef DBR_CONSENSUS_LOG_OP_H
#define DBR_CONSENSUS_LOG_OP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/alloc.h"
#include "base/buf.h"
#include "base/bytes.h"

enum dbr_entry_type {
    DBR_ENTRY_COMMAND = 1, /* for the state machine */
    DBR_ENTRY_BARRIER = 2,
    DBR_ENTRY_CHANGE = 3 /* configuration, libraft's encoding */
};

struct dbr_log_entry {
    uint64_t term;
    enum dbr_entry_type type;
    debros_bytes data; /* a length without bytes: these are only on the disk */
};

static inline bool dbr_log_entry_has_data(const struct dbr_log_entry *entry)
{
    return entry->data.data != NULL || entry->data.len == 0;
}

/* Bytes of the records of log/terms.h. */
#define DBR_LOG_TERM_SIZE      ((size_t)28)
#define DBR_LOG_TERMS_SIZE_MAX (128 * DBR_LOG_TERM_SIZE)

enum dbr_log_op_type {
    DBR_LOG_TERM,     /* term = value, vote = 0 */
    DBR_LOG_VOTE,     /* vote = value */
    DBR_LOG_APPEND,   /* `n_entries` entries, the first at `index` = last index + 1 */
    DBR_LOG_TRUNCATE, /* entries at `index` and above go */
    DBR_LOG_SNAPSHOT, /* state up to `index` is durable in the databases: entries below
                       * `keep_from` may go. With a `descriptor`, the state is that of a
                       * leader's snapshot: note it first, as for INSTALL */
    DBR_LOG_INSTALL,  /* the leader's snapshot, whose files are here: note `descriptor`
                         durably, then the log is empty and begins at `index` + 1 */
    DBR_LOG_DIFFERS   /* differs = value */
};

struct dbr_log_op {
    struct dbr_log_op *next; /* free for the executor's queue */
    uint32_t group;          /* the raft group that it belongs to */
    uint64_t seq;            /* 1, 2, 3, ... in queue order */
    enum dbr_log_op_type type;
    uint64_t value; /* TERM, VOTE, DIFFERS */
    uint64_t index; /* APPEND, TRUNCATE, SNAPSHOT, INSTALL */
    /* APPEND */
    struct dbr_log_entry *entries;
    size_t n_entries;
    /* SNAPSHOT, INSTALL */
    uint64_t term;
    uint64_t keep_from;
    uint64_t configuration_index;
    debros_bytes configuration; /* libraft's encoding */
    debros_bytes descriptor;    /* empty for a SNAPSHOT of the own databases */
    debros_bytes terms;         /* up to `index`; they replace the stored ones */
};

/* Durable entries that are not in memory. */
struct dbr_log_range {
    uint64_t first;
    uint64_t last;
    size_t max_bytes; /* the entry that reaches this sum is the last one */
    uint64_t server;  /* that needs them; 0: this one, to apply them */
    uint64_t term;    /* in which they were asked for */
    bool is_for_archive; /* consensus has not asked for them */
};

/* The job that reads them. It does not wait for the queue of operations. */
struct dbr_log_read {
    struct dbr_log_read *next; /* free for the executor's queue */
    uint32_t group;            /* the raft group that it belongs to */
    struct dbr_log_range range;
    /* out */
    int status; /* a shortage; ENOTFOUND: the log has moved on; else the disk fails */
    debros_detail detail;
    struct dbr_log_entry *entries; /* from range.first on, at least one */
    size_t n_entries;
    struct dbr_buf data; /* of the entries */
};

/* Frees what the job has read. */
static inline void dbr_log_read_finish(struct dbr_log_read *read)
{
    dbr_free(read->entries);
    dbr_buf_finish(&read->data);
}

/* What the log held when it was opened: handed to dbr_consensus_create(). The newest
 * entries have their data, and so have all configurations and the first barrier of each
 * term. */
struct dbr_log_state {
    uint64_t term;
    uint64_t vote;
    uint64_t differs;        /* from a leader's log, see divergence.h; 0: not */
    uint64_t snapshot_index; /* 0: none */
    uint64_t snapshot_term;
    uint64_t configuration_index; /* of the snapshot */
    debros_bytes configuration;
    debros_bytes terms;   /* after a crash, of a later snapshot */
    uint64_t first_index; /* of entries[0] */
    const struct dbr_log_entry *entries;
    size_t n_entries;
};

#endif
