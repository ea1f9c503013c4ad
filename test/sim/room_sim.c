/* Careless writes on small disks of unequal sizes. Each write is done, or refused with
 * nothing changed. No committed entry waits for room at a majority, and at no voter
 * while all of them are up. At the end the tables can be dropped, and their room comes
 * back.
 *
 *   room_sim [--nodes N] [--first SEED] [--count N] [--verbose] */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "consensus/consensus.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "group/status.h"
#include "world.h"

#define TABLES     3
#define ROUNDS     25
#define MIB        ((uint64_t)1 << 20)
#define DISK_MIN   (4 * MIB)
#define ROW_BYTES  1000
#define TIMEOUT_MS 60000
#define WAIT_MS    1100      /* for the room of a snapshot's copy */
#define EMPTY_MAX  (2 * MIB) /* of a member without data */

struct table {
    int64_t rows;
    int64_t rows_after; /* if the write under way is done */
    struct sim_op *op;
    char sql[300];
};

static struct sim_world w;
static struct sim_result result;
static struct dbr_rng rng;
static struct table tables[TABLES];
static bool has_crashes;
static dbr_time calm_at; /* few enough members waited for room */
static uint64_t n_done, n_refused, n_crashes;

static int some_member(void)
{
    int i = (int)dbr_rng_below(&rng, (uint64_t)w.config.n_nodes);
    for (int k = 0; k < w.config.n_nodes && w.nodes[i].phase != SIM_MEMBER; k++) {
        i = (i + 1) % w.config.n_nodes;
    }
    return i;
}

static bool votes(const struct sim_node *node)
{
    struct dbr_consensus_status status;
    if (node->phase != SIM_MEMBER) {
        return false;
    }
    dbr_group_raft_status(node->core->group, &status);
    const struct dbr_server *self = dbr_group_find(&status, status.id);
    return self != NULL && self->role == DBR_SERVER_VOTER;
}

static void pass(dbr_time ms)
{
    dbr_time until = w.now + ms;
    while (result.why[0] == '\0' && sim_step(&w, until)) {
        int n_waiting = 0;
        for (int i = 0; i < w.config.n_nodes; i++) {
            const struct sim_node *node = &w.nodes[i];
            n_waiting += (node->was_full || node->apply_lacks_room) && votes(node);
        }
        if (n_waiting <= (has_crashes && w.config.n_nodes >= 3 ? 1 : 0)) {
            calm_at = w.now;
        } else if (w.now - calm_at > WAIT_MS) {
            sim_fail(&w, "entries wait for room at %d members", n_waiting);
        }
    }
    w.now = until;
}

static struct sim_op *begin(enum dbr_request_type type, const char *sql)
{
    struct sim_op *op = sim_test_op(&w, w.config.n_nodes, type); /* at the client */
    op->statements[0].sql = sql;
    op->request.deadline = w.now + TIMEOUT_MS;
    sim_trace(&w, "asked: %s", sql);
    dbr_list_push_back(&w.nodes[op->node].ops, &op->link);
    dbr_core_request(w.nodes[op->node].core, &op->request, w.now);
    sim_drain(&w, op->node);
    return op;
}

/* Its status. `number`: gets the first value of its rows. */
static int end(struct sim_op *op, int64_t *number)
{
    while (!op->done && result.why[0] == '\0') {
        pass(10);
    }
    if (!op->done) {
        return DEBROS_EINTERNAL; /* the world frees it */
    }
    int status = op->request.status;
    sim_trace(&w, "answered: %.14s: %s %s", op->statements[0].sql,
              debros_err_name(status), status != 0 ? op->request.detail : "");
    if (status == 0 && number != NULL) {
        *number = op->request.sql->results[0].cells[0].as.integer;
    }
    sim_op_free(op);
    return status;
}

static int64_t must(enum dbr_request_type type, const char *format, int table)
{
    static char sql[100];
    int64_t number = 0;
    (void)snprintf(sql, sizeof(sql), format, table);
    int status = end(begin(type, sql), type == DBR_REQUEST_QUERY ? &number : NULL);
    if (status != 0) {
        sim_fail(&w, "%s: %s", sql, debros_err_name(status));
    }
    return number;
}

static void choose_write(struct table *t, int i)
{
    static const char *const others[] = {
        "UPDATE t%d SET b = randomblob(1000)", "UPDATE t%d SET b = randomblob(1500)",
        "CREATE INDEX IF NOT EXISTS i%d ON t%d(b)", "DROP INDEX IF EXISTS i%d", "VACUUM"};
    uint64_t kind = dbr_rng_below(&rng, 14);
    t->rows_after = t->rows;
    if (kind < DBR_COUNT(others)) {
        (void)snprintf(t->sql, sizeof(t->sql), others[kind], i, i);
    } else if (kind == DBR_COUNT(others)) {
        t->rows_after = t->rows - t->rows / 2;
        (void)snprintf(t->sql, sizeof(t->sql),
                       "DELETE FROM t%d WHERE a IN (SELECT a FROM t%d ORDER BY a %% 2 "
                       "LIMIT %lld)",
                       i, i, (long long)(t->rows / 2));
    } else {
        uint64_t most = DISK_MIN / ROW_BYTES >> dbr_rng_below(&rng, 6);
        int64_t n = 1 + (int64_t)dbr_rng_below(&rng, most);
        t->rows_after = t->rows + n;
        (void)snprintf(t->sql, sizeof(t->sql),
                       "INSERT INTO t%d(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL "
                       "SELECT i + 1 FROM n LIMIT %lld) SELECT randomblob(%d) FROM n",
                       i, (long long)n, ROW_BYTES);
    }
}

