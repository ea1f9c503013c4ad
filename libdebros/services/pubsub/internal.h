/* What the files of this machine share. A file never calls one that stands above it in
 * this list. Files that are not listed have a header.
 *   pubsub.c         life cycle, time, events
 *   input.c          what the swarm reports about a stream
 *   held.c           frames of clients that wait for the newest rights
 *   frames.c         passes a frame to the file that handles it
 *   topics.c         the list of all subscriptions in the cluster
 *   refusals.c       subscriptions that the member of this client has refused
 *   request_reply.c  requests of this node's application
 *   subscriptions.c  subscriptions of this node's application
 *   publish.c        messages of this node's application
 *   interest.c       what this node and its clients subscribe to, and who is told
 *   progress.c       the next step of the requests that wait
 *   replay.c         collects recent messages from this node and from others
 *   catch_up.c       when a client or leaf gets what it has missed
 *   posts.c          checks and numbers own messages
 *   relay.c          a message on its way: duplicates, gaps, subscriptions, peers
 *   replay/buffer.c  the messages that a replay has collected
 *   groups.c         queue groups
 *   presence.c       subscribers that announce themselves
 *   pump.c           sends the messages of the ring to the streams
 *   tail.c           tail announcements: the last sequence number of an author
 *   incarnations.c   members that are gone, and what others have received from them
 *   missing.c        a member that may lack messages of others tells its clients
 *   pending.c        the list of requests that wait for an answer
 *   flush.c          what a node that stops must still send
 *   events.c         events for the subscriptions of the application
 *   streams.c        streams with peers, and replies that wait for room */
#ifndef DBR_PUBSUB_INTERNAL_H
#define DBR_PUBSUB_INTERNAL_H

#include "base/hash.h"
#include "base/ring.h"
#include "base/series.h"
#include "pubsub/need.h"
#include "pubsub/patterns.h"
#include "pubsub/pubsub.h"
#include "pubsub/recent.h"
#include "pubsub/sequences.h"
#include "pubsub/stats.h"
#include "pubsub/wire/batch.h"

#define DBR_PUBSUB_PAST_MAX 64u        /* streams that have ended and are remembered */
#define DBR_PUBSUB_NO_SHARE                                                              \
    "the namespace has its whole share of the different patterns of this member, or "    \
    "its max_patterns: end some subscriptions"
#define DBR_REPLAY_SIZE     (8u << 20) /* bytes of one subscription's recent messages */
/* Sessions whose new messages must not be mixed with recent ones. */
#define DBR_REPLAY_SESSIONS 1024u
/* The longest time in which a member may lack messages of another member without knowing
 * it: the swarm closes a connection that was silent for 15 seconds and does not answer a
 * ping within 6 more. */
#define DBR_PUBSUB_UNDER_WAY_MS 30000u
/* Frames carry ages, not times. So for the receiver, a subscription begins later by the
 * time that the frames were on the way. This margin makes up for it. */
#define DBR_PUBSUB_MARGIN_MS 3000u
/* The bytes of replies that may wait for one peer. */
#define DBR_PUBSUB_REPLIES_MAX (64u << 20)
/* Answers stop here, so that many of them do not end the stream. One replay and the
 * announcements of a full `seen` fit into this. */
#define DBR_PUBSUB_ANSWERS_MAX (DBR_PUBSUB_REPLIES_MAX / 4 * 3)
/* The bytes by which own messages can exceed a queue that makes publishers wait. It is
 * what can be on its way: without an ACK, and in the ring of the server. */
#define DBR_PUBSUB_GRANTED_SIZE (96u << 20)
/* The bytes of messages for queue groups that wait for one peer. From these limits on,
 * other receivers come first, publishers get EBUSY, and messages are lost. */
#define DBR_GROUP_BEHIND_SIZE  (32u << 20)
#define DBR_GROUP_BUSY_SIZE    (64u << 20)
#define DBR_GROUP_FULL_SIZE    (96u << 20)
#define DBR_PUBSUB_INVITATION  UINT64_MAX /* see `partial` in PubsubReplayed */
#define DBR_CATCH_UP_OPEN_MS   600000u    /* the longest wait for an absent member */
/* Before this revision, announcements take the places of messages in a replay. In a
 * catch-up, they would even be passed on as messages. */
#define DBR_TAILS_REVISION 4u
#define DBR_AGES_REVISION  5u

