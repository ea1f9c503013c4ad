#include "runtime/replicas/runs.h"
#include "tls/tls.h"
#include "world.h"

#include "look.h"

#define LOG_BYTES (128 * 1024)
#define LOOK_EACH 4 /* starts */

int64_t sim_wall(const struct sim_world *w, int i)
{
    int64_t wrong_ms = w->config.has_true_clocks ? 0 : w->nodes[i].clock_ms;
    return SIM_WALL_MS + (int64_t)w->now + wrong_ms;
}

void sim_restart_in(struct sim_world *w, int i, dbr_time delay)
{
    sim_push(w, (struct sim_event){.at = w->now + delay,
                                   .type = SIM_RESTART,
                                   .node = i,
                                   .incarnation = w->nodes[i].incarnation});
}

bool sim_gives_up(struct sim_world *w, int i, const char *why)
{
    if (w->gives_up != NULL) {
        w->gives_up(w, i, why);
    }
    return w->gives_up != NULL;
}

/* Effects that were never polled belong to the core; what it lent is back here. */
static void end_node(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    node->incarnation++;
    node->members_index = 0;
    w->ended_at[0] = w->ended_at[1];
    w->ended_at[1] = w->now;
    sim_node_links_die(w, i);
    sim_drop_jobs(w, i);
    dbr_core_destroy(node->core);
    node->core = NULL;
    dbr_tls_quic_destroy(node->quic);
    node->quic = NULL;
    sim_ops_lost(w, i);
    dbr_storage_close(&node->log, &node->store, &node->peer_cache);
    node->phase = SIM_DOWN;
    node->is_stopping = false;
    node->is_doomed = false;
    node->was_full = node->apply_lacks_room = false;
    node->leads = false;
    node->term = 0;
    node->n_voters = 0;
    node->slept_leading = false;
    node->paused_until = 0;
    node->not_before = 0;
}

/* What of it is remembered as rare. */
static void note_crash(struct sim_world *w, const struct sim_node *node)
{
    bool installs = node->apply_running && node->apply_head->type == DBR_APPLY_RESTORE;
    for (const struct dbr_log_op *op = node->log_batch; op != NULL; op = op->next) {
        installs = installs || op->descriptor.len > 0;
    }
    sim_seen(w, SIM_SEEN_CRASH);
    if (installs) {
        sim_seen(w, SIM_SEEN_CRASH_INSTALL);
    }
    if (node->apply_running && node->apply_head->type == DBR_APPLY_ENTRIES) {
        sim_seen(w, SIM_SEEN_CRASH_UNAPPLIED);
    }
}

/* As a power cut: a running batch may be half done, what was not synced may be gone. */
void sim_crash_node(struct sim_world *w, int i, bool torn)
{
    struct sim_node *node = &w->nodes[i];
    debros_detail detail;
    note_crash(w, node);
    sim_act(w, -1);
    if (node->disk != NULL) {
        if (torn && sim_replicas_crash(w, i)) {
            sim_seen(w, SIM_SEEN_CRASH_TORN);
        } else if (torn && node->bulk_running && dbr_rng_below(&w->aim_rng, 2) == 0) {
            sim_seen(w, SIM_SEEN_CRASH_TORN);
            sim_bulk_crash(w, i);
        } else if (torn && node->checkpoint_step != NULL && !node->has_step_run) {
            sim_seen(w, SIM_SEEN_CRASH_TORN);
            sim_checkpoint_crash(w, i);
        } else if (torn && node->log_batch != NULL) {
            sim_seen(w, SIM_SEEN_CRASH_TORN);
            sim_disk_crash_after(node->disk, dbr_rng_below(&w->disk_rng, 4));
            dbr_store_write_log(node->store, node->log_batch, &detail);
        } else if (torn && node->apply_running) {
            sim_seen(w, SIM_SEEN_CRASH_TORN);
            sim_disk_crash_after(node->disk, dbr_rng_below(&w->disk_rng, 12));
            dbr_store_apply(node->store, node->apply_head);
        } else if (torn && node->network != NULL) {
            sim_network_crash(w, i);
        }
        sim_disk_crash(node->disk);
    }
    sim_trace(w, "n%d crash", i);
    end_node(w, i);
}

