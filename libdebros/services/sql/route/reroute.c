#include "sql/route/reroute.h"

#include "sql/internal.h"
#include "sql/replica.h"
#include "sql/route/archiver.h"
#include "sql/route/moving.h"
#include "sql/route/state.h"

#define PARK_MS   100  /* between two looks at a request, and between two questions */
#define LOOKUP_MS 2000 /* for the answer of group 0 */

/* A new group has no namespaces in its copy, so that does not decide yet. */
static const char last_change[] =
    "SELECT changed FROM groups WHERE id = ?1 AND state = 'open'";

/* ---- Moves ------------------------------------------------------------------------- */

static void hand_over(struct dbr_pending *to, struct dbr_pending *from)
{
    to->transaction.caller = from->transaction.caller;
    to->transaction.is_repeated |= from->sent && !from->is_query;
    to->is_query = from->is_query;
    to->internal = from->internal;
    to->route.is_routed = true;
    to->sent = from->sent && !from->is_query;
    to->attempts = from->attempts;
    to->write.first_try_at = from->write.first_try_at;
    to->origin = from->origin;
    to->account.stats_kind = from->account.stats_kind;
    to->account.began_us = from->account.began_us;
    to->read.level = from->read.level;
    to->read.freshness_ms = from->read.freshness_ms;
    to->read.min_index = from->read.min_index;
    to->read.min_log = from->read.min_log;
    to->read.min_copied = from->read.min_copied;
    to->route.is_capped = from->route.is_capped;
    to->route.only = from->route.only;
    to->route.epoch = from->route.epoch;
    if (!dbr_list_is_empty(&from->write.own)) {
        dbr_list_push_back(&from->write.own, &to->write.own); /* at its place */
    }
    from->origin.is_local = from->origin.is_client = false;
    from->origin.stream = from->account.began_at = 0;
}

static void refuse_move(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->sent && !p->is_query) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ETIMEDOUT, DEBROS_REASON_OUTCOME_UNKNOWN,
                         DBR_SQL_NO_ANSWER);
    } else {
        dbr_sql_fail(sql, p, now, DEBROS_EBUSY, "too many requests are pending");
    }
}

/* A copy goes on, and `p` ends without an answer. So it may be in any state. */
static void move(struct dbr_sql *sql, struct dbr_pending *p, uint32_t group, dbr_time now)
{
    struct dbr_sql *to = dbr_siblings_of_group(sql->router, group);
    struct dbr_pending *copy =
        to != NULL ? dbr_sql_admit(to, &p->transaction, p->deadline) : NULL;
    if (copy == NULL) {
        refuse_move(sql, p, now);
        return;
    }
    dbr_assert(to != sql);
    const struct dbr_sql_frame frame = {.hops = p->origin.hops,
                                        .query.owner = p->account.owner};
    hand_over(copy, p);
    dbr_sql_note_deadline(to, copy);
    copy->route.is_homeless = group == 0;
    dbr_sql_finish(sql, p, NULL, now);
    dbr_siblings_wake(to);
    if (!copy->origin.is_local) {
        dbr_owners_note(to, copy, &frame);
    }
    (void)dbr_sql_take_share(to, copy, now);
}

static uint32_t group_of(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    return dbr_siblings_group_of(sql->router, p->transaction.ns);
}

bool dbr_reroute_keeps(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    uint32_t group = sql->config.group;
    if (p->route.is_parked && p->retry_at > now) {
        return false;
    }
    p->route.is_parked = false;
    if (!p->route.is_routed || p->route.only.len > 0) {
        return true;
    }
    if (group == 0 && !p->route.is_homeless) {
        group = group_of(sql, p);
    } else if (group != 0) {
        group = dbr_moving_group_of(sql, p);
    }
    if (dbr_siblings_of_group(sql->router, group) == sql) {
        return true;
    }
    move(sql, p, group, now);
    return false;
}

bool dbr_reroute_needs_leader(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    if (sql->config.group != 0 || sql->route == DBR_SQL_ROUTE_SELF || !p->is_query ||
        p->transaction.ns[0] == '_' ||
        (p->read.min_index == 0 &&
         !dbr_command_is(p->transaction.statements, DBR_CMD_KV_WATCH))) {
        return false;
    }
    /* It can also be behind the first group. */
    const struct dbr_access *access = sql->config.access;
    if (!dbr_sql_has_groups(sql) &&
        (access == NULL || !access->is_current ||
         !dbr_level_includes(access->feature_level, DBR_LEVEL_FOR_GROUPS))) {
        return false;
    }
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(access, dbr_bytes_str(p->transaction.ns));
    return ns == NULL || ns->created == 0;
}