struct dbr_pubsub_stream {
    UT_hash_handle hh; /* by stream */
    uint64_t stream;
    struct dbr_peer_id peer;
    enum dbr_pubsub_peer kind; /* never LEAF: a leaf is a CLIENT with `is_leaf` */
    bool is_leaf;
    bool takes_posts;   /* SERVER: messages can be published on it */
    uint32_t revision;  /* from its HELLO */
    uint8_t beats_left; /* until the stream counts as idle */
    uint8_t beats_unanswered;
    bool is_dead;     /* it was reset and will be closed */
    bool is_blocked;  /* the stream is full */
    bool has_greeted; /* all its subscriptions are known */
    bool is_awaited;  /* they are not known yet, but will be soon */
    bool is_catching_up; /* a client that comes from another member: it first receives
                            what it missed */
    uint32_t n_told;    /* number of patterns announced in its HELLO */
    struct dbr_patterns wants;
    struct dbr_list replies; /* messages that wait for room; they are sent before new
                                topic messages */
    size_t replies_size;
    size_t given_size;   /* of those for queue groups, which count only here */
    struct dbr_buf held; /* frames of a client that wait for the newest rights */
    size_t held_before;  /* so many of these bytes came before the refresh began */
    uint64_t
        position;    /* up to here, all own messages were sent, or do not match its
                        subscriptions */
    uint64_t synced; /* the peer knows our subscriptions up to this id */
    uint64_t lost_from; /* the first message that was removed before it could be sent; 0:
                           none */
    uint64_t told_from; /* the same for those that were announced lately, */
    dbr_time told_at;   /* and when that was done last */
    uint64_t announced; /* the last position that has had a tail announcement before it */
    bool is_new;        /* the peer has had no stream with this incarnation before */
    bool takes_tails;
    bool is_met;       /* its HELLO has arrived; before that, the next fields have the
                          values of the last stream */
    uint64_t boot;     /* its incarnation */
    uint64_t had;      /* position up to which we have received its messages */
    dbr_time greet_by; /* until then the node waits for its subscriptions */
    dbr_time heard_at;
    dbr_time posted_at; /* when it was last sent a topic message; 0: never */
    dbr_time missing_since; /* it has received all earlier messages */
    dbr_time opened_at;
    dbr_time asked_since; /* client: messages since then were requested again from the
                             member; 0: none */
    dbr_time late_since;  /* client: the member may lack messages since then; 0: none */
    uint64_t answered;    /* for a client: the id of the last SYNCED */
    bool is_owed;         /* its catch-up is open */
    bool lacks_answer;    /* it has got a partial one */
    bool is_behind;       /* a slow client that has been told so */
    uint32_t n_catch_ups;
    uint64_t wants_from;  /* the next position when its last interest came */
    dbr_time full_since;  /* messages of the ring wait since then; 0: none */
    dbr_time served_at;   /* with a catch-up */
    dbr_time tails_since; /* announcements since then wait for the ring; 0: none */
};

/* What is remembered of a stream, for the next one with the same peer. */
struct dbr_pubsub_past {
    struct dbr_peer_id peer;
    uint64_t boot;
    uint64_t had;
    dbr_time whole_until; /* we have received all messages up to this time */
    uint64_t lost_from;   /* it may lack the announcements from here on; 0: none */
    dbr_time missing_since; /* as in the stream */
};

/* An incarnation of a member with which this node has no stream any more. */
struct dbr_incarnation {
    struct dbr_list node;
    struct dbr_peer_id peer;
    uint64_t boot;
    uint64_t had;         /* we have received all matching messages up to this position */
    dbr_time ask_at;      /* when to ask the others which later messages they have
                             received; NEVER: they have answered */
    uint32_t patience_ms; /* time between two such requests */
};

/* A message that a replay has collected. */
struct dbr_replayed {
    uint64_t time_ms;
    uint64_t session;
    uint64_t number;
    size_t len;
    uint8_t frame[];
};

/* Recent messages that are being collected: for one subscription of this node or of a
 * client, or from a member that is gone. */
struct dbr_replay {
    struct dbr_list node;
    uint64_t id;
    struct dbr_subscription *subscription; /* for a subscription of this node; or */
    uint64_t stream;                       /* for a client with this stream, */
    uint64_t client_id;                    /* which uses this id */
    char *ns, *pattern;                    /* and these texts; */
    uint64_t boot;                         /* or the messages of this incarnation of a
                                              member */
    bool is_alive;                         /* another member still has a stream with that
                                              incarnation */
    bool has_asked;                        /* at least one peer was asked */
    uint32_t last;
    size_t n_pending; /* peers that have not sent everything yet */
    dbr_time until;   /* the longest wait for peers */
    struct dbr_replayed **items;
    size_t n_items;
    size_t cap_items;
    size_t size;
    struct dbr_replayed *floor; /* the newest message that did not fit; NULL: none */
    struct dbr_list live; /* events that arrived meanwhile */
    size_t live_size;
    struct dbr_sequences firsts; /* the first number of each session among these */
    struct dbr_sequences tails;  /* announcements that follow the messages */
};

struct dbr_present_key {
    uint64_t boot; /* incarnation of the node or client, */
    uint64_t id;   /* and id of its subscription */
};