static void check_write(struct table *t, int i, int status)
{
    int64_t rows = must(DBR_REQUEST_QUERY, "SELECT count(*) FROM t%d", i);
    bool is_known = status == 0 || status == DEBROS_ENOSPC;
    n_done += status == 0;
    n_refused += status == DEBROS_ENOSPC;
    if (!is_known && !has_crashes) {
        sim_fail(&w, "%s: %s", t->sql, debros_err_name(status));
    } else if ((status != DEBROS_ENOSPC && rows == t->rows_after) ||
               (status != 0 && rows == t->rows)) {
        t->rows = rows;
    } else {
        sim_fail(&w, "%lld rows after %s: %s", (long long)rows, t->sql,
                 debros_err_name(status));
    }
}

static bool are_all_up(void)
{
    for (int i = 0; i < w.config.n_nodes; i++) {
        if (w.nodes[i].phase != SIM_MEMBER) {
            return false;
        }
    }
    return true;
}

/* A write to each table, all at about the same time. */
static void write_round(void)
{
    int status[TABLES];
    for (int i = 0; i < TABLES; i++) {
        choose_write(&tables[i], i);
        tables[i].op = begin(DBR_REQUEST_EXEC, tables[i].sql);
        pass(dbr_rng_below(&rng, 30));
    }
    if (has_crashes && are_all_up() && dbr_rng_below(&rng, 4) == 0) {
        int node = some_member();
        n_crashes++;
        sim_crash_node(&w, node, true);
        sim_restart_in(&w, node, 100 + dbr_rng_below(&rng, 5000));
    }
    for (int i = 0; i < TABLES; i++) {
        status[i] = end(tables[i].op, NULL);
    }
    for (int i = 0; i < TABLES && result.why[0] == '\0'; i++) {
        check_write(&tables[i], i, status[i]);
    }
}

static void make_room(void)
{
    pass(10000);
    for (int i = 0; i < TABLES; i++) {
        must(DBR_REQUEST_EXEC, "DROP TABLE t%d", i);
    }
    must(DBR_REQUEST_EXEC, "VACUUM", 0);
    pass(200000); /* until a snapshot that did not fit is made anew, and its copy gone */
    must(DBR_REQUEST_EXEC, "CREATE TABLE later AS SELECT randomblob(%d)", 100000);
    for (int i = 0; i < w.config.n_nodes && !has_crashes; i++) {
        uint64_t used = sim_disk_used(w.nodes[i].disk);
        if (used > EMPTY_MAX && votes(&w.nodes[i])) {
            sim_fail(&w, "n%d keeps %llu bytes", i, (unsigned long long)used);
        }
    }
}

static bool run(uint64_t seed, int n_nodes, bool verbose)
{
    const struct sim_config config = {.seed = seed,
                                      .n_nodes = n_nodes,
                                      .disk_size = DISK_MIN,
                                      .max_retained_log = seed % 4 == 1 ? 1 : 64 * MIB,
                                      .stage_pages = seed % 3 != 0 ? 32 : 0,
                                      .verbose = verbose};
    result = (struct sim_result){0};
    has_crashes = seed % 2 == 1;
    dbr_rng_seed(&rng, seed);
    sim_init(&w, &config, &result);
    for (int i = 0; i < n_nodes; i++) {
        sim_disk_set_size(w.nodes[i].disk, DISK_MIN + dbr_rng_below(&rng, 12 * MIB));
    }
    sim_bring_up(&w);
    if (!votes(&w.nodes[0])) {
        sim_fail(&w, "the first member does not vote");
    }
    for (int i = 0; i < TABLES; i++) {
        tables[i] = (struct table){0};
        must(DBR_REQUEST_EXEC, "CREATE TABLE t%d(a INTEGER PRIMARY KEY, b)", i);
    }
    for (int i = 0; i < ROUNDS && result.why[0] == '\0'; i++) {
        write_round();
    }
    if (result.why[0] == '\0') {
        make_room();
    }
    bool ok = result.why[0] == '\0';
    if (!ok) {
        printf("seed %llu failed: %s\n", (unsigned long long)seed, result.why);
    }
    sim_finish(&w);
    sim_result_finish(&result);
    return ok;
}

int main(int argc, char **argv)
{
    unsigned long long first = 1;
    unsigned long long count = 1;
    unsigned long long failed = 0;
    int nodes = 3;
    bool verbose = false;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--verbose") == 0) {
            verbose = true;
        } else if (strcmp(argv[i], "--first") == 0 && i + 1 < argc) {
            first = strtoull(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--count") == 0 && i + 1 < argc) {
            count = strtoull(argv[++i], NULL, 10);
        } else if (strcmp(argv[i], "--nodes") == 0 && i + 1 < argc) {
            nodes = atoi(argv[++i]);
        } else {
            fprintf(stderr, "room_sim: unknown argument %s\n", argv[i]);
            return 2;
        }
    }
    for (unsigned long long seed = first; seed < first + count; seed++) {
        failed += !run(seed, nodes, verbose);
    }
    printf("%llu seeds of %d nodes: %llu writes done, %llu refused; %llu crashes; "
           "%llu failed\n",
           count, nodes, (unsigned long long)n_done, (unsigned long long)n_refused,
           (unsigned long long)n_crashes, failed);
    return failed != 0 || n_done == 0 || n_refused == 0;
}
