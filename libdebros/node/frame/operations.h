/* Operations: everything that waits for an answer, and where the answer goes. Each has a
 * token, which the swarm, sql and other machines return with their answers. */
#ifndef DBR_FRAME_OPERATIONS_H
#define DBR_FRAME_OPERATIONS_H

#include <stdint.h>

#include "access/roles.h"
#include "base/clock.h"
#include "base/hash.h"
#include "command/request_stats.h"
#include "multi/peer_id.h"
#include "frame/calls.h"

struct dbr_core;
struct dbr_commands;
struct dbr_dht_event;
struct dbr_refusal;
struct dbr_request;
struct dbr_request_kind;
struct dbr_sql_reply;

#define DBR_INTERNAL_TIMEOUT_MS 10000u /* for operations of the node itself */
#define DBR_OPERATION_NO_LISTENER UINT64_MAX /* as a stream: nobody gets the answer */
#define DBR_OPERATION_TOO_MANY  "too many requests are pending: try again later"

/* What an operation is for. */
enum dbr_operation_kind {
    DBR_OPERATION_REQUEST,    /* a request of the API, or of a peer (`stream` is set) */
    DBR_OPERATION_MEMBERS,    /* reads the table of members */
    DBR_OPERATION_ANNOUNCE,   /* announces the addresses of this node */
    DBR_OPERATION_JOIN,       /* a node joins with an invite */
    DBR_OPERATION_HELLO,      /* an unauthenticated peer has sent hello: it may be in
                                    entries that are not applied here yet */
    DBR_OPERATION_REACH,      /* the first dial of a member, by a client or joiner */
    DBR_OPERATION_DISCOVERY,  /* a dial of discovery.c */
    DBR_OPERATION_SEARCH,     /* a lookup of a lost peer in the DHT */
    DBR_OPERATION_BOOTSTRAP,  /* a dial of other_clusters.c */
    DBR_OPERATION_SERVICE,    /* registers a service in the DHT */
    DBR_OPERATION_RIGHTS,     /* asks how new the access table must be */
    DBR_OPERATION_END_GRANTS, /* deletes the grants that have expired */
    DBR_OPERATION_SURVEY,     /* a question of requests/survey.h to one member */
    DBR_OPERATION_DIRECTORY,  /* see directory/questions.h */
    DBR_OPERATION_PARTITION,  /* one of the requests of requests/partitions/fan_out.h */
    DBR_OPERATION_STREAM_STEP, /* see sessions/streams/steps.h */
    DBR_OPERATION_WATCH,      /* checks whether a key has changed */
    DBR_OPERATION_STREAM      /* reads or closes a part of a result */
};

enum dbr_operation_state {
    DBR_OPERATION_WAITING,      /* a client's request waits for a member */
    DBR_OPERATION_FORWARDED,    /* a member has the client's request */
    DBR_OPERATION_RUNNING,      /* the swarm runs it */
    DBR_OPERATION_IN_SQL,       /* sql runs it: it observes the deadline, and can
                                   cancel */
    DBR_OPERATION_TRANSFERRING, /* leadership is being transferred */
    DBR_OPERATION_PINGING,      /* health waits for the ping of a learner */
    DBR_OPERATION_MEASURING,    /* status or health waits for dbr_core_measured() */
    DBR_OPERATION_IDENTIFYING,  /* connected with `peer`, waits for identify */
    DBR_OPERATION_LOOKING,      /* the DHT runs it */
    DBR_OPERATION_TELLING,      /* pub/sub runs it */
    DBR_OPERATION_HELD          /* it waits for newer rights: see handles.h */
};

struct dbr_operation;

/* See directory/sync.h. */
struct dbr_sync {
    struct dbr_sql_reply *reply;
    void (*then)(struct dbr_core *core, struct dbr_operation *op,
                 struct dbr_sql_reply *reply, dbr_time now);
    dbr_time deadline; /* of the operation */
    struct dbr_sql_reply *groups; /* the rows of dbr_groups_concerned */
    size_t n_asked;
    uint32_t n_open;
    bool is_late;
    uint32_t late_group; /* 0: not known */
};

/* It takes the reply, which is NULL if there was no memory. */
typedef void (*dbr_operation_cb)(struct dbr_core *core, const struct dbr_operation *op,
                                 struct dbr_sql_reply *reply, dbr_time now);

typedef void (*dbr_lookup_cb)(struct dbr_core *core, struct dbr_operation *op,
                              const struct dbr_dht_event *event, dbr_time now);