/* A subscriber that announces itself. */
struct dbr_present {
    UT_hash_handle hh;
    struct dbr_present_key key;
    uint64_t stream;  /* the stream that reported it; 0: a subscription of this node */
    bool is_ours;     /* of this node or one of its clients, so this node reports it to
                         the members */
    bool is_older;    /* that stream's peer does not answer for its subscribers */
    dbr_time gone_at; /* its stream has ended; it is removed at this time unless it
                         returns before */
    dbr_time disown_at; /* it was ours: when this node takes its report back */
    uint64_t rival;     /* another member's stream that has reported it too; 0: none */
    struct dbr_pool_holder *slot;
    struct dbr_peer_id peer;
    debros_bytes ns; /* these four point into `data` */
    debros_bytes topic;
    debros_bytes member;
    debros_bytes meta;
    uint8_t data[];
};

struct dbr_subscription {
    UT_hash_handle hh; /* by id of the feed */
    debros_feed feed;
    struct dbr_pattern *pattern;
    struct dbr_list node; /* of the pattern's users */
    uint64_t since;       /* the turn in which the subscription began */
    dbr_time began_at;
    uint64_t dropped;     /* events that were dropped because memory was short, and not
                             reported yet */
    struct dbr_pubsub_wish wish;
    struct dbr_replay *replay; /* new events wait there until it has finished */
    size_t n_out;              /* events that the application has not handled; counted
                                  only with a limit */
    size_t size_out;
    uint64_t check; /* the publish of this check brings so many events and bytes */
    size_t n_in;
    size_t size_in;
    bool is_awaited; /* its feed knows that a publisher waits for its next report */
};

/* False: it makes publishers wait, and `n` messages of `size` bytes do not fit. */
static inline bool dbr_subscription_has_room(const struct dbr_subscription *subscription,
                                             size_t n, size_t size)
{
    const struct dbr_pubsub_wish *wish = &subscription->wish;
    return wish->block_events == 0 || subscription->n_out == 0 ||
           (subscription->n_out + n <= wish->block_events &&
            subscription->size_out + size <= wish->block_size);
}

enum dbr_pubsub_pending_kind {
    DBR_PUBSUB_SUBSCRIBED, /* the application subscribes */
    DBR_PUBSUB_PUBLISHED,
    DBR_PUBSUB_REQUESTING, /* a request: peers must know our reply topic before it is
                              sent */
    DBR_PUBSUB_REQUESTED,  /* the request was sent */
    DBR_PUBSUB_OVER,       /* complete; freed when no loop runs over the list */
    DBR_PUBSUB_PARKED,     /* a subscription on this node is full, so the message is not
                              published yet */
    DBR_PUBSUB_LISTED,     /* the server was asked for the list of topics */
    DBR_PUBSUB_CLIENT_SYNCED,
    DBR_PUBSUB_CLIENT_ACKED
};

/* A request that waits for its result. */
struct dbr_pubsub_pending {
    struct dbr_list node;
    enum dbr_pubsub_pending_kind kind;
    uint64_t token;  /* for a request of the application; or */
    uint64_t stream; /* for a request on a client's stream, */
    uint64_t id;     /* with this id */
    uint64_t list_id;        /* LISTED: the id of our LIST */
    struct dbr_list unacked; /* its messages that the server has not accepted yet */
    char *refusal;           /* on the heap; NULL: it was not refused */
    debros_feed feed;
    bool is_syncing; /* the next two fields are used */
    uint64_t sync;   /* peers must know our subscriptions up to this id, */
    dbr_time until;  /* but nobody waits longer than this time */
    uint64_t first;  /* positions of the messages */
    uint64_t last;
    uint32_t subscribers;
    uint32_t peers;
    char ns[DBR_NAMESPACE_MAX + 1]; /* LISTED, PARKED */
    struct dbr_peer_id key;         /* the author of `posts`; none: this node */
    bool is_ask;                    /* REQUESTING, PUBLISHED, REQUESTED */
    const debros_post *posts;       /* REQUESTING, PARKED; borrowed */
    size_t n_posts;
};

