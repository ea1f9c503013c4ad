/* Requests that only the leader can answer, while there is none or while it leaves. */
#include <stdio.h>

#include "fixture.h"

#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"

static struct fixture f;

static void without_a_leader_it_says_so(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int left = (fixture_leader(&f) + 1) % 3;
    for (int i = 0; i < 3; i++) {
        if (i != left) {
            sim_crash_node(&f.world, i, false);
        }
    }
    sim_step_until(&f.world, f.world.now + 3000);
    struct sim_op *op = fixture_ask(&f, left, DBR_REQUEST_MEMBERS, "", 3000);
    assert_int_equal(op->request.status, DEBROS_EQUORUM);
    assert_non_null(strstr(op->request.detail, "there is no known leader"));
    sim_op_free(op);
    fixture_down(&f);
}

/* The answer never comes: the caller is told in time, and nothing is left behind. */
static void a_lost_leader_ends_the_call(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    int leader = fixture_leader(&f);
    int other = (leader + 1) % 3;
    struct sim_op *op = sim_test_op(&f.world, other, DBR_REQUEST_MEMBERS);
    op->request.target = "";
    sim_crash_node(&f.world, leader, false);
    sim_test_run(&f.world, op, 5000);
    assert_true(op->done);
    assert_true(op->request.status == DEBROS_EUNREACHABLE ||
                op->request.status == DEBROS_ETIMEDOUT ||
                op->request.status == DEBROS_EQUORUM || op->request.status == 0);
    sim_op_free(op);
    assert_int_equal(HASH_COUNT(f.world.nodes[other].core->operations->table), 0);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(without_a_leader_it_says_so),
        cmocka_unit_test(a_lost_leader_ends_the_call),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
