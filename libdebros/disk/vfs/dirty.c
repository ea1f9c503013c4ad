#include "vfs/dirty.h"

#include <string.h>

#include "base/alloc.h"
#include "base/large_hash.h"
#include "vfs/page.h"

struct dbr_dirty_page {
    UT_hash_handle hh;
    uint32_t number;
    struct dbr_version *newest;
};

static void push(struct dbr_version **list, struct dbr_version *v)
{
    v->next = *list;
    *list = v;
}

/* ---- The pool ---- */

struct dbr_version *dbr_dirty_pool_take(struct dbr_dirty_pool *pool, size_t n, size_t max)
{
    struct dbr_version *list = NULL;
    size_t got = 0;
    if (atomic_load(&pool->n_used) + n > max) {
        return NULL;
    }
    dbr_mutex_lock(&pool->lock);
    for (; got < n && pool->free != NULL; got++) {
        struct dbr_version *v = pool->free;
        pool->free = v->next;
        push(&list, v);
    }
    dbr_mutex_unlock(&pool->lock);
    for (; got < n; got++) {
        struct dbr_version *v = dbr_malloc(sizeof(*v) + DBR_PAGE_SIZE);
        if (v == NULL) {
            break;
        }
        v->has_data = true;
        push(&list, v);
    }
    atomic_fetch_add(&pool->n_used, got);
    if (got < n) {
        dbr_dirty_pool_give(pool, list);
        dbr_dirty_pool_trim(pool);
        return NULL;
    }
    return list;
}

void dbr_dirty_pool_give(struct dbr_dirty_pool *pool, struct dbr_version *list)
{
    size_t n = 0;
    dbr_mutex_lock(&pool->lock);
    while (list != NULL) {
        struct dbr_version *v = list;
        list = v->next;
        if (v->has_data) {
            push(&pool->free, v);
            n++;
        } else {
            dbr_free(v);
        }
    }
    dbr_mutex_unlock(&pool->lock);
    atomic_fetch_sub(&pool->n_used, n);
}

void dbr_dirty_pool_trim(struct dbr_dirty_pool *pool)
{
    dbr_mutex_lock(&pool->lock);
    struct dbr_version *list = pool->free;
    pool->free = NULL;
    dbr_mutex_unlock(&pool->lock);
    while (list != NULL) {
        struct dbr_version *v = list;
        list = v->next;
        dbr_free(v);
    }
}

/* ---- Versions that nobody needs ---- */

static const struct dbr_dirty_reader *reader_of(const struct dbr_list *link)
{
    return DBR_LIST_ENTRY(link, const struct dbr_dirty_reader, link);
}

/* Without memory for a small one, the version keeps its bytes. */
static struct dbr_version *drop_data(struct dbr_version *v, struct dbr_version **unused)
{
    struct dbr_version *small = dbr_malloc(sizeof(*small));
    if (small == NULL) {
        return v;
    }
    *small = *v;
    small->has_data = false;
    push(unused, v);
    return small;
}

/* The versions of a page and the readers are both walked from the newest on. */
static void prune(struct dbr_dirty *d, struct dbr_dirty_page *page,
                  struct dbr_version **unused)
{
    const struct dbr_list *link = d->readers.prev;
    struct dbr_version **at = &page->newest;
    for (bool is_newest = true; *at != NULL; is_newest = false) {
        struct dbr_version *v = *at;
        bool is_needed = v->is_taken || (is_newest && v->frame == 0);
        for (; link != &d->readers && reader_of(link)->commit >= v->commit;
             link = link->prev) {
            is_needed = is_needed || reader_of(link)->written < v->commit;
        }
        if (is_needed) {
            *at = v->frame != 0 && v->has_data ? drop_data(v, unused) : v;
            d->has_leftovers = d->has_leftovers || (*at)->frame != 0;
            at = &(*at)->older;
        } else {
            *at = v->older;
            atomic_fetch_sub(&d->n_unwritten, v->frame == 0);
            push(unused, v);
        }
    }
}

static void prune_all(struct dbr_dirty *d)
{
    struct dbr_dirty_page *page = NULL;
    struct dbr_dirty_page *next = NULL;
    struct dbr_version *unused = NULL;
    d->has_leftovers = false;
    HASH_ITER(hh, d->pages, page, next)
    {
        prune(d, page, &unused);
        if (page->newest == NULL) {
            HASH_DEL(d->pages, page);
            dbr_free(page);
        }
    }
    dbr_dirty_pool_give(d->pool, unused);
}

void dbr_dirty_init(struct dbr_dirty *d, struct dbr_dirty_pool *pool)
{
    *d = (struct dbr_dirty){.pool = pool};
    dbr_mutex_init(&d->lock);
    dbr_list_init(&d->readers);
}

void dbr_dirty_finish(struct dbr_dirty *d)
{
    struct dbr_version *unused = NULL;
    dbr_assert(dbr_list_is_empty(&d->readers));
    for (struct dbr_dirty_page *page = d->pages; page != NULL; page = page->hh.next) {
        for (; page->newest != NULL; page->newest = page->newest->older) {
            push(&unused, page->newest);
        }
    }
    dbr_dirty_pool_give(d->pool, unused);
    prune_all(d);
    dbr_mutex_finish(&d->lock);
}

