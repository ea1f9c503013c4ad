#include "cluster/recovery/report.h"

#include "base/buf.h"
#include "base/check.h"
#include "cluster/groups.h"
#include "cluster/moves/ns_move_sql.h"
#include "cluster/recovery/moves.h"
#include "cluster/recovery/sql.h"

enum { KIND, KEY, VALUE, N_COLUMNS };
enum { COPIED, SUCCESSOR_OF, IS_OPEN_COPY, N_HEADS }; /* the first rows */

#define ROWS_EACH 64 /* in one statement */

/* clang-format off */
/* The kinds of the rows in the table `report`. */
#define RULE   "1" /* a grant or a setting */
#define CLIENT "2"
#define ASSIGNMENT   "3"
#define HOLDS  "4" /* a name that stays in the group; the value: whether it is listed */
#define GAVE   "5" /* a name whose move is not finished; the value: its target */
#define PARENT "6" /* the report decides its rules; the value: it may add grants */
#define FIRST  "7" /* such a target; the value: an assignment of its last attempt */
#define SINCE  "8" /* the rowid of the first recovery after the copy, and its index */
#define ALONE  "9" /* the assignment of dbr_recovery_go_alone() */
#define OF(kind) "(SELECT key FROM report WHERE kind = " kind ")"

const char dbr_report_query[] =
    "SELECT 0, 0, max(value) FROM cluster WHERE key IN ('copied', 'inherited') UNION ALL "
    "SELECT 0, 1, ifnull(" VALUE_OF("'heir_of'") ", 0) UNION ALL "
    "SELECT 0, 2, " VALUE_OF("'open'") " IS NOT NULL UNION ALL "
    "SELECT " RULE ", key, value FROM cluster WHERE " IS_COPIED("key")
    " AND NOT " IS_OF_MOVE("key") " UNION ALL "
    "SELECT " CLIENT ", peer, 0 FROM clients UNION ALL "
    "SELECT " ASSIGNMENT ", number, state || ' ' || peer FROM replicas UNION ALL "
    "SELECT " ALONE ", number, 0 FROM replicas "
    "WHERE " VALUE_OF("'alone'") " = " VALUE_OF("'copied'") " UNION ALL "
    "SELECT " HOLDS ", name, 1 FROM namespaces UNION ALL "
    "SELECT " HOLDS ", name, 0 FROM " KEPT_NAMES " UNION ALL "
    "SELECT " FIRST ", target, seat FROM " FIRST_ASSIGNMENTS " UNION ALL "
    "SELECT " GAVE ", name, taker FROM " GONE " UNION ALL "
    "SELECT " GAVE ", name, target FROM " MOVING_NAMESPACES " "
    "WHERE " HAS_ROW(KEY_SETTING("name", "moved")) " "
    "ORDER BY 1, 2";

/* ?1 is the group, ?2 its `copied`, ?3 whether it is open, and ?4 who reports. */
#define IS_OLD(rowid) rowid " < " OF(SINCE)
#define RECOVERED "(SELECT value FROM report WHERE kind = " SINCE ")"
#define IS_ERASING(name) HAS_ROW(KEY_SETTING(name, "erasing"))
#define IS_NEW(name) \
    "EXISTS(SELECT 1 FROM namespaces AS n WHERE n.name = " name " AND n.created > " \
    RECOVERED ")"
#define MERGES    "EXISTS" OF(PARENT)
#define REPORTED \
    "(SELECT p.value FROM report AS p WHERE p.kind = " RULE " AND p.key = cluster.key)"
#define MAY_ADD(key) \
    "(SELECT p.value FROM report AS p WHERE p.kind = " PARENT " AND p.key = " \
    NS_IN(key) ")"
#define IS_DECIDED \
    IS_OLD("cluster.rowid") " AND " IS_COPIED("key") " AND " NS_IN("key") " IN " \
    OF(PARENT)
