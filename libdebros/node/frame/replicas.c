#include "frame/replicas.h"

#include <inttypes.h>
#include <string.h>

#include "access/access.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "frame/bootstrap.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/replica_list.h"
#include "frame/wake.h"

/* ---- The list -------------------------------------------------------------------- */

struct dbr_replica *dbr_replicas_find(const struct dbr_core *core, uint64_t number)
{
    for (size_t i = 0; i < core->replicas->n; i++) {
        if (core->replicas->items[i].info.number == number) {
            return &core->replicas->items[i];
        }
    }
    return NULL;
}

struct dbr_replica *dbr_replicas_add(struct dbr_core *core,
                                     const struct dbr_replica_info *info)
{
    struct dbr_replicas *all = core->replicas;
    dbr_assert(dbr_replicas_find(core, info->number) == NULL);
    struct dbr_replica *items = dbr_realloc_array(all->items, all->n + 1, sizeof(*items));
    if (items == NULL) {
        return NULL;
    }
    all->items = items;
    size_t at = all->n++;
    for (; at > 0 && items[at - 1].info.number > info->number; at--) {
        items[at] = items[at - 1];
    }
    items[at] = (struct dbr_replica){.info = *info};
    return &items[at];
}

void dbr_replicas_remove(struct dbr_core *core, struct dbr_replica *replica)
{
    struct dbr_replicas *all = core->replicas;
    size_t behind = --all->n - (size_t)(replica - all->items);
    dbr_replica_job_destroy(replica->creation);
    memmove(replica, replica + 1, behind * sizeof(*replica));
}

uint64_t dbr_replicas_made(const struct dbr_core *core)
{
    return core->replicas->made;
}

enum dbr_replica_state dbr_replicas_state(const struct dbr_core *core, uint64_t number)
{
    const struct dbr_replica *replica = dbr_replicas_find(core, number);
    return replica != NULL ? replica->info.state : DBR_REPLICA_NONE;
}

const struct dbr_replica_info *dbr_replicas_at(const struct dbr_core *core, size_t i)
{
    return i < core->replicas->n ? &core->replicas->items[i].info : NULL;
}

/* ---- Requests ---------------------------------------------------------------------- */

/* A folder above `made` is the rest of a creation that a crash has interrupted. Its
 * number will be created again, and no higher one may come before it. */
static int check_room(const struct dbr_replicas *all, uint32_t group)
{
    size_t n_open = 1;
    for (size_t i = 0; i < all->n; i++) {
        const struct dbr_replica_info *info = &all->items[i].info;
        bool is_stopped = info->state == DBR_REPLICA_STOPPED;
        if (info->number > all->made || (info->group == group && !is_stopped)) {
            return DEBROS_EBUSY;
        }
        n_open += !is_stopped;
    }
    return n_open < DBR_REPLICAS_MAX ? 0 : DEBROS_ELIMIT;
}

int dbr_replicas_create(struct dbr_core *core, uint32_t group, uint64_t number,
                        const struct dbr_commands *first, dbr_time now)
{
    return dbr_replicas_seed(core, group, number, first, NULL, now);
}

int dbr_replicas_seed(struct dbr_core *core, uint32_t group, uint64_t number,
                      const struct dbr_commands *first,
                      const struct dbr_replica_seed *seed, dbr_time now)
{
    const struct dbr_replica_info info = {group, number, DBR_REPLICA_STARTING};
    (void)now;
    dbr_assert(core->config.mode == DBR_CORE_MEMBER && group != 0);
    bool is_late = number <= core->replicas->made;
    bool is_used = is_late && (seed == NULL || dbr_replicas_find(core, number) != NULL);
    int err = core->is_stopping || core->is_fatal ? DEBROS_ECANCELED
              : is_used                           ? DEBROS_EEXISTS
                                                  : check_room(core->replicas, group);
    if (err != 0) {
        return err;
    }
    struct dbr_replica_job *job =
        dbr_replica_job_create(DBR_REPLICA_CREATE, group, number);
    err = job == NULL ? DEBROS_ENOMEM : dbr_bootstrap_replica(job, core, first, seed);
    struct dbr_replica *replica = err == 0 ? dbr_replicas_add(core, &info) : NULL;
    if (replica == NULL) {
        dbr_replica_job_destroy(job);
        return DEBROS_ENOMEM;
    }
    replica->creation = job;
    core->replicas->made = is_late ? core->replicas->made : number;
    dbr_wake(core, DBR_PART_REPLICAS);
    return 0;
}

int dbr_replicas_inherit(struct dbr_core *core, uint32_t group, uint64_t number,
                         uint64_t from, uint64_t system_index, int64_t wall_ms,
                         dbr_time now)
{
    const struct dbr_replica *old = dbr_replicas_find(core, from);
    if (from != 0 && (old == NULL || old->info.state != DBR_REPLICA_STOPPED)) {
        return DEBROS_EBUSY;
    }
    const struct dbr_successor successor = {.group = group,
                                            .number = number,
                                            .from_group =
                                                old != NULL ? old->info.group : 0,
                                            .level = core->access->feature_level,
                                            .from_number = from,
                                            .peer = core->self};
    int err = dbr_replicas_create(core, group, number, NULL, now);
    if (err == 0) {
        struct dbr_replica_job *job = dbr_replicas_find(core, number)->creation;
        job->successor = successor;
        job->system_index = system_index;
        job->wall_ms = wall_ms;
        job->random = dbr_rng_u64(core->rng);
    }
    return err;
}

/* The states follow each other in the order of their enum. */
static void advance(struct dbr_core *core, uint64_t number, enum dbr_replica_state state)
{
    struct dbr_replica *replica = dbr_replicas_find(core, number);
    if (replica != NULL && replica->info.state < state) {
        replica->info.state = state;
        replica->retry_at = 0;
        dbr_wake(core, DBR_PART_REPLICAS);
    }
}

void dbr_replicas_stop(struct dbr_core *core, uint64_t number, dbr_time now)
{
    (void)now;
    advance(core, number, DBR_REPLICA_STOPPING);
}

void dbr_replicas_delete(struct dbr_core *core, uint64_t number, dbr_time now)
{
    (void)now;
    advance(core, number, DBR_REPLICA_DELETING);
}

void dbr_replicas_fail(struct dbr_core *core, uint64_t number, int status,
                       const char *why)
{
    struct dbr_replica *replica = dbr_replicas_find(core, number);
    dbr_assert(replica != NULL);
    (void)dbr_detail_set(&replica->why, status, "group %" PRIu32 ": %s",
                         replica->info.group, why);
    if (replica->info.state != DBR_REPLICA_RUNNING || core->is_stopping ||
        (status != DEBROS_EIO && status != DEBROS_ENOTFOUND)) {
        dbr_core_fatal(core, status, "%s", replica->why.text);
        return;
    }
    dbr_log(core->config.logger, DEBROS_LOG_ERROR, "groups",
            "replica %" PRIu64 " cannot go on: %s", number, replica->why.text);
    replica->failure = status; /* the host looks for the log */
    advance(core, number, DBR_REPLICA_STOPPING);
}
