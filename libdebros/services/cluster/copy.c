#include "cluster/copy.h"

#include <stdlib.h>

#include "access/journal.h"
#include "base/check.h"
#include "base/reader.h"
#include "cluster/moves/ns_move_sql.h"

enum { TABLE, KEY, VALUE, N_COLUMNS };
enum { OF_CLUSTER, OF_NAMESPACES, OF_CLIENTS, OF_REPLICAS, OF_COPIED, N_TABLES };

/* clang-format off */
#define IS_OPEN_GROUP "EXISTS(SELECT 1 FROM groups WHERE id = ?1 AND state = 'open')"
#define ASSIGNMENTS \
    "SELECT 3, CAST(number AS TEXT), state || ' ' || peer FROM replicas WHERE "
#define IN_SCOPES(is) " FROM scopes CROSS JOIN cluster ON " is " WHERE " IS_COPIED("key")

/* The value of the row `moving` is an index of the group's own log: see ns_move.h. */
#define IS_HOLD(key) IS_SETTING(key, "moving")
#define COMPARED     "iif(" IS_HOLD("key") ", 1, value)"
#define COMING       " FROM " NAMES_OF("?1")
#define TAKERS \
    "(SELECT taker FROM " GONE " WHERE giver = ?1 UNION SELECT value FROM names " \
    "CROSS JOIN cluster ON key = " KEY_SETTING("name", "moves_to") " " \
    "WHERE " HAS_ROW(KEY_SETTING("name", "moved")) ")"

/* Of a grant only the roles count. */
const char dbr_copy_source_query[] =
    "WITH names(name) AS (SELECT '*' UNION ALL SELECT name FROM " PLACES " "
    "WHERE place = ?1 AND " IS_OPEN_GROUP "), "
    "scopes(name) AS (SELECT name FROM names UNION "
    "SELECT " PARENT_OF("name") " FROM names) "
    "SELECT 0, key, " ROLES IN_SCOPES(IS_GRANT_IN("name")) " UNION ALL "
    "SELECT 0, key, " COMPARED IN_SCOPES(IS_SETTING_IN("name")) " UNION ALL "
    "SELECT 0, " KEY_SETTING("name", "moved") ", 1" COMING " UNION ALL "
    "SELECT 1, name, 0" COMING " UNION ALL "
    "SELECT 0, " KEY_GONE("name", "0") ", taker FROM " GONE " WHERE giver = ?1 UNION ALL "
    "SELECT 0, " KEY_FIRST("taker") ", " FIRST_ASSIGNMENT("taker") " FROM " TAKERS
    " UNION ALL "
    "SELECT 0, 'open', 1 WHERE " IS_OPEN_GROUP " UNION ALL "
    "SELECT 0, " KEY_KEPT("name") ", 1 FROM " PLACES " "
    "WHERE place = ?1 AND name NOT IN (SELECT name FROM namespaces) UNION ALL "
    "SELECT 1, name, 0 FROM names WHERE name IN (SELECT name FROM namespaces) UNION ALL "
    "SELECT 2, peer, 0 FROM clients UNION ALL "
    ASSIGNMENTS "group_id = ?1 AND state NOT IN ('left', 'lost') UNION ALL "
    "SELECT 4, '', changed FROM groups WHERE id = ?1 AND state <> 'away' "
    "ORDER BY 1, 2";

