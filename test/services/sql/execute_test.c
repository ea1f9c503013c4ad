/* Batches that run before the log has them. */
#include "applier.h"
#include "fixture.h"

#include "frame/frame.h"
#include "frame/jobs.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "group/group.h"
#include "group/status.h"
#include "sql/batch.h"
#include "sql/internal.h"
#include "sql/write/state.h"
#include "store/internal.h"

#define IN_FLIGHT 8
#define WRITES    20

static const char insert[] = "INSERT INTO t(id) VALUES(1)";

static struct fixture f;

static struct dbr_core *core_of(int node)
{
    return f.world.nodes[node].core;
}

static uint64_t last_index(int node)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core_of(node)->group, &status);
    return status.last_index;
}

static size_t count_in_flight(const struct dbr_sql *sql)
{
    size_t n = 0;
    for (const struct dbr_list *item = sql->writes->entries.next;
         item != &sql->writes->entries; item = item->next) {
        n += !DBR_LIST_ENTRY(item, struct dbr_sql_batch, link)->committed;
    }
    return n;
}

/* Nobody hears the leader: what comes behind eight batches waits for its turn. */
static void eight_batches_wait_for_a_majority(void **state)
{
    (void)state;
    struct sim_op *ops[WRITES];
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    sim_step_until(&f.world, f.world.now + 1000);
    uint64_t before = last_index(leader);
    f.world.group[leader] = 1;
    for (int i = 0; i < WRITES; i++) {
        ops[i] = applier_begin(&f, leader, insert, 20000);
        sim_drain(&f.world, leader);
        sim_step_until(&f.world, f.world.now + 10);
        assert_true(count_in_flight(dbr_group_sql(core_of(leader)->group)) <= IN_FLIGHT);
    }
    assert_int_equal(count_in_flight(dbr_group_sql(core_of(leader)->group)), IN_FLIGHT);
    assert_int_equal(last_index(leader), before + IN_FLIGHT);
    /* No time ends that: the node sleeps meanwhile. */
    assert_true(dbr_sql_deadline(dbr_group_sql(core_of(leader)->group)) > f.world.now);
    f.world.group[leader] = 0;
    for (int i = 0; i < WRITES; i++) {
        assert_int_equal(applier_end(&f, ops[i]), 0);
    }
    assert_int_equal(fixture_number(&f, leader, "SELECT count(*) FROM t"), WRITES);
    fixture_down(&f);
}

/* One of them may have needed it all. */
static void after_a_shortage_each_request_runs_alone(void **state)
{
    (void)state;
    struct sim_op *ops[3];
    fixture_up(&f, 1);
    sim_step_until(&f.world, f.world.now + 1000);
    uint64_t before = last_index(0);
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        ops[i] = applier_begin(&f, 0, insert, 20000);
    }
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    job->status = DEBROS_ENOMEM;
    applier_give_back(&f, 0, job);
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        assert_int_equal(applier_end(&f, ops[i]), 0);
    }
    assert_int_equal(last_index(0), before + DBR_COUNT(ops));
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM t"), DBR_COUNT(ops));
    fixture_down(&f);
}

static void a_user_hears_of_a_shortage(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    sim_step_until(&f.world, f.world.now + 1000);
    struct sim_op *op = applier_begin(&f, 0, insert, 20000);
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    job->status = DEBROS_ENOSPC;
    applier_give_back(&f, 0, job);
    assert_true(op->done);
    assert_int_equal(op->request.reason, DEBROS_REASON_DISK_FULL);
    assert_int_equal(applier_end(&f, op), DEBROS_ENOSPC);
    sim_step_until(&f.world, f.world.now + 2000);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM t"), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_EXEC, insert), 0);
    fixture_down(&f);
}

/* Nobody could be told to try later. */
static void what_a_node_wants_itself_is_tried_again(void **state)
{
    static const debros_statement statement = {.sql = insert};
    (void)state;
    fixture_up(&f, 1);
    sim_step_until(&f.world, f.world.now + 1000);
    struct dbr_core *core = core_of(0);
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_END_GRANTS, DBR_TIME_NEVER);
    assert_int_equal(dbr_sql_exec(dbr_group_sql(core->group), op->token, "default",
                                  &statement, 1, NULL, DBR_SQL_OF_NODE,
                                  f.world.now + 10000, f.world.now),
                     0);
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    job->status = DEBROS_ENOSPC;
    applier_give_back(&f, 0, job);
    sim_step_until(&f.world, f.world.now + 200);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM t"), 0);
    sim_step_until(&f.world, f.world.now + 1000);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM t"), 1);
    fixture_down(&f);
}

