/* The ring of recent messages on this node. Each has a position. Everybody who subscribes
 * is served from this ring, each at its own speed. The oldest messages are removed when
 * there is no room. */
#ifndef DBR_PUBSUB_RECENT_H
#define DBR_PUBSUB_RECENT_H

#include "base/clock.h"
#include "pubsub/wire/message.h"

#define DBR_RECENT_BATCHED                                                               \
    2048u /* a larger payload takes longer to copy than a batch saves */
#define DBR_RECENT_ROOM (DBR_RECENT_BATCHED + 512u) /* the frame of such a message */

struct dbr_recent_message {
    uint64_t position;
    uint64_t offset; /* total size of all messages before it */
    dbr_time at;
    dbr_time first_at; /* before `at` if it is a repeated message */
    uint64_t leaf;     /* the stream of the leaf that sent it, or 0 */
    uint64_t session; /* of the message */
    uint64_t number;
    uint64_t time_ms;
    uint64_t boot;        /* the incarnation of the member that sent it; 0: this node */
    uint64_t origin;      /* its position in that member's ring */
    /* The position and the time of the author's previous message on this topic. 0: the
     * ring has not had one. */
    uint64_t previous;
    dbr_time previous_at;
    bool is_ours;         /* published by this node or one of its clients, so this node
                             sends it to the members */
    bool is_given;        /* a queue group has received it */
    bool follows;         /* it can share a batch with the message before it */
    uint32_t payload_len; /* the payload is the end of `bytes` */
    uint32_t subscribers; /* subscriptions on this node that have received it */
    uint32_t peers;       /* streams on which it was sent */
    debros_bytes ns;
    debros_bytes topic;
    /* Without `head`, the complete MESSAGE. Otherwise only the payload: all else follows
     * from that earlier message, whose memory is in the same block. */
    debros_bytes bytes;
    const struct dbr_recent_message *head;
    uint8_t data[];
};

/* Messages are stored one after the other in blocks, because they are added and removed
 * in the same order. */
struct dbr_block {
    struct dbr_block *next;
    size_t cap;
    size_t used;
    size_t n_posts; /* messages that are still in the block */
    max_align_t data[];
};

struct dbr_recent {
    struct dbr_block *oldest;
    struct dbr_block *newest;
    struct dbr_block *spare; /* an empty block of the usual size, or NULL */
    struct dbr_recent_message **items; /* by position, as a ring */
    size_t cap;              /* a power of two, or 0 */
    uint64_t first;          /* position of the oldest */
    uint64_t next;           /* position of the next message */
    uint64_t offset;
    size_t size; /* of all blocks except the spare one */
    size_t max;
    /* Of the newest message. Its place is 0 if no message can follow it in a batch. */
    uint64_t place;
    struct dbr_peer_id author;
};

/* The time `ms` before `now`, at least 0. */
static inline dbr_time dbr_pubsub_ago(dbr_time now, uint64_t ms)
{
    return ms < now ? now - ms : 0;
}

void dbr_recent_init(struct dbr_recent *recent, size_t max);
void dbr_recent_finish(struct dbr_recent *recent);
/* Adds `message` and gives it the next position. NULL: out of memory. */
struct dbr_recent_message *dbr_recent_add(struct dbr_recent *recent,
                                          struct dbr_pubsub_message *message,
                                          bool is_ours, dbr_time now);
/* The same, and cheaper, where `message` differs from the one that was added last only by
 * its payload and by the next position, number and place. */
struct dbr_recent_message *dbr_recent_add_next(struct dbr_recent *recent,
                                               struct dbr_pubsub_message *message,
                                               dbr_time now);

/* NULL: it was removed, or does not exist yet. */
static inline struct dbr_recent_message *dbr_recent_at(const struct dbr_recent *recent,
                                                       uint64_t position)
{
    bool is_there = position >= recent->first && position < recent->next;
    return is_there ? recent->items[position & (recent->cap - 1)] : NULL;
}

static inline debros_bytes dbr_recent_payload(const struct dbr_recent_message *post)
{
    return dbr_bytes(post->bytes.data + post->bytes.len - post->payload_len,
                     post->payload_len);
}

/* These two are for a message without headers, of at most DBR_RECENT_BATCHED bytes. */
struct dbr_pubsub_message dbr_recent_fields(const struct dbr_recent_message *post);
debros_bytes dbr_recent_encode(uint8_t room[DBR_RECENT_ROOM],
                               const struct dbr_pubsub_message *message);
/* The complete MESSAGE. It may be in `room`. */
debros_bytes dbr_recent_frame(uint8_t room[DBR_RECENT_ROOM],
                              const struct dbr_recent_message *post);
/* Its size, if its numbers were as long as those of its head. */
size_t dbr_recent_frame_size(const struct dbr_recent_message *post);
/* Returns the position of the first message that arrived at `since` or later; `next` if
 * there is none. */
uint64_t dbr_recent_since(const struct dbr_recent *recent, dbr_time since);

#endif
