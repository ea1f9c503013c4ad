#include "disaster.h"

#include <stdlib.h>

#include "api/recover/recover.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "runtime/cluster_file.h"
#include "runtime/replicas/folders.h"
#include "runtime/replicas/rejoin.h"

#define FAILURES 3 /* of the power, in one command */

static struct dbr_fs *power_on(struct sim_world *w, int node)
{
    sim_disk_crash(w->nodes[node].disk);
    sim_disk_revive(w->nodes[node].disk);
    return sim_disk_fs(w->nodes[node].disk);
}

/* The other simulations keep the id of the cluster in memory. */
static void write_cluster_file(struct sim_world *w, int node)
{
    struct dbr_cluster_file file = {0};
    debros_detail detail;
    memcpy(file.cluster_id, w->cluster_id, sizeof(file.cluster_id));
    if (dbr_cluster_file_write(&file, power_on(w, node), &detail) != 0) {
        sim_fail(w, "node %d: %s", node, detail.text);
    }
}

void sim_turn_off(struct sim_world *w, int node)
{
    struct sim_node *n = &w->nodes[node];
    if (n->core != NULL) {
        sim_crash_node(w, node, true);
    }
    n->is_lost = true;
    if (n->disk != NULL && n->has_cluster) {
        write_cluster_file(w, node);
    }
}

void sim_turn_on(struct sim_world *w, int node)
{
    w->nodes[node].is_lost = false;
    sim_start_node(w, node);
}

static void plan_failure(struct sim_world *w, int node, int attempt, uint64_t ops)
{
    sim_disk_crash_after(w->nodes[node].disk, attempt < FAILURES
                                                  ? dbr_rng_below(&w->disk_rng, ops)
                                                  : UINT64_MAX);
}

static int recover(struct sim_world *w, int node, debros_recovery recovery)
{
    struct sim_node *n = &w->nodes[node];
    uint32_t group = (uint32_t)recovery.group;
    struct dbr_recover_config config = {
        .node_key = n->key.public_key, .rng = &n->rng, .wall_ms = sim_wall(w, node)};
    struct dbr_cluster_file file;
    debros_detail detail;
    int err = 0;
    sim_act(w, -1);
    sim_store_config(&config.store, w, node);
    for (int attempt = 0; attempt <= FAILURES; attempt++) {
        (void)power_on(w, node);
        plan_failure(w, node, attempt, 80);
        err = dbr_recover(&config, &recovery, &detail);
    }
    sim_trace(w, "n%d recovers group %u: %s", node, group, err == 0 ? "" : detail.text);
    if (err == 0 && group == 0) {
        err = dbr_cluster_file_read(&file, power_on(w, node), &detail);
        memcpy(w->cluster_id, file.cluster_id, sizeof(w->cluster_id));
        n->n_members = 0;
        for (int i = 0; i < w->n_nodes; i++) {
            w->nodes[i].is_apart = true; /* the log of group 0 has another history now */
        }
    }
    return err;
}

int sim_recover(struct sim_world *w, int node, uint32_t group, bool may_lose_groups)
{
    return recover(w, node,
                   (debros_recovery){.group = group,
                                     .may_lose_groups = may_lose_groups,
                                     .may_lose_writes = true});
}

int sim_recover_old_copy(struct sim_world *w, int node)
{
    return recover(w, node,
                   (debros_recovery){.is_old_copy = true, .may_lose_writes = true});
}

int sim_recover_from(struct sim_world *w, int node, uint32_t group, uint64_t replica)
{
    return recover(
        w, node,
        (debros_recovery){.group = group, .replica = replica, .may_lose_writes = true});
}

int sim_recover_guarded(struct sim_world *w, int node, uint32_t group, bool is_empty)
{
    return recover(w, node,
                   (debros_recovery){.group = group, .may_lose_groups = is_empty});
}

void sim_rejoin(struct sim_world *w, int node, int at)
{
    struct sim_node *n = &w->nodes[node];
    struct sim_op *op = sim_test_op(w, at, DBR_REQUEST_INVITE);
    debros_detail detail;
    int err = sim_test_run(w, op, 30000);
    free(n->invite);
    n->invite = strdup(err == 0 ? op->request.text : "");
    sim_op_free(op);
    sim_act(w, -1);
    for (int attempt = 0; attempt <= FAILURES; attempt++) {
        struct dbr_fs *fs = power_on(w, node);
        plan_failure(w, node, attempt, 20);
        err = dbr_rejoin_prepare(fs, n->invite, &detail);
    }
    if (err != 0) {
        sim_fail(w, "node %d cannot join again: %s", node, detail.text);
    }
    n->has_cluster = false;
    sim_turn_on(w, node);
}

int sim_holders(int *out, const struct sim_world *w, uint32_t group)
{
    int n = 0;
    for (int i = 0; i < w->config.n_nodes; i++) {
        if (w->nodes[i].phase == SIM_MEMBER &&
            dbr_groups_find(w->nodes[i].core, group) != NULL) {
            out[n++] = i;
        }
    }
    return n;
}

struct found {
    struct dbr_fs *fs;
    uint64_t numbers;
};

static void see_folder(void *data, const char *name)
{
    struct found *found = data;
    struct dbr_replica_info info;
    char log[DBR_PATH_MAX];
    dbr_path_format(log, DBR_GROUPS_FOLDER "/%s/log", name);
    if (dbr_replica_folders_parse(&info, name) && info.number < 64 &&
        dbr_fs_is_there(found->fs, log)) {
        found->numbers |= UINT64_C(1) << info.number;
    }
}

uint64_t sim_folders(struct sim_world *w, int node)
{
    struct found found = {sim_disk_fs(w->nodes[node].disk), 0};
    (void)found.fs->ops->list(found.fs, DBR_GROUPS_FOLDER, see_folder, &found);
    return found.numbers;
}
