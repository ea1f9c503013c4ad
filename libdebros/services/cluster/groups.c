#include "cluster/groups.h"

#include "base/check.h"
#include "cluster/internal.h"

/* clang-format off */
#define RAISE "UPDATE groups SET changed = max(changed + 1, debros_index())"
#define CONCERNS(ns) "(" ns " = '*' OR id = " PLACE_OF(ns) ")"

#define TRIGGER(name, event, when, ns) \
    "CREATE TRIGGER IF NOT EXISTS " name " AFTER " event " WHEN " when \
    " BEGIN " RAISE " WHERE " CONCERNS(ns) "; END"
#define ON_ROW(name, event, key) \
    TRIGGER(name, event " ON cluster", IS_COPIED(key), NS_IN(key))

#define HAS_PARTITION_OF(ns) "id IN " PLACES_OF_PARTITIONS(ns)
#define ON_PARENT(name, event, key) \
    "CREATE TRIGGER IF NOT EXISTS " name " AFTER " event " ON cluster WHEN " \
    IS_COPIED(key) " BEGIN " RAISE " WHERE " HAS_PARTITION_OF(NS_IN(key)) "; END"

#define CREATE_GROUPS \
    "CREATE TABLE IF NOT EXISTS groups(id INTEGER PRIMARY KEY AUTOINCREMENT, " \
    "state TEXT NOT NULL, leader INTEGER, changed INTEGER NOT NULL)"

/* Triggers raise `changed`, so that no transaction can forget it. */
static const char *const schema[] = {
    CREATE_GROUPS,
    CREATE_REPLICAS,
    SEED_NUMBERS,
    ON_ROW("row_added", "INSERT", "NEW.key"),
    ON_ROW("row_changed", "UPDATE", "NEW.key"),
    ON_ROW("row_deleted", "DELETE", "OLD.key"),
    TRIGGER("client_added", "INSERT ON clients", "1", "'*'"),
    TRIGGER("client_deleted", "DELETE ON clients", "1", "'*'"),
    TRIGGER("namespace_added", "INSERT ON namespaces", "1", "NEW.name"),
    TRIGGER("namespace_deleted", "DELETE ON namespaces", "1", "OLD.name"),
    /* A statement that names `groups` would fail in a cluster without the table. */
    "CREATE TRIGGER IF NOT EXISTS any_group AFTER INSERT ON cluster "
    "WHEN " IS_PLACE("NEW.key") " AND NEW.value = 'any' BEGIN UPDATE cluster "
    "SET value = (" GROUPS_BY_LOAD " LIMIT 1) WHERE key = NEW.key; "
    "DELETE FROM cluster WHERE key = NEW.key AND value IS NULL; END",
    "INSERT OR IGNORE INTO cluster VALUES('groups', 1)"};

static const char *const for_partitions[] = {
    ON_PARENT("parent_row_added", "INSERT", "NEW.key"),
    ON_PARENT("parent_row_changed", "UPDATE", "NEW.key"),
    ON_PARENT("parent_row_deleted", "DELETE", "OLD.key")};

#define USABLE_GROUPS "SELECT id FROM groups WHERE state IN ('new', 'open')"
#define EMPTY_GROUPS \
    USABLE_GROUPS " AND id NOT IN (SELECT place FROM " PLACES " " \
    "WHERE " IS_TAKEN("name") ")"

static const char add_group[] =
    "INSERT INTO groups(state, changed) SELECT 'new', debros_index() "
    "WHERE NOT EXISTS(" EMPTY_GROUPS ") AND " PLACE_OF("?1") " IS NULL";
static const char take_suggested[] =
    "INSERT OR IGNORE INTO cluster SELECT " KEY_PLACE("?1") ", id "
    "FROM (" USABLE_GROUPS ") WHERE id = ?2 AND " IS_AUTO;

static const char take_empty_group[] =
    "INSERT OR IGNORE INTO cluster SELECT " KEY_PLACE("?1") ", id "
    "FROM (" EMPTY_GROUPS ") "
    "ORDER BY id LIMIT 1";

