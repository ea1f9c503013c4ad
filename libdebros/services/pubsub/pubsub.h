/* Pub/sub: the subscriptions and messages of this node, and of the peers that have a
 * stream of /debros/pubsub/1.0.0 with it. messaging/pubsub_link.c connects it to the
 * swarm.
 *
 * Each hub has one stream to every other hub. In a small cluster all members are hubs. A
 * client has one stream to one member, and a leaf has one to a hub: their server. A
 * message from below (own, of a client, of a leaf) goes up, to the other hubs and down.
 * Any other message only goes down. It goes only where a subscription matches, except
 * that a server receives everything.
 *
 * A stream has no queue of its own. It has a position in the ring of recent messages
 * (recent.h) and continues there when it has room again, or after a reconnect. */
#ifndef DBR_PUBSUB_PUBSUB_H
#define DBR_PUBSUB_PUBSUB_H

#include "access/pools.h"
#include "base/clock.h"
#include "base/event.h"
#include "base/logger.h"
#include "base/rng.h"
#include "pubsub/wire/message.h"

struct dbr_pubsub;

#define DBR_PUBSUB_POSTS_MAX  1024u
#define DBR_PUBSUB_POSTS_SIZE (16u << 20)
#define DBR_PUBSUB_LAST_MAX   16384u
#define DBR_PUBSUB_LEAVES_MAX 128u  /* of one hub */
#define DBR_PRESENCE_MAX      32768u /* names in the cluster: a pool */
#define DBR_PUBSUB_SILENT_MS  2000u /* the least silence that is reported */

struct dbr_pubsub_limits {
    size_t recent;        /* bytes of messages that are kept; default 64 MiB */
    size_t sequences;     /* pairs of author and topic that are remembered; default
                             65,536 */
    size_t patterns;      /* of one client, and of one namespace in this node with its
                             clients; default 4,096. Their pool has twice as many */
    size_t subscriptions; /* subscriptions of this node alone; default 16,384 */
    size_t unanswered;    /* bytes of a client's messages without an ACK; default 32
                             MiB */
    uint32_t replayed;    /* messages of one replay; default 16,384 */
    uint32_t settle_ms;   /* the longest wait for the subscriptions of peers; default
                             1,000 */
    uint32_t patience_ms; /* the longest wait until peers know a new subscription; default
                             2,000 */
};
void dbr_pubsub_limits_default(struct dbr_pubsub_limits *limits);

/* Sends messages to peers. send returns 0; EBUSY: the stream is full, and
 * dbr_pubsub_writable() follows; or another error. After reset, dbr_pubsub_closed()
 * follows. */
struct dbr_pubsub_wire {
    void *user;
    int (*send)(void *user, uint64_t stream, debros_bytes frame, dbr_time now);
    void (*reset)(void *user, uint64_t stream, dbr_time now);
    /* Called each second while a member does not answer on a stream. May be NULL. */
    void (*silent)(void *user, uint64_t stream, const struct dbr_peer_id *peer,
                   dbr_time now);
    /* True: the peer has received all frames. Only dbr_pubsub_flush() calls it. */
    bool (*flush)(void *user, uint64_t stream, dbr_time now);
};

/* What a client wants to do. */
enum dbr_pubsub_action {
    DBR_PUBSUB_TO_SUBSCRIBE, /* also replay and presence */
    DBR_PUBSUB_TO_LIST,
    DBR_PUBSUB_TO_PUBLISH,
    DBR_PUBSUB_TO_ASK, /* to receive the replies to its own key */
    DBR_PUBSUB_TO_JOIN_GROUP,
    DBR_PUBSUB_TO_READ_REPLIES /* of other keys */
};

struct dbr_pubsub_config {
    struct dbr_peer_id self;
    bool is_client;
    struct dbr_pubsub_wire wire;
    /* A member calls it with `wire.user` for the frames of clients. Returns 0; EACCES,
     * and `why` explains it; or EAGAIN: the rights are not known yet. NULL: all is
     * allowed. */
    int (*check)(void *user, const struct dbr_peer_id *client,
                 enum dbr_pubsub_action action, debros_bytes ns, debros_detail *why);
    /* It is told of each refusal. May be NULL. */
    void (*refused)(void *user, const struct dbr_peer_id *client, const char *why,
                    dbr_time now);
    /* Asks for the newest rights before a frame is refused. dbr_pubsub_refreshed() must
     * follow later, also after an error. NULL: frames are refused at once. */
    void (*refresh)(void *user, dbr_time now);
    struct dbr_pubsub_limits limits;
    const struct dbr_access *access; /* for the limits of namespaces; may be NULL */
    const struct dbr_logger *logger; /* borrowed, may be NULL */
};

