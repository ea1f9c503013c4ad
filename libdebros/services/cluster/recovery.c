#include "cluster/recovery.h"

#include "base/buf.h"
#include "cluster/copy.h"
#include "cluster/move_recovery.h"
#include "cluster/recovery_sql.h"

/* clang-format off */
const char dbr_recovery_sure_query[] =
    "SELECT ifnull(group_concat('(' || id || ',' || changed || ')'), '') FROM groups";

const char dbr_recovery_strays_begin[] = "SELECT column2 FROM (VALUES ";
const char dbr_recovery_strays_end[] =
    ") WHERE " ROW_OF("lost", "column1") " IS NOT NULL "
    "OR column1 IN (SELECT id FROM groups WHERE state <> 'away') AND NOT EXISTS("
    "SELECT 1 FROM replicas WHERE number = column2 AND group_id = column1 "
    "AND state <> 'lost')";

/* ---- What both recoveries use ------------------------------------------------------ */

/* Only so many rows can end as were there at the recovery, or while a group is away. */
static const char note_ended[] =
    "CREATE TRIGGER IF NOT EXISTS row_ended AFTER DELETE ON cluster "
    "WHEN " IS_COPIED("OLD.key") " AND (" IS_OLD("OLD.rowid") " "
    "OR EXISTS(SELECT 1 FROM groups WHERE state = 'away')) "
    "BEGIN INSERT OR IGNORE INTO cluster VALUES('ended:' || OLD.key, 1); END";
static const char note_return[] =
    "CREATE TRIGGER IF NOT EXISTS member_returned AFTER INSERT ON members "
    "BEGIN DELETE FROM cluster WHERE key = 'absent:' || NEW.peer; END";
static const char note_absent[] =
    "INSERT OR IGNORE INTO cluster SELECT 'absent:' || peer, 1 FROM replicas "
    "WHERE ?1 IN (0, group_id) AND " IS_LIVE " AND peer NOT IN (SELECT peer FROM "
    "members)";

/* A replica that has left may have the last folder, or even found the heir. */
static const char *const retire[] = {
    "UPDATE cluster SET value = " ROW_OF("lost", "?1") " WHERE value = ?1 "
    "AND (key GLOB 'at:*' OR key GLOB 'lost:*')",
    "UPDATE replicas SET state = 'lost' WHERE group_id = ?1",
    "DELETE FROM groups WHERE id = ?1",
    "DELETE FROM cluster WHERE key IN ('away:' || ?1, 'sure:' || ?1, 'handed:' || ?1, "
    "'placement:voted:' || ?1, 'placement:pinned:' || ?1)"};
/* clang-format on */

void dbr_recovery_triggers(struct dbr_commands *c)
{
    dbr_commands_add(c, NULL, note_ended, NULL, 0);
    dbr_commands_add(c, NULL, note_return, NULL, 0);
}

void dbr_recovery_note_absent(struct dbr_commands *c, uint32_t group)
{
    debros_value id = dbr_sql_integer(group);
    dbr_commands_add(c, NULL, note_absent, &id, 1);
}

void dbr_recovery_retire(struct dbr_commands *c, uint32_t group)
{
    debros_value id = dbr_sql_integer(group);
    for (size_t i = 0; i < sizeof(retire) / sizeof(*retire); i++) {
        dbr_commands_add(c, NULL, retire[i], &id, 1);
    }
    dbr_move_recovery_retire(c, group);
}

/* ---- Group 0 is lost --------------------------------------------------------------- */

/* A repeated recovery adds two entries, and makes the gap of the first one longer. */
static const char begin_gap[] = "REPLACE INTO cluster SELECT 'gap_from', debros_index() "
                                "WHERE debros_index() - 2 IS NOT " ROW("'gap_to'");

void dbr_recovery_mark(struct dbr_commands *c, uint64_t index)
{
    debros_value to = dbr_sql_integer(index);
    debros_value leap = dbr_sql_integer(DBR_RECOVERY_LEAP);
    dbr_commands_add(c, NULL,
                     "REPLACE INTO cluster VALUES('old_numbers', " OLD_NUMBERS " + ?1)",
                     &leap, 1);
    dbr_commands_add(c, NULL, begin_gap, NULL, 0);
    dbr_commands_add(c, NULL, "REPLACE INTO cluster VALUES('gap_to', ?1)", &to, 1);
    dbr_commands_add(c, NULL, "REPLACE INTO cluster VALUES('recovered', debros_index())",
                     NULL, 0);
}

