#include "cluster/tenancy.h"

#include "access/access.h"
#include "base/check.h"
#include "cluster/group_end.h"
#include "cluster/internal.h"
#include "cluster/members/removals.h"
#include "command/archive.h"
#include "command/types.h"

/* clang-format off */
#define OWN_GRANT    "SELECT 1 FROM cluster WHERE key = " GRANT_KEY
#define IS_ADMIN_KEY "(?1 = '*' AND ?2 IN (SELECT peer FROM clients))"
#define HAS_ROLES \
    "EXISTS(" OWN_GRANT " AND instr(" ROLES ", ?3) AND NOT " HAS_EXPIRED ")"
/* A grant that has expired bars from older codes, also before it is deleted. */
#define HAS_OUTLIVED(grants) \
    "EXISTS(SELECT 1 FROM cluster WHERE " grants " AND " HAS_EXPIRED " " \
    "AND " GRANT_END " > " CODE_SINCE ")"
#define IS_BARRED \
    "(EXISTS(SELECT 1 FROM barred WHERE peer = ?2 AND last_code >= codes.rowid " \
    "AND (?1 = '*' OR barred.ns IN (?1, '*'))) " \
    "OR " HAS_OUTLIVED("key IN " KEYS_OF_ROLES("?1", "?2")) " " \
    "OR ?1 = '*' AND " HAS_OUTLIVED(IS_GRANT_OF("?2")) ")"
/* The code is only an address for the key, which keeps the roles that it has. */
#define GETS_NOTHING \
    "(" HAS_ROLES " OR " IS_BARRED " AND EXISTS(" OWN_GRANT " AND NOT " HAS_EXPIRED "))"

/* The rule of access/pools.h, for the namespace ?1 and a pool of ?3 slots. Such a limit
 * has no default, so the lower one of its value and its ceiling counts. */
#define HAS_SHARE(held, used, limit) \
    "(" held " < min(?3 - " used ", ifnull((SELECT min(value) FROM cluster " \
    "WHERE key IN (" SETTING(limit) ", " SETTING(limit DBR_CEILING_SUFFIX) ")), ?3)))"
#define COUNT(from) "(SELECT count(*) FROM " from ")"
/* Codes stay for a while when they are used up, expired, or of a dropped namespace. */
#define USED_UP   "codes INDEXED BY used_codes WHERE uses = 0"
#define EXPIRED \
    "codes INDEXED BY codes_by_time WHERE expires <= unixepoch('now') AND uses > 0"
#define OWN_CODES \
    COUNT("codes WHERE ns = ?1") " - " COUNT(USED_UP " AND ns = ?1") " - " \
    COUNT(EXPIRED " AND ns = ?1")
#define ALL_CODES \
    "(" COUNT("codes") " - " COUNT(USED_UP) " - " COUNT(EXPIRED) " - " \
    COUNT("codes WHERE uses > 0 AND +expires > unixepoch('now') " \
          "AND ns IN (SELECT name FROM " DROPPED_NAMESPACES ")") ")"
#define ALL_GRANTS COUNT("cluster WHERE " IS_GRANT " AND NOT " HAS_EXPIRED)
#define OWN_GRANTS COUNT("cluster WHERE " IS_GRANT_IN("?1") " AND NOT " HAS_EXPIRED)
/* SQLite counts a whole table very quickly. That is enough while it is small. */
#define IS_SMALL(table, limit) HAS_SHARE(COUNT(table), COUNT(table), limit)
#define HAS_SHARE_OF_CODES \
    "CASE WHEN " IS_SMALL("codes", "max_codes") " THEN 1 " \
    "ELSE " HAS_SHARE(OWN_CODES, ALL_CODES, "max_codes") " END"
/* ?3 is the name of a limit, ?4 its new value, and ?5 counts if it has no ceiling. */
#define IS_BELOW_CEILING \
    "?4 <= ifnull((SELECT value FROM cluster " \
    "WHERE key = " KEY_ANY_SETTING("?1", "?3") " || '" DBR_CEILING_SUFFIX "'), ?5)"

