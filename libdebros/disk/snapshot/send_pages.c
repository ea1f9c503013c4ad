#include "snapshot/send_pages.h"

#include <string.h>

#include "base/check.h"
#include "base/detail.h"
#include "pages/page_sum.h"
#include "snapshot/export.h"
#include "snapshot/internal.h"
#include "snapshot/selection.h"
#include "transfer/message.h"
#include "transfer/want.h"
#include "vfs/frozen.h"
#include "vfs/wal_checkpoint.h"

#define VIEWS_MAX     8U
#define RECEIVERS_MAX 16U
#define DOUBLINGS_MAX 3U /* then a view may save all pages */

_Static_assert(DBR_TRANSFER_PAGE == DBR_PAGE_SIZE, "a record has one page");

struct receiver {
    uint64_t id;
    uint64_t used; /* the view's `n_uses` */
    struct dbr_selection selection;
    struct dbr_selection_cursor sent;
    struct dbr_selection_cursor stored; /* it will not ask again for pages before */
};

struct dbr_snapshot_view {
    struct dbr_snapshot_view *next;
    uint64_t number;
    uint64_t index;
    struct dbr_frozen *frozen;
    size_t n_files;
    struct dbr_descriptor_file *files;
    struct dbr_selection_source *sources;
    uint32_t *n_uncounted; /* pages of each file that its sum lacks */
    bool has_exports;
    uint64_t n_uses;
    /* The bulk thread changes these with the lock of `frozen`, but for `sent`. */
    struct receiver receivers[RECEIVERS_MAX];
    size_t n_receivers;
};

/* ---- The applier's part ---- */

/* Until a receiver has said what it wants, it may be any page. */
static bool is_needed(void *data, size_t file, uint32_t page)
{
    const struct dbr_snapshot_view *view = data;
    for (size_t i = 0; i < view->n_receivers; i++) {
        const struct receiver *r = &view->receivers[i];
        if (dbr_selection_is_ahead(&r->selection, &r->stored, file, page)) {
            return true;
        }
    }
    return view->n_receivers == 0;
}

static void destroy(struct dbr_snapshot_view *view)
{
    dbr_frozen_destroy(view->frozen);
    for (size_t i = 0; i < view->n_receivers; i++) {
        dbr_selection_finish(&view->receivers[i].selection);
    }
    for (size_t i = 0; i < view->n_files; i++) {
        dbr_ranges_finish(&view->sources[i].ranges);
    }
    dbr_free(view->files);
    dbr_free(view->sources);
    dbr_free(view->n_uncounted);
    dbr_free(view);
}

static uint64_t max_saved(struct dbr_snapshot_store *store,
                          const struct dbr_snapshot_source *sources, size_t count)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < count; i++) {
        bytes += (uint64_t)sources[i].n_pages * DBR_PAGE_SIZE / DBR_SNAPSHOT_SAVED_SHARE;
    }
    bytes = bytes > store->least_saved ? bytes : store->least_saved;
    return bytes << atomic_load(&store->n_doublings);
}

static int add_file(struct dbr_snapshot_view *view,
                    const struct dbr_snapshot_source *source)
{
    struct dbr_wal_frames frames = {0};
    size_t i = view->n_files++;
    struct dbr_descriptor_file *file = &view->files[i];
    dbr_assert(dbr_namespace_name_ok(source->name)); /* so it fits */
    memcpy(file->name, source->name, strlen(source->name) + 1);
    file->size = (uint64_t)source->n_pages * DBR_PAGE_SIZE;
    file->index = source->ranges->index;
    file->sum = source->has_sum ? source->sum : 0;
    view->n_uncounted[i] = source->has_sum ? 0 : source->n_pages;
    view->sources[i].n_pages = source->n_pages;
    int err = dbr_ranges_copy(&view->sources[i].ranges, source->ranges);
    if (err == 0 && source->wal == NULL) {
        return dbr_frozen_add_parked(view->frozen, source->checks, source->n_pages);
    }
    err = err == 0 ? dbr_wal_list_frames(&frames, source->wal) : err;
    err = err == 0 ? dbr_frozen_add(view->frozen, &frames, source->n_pages) : err;
    dbr_free(frames.pages);
    return err;
}

