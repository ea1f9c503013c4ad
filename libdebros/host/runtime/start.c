#include "runtime/start.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/detail.h"
#include "base/failpoint.h"
#include "cluster/invite.h"
#include "core/replay.h"
#include "crypto/hash.h"
#include "driver/multicast.h"
#include "driver/tcp.h"
#include "driver/udp.h"
#include "files/denied.h"
#include "files/user_file.h"
#include "os/clock.h"
#include "runtime/addresses.h"
#include "runtime/datagrams.h"
#include "runtime/folder_address.h"
#include "runtime/identity.h"
#include "runtime/last_ports.h"
#include "runtime/node.h"
#include "runtime/replicas/folders.h"
#include "runtime/replicas/lease_mark.h"
#include "runtime/replicas/runs.h"
#include "runtime/replicas/log_leap.h"
#include "runtime/replicas/rejoin.h"
#include "runtime/replicas/replicas.h"
#include "sql/read/lanes.h"
#include "store/disk.h"
#include "store/usage.h"
#include "tls/tls.h"

#define MODULE         "node"
#define OPERATOR_FILE  "operator.key"
#define PATH_SIZE      4096
#define START_GRACE_MS 1000

void dbr_start_publish_peer_id(debros_node *node, const struct dbr_keypair *identity)
{
    struct dbr_peer_id id;
    if (atomic_load(&node->has_peer_id)) {
        return;
    }
    dbr_peer_id_from_key(&id, identity->public_key);
    dbr_peer_id_text(&id, node->peer_id);
    atomic_store(&node->has_peer_id, true);
}

/* ---- Folder and keys ------------------------------------------------------------- */

static bool is_of_own_cluster(const char *token, const char *folder)
{
    struct dbr_invite invite;
    struct dbr_cluster_file file;
    struct dbr_fs *fs = NULL;
    debros_detail unused;
    bool is_own = dbr_invite_decode(&invite, token, &unused) == 0 &&
                  dbr_fs_local_create(&fs, folder, &unused) == 0 &&
                  dbr_cluster_file_read(&file, fs, &unused) == 0 &&
                  memcmp(invite.cluster_id, file.cluster_id, DBR_CLUSTER_ID_SIZE) == 0;
    dbr_wipe(invite.seed, sizeof(invite.seed));
    dbr_fs_local_destroy(fs);
    return is_own;
}

/* Call it before anything is created: only init and join may use a new folder. */
static int check_folder(debros_node *node, debros_detail *detail)
{
    debros_config *c = &node->config.c;
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "%s/%s", c->data_dir, DBR_CLUSTER_FILE);
    int number = dbr_user_file_find(path);
    bool is_member = number == 0;
    if (number == EACCES) {
        return dbr_denied(path, detail);
    }
    if (dbr_user_file_error_may_pass(number)) {
        return dbr_detail_set(detail, DEBROS_EIO, "%s: cannot be looked up: %s", path,
                              strerror(number));
    }
    if (!is_member && c->invite == NULL) {
        (void)snprintf(path, sizeof(path), "%s/%s/_system.db", c->data_dir,
                       DBR_DB_FOLDER);
        return dbr_detail_set(
            detail, DEBROS_ESTATE, "%s %s", c->data_dir,
            dbr_user_file_find(path) == 0
                ? "has data, but no cluster.json: put that file back, or repeat an init "
                  "or a join that was interrupted"
                : "does not belong to a cluster: run debros init or debros join INVITE");
    }
    if (is_member && c->invite != NULL && is_of_own_cluster(c->invite, c->data_dir)) {
        c->invite = NULL; /* a used token stays in the settings of a program */
    }
    (void)snprintf(path, sizeof(path), "%s/%s", c->data_dir, DBR_GROUPS_FOLDER);
    if (is_member && c->invite != NULL && dbr_user_file_may_exist(path)) {
        return dbr_detail_set(
            detail, DEBROS_EEXISTS,
            "%s already belongs to a cluster, and has replicas of its groups: do not "
            "delete it. Start it without an invite, or, after `debros cluster recover` "
            "on another member, run `debros join --keep-groups`",
            c->data_dir);
    }
    if (is_member && c->invite != NULL) {
        return dbr_detail_set(
            detail, DEBROS_EEXISTS,
            "%s already belongs to a cluster: start it without an invite, or join "
            "another cluster with a new folder",
            c->data_dir);
    }
    return 0;
}

static int64_t store_wall_ms(void *data)
{
    return dbr_node_sql_wall_ms(data);
}

