#include "sim/fixture.h"

#include "consensus/faults.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "group/applier.h"
#include "group/internal.h"
#include "group/raft_link.h"
#include "health/health.h"
#include "sample.h"
#include "sim/tenant.h"
#include "sql/internal.h"
#include "sql/route/state.h"

static struct fixture f;
static const struct dbr_caller member = {.kind = DBR_CALLER_MEMBER};

static const debros_check *find(const debros_health *health, const char *name)
{
    for (size_t i = 0; i < health->n_checks; i++) {
        if (strcmp(health->checks[i].name, name) == 0) {
            return &health->checks[i];
        }
    }
    fail_msg("no check %s", name);
    return NULL;
}

static struct sim_op *ask(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 5000);
    assert_int_equal(op->request.status, 0);
    assert_non_null(op->request.health);
    return op;
}

static enum debros_health_state state_of(int node)
{
    struct sim_op *op = ask(node);
    enum debros_health_state state = op->request.health->state;
    sim_op_free(op);
    return state;
}

static void a_calm_cluster_is_healthy(void **state)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    (void)state;
    fixture_up(&f, 3);
    sim_step_until(&f.world, f.world.now + 2000);
    for (int i = 0; i < 3; i++) {
        struct sim_op *op = ask(i);
        const debros_health *health = op->request.health;
        assert_int_equal(health->state, DEBROS_HEALTHY);
        assert_string_equal(health->node_id, dbr_peer_id_text(&f.world.nodes[i].id, id));
        assert_int_equal(health->n_checks, 16);
        for (size_t c = 0; c < health->n_checks; c++) {
            assert_string_equal(health->checks[c].reason, "");
        }
        assert_int_equal(find(health, "quorum")->value, 3);
        assert_int_equal(find(health, "quorum")->limit, 3);
        assert_true(find(health, "quorum")->is_floor);
        assert_int_equal(find(health, "peers")->value, 2);
        sim_op_free(op);
    }
    fixture_down(&f);
}

static void the_leader_names_a_damaged_member(void **state)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    const struct sim_node *bad = &f.world.nodes[(leader + 1) % 3];
    for (int ms = 0; ms < 2000; ms++) { /* each look at its good disk clears the fault */
        dbr_faults_set(bad->core->group->consensus, DBR_FAULT_PAGES);
        sim_step_until(&f.world, f.world.now + 1);
    }
    struct sim_op *op = ask(leader);
    const debros_check *check = find(op->request.health, "replica");
    dbr_peer_id_text(&bad->id, id);
    assert_int_equal(check->state, DEBROS_DEGRADED);
    assert_non_null(strstr(check->reason, id + strlen(id) - DBR_LOG_PEER_LEN));
    sim_op_free(op);
    sim_step_until(&f.world, f.world.now + 3000);
    assert_int_equal(state_of(leader), DEBROS_HEALTHY);
    fixture_down(&f);
}

/* It says so, and serves what it can. */
static void a_lone_survivor_is_unhealthy_and_answers(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    assert_int_equal(
        fixture_status(&f, 0, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(1)"), 0);
    sim_step_until(&f.world, f.world.now + 1000);
    sim_crash_node(&f.world, 1, false);
    sim_crash_node(&f.world, 2, false);
    sim_step_until(&f.world, f.world.now + 10000);
    struct sim_op *op = ask(0);
    const debros_health *health = op->request.health;
    assert_int_equal(health->state, DEBROS_UNHEALTHY);
    const debros_check *quorum = find(health, "quorum");
    assert_int_equal(quorum->state, DEBROS_UNHEALTHY);
    assert_int_equal(quorum->value, 1);
    assert_non_null(strstr(quorum->reason, "1 of 3 voters can be reached"));
    assert_non_null(strstr(quorum->reason, "wait until 2 can"));
    const debros_check *leader = find(health, "leader_contact");
    assert_int_equal(leader->state, DEBROS_UNHEALTHY);
    assert_true(leader->value > 3000);
    assert_int_equal(find(health, "peers")->state, DEBROS_DEGRADED);
    assert_int_equal(find(health, "peers")->value, 0);
    sim_op_free(op);
    op = sim_test_op(&f.world, 0, DBR_REQUEST_QUERY);
    op->statements[0].sql = "SELECT count(*) FROM t";
    op->request.level = DEBROS_NONE;
    assert_int_equal(sim_test_run(&f.world, op, 5000), 0);
    assert_int_equal(op->request.sql->results[0].cells[0].as.integer, 1);
    sim_op_free(op);
    fixture_down(&f);
}

static void one_lost_node_degrades_and_its_return_heals(void **state)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    (void)state;
    fixture_up(&f, 3);
    sim_crash_node(&f.world, 2, false);
    sim_step_until(&f.world, f.world.now + 8000);
    dbr_peer_id_text(&f.world.nodes[2].id, id);
    for (int i = 0; i < 2; i++) {
        struct sim_op *op = ask(i);
        const debros_health *health = op->request.health;
        assert_int_equal(health->state, DEBROS_DEGRADED);
        assert_int_equal(find(health, "quorum")->value, 2);
        assert_non_null(strstr(find(health, "quorum")->reason, "if 1 more"));
        assert_non_null(strstr(find(health, "peers")->reason, id + strlen(id) - 8));
        assert_int_equal(find(health, "leader_contact")->state, DEBROS_HEALTHY);
        sim_op_free(op);
    }
    sim_start_node(&f.world, 2);
    sim_step_until(&f.world, f.world.now + 8000);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(state_of(i), DEBROS_HEALTHY);
    }
    fixture_down(&f);
}