/* `rng` is borrowed. Returns 0 or ENOMEM. */
int dbr_pubsub_create(struct dbr_pubsub **out, const struct dbr_pubsub_config *config,
                      struct dbr_rng *rng, dbr_time now);
void dbr_pubsub_destroy(struct dbr_pubsub *pubsub);

/* ---- Streams ----------------------------------------------------------------------- */

enum dbr_pubsub_peer {
    DBR_PUBSUB_MEMBER, /* both sides are hubs */
    DBR_PUBSUB_CLIENT,
    DBR_PUBSUB_SERVER, /* the member of this client, or the hub of this leaf */
    DBR_PUBSUB_LEAF    /* any other member that has opened a stream */
};

/* A member starts as a hub. A change ends all its streams with other members. */
void dbr_pubsub_set_leaf(struct dbr_pubsub *pubsub, bool is_leaf, dbr_time now);
/* Checks with beats whether the streams with this member still work. */
void dbr_pubsub_verify(struct dbr_pubsub *pubsub, const struct dbr_peer_id *peer,
                       dbr_time now);

/* There is a stream with `peer`. With a member or a server, it replaces an earlier
 * stream. */
void dbr_pubsub_opened(struct dbr_pubsub *pubsub, uint64_t stream,
                       const struct dbr_peer_id *peer, enum dbr_pubsub_peer kind,
                       dbr_time now);
/* EPROTO: the caller has to reset the stream. */
int dbr_pubsub_recv(struct dbr_pubsub *pubsub, uint64_t stream, debros_bytes frame,
                    dbr_time now);
void dbr_pubsub_writable(struct dbr_pubsub *pubsub, uint64_t stream, dbr_time now);
void dbr_pubsub_closed(struct dbr_pubsub *pubsub, uint64_t stream, dbr_time now);
void dbr_pubsub_refreshed(struct dbr_pubsub *pubsub, dbr_time now);
/* The namespace was dropped: its recent messages are no longer sent or replayed. */
void dbr_pubsub_forget(struct dbr_pubsub *pubsub, debros_bytes ns);
/* Sets the number of other hubs that this node expects streams with. */
void dbr_pubsub_expect(struct dbr_pubsub *pubsub, size_t members, dbr_time now);
bool dbr_pubsub_has(const struct dbr_pubsub *pubsub, const struct dbr_peer_id *peer);
bool dbr_pubsub_has_server(const struct dbr_pubsub *pubsub);
/* For a node that stops. True: its peers have received the messages that it has accepted.
 * Otherwise ask again after the next events. */
bool dbr_pubsub_flush(struct dbr_pubsub *pubsub, dbr_time now);
/* For a client: whether it publishes or subscribes, so that it needs a server. */
bool dbr_pubsub_is_used(const struct dbr_pubsub *pubsub);

/* ---- The application --------------------------------------------------------------- */

/* The options of a subscription. */
struct dbr_pubsub_wish {
    uint32_t last;     /* so many recent messages at most, */
    uint32_t since_ms; /* or those of the last so many ms; both 0: none */
    /* The number and total size of events that the application may have received and not
     * yet handled. At that limit, everybody who publishes on this node waits. 0: nobody
     * waits. See dbr_pubsub_drained(). */
    size_t block_events;
    size_t block_size;
    const char *group;  /* queue group; NULL: none */
    bool presence;      /* report who else subscribes */
    const char *member; /* this subscriber's name; NULL: it does not announce itself */
    debros_bytes meta;
    struct dbr_peer_id key; /* for which a member subscribes; none: for itself */
    bool takes_series;      /* an event may stand for several messages: base/series.h */
    bool is_inbox; /* the machine's own subscription for replies */
};

/* Each function returns 0, and DONE follows with `token`; or it returns an error, and
 * `why` explains it. `posts` are borrowed until DONE. A member can publish for another
 * `key`, whose rights the caller has checked; NULL or none: for itself. */
int dbr_pubsub_subscribe(struct dbr_pubsub *pubsub, uint64_t token, debros_feed feed,
                         const char *ns, const char *pattern,
                         const struct dbr_pubsub_wish *wish, const char **why,
                         dbr_time now);
