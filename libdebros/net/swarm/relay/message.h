/* The messages of circuit relay v2: relay.proto. */
#ifndef DBR_SWARM_RELAY_MESSAGE_H
#define DBR_SWARM_RELAY_MESSAGE_H

#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "multi/multiaddr.h"
#include "multi/peer_id.h"

#define DBR_RELAY_HOP_ID      "/libp2p/circuit/relay/0.2.0/hop"
#define DBR_RELAY_STOP_ID     "/libp2p/circuit/relay/0.2.0/stop"
#define DBR_RELAY_MESSAGE_MAX 4096u

/* HOP is between the source and the relay, STOP between the relay and the target. */
enum dbr_relay_protocol { DBR_RELAY_HOP, DBR_RELAY_STOP };

enum dbr_relay_type { DBR_RELAY_RESERVE, DBR_RELAY_CONNECT, DBR_RELAY_STATUS };

enum {
    DBR_RELAY_OK = 100,
    DBR_RELAY_RESERVATION_REFUSED = 200,
    DBR_RELAY_RESOURCE_LIMIT_EXCEEDED = 201,
    DBR_RELAY_PERMISSION_DENIED = 202,
    DBR_RELAY_CONNECTION_FAILED = 203,
    DBR_RELAY_NO_RESERVATION = 204,
    DBR_RELAY_MALFORMED_MESSAGE = 400,
    DBR_RELAY_UNEXPECTED_MESSAGE = 401
};

struct dbr_relay_message {
    enum dbr_relay_type type; /* STOP has no RESERVE */
    struct dbr_peer_id peer;  /* CONNECT: the target in HOP, the source in STOP */
    uint32_t status;          /* STATUS */
    /* The relay tells each end where it sees the other one, which is then `peer`: in the
     * CONNECT of STOP, and in the STATUS of HOP. None: it was not told. */
    struct dbr_multiaddr seen_at;
};

/* Appends the message, without its length. */
void dbr_relay_message_encode(struct dbr_buf *out, enum dbr_relay_protocol protocol,
                              const struct dbr_relay_message *message);
/* 0 or EPROTO. */
int dbr_relay_message_decode(struct dbr_relay_message *out,
                             enum dbr_relay_protocol protocol, debros_bytes bytes);
/* What a status other than OK means, for the log. */
const char *dbr_relay_status_words(uint32_t status);

#endif
