/* The machine of a member goes back to an older image, while the leader stays. */
#include "groups.h"

static struct fixture f;
static int64_t n_rows;

static struct dbr_consensus_status status_at(int node)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(groups_at(&f, node, 0), &status);
    return status;
}

static void begin(int members)
{
    fixture_up(&f, members);
    assert_int_equal(groups_leader(&f, 0), 0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_EXEC, "CREATE TABLE u(x)"), 0);
    groups_pass(&f, 500);
    n_rows = 0;
}

static void insert(int n)
{
    for (int i = 0; i < n; i++) {
        assert_int_equal(
            fixture_status(&f, 0, DBR_REQUEST_EXEC, "INSERT INTO u VALUES(1)"), 0);
    }
    n_rows += n;
    groups_pass(&f, 500);
}

static struct sim_disk *image_of(int node)
{
    return sim_disk_clone(f.world.nodes[node].disk, 1);
}

static void go_back(int node, struct sim_disk *image)
{
    sim_crash_node(&f.world, node, false);
    sim_disk_destroy(f.world.nodes[node].disk);
    f.world.nodes[node].disk = image;
}

static bool health_tells_the_loss(int node)
{
    struct sim_op *op = fixture_ask(&f, node, DBR_REQUEST_HEALTH, "", 1000);
    const debros_health *health = op->request.health;
    bool tells = false;
    for (size_t i = 0; i < health->n_checks; i++) {
        tells |= strcmp(health->checks[i].name, "copies") == 0 &&
                 health->checks[i].state == DEBROS_DEGRADED;
    }
    sim_op_free(op);
    return tells;
}

static void expect_catch_up(int node)
{
    sim_start_node(&f.world, node);
    for (int i = 0; i < 5000 && status_at(node).lost_index == 0; i++) {
        groups_pass(&f, 1);
    }
    assert_true(health_tells_the_loss(node));
    groups_pass(&f, 8000);
    assert_false(health_tells_the_loss(node));
    assert_int_equal(status_at(node).commit_index, status_at(0).commit_index);
    assert_int_equal(groups_leader(&f, 0), 0);
    uint64_t term = status_at(0).term;
    insert(1);
    groups_pass(&f, 10000);
    assert_int_equal(fixture_number(&f, node, "SELECT count(*) FROM u"), n_rows);
    assert_int_equal(status_at(0).term, term);
}

static void a_voter_catches_up_in_each_group(void **state)
{
    (void)state;
    begin(3);
    groups_up(&f, 1);
    struct sim_disk *image = image_of(2);
    assert_true(groups_write(&f, 1, "INSERT INTO t VALUES(1)"));
    insert(3);
    go_back(2, image);
    expect_catch_up(2);
    assert_int_equal(groups_rows(&f, 2, 1), 1);
    fixture_down(&f);
}

static void a_voter_catches_up_while_the_third_is_down(void **state)
{
    (void)state;
    begin(3);
    struct sim_disk *image = image_of(2);
    sim_crash_node(&f.world, 1, false);
    insert(3);
    go_back(2, image);
    expect_catch_up(2);
    fixture_down(&f);
}

static int standby(void)
{
    const struct dbr_consensus_status status = status_at(0);
    int found = 0;
    for (int i = 1; i < f.client; i++) {
        if (dbr_group_find(&status, status_at(i).id)->role == DBR_SERVER_STANDBY) {
            found = i;
        }
    }
    assert_int_not_equal(found, 0);
    return found;
}

static void a_standby_catches_up(void **state)
{
    (void)state;
    begin(4);
    int node = standby();
    struct sim_disk *image = image_of(node);
    insert(3);
    go_back(node, image);
    expect_catch_up(node);
    fixture_down(&f);
}

static void an_image_behind_the_log_gets_a_snapshot(void **state)
{
    (void)state;
    begin(3);
    struct sim_disk *image = image_of(2);
    uint64_t next = status_at(2).last_index + 1;
    for (int i = 0; i < 50 && status_at(0).first_index <= next; i++) {
        insert(20);
    }
    assert_true(status_at(0).first_index > next);
    go_back(2, image);
    insert(2);
    expect_catch_up(2);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_voter_catches_up_in_each_group),
        cmocka_unit_test(a_voter_catches_up_while_the_third_is_down),
        cmocka_unit_test(a_standby_catches_up),
        cmocka_unit_test(an_image_behind_the_log_gets_a_snapshot),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
