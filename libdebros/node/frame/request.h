/* A request of the public API inside the node. api/ owns it, and lends it to the core
 * with dbr_core_request(). The effect DBR_CORE_DONE returns it with its results, exactly
 * once. */
#ifndef DBR_FRAME_REQUEST_H
#define DBR_FRAME_REQUEST_H

#include "base/arena.h"
#include "base/clock.h"
#include "base/list.h"
#include "command/types.h"
#include "dht/name.h"
#include "pubsub/pubsub.h"

/* The numbers are on the wire, so add new kinds at the end. Each kind has a row in
 * request_kinds.c. */
enum dbr_request_type {
    DBR_REQUEST_EXEC,
    DBR_REQUEST_QUERY,
    DBR_REQUEST_STATUS,
    DBR_REQUEST_PEERS,
    DBR_REQUEST_CONNECT,
    DBR_REQUEST_PING,
    DBR_REQUEST_IDENTIFY,
    DBR_REQUEST_NS_CREATE,
    DBR_REQUEST_NS_LIST,
    DBR_REQUEST_INVITE,
    DBR_REQUEST_HEALTH,
    DBR_REQUEST_FIND_PEER,
    DBR_REQUEST_DISCONNECT,
    DBR_REQUEST_DHT_PUT,
    DBR_REQUEST_DHT_GET,
    DBR_REQUEST_DHT_REMOVE,
    DBR_REQUEST_DHT_PROVIDE,
    DBR_REQUEST_DHT_UNPROVIDE,
    DBR_REQUEST_DHT_PROVIDERS,
    DBR_REQUEST_DHT_TABLE,
    DBR_REQUEST_SUBSCRIBE,
    DBR_REQUEST_PUBLISH,
    DBR_REQUEST_TOPICS,
    DBR_REQUEST_MEMBERS,
    DBR_REQUEST_REMOVE,
    DBR_REQUEST_TRANSFER,
    DBR_REQUEST_ASK,
    DBR_REQUEST_WATCH,
    DBR_REQUEST_STREAM,
    DBR_REQUEST_NS_GRANT,
    DBR_REQUEST_NS_REVOKE,
    DBR_REQUEST_NS_CODE,
    DBR_REQUEST_NS_SHOW,
    DBR_REQUEST_NS_SET,
    DBR_REQUEST_NS_DROP,
    DBR_REQUEST_NS_UNDROP,
    DBR_REQUEST_WHOAMI,
    DBR_REQUEST_TX_BEGIN,
    DBR_REQUEST_TX_RUN,
    DBR_REQUEST_TX_COMMIT,
    DBR_REQUEST_TX_ROLLBACK,
    DBR_REQUEST_GOSSIP_PEERS,
    DBR_REQUEST_NS_GRANT_FOR, /* not NS_GRANT: an old member would ignore `ttl_s` */
    DBR_REQUEST_NS_GRANTS,
    DBR_REQUEST_NS_CODES,
    DBR_REQUEST_NS_LIST_DROPPED,
    DBR_REQUEST_INVITE_LIST,
    DBR_REQUEST_INVITE_CANCEL,
    DBR_REQUEST_METRICS,
    DBR_REQUEST_ACTIVITY_LIST,
    DBR_REQUEST_ACTIVITY_SLOW,
    DBR_REQUEST_ACTIVITY_CANCEL,
    DBR_REQUEST_NS_CREATE_IN, /* not NS_CREATE: an old member would ignore the group */
    DBR_REQUEST_GROUP_LIST,
    DBR_REQUEST_GROUP_MOVE,
    DBR_REQUEST_NS_MOVE,
    DBR_REQUEST_NS_MOVE_CANCEL,
    DBR_REQUEST_VERIFY,
    /* These three send `value`, and receive `envelope`. An accepted call is known by its
     * stream, in `index`, and by its `number`. */
    DBR_REQUEST_RPC_CALL,
    DBR_REQUEST_RPC_ACCEPT,
    DBR_REQUEST_RPC_REPLY,
    DBR_REQUEST_SURVEY,
    DBR_REQUEST_FORCE_REMOVE,
    DBR_REQUEST_CANCEL_REMOVE,
    DBR_REQUEST_CHECK_REMOVAL,
    DBR_REQUEST_CAN_STOP,
    DBR_REQUEST_GROUP_END, /* with `want`, it forgets names */
    DBR_REQUEST_STREAM_READ,
    DBR_REQUEST_STREAM_TAKE,
    DBR_REQUEST_KINDS      /* number of kinds */
};

enum dbr_drop {
    DBR_DROP_KEEP, /* it can come back */
    DBR_DROP_ERASE,
    DBR_DROP_ERASE_IF_DUE /* only a dropped namespace whose time is over */
};

/* Limits for the queue of a watch. When half of the queue is free, the feed reports this,
 * and the next changes are requested. One answer fits into the other half. */
#define DBR_WATCH_QUEUE_EVENTS 1024u
#define DBR_WATCH_QUEUE_SIZE   (8u << 20)

