#include "cluster/moves/ns_move.h"

#include "base/check.h"
#include "base/reader.h"
#include "cluster/group_end.h"
#include "cluster/groups.h"
#include "cluster/moves/ns_move_sql.h"

enum {
    TARGET,
    SOURCE,
    HOLDER,
    TARGET_CHANGED,
    SOURCE_CHANGED,
    ATTEMPTS,
    BYTES,
    STATUS,
    LEAPS,
    RECOVERED_TO,
    STATE,
    NOTE,
    NAMES,
    N_COLUMNS
};

/* clang-format off */
#define HAS_ENDED "state IN ('done', 'canceled')"

/* The column `name` of the list ?1. */
#define LISTED_NAMES \
    "(WITH RECURSIVE list(name, rest) AS (SELECT '', ?1 || ' ' UNION ALL " \
    "SELECT substr(rest, 1, instr(rest, ' ') - 1), substr(rest, instr(rest, ' ') + 1) " \
    "FROM list WHERE rest <> '') SELECT DISTINCT name FROM list WHERE name <> '')"

#define ROW(word)     KEY_SETTING("name", word)
#define GROUP_OF_NAME GROUP_OF("name")
#define CHANGED(id)   "ifnull((SELECT changed FROM groups WHERE id = " id "), 0)"

/* About the move with the target ?1. */
#define STATE_IS(states)  "(SELECT state FROM moves WHERE target = ?1) IN (" states ")"
#define TARGET_IS(states) "(SELECT state FROM groups WHERE id = ?1) IN (" states ")"
#define MAY_CANCEL \
    "(" STATE_IS("'planned', 'moving'") " OR " STATE_IS("'moved'") " AND NOT EXISTS(" \
    "SELECT 1 FROM groups WHERE id = ?1 AND state = 'ready'))"
#define SET_MOVE(columns) "UPDATE moves SET " columns " WHERE target = ?1"
#define DELETE_ROWS DELETE_MOVE_OF(NAMES_OF("?1"))
#define LEAVE_ASSIGNMENTS \
    "UPDATE replicas SET state = 'left' WHERE group_id = ?1 AND " \
    TARGET_IS("'moving', 'ready'")

static const char require_no_move[] =
    REQUIRE "NOT " HAS("moves_to") " AND NOT EXISTS(SELECT 1 FROM cluster WHERE "
    IS_SETTING_IN_PARTITION("?1") " AND " IS_SETTING("+key", "moves_to") ")";

/* The recovery of a group gives its namespaces another group. So the source counts only
 * after the switch, and the target only before it. A recovery of group 0 can find more
 * moves than may be planned. */
const char dbr_ns_move_query[] =
    "SELECT target, src, holder, " CHANGED("holder") ", " CHANGED("src") ", attempts, "
    "bytes, status, target IN (SELECT again FROM " EMPTIED_GROUPS "), "
    "ifnull(" VALUE_OF("'gap_to'") ", 0), "
    "state, note, ifnull(names, '') FROM (SELECT *, "
    "ifnull((SELECT max(" GROUP_OF_NAME ") FROM " NAMES_OF("moves.target") "), source) "
    "AS src, "
    "ifnull((SELECT max(" GROUP_OF_NAME ") FROM " GONE " WHERE taker = target), target) "
    "AS holder, iif(state = 'switched', "
    "(SELECT group_concat(name, ' ') FROM " GONE " WHERE taker = target), "
    "(SELECT group_concat(name, ' ') FROM " NAMES_OF("moves.target") ")) AS names "
    "FROM moves WHERE iif(?1, target = ?1, NOT " HAS_ENDED ")) ORDER BY target LIMIT 16";
_Static_assert(DBR_NS_MOVES_MAX == 16, "the limit of the query");

const char dbr_ns_move_of_names[] =
    "SELECT value, count(*) FROM " LISTED_NAMES " CROSS JOIN cluster "
    "ON key = " ROW("moves_to") " GROUP BY value";

static const struct {
    const char *sql;
    struct dbr_refusal refusal;
} conditions[] = {
    {REQUIRE "NOT EXISTS(SELECT 1 FROM " LISTED_NAMES
     " WHERE name NOT IN (SELECT name FROM namespaces))",
     {DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_NAMESPACE,
      "one of these namespaces does not exist: `debros ns list` shows the names"}},
    {REQUIRE "NOT EXISTS(SELECT 1 FROM " LISTED_NAMES
     " WHERE " VALUE_OF(ROW("moves_to")) ")",
     {DEBROS_EBUSY, DEBROS_REASON_MOVING,
      "another move has one of these namespaces: wait for its end, or cancel it (debros "
      "ns move --cancel)"}},
    {REQUIRE "(SELECT count(DISTINCT " GROUP_OF_NAME ") FROM " LISTED_NAMES ") = 1",
     {DEBROS_EINVAL, 0,
      "these namespaces are in different groups: move those of each group on their own"}},
    {REQUIRE "(SELECT " GROUP_OF_NAME " FROM " LISTED_NAMES ") IN "
     "(SELECT 0 UNION ALL SELECT id FROM groups WHERE state = 'open')",
     {DEBROS_ESTATE, 0,
      "the group of these namespaces takes no requests yet: see `debros group list`"}}};