/* A row from a report counts as one from before the recovery. */
#define OLD_ROWID "(SELECT min(min(rowid), 0) FROM cluster) - row_number() OVER ()"
/* A namespace only moves to groups with higher numbers. A successor has the place of the
 * group that it follows. */
#define RANK(group) \
    "ifnull((SELECT min(lost) FROM " LOST_GROUPS " " \
    "WHERE heir <> 0 AND heir = " group "), " group ")"
/* About a row HOLDS or GAVE. */
#define TAKER \
    "ifnull((SELECT ifnull(" SUCCESSOR_OF_GROUP("g.value")                               \
    ", g.value) FROM report AS g "                                                       \
    "WHERE g.kind = " GAVE " AND g.key = report.key), ?1)"
#define IS_NAME "kind IN (" HOLDS ", " GAVE ")"
/* About a row of `namespaces`: the group has given it to one that has not reported. */
#define IS_MISSING \
    MERGES " AND " GROUP_OF("name") " = ?1 AND created <= " RECOVERED \
    " AND name NOT IN (SELECT key FROM report WHERE " IS_NAME ")"

struct step {
    const char *sql;
    size_t n_params;
};

static const char require_away[] =
    REQUIRE "(" IS_UNKNOWN("?1") " OR ?1 IN (SELECT id FROM groups WHERE state = "
    "'away'))";
static const char create_table[] =
    "CREATE TABLE IF NOT EXISTS report(kind, key, value, PRIMARY KEY(kind, key)) "
    "WITHOUT ROWID";
static const char note_successor[] =
    "INSERT OR IGNORE INTO cluster VALUES(" KEY_LOST("?1") ", ?2)";

/* The founder of an earlier attempt of a move can lead a log of its own. */
static const char require_last_attempt[] =
    REQUIRE "(?3 OR (SELECT ifnull(max(key), 0) FROM report WHERE kind = " ASSIGNMENT
    ") >= "
    "ifnull(" VALUE_OF(KEY_HANDED("?1")) ", 0))";

#define KEEP_ONLY(kind) \
    "UPDATE replicas SET state = 'lost' WHERE group_id = ?1 AND " IS_LIVE " " \
    "AND EXISTS" OF(kind) " AND number NOT IN " OF(kind)

