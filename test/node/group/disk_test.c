/* Disks that something else fills, in a cluster of three. */
#include "groups.h"

#include "frame/request.h"
#include "group/internal.h"
#include "sql/write/room.h"
#include "store/internal.h"

#define MIB ((uint64_t)1 << 20)
#define LARGE                                                                            \
    "INSERT INTO big WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "    \
    "LIMIT 1000) SELECT randomblob(1000) FROM n"

static struct fixture f;
static int leader;

/* Members measure their disks each second. */
static void leave_free(int node, uint64_t bytes)
{
    struct sim_disk *disk = f.world.nodes[node].disk;
    sim_disk_set_size(disk, sim_disk_used(disk) + bytes);
    sim_step_until(&f.world, f.world.now + 3000);
}

static void begin(void)
{
    fixture_up(&f, 3);
    leader = fixture_leader(&f);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_EXEC, "CREATE TABLE big(b)"), 0);
}

static void a_refusal_names_the_member_and_changes_nothing(void **state)
{
    (void)state;
    char name[DBR_PEER_ID_TEXT_SIZE];
    begin();
    int small = (leader + 1) % 3;
    leave_free(small, 2 * MIB);
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_EXEC, LARGE, 10000);
    assert_int_equal(op->request.status, DEBROS_ENOSPC);
    assert_int_equal(op->request.reason, DEBROS_REASON_DISK_FULL);
    assert_non_null(
        strstr(op->request.detail, dbr_peer_id_text(&f.world.nodes[small].id, name)));
    sim_op_free(op);
    assert_int_equal(fixture_number(&f, small, "SELECT count(*) FROM big"), 0);
    leave_free(small, 20 * MIB);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, LARGE), 0);
    assert_int_equal(fixture_number(&f, small, "SELECT count(*) FROM big"), 1000);
    fixture_down(&f);
}

/* The other groups may need their parts at the same moment. */
static void a_write_gets_only_the_share_of_its_group(void **state)
{
    (void)state;
    begin();
    int small = (leader + 1) % 3;
    for (uint32_t id = 1; id <= 5; id++) {
        assert_int_equal(groups_create(&f, small, id, id, false), 0);
    }
    groups_pass(&f, 200);
    leave_free(small, 20 * MIB);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, LARGE),
                     DEBROS_ENOSPC);
    for (uint64_t number = 1; number <= 5; number++) {
        dbr_replicas_stop(f.world.nodes[small].core, number, f.world.now);
    }
    sim_drain(&f.world, small);
    groups_pass(&f, 3000);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, LARGE), 0);
    fixture_down(&f);
}

/* Six replicas, so an equal part would be 100 MiB. */
static void one_group_can_use_most_of_a_large_disk(void **state)
{
    (void)state;
    begin();
    int other = (leader + 1) % 3;
    for (uint32_t id = 1; id <= 5; id++) {
        assert_int_equal(groups_create(&f, other, id, id, false), 0);
    }
    groups_pass(&f, 200);
    leave_free(other, 600 * MIB);
    struct dbr_disk_room room = dbr_consensus_room_of(
        groups_at(&f, leader, 0)->consensus, dbr_group_server(groups_at(&f, other, 0)));
    uint64_t reserve = groups_at(&f, other, 0)->disk.measured.reserve;
    assert_in_range(room.free_bytes - room.reserve_bytes - room.owed_bytes, 300 * MIB,
                    600 * MIB - reserve - 5 * DBR_ROOM_SMALL_MAX);
    fixture_down(&f);
}

static void a_leader_with_a_full_disk_hands_over(void **state)
{
    (void)state;
    begin();
    leave_free(leader, 1000);
    assert_int_not_equal(fixture_leader(&f), leader);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, LARGE), 0);
    leave_free(leader, 20 * MIB);
    sim_step_until(&f.world, f.world.now + 10000);
    assert_int_equal(fixture_number(&f, leader, "SELECT count(*) FROM big"), 1000);
    fixture_down(&f);
}

static uint64_t term_of(uint32_t id)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(groups_at(&f, leader, id), &status);
    return status.term;
}

/* Leaves so many eighths of the reserve. With one of them, the disk counts as filled. */
static void leave_eighths(int node, uint64_t eighths)
{
    const struct dbr_group *group = groups_at(&f, node, 0);
    struct sim_disk *disk = f.world.nodes[node].disk;
    f.world.nodes[node].store->config.disk_reserve = 8 * MIB;
    if (groups_at(&f, node, 1) != NULL) {
        sim_replica_store(&f.world, node, 1)->config.disk_reserve = 8 * MIB;
    }
    sim_disk_set_size(disk,
                      sim_disk_used(disk) + group->config.commons->owed + eighths * MIB);
}