static const char *const states[] = {
    [DBR_NS_MOVE_PLANNED] = "planned", [DBR_NS_MOVE_MOVING] = "moving",
    [DBR_NS_MOVE_MOVED] = "moved",     [DBR_NS_MOVE_SWITCHED] = "switched",
    [DBR_NS_MOVE_DONE] = "done",       [DBR_NS_MOVE_CANCELED] = "canceled"};
/* clang-format on */

/* ---- Reading ----------------------------------------------------------------------- */

static const char *text_of(struct dbr_arena *arena, const debros_value *cell)
{
    return dbr_arena_strndup(arena, (const char *)cell->as.bytes.data,
                             cell->as.bytes.len);
}

bool dbr_ns_move_read(struct dbr_ns_move *out, struct dbr_arena *arena,
                      const debros_result *rows, size_t i)
{
    if (rows->n_columns != N_COLUMNS || i >= rows->n_rows) {
        return false;
    }
    const debros_value *row = &rows->cells[i * N_COLUMNS];
    for (size_t k = 0; k < N_COLUMNS; k++) {
        if (row[k].type != (k < STATE ? DEBROS_INTEGER : DEBROS_TEXT)) {
            return false;
        }
    }
    size_t state = 0;
    while (state < DBR_COUNT(states) &&
           !dbr_bytes_equal(row[STATE].as.bytes, dbr_bytes_str(states[state]))) {
        state++;
    }
    *out =
        (struct dbr_ns_move){.target = (uint32_t)row[TARGET].as.integer,
                             .source = (uint32_t)row[SOURCE].as.integer,
                             .holder = (uint32_t)row[HOLDER].as.integer,
                             .leaps = row[LEAPS].as.integer != 0,
                             .recovered_to = (uint64_t)row[RECOVERED_TO].as.integer,
                             .state = (enum dbr_ns_move_state)state,
                             .target_changed = (uint64_t)row[TARGET_CHANGED].as.integer,
                             .source_changed = (uint64_t)row[SOURCE_CHANGED].as.integer,
                             .attempts = (uint32_t)row[ATTEMPTS].as.integer,
                             .bytes = (uint64_t)row[BYTES].as.integer,
                             .status = (int)row[STATUS].as.integer,
                             .note = text_of(arena, &row[NOTE]),
                             .names = text_of(arena, &row[NAMES])};
    return state < DBR_COUNT(states) && out->target != 0 && out->note != NULL &&
           out->names != NULL;
}

static bool has_name(debros_bytes names, debros_bytes name)
{
    struct dbr_reader reader;
    dbr_reader_init(&reader, names);
    while (dbr_reader_left(&reader) > 0) {
        if (dbr_bytes_equal(dbr_reader_until(&reader, ' '), name)) {
            return true;
        }
    }
    return false;
}

size_t dbr_ns_move_count_names(const char *names)
{
    struct dbr_reader reader;
    size_t n = 0;
    dbr_reader_init(&reader, dbr_bytes_str(names));
    while (dbr_reader_left(&reader) > 0 && n <= DBR_NS_MOVE_NAMES_MAX) {
        debros_bytes name = dbr_reader_until(&reader, ' ');
        debros_bytes before =
            dbr_bytes(names, (size_t)(name.data - (const uint8_t *)names));
        n += name.len > 0 && !has_name(before, name);
    }
    return n;
}

/* ---- Before the writes wait -------------------------------------------------------- */