#define FILES_AT "instr(addrs, '" FILES_MARK "')"
/* `loads` has the namespaces of each group, with ?1 and those that move there. */
static const char require_files[] =
    REQUIRE "CASE WHEN EXISTS(SELECT 1 FROM members WHERE " FILES_AT ") "
    "THEN NOT EXISTS(WITH loads(id, n, grows) AS MATERIALIZED (SELECT place, count(*), "
    "max(is_new) FROM (SELECT place, " PARENT_OF("name") " = ?1 AS is_new FROM " PLACES
    " WHERE name = ?1 OR name IN (SELECT name FROM namespaces) "
    "UNION ALL SELECT target, 0 FROM " MOVING_NAMESPACES ") GROUP BY place) "
    "SELECT 1 FROM members JOIN replicas USING (peer) JOIN loads ON id = group_id "
    "WHERE " FILES_AT " AND " IS_LIVE " GROUP BY peer "
    "HAVING max(grows) AND sum(n) > CAST(substr(addrs, " FILES_AT " + "
    "length('" FILES_MARK "')) AS INTEGER)) ELSE 1 END";

const char dbr_groups_in_use[] =
    "SELECT id, id IN (SELECT place FROM " PLACES ") FROM groups";

const char dbr_groups_concerned[] =
    "SELECT id, changed FROM groups WHERE (state = 'open' OR state = 'away' AND id IN "
    "(SELECT place FROM " PLACES ")) "
    "AND (" CONCERNS("?1") " OR " HAS_PARTITION_OF("?1") ")";
/* clang-format on */

/* Its versions and lock numbers are indexes of that log, and must go on rising. */
static const struct dbr_refusal was_elsewhere = {
    DEBROS_ESTATE, 0,
    "an erased namespace with this name was in another group, and the name stays there: "
    "leave out the group, or use another name"};

void dbr_groups_need_level(struct dbr_commands *c)
{
    static const struct dbr_refusal too_old = {
        DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
        "the cluster cannot have groups or partitions yet: update all members with a "
        "replica to libdebros 0.9 or later"};
    debros_value level = dbr_sql_integer(DBR_LEVEL_FOR_GROUPS);
    dbr_commands_add(c, &too_old,
                     REQUIRE "(SELECT value FROM cluster WHERE key = 'rules') >= ?1",
                     &level, 1);
}

void dbr_groups_make_tables(struct dbr_commands *c)
{
    dbr_groups_need_level(c);
    for (size_t i = 0; i < DBR_COUNT(schema); i++) {
        dbr_commands_add(c, NULL, schema[i], NULL, 0);
    }
}

void dbr_groups_allow_partitions(struct dbr_commands *c)
{
    dbr_groups_make_tables(c);
    for (size_t i = 0; i < DBR_COUNT(for_partitions); i++) {
        dbr_commands_add(c, NULL, for_partitions[i], NULL, 0);
    }
}

void dbr_groups_need_room(struct dbr_commands *c, uint32_t max_groups)
{
    static const struct dbr_refusal too_many = {
        DEBROS_ELIMIT, 0,
        "the members have no room for another group: choose one from `debros group "
        "list`, or end an empty one with `debros group end`"};
    debros_value max = dbr_sql_integer(max_groups);
    dbr_commands_add(c, &too_many, REQUIRE "(SELECT count(*) FROM groups) <= ?1", &max,
                     1);
}

static void place_in_new_group(struct dbr_commands *c, const debros_value *ns,
                               uint32_t max_groups)
{
    dbr_groups_make_tables(c);
    dbr_commands_add(c, NULL, add_group, ns, 1);
    dbr_groups_need_room(c, max_groups);
    dbr_commands_add(c, NULL, take_empty_group, ns, 1);
    dbr_commands_add(c, &was_elsewhere, REQUIRE PLACE_OF("?1") " IN (" EMPTY_GROUPS ")",
                     ns, 1);
}

