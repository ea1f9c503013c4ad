#include "cluster/report.h"

#include "base/buf.h"
#include "base/check.h"
#include "cluster/groups.h"
#include "cluster/move_recovery.h"
#include "cluster/ns_move_sql.h"
#include "cluster/recovery_sql.h"

enum { KIND, KEY, VALUE, N_COLUMNS };
enum { COPIED, HEIR_OF, IS_OPEN_COPY, N_HEADS }; /* the first rows */

#define ROWS_EACH 64 /* in one statement */

/* clang-format off */
/* The kinds of the rows in the table `report`. */
#define RULE   "1" /* a grant or a setting */
#define CLIENT "2"
#define SEAT   "3"
#define HOLDS  "4" /* a name that stays in the group; the value: whether it is listed */
#define GAVE   "5" /* a name whose move is not finished; the value: its target */
#define PARENT "6" /* the report decides its rules; the value: it may add grants */
#define FIRST  "7" /* such a target; the value: a seat of its last attempt */
#define OF(kind) "(SELECT key FROM report WHERE kind = " kind ")"

const char dbr_report_query[] =
    "SELECT 0, 0, max(value) FROM cluster WHERE key IN ('copied', 'inherited') UNION ALL "
    "SELECT 0, 1, ifnull(" ROW("'heir_of'") ", 0) UNION ALL "
    "SELECT 0, 2, " ROW("'open'") " IS NOT NULL UNION ALL "
    "SELECT " RULE ", key, value FROM cluster WHERE " IS_COPIED("key")
    " AND NOT " IS_OF_MOVE("key") " UNION ALL "
    "SELECT " CLIENT ", peer, 0 FROM clients UNION ALL "
    "SELECT " SEAT ", number, state || ' ' || peer FROM replicas UNION ALL "
    "SELECT " HOLDS ", name, 1 FROM namespaces UNION ALL "
    "SELECT " HOLDS ", substr(key, 6), 0 FROM cluster WHERE key GLOB 'kept:*' UNION ALL "
    "SELECT " FIRST ", CAST(substr(key, 7) AS INTEGER), value FROM cluster "
    "WHERE key GLOB 'first:*' UNION ALL "
    "SELECT " GAVE ", name, taker FROM " GONE " UNION ALL "
    "SELECT " GAVE ", " NAME_IN("key") ", value FROM cluster WHERE key GLOB "
    "'ns:*:moves_to' "
    "AND " ROW("'ns:' || " NAME_IN("cluster.key") " || ':moved'") " IS NOT NULL "
    "ORDER BY 1, 2";

/* ?1 is the group, ?2 its `copied`, ?3 whether it is open, and ?4 who reports. */
#define NS_IN(key) \
    "substr(" key ", instr(" key ", ':') + 1, " \
    "instr(substr(" key ", instr(" key ", ':') + 1), ':') - 1)"
#define IS_DROPPED(name) \
    "EXISTS(SELECT 1 FROM cluster AS d WHERE d.key IN " \
    "('ns:' || " name " || ':dropped', 'ns:' || " name " || ':erasing'))"
#define IS_ERASING(name) \
    "EXISTS(SELECT 1 FROM cluster AS e WHERE e.key = 'ns:' || " name " || ':erasing')"
#define IS_NEW(name) \
    "EXISTS(SELECT 1 FROM namespaces AS n WHERE n.name = " name " AND n.created > " \
    ROW("'recovered'") ")"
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
/* A namespace only moves to groups with higher numbers. An heir has the place of the
 * group that it follows. */
#define RANK(group) \
    "ifnull((SELECT min(CAST(substr(l.key, 6) AS INTEGER)) FROM cluster AS l " \
    "WHERE l.key GLOB 'lost:*' AND l.value <> 0 AND l.value = " group "), " group ")"
/* About a row HOLDS or GAVE. */
#define TAKER \
    "ifnull((SELECT ifnull(" ROW_OF("lost", "g.value") ", g.value) FROM report AS g " \
    "WHERE g.kind = " GAVE " AND g.key = report.key), ?1)"
#define IS_NAME "kind IN (" HOLDS ", " GAVE ")"
/* About a row of `namespaces`: the group has given it to one that has not reported. */
#define IS_MISSING \
    MERGES " AND " AT("name") " = ?1 AND created <= " ROW("'recovered'") \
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
static const char note_heir[] = "INSERT OR IGNORE INTO cluster VALUES('lost:' || ?1, ?2)";

