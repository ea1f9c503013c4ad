/* The HELLO of a stream: what each side is, and where it continues after earlier
 * streams. */
#ifndef DBR_PUBSUB_WIRE_GREETING_H
#define DBR_PUBSUB_WIRE_GREETING_H

#include "pubsub/internal.h"

/* Sends HELLO, the subscriptions and the presence of this node. */
void dbr_greeting_send(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                       dbr_time now);
/* Returns 0 or EPROTO. */
int dbr_greeting_recv(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      const struct dbr_pubsub_frame *hello, dbr_time now);
/* Notes what has arrived on a stream, for the next one. */
void dbr_greeting_remember(struct dbr_pubsub *pubsub,
                           const struct dbr_pubsub_stream *link, dbr_time now);
/* This node changes between hub and leaf. Ends its streams with members, and forgets
 * their positions, because a hub sends other messages to a leaf than to a hub. */
void dbr_greeting_start_over(struct dbr_pubsub *pubsub, dbr_time now);

#endif
