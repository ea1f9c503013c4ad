/* Members miss more than the log keeps, and catch up by ranges. Meanwhile there are
 * writes, VACUUM and crashes. No sum of a snapshot is wrong, and at the end the files of
 * all members are equal byte by byte.
 *
 * With --repair, another program changes a database of one or two members instead. They
 * are repaired during staged writes to another namespace, which never differs.
 *
 *   ranges_sim [--repair] [--first SEED] [--count N] [--verbose] */
#include <stdio.h>
#include <stdlib.h>

#include "frame/frame.h"
#include "frame/request.h"
#include "store/internal.h"
#include "world.h"

#define NODES      3
#define ROUNDS     5
#define MISSED     60 /* entries: more than the log keeps */
#define FORGED     "forged"
#define STAGED     8 /* pages, with --repair */
#define TIMEOUT_MS 60000
#define FILL                                                                             \
    "INSERT INTO r(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "   \
    "LIMIT %d) SELECT randomblob(1800) FROM n"

static struct sim_world w;
static struct sim_result result;
static struct dbr_rng rng;
static bool repairs;

static bool is_good(void)
{
    return result.why[0] == '\0';
}

static int below(int n)
{
    return (int)dbr_rng_below(&rng, (uint64_t)n);
}

/* At the client. With crashes, its outcome may be unknown. */
static void run_in(const char *ns, const char *format, int number)
{
    char sql[200];
    if (!is_good()) {
        return;
    }
    struct sim_op *op = sim_test_op(&w, NODES, DBR_REQUEST_EXEC);
    (void)snprintf(sql, sizeof(sql), format, number);
    op->request.ns = ns;
    op->statements[0].sql = sql;
    int status = sim_test_run(&w, op, TIMEOUT_MS);
    if (status == DEBROS_ESQL || !op->done) {
        sim_fail(&w, "%s: %s", sql, debros_err_name(status));
    }
    if (op->done) {
        sim_op_free(op);
    }
}

static void run_sql(const char *format, int number)
{
    run_in("default", format, number);
}

static void write_some(bool may_vacuum)
{
    int kind = below(40);
    if (kind == 0 && may_vacuum) {
        run_sql("VACUUM", 0);
    } else if (kind < 3) {
        run_sql(FILL, 1 + below(20));
    } else if (kind < 5) {
        run_sql("DELETE FROM r WHERE a %% 50 = %d", below(50));
    } else {
        run_sql("UPDATE r SET b = randomblob(1800) WHERE a = %d", 1 + below(400));
    }
}

static bool are_all_up(void)
{
    int i = 0;
    while (i < NODES && w.nodes[i].phase == SIM_MEMBER) {
        i++;
    }
    return i == NODES;
}

static bool are_level(void)
{
    bool is_level = are_all_up();
    for (int i = 1; is_level && i < NODES; i++) {
        is_level = atomic_load(&w.nodes[i].store->applied) ==
                   atomic_load(&w.nodes[0].store->applied);
    }
    return is_level;
}

static void wait_until_level(void)
{
    dbr_time until = w.now + (dbr_time)3 * TIMEOUT_MS;
    do {
        sim_step_until(&w, w.now + 100);
        if (w.now > until) {
            sim_fail(&w, "a member does not catch up");
        }
    } while (is_good() && !are_level());
}

/* Any member may be the sender of a later round, with the ranges that it has noted as a
 * follower, from a snapshot, or at a start. */
static void play_round(void)
{
    int absent = below(NODES);
    sim_crash_node(&w, absent, true);
    for (int i = 0; i < MISSED; i++) {
        write_some(below(4) == 0);
    }
    int leader = sim_leader(&w);
    if (leader >= 0 && below(3) > 0) {
        sim_crash_node(&w, leader, true);
        sim_restart_in(&w, leader, 1);
        write_some(false);
    }
    sim_restart_in(&w, absent, 1);
    for (int i = 0; i < 2 * MISSED && is_good(); i++) {
        write_some(true);
        if (below(MISSED) == 0 && are_all_up()) {
            int node = below(2) == 0 ? absent : below(NODES);
            sim_crash_node(&w, node, true);
            sim_restart_in(&w, node, 1 + (dbr_time)below(300));
        }
    }
    wait_until_level();
}

/* ---- With --repair ---- */

