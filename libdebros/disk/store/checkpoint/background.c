#include "store/checkpoint/background.h"

#include "base/alloc.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "store/checkpoint/checkpoint.h"
#include "store/checkpoint/sums.h"
#include "store/internal.h"
#include "vfs/leftovers.h"

#define STEP_UNITS 4u /* of config.checkpoint_pages: 32 MiB */

/* What the applier has noted for db/checkpoint, and what must be durable before. */
struct store_checkpoint {
    struct dbr_background_task task;
    bool is_write; /* it is no checkpoint: it has only writes, and may skip some */
    struct dbr_wal_checkpoint *flushes;
    size_t n_flushes;
    size_t at;
    struct dbr_buf sums;
    struct dbr_buf indexes;
    uint64_t applied;
};

static struct dbr_background_task *task_of(struct dbr_list *link)
{
    return link == NULL ? NULL : DBR_LIST_ENTRY(link, struct dbr_background_task, link);
}

static struct store_checkpoint *checkpoint_of(struct dbr_background_task *task)
{
    dbr_assert(task->ns == NULL);
    return DBR_CONTAINER_OF(task, struct store_checkpoint, task);
}

static void destroy_checkpoint(struct store_checkpoint *c)
{
    dbr_free(c->flushes);
    dbr_buf_finish(&c->sums);
    dbr_buf_finish(&c->indexes);
    dbr_free(c);
}

void dbr_background_init(struct dbr_background *background)
{
    dbr_list_init(&background->waiting);
    dbr_list_init(&background->done);
    dbr_mutex_init(&background->lock);
    dbr_cond_init(&background->changed);
}

void dbr_background_finish(struct dbr_store *store)
{
    struct dbr_background *background = &store->background;
    dbr_background_cancel(store);
    while (!dbr_list_is_empty(&background->waiting)) {
        destroy_checkpoint(
            checkpoint_of(task_of(dbr_list_pop_front(&background->waiting))));
    }
    dbr_cond_finish(&background->changed);
    dbr_mutex_finish(&background->lock);
}

/* ---- Steps ---- */

static int explain(struct dbr_store *store, const struct dbr_wal_checkpoint *cp, int err,
                   debros_detail *detail)
{
    char damage[DBR_VFS_DAMAGE];
    bool is_damaged =
        !dbr_is_exhaustion(err) && dbr_vfs_damage(store->vfs, damage)[0] != '\0';
    return dbr_detail_set(detail, err, "%s/%s: checkpoint: %s", store->fs->root,
                          dbr_wal_checkpoint_path(cp),
                          is_damaged ? damage : debros_strerror(err));
}

static bool step_wal(struct dbr_store *store, struct dbr_background_task *task)
{
    size_t n_pages = (size_t)store->config.checkpoint_pages * STEP_UNITS;
    task->status = dbr_wal_checkpoint_step(&task->wal, n_pages);
    return task->status != 0 || task->wal.is_done;
}

/* True: it has ended, and `job` says how. */
static bool step_store(struct dbr_store *store, struct store_checkpoint *c,
                       struct dbr_apply_job *job)
{
    if (c->task.status != 0 && c->is_write) {
        return true;
    }
    if (c->task.status != 0) {
        job->status = dbr_detail_set(&job->detail, c->task.status,
                                     "checkpoint: a snapshot replaces the databases");
        return true;
    }
    while (c->at < c->n_flushes && !dbr_wal_checkpoint_needs_flush(&c->flushes[c->at])) {
        c->at++; /* a WAL checkpoint has done it */
    }
    if (c->at < c->n_flushes) {
        struct dbr_wal_checkpoint *flush = &c->flushes[c->at++];
        int err = dbr_wal_checkpoint_step(flush, 1);
        err = c->is_write && dbr_wal_checkpoint_is_put_off(err) ? 0 : err;
        job->status = err == 0 ? 0 : explain(store, flush, err, &job->detail);
        return err != 0;
    }
    if (c->is_write) {
        return true;
    }
    dbr_sums_write(store->fs, &c->sums);
    job->status = dbr_checkpoint_write(store->fs, &c->indexes, &job->detail);
    if (job->status == 0) {
        atomic_store(&store->checkpointed, c->applied);
    }
    return true;
}

void dbr_store_checkpoint_step(struct dbr_store *store, struct dbr_apply_job *job)
{
    struct dbr_background *background = &store->background;
    dbr_assert(job->type == DBR_APPLY_CHECKPOINT_STEP);
    dbr_leftovers_step(store->vfs);
    job->report.needs_step = dbr_leftovers_have_files(store->vfs);
    dbr_mutex_lock(&background->lock);
    struct dbr_background_task *task = task_of(dbr_list_pop_front(&background->waiting));
    background->running = task;
    dbr_mutex_unlock(&background->lock);
    if (task == NULL) {
        return;
    }
    bool has_ended = false;
    if (task->ns == NULL) {
        bool is_write = checkpoint_of(task)->is_write;
        has_ended = step_store(store, checkpoint_of(task), job);
        job->step.ends_checkpoint = has_ended && !is_write;
        job->step.needs_plan =
            has_ended && task->status == 0 && store->config.dirty_pages > 0;
        if (has_ended && is_write) {
            atomic_store(&background->is_writing, false);
        }
    } else {
        job->step.needs_plan = step_wal(store, task);
    }
    dbr_mutex_lock(&background->lock);
    if (has_ended) {
        destroy_checkpoint(checkpoint_of(task));
    } else {
        dbr_list_push_back(
            job->step.needs_plan ? &background->done : &background->waiting, &task->link);
    }
    background->running = NULL;
    job->report.needs_step =
        job->report.needs_step || !dbr_list_is_empty(&background->waiting);
    dbr_cond_broadcast(&background->changed);
    dbr_mutex_unlock(&background->lock);
}

