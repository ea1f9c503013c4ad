#include "pages/ranges.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "pages/page_set.h"
#include "pages/stage.h"

#define LEAST_SHARE 4096U /* a period ends when it has this part of all ranges */
#define MERGE_SHARE 8U
#define SHIFT_MAX   11U /* DBR_RANGES_MAX of them have 2^32 pages */
#define RUN_LEAST   8U

void dbr_ranges_finish(struct dbr_ranges *ranges)
{
    dbr_free(ranges->periods);
    *ranges = (struct dbr_ranges){0};
}

static void forget(struct dbr_ranges *ranges, uint64_t index)
{
    dbr_ranges_finish(ranges);
    ranges->index = ranges->ends[0] = index;
}

void dbr_ranges_check(struct dbr_ranges *ranges, uint64_t applied)
{
    if (ranges->index != applied) {
        forget(ranges, applied);
    }
}

/* ---- Periods ---- */

static uint32_t least_of(const struct dbr_ranges *ranges)
{
    return ranges->n / LEAST_SHARE + 1;
}

/* Two neighbours that stay apart have more than an eighth of the newer ranges. So at most
 * half of the periods remain. */
static void merge_periods(struct dbr_ranges *ranges)
{
    uint32_t counts[DBR_RANGES_PERIODS] = {0};
    uint64_t ends[DBR_RANGES_PERIODS];
    uint8_t ages[DBR_RANGES_PERIODS] = {0};
    uint32_t n_merged = 0;
    uint32_t newer = 0;
    uint32_t size = 0;
    for (uint32_t i = 0; i < ranges->n; i++) {
        counts[ranges->periods[i]]++;
    }
    for (uint32_t p = ranges->newest; p > 0; p--) {
        uint32_t most = newer / MERGE_SHARE;
        most = most > least_of(ranges) ? most : least_of(ranges);
        if (counts[p] > 0 && (n_merged == 0 || size + counts[p] > most)) {
            ends[n_merged++] = ranges->ends[p];
            newer += size;
            size = 0;
        }
        size += counts[p];
        ages[p] = (uint8_t)(n_merged - 1);
    }
    ages[0] = (uint8_t)n_merged;
    for (uint32_t i = 0; i < ranges->n; i++) {
        ranges->periods[i] = (uint8_t)(n_merged - ages[ranges->periods[i]]);
    }
    for (uint32_t age = 0; age < n_merged; age++) {
        ranges->ends[n_merged - age] = ends[age];
    }
    ranges->newest = n_merged;
}

void dbr_ranges_begin(struct dbr_ranges *ranges, uint64_t applied, uint64_t index,
                      uint32_t n_pages)
{
    if (ranges->index == index) {
        return;
    }
    dbr_ranges_check(ranges, applied);
    if (index < applied) {
        forget(ranges, index);
        return;
    }
    uint32_t n = n_pages == 0 ? 0 : ((n_pages - 1) >> ranges->shift) + 1;
    ranges->n = n < ranges->n ? n : ranges->n;
    if (ranges->newest == 0 || ranges->n_newest >= least_of(ranges)) {
        if (ranges->newest + 1 == DBR_RANGES_PERIODS) {
            merge_periods(ranges);
        }
        dbr_assert(ranges->newest + 1 < DBR_RANGES_PERIODS);
        ranges->newest++;
        ranges->n_newest = 0;
    }
    ranges->index = ranges->ends[ranges->newest] = index;
}

uint32_t dbr_ranges_period_after(const struct dbr_ranges *ranges, uint64_t since)
{
    uint32_t period = 0;
    while (since != 0 && period <= ranges->newest && ranges->ends[period] <= since) {
        period++;
    }
    return period;
}

/* ---- Notes ---- */

static void widen(struct dbr_ranges *ranges)
{
    for (uint32_t i = 0; i < ranges->n; i += 2) {
        uint8_t first = ranges->periods[i];
        uint8_t second = i + 1 < ranges->n ? ranges->periods[i + 1] : 0;
        ranges->periods[i / 2] = first > second ? first : second;
    }
    ranges->n = (ranges->n + 1) / 2;
    ranges->shift++;
}

static bool grow(struct dbr_ranges *ranges, uint32_t n)
{
    if (n > ranges->capacity) {
        uint32_t capacity = n + n / 8 + 64;
        uint8_t *periods = dbr_realloc_array(ranges->periods, capacity, 1);
        if (periods == NULL) {
            return false;
        }
        ranges->periods = periods;
        ranges->capacity = capacity;
    }
    if (n > ranges->n) {
        memset(ranges->periods + ranges->n, 0, n - ranges->n);
        ranges->n = n;
    }
    return true;
}

void dbr_ranges_note(struct dbr_ranges *ranges, uint32_t page)
{
    if (ranges->newest == 0 || page == 0) {
        return; /* all pages count as changed already */
    }
    while ((page - 1) >> ranges->shift >= DBR_RANGES_MAX) {
        widen(ranges);
    }
    uint32_t range = (page - 1) >> ranges->shift;
    if (!grow(ranges, range + 1)) {
        forget(ranges, ranges->index);
        return;
    }
    ranges->n_newest += ranges->periods[range] != ranges->newest;
    ranges->periods[range] = (uint8_t)ranges->newest;
}

void dbr_ranges_note_set(struct dbr_ranges *ranges, const struct dbr_page_set *set)
{
    const struct dbr_set_page *page = NULL;
    while ((page = dbr_page_set_next(set, page)) != NULL) {
        dbr_ranges_note(ranges, page->number);
    }
}

