#include "cluster/tenancy.h"

#include "access/access.h"
#include "base/check.h"
#include "sql/types.h"

/* Changes one row if the condition that follows is true. */
#define REQUIRE       "UPDATE cluster SET value = value WHERE key = 'id' AND "
#define IS_LISTED     "EXISTS(SELECT 1 FROM namespaces WHERE name = ?1)"
#define SETTING(name) "'ns:' || ?1 || ':" name "'"
#define HAS(name)     "EXISTS(SELECT 1 FROM cluster WHERE key = " SETTING(name) ")"
#define UNDER(kind)   "'" kind ":' || ?1 || "
#define ALL_OF(kind)  "(key > " UNDER(kind) "':' AND key < " UNDER(kind) "';')"
#define IS_BUILT_IN   "?1 IN ('*', '" DEBROS_RAW_TOPICS "')"
#define GRANT_KEY     "'may:' || ?1 || ':' || ?2"
#define ROLES         "substr(value, 1, instr(value, ' '))"
/* clang-format off */
#define IS_OPERATOR(peer) \
    peer " IN (SELECT peer FROM clients UNION ALL SELECT peer FROM members)"
#define IS_ADMIN(peer) \
    "(" IS_OPERATOR(peer) " OR EXISTS(SELECT 1 FROM cluster WHERE key IN " \
    "('may:' || ?1 || ':' || " peer ", 'may:*:' || " peer ") " \
    "AND instr(" ROLES ", 'admin')))"
#define HAS_ROLES \
    "EXISTS(SELECT 1 FROM cluster WHERE key = " GRANT_KEY " AND instr(" ROLES ", ?3))"

const char dbr_tenancy_rights_query[] =
    "SELECT key, value FROM cluster WHERE key IN (" GRANT_KEY ", 'may:*:' || ?2)";
const char dbr_tenancy_whoami_query[] =
    "SELECT 'may:*:' || ?2, 'admin 0' WHERE " IS_OPERATOR("?2") " UNION ALL "
    "SELECT key, value FROM cluster WHERE key GLOB 'may:*' "
    "AND substr(key, -length(?2) - 1) = ':' || ?2";
const char dbr_tenancy_show_query[] =
    "SELECT * FROM (SELECT key, value FROM cluster WHERE " ALL_OF("ns") " UNION ALL "
    "SELECT key, value FROM cluster WHERE " ALL_OF("may")
    " AND (key = " GRANT_KEY " OR " IS_ADMIN("?2") ") UNION ALL "
    "VALUES('ns::size', ?3), ('ns::tables', ?4), ('ns::keys', ?5)) "
    "WHERE " IS_BUILT_IN " OR " IS_LISTED " OR " HAS("dropped");

static const char use_code[] =
    "UPDATE codes SET uses = uses - (NOT " HAS_ROLES ") "
    "WHERE public_key = ?4 AND ns = ?1 "
    "AND roles = ?3 AND expires > unixepoch('now') AND (uses > 0 OR " HAS_ROLES ") "
    "AND " IS_ADMIN("codes.made_by");
static const char grant_by_code[] =
    "INSERT INTO cluster SELECT " GRANT_KEY ", ?3 || ' ' || unixepoch('now') || ' ' || "
    "made_by || ' access code' FROM codes WHERE public_key = ?4 AND NOT " HAS_ROLES
    " ON CONFLICT(key) DO UPDATE SET value = ?3 || ',' || value";
static const char require_due[] =
    REQUIRE "(" HAS("erasing") " OR unixepoch('now') >= "
    "?2 + (SELECT value FROM cluster WHERE key = " SETTING("dropped") "))";
/* clang-format on */

/* Never the table `invites`: an old member would accept the code as a join token. */
static const char create_codes[] =
    "CREATE TABLE IF NOT EXISTS codes(public_key BLOB PRIMARY KEY, ns TEXT NOT NULL, "
    "roles TEXT NOT NULL, expires INTEGER NOT NULL, uses INTEGER NOT NULL, made_by TEXT "
    "NOT NULL)";
/* A trigger, so that it also stops the statement that an old member sends. */
static const char keep_name[] =
    "CREATE TRIGGER IF NOT EXISTS name_is_taken BEFORE INSERT ON namespaces WHEN "
    "EXISTS(SELECT 1 FROM cluster WHERE key IN ('ns:' || NEW.name || ':dropped', 'ns:' "
    "|| NEW.name || ':erasing')) BEGIN SELECT RAISE(IGNORE); END";

