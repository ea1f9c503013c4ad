/* The replicas of groups above 0 in a simulated node: their folders and their jobs. Each
 * replica has a queue for each kind of job, so no group waits for another. */
#include <stdlib.h>

#include "base/exhaustion.h"
#include "driver/chain.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "group/status.h"
#include "runtime/replicas/storage.h"
#include "world.h"

#define RETRY_MS 500

struct sim_replica {
    uint32_t group; /* 0: free */
    uint64_t number;
    uint64_t life; /* events of another one are void */
    struct dbr_replica_storage storage;
    struct dbr_chain queue[DBR_JOB_KINDS]; /* each job begins with `next` */
    bool is_running[DBR_JOB_KINDS];        /* an event is on its way */
    bool lacks_room[DBR_JOB_KINDS];
};

struct sim_replicas {
    struct sim_replica items[DBR_REPLICAS_MAX];
    struct dbr_replica_job *job;
    uint64_t lives;
};

static struct sim_replica *find(struct sim_node *node, uint32_t group)
{
    for (size_t k = 0; node->replicas != NULL && k < DBR_REPLICAS_MAX; k++) {
        if (node->replicas->items[k].group == group) {
            return &node->replicas->items[k];
        }
    }
    return NULL;
}

struct dbr_store *sim_replica_store(struct sim_world *w, int i, uint32_t group)
{
    struct sim_replica *replica = find(&w->nodes[i], group);
    return replica != NULL ? replica->storage.store : NULL;
}

static void push(struct sim_world *w, int i, uint64_t life, size_t kind, dbr_time delay)
{
    sim_push(w, (struct sim_event){.at = w->now + delay,
                                   .type = SIM_REPLICA,
                                   .node = i,
                                   .incarnation = w->nodes[i].incarnation,
                                   .len = life * DBR_JOB_KINDS + kind});
}

/* The jobs on folders count as those of group 0. */
static dbr_time delay_of(struct sim_world *w, int i, uint32_t group, size_t kind)
{
    const struct sim_node *node = &w->nodes[i];
    bool syncs = kind != DBR_JOB_APPLY && kind != DBR_JOB_QUERY;
    bool hangs = (kind == DBR_JOB_LOG || kind == DBR_JOB_REPLICA) &&
                 w->now < node->group_hangs_until && group == node->hanging_group;
    uint64_t spread = !syncs ? 5 : w->now < node->disk_slow_until ? 400 : 10;
    return (hangs ? node->group_hangs_until - w->now : 0) + syncs +
           dbr_rng_below(&w->disk_rng, spread);
}

static void start(struct sim_world *w, int i, struct sim_replica *replica, size_t kind)
{
    if (!replica->is_running[kind] && replica->queue[kind].head != NULL) {
        replica->is_running[kind] = true;
        push(w, i, replica->life, kind, delay_of(w, i, replica->group, kind));
    }
}

static void drop_jobs(struct sim_replica *replica)
{
    for (size_t kind = 0; kind < DBR_JOB_KINDS; kind++) {
        void *job;
        while ((job = dbr_chain_pop(&replica->queue[kind])) != NULL) {
            dbr_job_destroy((enum dbr_job_kind)kind, job);
        }
        replica->is_running[kind] = replica->lacks_room[kind] = false;
    }
}

bool sim_replicas_lack_room(const struct sim_node *node)
{
    bool found = false;
    for (size_t k = 0; node->replicas != NULL && k < DBR_REPLICAS_MAX; k++) {
        const bool *lacks = node->replicas->items[k].lacks_room;
        found = found || lacks[DBR_JOB_LOG] || lacks[DBR_JOB_APPLY];
    }
    return found;
}

void sim_replicas_add(struct sim_world *w, int i, enum dbr_job_kind kind, void *job)
{
    struct sim_node *node = &w->nodes[i];
    if (node->replicas == NULL) {
        node->replicas = calloc(1, sizeof(*node->replicas));
    }
    if (kind == DBR_JOB_REPLICA) {
        if (node->replicas->job != NULL) {
            sim_fail(w, "node %d has two jobs for the folders of replicas", i);
        }
        node->replicas->job = job;
        push(w, i, 0, kind, delay_of(w, i, 0, kind));
        return;
    }
    struct sim_replica *replica = find(node, dbr_job_group(kind, job));
    if (replica == NULL) {
        sim_fail(w, "node %d has a job for a replica that is not open", i);
        dbr_job_destroy(kind, job);
        return;
    }
    dbr_chain_push(&replica->queue[kind], job);
    start(w, i, replica, kind);
}

