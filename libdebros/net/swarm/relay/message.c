#include "swarm/relay/message.h"

#include "base/check.h"
#include "base/proto.h"
#include "relay.pb-c.h"

#define UNPACKED_MAX ((size_t)256 * 1024) /* fields that are left out need memory too */

void dbr_relay_message_encode(struct dbr_buf *out, enum dbr_relay_protocol protocol,
                              const struct dbr_relay_message *message)
{
    DbrPb__RelayPeer peer = DBR_PB__RELAY_PEER__INIT;
    peer.has_id = true;
    peer.id = dbr_proto_bytes(dbr_bytes(message->peer.bytes, message->peer.len));
    ProtobufCBinaryData seen_at =
        dbr_proto_bytes(dbr_bytes(message->seen_at.bytes, message->seen_at.len));
    peer.addrs = &seen_at;
    peer.n_addrs = seen_at.len > 0 ? 1 : 0;
    if (protocol == DBR_RELAY_HOP) {
        DbrPb__RelayHop hop = DBR_PB__RELAY_HOP__INIT;
        hop.has_type = true;
        hop.type = message->type;
        hop.peer = message->type == DBR_RELAY_CONNECT || seen_at.len > 0 ? &peer : NULL;
        hop.has_status = message->type == DBR_RELAY_STATUS;
        hop.status = message->status;
        dbr_proto_pack(&hop.base, out);
    } else {
        DbrPb__RelayStop stop = DBR_PB__RELAY_STOP__INIT;
        dbr_assert(message->type != DBR_RELAY_RESERVE);
        stop.has_type = true;
        stop.type = message->type - DBR_RELAY_CONNECT;
        stop.peer = message->type == DBR_RELAY_CONNECT ? &peer : NULL;
        stop.has_status = message->type == DBR_RELAY_STATUS;
        stop.status = message->status;
        dbr_proto_pack(&stop.base, out);
    }
}

static int take(struct dbr_relay_message *out, uint64_t type,
                const DbrPb__RelayPeer *peer, uint32_t status)
{
    if (type > DBR_RELAY_STATUS) {
        return DEBROS_EPROTO;
    }
    out->type = (enum dbr_relay_type)type;
    out->status = type == DBR_RELAY_STATUS ? status : 0;
    if (type == DBR_RELAY_CONNECT &&
        (peer == NULL ||
         dbr_peer_id_from_bytes(&out->peer, dbr_proto_view(peer->id)) != 0)) {
        return DEBROS_EPROTO;
    }
    if (peer != NULL && peer->n_addrs > 0 &&
        dbr_multiaddr_from_bytes(&out->seen_at, dbr_proto_view(peer->addrs[0])) != 0) {
        out->seen_at = (struct dbr_multiaddr){0};
    }
    return 0;
}

int dbr_relay_message_decode(struct dbr_relay_message *out,
                             enum dbr_relay_protocol protocol, debros_bytes bytes)
{
    struct dbr_arena arena;
    int err = DEBROS_EPROTO;
    *out = (struct dbr_relay_message){0};
    dbr_arena_init(&arena, UNPACKED_MAX);
    if (protocol == DBR_RELAY_HOP) {
        const DbrPb__RelayHop *hop =
            dbr_proto_unpack(&dbr_pb__relay_hop__descriptor, &arena, bytes);
        if (hop != NULL) {
            err = take(out, hop->type, hop->peer, hop->status);
        }
    } else {
        const DbrPb__RelayStop *stop =
            dbr_proto_unpack(&dbr_pb__relay_stop__descriptor, &arena, bytes);
        if (stop != NULL) {
            err = take(out, (uint64_t)stop->type + DBR_RELAY_CONNECT, stop->peer,
                       stop->status);
        }
    }
    dbr_arena_finish(&arena);
    return err;
}

const char *dbr_relay_status_words(uint32_t status)
{
    switch (status) {
    case DBR_RELAY_RESOURCE_LIMIT_EXCEEDED:
        return "the relay has reached its limit of circuits";
    case DBR_RELAY_PERMISSION_DENIED:
        return "the relay or the target does not know both ends as members";
    case DBR_RELAY_CONNECTION_FAILED:
        return "the target takes no circuit";
    case DBR_RELAY_NO_RESERVATION:
        return "the relay has no direct connection with the target";
    default:
        return "the relay has refused the request";
    }
}
