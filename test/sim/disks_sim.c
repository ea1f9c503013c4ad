/* One member of three has a bad disk. It stops, a fault hits its folder db/, and it
 * starts again. It may refuse to start. Otherwise it follows some writes or leads at
 * once. No acknowledged write is lost, no read is wrong, and no running member ends.
 *
 *   disks_sim FIRST_SEED COUNT [verbose] */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "core/request.h"
#include "runtime/storage.h"
#include "store/internal.h"
#include "vfs/page.h"
#include "world.h"

#define NODES      3
#define ROWS       60
#define FORGOTTEN  60 /* entries: more than the log keeps */
#define TIMEOUT_MS 60000
#define DATABASE   "db/default.db"

enum fault { MISSING, EMPTY, OLD, FLIPPED_BIT, WRONG_PLACE, FAULTS };

static const char *const files[] = {DATABASE,        "db/default.db-wal",
                                    "db/_system.db", "db/_system.db-wal",
                                    "db/checkpoint", "db/sums"};

static struct sim_world w;
static struct sim_result result;
static struct dbr_rng rng;
static int64_t total; /* of the column n, by the acknowledged writes */

static bool is_good(void)
{
    return result.why[0] == '\0';
}

static size_t below(size_t n)
{
    return (size_t)dbr_rng_below(&rng, n);
}

/* ---- Requests ---- */

static int end_op(struct sim_op *op)
{
    int status = sim_test_run(&w, op, TIMEOUT_MS);
    if (op->done) {
        sim_op_free(op);
    }
    return status;
}

static int run_sql(int node, enum dbr_request_type type, const char *ns, const char *sql)
{
    struct sim_op *op = sim_test_op(&w, node, type);
    op->request.ns = ns;
    op->request.level = DEBROS_NONE;
    op->statements[0].sql = sql;
    return end_op(op);
}

static void must_write(const char *ns, const char *sql)
{
    int status = is_good() ? run_sql(NODES, DBR_REQUEST_EXEC, ns, sql) : 0;
    if (status != 0) {
        sim_fail(&w, "%s: %s", sql, debros_err_name(status));
    }
}

/* Each one changes all pages with rows. */
static void write_some(int count)
{
    for (int i = 0; i < count; i++) {
        must_write("default", "UPDATE r SET n = n + 1");
        total += ROWS;
    }
    sim_step_until(&w, w.now + 2000);
}

/* Afterwards no entry of the log tells what the rows should be. */
static void write_elsewhere(int count)
{
    for (int i = 0; i < count; i++) {
        must_write("other", "PRAGMA user_version = 1");
    }
    write_some(0);
}

static void fill(void)
{
    struct sim_op *op = sim_test_op(&w, 0, DBR_REQUEST_NS_CREATE);
    op->request.target = op->request.ns = "other";
    (void)end_op(op);
    must_write("default",
               "CREATE TABLE r AS WITH RECURSIVE k(i) AS (SELECT 1 UNION ALL SELECT "
               "i + 1 FROM k LIMIT 60) SELECT 0 AS n, printf('%.1800c', 'r') FROM k");
}

/* abs() fails for the lowest integer. ESTATE: the replica is being repaired. */
static void check_rows(int node)
{
    char sql[120];
    int status = DEBROS_ESTATE;
    (void)snprintf(sql, sizeof(sql),
                   "SELECT abs(iif(sum(n) = %lld, 0, -9223372036854775808)) FROM r",
                   (long long)total);
    for (int i = 0; i < TIMEOUT_MS / 2000 && status == DEBROS_ESTATE && is_good(); i++) {
        sim_step_until(&w, w.now + 2000);
        status = run_sql(node, DBR_REQUEST_QUERY, "default", sql);
    }
    if (status != 0 && is_good()) {
        sim_fail(&w, "n%d does not have the acknowledged rows: %s", node,
                 debros_err_name(status));
    }
}

