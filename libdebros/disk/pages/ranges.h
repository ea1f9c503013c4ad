/* Which pages of a database have changed after an entry, for snapshots by ranges.
 *
 * Each range has one byte: the period of its last change. A range is one page, so
 * scattered changes cost what they change. Only in a very large file it has more pages. A
 * period is a series of entries. When all are used, neighbours are merged, but never to
 * more than an eighth of the ranges that have changed later. So an answer has at most so
 * many ranges too much.
 *
 * An answer may name too many pages, and for another history too few. The receiver of a
 * snapshot checks the sum of all pages (page_sum.h). */
#ifndef DBR_PAGES_RANGES_H
#define DBR_PAGES_RANGES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/reader.h"

#define DBR_RANGES_MAX     (1U << 21) /* of one database: 8 GiB of single pages */
#define DBR_RANGES_PERIODS 256U

struct dbr_page_set;
struct dbr_stage;

/* All zero: nothing is known. */
struct dbr_ranges {
    uint64_t index; /* it describes the database with this entry */
    unsigned shift; /* a range has 2^shift pages */
    uint32_t n;     /* the ranges behind these are of period 0 */
    uint32_t capacity;
    uint8_t *periods;
    uint32_t newest;                   /* period */
    uint32_t n_newest;                 /* its ranges */
    uint64_t ends[DBR_RANGES_PERIODS]; /* the last entry of each period */
};

void dbr_ranges_finish(struct dbr_ranges *ranges);
/* The database is at the entry `applied`. If it came there without notes, all its pages
 * count as changed by this entry. */
void dbr_ranges_check(struct dbr_ranges *ranges, uint64_t applied);
/* The database goes from the entry `applied` to `index`, and gets `n_pages`. The notes
 * follow. The same call may come again. */
void dbr_ranges_begin(struct dbr_ranges *ranges, uint64_t applied, uint64_t index,
                      uint32_t n_pages);
/* Without memory, all pages count as changed. */
void dbr_ranges_note(struct dbr_ranges *ranges, uint32_t page);
void dbr_ranges_note_set(struct dbr_ranges *ranges, const struct dbr_page_set *set);
void dbr_ranges_note_stage(struct dbr_ranges *ranges, const struct dbr_stage *stage);
/* The pages of an entry: see page_encoder.h. */
void dbr_ranges_note_changes(struct dbr_ranges *ranges, debros_bytes changes,
                             uint32_t n_pages);

/* The first period that has changes after the entry `since`. With 0 it is the first. */
uint32_t dbr_ranges_period_after(const struct dbr_ranges *ranges, uint64_t since);

static inline uint32_t dbr_ranges_period_of(const struct dbr_ranges *ranges,
                                            uint32_t page)
{
    uint32_t range = (page - 1) >> ranges->shift;
    return range < ranges->n ? ranges->periods[range] : 0;
}

/* 0 or ENOMEM. */
int dbr_ranges_copy(struct dbr_ranges *out, const struct dbr_ranges *ranges);

/* Varints: shift, newest, the end of each period as a distance from the one before, n.
 * Then runs: a varint 2 * length and one period for all, or a varint 2 * length + 1 and a
 * period for each. */
void dbr_ranges_encode(struct dbr_buf *out, const struct dbr_ranges *ranges);
/* False: damaged, or no memory. Then nothing is known. */
bool dbr_ranges_decode(struct dbr_ranges *out, uint64_t index, debros_bytes bytes);

#endif