static const struct step merge[] = {
    {KEEP_ONLY(ALONE) " AND EXISTS(SELECT 1 FROM replicas WHERE " IS_LIVE " "
     "AND number IN " OF(ALONE) ")", 1},

    /* A source that has not stopped keeps its namespaces: the move may have been
     * canceled. So does one whose target has left nothing. */
    {"REPLACE INTO cluster SELECT " KEY_PLACE("name") ", ?1 FROM " GONE
     " WHERE ?3 AND giver = ?1 "
     "AND " GROUP_OF("name") " IN (SELECT id FROM groups WHERE id = taker "
     "AND state = 'away') "
     "AND " VALUE_OF(KEY_HANDED("taker")) " IS NULL AND name IN " OF(HOLDS) " "
     "AND name NOT IN " OF(GAVE), 3},
    {"UPDATE report SET value = ?1 WHERE kind = " GAVE " AND ("
     VALUE_OF(KEY_EMPTIED("report.value")) " IS NOT NULL "
     "OR " SUCCESSOR_OF_GROUP("report.value")
     " = 0)", 1},

    /* A copy that group 0 knows, or an older one, changes nothing. Nor does one that is
     * not open: its group may have begun again without it. */
    {"DELETE FROM report WHERE ?2 <= " VALUE_OF(KEY_SURE("?1")) " OR NOT ?3 AND (kind <> "
     ASSIGNMENT
     " OR ?1 IN (SELECT id FROM groups) AND " VALUE_OF(KEY_HANDED("?1")) " IS NULL)", 3},
    {"INSERT INTO report SELECT " PARENT ", '*', 0 WHERE ?3 AND EXISTS"
    OF(ASSIGNMENT), 3},
    {"INSERT OR IGNORE INTO groups(id, state, changed) "
     "SELECT id, 'away', " HIGH_CHANGED " FROM (SELECT ?1 AS id UNION SELECT " TAKER
     " FROM report WHERE " IS_NAME ") WHERE id <> 0", 1},

    /* What has happened since then is newer than the copy, also if group 0 was recovered
     * again. */
    {"INSERT INTO report SELECT " SINCE ", " ROWID_OF("row_key") ", entry "
     "FROM (SELECT row_key, entry FROM " RECOVERIES " WHERE leap > ?2 "
     "UNION ALL SELECT key, value FROM cluster WHERE key = 'recovered') "
     "ORDER BY 2 LIMIT 1", 2},

    /* The names. */
    {"DELETE FROM report WHERE kind = " HOLDS " AND iif(" IS_NEW("report.key") ", "
     "NOT value, "
     RANK(GROUP_OF("report.key")) " > " RANK(TAKER) ")", 1},
    {"DELETE FROM report WHERE kind = " GAVE " AND " RANK(GROUP_OF("report.key")) " > "
     RANK(TAKER) " AND key NOT IN " OF(HOLDS), 1},
    {"INSERT OR IGNORE INTO report SELECT " PARENT ", parent, "
     "?2 > ifnull(" VALUE_OF(KEY_AWAY("?1")) ", 0) AND (" GROUP_OF("parent") " <> 0 "
     "OR parent NOT IN (SELECT name FROM namespaces)) "
     "FROM (SELECT " PARENT_OF("key") " AS parent FROM report WHERE kind = " HOLDS
     ")", 2},
    {"UPDATE groups SET changed = changed + 1 "
     "WHERE id IN (SELECT " GROUP_OF("report.key") " "
     "FROM report WHERE " IS_NAME " UNION SELECT " TAKER " FROM report "
     "WHERE " IS_NAME ")", 1},
    {"INSERT OR IGNORE INTO namespaces SELECT key, 1 FROM report WHERE kind = " GAVE " "
     "AND " GROUP_OF("report.key") " <> " TAKER " "
     "AND NOT " IS_DROPPED(PARENT_OF("report.key")), 1},
    {"REPLACE INTO cluster SELECT " KEY_PLACE("key") ", " TAKER " FROM report "
     "WHERE " IS_NAME, 1},
    {"REPLACE INTO cluster SELECT " KEY_GONE("key", "?1") ", value FROM report "
     "WHERE kind = " GAVE " AND value <> ?1", 1},
    {"REPLACE INTO cluster SELECT " KEY_HANDED("key") ", value FROM report "
     "WHERE kind = " FIRST
     " AND key IN (SELECT id FROM groups WHERE state = 'away')", 0},

    /* Their grants and settings. */
    {"DELETE FROM cluster WHERE " IS_DECIDED " AND (" REPORTED " IS NULL OR " IS_GRANT " "
     "AND " REPORTED " <> " ROLES " AND NOT " MAY_ADD("cluster.key") ")", 0},
    {"UPDATE cluster SET value = " REPORTED " || substr(value, instr(value, ' ') + 1) "
     "WHERE " IS_GRANT " AND " IS_DECIDED " AND " REPORTED " <> " ROLES, 0},
    {"UPDATE cluster SET value = " REPORTED " WHERE " IS_SETTING("key", "*") " "
     "AND " IS_DECIDED
     " AND NOT " IS_SETTING("key", "erasing") " AND " REPORTED " <> value", 0},
    {"INSERT OR IGNORE INTO cluster(rowid, key, value) SELECT " OLD_ROWID ", key, "
     "CASE WHEN " IS_GRANT " THEN value || unixepoch('now') || ' ' || ?4 || ' "
     "recovered' "
     "WHEN " IS_SETTING("key", "erasing") " THEN debros_index() ELSE value END "
     "FROM report "
     "WHERE kind = " RULE " AND " NS_IN("key") " IN " OF(PARENT) " "
     "AND (" IS_SETTING("key", "*") " OR " MAY_ADD("report.key") ") "
     "AND (" IS_SETTING("key", "partitions") " "
     "OR NOT " IS_ERASING(NS_IN("report.key")) ") "
     "AND ifnull(" IS_OLD(ROWID_OF(KEY_ENDED("report.key"))) ", 1)", 4},

    /* The list. A missing namespace must not seem empty, so it counts as dropped. */
    {"INSERT OR IGNORE INTO cluster(rowid, key, value) SELECT " OLD_ROWID ", "
     KEY_SETTING("name", "dropped") ", unixepoch('now') FROM namespaces "
     "WHERE " IS_MISSING " AND NOT instr(name, '~')", 1},
    {"DELETE FROM namespaces WHERE " IS_MISSING " OR created <= " RECOVERED
     " AND name IN (SELECT key FROM report WHERE kind = " HOLDS " AND NOT value) "
     "OR " PARENT_OF("name") " IN " OF(PARENT) " AND " IS_DROPPED(PARENT_OF("name")), 1},
    {"INSERT OR IGNORE INTO namespaces SELECT name, iif(" GROUP_OF("name") " = 0, "
     "debros_index(), 1) "
     "FROM (SELECT key AS name FROM report WHERE kind = " HOLDS " AND value UNION "
     "SELECT " PARENT_OF("key") " FROM report WHERE kind = " HOLDS " AND value) "
     "WHERE NOT " IS_DROPPED(PARENT_OF("name")), 0},

    /* The admin keys. Those that came with a new join stay, and so does the last. */
    {"INSERT OR IGNORE INTO report SELECT " CLIENT ", value, 0 FROM cluster "
     "WHERE " IS_AMONG(OPERATOR_KEYS) " AND NOT " IS_OLD("cluster.rowid"), 0},
    {"DELETE FROM clients WHERE " MERGES " AND peer NOT IN " OF(CLIENT) " AND ("
     HAS_LASTING_ADMIN " OR EXISTS(SELECT 1 FROM clients WHERE peer IN " OF(CLIENT)
     "))", 0},
    {DELETE_ALL(OPERATOR_KEYS " WHERE admin NOT IN (SELECT peer FROM clients)"), 0},

    /* The assignments. */
    {KEEP_ONLY(ASSIGNMENT), 1},
    {"REPLACE INTO replicas(number, group_id, peer, state) SELECT key, ?1, "
     "substr(value, instr(value, ' ') + 1), substr(value, 1, instr(value, ' ') - 1) "
     "FROM report WHERE kind = " ASSIGNMENT, 1},

    {"UPDATE groups SET state = 'open', changed = max(changed, ?2, " LAST_LEAP ") + 1 "
     "WHERE id = ?1 AND (?3 OR " VALUE_OF(KEY_HANDED("?1")) " IS NOT NULL)", 3},
    {"UPDATE replicas SET state = 'wanted' WHERE group_id = ?1 AND state = 'founder' "
     "AND ?1 IN (SELECT id FROM groups WHERE state = 'open')", 1},
    {"DELETE FROM cluster WHERE key IN (" KEYS_OF_AWAY("?1") ") "
     "AND ?1 IN (SELECT id FROM groups WHERE state = 'open')", 1},
    {"DELETE FROM report", 0}};
