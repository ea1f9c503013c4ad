#include "cluster/group_end.h"

#include "cluster/groups.h"
#include "cluster/internal.h"

/* clang-format off */
#define IS_AT_REST \
    "state IN ('new', 'open') AND id NOT IN (SELECT giver FROM " GONE ") " \
    "AND id NOT IN (SELECT taker FROM " GONE ")"
#define IS_ARCHIVED \
    "id NOT IN (SELECT id FROM " VACATED_GROUPS " " \
    "WHERE time >= " VALUE_OF("'archived_until'") " " \
    "AND abs(unixepoch('now') - time) < 86400)"
#define NOTE_VACATED(places) \
    "REPLACE INTO cluster SELECT DISTINCT " KEY_VACATED("place") ", unixepoch('now') " \
    "FROM " places " WHERE place <> 0 AND " HAS_ROW("'archived_until'")
#define IDLE_GROUPS \
    "SELECT id FROM groups WHERE " IS_AT_REST " AND " IS_ARCHIVED " " \
    "AND id NOT IN (SELECT place FROM " PLACES ")"
#define OLDEST  IDLE_GROUPS " ORDER BY id LIMIT 1"
#define SURPLUS \
    IDLE_GROUPS " ORDER BY id DESC " \
    "LIMIT max(0, (SELECT count(*) FROM groups) - iif(" IS_AUTO ", ?1, ?2))"
#define LEAVE(groups) \
    "UPDATE replicas SET state = 'left' WHERE state <> 'lost' " \
    "AND group_id IN (" groups ")"
#define DELETE(groups) "DELETE FROM groups WHERE id IN (" groups ")"
#define WITHOUT_GROUP  " WHERE id NOT IN (SELECT id FROM groups)"
#define OWN_NAMES      PLACES " WHERE place = ?1"

static const char require_no_namespace[] =
    REQUIRE "NOT EXISTS(SELECT 1 FROM " OWN_NAMES " AND " IS_TAKEN("name") ")";
/* clang-format on */

void dbr_group_end_note_move(struct dbr_commands *c, uint32_t source)
{
    const debros_value id = dbr_sql_integer(source);
    dbr_commands_add(c, NULL, NOTE_VACATED("(SELECT ?1 AS place)"), &id, 1);
}

void dbr_group_end_note_erasure(struct dbr_commands *c, const char *ns)
{
    const debros_value name = dbr_sql_text(ns);
    dbr_commands_add(c, NULL, NOTE_VACATED(PLACES_OF_ALL("?1")), &name, 1);
}

static void end_groups(struct dbr_commands *c, const char *leave, const char *delete,
                       const debros_value *params, size_t n_params)
{
    dbr_commands_add(c, NULL, leave, params, n_params);
    dbr_commands_add(c, NULL, delete, params, n_params);
    /* Also the rows of targets that were canceled. */
    dbr_commands_add(c, NULL, DELETE_ALL(VOTED_GROUPS WITHOUT_GROUP), NULL, 0);
    dbr_commands_add(c, NULL, DELETE_ALL(PINNED_GROUPS WITHOUT_GROUP), NULL, 0);
    dbr_commands_add(c, NULL, DELETE_ALL(VACATED_GROUPS WITHOUT_GROUP), NULL, 0);
}

void dbr_group_end_one_idle(struct dbr_commands *c)
{
    end_groups(c, LEAVE(OLDEST), DELETE(OLDEST), NULL, 0);
}

uint32_t dbr_group_end_kept(uint32_t n_members, uint32_t voters, bool is_auto)
{
    if (is_auto) {
        return n_members > DBR_GROUPS_AUTO_MIN ? n_members : DBR_GROUPS_AUTO_MIN;
    }
    return dbr_groups_max_of(n_members, voters);
}

void dbr_group_end_surplus(struct dbr_commands *c, uint32_t n_members, uint32_t voters)
{
    const debros_value kept[] = {
        dbr_sql_integer(dbr_group_end_kept(n_members, voters, true)),
        dbr_sql_integer(dbr_group_end_kept(n_members, voters, false))};
    end_groups(c, LEAVE(SURPLUS), DELETE(SURPLUS), kept, 2);
}

void dbr_group_end_named(struct dbr_commands *c, uint64_t group, bool forgets)
{
    static const struct dbr_refusal no_group = {
        DEBROS_ENOTFOUND, 0, "there is no such group above 0: see `debros group list`"};
    static const struct dbr_refusal is_busy = {
        DEBROS_ESTATE, 0,
        "the group has a part in a move or a recovery: wait for its end (debros group "
        "list)"};
    static const struct dbr_refusal has_namespace = {
        DEBROS_ESTATE, 0,
        "the group has a namespace, or a dropped one that can come back: copy it to "
        "another "
        "group (debros ns copy --group), and erase it (debros ns drop --now)"};
    static const struct dbr_refusal has_names = {
        DEBROS_ECONFLICT, 0,
        "the group keeps the names of erased namespaces, so that their versions and lock "
        "numbers go on rising: if no program needs that, add --forget-names"};
    static const struct dbr_refusal not_archived = {
        DEBROS_ESTATE, 0,
        "the archive may lack the last writes of the group: try again after the next "
        "report of the archiver, by default within 5 minutes"};
    const debros_value id = dbr_sql_integer(group);
    dbr_commands_add(c, &no_group, REQUIRE HAS_ROW("'groups'"), NULL, 0);
    dbr_commands_add(c, &no_group, REQUIRE "?1 IN (SELECT id FROM groups)", &id, 1);
    dbr_commands_add(c, &is_busy,
                     REQUIRE "?1 IN (SELECT id FROM groups WHERE " IS_AT_REST ")", &id,
                     1);
    dbr_commands_add(c, &has_namespace, require_no_namespace, &id, 1);
    dbr_commands_add(c, &not_archived,
                     REQUIRE "?1 IN (SELECT id FROM groups WHERE " IS_ARCHIVED ")", &id,
                     1);
    if (forgets) {
        dbr_commands_add(c, NULL, DELETE_ALL(OWN_NAMES), &id, 1);
    }
    dbr_commands_add(c, &has_names, REQUIRE "?1 IN (" IDLE_GROUPS ")", &id, 1);
    end_groups(c, LEAVE("?1"), DELETE("?1"), &id, 1);
}