size_t dbr_ns_move_plan(struct dbr_commands *c, const char *names, uint32_t max_groups)
{
    static const struct dbr_refusal too_many = {
        DEBROS_EBUSY, 0, "too many moves have not ended: see `debros group list`"};
    debros_value list = dbr_sql_text(names);
    debros_value max = dbr_sql_integer(DBR_NS_MOVES_MAX);
    debros_value kept = dbr_sql_integer(DBR_NS_MOVES_KEPT);
    dbr_groups_make_tables(c);
    dbr_commands_add(c, NULL, CREATE_MOVES, NULL, 0);
    for (size_t i = 0; i < DBR_COUNT(conditions); i++) {
        dbr_commands_add(c, &conditions[i].refusal, conditions[i].sql, &list, 1);
    }
    dbr_commands_add(c, &too_many,
                     REQUIRE "(SELECT count(*) FROM moves WHERE NOT " HAS_ENDED ") < ?1",
                     &max, 1);
    dbr_commands_add(c, NULL,
                     "DELETE FROM moves WHERE target IN (SELECT target FROM moves "
                     "WHERE " HAS_ENDED " ORDER BY target DESC LIMIT -1 OFFSET ?1)",
                     &kept, 1);
    /* The target cannot be an empty group: its log has other indexes. */
    dbr_group_end_one_idle(c);
    size_t at = c->n;
    dbr_commands_add(
        c, NULL, "INSERT INTO groups(state, changed) VALUES('moving', debros_index())",
        NULL, 0);
    dbr_groups_need_room(c, max_groups);
    dbr_commands_add(
        c, NULL,
        "REPLACE INTO moves SELECT (SELECT max(id) FROM groups), " GROUP_OF_NAME
        ", 'planned', 0, 0, 0, '' FROM " LISTED_NAMES " LIMIT 1",
        &list, 1);
    dbr_commands_add(c, NULL,
                     "INSERT INTO cluster SELECT " ROW(
                         "moves_to") ", (SELECT max(id) FROM groups) FROM " LISTED_NAMES,
                     &list, 1);
    return at;
}

void dbr_ns_move_begin_attempt(struct dbr_commands *c, const struct dbr_ns_move *move)
{
    debros_value id = dbr_sql_integer(move->target);
    dbr_groups_begin(c, move->target, move->target_changed);
    dbr_commands_expect(c, 1, REQUIRE TARGET_IS("'moving'"), &id, 1);
    dbr_commands_add(c, NULL, LEAVE_ASSIGNMENTS, &id, 1);
    dbr_commands_add(c, NULL, SET_MOVE("attempts = attempts + 1, status = 0, note = ''"),
                     &id, 1);
}

/* ---- The founder's ----------------------------------------------------------------- */

static void need_founder(struct dbr_commands *c, uint32_t target, uint64_t assignment)
{
    debros_value params[] = {dbr_sql_integer(target), dbr_sql_integer(assignment)};
    dbr_commands_expect(c, 1,
                        REQUIRE TARGET_IS("'moving'") " AND (SELECT state FROM replicas "
                                                      "WHERE number = ?2) = 'founder'",
                        params, 2);
}

void dbr_ns_move_hold(struct dbr_commands *c, uint32_t target, uint64_t assignment,
                      uint64_t bytes)
{
    debros_value params[] = {dbr_sql_integer(target), dbr_sql_integer(bytes)};
    need_founder(c, target, assignment);
    dbr_commands_add(c, NULL, SET_MOVE("state = 'moving', bytes = ?2"), params, 2);
    dbr_commands_add(c, NULL,
                     "INSERT OR IGNORE INTO cluster SELECT " ROW(
                         "moving") ", debros_index() FROM " NAMES_OF("?1"),
                     params, 1);
}

void dbr_ns_move_note(struct dbr_commands *c, uint32_t target, uint64_t assignment,
                      const char *note)
{
    debros_value params[] = {dbr_sql_integer(target), dbr_sql_text(note)};
    need_founder(c, target, assignment);
    dbr_commands_add(c, NULL, SET_MOVE("note = ?2"), params, 2);
}

static void set_failure(struct dbr_commands *c, uint32_t target, int status,
                        const char *why)
{
    debros_value params[] = {dbr_sql_integer(target),
                             {.type = DEBROS_INTEGER, .as.integer = status},
                             dbr_sql_text(why)};
    dbr_commands_add(c, NULL, SET_MOVE("status = ?2, note = ?3"), params, 3);
}

void dbr_ns_move_give_up(struct dbr_commands *c, uint32_t target, uint64_t assignment,
                         int status, const char *why)
{
    debros_value id = dbr_sql_integer(target);
    need_founder(c, target, assignment);
    dbr_groups_raise(c, target);
    dbr_commands_add(c, NULL, LEAVE_ASSIGNMENTS, &id, 1);
    set_failure(c, target, status, why);
}

/* ---- The ends ---------------------------------------------------------------------- */

/* A recovery of group 0 can have opened the target. Then it stays, as any group. */
void dbr_ns_move_cancel(struct dbr_commands *c, uint32_t target, int status,
                        const char *why)
{
    static const struct dbr_refusal too_far = {
        DEBROS_ESTATE, 0,
        "the move is too far to be canceled: wait for its end, and move the namespace "
        "again"};
    debros_value id = dbr_sql_integer(target);
    dbr_commands_add(c, &too_far, REQUIRE MAY_CANCEL, &id, 1);
    dbr_commands_add(c, NULL, DELETE_ROWS, &id, 1);
    dbr_commands_add(c, NULL, LEAVE_ASSIGNMENTS, &id, 1);
    dbr_commands_add(c, NULL,
                     "DELETE FROM groups WHERE id = ?1 AND state IN ('moving', 'ready')",
                     &id, 1);
    dbr_commands_add(c, NULL, SET_MOVE("state = 'canceled'"), &id, 1);
    set_failure(c, target, status, why);
}