/* ---- Folders ----------------------------------------------------------------------- */

/* Returns the replica if it is open afterwards. */
static struct sim_replica *run_folder_job(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    struct dbr_replica_job *job = node->replicas->job;
    struct sim_replica *replica = find(node, job->group);
    struct dbr_store_config config;
    if (replica == NULL || replica->number != job->number) {
        replica = find(node, 0);
    }
    drop_jobs(replica);
    sim_store_config(&config, w, i);
    config.neighbor = node->store;
    dbr_replica_storage_run(&replica->storage, job, &config);
    replica->group = replica->storage.store != NULL ? job->group : 0;
    replica->number = job->number;
    replica->life = ++node->replicas->lives;
    return replica->group != 0 ? replica : NULL;
}

static void folder_event(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    struct dbr_replica_job *job = node->replicas->job;
    bool lacked_room = sim_replicas_lack_room(node);
    struct sim_replica *replica = run_folder_job(w, i);
    sim_trace(w, "n%d replica %llu, job %d: %s %s", i, (unsigned long long)job->number,
              (int)job->type, debros_err_name(job->status), job->detail.text);
    if (node->is_doomed) {
        sim_crash_and_return(w, i);
        return;
    }
    node->replicas->job = NULL;
    dbr_core_job_done(node->core, DBR_JOB_REPLICA, job, w->now);
    if (replica != NULL) {
        dbr_log_forget_state(replica->storage.log);
    }
    if (lacked_room) {
        sim_tell_short(w, i);
    }
    sim_drain(w, i);
}

/* ---- Jobs of a store --------------------------------------------------------------- */

/* Returns an error that the host handles, and not the core. */
static int run(struct sim_world *w, struct sim_replica *replica, size_t kind)
{
    struct dbr_store *store = replica->storage.store;
    void *job = replica->queue[kind].head;
    struct dbr_apply_job *apply = job;
    debros_detail detail;
    switch (kind) {
    case DBR_JOB_LOG:
        return dbr_store_write_log(store, job, &detail);
    case DBR_JOB_APPLY:
        if (w->now % 2 == 0 || !dbr_store_apply_inline(store, job)) {
            dbr_store_apply(store, job);
        }
        bool waits = apply->type == DBR_APPLY_ENTRIES || apply->type == DBR_APPLY_RESTORE;
        return waits && dbr_is_exhaustion(apply->status) ? apply->status : 0;
    case DBR_JOB_QUERY:
        dbr_store_query(store, job, 0);
        return 0;
    case DBR_JOB_WRITER:
        dbr_store_write_long(store, job);
        return 0;
    case DBR_JOB_CHECKPOINT:
        dbr_store_checkpoint_step(store, job);
        return 0;
    case DBR_JOB_BULK:
        dbr_store_bulk(store, job);
        return 0;
    default:
        dbr_log_read(replica->storage.log, job);
        return 0;
    }
}

static void store_event(struct sim_world *w, int i, struct sim_replica *replica,
                        size_t kind)
{
    struct sim_node *node = &w->nodes[i];
    struct dbr_chain *queue = &replica->queue[kind];
    int err = run(w, replica, kind);
    if (kind == DBR_JOB_APPLY) {
        sim_check_invariants(w, i, replica->storage.store, queue->head);
    }
    SIM_TRACE_TURN(w, "n%d group %u, job %zu: %s", i, replica->group, kind,
                   debros_err_name(err));
    if (replica->lacks_room[kind] != (err == DEBROS_ENOSPC)) {
        replica->lacks_room[kind] = err == DEBROS_ENOSPC;
        sim_trace(w, "n%d group %u, job %zu waits for room: %d", i, replica->group, kind,
                  replica->lacks_room[kind]);
        sim_tell_short(w, i);
    }
    if (node->is_doomed) {
        sim_crash_and_return(w, i);
    } else if (dbr_is_exhaustion(err)) {
        push(w, i, replica->life, kind, RETRY_MS);
        sim_drain(w, i);
    } else if (err != 0) {
        (void)sim_gives_up(w, i, "the log of a group cannot be written");
        sim_crash_node(w, i, false);
        sim_restart_in(w, i, 300);
    } else {
        void *job = dbr_chain_pop(queue);
        while (kind == DBR_JOB_LOG && queue->head != NULL) {
            job = dbr_chain_pop(queue); /* the last one stands for the batch */
        }
        replica->is_running[kind] = false;
        sim_short(w);
        dbr_core_job_done(node->core, (enum dbr_job_kind)kind, job, w->now);
        sim_enough(w);
        start(w, i, replica, kind);
        sim_drain(w, i);
    }
}

