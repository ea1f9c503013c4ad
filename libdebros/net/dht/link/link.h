/* Connects the Kademlia state machine of dht/ to the swarm. It answers other peers on
 * their streams and opens one stream for each own request, as js-libp2p and rust-libp2p
 * do. It connects to a peer when a request needs it, and closes that connection when
 * nobody uses it any more.
 *
 * In a closed cluster only members and listed clients take part; in an open one all peers
 * do. The addresses of peers come from the swarm's peer store. */
#ifndef DBR_DHT_LINK_LINK_H
#define DBR_DHT_LINK_LINK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/hash.h"
#include "base/list.h"
#include "crypto/keypair.h"
#include "dht/dht.h"
#include "dht/signer.h"
#include "swarm/swarm.h"

#define DBR_DHT_SEND_QUEUE (2u * DBR_DHT_MESSAGE_MAX)
/* Marks the link's own tokens among the swarm's completions. */
#define DBR_DHT_TOKEN (UINT64_C(1) << 63)

struct dbr_dht_link_limits {
    uint32_t dials;     /* connection attempts at the same time; default 3 */
    size_t waiting;     /* bytes of requests that wait for a connection; default 4 MiB */
    uint32_t idle_ms;   /* time after which a connection without streams is closed;
                           default 30,000 */
    uint32_t linger_ms; /* time that a stream stays open after its answer; default
                           10,000 */
};
void dbr_dht_link_limits_default(struct dbr_dht_link_limits *limits);

struct dbr_dht_link_config {
    struct dbr_swarm *swarm;  /* borrowed */
    uint32_t protocol;        /* the protocol's index in the swarm */
    const char *protocol_id;  /* borrowed */
    bool open;                /* peers outside the cluster take part */
    const struct dbr_keypair *identity; /* borrowed */
    uint64_t wall_ms;
    struct dbr_dht_link_limits limits;
    struct dbr_dht_limits dht;
};

/* A stream that this node opened. */
struct dbr_dht_stream {
    UT_hash_handle hh; /* by id */
    uint64_t id;
    struct dbr_dht_link_request *pending; /* NULL: it has its answer and waits to be
                                             closed */
    struct dbr_list node;      /* of the streams that wait to be closed */
    dbr_time until;
};

/* An own request. */
struct dbr_dht_link_request {
    UT_hash_handle hh; /* by request */
    uint64_t request;
    struct dbr_dht_link_peer *peer;
    struct dbr_dht_stream *stream; /* NULL: no stream yet */
    bool is_ping;
    bool one_way;
    bool sent;
    bool awaits_dial;     /* its data counts as `waiting` */
    struct dbr_buf data;  /* the request, until it is sent */
    struct dbr_list node; /* of the requests to this peer */
};

enum dbr_dht_dial { DBR_DHT_NO_DIAL, DBR_DHT_QUEUED, DBR_DHT_DIALING };

/* A peer that receives own requests, or whose connection the link opened. */
struct dbr_dht_link_peer {
    UT_hash_handle hh;
    struct dbr_peer_id id;
    struct dbr_list pending;
    uint32_t n_sent; /* pending requests that were sent */
    enum dbr_dht_dial dial;
    struct dbr_list node; /* of the peers that wait for a connection attempt, or that are
                             being connected */
    uint64_t token;
    bool ours;    /* the connection was opened for a lookup */
    bool claimed; /* and other parts of the node have used it since */
    dbr_time idle_at;
};

struct dbr_dht_link {
    struct dbr_dht_link_config config;
    struct dbr_rng *rng;
    struct dbr_dht *dht;
    struct dbr_dht_signer signer;
    struct dbr_peer_id self;
    struct dbr_dht_link_request *pending;
    struct dbr_dht_stream *streams;
    struct dbr_dht_link_peer *peers;
    struct dbr_list queued;
    struct dbr_list dialing;
    struct dbr_list lingering; /* the oldest first */
    bool may_send_more;        /* to a peer whose requests had to wait */
    uint32_t n_dials;
    uint32_t wanted; /* connections that the node wants to keep, whoever opened them */
    size_t waiting;
    uint64_t next_token;
    dbr_time idle_at; /* not later than the idle time of any peer */
};

/* From then on the node supports the protocol. `rng` is borrowed. */
int dbr_dht_link_create(struct dbr_dht_link **out,
                        const struct dbr_dht_link_config *config, struct dbr_rng *rng,
                        dbr_time now);
void dbr_dht_link_destroy(struct dbr_dht_link *link);

/* The addresses at which others reach this node, with or without /p2p. */
void dbr_dht_link_set_addrs(struct dbr_dht_link *link, const struct dbr_multiaddr *addrs,
                            size_t n);
/* Handles an event of the swarm. True: no other part needs it. Poll after each event, so
 * that an answer is sent before the next request is read. */
bool dbr_dht_link_swarm(struct dbr_dht_link *link, const struct dbr_swarm_event *event,
                        dbr_time now);
/* A peer has identified itself, or its permissions have changed. */
void dbr_dht_link_identified(struct dbr_dht_link *link, const struct dbr_peer_id *peer,
                             dbr_time now);
/* Another part of the node needs the connection to `peer`: the link does not close it. */
void dbr_dht_link_claim(struct dbr_dht_link *link, const struct dbr_peer_id *peer);

/* Carries out the machine's events, up to the next one that does not concern streams:
 * DONE. */
bool dbr_dht_link_poll(struct dbr_dht_link *link, struct dbr_dht_event *event,
                       dbr_time now);

dbr_time dbr_dht_link_deadline(const struct dbr_dht_link *link);
void dbr_dht_link_expire(struct dbr_dht_link *link, dbr_time now);

#endif
