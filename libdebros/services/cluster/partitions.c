#include "cluster/partitions.h"

#include "base/check.h"
#include "cluster/groups.h"
#include "cluster/internal.h"

/* clang-format off */
const char dbr_partitions_groups[] =
    "SELECT " GROUP_OF("name") " FROM (SELECT i, name FROM " PARTITIONS " "
    "UNION ALL SELECT 1 << 30, ?1) ORDER BY i";

/* The groups take turns, the emptiest first. */
static const char spread[] =
    "WITH turns(turn, id) AS MATERIALIZED (SELECT row_number() OVER () - 1, id "
    "FROM (" GROUPS_BY_LOAD " LIMIT -1)) "
    "INSERT OR IGNORE INTO cluster SELECT " KEY_PLACE("name") ", id FROM " PARTITIONS " "
    "JOIN turns ON turn = i % (SELECT count(*) FROM turns)";
/* A program asks it for the count, and that must not need group 0. */
static const char join_first_partition[] =
    "INSERT OR IGNORE INTO cluster SELECT " KEY_PLACE("?1") ", value FROM cluster "
    "WHERE key = " KEY_PLACE("?1") " || '~00'";
static const char join_parent[] =
    "INSERT OR IGNORE INTO cluster SELECT " KEY_PLACE("name") ", " PLACE_OF("?1") " "
    "FROM " PARTITIONS;
static const char require_one_group[] =
    REQUIRE "NOT EXISTS(SELECT 1 FROM " PARTITIONS " "
    "WHERE " PLACE_OF("name") " <> " PLACE_OF("?1") ")";
/* clang-format on */

void dbr_partitions_create(struct dbr_commands *c, const char *ns, uint32_t count,
                           uint64_t group, uint32_t max_groups)
{
    static const struct dbr_refusal was_elsewhere = {
        DEBROS_ESTATE, 0,
        "an erased namespace with this name had partitions in other groups, and they "
        "stay there: leave out the group, or use another name"};
    const debros_value params[] = {dbr_sql_text(ns), dbr_sql_integer(count)};
    bool is_spread = group == 0 || group == DEBROS_ANY_GROUP;
    dbr_groups_allow_partitions(c);
    dbr_groups_place_namespace(c, ns, group, max_groups);
    dbr_commands_add(
        c, NULL, "REPLACE INTO cluster VALUES(" SETTING("partitions") ", ?2)", params, 2);
    dbr_commands_add(c, NULL, is_spread ? spread : join_parent, params, 1);
    if (group == DEBROS_ANY_GROUP) {
        dbr_commands_add(c, NULL, join_first_partition, params, 1);
    } else if (!is_spread) {
        dbr_commands_add(c, &was_elsewhere, require_one_group, params, 1);
    }
    dbr_commands_add(c, NULL, LIST_PARTITIONS, params, 1);
    dbr_groups_need_files(c, ns);
    dbr_commands_ns_create(c, ns);
}