static bool reports(int node, const char *name, const char *words)
{
    struct sim_op *op = ask(node);
    const debros_check *check = find(op->request.health, name);
    bool does = check->state == DEBROS_DEGRADED && strstr(check->reason, words) != NULL;
    sim_op_free(op);
    return does;
}

/* With few missed writes from the log, with many by a snapshot. */
static void nobody_is_healthy_until_a_voter_has_caught_up(void **state)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    (void)state;
    for (int writes = 2; writes <= 200; writes *= 100) {
        fixture_up(&f, 3);
        int leader = fixture_leader(&f);
        int away = (leader + 1) % 3, other = (leader + 2) % 3;
        const struct sim_node *node = &f.world.nodes[away];
        dbr_peer_id_text(&node->id, id);
        sim_crash_node(&f.world, away, false);
        fixture_status(&f, leader, DBR_REQUEST_EXEC, "CREATE TABLE big(a)");
        for (int i = 0; i < writes; i++) {
            assert_int_equal(fixture_status(&f, leader, DBR_REQUEST_EXEC,
                                            "INSERT INTO big VALUES(randomblob(4000))"),
                             0);
        }
        sim_step_until(&f.world, f.world.now + 2500);
        assert_true(reports(leader, "followers", id + strlen(id) - 8));
        assert_true(reports(other, "followers", "1 of the voters"));
        uint64_t goal = f.world.nodes[leader].core->group->applier.applied;
        bool has_fetched = false;
        sim_start_node(&f.world, away);
        for (int i = 0; i < 5000 && node->core->group->applier.applied < goal; i++) {
            bool is_behind = reports(away, "catch_up", "wait before you stop");
            assert_true(is_behind || node->core->group->applier.applied >= goal);
            has_fetched = has_fetched || reports(away, "catch_up", "of a snapshot");
            sim_step_until(&f.world, f.world.now + 5);
        }
        assert_int_equal(has_fetched, writes == 200);
        sim_step_until(&f.world, f.world.now + 8000);
        for (int i = 0; i < 3; i++) {
            assert_int_equal(state_of(i), DEBROS_HEALTHY);
        }
        fixture_down(&f);
    }
}

/* A leader's servers that are connected but silent, as stopped processes are. */
static void silence_is_no_quorum(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    sim_step_until(&f.world, f.world.now + 2000);
    int leader = fixture_leader(&f);
    struct dbr_raft_link *link;
    struct dbr_raft_link *tmp;
    HASH_ITER(hh, f.world.nodes[leader].core->group->raft.links, link, tmp)
    {
        link->heard_at = f.world.now - 5000; /* it said nothing for five seconds */
    }
    struct dbr_core *core = f.world.nodes[leader].core;
    struct dbr_request request = {.type = DBR_REQUEST_HEALTH};
    struct dbr_host host = {.folder = "f", .disk_free = UINT64_MAX, .max_pending = 10};
    assert_int_equal(dbr_health_view(core, &request, &member, &host, f.world.now), 0);
    assert_int_equal(find(request.health, "quorum")->value, 1);
    assert_int_equal(find(request.health, "quorum")->state, DEBROS_UNHEALTHY);
    dbr_arena_finish(&request.arena);
    fixture_down(&f);
}