struct dbr_pubsub {
    struct dbr_pubsub_config config;
    struct dbr_rng *rng;
    dbr_time born; /* or when it became a hub */
    int64_t wall_ms;
    uint64_t boot;
    bool is_leaf;
    dbr_time
        whole_until; /* all earlier messages had arrived when it became hub or leaf */
    uint64_t sent_as_leaf; /* the hubs have all own messages up to this position */
    dbr_time beat_at;
    bool is_refreshing; /* the rights */
    size_t expected; /* number of other hubs */
    bool is_young;   /* the node has just started, and other members may still connect */
    struct dbr_pubsub_stream *links;
    size_t n_members;
    size_t n_awaited;
    uint64_t turn; /* counts messages and subscriptions, to know which came first */
    uint64_t subscribed; /* the turn after the last subscription, also of a client */
    uint64_t disturbed;  /* subscriptions before this turn have seen a failure */
    dbr_time failed_at;  /* when this node has last learned of a new one */
    struct dbr_pubsub_past past[DBR_PUBSUB_PAST_MAX];
    size_t n_past;
    struct dbr_patterns interest; /* the subscriptions of this node and its clients */
    struct dbr_pool patterns;     /* of `interest` */
    uint64_t sync;                /* rises with each change of them */
    struct dbr_subscription *subscriptions;
    struct dbr_sequences seen; /* of messages that were received or forwarded */
    struct dbr_recent recent;
    uint64_t pumped; /* the offset of the ring when the streams were served last */
    /* The last batch, because several streams usually send the same one. */
    struct dbr_buf batch;
    uint64_t batch_from;
    uint32_t batch_count;
    /* For messages that this node publishes. */
    uint64_t session;
    uint64_t number;
    uint64_t last_ms; /* time of the last one; it never decreases */
    struct dbr_sequences own;
    /* Of the other keys that it publishes for: `turn` is the session, and `place` the
     * last number. */
    struct dbr_sequences authors;
    struct dbr_list unsent; /* messages that were not sent to the server yet, */
    struct dbr_list sent;   /* and those that were sent on the present stream and have no
                               ACK */
    size_t unanswered_size;
    struct dbr_list acked; /* the last ones that the server has accepted */
    size_t acked_size;
    uint64_t server_boot; /* the incarnation of that server */
    struct dbr_list waiters;
    size_t n_parked;
    uint64_t check; /* counts the checks whether a publish must wait */
    struct dbr_list replays;
    struct dbr_list catch_ups;
    struct dbr_round *round;      /* of catch-ups; NULL: none */
    dbr_time catch_up_at;         /* when they go on */
    uint32_t doublings;           /* of the patience of a round */
    uint64_t news;                /* counts the reasons to repeat a partial round */
    struct dbr_list incarnations; /* the one that ended first comes first */
    size_t n_incarnations;
    dbr_time late_since; /* messages of other members may be missing since then; 0: none
                            are */
    dbr_time late_until; /* when that is checked again */
    dbr_time tail_at;    /* client: when to send tail announcements, because the new
                            member may lack its last messages */
    uint64_t last_replay;
    uint64_t last_list;
    uint64_t n_inboxes;
    size_t n_syncing; /* number of requests that wait for peers to know a subscription */
    size_t n_over;    /* number of requests in state OVER */
    struct dbr_present *present;
    struct dbr_pool presence;
    struct dbr_ring events;
    struct dbr_pubsub_stats stats;
    char author[DBR_PEER_ID_TEXT_SIZE]; /* the peer id below as text */
    struct dbr_peer_id author_id;       /* the last author that was converted */
};

static inline bool dbr_pubsub_needs_server(const struct dbr_pubsub *pubsub)
{
    return pubsub->config.is_client || pubsub->is_leaf;
}

/* Whether the peer speaks only for itself. A leaf also speaks for its clients. */
static inline bool dbr_pubsub_is_client(const struct dbr_pubsub_stream *link)
{
    return link->kind == DBR_PUBSUB_CLIENT && !link->is_leaf;
}

/* The first removed message whose announcement may not have arrived; 0: none. */
static inline uint64_t dbr_pubsub_stream_owes(const struct dbr_pubsub_stream *link)
{
    bool is_under_way = link->told_from != 0 &&
                        link->heard_at < link->told_at + DBR_PUBSUB_UNDER_WAY_MS;
    return is_under_way ? link->told_from : link->lost_from;
}

/* Whether the ring sends `post` on this stream. A hub itself sends its messages to all
 * other hubs. A leaf has its own messages. */
static inline bool dbr_pubsub_stream_wants(const struct dbr_pubsub_stream *link,
                                           const struct dbr_recent_message *post)
{
    return (post->is_ours || link->kind != DBR_PUBSUB_MEMBER) &&
           post->leaf != link->stream &&
           dbr_patterns_want(&link->wants, post->ns, post->topic, post->first_at);
}

/* frames.c. Handles a frame, if the peer has the right. Returns 0 or EPROTO. */
int dbr_pubsub_stream_take(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                           struct dbr_pubsub_frame *frame, dbr_time now);

/* held.c. True: the frame waits, because it would be refused or an earlier one waits. */
bool dbr_held_add(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                  const struct dbr_pubsub_frame *frame, debros_bytes bytes, dbr_time now);

/* refusals.c. of_interests: the subscriptions in an INTEREST end with EACCES. of_sync:
 * the member has no room for the subscription with this id. */
void dbr_refusal_of_interests(struct dbr_pubsub *pubsub,
                              const struct dbr_pubsub_frame *frame, dbr_time now);
void dbr_refusal_of_subscription(struct dbr_pubsub *pubsub,
                                 const struct dbr_subscription *subscription,
                                 const debros_detail *why, dbr_time now);
void dbr_refusal_of_sync(struct dbr_pubsub *pubsub, uint64_t sync, int status,
                         dbr_time now);