static int64_t store_now_ms(void *data)
{
    (void)data;
    return (int64_t)dbr_loop_now();
}

static int open_store(debros_node *node, debros_detail *detail)
{
    DBR_FAILPOINT("api.start.open_store");
    int err = dbr_fs_local_create(&node->fs, node->config.c.data_dir, detail);
    if (err != 0) {
        return err;
    }
    struct dbr_store_config config;
    dbr_store_config_default(&config);
    config.fs = node->fs;
    config.n_readers = DBR_READERS;
    config.checkpoint_pages = DBR_STORE_CHECKPOINT_PAGES;
    config.dirty_pages = DBR_STORE_DIRTY_PAGES;
    config.loads_old_sqlite = true;
    config.n_local = DBR_LOCAL_READERS;
    config.max_open = dbr_store_max_open(dbr_fs_local_max_files());
    config.clock_data = node;
    config.wall_ms = store_wall_ms;
    config.now_ms = config.budget_ms = store_now_ms;
    config.max_database_size = node->config.c.max_database_size;
    config.disk_reserve = node->config.c.disk_reserve;
    config.seed = dbr_rng_u64(&node->rng);
    config.logger = &node->logger;
    config.identity = &node->identity;
    config.cluster_id = node->cluster.cluster_id;
    node->store_config = config; /* the other groups keep the shortest log */
    config.log_bytes = dbr_disk_log_bytes(&config, node->config.c.max_retained_log);
    err = dbr_storage_open(&node->log, &node->store, &node->peer_cache, &config, detail);
    if (err != 0) {
        return dbr_fs_local_explain(node->fs, err, detail);
    }
    dbr_store_note_usage(node->store);
    debros_detail why; /* for a file that the node does not need */
    if (dbr_fs_local_explain(node->fs, DEBROS_EIO, &why) == DEBROS_EACCES) {
        dbr_log(&node->logger, DEBROS_LOG_WARN, MODULE, "%s", why.text);
    }
    return 0;
}

/* Only a warning: the folder can have an identity.key that the member never used. */
static void warn_of_other_key(debros_node *node)
{
    char path[PATH_SIZE];
    struct dbr_keypair own;
    debros_detail ignored;
    snprintf(path, sizeof(path), "%s/identity.key", node->config.c.data_dir);
    if (dbr_identity_load(&own, path, &ignored) == 0 &&
        memcmp(own.public_key, node->identity.public_key, sizeof(own.public_key)) != 0) {
        dbr_log(&node->logger, DEBROS_LOG_WARN, MODULE,
                "security.identity_file names another key than '%s': if init or join has "
                "used that file, this node is no member now; remove the setting",
                path);
    }
    dbr_keypair_wipe(&own);
}

/* Only init and join create a member's key. If it is missing, it was lost. */
static int load_identity(debros_node *node, bool may_create, debros_detail *detail)
{
    const char *path = node->config.identity_path;
    int err;
    if (!node->has_key_file) {
        err = node->identity_status;
        if (err != 0) {
            dbr_detail_set(detail, err, "%s", node->identity_detail.text);
        }
    } else if (may_create) {
        err = dbr_identity_load_or_create(&node->identity, path, &node->rng, detail);
    } else {
        err = dbr_identity_load(&node->identity, path, detail);
        if (err == DEBROS_ENOTFOUND && !node->config.c.client) {
            err = dbr_detail_set(detail, DEBROS_ESTATE,
                                 "key file '%s' is missing: this folder cannot be a "
                                 "member without it; restore the file from a copy",
                                 path);
        }
    }
    if (err == 0) {
        dbr_start_publish_peer_id(node, &node->identity);
    }
    return err;
}

/* ---- The core -------------------------------------------------------------------- */

/* There cannot be more of them than max_connections. */
static struct dbr_discovery_limits discovery_of(const debros_config *c)
{
    uint32_t max = c->max_connections;
    return (struct dbr_discovery_limits){
        .interval_ms = c->discovery_interval,
        .dials = c->discovery_dials,
        .low_water = c->low_water < max ? c->low_water : max,
        .high_water = c->high_water < max ? c->high_water : max,
    };
}

