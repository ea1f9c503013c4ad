/* What follows when a key loses a right: by a revocation, a weaker grant, its time, or
 * the removal of its member. Between begin and end, its row in `barred` has no code. */
#include "cluster/internal.h"

/* Never the table `invites`: an old member would accept the code as a join token. */
static const char create_codes[] =
    "CREATE TABLE IF NOT EXISTS codes(public_key BLOB PRIMARY KEY, ns TEXT NOT NULL, "
    "roles TEXT NOT NULL, expires INTEGER NOT NULL, uses INTEGER NOT NULL, made_by TEXT "
    "NOT NULL)";
static const char index_codes[] = "CREATE INDEX IF NOT EXISTS codes_by_ns ON codes(ns)";
static const char create_barred[] =
    "CREATE TABLE IF NOT EXISTS barred(ns TEXT, peer TEXT, last_code INTEGER, "
    "PRIMARY KEY(ns, peer)) WITHOUT ROWID";
static const char create_code_times[] = "CREATE TABLE IF NOT EXISTS code_times(code BLOB "
                                        "PRIMARY KEY, since INTEGER NOT NULL) "
                                        "WITHOUT ROWID";
/* A trigger, because old members delete codes too. */
static const char end_code_times[] =
    "CREATE TRIGGER IF NOT EXISTS code_ends AFTER DELETE ON codes BEGIN "
    "DELETE FROM code_times WHERE code = OLD.public_key; END";

/* clang-format off */
#define NEW_ROWS "FROM barred WHERE last_code IS NULL"
#define IS_FULL  "(SELECT count(*) FROM barred) > ?1"
#define IS_OLDER "codes.rowid <= ifnull(last_code, 1 << 62)"
/* The codes that give a role in one of these namespaces. */
#define IS_FOR(namespaces) \
    "(ns IN (" namespaces ") OR '*' IN (" namespaces ") " \
    "OR ns = '*' AND EXISTS(" namespaces "))"
#define FULLEST \
    "SELECT ns FROM barred GROUP BY ns " \
    "HAVING count(*) * (SELECT count(DISTINCT ns) FROM barred) > ?1"

static const char cancel_codes[] =
    "DELETE FROM codes WHERE made_by IN "
    "(SELECT peer " NEW_ROWS ") AND NOT " MAY_BE_ADMIN("codes.ns", "codes.made_by");
static const char cancel_invites[] =
    "DELETE FROM invites WHERE EXISTS(SELECT 1 " NEW_ROWS " AND ns = '*') "
    "AND EXISTS(SELECT 1 " MAKER_ROW " AND NOT " MAY_BE_ADMIN("'*'", "maker.value") ")";
static const char mark_codes[] =
    "UPDATE codes SET roles = '!' || roles WHERE roles NOT GLOB '!*' "
    "AND " IS_FOR("SELECT ns " NEW_ROWS);
/* Rows that bar from no code. Old ones are looked at only when their room is needed. */
static const char forget_keys[] =
    "DELETE FROM barred WHERE (last_code IS NULL OR " IS_FULL ") AND NOT EXISTS("
    "SELECT 1 FROM codes WHERE codes.ns IN (barred.ns, '*') AND " IS_OLDER ") "
    "AND NOT (ns = '*' AND EXISTS(SELECT 1 FROM codes WHERE " IS_OLDER "))";
/* A revocation must not fail. So the namespaces with more than their share of the rows
 * lose their codes, and then need no rows. Their expired codes go first: so the clock can
 * only spare codes. */
#define MAKE_ROOM \
    "DELETE FROM codes WHERE CASE WHEN " IS_FULL " THEN " IS_FOR(FULLEST) " END"
static const char make_room_gently[] = MAKE_ROOM " AND expires <= unixepoch('now')";
static const char make_room[] = MAKE_ROOM;
static const char note_last_code[] =
    "UPDATE barred SET last_code = (SELECT max(rowid) FROM codes) "
    "WHERE last_code IS NULL";
/* clang-format on */

void dbr_revocation_tables(struct dbr_commands *c)
{
    dbr_commands_add(c, NULL, create_codes, NULL, 0);
    dbr_commands_add(c, NULL, index_codes, NULL, 0);
    dbr_commands_add(c, NULL, create_barred, NULL, 0);
}

void dbr_revocation_code_times(struct dbr_commands *c)
{
    dbr_revocation_tables(c);
    dbr_commands_add(c, NULL, create_code_times, NULL, 0);
    dbr_commands_add(c, NULL, end_code_times, NULL, 0);
}

void dbr_revocation_begin(struct dbr_commands *c, const char *losers,
                          const debros_value *params, size_t n_params)
{
    dbr_revocation_tables(c);
    dbr_commands_add(c, NULL, losers, params, n_params);
}

void dbr_revocation_end(struct dbr_commands *c)
{
    debros_value max = dbr_sql_integer(DBR_BARRED_MAX);
    dbr_commands_add(c, NULL, cancel_codes, NULL, 0);
    dbr_commands_add(c, NULL, cancel_invites, NULL, 0);
    dbr_commands_add(c, NULL, mark_codes, NULL, 0);
    dbr_commands_add(c, NULL, forget_keys, &max, 1);
    dbr_commands_add(c, NULL, make_room_gently, &max, 1);
    dbr_commands_add(c, NULL, forget_keys, &max, 1);
    dbr_commands_add(c, NULL, make_room, &max, 1);
    dbr_commands_add(c, NULL, forget_keys, &max, 1);
    dbr_commands_add(c, NULL, note_last_code, NULL, 0);
}

void dbr_revocation_keep_an_admin(struct dbr_commands *c)
{
    static const struct dbr_refusal last_admin = {
        DEBROS_ESTATE, DEBROS_REASON_LAST_ADMIN,
        "this would end the last admin key of the cluster: first make another key an "
        "admin, without a time limit (debros ns grant '*' admin PEER)"};
    dbr_commands_add(c, &last_admin,
                     REQUIRE "(EXISTS(SELECT 1 FROM clients) OR " HAS_LASTING_ADMIN ")",
                     NULL, 0);
}