static const char require_share_of_grants[] =
    REQUIRE "CASE WHEN EXISTS(" OWN_GRANT " AND NOT " HAS_EXPIRED ") THEN 1 "
    "WHEN " IS_SMALL("cluster", "max_grants") " THEN 1 "
    "WHEN " HAS_SHARE(OWN_GRANTS, COUNT("cluster"), "max_grants") " THEN 1 "
    "ELSE " HAS_SHARE(OWN_GRANTS, ALL_GRANTS, "max_grants") " END";
/* Version 0.7 revokes an admin, and leaves its codes. They are looked for only when their
 * room may be needed. */
static const char delete_orphans[] =
    "DELETE FROM codes WHERE rowid IN (SELECT codes.rowid FROM "
    "(SELECT DISTINCT ns AS space, made_by AS maker FROM codes "
    "LIMIT iif(" IS_SMALL("codes", "max_codes") ", 0, -1)) "
    "CROSS JOIN codes ON ns = space AND made_by = maker "
    "WHERE NOT " MAY_BE_ADMIN("space", "maker") ")";
/* With these, a new code needs no look at the rows of the others. */
static const char *const index_codes[] = {
    "CREATE INDEX IF NOT EXISTS used_codes ON codes(ns) WHERE uses = 0",
    "CREATE INDEX IF NOT EXISTS codes_by_maker ON codes(ns, made_by)",
    "CREATE INDEX IF NOT EXISTS codes_by_time ON codes(expires)"};

/* ?3 are the new rights. The numbers are the rights of the roles: see access/roles.h. */
static const char bar_if_demoted[] =
    BAR "SELECT ?1, ?2, NULL WHERE " IS_ADMIN_KEY " AND ?3 <> 15 "
    "OR EXISTS(SELECT 1 FROM cluster, "
    "(VALUES('admin', 15), ('writer', 7), ('publisher', 2), ('reader', 1)) "
    "WHERE key = " GRANT_KEY " AND instr(" ROLES ", column1) AND column2 & ~?3)";
#define SUFFIX "iif(?6, '@' || (unixepoch('now') + ?6), '')"
static const char put_grant[] =
    "REPLACE INTO cluster VALUES(" GRANT_KEY ", replace(?3, ',', " SUFFIX " || ',') || "
    SUFFIX " || ' ' || unixepoch('now') || ' ' || ?4 || ' ' || ?5)";
/* Its rowid is above that of every code from which a key is barred. */
static const char put_code[] =
    "INSERT INTO codes(rowid, public_key, ns, roles, expires, uses, made_by) SELECT "
    "1 + max((SELECT ifnull(max(rowid), 0) FROM codes), "
    "(SELECT ifnull(max(last_code), 0) FROM barred)), "
    "?2, ?1, ?3, unixepoch('now') + ?4, ?5, ?6";
static const char use_code[] =
    "UPDATE codes SET uses = uses - (NOT " GETS_NOTHING ") "
    "WHERE public_key = ?4 AND ns = ?1 AND " CODE_ROLES " = ?3 "
    "AND expires > unixepoch('now') "
    "AND (uses > 0 AND NOT " IS_BARRED " OR " GETS_NOTHING ") "
    "AND " IS_ADMIN("?1", "codes.made_by");
/* The new grant replaces one that has expired, so that one bars by a row from now on. */
static const char bar_if_expired[] =
    BAR "SELECT ?1, ?2, (SELECT ifnull(max(rowid), 0) FROM codes "
    "WHERE " CODE_SINCE " < " GRANT_END " OR rowid <= "
    "(SELECT last_code FROM barred WHERE barred.ns = ?1 AND peer = ?2)) "
    "FROM cluster WHERE key = " GRANT_KEY " AND " HAS_EXPIRED;