/* streams.c */
void dbr_pubsub_stream_end(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                           dbr_time now);
void dbr_pubsub_streams_end(struct dbr_pubsub *pubsub, dbr_time now);
void dbr_pubsub_stream_destroy(struct dbr_pubsub_stream *link);
struct dbr_pubsub_stream *dbr_pubsub_stream_find(const struct dbr_pubsub *pubsub,
                                                 uint64_t stream);
/* The stream of a client or leaf to its server; NULL: none. */
struct dbr_pubsub_stream *dbr_pubsub_stream_of_server(const struct dbr_pubsub *pubsub);
/* Sends the message when there is room: before new topic messages, after earlier
 * replies. */
void dbr_pubsub_stream_reply(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                             const struct dbr_pubsub_frame *frame, dbr_time now);
/* The same for a message that is already encoded. */
void dbr_pubsub_stream_reply_bytes(struct dbr_pubsub *pubsub,
                                   struct dbr_pubsub_stream *link, debros_bytes frame,
                                   dbr_time now);
/* The same for a message to a queue group. The caller limits `given_size`. */
void dbr_pubsub_stream_give(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                            const struct dbr_pubsub_frame *frame, dbr_time now);
/* Sends the replies that wait, as far as there is room. */
void dbr_pubsub_stream_send_replies(struct dbr_pubsub *pubsub,
                                    struct dbr_pubsub_stream *link, dbr_time now);

/* pump.c. Sends new matching messages, as far as there is room: on one stream, or all. */
void dbr_pubsub_stream_pump(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                            dbr_time now);
void dbr_pubsub_streams_pump(struct dbr_pubsub *pubsub, dbr_time now);
/* Whether all subscribed peers are so far behind that another message would be lost. */
bool dbr_pubsub_streams_are_flooded(const struct dbr_pubsub *pubsub);

/* interest.c */
/* Adds one subscriber of the pattern, since `since`: a client or a leaf, or with a `from`
 * of NULL this node. Returns 0, ELIMIT or ENOMEM. */
int dbr_interest_add(struct dbr_pubsub *pubsub, struct dbr_pattern **out,
                     const struct dbr_pubsub_stream *from, debros_bytes ns,
                     debros_bytes pattern, debros_bytes group, dbr_time since,
                     dbr_time now);
/* The most patterns that the peer may have. */
size_t dbr_interest_limit(const struct dbr_pubsub *pubsub,
                          const struct dbr_pubsub_stream *link);
/* Removes one subscriber. */
void dbr_interest_drop(struct dbr_pubsub *pubsub, struct dbr_pattern *pattern,
                       dbr_time now);
/* A stream has ended, and its last frame came at `heard_at`. The first messages of
 * subscriptions that were new then may be missing, so their ages get the margin. */
void dbr_interest_cut(struct dbr_pubsub *pubsub, dbr_time heard_at);
/* The age of a subscription for the greeting on a new stream. */
uint64_t dbr_interest_age_ms(const struct dbr_pattern *pattern, dbr_time now);
/* Sends HELLO and all subscriptions. */
void dbr_interest_tell_all(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                           dbr_time now);
/* Handles the subscriptions of a peer. EPROTO: there are more than allowed. */
int dbr_interest_recv(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      const struct dbr_pubsub_frame *frame, dbr_time now);

/* replay/buffer.c */
static inline uint32_t dbr_replay_limit(const struct dbr_pubsub *pubsub, uint32_t last)
{
    uint32_t max = pubsub->config.limits.replayed;
    return last != 0 && last < max ? last : max;
}
static inline bool dbr_replay_is_asked(const struct dbr_pubsub_stream *link)
{
    return link->kind != DBR_PUBSUB_CLIENT && link->has_greeted && !link->is_dead;
}
/* Sends a question to the other hubs or to the server. Returns how many they are. */
size_t dbr_replay_ask(struct dbr_pubsub *pubsub, const struct dbr_pubsub_frame *question,
                      dbr_time now);
/* The longest wait for the next frame of an answer. */
uint32_t dbr_replay_patience_ms(const struct dbr_pubsub *pubsub);
/* Adds a replay of the `last` messages; 0: as many as allowed. NULL: out of memory. */
struct dbr_replay *dbr_replay_add(struct dbr_pubsub *pubsub, uint32_t last);
/* The same for a subscription, if it wants recent messages. */
void dbr_replay_create(struct dbr_pubsub *pubsub, struct dbr_subscription *subscription);
void dbr_replay_destroy(struct dbr_replay *replay);
void dbr_replays_client_left(struct dbr_pubsub *pubsub, uint64_t stream);
/* Keeps a copy of a recent message, if there is memory. The oldest ones make room. */
void dbr_replay_keep(struct dbr_replay *replay, const struct dbr_replayed *key,
                     debros_bytes frame);
/* `firsts` has the first number of each session that the subscriber gets as a new
 * message. note: adds it, unless the session has one. is_live: the number is not below
 * it, so a replay must leave it out. */
void dbr_replay_note_live(struct dbr_sequences *firsts, uint64_t session,
                          uint64_t number);
