#include "cluster/expired.h"

#include "access/access.h"
#include "cluster/internal.h"
#include "cluster/tenancy.h"

/* ?1 to ?3 are the proven time. ?4 is the size of the pool. */
enum { N_PARAMS = 4 };

/* clang-format off */
/* The column `id` of those `rows` that go. They have a column `expires`. Those beyond the
 * size of the pool go in `order`. */
#define ENDED(id, rows, lifetime, order) \
    "(SELECT " id " FROM " rows " WHERE expires <= iif(?1, ?1, ?2) " \
    "AND (?1 OR " lifetime " <= ?3) UNION ALL " \
    "SELECT * FROM (SELECT " id " FROM " rows " WHERE expires <= ?2 ORDER BY " order \
    " LIMIT iif(?1, 0, max(0, " \
    "(SELECT count(*) FROM " rows " WHERE expires <= ?2) - ?4))))"

#define TIMED_GRANTS \
    "(SELECT row_key, iif(" EXPIRES ", " GRANT_END ", NULL) AS expires, " \
    GRANT_SINCE " AS since FROM " GRANTS ")"
#define ENDED_GRANTS ENDED("row_key", TIMED_GRANTS, "expires - since", "expires")

static const char bar_holders[] =
    BAR "SELECT ns, peer, NULL FROM " GRANTS " WHERE row_key IN " ENDED_GRANTS;
static const char delete_grants[] = "DELETE FROM cluster WHERE key IN " ENDED_GRANTS;
static const char delete_codes[] =
    "DELETE FROM codes WHERE rowid IN "
    ENDED("rowid", "codes", "expires - " CODE_SINCE, "uses > 0, expires");
static const char delete_invites[] =
    "DELETE FROM invites WHERE rowid IN "
    ENDED("rowid", "invites", "?5", "used_by IS NULL, expires");
/* clang-format on */

static void fill(debros_value params[N_PARAMS], struct dbr_proven_time time, size_t pool)
{
    params[0] = dbr_sql_integer(time.agreed_s);
    params[1] = dbr_sql_integer(time.own_s);
    params[2] = dbr_sql_integer(time.steady_s);
    params[3] = dbr_sql_integer(pool);
}

void dbr_expired_delete_grants(struct dbr_commands *c, struct dbr_proven_time time)
{
    debros_value params[N_PARAMS];
    fill(params, time, DBR_GRANTS_MAX);
    dbr_revocation_begin(c, bar_holders, params, N_PARAMS);
    dbr_commands_add(c, NULL, delete_grants, params, N_PARAMS);
    dbr_revocation_end(c);
}

void dbr_expired_delete_codes(struct dbr_commands *c, struct dbr_proven_time time)
{
    debros_value params[N_PARAMS];
    fill(params, time, DBR_CODES_MAX);
    dbr_revocation_code_times(c);
    dbr_commands_add(c, NULL, delete_codes, params, N_PARAMS);
}

void dbr_expired_delete_invites(struct dbr_commands *c, struct dbr_proven_time time)
{
    debros_value params[N_PARAMS + 1];
    fill(params, time, DBR_INVITES_MAX);
    params[N_PARAMS] = dbr_sql_integer(DBR_INVITE_TTL_MAX_S);
    dbr_commands_add(c, NULL, delete_invites, params, N_PARAMS + 1);
}
