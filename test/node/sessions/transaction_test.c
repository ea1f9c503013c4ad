#include "base/check.h"
#include "command/tx.h"
#include "lib/sample.h"
#include "sim/tenant.h"
#include "sql/applier.h"

#define KEYS    6
#define WORKERS 6
#define RECORDS 120

/* A transaction reads two keys. A writer then sets the second one to its own number,
 * reads a third one, and adds its number to a table that shows the order of the commits.
 */
enum step { BEGIN, READ_A, READ_B, WRITE, READ_C, NOTE, COMMIT, STEPS };

struct record {
    bool writes;
    unsigned mode;
    dbr_time wakes_at; /* after a pause, in which it can lose the lease */
    int key[3];
    int64_t seen[3];
    size_t n_seen;
    enum step step;
    int status;   /* of its last call */
    size_t after; /* so many commits were acknowledged when it began */
};

struct history {
    struct record records[RECORDS + 1];
    int64_t order[RECORDS];
    size_t n_commits;
};

static struct fixture f;
static struct history h;
static bool is_calm; /* no pauses, and no leader dies */
static size_t n_conflicts;
static uint64_t n_quick_steps;

/* ---- The checker ------------------------------------------------------------------- */

static bool saw(const struct history *c, int64_t id, const int64_t state[KEYS])
{
    const struct record *r = &c->records[id];
    for (size_t i = 0; i < r->n_seen; i++) {
        bool is_own = i == 2 && r->key[2] == r->key[1];
        if (r->seen[i] != (is_own ? id : state[r->key[i]])) {
            return false;
        }
    }
    return true;
}

/* A writer saw the state before its commit. Every other transaction, also one that has
 * failed, saw one committed state that is not older than its start. */
static bool is_serializable(const struct history *c)
{
    int64_t states[RECORDS + 1][KEYS] = {{0}};
    int commits[RECORDS + 1] = {0};
    for (size_t i = 0; i < c->n_commits; i++) {
        int64_t id = c->order[i];
        if (!saw(c, id, states[i])) {
            return false;
        }
        commits[id]++;
        memcpy(states[i + 1], states[i], sizeof(states[i]));
        states[i + 1][c->records[id].key[1]] = id;
    }
    for (int64_t id = 1; id <= RECORDS; id++) {
        const struct record *r = &c->records[id];
        size_t i = r->after;
        while (i <= c->n_commits && !saw(c, id, states[i])) {
            i++;
        }
        if (i > c->n_commits || commits[id] != (r->writes && r->status == 0)) {
            return false;
        }
    }
    return true;
}

/* ---- The load ---------------------------------------------------------------------- */

static struct sim_op *submit(int64_t id)
{
    const struct record *r = &h.records[id];
    enum step step = r->step;
    struct sim_op *op = tenant_op(&f, f.client,
                                  step == BEGIN    ? DBR_REQUEST_TX_BEGIN
                                  : step == COMMIT ? DBR_REQUEST_TX_COMMIT
                                                   : DBR_REQUEST_TX_RUN,
                                  "shop");
    op->params[0] = dbr_sql_integer((uint64_t)id);
    op->params[1] = dbr_sql_integer((uint64_t)r->key[step == READ_A   ? 0
                                                     : step == READ_C ? 2
                                                                      : 1]);
    op->statements[0] = (debros_statement){
        step == WRITE  ? "REPLACE INTO r VALUES(?2, ?1)"
        : step == NOTE ? "INSERT INTO t VALUES(?1)"
        : id % 2 == 0  ? "SELECT json(ifnull(max(v), 'none')) + 0 FROM r WHERE k = ?2"
                       : "SELECT ifnull(max(v), 0) FROM r WHERE k = ?2",
        op->params, step == NOTE ? 1 : 2};
    op->request.tx = (debros_tx)id;
    /* Some are old clients, and some are guests of their neighbours. */
    op->request.scope.tag = id % 4 != 0 ? (uint32_t)id : 0;
    if (!is_calm && id % 2 != 0) {
        uint32_t n = (uint32_t)id;
        op->request.scope = (struct dbr_lease_scope){n, 0, {n - 2, n - 1, n + 2}, 100};
    }
    op->request.tx_flags = step == BEGIN ? r->mode : DEBROS_TX_NO_INSERT_ID;
    op->request.deadline = f.world.now + 60000;
    dbr_list_push_back(&f.world.nodes[f.client].ops, &op->link);
    dbr_core_request(f.world.nodes[f.client].core, &op->request, f.world.now);
    sim_drain(&f.world, f.client);
    return op;
}

