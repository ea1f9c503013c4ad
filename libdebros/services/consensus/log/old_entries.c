#include "consensus/log/old_entries.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "consensus/log/entries.h"

static bool add_span(struct dbr_old_entries *old, uint64_t index, uint64_t term)
{
    if (old->n == old->cap) {
        size_t cap = 2 * old->cap + 8;
        void *grown = dbr_realloc_array(old->spans, cap, sizeof(*old->spans));
        if (grown == NULL) {
            return false;
        }
        old->spans = grown;
        old->cap = cap;
    }
    old->spans[old->n++] = (struct dbr_old_span){index, term, old->end};
    return true;
}

bool dbr_old_entries_add(struct dbr_old_entries *old, uint64_t index,
                         const struct dbr_log_entry *entry)
{
    const struct dbr_old_span *span = old->n > 0 ? &old->spans[old->n - 1] : NULL;
    dbr_assert(span == NULL || index == old->last + 1);
    bool fits = span != NULL && span->term == entry->term &&
                old->end - span->offset < old->span_size;
    if (!fits && !add_span(old, index, entry->term)) {
        return false;
    }
    old->last = index;
    old->end += dbr_entry_size(entry);
    return true;
}

/* How many spans begin at `index` or before it. */
static size_t count_begun(const struct dbr_old_entries *old, uint64_t index)
{
    size_t low = 0;
    size_t high = old->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (old->spans[middle].first <= index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

uint64_t dbr_old_entries_term(const struct dbr_old_entries *old, uint64_t index)
{
    size_t n = index <= old->last ? count_begun(old, index) : 0;
    return n > 0 ? old->spans[n - 1].term : 0;
}

uint64_t dbr_old_entries_size(const struct dbr_old_entries *old, uint64_t index)
{
    if (old->n == 0 || index > old->last) {
        return 0;
    }
    size_t n = count_begun(old, index);
    return old->end - old->spans[n > 0 ? n - 1 : 0].offset;
}

uint64_t dbr_old_entries_behind(const struct dbr_old_entries *old, uint64_t size)
{
    for (size_t i = 1; i < old->n; i++) {
        if (old->spans[i].offset - old->spans[0].offset >= size) {
            return old->spans[i].first;
        }
    }
    return old->last + 1;
}

void dbr_old_entries_drop(struct dbr_old_entries *old, uint64_t index)
{
    size_t n = count_begun(old, index);
    if (index > old->last) {
        old->n = 0;
    } else if (n > 0) {
        old->n -= n - 1;
        memmove(old->spans, old->spans + n - 1, old->n * sizeof(*old->spans));
        old->spans[0].first = index;
    }
}

void dbr_old_entries_finish(struct dbr_old_entries *old)
{
    dbr_free(old->spans);
    *old = (struct dbr_old_entries){0};
}