const char dbr_copy_news_query[] =
    "SELECT 0, 'journal', max(id) FROM journal UNION ALL "
    "SELECT 0, 'open', 1 FROM groups WHERE id = ?2 AND state = 'open' "
    "AND " DBR_JOURNAL_ONLY_ADDS " AND NOT EXISTS(SELECT 1 FROM " DBR_JOURNAL_NAMES " "
    "WHERE " PLACE_OF("name") " = ?2 "
    "AND (EXISTS(SELECT 1 FROM cluster WHERE " IS_GRANT_IN("name") ") "
    "OR EXISTS(SELECT 1 FROM cluster WHERE " IS_SETTING_IN("name") "))) UNION ALL "
    "SELECT 0, key, ifnull(" ROLES ", '') FROM " DBR_JOURNAL_GRANTS " "
    "LEFT JOIN cluster USING(key) WHERE name = '*' OR ?2 IN " PLACES_OF_ALL("name")
    " UNION ALL "
    "SELECT 1, name, 0 FROM " DBR_JOURNAL_NAMES " WHERE " PLACE_OF("name") " = ?2 "
    "UNION ALL " ASSIGNMENTS "group_id = ?2 AND " IS_LIVE " UNION ALL "
    "SELECT 4, '', changed FROM groups WHERE id = ?2 AND state <> 'away' ORDER BY 1, 2";

static const char require_copied[] =
    "UPDATE cluster SET value = ?2 WHERE key = 'copied' AND value = ?1";

const char dbr_copy_own_query[] =
    "SELECT 0, key, " COMPARED " FROM cluster "
    "WHERE key = 'open' OR " IS_AMONG(GONE) " OR " IS_AMONG(KEPT_NAMES) " "
    "OR " IS_AMONG(FIRST_ASSIGNMENTS) " OR " IS_COPIED("key")
    " UNION ALL SELECT 1, name, 0 FROM namespaces UNION ALL "
    "SELECT 2, peer, 0 FROM clients UNION ALL " ASSIGNMENTS "1 UNION ALL "
    "SELECT 4, '', value FROM cluster WHERE key = 'copied' ORDER BY 1, 2";

/* ?1 is the key, ?2 the value, and ?3 the group. */
static const struct {
    const char *put;
    size_t n_params;
    const char *delete;
} tables[] = {
    [OF_CLUSTER] = {"REPLACE INTO cluster "
                    "VALUES(?1, iif(" IS_HOLD("?1") ", debros_index(), ?2))", 2,
                    "DELETE FROM cluster WHERE key = ?1"},
    [OF_NAMESPACES] = {"INSERT INTO namespaces VALUES(?1, debros_index())", 1,
                       "DELETE FROM namespaces WHERE name = ?1"},
    [OF_CLIENTS] = {"INSERT INTO clients VALUES(?1, 0)", 1,
                    "DELETE FROM clients WHERE peer = ?1"},
    [OF_REPLICAS] = {"REPLACE INTO replicas VALUES(?1, ?3, "
                     "substr(?2, instr(?2, ' ') + 1), "
                     "substr(?2, 1, instr(?2, ' ') - 1))", 3,
                     "DELETE FROM replicas WHERE number = ?1"}};
/* clang-format on */

void dbr_copy_found(struct dbr_commands *c, uint32_t feature_level)
{
    static const char *const statements[] = {CREATE_CLUSTER, CREATE_CLIENTS,
                                             CREATE_NAMESPACES};
    for (size_t i = 0; i < DBR_COUNT(statements); i++) {
        dbr_commands_add(c, NULL, statements[i], NULL, 0);
    }
    dbr_commands_add(c, NULL, CREATE_REPLICAS, NULL, 0);
    dbr_commands_add(c, NULL, "INSERT INTO cluster VALUES('copied', 0)", NULL, 0);
    uint32_t level = dbr_level_common(feature_level, DBR_FEATURE_KNOWN);
    bool has_groups = dbr_level_includes(level, DBR_LEVEL_FOR_GROUPS);
    dbr_commands_feature_level(c, has_groups ? level : DBR_LEVEL_FOR_GROUPS);
}

/* ---- Reading ----------------------------------------------------------------------- */

static bool read_assignment(struct dbr_copy *out, const debros_value *row)
{
    char digits[24] = "";
    debros_bytes key = row[KEY].as.bytes;
    if (out->n_assignments == DBR_COPY_ASSIGNMENTS_MAX ||
        row[VALUE].type != DEBROS_TEXT || key.len == 0 || key.len >= sizeof(digits)) {
        return false;
    }
    struct dbr_assignment *assignment = &out->assignments[out->n_assignments++];
    memcpy(digits, key.data, key.len);
    assignment->number = strtoull(digits, NULL, 10);
    return assignment->number != 0 &&
           dbr_assignment_parse(assignment, row[VALUE].as.bytes);
}

