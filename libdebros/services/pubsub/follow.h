/* The short way for messages that follow another one of the same call or batch: the same
 * author, topic and time, the next number, and no headers. What dbr_relay() has found out
 * about the first one holds for all of them. */
#ifndef DBR_PUBSUB_FOLLOW_H
#define DBR_PUBSUB_FOLLOW_H

#include "pubsub/internal.h"
#include "pubsub/wire/batch.h"

/* Valid until another message is relayed. */
struct dbr_follow {
    struct dbr_sequence *author; /* both of `seen` */
    struct dbr_sequence *topic;
};

/* `first` was published by this node just now. False: the next message needs dbr_relay(),
 * because a subscription of this node or a queue group may get it. */
bool dbr_follow_ours(struct dbr_follow *out, struct dbr_pubsub *pubsub,
                     const struct dbr_pubsub_message *first);
/* Like dbr_relay() for the next own message. */
struct dbr_recent_message *dbr_follow_publish(const struct dbr_follow *follow,
                                              struct dbr_pubsub *pubsub,
                                              struct dbr_pubsub_message *message,
                                              dbr_time now);

/* The present message of the batch was relayed just now, and is in the ring unless this
 * node is a client. This relays all others, or none if they need dbr_relay(). */
void dbr_follow_batch(struct dbr_pubsub *pubsub, struct dbr_batch_reader *batch,
                      dbr_time now);

#endif