static const struct dbr_refusal no_namespace = {
    DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_NAMESPACE,
    "there is no such namespace: `debros ns list` shows the names"};

/* ---- Conditions -------------------------------------------------------------------- */

/* An older leader would run every request with all rights. */
static void need_feature_level(struct dbr_commands *c)
{
    static const struct dbr_refusal too_old = {
        DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
        "the cluster cannot do that yet: update all members with a replica to libdebros "
        "0.7 or later"};
    debros_value level = dbr_sql_integer(DBR_FEATURE_ROLES);
    dbr_commands_add(c, &too_old,
                     REQUIRE "(SELECT value FROM cluster WHERE key = 'rules') >= ?1",
                     &level, 1);
}

static void need_namespace(struct dbr_commands *c, const debros_value *ns)
{
    need_feature_level(c);
    dbr_commands_add(c, &no_namespace, REQUIRE "(" IS_BUILT_IN " OR " IS_LISTED ")", ns,
                     1);
}

static void need_room_for_grants(struct dbr_commands *c)
{
    static const struct dbr_refusal too_many = {
        DEBROS_ELIMIT, 0, "a cluster has at most 16,384 grants: revoke some"};
    debros_value max = dbr_sql_integer(DBR_GRANTS_MAX);
    dbr_commands_add(
        c, &too_many,
        REQUIRE "(SELECT count(*) FROM cluster WHERE key GLOB 'may:*') <= ?1", &max, 1);
}

void dbr_tenancy_need_admin(struct dbr_commands *c, const char *ns, const char *peer)
{
    static const struct dbr_refusal revoked = {
        DEBROS_EACCES, DEBROS_REASON_MISSING_ROLE,
        "this request needs the role admin, and this key has just lost it"};
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(peer)};
    dbr_commands_add(c, &revoked, REQUIRE IS_ADMIN("?2"), params, 2);
}

/* ---- Roles ------------------------------------------------------------------------- */

void dbr_tenancy_grant(struct dbr_commands *c, const char *ns, const char *peer,
                       uint32_t rights, const char *by, const char *note)
{
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(peer),
                             dbr_sql_text(dbr_roles_text(rights)), dbr_sql_text(by),
                             dbr_sql_text(note)};
    need_namespace(c, params);
    dbr_commands_add(c, NULL,
                     "REPLACE INTO cluster VALUES(" GRANT_KEY
                     ", ?3 || ' ' || unixepoch('now') || ' ' || ?4 || ' ' || ?5)",
                     params, DBR_COUNT(params));
    need_room_for_grants(c);
}

void dbr_tenancy_revoke(struct dbr_commands *c, const char *ns, const char *peer)
{
    static const struct dbr_refusal no_grant = {
        DEBROS_ENOTFOUND, 0,
        "this key has no role here: `debros ns show` lists the roles"};
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(peer)};
    dbr_commands_add(c, &no_grant, "DELETE FROM cluster WHERE key = " GRANT_KEY, params,
                     2);
}

/* ---- Access codes ------------------------------------------------------------------ */

static const struct dbr_refusal no_code = {
    DEBROS_ENOTFOUND, 0, "there is no such access code: it has expired, or was revoked"};

static debros_value namespace_of(const struct dbr_code *code)
{
    return (debros_value){.type = DEBROS_TEXT, .as.bytes = code->ns};
}

void dbr_tenancy_add_code(struct dbr_commands *c, const struct dbr_code *code,
                          const char *by)
{
    static const struct dbr_refusal too_many = {
        DEBROS_ELIMIT, 0, "a cluster has at most 4,096 access codes: revoke some"};
    debros_value params[] = {namespace_of(code),
                             dbr_sql_blob(code->key, DBR_PUBLIC_KEY_SIZE),
                             dbr_sql_text(dbr_roles_text(code->rights)),
                             dbr_sql_integer(code->ttl_s),
                             dbr_sql_integer(code->uses),
                             dbr_sql_text(by),
                             dbr_sql_integer(DBR_CODES_MAX)};
    need_namespace(c, params);
    dbr_commands_add(c, NULL, create_codes, NULL, 0);
    /* A used-up code stays while there is room, because its last user may ask again. */
    dbr_commands_add(c, NULL,
                     "DELETE FROM codes WHERE expires <= unixepoch('now') "
                     "OR (uses = 0 AND (SELECT count(*) FROM codes) >= ?7)",
                     params, DBR_COUNT(params));
    dbr_commands_add(c, &too_many,
                     "INSERT INTO codes SELECT ?2, ?1, ?3, unixepoch('now') + ?4, ?5, ?6 "
                     "WHERE (SELECT count(*) FROM codes) < ?7",
                     params, DBR_COUNT(params));
}

