/* The messages of /debros/pubsub/1.0.0; pubsub.proto describes them. */
#ifndef DBR_PUBSUB_WIRE_MESSAGE_H
#define DBR_PUBSUB_WIRE_MESSAGE_H

#include "base/arena.h"
#include "base/buf.h"
#include "multi/peer_id.h"
#include "pubsub/topic.h"

#define DBR_PUBSUB_REVISION     6u /* see PubsubHello */
#define DBR_PUBSUB_PAYLOAD_MAX  ((1u << 20) - 4096u)
#define DBR_PUBSUB_FRAME_MAX    (1u << 20)
#define DBR_PUBSUB_HEADERS_MAX  64u
#define DBR_PUBSUB_HEADERS_SIZE 2048u /* bytes of all names and values together */
#define DBR_PUBSUB_PATTERNS_MAX 256u  /* patterns in one message */
#define DBR_MEMBER_MAX          128u  /* bytes of a member's name in presence events */
#define DBR_META_MAX            1024u /* bytes of the metadata beside it */
#define DBR_PUBSUB_TOPICS_MAX   2048u /* topics in one answer */
#define DBR_PUBSUB_NO_PAUSE     1u    /* a `pause_ms` of 0 ms */

enum dbr_pubsub_frame_type {
    DBR_PUBSUB_HELLO,
    DBR_PUBSUB_INTEREST,
    DBR_PUBSUB_SYNCED,
    DBR_PUBSUB_MESSAGE,
    DBR_PUBSUB_PUBLISH,
    DBR_PUBSUB_ACK,
    DBR_PUBSUB_LIST,
    DBR_PUBSUB_TOPICS,
    DBR_PUBSUB_REPLAY,
    DBR_PUBSUB_REPLAYED,
    DBR_PUBSUB_TO_GROUP,
    DBR_PUBSUB_PRESENT,
    DBR_PUBSUB_BEAT,
    DBR_PUBSUB_BATCH
};

struct dbr_pubsub_header {
    debros_bytes name;
    debros_bytes value;
};

struct dbr_pubsub_message {
    uint64_t position; /* its position in the sender's ring of recent messages */
    uint64_t boot;     /* the incarnation of the member that sent it; 0: this node. Not
                          part of the message */
    uint64_t session;
    uint64_t number;
    uint64_t place;
    uint64_t time_ms;
    uint64_t pause_ms;  /* see PubsubMessage */
    uint64_t repeat_ms; /* PUBLISH: the age of a repeated message (uplink.h); 0: new */
    uint64_t leaf;      /* the stream of the leaf that sent it, or 0. Not on the wire */
    /* Not on the wire: the caller relays more messages at once, and then calls
     * dbr_pubsub_streams_pump(). */
    bool has_next;
    bool is_live; /* not on the wire: it was sent for a subscription that is older */
    struct dbr_peer_id author; /* empty in the PUBLISH of a client */
    debros_bytes ns;
    debros_bytes topic;
    const struct dbr_pubsub_header *headers;
    size_t n_headers;
    debros_bytes payload;
};

struct dbr_interest {
    debros_bytes ns;
    debros_bytes pattern;
    debros_bytes group;
    uint64_t age_ms;
    bool over;
};

struct dbr_topic_count {
    debros_bytes pattern;
    debros_bytes group;
    uint32_t peers;
};

/* Texts and payloads are borrowed: in a decoded message, from its bytes and the arena. */
struct dbr_pubsub_frame {
    enum dbr_pubsub_frame_type type;
    uint64_t id;       /* all except MESSAGE and PUBLISH; in ACK, the number of the
                          message */
    int status;        /* SYNCED */
    uint64_t boot;     /* HELLO, REPLAY, REPLAYED, PRESENT */
    uint32_t patterns; /* HELLO, REPLAY, REPLAYED, PRESENT */
    uint64_t had_boot;
    uint64_t had_position; /* HELLO, REPLAY, REPLAYED, PRESENT, SYNCED */
    uint64_t missing_ms; /* the same, and of SYNCED */
    debros_bytes refusal; /* empty: none */
    bool is_client;
    bool takes_tails;
    bool is_leaf;
    uint32_t revision;
    uint32_t count;                       /* BATCH */
    bool is_answer;                       /* BEAT */
    const struct dbr_interest *interests; /* INTEREST */
    size_t n_interests;
    struct dbr_pubsub_message message; /* MESSAGE, PUBLISH */
    uint32_t subscribers;              /* ACK */
    uint32_t peers;
    debros_bytes ns;                      /* LIST, REPLAY */
    const struct dbr_topic_count *topics; /* TOPICS */
    size_t n_topics;
    debros_bytes pattern; /* REPLAY, TO_GROUP */
    debros_bytes group;   /* TO_GROUP */
    uint32_t passes;      /* TO_GROUP */
    debros_bytes member;  /* PRESENT; `is_end` tells whether the member has left */
    debros_bytes meta;
    struct dbr_peer_id peer;
    uint32_t last;
    uint32_t since_ms;
    bool is_urgent;
    bool is_end; /* REPLAYED */
    bool is_alive;
    bool is_partial;
    bool is_tail;
    uint64_t age_ms; /* of the message in `inner` */
    uint64_t first_age_ms;
    debros_bytes inner; /* all others, and TO_GROUP: the bytes of a message */
};

/* Returns what is wrong with a message that is to be published, for people, and the
 * error; 0: nothing. */
int dbr_pubsub_check(const struct dbr_pubsub_message *message, const char **why);

/* The size of a whole MESSAGE or PUBLISH. */
size_t dbr_pubsub_message_size(const struct dbr_pubsub_message *message);
/* Writes its bytes. `size` is the result of dbr_pubsub_message_size(). */
void dbr_pubsub_message_put(uint8_t *to, size_t size, enum dbr_pubsub_frame_type type,
                            const struct dbr_pubsub_message *message);

/* Appends the message. Returns 0 or ENOMEM. */
int dbr_pubsub_frame_encode(struct dbr_buf *out, const struct dbr_pubsub_frame *frame);
/* Returns 0, or EPROTO when the message is malformed, or a text or number in it is out of
 * range. */
int dbr_pubsub_frame_decode(struct dbr_pubsub_frame *out, struct dbr_arena *arena,
                            debros_bytes bytes);

#endif
