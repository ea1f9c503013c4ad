#include "cluster/recovery/moves.h"

#include "base/check.h"
#include "cluster/moves/ns_move_sql.h"
#include "cluster/recovery/sql.h"

/* clang-format off */
#define GROUPS_IN(state) "(SELECT id FROM groups WHERE state = " state ")"
#define MOVING_IF(condition) \
    "(SELECT name, target FROM " MOVING_NAMESPACES " WHERE " condition ")"

/* About rows of GONE. A target reports again when its `changed` rises. */
#define TO_HAND(condition) \
    "(SELECT taker FROM " GONE " WHERE " VALUE_OF(KEY_HANDED("taker")) " IS NULL AND " \
    condition ")"
#define WAKE(condition) \
    "UPDATE groups SET changed = changed + 1 WHERE id IN " TO_HAND(condition)
#define HAND(condition) \
    "INSERT OR IGNORE INTO cluster SELECT " KEY_HANDED("taker") ", "                     \
    FIRST_ASSIGNMENT("taker")                                                            \
    " FROM " TO_HAND(condition)
#define IS_AWAY "taker IN " GROUPS_IN("'away'")
/* clang-format on */

static void add_all(struct dbr_commands *c, const char *const *statements, size_t n,
                    uint32_t group)
{
    debros_value id = dbr_sql_integer(group);
    for (size_t i = 0; i < n; i++) {
        dbr_commands_add(c, NULL, statements[i], &id, group != 0);
    }
}

/* ---- Group 0 is lost --------------------------------------------------------------- */

/* clang-format off */
#define MOVED MOVING_IF(HAS_ROW(KEY_SETTING("name", "moved")))

/* The row `moved` may never have been committed. So such a target is handed only when its
 * source has reported. */
static const char *const lose_home[] = {
    HAND("taker IN " GROUPS_IN("'open'")),
    "REPLACE INTO cluster SELECT " KEY_GONE("name", GROUP_OF("name")) ", target "
    "FROM " MOVED,
    "REPLACE INTO cluster SELECT " KEY_PLACE("name") ", target FROM " MOVED,
    "DELETE FROM cluster WHERE " IS_OF_MOVE("key"),
    CREATE_MOVES,
    "DELETE FROM moves"};
/* clang-format on */

void dbr_move_recovery_lose_home(struct dbr_commands *c)
{
    add_all(c, lose_home, DBR_COUNT(lose_home), 0);
}

/* ---- The source is lost ------------------------------------------------------------ */

/* clang-format off */
#define TARGETS \
    "(SELECT target FROM moves WHERE source = ?1 AND state IN ('planned', 'moving', " \
    "'moved'))"
#define TARGETS_IN(state) \
    "(SELECT id FROM groups WHERE state = " state " AND id IN " TARGETS ")"
#define READY MOVING_IF("target IN " TARGETS_IN("'ready'"))

static const char *const lose_source[] = {
    "REPLACE INTO cluster SELECT " KEY_GONE("name", "?1") ", target FROM " READY,
    "REPLACE INTO cluster SELECT " KEY_PLACE("name") ", target FROM " READY,
    DELETE_MOVE_OF(MOVING_IF("target IN " TARGETS)),
    "UPDATE groups SET state = 'open', changed = changed + 1 "
    "WHERE id IN " TARGETS_IN("'ready'"),
    "UPDATE replicas SET state = 'lost' WHERE " IS_LIVE " AND group_id IN "
    TARGETS_IN("'moving'"),
    "DELETE FROM groups WHERE id IN " TARGETS_IN("'moving'"),
    "UPDATE moves SET state = 'switched' WHERE target IN " TARGETS_IN("'open'")};
static const char cancel_the_rest[] =
    "UPDATE moves SET state = 'canceled', status = ?2, "
    "note = 'its source was lost, and is recovered: move it again' WHERE target IN "
    TARGETS;

