#include "cluster/recovery/recovery.h"

#include "base/buf.h"
#include "cluster/copy.h"
#include "cluster/members/removals.h"
#include "cluster/recovery/moves.h"
#include "cluster/recovery/sql.h"

/* clang-format off */
#define ENDED     "-1"   /* for `changed`: a committed entry has ended the group */
#define ENDED_MAX "1024" /* of the newest ids, among which it looks for these */

const char dbr_recovery_sure_query[] =
    "WITH RECURSIVE used(id) AS (SELECT seq FROM sqlite_sequence WHERE name = 'groups' "
    "UNION ALL SELECT id - 1 FROM used WHERE id > 1 LIMIT " ENDED_MAX ") "
    "SELECT ifnull(group_concat('(' || id || ',' || changed || ')'), '') FROM ("
    "SELECT id, changed FROM groups UNION ALL SELECT id, " ENDED " FROM used "
    "WHERE id > " OLD_NUMBERS " AND id NOT IN (SELECT id FROM groups))";

const char dbr_recovery_strays_begin[] =
    "SELECT column2, is_stray, " VALUE_OF(KEY_AWAY("column1")) " FROM (SELECT *, "
    SUCCESSOR_OF_GROUP("column1") " IS NOT NULL "
    "OR ifnull((SELECT state <> 'away' FROM groups WHERE id = column1), "
    "column1 > " OLD_NUMBERS ") AND NOT EXISTS("
    "SELECT 1 FROM replicas WHERE number = column2 AND group_id = column1 "
    "AND state <> 'lost') AS is_stray FROM (VALUES ";
const char dbr_recovery_strays_end[] =
    ")) WHERE is_stray OR column2 <= " OLD_NUMBERS " AND EXISTS("
    "SELECT 1 FROM replicas WHERE group_id = column1 AND number <> column2 "
    "AND state = 'wanted' AND number <= min(" OLD_NUMBERS ", "
    VALUE_OF(KEY_VOTED("column1")) "))";

/* ---- What both recoveries use ------------------------------------------------------ */

/* Only so many rows can end as were there at the recovery, or while a group is away. */
static const char note_ended[] =
    "CREATE TRIGGER IF NOT EXISTS row_ended AFTER DELETE ON cluster "
    "WHEN " IS_COPIED("OLD.key") " AND (OLD.rowid < " ROWID_OF("'recovered'") " "
    "OR EXISTS(SELECT 1 FROM groups WHERE state = 'away')) "
    "BEGIN REPLACE INTO cluster VALUES(" KEY_ENDED("OLD.key") ", 1); END";
static const char note_return[] =
    "CREATE TRIGGER IF NOT EXISTS member_returned AFTER INSERT ON members "
    "BEGIN DELETE FROM cluster WHERE key = " KEY_ABSENT("NEW.peer") "; END";
/* One that has joined again and was removed then must know that, and hand over. */
static const char note_absent[] =
    "INSERT OR IGNORE INTO cluster SELECT " KEY_ABSENT("peer") ", 1 FROM replicas "
    "WHERE ?1 IN (0, group_id) AND " IS_LIVE " AND peer NOT IN (SELECT peer FROM "
    "members) AND (?1 = 0 OR peer NOT IN (SELECT peer FROM removals))";

/* A replica that has left may have the last folder, or even found the successor. */
static const char *const retire[] = {
    "UPDATE cluster SET value = " SUCCESSOR_OF_GROUP("?1") " WHERE value = ?1 "
    "AND (" IS_PLACE("key") " OR " IS_AMONG(LOST_GROUPS) ")",
    "UPDATE replicas SET state = 'lost' WHERE group_id = ?1",
    "DELETE FROM groups WHERE id = ?1",
    "DELETE FROM cluster WHERE key IN (" KEYS_OF_AWAY("?1") ", "
    KEY_VOTED("?1") ", " KEY_PINNED("?1") ")"};
/* clang-format on */

void dbr_recovery_triggers(struct dbr_commands *c)
{
    dbr_commands_add(c, NULL, note_ended, NULL, 0);
    dbr_commands_add(c, NULL, note_return, NULL, 0);
}

