/* What the files of the swarm share. */
#ifndef DBR_SWARM_INTERNAL_H
#define DBR_SWARM_INTERNAL_H

#include "attempts.h"
#include "base/alloc.h"
#include "base/check.h"
#include "conn.h"
#include "dialer.h"
#include "gate.h"
#include "peers.h"
#include "ping.h"
#include "quic_conn.h"
#include "stall.h"
#include "stream.h"
#include "swarm.h"
#include "swarm/identify/client.h"
#include "swarm/identify/identify.h"
#include "swarm/identify/observed.h"
#include "swarm/identify/server.h"
#include "swarm/peer_store/peer_store.h"
#include "swarm/peer_store/writer.h"
#include "swarm/relay/circuit.h"
#include "swarm/relay/relay.h"
#include "timers.h"

#define DBR_SWARM_MODULE          "swarm"
#define DBR_SWARM_PROTOCOL_ID_MAX 80 /* short enough that all of them fit into an identify
                                        answer */
#define DBR_SWARM_LISTEN_MAX      20 /* that identify tells */
#define DBR_SWARM_OWN_MAX         64
#define DBR_SWARM_LOST_MAX        32

/* A completed request that could not be reported, because there was no memory. */
struct dbr_lost {
    enum dbr_swarm_event_type type;
    uint64_t token;
};

struct dbr_swarm {
    const struct dbr_keypair *identity;
    const struct dbr_aead_library *aead; /* or NULL */
    struct dbr_quic *quic;               /* or NULL */
    struct dbr_quic_conns *quic_conns;   /* NULL until QUIC is used */
    struct dbr_peer_id self;
    char agent[DBR_SWARM_AGENT_MAX + 1];
    bool open;
    bool relays;
    struct dbr_swarm_protocol *protocols;
    size_t n_protocols;
    struct dbr_swarm_limits limits;
    const struct dbr_logger *logger;
    struct dbr_swarm_tenants tenants;
    struct dbr_rng *rng;
    dbr_time now; /* the latest time that was passed in */
    const uint64_t *now_us;
    struct dbr_multiaddr listen[DBR_SWARM_OWN_MAX];
    size_t n_listen;
    size_t n_seen; /* the first of them: see dbr_identify_server_seen() */
    struct dbr_multiaddr advertised[DBR_SWARM_LISTEN_MAX]; /* they replace all other
                                                              addresses */
    size_t n_advertised;
    struct dbr_swarm_stats stats;
    struct dbr_gate gate;
    struct dbr_identify_server identify_server;
    struct dbr_observed observed;
    bool hidden[DBR_SWARM_PROTOCOLS_MAX]; /* protocols that peers cannot use */
    struct dbr_peers peers;
    struct dbr_peer_store peer_store;
    struct dbr_list kept;
    struct dbr_timers timers;
    struct dbr_list searches; /* peers for which this node looks for a circuit */
    struct dbr_relay relay;
    struct dbr_conn *fed; /* the circuit that has just received bytes, or NULL */
    struct dbr_conn *conns;
    uint64_t n_ended;     /* connections that were secured */
    uint32_t n_half_open; /* inbound, not yet secured */
    uint32_t n_outbound;  /* dialed, not yet secured */
    uint32_t n_secured;
    uint32_t n_guests;    /* of those; see conn.h */
    size_t held;          /* `queued` and `partial` of all connections */
    size_t memory_wanted; /* below this memory, refused streams try again; 0: none was
                             refused */
    uint64_t next_conn;
    uint64_t last_order; /* of a secured connection */
    struct dbr_stream *streams;
    uint64_t next_stream;
    struct dbr_list pending_events; /* events that wait to be polled */
    struct dbr_pending_event moved;
    struct dbr_list ready; /* connections whose session may have events */
    struct dbr_list dirty; /* connections whose session may have output */
    struct dbr_lost lost[DBR_SWARM_LOST_MAX];
    size_t n_lost;
    struct dbr_swarm_request *told; /* the last event points to its detail */
};

/* Counts a connection that the gate has refused. */
void dbr_swarm_count_refused(struct dbr_swarm_stats *stats,
                             enum dbr_gate_verdict verdict);
/* The byte pipe of `conn` is connected: starts Noise and yamux on it. */
void dbr_swarm_start_stack(struct dbr_swarm *swarm, struct dbr_conn *conn);

/* Time never goes back. */
static inline void dbr_swarm_set_now(struct dbr_swarm *swarm, dbr_time now)
{
    if (now > swarm->now) {
        swarm->now = now;
    }
}

#endif