/* The row of `copied` is the last one, and no other is. */
static bool read_row(struct dbr_copy *out, const debros_value *row, bool is_last)
{
    if (row[TABLE].type != DEBROS_INTEGER || row[KEY].type != DEBROS_TEXT ||
        (row[VALUE].type != DEBROS_INTEGER && row[VALUE].type != DEBROS_TEXT)) {
        return false;
    }
    int64_t table = row[TABLE].as.integer;
    if (is_last) {
        out->copied = (uint64_t)row[VALUE].as.integer;
        return table == OF_COPIED && row[VALUE].type == DEBROS_INTEGER;
    }
    if (table == OF_CLUSTER &&
        dbr_bytes_equal(row[KEY].as.bytes, dbr_bytes_str("open"))) {
        out->is_open = true;
    }
    if (table == OF_CLUSTER && row[VALUE].type == DEBROS_INTEGER &&
        dbr_bytes_equal(row[KEY].as.bytes, dbr_bytes_str("journal"))) {
        out->journal = (uint64_t)row[VALUE].as.integer;
    }
    return table == OF_REPLICAS ? read_assignment(out, row)
                                : table >= 0 && table < OF_COPIED;
}

bool dbr_copy_read(struct dbr_copy *out, const debros_result *rows)
{
    bool is_good = rows->n_columns == N_COLUMNS && rows->n_rows > 0;
    *out = (struct dbr_copy){.rows = rows};
    for (size_t i = 0; is_good && i < rows->n_rows; i++) {
        is_good = read_row(out, &rows->cells[i * N_COLUMNS], i + 1 == rows->n_rows);
    }
    return is_good;
}

/* ---- The difference ---------------------------------------------------------------- */

/* As ORDER BY sorts them. */
static int compare(const debros_value *a, const debros_value *b)
{
    debros_bytes x = a[KEY].as.bytes;
    debros_bytes y = b[KEY].as.bytes;
    size_t len = x.len < y.len ? x.len : y.len;
    if (a[TABLE].as.integer != b[TABLE].as.integer) {
        return a[TABLE].as.integer < b[TABLE].as.integer ? -1 : 1;
    }
    int order = len > 0 ? memcmp(x.data, y.data, len) : 0;
    return order != 0 ? order : (x.len > y.len) - (x.len < y.len);
}

static bool is_same(const debros_value *a, const debros_value *b)
{
    return a->type == b->type &&
           (a->type == DEBROS_INTEGER ? a->as.integer == b->as.integer
                                      : dbr_bytes_equal(a->as.bytes, b->as.bytes));
}

/* `params` is NULL if there was no memory. */
static debros_statement put(struct dbr_arena *arena, const debros_value *row,
                            uint32_t group)
{
    const debros_value params[] = {row[KEY], row[VALUE], dbr_sql_integer(group)};
    size_t n = tables[row[TABLE].as.integer].n_params;
    return (debros_statement){tables[row[TABLE].as.integer].put,
                              dbr_arena_memdup(arena, params, n * sizeof(*params)), n};
}