void dbr_recovery_note_absent(struct dbr_commands *c, uint32_t group)
{
    debros_value id = dbr_sql_integer(group);
    dbr_removals_make_table(c);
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
                                "WHERE debros_index() - 2 IS NOT " VALUE_OF("'gap_to'");

/* clang-format off */
/* The folder has run since its last recovery, so this one is no mere repetition. */
#define HAS_RUN "debros_index() - 2 > " LAST_LEAP
static const char raise_numbers[] =
    "REPLACE INTO cluster VALUES('old_numbers', "
    "max(" OLD_NUMBERS " + iif(" HAS_RUN ", ?1, 0), ?2))";
/* One of a version up to 0.10.2 has only this row, whose rowid must stay. */
static const char keep_earlier[] =
    "UPDATE cluster SET key = " KEY_RECOVERY("value") ", value = " LAST_LEAP " "
    "WHERE key = 'recovered' AND NOT EXISTS" RECOVERIES;
static const char note_recovery[] =
    "REPLACE INTO cluster SELECT " KEY_RECOVERY("debros_index()") ", ?1 WHERE " HAS_RUN;
/* clang-format on */

void dbr_recovery_skip(struct dbr_commands *c, uint64_t index)
{
    debros_value to = dbr_sql_integer(index);
    dbr_commands_add(c, NULL, begin_gap, NULL, 0);
    dbr_commands_add(c, NULL, "REPLACE INTO cluster VALUES('gap_to', ?1)", &to, 1);
}

/* clang-format off */
const char dbr_recovery_is_open_query[] = "SELECT 1 WHERE " HAS_ROW("'open'");
static const char drop_others[] =
    "DELETE FROM replicas WHERE number <> ?1 AND " HAS_ROW("'open'");
static const char note_alone[] =
    "REPLACE INTO cluster SELECT 'alone', value FROM cluster WHERE key = 'copied' "
    "AND " HAS_ROW("'open'");
/* clang-format on */

void dbr_recovery_go_alone(struct dbr_commands *c, uint64_t replica)
{
    debros_value number = dbr_sql_integer(replica);
    dbr_commands_add(c, NULL, drop_others, &number, 1);
    dbr_commands_add(c, NULL, note_alone, NULL, 0);
}

void dbr_recovery_mark(struct dbr_commands *c, uint64_t index)
{
    debros_value to = dbr_sql_integer(index);
    const debros_value numbers[] = {dbr_sql_integer(DBR_RECOVERY_LEAP),
                                    dbr_sql_integer(dbr_leap_number(index))};
    dbr_commands_add(c, NULL, raise_numbers, numbers, 2);
    dbr_commands_add(c, NULL, keep_earlier, NULL, 0);
    dbr_commands_add(c, NULL, note_recovery, &to, 1);
    dbr_recovery_skip(c, index);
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
/* The `changed` of a group that is still away from an earlier recovery is that of no
 * copy. With it, each report would seem known. So such a group gets no new rows. */
#define PRESENT "groups WHERE state <> 'away'"
static const char note_away[] =
    "INSERT OR IGNORE INTO cluster SELECT " KEY_AWAY("id") ", changed FROM " PRESENT;
static const char note_sure[] =
    "INSERT OR IGNORE INTO cluster SELECT " KEY_SURE("id") ", changed FROM sure "
    "WHERE id IN (SELECT id FROM " PRESENT ")";
/* Else a replica that has missed the end would wait for ever to report. A repetition may
 * have read what the first run has applied, committed or not. */
static const char note_ended_groups[] =
    "INSERT OR IGNORE INTO cluster SELECT " KEY_LOST("id") ", 0 FROM sure "
    "WHERE changed = " ENDED " AND " VALUE_OF("'recovered'") " "
    "IN (SELECT entry FROM " RECOVERIES ")";
/* clang-format on */

static void add_with_sure(struct dbr_commands *c, const char *sure, const char *statement)
{
    struct dbr_buf sql = {0};
    dbr_buf_str(&sql, "WITH sure(id, changed) AS (VALUES ");
    dbr_buf_str(&sql, sure[0] != '\0' ? sure : "(0, 0)");
    dbr_buf_str(&sql, ") ");
    dbr_buf_str(&sql, statement);
    dbr_buf_u8(&sql, 0);
    dbr_commands_add(c, NULL, sql.failed ? "" : (const char *)sql.data, NULL, 0);
    c->failed = c->failed || sql.failed;
    dbr_buf_finish(&sql);
}

void dbr_recovery_send_away(struct dbr_commands *c, const char *sure)
{
    debros_value leap = dbr_sql_integer(DBR_RECOVERY_LEAP);
    dbr_commands_expect(c, 1, REQUIRE VALUE_OF("'groups'") " IS NOT NULL", NULL, 0);
    dbr_commands_add(c, NULL, note_away, NULL, 0);
    add_with_sure(c, sure, note_sure);
    add_with_sure(c, sure, note_ended_groups);
    dbr_move_recovery_lose_home(c);
    /* That of a version up to 0.10.2 does not renew a row. */
    dbr_commands_add(c, NULL, "DROP TRIGGER IF EXISTS row_ended", NULL, 0);
    dbr_commands_add(c, NULL, keep_folders, NULL, 0);
    dbr_commands_add(c, NULL, send_away, &leap, 1);
    dbr_move_recovery_settle(c);
    dbr_commands_add(c, NULL, SEED_NUMBERS, NULL, 0);
    dbr_commands_add(c, NULL, skip_numbers, NULL, 0);
    dbr_recovery_note_absent(c, 0);
    dbr_recovery_triggers(c);
}

/* clang-format off */
#define ASSUME(key) \
    "INSERT OR IGNORE INTO cluster SELECT " key ", '' " \
    "WHERE EXISTS(SELECT 1 FROM groups WHERE state = 'away' AND (id IN " \
    PLACES_OF_ALL("?1") " OR NOT " IS_LISTED " AND NOT " IS_BUILT_IN "))"
/* clang-format on */

void dbr_recovery_assume_grant(struct dbr_commands *c, const char *ns, const char *peer)
{
    const debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(peer)};
    dbr_commands_add(c, NULL, ASSUME(GRANT_KEY), params, 2);
}

void dbr_recovery_assume_setting(struct dbr_commands *c, const char *ns, const char *name)
{
    const debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(name)};
    dbr_commands_add(c, NULL, ASSUME(KEY_ANY_SETTING("?1", "?2")), params, 2);
}

