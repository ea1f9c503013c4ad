#include "cluster/listings.h"

#include "cluster/internal.h"

/* clang-format off */
#define AFTER_WORD(text) "substr(" text ", instr(" text ", ' ') + 1)"
#define LIVE_GRANTS \
    "SELECT key, replace(" ROLES ", '@', ',@') || " AFTER_WORD("value") " FROM cluster " \
    "WHERE NOT " HAS_EXPIRED " AND "
/* Each operator.key as a grant, which its member has given. A key has no member if the
 * member has left and the key has stayed, or if version 0.1 has made it. */
#define ADMIN_KEYS \
    "SELECT " KEY_GRANT("'*'", "peer") ", 'admin ' || added || ' ' || " \
    "ifnull(member || ' operator.key', ' operator.key of no member') FROM clients " \
    "LEFT JOIN (SELECT admin, min(member) AS member FROM " OPERATOR_KEYS " " \
    "GROUP BY admin) ON admin = peer"

#define GROUP_ROWS \
    "SELECT 'ns::group', value FROM cluster WHERE key = " KEY_PLACE("?1") " " \
    "UNION ALL SELECT 'partition:' || i, " GROUP_OF("name") " FROM " PARTITIONS

const char dbr_listing_group[] = GROUP_ROWS;

const char dbr_listing_has_groups[] =
    "SELECT count(*), EXISTS(SELECT 1 FROM cluster WHERE key = 'groups') FROM namespaces";

const char dbr_listing_rights[] = LIVE_GRANTS "key IN " KEYS_OF_ROLES("?1", "?2");

const char dbr_listing_whoami[] =
    "SELECT " KEY_GRANT("'*'", "?2") ", 'admin 0' WHERE " IS_OPERATOR("?2") " UNION ALL "
    LIVE_GRANTS IS_GRANT_OF("?2");

const char dbr_listing_show[] =
    "SELECT * FROM (SELECT key, value FROM cluster WHERE " IS_SETTING_IN("?1") " "
    "UNION ALL "
    ADMIN_KEYS " WHERE ?1 = '*' AND " IS_ADMIN("?1", "?2") " UNION ALL "
    LIVE_GRANTS IS_GRANT_IN("?1") " AND (key = " GRANT_KEY " "
    "OR " IS_ADMIN("?1", "?2") ") "
    "UNION ALL " GROUP_ROWS " "
    "UNION ALL SELECT 'ns::groups', 1 WHERE ?1 = '*' AND " IS_AUTO " "
    "UNION ALL SELECT 'leader_zone', " VALUE_OF(KEY_LEADER_ZONE) " WHERE ?1 = '*' "
    "UNION ALL SELECT 'ns::' || key, value FROM cluster "
    "WHERE ?1 = '*' AND key = 'archived_until' "
    "UNION ALL SELECT 'ns::created', created FROM namespaces WHERE name = ?1 "
    "UNION ALL VALUES('ns::size', ?3), ('ns::tables', ?4), ('ns::keys', ?5)) "
    "WHERE " IS_BUILT_IN " OR " IS_LISTED " OR " HAS("dropped");

const char dbr_listing_origin[] =
    "SELECT created, (SELECT ifnull(sum(place), 0) FROM " PLACES_OF_ALL("?1") ") "
    "FROM namespaces WHERE name = ?1";

/* BY is the third word of the value. */
const char dbr_listing_grants[] =
    "WITH grants(key, value) AS (" ADMIN_KEYS " UNION ALL " LIVE_GRANTS IS_GRANT ") "
    "SELECT * FROM grants WHERE ?2 IS NULL OR " GRANT_PEER " = ?2 "
    "OR instr(" AFTER_WORD(AFTER_WORD("value")) ", ?2 || ' ') = 1 "
    "OR instr(value, " ADDED_BY("?2") ")";

const char dbr_listing_dropped[] =
    "SELECT 'dropped:' || name || ':', time FROM " DROPPED_NAMESPACES " "
    "WHERE ?2 IS NULL "
    "OR EXISTS(" LIVE_GRANTS "key IN " KEYS_OF_ROLES("name", "?2") ") "
    "ORDER BY name";

const char dbr_listing_invites[] =
    "SELECT 'token::' || " ID_OF("key") ", ' ' || expires || ' 1 ' || "
    "ifnull((SELECT maker.value " MAKER_ROW "), '') FROM invites WHERE " IS_OPEN
    " ORDER BY rowid";

const char dbr_listing_has_codes[] =
    "SELECT name, type FROM sqlite_master WHERE name = 'codes'";

const char dbr_listing_codes[] =
    "SELECT 'token:' || ns || ':' || " ID_OF("public_key") ", " CODE_ROLES " || ' ' || "
    "expires || ' ' || uses || ' ' || made_by FROM codes WHERE ?1 IN (ns, '*') "
    "AND uses > 0 AND expires > unixepoch('now') ORDER BY ns, rowid";
/* clang-format on */