struct dbr_operation {
    UT_hash_handle hh; /* by token */
    uint64_t token;
    enum dbr_operation_kind kind;
    enum dbr_operation_state state;
    dbr_time deadline;
    /* Called at the deadline; it ends the operation. NULL: a request fails, other
     * operations end. */
    void (*expire)(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
    /* The next step of a REQUEST, when sql has answered; the reply is in request->sql. */
    void (*then)(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
    dbr_operation_cb answered; /* DIRECTORY: the operation ends after it */
    dbr_lookup_cb found;       /* LOOKING */
    struct dbr_sync *sync;     /* on the heap, while it waits for groups; or NULL */
    /* What it keeps between its steps. `finish` frees it, and cancels what still runs. */
    void *work;
    void (*finish)(struct dbr_core *core, struct dbr_operation *op);
    struct dbr_request *request;
    const struct dbr_request_kind *row; /* REQUEST: the row of its kind */
    uint64_t stream; /* where the answer goes, for a request or join of a peer; 0:
                        local */
    uint64_t id;
    struct dbr_peer_id peer;
    struct dbr_caller caller;  /* REQUEST */
    enum dbr_stats_kind stats_kind; /* REQUEST; see stats.h */
    uint64_t began_us;
    uint8_t seed[32];          /* INVITE */
    uint64_t expires;          /* INVITE */
    bool asks_leader;          /* HELLO */
    uint64_t listed_at;        /* HELLO: the leader has the key at this entry; or 0 */
    size_t needs_grant;        /* JOIN: this statement fails if the pool has no room */
    struct dbr_call_share share; /* REQUEST of a tenant */
    struct dbr_list held;        /* HELD; or in a list of requests/rpc.c */
    uint32_t group;              /* that is asked; REQUEST: see directory/loads.h */
    uint32_t partitions;         /* REQUEST: see requests/partitions/partitions.h */
    uint32_t missing_partitions; /* the same */
    uint32_t reroutes;           /* the same */
    uint64_t seen;             /* for dbr_tenancy_need_seen() */
    bool caller_sends_again;   /* `seen` is that of the caller */
    bool has_committed;        /* its change, so no later step can refuse it */
    uint32_t sends;            /* how often a client has sent it */
    uint64_t leader_stream;    /* the stream to the leader, or to the member of a
                                  SURVEY, that will answer; 0: none */
    char *audit;               /* JOIN: its line for the log, on the heap; or NULL */
};

struct dbr_operations {
    struct dbr_operation *table;
    uint64_t last_token;
    dbr_time due_at; /* not after the deadline of any operation */
    struct dbr_calls calls;
    struct dbr_pool_log codes; /* what the leader has refused to this member */
    struct dbr_pool_log grants;
};

/* NULL: out of memory. */
struct dbr_operation *dbr_operation_create(struct dbr_core *core,
                                           enum dbr_operation_kind kind,
                                           dbr_time deadline);
void dbr_operation_set_deadline(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time deadline);
struct dbr_operation *dbr_operation_find(const struct dbr_core *core, uint64_t token);
/* Whether `peer` waits for a request that changes the tables of the cluster. */
bool dbr_operations_has_write_of(const struct dbr_core *core,
                                 const struct dbr_peer_id *peer);
void dbr_operation_destroy(struct dbr_core *core, struct dbr_operation *op);
/* Ends a REQUEST: returns it to the API, or answers the peer that has sent it. */
void dbr_operation_done(struct dbr_core *core, struct dbr_operation *op, int status,
                        const char *detail, dbr_time now);
/* Ends a REQUEST with the result in request->sql. A client adds which members it has
 * tried. */
void dbr_operation_sql_done(struct dbr_core *core, struct dbr_operation *op,
                            dbr_time now);
/* Ends a REQUEST that has changed nothing. Its client repeats it, if it still waits. */
void dbr_operation_send_back(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now);
/* Refuses a request of a peer for which there is no operation. */
void dbr_operation_refuse(struct dbr_core *core, uint64_t stream, uint64_t id, int status,
                          const char *detail, dbr_time now);

/* Proposes changes of the tables of the cluster. sql answers with the token of the
 * operation. An error ends the operation. `op` may be NULL: ENOMEM. */
int dbr_operation_propose(struct dbr_core *core, struct dbr_operation *op,
                          const struct dbr_commands *commands, dbr_time now);

/* Sends a linearizable query for a REQUEST. An error ends the operation. */
void dbr_operation_query(struct dbr_core *core, struct dbr_operation *op, const char *ns,
                         debros_statement statement, dbr_time now);
/* Takes the reply, and calls op->then. */
void dbr_operation_resume(struct dbr_core *core, struct dbr_operation *op,
                          struct dbr_sql_reply *reply, dbr_time now);
/* Sets op->seen before each try, if its kind needs that. */
void dbr_operation_see(struct dbr_operation *op, uint64_t index);
/* Begins the commands of a REQUEST, in its arena. The first one checks that the caller is
 * still an admin of `ns`. Also a member: a removed one can lead for a moment. */
void dbr_operation_commands(struct dbr_commands *out, const struct dbr_operation *op,
                            const char *ns);
/* Of the command that has failed; or NULL. */
const struct dbr_refusal *dbr_operation_refusal(const struct dbr_operation *op,
                                                const struct dbr_sql_reply *reply);
/* If one of those commands has failed with a refusal, the reply gets its status and text.
 */
void dbr_operation_explain(struct dbr_core *core, const struct dbr_operation *op,
                           struct dbr_sql_reply *reply, dbr_time now);

dbr_time dbr_operations_deadline(const struct dbr_core *core);
void dbr_operations_expire(struct dbr_core *core, dbr_time now);
void dbr_operations_finish(struct dbr_core *core);

#endif