/* ---- Another group is lost --------------------------------------------------------- */

/* clang-format off */
/* ?1 is the group, ?2 the replica or 0, and ?3 its member. */
#define STATE "(SELECT state FROM groups WHERE id = ?1)"
#define SUCCESSOR  SUCCESSOR_OF_GROUP("?1")

/* Only the first of two recoveries passes, because it deletes the group. */
static const char require_lost_group[] =
    REQUIRE "(?2 <> 0 AND " IS_UNKNOWN("?1") " OR " STATE " = 'away' "
    "OR " STATE " = 'open' AND (?2 = 0 OR EXISTS(SELECT 1 FROM replicas "
    "WHERE number = ?2 AND group_id = ?1 AND peer = ?3 AND " IS_LIVE ")))";
/* The operator has named the folder, which is of the group ?4. One that has left is about
 * to be deleted. */
static const char require_ancestor[] =
    REQUIRE "(?4 = ?1 AND " IS_UNKNOWN("?1") " OR " STATE " IN ('away', 'open') "
    "AND ?1 IN (?4, " SUCCESSOR_OF_GROUP("?4") ")) "
    "AND NOT EXISTS(SELECT 1 FROM replicas WHERE number = ?2 AND state = 'left')";
/* The successor of a group that has not reported does so in its place. */
static const char add_successor[] =
    "INSERT INTO groups(state, changed) "
    "SELECT iif(?2 = 0 OR " STATE " IS 'open', 'open', 'away'), "
    "1 + ifnull((SELECT changed FROM groups WHERE id = ?1), 0) "
    "WHERE ?2 <> 0 OR EXISTS(SELECT 1 FROM " PLACES " WHERE place = ?1)";
static const char note_successor[] =
    "INSERT INTO cluster VALUES(" KEY_LOST("?1") ", iif(changes() = 1, "
    "last_insert_rowid(), 0))";
static const char pass_on_rows[] =
    "INSERT INTO cluster SELECT column1, ifnull(" VALUE_OF("column2") ", 0) "
    "FROM (VALUES(" KEY_AWAY(SUCCESSOR) ", " KEY_AWAY("?1") "), "
    "(" KEY_SURE(SUCCESSOR) ", " KEY_SURE("?1") ")) "
    "WHERE (SELECT state FROM groups WHERE id = " SUCCESSOR ") = 'away'";
static const char add_founder[] =
    "INSERT INTO replicas(group_id, peer, state) SELECT id, ?3, 'wanted' FROM groups "
    "WHERE id = " SUCCESSOR;
static const char note_founder[] =
    "INSERT INTO cluster SELECT " KEY_SUCCESSOR("number") ", ?2 FROM replicas "
    "WHERE group_id = "
    SUCCESSOR;
static const char let_founder_lead[] =
    "UPDATE groups SET leader = (SELECT max(number) FROM replicas) WHERE id = " SUCCESSOR;
/* clang-format on */

void dbr_recovery_add_successor(struct dbr_commands *c, uint32_t group, uint64_t from,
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
    dbr_commands_add(c, NULL, add_successor, params, 2);
    dbr_commands_add(c, NULL, note_successor, params, 1);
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
     "WHERE key = 'copied' AND value > 0 AND " VALUE_OF("'open'") " IS NOT NULL", 0},
    {"REPLACE INTO cluster VALUES('copied', 0), ('open', 1), ('heir_of', ?4), "
     "('gap_to', ?5)", 5},
    {"DELETE FROM replicas", 0},
    {"INSERT INTO replicas VALUES(?1, ?2, ?3, 'wanted')", 3}};
/* clang-format on */

void dbr_recovery_inherit(struct dbr_commands *c, const struct dbr_successor *successor,
                          uint64_t index)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    const debros_value params[] = {
        dbr_sql_integer(successor->number), dbr_sql_integer(successor->group),
        dbr_sql_text(dbr_peer_id_text(&successor->peer, id)),
        dbr_sql_integer(successor->from_group), dbr_sql_integer(index)};
    if (successor->from_group == 0) {
        dbr_copy_found(c, successor->level);
    }
    for (size_t i = 0; i < sizeof(inherit) / sizeof(*inherit); i++) {
        dbr_commands_add(c, NULL, inherit[i].sql, params, inherit[i].n_params);
    }
}
