#include "access/losses.h"

#include "base/detail.h"

int dbr_access_refuse_unknown(debros_detail *why)
{
    dbr_detail_set(why, DEBROS_EACCES,
                   "this key has no role in the cluster: it never had one, or its last "
                   "one was revoked or has expired; ask an admin for a role");
    return dbr_detail_reason(why, DEBROS_REASON_UNKNOWN_KEY, DEBROS_EACCES);
}

static bool was_dropped(const struct dbr_access *before, const struct dbr_access *after,
                        debros_bytes name)
{
    const struct dbr_access_namespace *was = dbr_access_namespace(before, name);
    const struct dbr_access_namespace *ns = dbr_access_namespace(after, name);
    return was != NULL && was->created != 0 &&
           (ns == NULL || ns->created != was->created);
}

int dbr_access_check_kept(const struct dbr_access *before, const struct dbr_access *after,
                          const struct dbr_peer_id *key, uint32_t needs, debros_bytes ns,
                          debros_detail *why)
{
    if (!dbr_access_admits(after, key)) {
        return dbr_access_refuse_unknown(why);
    }
    if (was_dropped(before, after, ns)) {
        dbr_detail_set(why, DEBROS_EACCES, "the namespace '%.*s' was dropped",
                       (int)ns.len, (const char *)ns.data);
        return dbr_detail_reason(why, DEBROS_REASON_NO_SUCH_NAMESPACE, DEBROS_EACCES);
    }
    /* The leader can know of a right that neither table has yet. */
    return (dbr_access_rights(before, key, ns) & needs) == 0
               ? 0
               : dbr_roles_check(dbr_access_rights(after, key, ns), needs, ns,
                                 "this request", why);
}
