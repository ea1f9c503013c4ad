#include "pages/page_map.h"

#include <string.h>

#include "base/alloc.h"

#define RUN 64u

void dbr_page_map_finish(struct dbr_page_map *map)
{
    for (size_t i = 0; i < map->n_runs; i++) {
        dbr_free(map->runs[i]);
    }
    dbr_free((void *)map->runs);
    *map = (struct dbr_page_map){0};
}

uint32_t dbr_page_map_get(const struct dbr_page_map *map, uint32_t page)
{
    const uint32_t *run = page / RUN < map->n_runs ? map->runs[page / RUN] : NULL;
    return run != NULL ? run[page % RUN] : 0;
}

static bool grow(struct dbr_page_map *map, size_t n_runs)
{
    uint32_t **runs =
        (uint32_t **)dbr_realloc_array((void *)map->runs, n_runs, sizeof(*runs));
    if (runs == NULL) {
        return false;
    }
    memset((void *)(runs + map->n_runs), 0, (n_runs - map->n_runs) * sizeof(*runs));
    map->runs = runs;
    map->n_runs = n_runs;
    return true;
}

bool dbr_page_map_set(struct dbr_page_map *map, uint32_t page, uint32_t value)
{
    size_t at = page / RUN;
    if (at >= map->n_runs && !grow(map, at + 1 + at / 2)) {
        return false;
    }
    if (map->runs[at] == NULL) {
        map->runs[at] = dbr_calloc(RUN, sizeof(uint32_t));
    }
    if (map->runs[at] != NULL) {
        map->runs[at][page % RUN] = value;
    }
    return map->runs[at] != NULL;
}

uint32_t dbr_page_map_next(const struct dbr_page_map *map, uint32_t page)
{
    for (uint64_t i = page; i / RUN < map->n_runs; i++) {
        const uint32_t *run = map->runs[i / RUN];
        if (run == NULL) {
            i |= RUN - 1;
        } else if (run[i % RUN] != 0) {
            return (uint32_t)i;
        }
    }
    return 0;
}