static struct dbr_core_config core_config(debros_node *node, enum dbr_core_mode mode)
{
    const debros_config *c = &node->config.c;
    return (struct dbr_core_config){
        .mode = mode,
        .identity = &node->identity,
        .aead = node->aead,
        .open = c->open,
        .bootstrap = node->config.bootstrap,
        .n_bootstrap = c->n_bootstrap,
        .advertise = node->config.advertise,
        .n_advertise = c->n_advertise,
        .discovery = discovery_of(c),
        .max_connections = c->max_connections,
        .max_per_key = c->max_connections_per_key,
        .max_memory = dbr_config_memory(c),
        .max_retained_log = c->max_retained_log,
        .scrub_ms = c->scrub_hours * UINT64_C(3600000),
        .snapshot_rate = c->snapshot_rate,
        .snapshot_chunk = c->snapshot_chunk,
        .election_ms = c->election_timeout,
        .replace_ms = c->replace_after,
        .voters = c->voters,
        .no_leader_ms = c->request_timeout,
        .slow_ms = c->slow_request,
        .connect_ms = c->connect_timeout,
        .attempts = c->retry_attempts + 1,
        .retry_delay_ms = c->retry_delay,
        .pool = c->client_connections,
        .max_pending = c->max_pending,
        .dht_protocol = c->kad_protocol,
        .http_url = c->http_url,
        .data_dir = c->identity_path == NULL ? node->config.whole_folder : NULL,
        .name = c->node_name,
        .zone = c->zone,
        .mdns = c->mdns,
        .disable_gossipsub = c->disable_gossipsub,
        .logger = &node->logger,
    };
}

/* Called once: when a MEMBER core follows a JOINER, it is already open. */
static int open_multicast(debros_node *node)
{
    struct dbr_multicast_config config;
    if (!node->config.c.mdns) {
        return 0;
    }
    dbr_multicast_config_default(&config);
    config.logger = &node->logger;
    return dbr_multicast_open(node->loop, &config);
}

static int create_core(debros_node *node, struct dbr_core_config *config,
                       debros_detail *detail)
{
    if (node->quic == NULL) {
        node->quic = dbr_tls_quic_create(&node->identity);
    }
    if (node->quic == NULL && dbr_tls_has_quic()) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    config->quic = node->quic;
    dbr_rng_buffered_init(&node->core_rng);
    int err = dbr_core_create(&node->core, config, &node->core_rng.rng, dbr_loop_now(),
                              dbr_loop_wall_ms(), detail);
    if (err == 0) {
        dbr_addresses_tell(node);
    }
    return err;
}

/* Members compare their programs (group/versions/sqlite_builds.h). */
static const char *name_agent(debros_node *node)
{
    char build[DBR_DB_BUILD_MAX];
    dbr_db_build(build);
    (void)snprintf(node->agent, sizeof(node->agent), "debros/" DEBROS_VERSION " %s",
                   build);
    return node->agent;
}

/* The configured addresses, and the ones that were known when the node joined. */
static size_t all_bootstrap(const debros_node *node, struct dbr_multiaddr *out)
{
    size_t n = node->config.c.n_bootstrap;
    memcpy(out, node->config.bootstrap, n * sizeof(*out));
    for (size_t i = 0; i < node->cluster.n_members; i++) {
        out[n++] = node->cluster.members[i];
    }
    return n;
}

/* The file is deleted first, so that it cannot outlast the membership of its peers. */
static int take_trusted(struct dbr_multiaddr *out, size_t *n, struct dbr_fs *fs,
                        debros_detail *detail)
{
    bool exists = false;
    int err = dbr_fs_look(&exists, fs, DBR_FOLDER_TRUST_FILE, detail);
    if (err != 0 || !exists) {
        return err;
    }
    *n = dbr_folder_address_read(out, DBR_FOLDER_MAX_TRUSTED, fs->root,
                                 DBR_FOLDER_TRUST_FILE);
    if (*n == 0) {
        return dbr_detail_set(detail, DEBROS_EINVAL,
                              "'%s/%s' cannot be read, or has no address that ends in "
                              "/p2p/PEER_ID: correct the file, or delete it",
                              fs->root, DBR_FOLDER_TRUST_FILE);
    }
    err = fs->ops->remove(fs, DBR_FOLDER_TRUST_FILE);
    err = err != 0 ? err : fs->ops->sync_dir(fs, ".");
    return err == 0 ? 0
                    : dbr_detail_set(detail, err, "cannot remove '%s/%s': %s", fs->root,
                                     DBR_FOLDER_TRUST_FILE, debros_strerror(err));
}

static dbr_time lease_clock(void *data)
{
    (void)data;
    return dbr_clock_boot_ms();
}

