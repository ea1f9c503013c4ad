#include "sql/lease/notices.h"

#include <inttypes.h>

#include "sql/activity/describe.h"
#include "sql/internal.h"
#include "sql/lease/table.h"
#include "sql/lease/times.h"
#include "multi/base58.h"
#include "sql/route/moving.h"

/* Nobody waits for the answer. */
static void send_to(struct dbr_sql *sql, const struct dbr_peer_id *peer,
                    const struct dbr_sql_read *read, dbr_time now)
{
    struct dbr_pending *p =
        dbr_sql_admit_read(sql, read, dbr_time_add(now, DBR_LEASE_ANNOUNCE_MS));
    if (p != NULL) {
        p->origin.is_local = true;
        p->route.only = *peer;
        dbr_sql_ask_directly(sql, p, now);
    }
}

/* It is the END of a transaction that never was, so a member before 0.8 does nothing. */
static void announce(struct dbr_sql *sql, const struct dbr_lease *lease, dbr_time now)
{
    struct dbr_consensus_status status;
    struct dbr_buf head = {0};
    dbr_tx_head_encode(&head, &(struct dbr_tx_head){.step = DBR_TX_END, .seed = 2});
    debros_value param = dbr_sql_blob(head.data, head.len);
    struct dbr_sql_read read = {.ns = lease->ns,
                                .statement = {DBR_COMMAND(DBR_CMD_TX), &param, 1},
                                .level = DEBROS_NONE,
                                .lease = DBR_LEASE_ANNOUNCED};
    dbr_consensus_status(sql->config.consensus, &status);
    for (size_t i = 0; i < status.n_servers && !head.failed; i++) {
        const struct dbr_server *server = &status.servers[i];
        struct dbr_peer_id peer;
        /* Any replica may found the target of a move. */
        if ((server->role == DBR_SERVER_VOTER || lease->is_moving) &&
            server->id != status.leader &&
            dbr_peer_id_parse(&peer, server->address, strlen(server->address)) == 0) {
            send_to(sql, &peer, &read, now);
        }
    }
    dbr_buf_finish(&head);
}

static void announce_if_due(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    if ((lease->state == DBR_LEASE_TAKEN || lease->is_moving) &&
        lease->announce_at <= now && dbr_lease_is_in_use(lease, now)) {
        lease->announce_at = dbr_time_add(now, DBR_LEASE_ANNOUNCE_MS);
        announce(sql, lease, now);
    }
}

void dbr_leases_tell_new_voters(struct dbr_sql *sql, dbr_time now)
{
    struct dbr_consensus_status status;
    uint64_t voters = 0;
    if (sql->leases.table == NULL) {
        return;
    }
    dbr_consensus_status(sql->config.consensus, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        voters ^= status.servers[i].role == DBR_SERVER_VOTER ? status.servers[i].id : 0;
    }
    if (voters == sql->leases.voters) {
        return;
    }
    sql->leases.voters = voters;
    for (struct dbr_lease *l = sql->leases.table; l != NULL; l = l->hh.next) {
        l->announce_at = 0;
        announce_if_due(sql, l, now);
    }
}

void dbr_sql_server_connected(struct dbr_sql *sql, uint64_t server)
{
    struct dbr_consensus_status status;
    bool votes = false;
    dbr_consensus_status(sql->config.consensus, &status);
    for (size_t i = 0; i < status.n_servers; i++) {
        votes |=
            status.servers[i].id == server && status.servers[i].role == DBR_SERVER_VOTER;
    }
    if (votes) {
        dbr_leases_announce_again(&sql->leases);
    }
}

static void notify_all(struct dbr_sql *sql, const struct dbr_list *list, dbr_time now)
{
    for (const struct dbr_list *item = list->next; item != list; item = item->next) {
        dbr_sql_send_notice(sql, DBR_LIST_ENTRY(item, struct dbr_pending, turn.link),
                            now);
    }
}

static void log_holder(struct dbr_sql *sql, const struct dbr_lease *lease,
                       const char *what, dbr_time now)
{
    const struct dbr_lease_holder *holder = &lease->holder;
    const struct dbr_caller caller = {.peer = holder->peer, .kind = holder->kind};
    uint64_t id = dbr_describe_transaction_id(&holder->peer, holder->seed);
    const struct dbr_session *session = dbr_session_find(&sql->sessions, id);
    char id_text[DBR_ACTIVITY_ID_SIZE];
    char peer[DBR_PEER_ID_TEXT_SIZE];
    dbr_request_log(sql, DBR_LOG_BLOCKING, &caller, now,
                    "transaction %s of %s in '%s', %" PRIu64 " ms, %s, %u waiting: %s",
                    dbr_activity_id_text(id, id_text),
                    dbr_peer_id_text(&holder->peer, peer), lease->ns,
                    now - holder->taken_at, what, dbr_lease_count_waiters(lease),
                    session != NULL ? session->sql.text : "");
}

