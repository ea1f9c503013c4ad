#include "cluster/members/removals.h"

#include "cluster/internal.h"

/* clang-format off */
#define ROW "FROM removals WHERE peer = ?1"

const char dbr_removals_tables_query[] =
    "SELECT EXISTS(SELECT 1 FROM sqlite_master WHERE name = 'removals'), "
    HAS_ROW("'groups'");

static const char create_table[] =
    "CREATE TABLE IF NOT EXISTS removals(peer TEXT PRIMARY KEY, addrs TEXT NOT NULL, "
    "added INTEGER NOT NULL, age INTEGER NOT NULL, admin TEXT)";
/* Also if it joins again through an older version. */
static const char create_trigger[] =
    "CREATE TRIGGER IF NOT EXISTS removal_ended AFTER INSERT ON members "
    "BEGIN DELETE FROM removals WHERE peer = NEW.peer; END";
/* A key that stays can be revoked later, and a cancel must not bring it back then. */
static const char add_row[] =
    "REPLACE INTO removals SELECT peer, addrs, added, rowid, "
    "(SELECT admin FROM " OPERATOR_KEYS " WHERE admin <> ?2 GROUP BY admin "
    "HAVING count(*) = 1 AND max(member) = ?1) FROM members WHERE peer = ?1";
static const char forget_old_rows[] =
    "DELETE FROM removals WHERE rowid <= (SELECT max(rowid) FROM removals) - ?1";

static const char restore_key[] =
    "INSERT OR IGNORE INTO clients(peer, added) SELECT admin, added " ROW " "
    "AND admin NOT NULL";
static const char link_key[] =
    "REPLACE INTO cluster SELECT " KEY_OPERATOR("?1") ", admin " ROW " "
    "AND admin NOT NULL";
static const char restore_member[] =
    "INSERT INTO members(rowid, peer, addrs, added) SELECT "
    "iif(age IN (SELECT rowid FROM members), NULL, age), peer, addrs, added " ROW;
/* clang-format on */

const char *dbr_removals_roster_query(bool has_table)
{
    return has_table ? "SELECT 0, peer, addrs FROM members UNION ALL "
                       "SELECT 1, peer, addrs FROM removals"
                     : "SELECT 0, peer, addrs FROM members";
}

void dbr_removals_make_table(struct dbr_commands *c)
{
    dbr_commands_add(c, NULL, create_table, NULL, 0);
}

void dbr_removals_note(struct dbr_commands *c, const char *peer, uint32_t n_members,
                       const char *caller)
{
    static const struct dbr_refusal has_changed = {
        DEBROS_EBUSY, 0, "the members have changed meanwhile: try again"};
    const debros_value ids[] = {dbr_sql_text(peer), dbr_sql_text(caller)};
    const debros_value n = dbr_sql_integer(n_members);
    const debros_value kept = dbr_sql_integer(DBR_REMOVALS_KEPT);
    dbr_commands_add(c, &has_changed, REQUIRE "(SELECT count(*) FROM members) = ?1", &n,
                     1);
    dbr_removals_make_table(c);
    dbr_commands_add(c, NULL, create_trigger, NULL, 0);
    dbr_commands_add(c, NULL, add_row, ids, 2);
    dbr_commands_add(c, NULL, forget_old_rows, &kept, 1);
}

void dbr_removals_end_key(struct dbr_commands *c, const char *admin)
{
    const debros_value id = dbr_sql_text(admin);
    dbr_removals_make_table(c);
    dbr_commands_add(c, NULL, "UPDATE removals SET admin = NULL WHERE admin = ?1", &id,
                     1);
}

void dbr_removals_cancel(struct dbr_commands *c, const char *peer)
{
    static const struct dbr_refusal is_back = {DEBROS_ENOTFOUND, 0,
                                               "it is a member again already"};
    const debros_value id = dbr_sql_text(peer);
    dbr_commands_add(c, &is_back, REQUIRE "EXISTS(SELECT 1 " ROW ")", &id, 1);
    dbr_commands_add(c, NULL, restore_key, &id, 1);
    dbr_commands_add(c, NULL, link_key, &id, 1);
    dbr_commands_add(c, NULL, restore_member, &id, 1);
}
