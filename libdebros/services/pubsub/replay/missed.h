/* The content of a catch-up: the newest messages that a peer has missed, and tail
 * announcements for all others. catch_up.c decides when it is sent. */
#ifndef DBR_PUBSUB_REPLAY_MISSED_H
#define DBR_PUBSUB_REPLAY_MISSED_H

#include "pubsub/internal.h"

/* Messages and announcements. All zero is an empty set. */
struct dbr_missed {
    struct dbr_buf items; /* pointers */
    size_t size;          /* of the messages */
    size_t n_tails;
};

/* What a client or a leaf has missed. */
struct dbr_missed_wish {
    uint64_t id; /* of the question of a leaf; 0: it has missed this itself */
    dbr_time since;
    uint64_t fresh; /* messages from this position on have arrived during the wait */
    dbr_time until; /* NEVER, unless this completes an earlier catch-up */
};

void dbr_missed_finish(struct dbr_missed *missed);
/* Answers the question of another hub. */
void dbr_missed_answer(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                       const struct dbr_pubsub_frame *question, dbr_time now);
/* Keeps a frame of the answer of one of `n_peers`. Returns 0 or EPROTO. */
int dbr_missed_take(const struct dbr_pubsub *pubsub, struct dbr_missed *answers,
                    size_t n_peers, const struct dbr_pubsub_frame *frame, dbr_time now);
/* Sends the peer its part of the answers and of this node's ring. Returns the number of
 * entries that it has looked at. */
size_t dbr_missed_tell(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                       const struct dbr_missed *answers,
                       const struct dbr_missed_wish *wish, dbr_time now);

#endif