bool dbr_replay_is_live(const struct dbr_sequences *firsts, uint64_t session,
                        uint64_t number);
/* Sorts the messages, and gives duplicates the length 0. Returns where the last ones
 * begin. */
size_t dbr_replay_sift(struct dbr_replay *replay);
/* Keeps a new message for a subscription that still waits for older ones. */
void dbr_replay_hold(struct dbr_pubsub *pubsub, struct dbr_replay *replay,
                     struct dbr_event *event);
/* Gives all messages to the subscription, and frees the replay. */
void dbr_replay_deliver(struct dbr_pubsub *pubsub, struct dbr_replay *replay);

/* replay.c. begin: peers know the subscription now. */
void dbr_replay_begin(struct dbr_pubsub *pubsub, debros_feed feed, dbr_time now);
int dbr_replay_recv(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                    const struct dbr_pubsub_frame *frame, dbr_time now);
dbr_time dbr_replays_deadline(const struct dbr_pubsub *pubsub);
void dbr_replays_expire(struct dbr_pubsub *pubsub, dbr_time now);
/* Asks the others about each member that is gone, when its time has come. */
void dbr_replay_incarnations(struct dbr_pubsub *pubsub, dbr_time now);

/* catch_up.c. `id` is that of the question of a leaf; 0: the peer itself catches up. */
void dbr_catch_up_add(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      uint64_t id, dbr_time since, bool is_urgent, dbr_time now);
/* Takes an answer for which no replay waits. Returns 0 or EPROTO. */
int dbr_catch_ups_recv(struct dbr_pubsub *pubsub, const struct dbr_pubsub_frame *frame,
                       dbr_time now);
void dbr_catch_ups_run(struct dbr_pubsub *pubsub, dbr_time now);
/* Drops those of a stream; NULL: all. */
void dbr_catch_ups_drop(struct dbr_pubsub *pubsub, const struct dbr_pubsub_stream *link);

/* incarnations.c. disconnected: a stream has ended. connected: a stream is open, and the
 * peer has sent its incarnation. replayed: the others have sent the messages that they
 * had, or the member is not gone. */
void dbr_incarnation_disconnected(struct dbr_pubsub *pubsub,
                                  const struct dbr_pubsub_stream *link, dbr_time now);
void dbr_incarnation_connected(struct dbr_pubsub *pubsub,
                               const struct dbr_pubsub_stream *link, dbr_time now);
void dbr_incarnation_replayed(struct dbr_pubsub *pubsub, uint64_t boot, bool is_gone,
                              dbr_time now);
/* is_connected: whether there is a stream with it. received: for an incarnation without a
 * stream, the position up to which all its messages were received. */
bool dbr_incarnation_is_connected(const struct dbr_pubsub *pubsub, uint64_t boot);
uint64_t dbr_incarnation_received(const struct dbr_pubsub *pubsub, uint64_t boot);
void dbr_incarnations_finish(struct dbr_pubsub *pubsub);
dbr_time dbr_incarnations_deadline(const struct dbr_pubsub *pubsub);

/* missing.c. begin: the stream with a member has ended. connected: there is a stream
 * again, and the missing messages follow. ms: for each SYNCED to a client. */
void dbr_missing_begin(struct dbr_pubsub *pubsub, dbr_time now);
void dbr_missing_since(struct dbr_pubsub *pubsub, dbr_time since, dbr_time now);
void dbr_missing_connected(struct dbr_pubsub *pubsub, dbr_time now);
uint64_t dbr_missing_ms(const struct dbr_pubsub *pubsub,
                        const struct dbr_pubsub_stream *link, dbr_time now);
/* tell: sends that to a client. invite: a peer with a partial answer may ask again. news:
 * a member may have more to say, so partial catch-ups are repeated. */
void dbr_missing_tell(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      dbr_time now);
void dbr_missing_invite(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                        dbr_time now);
void dbr_missing_news(struct dbr_pubsub *pubsub, dbr_time now);
dbr_time dbr_missing_deadline(const struct dbr_pubsub *pubsub);
/* `will_ask`: the node will still ask the others about a member that is gone. */
void dbr_missing_expire(struct dbr_pubsub *pubsub, bool will_ask, dbr_time now);

/* When the message of a tail announcement was published, and when the first one of its
 * author on its topic. 0: unknown. */
struct dbr_tail_times {
    dbr_time at;
    dbr_time first_at;
};

/* tail.c. of_ours: for messages that left our ring before the peer received them.
 * of_incarnation: for the messages of a member that is gone. */
void dbr_tail_of_ours(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      dbr_time now);
void dbr_tail_of_incarnation(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                             const struct dbr_pubsub_frame *question, dbr_time now);
struct dbr_pubsub_message dbr_tail_describe(const struct dbr_sequence *sequence);
/* age: a time as a frame has it. of: the times in a frame. for: those that a subscriber
 * may be told. */
