#include "core/core.h"

#include "access/access.h"
#include "base/failpoint.h"
#include "base/hash.h"
#include "base/ring.h"
#include "core/group_part.h"
#include "core/handles.h"
#include "core/parts.h"
#include "core/pump.h"
#include "core/requests.h"
#include "discovery/dht_part.h"
#include "discovery/mdns_link.h"
#include "discovery/peer_cache.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/group_table.h"
#include "frame/groups.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "frame/stats.h"
#include "frame/wake.h"
#include "group/group.h"
#include "group/status.h"
#include "membership/membership.h"
#include "membership/wall_clocks.h"
#include "messaging/pubsub_link.h"
#include "pubsub/pubsub.h"
#include "requests/status.h"
#include "sessions/result_cursor.h"
#include "sessions/streams/reader.h"
#include "sessions/tx/transaction.h"
#include "sessions/watch.h"
#include "sql/router.h"
#include "sql/sql.h"
#include "swarm/swarm.h"
#include "swarm/udp.h"

/* ---- In: time -------------------------------------------------------------------- */

int64_t dbr_core_wall_correction(const struct dbr_core *core)
{
    return core->sql_wall_ms - core->wall_ms;
}

void dbr_core_wall(struct dbr_core *core, int64_t wall_ms)
{
    dbr_wall_clocks_use(core, wall_ms + dbr_core_wall_correction(core));
    core->wall_ms = wall_ms;
    dbr_swarm_wall(core->swarm, wall_ms);
    core->dht->wall_is_old = core->dht->link != NULL;
    if (core->pubsub->machine != NULL) {
        dbr_pubsub_wall(core->pubsub->machine, wall_ms);
    }
}

dbr_time dbr_core_clock(struct dbr_core *core, uint64_t now_us)
{
    core->now_us = now_us;
    return now_us / 1000;
}

/* The time at which a stop ends at the latest. */
static dbr_time ends_at(const struct dbr_core *core)
{
    bool may_end = core->stop.at == DBR_TIME_NEVER ||
                   (dbr_peer_cache_is_saved(core) && !core->stop.has_messages);
    return may_end ? core->stop.at : core->stop.by;
}

dbr_time dbr_core_deadline(struct dbr_core *core)
{
    dbr_time at = dbr_time_min(dbr_swarm_deadline(core->swarm), ends_at(core));
    return dbr_time_min(at, dbr_parts_deadline(core));
}

static void stopped(struct dbr_core *core)
{
    DBR_FAILPOINT("core.core.stopped");
    if (core->stop.has_messages) {
        dbr_log(core->config.logger, DEBROS_LOG_WARN, "pubsub",
                "the node stops, and a peer has not confirmed its last messages in %u "
                "ms: they may be lost",
                DBR_STOP_MS);
    }
    core->stop.has_messages = false;
    core->stop.at = DBR_TIME_NEVER;
    struct dbr_effect effect = {.type = DBR_CORE_STOPPED};
    dbr_core_effect(core, &effect);
}

void dbr_core_expire(struct dbr_core *core, dbr_time now)
{
    if (dbr_swarm_deadline(core->swarm) <= now) {
        dbr_swarm_expire(core->swarm, now);
    }
    dbr_parts_expire(core, now);
    if (ends_at(core) <= now) {
        stopped(core);
    }
}

/* ---- In: the network ------------------------------------------------------------- */

void dbr_core_listening(struct dbr_core *core, const struct dbr_multiaddr *addr,
                        dbr_time now)
{
    (void)now;
    dbr_swarm_listening(core->swarm, addr);
}

void dbr_core_not_listening(struct dbr_core *core, const struct dbr_multiaddr *addr,
                            dbr_time now)
{
    (void)now;
    dbr_swarm_not_listening(core->swarm, addr);
}

void dbr_core_network_changed(struct dbr_core *core, dbr_time now)
{
    dbr_mdns_link_restart(core, now);
}

void dbr_core_multicast(struct dbr_core *core, debros_bytes packet, bool same_host,
                        dbr_time now)
{
    dbr_mdns_link_recv(core, packet, same_host, now);
}

void dbr_core_accepted(struct dbr_core *core, uint64_t conn,
                       const struct dbr_multiaddr *remote, dbr_time now)
{
    dbr_swarm_accepted(core->swarm, conn, remote, now);
}