static void a_full_disk_is_unhealthy_until_there_is_room(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct sim_node *node = &f.world.nodes[0];
    node->disk_full_until = f.world.now + 6000;
    sim_disk_set_full(node->disk, true);
    /* Overwriting needs no room: only what grows a file fails. */
    struct sim_op *op = sim_test_op(&f.world, 0, DBR_REQUEST_EXEC);
    op->statements[0].sql = "INSERT INTO t(id) VALUES(5)";
    op->request.deadline = f.world.now + 60000;
    dbr_core_request(node->core, &op->request, f.world.now);
    sim_drain(&f.world, 0);
    for (int i = 0; i < 50 && node->log_batch == NULL; i++) {
        sim_step_until(&f.world, f.world.now + 1); /* first it runs */
    }
    assert_non_null(node->log_batch);
    struct sim_op *health = ask(0);
    assert_int_equal(health->request.health->state, DEBROS_UNHEALTHY);
    const debros_check *writes = find(health->request.health, "disk_writes");
    assert_non_null(strstr(writes->reason, "no space left in 'sim'"));
    sim_op_free(health);
    sim_disk_set_full(node->disk, false);
    node->disk_full_until = 0;
    sim_step_until(&f.world, f.world.now + 5000);
    assert_true(op->done);
    sim_op_free(op);
    assert_int_equal(state_of(0), DEBROS_HEALTHY);
    fixture_down(&f);
}

/* ---- What the outside says --------------------------------------------------------- */

static const struct dbr_host calm = {.folder = "/data",
                                     .loop_lag_us = 1000,
                                     .flush_p99_us = 2000,
                                     .disk_free = UINT64_C(10) << 30,
                                     .apply_detail = "",
                                     .pending = 1,
                                     .max_pending = 100};

/* The check `name` has this state, value and words, and all others are healthy. */
static void expect(const struct dbr_host *host, const char *name,
                   enum debros_health_state wanted, uint64_t value, const char *words)
{
    struct dbr_request request = {.type = DBR_REQUEST_HEALTH};
    const struct dbr_core *core = f.world.nodes[0].core;
    assert_int_equal(dbr_health_view(core, &request, &member, host, f.world.now), 0);
    const debros_check *check = find(request.health, name);
    if (request.health->state != wanted) {
        fail_msg("%s %llu: state %d", name, (unsigned long long)value,
                 (int)request.health->state);
    }
    assert_int_equal(check->state, wanted);
    assert_true(check->value == value);
    if (strstr(check->reason, words) == NULL) {
        fail_msg("%s: %s", name, check->reason);
    }
    for (size_t i = 0; i < request.health->n_checks; i++) {
        const debros_check *other = &request.health->checks[i];
        assert_true(other == check || other->state == DEBROS_HEALTHY);
    }
    dbr_arena_finish(&request.arena);
}

static void each_measure_has_its_limit(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct dbr_host host = calm;
    expect(&host, "loop_lag", DEBROS_HEALTHY, 1000, "");
    uint64_t half = UINT64_C(500) * f.world.nodes[0].core->config.election_ms;
    host.loop_lag_us = half;
    expect(&host, "loop_lag", DEBROS_HEALTHY, half, "");
    host.loop_lag_us = half + 1;
    expect(&host, "loop_lag", DEBROS_DEGRADED, half + 1, "was blocked for ");
    host = calm;
    host.flush_p99_us = 600000;
    expect(&host, "disk_flush", DEBROS_DEGRADED, 600000, "1 of 100 writes took 600 ms");
    host.flush_running_us = 5000001;
    expect(&host, "disk_flush", DEBROS_UNHEALTHY, 5000001, "has not finished a write");
    host = calm;
    host.disk_free = (256u << 20) - 1;
    expect(&host, "disk_free", DEBROS_DEGRADED, host.disk_free, "only 255 MiB");
    host.disk_reserve = 1u << 30;
    host.disk_free += host.disk_reserve;
    expect(&host, "disk_free", DEBROS_DEGRADED, host.disk_free, "must leave 1024 MiB");
    host.disk_free++;
    expect(&host, "disk_free", DEBROS_HEALTHY, host.disk_free, "");
    host = calm;
    host.log_waits_ms = 700;
    host.log_short_of = DEBROS_ENOSPC;
    expect(&host, "disk_writes", DEBROS_UNHEALTHY, 700, "no space left in '/data'");
    host.apply_waits_ms = 600;
    host.apply_detail = "it needs 5 bytes";
    expect(&host, "disk_writes", DEBROS_UNHEALTHY, 700, "it needs 5 bytes");
    host.log_short_of = DEBROS_ENOMEM;
    expect(&host, "disk_writes", DEBROS_UNHEALTHY, 700, "700 ms: out of memory");
    host = calm;
    host.apply_waits_ms = 900;
    host.apply_detail = "the reason";
    expect(&host, "disk_writes", DEBROS_UNHEALTHY, 900, "the reason");
    host = calm;
    host.pending = 81;
    expect(&host, "queue", DEBROS_DEGRADED, 81, "81 of 100 requests");
    fixture_down(&f);
}

