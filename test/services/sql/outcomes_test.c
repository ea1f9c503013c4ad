#include "fixture.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "group/group.h"
#include "sql/internal.h"
#include "sql/write/state.h"

static struct fixture f;

static struct dbr_core *client(void)
{
    return f.world.nodes[f.client].core;
}

static const char small[] = "INSERT INTO t(id) VALUES(5) RETURNING id + 1 AS next";
static const char large[] = "INSERT INTO t(id) VALUES(5) RETURNING zeroblob(5000)";

/* The client sends a write that returns its row. */
static struct sim_op *begin(const char *sql)
{
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_EXEC);
    op->statements[0].sql = sql;
    op->request.deadline = f.world.now + 20000;
    dbr_list_push_back(&f.world.nodes[f.client].ops, &op->link);
    dbr_core_request(client(), &op->request, f.world.now);
    sim_drain(&f.world, f.client);
    return op;
}

static void end(struct sim_op *op)
{
    for (int i = 0; i < 20000 && !op->done; i++) {
        sim_step_until(&f.world, f.world.now + 1);
    }
    assert_true(op->done);
}

static void assert_row(const struct sim_op *op)
{
    assert_int_equal(op->request.status, 0);
    const debros_result *rows = &op->request.sql->results[0];
    assert_int_equal(rows->n_rows, 1);
    assert_string_equal(rows->columns[0], "next");
    assert_int_equal(rows->cells[0].as.integer, 6);
}

static void assert_written_once(void)
{
    assert_int_equal(fixture_number(&f, f.client, "SELECT count(*) FROM t"), 1);
}

/* The leader has kept an answer. */
static struct dbr_core *answered(void)
{
    for (int i = 0; i < 5000; i++) {
        for (int k = 0; k < f.client; k++) {
            if (dbr_group_sql(f.world.nodes[k].core->group)->writes->answers.pool.used >
                0) {
                return f.world.nodes[k].core;
            }
        }
        sim_step_until(&f.world, f.world.now + 1);
    }
    fail_msg("nobody keeps an answer");
    return NULL;
}

static void cut_off_client(void)
{
    for (struct sim_link *link = f.world.links; link != NULL; link = link->next) {
        if (link->node[0] == f.client || link->node[1] == f.client) {
            sim_cut(&f.world, link);
        }
    }
}

static void an_answer_that_was_lost_comes_again(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    struct sim_op *op = begin(small);
    struct dbr_core *leader = answered();
    cut_off_client();
    assert_false(op->done);
    end(op);
    assert_row(op);
    sim_op_free(op);
    assert_written_once();
    /* The next write says that this one has its answer. */
    assert_int_equal(
        fixture_status(&f, f.client, DBR_REQUEST_EXEC, "INSERT INTO t(id) VALUES(7)"), 0);
    assert_int_equal(dbr_group_sql(leader->group)->writes->answers.pool.used, 0);
    fixture_down(&f);
}

/* The write is committed, and the leader dies before the client has its answer. */
static struct sim_op *lose_leader(const char *sql)
{
    fixture_up(&f, 3);
    struct sim_op *op = begin(sql);
    struct dbr_core *leader = answered();
    cut_off_client();
    for (int i = 0; i < f.client; i++) {
        if (f.world.nodes[i].core == leader) {
            sim_crash_node(&f.world, i, false);
        }
    }
    assert_false(op->done);
    end(op);
    return op;
}

static void the_next_leader_answers(void **state)
{
    (void)state;
    struct sim_op *op = lose_leader(small);
    assert_row(op);
    sim_op_free(op);
    assert_written_once();
    fixture_down(&f);
}

static void a_large_answer_that_went_with_the_leader_is_an_error(void **state)
{
    (void)state;
    struct sim_op *op = lose_leader(large);
    assert_int_equal(op->request.status, DEBROS_EIO);
    assert_int_equal(op->request.reason, DEBROS_REASON_RESULT_LOST);
    assert_non_null(
        strstr(op->request.detail, "the write is done, but its result is lost"));
    sim_op_free(op);
    assert_written_once();
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_that_was_lost_comes_again),
        cmocka_unit_test(the_next_leader_answers),
        cmocka_unit_test(a_large_answer_that_went_with_the_leader_is_an_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
