#include "fixture.h"

#include "core/group_part.h"
#include "frame/frame.h"
#include "frame/wake.h"
#include "group/internal.h"
#include "group/status.h"
#include "membership/membership.h"

static struct fixture f;

/* Runs one turn for the request. Returns a bit for each part that was woken. */
static unsigned woken_by(struct sim_op *op)
{
    struct dbr_core *core = f.world.nodes[0].core;
    struct dbr_effect effect;
    unsigned parts = 0;
    (void)dbr_core_deadline(core);
    op->request.deadline = DBR_TIME_NEVER;
    dbr_core_wall(core, sim_wall(&f.world, 0));
    dbr_core_request(core, &op->request, f.world.now);
    assert_true(dbr_core_poll(core, &effect, f.world.now)); /* the whole turn has run */
    for (unsigned id = 0; id < DBR_PARTS; id++) {
        const struct dbr_task *task = &core->wakeups->tasks[id];
        if (task->schedule != NULL && !dbr_list_is_empty(&task->untimed)) {
            parts |= 1U << id;
        }
    }
    assert_true(dbr_ring_push(&core->effects, &effect));
    sim_drain(&f.world, 0);
    sim_step_until(&f.world, f.world.now + 1000);
    assert_true(op->done);
    assert_int_equal(op->request.status, 0);
    sim_op_free(op);
    return parts;
}

static void a_write_wakes_only_the_group(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct sim_op *op = sim_test_op(&f.world, 0, DBR_REQUEST_EXEC);
    op->statements[0].sql = "INSERT INTO t(id) VALUES(5)";
    assert_int_equal(woken_by(op), 1U << DBR_PART_GROUP);
    fixture_down(&f);
}

static void other_requests_let_the_group_sleep(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    sim_step_until(&f.world, f.world.now + 5000);
    assert_int_equal(woken_by(sim_test_op(&f.world, 0, DBR_REQUEST_TOPICS)),
                     1U << DBR_PART_PUBSUB);
    unsigned rare = woken_by(sim_test_op(&f.world, 0, DBR_REQUEST_PEERS));
    assert_true((rare & (1U << DBR_PART_DISCOVERY)) != 0);
    assert_true((rare & (1U << DBR_PART_GROUP)) == 0);
    fixture_down(&f);
}

/* The search goes through all connections, and would follow each rare event. */
static void members_of_the_group_look_for_no_gateway(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    for (int i = 0; i < 3; i++) {
        struct dbr_core *core = f.world.nodes[i].core;
        assert_true(dbr_group_is_in_group(core->group));
        dbr_group_part_route(core);
        assert_true(dbr_peer_id_is_none(&core->group->route.gateway));
    }
    fixture_down(&f);
}

static void simulations_find_a_missing_wake_up(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *core = f.world.nodes[0].core;
    (void)dbr_core_deadline(core);
    core->membership->look_at = f.world.now + 1;
    sim_drain(&f.world, 0);
    assert_non_null(strstr(f.result.why, "nobody woke the part 'membership'"));
    sim_finish(&f.world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_write_wakes_only_the_group),
        cmocka_unit_test(other_requests_let_the_group_sleep),
        cmocka_unit_test(members_of_the_group_look_for_no_gateway),
        cmocka_unit_test(simulations_find_a_missing_wake_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
