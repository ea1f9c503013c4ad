/* The entries before those of entries.h, which the disk keeps for servers that are behind
 * (retention.h). They can be gigabytes, so memory has only their terms and sizes, and
 * these only for spans of many entries. */
#ifndef DBR_CONSENSUS_LOG_OLD_ENTRIES_H
#define DBR_CONSENSUS_LOG_OLD_ENTRIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/log_op.h"

/* Entries of one term. */
struct dbr_old_span {
    uint64_t first;
    uint64_t term;
    uint64_t offset; /* the sizes of all entries before it */
};

struct dbr_old_entries {
    uint64_t span_size; /* at which a span ends */
    struct dbr_old_span *spans;
    size_t n; /* 0: there are no old entries */
    size_t cap;
    uint64_t last;
    uint64_t end; /* the offset behind `last` */
};

/* Adds the entry behind the last one. False: memory is short. */
bool dbr_old_entries_add(struct dbr_old_entries *old, uint64_t index,
                         const struct dbr_log_entry *entry);
/* 0: it is not there. */
uint64_t dbr_old_entries_term(const struct dbr_old_entries *old, uint64_t index);
/* The size of the entries from `index` on; up to a span too much. */
uint64_t dbr_old_entries_size(const struct dbr_old_entries *old, uint64_t index);
/* The index behind the oldest `size` bytes, or behind the span in which they end. */
uint64_t dbr_old_entries_behind(const struct dbr_old_entries *old, uint64_t size);
/* The entries below `index` go. */
void dbr_old_entries_drop(struct dbr_old_entries *old, uint64_t index);
void dbr_old_entries_finish(struct dbr_old_entries *old);

#endif
