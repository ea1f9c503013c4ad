/* Each subquery reads back what its builder has written, and does so by the index. */
#include <stdio.h>

#include "cluster/schema.h"
#include "tables.h"

static const struct {
    const char *key;
    const char *rows; /* must be only that row, whose value is 7 */
} kinds[] = {
    {KEY_GRANT("'*'", "'bob'"), GRANTS " WHERE ns = '*' AND peer = 'bob' AND value = 7"},
    {KEY_SETTING("'a'", "dropped"), DROPPED_NAMESPACES " WHERE name = 'a' AND time = 7"},
    {KEY_SETTING("'a~01'", "moves_to"), MOVING_NAMESPACES " WHERE name = 'a~01'"},
    {KEY_OPERATOR("'m'"), OPERATOR_KEYS " WHERE member = 'm' AND admin = 7"},
    {KEY_INVITE("x'ab'"), INVITE_MAKERS " WHERE token = 'AB' AND maker = 7"},
    {KEY_PLACE("'007'"), PLACES " WHERE name = '007' AND place = 7"},
    {KEY_PLACE("'a~00'"), PLACES_OF_PARTITIONS("'a'")},
    {KEY_PLACE("'0'"), PLACES_OF_ALL("'0'")},
    {KEY_AUTO_GROUPS, PLACEMENT " WHERE what = 'groups' AND id = 0"},
    {KEY_VOTED("11"), PLACEMENT " WHERE what = 'voted:11' AND id = 11"},
    {KEY_VOTED("12"), VOTED_GROUPS " WHERE id = 12 AND voted = 7"},
    {KEY_PINNED("12"), PINNED_GROUPS " WHERE id = 12"},
    {KEY_REPLICA_MOVE("12"), REPLICA_MOVES " WHERE replica = 12 AND taker = 7"},
    {KEY_GONE("'12'", "0"), GONE " WHERE name = '12' AND giver = 0 AND taker = 7"},
    {KEY_GONE("'12'", "34"), GONE " WHERE name = '12' AND giver = 34"},
    {KEY_SWITCHED("12"), SWITCHED_TARGETS " WHERE target = 12 AND since = 7"},
    {KEY_KEPT("'a'"), KEPT_NAMES " WHERE name = 'a'"},
    {KEY_FIRST("12"), FIRST_ASSIGNMENTS " WHERE target = 12 AND seat = 7"},
    {KEY_AWAY("12"), AWAY_GROUPS " WHERE id = 12 AND changed = 7"},
    {KEY_ABSENT("'m'"), ABSENT_PEERS " WHERE peer = 'm'"},
    {KEY_RECOVERY("12"), RECOVERIES " WHERE entry = 12"},
    {KEY_LOST("12"), LOST_GROUPS " WHERE lost = 12 AND heir = 7"},
    {KEY_EMPTIED("12"), EMPTIED_GROUPS " WHERE emptied = 12 AND again = 7"}};

static void each_kind_is_found_without_a_scan(void **state)
{
    char text[1024];
    (void)state;
    for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
        (void)snprintf(text, sizeof(text), "INSERT INTO cluster VALUES(%s, 7)",
                       kinds[i].key);
        sql(text);
        (void)snprintf(text, sizeof(text), "SELECT count(*) FROM %s", kinds[i].rows);
        sqlite3_stmt *stmt = prepare(&(debros_statement){.sql = text});
        assert_int_equal(sqlite3_step(stmt), SQLITE_ROW);
        int found = sqlite3_column_int(stmt, 0);
        int scanned = sqlite3_stmt_status(stmt, SQLITE_STMTSTATUS_FULLSCAN_STEP, 0);
        sqlite3_finalize(stmt);
        if (found != 1 || scanned != 0) {
            fail_msg("%d found, %d scanned: %s", found, scanned, text);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(each_kind_is_found_without_a_scan)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
