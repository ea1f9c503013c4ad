#include "cluster/drops.h"
#include "frame/frame.h"
#include "sim/tenant.h"

#define DAY_MS INT64_C(86400000)

static struct fixture f;

static void begin(int members)
{
    fixture_up(&f, members);
    tenant_wait(&f, 2000);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"), 0);
}

static void set_clock(int node, int64_t ms)
{
    f.world.nodes[node].clock_ms = ms;
    dbr_core_wall(f.world.nodes[node].core, sim_wall(&f.world, node));
}

static bool is_kept(void)
{
    tenant_wait(&f, 22000);
    return dbr_access_namespace(f.world.nodes[0].core->access, dbr_bytes_str("shop"));
}

static void grant_for(const struct dbr_peer_id *key, uint32_t ttl_s)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_GRANT_FOR, "default");
    op->request.subject = dbr_peer_id_text(key, id);
    op->request.rights = DBR_RIGHT_READ;
    op->request.ttl_s = ttl_s;
    assert_int_equal(tenant_run(&f, op), 0);
}

static void a_clock_that_is_ahead_deletes_nothing(void **state)
{
    struct dbr_peer_id key;
    (void)state;
    dbr_peer_id_from_key(&key, (const uint8_t[DBR_PUBLIC_KEY_SIZE]){1});
    for (int members = 1; members <= 3; members++) {
        begin(members);
        int leader = fixture_leader(&f);
        tenant_wait(&f, members == 1 ? 100000 : 0); /* it was steady before the jump */
        grant_for(&key, 90);
        assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_KEEP), 0);
        set_clock(leader, 30 * DAY_MS);
        assert_true(is_kept());
        sim_crash_node(&f.world, leader, false);
        sim_start_node(&f.world, leader);
        assert_true(is_kept());
        assert_int_equal(tenant_drop(&f, leader, "shop", DBR_DROP_ERASE_IF_DUE),
                         DEBROS_ENOTFOUND);
        assert_non_null(dbr_access_key(f.world.nodes[0].core->access, &key));
        set_clock(leader, 0);
        tenant_wait(&f, members == 1 ? 200000 : 50000);
        assert_null(dbr_access_key(f.world.nodes[0].core->access, &key));
        fixture_down(&f);
    }
}

static void append(void)
{
    const char *sql = "INSERT INTO debros_stream_s(topic, payload) VALUES('t', 'p')";
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, sql), 0);
}

static int64_t count_messages(void)
{
    return fixture_number(&f, f.client, "SELECT count(*) FROM debros_stream_s");
}

static void one_wrong_clock_deletes_no_message(void **state)
{
    (void)state;
    struct dbr_rng rng;
    dbr_rng_seed(&rng, 1);
    begin(3);
    int leader = fixture_leader(&f);
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_EXEC, "default");
    op->params[0] = dbr_sql_text("s");
    op->params[1] = dbr_sql_integer(DAY_MS);
    op->params[2] = dbr_sql_integer(0);
    op->statements[0] =
        (debros_statement){DBR_COMMAND(DBR_CMD_STREAM_CREATE), op->params, 3};
    assert_int_equal(tenant_run(&f, op), 0);
    for (int n = 1; n <= 40; n++) {
        if (n == 20) {
            sim_close_node(&f.world, (leader + 1) % 3);
        } else if (n == 30) {
            sim_start_node(&f.world, (leader + 1) % 3);
        }
        set_clock(leader, ((int64_t)dbr_rng_below(&rng, 3) - 1) * 8 * DAY_MS);
        tenant_wait(&f, n % 2 * 1500);
        append();
        assert_int_equal(count_messages(), n);
    }
    for (int node = 0; node < 3; node++) { /* as after the sleep of a laptop */
        set_clock(node, 2 * DAY_MS);
    }
    tenant_wait(&f, 300);
    append();
    assert_true(count_messages() <= 40);
    fixture_down(&f);
}