void dbr_core_dialed(struct dbr_core *core, uint64_t conn, dbr_time now)
{
    dbr_swarm_dialed(core->swarm, conn, now);
}

void dbr_core_dial_failed(struct dbr_core *core, uint64_t conn, int reason,
                          const char *detail, dbr_time now)
{
    dbr_swarm_dial_failed(core->swarm, conn, reason, detail, now);
}

void dbr_core_recv(struct dbr_core *core, uint64_t conn, debros_bytes bytes, dbr_time now)
{
    core->stats->received_bytes += bytes.len;
    dbr_swarm_recv(core->swarm, conn, bytes, now);
}

void dbr_core_closed(struct dbr_core *core, uint64_t conn, dbr_time now)
{
    dbr_swarm_closed(core->swarm, conn, now);
}

void dbr_core_written(struct dbr_core *core, uint64_t conn, size_t len, dbr_time now)
{
    core->stats->sent_bytes += len;
    dbr_swarm_written(core->swarm, conn, len, now);
}

bool dbr_core_dial_name(const struct dbr_core *core, uint64_t conn, struct dbr_name *name)
{
    struct dbr_multiaddr remote;
    return dbr_swarm_remote(core->swarm, conn, &remote) &&
           dbr_multiaddr_name(&remote, name);
}

struct dbr_buf dbr_core_take_output(struct dbr_core *core, uint64_t conn)
{
    return dbr_swarm_take_output(core->swarm, conn);
}

/* ---- QUIC ------------------------------------------------------------------------ */

void dbr_core_routed(struct dbr_core *core, uint64_t conn, const struct dbr_path *path,
                     bool has_more, dbr_time now)
{
    dbr_swarm_routed(core->swarm, conn, path, has_more, now);
}

void dbr_core_datagram(struct dbr_core *core, const struct dbr_datagrams *datagrams,
                       dbr_time now)
{
    core->stats->received_bytes += datagrams->bytes.len;
    dbr_swarm_datagram(core->swarm, datagrams, now);
}

void dbr_core_unreachable(struct dbr_core *core, const struct dbr_datagrams *sent,
                          int reason, const char *detail, dbr_time now)
{
    dbr_swarm_unreachable(core->swarm, sent, reason, detail, now);
}

dbr_time dbr_core_leave(struct dbr_core *core, dbr_time now)
{
    return dbr_swarm_leave(core->swarm, now);
}

const struct dbr_datagrams *dbr_core_take_datagrams(struct dbr_core *core, dbr_time now)
{
    const struct dbr_datagrams *datagrams = dbr_swarm_take_datagrams(core->swarm, now);
    core->stats->sent_bytes += datagrams != NULL ? datagrams->bytes.len : 0;
    return datagrams;
}

static bool poll_datagrams(struct dbr_core *core, struct dbr_effect *effect, dbr_time now)
{
    const struct dbr_datagrams *datagrams = dbr_core_take_datagrams(core, now);
    if (datagrams != NULL) {
        *effect = (struct dbr_effect){
            .type = DBR_CORE_SEND_TO, .datagrams = datagrams, .detail = ""};
    }
    return datagrams != NULL;
}

/* ---- In: the application --------------------------------------------------------- */

void dbr_core_request(struct dbr_core *core, struct dbr_request *request, dbr_time now)
{
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_REQUEST, request->deadline);
    if (op == NULL || core->is_stopping || core->is_fatal || core->group == NULL) {
        request->status = op == NULL ? DEBROS_ENOMEM : DEBROS_ECANCELED;
        struct dbr_effect effect = {.type = DBR_CORE_DONE, .request = request};
        dbr_operation_destroy(core, op);
        dbr_core_effect(core, &effect);
        return;
    }
    op->request = request;
    request->token = op->token;
    if (!dbr_peer_id_is_none(&request->as)) {
        dbr_handles_request(core, op, now);
        return;
    }
    op->caller.peer = core->self;
    dbr_core_stats_begin(core, op, now);
    dbr_request_run(core, op, now);
}

void dbr_core_cancel(struct dbr_core *core, struct dbr_request *request, dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, request->token);
    if (op == NULL || op->request != request) {
        return;
    }
    if (op->state == DBR_OPERATION_IN_SQL) {
        dbr_router_cancel(core->router, op->token, now);
    } else {
        dbr_operation_done(core, op, DEBROS_ECANCELED, "canceled", now);
    }
}