uint64_t dbr_tail_age(dbr_time at, dbr_time now);
struct dbr_tail_times dbr_tail_times_of(const struct dbr_pubsub_frame *frame,
                                        dbr_time now);
struct dbr_tail_times dbr_tail_times_for(const struct dbr_pubsub_stream *link,
                                         debros_bytes ns, debros_bytes topic,
                                         struct dbr_tail_times times);
/* Keeps an announcement for the end of the replay, unless that has a later one. */
void dbr_tail_keep(struct dbr_replay *replay, const struct dbr_pubsub_message *message,
                   struct dbr_tail_times times);
/* Sends the announcements that have waited for the ring. */
void dbr_tail_release(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      dbr_time now);
/* `post` is sent next, and messages before it were removed. */
void dbr_tail_before(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                     const struct dbr_recent_message *post, dbr_time now);
/* A client has connected to another member. */
void dbr_tail_plan(struct dbr_pubsub *pubsub, dbr_time now);
void dbr_tail_expire(struct dbr_pubsub *pubsub, dbr_time now);
/* Pass on an announcement to the clients, or to the hubs, that subscribe to its topic. */
void dbr_tail_to_clients(struct dbr_pubsub *pubsub,
                         const struct dbr_pubsub_message *message,
                         struct dbr_tail_times times, dbr_time now);
void dbr_tail_to_members(struct dbr_pubsub *pubsub,
                         const struct dbr_pubsub_message *message, dbr_time now);

/* subscriptions.c */
void dbr_subscription_end(struct dbr_pubsub *pubsub, debros_feed feed, dbr_time now);

int dbr_subscription_add(struct dbr_pubsub *pubsub, debros_feed feed, debros_bytes ns,
                         debros_bytes pattern, const struct dbr_pubsub_wish *wish,
                         dbr_time now);

/* groups.c. spread: sends an own message to one subscriber of each group. */
const char *dbr_group_check(debros_bytes group);
void dbr_groups_spread(struct dbr_pubsub *pubsub,
                       const struct dbr_pubsub_message *message,
                       struct dbr_recent_message *post, dbr_time now);
/* Whether the posts have receivers, and all of them are workers that are far behind. */
bool dbr_groups_are_flooded(const struct dbr_pubsub *pubsub, debros_bytes ns,
                            const debros_post *posts, size_t n);
int dbr_groups_recv(struct dbr_pubsub *pubsub, const struct dbr_pubsub_stream *link,
                    const struct dbr_pubsub_frame *frame, dbr_time now);

/* presence.c. tell: reports all subscribers that concern the peer, or those of one
 * pattern. cut: the stream has ended. forget: the server no longer reports a pattern. */
const char *dbr_presence_check(const struct dbr_pubsub_wish *wish);
void dbr_presence_begin(struct dbr_pubsub *pubsub, struct dbr_subscription *subscription,
                        dbr_time now);
void dbr_presence_end(struct dbr_pubsub *pubsub, debros_feed feed, dbr_time now);
void dbr_presence_tell(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                       const struct dbr_pattern *pattern, bool is_over, dbr_time now);
int dbr_presence_recv(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      struct dbr_pubsub_frame *frame, dbr_time now);
void dbr_presence_cut(struct dbr_pubsub *pubsub, uint64_t stream, dbr_time now);
void dbr_presence_forget(struct dbr_pubsub *pubsub, const struct dbr_pattern *pattern,
                         dbr_time now);
void dbr_presence_finish(struct dbr_pubsub *pubsub);
dbr_time dbr_presence_deadline(const struct dbr_pubsub *pubsub);
void dbr_presence_expire(struct dbr_pubsub *pubsub, dbr_time now);

/* events.c */
struct dbr_subscription *dbr_subscription_find(const struct dbr_pubsub *pubsub,
                                               debros_feed feed);
/* Copies the text and adds a NUL; `to` moves behind it. */
char *dbr_pubsub_copy_text(uint8_t **to, debros_bytes text);
/* The same on the heap. NULL: out of memory. */
char *dbr_pubsub_dup_text(debros_bytes text);
/* Passes an event to the application. */
void dbr_pubsub_event_push(struct dbr_pubsub *pubsub,
                           struct dbr_subscription *subscription,
                           struct dbr_event *event);
/* False: out of memory. */
bool dbr_pubsub_event_need(struct dbr_pubsub *pubsub, debros_feed feed,
                           const struct dbr_need *need);
/* The largest size that the event of this message can have. */
size_t dbr_pubsub_event_size(const struct dbr_pubsub_message *message);
/* NULL: out of memory. */
struct dbr_event *dbr_pubsub_event_make(struct dbr_pubsub *pubsub,
                                        enum debros_event_type type,
                                        const struct dbr_pubsub_message *message);
/* The same for `message` and those behind it. */
struct dbr_event *dbr_pubsub_series_make(struct dbr_pubsub *pubsub,
                                         const struct dbr_pubsub_message *message,
                                         const struct dbr_series *rest);