static int freeze(struct dbr_snapshot_store *store, struct dbr_snapshot_view *view,
                  const struct dbr_snapshot_source *sources, size_t count)
{
    const struct dbr_frozen_config config = {.n_files = count,
                                             .max_saved =
                                                 max_saved(store, sources, count),
                                             .is_needed = is_needed,
                                             .data = view};
    view->files = dbr_calloc(count, sizeof(*view->files));
    view->sources = dbr_calloc(count, sizeof(*view->sources));
    view->n_uncounted = dbr_calloc(count, sizeof(*view->n_uncounted));
    int err = view->files == NULL || view->sources == NULL || view->n_uncounted == NULL
                  ? DEBROS_ENOMEM
                  : dbr_frozen_create(&view->frozen, store->config.vfs, &config);
    for (size_t i = 0; err == 0 && i < count; i++) {
        err = add_file(view, &sources[i]);
    }
    return err;
}

static int add_view(struct dbr_snapshot_store *store, struct dbr_snapshot_view *view)
{
    size_t n = 0;
    dbr_mutex_lock(&store->lock);
    for (const struct dbr_snapshot_view *v = store->views; v != NULL; v = v->next) {
        n++;
    }
    if (n < VIEWS_MAX) {
        view->next = store->views;
        store->views = view;
    }
    dbr_mutex_unlock(&store->lock);
    return n < VIEWS_MAX ? 0 : DEBROS_EBUSY;
}

int dbr_snapshot_view_begin(struct dbr_snapshot_store *store, uint64_t number,
                            uint64_t index, const struct dbr_snapshot_source *sources,
                            size_t count, debros_detail *detail)
{
    struct dbr_snapshot_view *view = dbr_calloc(1, sizeof(*view));
    int err = DEBROS_ENOMEM;
    if (view != NULL) {
        view->number = number;
        view->index = index;
        err = freeze(store, view, sources, count);
        err = err == 0 ? add_view(store, view) : err;
    }
    if (err != 0 && view != NULL) {
        destroy(view);
    }
    return err == 0 ? 0 : dbr_detail_set(detail, err, "freeze: %s", debros_strerror(err));
}

bool dbr_snapshot_view_take_doubts(struct dbr_snapshot_store *store)
{
    return atomic_exchange(&store->doubts_sums, false);
}

void dbr_snapshot_view_cancel(struct dbr_snapshot_store *store)
{
    dbr_mutex_lock(&store->lock);
    for (struct dbr_snapshot_view *v = store->views; v != NULL; v = v->next) {
        dbr_frozen_cancel(v->frozen);
    }
    dbr_mutex_unlock(&store->lock);
}

void dbr_snapshot_view_give_room(struct dbr_snapshot_store *store)
{
    dbr_mutex_lock(&store->lock);
    for (struct dbr_snapshot_view *v = store->views; v != NULL; v = v->next) {
        dbr_frozen_give_room(v->frozen);
    }
    dbr_mutex_unlock(&store->lock);
}

/* ---- The bulk thread's part ---- */

static int lost(struct dbr_snapshot_view *view, debros_detail *detail)
{
    int status = dbr_frozen_status(view->frozen);
    return dbr_detail_set(
        detail, DEBROS_ENOTFOUND, "%s",
        status == 0               ? "writes have replaced pages that nobody wanted"
        : status == DEBROS_ELIMIT ? "writes have replaced too many of its pages"
        : status == DEBROS_ENOSPC
            ? "the disk has no room for the pages that writes replace"
        : status == DEBROS_ECANCELED ? "the databases are replaced by a snapshot"
                                     : debros_strerror(status));
}

static int read_page(struct dbr_snapshot_store *store, struct dbr_snapshot_view *view,
                     size_t file, uint32_t page, uint8_t *out, debros_detail *detail)
{
    int err = dbr_frozen_read(view->frozen, file, page, out);
    if (err == DEBROS_ENOTFOUND) {
        return lost(view, detail);
    }
    return err == 0
               ? 0
               : dbr_detail_set(detail, err, "%s/" DBR_DB_FOLDER "/%s.db: page %u: %s",
                                store->fs->root, view->files[file].name, (unsigned)page,
                                debros_strerror(err));
}

