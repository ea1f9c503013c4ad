/* Passes the events of the lower modules to the parts of the node until there are none
 * left. */
#include "core/pump.h"

#include "client/client.h"
#include "core/group_part.h"
#include "core/parts.h"
#include "core/remote_requests.h"
#include "dht/link/link.h"
#include "dht/message.h"
#include "directory/forwarders.h"
#include "discovery/dht_part.h"
#include "discovery/discovery.h"
#include "discovery/mdns_link.h"
#include "frame/effects.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "frame/request_kind.h"
#include "frame/wake.h"
#include "group/group.h"
#include "membership/advertised.h"
#include "membership/clients.h"
#include "membership/event_log.h"
#include "membership/group_view.h"
#include "membership/learner.h"
#include "membership/old_image.h"
#include "membership/other_clusters.h"
#include "membership/tenants.h"
#include "membership/wall_clocks.h"
#include "messaging/pubsub_link.h"
#include "requests/peer_requests.h"
#include "requests/rpc.h"
#include "requests/status.h"
#include "requests/survey.h"
#include "sessions/streams/reader.h"
#include "sessions/streams/take.h"
#include "sessions/watch.h"
#include "sql/owners.h"
#include "swarm/mdns/mdns.h"
#include "swarm/swarm.h"

#define PUMP_ROUNDS_MAX 64 /* the rest waits for the next poll */

/* ---- swarm ----------------------------------------------------------------------- */

static void driver_effect(struct dbr_core *core, const struct dbr_swarm_event *event,
                          dbr_time now)
{
    struct dbr_effect effect = {.conn = event->conn};
    if (event->type == DBR_SWARM_DIAL) {
        effect.type = DBR_CORE_DIAL;
        effect.source = event->source;
        effect.by_name = !dbr_multiaddr_endpoint(&event->addr, &effect.endpoint);
        if (!dbr_multiaddr_is_dialable(&event->addr)) {
            dbr_swarm_dial_failed(core->swarm, event->conn, 0,
                                  "only /ip4|ip6|dns|dns4|dns6/HOST/tcp/PORT can be "
                                  "dialed, and HOST/udp/PORT/quic-v1",
                                  now);
            return;
        }
        if (core->config.quic == NULL && dbr_multiaddr_is_quic(&event->addr)) {
            dbr_swarm_dial_failed(core->swarm, event->conn, 0,
                                  "this build of libdebros has no QUIC", now);
            return;
        }
    } else {
        effect.type = event->type == DBR_SWARM_WRITE ? DBR_CORE_WRITE : DBR_CORE_CLOSE;
    }
    dbr_core_effect(core, &effect);
}

static void connect_done(struct dbr_core *core, const struct dbr_swarm_event *event,
                         dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, event->token);
    if (op == NULL) {
        return;
    }
    if (op->kind == DBR_OPERATION_REACH) {
        struct dbr_peer_id peer = op->peer;
        dbr_operation_destroy(core, op);
        dbr_client_reached(core, &peer, event, now);
    } else if (op->kind == DBR_OPERATION_DISCOVERY) {
        dbr_discovery_dialed(core, op, event, now);
    } else if (op->kind == DBR_OPERATION_SURVEY) {
        dbr_survey_dialed(core, op, now);
    } else if (op->kind == DBR_OPERATION_BOOTSTRAP) {
        dbr_other_clusters_dialed(core, op, event, now);
    } else if (op->request != NULL && op->request->type == DBR_REQUEST_RPC_CALL) {
        dbr_rpc_dialed(core, op, now);
    } else {
        dbr_peer_request_connected(core, op, event, now);
    }
}

/* Clients do not listen, and a joining node accepts no connections yet. */
static void tell_mdns(struct dbr_core *core, dbr_time now)
{
    struct dbr_multiaddr addrs[DBR_MDNS_ADDRS_MAX];
    if (core->mdns->machine != NULL && core->config.mode == DBR_CORE_MEMBER) {
        dbr_mdns_set_addrs(core->mdns->machine, addrs,
                           dbr_advertised_addrs(core, addrs, DBR_COUNT(addrs)), now);
    }
}

/* The addresses of this node have changed. */
static void moved(struct dbr_core *core, dbr_time now)
{
    struct dbr_multiaddr addrs[DBR_DHT_PEER_ADDRS_MAX];
    core->advertised->announce_at = now;
    if (core->dht->link != NULL) {
        dbr_dht_link_set_addrs(core->dht->link, addrs,
                               dbr_swarm_own_addrs(core->swarm, addrs, DBR_COUNT(addrs)));
    }
    tell_mdns(core, now);
}

static void tell_group(struct dbr_group *group, const struct dbr_swarm_event *event,
                       dbr_time now)
{
    if (event->type == DBR_SWARM_CONNECTED) {
        dbr_group_connected(group, &event->peer, now);
    } else if (event->type == DBR_SWARM_DISCONNECTED) {
        dbr_group_disconnected(group, &event->peer, now);
    } else if (event->type == DBR_SWARM_IDENTIFIED) {
        dbr_group_identified(group, &event->peer);
    }
}