/* relay.c */
/* Makes an event for the subscription. `count` is that of a GAP. */
void dbr_relay_tell(struct dbr_pubsub *pubsub, struct dbr_subscription *subscription,
                    enum debros_event_type type, const struct dbr_pubsub_message *message,
                    uint64_t count);
/* Whether enough messages wait for the streams. None may leave a small ring unsent. */
static inline bool dbr_relay_has_batch(const struct dbr_pubsub *pubsub)
{
    uint64_t waiting = pubsub->recent.offset - pubsub->pumped;
    return waiting >= DBR_BATCH_SIZE || waiting >= pubsub->recent.max / 8;
}
/* Notes what a tail announcement needs if `post` leaves the ring too early. It is the
 * message after `last`; NULL: that is not in the ring. */
void dbr_relay_note_post(struct dbr_sequence *last, struct dbr_recent_message *post,
                         uint64_t place);
/* Takes an announcement, or a message of a catch-up. */
int dbr_relay_recv(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                   const struct dbr_pubsub_frame *frame, dbr_time now);
/* Handles the message in a tail announcement: subscribers that lack it are told. */
void dbr_relay_tail(struct dbr_pubsub *pubsub, const struct dbr_pubsub_message *message,
                    struct dbr_tail_times times, dbr_time now);
/* Relays a message of this node or of a client, or with `is_ours` false, a message that a
 * member has sent. Returns the entry in the ring; NULL: a duplicate, or out of memory. */
struct dbr_recent_message *dbr_relay(struct dbr_pubsub *pubsub,
                                     struct dbr_pubsub_message *message, bool is_ours,
                                     dbr_time now);

/* posts.c */
/* Returns what is wrong with the messages; EBUSY: a queue is full. */
int dbr_publish_check(const struct dbr_pubsub *pubsub, debros_bytes ns,
                      const debros_post *posts, size_t n, const char **why);
/* dbr_pubsub_event_size() for a post that was checked. */
size_t dbr_publish_size(debros_bytes ns, const debros_post *post);
/* Takes a numbered message of this node or from below. Returns 0, EBUSY or ENOMEM. */
int dbr_publish_accept(struct dbr_pubsub *pubsub, struct dbr_pubsub_message *message,
                       struct dbr_pubsub_pending *waiter, dbr_time now);
/* Publishes the messages of the waiter, with a header `reply-to` unless that is NULL. */
int dbr_publish_pending(struct dbr_pubsub *pubsub, struct dbr_pubsub_pending *waiter,
                        const char *reply_to, dbr_time now);

/* publish.c. Publishes messages that had to wait, as far as there is room. */
void dbr_publish_unpark(struct dbr_pubsub *pubsub, dbr_time now);

/* progress.c. look completes all requests that can be completed. */
dbr_time dbr_pubsub_pending_deadline(const struct dbr_pubsub *pubsub);
void dbr_pubsub_pending_look(struct dbr_pubsub *pubsub, dbr_time now);

/* pending.c. add returns NULL when memory is short. */
struct dbr_pubsub_pending *dbr_pubsub_pending_add(struct dbr_pubsub *pubsub,
                                                  enum dbr_pubsub_pending_kind kind);
/* await: the request waits until peers know our present subscriptions. synced: they know
 * them. */
void dbr_pubsub_pending_await(struct dbr_pubsub *pubsub,
                              struct dbr_pubsub_pending *waiter, dbr_time now);
void dbr_pubsub_pending_synced(struct dbr_pubsub *pubsub,
                               struct dbr_pubsub_pending *waiter);
void dbr_pubsub_pending_drop(struct dbr_pubsub *pubsub,
                             struct dbr_pubsub_pending *waiter);
/* Completes a request of the application and frees its waiter. */
void dbr_pubsub_pending_done(struct dbr_pubsub *pubsub, struct dbr_pubsub_pending *waiter,
                             int status, const char *why);
/* The same with EACCES and the text of the member. */
void dbr_pubsub_pending_deny(struct dbr_pubsub *pubsub, struct dbr_pubsub_pending *waiter,
                             debros_bytes refusal);
/* The receivers of its messages are counted. This completes a publish; a request that
 * somebody has received waits for the reply. */
void dbr_pubsub_pending_sent(struct dbr_pubsub *pubsub,
                             struct dbr_pubsub_pending *waiter);
/* Frees the requests that are complete. */
void dbr_pubsub_pending_sweep(struct dbr_pubsub *pubsub);
void dbr_pubsub_pending_client_left(struct dbr_pubsub *pubsub, uint64_t stream);

/* topics.c. resume: the server has changed, or this node needs none any more. */
void dbr_topics_resume(struct dbr_pubsub *pubsub, dbr_time now);
void dbr_topics_tell(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *client,
                     const struct dbr_pubsub_frame *frame, dbr_time now);
int dbr_topics_told(struct dbr_pubsub *pubsub, const struct dbr_pubsub_frame *frame,
                    dbr_time now);

#endif
