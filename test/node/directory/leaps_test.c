/* Versions and watches when a namespace gets another log. */
#include "shop.h"

#include "command/change.h"
#include "core/request_kinds.h"
#include "frame/operations.h"
#include "sample.h"
#include "sessions/watch.h"
#include "sim/disaster.h"
#include "sim/groups_cluster.h"
#include "store/write/attempt.h"

static struct sim_world *const w = &f.world;
static int n_puts;
static int n_lists;

static void on_event(void *data, int node, const debros_event *event)
{
    (void)data;
    (void)node;
    n_puts += event->type == DEBROS_EVENT_PUT;
    n_lists += event->type == DEBROS_EVENT_LIST_AGAIN;
}

static struct sim_op *watch_op(int node, const char *ns, const debros_watch *wish)
{
    struct sim_op *op = sim_ns_op(w, node, DBR_REQUEST_WATCH, ns);
    op->params[0] = dbr_sql_blob("a", 1);
    op->statements[0] = (debros_statement){DBR_COMMAND(DBR_CMD_KV_GET), op->params, 1};
    op->request.watch = wish;
    op->request.feed = 1;
    w->event = on_event;
    n_puts = n_lists = 0;
    return op;
}

static void watch_after(int node, const char *ns, uint64_t index)
{
    uint8_t version[DBR_MOMENT_SIZE];
    const debros_watch all = {.after =
                                  dbr_moment_write(dbr_moment_after(index), version)};
    sim_op_must(w, watch_op(node, ns, &all));
    groups_pass(&f, 200);
}

/* Returns the index of the last one. */
static uint64_t put(int node, const char *ns, int times)
{
    uint64_t index = 0;
    for (int i = 0; i < times; i++) {
        struct sim_op *op = sim_ns_op(w, node, DBR_REQUEST_EXEC, ns);
        op->params[0] = op->params[1] = dbr_sql_blob("a", 1);
        op->statements[0] =
            (debros_statement){DBR_COMMAND(DBR_CMD_KV_PUT), op->params, 2};
        assert_int_equal(sim_test_run(w, op, 20000), 0);
        index = op->request.sql->index;
        sim_op_free(op);
    }
    return index;
}

static void assert_watch_goes_on(int node, const char *ns, int lists)
{
    assert_int_equal(n_lists, lists);
    n_puts = 0;
    (void)put(node, ns, 1);
    groups_pass(&f, 1000);
    assert_int_equal(n_puts, 1);
    assert_int_equal(n_lists, lists);
}

/* Returns an index that only the lost members had. */
static uint64_t recover_from_an_old_folder(void)
{
    sim_turn_off(w, 0);
    uint64_t lost = put(1, "default", 30);
    sim_turn_off(w, 1);
    sim_turn_off(w, 2);
    assert_int_equal(sim_recover(w, 0, 0, true), 0);
    sim_turn_on(w, 0);
    groups_pass(&f, 1000);
    return lost;
}

static void a_recovered_group_0_and_later_groups_begin_above_the_lost_log(void **state)
{
    (void)state;
    uint64_t lost = recover_from_an_old_folder();
    uint64_t first = put(0, "default", 1);
    assert_true(first > lost);
    w->nodes[0].clock_ms = -3600000;
    assert_int_equal(create_in(0, "later", DEBROS_NEW_GROUP), 0);
    assert_true(put(0, "later", 1) > first);
}

static void a_new_replica_knows_no_position_before_the_leap(void **state)
{
    (void)state;
    uint64_t lost = recover_from_an_old_folder();
    sim_rejoin(w, 1, 0);
    groups_pass(&f, 8000);
    (void)put(0, "default", 40);
    watch_after(1, "default", lost);
    assert_watch_goes_on(0, "default", 1);
}

/* These two return the index of a write afterwards. */
static uint64_t move_shop(void)
{
    struct sim_op *move = sim_ns_op(w, 0, DBR_REQUEST_NS_MOVE, "");
    move->request.subject = "shop";
    sim_op_must(w, move);
    groups_pass(&f, 8000);
    return put(0, "shop", 1);
}

static uint64_t recover_only_group_0(void)
{
    for (int i = 0; i < 3; i++) {
        sim_turn_off(w, i);
    }
    assert_int_equal(sim_recover(w, 0, 0, false), 0);
    sim_turn_on(w, 0);
    sim_rejoin(w, 1, 0);
    sim_rejoin(w, 2, 0);
    groups_pass(&f, 8000);
    return put(0, "default", 1);
}

static void a_move_after_a_recovery_leaps_from_a_group_that_has_survived(void **state)
{
    (void)state;
    uint64_t home = recover_only_group_0();
    assert_true(put(0, "shop", 1) < home);
    assert_true(move_shop() > home);
}

static void a_move_leaps_once_for_each_recovery_and_forgets_no_request(void **state)
{
    (void)state;
    uint64_t first = put(0, "shop", 1);
    for (int i = 0; i < 2; i++) {
        uint64_t home = recover_only_group_0();
        uint64_t leapt = move_shop();
        assert_true(leapt > home);
        assert_in_range(move_shop(), leapt, leapt + 100);
        const struct dbr_directory *all = directory_at(0);
        uint32_t group = all->groups[all->n_groups - 1].id;
        const struct dbr_apply a = {.store = sim_replica_store(w, 0, group)};
        const struct dbr_apply_item next = {.index = leapt + 100};
        assert_true(dbr_attempt_oldest(&a, &next) <= first);
    }
}