/* Limits for the queue of a result that is read in parts, and for the next part, which is
 * requested when the queue has room. */
#define DBR_STREAM_QUEUE_EVENTS 4u
#define DBR_STREAM_PART         (256u << 10)

#define DBR_NEEDS_PRIVATE_KEY                                                            \
    "this call needs the private key, and a member that acts for a key does not have "   \
    "it: use a client with this key"

struct dbr_request {
    struct dbr_list link; /* api/ uses it before and after, the core in between */
    enum dbr_request_type type;
    dbr_time deadline;
    uint64_t token; /* for the core */
    struct dbr_peer_id as; /* the key of its handle (core/handles.h); none: this node */
    /* In: borrowed from the request of the caller until DONE. */
    const char *ns; /* never NULL for EXEC, QUERY and pub/sub */
    const debros_statement *statements;
    size_t n_statements;
    const int32_t *expect; /* EXEC: expected numbers of rows, see dbr_sql_transaction;
                              NULL: any */
    enum debros_level level;
    uint32_t freshness_ms;
    uint64_t min_index; /* of reads: see debros_req */
    uint32_t min_log;   /* see dbr_sql_read */
    struct dbr_sql_seen seen; /* EXEC */
    const char *target;
    uint32_t ttl_s;
    const char *service; /* PEERS; NULL: all */
    const char *key;     /* DHT_*, except TABLE: never NULL */
    debros_bytes value;  /* DHT_PUT */
    uint64_t version;    /* DHT_PUT; 0: now */
    uint32_t want;       /* DHT_GET, DHT_PROVIDERS */
    debros_feed feed;    /* SUBSCRIBE; its pattern is `target` */
    struct dbr_pubsub_wish wish; /* SUBSCRIBE */
    const debros_watch *watch;   /* WATCH; its `statements` read the current state */
    const debros_streams *streams; /* STREAM_READ, STREAM_TAKE */
    uint32_t timeout_ms;         /* STREAM: of each part */
    const debros_post *posts;    /* PUBLISH */
    size_t n_posts;
    bool describes; /* QUERY, TX_RUN: its one statement is described, and does not run */
    bool reads_system; /* QUERY: see dbr_sql_query_system(). It is never on the wire */
    debros_tx tx;
    unsigned tx_flags;
    struct dbr_lease_scope scope; /* EXEC, TX_* */
    bool is_write;       /* TX_RUN: it is certain, so no reader is asked first */
                         /* NS_*: `target` is the namespace, and no text is NULL. */
    const char *subject; /* a peer id, a token or its id, or the name of a setting */
    const char *note;
    uint32_t rights;
    uint64_t number; /* SET: the value; CODE: its uses; DROP: enum dbr_drop;
                        CREATE_IN: the group */
    uint32_t partitions; /* CREATE_IN */
    /* For the core. */
    const char *full_key; /* in `arena`, or borrowed as `key` is */
    uint8_t multihash[DBR_DHT_MULTIHASH_SIZE]; /* of a provider key */
    debros_bytes envelope; /* in `arena`: the value of DHT_PUT, the result of DHT_GET, or
                              a newer value than that of DHT_PUT */
    uint64_t above;        /* DHT_PUT: an existing version; the new one must be higher */
    uint32_t raises;       /* how often the version was raised */
    const struct dbr_refusal **refusals; /* of its commands; in `arena` */
    struct dbr_peer_id peer;             /* FIND_PEER */
    uint32_t group;                      /* DROP: that has the tables */
    uint32_t step;           /* STREAM */
    struct dbr_survey *survey;          /* ACTIVITY_*; in `arena` */
    struct dbr_activity_call *activity; /* the same; it has their results too */
    struct dbr_verify_call *verify;     /* VERIFY: the same */
    struct dbr_roster *roster;          /* removals and CAN_STOP; in `arena` */
    /* Out. Everything is in `arena` or in `sql`. api/ frees both after the callback. */
    int status;
    int reason;                /* the reason of `status`: DEBROS_REASON_*, a code of
                                  SQLite, or 0 */
    const char *detail;        /* NULL: none */
    struct dbr_sql_reply *sql; /* EXEC, QUERY; NULL when there is none */
    bool has_more; /* a list or clear over several partitions is not complete */
    debros_status *node_status;
    debros_health *health;
    const struct dbr_metrics *metrics; /* requests/metrics/codec.h */
    debros_peer *peers;
    size_t n_peers;
    const char **names;
    size_t n_names;
    const char *text;
    uint32_t rtt_us;
    debros_member *members;
    size_t n_members;
    const debros_survey *census;
    debros_obstacle *obstacles;
    size_t n_obstacles;
    const debros_record *record;
    const debros_table *table;
    uint64_t index; /* STREAM */
    uint32_t stored;
    uint32_t subscribers; /* PUBLISH */
    uint32_t peers_reached;
    const debros_topic *topics;
    struct dbr_event *reply; /* ASK; api/ frees it too */
    size_t n_topics;
    const debros_gossip_peer *gossip_peers;
    size_t n_gossip_peers;
    struct dbr_arena arena;
};

#endif