/* Only a sum that the applier does not know makes it read a file. */
static int describe(struct dbr_snapshot_store *store, struct dbr_snapshot_view *view,
                    struct dbr_bulk_job *job)
{
    uint8_t data[DBR_PAGE_SIZE];
    size_t budget = store->config.bulk_step / DBR_PAGE_SIZE + 1;
    for (size_t i = 0; i < view->n_files; i++) {
        for (uint32_t *left = &view->n_uncounted[i]; *left > 0; --*left) {
            uint32_t page = view->sources[i].n_pages - *left + 1;
            if (budget-- == 0) {
                return 0;
            }
            int err = read_page(store, view, i, page, data, &job->detail);
            if (err != 0) {
                return err;
            }
            view->files[i].sum += dbr_page_sum_of(page, dbr_page_checksum(data, page));
        }
    }
    job->done = true;
    job->index = view->index;
    return dbr_descriptor_encode_ranges(&job->data, view->index, view->files,
                                        view->n_files);
}

static struct receiver *find_receiver(struct dbr_snapshot_view *view, uint64_t id)
{
    for (size_t i = 0; i < view->n_receivers; i++) {
        if (view->receivers[i].id == id) {
            return &view->receivers[i];
        }
    }
    return NULL;
}

/* Its own, a free one, or that of the receiver that was silent for longest. */
static struct receiver *take_place(struct dbr_snapshot_view *view, uint64_t id)
{
    struct receiver *place = find_receiver(view, id);
    if (place == NULL && view->n_receivers < RECEIVERS_MAX) {
        place = &view->receivers[view->n_receivers++];
    } else if (place == NULL) {
        place = &view->receivers[0];
        for (size_t i = 1; i < RECEIVERS_MAX; i++) {
            place = view->receivers[i].used < place->used ? &view->receivers[i] : place;
        }
    }
    dbr_selection_finish(&place->selection);
    return place;
}

/* With the lock. */
static bool lacks_pages(const struct dbr_snapshot_view *view, const struct receiver *r)
{
    for (size_t i = r->sent.item; i < r->selection.n_items; i++) {
        size_t file = r->selection.items[i].file;
        uint32_t page = 0;
        while ((page = dbr_frozen_next_lost(view->frozen, file, page)) != 0) {
            if (dbr_selection_is_ahead(&r->selection, &r->sent, file, page)) {
                return true;
            }
        }
    }
    return false;
}

/* A receiver that starts again goes back by its window, and by what it has not synced. */
static uint64_t stored_of(const struct dbr_snapshot_store *store, uint64_t n_sent,
                          size_t chunk)
{
    uint64_t back =
        ((uint64_t)DBR_TRANSFER_WINDOW_MAX * chunk + store->config.bulk_sync) /
        DBR_PAGE_SIZE;
    return n_sent > back ? n_sent - back : 0;
}

static int plan(struct dbr_snapshot_store *store, struct dbr_snapshot_view *view,
                struct dbr_bulk_job *job)
{
    struct receiver r = {.id = job->receiver, .used = ++view->n_uses};
    int err = dbr_selection_init(&r.selection, view->sources, view->n_files,
                                 dbr_bytes(job->data.data, job->data.len));
    if (err != 0) {
        return dbr_detail_set(&job->detail, err, "plan: %s", debros_strerror(err));
    }
    uint64_t n_sent = job->offset / DBR_TRANSFER_RECORD;
    dbr_selection_seek(&r.selection, &r.sent, n_sent);
    dbr_selection_seek(&r.selection, &r.stored,
                       stored_of(store, n_sent, DBR_TRANSFER_CHUNK));
    bool is_possible = dbr_frozen_status(view->frozen) == 0;
    dbr_frozen_lock(view->frozen);
    is_possible = is_possible && !lacks_pages(view, &r);
    if (is_possible) {
        *take_place(view, r.id) = r;
    }
    dbr_frozen_unlock(view->frozen);
    if (!is_possible) {
        dbr_selection_finish(&r.selection);
        return lost(view, &job->detail);
    }
    job->data.len = 0;
    for (size_t i = 0; i < r.selection.n_items; i++) {
        dbr_buf_uvarint(&job->data, r.selection.items[i].count);
    }
    job->offset = r.selection.count * DBR_TRANSFER_RECORD;
    return job->data.failed ? DEBROS_ENOMEM : 0;
}

