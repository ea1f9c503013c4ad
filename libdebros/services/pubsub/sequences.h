/* The sequence number of each author's last message on each topic. A publisher counts
 * with it; a receiver detects duplicates and lost messages. */
#ifndef DBR_PUBSUB_SEQUENCES_H
#define DBR_PUBSUB_SEQUENCES_H

#include "base/clock.h"
#include "base/hash.h"
#include "base/list.h"
#include "multi/peer_id.h"
#include "pubsub/topic.h"

/* Places that a node has skipped. Subscriptions between the two turns got no gap: for all
 * they know, these messages are older than they are. */
struct dbr_skipped {
    uint64_t after, last; /* places */
    uint64_t next_number;
    uint64_t after_turn, before_turn;
    dbr_time published_by; /* as the next message has told; NEVER: unknown */
};

struct dbr_sequence {
    UT_hash_handle hh; /* by key */
    struct dbr_list node;
    uint64_t place;
    uint64_t turn; /* for the caller: the turn in which it was last set */
    dbr_time used_at; /* for the caller: when it became the newest; 0: unknown */
    /* Also for the caller, about the last message: */
    uint64_t number;
    uint64_t time_ms;
    uint64_t
        boot; /* the incarnation of the member that sent it; 0: this node sent it, and
                 `position` is in its own ring */
    uint64_t position;
    uint64_t here;     /* its position in the ring of this node; 0: none */
    dbr_time at;       /* when it was published here, or arrived; 0: unknown */
    dbr_time first_at; /* the same for the message with place 1 */
    struct dbr_skipped skipped;
    struct {
        uint64_t place, here;
        dbr_time at;
    } late; /* the last message that came into the ring again, or too late */
    struct dbr_peer_id author;
    bool is_announced; /* this node has had only its announcement */
    bool lacks_time;   /* then `at` is that of an earlier message */
    uint16_t key_len;
    uint8_t key[]; /* session, namespace, space, topic */
};

struct dbr_sequences {
    struct dbr_sequence *all;
    struct dbr_list oldest; /* in the order in which they were last set; the oldest
                               first */
    size_t max;
};

/* These return parts of the key. */
uint64_t dbr_sequence_session(const struct dbr_sequence *sequence);
debros_bytes dbr_sequence_ns(const struct dbr_sequence *sequence);
debros_bytes dbr_sequence_topic(const struct dbr_sequence *sequence);

void dbr_sequences_init(struct dbr_sequences *sequences, size_t max);
void dbr_sequences_finish(struct dbr_sequences *sequences); /* the object can be used
                                                               again */
bool dbr_sequences_is_full(const struct dbr_sequences *sequences);
/* NULL: there is none. */
struct dbr_sequence *dbr_sequences_find(const struct dbr_sequences *sequences,
                                        uint64_t session, debros_bytes ns,
                                        debros_bytes topic);
/* Walks from the newest sequence to the oldest one that was used at `since` or later.
 * `last` is NULL at the start, and so is the result at the end. */
const struct dbr_sequence *dbr_sequences_since(const struct dbr_sequences *sequences,
                                               const struct dbr_sequence *last,
                                               dbr_time since);
/* Finds or adds a sequence and makes it the newest. A new sequence has place 0; when the
 * table is full, it replaces the oldest. NULL: out of memory. */
struct dbr_sequence *dbr_sequences_take(struct dbr_sequences *sequences, uint64_t session,
                                        debros_bytes ns, debros_bytes topic);
/* Does the same and sets its values. Returns 0 or ENOMEM. */
int dbr_sequences_set(struct dbr_sequences *sequences, uint64_t session, debros_bytes ns,
                      debros_bytes topic, uint64_t place, uint64_t turn);

#endif