bool dbr_copy_difference(struct dbr_sql_transaction *out, struct dbr_arena *arena,
                         uint32_t group, const struct dbr_copy *own,
                         const struct dbr_copy *source)
{
    const debros_value numbers[] = {dbr_sql_integer(own->copied),
                                    dbr_sql_integer(source->copied)};
    size_t max = own->rows->n_rows + source->rows->n_rows;
    debros_statement *all = dbr_arena_calloc(arena, max, sizeof(*all));
    int32_t *expect = dbr_arena_calloc(arena, max, sizeof(*expect));
    if (all == NULL || expect == NULL) {
        return false;
    }
    size_t n = 0;
    all[n++] = (debros_statement){require_copied,
                                  dbr_arena_memdup(arena, numbers, sizeof(numbers)), 2};
    const debros_value *a = own->rows->cells;
    const debros_value *b = source->rows->cells;
    while (a[TABLE].as.integer != OF_COPIED || b[TABLE].as.integer != OF_COPIED) {
        int order = compare(a, b);
        if (order < 0) {
            all[n++] = (debros_statement){tables[a[TABLE].as.integer].delete, &a[KEY], 1};
        } else if (order > 0 || !is_same(&a[VALUE], &b[VALUE])) {
            all[n++] = put(arena, b, group);
        }
        a += order <= 0 ? N_COLUMNS : 0;
        b += order >= 0 ? N_COLUMNS : 0;
    }
    /* A leader with too many namespaces refuses a transaction that ends with a new
     * namespace. A revocation must not fail with it. */
    all[n++] = (debros_statement){"UPDATE cluster SET value = ?2 WHERE key = 'copied'",
                                  all[0].params, 2};
    bool has_memory = true;
    for (size_t i = 0; i < n; i++) {
        expect[i] = 1;
        has_memory = has_memory && all[i].params != NULL;
    }
    *out = (struct dbr_sql_transaction){.ns = DBR_SQL_SYSTEM_NAMESPACE,
                                        .statements = all,
                                        .n_statements = n,
                                        .expect = expect};
    return has_memory;
}

bool dbr_copy_lacks_only(const struct dbr_copy *own, const struct dbr_copy *news)
{
    bool is_same =
        own->is_open && news->is_open && own->n_assignments == news->n_assignments;
    for (size_t i = 0; is_same && i < own->n_assignments; i++) {
        is_same = own->assignments[i].number == news->assignments[i].number &&
                  own->assignments[i].state == news->assignments[i].state;
    }
    return is_same;
}

/* A name may be there already: the last copy can be newer than its id of the journal. */
bool dbr_copy_additions(struct dbr_sql_transaction *out, struct dbr_arena *arena,
                        const struct dbr_copy *own, const struct dbr_copy *news)
{
    const debros_value numbers[] = {dbr_sql_integer(own->copied),
                                    dbr_sql_integer(news->copied)};
    size_t max = 2 * news->rows->n_rows;
    debros_statement *all = dbr_arena_calloc(arena, max, sizeof(*all));
    int32_t *expect = dbr_arena_calloc(arena, max, sizeof(*expect));
    const debros_value *params = dbr_arena_memdup(arena, numbers, sizeof(numbers));
    if (all == NULL || expect == NULL || params == NULL) {
        return false;
    }
    size_t n = 0;
    all[n++] = (debros_statement){require_copied, params, 2};
    for (const debros_value *row = news->rows->cells; row[TABLE].as.integer != OF_COPIED;
         row += N_COLUMNS) {
        if (row[TABLE].as.integer == OF_NAMESPACES) {
            all[n++] = (debros_statement){
                "INSERT OR IGNORE INTO namespaces VALUES(?1, debros_index())", &row[KEY],
                1};
            all[n++] = (debros_statement){
                "DELETE FROM cluster WHERE key = " KEY_KEPT("?1"), &row[KEY], 1};
        } else if (row[TABLE].as.integer == OF_CLUSTER &&
                   row[VALUE].type == DEBROS_TEXT) {
            all[n++] = row[VALUE].as.bytes.len > 0
                           ? (debros_statement){tables[OF_CLUSTER].put, &row[KEY], 2}
                           : (debros_statement){tables[OF_CLUSTER].delete, &row[KEY], 1};
        }
    }
    for (size_t i = 0; i < n; i++) {
        expect[i] = i == 0 ? 1 : -1;
    }
    *out = (struct dbr_sql_transaction){.ns = DBR_SQL_SYSTEM_NAMESPACE,
                                        .statements = all,
                                        .n_statements = n,
                                        .expect = expect};
    return true;
}