/* The successor may be behind, so its report must not take the namespaces back. */
#define SUCCESSOR SUCCESSOR_OF_GROUP("?1")
static const char *const retire[] = {
    WAKE("giver = ?1 AND " IS_AWAY),
    HAND("giver = ?1 AND " IS_AWAY),
    "REPLACE INTO cluster SELECT " KEY_GONE("name", SUCCESSOR) ", taker FROM " GONE
    " WHERE giver = ?1 AND " SUCCESSOR " <> 0",
    DELETE_ALL(GONE " WHERE giver = ?1")};
/* clang-format on */

void dbr_move_recovery_lose_source(struct dbr_commands *c, uint32_t group)
{
    const debros_value params[] = {dbr_sql_integer(group),
                                   {.type = DEBROS_INTEGER, .as.integer = DEBROS_ESTATE}};
    dbr_commands_add(c, NULL, CREATE_MOVES, NULL, 0);
    add_all(c, lose_source, DBR_COUNT(lose_source), group);
    dbr_commands_add(c, NULL, cancel_the_rest, params, 2);
}

void dbr_move_recovery_retire(struct dbr_commands *c, uint32_t group)
{
    add_all(c, retire, DBR_COUNT(retire), group);
}

/* ---- The target is lost ------------------------------------------------------------ */

/* clang-format off */
/* Not a name that was erased and created again since the switch. */
#define RETURNING \
    "(SELECT name, giver FROM " GONE " JOIN namespaces USING(name) " \
    "WHERE " GROUP_OF("name") " = ?1 AND ?1 IN (taker, " SUCCESSOR_OF_GROUP("taker")     \
    ") "                                                                                 \
    "AND created <= ifnull(" VALUE_OF(KEY_SWITCHED("taker")) ", created) " \
    "AND (giver = 0 OR giver IN (SELECT id FROM groups)))"
#define AGAIN VALUE_OF(KEY_EMPTIED("?1"))

/* The lost group may have had higher versions than the source. So the writes wait from
 * the start, and the next target skips indexes. */
static const char *const lose_target[] = {
    "INSERT INTO groups(state, changed) SELECT 'moving', debros_index() "
    "WHERE EXISTS" RETURNING,
    "REPLACE INTO cluster VALUES(" KEY_EMPTIED("?1") ", "
    "iif(changes() = 1, last_insert_rowid(), 0))",
    "INSERT OR IGNORE INTO cluster SELECT " KEY_EMPTIED("lost") ", 0 "
    "FROM " LOST_GROUPS " WHERE heir = ?1",
    "INSERT INTO moves SELECT " AGAIN ", giver, 'planned', 0, 0, 0, '' FROM " RETURNING
    " LIMIT 1",
    "REPLACE INTO cluster SELECT " KEY_ANY_SETTING("name", "column1") ", column2 "
    "FROM " RETURNING ", (VALUES('moves_to', " AGAIN "), ('moving', debros_index()))",
    "UPDATE groups SET changed = changed + 1 "
    "WHERE id IN (SELECT giver FROM " RETURNING ")",
    "REPLACE INTO cluster SELECT " KEY_PLACE("name") ", giver FROM " RETURNING};
/* clang-format on */

void dbr_move_recovery_lose_target(struct dbr_commands *c, uint32_t group)
{
    add_all(c, lose_target, DBR_COUNT(lose_target), group);
    dbr_commands_add(c, NULL, DELETE_ALL(PLACES " WHERE place = 0"), NULL, 0);
}

/* ---- Afterwards -------------------------------------------------------------------- */

/* clang-format off */
#define HAS_STOPPED IS_AWAY " AND giver NOT IN " GROUPS_IN("'away'")

static const char *const settle[] = {
    DELETE_ALL(GONE " WHERE " GROUP_OF("name") " = giver"),
    WAKE(HAS_STOPPED),
    HAND(HAS_STOPPED),
    CREATE_MOVES,
    "UPDATE moves SET state = 'done' WHERE state = 'switched'",
    "REPLACE INTO moves SELECT taker, max(giver), 'switched', 0, 0, 0, '' FROM " GONE
    " GROUP BY taker"};
/* clang-format on */

void dbr_move_recovery_settle(struct dbr_commands *c)
{
    add_all(c, settle, DBR_COUNT(settle), 0);
}