const struct dbr_members *dbr_core_members(const struct dbr_core *core)
{
    return &core->membership->members;
}

const struct dbr_access *dbr_core_access(const struct dbr_core *core)
{
    return core->access;
}

bool dbr_core_has_true_replica(const struct dbr_core *core)
{
    return core->group != NULL &&
           dbr_sql_has_true_replica(dbr_group_sql_view(core->group));
}

void dbr_core_full(struct dbr_core *core, struct dbr_full *full)
{
    dbr_sql_set_full(dbr_group_sql(core->group), full);
}

void dbr_core_short(struct dbr_core *core, int of, dbr_time now)
{
    core->short_of = of;
    DBR_FOREACH_GROUP(group, core)
    {
        dbr_group_set_short(group, of, now);
    }
}

void dbr_core_stop(struct dbr_core *core, dbr_time now)
{
    core->is_stopping = true;
    core->stop.has_messages = core->pubsub->machine != NULL; /* until the pump knows */
    core->stop.by = dbr_time_add(now, DBR_STOP_MS);
    dbr_transactions_stop(core, now);
    bool hands_over = dbr_group_part_stop(core, now);
    core->stop.at = hands_over ? core->stop.by : now;
    dbr_wake_all(core);
    dbr_peer_cache_stop(core, now);
}

void dbr_core_measured(struct dbr_core *core, const struct dbr_host *host, dbr_time now)
{
    dbr_status_measured(core, host, now);
}

void dbr_core_close_feed(struct dbr_core *core, debros_feed feed, dbr_time now)
{
    dbr_watch_close(core, feed, now);
    dbr_stream_reader_close(core, feed);
    dbr_result_cursor_close(core, feed, now);
    if (core->pubsub->machine != NULL) {
        dbr_wake(core, DBR_PART_PUBSUB);
        dbr_pubsub_unsubscribe(core->pubsub->machine, feed, now);
    }
}

void dbr_core_drained(struct dbr_core *core, debros_feed feed, size_t events, size_t size,
                      dbr_time now)
{
    dbr_watch_drained(core, feed, events, size, now);
    dbr_stream_reader_drained(core, feed, events, size);
    dbr_result_cursor_drained(core, feed, events, now);
    if (core->pubsub->machine != NULL) {
        dbr_wake(core, DBR_PART_PUBSUB);
        dbr_pubsub_drained(core->pubsub->machine, feed, events, size, now);
    }
}

void dbr_core_abort(struct dbr_core *core, int status)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    /* `status` is not for clients. They turn to others when the connection ends. */
    for (op = core->operations->table; op != NULL; op = op->hh.next) {
        if ((op->kind == DBR_OPERATION_REQUEST || op->kind == DBR_OPERATION_JOIN) &&
            op->stream != 0) {
            op->stream = DBR_OPERATION_NO_LISTENER;
        }
    }
    DBR_FOREACH_GROUP(group, core)
    {
        if (group == core->group) {
            dbr_router_abort(core->router, status, core->now);
        } else {
            dbr_sql_abort(dbr_group_sql(group), status, core->now);
        }
    }
    dbr_core_pump(core, core->now);
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->kind == DBR_OPERATION_REQUEST && op->stream == 0) {
            dbr_operation_done(core, op, status, "the node stopped", core->now);
        }
    }
}

/* ---- Out ------------------------------------------------------------------------- */

size_t dbr_core_sql_pending(const struct dbr_core *core)
{
    size_t n = 0;
    DBR_FOREACH_GROUP(group, core)
    {
        n += dbr_sql_count_pending(dbr_group_sql_view(group));
    }
    return n;
}

bool dbr_core_take_effect(struct dbr_core *core, struct dbr_effect *effect)
{
    return dbr_ring_pop(&core->effects, effect);
}

bool dbr_core_poll(struct dbr_core *core, struct dbr_effect *effect, dbr_time now)
{
    if (dbr_ring_pop(&core->effects, effect)) {
        return true;
    }
    do {
        dbr_core_pump(core, now);
        if (dbr_ring_pop(&core->effects, effect) ||
            dbr_mdns_link_poll(core, effect, now) || poll_datagrams(core, effect, now)) {
            return true;
        }
    } while (dbr_swarm_must_poll(core->swarm));
    return false;
}