void sim_close_node(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    struct sim_disk *disk = node->disk;
    node->disk = NULL; /* so its power stays */
    sim_crash_node(w, i, false);
    node->disk = disk;
}

void sim_store_config(struct dbr_store_config *out, struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    struct dbr_store_config config;
    dbr_store_config_default(&config);
    config.fs = sim_disk_fs(node->disk);
    config.segment_size = 64 * 1024;
    config.log_bytes = LOG_BYTES;
    config.disk_reserve = w->config.disk_reserve;
    config.bulk_step = 64 * 1024;
    config.bulk_sync = 8 * 1024;
    config.n_readers = 1;
    if (w->config.request_horizon != 0) {
        config.request_horizon = w->config.request_horizon;
    }
    /* With 0 the applier makes the checkpoints, as it does on a disk with little room. */
    static const int checkpoint_pages[] = {DBR_STORE_CHECKPOINT_PAGES, 64, 16, 4, 0};
    config.checkpoint_pages =
        checkpoint_pages[w->config.seed % DBR_COUNT(checkpoint_pages)];
    static const size_t dirty_pages[] = {24, 8192, 8, 100, 0, 48, 16};
    config.dirty_pages = dirty_pages[w->config.seed % DBR_COUNT(dirty_pages)];
    config.budget_ms = sim_budget_ms;
    config.clock_data = w;
    if (w->config.seed % 4 == 0) {
        config.part_size = 600; /* most entries with pages come in parts */
    }
    if (w->config.seed % 3 == 2) { /* databases are closed and opened all the time */
        config.max_open = 1 + w->config.seed / 3 % 3;
        config.journal_from = 0;
    }
    if (w->config.is_shipped) { /* but for the segments, which are in memory here */
        dbr_store_config_default(&config);
        config.fs = sim_disk_fs(node->disk);
        config.segment_size = 256 * 1024;
        config.n_readers = 1;
        config.checkpoint_pages = DBR_STORE_CHECKPOINT_PAGES;
        config.dirty_pages = DBR_STORE_DIRTY_PAGES;
        config.budget_ms = sim_budget_ms;
        config.clock_data = w;
    }
    if (w->config.stage_pages != 0) {
        config.stage_pages = w->config.stage_pages;
    }
    config.max_database_size = w->config.max_database_size;
    config.logger = &w->logger;
    *out = config;
}

static int open_store(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    struct dbr_store_config config;
    debros_detail detail;
    sim_store_config(&config, w, i);
    int err =
        dbr_storage_open(&node->log, &node->store, &node->peer_cache, &config, &detail);
    if (err != 0 && sim_gives_up(w, i, detail.text)) {
        return err;
    }
    if ((err == DEBROS_EIO || err == DEBROS_EINTERNAL) && !node->is_doomed) {
        sim_fail(w, "node %d: the store does not open: %s", i, detail.text);
    }
    return err;
}

void sim_bootstrap_node(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    struct dbr_log_op *ops;
    struct dbr_arena arena;
    debros_detail detail;
    dbr_arena_init(&arena, 0);
    int err = dbr_core_bootstrap(&ops, &arena, w->cluster_id, node->key.public_key,
                                 w->operator_key.public_key, &node->rng, SIM_WALL_MS);
    if (err != 0 || open_store(w, i) != 0 ||
        dbr_store_write_log(node->store, ops, &detail) != 0) {
        sim_fail(w, "bootstrap: %s", debros_err_name(err));
    }
    dbr_arena_finish(&arena);
    dbr_storage_close(&node->log, &node->store, &node->peer_cache);
    node->has_cluster = true;
}

