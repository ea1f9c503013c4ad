/* Single cases of staging, on the model. staging_sim.c mixes them. */
#include "model.h"
#include "test.h"

struct cluster {
    struct model *m;
    struct model_node *leader;
    struct model_node *a; /* the two other voters */
    struct model_node *b;
};

static struct cluster begin_with(struct model_config config)
{
    struct cluster c = {.m = model_create(&config)};
    model_run(c.m, 4000);
    c.leader = model_leader(c.m);
    assert_non_null(c.leader);
    c.a = &c.m->nodes[c.leader->id % 3];
    c.b = &c.m->nodes[(c.leader->id + 1) % 3];
    assert_true(model_write(c.leader, 0));
    model_run(c.m, 500);
    return c;
}

static struct cluster begin(size_t n_nodes)
{
    return begin_with((struct model_config){
        .seed = 1, .n_nodes = n_nodes, .n_voters = 3, .chunk = 2, .delay_ms = 10});
}

static void end(struct cluster *c)
{
    assert_string_equal(c->m->why, "");
    model_destroy(c->m);
}

/* Returns the time until the outcome. */
static uint64_t stage(struct cluster *c, uint32_t n_pages)
{
    dbr_time from = c->m->now;
    assert_true(model_stage(c->leader, 0, n_pages));
    while (c->leader->lanes[0].outcome == DBR_OFFER_OPEN && c->m->now - from < 60000) {
        model_run(c->m, MODEL_STEP_MS);
        assert_string_equal(c->m->why, "");
    }
    return c->m->now - from;
}

static void assert_equal_and_clean(const struct cluster *c, const struct model_node *node)
{
    assert_int_equal(node->disk.state.dbs[0].hash, c->leader->disk.state.dbs[0].hash);
    assert_int_equal(node->disk.stages[0].staged.id.number, 0);
}

static void all_servers_get_the_pages_once(void **state)
{
    (void)state;
    struct cluster c = begin(4);
    (void)stage(&c, 40);
    model_run(c.m, 500);
    for (size_t i = 0; i < 4; i++) {
        assert_equal_and_clean(&c, &c.m->nodes[i]);
    }
    assert_int_equal(c.m->n_commit_records, 1);
    assert_int_equal(c.m->n_snapshots, 0);
    assert_int_equal(dbr_staging_stats(c.leader->staging)->sent_bytes,
                     3 * 40 * DBR_STAGED_ITEM);
    end(&c);
}

static void a_slow_voter_is_waited_for_as_long_again_and_gets_a_snapshot(void **state)
{
    (void)state;
    struct cluster c = begin(3);
    uint64_t usual_ms = stage(&c, 40);
    model_run(c.m, 500);
    c.b->bulk_ms = 1000;
    assert_in_range(stage(&c, 40), usual_ms * 3 / 2, usual_ms * 5 / 2);
    model_run(c.m, 200);
    assert_int_equal(c.m->n_commit_records, 2);
    c.b->bulk_ms = 0;
    model_run(c.m, 15000);
    assert_equal_and_clean(&c, c.b);
    assert_int_equal(c.m->n_snapshots, 1);
    end(&c);
}

static void nobody_waits_for_a_voter_that_is_down(void **state)
{
    (void)state;
    struct cluster c = begin(3);
    uint64_t usual_ms = stage(&c, 40);
    model_run(c.m, 500);
    model_crash(c.b);
    assert_in_range(stage(&c, 40), 1, usual_ms * 5 / 4);
    assert_int_equal(c.leader->lanes[0].outcome, DBR_OFFER_READY);
    end(&c);
}

static void tell_room(struct model_node *node, uint64_t free_bytes)
{
    const struct dbr_disk_room room = {.free_bytes = free_bytes, .reserve_bytes = 100};
    dbr_consensus_set_room(node->consensus, &room, &(struct dbr_retention_limits){0});
    node->lacks_room = true;
    model_run(node->model, 200);
}

static void a_voter_without_room_refuses_the_change(void **state)
{
    (void)state;
    struct cluster c = begin(3);
    tell_room(c.b, 1000);
    (void)stage(&c, 10);
    assert_int_equal(c.leader->lanes[0].outcome, DBR_OFFER_NO_ROOM);
    model_run(c.m, 500);
    assert_equal_and_clean(&c, c.a);
    assert_equal_and_clean(&c, c.leader);
    end(&c);
}

