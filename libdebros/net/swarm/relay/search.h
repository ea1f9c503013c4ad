/* When a member asks for a circuit, and whom. It runs beside the direct dials of
 * dialer.h, which go on.
 *
 * A round asks a few members, one after the other. The next round follows after a
 * back-off, and goes on with other members. So a member that is dead costs each other
 * member a few small messages in each round, whatever the size of the cluster. */
#ifndef DBR_SWARM_RELAY_SEARCH_H
#define DBR_SWARM_RELAY_SEARCH_H

#include <stdbool.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/list.h"
#include "swarm/dialer.h"

#define DBR_RELAY_ROUND      3u    /* members that one round asks */
#define DBR_RELAY_AFTER_MS   2000u /* direct dials of a kept member get this time first */
#define DBR_RELAY_REQUEST_MS 1000u /* and those of a request this time */
#define DBR_RELAY_ANSWER_MS  2000u /* for one relay; it grows with the back-off */

struct dbr_relay_search {
    struct dbr_redial pause;    /* `at`: the next CONNECT */
    struct dbr_conn *attempt;   /* or NULL */
    uint64_t last_rank;         /* of the member that was asked last; 0: none */
    uint32_t n_asked;           /* in this round */
    bool is_refused;            /* a relay has the peer, but has given no circuit */
    enum dbr_no_route no_route; /* the result of the last round */
    struct dbr_list requests;   /* connects whose direct dials have failed */
    struct dbr_list in_swarm;   /* linked to itself: there is no search */
};

/* Looks for a circuit in `after_ms`, if it is needed then. It does not shorten the
 * back-off. */
void dbr_relay_search_start(struct dbr_swarm *swarm, struct dbr_peer *peer,
                            uint32_t after_ms);
/* A connect has just failed. If a relay can help, the result is held back, and is
 * reported only if a round fails too. */
void dbr_relay_search_hold(struct dbr_swarm *swarm, struct dbr_peer *peer,
                           struct dbr_swarm_request *request);
/* `conn`, of any kind, is secured. */
void dbr_relay_search_connected(struct dbr_swarm *swarm, struct dbr_conn *conn);
/* The peer of `conn` has told its protocols, so it can be a new relay. */
void dbr_relay_search_identified(struct dbr_swarm *swarm, const struct dbr_conn *conn);
/* An attempt has ended. ELIMIT: the relay has the target, but gives no circuit. */
void dbr_relay_search_failed(struct dbr_swarm *swarm, struct dbr_conn *conn, int status);
void dbr_relay_search_cancel(struct dbr_swarm *swarm, struct dbr_peer *peer);

dbr_time dbr_relay_search_deadline(const struct dbr_swarm *swarm);
void dbr_relay_search_expire(struct dbr_swarm *swarm);

#endif