/* A grant has one maker. So its note names those of codes that add a role. */
static const char grant_by_code[] =
    "INSERT INTO cluster SELECT " GRANT_KEY ", ?3 || ' ' || unixepoch('now') || ' ' || "
    "made_by || ' access code' FROM codes WHERE public_key = ?4 AND NOT " GETS_NOTHING
    " ON CONFLICT(key) DO UPDATE SET value = "
    "iif(" HAS_EXPIRED ", excluded.value, ?3 || ',' || value || "
    "iif(value GLOB '* ', '', ' ') || " ADDED_BY("(SELECT made_by FROM codes "
    "WHERE public_key = ?4)") ")";
static const char delete_rights[] =
    "DELETE FROM cluster WHERE " IS_GRANT_IN("?1") " OR " IS_SETTING_IN("?1") " "
    "AND key NOT IN (" SETTING("erasing") ", " SETTING("partitions") ")";
static const char free_name[] =
    "DELETE FROM cluster WHERE key IN (" SETTING("erasing") ", " SETTING("partitions")
    ") AND (SELECT value FROM cluster WHERE key = " SETTING("erasing") ") <= ?2";
/* An index that is still to come belongs to another log, and must not bar for ever. */
static const char require_seen[] =
    REQUIRE "coalesce((SELECT created FROM namespaces WHERE name = ?1), "
    VALUE_OF(KEY_CREATED("?1")) ", 0) NOT BETWEEN ?2 + 1 AND debros_index()";
static const char keep_created[] =
    "REPLACE INTO cluster SELECT " KEY_CREATED("?1") ", created FROM namespaces "
    "WHERE name = ?1";
/* clang-format on */

/* A trigger, so that it also stops the statement that an old member sends. */
static const char keep_name[] =
    "CREATE TRIGGER IF NOT EXISTS name_is_taken BEFORE INSERT ON namespaces WHEN "
    IS_DROPPED("NEW.name") " BEGIN SELECT RAISE(IGNORE); END";

static const struct dbr_refusal no_namespace = {
    DEBROS_ENOTFOUND, DEBROS_REASON_NO_SUCH_NAMESPACE,
    "there is no such namespace: `debros ns list` shows the names"};

/* ---- Conditions -------------------------------------------------------------------- */

static void need_level(struct dbr_commands *c, uint32_t feature_level,
                       const struct dbr_refusal *too_old)
{
    debros_value level = dbr_sql_integer(feature_level);
    dbr_commands_add(c, too_old,
                     REQUIRE "(SELECT value FROM cluster WHERE key = 'rules') >= ?1",
                     &level, 1);
}

/* An older leader would run every request with all rights. */
static void need_feature_level(struct dbr_commands *c)
{
    static const struct dbr_refusal too_old = {
        DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
        "the cluster cannot do that yet: update all members with a replica to libdebros "
        "0.7 or later"};
    need_level(c, DBR_LEVEL_FOR_ROLES, &too_old);
}

static void need_namespace(struct dbr_commands *c, const debros_value *ns)
{
    need_feature_level(c);
    dbr_commands_add(c, &no_namespace, REQUIRE "(" IS_BUILT_IN " OR " IS_LISTED ")", ns,
                     1);
}

static const struct dbr_refusal no_room = {DEBROS_ELIMIT, DEBROS_REASON_QUOTA,
                                           DBR_ACCESS_IS_FULL};

/* A key that has a grant needs no second slot. `ns_and_peer` are two values. */
static void need_share_of_grants(struct dbr_commands *c, const debros_value *ns_and_peer)
{
    static const struct dbr_refusal too_many = {
        DEBROS_ELIMIT, DEBROS_REASON_QUOTA,
        "the namespace has its whole share of the cluster's grants, or its max_grants: "
        "revoke some"};
    debros_value params[] = {ns_and_peer[0], ns_and_peer[1],
                             dbr_sql_integer(DBR_GRANTS_MAX)};
    if (c->is_full) {
        dbr_commands_add(c, &no_room,
                         REQUIRE "(EXISTS(" OWN_GRANT ") OR " IS_ADMIN_KEY ")",
                         params, 2);
        return;
    }
    dbr_commands_add(c, &too_many, require_share_of_grants, params, DBR_COUNT(params));
}