static void a_leader_with_a_nearly_full_disk_hands_over_each_group(void **state)
{
    (void)state;
    struct dbr_group_assignment assignments[3];
    begin();
    groups_up(&f, 1);
    assert_int_equal(groups_leader(&f, 1), leader);
    leave_eighths(leader, 1);
    groups_pass(&f, 6000);
    assert_false(groups_at(&f, leader, 0)->disk.measured.is_full);
    assert_int_not_equal(groups_leader(&f, 0), leader);
    assert_int_not_equal(groups_leader(&f, 1), leader);
    /* It stays so, although this replica should lead. */
    uint64_t terms = term_of(0) + term_of(1);
    for (int i = 0; i < 3; i++) {
        assignments[i] = (struct dbr_group_assignment){.number = 10 + (uint64_t)i,
                                                       .peer = f.world.nodes[i].id,
                                                       .should_lead = i == leader};
    }
    int next = groups_leader(&f, 1);
    for (int i = 0; i < 40; i++) {
        dbr_group_fill_assignments(groups_at(&f, next, 1), assignments, 3, f.world.now);
        sim_drain(&f.world, next);
        groups_pass(&f, 500);
    }
    assert_int_equal(term_of(0) + term_of(1), terms);
    assert_true(groups_write(&f, 1, "INSERT INTO t VALUES(zeroblob(9000))"));
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, LARGE), 0);
    groups_pass(&f, 500);
    assert_int_equal(groups_rows(&f, next, 1), 1);
    fixture_down(&f);
}

static void a_leader_stays_if_another_one_could_not_write_either(void **state)
{
    (void)state;
    /* The leader comes first. 0: the member is down. */
    static const uint64_t cases[][3] = {{1, 1, 1}, {1, 1, 60}, {3, 60, 60}, {1, 60, 0}};
    for (size_t k = 0; k < DBR_COUNT(cases); k++) {
        begin();
        uint64_t term = term_of(0);
        for (int i = 0; i < 3; i++) {
            if (cases[k][i] == 0) {
                sim_crash_node(&f.world, (leader + i) % 3, false);
            } else {
                leave_eighths((leader + i) % 3, cases[k][i]);
            }
        }
        groups_pass(&f, 15000);
        assert_int_equal(term_of(0), term);
        assert_int_equal(fixture_status(&f, leader, DBR_REQUEST_EXEC,
                                        "INSERT INTO big VALUES(zeroblob(9000))"),
                         DEBROS_ENOSPC);
        fixture_down(&f);
    }
}

/* The first one may give the leadership back, for example because its disk is slow. */
static void a_second_handover_goes_to_another_voter(void **state)
{
    (void)state;
    begin();
    leave_eighths(leader, 1);
    groups_pass(&f, 6000);
    int first = groups_leader(&f, 0);
    uint64_t server = groups_at(&f, leader, 0)->server;
    assert_int_equal(dbr_group_transfer(groups_at(&f, first, 0), server, f.world.now), 0);
    sim_drain(&f.world, first);
    groups_pass(&f, 6000);
    assert_int_equal(groups_leader(&f, 0), 3 - leader - first);
    fixture_down(&f);
}

static void the_survey_shows_each_disk_that_stops_writes(void **state)
{
    (void)state;
    static const uint64_t eighths[] = {3, 7, 12};
    for (size_t k = 0; k < 3 * DBR_COUNT(eighths); k++) {
        begin();
        int small = (int)(k % 3);
        for (uint32_t id = 1; id <= 2 * (k % 3); id++) {
            assert_int_equal(groups_create(&f, small, id, id, false), 0);
            groups_pass(&f, 200);
            sim_replica_store(&f.world, small, id)->config.log_bytes = 4 * MIB;
        }
        groups_pass(&f, 3000);
        leave_eighths(small, eighths[k / 3]);
        groups_pass(&f, 3000);
        int status = fixture_status(&f, leader, DBR_REQUEST_EXEC,
                                    "INSERT INTO big VALUES(zeroblob(9000))");
        assert_int_equal(status, eighths[k / 3] < 8 ? DEBROS_ENOSPC : 0);
        struct sim_op *op = fixture_ask(&f, leader, DBR_REQUEST_SURVEY, NULL, 10000);
        assert_int_equal(op->request.status, 0);
        const debros_survey_group *group = op->request.census->groups;
        int n_full = 0;
        for (size_t i = 0; i < group->n_replicas; i++) {
            n_full += group->replicas[i].is_full;
        }
        assert_int_equal(n_full, status != 0);
        sim_op_free(op);
        fixture_down(&f);
    }
}

static void the_reserve_is_for_deletions(void **state)
{
    (void)state;
    begin();
    for (int i = 0; i < 4; i++) {
        assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, LARGE), 0);
    }
    sim_step_until(&f.world, f.world.now + 5000);
    for (int i = 0; i < 3; i++) {
        leave_free(i, MIB / 2);
    }
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC,
                                    "INSERT INTO big VALUES(zeroblob(9000))"),
                     DEBROS_ENOSPC);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC,
                                    "DELETE FROM big WHERE rowid < 50"),
                     0);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, "DELETE FROM big"),
                     0);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, "VACUUM"), 0);
    sim_step_until(&f.world, f.world.now + 5000);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_EXEC, LARGE), 0);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_refusal_names_the_member_and_changes_nothing),
        cmocka_unit_test(a_write_gets_only_the_share_of_its_group),
        cmocka_unit_test(one_group_can_use_most_of_a_large_disk),
        cmocka_unit_test(a_leader_with_a_full_disk_hands_over),
        cmocka_unit_test(a_leader_with_a_nearly_full_disk_hands_over_each_group),
        cmocka_unit_test(a_leader_stays_if_another_one_could_not_write_either),
        cmocka_unit_test(a_second_handover_goes_to_another_voter),
        cmocka_unit_test(the_survey_shows_each_disk_that_stops_writes),
        cmocka_unit_test(the_reserve_is_for_deletions),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
