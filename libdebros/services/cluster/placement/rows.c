#include "cluster/placement/rows.h"

#include "base/check.h"
#include "cluster/groups.h"
#include "cluster/internal.h"

/* clang-format off */
#define REQUESTED    "FROM " REPLICA_MOVES " WHERE taker = ?3"
#define FROM_ASSIGNMENT                                                                  \
    "FROM replicas WHERE group_id = ?1 AND peer = ?2 AND state = 'wanted'"

static const char add_groups[] =
    "INSERT INTO groups(state, changed) WITH RECURSIVE n(i) AS ("
    "SELECT count(*) FROM groups UNION ALL SELECT i + 1 FROM n WHERE i < ?1) "
    "SELECT 'new', debros_index() FROM n WHERE i < ?1 AND " IS_AUTO;
/* clang-format on */

static void drop_request(struct dbr_commands *c, const struct dbr_assignment *assignment)
{
    debros_value number = dbr_sql_integer(assignment->number);
    dbr_commands_add(c, NULL, "DELETE FROM cluster WHERE key = " KEY_REPLICA_MOVE("?1"),
                     &number, 1);
}

static void write_assignments(struct dbr_commands *c,
                              const struct dbr_placement_step *step)
{
    dbr_assert(step->group != NULL);
    if (step->leaving != NULL) {
        dbr_groups_set_assignment(c, step->leaving->number, DBR_ASSIGNMENT_LEAVING);
        drop_request(c, step->leaving);
    }
    if (step->revived != NULL) {
        dbr_groups_set_assignment(c, step->revived->number, DBR_ASSIGNMENT_WANTED);
    }
    for (size_t i = 0; i < step->n_added; i++) {
        bool founds = step->type == DBR_STEP_FOUND && i == 0;
        dbr_groups_add_assignment(c, step->group->id, &step->added[i],
                                  founds ? DBR_ASSIGNMENT_FOUNDER
                                         : DBR_ASSIGNMENT_WANTED);
    }
}

void dbr_placement_write_step(struct dbr_commands *c,
                              const struct dbr_placement_step *step)
{
    debros_value params[2] = {dbr_sql_integer(step->n_groups)};
    if (step->group != NULL) {
        dbr_groups_begin(c, step->group->id, step->group->changed);
        params[0] = dbr_sql_integer(step->group->id);
    }
    switch (step->type) {
    case DBR_STEP_ADD_GROUPS:
        dbr_commands_add(c, NULL, add_groups, params, 1);
        break;
    case DBR_STEP_FOUND:
    case DBR_STEP_ASSIGNMENTS:
        write_assignments(c, step);
        break;
    case DBR_STEP_LEADER:
        params[1] = dbr_sql_integer(step->assignment->number);
        dbr_commands_add(c, NULL, "UPDATE groups SET leader = ?2 WHERE id = ?1", params,
                         2);
        break;
    case DBR_STEP_DROP_REQUEST:
        drop_request(c, step->assignment);
        break;
    case DBR_STEP_FORGET:
        dbr_groups_forget_assignment(c, step->assignment->number);
        break;
    case DBR_STEP_NONE:
        break;
    }
}

/* The first groups come with the setting, so that the next namespace finds them. */
void dbr_placement_set_auto(struct dbr_commands *c, bool is_auto)
{
    debros_value n = dbr_sql_integer(DBR_GROUPS_AUTO_MIN);
    dbr_commands_add(c, NULL,
                     "DELETE FROM cluster WHERE key = " KEY_AUTO_GROUPS " "
                     "OR " IS_AMONG(PINNED_GROUPS),
                     NULL, 0);
    if (is_auto) {
        dbr_groups_make_tables(c);
        dbr_commands_add(c, NULL, "INSERT INTO cluster VALUES(" KEY_AUTO_GROUPS ", 1)",
                         NULL, 0);
        dbr_commands_add(c, NULL, add_groups, &n, 1);
    }
}

void dbr_placement_set_replace_after(struct dbr_commands *c, uint64_t ms)
{
    debros_value value = dbr_sql_integer(ms);
    dbr_groups_need_level(c);
    dbr_commands_add(c, NULL, "DELETE FROM cluster WHERE key = " KEY_REPLACE_AFTER, NULL,
                     0);
    dbr_commands_add(c, NULL,
                     "INSERT INTO cluster SELECT " KEY_REPLACE_AFTER ", ?1 WHERE ?1",
                     &value, 1);
}

