#include "snapshot/snapshot_store.h"

#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "snapshot/internal.h"
#include "snapshot/legacy/receive.h"
#include "snapshot/legacy/take.h"
#include "snapshot/send_pages.h"

int dbr_snapshot_store_create(struct dbr_snapshot_store **out, struct dbr_fs *fs,
                              const struct dbr_snapshot_store_config *config)
{
    dbr_assert(config->vfs != NULL && config->n_pins != NULL);
    struct dbr_snapshot_store *store = dbr_calloc(1, sizeof(*store));
    if (store == NULL) {
        return DEBROS_ENOMEM;
    }
    dbr_mutex_init(&store->lock);
    dbr_cond_init(&store->changed);
    store->fs = fs;
    store->least_saved = DBR_SNAPSHOT_SAVED_LEAST;
    store->config = *config;
    *out = store;
    return 0;
}

void dbr_snapshot_store_destroy(struct dbr_snapshot_store *store)
{
    if (store == NULL) {
        return;
    }
    dbr_assert(!store->copying);
    dbr_snapshot_take_finish(store);
    dbr_snapshot_view_finish(store);
    dbr_snapshot_receive_finish(store);
    dbr_snapshot_receive_pages_finish(store);
    dbr_cond_finish(&store->changed);
    dbr_mutex_finish(&store->lock);
    dbr_free(store->buffer);
    dbr_free(store);
}

void dbr_snapshot_store_run(struct dbr_snapshot_store *store, struct dbr_bulk_job *job)
{
    job->status = 0;
    job->done = false;
    job->detail.text[0] = '\0';
    if (job->freeze != 0 && dbr_snapshot_view_run(store, job)) {
        return;
    }
    switch (job->type) {
    case DBR_BULK_PLAN:
    case DBR_BULK_EXPORT:
        job->status = dbr_detail_set(&job->detail, DEBROS_ENOTFOUND, "it does not exist");
        break;
    case DBR_BULK_WANT:
    case DBR_BULK_ROOM:
    case DBR_BULK_WRITE_PAGES:
    case DBR_BULK_PREPARE:
        dbr_snapshot_receive_pages(store, job);
        break;
    case DBR_BULK_COPY:
        dbr_snapshot_take_copy(store, job);
        break;
    case DBR_BULK_READ:
        dbr_snapshot_take_read(store, job);
        break;
    case DBR_BULK_DROP:
        dbr_snapshot_take_drop(store, job);
        break;
    case DBR_BULK_STAGE:
        dbr_snapshot_receive_pages_pause(store);
        dbr_snapshot_receive_begin(store, job);
        break;
    case DBR_BULK_WRITE:
        dbr_snapshot_receive_write(store, job);
        break;
    case DBR_BULK_VERIFY:
        dbr_snapshot_receive_verify(store, job);
        break;
    default:
        dbr_unreachable();
    }
}