/* The founder of an earlier attempt of a move can lead a log of its own. */
static const char require_last_attempt[] =
    REQUIRE "(?3 OR (SELECT ifnull(max(key), 0) FROM report WHERE kind = " SEAT ") >= "
    "ifnull(" ROW_OF("handed", "?1") ", 0))";

static const struct step merge[] = {
    /* A source that has not stopped keeps its namespaces: the move may have been
     * canceled. So does one whose target has left nothing. */
    {"REPLACE INTO cluster SELECT 'at:' || name, ?1 FROM " GONE
     " WHERE ?3 AND giver = ?1 "
     "AND " AT("name") " IN (SELECT id FROM groups WHERE id = taker AND state = 'away') "
     "AND " ROW_OF("handed", "taker") " IS NULL AND name IN " OF(HOLDS) " "
     "AND name NOT IN " OF(GAVE), 3},
    {"UPDATE report SET value = ?1 WHERE kind = " GAVE " AND ("
     ROW_OF("emptied", "report.value") " IS NOT NULL OR " ROW_OF("lost", "report.value")
     " = 0)", 1},

    /* A copy that group 0 knows, or an older one, changes nothing. Nor does one that is
     * not open: its group may have begun again without it. */
    {"DELETE FROM report WHERE ?2 <= " ROW_OF("sure", "?1") " OR NOT ?3 AND (kind <> "
     SEAT
     " OR ?1 IN (SELECT id FROM groups) AND " ROW_OF("handed", "?1") " IS NULL)", 3},
    {"INSERT INTO report SELECT " PARENT ", '*', 0 WHERE ?3 AND EXISTS" OF(SEAT), 3},
    {"INSERT OR IGNORE INTO groups(id, state, changed) "
     "SELECT id, 'away', " HIGH_CHANGED " FROM (SELECT ?1 AS id UNION SELECT " TAKER
     " FROM report WHERE " IS_NAME ") WHERE id <> 0", 1},

    /* The names. */
    {"DELETE FROM report WHERE kind = " HOLDS " AND iif(" IS_NEW("report.key") ", "
     "NOT value, "
     RANK(AT("report.key")) " > " RANK(TAKER) ")", 1},
    {"DELETE FROM report WHERE kind = " GAVE " AND " RANK(AT("report.key")) " > "
     RANK(TAKER) " AND key NOT IN " OF(HOLDS), 1},
    {"INSERT OR IGNORE INTO report SELECT " PARENT ", parent, "
     "?2 > ifnull(" ROW_OF("away", "?1") ", 0) AND (" AT("parent") " <> 0 "
     "OR parent NOT IN (SELECT name FROM namespaces)) "
     "FROM (SELECT " PARENT_OF("key") " AS parent FROM report WHERE kind = " HOLDS
     ")", 2},
    {"UPDATE groups SET changed = changed + 1 WHERE id IN (SELECT " AT("report.key") " "
     "FROM report WHERE " IS_NAME " UNION SELECT " TAKER " FROM report "
     "WHERE " IS_NAME ")", 1},
    {"INSERT OR IGNORE INTO namespaces SELECT key, 1 FROM report WHERE kind = " GAVE " "
     "AND " AT("report.key") " <> " TAKER " "
     "AND NOT " IS_DROPPED(PARENT_OF("report.key")), 1},
    {"REPLACE INTO cluster SELECT 'at:' || key, " TAKER " FROM report WHERE " IS_NAME, 1},
    {"REPLACE INTO cluster SELECT " GONE_KEY("key", "?1") ", value FROM report "
     "WHERE kind = " GAVE " AND value <> ?1", 1},
    {"REPLACE INTO cluster SELECT 'handed:' || key, value FROM report WHERE kind = " FIRST
     " AND key IN (SELECT id FROM groups WHERE state = 'away')", 0},

    /* Their grants and settings. */
    {"DELETE FROM cluster WHERE " IS_DECIDED " AND (" REPORTED " IS NULL OR key GLOB "
     "'may:*' "
     "AND " REPORTED " <> " ROLES " AND NOT " MAY_ADD("cluster.key") ")", 0},
    {"UPDATE cluster SET value = " REPORTED " || substr(value, instr(value, ' ') + 1) "
     "WHERE key GLOB 'may:*' AND " IS_DECIDED " AND " REPORTED " <> " ROLES, 0},
    {"UPDATE cluster SET value = " REPORTED " WHERE key GLOB 'ns:*' AND " IS_DECIDED
     " AND key NOT GLOB '*:erasing' AND " REPORTED " <> value", 0},
    {"INSERT OR IGNORE INTO cluster(rowid, key, value) SELECT " OLD_ROWID ", key, "
     "CASE WHEN key GLOB 'may:*' THEN value || unixepoch('now') || ' ' || ?4 || ' "
     "recovered' "
     "WHEN key GLOB '*:erasing' THEN debros_index() ELSE value END FROM report "
     "WHERE kind = " RULE " AND " NS_IN("key") " IN " OF(PARENT) " "
     "AND (key GLOB 'ns:*' OR " MAY_ADD("report.key") ") "
     "AND (key GLOB 'ns:*:partitions' OR NOT " IS_ERASING(NS_IN("report.key")) ") "
     "AND " ROW_OF("ended", "report.key") " IS NULL", 4},

    /* The list. A missing namespace must not seem empty, so it counts as dropped. */
    {"INSERT OR IGNORE INTO cluster(rowid, key, value) SELECT " OLD_ROWID ", "
     "'ns:' || name || ':dropped', unixepoch('now') FROM namespaces "
     "WHERE " IS_MISSING " AND NOT instr(name, '~')", 1},
    {"DELETE FROM namespaces WHERE " IS_MISSING " OR created <= " ROW("'recovered'")
     " AND name IN (SELECT key FROM report WHERE kind = " HOLDS " AND NOT value) "
     "OR " PARENT_OF("name") " IN " OF(PARENT) " AND " IS_DROPPED(PARENT_OF("name")), 1},
    {"INSERT OR IGNORE INTO namespaces SELECT name, iif(" AT("name") " = 0, "
     "debros_index(), 1) "
     "FROM (SELECT key AS name FROM report WHERE kind = " HOLDS " AND value UNION "
     "SELECT " PARENT_OF("key") " FROM report WHERE kind = " HOLDS " AND value) "
     "WHERE NOT " IS_DROPPED(PARENT_OF("name")), 0},

    /* The admin keys. Those that came with a new join stay, and so does the last. */
    {"INSERT OR IGNORE INTO report SELECT " CLIENT ", value, 0 FROM cluster "
     "WHERE key GLOB 'operator:*' AND NOT " IS_OLD("cluster.rowid"), 0},
    {"DELETE FROM clients WHERE " MERGES " AND peer NOT IN " OF(CLIENT) " AND ("
     HAS_LASTING_ADMIN " OR EXISTS(SELECT 1 FROM clients WHERE peer IN " OF(CLIENT)
     "))", 0},
    {"DELETE FROM cluster WHERE key GLOB 'operator:*' "
     "AND value NOT IN (SELECT peer FROM clients)", 0},

    /* The seats. */
    {"UPDATE replicas SET state = 'lost' WHERE group_id = ?1 AND " IS_LIVE " "
     "AND EXISTS" OF(SEAT) " AND number NOT IN " OF(SEAT), 1},
    {"REPLACE INTO replicas(number, group_id, peer, state) SELECT key, ?1, "
     "substr(value, instr(value, ' ') + 1), substr(value, 1, instr(value, ' ') - 1) "
     "FROM report WHERE kind = " SEAT, 1},

    {"UPDATE groups SET state = 'open', changed = max(changed, ?2) + 1 WHERE id = ?1 "
     "AND (?3 OR " ROW_OF("handed", "?1") " IS NOT NULL)", 3},
    {"UPDATE replicas SET state = 'wanted' WHERE group_id = ?1 AND state = 'founder' "
     "AND ?1 IN (SELECT id FROM groups WHERE state = 'open')", 1},
    {"DELETE FROM cluster WHERE key IN ('away:' || ?1, 'sure:' || ?1, 'handed:' || ?1) "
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
    const debros_value lost[] = {head(rows, HEIR_OF), params[0]};
    dbr_groups_allow_partitions(&list->some);
    flush(list);
    dbr_commands_expect(&list->some, 1, require_away, params, 1);
    dbr_recovery_triggers(&list->some);
    if (lost[0].as.integer != 0) { /* group 0 may not know that */
        dbr_commands_add(&list->some, NULL, note_heir, lost, 2);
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