int dbr_pubsub_publish(struct dbr_pubsub *pubsub, uint64_t token,
                       const struct dbr_peer_id *key, const char *ns,
                       const debros_post *posts, size_t n_posts, const char **why,
                       dbr_time now);
int dbr_pubsub_topics(struct dbr_pubsub *pubsub, uint64_t token, const char *ns,
                      const char **why, dbr_time now);
/* Sends a request. DONE brings the first reply as `event`. ENOTFOUND: nobody subscribes
 * to the topic. */
int dbr_pubsub_ask(struct dbr_pubsub *pubsub, uint64_t token,
                   const struct dbr_peer_id *key, const char *ns, const debros_post *post,
                   const char **why, dbr_time now);
/* On a member: publishes at once, without DONE. It does not wait for a full subscription.
 * Returns the errors of dbr_pubsub_publish(). */
int dbr_pubsub_inject(struct dbr_pubsub *pubsub, const char *ns, const debros_post *post,
                      dbr_time now);
/* Nobody waits for DONE any more. A subscription ends, and a client stops sending the
 * messages that no member has accepted yet. */
void dbr_pubsub_cancel(struct dbr_pubsub *pubsub, uint64_t token, dbr_time now);
/* Ends a subscription; does nothing when there is none. */
void dbr_pubsub_unsubscribe(struct dbr_pubsub *pubsub, debros_feed feed, dbr_time now);
/* The application has handled or dropped so many events of a subscription with a
 * limit. */
void dbr_pubsub_drained(struct dbr_pubsub *pubsub, debros_feed feed, size_t events,
                        size_t size, dbr_time now);
/* The requests of this node fail, and its feeds `below` this number are closed. */
void dbr_pubsub_end_local(struct dbr_pubsub *pubsub, debros_feed below, int status,
                          const char *why, dbr_time now);
/* No member serves pub/sub: all feeds are closed, all requests fail, and all streams
 * end. */
void dbr_pubsub_give_up(struct dbr_pubsub *pubsub, int status, const char *why,
                        dbr_time now);
/* Asks `check` whether `key` may have this subscription. */
int dbr_pubsub_check_interest(const struct dbr_pubsub *pubsub,
                              const struct dbr_peer_id *key,
                              const struct dbr_interest *interest, debros_detail *why);
/* Ends what the application does for keys that have lost the right to it. */
void dbr_pubsub_access_changed(struct dbr_pubsub *pubsub, const struct dbr_access *before,
                               dbr_time now);
/* Whether the application may have one more subscription for `key`. */
bool dbr_pubsub_key_has_share(const struct dbr_pubsub *pubsub,
                              const struct dbr_peer_id *key);
/* Sets the Unix time for published messages. */
void dbr_pubsub_wall(struct dbr_pubsub *pubsub, int64_t wall_ms);

/* ---- Out --------------------------------------------------------------------------- */

enum dbr_pubsub_event_type {
    DBR_PUBSUB_DONE, /* the request with `token` is complete */
    DBR_PUBSUB_EVENT /* `event` is for its feed; the caller owns it now */
};

struct dbr_pubsub_event {
    enum dbr_pubsub_event_type type;
    uint64_t token;
    int status;
    const char *detail; /* a static string, `refusal`, or NULL */
    char *refusal;      /* the member's text for EACCES, or NULL; the caller owns it */
    uint32_t subscribers;
    uint32_t peers;
    struct dbr_topic_count *topics; /* one block that the caller owns now: dbr_free() */
    size_t n_topics;
    struct dbr_event *event; /* DONE: the reply to a request, or NULL; the caller owns
                                it */
};

bool dbr_pubsub_poll(struct dbr_pubsub *pubsub, struct dbr_pubsub_event *event);

dbr_time dbr_pubsub_deadline(const struct dbr_pubsub *pubsub);
void dbr_pubsub_expire(struct dbr_pubsub *pubsub, dbr_time now);

/* Whether `ns` may have one more pattern on this node. */
bool dbr_pubsub_has_share(const struct dbr_pubsub *pubsub, const char *ns);
/* Fills the views of the patterns and of presence. */
void dbr_pubsub_view_pools(struct dbr_pool_view out[DBR_POOLS],
                           const struct dbr_pubsub *pubsub);

#endif