void dbr_tenancy_need_admin(struct dbr_commands *c, const char *ns, const char *peer)
{
    static const struct dbr_refusal revoked = {
        DEBROS_EACCES, DEBROS_REASON_MISSING_ROLE,
        "this request needs the role admin, and this key has just lost it"};
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(peer)};
    dbr_commands_add(c, &revoked, REQUIRE IS_ADMIN("?1", "?2"), params, 2);
}

const struct dbr_refusal dbr_tenancy_unseen = {
    DEBROS_EBUSY, 0,
    "nothing was changed, because the namespace is newer than the request: try again"};

void dbr_tenancy_need_seen(struct dbr_commands *c, const char *ns, uint64_t seen)
{
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_integer(seen)};
    dbr_commands_add(c, &dbr_tenancy_unseen, require_seen, params, DBR_COUNT(params));
}

/* ---- Roles ------------------------------------------------------------------------- */

/* In "*", the grant or the revocation takes the place of an operator.key. */
static void end_admin_key(struct dbr_commands *c, const char *ns, const char *peer)
{
    debros_value id = dbr_sql_text(peer);
    if (strcmp(ns, DBR_ALL_NAMESPACES) == 0) {
        dbr_commands_add(c, NULL, "DELETE FROM clients WHERE peer = ?1", &id, 1);
        dbr_commands_add(c, NULL, DELETE_ALL(OPERATOR_KEYS " WHERE admin = ?1"), &id, 1);
        dbr_removals_end_key(c, peer);
        dbr_revocation_keep_an_admin(c);
    }
}

void dbr_tenancy_grant(struct dbr_commands *c, const char *ns, const char *peer,
                       uint32_t rights, const char *by, const char *note, uint32_t ttl_s)
{
    static const struct dbr_refusal too_old = {
        DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
        "an old member would not end this grant: update all members with a replica to "
        "libdebros 0.8 or later"};
    debros_value params[] = {
        dbr_sql_text(ns), dbr_sql_text(peer), dbr_sql_text(dbr_roles_text(rights)),
        dbr_sql_text(by), dbr_sql_text(note), dbr_sql_integer(ttl_s)};
    debros_value demotion[] = {params[0], params[1], dbr_sql_integer(rights)};
    if (ttl_s != 0) {
        need_level(c, DBR_LEVEL_FOR_GRANT_TTL, &too_old);
    }
    need_namespace(c, params);
    dbr_revocation_begin(c, bar_if_demoted, demotion, DBR_COUNT(demotion));
    need_share_of_grants(c, params);
    dbr_commands_add(c, NULL, put_grant, params, DBR_COUNT(params));
    end_admin_key(c, ns, peer);
    dbr_revocation_end(c);
}

void dbr_tenancy_revoke(struct dbr_commands *c, const char *ns, const char *peer)
{
    static const struct dbr_refusal is_member = {
        DEBROS_ENOTFOUND, 0,
        "this key has no role here, but all rights as a member: `debros cluster remove` "
        "ends them"};
    static const struct dbr_refusal no_grant = {
        DEBROS_ENOTFOUND, 0,
        "this key has no role here: `debros ns show` lists the roles, and `debros ns "
        "show '*'` the admin keys"};
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(peer)};
    dbr_commands_add(c, &is_member,
                     REQUIRE "(EXISTS(" OWN_GRANT ") OR " IS_ADMIN_KEY
                             " OR ?2 NOT IN (SELECT peer FROM members))",
                     params, 2);
    dbr_commands_add(c, &no_grant, REQUIRE "(EXISTS(" OWN_GRANT ") OR " IS_ADMIN_KEY ")",
                     params, 2);
    dbr_revocation_begin(c, BAR "VALUES(?1, ?2, NULL)", params, 2);
    dbr_commands_add(c, NULL, "DELETE FROM cluster WHERE key = " GRANT_KEY, params, 2);
    end_admin_key(c, ns, peer);
    dbr_revocation_end(c);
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
        DEBROS_ELIMIT, DEBROS_REASON_QUOTA,
        "the namespace has its whole share of the cluster's access codes, or its "
        "max_codes: revoke some (debros ns codes lists them)"};
    debros_value params[] = {namespace_of(code),
                             dbr_sql_blob(code->key, DBR_PUBLIC_KEY_SIZE),
                             dbr_sql_text(dbr_roles_text(code->rights)),
                             dbr_sql_integer(code->ttl_s),
                             dbr_sql_integer(code->uses),
                             dbr_sql_text(by)};
    debros_value pool[] = {params[0], {0}, dbr_sql_integer(DBR_CODES_MAX)};
    need_namespace(c, params);
    dbr_revocation_code_times(c);
    for (size_t i = 0; i < DBR_COUNT(index_codes); i++) {
        dbr_commands_add(c, NULL, index_codes[i], NULL, 0);
    }
    /* A used-up code stays while there is room, because its last user may ask again. */
    dbr_commands_add(c, NULL, "DELETE FROM " USED_UP " AND " COUNT("codes") " >= ?3",
                     pool, DBR_COUNT(pool));
    dbr_commands_add(c, NULL, delete_orphans, pool, DBR_COUNT(pool));
    dbr_commands_add(c, &too_many, REQUIRE HAS_SHARE_OF_CODES, pool, DBR_COUNT(pool));
    dbr_commands_add(c, NULL, put_code, params, DBR_COUNT(params));
    dbr_commands_add(c, NULL, "REPLACE INTO code_times VALUES(?2, unixepoch('now'))",
                     params, 2);
}

