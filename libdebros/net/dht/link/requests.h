/* Own requests: link/requests.c (streams and answers), link/dials.c (connection
 * attempts), link/peers.c (the peers, and idle connections). */
#ifndef DBR_DHT_LINK_REQUESTS_H
#define DBR_DHT_LINK_REQUESTS_H

#include "dht/link/link.h"

/* ---- For the link ---------------------------------------------------------------- */

void dbr_dht_link_request_begin(struct dbr_dht_link *link,
                                const struct dbr_dht_event *event, dbr_time now);
void dbr_dht_link_request_cancel(struct dbr_dht_link *link, uint64_t request,
                                 dbr_time now);
/* An event of a stream that the link opened. False: it is another stream. */
bool dbr_dht_link_request_stream(struct dbr_dht_link *link,
                                 const struct dbr_swarm_event *event, dbr_time now);
void dbr_dht_link_request_pinged(struct dbr_dht_link *link, uint64_t token, int status,
                                 dbr_time now);
void dbr_dht_link_request_dialed(struct dbr_dht_link *link, uint64_t token, int status,
                                 dbr_time now);
void dbr_dht_link_request_connected(struct dbr_dht_link *link,
                                    const struct dbr_peer_id *peer, dbr_time now);
void dbr_dht_link_request_disconnected(struct dbr_dht_link *link,
                                       const struct dbr_peer_id *peer);
dbr_time dbr_dht_link_requests_deadline(const struct dbr_dht_link *link);
void dbr_dht_link_requests_expire(struct dbr_dht_link *link, dbr_time now);
void dbr_dht_link_requests_finish(struct dbr_dht_link *link);

/* ---- Among themselves ------------------------------------------------------------ */

/* link/peers.c. find returns NULL when there is none; get returns NULL when memory is
 * short. */
struct dbr_dht_link_peer *dbr_dht_link_peer_find(const struct dbr_dht_link *link,
                                                 const struct dbr_peer_id *id);
struct dbr_dht_link_peer *dbr_dht_link_peer_get(struct dbr_dht_link *link,
                                                const struct dbr_peer_id *id);
void dbr_dht_link_peer_free(struct dbr_dht_link *link, struct dbr_dht_link_peer *peer);
/* Frees the peer, or starts the idle time of its connection, unless a request uses it. */
void dbr_dht_link_peer_release(struct dbr_dht_link *link, struct dbr_dht_link_peer *peer,
                               dbr_time now);
void dbr_dht_link_peers_expire(struct dbr_dht_link *link, dbr_time now);

/* link/dials.c. queue: connects to the addresses of the event. */
bool dbr_dht_may_dial(const struct dbr_dht_link *link, const struct dbr_peer_id *peer);
void dbr_dht_dial_queue(struct dbr_dht_link *link, struct dbr_dht_link_peer *peer,
                        const struct dbr_dht_event *event, dbr_time now);

/* link/requests.c. send: there is a connection; the request may wait for its turn.
 * fail: there will be none. */
void dbr_dht_link_request_send(struct dbr_dht_link *link,
                               struct dbr_dht_link_request *pending, dbr_time now);
void dbr_dht_link_request_fail(struct dbr_dht_link *link,
                               struct dbr_dht_link_request *pending, dbr_time now);

#endif