/* clang-format off */
/* The entry that has ended such a group may never have been committed. */
static const char keep_folders[] =
    "DELETE FROM replicas WHERE state = 'left' "
    "AND group_id NOT IN (SELECT id FROM groups)";
static const char send_away[] =
    "UPDATE groups SET state = 'away', changed = max(changed + ?1, " HIGH_CHANGED ")";
static const char skip_numbers[] =
    "UPDATE sqlite_sequence SET seq = max(seq, " OLD_NUMBERS ") "
    "WHERE name IN ('groups', 'replicas')";
/* clang-format on */

/* A group that is still away from an earlier recovery keeps its rows. */
void dbr_recovery_send_away(struct dbr_commands *c, const char *sure)
{
    debros_value leap = dbr_sql_integer(DBR_RECOVERY_LEAP);
    struct dbr_buf sql = {0};
    dbr_commands_expect(c, 1, REQUIRE ROW("'groups'") " IS NOT NULL", NULL, 0);
    dbr_commands_add(
        c, NULL,
        "INSERT OR IGNORE INTO cluster SELECT 'away:' || id, changed FROM groups", NULL,
        0);
    dbr_buf_str(&sql, "INSERT OR IGNORE INTO cluster SELECT 'sure:' || column1, column2 "
                      "FROM (VALUES ");
    dbr_buf_str(&sql, sure[0] != '\0' ? sure : "(0, 0)");
    dbr_buf_str(&sql, ") WHERE column1 IN (SELECT id FROM groups)");
    dbr_buf_u8(&sql, 0);
    dbr_commands_add(c, NULL, sql.failed ? "" : (const char *)sql.data, NULL, 0);
    c->failed = c->failed || sql.failed;
    dbr_buf_finish(&sql);
    dbr_move_recovery_lose_home(c);
    dbr_commands_add(c, NULL, "DELETE FROM cluster WHERE key GLOB 'ended:*'", NULL, 0);
    dbr_commands_add(c, NULL, keep_folders, NULL, 0);
    dbr_commands_add(c, NULL, send_away, &leap, 1);
    dbr_move_recovery_settle(c);
    dbr_commands_add(c, NULL, SEED_NUMBERS, NULL, 0);
    dbr_commands_add(c, NULL, skip_numbers, NULL, 0);
    dbr_recovery_note_absent(c, 0);
    dbr_recovery_triggers(c);
}

/* clang-format off */
static const char assume_row[] =
    "INSERT OR IGNORE INTO cluster SELECT ?2 || ':' || ?1 || ':' || ?3, '' "
    "WHERE EXISTS(SELECT 1 FROM groups WHERE state = 'away' AND (id IN (SELECT value "
    "FROM cluster WHERE key = 'at:' || ?1 OR " IS_PARTITION_OF("key", "'at:' || ?1") ") "
    "OR NOT " IS_LISTED " AND NOT " IS_BUILT_IN "))";
/* clang-format on */

void dbr_recovery_assume_row(struct dbr_commands *c, const char *kind, const char *ns,
                             const char *name)
{
    const debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(kind),
                                   dbr_sql_text(name)};
    dbr_commands_add(c, NULL, assume_row, params, 3);
}

/* ---- Another group is lost --------------------------------------------------------- */

/* clang-format off */
/* ?1 is the group, ?2 the replica or 0, and ?3 its member. */
#define STATE "(SELECT state FROM groups WHERE id = ?1)"
#define HEIR  ROW_OF("lost", "?1")

/* Only the first of two recoveries passes, because it deletes the group. */
static const char require_lost_group[] =
    REQUIRE "(?2 <> 0 AND " IS_UNKNOWN("?1") " OR " STATE " = 'away' "
    "OR " STATE " = 'open' AND (?2 = 0 OR EXISTS(SELECT 1 FROM replicas "
    "WHERE number = ?2 AND group_id = ?1 AND peer = ?3 AND " IS_LIVE ")))";
/* The operator has named the folder, which is of the group ?4. One that has left is about
 * to be deleted. */
static const char require_ancestor[] =
    REQUIRE "(?4 = ?1 AND " IS_UNKNOWN("?1") " OR " STATE " IN ('away', 'open') "
    "AND ?1 IN (?4, " ROW_OF("lost", "?4") ")) "
    "AND NOT EXISTS(SELECT 1 FROM replicas WHERE number = ?2 AND state = 'left')";