static void place_in_group(struct dbr_commands *c, const debros_value *ns, uint64_t group)
{
    static const struct dbr_refusal no_group = {
        DEBROS_ENOTFOUND, 0,
        "there is no such group: `debros group list` shows them, and `--group new` makes "
        "one"};
    debros_value params[] = {*ns, dbr_sql_integer(group)};
    if (group != 0) {
        dbr_commands_add(c, &no_group,
                         REQUIRE "EXISTS(SELECT 1 FROM cluster WHERE key = 'groups')",
                         NULL, 0);
        dbr_commands_add(c, &no_group, REQUIRE "?2 IN (" USABLE_GROUPS ")", params, 2);
        dbr_commands_add(c, NULL,
                         "INSERT OR IGNORE INTO cluster VALUES(" KEY_PLACE("?1") ", ?2)",
                         params, 2);
    }
    dbr_commands_add(c, &was_elsewhere, REQUIRE GROUP_OF("?1") " = ?2", params, 2);
}

uint32_t dbr_groups_max(const struct dbr_members *members, uint32_t voters)
{
    uint32_t n = 0;
    for (size_t i = 0; i < members->n; i++) {
        n += !members->items[i].is_client;
    }
    return dbr_groups_max_of(n, voters);
}

uint32_t dbr_groups_max_of(uint32_t n, uint32_t voters)
{
    dbr_assert(voters > 0);
    return n > voters ? n * DBR_ASSIGNMENTS_MAX / voters : DBR_ASSIGNMENTS_MAX;
}

void dbr_groups_suggest(struct dbr_commands *c, const char *ns, uint32_t group)
{
    debros_value params[] = {dbr_sql_text(ns), dbr_sql_integer(group)};
    dbr_commands_add(c, NULL, take_suggested, params, 2);
}

void dbr_groups_place_anywhere(struct dbr_commands *c, const char *ns)
{
    debros_value name = dbr_sql_text(ns);
    dbr_commands_add(
        c, NULL,
        "INSERT OR IGNORE INTO cluster SELECT " KEY_PLACE("?1") ", 'any' WHERE " IS_AUTO,
        &name, 1);
}

void dbr_groups_place_namespace(struct dbr_commands *c, const char *ns, uint64_t group,
                                uint32_t max_groups)
{
    static const struct dbr_refusal exists = {DEBROS_EEXISTS, 0,
                                              "the namespace already exists"};
    static const struct dbr_refusal is_dropped = {
        DEBROS_EEXISTS, 0,
        "a dropped namespace has this name: bring it back (debros ns undrop), or erase "
        "it "
        "(debros ns drop --now)"};
    debros_value name = dbr_sql_text(ns);
    dbr_commands_add(c, &exists, REQUIRE "NOT " IS_LISTED, &name, 1);
    dbr_commands_add(c, &is_dropped, REQUIRE "NOT " IS_TAKEN("?1"), &name, 1);
    if (group == DEBROS_NEW_GROUP) {
        place_in_new_group(c, &name, max_groups);
    } else if (group == DEBROS_ANY_GROUP) {
        dbr_groups_place_anywhere(c, ns);
    } else {
        place_in_group(c, &name, group);
    }
}

void dbr_groups_need_files(struct dbr_commands *c, const char *ns)
{
    static const struct dbr_refusal no_files = {
        DEBROS_ENOMEM, 0,
        "a member of the group has no room for the files of more namespaces or "
        "partitions: use another group or fewer partitions, or raise its limit of open "
        "files (ulimit -n, LimitNOFILE=)"};
    debros_value name = dbr_sql_text(ns);
    dbr_commands_add(c, &no_files, require_files, &name, 1);
}

/* ---- Assignments ------------------------------------------------------------------- */

void dbr_groups_begin(struct dbr_commands *c, uint32_t group, uint64_t changed)
{
    debros_value params[] = {dbr_sql_integer(group), dbr_sql_integer(changed)};
    dbr_commands_expect(c, 1, RAISE " WHERE id = ?1 AND changed = ?2 AND state <> 'away'",
                        params, 2);
}

void dbr_groups_raise(struct dbr_commands *c, uint32_t group)
{
    debros_value id = dbr_sql_integer(group);
    dbr_commands_add(c, NULL, RAISE " WHERE id = ?1", &id, 1);
}

