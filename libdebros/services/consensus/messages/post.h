/* Messages on their way to the outbox, which keeps them until what they promise is
 * durable. */
#ifndef DBR_CONSENSUS_MESSAGES_POST_H
#define DBR_CONSENSUS_MESSAGES_POST_H

#include "consensus/messages/message.h"

/* Without an address it goes where the members know the server. */
void dbr_post(struct dbr_consensus *c, const struct dbr_message *message);

#endif
