/* libp2p's discovery with multicast DNS: finds peers on the local network, without a
 * server. The results are not authenticated, so they are only hints.
 *
 * A node queries for the service when it starts, and then less and less often. It answers
 * the queries of others. The driver sends and receives packets for 224.0.0.251 and
 * ff02::fb, port 5353. It passes only packets from this port (RFC 6762 section 11).
 *
 * Everybody on the network can send any packet, and so make this node dial an address.
 * Therefore DNS names are not resolved, and loopback addresses are only exchanged with
 * processes of the same machine.
 *
 * Spec: github.com/libp2p/specs/blob/master/discovery/mdns.md; RFC 6762, RFC 6763 */
#ifndef DBR_SWARM_MDNS_MDNS_H
#define DBR_SWARM_MDNS_MDNS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/ring.h"
#include "base/rng.h"
#include "multi/multiaddr.h"
#include "multi/peer_id.h"
#include "swarm/mdns/dns.h"
#include "swarm/token_bucket.h"

#define DBR_MDNS_SERVICE     "_p2p._udp.local"
#define DBR_MDNS_SERVICE_MAX 64u   /* bytes of another service name */
#define DBR_MDNS_NAME_SIZE   41u   /* our random label, with NUL */
#define DBR_MDNS_PACKET_MAX  9000u /* maximum size of a received packet: RFC 6762 section
                                      17 */
#define DBR_MDNS_SEND_MAX    1400u /* maximum size of our packets, so that no router
                                      splits them */
#define DBR_MDNS_ADDRS_MAX   8u    /* number of our addresses */
#define DBR_MDNS_RECORDS_MAX 128u  /* records, and questions, that are read in one
                                      packet */
#define DBR_MDNS_TARGETS_MAX 8u    /* peers in one packet */
#define DBR_MDNS_TTL_S       120u  /* time to live of our answers; the same as in
                                      js-libp2p */

struct dbr_mdns_limits {
    uint32_t query_min_ms;  /* between the first two queries; default 1,000 */
    uint32_t query_max_ms;  /* the pause doubles up to this; default 300,000 */
    uint32_t answer_ms;     /* between two answers; default 1,000: RFC 6762 section 6 */
    uint32_t packets_per_s; /* packets that are read per second, and in a burst; default
                               100 */
    uint32_t events;        /* default 256; more are dropped, and arrive again */
};
void dbr_mdns_limits_default(struct dbr_mdns_limits *limits);

struct dbr_mdns_stats {
    uint64_t packets;
    uint64_t too_often; /* limits.packets_per_s */
    uint64_t malformed; /* or too large */
    uint64_t found;     /* addresses */
    uint64_t unfit;     /* invalid addresses of others, and addresses that must not be
                           dialed */
    uint64_t dropped;   /* limits.events */
};

enum dbr_mdns_event_type {
    DBR_MDNS_SEND, /* send `packet` to the multicast addresses, or only to this machine
                      (`same_host`) */
    DBR_MDNS_FOUND /* `peer` has announced the address `addr` */
};

struct dbr_mdns_event {
    enum dbr_mdns_event_type type;
    debros_bytes packet; /* valid until the next call */
    bool same_host;      /* SEND: only for processes of this machine */
    struct dbr_peer_id peer;
    struct dbr_multiaddr addr; /* without /p2p */
};

struct dbr_mdns {
    struct dbr_mdns_limits limits;
    struct dbr_peer_id self;
    struct dbr_rng *rng;
    struct dbr_multiaddr addrs[DBR_MDNS_ADDRS_MAX];
    size_t n_addrs;
    struct dbr_dns_name service;
    struct dbr_dns_name instance; /* LABEL.SERVICE */
    struct dbr_dns_name host;     /* LABEL.local */
    dbr_time query_at;
    uint32_t query_pause_ms;
    dbr_time answer_at; /* NEVER: no query waits for an answer */
    dbr_time answered;  /* the last answer; the next one follows after limits.answer_ms */
    bool has_answered;
    bool meta_wanted; /* there was a query for all service types */
    bool must_query;  /* a query is due */
    bool must_answer;
    struct dbr_token_bucket packets;
    struct dbr_ring found;
    struct dbr_buf out;
    struct dbr_mdns_stats stats;
};

/* `service`: NULL for DBR_MDNS_SERVICE. 0, or EINVAL: not a DNS name, or longer than
 * DBR_MDNS_SERVICE_MAX; then do not call finish. */
int dbr_mdns_init(struct dbr_mdns *mdns, const struct dbr_peer_id *self,
                  const char *service, const struct dbr_mdns_limits *limits,
                  struct dbr_rng *rng, dbr_time now);
void dbr_mdns_finish(struct dbr_mdns *mdns);
/* The listen addresses of this node, without wildcards. With none, queries are not
 * answered. Announces at most DBR_MDNS_ADDRS_MAX of them, if they fit. Sends them
 * soon. */
void dbr_mdns_set_addrs(struct dbr_mdns *mdns, const struct dbr_multiaddr *addrs,
                        size_t n, dbr_time now);
/* The network has changed: queries at once, and starts again with short pauses. */
void dbr_mdns_restart(struct dbr_mdns *mdns, dbr_time now);
/* A received packet, which can be our own one. `same_host`: from a process of this
 * machine. */
void dbr_mdns_recv(struct dbr_mdns *mdns, debros_bytes packet, bool same_host,
                   dbr_time now);
bool dbr_mdns_poll(struct dbr_mdns *mdns, struct dbr_mdns_event *event);
dbr_time dbr_mdns_deadline(const struct dbr_mdns *mdns);
void dbr_mdns_expire(struct dbr_mdns *mdns, dbr_time now);

#endif