/* ---- Readers ---- */

void dbr_dirty_begin_read(struct dbr_dirty *d, struct dbr_dirty_reader *reader)
{
    dbr_assert(!dbr_dirty_is_needed(reader));
    dbr_mutex_lock(&d->lock);
    reader->commit = atomic_load(&d->newest);
    reader->written = atomic_load(&d->written);
    if (dbr_dirty_is_needed(reader)) {
        dbr_list_push_back(&d->readers, &reader->link);
    }
    dbr_mutex_unlock(&d->lock);
}

void dbr_dirty_end_read(struct dbr_dirty *d, struct dbr_dirty_reader *reader)
{
    if (!dbr_dirty_is_needed(reader)) {
        return;
    }
    dbr_mutex_lock(&d->lock);
    dbr_list_remove(&reader->link);
    reader->commit = reader->written = 0;
    if (d->has_leftovers &&
        (dbr_list_is_empty(&d->readers) ||
         reader_of(d->readers.next)->written == atomic_load(&d->written))) {
        prune_all(d);
    }
    dbr_mutex_unlock(&d->lock);
}

static struct dbr_dirty_page *find(const struct dbr_dirty *d, uint32_t number)
{
    struct dbr_dirty_page *page = NULL;
    HASH_FIND(hh, d->pages, &number, sizeof(number), page);
    return page;
}

bool dbr_dirty_read(struct dbr_dirty *d, const struct dbr_dirty_reader *reader,
                    uint32_t page, void *out, size_t from, size_t len, uint32_t *frame)
{
    dbr_assert(from + len <= DBR_PAGE_SIZE);
    dbr_mutex_lock(&d->lock);
    uint64_t written = reader != NULL ? reader->written : atomic_load(&d->written);
    const struct dbr_dirty_page *found = find(d, page);
    const struct dbr_version *v = found != NULL ? found->newest : NULL;
    while (v != NULL && reader != NULL && v->commit > reader->commit) {
        v = v->older;
    }
    bool is_here = v != NULL && v->commit > written;
    *frame = is_here && !v->has_data ? v->frame : 0;
    if (is_here && v->has_data) {
        memcpy(out, v->data + from, len);
    }
    dbr_mutex_unlock(&d->lock);
    return is_here;
}

/* ---- Commits ---- */

bool dbr_dirty_prepare(struct dbr_dirty *d, const struct dbr_version *list)
{
    for (const struct dbr_version *v = list; v != NULL; v = v->next) {
        if (find(d, v->page) != NULL) {
            continue;
        }
        struct dbr_dirty_page *page = dbr_calloc(1, sizeof(*page));
        if (page == NULL) {
            return false;
        }
        page->number = v->page;
        HASH_ADD(hh, d->pages, number, sizeof(page->number), page);
        if (!dbr_hash_added(page)) {
            dbr_free(page);
            return false;
        }
        dbr_large_hash_limit(&page->hh);
    }
    return true;
}

void dbr_dirty_add(struct dbr_dirty *d, struct dbr_version *list)
{
    struct dbr_version *unused = NULL;
    uint64_t commit = atomic_load(&d->newest) + 1;
    while (list != NULL) {
        struct dbr_version *v = list;
        struct dbr_dirty_page *page = find(d, v->page);
        dbr_assert(page != NULL);
        list = v->next;
        *v = (struct dbr_version){
            .older = page->newest, .commit = commit, .page = v->page, .has_data = true};
        page->newest = v;
        atomic_fetch_add(&d->n_unwritten, 1);
        prune(d, page, &unused);
    }
    atomic_store(&d->newest, commit);
    dbr_dirty_pool_give(d->pool, unused);
}

/* ---- Writes ---- */

struct dbr_version *dbr_dirty_take(struct dbr_dirty *d)
{
    struct dbr_version *list = NULL;
    struct dbr_version **end = &list;
    prune_all(d);
    for (struct dbr_dirty_page *page = d->pages; page != NULL; page = page->hh.next) {
        struct dbr_version *v = page->newest;
        dbr_assert(v != NULL);
        for (; v != NULL && v->frame == 0; v = v->older) {
            v->is_taken = true;
            push(end, v);
        }
        end = page->newest->frame == 0 ? &page->newest->next : end;
    }
    return list;
}

void dbr_dirty_set_written(struct dbr_dirty *d, struct dbr_version *list, uint32_t frame,
                           uint64_t commit)
{
    for (struct dbr_version *v = list; v != NULL; v = v->next) {
        v->is_taken = false;
        v->frame = frame++;
        atomic_fetch_sub(&d->n_unwritten, 1);
    }
    atomic_store(&d->written, commit);
    prune_all(d);
}

void dbr_dirty_put_back(struct dbr_version *list)
{
    for (struct dbr_version *v = list; v != NULL; v = v->next) {
        v->is_taken = false;
    }
}