static void a_standby_or_a_filled_disk_does_not_refuse_it(void **state)
{
    (void)state;
    struct cluster c = begin(4);
    tell_room(c.b, 1);
    tell_room(&c.m->nodes[3], 1000);
    (void)stage(&c, 10);
    assert_int_equal(c.leader->lanes[0].outcome, DBR_OFFER_READY);
    end(&c);
}

static void an_offer_fails_if_a_needed_replica_differs(void **state)
{
    (void)state;
    struct cluster c = begin(3);
    model_crash(c.a);
    c.b->differs = true;
    (void)stage(&c, 10);
    assert_int_equal(c.leader->lanes[0].outcome, DBR_OFFER_FAILED);
    end(&c);
}

/* `b` has missed the base and the change. All restart, but the leader is gone. */
static struct cluster lose_leader_after(uint64_t ms)
{
    struct cluster c = begin(3);
    model_crash(c.b);
    assert_true(model_write(c.leader, 0));
    model_run(c.m, 200);
    (void)stage(&c, 10);
    uint64_t index = c.leader->lanes[0].after;
    for (int i = 0; i < 500 && c.a->disk.last < index; i++) {
        model_run(c.m, MODEL_STEP_MS);
    }
    model_run(c.m, ms);
    model_crash(c.leader);
    model_crash(c.a);
    model_start(c.a);
    model_start(c.b);
    model_run(c.m, 6000);
    c.leader = model_leader(c.m);
    assert_ptr_equal(c.leader, c.a);
    assert_int_equal(c.b->disk.state.dbs[0].index, index);
    assert_equal_and_clean(&c, c.b);
    return c;
}

static void a_new_leader_sends_the_pages_before_its_first_commit(void **state)
{
    (void)state;
    struct cluster c = lose_leader_after(0);
    assert_int_equal(c.m->n_snapshots, 0);
    assert_true(c.m->n_foreign > 0);
    end(&c);
}

static void or_a_snapshot_if_it_has_applied_them(void **state)
{
    (void)state;
    struct cluster c = lose_leader_after(500);
    assert_int_equal(c.m->n_snapshots, 1);
    end(&c);
}

static void a_lost_end_is_asked_for(void **state)
{
    (void)state;
    struct cluster c = begin(3);
    c.a->bulk_ms = c.b->bulk_ms = 50;
    assert_true(model_stage(c.leader, 0, 100));
    model_run(c.m, 200);
    assert_int_not_equal(c.b->disk.stages[0].staged.id.number, 0);
    c.m->is_cut[c.leader->id - 1][c.b->id - 1] = true;
    model_cancel(c.leader, 0);
    model_run(c.m, 50);
    c.m->is_cut[c.leader->id - 1][c.b->id - 1] = false;
    model_run(c.m, 2000);
    assert_equal_and_clean(&c, c.b);
    end(&c);
}

/* Two of three are up. Returns the part of the link that 40 MB have used, in percent. */
static uint64_t use_link(uint32_t delay_ms, uint32_t bytes_per_us, uint64_t raft_ms)
{
    const uint32_t n_pages = 10000;
    struct cluster c = begin_with((struct model_config){.seed = 1,
                                                        .n_nodes = 3,
                                                        .n_voters = 3,
                                                        .delay_ms = delay_ms,
                                                        .bytes_per_us = bytes_per_us});
    model_crash(c.b);
    uint64_t ms = stage(&c, n_pages);
    assert_in_range(c.m->longest_raft_ms, 0, raft_ms);
    end(&c);
    return (uint64_t)n_pages * DBR_STAGED_ITEM / bytes_per_us / 10 / ms;
}

static void the_pages_fill_a_link_and_let_raft_pass(void **state)
{
    (void)state;
    assert_in_range(use_link(1, 125, 60), 80, 100);
    assert_in_range(use_link(1, 3, 100), 90, 100);
    assert_in_range(use_link(50, 12, 200), 75, 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_servers_get_the_pages_once),
        cmocka_unit_test(a_slow_voter_is_waited_for_as_long_again_and_gets_a_snapshot),
        cmocka_unit_test(nobody_waits_for_a_voter_that_is_down),
        cmocka_unit_test(a_voter_without_room_refuses_the_change),
        cmocka_unit_test(a_standby_or_a_filled_disk_does_not_refuse_it),
        cmocka_unit_test(an_offer_fails_if_a_needed_replica_differs),
        cmocka_unit_test(a_new_leader_sends_the_pages_before_its_first_commit),
        cmocka_unit_test(or_a_snapshot_if_it_has_applied_them),
        cmocka_unit_test(a_lost_end_is_asked_for),
        cmocka_unit_test(the_pages_fill_a_link_and_let_raft_pass)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