/* A member must start on a full disk too. */
static void set_read_lease(struct dbr_core_config *config, debros_node *node)
{
    uint32_t ms = node->config.c.read_lease;
    int err = ms != 0 ? dbr_lease_mark_set(node->fs) : 0;
    if (err != 0) {
        dbr_log(&node->logger, DEBROS_LOG_WARN, "raft",
                "cannot write '%s/%s': %s; this member runs without the read lease: "
                "check its disk, and restart it",
                node->fs->root, DBR_LEASE_MARK_FILE, debros_strerror(err));
        ms = 0;
    }
    if (ms == 0) {
        dbr_lease_mark_outlast(node->fs);
    }
    config->read_lease_ms = ms;
    config->lease_clock = lease_clock;
}

static int open_member(debros_node *node, debros_detail *detail)
{
    struct dbr_multiaddr bootstrap[DBR_FOLDER_MAX_TRUSTED + DBR_CONFIG_MAX_BOOTSTRAP +
                                   DBR_CLUSTER_FILE_MAX_MEMBERS];
    struct dbr_core_config config = core_config(node, DBR_CORE_MEMBER);
    int err = take_trusted(bootstrap, &config.n_trusted, node->fs, detail);
    if (err != 0) {
        return err;
    }
    memcpy(config.cluster_id, node->cluster.cluster_id, sizeof(config.cluster_id));
    set_read_lease(&config, node);
    config.agent = name_agent(node);
    config.bootstrap = bootstrap;
    config.n_bootstrap =
        config.n_trusted + all_bootstrap(node, &bootstrap[config.n_trusted]);
    config.log_state = dbr_log_state(node->log);
    config.applied = dbr_store_applied(node->store);
    config.committed = dbr_store_committed(node->store);
    config.feature_level = dbr_store_feature_level(node->store);
    config.expiry = dbr_store_expiry(node->store);
    config.disk = dbr_store_disk(node->store);
    config.log_bytes = dbr_store_log_bytes(node->store);
    config.unreadable = dbr_store_unreadable(node->store);
    config.network = &node->peer_cache.found;
    struct dbr_staged_list *stages = NULL;
    struct dbr_replica_folders folders;
    err = dbr_replica_folders_find(&folders, node->fs, detail);
    if (err == 0) {
        err = dbr_replica_runs_begin(&folders, node->fs, &node->logger, detail);
    }
    err = err != 0 ? dbr_fs_local_explain(node->fs, err, detail) : 0;
    if (err == 0 && dbr_store_stages(&stages, node->store) != 0) {
        err = dbr_detail_set(detail, DEBROS_ENOMEM, "start: out of memory");
    }
    config.stages = stages;
    config.replicas = folders.items;
    config.n_replicas = folders.n;
    config.replicas_made = folders.made;
    config.recovery_requests = folders.recovery_requests;
    config.n_recovery_requests = folders.n_recovery_requests;
    err = err != 0 ? err : create_core(node, &config, detail);
    dbr_staged_list_destroy(stages);
    dbr_replica_folders_finish(&folders);
    if (err == 0) {
        node->replay_end =
            config.committed > 0 ? dbr_core_replay_end(node->core, config.log_state) : 0;
        dbr_log_forget_state(node->log);
        dbr_peer_cache_batch_finish(&node->peer_cache.found);
        dbr_core_full(node->core, dbr_store_full(node->store));
        dbr_fs_wait_for_rights(node->fs);
        err = dbr_workers_start(node);
        err = err != 0 ? err : dbr_host_replicas_start(node);
    }
    node->phase = DBR_PHASE_WAITING;
    node->start_deadline = DBR_TIME_NEVER;
    return err;
}

/* The core ends an unsuccessful start before the limit, because it knows why nobody has
 * answered. */
static void bound_connect(debros_node *node, struct dbr_core_config *config)
{
    dbr_time now = dbr_loop_now();
    dbr_time deadline = node->start_call->request.deadline;
    if (deadline < dbr_time_add(now, config->connect_ms)) {
        config->connect_ms = deadline > now ? (uint32_t)(deadline - now) : 1;
    }
    node->start_deadline = dbr_time_add(deadline, START_GRACE_MS);
}

static int open_joiner(debros_node *node, debros_detail *detail)
{
    struct dbr_core_config config = core_config(node, DBR_CORE_JOINER);
    char path[PATH_SIZE];
    snprintf(path, sizeof(path), "%s/%s", node->config.c.data_dir, OPERATOR_FILE);
    if (dbr_user_file_may_exist(path)) { /* said before the token is used up */
        return dbr_detail_set(detail, DEBROS_EEXISTS,
                              "'%s' exists, and a join creates a new admin key there: "
                              "move the file away",
                              path);
    }
    dbr_keypair_generate(&node->operator_key, &node->rng);
    config.operator_key = &node->operator_key;
    config.invite = node->config.c.invite;
    bound_connect(node, &config);
    node->phase = DBR_PHASE_JOINING;
    return create_core(node, &config, detail);
}