static void create_forged(void)
{
    struct sim_op *op = sim_test_op(&w, 0, DBR_REQUEST_NS_CREATE);
    op->request.target = op->request.ns = FORGED;
    if (sim_test_run(&w, op, TIMEOUT_MS) != 0) {
        sim_fail(&w, "no namespace");
    }
    sim_op_free(op);
    run_in(FORGED, "CREATE TABLE r(a INTEGER PRIMARY KEY, b)", 0);
    run_in(FORGED, FILL, 150);
    for (int i = 0; i < NODES; i++) {
        w.nodes[i].may_lack_pages = true; /* see count_differing() */
    }
}

static void forge(int i)
{
    struct dbr_vfs_clock clock = {0};
    struct dbr_vfs *vfs = NULL;
    struct dbr_db *db = NULL;
    sim_close_node(&w, i);
    if (dbr_vfs_create(&vfs, sim_disk_fs(w.nodes[i].disk), &clock) != 0 ||
        dbr_db_open(&db, vfs, DBR_DB_APPLIER, "db/" FORGED ".db", false, NULL) != 0 ||
        dbr_builtin_exec(db, i == 0   ? "UPDATE r SET b = b || 'x'"
                             : i == 1 ? "UPDATE r SET b = b || 'y'"
                                      : "UPDATE r SET b = b || 'z'") != SQLITE_OK) {
        sim_fail(&w, "the database of n%d cannot be forged", i);
    }
    dbr_db_close(db);
    dbr_vfs_destroy(vfs);
    sim_start_node(&w, i);
}

static int count_differing(void)
{
    int n = 0;
    for (int i = 0; i < NODES; i++) {
        const struct dbr_store *store = w.nodes[i].store;
        const struct dbr_namespace *ns = store != NULL ? store->namespaces : NULL;
        for (; ns != NULL; ns = ns->hh.next) {
            n += ns->differs;
            if (ns->differs && strcmp(ns->name, FORGED) != 0) {
                sim_fail(&w, "n%d: %s", i, ns->fault.why);
            }
        }
    }
    return n;
}

/* Without the scrub, a wrong page stays until its first use. That read may fail, but it
 * must give no forged row. */
static void read_forged(int node, dbr_time until)
{
    for (int status = DEBROS_EAGAIN; status != 0 && is_good();) {
        struct sim_op *op = sim_test_op(&w, node, DBR_REQUEST_QUERY);
        op->request.ns = FORGED;
        op->request.level = DEBROS_NONE;
        op->statements[0].sql = "SELECT a FROM r WHERE typeof(b) <> 'blob'";
        status = sim_test_run(&w, op, TIMEOUT_MS);
        if (status == 0 && op->request.sql->results[0].n_rows > 0) {
            sim_fail(&w, "n%d gives a forged row", node);
        } else if (status != 0 && w.now > until) {
            sim_fail(&w, "n%d cannot read: %s", node, debros_err_name(status));
        }
        if (op->done) {
            sim_op_free(op);
        }
        sim_step_until(&w, w.now + 1000);
    }
}

/* The writes do not end before the repair. */
static void play_repair(void)
{
    int first = below(NODES);
    int crashes = below(4);
    wait_until_level();
    sim_step_until(&w, w.now + 2000); /* no stage is left */
    forge(first);
    bool is_two = below(3) == 0;
    if (is_two) {
        forge((first + 1) % NODES);
    }
    dbr_time until = w.now + (dbr_time)3 * TIMEOUT_MS;
    for (int quiet = 0; quiet < 10 && is_good();) {
        write_some(true);
        run_in(FORGED, "UPDATE r SET b = randomblob(1800) WHERE a = %d", 1 + below(150));
        quiet = count_differing() == 0 && are_all_up() ? quiet + 1 : 0;
        if (quiet == 0 && crashes > 0 && below(8) == 0 && are_all_up()) {
            int node = below(2) == 0 ? first : below(NODES);
            bool is_forged = node == first || (is_two && node == (first + 1) % NODES);
            /* If a forged leader finds its fault, nobody has the right pages. */
            if (!is_forged || dbr_namespace_find(w.nodes[node].store, FORGED)->differs) {
                crashes--;
                sim_crash_node(&w, node, true);
                sim_restart_in(&w, node, 1 + (dbr_time)below(300));
            }
        }
        if (w.now > until) {
            sim_fail(&w, "a member is not repaired");
        }
    }
    for (int i = 0; is_good() && (i == 0 || count_differing() > 0); i++) {
        wait_until_level();
        if (w.now > until) {
            sim_fail(&w, "a member is not repaired after the writes");
        }
    }
}

