/* Writes to the peer store: which peers were connected, and where. Unauthenticated peers
 * are only stored if the swarm is open. */
#ifndef DBR_SWARM_PEER_STORE_WRITER_H
#define DBR_SWARM_PEER_STORE_WRITER_H

#include <stdbool.h>

struct dbr_conn;
struct dbr_peer;
struct dbr_swarm;

/* `conn` is secured and belongs to its peer. */
void dbr_peer_store_write_connected(struct dbr_swarm *swarm, const struct dbr_conn *conn);
/* The result of identify for the peer of `conn`. */
void dbr_peer_store_write_identified(struct dbr_swarm *swarm,
                                     const struct dbr_conn *conn);
/* The last connection is closed. */
void dbr_peer_store_write_disconnected(struct dbr_swarm *swarm,
                                       const struct dbr_peer *peer);
/* A connected peer was authenticated as a client or member: writes everything that was
 * not stored before. */
void dbr_peer_store_write_welcome(struct dbr_swarm *swarm, const struct dbr_peer *peer);

#endif