static int64_t count_here(int node)
{
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_QUERY);
    op->statements[0].sql = "SELECT count(*) FROM t";
    op->request.level = DEBROS_NONE;
    assert_int_equal(sim_test_run(&f.world, op, 5000), 0);
    int64_t count = op->request.sql->results[0].cells[0].as.integer;
    sim_op_free(op);
    return count;
}

/* Some of it is in the old leader's log, and the last batch still ran when it lost the
 * leadership: no trace of that stays in its databases. */
static void what_a_lost_leader_has_run_runs_at_the_next(void **state)
{
    (void)state;
    struct sim_op *ops[4];
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    sim_step_until(&f.world, f.world.now + 1000);
    f.world.group[leader] = 1;
    for (int i = 0; i < 3; i++) {
        ops[i] = applier_begin(&f, leader, insert, 20000);
        sim_drain(&f.world, leader);
        sim_step_until(&f.world, f.world.now + 20);
    }
    assert_int_equal(count_in_flight(dbr_group_sql(core_of(leader)->group)), 3);
    ops[3] = applier_begin(&f, leader, insert, 20000);
    struct dbr_apply_job *job = applier_take_job(&f, leader);
    dbr_store_apply(f.world.nodes[leader].store, job);
    assert_int_equal(job->status, 0);
    sim_step_until(&f.world, f.world.now + 3000);
    applier_give_back(&f, leader, job);
    assert_int_equal(count_here(leader), 0);
    f.world.group[leader] = 0;
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        assert_int_equal(applier_end(&f, ops[i]), 0);
    }
    assert_int_not_equal(fixture_leader(&f), leader);
    sim_step_until(&f.world, f.world.now + 1000);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(count_here(i), DBR_COUNT(ops));
        assert_false(dbr_namespace_find(f.world.nodes[i].store, "default")->differs);
        assert_int_equal(f.world.nodes[i].store->n_repaired, 0);
    }
    fixture_down(&f);
}

/* A cluster whose large changes take many parts. */
static void up_with_small_parts(int members)
{
    struct sim_config config = {.seed = 44, .n_nodes = members};
    f = (struct fixture){.client = members};
    sim_init(&f.world, &config, &f.result);
    sim_bring_up(&f.world);
    sim_step_until(&f.world, f.world.now + 1000);
}

static const char large[] = "INSERT INTO t(id, v) VALUES(1, randomblob(30000))";

/* More than one job gives: the rest comes when the log has committed what was there. */
static void a_large_change_takes_several_jobs(void **state)
{
    (void)state;
    up_with_small_parts(3);
    uint64_t before = last_index(0);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, large), 0);
    assert_true(last_index(0) > before + 8);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, insert), 0);
    sim_step_until(&f.world, f.world.now + 1000);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(count_here(i), 2);
    }
    fixture_down(&f);
}

/* The first parts of a large change are in the log, the rest waits for their commit. */
static struct sim_op *begin_large(int node)
{
    struct sim_op *op = applier_begin(&f, node, large, 20000);
    struct dbr_apply_job *job = applier_take_job(&f, node);
    dbr_store_apply(f.world.nodes[node].store, job);
    assert_int_equal(job->status, 0);
    assert_true(job->write.has_more);
    applier_give_back(&f, node, job);
    assert_true(dbr_group_sql(core_of(node)->group)->writes->execution.has_more);
    return op;
}

/* It cannot go on, and the next leader has the request long before its deadline. */
static void a_leader_lost_in_a_large_change_passes_it_on(void **state)
{
    (void)state;
    up_with_small_parts(3);
    int leader = fixture_leader(&f);
    f.world.group[leader] = 1;
    struct sim_op *op = begin_large(leader);
    dbr_time began = f.world.now;
    sim_step_until(&f.world, f.world.now + 3000);
    assert_false(op->done);
    f.world.group[leader] = 0;
    assert_int_equal(applier_end(&f, op), 0);
    assert_in_range(f.world.now - began, 3000, 10000);
    sim_step_until(&f.world, f.world.now + 1000);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(count_here(i), 1);
    }
    fixture_down(&f);
}