void dbr_tenancy_revoke_code(struct dbr_commands *c, const struct dbr_code *code)
{
    debros_value params[] = {namespace_of(code),
                             dbr_sql_blob(code->key, DBR_PUBLIC_KEY_SIZE)};
    dbr_commands_add(c, NULL, create_codes, NULL, 0);
    dbr_commands_add(c, &no_code, "DELETE FROM codes WHERE ns = ?1 AND public_key = ?2",
                     params, 2);
}

void dbr_tenancy_redeem(struct dbr_commands *c, const struct dbr_code *code,
                        const char *peer)
{
    debros_value params[] = {namespace_of(code), dbr_sql_text(peer),
                             dbr_sql_text(dbr_roles_text(code->rights)),
                             dbr_sql_blob(code->key, DBR_PUBLIC_KEY_SIZE)};
    need_namespace(c, params);
    dbr_commands_add(c, NULL, create_codes, NULL, 0);
    dbr_commands_add(c, &no_code, use_code, params, DBR_COUNT(params));
    dbr_commands_add(c, NULL, grant_by_code, params, DBR_COUNT(params));
    need_room_for_grants(c);
}

/* ---- The life of a namespace ------------------------------------------------------- */

void dbr_tenancy_set(struct dbr_commands *c, const char *ns, const char *setting,
                     uint64_t value)
{
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(setting),
                             dbr_sql_integer(value)};
    need_namespace(c, params);
    if (value == 0) {
        dbr_commands_add(c, NULL,
                         "DELETE FROM cluster WHERE key = 'ns:' || ?1 || ':' || ?2",
                         params, 2);
    } else {
        dbr_commands_add(c, NULL,
                         "REPLACE INTO cluster VALUES('ns:' || ?1 || ':' || ?2, ?3)",
                         params, 3);
    }
}

static void unlist(struct dbr_commands *c, const debros_value *ns)
{
    dbr_commands_add(c, NULL, keep_name, NULL, 0);
    dbr_commands_add(c, NULL, "DELETE FROM namespaces WHERE name = ?1", ns, 1);
}

void dbr_tenancy_drop(struct dbr_commands *c, const char *ns)
{
    debros_value name = dbr_sql_text(ns);
    need_namespace(c, &name);
    unlist(c, &name);
    dbr_commands_add(
        c, NULL, "INSERT INTO cluster VALUES(" SETTING("dropped") ", unixepoch('now'))",
        &name, 1);
}

void dbr_tenancy_undrop(struct dbr_commands *c, const char *ns)
{
    static const struct dbr_refusal not_dropped = {
        DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_NAMESPACE,
        "there is no dropped namespace with this name; it can come back for 7 days"};
    debros_value name = dbr_sql_text(ns);
    dbr_commands_add(c, &not_dropped,
                     "DELETE FROM cluster WHERE key = " SETTING("dropped"), &name, 1);
    dbr_commands_ns_create(c, ns);
}

void dbr_tenancy_begin_erase(struct dbr_commands *c, const char *ns, bool only_if_due)
{
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_integer(DBR_UNDROP_S)};
    need_feature_level(c);
    if (only_if_due) {
        dbr_commands_add(c, &no_namespace, require_due, params, 2);
    } else {
        dbr_commands_add(c, &no_namespace,
                         REQUIRE "(" IS_LISTED
                                 " OR " HAS("dropped") " OR " HAS("erasing") ")",
                         params, 1);
    }
    unlist(c, params);
    dbr_commands_add(c, NULL, create_codes, NULL, 0);
    dbr_commands_add(c, NULL, "DELETE FROM codes WHERE ns = ?1", params, 1);
    dbr_commands_add(c, NULL,
                     "DELETE FROM cluster WHERE " ALL_OF("may") " OR " ALL_OF(
                         "ns") " AND key <> " SETTING("erasing"),
                     params, 1);
    dbr_commands_add(
        c, NULL,
        "INSERT OR IGNORE INTO cluster VALUES(" SETTING("erasing") ", debros_index())",
        params, 1);
}

void dbr_tenancy_end_erase(struct dbr_commands *c, const char *ns, uint64_t index)
{
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_integer(index)};
    dbr_commands_add(
        c, NULL, "DELETE FROM cluster WHERE value <= ?2 AND key = " SETTING("erasing"),
        params, 2);
}
