/* Asks the access table at the moment when a request runs: the leader for a write, and
 * the answering replica for a read. The table changes together with the databases, so it
 * is exactly as new as the data. A member that only passes a request on does not ask: its
 * table can be behind, and it would refuse a role that was just granted. For the same
 * reason, a follower leaves the refusal of a read to its leader. */
#include "access/partitions.h"
#include "base/detail.h"
#include "command/bound_key.h"
#include "sql/internal.h"
#include "sql/partition_check.h"
#include "sql/route/archiver.h"
#include "sql/route/deaths.h"
#include "sql/route/moving.h"
#include "sql/route/reroute.h"

static void bind_client(uint8_t *out, struct dbr_sql_binding *last, const uint8_t *client,
                        const struct dbr_peer_id *peer)
{
    if (!dbr_peer_id_equal(&last->peer, peer) ||
        memcmp(last->client, client, DBR_SQL_CLIENT_SIZE) != 0) {
        last->peer = *peer;
        memcpy(last->client, client, DBR_SQL_CLIENT_SIZE);
        dbr_sql_bind_client(last->bound, client, peer);
    }
    memcpy(out, last->bound, DBR_SQL_CLIENT_SIZE);
}

struct dbr_caller dbr_sql_take_caller(struct dbr_sql *sql, struct dbr_sql_frame *frame,
                                      const struct dbr_caller *from)
{
    struct dbr_sql_transaction *t = &frame->transaction;
    bool is_query = frame->kind == DBR_SQL_FRAME_QUERY;
    const struct dbr_caller *named = is_query ? &frame->query.caller : &t->caller;
    const struct dbr_caller caller =
        from->kind == DBR_CALLER_MEMBER && named->peer.len > 0 ? *named : *from;
    if (!is_query && from->kind == DBR_CALLER_TENANT) {
        t->alias = t->key;
        bind_client(t->key.client, &sql->last_binding, t->alias.client, &caller.peer);
    }
    return caller;
}

void dbr_sql_doubt_refusal(struct dbr_sql_reply *reply)
{
    bool is_refusal = reply->reason == DEBROS_REASON_MISSING_ROLE ||
                      reply->reason == DEBROS_REASON_READ_ONLY ||
                      reply->reason == DEBROS_REASON_UNKNOWN_KEY;
    /* An old member on the way has lost the count, which an earlier copy may have had. */
    bool lacks_count = reply->status == DEBROS_ESTATE && reply->partitions == 0 &&
                       reply->reason == DEBROS_REASON_SEVERAL_PARTITIONS;
    if ((is_refusal || lacks_count) && reply->failed == 0) {
        dbr_sql_reply_fail(reply, reply->status,
                           "%s; it was sent before, so the write may have happened",
                           reply->detail);
        reply->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
    }
}

static uint32_t right_to_write(const struct dbr_sql_transaction *t)
{
    size_t n = 0;
    while (n < t->n_statements &&
           dbr_command_of(&t->statements[n])->right == DBR_FOR_PUBLISHER) {
        n++;
    }
    return n > 0 && n == t->n_statements ? DBR_RIGHT_PUBLISH : DBR_RIGHT_WRITE;
}

/* A write also gets its limits here: to find a namespace costs a hundredth of it. */
static int check(const struct dbr_access *access, struct dbr_pending *p,
                 debros_detail *why)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    debros_bytes name = dbr_bytes_str(t->ns);
    if (p->is_query && dbr_command_is(t->statements, DBR_CMD_ARCHIVE)) {
        return dbr_archiver_check(access, &t->caller, why);
    }
    if (p->is_query && dbr_command_is(t->statements, DBR_CMD_STREAM_LOOK)) {
        return dbr_access_check(access, &t->caller, DBR_RIGHT_WRITE, name, "a take", why);
    }
    if (p->is_query) {
        return dbr_access_check(access, &t->caller, DBR_RIGHT_READ, name, "a read", why);
    }
    uint32_t needs = right_to_write(t);
    int err = dbr_access_check(access, &t->caller, needs, name,
                               needs == DBR_RIGHT_WRITE ? "a write" : "an append", why);
    const struct dbr_access_namespace *ns = dbr_access_namespace(access, name);
    p->write.limits = dbr_statement_limits_of(ns, t, false);
    if (err != 0 || ns == NULL || ns->read_only == 0 || ns->created == 0) {
        return err;
    }
    int len = (int)dbr_partition_parent(name).len;
    dbr_detail_set(why, DEBROS_EACCES,
                   "the namespace '%.*s' is read-only: an admin can change this (debros "
                   "ns set %.*s read_only=false)",
                   len, t->ns, len, t->ns);
    return dbr_detail_reason(why, DEBROS_REASON_READ_ONLY, DEBROS_EACCES);
}

