/* Outbound connection attempts: the requests that wait for them, and when a kept peer is
 * dialed again. */
#ifndef DBR_SWARM_DIALER_H
#define DBR_SWARM_DIALER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/list.h"
#include "base/rng.h"
#include "pending_event.h"

struct dbr_conn;
struct dbr_peer;
struct dbr_swarm;

/* One round of dials: all addresses of a peer (attempts.h). For kept peers, with back-off
 * between the rounds. */
struct dbr_redial {
    dbr_time at;       /* kept peers: the next round or address; NEVER: no known
                          address */
    uint32_t delay_ms; /* the last pause without jitter; 0: none yet */
    bool avoids_listen_port; /* in this round */
    /* The addresses from the peer store at the start of the round; NULL: no round is
     * running. */
    struct dbr_multiaddr *round;
    size_t n;
    size_t next; /* index of the next address in this round */
    bool first_has_refused;
    dbr_time dialed_at;    /* the newest attempt */
    dbr_time avoids_until; /* a transport that has stalled (stall.h): */
    bool avoids_quic;      /* else TCP */
};

/* After a failed round: waits twice as long as the last time, from `min_ms` to `max_ms`,
 * less a random part of up to one half. */
void dbr_redial_back_off(struct dbr_redial *redial, uint32_t min_ms, uint32_t max_ms,
                         struct dbr_rng *rng, dbr_time now);

/* A connect or ping that waits for its result. */
struct dbr_swarm_request {
    struct dbr_pending_event pending; /* in a list of requests until it is done */
    uint64_t token;
    int status;
    int reason; /* of the last attempt that failed: DEBROS_REASON_*, or 0 */
    uint32_t rtt_ms;
    struct dbr_peer_id peer;
    struct dbr_multiaddr addr; /* connect: the address without /p2p; none: all addresses
                                  in the peer store */
    debros_detail detail;
};

struct dbr_swarm_request *dbr_swarm_request_create(enum dbr_swarm_event_type type,
                                                   uint64_t token);
#ifdef __GNUC__
__attribute__((format(printf, 4, 5)))
#endif
void dbr_swarm_request_done(struct dbr_swarm *swarm, struct dbr_swarm_request *request,
                            int status, const char *format, ...);
/* Completes all requests of a list. `peer` may be NULL. */
void dbr_swarm_requests_done(struct dbr_swarm *swarm, struct dbr_list *requests,
                             int status, const struct dbr_peer_id *peer,
                             const char *detail);

void dbr_dialer_connect(struct dbr_swarm *swarm, const struct dbr_multiaddr *addr,
                        struct dbr_swarm_request *request);
/* `conn` is secured and belongs to `peer`: completes the requests that wait for it,
 * whichever side has dialed. */
void dbr_dialer_succeeded(struct dbr_swarm *swarm, struct dbr_conn *conn,
                          struct dbr_peer *peer);
void dbr_dialer_failed(struct dbr_swarm *swarm, struct dbr_conn *conn, int status,
                       const char *words);
/* The handshake of `conn` has read nonsense. If two nodes dial each other from their
 * listen ports at the same moment, TCP makes one connection with two clients of it. True:
 * that is possible, so `conn` has ended, and a dial from another port replaces it. */
bool dbr_dialer_crossed(struct dbr_swarm *swarm, struct dbr_conn *conn);
void dbr_dialer_keep(struct dbr_swarm *swarm, struct dbr_peer *peer, bool keep);
/* The peer store has a new address of a peer. */
void dbr_dialer_found(struct dbr_swarm *swarm, const struct dbr_peer_id *peer);
/* The last connection of `peer` is closed, or the last direct one. It has existed for
 * `lived_ms`. */
void dbr_dialer_disconnected(struct dbr_swarm *swarm, struct dbr_peer *peer,
                             uint64_t lived_ms);
/* Dials the next address of a peer, also of a connected one, unless an attempt runs. */
void dbr_dialer_probe(struct dbr_swarm *swarm, struct dbr_peer *peer);
/* The time `beside_at` of this attempt has come. */
void dbr_dialer_dial_beside(struct dbr_swarm *swarm, const struct dbr_conn *attempt);
/* `peer` is connected. A handshake goes on, because the peer may use it already. */
void dbr_dialer_cancel_unanswered(struct dbr_swarm *swarm, struct dbr_peer *peer);
dbr_time dbr_dialer_deadline(const struct dbr_swarm *swarm);
void dbr_dialer_expire(struct dbr_swarm *swarm);

#endif