static void a_watch_that_begins_ahead_of_the_log_lists_again(void **state)
{
    (void)state;
    watch_after(f.client, "shop", put(0, "shop", 1) + 1000);
    assert_watch_goes_on(0, "shop", 1);
}

static void a_replica_that_is_behind_is_no_reason_to_list_again(void **state)
{
    (void)state;
    int leader = groups_leader(&f, 1);
    int slow = (leader + 1) % 3;
    w->nodes[slow].hanging_group = 1;
    w->nodes[slow].group_hangs_until = w->now + 35000;
    watch_after(slow, "shop", put(leader, "shop", 5));
    groups_pass(&f, 40000);
    assert_watch_goes_on(leader, "shop", 0);
}

/* The leader must confirm the new log, however long that takes. */
static void a_watch_on_a_slow_line_follows_a_move(void **state)
{
    (void)state;
    watch_after(f.client, "shop", put(0, "shop", 1));
    groups_pass(&f, 3000);
    for (struct sim_link *link = w->links; link != NULL; link = link->next) {
        if (link->node[0] == f.client || link->node[1] == f.client) {
            link->delay_ms = 550;
        }
    }
    (void)move_shop();
    groups_pass(&f, 10000);
    assert_int_equal(n_lists, 1);
}

static void create_cart(uint64_t group, uint32_t partitions)
{
    struct sim_op *op = create_op(0, "cart", group);
    op->request.partitions = partitions;
    assert_int_equal(tenant_run(&f, op), 0);
}

/* The client is cut off meanwhile. `last` is an index of the old log. */
static void replace_cart(uint64_t last, bool is_longer, uint32_t partitions)
{
    w->group[f.client] = 1;
    groups_pass(&f, 3000);
    assert_int_equal(tenant_drop(&f, 0, "cart", DBR_DROP_ERASE), 0);
    groups_pass(&f, 2000);
    create_cart(1, partitions);
    assert_int_equal(put(0, "cart", is_longer ? (int)last + 20 : 1) > last, is_longer);
    w->group[f.client] = 0;
    groups_pass(&f, 20000);
    assert_watch_goes_on(0, "cart", 1);
}

static void replace_watched(bool is_longer, bool has_answer)
{
    create_cart(0, 0);
    uint64_t last = put(0, "cart", 30);
    watch_after(f.client, "cart", last);
    if (has_answer) {
        assert_watch_goes_on(0, "cart", 0);
    }
    replace_cart(last, is_longer, 0);
}

static void a_watch_whose_namespace_returns_in_a_shorter_log_lists_again(void **state)
{
    (void)state;
    replace_watched(false, true);
}

static void also_in_a_longer_log(void **state)
{
    (void)state;
    replace_watched(true, true);
}

static void also_before_its_first_answer(void **state)
{
    (void)state;
    replace_watched(true, false);
}

static void also_over_all_partitions(void **state)
{
    static const debros_watch all = {0};
    fixture_up(&f, 3);
    groups_pass(&f, 2000);
    create_cart(0, 2);
    assert_int_equal(create_in(0, "shop", DEBROS_NEW_GROUP), 0);
    assert_int_equal(sim_group_of(w, "cart~00") + sim_group_of(w, "cart~01"), 0);
    uint64_t last = put(0, "cart", 30);
    sim_op_must(w, watch_op(f.client, "cart", &all));
    replace_cart(last, true, 2);
    shop_down(state);
}

/* Such a member does not name the log, so only a shorter one shows. */
static void also_before_that_if_an_old_member_has_begun_it(void **state)
{
    (void)state;
    static const debros_watch all = {0};
    struct dbr_core *core = w->nodes[f.client].core;
    create_cart(0, 0);
    const struct dbr_sql_reply reply = {.index = put(0, "cart", 30)};
    struct sim_op *request = watch_op(f.client, "cart", &all);
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_REQUEST, DBR_TIME_NEVER);
    op->request = &request->request;
    op->caller.peer = core->self;
    op->row = dbr_request_kind(DBR_REQUEST_WATCH);
    dbr_list_push_back(&w->nodes[f.client].ops, &request->link);
    dbr_watch_begin(core, op, "cart", &reply, w->now);
    sim_drain(w, f.client);
    assert_true(request->done);
    sim_op_free(request);
    replace_cart(reply.index, false, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        SHOP_TEST(a_recovered_group_0_and_later_groups_begin_above_the_lost_log),
        SHOP_TEST(a_new_replica_knows_no_position_before_the_leap),
        SHOP_TEST(a_move_after_a_recovery_leaps_from_a_group_that_has_survived),
        TEST_SOAK(SHOP_TEST(a_move_leaps_once_for_each_recovery_and_forgets_no_request)),
        SHOP_TEST(a_watch_that_begins_ahead_of_the_log_lists_again),
        SHOP_TEST(a_replica_that_is_behind_is_no_reason_to_list_again),
        SHOP_TEST(a_watch_on_a_slow_line_follows_a_move),
        SHOP_TEST(a_watch_whose_namespace_returns_in_a_shorter_log_lists_again),
        SHOP_TEST(also_in_a_longer_log),
        SHOP_TEST(also_before_its_first_answer),
        cmocka_unit_test(also_over_all_partitions),
        SHOP_TEST(also_before_that_if_an_old_member_has_begun_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
