/* Writes that nobody waits for. The test is the applier, so that it decides how long a
 * job takes; test/process/faults/abandon_test.py has the real threads. */
#include "sql/write/abandon.h"

#include "fixture.h"

#include "command/codec.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "group/group.h"
#include "group/internal.h"
#include "sql/internal.h"
#include "sql/sql.h"
#include "store/internal.h"
#include "applier.h"

#define ENDLESS                                                                          \
    "INSERT INTO t(id) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) " \
    "SELECT count(*) FROM n"
#define GROWS "INSERT INTO big VALUES(randomblob(100000))"

static struct fixture f;

static void run_and_give_back(struct dbr_apply_job *job)
{
    dbr_store_apply(f.world.nodes[0].store, job);
    applier_give_back(&f, 0, job);
}

/* One batch: a short write, an endless one that has `timeout_ms`, another short one. */
static struct dbr_apply_job *begin_three(struct sim_op **ops, uint32_t timeout_ms)
{
    fixture_up(&f, 1);
    sim_step_until(&f.world, f.world.now + 1000);
    ops[0] = applier_begin(&f, 0, "INSERT INTO t(id) VALUES(1)", 20000);
    ops[1] = applier_begin(&f, 0, ENDLESS, timeout_ms);
    ops[2] = applier_begin(&f, 0, "INSERT INTO t(id) VALUES(2)", 20000);
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    assert_int_equal(job->write.n_requests, 3);
    return job;
}

static void only_the_short_ones_happen(struct sim_op **ops, struct dbr_apply_job *job,
                                       int status)
{
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(atomic_load(&job->write.requests[i].is_abandoned), i == 1);
    }
    run_and_give_back(job);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(applier_end(&f, ops[i]), i == 1 ? status : 0);
    }
    assert_int_equal(fixture_number(&f, 0, "SELECT sum(id) FROM t"), 3);
    fixture_down(&f);
}

static void a_write_ends_at_its_deadline(void **state)
{
    (void)state;
    struct sim_op *ops[3];
    struct dbr_apply_job *job = begin_three(ops, 500);
    sim_step_until(&f.world, f.world.now + 400);
    assert_false(atomic_load(&job->write.requests[1].is_abandoned));
    sim_step_until(&f.world, f.world.now + 200);
    only_the_short_ones_happen(ops, job, DEBROS_ETIMEDOUT);
}

static void a_canceled_write_ends(void **state)
{
    (void)state;
    struct sim_op *ops[3];
    struct dbr_apply_job *job = begin_three(ops, 20000);
    dbr_core_cancel(f.world.nodes[0].core, &ops[1]->request, f.world.now);
    only_the_short_ones_happen(ops, job, DEBROS_ECANCELED);
}

/* One node, whose disk has only most of its reserve left. */
static void fill_disk(void)
{
    struct sim_node *node = &f.world.nodes[0];
    fixture_up(&f, 1);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_EXEC, "CREATE TABLE big(b)"), 0);
    node->store->config.disk_reserve = 8U << 20;
    sim_step_until(&f.world, f.world.now + 3000);
    uint64_t owed = node->core->group->config.commons->owed;
    sim_disk_set_size(node->disk, sim_disk_used(node->disk) + owed + (7U << 20));
    sim_step_until(&f.world, f.world.now + 3000);
}

/* A batch of `n` writes, of which only the one at `grows` needs room. Those with a bit in
 * `ending` time out after the batch has run. */
static void end_after_the_run(size_t n, size_t grows, unsigned ending)
{
    struct sim_op *ops[3];
    for (size_t i = 0; i < n; i++) {
        const char *sql = i == grows ? GROWS : "DELETE FROM t";
        ops[i] = applier_begin(&f, 0, sql, (ending >> i & 1) != 0 ? 500 : 20000);
    }
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    assert_int_equal(job->write.n_requests, n);
    dbr_store_apply(f.world.nodes[0].store, job);
    sim_step_until(&f.world, f.world.now + 600);
    applier_give_back(&f, 0, job);
    for (size_t i = 0; i < n; i++) {
        int in_time = i == grows ? DEBROS_ENOSPC : 0;
        assert_int_equal(applier_end(&f, ops[i]),
                         (ending >> i & 1) != 0 ? DEBROS_ETIMEDOUT : in_time);
    }
    sim_step_until(&f.world, f.world.now + 1000);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM big"), 0);
}

static void a_write_that_has_ended_does_not_take_the_reserve(void **state)
{
    (void)state;
    for (size_t n = 1; n <= 3; n++) {
        for (size_t i = 0; i < n << n; i++) {
            fill_disk();
            end_after_the_run(n, i % n, (unsigned)(i / n));
            fixture_down(&f);
        }
    }
}