static void an_applier_that_stands_still_shows(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *core = f.world.nodes[0].core;
    uint64_t applied = core->group->applier.applied;
    core->group->applier.applied =
        applied - 1; /* of all that was handed over, one has not come back */
    core->group->applier.moved_at = f.world.now - 10001;
    expect(&calm, "apply_lag", DEBROS_UNHEALTHY, 1, "none was applied for 10001 ms");
    core->group->applier.moved_at = f.world.now;
    expect(&calm, "apply_lag", DEBROS_HEALTHY, 1, "");
    core->health->limits.apply_lag = 0;
    expect(&calm, "apply_lag", DEBROS_DEGRADED, 1, "1 entries behind");
    core->group->applier.applied = applied;
    fixture_down(&f);
}

static void an_index_that_makes_writes_fail_is_named(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    strcpy(f.world.nodes[0].core->group->applier.bad_index, "index i of the namespace n");
    expect(&calm, "schema", DEBROS_DEGRADED, 1,
           "index i of the namespace n uses the current");
    f.world.nodes[0].core->group->applier.unreadable =
        (struct dbr_unreadable_schemas){1, "shop", "malformed database schema (v)"};
    expect(&calm, "schema", DEBROS_DEGRADED, 2,
           "the schema of the namespace shop: malformed database schema (v): update");
    fixture_down(&f);
}

/* Limits at their smallest: whatever can pass one does. */
static void every_limit_can_be_as_small_as_none(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *core = f.world.nodes[0].core;
    core->health->limits = (struct dbr_health_limits){0};
    struct dbr_request request = {.type = DBR_REQUEST_HEALTH};
    assert_int_equal(dbr_health_view(core, &request, &member, &calm, f.world.now), 0);
    assert_int_equal(find(request.health, "loop_lag")->state, DEBROS_DEGRADED);
    assert_int_equal(find(request.health, "disk_flush")->state, DEBROS_DEGRADED);
    assert_int_equal(find(request.health, "disk_free")->state, DEBROS_HEALTHY);
    assert_int_equal(find(request.health, "queue")->state, DEBROS_DEGRADED);
    assert_int_equal(find(request.health, "leader_contact")->state, DEBROS_HEALTHY);
    dbr_arena_finish(&request.arena);
    fixture_down(&f);
}

/* ---- Who asks ---------------------------------------------------------------------- */

static void a_client_hears_its_member(void **state)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    (void)state;
    fixture_up(&f, 2);
    sim_step_until(&f.world, f.world.now + 2000);
    struct sim_op *op = ask(f.client);
    const debros_health *health = op->request.health;
    assert_string_not_equal(health->node_id,
                            dbr_peer_id_text(&f.world.nodes[f.client].id, id));
    assert_int_equal(health->n_checks, 16);
    assert_string_equal(find(health, "disk_free")->unit, "bytes");
    assert_true(find(health, "disk_free")->is_floor);
    assert_true(find(health, "disk_free")->value == UINT64_MAX);
    sim_op_free(op);
    fixture_down(&f);
}

