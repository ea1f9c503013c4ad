#include "command/statement_limits.h"

#include "access/access.h"

/* The setting, or else `initial`, and at most the ceiling. */
static uint64_t value_of(const struct dbr_access_namespace *ns, enum dbr_limit limit,
                         uint64_t initial)
{
    if (ns == NULL) {
        return initial;
    }
    uint64_t value = ns->limits.values[limit] != 0 ? ns->limits.values[limit] : initial;
    uint64_t ceiling = ns->limits.ceilings[limit];
    return ceiling != 0 && (value == 0 || value > ceiling) ? ceiling : value;
}

struct dbr_statement_limits dbr_statement_limits_of(const struct dbr_access_namespace *ns,
                                                    const struct dbr_sql_transaction *t,
                                                    bool is_query)
{
    struct dbr_statement_limits out = {0};
    out.rqlite_no_foreign_keys = ns != NULL && ns->rqlite_no_foreign_keys;
    bool is_tenant = t->caller.kind == DBR_CALLER_TENANT;
    if (t->ns[0] == '_' || !(is_tenant || t->for_user)) {
        return out;
    }
    if (is_tenant) {
        out.time_ms =
            value_of(ns, DBR_LIMIT_TIME,
                     is_query ? DBR_READ_TIME_DEFAULT_MS : DBR_MAX_TIME_DEFAULT_MS);
        if (ns == NULL || ns->limits.values[DBR_LIMIT_TEMP] == 0) {
            out.temp_beyond_size = DBR_MAX_TEMP_DEFAULT;
        }
    }
    out.memory = value_of(ns, DBR_LIMIT_MEMORY, is_tenant ? DBR_MAX_MEMORY_DEFAULT : 0);
    out.temp = value_of(ns, DBR_LIMIT_TEMP, 0);
    return out;
}