void sim_replicas_event(struct sim_world *w, int i, size_t which)
{
    size_t kind = which % DBR_JOB_KINDS;
    if (kind == DBR_JOB_REPLICA) {
        folder_event(w, i);
        return;
    }
    for (size_t k = 0; k < DBR_REPLICAS_MAX; k++) {
        struct sim_replica *replica = &w->nodes[i].replicas->items[k];
        if (replica->life == which / DBR_JOB_KINDS) {
            store_event(w, i, replica, kind);
            return;
        }
    }
}

/* ---- The end of a node ------------------------------------------------------------- */

bool sim_replicas_crash(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    if (node->replicas == NULL) {
        return false;
    }
    if (node->replicas->job != NULL) {
        sim_disk_crash_after(node->disk, dbr_rng_below(&w->aim_rng, 40));
        (void)run_folder_job(w, i);
        return true;
    }
    for (size_t k = 0; k < DBR_REPLICAS_MAX * DBR_JOB_KINDS; k++) {
        struct sim_replica *replica = &node->replicas->items[k / DBR_JOB_KINDS];
        size_t kind = k % DBR_JOB_KINDS;
        if (replica->is_running[kind] && kind != DBR_JOB_QUERY &&
            dbr_rng_below(&w->aim_rng, 2) == 0) {
            sim_disk_crash_after(node->disk, dbr_rng_below(&w->aim_rng, 8));
            (void)run(w, replica, kind);
            return true;
        }
    }
    return false;
}

void sim_replicas_drop(struct sim_world *w, int i)
{
    struct sim_replicas *all = w->nodes[i].replicas;
    for (size_t k = 0; all != NULL && k < DBR_REPLICAS_MAX; k++) {
        drop_jobs(&all->items[k]);
        dbr_replica_storage_close(&all->items[k].storage);
    }
    if (all != NULL) {
        dbr_replica_job_destroy(all->job);
    }
    free(all);
    w->nodes[i].replicas = NULL;
}

/* ---- Leaders ----------------------------------------------------------------------- */

static void note_leader(struct sim_world *w, uint32_t group, uint64_t server,
                        uint64_t term)
{
    struct sim_reign *slot = &w->reigns[(group * 257 + term) % DBR_COUNT(w->reigns)];
    if (slot->group == group && slot->term == term && slot->server != server) {
        sim_fail(w, "replicas %llu and %llu both lead term %llu of group %u",
                 (unsigned long long)slot->server, (unsigned long long)server,
                 (unsigned long long)term, group);
    }
    *slot = (struct sim_reign){group, term, server};
}

/* The target of a move lists its namespaces before it opens. */
static bool may_serve(const struct dbr_access *access)
{
    return access->namespaces != NULL && (access->is_open || access->clock_ms == 0);
}

void sim_replicas_look(struct sim_world *w, int i)
{
    const struct sim_node *node = &w->nodes[i];
    struct dbr_consensus_status status;
    for (size_t k = 0; node->replicas != NULL && k < DBR_REPLICAS_MAX; k++) {
        uint32_t id = node->replicas->items[k].group;
        const struct dbr_group *group = id != 0 ? dbr_groups_find(node->core, id) : NULL;
        /* Until it opens, a group serves nothing, and can begin with a new log. */
        if (group != NULL && !node->is_apart && dbr_group_leads(group) &&
            may_serve(dbr_group_access(group))) {
            dbr_group_raft_status(group, &status);
            note_leader(w, id, status.id, status.term);
        }
    }
}