/* A handover has failed, and the job is back before the next flush mends the route. */
static void a_write_without_a_route_does_not_take_the_reserve(void **state)
{
    (void)state;
    fill_disk();
    struct sim_op *op = applier_begin(&f, 0, GROWS, 20000);
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    dbr_group_sql(f.world.nodes[0].core->group)->route = DBR_SQL_ROUTE_NONE;
    run_and_give_back(job);
    assert_int_equal(applier_end(&f, op), DEBROS_ENOSPC);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM big"), 0);
    fixture_down(&f);
}

static struct sim_op *begin_at_client(enum dbr_request_type type)
{
    struct sim_op *op = sim_test_op(&f.world, f.client, type);
    op->statements[0].sql = "INSERT INTO t(id) VALUES(1)";
    op->request.tx = 1;
    op->request.is_write = true;
    op->request.deadline = DBR_TIME_NEVER;
    dbr_list_push_back(&f.world.nodes[f.client].ops, &op->link);
    dbr_core_request(f.world.nodes[f.client].core, &op->request, f.world.now);
    sim_drain(&f.world, f.client);
    return op;
}

/* The client finds its member slow, and sends copies by the others. The first copy still
 * exists at the end of the shorter trial. */
static void a_slow_trial_runs_once(void **state)
{
    static const uint32_t durations[] = {2500, 30000};
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(durations); i++) {
        fixture_up(&f, 3);
        sim_step_until(&f.world, f.world.now + 3000);
        int leader = fixture_leader(&f);
        struct sim_node *node = &f.world.nodes[leader];
        assert_int_equal(applier_end(&f, begin_at_client(DBR_REQUEST_TX_BEGIN)), 0);
        assert_null(node->apply_head);
        node->apply_running = true; /* its next job waits for the test */
        struct sim_op *op = begin_at_client(DBR_REQUEST_TX_RUN);
        sim_step_until(&f.world, f.world.now + durations[i]);
        assert_true(node->apply_head->write.is_trial);
        sim_apply_done(&f.world, leader);
        sim_drain(&f.world, leader);
        assert_true(node->apply_head == NULL || !node->apply_head->write.is_trial);
        assert_int_equal(applier_end(&f, op), 0);
        assert_int_equal(applier_end(&f, begin_at_client(DBR_REQUEST_TX_COMMIT)), 0);
        assert_int_equal(fixture_number(&f, leader, "SELECT count(*) FROM t"), 1);
        fixture_down(&f);
    }
}

/* Each member forwards the same write on a stream of its own. */
static void forward_copy(struct dbr_sql *sql, uint64_t stream)
{
    static const debros_statement insert = {.sql = "INSERT INTO t(id) VALUES(1)"};
    struct dbr_sql_transaction t = {
        .ns = "default", .statements = &insert, .n_statements = 1, .key = {{1}, 1}};
    struct dbr_caller from = {.peer = f.world.nodes[0].id, .kind = DBR_CALLER_MEMBER};
    struct dbr_buf frame = {0};
    dbr_sql_frame_exec(&frame, 1, 600000, 1, &t);
    dbr_router_recv(sql->router, stream, &from, dbr_bytes(frame.data, frame.len),
                    f.world.now);
    dbr_buf_finish(&frame);
}

/* The end of the old stream arrives before the next copy. */
static void a_write_goes_on_while_its_client_changes_members(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    sim_step_until(&f.world, f.world.now + 1000);
    struct dbr_sql *sql = dbr_group_sql(f.world.nodes[0].core->group);
    forward_copy(sql, 1000);
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    for (uint64_t stream = 1000; stream < 1004; stream++) {
        dbr_router_stream_closed(sql->router, stream, 0, f.world.now);
        if (stream < 1003) {
            forward_copy(sql, stream + 1);
        }
        sim_drain(&f.world, 0);
        sim_step_until(&f.world, f.world.now + DBR_ABANDON_ORPHAN_MS + 1000);
        assert_int_equal(atomic_load(&job->write.requests[0].is_abandoned),
                         stream == 1003);
    }
    run_and_give_back(job);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_write_ends_at_its_deadline),
        cmocka_unit_test(a_canceled_write_ends),
        cmocka_unit_test(a_write_that_has_ended_does_not_take_the_reserve),
        cmocka_unit_test(a_write_without_a_route_does_not_take_the_reserve),
        cmocka_unit_test(a_slow_trial_runs_once),
        cmocka_unit_test(a_write_goes_on_while_its_client_changes_members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