/* Who holds the lease from the start has a conflict only after losing it. */
static void check_conflict(const struct record *r, const struct dbr_sql_reply *reply)
{
    bool has_cause = reply->reason == DEBROS_REASON_LEASE_LOST ||
                     reply->reason == DEBROS_REASON_LEADER_CHANGED;
    n_conflicts += has_cause;
    if (is_calm ? has_cause || r->mode == DEBROS_TX_IMMEDIATE
                : !has_cause && r->mode == DEBROS_TX_IMMEDIATE) {
        fail_msg("seed %d, step %d: %s", (int)f.world.config.seed, r->step,
                 reply->detail);
    }
}

/* Returns the next call of the transaction; NULL: it has ended. */
static struct sim_op *go_on(struct sim_op *op)
{
    int64_t id = (int64_t)op->request.tx;
    struct record *r = &h.records[id];
    if (r->wakes_at == 0) {
        bool pauses = !is_calm && dbr_rng_below(&f.world.load_rng, 25) == 0;
        r->wakes_at = f.world.now + (pauses ? dbr_rng_below(&f.world.load_rng, 2000) : 0);
    }
    if (r->wakes_at > f.world.now) {
        return op;
    }
    r->wakes_at = 0;
    r->status = op->request.status;
    if (r->status == DEBROS_ECONFLICT) {
        check_conflict(r, op->request.sql);
    }
    /* Some transactions learn from an error that a key has no row. */
    bool has_no_row =
        r->status == DEBROS_ESQL && strstr(op->request.sql->detail, "JSON") != NULL;
    r->status = has_no_row ? 0 : r->status;
    if (r->status != 0 && r->status != DEBROS_ECONFLICT) {
        fail_msg("seed %d, step %d: %s", (int)f.world.config.seed, r->step,
                 op->request.detail);
    }
    if (r->status == 0 && (r->step == READ_A || r->step == READ_B || r->step == READ_C)) {
        r->seen[r->n_seen++] =
            has_no_row ? 0 : op->request.sql->results->cells->as.integer;
    }
    sim_op_free(op);
    if (r->status != 0 || r->step == COMMIT) {
        h.n_commits += r->writes && r->status == 0;
        return NULL;
    }
    r->step = r->step == READ_B && !r->writes ? COMMIT : r->step + 1;
    return submit(id);
}

static struct sim_op *start(int64_t id)
{
    static const unsigned modes[] = {0, DEBROS_TX_DEFERRED, DEBROS_TX_IMMEDIATE};
    struct record *r = &h.records[id];
    r->writes = dbr_rng_below(&f.world.load_rng, 4) != 0;
    r->mode = modes[dbr_rng_below(&f.world.load_rng, DBR_COUNT(modes))];
    r->after = h.n_commits;
    for (int i = 0; i < 3; i++) {
        r->key[i] = (int)dbr_rng_below(&f.world.load_rng, KEYS);
    }
    return submit(id);
}

/* The leader loses power during each step in turn. */
static void run_load(void)
{
    struct sim_op *ops[WORKERS] = {0};
    int64_t last = 0;
    int64_t kill_from = 1;
    enum step kill_at = READ_A;
    bool is_busy = true;
    for (int ms = 0; is_busy; ms++) {
        assert_true(ms < 600000);
        is_busy = false;
        for (int w = 0; w < WORKERS; w++) {
            ops[w] = ops[w] != NULL && ops[w]->done ? go_on(ops[w]) : ops[w];
            ops[w] = ops[w] == NULL && last < RECORDS ? start(++last) : ops[w];
            is_busy = is_busy || ops[w] != NULL;
            int leader = sim_leader(&f.world);
            if (!is_calm && ops[w] != NULL && last >= kill_from && leader >= 0 &&
                h.records[ops[w]->request.tx].step == kill_at) {
                tenant_wait(&f, (uint32_t)dbr_rng_below(&f.world.load_rng, 20));
                sim_crash_node(&f.world, leader, true);
                sim_restart_in(&f.world, leader, 200);
                kill_from = last + 14;
                kill_at++;
            }
        }
        tenant_wait(&f, 1);
    }
}

