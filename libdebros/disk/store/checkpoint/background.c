#include "store/checkpoint/background.h"

#include "base/alloc.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "store/checkpoint/checkpoint.h"
#include "store/checkpoint/sums.h"
#include "store/internal.h"
#include "vfs/leftovers.h"

#define STEP_UNITS 4u /* of config.move_pages: 32 MiB */

/* What the applier has noted for db/checkpoint, and what must be durable before. */
struct checkpoint {
    struct dbr_move move;
    bool is_write; /* it is no checkpoint: it has only writes, and may skip some */
    struct dbr_wal_move *flushes;
    size_t n_flushes;
    size_t at;
    struct dbr_buf sums;
    struct dbr_buf indexes;
    uint64_t applied;
};

static struct dbr_move *move_of(struct dbr_list *link)
{
    return link == NULL ? NULL : DBR_LIST_ENTRY(link, struct dbr_move, link);
}

static struct checkpoint *checkpoint_of(struct dbr_move *move)
{
    dbr_assert(move->ns == NULL);
    return DBR_CONTAINER_OF(move, struct checkpoint, move);
}

static void destroy_checkpoint(struct checkpoint *c)
{
    dbr_free(c->flushes);
    dbr_buf_finish(&c->sums);
    dbr_buf_finish(&c->indexes);
    dbr_free(c);
}

int dbr_moves_init(struct dbr_moves *moves)
{
    dbr_list_init(&moves->waiting);
    dbr_list_init(&moves->done);
    bool is_made = pthread_mutex_init(&moves->lock, NULL) == 0 &&
                   pthread_cond_init(&moves->changed, NULL) == 0;
    return is_made ? 0 : DEBROS_ENOMEM;
}

void dbr_moves_finish(struct dbr_store *store)
{
    struct dbr_moves *moves = &store->moves;
    dbr_moves_cancel(store);
    while (!dbr_list_is_empty(&moves->waiting)) {
        destroy_checkpoint(checkpoint_of(move_of(dbr_list_pop_front(&moves->waiting))));
    }
    (void)pthread_cond_destroy(&moves->changed);
    (void)pthread_mutex_destroy(&moves->lock);
}

/* ---- Steps ---- */

static int explain(struct dbr_store *store, const struct dbr_wal_move *move, int err,
                   debros_detail *detail)
{
    char damage[DBR_VFS_DAMAGE];
    bool is_damaged =
        !dbr_is_exhaustion(err) && dbr_vfs_damage(store->vfs, damage)[0] != '\0';
    return dbr_detail_set(detail, err, "%s/%s: checkpoint: %s", store->fs->root,
                          dbr_wal_move_path(move),
                          is_damaged ? damage : debros_strerror(err));
}

static bool step_move(struct dbr_store *store, struct dbr_move *move)
{
    size_t n_pages = (size_t)store->config.move_pages * STEP_UNITS;
    move->status = dbr_wal_move_step(&move->wal, n_pages);
    return move->status != 0 || move->wal.is_done;
}

