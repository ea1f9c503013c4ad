#include "cluster/invariants.h"

#include "base/check.h"
#include "cluster/internal.h"

/* clang-format off */
const char dbr_invariant_scopes_query[] =
    "WITH t AS (SELECT name FROM sqlite_master) SELECT iif('members' IN t, "
    "1 + 2 * ('groups' IN t) + 4 * ('moves' IN t) + 16 * ('removals' IN t), "
    "8 * ('replicas' IN t))";

#define GROUPS            "(SELECT id FROM groups)"
#define GROUPS_IN(states) "(SELECT id FROM groups WHERE state IN (" states "))"
#define MOVES_IN(states)  "(SELECT target FROM moves WHERE state IN (" states "))"

static const struct dbr_invariant invariants[] = {
    {DBR_SCOPE_MEMBERS, "a dropped namespace is listed",
     "SELECT name FROM namespaces WHERE " IS_DROPPED(PARENT_OF("name"))},
    {DBR_SCOPE_MEMBERS, "a member is linked to a key that is no admin",
     "SELECT member FROM " OPERATOR_KEYS
     " WHERE admin NOT IN (SELECT peer FROM clients)"},
    {DBR_SCOPE_MEMBERS, "a member counts as absent",
     "SELECT peer FROM " ABSENT_PEERS " JOIN members USING(peer)"},
    {DBR_SCOPE_REMOVALS, "a member counts as removed",
     "SELECT peer FROM removals JOIN members USING(peer)"},

    {DBR_SCOPE_GROUPS, "the group of a name does not exist",
     "SELECT name FROM " PLACES " WHERE place NOT IN " GROUPS},
    {DBR_SCOPE_GROUPS, "a lost group exists beside its heir",
     "SELECT lost FROM " LOST_GROUPS " WHERE lost IN " GROUPS},
    {DBR_SCOPE_GROUPS, "a live replica has no group",
     "SELECT number FROM replicas WHERE " IS_LIVE " AND group_id NOT IN " GROUPS},
    {DBR_SCOPE_GROUPS, "a member has two live replicas of a group",
     "SELECT group_id FROM replicas WHERE " IS_LIVE " GROUP BY group_id, peer "
     "HAVING count(*) > 1"},
    {DBR_SCOPE_GROUPS, "a group that has reported counts as away",
     "SELECT id FROM " AWAY_GROUPS " WHERE id NOT IN " GROUPS_IN("'away'")},
    {DBR_SCOPE_GROUPS, "group 0 is sure of a copy that it has never had",
     "SELECT id FROM " AWAY_GROUPS " WHERE changed < " VALUE_OF(KEY_SURE("id"))},

    {DBR_SCOPE_MOVES, "a name is in a target that has not opened",
     "SELECT name FROM " PLACES " WHERE place IN " GROUPS_IN("'moving', 'ready'")},
    {DBR_SCOPE_MOVES, "a name moves without a move",
     "SELECT name FROM " MOVING_NAMESPACES
     " WHERE target NOT IN " MOVES_IN("'planned', 'moving', 'moved'")},
    {DBR_SCOPE_MOVES, "requests wait for a name that does not move",
     "SELECT key FROM cluster WHERE " IS_OF_MOVE("key") " AND NOT "
     HAS_ROW(KEY_SETTING(NS_IN("cluster.key"), "moves_to"))},
    {DBR_SCOPE_MOVES, "a group may erase a file that it serves",
     "SELECT name FROM " GONE " WHERE giver = " GROUP_OF("name")},
    {DBR_SCOPE_MOVES, "no move erases the file of a source",
     "SELECT name FROM " GONE " WHERE taker NOT IN " MOVES_IN("'switched'")},

    {DBR_SCOPE_COPY, "a group serves a namespace before it is open",
     "SELECT name FROM namespaces WHERE NOT " HAS_ROW("'open'") " AND NOT "
     HAS_ROW(KEY_SETTING("name", "moved"))}};
/* clang-format on */

const struct dbr_invariant *dbr_invariant_at(size_t i)
{
    return i < DBR_COUNT(invariants) ? &invariants[i] : NULL;
}