static void record_history(uint64_t seed)
{
    h = (struct history){0};
    f.result = (struct sim_result){0};
    f.client = 3;
    struct sim_config config = {.seed = seed, .n_nodes = 3, .read_lease = seed % 3 == 0};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    tenant_wait(&f, 3000);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"), 0);
    assert_int_equal(tenant_sql(&f, 0, DBR_REQUEST_EXEC, "shop", "CREATE TABLE t(id)"),
                     0);
    assert_int_equal(
        tenant_sql(&f, 0, DBR_REQUEST_EXEC, "shop", "CREATE TABLE r(k PRIMARY KEY, v)"),
        0);
    run_load();
    struct sim_op *op = tenant_op(&f, f.client, DBR_REQUEST_QUERY, "shop");
    op->statements[0].sql = "SELECT id FROM t ORDER BY rowid";
    assert_int_equal(sim_test_run(&f.world, op, 20000), 0);
    assert_int_equal(op->request.sql->results->n_rows, h.n_commits);
    for (size_t i = 0; i < h.n_commits; i++) {
        h.order[i] = op->request.sql->results->cells[i].as.integer;
    }
    sim_op_free(op);
    n_quick_steps += f.world.result->seen[SIM_SEEN_QUICK_STEP];
    fixture_down(&f);
}

static void histories_are_serializable_while_leaders_die(void **state)
{
    (void)state;
    const char *seeds = getenv("DEBROS_TX_SEEDS");
    uint64_t first = test_first_seed();
    uint64_t count = seeds != NULL ? strtoull(seeds, NULL, 10) : 3;
    for (uint64_t seed = first; seed < first + count; seed++) {
        record_history(seed);
        assert_true(h.n_commits >= 10);
        if (!is_serializable(&h)) {
            fail_msg("seed %d is not serializable", (int)seed);
        }
    }
    assert_true(n_conflicts > 0); /* leases were lost */
    assert_true(n_quick_steps > 0);
}

static void a_holder_that_keeps_its_lease_has_no_conflict(void **state)
{
    (void)state;
    is_calm = true;
    record_history(1);
    is_calm = false;
    assert_true(is_serializable(&h));
}

static void the_checker_finds_planted_violations(void **state)
{
    (void)state;
    static struct history wrong;
    record_history(1);
    int64_t id = h.order[h.n_commits - 1];
    wrong = h;
    wrong.records[id].seen[1] = 0; /* a lost update */
    wrong.records[id].key[1] = h.records[h.order[0]].key[1];
    assert_false(is_serializable(&wrong));
    wrong = h;
    wrong.records[id].status = DEBROS_ECONFLICT; /* refused, but written */
    assert_false(is_serializable(&wrong));
    wrong = h;
    wrong.n_commits--; /* acknowledged, but lost */
    assert_false(is_serializable(&wrong));
}

static int call(enum dbr_request_type type, debros_tx tx, const char *sql)
{
    struct sim_op *op = tenant_op(&f, f.client, type, "shop");
    op->request.tx = tx;
    op->statements[0].sql = sql;
    return tenant_run(&f, op);
}