void dbr_placement_set_leader_zone(struct dbr_commands *c, const char *zone)
{
    debros_value value = dbr_sql_text(zone);
    dbr_commands_add(c, NULL, "DELETE FROM cluster WHERE key = " KEY_LEADER_ZONE, NULL,
                     0);
    dbr_commands_add(c, NULL,
                     "INSERT INTO cluster SELECT " KEY_LEADER_ZONE ", ?1 WHERE ?1 <> ''",
                     &value, 1);
}

void dbr_placement_request(struct dbr_commands *c, uint64_t group, const char *from,
                           const char *to)
{
    static const struct dbr_refusal no_group = {
        DEBROS_ENOTFOUND, 0,
        "there is no such group, or it is not open yet: see `debros group list`"};
    static const struct dbr_refusal no_replica = {
        DEBROS_ENOTFOUND, 0,
        "the first member has no replica of this group, or that one leaves already: see "
        "`debros group list`"};
    static const struct dbr_refusal no_member = {
        DEBROS_ENOTFOUND, 0,
        "the second peer is not a member: `debros cluster members` lists them"};
    static const struct dbr_refusal has_replica = {
        DEBROS_EEXISTS, 0,
        "the second member has a replica of this group, or gets one: choose another"};
    static const struct dbr_refusal no_room = {
        DEBROS_ELIMIT, 0,
        "the second member has no room for another replica: it has the most that a "
        "member can have, or its disk is full"};
    debros_value params[] = {dbr_sql_integer(group), dbr_sql_text(from), dbr_sql_text(to),
                             dbr_sql_integer(DBR_ASSIGNMENTS_MAX)};
    /* clang-format off */
    dbr_commands_add(c, &no_group,
        REQUIRE "EXISTS(SELECT 1 FROM cluster WHERE key = 'groups')", NULL, 0);
    dbr_commands_add(c, &no_group,
        REQUIRE "(SELECT state FROM groups WHERE id = ?1) = 'open'", params, 1);
    dbr_commands_add(c, &no_replica, REQUIRE "EXISTS(SELECT 1 " FROM_ASSIGNMENT ")",
                     params, 2);
    dbr_commands_add(c, &no_member, REQUIRE "?3 IN (SELECT peer FROM members)",
        params, 3);
    dbr_commands_add(c, NULL,
        "DELETE FROM cluster "
        "WHERE key IN (SELECT " KEY_REPLICA_MOVE("number") " " FROM_ASSIGNMENT ")",
        params, 2);
    dbr_commands_add(c, &has_replica,
        REQUIRE "NOT EXISTS(SELECT 1 FROM replicas WHERE group_id = ?1 AND " IS_LIVE
        " AND (peer = ?3 OR number IN (SELECT replica " REQUESTED ")))",
        params, 3);
    dbr_commands_add(c, &no_room,
        REQUIRE "(SELECT count(*) FROM replicas WHERE peer = ?3 AND " IS_LIVE ") + "
        "(SELECT count(*) " REQUESTED ") < ?4 "
        "AND NOT (SELECT instr(addrs, 'disk full') FROM members WHERE peer = ?3)",
        params, 4);
    dbr_commands_add(c, NULL,
        "INSERT INTO cluster SELECT " KEY_REPLICA_MOVE("number") ", ?3 " FROM_ASSIGNMENT,
        params, 3);
    dbr_commands_add(c, NULL,
        "REPLACE INTO cluster VALUES(" KEY_PINNED("?1") ", 1)", params, 1);
    /* clang-format on */
}

void dbr_placement_voted(struct dbr_commands *c, uint32_t group, uint64_t number)
{
    debros_value params[] = {dbr_sql_integer(group), dbr_sql_integer(number)};
    dbr_commands_add(c, NULL,
                     "INSERT INTO cluster VALUES(" KEY_VOTED(
                         "?1") ", ?2) "
                               "ON CONFLICT(key) DO UPDATE SET value = max(value, ?2)",
                     params, 2);
}