static void a_grant_lasts_its_time_under_a_wrong_clock(void **state)
{
    (void)state;
    for (int days = -1; days <= 1; days += 2) {
        begin(3);
        tenant_become(&f, "shop", "reader");
        set_clock(fixture_leader(&f), days * DAY_MS);
        grant_for(&f.world.nodes[f.client].id, 10);
        assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_QUERY, "SELECT 1"), 0);
        tenant_wait(&f, 12000);
        assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_QUERY, "SELECT 1"),
                         DEBROS_EACCES);
        fixture_down(&f);
    }
}

static void a_wrong_stamp_neither_shortens_nor_lengthens_the_week(void **state)
{
    (void)state;
    for (int days = -30; days <= 30; days += 60) {
        begin(3);
        int leader = fixture_leader(&f);
        set_clock(leader, days * DAY_MS);
        assert_int_equal(tenant_drop(&f, leader, "shop", DBR_DROP_KEEP), 0);
        for (int day = 6; day <= 7; day++) {
            set_clock((leader + 1) % 3, day * DAY_MS);
            set_clock((leader + 2) % 3, day * DAY_MS);
            assert_int_equal(is_kept(), day < 7);
        }
        fixture_down(&f);
    }
}

static void a_lone_member_erases_after_a_week_of_its_monotonic_clock(void **state)
{
    (void)state;
    begin(1);
    set_clock(0, -30 * DAY_MS);
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_KEEP), 0);
    set_clock(0, 0);
    assert_true(is_kept());
    for (int hour = 0; hour < 7 * 24; hour++) {
        f.world.now += DAY_MS / 24;
        tenant_wait(&f, 200);
    }
    assert_false(is_kept());
    fixture_down(&f);
}

/* All simulated nodes have one monotonic clock. Only the leader's wall clock follows. */
static void a_jump_of_the_monotonic_clock_deletes_nothing(void **state)
{
    struct dbr_peer_id key;
    (void)state;
    dbr_peer_id_from_key(&key, (const uint8_t[DBR_PUBLIC_KEY_SIZE]){1});
    for (int members = 1; members <= 3; members += 2) {
        begin(members);
        int leader = fixture_leader(&f);
        grant_for(&key, 9000);
        assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_KEEP), 0);
        assert_true(is_kept());
        f.world.now += 30 * DAY_MS;
        for (int node = 0; node < members; node++) {
            set_clock(node, node == leader ? 0 : -30 * DAY_MS);
        }
        assert_true(is_kept());
        assert_non_null(dbr_access_key(f.world.nodes[0].core->access, &key));
        fixture_down(&f);
    }
}

/* Whether the health of `node` names the clock of the member "late". */
static bool tells(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 1000);
    const debros_health *health = op->request.health;
    bool is_told = false;
    for (size_t i = 0; i < health->n_checks; i++) {
        if (strcmp(health->checks[i].name, "clocks") == 0) {
            assert_non_null(strstr(health->checks[i].reason, "the clock of late ("));
            assert_non_null(strstr(health->checks[i].reason, "by up to 60 s"));
            is_told = health->state == DEBROS_DEGRADED;
        }
    }
    sim_op_free(op);
    return is_told;
}

static void each_member_tells_whose_clock_differs(void **state)
{
    (void)state;
    begin(3);
    f.world.nodes[2].member_name = "late";
    sim_crash_node(&f.world, 2, false);
    sim_start_node(&f.world, 2);
    tenant_wait(&f, 8000);
    set_clock(2, -60000);
    tenant_wait(&f, 3000);
    assert_true(tells(0) && tells(1) && tells(2));
    set_clock(2, -4000);
    tenant_wait(&f, 3000);
    assert_false(tells(0) || tells(1) || tells(2));
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_clock_that_is_ahead_deletes_nothing),
        cmocka_unit_test(one_wrong_clock_deletes_no_message),
        cmocka_unit_test(a_grant_lasts_its_time_under_a_wrong_clock),
        cmocka_unit_test(a_wrong_stamp_neither_shortens_nor_lengthens_the_week),
        cmocka_unit_test(a_lone_member_erases_after_a_week_of_its_monotonic_clock),
        cmocka_unit_test(a_jump_of_the_monotonic_clock_deletes_nothing),
        cmocka_unit_test(each_member_tells_whose_clock_differs)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