/* The next job, which is that of more parts, before the applier has it; the applier gets
 * one in its place that changes nothing. */
static struct dbr_apply_job *take_rest(int node)
{
    struct sim_node *n = &f.world.nodes[node];
    for (int i = 0; i < 1000; i++) {
        struct dbr_apply_job *job = n->apply_head;
        if (job != NULL && job->type == DBR_APPLY_EXECUTE) {
            assert_int_equal(job->write.batch.index, 0);
            assert_null(job->next);
            n->apply_head = dbr_apply_job_create(DBR_APPLY_ENTRIES);
            n->apply_tail = &n->apply_head->next;
            return job;
        }
        sim_step_until(&f.world, f.world.now + 1);
    }
    fail_msg("no more parts are wanted");
    return NULL;
}

/* The databases hear that its end does not come, and reads need not wait for it. */
static void a_shortage_in_a_large_change_ends_it(void **state)
{
    (void)state;
    up_with_small_parts(1);
    struct sim_op *op = begin_large(0);
    struct dbr_apply_job *job = take_rest(0);
    job->status = DEBROS_ENOSPC;
    applier_give_back(&f, 0, job);
    assert_true(op->done);
    assert_int_equal(applier_end(&f, op), DEBROS_ENOSPC);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM t"), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_EXEC, large), 0);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM t"), 1);
    fixture_down(&f);
}

/* Else a long write would run again and again, each time with new neighbours. */
static void they_run_alone_before_those_that_came_meanwhile(void **state)
{
    (void)state;
    struct sim_op *ops[5];
    fixture_up(&f, 1);
    sim_step_until(&f.world, f.world.now + 1000);
    ops[0] = applier_begin(&f, 0, "INSERT INTO t(id) VALUES(0)", 20000);
    ops[1] = applier_begin(&f, 0, "INSERT INTO t(id) VALUES(0)", 20000);
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    for (size_t i = 2; i < DBR_COUNT(ops); i++) {
        ops[i] = applier_begin(&f, 0, insert, 20000);
    }
    uint64_t before = last_index(0);
    job->status = DEBROS_ENOMEM;
    applier_give_back(&f, 0, job);
    sim_step_until(&f.world, f.world.now + 1000);
    for (size_t i = 0; i < DBR_COUNT(ops); i++) {
        assert_true(ops[i]->done);
        assert_int_equal(ops[i]->request.sql->index, before + (i < 2 ? i + 1 : 3));
        assert_int_equal(applier_end(&f, ops[i]), 0);
    }
    fixture_down(&f);
}

static void a_write_is_not_refused_for_a_neighbour_that_has_ended(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    sim_step_until(&f.world, f.world.now + 1000);
    struct sim_op *gone = applier_begin(&f, 0, insert, 20000);
    struct sim_op *op = applier_begin(&f, 0, insert, 20000);
    struct dbr_apply_job *job = applier_take_job(&f, 0);
    dbr_store_apply(f.world.nodes[0].store, job);
    dbr_core_cancel(core_of(0), &gone->request, f.world.now);
    job->write.need.bytes = UINT64_MAX / 2;
    applier_give_back(&f, 0, job);
    assert_int_equal(applier_end(&f, gone), DEBROS_ECANCELED);
    assert_int_equal(applier_end(&f, op), 0);
    assert_int_equal(fixture_number(&f, 0, "SELECT count(*) FROM t"), 1);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(eight_batches_wait_for_a_majority),
        cmocka_unit_test(after_a_shortage_each_request_runs_alone),
        cmocka_unit_test(a_user_hears_of_a_shortage),
        cmocka_unit_test(what_a_node_wants_itself_is_tried_again),
        cmocka_unit_test(what_a_lost_leader_has_run_runs_at_the_next),
        cmocka_unit_test(a_large_change_takes_several_jobs),
        cmocka_unit_test(a_leader_lost_in_a_large_change_passes_it_on),
        cmocka_unit_test(a_shortage_in_a_large_change_ends_it),
        cmocka_unit_test(they_run_alone_before_those_that_came_meanwhile),
        cmocka_unit_test(a_write_is_not_refused_for_a_neighbour_that_has_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