void dbr_ranges_note_stage(struct dbr_ranges *ranges, const struct dbr_stage *stage)
{
    for (uint32_t page = dbr_stage_next(stage, 1); page != 0;
         page = dbr_stage_next(stage, page + 1)) {
        dbr_ranges_note(ranges, page);
    }
}

void dbr_ranges_note_changes(struct dbr_ranges *ranges, debros_bytes changes,
                             uint32_t n_pages)
{
    struct dbr_reader r;
    dbr_reader_init(&r, changes);
    while (dbr_reader_left(&r) > 0) {
        uint64_t page = dbr_reader_uvarint(&r) >> 1;
        (void)dbr_reader_le32(&r);
        (void)dbr_reader_bytes(&r, dbr_reader_uvarint(&r));
        dbr_ranges_note(ranges, page <= n_pages ? (uint32_t)page : 0);
    }
}

int dbr_ranges_copy(struct dbr_ranges *out, const struct dbr_ranges *ranges)
{
    *out = *ranges;
    out->capacity = ranges->n;
    out->periods = ranges->n == 0 ? NULL : dbr_malloc(ranges->n);
    if (out->periods != NULL) {
        memcpy(out->periods, ranges->periods, ranges->n);
    } else if (ranges->n > 0) {
        dbr_ranges_finish(out);
        return DEBROS_ENOMEM;
    }
    return 0;
}

/* ---- Bytes ---- */

static void encode_singles(struct dbr_buf *out, const uint8_t *periods, uint32_t n)
{
    if (n > 0) {
        dbr_buf_uvarint(out, 2 * (uint64_t)n + 1);
        dbr_buf_add(out, periods, n);
    }
}

static bool is_run(const uint8_t *periods, uint8_t period)
{
    uint64_t word = 0;
    memcpy(&word, periods, RUN_LEAST);
    return word == period * UINT64_C(0x0101010101010101);
}

/* The applier waits for this, so it looks at whole words. */
static void encode_runs(struct dbr_buf *out, const struct dbr_ranges *ranges)
{
    uint32_t done = 0;
    uint32_t at = 0;
    while (at + RUN_LEAST <= ranges->n) {
        const uint8_t *period = &ranges->periods[at];
        uint32_t end = at;
        while (end + RUN_LEAST <= ranges->n && is_run(&ranges->periods[end], *period)) {
            end += RUN_LEAST;
        }
        if (end > at) {
            encode_singles(out, &ranges->periods[done], at - done);
            dbr_buf_uvarint(out, 2 * (uint64_t)(end - at));
            dbr_buf_add(out, period, 1);
            done = end;
        }
        at = end > at ? end : at + RUN_LEAST;
    }
    if (done < ranges->n) {
        encode_singles(out, &ranges->periods[done], ranges->n - done);
    }
}

void dbr_ranges_encode(struct dbr_buf *out, const struct dbr_ranges *ranges)
{
    dbr_buf_uvarint(out, ranges->shift);
    dbr_buf_uvarint(out, ranges->newest);
    for (uint32_t p = 0; p <= ranges->newest; p++) {
        dbr_buf_uvarint(out, ranges->ends[p] - (p == 0 ? 0 : ranges->ends[p - 1]));
    }
    dbr_buf_uvarint(out, ranges->n);
    encode_runs(out, ranges);
}

static bool decode_ends(struct dbr_ranges *out, struct dbr_reader *r)
{
    uint64_t shift = dbr_reader_uvarint(r);
    uint64_t newest = dbr_reader_uvarint(r);
    uint64_t end = 0;
    if (shift > SHIFT_MAX || newest >= DBR_RANGES_PERIODS) {
        return false;
    }
    out->shift = (unsigned)shift;
    out->newest = (uint32_t)newest;
    for (uint32_t p = 0; p <= out->newest; p++) {
        uint64_t distance = dbr_reader_uvarint(r);
        if (distance > out->index - end) {
            return false;
        }
        out->ends[p] = end += distance;
    }
    return !r->bad;
}

static bool decode_runs(struct dbr_ranges *out, struct dbr_reader *r)
{
    for (uint32_t at = 0; at < out->n;) {
        uint64_t head = dbr_reader_uvarint(r);
        uint64_t len = head / 2;
        bool is_one = head % 2 == 0;
        if (len == 0 || len > out->n - at) {
            return false;
        }
        debros_bytes periods = dbr_reader_bytes(r, is_one ? 1 : (size_t)len);
        for (size_t i = 0; !r->bad && i < len; i++) {
            out->periods[at] = periods.data[is_one ? 0 : i];
            out->n_newest += out->periods[at] == out->newest;
            r->bad = out->periods[at++] > out->newest;
        }
        if (r->bad) {
            return false;
        }
    }
    return !r->bad && dbr_reader_left(r) == 0;
}

bool dbr_ranges_decode(struct dbr_ranges *out, uint64_t index, debros_bytes bytes)
{
    struct dbr_reader r;
    dbr_reader_init(&r, bytes);
    *out = (struct dbr_ranges){.index = index};
    bool is_good = decode_ends(out, &r);
    uint64_t n = dbr_reader_uvarint(&r);
    is_good =
        is_good && n <= DBR_RANGES_MAX && grow(out, (uint32_t)n) && decode_runs(out, &r);
    if (!is_good) {
        dbr_ranges_finish(out);
    }
    return is_good;
}