static void set_small_limits(const struct sim_world *w, struct dbr_core_config *config)
{
    config->election_ms = 500;
    config->snapshot_threshold = 40;
    config->snapshot_trailing = 10;
    /* Most runs keep little log, so that members need snapshots. */
    config->max_retained_log = w->config.max_retained_log != 0
                                   ? w->config.max_retained_log
                               : w->config.seed % 5 == 0 ? 1024 * 1024
                                                         : 1;
    config->log_cache_bytes = w->config.seed % 3 == 1 ? 8 * 1024 : 0;
    if (w->config.disk_size != 0) { /* these runs have megabytes */
        config->snapshot_bytes = LOG_BYTES * 5 / 8;
    } else {
        config->snapshot_chunk = 1024;
        config->staging_chunk = w->config.seed % 2 == 0 ? 4 : 16;
        config->snapshot_rate = 400 * 1024;
    }
}

static dbr_time lease_clock(void *data)
{
    const struct sim_node *node = data;
    return *node->true_now * node->clock_rate / 1000;
}

static void set_read_lease(struct sim_world *w, int i, struct dbr_core_config *config)
{
    struct sim_node *node = &w->nodes[i];
    node->true_now = &w->now;
    node->clock_rate = 900 + 100 * dbr_rng_below(&node->rng, 3);
    config->read_lease_ms = dbr_rng_below(&node->rng, 4) == 0 ? 200 : 500;
    config->lease_clock = lease_clock;
    config->lease_clock_data = node;
}

static int create_core(struct sim_world *w, int i, struct dbr_core_config *config)
{
    struct sim_node *node = &w->nodes[i];
    debros_detail detail = {{0}};
    if (w->config.quic && node->quic == NULL) {
        node->quic = dbr_tls_quic_create(&node->key);
    }
    config->quic = node->quic;
    config->identity = &node->key;
    config->agent = node->agent;
    config->http_url = node->http_url;
    config->name = node->member_name;
    config->zone = node->zone;
    config->voters = (uint32_t)(node->voters != 0 ? node->voters : w->config.voters);
    if (!w->config.is_shipped) {
        set_small_limits(w, config);
    }
    config->logger = &w->logger;
    if (w->config.read_lease) {
        set_read_lease(w, i, config);
    }
    config->scrub_ms = w->config.scrub_ms;
    config->bare = w->config.bare;
    config->mdns = w->config.mdns;
    config->discovery.mesh = w->config.mesh;
    int err =
        dbr_core_create(&node->core, config, &node->rng, w->now, sim_wall(w, i), &detail);
    if (err != 0 && !sim_gives_up(w, i, detail.text)) {
        sim_fail(w, "node %d: core: %s %s", i, debros_err_name(err), detail.text);
    }
    return err;
}

static int find_replicas(struct dbr_replica_folders *out, struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    debros_detail detail;
    struct dbr_fs *fs = sim_disk_fs(node->disk);
    int err = dbr_replica_folders_find(out, fs, &detail);
    err = err != 0 ? err : dbr_replica_runs_begin(out, fs, NULL, &detail);
    if (err != 0 && err != DEBROS_ENOSPC && !node->is_doomed &&
        !sim_gives_up(w, i, detail.text)) {
        sim_fail(w, "node %d: %s", i, detail.text);
    }
    if (err != 0) {
        dbr_replica_folders_finish(out);
        dbr_storage_close(&node->log, &node->store, &node->peer_cache);
    }
    return err;
}

