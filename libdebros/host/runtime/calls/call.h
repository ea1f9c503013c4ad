/* One call of the public API, on its way from submit through the mailbox and the core to
 * its callback.
 *
 * A call is a heap object of the library that points to the caller's request. While the
 * call runs or its results are kept, `reserved[0]` of the request points to the call. The
 * field is empty when the callback runs, so the callback may submit the request again or
 * free it. */
#ifndef DBR_RUNTIME_CALLS_CALL_H
#define DBR_RUNTIME_CALLS_CALL_H

#include "frame/request.h"
#include "runtime/calls/kv_statement.h"

#define DBR_API_NAMESPACE "default" /* used when a request names no namespace */

enum dbr_call_kind {
    DBR_CALL_SQL,
    DBR_CALL_NET,
    DBR_CALL_DHT,
    DBR_CALL_PUBSUB,
    DBR_CALL_CLUSTER,
    DBR_CALL_METRICS,
    DBR_CALL_KV,
    DBR_CALL_WATCH,
    DBR_CALL_STREAM,
    DBR_CALL_SEAL,
    DBR_CALL_NS,
    DBR_CALL_REQUESTS,
    DBR_CALL_VERIFY,
    DBR_CALL_RPC,
    DBR_CALL_ARCHIVE,
    DBR_CALL_STREAMS,
    DBR_CALL_STREAM_SETUP,
    DBR_CALL_START,
    DBR_CALL_STOP
};

enum dbr_call_state {
    DBR_CALL_FLYING,     /* the node processes it */
    DBR_CALL_READY,      /* complete; its callback has not run yet */
    DBR_CALL_DELIVERING, /* its callback is running */
    DBR_CALL_DELIVERED   /* kept until debros_release(), or about to be freed */
};

enum dbr_mail_type {
    DBR_MAIL_SUBMIT,
    DBR_MAIL_CANCEL,
    DBR_MAIL_STOP,
    DBR_MAIL_END,
    DBR_MAIL_CLOSE,  /* `feed` */
    DBR_MAIL_DRAINED /* `feed` has room again */
};

struct dbr_mail {
    struct dbr_list link;
    enum dbr_mail_type type;
    struct dbr_call *call;
    struct dbr_feed *feed;
};

struct dbr_call {
    struct dbr_request request; /* its arena also has the details of START and STOP */
    debros_req *req;            /* the caller's request; must not be used after the
                                   callback */
    enum dbr_call_kind kind;
    bool has_callback;
    union {
        debros_req_cb life;
        debros_sql_cb sql;
        debros_net_cb net;
        debros_dht_cb dht;
        debros_pubsub_cb pubsub;
        debros_cluster_cb cluster;
        debros_metrics_cb metrics;
        debros_kv_cb kv;
        debros_watch_cb watch;
        debros_stream_cb stream;
        debros_ns_cb ns;
        debros_requests_cb requests;
        debros_verify_cb verify;
        debros_rpc_cb rpc;
        debros_archive_cb archive;
        debros_streams_cb streams;
        debros_stream_setup_cb stream_setup;
        debros_sealed_cb sealed;
    } callback;
    struct dbr_sealed_call *sealed; /* NULL: the call has no seal */
    debros_tx_scope scope;          /* of its callback */
    bool may_write; /* SQL: a query that writes is sent again as a write */
    const debros_ns_info *info; /* NS: in the arena of the request */
    const char *http_token;     /* NS: the same; the token that this call makes */
    const debros_request_info *request_infos; /* REQUESTS: the same */
    const struct dbr_stream_answer *stream_answer; /* STREAMS, STREAM_SETUP: the same */
    const struct dbr_kv_kind *kv;
    debros_pair *pairs; /* KV: in the arena of the request */
    size_t n_pairs;
    size_t limit;                  /* KV: the number of keys that a list asked for */
    struct dbr_kv_parts *kv_parts; /* KV: in the same arena; NULL: the call has only one
                                      part */
    int64_t number; /* KV: `number` of the request */
    int status;
    struct dbr_mail submit;
    struct dbr_mail cancel;
    /* Protected by the lock of the node's completions. */
    struct dbr_list link; /* of the ring, of `delivering` or of `kept` */
    enum dbr_call_state state;
    unsigned refs;    /* one for the call itself, and one for each message on its way */
    unsigned waiters; /* threads in debros_wait() */
    bool unclaimed;   /* its callback has run; its results are kept for a waiting
                         thread */
    bool canceling;
    bool is_unsent; /* nobody was woken for its message: the wait sees to it */
    struct dbr_pool_holder *share; /* of its key among the pending calls; or NULL */
    /* Used only by the node thread. */
    bool with_core;
};

/* NULL: out of memory. */
struct dbr_call *dbr_call_create(enum dbr_call_kind kind, debros_req *req);
/* The same for a request to the core. NULL: ENOMEM; the request's detail says so. */
struct dbr_call *dbr_call_begin(enum dbr_call_kind kind, debros_req *req,
                                enum dbr_request_type type, bool has_callback);
void dbr_call_destroy(struct dbr_call *call);

/* Refuses a request before a call exists. Returns `err`. `why` is a static string. */
int dbr_call_refuse(debros_req *req, int err, const char *why);
/* Stores the outcome of the last call in the request when no results are kept. */
void dbr_call_set_outcome(debros_req *req, int status, int reason);
int dbr_call_last_status(const debros_req *req);
int dbr_call_last_reason(const debros_req *req);

/* ---- submit.c ---- */

/* Passes `call` to the node, with the key if `node` is a handle. On an error the call is
 * freed, and the request's detail has the reason. Errors: ESTATE the node does not run,
 * EBUSY max_pending, EACCES a handle cannot make this call. */
int dbr_call_submit(debros_node *node, struct dbr_call *call);
/* The same for a call that already has its answer: debros_wait() returns it. False: the
 * call was freed, and the request may be submitted the usual way. */
bool dbr_call_answered(debros_node *node, struct dbr_call *call);

/* ---- results.c ---- */

/* Node thread: sets the status and the results of `call`. `detail` may be NULL; it is
 * copied unless it is in the call's memory. */
void dbr_call_set_answer(struct dbr_call *call, int status, const char *detail);
/* Makes the request's output fields point to the results of the call. */
void dbr_call_show(struct dbr_call *call);
/* Runs the callback. Afterwards the request may have been freed. */
void dbr_call_run(struct dbr_call *call);

#endif