static void peer_event(struct dbr_core *core, const struct dbr_swarm_event *event,
                       dbr_time now)
{
    struct dbr_operation *op;
    DBR_FOREACH_GROUP(group, core)
    {
        tell_group(group, event, now);
    }
    switch (event->type) {
    case DBR_SWARM_CONNECTED:
        dbr_tenants_classify(core, &event->peer, now);
        dbr_event_log_connection(core, &event->peer, true);
        dbr_forwarders_connection(core, &event->peer);
        dbr_client_connected(core, &event->peer, now);
        break;
    case DBR_SWARM_DISCONNECTED:
        dbr_event_log_connection(core, &event->peer, false);
        dbr_forwarders_connection(core, &event->peer);
        dbr_client_disconnected(core, &event->peer, now);
        dbr_mdns_link_lost(core, &event->peer, now);
        dbr_tenants_classify(core, &event->peer, now);
        break;
    case DBR_SWARM_MOVED:
        moved(core, now);
        break;
    case DBR_SWARM_IDENTIFIED:
        dbr_peer_request_identified(core, &event->peer, now);
        dbr_old_image_identified(core, &event->peer, now);
        dbr_clients_identified(core, &event->peer, now);
        dbr_pubsub_link_identified(core, &event->peer, now);
        break;
    case DBR_SWARM_CONNECT_DONE:
        connect_done(core, event, now);
        break;
    case DBR_SWARM_PING_DONE:
        op = dbr_operation_find(core, event->token);
        if (event->token == DBR_LEARNER_PING && core->learner != NULL) {
            dbr_learner_pinged(core, event, now);
            dbr_status_pinged(core, now);
        } else if (op != NULL && op->row->writes) {
            dbr_remote_requests_pinged(core, op, event->status, now);
        } else if (op != NULL) {
            dbr_peer_request_pinged(core, op, event, now);
        }
        break;
    default: /* see below */
        break;
    }
}

static void swarm_event(struct dbr_core *core, const struct dbr_swarm_event *event,
                        dbr_time now)
{
    switch (event->type) {
    case DBR_SWARM_DIAL:
    case DBR_SWARM_CLOSE:
    case DBR_SWARM_WRITE:
        driver_effect(core, event, now);
        break;
    case DBR_SWARM_STREAM_OPENED:
    case DBR_SWARM_STREAM_MESSAGE:
    case DBR_SWARM_STREAM_WRITABLE:
    case DBR_SWARM_STREAM_FINISHED:
    case DBR_SWARM_STREAM_CLOSED:
        dbr_parts_stream(core, event, now);
        break;
    default:
        dbr_wake_all(core);
        if (!dbr_dht_part_event(core, event, now)) {
            peer_event(core, event, now);
        }
        break;
    }
}

/* ---- the pump -------------------------------------------------------------------- */

static bool pump_swarm(struct dbr_core *core, dbr_time now)
{
    bool busy = false;
    struct dbr_swarm_event event;
    while (dbr_swarm_poll(core->swarm, &event)) {
        swarm_event(core, &event, now);
        busy = true;
    }
    uint64_t n_ended = dbr_swarm_ended_count(core->swarm);
    if (n_ended != core->wakeups->n_ended && core->router != NULL) {
        core->wakeups->n_ended = n_ended;
        dbr_owners_wake(core->router);
    }
    return busy;
}

/* Waiting data is sent first, so that the events that it causes are handled in the same
 * round. True: another round is needed. */
static bool round_once(struct dbr_core *core, dbr_time now)
{
    struct dbr_wakeups *wakeups = core->wakeups;
    if (wakeups->route_is_old) {
        wakeups->route_is_old = false;
        dbr_group_part_route(core);
    }
    if (core->stop.has_messages) { /* no event says that peers have confirmed them */
        dbr_wake(core, DBR_PART_PUBSUB);
    }
    dbr_parts_pump(core, now);
    return pump_swarm(core, now) || wakeups->schedule.n_ready > 0;
}

/* Nothing comes to a removed member any more, and whoever waits there could not tell. */
static void end_feeds(struct dbr_core *core, dbr_time now)
{
    dbr_pubsub_link_refuse(core, DEBROS_EUNREACHABLE, DBR_MEMBER_IS_REMOVED, now);
    dbr_watches_end(core, DEBROS_EUNREACHABLE, 0, DBR_MEMBER_IS_REMOVED);
    dbr_stream_readers_refuse(core, DEBROS_EUNREACHABLE, 0, DBR_MEMBER_IS_REMOVED);
    dbr_stream_takes_refuse(core, DEBROS_EUNREACHABLE, 0, DBR_MEMBER_IS_REMOVED, now);
}

void dbr_core_pump(struct dbr_core *core, dbr_time now)
{
    core->now = now;
    dbr_wall_clocks_correct(core, now);
    dbr_dht_part_tell_wall(core, now);
    if (core->group != NULL && dbr_group_is_surely_cut_off(core)) {
        end_feeds(core, now);
    }
    for (int i = 0; i < PUMP_ROUNDS_MAX && round_once(core, now); i++) {
    }
}