/* clang-format on */

/* More statements than struct dbr_commands takes. */
struct list {
    struct dbr_commands some;
    struct dbr_buf statements;
    struct dbr_buf expect;
    bool failed;
};

static void flush(struct list *list)
{
    struct dbr_commands *c = &list->some;
    dbr_buf_add(&list->statements, c->statements, c->n * sizeof(*c->statements));
    dbr_buf_add(&list->expect, c->expect, c->n * sizeof(*c->expect));
    list->failed = list->failed || c->failed;
    dbr_commands_init(c, c->arena);
}

static void add(struct list *list, const char *sql, const debros_value *params, size_t n)
{
    dbr_commands_add(&list->some, NULL, sql, params, n);
    flush(list);
}

static void add_rows(struct list *list, const debros_value *cells, size_t n)
{
    struct dbr_buf sql = {0};
    dbr_buf_str(&sql, "INSERT OR IGNORE INTO report VALUES(?,?,?)");
    for (size_t i = 1; i < n; i++) {
        dbr_buf_str(&sql, ",(?,?,?)");
    }
    dbr_buf_u8(&sql, 0);
    list->failed = list->failed || sql.failed;
    add(list, sql.failed ? "" : (const char *)sql.data, cells, n * N_COLUMNS);
    dbr_buf_finish(&sql);
}