static void hand_over_to(int node)
{
    char name[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id id;
    dbr_peer_id_from_key(&id, w.nodes[node].key.public_key);
    struct sim_op *op = sim_test_op(&w, NODES, DBR_REQUEST_TRANSFER);
    op->request.target = dbr_peer_id_text(&id, name);
    (void)end_op(op);
}

/* ---- Faults ---- */

static void damage_page(struct sim_disk *disk, enum fault fault)
{
    size_t len = 0;
    uint8_t *data = sim_disk_data(disk, DATABASE, &len);
    /* The table was made first, so these pages have rows. Each write reads them. */
    size_t at = (10 + below(20)) * DBR_PAGE_SIZE;
    dbr_assert(at < len);
    if (fault == FLIPPED_BIT) {
        data[at + below(DBR_PAGE_SIZE)] ^= (uint8_t)(1U << below(8));
    } else {
        memcpy(data + at, data + at - DBR_PAGE_SIZE, DBR_PAGE_SIZE);
    }
}

/* The fault hits all files, or some. */
static void damage_files(struct sim_disk *disk, struct sim_disk *old, enum fault fault)
{
    struct dbr_fs *fs = sim_disk_fs(disk);
    bool hits_all = below(3) == 0;
    for (size_t i = 0; i < DBR_COUNT(files); i++) {
        size_t len = 0;
        const uint8_t *data = fault == OLD ? sim_disk_data(old, files[i], &len) : NULL;
        if (!hits_all && below(2) == 0) {
            continue;
        }
        sim_trace(&w, "fault %d hits %s", (int)fault, files[i]);
        (void)fs->ops->remove(fs, files[i]);
        if (fault == EMPTY || data != NULL) {
            (void)dbr_fs_write_file(fs, files[i], dbr_bytes(data, len));
        }
    }
}

/* An operator tries twice. */
static bool refuses_to_start(int i)
{
    struct sim_node *node = &w.nodes[i];
    struct dbr_store_config config;
    debros_detail detail = {{0}};
    int err = 0;
    sim_store_config(&config, &w, i);
    for (int k = 0; k < 2; k++) {
        sim_disk_revive(node->disk);
        err = dbr_storage_open(&node->log, &node->store, &node->peer_cache, &config,
                               &detail);
        dbr_storage_close(&node->log, &node->store, &node->peer_cache);
    }
    if (err != 0 && strstr(detail.text, "db/") == NULL) {
        sim_fail(&w, "the refusal names no file: %s", detail.text);
    }
    return err != 0;
}

/* ---- Runs ---- */

/* False: the member has refused to start. */
static bool play(enum fault fault)
{
    int bad = (int)below(NODES);
    struct sim_disk *disk = w.nodes[bad].disk;
    w.nodes[bad].has_bad_disk = true;
    write_elsewhere((int)below(2) * FORGOTTEN);
    sim_close_node(&w, bad);
    struct sim_disk *old = sim_disk_clone(disk, 1);
    sim_start_node(&w, bad);
    write_some(3);
    write_elsewhere(below(4) == 0 ? 0 : FORGOTTEN);
    sim_close_node(&w, bad);
    if (fault < FLIPPED_BIT) {
        damage_files(disk, old, fault);
    } else if (is_good()) {
        damage_page(disk, fault);
        write_some(1); /* so another member leads */
    }
    sim_disk_destroy(old);
    bool runs = !refuses_to_start(bad);
    if (runs) {
        sim_start_node(&w, bad);
        write_some((int)below(2));
        hand_over_to(bad);
    }
    write_some(3);
    for (int i = 0; i < NODES; i++) {
        if (i != bad || runs) {
            check_rows(i);
        }
    }
    return runs;
}

int main(int argc, char **argv)
{
    uint64_t first = argc > 1 ? strtoull(argv[1], NULL, 10) : 1;
    uint64_t count = argc > 2 ? strtoull(argv[2], NULL, 10) : 1;
    int failed = 0;
    int refused = 0;
    for (uint64_t seed = first; seed < first + count; seed++) {
        const struct sim_config config = {
            .seed = seed, .n_nodes = NODES, .max_retained_log = 1, .verbose = argc > 3};
        result = (struct sim_result){0};
        total = 0;
        dbr_rng_seed(&rng, seed);
        sim_init(&w, &config, &result);
        sim_bring_up(&w);
        fill();
        enum fault fault = (enum fault)below(FAULTS);
        refused += is_good() && !play(fault);
        if (!is_good()) {
            printf("seed %llu, fault %d, failed: %s\n", (unsigned long long)seed,
                   (int)fault, result.why);
            failed++;
        }
        sim_finish(&w);
        sim_result_finish(&result);
    }
    printf("%llu seeds: %d refused starts; %d failed\n", (unsigned long long)count,
           refused, failed);
    return failed != 0;
}