static void start_member(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    struct dbr_core_config config = {.mode = DBR_CORE_MEMBER,
                                     .bootstrap = node->members,
                                     .n_bootstrap = node->n_members};
    struct dbr_replica_folders folders = {0};
    int err = open_store(w, i);
    err = err != 0 ? err : find_replicas(&folders, w, i);
    if (err != 0 || node->is_doomed) {
        dbr_replica_folders_finish(&folders);
        if (node->is_doomed) {
            sim_crash_node(w, i, false);
        }
        sim_restart_in(w, i, 500);
        return;
    }
    memcpy(config.cluster_id, w->cluster_id, sizeof(w->cluster_id));
    struct dbr_multiaddr bootstrap[1 + DBR_COUNT(node->members)];
    if (node->trusted != NULL) {
        bootstrap[config.n_trusted++] = *node->trusted;
        memcpy(&bootstrap[1], node->members, sizeof(node->members));
        config.bootstrap = bootstrap;
        config.n_bootstrap++;
        node->trusted = NULL;
    }
    config.log_state = dbr_log_state(node->log);
    config.applied = dbr_store_applied(node->store);
    config.committed = dbr_store_committed(node->store);
    config.feature_level = dbr_store_feature_level(node->store);
    config.expiry = dbr_store_expiry(node->store);
    config.disk = dbr_store_disk(node->store);
    config.unreadable = dbr_store_unreadable(node->store);
    config.network = &node->peer_cache.found;
    config.replicas = folders.items;
    config.n_replicas = folders.n;
    config.replicas_made = folders.made;
    config.recovery_requests = folders.recovery_requests;
    config.n_recovery_requests = folders.n_recovery_requests;
    sim_network_opened(w, i);
    struct dbr_staged_list *stages = NULL;
    err = dbr_store_stages(&stages, node->store);
    config.stages = stages;
    err = err == 0 ? create_core(w, i, &config) : err;
    dbr_staged_list_destroy(stages);
    dbr_replica_folders_finish(&folders);
    if (err != 0) {
        dbr_storage_close(&node->log, &node->store, &node->peer_cache);
        sim_restart_in(w, i, 500);
        return;
    }
    dbr_log_forget_state(node->log);
    dbr_peer_cache_batch_finish(&node->peer_cache.found);
    dbr_core_full(node->core, dbr_store_full(node->store));
    struct dbr_multiaddr listen = node->addr;
    dbr_multiaddr_cut_peer(&listen);
    dbr_core_listening(node->core, &listen, w->now);
    node->phase = SIM_MEMBER;
}

static void start_other(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    struct dbr_core_config config = {0};
    if (i == w->n_nodes - 1) {
        config.mode = DBR_CORE_CLIENT;
        config.retry_delay_ms = 1500;
        config.bootstrap = node->members;
        config.n_bootstrap = node->n_members;
        node->phase = SIM_CLIENT;
    } else {
        config.mode = DBR_CORE_JOINER;
        config.invite = node->invite;
        node->phase = SIM_JOINING;
    }
    create_core(w, i, &config);
}

/* Now and then somebody reads the databases of a node that has ended. */
static void look_into(struct sim_world *w, int i)
{
    char wrong[160];
    if ((w->now + (dbr_time)i) % LOOK_EACH != 0 || !w->nodes[i].has_cluster ||
        w->nodes[i].has_bad_disk || !sim_commit_records_may_lose(w, i)) {
        return;
    }
    sim_seen(w, SIM_SEEN_LOOK);
    if (look_at_all(w->nodes[i].disk, wrong)[0] != '\0') {
        sim_fail(w, "node %d: another SQLite finds %s", i, wrong);
    }
}

void sim_start_node(struct sim_world *w, int i)
{
    struct sim_node *node = &w->nodes[i];
    if (node->is_lost) {
        return;
    }
    if (node->core != NULL) {
        end_node(w, i);
    }
    if (node->disk != NULL) {
        sim_disk_revive(node->disk); /* the old process's lock is gone */
        look_into(w, i);
    }
    sim_trace(w, "n%d start", i);
    sim_act(w, i);
    if (i == 0 && !node->has_cluster && node->invite == NULL) {
        sim_bootstrap_node(w, i); /* begins the cluster */
    }
    if (node->has_cluster) {
        start_member(w, i);
    } else if (i == w->n_nodes - 1 || node->invite != NULL) {
        start_other(w, i);
    }
    sim_drain(w, i);
}