bool dbr_sql_may_write(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    debros_detail unused;
    debros_bytes name = dbr_bytes_str(p->transaction.ns);
    const struct dbr_access *access = sql->config.access;
    const struct dbr_access_namespace *ns = dbr_access_namespace(access, name);
    return ns != NULL && ns->created != 0 && ns->read_only == 0 &&
           dbr_access_check(access, &p->transaction.caller,
                            right_to_write(&p->transaction), name, "a write",
                            &unused) == 0;
}

bool dbr_sql_refuse_caller(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    debros_detail why;
    int err = check(sql->config.access, p, &why);
    if (err == 0) {
        return false;
    }
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL) {
        dbr_sql_reply_fail(reply, err, "%s", why.text);
        reply->reason = debros_detail_reason(&why);
        if (p->sent && !p->is_query) {
            dbr_sql_doubt_refusal(reply);
        }
    }
    dbr_sql_finish(sql, p, reply, now);
    return true;
}

/* The reads of members, and the writes that the cluster needs for itself. */
static bool is_always_allowed(const struct dbr_pending *p)
{
    return p->transaction.caller.kind == DBR_CALLER_MEMBER &&
           (p->is_query || p->internal || p->write.is_expiry ||
            dbr_sql_members_command(p) != NULL);
}

bool dbr_sql_needs_newer_roles(struct dbr_sql *sql, struct dbr_pending *p)
{
    debros_detail unused;
    const struct dbr_access *access = sql->config.access;
    if (is_always_allowed(p) || !access->is_current || check(access, p, &unused) == 0) {
        return false;
    }
    if (sql->route == DBR_SQL_ROUTE_SELF) {
        return !dbr_sql_has_caught_up(sql);
    }
    /* A refusal would end a watch for ever, so it waits for a leader. */
    return sql->route == DBR_SQL_ROUTE_PEER || dbr_sql_is_watch(p);
}

static bool has_role(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_access *access = sql->config.access;
    struct dbr_sql_transaction *t = &p->transaction;
    if (is_always_allowed(p)) {
        return true;
    }
    if (p->is_query && !access->is_current) {
        dbr_sql_fail(sql, p, now, DEBROS_EBUSY,
                     "this member has not read the roles yet: try again");
        return false;
    }
    /* A new leader must not honour a role that the leader before it has revoked. */
    if (!p->is_query && (!access->is_current || !dbr_sql_has_caught_up(sql))) {
        p->retry_at = dbr_time_add(now, sql->config.limits.retry_ms / 10);
        return false;
    }
    if (dbr_sql_refuse_caller(sql, p, now)) {
        return false;
    }
    bool may_need_admin =
        !p->is_query || dbr_command_of(t->statements)->right == DBR_FOR_ADMIN;
    t->is_restricted = may_need_admin && t->caller.kind != DBR_CALLER_MEMBER &&
                       (dbr_access_rights(access, &t->caller.peer, dbr_bytes_str(t->ns)) &
                        DBR_RIGHT_ADMIN) == 0;
    return true;
}

/* True: `p` has ended. */
static bool refuse_commands(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    debros_detail why;
    size_t failed = 0;
    int err = dbr_command_check_request(&failed, &why, &p->transaction, p->is_query);
    if (err == 0) {
        return false;
    }
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    if (reply != NULL) {
        dbr_sql_reply_fail(reply, err, "%s", why.text);
        reply->reason = debros_detail_reason(&why);
        reply->failed = dbr_sql_tx_step(p) == DBR_TX_NONE ? failed : 0;
    }
    dbr_sql_finish(sql, p, reply, now);
    return true;
}

/* True: `p` has ended. See struct dbr_sql_seen. */
static bool refuse_unseen(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    if (t->seen.log == 0) {
        return false;
    }
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(sql->config.access, dbr_bytes_str(t->ns));
    if (t->seen.log == 1 + sql->config.group && ns != NULL && ns->created != 0 &&
        ns->created <= t->seen.index) {
        return false;
    }
    dbr_sql_fail(sql, p, now, DEBROS_ECONFLICT,
                 "the namespace was moved or dropped meanwhile: begin again");
    return true;
}

bool dbr_sql_authorize(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    bool has_groups = dbr_sql_has_groups(sql);
    return (!has_groups ||
            (dbr_reroute_admits(sql, p, now) && dbr_moving_admits_any(sql, p, now))) &&
           has_role(sql, p, now) && !refuse_commands(sql, p, now) &&
           !dbr_deaths_refuse(sql, p, now) && !refuse_unseen(sql, p, now) &&
           !(sql->config.access->has_partitions &&
             dbr_partition_check_refuses(sql, p, now)) &&
           (!has_groups || dbr_moving_admits_write(sql, p, now));
}