static int add_record(struct dbr_snapshot_store *store, struct dbr_snapshot_view *view,
                      const struct receiver *r, struct dbr_bulk_job *job)
{
    uint32_t file = r->selection.items[r->sent.item].file;
    dbr_buf_le32(&job->data, file);
    dbr_buf_le32(&job->data, r->sent.page);
    uint8_t *place = dbr_buf_reserve(&job->data, DBR_PAGE_SIZE);
    if (place == NULL) {
        return dbr_detail_set(&job->detail, DEBROS_ENOMEM, "out of memory for a chunk");
    }
    job->data.len += DBR_PAGE_SIZE;
    return read_page(store, view, file, r->sent.page, place, &job->detail);
}

/* The name of its only database, or "". The success of a view says nothing of the room
 * that one with another subject needs. */
static const char *subject_of(const struct dbr_snapshot_view *view)
{
    return view->n_files == 1 ? view->files->name : "";
}

static int read_chunk(struct dbr_snapshot_store *store, struct dbr_snapshot_view *view,
                      struct dbr_bulk_job *job)
{
    struct receiver *r = find_receiver(view, job->receiver);
    uint64_t first = job->offset / DBR_TRANSFER_RECORD;
    uint64_t end = first + job->len / DBR_TRANSFER_RECORD;
    if (r == NULL || end > r->selection.count) {
        return dbr_detail_set(&job->detail, DEBROS_EPROTO, "the plan has no such pages");
    }
    int err = dbr_buf_reserve(&job->data, job->len) == NULL ? DEBROS_ENOMEM : 0;
    for (uint64_t n = first; err == 0 && n < end; n++) {
        dbr_selection_seek(&r->selection, &r->sent, n + 1);
        err = add_record(store, view, r, job);
    }
    struct dbr_selection_cursor stored = r->stored;
    uint64_t n_stored = stored_of(store, first, job->len);
    if (n_stored > stored.n_passed) {
        dbr_selection_seek(&r->selection, &stored, n_stored);
    }
    r->used = ++view->n_uses;
    dbr_frozen_lock(view->frozen);
    r->stored = stored;
    dbr_frozen_unlock(view->frozen);
    if (err == 0 && end == r->selection.count &&
        strcmp(store->outgrown, subject_of(view)) == 0) {
        atomic_store(&store->n_doublings, 0);
    }
    return err;
}

static void drop(struct dbr_snapshot_store *store, struct dbr_snapshot_view *view,
                 const struct dbr_bulk_job *job)
{
    dbr_mutex_lock(&store->lock);
    struct dbr_snapshot_view **at = &store->views;
    while (*at != view) {
        at = &(*at)->next;
    }
    *at = view->next;
    int status = dbr_frozen_status(view->frozen);
    dbr_frozen_cancel(view->frozen); /* the applier may close the databases now */
    dbr_mutex_unlock(&store->lock);
    if (status == DEBROS_ELIMIT && atomic_load(&store->n_doublings) < DOUBLINGS_MAX) {
        atomic_fetch_add(&store->n_doublings, 1);
        memcpy(store->outgrown, subject_of(view), strlen(subject_of(view)) + 1);
    }
    if (job->is_damaged) {
        atomic_store(&store->doubts_sums, true);
    }
    if (view->has_exports) {
        dbr_snapshot_export_remove(store, view->number, view->files, view->n_files);
    }
    destroy(view);
}

bool dbr_snapshot_view_run(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    dbr_mutex_lock(&store->lock);
    struct dbr_snapshot_view *view = store->views;
    while (view != NULL && view->number != job->freeze) {
        view = view->next;
    }
    dbr_mutex_unlock(&store->lock);
    if (view == NULL) {
        return false;
    }
    if (job->type == DBR_BULK_DROP) {
        drop(store, view, job);
        return true;
    }
    if (job->type == DBR_BULK_EXPORT) {
        view->has_exports = true;
        job->status = dbr_snapshot_export_step(store, view->frozen, view->files,
                                               view->n_files, job);
        return true;
    }
    job->status = job->type == DBR_BULK_COPY   ? describe(store, view, job)
                  : job->type == DBR_BULK_PLAN ? plan(store, view, job)
                                               : read_chunk(store, view, job);
    if (job->status == DEBROS_ENOTFOUND && dbr_frozen_status(view->frozen) != 0) {
        job->status = DEBROS_ECANCELED;
    }
    return true;
}

void dbr_snapshot_view_finish(struct dbr_snapshot_store *store)
{
    while (store->views != NULL) {
        struct dbr_snapshot_view *view = store->views;
        store->views = view->next;
        destroy(view);
    }
}