/* ---- The applier ---- */

static void add(struct dbr_background *background, struct dbr_background_task *task)
{
    dbr_mutex_lock(&background->lock);
    dbr_list_push_back(&background->waiting, &task->link);
    dbr_mutex_unlock(&background->lock);
    background->has_news = true;
}

void dbr_background_add(struct dbr_store *store, struct dbr_namespace *ns,
                        struct dbr_background_task *task)
{
    dbr_assert(ns->wal.task == NULL);
    task->ns = ns;
    ns->wal.task = task;
    add(&store->background, task);
}

int dbr_background_add_store_checkpoint(struct dbr_store *store, debros_detail *detail)
{
    struct store_checkpoint *c = dbr_calloc(1, sizeof(*c));
    if (c == NULL || dbr_wal_checkpoint_flushes(&c->flushes, &c->n_flushes, store->vfs,
                                                DBR_WAL_ALL) != 0) {
        dbr_free(c);
        return dbr_detail_set(detail, DEBROS_ENOMEM, "checkpoint: out of memory");
    }
    c->applied = atomic_load(&store->applied);
    dbr_sums_encode(&c->sums, store);
    dbr_checkpoint_encode(&c->indexes, store);
    add(&store->background, &c->task);
    return 0;
}

void dbr_background_add_write(struct dbr_store *store, enum dbr_wal_choice which)
{
    struct store_checkpoint *c = dbr_calloc(1, sizeof(*c));
    if (c == NULL) {
        return;
    }
    if (dbr_wal_checkpoint_flushes(&c->flushes, &c->n_flushes, store->vfs, which) != 0 ||
        c->n_flushes == 0) {
        destroy_checkpoint(c);
        return;
    }
    c->is_write = true;
    atomic_store(&store->background.is_writing, true);
    add(&store->background, &c->task);
}

/* It is in no list. Returns its status. */
static int finish(struct dbr_store *store, struct dbr_background_task *task,
                  debros_detail *detail)
{
    int err = task->status == 0 ? 0 : explain(store, &task->wal, task->status, detail);
    dbr_wal_checkpoint_finish(&task->wal);
    task->ns->wal.task = NULL;
    dbr_free(task);
    return err;
}

struct dbr_namespace *dbr_background_take_done(struct dbr_store *store, int *status,
                                               debros_detail *detail)
{
    dbr_mutex_lock(&store->background.lock);
    struct dbr_background_task *task =
        task_of(dbr_list_pop_front(&store->background.done));
    dbr_mutex_unlock(&store->background.lock);
    struct dbr_namespace *ns = task == NULL ? NULL : task->ns;
    *status = task == NULL ? 0 : finish(store, task, detail);
    return ns;
}

static void take_away(struct dbr_background *background, struct dbr_background_task *task)
{
    dbr_mutex_lock(&background->lock);
    while (background->running == task) {
        dbr_cond_wait(&background->changed, &background->lock);
    }
    dbr_list_remove(&task->link);
    dbr_mutex_unlock(&background->lock);
}

int dbr_background_complete(struct dbr_store *store, struct dbr_namespace *ns,
                            debros_detail *detail)
{
    struct dbr_background_task *task = ns->wal.task;
    debros_detail why = {.text = ""};
    if (task == NULL) {
        return 0;
    }
    take_away(&store->background, task);
    bool has_ended = task->status != 0 || task->wal.is_done;
    while (!has_ended) {
        has_ended = step_wal(store, task);
    }
    int err = finish(store, task, &why);
    if (err == 0 || dbr_wal_checkpoint_is_put_off(err)) {
        return 0;
    }
    *detail = why;
    return err;
}

/* With the lock, and while `task` does not run. */
static void forget_flush(struct dbr_background_task *task, const struct vfs_node *node)
{
    struct store_checkpoint *c = task->ns == NULL ? checkpoint_of(task) : NULL;
    for (size_t i = c != NULL ? c->n_flushes : 0; c != NULL && i > c->at; i--) {
        if (c->flushes[i - 1].node == node) {
            c->flushes[i - 1] = c->flushes[--c->n_flushes];
        }
    }
}

void dbr_background_forget_flushes(struct dbr_store *store, const struct vfs_node *node)
{
    struct dbr_background *background = &store->background;
    struct dbr_list *link = NULL;
    struct dbr_list *next = NULL;
    dbr_mutex_lock(&background->lock);
    while (background->running != NULL && background->running->ns == NULL) {
        dbr_cond_wait(&background->changed, &background->lock);
    }
    DBR_LIST_FOREACH(link, next, &background->waiting)
    {
        forget_flush(task_of(link), node);
    }
    dbr_mutex_unlock(&background->lock);
}

void dbr_background_cancel(struct dbr_store *store)
{
    struct dbr_background *background = &store->background;
    struct dbr_list *link = NULL;
    struct dbr_list *next = NULL;
    debros_detail detail;
    int status = 0;
    dbr_mutex_lock(&background->lock);
    while (background->running != NULL) {
        dbr_cond_wait(&background->changed, &background->lock);
    }
    DBR_LIST_FOREACH(link, next, &background->waiting)
    {
        task_of(link)->status = DEBROS_EBUSY;
        if (task_of(link)->ns != NULL) {
            dbr_list_remove(link);
            dbr_list_push_back(&background->done, link);
        }
    }
    dbr_mutex_unlock(&background->lock);
    while (dbr_background_take_done(store, &status, &detail) != NULL) {
    }
}
