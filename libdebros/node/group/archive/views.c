/* A view is a snapshot by ranges with one file and one receiver: snapshot/send_pages.h.
 */
#include <inttypes.h>

#include "base/check.h"
#include "base/detail.h"
#include "group/archive/state.h"
#include "group/internal.h"
#include "transfer/descriptor.h"
#include "transfer/want.h"

/* Between the numbers of transfer/ and those of export.c. The other bits are random, so
 * the next leader knows none of them. */
#define ID_SHIFT 62U

bool dbr_archive_view_owns(const struct dbr_bulk_job *job)
{
    return job->freeze >> ID_SHIFT == 1;
}

void dbr_archive_view_free(struct dbr_archive_view *view)
{
    dbr_bulk_job_destroy(view->job);
    *view = (struct dbr_archive_view){0};
}

struct dbr_archive_view *dbr_archive_view_next(struct dbr_archive *a)
{
    struct dbr_archive_view *next = a->views;
    for (size_t i = 1; i < DBR_ARCHIVE_VIEWS; i++) {
        if (a->views[i].id == 0 || a->views[i].ends_at < next->ends_at) {
            next = &a->views[i];
        }
    }
    return next;
}

int dbr_archive_view_begin(struct dbr_job_archive *out, struct dbr_group *group)
{
    struct dbr_archive *a = group->archive;
    struct dbr_archive_view *view = dbr_archive_view_next(a);
    dbr_assert(view->id == 0);
    view->job = dbr_bulk_job_create(DBR_BULK_COPY);
    if (view->job == NULL) {
        return DEBROS_ENOMEM;
    }
    view->id = dbr_rng_u64(group->config.rng) >> 2U | UINT64_C(1) << ID_SHIFT;
    view->job->group = group->config.id;
    view->job->freeze = out->freeze = view->id;
    memcpy(out->ns, a->call.request.ns, sizeof(out->ns));
    a->view = view;
    return 0;
}

int dbr_archive_view_send(struct dbr_archive *a, enum dbr_bulk_job_type type)
{
    a->view->job->type = type;
    a->is_bulk_due = true;
    return DBR_ARCHIVE_GOES_ON;
}

static struct dbr_archive_view *find(struct dbr_archive *a, uint64_t id)
{
    for (size_t i = 0; i < DBR_ARCHIVE_VIEWS; i++) {
        if (id != 0 && a->views[i].id == id) {
            return &a->views[i];
        }
    }
    return NULL;
}

uint64_t dbr_archive_view_left(struct dbr_archive *a,
                               const struct dbr_archive_request *request)
{
    const struct dbr_archive_view *view = find(a, request->view);
    return view != NULL && view->count > request->offset ? view->count - request->offset
                                                         : 0;
}

int dbr_archive_view_use(struct dbr_archive *a, dbr_time now)
{
    const struct dbr_archive_request *request = &a->call.request;
    bool ends = request->step == DBR_ARCHIVE_END;
    a->view = find(a, request->view);
    if (a->view == NULL) {
        return ends ? 0
                    : dbr_detail_set(&a->detail, DEBROS_ENOTFOUND,
                                     "the leader does not have the view %" PRIx64
                                     ": begin a new one",
                                     request->view);
    }
    a->view->ends_at = ends ? 0 : dbr_time_add(now, DBR_ARCHIVE_VIEW_MS);
    if (ends || request->count == 0) {
        return 0;
    }
    a->view->job->offset = request->offset * DBR_TRANSFER_RECORD;
    a->view->job->len = request->count * DBR_TRANSFER_RECORD;
    return dbr_archive_view_send(a, DBR_BULK_READ);
}

static int plan(struct dbr_archive *a, struct dbr_bulk_job *job)
{
    struct dbr_descriptor descriptor;
    int err =
        dbr_descriptor_decode(&descriptor, dbr_bytes(job->data.data, job->data.len));
    if (err != 0) {
        return err;
    }
    a->answer.sum = descriptor.files->sum;
    a->answer.n_pages = descriptor.files->size / DBR_TRANSFER_PAGE;
    dbr_descriptor_finish(&descriptor);
    dbr_buf_clear(&job->data);
    dbr_want_encode(&job->data, &(struct dbr_want){.since = a->call.request.since}, 0);
    return job->data.failed ? DEBROS_ENOMEM : dbr_archive_view_send(a, DBR_BULK_PLAN);
}

int dbr_archive_view_go_on(struct dbr_archive *a, dbr_time now)
{
    struct dbr_archive_view *view = a->view;
    struct dbr_bulk_job *job = view->job;
    if (job->status != 0) {
        view->ends_at = 0;
        a->detail = job->detail;
        return job->status == DEBROS_ECANCELED ? DEBROS_ENOTFOUND : job->status;
    }
    if (job->type == DBR_BULK_READ) {
        a->pages = dbr_buf_take(&job->data);
        return 0;
    }
    if (atomic_load(&a->call.job->canceled)) {
        return DEBROS_ECANCELED;
    }
    if (job->type == DBR_BULK_COPY) {
        return job->done ? plan(a, job) : dbr_archive_view_send(a, DBR_BULK_COPY);
    }
    dbr_buf_clear(&job->data);
    view->ends_at = dbr_time_add(now, DBR_ARCHIVE_VIEW_MS);
    a->answer.view = view->id;
    a->answer.count = view->count = job->offset / DBR_TRANSFER_RECORD;
    return 0;
}
