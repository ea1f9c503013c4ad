/* debros_init() creates a cluster of one node. After a crash at any step it can be
 * repeated: cluster.json, which makes the folder belong to a member, is written last. */
#include <inttypes.h>
#include <string.h>

#include "base/detail.h"
#include "base/failpoint.h"
#include "cluster/recovery/leap.h"
#include "crypto/system.h"
#include "driver/loop.h"
#include "runtime/cluster_file.h"
#include "runtime/config.h"
#include "runtime/failpoints.h"
#include "runtime/identity.h"
#include "runtime/replicas/folders.h"
#include "runtime/replicas/log_leap.h"
#include "runtime/storage.h"

static int check_empty(struct dbr_fs *fs, debros_detail *detail)
{
    bool exists = false;
    int err = dbr_fs_look(&exists, fs, DBR_CLUSTER_FILE, detail);
    if (err == 0 && exists) {
        return dbr_detail_set(detail, DEBROS_EEXISTS, "%s already contains a cluster",
                              fs->root);
    }
    return err;
}

static int check_log(const struct dbr_log_state *log, const char *root,
                     debros_detail *detail)
{
    if (log->term != 0 || log->n_entries != 0 || log->snapshot_index != 0) {
        return dbr_detail_set(
            detail, DEBROS_EEXISTS,
            "%s contains a log but no cluster.json: an init was interrupted, or the file "
            "was lost. Restore the file, or choose another folder",
            root);
    }
    return 0;
}

static int write_log(struct dbr_log *log, struct dbr_store *store, bool leaps,
                     const struct dbr_cluster_file *file,
                     const struct dbr_keypair *identity,
                     const struct dbr_keypair *operator_key, struct dbr_rng *rng,
                     debros_detail *detail)
{
    DBR_FAILPOINT("api.init.write_log");
    struct dbr_arena arena;
    struct dbr_log_op *ops = NULL;
    int64_t wall_ms = dbr_loop_wall_ms();
    dbr_arena_init(&arena, 0);
    int err = dbr_core_bootstrap(&ops, &arena, file->cluster_id, identity->public_key,
                                 operator_key->public_key, rng, wall_ms);
    if (err == 0 && leaps) {
        err = dbr_log_leap(log, store, ops, dbr_log_leap_index(log, store, 0, wall_ms),
                           detail);
    } else if (err == 0) {
        err = dbr_store_write_log(store, ops, detail);
    } else {
        dbr_detail_set(detail, err, "cannot create a cluster: %s", debros_strerror(err));
    }
    dbr_arena_finish(&arena);
    return err;
}

static int make_keys(struct dbr_keypair *identity, struct dbr_keypair *operator_key,
                     struct dbr_config *config, struct dbr_rng *rng,
                     debros_detail *detail)
{
    DBR_FAILPOINT("api.init.make_keys");
    const char *path =
        dbr_config_path(&config->arena, config->c.data_dir, "operator.key");
    if (path == NULL) {
        return dbr_detail_set(detail, DEBROS_ENOMEM, "out of memory");
    }
    int err = dbr_identity_load_or_create(identity, config->identity_path, rng, detail);
    if (err == 0) {
        err = dbr_identity_load_or_create(operator_key, path, rng, detail);
    }
    return err;
}

/* The folder is locked and belongs to no cluster. */
static int make_cluster(struct dbr_fs *fs, struct dbr_log *log, struct dbr_store *store,
                        struct dbr_config *config, bool leaps, debros_detail *detail)
{
    DBR_FAILPOINT("api.init.make_cluster");
    struct dbr_rng rng;
    struct dbr_keypair identity = {0}, operator_key = {0};
    struct dbr_cluster_file file = {0};
    dbr_rng_system(&rng);
    dbr_rng_fill(&rng, file.cluster_id, sizeof(file.cluster_id));
    int err = check_log(dbr_log_state(log), fs->root, detail);
    if (err == 0) {
        err = dbr_replica_folders_check_none(fs, detail);
    }
    if (err == 0 && dbr_store_committed(store) != 0) {
        /* Not EEXISTS: programs take that for a cluster, and go on. */
        err = dbr_detail_set(detail, DEBROS_EINVAL,
                             "%s/db/ has the data of an earlier member: choose an empty "
                             "folder, and restore its databases from there",
                             fs->root);
    }
    if (err == 0) {
        err = make_keys(&identity, &operator_key, config, &rng, detail);
    }
    if (err == 0) {
        err = write_log(log, store, leaps, &file, &identity, &operator_key, &rng, detail);
    }
    if (err == 0) {
        err = dbr_cluster_file_write(&file, fs, detail);
    }
    dbr_keypair_wipe(&identity);
    dbr_keypair_wipe(&operator_key);
    return err;
}

static int init_folder(struct dbr_config *config, bool leaps, debros_detail *detail)
{
    struct dbr_fs *fs = NULL;
    struct dbr_log *log = NULL;
    struct dbr_store *store = NULL;
    struct dbr_peer_cache_db peer_cache = {0};
    int err = dbr_fs_local_create(&fs, config->c.data_dir, detail);
    if (err != 0) {
        return err;
    }
    err = check_empty(fs, detail);
    if (err == 0) {
        struct dbr_store_config store_config;
        dbr_store_config_default(&store_config);
        store_config.fs = fs;
        err = dbr_storage_open(&log, &store, &peer_cache, &store_config, detail);
    }
    /* Check again, because another init may have had the lock until now. */
    if (err == 0) {
        err = check_empty(fs, detail);
    }
    if (err == 0) {
        err = dbr_storage_check_system(store, detail);
    }
    if (err == 0) {
        err = make_cluster(fs, log, store, config, leaps, detail);
    }
    err = dbr_fs_local_explain(fs, err, detail);
    dbr_storage_close(&log, &store, &peer_cache);
    dbr_fs_local_destroy(fs);
    return err;
}

static int init(const debros_config *from, bool leaps, debros_detail *detail)
{
    struct dbr_config config;
    dbr_failpoints_from_environment();
    int err = dbr_crypto_init();
    if (err != 0) {
        return dbr_detail_set(detail, err, "libsodium cannot be initialized");
    }
    err = dbr_config_init(&config, from, detail);
    if (err != 0) {
        return err;
    }
    if (config.c.client) {
        err = dbr_detail_set(detail, DEBROS_EINVAL, "a client cannot create a cluster");
    } else {
        err = init_folder(&config, leaps, detail);
    }
    dbr_config_finish(&config);
    return err;
}

int debros_init(const debros_config *config, debros_detail *detail)
{
    return init(config, false, detail);
}

int debros_init_for_restore(const debros_config *config, debros_detail *detail)
{
    int64_t wall_ms = dbr_loop_wall_ms();
    if (wall_ms < DBR_LEAP_FIRST_MS || wall_ms > DBR_LEAP_LAST_MS) {
        return dbr_detail_set(detail, DEBROS_ESTATE,
                              "the first log index comes from the clock, and its Unix "
                              "time %" PRId64 " is not in the years 2025 to 2089: set "
                              "the clock of this machine",
                              wall_ms / 1000);
    }
    return init(config, true, detail);
}
