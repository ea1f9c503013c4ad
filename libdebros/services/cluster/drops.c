#include "cluster/drops.h"

#include "base/check.h"
#include "cluster/internal.h"

/* clang-format off */
#define IS_CURRENT "stamp IS " VALUE_OF(KEY_SETTING("drops.name", "dropped"))
#define DUE "FROM drops WHERE (counted >= ?2 OR agreed + ?2 <= ?1) AND " IS_CURRENT

const char dbr_drops_due_query[] = "SELECT name " DUE;

static const char create_drops[] =
    "CREATE TABLE IF NOT EXISTS drops(name TEXT PRIMARY KEY, stamp INTEGER, "
    "agreed INTEGER, counted INTEGER NOT NULL DEFAULT 0, run INTEGER, seen INTEGER) "
    "WITHOUT ROWID";
/* The request may have waited for a leader, so a small difference is no fault. */
static const char correct_stamp[] =
    "UPDATE cluster SET value = ?2 WHERE key = " SETTING("dropped") " "
    "AND ?2 AND value NOT BETWEEN ?2 AND ?2 + 600";
static const char add_one[] =
    "REPLACE INTO drops(name, stamp, agreed) SELECT ?1, value, iif(?2, value, NULL) "
    "FROM cluster WHERE key = " SETTING("dropped");
static const char add_missing[] =
    "INSERT OR IGNORE INTO drops(name, stamp) SELECT name, time FROM " DROPPED_NAMESPACES;
static const char count_all[] =
    "UPDATE drops SET agreed = ifnull(agreed, nullif(?1, 0)), "
    "counted = counted + iif(run IS ?2, ?3 - seen, 0), run = ?2, seen = ?3 "
    "WHERE run IS NOT ?2 OR seen <= ?3";
static const char require_due[] =
    REQUIRE "(" HAS_ROW(KEY_SETTING("?3", "erasing")) " "
    "OR EXISTS(SELECT 1 " DUE " AND name = ?3))";
/* clang-format on */

void dbr_drops_begin(struct dbr_commands *c, const char *ns, uint64_t agreed_s)
{
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_integer(agreed_s)};
    dbr_commands_add(c, NULL, create_drops, NULL, 0);
    dbr_commands_add(c, NULL, correct_stamp, params, DBR_COUNT(params));
    dbr_commands_add(c, NULL, add_one, params, DBR_COUNT(params));
}

void dbr_drops_end(struct dbr_commands *c, const char *ns)
{
    debros_value name = dbr_sql_text(ns);
    dbr_commands_add(c, NULL, create_drops, NULL, 0);
    dbr_commands_add(c, NULL, "DELETE FROM drops WHERE name = ?1", &name, 1);
    dbr_commands_add(c, NULL, "DELETE FROM cluster WHERE key = " KEY_CREATED("?1"), &name,
                     1);
}

void dbr_drops_count(struct dbr_commands *c, uint64_t agreed_s, uint64_t run,
                     uint64_t monotonic_s)
{
    debros_value params[] = {dbr_sql_integer(agreed_s), dbr_sql_integer(run),
                             dbr_sql_integer(monotonic_s)};
    dbr_commands_add(c, NULL, create_drops, NULL, 0);
    dbr_commands_add(c, NULL, "DELETE FROM drops WHERE NOT " IS_CURRENT, NULL, 0);
    dbr_commands_add(c, NULL, add_missing, NULL, 0);
    dbr_commands_add(c, NULL, count_all, params, DBR_COUNT(params));
}

void dbr_drops_need_due(struct dbr_commands *c, const char *ns, uint64_t agreed_s)
{
    static const struct dbr_refusal not_due = {
        DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_NAMESPACE,
        "there is no dropped namespace with this name whose time is over"};
    debros_value params[] = {dbr_sql_integer(agreed_s), dbr_sql_integer(DBR_UNDROP_S),
                             dbr_sql_text(ns)};
    dbr_commands_add(c, NULL, create_drops, NULL, 0);
    dbr_commands_add(c, &not_due, require_due, params, DBR_COUNT(params));
}