static void roles_count_in_each_call_and_at_commit(void **state)
{
    (void)state;
    assert_int_equal(tenant_up(&f), 0);
    tenant_become(&f, "shop", "reader");
    assert_int_equal(call(DBR_REQUEST_TX_BEGIN, 1, ""), 0);
    assert_int_equal(call(DBR_REQUEST_TX_RUN, 1, "DELETE FROM t"), DEBROS_EACCES);
    assert_int_equal(call(DBR_REQUEST_TX_RUN, 1, "SELECT debros_caller()"), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", "writer"), 0);
    assert_int_equal(call(DBR_REQUEST_TX_RUN, 1, "DROP TABLE t"), DEBROS_EACCES);
    assert_int_equal(call(DBR_REQUEST_TX_RUN, 1, "DELETE FROM t"), 0);
    assert_int_equal(tenant_grant(&f, 0, "shop", "reader"), 0);
    assert_int_equal(call(DBR_REQUEST_TX_COMMIT, 1, ""), DEBROS_EACCES);
    assert_int_equal(call(DBR_REQUEST_TX_BEGIN, 2, ""), 0);
    tenant_wait(&f, 300000);
    assert_int_equal(call(DBR_REQUEST_TX_RUN, 2, "SELECT 1"), DEBROS_ELIMIT);
    fixture_down(&f);
}

/* Runs a statement on the only node, in `ms`. Returns the size of its request. */
static size_t run_slowly(const char *sql, uint32_t ms)
{
    struct sim_op *op = sim_test_op(&f.world, 0, DBR_REQUEST_TX_RUN);
    op->statements[0].sql = sql;
    op->request.tx = 1;
    op->request.is_write = true;
    op->request.deadline = DBR_TIME_NEVER;
    dbr_list_push_back(&f.world.nodes[0].ops, &op->link);
    dbr_core_request(f.world.nodes[0].core, &op->request, f.world.now);
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    size_t size = job->write.batch.size;
    sim_step_until(&f.world, f.world.now + ms);
    dbr_store_apply(f.world.nodes[0].store, job);
    applier_give_back(&f, 0, job);
    assert_int_equal(applier_end(&f, op), 0);
    return size;
}

static int call_node(enum dbr_request_type type, debros_tx tx)
{
    struct sim_op *op = sim_test_op(&f.world, 0, type);
    op->request.tx = tx;
    return tenant_run(&f, op);
}

static void a_long_statement_does_not_end_the_transaction_of_an_admin(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    tenant_wait(&f, 2000);
    assert_int_equal(call_node(DBR_REQUEST_TX_BEGIN, 1), 0);
    size_t first = run_slowly("INSERT INTO t(id) VALUES(1) /* and a long text, which the "
                              "next request leaves out */",
                              DBR_TX_AGE_MS + 1000);
    assert_int_equal(call_node(DBR_REQUEST_TX_BEGIN, 2), 0); /* it drops old ones */
    assert_true(run_slowly("INSERT INTO t(id) VALUES(2)", 1) < first);
    assert_int_equal(call_node(DBR_REQUEST_TX_COMMIT, 1), 0);
    assert_int_equal(fixture_number(&f, 0, "SELECT sum(id) FROM t"), 3);
    fixture_down(&f);
}

static int call_at(int node, debros_tx tx, unsigned flags, const char *sql)
{
    struct sim_op *op = sim_test_op(
        &f.world, node, *sql == '\0' ? DBR_REQUEST_TX_BEGIN : DBR_REQUEST_TX_RUN);
    op->request.tx = tx;
    op->request.tx_flags = flags;
    op->statements[0].sql = sql;
    return tenant_run(&f, op);
}

static void cut_off(int node, bool is_cut)
{
    for (int i = 0; i < SIM_NODES_MAX; i++) {
        f.world.blocked[node][i] = f.world.blocked[i][node] = is_cut && i != node;
    }
}

static void weak_reads_of_a_deposed_leader_lead_to_no_write(void **state)
{
    (void)state;
    const char *count = "SELECT count(*) FROM t";
    const char *add = "INSERT INTO t(id) VALUES(1)";
    fixture_up(&f, 3);
    tenant_wait(&f, 2000);
    int old = fixture_leader(&f);
    cut_off(old, true);
    assert_int_equal(call_at(old, 1, DEBROS_TX_WEAK_READS, ""), 0);
    assert_int_equal(call_at(old, 2, DEBROS_TX_WEAK_READS, ""), 0);
    assert_int_equal(call_at(old, 1, 0, count), 0);
    assert_int_not_equal(call_at(old, 2, DEBROS_TX_FOR_UPDATE, count), 0);
    assert_int_equal(fixture_status(&f, (old + 1) % 3, DBR_REQUEST_EXEC, add), 0);
    cut_off(old, false);
    tenant_wait(&f, 20000);
    assert_int_equal(call_at(old, 1, 0, "INSERT INTO t(id) VALUES(2)"), DEBROS_ECONFLICT);
    fixture_down(&f);
}

static void a_statement_without_a_majority_has_no_effect(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    tenant_wait(&f, 2000);
    int node = (fixture_leader(&f) + 1) % 3;
    assert_int_equal(call_at(node, 1, 0, ""), 0);
    assert_int_equal(call_at(node, 1, 0, "INSERT INTO t(id) VALUES(2)"), 0);
    cut_off(node, true);
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_TX_RUN);
    op->request.tx = 1;
    op->statements[0].sql = "INSERT INTO t(id) VALUES(1)";
    assert_int_equal(sim_test_run(&f.world, op, 25000), DEBROS_ETIMEDOUT);
    assert_int_equal(op->request.reason, DEBROS_REASON_NO_MAJORITY);
    assert_non_null(strstr(op->request.detail, "2 are needed: the statement has no"));
    sim_op_free(op);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(histories_are_serializable_while_leaders_die),
        cmocka_unit_test(a_holder_that_keeps_its_lease_has_no_conflict),
        cmocka_unit_test(the_checker_finds_planted_violations),
        cmocka_unit_test(roles_count_in_each_call_and_at_commit),
        cmocka_unit_test(weak_reads_of_a_deposed_leader_lead_to_no_write),
        cmocka_unit_test(a_long_statement_does_not_end_the_transaction_of_an_admin),
        TEST_SOAK(cmocka_unit_test(a_statement_without_a_majority_has_no_effect)),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