static void the_status_has_the_state_and_the_places(void **state)
{
    (void)state;
    fixture_up(&f, 5);
    sim_step_until(&f.world, f.world.now + 2000);
    sim_crash_node(&f.world, 4, false);
    sim_step_until(&f.world, f.world.now + 5000);
    for (int i = 0; i <= f.client; i += f.client) { /* a member, and the client */
        struct sim_op *op = fixture_ask(&f, i, DBR_REQUEST_STATUS, "", 5000);
        assert_int_equal(op->request.status, 0);
        assert_int_equal(op->request.node_status->members, 5);
        assert_int_equal(op->request.node_status->voters, 3);
        assert_int_equal(op->request.node_status->standbys, 2);
        assert_int_equal(op->request.node_status->health, DEBROS_DEGRADED);
        assert_null(op->request.health);
        sim_op_free(op);
    }
    fixture_down(&f);
}

/* Two who ask in one tick share one measurement, and each is answered. */
static void one_measurement_serves_all(void **state)
{
    struct dbr_effect effect;
    struct sim_op *ops[2];
    int measures = 0, dones = 0;
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *core = f.world.nodes[0].core;
    for (int i = 0; i < 2; i++) {
        ops[i] = sim_test_op(&f.world, 0, DBR_REQUEST_HEALTH);
        ops[i]->request.deadline = f.world.now + 5000;
        dbr_core_request(core, &ops[i]->request, f.world.now);
    }
    while (dbr_core_poll(core, &effect, f.world.now)) {
        if (effect.type == DBR_CORE_MEASURE) {
            measures++;
            dbr_core_measured(core, &calm, f.world.now);
        }
        if (effect.type == DBR_CORE_DONE) {
            dones++;
            sim_op_done(&f.world,
                        DBR_CONTAINER_OF(effect.request, struct sim_op, request));
        }
    }
    assert_int_equal(measures, 1);
    assert_int_equal(dones, 2);
    sim_op_free(ops[0]);
    sim_op_free(ops[1]);
    fixture_down(&f);
}

static void expect_pools(enum debros_health_state state, const char *words)
{
    struct sim_op *op = ask(0);
    assert_int_equal(op->request.health->state, state);
    assert_non_null(strstr(find(op->request.health, "pools")->reason, words));
    sim_op_free(op);
}

static void only_a_pool_that_refuses_by_its_rule_degrades(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    tenant_wait(&f, 2000);
    struct dbr_sql *sql = dbr_group_sql(f.world.nodes[0].core->group);
    struct dbr_pool_holder *held = dbr_pool_add(
        &sql->router->requests, dbr_bytes_str("default"), sql->config.limits.pending);
    sql->router->requests.size = 2 * held->held;
    expect_pools(DEBROS_HEALTHY, "requests: 'default' holds 8192 of 16384");
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_QUERY, "SELECT 1"), DEBROS_EBUSY);
    expect_pools(DEBROS_DEGRADED, "requests: 'default'");
    tenant_wait(&f, 61000);
    expect_pools(DEBROS_HEALTHY, "requests: 'default'");

    dbr_pool_remove(&sql->router->requests, held, held->held - 1);
    struct sim_op *set = tenant_op(&f, 0, DBR_REQUEST_NS_SET, "default");
    set->request.subject = "max_requests";
    set->request.number = 1;
    assert_int_equal(tenant_run(&f, set), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_QUERY, "SELECT 1"), DEBROS_EBUSY);
    expect_pools(DEBROS_HEALTHY, "requests: 'default' holds 1 of");
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_calm_cluster_is_healthy),
        cmocka_unit_test(a_lone_survivor_is_unhealthy_and_answers),
        cmocka_unit_test(one_lost_node_degrades_and_its_return_heals),
        TEST_SOAK(cmocka_unit_test(nobody_is_healthy_until_a_voter_has_caught_up)),
        cmocka_unit_test(silence_is_no_quorum),
        cmocka_unit_test(a_full_disk_is_unhealthy_until_there_is_room),
        cmocka_unit_test(the_leader_names_a_damaged_member),
        cmocka_unit_test(each_measure_has_its_limit),
        cmocka_unit_test(an_applier_that_stands_still_shows),
        cmocka_unit_test(an_index_that_makes_writes_fail_is_named),
        cmocka_unit_test(every_limit_can_be_as_small_as_none),
        cmocka_unit_test(a_client_hears_its_member),
        cmocka_unit_test(the_status_has_the_state_and_the_places),
        cmocka_unit_test(one_measurement_serves_all),
        cmocka_unit_test(only_a_pool_that_refuses_by_its_rule_degrades),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
