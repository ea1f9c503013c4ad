/* Two sessions and a network between them, in virtual time: side 0 dials, side 1 listens.
 * The sessions are QUIC, whose datagrams can be lost, repeated and reordered. Or they are
 * stacks, so that the tests of the contract run against both kinds. */
#ifndef TEST_QUIC_LINK_H
#define TEST_QUIC_LINK_H

#include "base/buf.h"
#include "base/list.h"
#include "quic/transport.h"

#define LINK_EVENT_TYPES (DBR_SESSION_GOAWAY + 1)

enum link_kind { LINK_QUIC, LINK_STACK };
enum link_packet { LINK_INITIAL, LINK_HANDSHAKE, LINK_SHORT };

struct link_side {
    struct dbr_quic *quic;
    struct dbr_session *session; /* of side 1: NULL until a first datagram */
    struct dbr_session_config config;
    struct dbr_keypair keys;
    struct dbr_peer_id id;
    struct dbr_rng rng;
    struct dbr_endpoint endpoint;
    uint64_t key;
    int err;

    /* How its owner behaves. */
    const char *speaks; /* the protocol that it accepts; NULL: all */
    bool holds;         /* it does not consume */
    bool discards;      /* it only counts received bytes */
    bool is_asleep;     /* it does not poll */
    bool is_mute;       /* all that it sends is lost */

    /* What has happened. */
    size_t n_events[LINK_EVENT_TYPES];
    uint32_t stream_of[LINK_EVENT_TYPES]; /* of the last such event */
    struct dbr_peer_id peer;
    struct dbr_buf data; /* of all streams, in order */
    uint64_t received;
    size_t n_datagrams;
    size_t largest_batch;
    size_t largest_arrived; /* of the datagrams for this side */
    ngtcp2_cid own_id;      /* from its first long header */
    uint32_t forged;        /* the number of the last packet that was forged for it */
};

struct link {
    enum link_kind kind;
    struct link_side side[2];
    struct dbr_rng rng;
    uint64_t now_us;
    uint64_t delay_us;
    uint64_t jitter_us; /* it reorders */
    unsigned loss_percent;
    unsigned repeat_percent;
    size_t mtu;           /* larger datagrams are lost */
    bool sends_retries;   /* side 1 wants a proven address */
    struct dbr_list wire; /* ordered by arrival */
};

/* Change its members, and then call link_start() or link_connect(). */
struct link *link_create(enum link_kind kind, uint64_t seed);
void link_destroy(struct link *l);
void link_start(struct link *l);
/* Runs until both sides are SECURED (true), or 20 s have passed. */
bool link_connect(struct link *l);
void link_run(struct link *l, uint64_t ms);
dbr_time link_now(const struct link *l);

/* The parts of link_run(). */
void link_poll(struct link *l, int side);
void link_flush(struct link *l, int side);
void link_deliver(struct link *l, int side, debros_bytes datagram,
                  const struct dbr_endpoint *from);
/* Moves the next datagram on the wire to `out`, and returns the side that it is for; -1:
 * there is none. */
int link_intercept(struct link *l, struct dbr_buf *out);

struct dbr_quic_transport *link_transport(struct link *l, int side);
/* Before the start: packets are not encrypted. So link_forge() acts as a peer that has
 * the keys. */
void link_remove_ciphers(struct link *l);
void link_forge(struct link *l, int side, enum link_packet type, debros_bytes frames);

#endif
