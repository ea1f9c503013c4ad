/* Members miss more than the log keeps, and catch up by ranges. Meanwhile there are
 * writes, VACUUM and crashes. No sum of a snapshot is wrong, and at the end the files of
 * all members are equal byte by byte.
 *
 *   ranges_sim [--first SEED] [--count N] [--verbose] */
#include <stdio.h>
#include <stdlib.h>

#include "core/frame.h"
#include "core/request.h"
#include "store/internal.h"
#include "world.h"

#define NODES      3
#define ROUNDS     5
#define MISSED     60 /* entries: more than the log keeps */
#define TIMEOUT_MS 60000
#define FILL                                                                             \
    "INSERT INTO r(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "   \
    "LIMIT %d) SELECT randomblob(1800) FROM n"

static struct sim_world w;
static struct sim_result result;
static struct dbr_rng rng;

static bool is_good(void)
{
    return result.why[0] == '\0';
}

static int below(int n)
{
    return (int)dbr_rng_below(&rng, (uint64_t)n);
}

/* At the client. With crashes, its outcome may be unknown. */
static void run_sql(const char *format, int number)
{
    char sql[200];
    if (!is_good()) {
        return;
    }
    struct sim_op *op = sim_test_op(&w, NODES, DBR_REQUEST_EXEC);
    (void)snprintf(sql, sizeof(sql), format, number);
    op->statements[0].sql = sql;
    int status = sim_test_run(&w, op, TIMEOUT_MS);
    if (status == DEBROS_ESQL || !op->done) {
        sim_fail(&w, "%s: %s", sql, debros_err_name(status));
    }
    if (op->done) {
        sim_op_free(op);
    }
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

/* After a stop, the files have all pages. */
static void compare_files(void)
{
    static const char *const paths[] = {"db/_system.db", "db/default.db"};
    for (int i = 0; i < NODES; i++) {
        struct sim_node *node = &w.nodes[i];
        struct sim_disk *disk = node->disk;
        node->disk = NULL; /* so its power stays */
        sim_crash_node(&w, i, false);
        node->disk = disk;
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
    const struct sim_config config = {
        .seed = seed, .n_nodes = NODES, .max_retained_log = 1, .verbose = verbose};
    result = (struct sim_result){0};
    dbr_rng_seed(&rng, seed);
    sim_init(&w, &config, &result);
    sim_bring_up(&w);
    run_sql("CREATE TABLE r(a INTEGER PRIMARY KEY, b)", 0);
    run_sql(FILL, 400);
    for (int i = 0; i < ROUNDS && is_good(); i++) {
        play_round();
    }
    if (result.seen[SIM_SEEN_DAMAGED] + result.seen[SIM_SEEN_WRONG_SUM] > 0) {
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
    printf(
        "%llu seeds: %llu snapshots, %llu with a stage; %llu pages; %llu crashes; %llu "
        "failed\n",
        (unsigned long long)count, (unsigned long long)seen[SIM_SEEN_RESTORE],
        (unsigned long long)seen[SIM_SEEN_BY_RANGES],
        (unsigned long long)seen[SIM_SEEN_CHUNK],
        (unsigned long long)seen[SIM_SEEN_CRASH], (unsigned long long)failed);
    return failed != 0 || seen[SIM_SEEN_BY_RANGES] == 0;
}