void dbr_tenancy_revoke_code(struct dbr_commands *c, const char *ns, const char *id)
{
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(id)};
    dbr_revocation_tables(c);
    dbr_commands_add(
        c, &no_code,
        "DELETE FROM codes WHERE ?1 IN (ns, '*') AND " ID_OF("public_key") " = ?2",
        params, 2);
}

void dbr_tenancy_redeem(struct dbr_commands *c, const struct dbr_code *code,
                        const char *peer)
{
    debros_value params[] = {namespace_of(code), dbr_sql_text(peer),
                             dbr_sql_text(dbr_roles_text(code->rights)),
                             dbr_sql_blob(code->key, DBR_PUBLIC_KEY_SIZE)};
    need_namespace(c, params);
    dbr_revocation_code_times(c);
    dbr_commands_add(c, &no_code, use_code, params, DBR_COUNT(params));
    dbr_commands_add(c, NULL, bar_if_expired, params, 2);
    need_share_of_grants(c, params);
    dbr_commands_add(c, NULL, grant_by_code, params, DBR_COUNT(params));
}

/* ---- The life of a namespace ------------------------------------------------------- */

void dbr_tenancy_need_limit(struct dbr_commands *c, const char *ns, const char *by,
                            enum dbr_limit limit, bool is_ceiling, uint64_t value)
{
    static const struct dbr_refusal too_old = {
        DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
        "an old member would not keep this limit: update all members with a replica to "
        "libdebros 0.8 or later"};
    static const struct dbr_refusal of_operator = {
        DEBROS_EACCES, DEBROS_REASON_MISSING_ROLE,
        "only an admin of the whole cluster can change this setting"};
    static const struct dbr_refusal too_high = {
        DEBROS_EACCES, DEBROS_REASON_MISSING_ROLE,
        "only an admin of the whole cluster can allow such a high value: `debros ns show "
        "--limits` has the ceiling"};
    static const struct dbr_refusal above_ceiling = {
        DEBROS_EINVAL, 0,
        "the value is above the ceiling of this limit: raise the ceiling first (debros "
        "ns "
        "set NAME LIMIT" DBR_CEILING_SUFFIX "=VALUE)"};
    const struct dbr_limit_kind *kind = dbr_limit_kind(limit);
    bool is_for_admin = !is_ceiling && kind->setter != DBR_SET_BY_OPERATOR;
    debros_value params[] = {
        dbr_sql_text(ns), dbr_sql_text(by != NULL ? by : ""), dbr_sql_text(kind->name),
        dbr_sql_integer(value),
        dbr_sql_integer(kind->setter == DBR_SET_BY_ADMIN ? kind->max : kind->initial)};
    if (is_ceiling || limit != DBR_LIMIT_SIZE) {
        need_level(c, DBR_LEVEL_FOR_LIMITS, &too_old);
    }
    if (by != NULL && is_for_admin) {
        dbr_commands_add(c, &too_high,
                         REQUIRE "(" IS_BELOW_CEILING " OR " IS_ADMIN("'*'", "?2") ")",
                         params, DBR_COUNT(params));
    } else if (by != NULL) {
        dbr_commands_add(c, &of_operator, REQUIRE IS_ADMIN("'*'", "?2"), params, 2);
    }
    if (!is_ceiling) {
        params[4] = dbr_sql_integer(kind->max);
        dbr_commands_add(c, &above_ceiling, REQUIRE IS_BELOW_CEILING, params,
                         DBR_COUNT(params));
    }
}