/* The heir of a group that has not reported does so in its place. */
static const char add_heir[] =
    "INSERT INTO groups(state, changed) "
    "SELECT iif(?2 = 0 OR " STATE " IS 'open', 'open', 'away'), "
    "1 + ifnull((SELECT changed FROM groups WHERE id = ?1), 0) "
    "WHERE ?2 <> 0 OR EXISTS(SELECT 1 FROM cluster WHERE key GLOB 'at:*' AND value = ?1)";
static const char note_heir[] =
    "INSERT INTO cluster VALUES('lost:' || ?1, iif(changes() = 1, "
    "last_insert_rowid(), 0))";
static const char pass_on_rows[] =
    "INSERT INTO cluster SELECT column1 || " HEIR ", ifnull(" ROW("column1 || ?1") ", 0) "
    "FROM (VALUES('away:'), ('sure:')) "
    "WHERE (SELECT state FROM groups WHERE id = " HEIR ") = 'away'";
static const char add_founder[] =
    "INSERT INTO replicas(group_id, peer, state) SELECT id, ?3, 'wanted' FROM groups "
    "WHERE id = " HEIR;
static const char note_founder[] =
    "INSERT INTO cluster SELECT 'heir:' || number, ?2 FROM replicas WHERE group_id = "
    HEIR;
static const char let_founder_lead[] =
    "UPDATE groups SET leader = (SELECT max(number) FROM replicas) WHERE id = " HEIR;
/* clang-format on */

void dbr_recovery_add_heir(struct dbr_commands *c, uint32_t group, uint64_t from,
                           uint32_t from_group, const struct dbr_peer_id *peer)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    const debros_value params[] = {dbr_sql_integer(group), dbr_sql_integer(from),
                                   dbr_sql_text(dbr_peer_id_text(peer, id)),
                                   dbr_sql_integer(from_group)};
    if (from_group == 0) {
        dbr_commands_expect(c, 1, require_lost_group, params, 3);
    } else {
        dbr_commands_expect(c, 1, require_ancestor, params, 4);
    }
    dbr_move_recovery_lose_source(c, group);
    if (from == 0) {
        dbr_move_recovery_lose_target(c, group);
    }
    dbr_commands_add(c, NULL, add_heir, params, 2);
    dbr_commands_add(c, NULL, note_heir, params, 1);
    dbr_commands_add(c, NULL, pass_on_rows, params, 1);
    dbr_commands_add(c, NULL, add_founder, params, 3);
    dbr_commands_add(c, NULL, note_founder, params, 2);
    dbr_commands_add(c, NULL, let_founder_lead, params, 1);
    dbr_recovery_retire(c, group);
    dbr_move_recovery_settle(c);
}

/* clang-format off */
/* ?1 is the founder, ?2 its group, ?3 its member, ?4 the lost group, and ?5 the index.
 * With `copied` 0 it takes no request: its copy may lack a revocation. A copy that was
 * never open must not count in a report: it lists the namespaces of a move, whose source
 * may have gone on. */
static const struct {
    const char *sql;
    size_t n_params;
} inherit[] = {
    {"REPLACE INTO cluster SELECT 'gap_from', debros_index() "
     "WHERE ?1 NOT IN (SELECT number FROM replicas)", 1},
    {"REPLACE INTO cluster SELECT 'inherited', value FROM cluster "
     "WHERE key = 'copied' AND value > 0 AND " ROW("'open'") " IS NOT NULL", 0},
    {"REPLACE INTO cluster VALUES('copied', 0), ('open', 1), ('heir_of', ?4), "
     "('gap_to', ?5)", 5},
    {"DELETE FROM replicas", 0},
    {"INSERT INTO replicas VALUES(?1, ?2, ?3, 'wanted')", 3}};
/* clang-format on */

void dbr_recovery_inherit(struct dbr_commands *c, const struct dbr_heir *heir,
                          uint64_t index)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    const debros_value params[] = {
        dbr_sql_integer(heir->number), dbr_sql_integer(heir->group),
        dbr_sql_text(dbr_peer_id_text(&heir->peer, id)),
        dbr_sql_integer(heir->from_group), dbr_sql_integer(index)};
    if (heir->from_group == 0) {
        dbr_copy_found(c);
    }
    for (size_t i = 0; i < sizeof(inherit) / sizeof(*inherit); i++) {
        dbr_commands_add(c, NULL, inherit[i].sql, params, inherit[i].n_params);
    }
}