/* Each folder gives the addresses of its node, and then those of the other members. */
static int read_folders(struct dbr_core_config *out, struct dbr_multiaddr *addrs,
                        const struct dbr_config *config, debros_detail *detail)
{
    size_t n = 0;
    for (size_t i = 0; i < config->c.n_bootstrap; i++) {
        const char *folder = config->c.bootstrap[i];
        addrs[n] = config->bootstrap[i];
        size_t n_own =
            config->is_folder[i] ? dbr_folder_address_read_own(&addrs[n], folder) : 1;
        if (n_own == 0) {
            return dbr_detail_set(detail, DEBROS_ENOTFOUND,
                                  "cannot read an address from %s/" DBR_FOLDER_OWN_FILE
                                  ": start the node with debros node --data-dir %s",
                                  folder, folder);
        }
        n += n_own;
    }
    for (size_t i = 0; i < config->c.n_bootstrap; i++) {
        if (config->is_folder[i]) {
            out->n_fallback += dbr_folder_address_read(
                &addrs[n + out->n_fallback], DBR_FOLDER_MAX_ADDRS - out->n_fallback,
                config->c.bootstrap[i], DBR_FOLDER_MEMBERS_FILE);
        }
    }
    out->bootstrap = addrs;
    out->n_bootstrap = n + out->n_fallback;
    return 0;
}

/* A join moves the admin key of a folder away, and then creates a new one. A client that
 * starts in between must not take its place. */
static bool names_admin_key(const debros_node *node)
{
    char lock[PATH_SIZE];
    const char *path = node->config.identity_path;
    size_t len = node->has_key_file ? strlen(path) : 0;
    size_t at = len - strlen(OPERATOR_FILE);
    if (len < strlen(OPERATOR_FILE) || strcmp(path + at, OPERATOR_FILE) != 0) {
        return false;
    }
    (void)snprintf(lock, sizeof(lock), "%.*s" DBR_FS_LOCK_FILE, (int)at, path);
    return node->config.c.invite == NULL && dbr_user_file_find(lock) == 0;
}

static int open_client(debros_node *node, debros_detail *detail)
{
    struct dbr_multiaddr bootstrap[2 * DBR_CONFIG_MAX_BOOTSTRAP + DBR_FOLDER_MAX_ADDRS];
    int err = 0;
    if (node->config.c.data_dir != NULL) {
        err = dbr_fs_local_create(&node->fs, node->config.c.data_dir, detail);
    }
    if (err == 0) {
        err = load_identity(node, !names_admin_key(node), detail);
    }
    if (err != 0) {
        return err;
    }
    struct dbr_core_config config = core_config(node, DBR_CORE_CLIENT);
    err = read_folders(&config, bootstrap, &node->config, detail);
    if (err != 0) {
        return err;
    }
    config.invite = node->config.c.invite;
    bound_connect(node, &config);
    node->phase = DBR_PHASE_WAITING;
    return create_core(node, &config, detail);
}

static void log_start(const debros_node *node)
{
    const debros_config *c = &node->config.c;
    dbr_log(&node->logger, DEBROS_LOG_INFO, MODULE, "starts: version %s, %s '%s'",
            DEBROS_VERSION, c->invite != NULL ? "joins with folder" : "folder",
            c->data_dir);
}

int dbr_start_open(debros_node *node, debros_detail *detail)
{
    const debros_config *c = &node->config.c;
    node->start_deadline = node->start_call->request.deadline;
    if (c->client) {
        int failed = open_client(node, detail);
        return failed != 0 ? failed : open_multicast(node);
    }
    int err = check_folder(node, detail);
    log_start(node);
    if (err == 0) {
        err = open_store(node, detail); /* from here on the folder is locked for this
                                           node */
    }
    if (err == 0 && c->invite != NULL) {
        err = dbr_rejoin_check(node->fs, dbr_log_state(node->log), c->invite, detail);
    } else if (err == 0) {
        err = dbr_cluster_file_read(&node->cluster, node->fs, detail);
        err = dbr_fs_local_explain(node->fs, err, detail);
        err = err != 0 ? err : dbr_log_leap_check(node->fs, detail);
    }
    if (err == 0) {
        err = load_identity(node, c->invite != NULL, detail);
    }
    if (err == 0 && c->invite == NULL) {
        warn_of_other_key(node);
    }
    /* Do this before the join token is used up: otherwise a port that is in use would
     * waste it. */
    if (err == 0) {
        err = dbr_addresses_listen(node, detail);
    }
    if (err == 0) {
        err = c->invite == NULL ? open_member(node, detail) : open_joiner(node, detail);
    }
    return err != 0 ? err : open_multicast(node);
}