void dbr_reroute_evacuate(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_pending *p = NULL;
    struct dbr_pending *tmp = NULL;
    dbr_assert(sql->config.group != 0 && sql->config.consensus != NULL);
    sql->has_replica = false;
    HASH_ITER(hh, sql->table, p, tmp)
    {
        if (p->route.is_routed && (p->origin.is_local || p->origin.stream != 0)) {
            move(sql, p, sql->config.group, now);
        }
    }
}

/* ---- Before a request runs --------------------------------------------------------- */

static void park(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->state != DBR_PENDING_WAITING) {
        dbr_sql_wait(sql, p, now);
    }
    p->route.is_parked = true;
    p->retry_at = dbr_time_add(now, PARK_MS);
}

/* Without memory, the next look at a parked request asks again. */
static void ask_directory(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_sql_lookup *lookup = &sql->replica->lookup;
    debros_value group = dbr_sql_integer(sql->config.group);
    const struct dbr_sql_read read = {.ns = DBR_SQL_SYSTEM_NAMESPACE,
                                      .statement = {last_change, &group, 1}};
    if (lookup->id != 0 || lookup->ask_at > now) {
        return;
    }
    lookup->ask_at = dbr_time_add(now, PARK_MS);
    struct dbr_sql *directory = dbr_siblings_first(sql->router);
    struct dbr_pending *p =
        dbr_sql_admit_read(directory, &read, dbr_time_add(now, LOOKUP_MS));
    if (p != NULL) {
        p->origin.is_local = p->internal = p->read.is_lookup = true;
        lookup->id = p->id;
        dbr_siblings_wake(directory);
    }
}

static bool is_listed(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(sql->config.access, dbr_bytes_str(p->transaction.ns));
    return ns != NULL && ns->created != 0;
}

/* The group may have a successor, or it is one whose copy may lack a revocation. Of the
 * requests for _system, only those of the archiver depend on the roles. */
static bool is_in_doubt(struct dbr_sql *sql, const struct dbr_pending *p)
{
    const struct dbr_access *access = sql->config.access;
    const struct dbr_sql_transaction *t = &p->transaction;
    if (t->ns[0] == '_' &&
        !(p->is_query && dbr_archiver_is_request(t->ns, t->statements))) {
        return false;
    }
    if (access->is_open && access->copied == 0) {
        sql->replica->wants_copy = true;
        return true;
    }
    return sql->router->holds && !(p->is_query && p->read.level == DEBROS_NONE);
}

static bool group_admits(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_access *access = sql->config.access;
    const struct dbr_sql_lookup *lookup = &sql->replica->lookup;
    bool needs_namespace =
        p->transaction.ns[0] != '_' && dbr_sql_members_command(p) == NULL;
    bool lacks = needs_namespace && !is_listed(sql, p);
    if (is_in_doubt(sql, p)) {
        park(sql, p, now);
        return false;
    }
    if (access->is_current && !lacks && access->copied >= p->read.min_copied) {
        return true;
    }
    if (!access->is_current) {
        park(sql, p, now);
    } else if (!lacks || access->copied < lookup->changed) {
        sql->replica->wants_copy = true;
        park(sql, p, now);
    } else if (p->id < lookup->below) {
        move(sql, p, 0, now);
    } else {
        ask_directory(sql, now);
        park(sql, p, now);
    }
    return false;
}

static bool group_0_admits(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    uint32_t group = group_of(sql, p);
    if (group != 0) {
        move(sql, p, group, now);
        return false;
    }
    if (t->ns[0] == '_' && t->for_user && !p->is_query && !t->knows_groups) {
        dbr_sql_fail_for(sql, p, now, DEBROS_ESTATE, DEBROS_REASON_OLD_VERSION,
                         "this member would not wait for the other groups: update it to "
                         "libdebros 0.9 or later, or use another member");
        return false;
    }
    return true;
}

bool dbr_reroute_admits(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    /* A lane ends its own writes when their namespace is dropped. */
    if (!p->route.is_routed ||
        (p->state != DBR_PENDING_WAITING && p->state != DBR_PENDING_CATCHING)) {
        return true;
    }
    return sql->config.group == 0 ? group_0_admits(sql, p, now)
                                  : group_admits(sql, p, now);
}
