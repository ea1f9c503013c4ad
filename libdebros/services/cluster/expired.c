#include "cluster/expired.h"

#include "base/check.h"
#include "cluster/internal.h"
#include "cluster/tenancy.h"

/* clang-format off */
/* The columns id, expires and lifetime. ?4 is the longest lifetime of their kind. */
#define TIMED_GRANTS \
    "(SELECT row_key AS id, " GRANT_END " AS expires, " \
    "min(?4, " GRANT_END " - " GRANT_SINCE ") AS lifetime FROM " GRANTS " " \
    "WHERE " EXPIRES ")"
#define TIMED_CODES \
    "(SELECT public_key AS id, expires, " \
    "min(?4, expires - " CODE_SINCE ") AS lifetime FROM codes)"
#define TIMED_INVITES "(SELECT key AS id, expires, ?4 AS lifetime FROM invites)"
#define ALL_TIMED \
    "SELECT id, expires FROM " TIMED_GRANTS " UNION ALL " \
    "SELECT id, expires FROM " TIMED_CODES " UNION ALL " \
    "SELECT id, expires FROM " TIMED_INVITES

/* The ids of those `rows` that go. ?1 to ?3 are the proven time. */
#define ENDED(rows, age) \
    "(SELECT id FROM " rows " AS timed WHERE expires <= iif(?1, ?1, ?2) " \
    "AND (?1 OR lifetime <= " age "))"
#define DELETIONS(age) { \
    BAR "SELECT ns, peer, NULL FROM " GRANTS " " \
    "WHERE row_key IN " ENDED(TIMED_GRANTS, age), \
    "DELETE FROM cluster WHERE key IN " ENDED(TIMED_GRANTS, age), \
    "DELETE FROM codes WHERE public_key IN " ENDED(TIMED_CODES, age), \
    "DELETE FROM invites WHERE key IN " ENDED(TIMED_INVITES, age)}

struct deletions {
    const char *bar_holders;
    const char *grants;
    const char *codes;
    const char *invites;
};

static const struct deletions by_clocks = DELETIONS("?3");
static const struct deletions by_count = DELETIONS(
    "(SELECT counted - began FROM uptime, lifetimes AS l "
    "WHERE l.id = timed.id AND l.expires = timed.expires)");

static const char create_uptime[] =
    "CREATE TABLE IF NOT EXISTS uptime(one INTEGER PRIMARY KEY, run INTEGER, "
    "seen INTEGER, counted INTEGER)";
static const char create_lifetimes[] =
    "CREATE TABLE IF NOT EXISTS lifetimes(id, expires INTEGER, began INTEGER, "
    "PRIMARY KEY(id, expires)) WITHOUT ROWID";
static const char count_uptime[] =
    "INSERT INTO uptime VALUES(1, ?1, ?2, 0) ON CONFLICT(one) DO UPDATE SET "
    "counted = counted + iif(run = ?1, ?2 - seen, 0), run = ?1, seen = ?2 "
    "WHERE run <> ?1 OR seen <= ?2";
static const char begin_lifetimes[] =
    "INSERT OR IGNORE INTO lifetimes "
    "SELECT id, expires, counted FROM uptime, (" ALL_TIMED ")";
static const char end_lifetimes[] =
    "DELETE FROM lifetimes WHERE (id, expires) IN (SELECT id, expires FROM lifetimes "
    "EXCEPT SELECT * FROM (" ALL_TIMED "))";
/* clang-format on */

static void add(struct dbr_commands *c, const char *sql, struct dbr_proven_time time,
                uint32_t longest_s)
{
    debros_value params[] = {dbr_sql_integer(time.agreed_s), dbr_sql_integer(time.own_s),
                             dbr_sql_integer(time.steady_s), dbr_sql_integer(longest_s)};
    dbr_commands_add(c, NULL, sql, params, DBR_COUNT(params));
}

static void delete_grants(struct dbr_commands *c, const struct deletions *sql,
                          struct dbr_proven_time time)
{
    dbr_revocation_tables(c);
    add(c, sql->bar_holders, time, UINT32_MAX);
    add(c, sql->grants, time, UINT32_MAX);
    dbr_revocation_end(c);
}

void dbr_expired_delete_grants(struct dbr_commands *c, struct dbr_proven_time time)
{
    delete_grants(c, &by_clocks, time);
}

void dbr_expired_delete_codes(struct dbr_commands *c, struct dbr_proven_time time)
{
    dbr_revocation_code_times(c);
    add(c, by_clocks.codes, time, DBR_CODE_TTL_MAX_S);
}

void dbr_expired_delete_invites(struct dbr_commands *c, struct dbr_proven_time time)
{
    add(c, by_clocks.invites, time, DBR_INVITE_TTL_MAX_S);
}

void dbr_expired_count(struct dbr_commands *c, struct dbr_proven_time time, uint64_t run)
{
    debros_value params[] = {dbr_sql_integer(run), dbr_sql_integer(time.steady_s)};
    dbr_revocation_code_times(c);
    dbr_commands_add(c, NULL, create_uptime, NULL, 0);
    dbr_commands_add(c, NULL, create_lifetimes, NULL, 0);
    dbr_commands_add(c, NULL, count_uptime, params, DBR_COUNT(params));
    add(c, by_count.codes, time, DBR_CODE_TTL_MAX_S);
    add(c, by_count.invites, time, DBR_INVITE_TTL_MAX_S);
    delete_grants(c, &by_count, time);
    add(c, end_lifetimes, time, 0);
    add(c, begin_lifetimes, time, 0);
}