/* True: it has ended, and `job` says how. */
static bool step_checkpoint(struct dbr_store *store, struct checkpoint *c,
                            struct dbr_apply_job *job)
{
    if (c->move.status != 0 && c->is_write) {
        return true;
    }
    if (c->move.status != 0) {
        job->status = dbr_detail_set(&job->detail, c->move.status,
                                     "checkpoint: a snapshot replaces the databases");
        return true;
    }
    while (c->at < c->n_flushes && !dbr_wal_move_needs_flush(&c->flushes[c->at])) {
        c->at++; /* a move has done it */
    }
    if (c->at < c->n_flushes) {
        struct dbr_wal_move *flush = &c->flushes[c->at++];
        int err = dbr_wal_move_step(flush, 1);
        err = c->is_write && dbr_wal_move_is_put_off(err) ? 0 : err;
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

void dbr_store_move(struct dbr_store *store, struct dbr_apply_job *job)
{
    struct dbr_moves *moves = &store->moves;
    dbr_assert(job->type == DBR_APPLY_MOVE);
    dbr_leftovers_step(store->vfs);
    job->has_moves = dbr_leftovers_have_files(store->vfs);
    (void)pthread_mutex_lock(&moves->lock);
    struct dbr_move *move = move_of(dbr_list_pop_front(&moves->waiting));
    moves->running = move;
    (void)pthread_mutex_unlock(&moves->lock);
    if (move == NULL) {
        return;
    }
    bool has_ended = false;
    if (move->ns == NULL) {
        bool is_write = checkpoint_of(move)->is_write;
        has_ended = step_checkpoint(store, checkpoint_of(move), job);
        job->ends_checkpoint = has_ended && !is_write;
        job->has_moved =
            has_ended && move->status == 0 && store->config.waiting_pages > 0;
        if (has_ended && is_write) {
            atomic_store(&moves->is_writing, false);
        }
    } else {
        job->has_moved = step_move(store, move);
    }
    (void)pthread_mutex_lock(&moves->lock);
    if (has_ended) {
        destroy_checkpoint(checkpoint_of(move));
    } else {
        dbr_list_push_back(job->has_moved ? &moves->done : &moves->waiting, &move->link);
    }
    moves->running = NULL;
    job->has_moves = job->has_moves || !dbr_list_is_empty(&moves->waiting);
    (void)pthread_cond_broadcast(&moves->changed);
    (void)pthread_mutex_unlock(&moves->lock);
}

/* ---- The applier ---- */

static void add(struct dbr_moves *moves, struct dbr_move *move)
{
    (void)pthread_mutex_lock(&moves->lock);
    dbr_list_push_back(&moves->waiting, &move->link);
    (void)pthread_mutex_unlock(&moves->lock);
    moves->has_news = true;
}

void dbr_moves_add(struct dbr_store *store, struct dbr_namespace *ns,
                   struct dbr_move *move)
{
    dbr_assert(ns->wal.move == NULL);
    move->ns = ns;
    ns->wal.move = move;
    add(&store->moves, move);
}

int dbr_moves_add_checkpoint(struct dbr_store *store, debros_detail *detail)
{
    struct checkpoint *c = dbr_calloc(1, sizeof(*c));
    if (c == NULL ||
        dbr_wal_move_flushes(&c->flushes, &c->n_flushes, store->vfs, DBR_WAL_ALL) != 0) {
        dbr_free(c);
        return dbr_detail_set(detail, DEBROS_ENOMEM, "checkpoint: out of memory");
    }
    c->applied = atomic_load(&store->applied);
    dbr_sums_encode(&c->sums, store);
    dbr_checkpoint_encode(&c->indexes, store);
    add(&store->moves, &c->move);
    return 0;
}

void dbr_moves_add_write(struct dbr_store *store, enum dbr_wal_choice which)
{
    struct checkpoint *c = dbr_calloc(1, sizeof(*c));
    if (c == NULL) {
        return;
    }
    if (dbr_wal_move_flushes(&c->flushes, &c->n_flushes, store->vfs, which) != 0 ||
        c->n_flushes == 0) {
        destroy_checkpoint(c);
        return;
    }
    c->is_write = true;
    atomic_store(&store->moves.is_writing, true);
    add(&store->moves, &c->move);
}

/* It is in no list. Returns its status. */
static int finish(struct dbr_store *store, struct dbr_move *move, debros_detail *detail)
{
    int err = move->status == 0 ? 0 : explain(store, &move->wal, move->status, detail);
    dbr_wal_move_finish(&move->wal);
    move->ns->wal.move = NULL;
    dbr_free(move);
    return err;
}

struct dbr_namespace *dbr_moves_take_done(struct dbr_store *store, int *status,
                                          debros_detail *detail)
{
    (void)pthread_mutex_lock(&store->moves.lock);
    struct dbr_move *move = move_of(dbr_list_pop_front(&store->moves.done));
    (void)pthread_mutex_unlock(&store->moves.lock);
    struct dbr_namespace *ns = move == NULL ? NULL : move->ns;
    *status = move == NULL ? 0 : finish(store, move, detail);
    return ns;
}

static void take_away(struct dbr_moves *moves, struct dbr_move *move)
{
    (void)pthread_mutex_lock(&moves->lock);
    while (moves->running == move) {
        (void)pthread_cond_wait(&moves->changed, &moves->lock);
    }
    dbr_list_remove(&move->link);
    (void)pthread_mutex_unlock(&moves->lock);
}

int dbr_moves_complete(struct dbr_store *store, struct dbr_namespace *ns,
                       debros_detail *detail)
{
    struct dbr_move *move = ns->wal.move;
    debros_detail why = {.text = ""};
    if (move == NULL) {
        return 0;
    }
    take_away(&store->moves, move);
    bool has_ended = move->status != 0 || move->wal.is_done;
    while (!has_ended) {
        has_ended = step_move(store, move);
    }
    int err = finish(store, move, &why);
    if (err == 0 || dbr_wal_move_is_put_off(err)) {
        return 0;
    }
    *detail = why;
    return err;
}

/* With the lock, and while `move` does not run. */
static void forget_flush(struct dbr_move *move, const struct vfs_node *node)
{
    struct checkpoint *c = move->ns == NULL ? checkpoint_of(move) : NULL;
    for (size_t i = c != NULL ? c->n_flushes : 0; c != NULL && i > c->at; i--) {
        if (c->flushes[i - 1].node == node) {
            c->flushes[i - 1] = c->flushes[--c->n_flushes];
        }
    }
}

void dbr_moves_forget_flushes(struct dbr_store *store, const struct vfs_node *node)
{
    struct dbr_moves *moves = &store->moves;
    struct dbr_list *link = NULL;
    struct dbr_list *next = NULL;
    (void)pthread_mutex_lock(&moves->lock);
    while (moves->running != NULL && moves->running->ns == NULL) {
        (void)pthread_cond_wait(&moves->changed, &moves->lock);
    }
    DBR_LIST_FOREACH(link, next, &moves->waiting)
    {
        forget_flush(move_of(link), node);
    }
    (void)pthread_mutex_unlock(&moves->lock);
}

void dbr_moves_cancel(struct dbr_store *store)
{
    struct dbr_moves *moves = &store->moves;
    struct dbr_list *link = NULL;
    struct dbr_list *next = NULL;
    debros_detail detail;
    int status = 0;
    (void)pthread_mutex_lock(&moves->lock);
    while (moves->running != NULL) {
        (void)pthread_cond_wait(&moves->changed, &moves->lock);
    }
    DBR_LIST_FOREACH(link, next, &moves->waiting)
    {
        move_of(link)->status = DEBROS_EBUSY;
        if (move_of(link)->ns != NULL) {
            dbr_list_remove(link);
            dbr_list_push_back(&moves->done, link);
        }
    }
    (void)pthread_mutex_unlock(&moves->lock);
    while (dbr_moves_take_done(store, &status, &detail) != NULL) {
    }
}