void dbr_groups_open(struct dbr_commands *c, uint32_t group)
{
    debros_value id = dbr_sql_integer(group);
    dbr_commands_add(c, NULL,
                     "UPDATE groups SET state = iif(state IN ('moving', 'ready'), "
                     "'ready', 'open') WHERE id = ?1",
                     &id, 1);
    dbr_commands_add(
        c, NULL,
        "UPDATE replicas SET state = 'wanted' WHERE group_id = ?1 AND state = 'founder'",
        &id, 1);
}

void dbr_groups_add_assignment(struct dbr_commands *c, uint32_t group,
                               const struct dbr_peer_id *peer,
                               enum dbr_assignment_state state)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    debros_value params[] = {dbr_sql_integer(group),
                             dbr_sql_text(dbr_peer_id_text(peer, id)),
                             dbr_sql_text(dbr_assignment_state_name(state))};
    if (state ==
        DBR_ASSIGNMENT_FOUNDER) { /* only a group with no data of its own begins again */
        dbr_commands_expect(c, 1,
                            REQUIRE
                            "(SELECT state IN ('new', 'moving') OR state = "
                            "'seeded' AND leader IS NULL FROM groups WHERE id = ?1)",
                            params, 1);
        dbr_commands_add(
            c, NULL,
            "UPDATE replicas SET state = 'left' WHERE group_id = ?1 AND state <> 'lost'",
            params, 1);
    }
    dbr_commands_add(c, NULL,
                     "INSERT INTO replicas(group_id, peer, state) VALUES(?1, ?2, ?3)",
                     params, 3);
    if (state == DBR_ASSIGNMENT_FOUNDER) {
        dbr_commands_add(c, NULL,
                         "UPDATE groups SET leader = (SELECT max(number) FROM replicas) "
                         "WHERE id = ?1",
                         params, 1);
    }
}

void dbr_groups_set_assignment(struct dbr_commands *c, uint64_t number,
                               enum dbr_assignment_state state)
{
    debros_value params[] = {dbr_sql_integer(number),
                             dbr_sql_text(dbr_assignment_state_name(state))};
    dbr_commands_add(c, NULL, "UPDATE replicas SET state = ?2 WHERE number = ?1", params,
                     2);
}

void dbr_groups_forget_assignment(struct dbr_commands *c, uint64_t number)
{
    debros_value param = dbr_sql_integer(number);
    dbr_commands_add(
        c, NULL, "DELETE FROM replicas WHERE number = ?1 AND state IN ('left', 'lost')",
        &param, 1);
    dbr_commands_add(c, NULL, "DELETE FROM cluster WHERE key = " KEY_REPLICA_MOVE("?1"),
                     &param, 1);
}

/* clang-format off */
#define HAS_VOTED "number <= ifnull(" VALUE_OF(KEY_VOTED("group_id")) ", 0)"
#define IS_KEPT \
    "peer = ?1 AND state = 'leaving' AND " HAS_VOTED " " \
    "AND group_id IN (SELECT id FROM groups WHERE state = 'open')"
#define KEEPING_GROUPS "(SELECT group_id FROM replicas WHERE " IS_KEPT ")"

static const char dismiss_successors[] =
    "UPDATE replicas SET state = 'leaving' WHERE NOT " HAS_VOTED " AND number IN ("
    "SELECT max(number) FROM replicas WHERE state = 'wanted' "
    "AND group_id IN " KEEPING_GROUPS " GROUP BY group_id HAVING count(*) >= ?2)";
/* clang-format on */

void dbr_groups_keep_assignments(struct dbr_commands *c, const char *peer,
                                 uint32_t voters)
{
    const debros_value params[] = {dbr_sql_text(peer), dbr_sql_integer(voters)};
    dbr_commands_add(c, NULL, RAISE " WHERE id IN " KEEPING_GROUPS, params, 1);
    dbr_commands_add(c, NULL, dismiss_successors, params, 2);
    dbr_commands_add(c, NULL, "UPDATE replicas SET state = 'wanted' WHERE " IS_KEPT,
                     params, 1);
}