static debros_value head(const debros_result *rows, size_t which)
{
    return rows->cells[which * N_COLUMNS + VALUE];
}

static bool is_valid(const debros_result *rows)
{
    bool is_good = rows->n_columns == N_COLUMNS && rows->n_rows >= N_HEADS;
    for (size_t i = 0; is_good && i < N_HEADS; i++) {
        is_good = head(rows, i).type == DEBROS_INTEGER;
    }
    return is_good;
}

static void add_all(struct list *list, uint32_t group, const char *by,
                    const debros_result *rows)
{
    const debros_value params[] = {dbr_sql_integer(group), head(rows, COPIED),
                                   head(rows, IS_OPEN_COPY), dbr_sql_text(by)};
    const debros_value lost[] = {head(rows, SUCCESSOR_OF), params[0]};
    dbr_groups_allow_partitions(&list->some);
    flush(list);
    dbr_commands_expect(&list->some, 1, require_away, params, 1);
    dbr_recovery_triggers(&list->some);
    if (lost[0].as.integer != 0) { /* group 0 may not know that */
        dbr_commands_add(&list->some, NULL, note_successor, lost, 2);
        dbr_recovery_retire(&list->some, (uint32_t)lost[0].as.integer);
    }
    add(list, create_table, NULL, 0);
    for (size_t i = N_HEADS; i < rows->n_rows; i += ROWS_EACH) {
        size_t left = rows->n_rows - i;
        add_rows(list, &rows->cells[i * N_COLUMNS], left < ROWS_EACH ? left : ROWS_EACH);
    }
    dbr_commands_expect(&list->some, 1, require_last_attempt, params, 3);
    for (size_t i = 0; i < DBR_COUNT(merge); i++) {
        add(list, merge[i].sql, params, merge[i].n_params);
    }
    dbr_move_recovery_settle(&list->some);
    dbr_recovery_note_absent(&list->some, group);
    flush(list);
}

int dbr_report_build(struct dbr_sql_transaction *out, struct dbr_arena *arena,
                     uint32_t group, const struct dbr_peer_id *by,
                     const debros_result *rows)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct list list = {0};
    if (!is_valid(rows)) {
        return DEBROS_EPROTO;
    }
    dbr_commands_init(&list.some, arena);
    add_all(&list, group, dbr_peer_id_text(by, id), rows);
    bool failed = list.failed || list.statements.failed || list.expect.failed;
    *out = (struct dbr_sql_transaction){.ns = DBR_SQL_SYSTEM_NAMESPACE};
    if (!failed) {
        out->statements =
            dbr_arena_memdup(arena, list.statements.data, list.statements.len);
        out->expect = dbr_arena_memdup(arena, list.expect.data, list.expect.len);
        out->n_statements = list.expect.len / sizeof(*out->expect);
    }
    dbr_buf_finish(&list.statements);
    dbr_buf_finish(&list.expect);
    return out->statements != NULL && out->expect != NULL ? 0 : DEBROS_ENOMEM;
}