static void complete(debros_node *node)
{
    node->phase = DBR_PHASE_RUNNING;
    dbr_last_ports_keep(node);
    atomic_store(&node->n_addr_texts, node->n_texts);
    dbr_mutex_lock(&node->completion.lock);
    if (node->state == DBR_NODE_STARTING) {
        node->state = DBR_NODE_RUNNING;
    }
    dbr_mutex_unlock(&node->completion.lock);
    dbr_call_set_answer(node->start_call, 0, NULL);
    dbr_node_complete(node, node->start_call);
    node->start_call = NULL;
    dbr_backup_schedule_update(node);
}

void dbr_start_ready(debros_node *node)
{
    dbr_time now = dbr_loop_now();
    if (node->phase == DBR_PHASE_WAITING) {
        node->replay_until = dbr_time_add(now, DBR_START_REPLAY_MS);
        (void)dbr_start_go_on(node, now);
    }
}

/* The last entry may be a part of a change that is not whole, or may lack room. */
dbr_time dbr_start_go_on(debros_node *node, dbr_time now)
{
    if (node->phase != DBR_PHASE_WAITING || node->replay_until == 0) {
        return DBR_TIME_NEVER;
    }
    bool has_all =
        (node->replay_end == 0 || dbr_core_has_applied(node->core, node->replay_end)) &&
        dbr_core_are_replicas_ready(node->core);
    if (!has_all && now < node->replay_until && dbr_node_short_of(node) == 0) {
        return node->replay_until;
    }
    complete(node);
    return now;
}

/* ---- Joining --------------------------------------------------------------------- */

void dbr_start_joined(debros_node *node, const struct dbr_joined *joined)
{
    debros_detail detail = {.text = ""};
    char path[PATH_SIZE];
    if (node->phase != DBR_PHASE_JOINING) {
        return;
    }
    struct dbr_cluster_file *file = &node->cluster;
    memcpy(file->cluster_id, joined->cluster_id, sizeof(file->cluster_id));
    for (size_t i = 0; i < joined->n_members && i < DBR_CLUSTER_FILE_MAX_MEMBERS; i++) {
        file->members[file->n_members++] = joined->members[i];
    }
    snprintf(path, sizeof(path), "%s/%s", node->config.c.data_dir, OPERATOR_FILE);
    int err = dbr_identity_save(&node->operator_key, path, &detail);
    if (err == 0) {
        err = dbr_cluster_file_write(file, node->fs, &detail);
    }
    dbr_keypair_wipe(&node->operator_key);
    if (err != 0) {
        dbr_node_fail(node, err, debros_detail_reason(&detail), detail.text);
        return;
    }
    dbr_rejoin_end(node->fs);
    node->joined = true;
    dbr_log(&node->logger, DEBROS_LOG_INFO, MODULE, "joined the cluster");
}

void dbr_start_as_member(debros_node *node)
{
    debros_detail detail = {.text = ""};
    /* The new core numbers its connections from the beginning, so the old ones are
     * closed. */
    dbr_tcp_close_all(node->loop);
    (void)dbr_datagrams_leave(node);
    dbr_udp_close_dials(node->loop);
    dbr_core_destroy(node->core);
    node->core = NULL;
    int err = open_member(node, &detail);
    if (err != 0) {
        dbr_node_fail(node, err, debros_detail_reason(&detail), detail.text);
    }
}

void dbr_start_close_store(debros_node *node)
{
    dbr_local_reads_open(&node->local_reads, 0);
    dbr_host_replicas_close(node); /* first: they use the pools of group 0 */
    bool is_open = node->log != NULL;
    bool is_replaced = is_open && dbr_log_is_replaced(node->log);
    dbr_storage_close(&node->log, &node->store, &node->peer_cache);
    if (is_open) {
        dbr_replica_runs_count(node->fs, 0, 0, is_replaced);
    }
    dbr_fs_local_destroy(node->fs);
    node->fs = NULL;
}
