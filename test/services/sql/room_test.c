#include "sql/write/room.h"

#include "test.h"

#define MIB     ((uint64_t)1 << 20)
#define RESERVE (32 * MIB)

static struct dbr_room_debts debts;
static struct dbr_room room;
static struct dbr_room_refusal refusal;

/* Three voters, each with 100 MiB beside its reserve. */
static int begin(void **state)
{
    static const char *const names[] = {"first", "second", "third"};
    (void)state;
    debts = (struct dbr_room_debts){.known_from = 10};
    room = (struct dbr_room){.n = 3, .n_voters = 3, .debts = &debts};
    for (size_t i = 0; i < room.n; i++) {
        room.voters[i] = (struct dbr_room_voter){
            names[i],
            {.free_bytes = RESERVE + 100 * MIB, .reserve_bytes = RESERVE, .index = 10}};
    }
    return 0;
}

static bool fits(enum dbr_room_rank rank, uint64_t mib)
{
    return dbr_room_fits(&refusal, &room, rank, mib * MIB);
}

static enum dbr_room_rank rank_of(const char *ns, const char *sql, uint64_t bytes,
                                  uint64_t growth)
{
    const debros_statement statement = {.sql = sql};
    const struct dbr_sql_transaction transaction = {
        .ns = ns, .statements = &statement, .n_statements = 1};
    return dbr_room_rank_of(&transaction, &(struct dbr_room_need){bytes, growth});
}

static void what_makes_room_ranks_first(void **state)
{
    (void)state;
    assert_int_equal(rank_of("a", "DROP TABLE t", 50000, 0), DBR_ROOM_VITAL);
    assert_int_equal(rank_of("_system", "INSERT INTO t", 50000, 4096), DBR_ROOM_VITAL);
    assert_int_equal(rank_of("a", "DELETE FROM t", 50000, 4096), DBR_ROOM_SMALL);
    assert_int_equal(rank_of("a", "DELETE FROM t", 33 * MIB, 0), DBR_ROOM_SMALL);
    assert_int_equal(rank_of("a", "DELETE FROM t", 50 * MIB, 0), DBR_ROOM_SPARING);
    /* A trigger has made the file grow. */
    assert_int_equal(rank_of("a", "DELETE FROM t", 3 * MIB, MIB), DBR_ROOM_SPARING);
    assert_int_equal(rank_of("a", "UPDATE t SET a = 1", 50000, 0), DBR_ROOM_SPARING);
    assert_int_equal(rank_of("a", "INSERT INTO t", 50000, 4096), DBR_ROOM_ORDINARY);
}

static void the_smallest_disk_decides_and_is_named(void **state)
{
    (void)state;
    room.voters[2].disk.free_bytes = RESERVE + 12 * MIB;
    room.voters[2].disk.owed_bytes = 2 * MIB;
    assert_true(fits(DBR_ROOM_ORDINARY, 9));
    assert_false(fits(DBR_ROOM_ORDINARY, 11));
    assert_int_equal(refusal.outlook, DBR_ROOM_LACKS);
    assert_string_equal(
        refusal.why, "the disk of the member third has no room, so nothing has "
                     "changed: the write needs 11534336 bytes; 46137344 bytes are free, "
                     "and 35651584 must stay free: delete data, or make room on this "
                     "disk");
    assert_true(fits(DBR_ROOM_SPARING, 25));
    assert_false(fits(DBR_ROOM_SPARING, 27));
    assert_true(fits(DBR_ROOM_SMALL, 39));
    assert_false(fits(DBR_ROOM_SMALL, 40));
}

static void entries_on_their_way_count(void **state)
{
    (void)state;
    dbr_room_add_debt(&debts, 11, &(struct dbr_room_need){60 * MIB, 20 * MIB});
    assert_true(fits(DBR_ROOM_ORDINARY, 39));
    assert_false(fits(DBR_ROOM_ORDINARY, 41));
    assert_int_equal(refusal.outlook, DBR_ROOM_NOT_KNOWN);
    assert_false(fits(DBR_ROOM_ORDINARY, 101));
    assert_int_equal(refusal.outlook, DBR_ROOM_LACKS);
    for (size_t i = 0; i < room.n; i++) {
        room.voters[i].disk.index = 11;
    }
    assert_true(fits(DBR_ROOM_ORDINARY, 99));
}

static void of_many_old_entries_only_the_growth_adds_up(void **state)
{
    (void)state;
    for (uint64_t i = 0; i < 1000; i++) {
        dbr_room_add_debt(&debts, 11 + i, &(struct dbr_room_need){2 * MIB, MIB / 32});
    }
    assert_int_equal(debts.n, DBR_ROOM_DEBTS);
    assert_true(fits(DBR_ROOM_ORDINARY, 36));
    assert_false(fits(DBR_ROOM_ORDINARY, 38));
}

static void a_checkpoint_is_worth_waiting_for(void **state)
{
    (void)state;
    room.voters[1].disk.returning_bytes = 50 * MIB;
    room.voters[1].disk.free_bytes = RESERVE;
    assert_false(fits(DBR_ROOM_ORDINARY, 40));
    assert_int_equal(refusal.outlook, DBR_ROOM_COMES_BACK);
}

static void a_full_follower_is_left_out_if_the_others_are_a_majority(void **state)
{
    (void)state;
    room.voters[1].disk =
        (struct dbr_disk_room){.reserve_bytes = RESERVE, .is_full = true};
    assert_true(fits(DBR_ROOM_ORDINARY, 50));
    room.n = 2; /* the third one is down */
    assert_false(fits(DBR_ROOM_ORDINARY, 0));
    assert_non_null(strstr(refusal.why, "second"));
    assert_true(fits(DBR_ROOM_VITAL, 1));
}

static void a_disk_that_others_have_filled_counts_as_full(void **state)
{
    (void)state;
    room.voters[1].disk.free_bytes = 9 * MIB;
    assert_false(fits(DBR_ROOM_ORDINARY, 0));
    room.voters[1].disk.free_bytes = 6 * MIB;
    assert_true(fits(DBR_ROOM_ORDINARY, 20));
    room.voters[2].disk.free_bytes = 6 * MIB;
    assert_false(fits(DBR_ROOM_SMALL, 20));
}

static void a_large_write_waits_for_the_figures_of_a_majority(void **state)
{
    (void)state;
    room.voters[1].disk.index = 9;
    assert_true(fits(DBR_ROOM_ORDINARY, 50));
    room.n = 2;
    assert_false(fits(DBR_ROOM_ORDINARY, 50));
    assert_int_equal(refusal.outlook, DBR_ROOM_NOT_KNOWN);
    assert_true(fits(DBR_ROOM_ORDINARY, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_makes_room_ranks_first),
        cmocka_unit_test_setup(the_smallest_disk_decides_and_is_named, begin),
        cmocka_unit_test_setup(entries_on_their_way_count, begin),
        cmocka_unit_test_setup(of_many_old_entries_only_the_growth_adds_up, begin),
        cmocka_unit_test_setup(a_checkpoint_is_worth_waiting_for, begin),
        cmocka_unit_test_setup(a_full_follower_is_left_out_if_the_others_are_a_majority,
                               begin),
        cmocka_unit_test_setup(a_disk_that_others_have_filled_counts_as_full, begin),
        cmocka_unit_test_setup(a_large_write_waits_for_the_figures_of_a_majority, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