void dbr_ns_move_end_reads(struct dbr_commands *c, const struct dbr_ns_move *move)
{
    debros_value id = dbr_sql_integer(move->target);
    dbr_commands_expect(c, 1, REQUIRE STATE_IS("'moving'") " AND " TARGET_IS("'ready'"),
                        &id, 1);
    dbr_commands_add(c, NULL, SET_MOVE("state = 'moved', note = ''"), &id, 1);
    dbr_commands_add(
        c, NULL, "REPLACE INTO cluster SELECT " ROW("moved") ", 1 FROM " NAMES_OF("?1"),
        &id, 1);
}

void dbr_ns_move_switch(struct dbr_commands *c, const struct dbr_ns_move *move)
{
    debros_value params[] = {dbr_sql_integer(move->target),
                             dbr_sql_integer(move->source)};
    dbr_commands_expect(
        c, 1,
        REQUIRE STATE_IS("'moved'") " AND NOT EXISTS(SELECT 1 FROM " NAMES_OF(
            "?1") " WHERE " GROUP_OF_NAME " <> ?2)",
        params, 2);
    dbr_commands_add(
        c, NULL,
        "REPLACE INTO cluster SELECT " KEY_GONE("name", "?2") ", ?1 FROM " NAMES_OF("?1"),
        params, 2);
    dbr_commands_add(
        c, NULL, "REPLACE INTO cluster VALUES(" KEY_SWITCHED("?1") ", debros_index())",
        params, 1);
    dbr_commands_add(
        c, NULL,
        "REPLACE INTO cluster SELECT " KEY_PLACE("name") ", ?1 FROM " NAMES_OF("?1"),
        params, 1);
    dbr_commands_add(c, NULL, DELETE_ROWS, params, 1);
    dbr_commands_add(c, NULL, SET_MOVE("state = 'switched', source = ?2"), params, 2);
    dbr_commands_expect(
        c, 1, "UPDATE groups SET state = 'open' WHERE id = ?1 AND state = 'ready'",
        params, 1);
    dbr_groups_raise(c, move->target);
    dbr_groups_raise(c, move->source);
}

void dbr_ns_move_finish(struct dbr_commands *c, const struct dbr_ns_move *move)
{
    debros_value id = dbr_sql_integer(move->target);
    dbr_commands_expect(c, 1, SET_MOVE("state = 'done'") " AND state = 'switched'", &id,
                        1);
    dbr_commands_add(c, NULL, DELETE_ALL(GONE " WHERE taker = ?1"), &id, 1);
    dbr_commands_add(
        c, NULL,
        DELETE_ALL(SWITCHED_TARGETS " WHERE target NOT IN (SELECT taker FROM " GONE ")"),
        NULL, 0);
    dbr_group_end_note_move(c, move->source);
    dbr_groups_raise(c, move->source);
}

void dbr_ns_move_need_none(struct dbr_commands *c, const char *ns)
{
    static const struct dbr_refusal moves = {
        DEBROS_EBUSY, DEBROS_REASON_MOVING,
        "the namespace moves to another group: wait for that, or cancel it (debros ns "
        "move --cancel)"};
    debros_value name = dbr_sql_text(ns);
    dbr_commands_add(c, &moves, require_no_move, &name, 1);
}

/* ---- In the target ----------------------------------------------------------------- */

void dbr_ns_move_found(struct dbr_commands *c, const char *names, uint64_t clock_ms)
{
    debros_value list = dbr_sql_text(names);
    debros_value clock = dbr_sql_integer(clock_ms > 0 ? clock_ms : 1);
    dbr_commands_add(c, NULL, "INSERT INTO cluster VALUES('clock', ?1)", &clock, 1);
    dbr_commands_add(c, NULL,
                     "INSERT INTO cluster SELECT " ROW("moved") ", 1 FROM " LISTED_NAMES,
                     &list, 1);
    dbr_commands_add(
        c, NULL, "INSERT INTO namespaces SELECT name, debros_index() FROM " LISTED_NAMES,
        &list, 1);
}

/* As for a successor, so that the files go on remembering their requests. */
void dbr_ns_move_skip(struct dbr_commands *c, uint64_t from, uint64_t to)
{
    const debros_value params[] = {dbr_sql_integer(from), dbr_sql_integer(to)};
    dbr_commands_add(
        c, NULL, "INSERT INTO cluster VALUES('gap_from', ?1), ('gap_to', ?2)", params, 2);
}