/* ---- Runs ---- */

static void compare_files(void)
{
    const char *const paths[] = {"db/_system.db", "db/default.db",
                                 repairs ? "db/" FORGED ".db" : "db/default.db"};
    for (int i = 0; i < NODES; i++) {
        sim_close_node(&w, i);
    }
    for (size_t k = 0; k < DBR_COUNT(paths) * (NODES - 1); k++) {
        const char *path = paths[k % DBR_COUNT(paths)];
        size_t other = 1 + k / DBR_COUNT(paths);
        size_t len[2] = {0};
        const uint8_t *first = sim_disk_data(w.nodes[0].disk, path, &len[0]);
        const uint8_t *second = sim_disk_data(w.nodes[other].disk, path, &len[1]);
        if (len[0] == 0 || len[0] != len[1] || memcmp(first, second, len[0]) != 0) {
            sim_fail(&w, "%s differs between n0 and n%zu", path, other);
        }
    }
}

static bool run(uint64_t seed, bool verbose, uint64_t seen[SIM_SEEN_COUNT])
{
    const struct sim_config config = {.seed = seed,
                                      .n_nodes = NODES,
                                      .max_retained_log = repairs ? 0 : 1,
                                      .stage_pages = repairs ? STAGED : 0,
                                      .verbose = verbose};
    result = (struct sim_result){0};
    dbr_rng_seed(&rng, seed);
    sim_init(&w, &config, &result);
    sim_bring_up(&w);
    run_sql("CREATE TABLE r(a INTEGER PRIMARY KEY, b)", 0);
    run_sql(FILL, repairs ? 100 : 400);
    if (repairs) {
        create_forged();
    }
    for (int i = 0; i < (repairs ? 2 : ROUNDS) && is_good(); i++) {
        (repairs ? play_repair : play_round)();
    }
    for (int i = 0; repairs && i < NODES; i++) {
        read_forged(i, w.now + (dbr_time)3 * TIMEOUT_MS);
        wait_until_level();
    }
    if (!repairs && result.seen[SIM_SEEN_DAMAGED] + result.seen[SIM_SEEN_WRONG_SUM] > 0) {
        sim_fail(&w, "the pages of a snapshot did not give its sum");
    }
    if (is_good()) {
        compare_files();
    }
    bool ok = is_good();
    if (!ok) {
        printf("seed %llu failed: %s\n", (unsigned long long)seed, result.why);
    }
    for (int i = 0; i < SIM_SEEN_COUNT; i++) {
        seen[i] += result.seen[i];
    }
    sim_finish(&w);
    sim_result_finish(&result);
    return ok;
}

int main(int argc, char **argv)
{
    static uint64_t seen[SIM_SEEN_COUNT];
    uint64_t first = 1;
    uint64_t count = 1;
    uint64_t failed = 0;
    bool verbose = false;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--verbose") == 0) {
            verbose = true;
        } else if (strcmp(argv[i], "--repair") == 0) {
            repairs = true;
        } else if (strcmp(argv[i], "--first") == 0 && i + 1 < argc) {
            first = strtoull(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--count") == 0 && i + 1 < argc) {
            count = strtoull(argv[++i], NULL, 10);
        } else {
            (void)fprintf(stderr, "ranges_sim: unknown argument %s\n", argv[i]);
            return 2;
        }
    }
    for (uint64_t seed = first; seed < first + count; seed++) {
        failed += !run(seed, verbose, seen);
    }
    if (repairs) {
        printf("%llu snapshots kept the log\n",
               (unsigned long long)seen[SIM_SEEN_REFETCH]);
    }
    printf(
        "%llu seeds: %llu snapshots, %llu with a stage; %llu pages; %llu crashes; %llu "
        "failed\n",
        (unsigned long long)count, (unsigned long long)seen[SIM_SEEN_RESTORE],
        (unsigned long long)seen[SIM_SEEN_BY_RANGES],
        (unsigned long long)seen[SIM_SEEN_CHUNK],
        (unsigned long long)seen[SIM_SEEN_CRASH], (unsigned long long)failed);
    return failed != 0 || seen[repairs ? SIM_SEEN_REFETCH : SIM_SEEN_BY_RANGES] == 0;
}
