#include "snapshot/selection.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "transfer/want.h"

static bool has(const struct dbr_selection *selection,
                const struct dbr_selection_item *item, uint32_t page)
{
    return page > item->after &&
           dbr_ranges_period_of(&selection->sources[item->file].ranges, page) >=
               item->period;
}

static void add(struct dbr_selection *selection, const struct dbr_want *want)
{
    const struct dbr_selection_source *source = &selection->sources[want->file];
    struct dbr_selection_item *item = &selection->items[selection->n_items++];
    *item = (struct dbr_selection_item){
        .file = want->file,
        .period = dbr_ranges_period_after(&source->ranges, want->since),
        .after = want->after};
    for (uint32_t page = source->n_pages; page > want->after; page--) {
        item->count += has(selection, item, page);
    }
    selection->count += item->count;
}

int dbr_selection_init(struct dbr_selection *selection,
                       const struct dbr_selection_source *sources, size_t n_sources,
                       debros_bytes want)
{
    struct dbr_want_reader reader;
    struct dbr_want next;
    *selection = (struct dbr_selection){.sources = sources};
    selection->items = dbr_calloc(n_sources + 1, sizeof(*selection->items));
    if (selection->items == NULL) {
        return DEBROS_ENOMEM;
    }
    dbr_want_reader_init(&reader, want, (uint32_t)n_sources);
    while (dbr_want_next(&reader, &next)) {
        add(selection, &next);
    }
    if (reader.bytes.bad) {
        dbr_selection_finish(selection);
        return DEBROS_EPROTO;
    }
    return 0;
}

void dbr_selection_finish(struct dbr_selection *selection)
{
    dbr_free(selection->items);
    *selection = (struct dbr_selection){0};
}

void dbr_selection_seek(const struct dbr_selection *selection,
                        struct dbr_selection_cursor *cursor, uint64_t n)
{
    if (n < cursor->n_passed) {
        *cursor = (struct dbr_selection_cursor){0};
    }
    while (cursor->n_passed < n && cursor->n_passed < selection->count) {
        const struct dbr_selection_item *item = &selection->items[cursor->item];
        if (cursor->page == selection->sources[item->file].n_pages) {
            cursor->item++;
            cursor->page = 0;
        } else {
            cursor->n_passed += has(selection, item, ++cursor->page);
        }
    }
}

static int compare_file(const void *key, const void *element)
{
    size_t file = *(const size_t *)key;
    const struct dbr_selection_item *item = element;
    return (file > item->file) - (file < item->file);
}

bool dbr_selection_is_ahead(const struct dbr_selection *selection,
                            const struct dbr_selection_cursor *cursor, size_t file,
                            uint32_t page)
{
    const struct dbr_selection_item *item =
        bsearch(&file, selection->items, selection->n_items, sizeof(*item), compare_file);
    if (item == NULL) {
        return false;
    }
    size_t at = (size_t)(item - selection->items);
    return (at > cursor->item || (at == cursor->item && page > cursor->page)) &&
           has(selection, item, page);
}
