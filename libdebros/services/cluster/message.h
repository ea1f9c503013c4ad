/* The messages of /debros/cluster/1.0.0 (cluster.proto): hello, join, and the calls that
 * a member runs for a client. */
#ifndef DBR_CLUSTER_MESSAGE_H
#define DBR_CLUSTER_MESSAGE_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/clock.h"
#include "cluster/members/quorum_faults.h"
#include "multi/multiaddr.h"
#include "multi/peer_id.h"

struct dbr_swarm;

#define DBR_CLUSTER_MAX_MESSAGE (4u << 20)
#define DBR_CLUSTER_MAX_LISTED  64 /* members of one HELLO_REPLY */
#define DBR_CLUSTER_MAX_KEY     1024u        /* bytes of the key in a CALL */
#define DBR_CLUSTER_MAX_VALUE   (64u << 10)  /* bytes of the payload in a CALL */
#define DBR_CLUSTER_MAX_BUCKETS 256u         /* of a routing table */

enum dbr_cluster_frame_kind {
    DBR_CLUSTER_HELLO,
    DBR_CLUSTER_HELLO_REPLY,
    DBR_CLUSTER_JOIN,
    DBR_CLUSTER_JOIN_REPLY,
    DBR_CLUSTER_REQUEST,
    DBR_CLUSTER_RESPONSE
};

/* The result of a call. Fields that a call does not use are NULL or 0. */
struct dbr_remote_result {
    int status;
    int reason; /* details of `status`: DEBROS_REASON_*, SQLite's error code, or 0 */
    const char *detail;
    const debros_status *node;
    const debros_peer *peers;
    size_t n_peers;
    const char *const *names;
    size_t n_names;
    const char *text;
    uint32_t rtt_us;
    const debros_health *health;
    debros_bytes payload;
    uint32_t stored;
    const debros_table *table;
};

/* A member as a client learns of it. */
struct dbr_listed_member {
    struct dbr_peer_id peer;
    bool votes;
    const struct dbr_multiaddr *addrs; /* with /p2p */
    size_t n_addrs;
    const char *const *services; /* names of services; NULL: not known */
    size_t n_services;
};

struct dbr_cluster_frame {
    uint64_t id;
    enum dbr_cluster_frame_kind kind;
    uint64_t seen; /* see cluster.proto for these two */
    bool send_again;
    debros_bytes cluster_id;   /* 16 bytes or none: HELLO, HELLO_REPLY, JOIN_REPLY */
    uint32_t cls;              /* HELLO_REPLY: 0 unknown, 1 client, 2 member */
    struct dbr_peer_id leader; /* HELLO_REPLY; may be empty */
    uint64_t term;
    const struct dbr_listed_member *listed;
    size_t n_listed;
    uint64_t members_index; /* HELLO_REPLY to a member: of the table with `listed` */
    uint64_t unsure_index;  /* and to a stranger: see cluster.proto */
    bool is_removed;
    struct dbr_quorum_faults faults; /* HELLO_REPLY to a member */
    debros_bytes invite_key; /* JOIN: 32 bytes */
    debros_bytes signature;
    debros_bytes operator_key; /* 32 bytes or none */
    debros_bytes ns;           /* JOIN with an access code */
    uint32_t rights;           /* of that code; 0: it is a join token */
    int status;                /* JOIN_REPLY */
    const char *detail;
    const struct dbr_multiaddr *members;
    size_t n_members;
    uint32_t call; /* CALL: enum dbr_request_type */
    const char *target;
    uint32_t ttl_s;
    uint32_t timeout_ms;
    const char *service; /* NULL or "": none */
    const char *key;     /* the same as `service` */
    debros_bytes payload;
    uint32_t want;
    struct dbr_remote_result result; /* CALL_REPLY */
};

/* Appends the message body. When memory is short, `out` is marked as failed. */
void dbr_cluster_frame_encode(struct dbr_buf *out, const struct dbr_cluster_frame *frame);
/* Encodes the message and sends it on a stream. Returns 0, ENOMEM, or an error of
 * dbr_swarm_send(). */
int dbr_cluster_frame_send(struct dbr_swarm *swarm, uint64_t stream,
                           const struct dbr_cluster_frame *frame, dbr_time now);
/* All decoded data is in `arena`. Returns 0, EPROTO or ENOMEM. */
int dbr_cluster_frame_decode(struct dbr_cluster_frame *out, struct dbr_arena *arena,
                             debros_bytes bytes);

#endif
