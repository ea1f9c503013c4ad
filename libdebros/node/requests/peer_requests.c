/* Requests about single peers: connect, disconnect, ping, identify and the list of
 * peers. */
#include "requests/peer_requests.h"

#include "base/detail.h"
#include "base/hash.h"
#include "cluster/members/names.h"
#include "dht/link/link.h"
#include "discovery/dht_part.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "membership/membership.h"
#include "requests/providers.h"
#include "requests/views.h"
#include "swarm/swarm.h"

int dbr_peer_request_target(struct dbr_peer_id *out, const char *text,
                            debros_detail *detail)
{
    struct dbr_multiaddr addr;
    if (text[0] != '/') {
        return dbr_peer_id_parse(out, text, strlen(text)) == 0
                   ? 0
                   : dbr_detail_set(detail, DEBROS_EINVAL, "\"%.100s\" is not a peer id",
                                    text);
    }
    int err = dbr_multiaddr_parse_given(&addr, text, detail);
    if (err == 0 && !dbr_multiaddr_peer(&addr, out)) {
        err = dbr_detail_set(detail, DEBROS_EINVAL,
                             "the address %.200s does not end in /p2p/PEER-ID", text);
    }
    return err != 0 ? DEBROS_EINVAL : 0;
}

int dbr_peer_request_member(struct dbr_peer_id *out, const struct dbr_core *core,
                            const char *text, debros_detail *detail)
{
    return dbr_name_is_valid(dbr_bytes_str(text))
               ? dbr_member_by_name(out, &core->membership->members, text, detail)
               : dbr_peer_request_target(out, text, detail);
}

void dbr_peer_request_dial(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_multiaddr addr;
    struct dbr_peer_id peer;
    debros_detail detail;
    if (dbr_multiaddr_parse_given(&addr, op->request->target, &detail) != 0) {
        dbr_operation_done(core, op, DEBROS_EINVAL, detail.text, now);
        return;
    }
    if (op->request->type == DBR_REQUEST_CONNECT && !dbr_multiaddr_peer(&addr, &peer)) {
        dbr_operation_done(core, op, DEBROS_EINVAL,
                           "an address to connect to ends in /p2p/PEER-ID", now);
        return;
    }
    op->state = DBR_OPERATION_RUNNING;
    dbr_swarm_connect(core->swarm, &addr, op->token, now);
}

/* The answer is sent first, because it may be for this very peer. */
void dbr_peer_request_disconnect(struct dbr_core *core, struct dbr_operation *op,
                                 dbr_time now)
{
    char text[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id peer;
    debros_detail detail;
    struct dbr_request *request = op->request;
    int err = dbr_peer_request_member(&peer, core, request->target, &detail);
    if (err != 0) {
        dbr_operation_done(core, op, err, detail.text, now);
        return;
    }
    dbr_peer_id_text(&peer, text);
    if (!dbr_swarm_is_connected(core->swarm, &peer)) {
        dbr_detail_set(&detail, DEBROS_ENOTFOUND, "%s is not connected", text);
        dbr_operation_done(core, op, DEBROS_ENOTFOUND, detail.text, now);
        return;
    }
    request->text = dbr_arena_strdup(&request->arena, text);
    dbr_operation_done(core, op, request->text != NULL ? 0 : DEBROS_ENOMEM, NULL, now);
    dbr_swarm_disconnect(core->swarm, &peer, now);
}

void dbr_peer_request_list(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    if (op->request->service != NULL) {
        dbr_providers_run(core, op, now);
    } else {
        dbr_operation_done(core, op, dbr_view_peers(core, op->request), NULL, now);
    }
}

static void identify_done(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    int err = dbr_view_peer(core, op->request, &op->peer);
    dbr_operation_done(core, op, err, NULL, now);
}

void dbr_peer_request_connected(struct dbr_core *core, struct dbr_operation *op,
                                const struct dbr_swarm_event *event, dbr_time now)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_request *request = op->request;
    struct dbr_peer_info info;
    if (event->status != 0) {
        request->reason = event->reason;
        dbr_operation_done(core, op, event->status, event->detail, now);
        return;
    }
    op->peer = event->peer;
    if (core->dht->link != NULL) {
        dbr_dht_link_claim(core->dht->link, &event->peer);
    }
    switch (request->type) {
    case DBR_REQUEST_PING:
        request->text =
            dbr_arena_strdup(&request->arena, dbr_peer_id_text(&event->peer, id));
        dbr_swarm_ping(core->swarm, &event->peer, op->token, now);
        break;
    case DBR_REQUEST_IDENTIFY:
        op->state = DBR_OPERATION_IDENTIFYING;
        if (dbr_swarm_peer_info(core->swarm, &event->peer, &info) &&
            info.n_protocols > 0) {
            identify_done(core, op, now);
        }
        break;
    default:
        request->text =
            dbr_arena_strdup(&request->arena, dbr_peer_id_text(&event->peer, id));
        dbr_operation_done(core, op, 0, NULL, now);
        break;
    }
}

void dbr_peer_request_pinged(struct dbr_core *core, struct dbr_operation *op,
                             const struct dbr_swarm_event *event, dbr_time now)
{
    op->request->rtt_us = event->rtt_ms * 1000;
    dbr_operation_done(core, op, event->status, event->detail, now);
}

void dbr_peer_request_identified(struct dbr_core *core, const struct dbr_peer_id *peer,
                                 dbr_time now)
{
    struct dbr_operation *op;
    struct dbr_operation *tmp;
    HASH_ITER(hh, core->operations->table, op, tmp)
    {
        if (op->state == DBR_OPERATION_IDENTIFYING &&
            dbr_peer_id_equal(&op->peer, peer)) {
            identify_done(core, op, now);
        }
    }
}
