/* The newer entries of the log, by index: those since the last snapshot, and a few before
 * it. Only the newest ones have their data in memory; this is the cache of the log. An
 * entry's data stays as long as the cache, an event or an operation of the disk needs it.
 */
#ifndef DBR_CONSENSUS_LOG_ENTRIES_H
#define DBR_CONSENSUS_LOG_ENTRIES_H

#include <stddef.h>
#include <stdint.h>

#include "base/shared.h"
#include "consensus/log_op.h"

#define DBR_ENTRY_OVERHEAD 64u /* bytes beside the data, on disk and in memory */

/* Entries that came together, with their data behind them. */
struct dbr_entries_block {
    struct dbr_shared shared;
    struct dbr_buf taken; /* the data of its one entry, if that was not copied */
    struct dbr_log_entry entries[];
};

struct dbr_entries_slot {
    struct dbr_log_entry entry;
    struct dbr_entries_block *block; /* NULL: the data is only on the disk */
    uint64_t offset;                 /* the sizes of all entries before it */
    uint32_t sum;                    /* 0: not made yet */
};

struct dbr_entries {
    uint64_t first; /* index of the oldest, or of the next one when there is none */
    size_t n;
    size_t n_cached;                /* the last so many have their data */
    struct dbr_entries_slot *slots; /* a circle */
    size_t head;
    size_t cap; /* a power of two, or 0 */
};

static inline uint64_t dbr_entry_size(const struct dbr_log_entry *entry)
{
    return entry->data.len + DBR_ENTRY_OVERHEAD;
}

/* A copy of the entries, which the caller releases; NULL: memory is short. */
struct dbr_entries_block *dbr_entries_copy(const struct dbr_log_entry *entries, size_t n);
void dbr_entries_release(struct dbr_entries_block *block); /* NULL is allowed */

/* Appends copies of `entries`. Returns their memory, held once more for the caller, who
 * releases it; NULL: memory is short, and nothing has changed. */
struct dbr_entries_block *dbr_entries_append(struct dbr_entries *log,
                                             const struct dbr_log_entry *entries,
                                             size_t n);
/* The same for one entry, whose data is all of `data`. It takes the buffer. */
struct dbr_entries_block *dbr_entries_append_taken(struct dbr_entries *log,
                                                   const struct dbr_log_entry *entry,
                                                   struct dbr_buf *data);
/* Appends an entry without its data, while none is cached. False: memory is short. */
bool dbr_entries_append_stored(struct dbr_entries *log,
                               const struct dbr_log_entry *entry);
/* NULL: it is not there. It may lack its data. Valid until the log changes. */
const struct dbr_log_entry *dbr_entries_at(const struct dbr_entries *log, uint64_t index);
/* The memory of its data; NULL: it is not cached. */
struct dbr_entries_block *dbr_entries_block_at(const struct dbr_entries *log,
                                               uint64_t index);
/* The CRC-32C of an entry's term, type and data, which does not depend on its place. It
 * is never 0. */
uint32_t dbr_entry_sum(const struct dbr_log_entry *entry);
/* The same of the entry at `index`; 0: not known. */
uint32_t dbr_entries_sum(struct dbr_entries *log, uint64_t index);
/* The index of the last entry; first - 1 when there is none. */
uint64_t dbr_entries_last(const struct dbr_entries *log);
/* The index from which on all entries are cached. */
uint64_t dbr_entries_first_cached(const struct dbr_entries *log);
/* The size of the entries from `first` to `last`, as far as they are here. */
uint64_t dbr_entries_size(const struct dbr_entries *log, uint64_t first, uint64_t last);

/* The oldest entries up to `stored` lose their data, until the cache has `max_size`. */
void dbr_entries_evict(struct dbr_entries *log, uint64_t stored, uint64_t max_size);
/* The entries from `index` on go. */
void dbr_entries_cut(struct dbr_entries *log, uint64_t index);
/* The entries below `index` go. */
void dbr_entries_drop(struct dbr_entries *log, uint64_t index);
/* All go, and the next one will be `first`. */
void dbr_entries_reset(struct dbr_entries *log, uint64_t first);
void dbr_entries_finish(struct dbr_entries *log);

#endif