void dbr_lease_log_loss(struct dbr_sql *sql, const struct dbr_lease *lease, dbr_time now)
{
    const char *what = "loses the lease because it is silent";
    if (lease->state != DBR_LEASE_TAKEN) {
        return;
    }
    if (!dbr_list_is_empty(&lease->calls)) {
        what = "loses the lease because of its age";
    } else if (now - lease->holder.idle_since >=
               dbr_lease_max_pause(sql, lease->ns, lease->holder.max_pause_ms)) {
        what = "loses the lease after too long a pause";
    }
    log_holder(sql, lease, what, now);
}

void dbr_lease_notify(struct dbr_sql *sql, struct dbr_lease *lease, dbr_time now)
{
    announce_if_due(sql, lease, now);
    if (lease->notice_at <= now) {
        lease->notice_at = dbr_time_add(now, DBR_LEASE_NOTICE_MS);
        notify_all(sql, &lease->queue, now);
        notify_all(sql, &lease->ahead, now);
        notify_all(sql, &lease->calls, now);
        notify_all(sql, &lease->keys, now);
        if (lease->state == DBR_LEASE_TAKEN && !lease->holder.is_logged &&
            dbr_lease_has_waiters(lease) &&
            now - lease->waits_since >= sql->config.limits.slow_ms) {
            lease->holder.is_logged = true;
            log_holder(sql, lease, "holds the lease", now);
        }
    }
}

void dbr_lease_announced(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now)
{
    if (p->transaction.caller.kind == DBR_CALLER_MEMBER) {
        (void)dbr_lease_of(&sql->leases, p->transaction.ns, now);
    }
    dbr_sql_finish(sql, p, dbr_sql_reply_create(), now);
}

void dbr_leases_inherit(struct dbr_sql *sql, dbr_time now)
{
    if (sql->config.group == 0 || sql->config.access->is_open) {
        return;
    }
    DBR_FOREACH_SIBLING(s, sql->router)
    {
        for (struct dbr_lease *l = s->leases.table; l != NULL; l = l->hh.next) {
            if (s != sql && dbr_lease_is_in_use(l, now) && dbr_moving_has(sql, l->ns)) {
                (void)dbr_lease_of(&sql->leases, l->ns, now);
            }
        }
    }
}

/* ---- Status ------------------------------------------------------------------------ */

static bool is_shown(const struct dbr_sql *sql, const struct dbr_lease *lease,
                     const struct dbr_caller *caller)
{
    debros_detail unused;
    return (lease->state == DBR_LEASE_TAKEN || !dbr_list_is_empty(&lease->queue)) &&
           dbr_access_check(sql->config.access, caller, DBR_RIGHT_READ,
                            dbr_bytes_str(lease->ns), "a read", &unused) == 0;
}

/* False: out of memory. */
static bool add_leases(debros_status *out, debros_lease *list, struct dbr_arena *arena,
                       const struct dbr_sql *sql, const struct dbr_caller *caller,
                       dbr_time now)
{
    bool is_whole = true;
    out->leases_lost_idle += sql->leases.n_lost_idle;
    out->leases_lost_disconnected += sql->leases.n_lost_disconnected;
    for (const struct dbr_lease *l = sql->leases.table;
         l != NULL && is_whole && out->n_leases < DBR_LEASE_LIST_MAX; l = l->hh.next) {
        char text[DBR_PEER_ID_TEXT_SIZE];
        if (!is_shown(sql, l, caller)) {
            continue;
        }
        debros_lease *lease = &list[out->n_leases++];
        lease->ns = dbr_arena_strdup(arena, l->ns);
        lease->holder = dbr_arena_strdup(
            arena,
            l->state == DBR_LEASE_TAKEN ? dbr_peer_id_text(&l->holder.peer, text) : "");
        lease->held_ms = l->state != DBR_LEASE_FREE ? now - l->holder.taken_at : 0;
        lease->n_waiting = dbr_lease_count_waiters(l);
        is_whole = lease->ns != NULL && lease->holder != NULL;
    }
    return is_whole;
}

int dbr_router_view_leases(debros_status *out, struct dbr_arena *arena,
                           const struct dbr_router *router,
                           const struct dbr_caller *caller, dbr_time now)
{
    debros_lease *list = dbr_arena_calloc(arena, DBR_LEASE_LIST_MAX, sizeof(*list));
    bool is_whole = list != NULL;
    out->leases = list;
    out->n_leases = out->leases_lost_idle = out->leases_lost_disconnected = 0;
    DBR_FOREACH_SIBLING(sql, router)
    {
        is_whole = is_whole && add_leases(out, list, arena, sql, caller, now);
    }
    return is_whole ? 0 : DEBROS_ENOMEM;
}