void dbr_tenancy_set(struct dbr_commands *c, const char *ns, const char *setting,
                     uint64_t value)
{
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_text(setting),
                             dbr_sql_integer(value)};
    need_namespace(c, params);
    if (value != 0 && c->is_full) {
        dbr_commands_add(c, &no_room, REQUIRE HAS_ROW(KEY_ANY_SETTING("?1", "?2")),
                         params, 2);
    }
    if (value == 0) {
        dbr_commands_add(c, NULL,
                         "DELETE FROM cluster WHERE key = " KEY_ANY_SETTING("?1", "?2"),
                         params, 2);
    } else {
        dbr_commands_add(c, NULL,
                         "REPLACE INTO cluster VALUES(" KEY_ANY_SETTING("?1", "?2")
                         ", ?3)",
                         params, 3);
    }
}

void dbr_tenancy_note_archive(struct dbr_commands *c, const char *setting, uint64_t value)
{
    static const struct dbr_refusal too_old = {DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
                                               DBR_ARCHIVE_TOO_OLD};
    debros_value params[] = {dbr_sql_text(setting), dbr_sql_integer(value)};
    if (value == 0) {
        dbr_commands_add(c, NULL, "DELETE FROM cluster WHERE key = ?1", params, 1);
    } else {
        need_level(c, DBR_LEVEL_FOR_ARCHIVE, &too_old);
        dbr_commands_add(c, NULL, "REPLACE INTO cluster VALUES(?1, ?2)", params, 2);
    }
}

static void unlist(struct dbr_commands *c, const debros_value *ns)
{
    dbr_commands_add(c, NULL, keep_name, NULL, 0);
    dbr_commands_add(
        c, NULL,
        "DELETE FROM namespaces WHERE name = ?1 OR " IS_PARTITION_OF("name", "?1"), ns,
        1);
}

void dbr_tenancy_drop(struct dbr_commands *c, const char *ns)
{
    debros_value name = dbr_sql_text(ns);
    need_namespace(c, &name);
    dbr_commands_add(c, NULL, keep_created, &name, 1);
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
    dbr_drops_end(c, ns);
    dbr_commands_add(c, NULL, LIST_PARTITIONS, &name, 1);
    dbr_commands_ns_create(c, ns);
}

void dbr_tenancy_begin_erase(struct dbr_commands *c, const char *ns)
{
    debros_value params[] = {dbr_sql_text(ns)};
    need_feature_level(c);
    dbr_commands_add(c, &no_namespace, REQUIRE "(" IS_LISTED " OR " IS_DROPPED("?1") ")",
                     params, 1);
    dbr_drops_end(c, ns);
    unlist(c, params);
    dbr_revocation_tables(c);
    dbr_commands_add(c, NULL, "DELETE FROM codes WHERE ns = ?1", params, 1);
    dbr_commands_add(c, NULL, delete_rights, params, 1);
    dbr_commands_add(
        c, NULL,
        "INSERT OR IGNORE INTO cluster VALUES(" SETTING("erasing") ", debros_index())",
        params, 1);
}

void dbr_tenancy_end_erase(struct dbr_commands *c, const char *ns, uint64_t index)
{
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_integer(index)};
    dbr_commands_add(c, NULL, free_name, params, 2);
    dbr_group_end_note_erasure(c, ns);
}
