/* Peers and their connections: dialing, listening, streams with messages by protocol,
 * identify and ping.
 *
 * The driver owns the sockets, and identifies them by connection ids. The swarm chooses
 * even ids for connections that it dials (DBR_SWARM_DIAL), and the driver odd ids for
 * those that it accepts. */
#ifndef DBR_SWARM_SWARM_H
#define DBR_SWARM_SWARM_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/dial_source.h"
#include "base/logger.h"
#include "base/rng.h"
#include "base/stats/histogram.h"
#include "conn/limits.h"
#include "crypto/keypair.h"
#include "multi/multiaddr.h"
#include "multi/peer_id.h"

struct dbr_quic;
struct dbr_swarm;

#define DBR_SWARM_PROTOCOLS_MAX 32
#define DBR_SWARM_AGENT_MAX     128

/* The rights of a peer. A STRANGER is an unauthenticated peer: it can use identify, ping,
 * and protocols of class STRANGER. It is disconnected after `stranger_ms`, unless the
 * swarm is open. A TENANT is a client that may not write everywhere. */
enum dbr_peer_class {
    DBR_PEER_STRANGER,
    DBR_PEER_TENANT,
    DBR_PEER_CLIENT,
    DBR_PEER_MEMBER
};

/* What carries a connection. A CIRCUIT is a stream through another member, the relay. */
enum dbr_conn_kind { DBR_CONN_TCP, DBR_CONN_QUIC, DBR_CONN_CIRCUIT };

struct dbr_route {
    enum dbr_conn_kind kind;
    struct dbr_peer_id relay; /* CIRCUIT; else none */
    bool
        may_be_punched; /* it has replaced a circuit, and is no plain dial of this node */
};

/* What the relays have said about a member without a connection. */
enum dbr_no_route {
    DBR_NO_ROUTE_UNKNOWN, /* none of them has it: most likely it is down */
    DBR_NO_ROUTE_REFUSED, /* it is alive, but a relay is full or it takes no circuit */
    DBR_NO_ROUTE_NO_RELAY /* all connected members have a version without a relay */
};

/* A protocol above the swarm, registered at creation. Events contain its index. */
struct dbr_swarm_protocol {
    const char *id;                /* "/debros/raft/1.0.0" */
    enum dbr_peer_class min_class; /* inbound streams of peers with a lower class are
                                      refused */
    size_t max_message;            /* bytes of one frame's body */
    size_t send_queue;             /* maximum number of bytes that wait on one stream */
    bool splits; /* a larger frame is split (splitter.h), and does not end the stream */
};

struct dbr_swarm_limits {
    uint32_t connections;      /* default 256 */
    uint32_t half_open;        /* inbound, not yet secured; default 64 */
    uint32_t conns_per_ip;     /* inbound, from one IPv4 /32 or IPv6 /56: see gate.h; 8 */
    uint32_t conns_per_net;    /* inbound, from one IPv6 /48; default 64 */
    uint32_t conns_per_peer;   /* secured, of one unauthenticated peer; above it, the
                                  oldest one is closed; 8 */
    uint32_t conns_per_known;  /* secured, of one client or member, because many processes
                                  can use the same key; above it, one without pending work
                                  is closed, or the newest one; default 128 */
    uint32_t accept_burst;     /* new connections from one address without a pause;
                                  default 16 */
    uint32_t accept_every_ms;  /* and one more after each such time; default 5,000 */
    uint32_t handshakes_per_s; /* inbound, from all addresses; default 200, at most 1e6 */
    uint32_t dial_ms;          /* TCP connect; default 10,000 */
    uint32_t setup_ms;         /* TCP connection and handshake; default 15,000 */
    uint32_t stranger_ms;      /* default 10,000 */
    uint32_t idle_ping_ms;     /* ping a quiet connection; default 15,000, 0: never */
    uint32_t rtt_ping_ms;      /* ping a member in any case; default 30,000, 0: never */
    uint32_t ping_timeout_ms;  /* the connection is closed after this time without any
                                  data from the peer; default 10,000 */
    uint32_t redial_min_ms;    /* back-off for dials of kept peers; default 250 */
    uint32_t redial_max_ms;    /* default 10,000 */
    uint32_t addrs_per_peer;   /* in the peer store; default and at most 8 */
    uint32_t streams_per_protocol; /* of one unauthenticated peer, or of one connection of
                                      a client or member; default 64: js-libp2p runs this
                                      number of lookups at the same time, rust-libp2p half
                                      of it */
    uint32_t pings_queued;         /* unanswered pings on one stream; default 32 */
    uint32_t push_burst;           /* identify pushes of one peer without a pause; default
                                      8 */
    uint32_t push_every_ms;        /* and one more after each such time; default 5,000.
                                      Earlier pushes wait, and the last one counts */
    uint32_t stall_ms;             /* the peer does not read any byte; default 10,000 */
    size_t unread;                 /* a stalled stream with more waiting bytes than this
                                      is reset; default 4 MiB */
    size_t peer_memory;            /* bytes that wait for the peer of one connection, and
                                      incomplete messages of the peer; default 16 MiB. One
                                      more message always fits. Answers to our requests do
                                      not count, and protocols that are only for members
                                      do not count either, because snapshots are larger */
    size_t memory;                 /* the same limit for all connections together;
                                      unauthenticated peers can use half of it, and the
                                      small messages of others always fit; default
                                      256 MiB */
    uint32_t circuits;             /* that this node relays; default 4,096 */
    size_t relay_memory;           /* bytes that wait in them; above it, the fullest
                                      circuit is reset; default 64 MiB */
    struct dbr_stack_limits stack;
};
void dbr_swarm_limits_default(struct dbr_swarm_limits *limits);

/* Counters, above all for each limit that was reached. */
struct dbr_swarm_stats {
    uint64_t accepted;
    uint64_t dialed;
    uint64_t secured;
    uint64_t handshakes_failed;   /* inbound */
    uint64_t full;                /* limits.connections, inbound and outbound */
    uint64_t full_half_open;      /* limits.half_open */
    uint64_t full_host;           /* limits.conns_per_ip */
    uint64_t full_net;            /* limits.conns_per_net */
    uint64_t full_peer;           /* limits.conns_per_peer, conns_per_known */
    uint64_t too_often;           /* limits.accept_burst, accept_every_ms */
    uint64_t too_many_handshakes; /* limits.handshakes_per_s */
    uint64_t setup_expired;       /* limits.setup_ms */
    uint64_t strangers_expired;   /* limits.stranger_ms */
    uint64_t pings_expired;       /* limits.ping_timeout_ms */
    uint64_t streams_refused;     /* limits.streams_per_protocol, stack.streams_in */
    uint64_t pings_refused;       /* limits.pings_queued */
    uint64_t pushes;              /* identify pushes taken */
    uint64_t pushes_late;         /* pushes that had to wait: limits.push_burst,
                                     push_every_ms */
    uint64_t records_refused;     /* signed peer records that are not valid */
    uint64_t stalled;             /* connections closed: limits.stall_ms */
    uint64_t unread;              /* streams reset: limits.unread */
    uint64_t peer_memory;         /* messages refused: limits.peer_memory */
    uint64_t memory;              /* messages refused: limits.memory */
    uint64_t bad_frames;          /* streams reset: a message was malformed or too
                                     large */
    uint64_t broken;              /* connections closed: the peer has violated a
                                     protocol */
    uint64_t circuits;            /* now: own connections through a relay */
    uint64_t circuits_asked;      /* CONNECTs to relays */
    uint64_t relaying;            /* now: circuits of other members through this node */
    uint64_t relayed;             /* all such circuits so far */
    uint64_t relayed_bytes;
    uint64_t relay_full; /* refused or reset: limits.circuits, relay_memory */
    struct dbr_histogram member_rtt;
};

enum dbr_swarm_verdict {
    DBR_SWARM_NO_TENANT,
    DBR_SWARM_TENANT,
    DBR_SWARM_AT_LIMIT /* a tenant that gets no further connection */
};

/* The swarm knows a tenant only while it is connected. So it asks the node about each new
 * connection of a peer that is neither a client nor a member. If all connections are in
 * use, the node can set `loser` to a tenant that gives one up. It may call only views. */
struct dbr_swarm_tenants {
    enum dbr_swarm_verdict (*judge)(struct dbr_peer_id *loser, void *user,
                                    const struct dbr_peer_id *peer, bool is_full,
                                    dbr_time now); /* may be NULL */
    void *user;
};

struct dbr_swarm_config {
    const struct dbr_keypair *identity; /* borrowed */
    const struct dbr_aead_library *aead; /* borrowed, may be NULL */
    struct dbr_quic *quic;               /* borrowed; NULL: a build without QUIC */
    const char *agent;                  /* "debros/0.1.0" */
    bool open;
    bool relays; /* it is a member: it relays for members, and uses their relays */
    const struct dbr_swarm_protocol *protocols; /* copied */
    size_t n_protocols;                         /* at most DBR_SWARM_PROTOCOLS_MAX */
    struct dbr_swarm_limits limits;
    struct dbr_swarm_tenants tenants;
    const struct dbr_logger *logger; /* borrowed, may be NULL */
    const uint64_t *now_us;          /* the same; see dbr_time_us() */
};

int dbr_swarm_create(struct dbr_swarm **out, const struct dbr_swarm_config *config,
                     struct dbr_rng *rng, dbr_time now);
void dbr_swarm_destroy(struct dbr_swarm *swarm);

/* ---- In, from the driver ------------------------------------------------- */

/* A listen address of this node. Others are told of it, now and after each change
 * (identify push), with these exceptions: no wildcards; loopback addresses only if there
 * are no others; and only the advertised addresses, if there are any. */
void dbr_swarm_listening(struct dbr_swarm *swarm, const struct dbr_multiaddr *addr);
void dbr_swarm_not_listening(struct dbr_swarm *swarm, const struct dbr_multiaddr *addr);
void dbr_swarm_advertise(struct dbr_swarm *swarm, const struct dbr_multiaddr *addr);
/* Unix time, which is the sequence number of our signed records. Call it before the first
 * connection, and then from time to time. */
void dbr_swarm_wall(struct dbr_swarm *swarm, int64_t wall_ms);
/* Replaces the agent string; connected peers get a push. */
void dbr_swarm_set_agent(struct dbr_swarm *swarm, const char *agent, dbr_time now);
void dbr_swarm_accepted(struct dbr_swarm *swarm, uint64_t conn,
                        const struct dbr_multiaddr *remote, dbr_time now);
void dbr_swarm_dialed(struct dbr_swarm *swarm, uint64_t conn, dbr_time now);
/* `detail` is the error text of the system, such as "connection refused"; `reason` is a
 * DEBROS_REASON_*, or 0. */
void dbr_swarm_dial_failed(struct dbr_swarm *swarm, uint64_t conn, int reason,
                           const char *detail, dbr_time now);
void dbr_swarm_recv(struct dbr_swarm *swarm, uint64_t conn, debros_bytes bytes,
                    dbr_time now);
/* The socket is closed, but not because of our CLOSE. */
void dbr_swarm_closed(struct dbr_swarm *swarm, uint64_t conn, dbr_time now);
/* The kernel has accepted `len` bytes of WRITE. */
void dbr_swarm_written(struct dbr_swarm *swarm, uint64_t conn, size_t len, dbr_time now);

/* ---- In, from the machines above ----------------------------------------- */

/* Sets the class of `peer`, connected or not. STRANGER removes it. A lower class closes
 * the connections of the peer, unless the swarm is open. */
void dbr_swarm_set_class(struct dbr_swarm *swarm, const struct dbr_peer_id *peer,
                         enum dbr_peer_class cls, dbr_time now);
/* Resets all streams of one protocol with the peer. */
void dbr_swarm_reset_all(struct dbr_swarm *swarm, const struct dbr_peer_id *id,
                         uint32_t protocol, dbr_time now);
/* Whether peers can open streams of a registered protocol, and see it in identify. At
 * first they can open all. */
void dbr_swarm_offer(struct dbr_swarm *swarm, uint32_t protocol, bool offered);
bool dbr_swarm_is_offered(const struct dbr_swarm *swarm, uint32_t protocol);
/* The ids of these protocols. `out` needs room for all registered ones. Returns their
 * number. */
size_t dbr_swarm_offered(const struct dbr_swarm *swarm, const char **out);
/* Sets the addresses of `peer` from the configuration or the cluster, the best first; at
 * most twice limits.addrs_per_peer. They do not expire. */
void dbr_swarm_give_addrs(struct dbr_swarm *swarm, const struct dbr_peer_id *peer,
                          const struct dbr_multiaddr *addrs, size_t n, dbr_time now);
/* An address of `peer` from another source. It is used for one dial within some minutes,
 * and never told to others. For unauthenticated peers, only an open swarm stores it. */
void dbr_swarm_hint(struct dbr_swarm *swarm, const struct dbr_peer_id *peer,
                    const struct dbr_multiaddr *addrs, size_t n, dbr_time now);
/* Keeps a connection with `peer`: dials its addresses again and again, with back-off and
 * jitter. */
void dbr_swarm_keep(struct dbr_swarm *swarm, const struct dbr_peer_id *peer, bool keep,
                    dbr_time now);
/* Dials `addr`, with or without /p2p/ID, now. If it is only /p2p/ID, dials all known
 * addresses of this peer. Uses an existing attempt or connection. The result is
 * CONNECT_DONE with `token`. */
void dbr_swarm_connect(struct dbr_swarm *swarm, const struct dbr_multiaddr *addr,
                       uint64_t token, dbr_time now);
/* The same for the first of `n` addresses of a peer with a class. The others are dialed
 * beside it. The result is the first success of any, or the failure of the first. */
void dbr_swarm_connect_any(struct dbr_swarm *swarm, const struct dbr_multiaddr *addrs,
                           size_t n, uint64_t token, dbr_time now);
void dbr_swarm_disconnect(struct dbr_swarm *swarm, const struct dbr_peer_id *peer,
                          dbr_time now);
/* Measures the round-trip time to a connected peer; PING_DONE with `token`. */
void dbr_swarm_ping(struct dbr_swarm *swarm, const struct dbr_peer_id *peer,
                    uint64_t token, dbr_time now);
/* The same on the connection of `stream`: several programs can have one key. */
void dbr_swarm_ping_stream(struct dbr_swarm *swarm, uint64_t stream, uint64_t token,
                           dbr_time now);

/* Pings a connected peer from which nothing has come for `ms`. True: nothing has come for
 * `ms` since a ping. So ask regularly. */
bool dbr_swarm_is_silent(struct dbr_swarm *swarm, const struct dbr_peer_id *peer,
                         uint32_t ms, dbr_time now);
/* The peer does not answer on `stream`. False: its connection has received something
 * within `silent_ms`. Otherwise the swarm dials a second connection. If that works while
 * the first one is still silent, the first one is closed. */
bool dbr_swarm_probe(struct dbr_swarm *swarm, uint64_t stream, uint32_t silent_ms,
                     dbr_time now);

/* When bytes of `stream` have last moved in a lasting backlog, in either direction. 0:
 * never. Only these calls look at the backlog, so ask regularly. */
dbr_time dbr_swarm_progress_at(struct dbr_swarm *swarm, uint64_t stream, dbr_time now);
/* When the connection of `stream` has last received a full packet, for any stream. The
 * next message of `stream` may be behind such bytes. 0: never. */
dbr_time dbr_swarm_bulk_at(struct dbr_swarm *swarm, uint64_t stream);
/* When the connection of `stream` was secured. DBR_TIME_NEVER: it has none. */
dbr_time dbr_swarm_secured_at(struct dbr_swarm *swarm, uint64_t stream);

/* For the end of a node. True: the peer has received all that was sent on `stream` before
 * the first call, or the stream has ended. Otherwise ask again after the next events. */
bool dbr_swarm_flush(struct dbr_swarm *swarm, uint64_t stream, dbr_time now);

/* Opens a stream to a connected peer. You can send messages at once. 0, or EUNREACHABLE
 * not connected, ELIMIT, ENOMEM. Stream ids are unique in the swarm. */
int dbr_swarm_open(struct dbr_swarm *swarm, uint64_t *stream,
                   const struct dbr_peer_id *peer, uint32_t protocol, dbr_time now);
/* Queues one message: uvarint length and body. 0, EBUSY the send_queue of the stream is
 * full, ENOTFOUND the stream does not exist, ELIMIT above the protocol's max_message,
 * ENOMEM. */
int dbr_swarm_send(struct dbr_swarm *swarm, uint64_t stream, debros_bytes message,
                   dbr_time now);
/* Like dbr_swarm_send(), but it may take the memory of `message` and leave it empty. */
int dbr_swarm_send_buf(struct dbr_swarm *swarm, uint64_t stream, struct dbr_buf *message,
                       dbr_time now);
void dbr_swarm_finish(struct dbr_swarm *swarm, uint64_t stream, dbr_time now);
void dbr_swarm_reset(struct dbr_swarm *swarm, uint64_t stream, dbr_time now);

/* ---- Out ------------------------------------------------------------------ */

enum dbr_swarm_event_type {
    DBR_SWARM_DIAL,            /* driver: connect a socket to `addr` as `conn` */
    DBR_SWARM_CLOSE,           /* driver: flush what was written and close `conn` */
    DBR_SWARM_WRITE,           /* driver: call dbr_swarm_take_output(conn) and write it */
    DBR_SWARM_CONNECTED,       /* the first connection with `peer` is secured;
                                  `inbound` */
    DBR_SWARM_DISCONNECTED,    /* the last connection with `peer` is closed */
    DBR_SWARM_MOVED,           /* dbr_swarm_own_addrs() has changed */
    DBR_SWARM_IDENTIFIED,      /* identify is complete: see dbr_swarm_peer_info() */
    DBR_SWARM_STREAM_OPENED,   /* inbound `stream` of `protocol` from `peer` */
    DBR_SWARM_STREAM_MESSAGE,  /* `message` */
    DBR_SWARM_STREAM_FINISHED, /* the peer sends nothing more */
    DBR_SWARM_STREAM_CLOSED,   /* closed, once for each stream; `status` is 0, or the
                                  reason: EPROTO the peer does not support the protocol,
                                  ECANCELED reset by one side, ELIMIT a frame is too
                                  large, EUNREACHABLE the connection was lost */
    DBR_SWARM_CONNECT_DONE,    /* `token`, `status`, `reason`, `peer`, `detail` */
    DBR_SWARM_PING_DONE,       /* `token`, `status`, `rtt_ms`, at least 1 */
    DBR_SWARM_STREAM_WRITABLE  /* `stream` has returned EBUSY, and accepts messages
                                  again */
};

struct dbr_swarm_event {
    enum dbr_swarm_event_type type;
    enum dbr_dial_source source; /* DIAL */
    uint64_t conn;
    uint64_t stream;
    uint64_t token;
    uint32_t protocol;
    int status;
    int reason; /* of `status`: DEBROS_REASON_*, or 0 */
    bool inbound;
    uint32_t rtt_ms;
    uint32_t n_too_large; /* STREAM_MESSAGE: fields that the splitter has left out */
    struct dbr_peer_id peer;
    struct dbr_multiaddr addr;
    debros_bytes message; /* valid until the next call on this machine */
    const char *detail;   /* valid until the next call on this machine; never NULL */
};

bool dbr_swarm_poll(struct dbr_swarm *swarm, struct dbr_swarm_event *event);
/* Bytes for the socket of `conn`. The caller owns the buffer, and reports written(). At
 * most one megabyte is returned before it is written. */
struct dbr_buf dbr_swarm_take_output(struct dbr_swarm *swarm, uint64_t conn);

/* ---- Views ----------------------------------------------------------------- */

/* The remote address of `conn`, without /p2p. False: the connection does not exist. */
bool dbr_swarm_remote(const struct dbr_swarm *swarm, uint64_t conn,
                      struct dbr_multiaddr *remote);
/* The connection of `stream`; 0: one of them has ended. */
uint64_t dbr_swarm_conn_of_stream(const struct dbr_swarm *swarm, uint64_t stream);
/* Whether `conn` is secured and has not ended, or its streams have moved to such a
 * connection. */
bool dbr_swarm_has_conn(const struct dbr_swarm *swarm, uint64_t conn);
/* How many secured connections have ended so far. */
uint64_t dbr_swarm_ended_count(const struct dbr_swarm *swarm);
uint32_t dbr_swarm_max_connections(const struct dbr_swarm *swarm);
void dbr_swarm_get_stats(const struct dbr_swarm *swarm, struct dbr_swarm_stats *stats);

struct dbr_peer_info {
    struct dbr_peer_id id;
    bool connected;
    bool inbound;
    bool kept;
    enum dbr_peer_class cls;
    struct dbr_multiaddr remote; /* remote address of the connection for new streams */
    struct dbr_route route;      /* of the same connection; only if `connected` */
    enum dbr_no_route no_route;  /* only if not `connected` */
    uint32_t n_conns;
    uint32_t n_streams;          /* of registered protocols, in both directions */
    dbr_time since;              /* when the oldest of its connections started; 0: not
                                    connected */
    dbr_time heard_at;           /* the last bytes on the connection for new streams */
    uint32_t failures;           /* failed dials since the last connection; only in
                                    dbr_swarm_each_known() */
    uint32_t rtt_us;             /* in whole milliseconds; 0 unknown */
    uint64_t exact_rtt_us;       /* only of a member */
    const char *agent;
    const char *const *protocols;
    size_t n_protocols;
    const struct dbr_multiaddr *told; /* its addresses from identify, unfiltered */
    size_t n_told;
    struct dbr_multiaddr observed; /* our address as the peer sees it */
    debros_bytes record; /* its verified signed peer record, or empty */
    uint64_t record_seq;
};

size_t dbr_swarm_connected_count(const struct dbr_swarm *swarm);
size_t dbr_swarm_known_count(const struct dbr_swarm *swarm); /* connected ones too */
/* All known peers, connected ones first. For peers without a connection and a class,
 * there is little more than the id. */
void dbr_swarm_each_known(const struct dbr_swarm *swarm,
                          void (*fn)(void *user, const struct dbr_peer_info *info),
                          void *user);
void dbr_swarm_each_connected(const struct dbr_swarm *swarm,
                              void (*fn)(void *user, const struct dbr_peer_info *info),
                              void *user);
/* Peer number `i` of those with a connection, a class or an attempt, in a stable order,
 * connected ones first. Valid until the next call. */
bool dbr_swarm_peer_at(const struct dbr_swarm *swarm, size_t i,
                       struct dbr_peer_info *info);
bool dbr_swarm_peer_info(const struct dbr_swarm *swarm, const struct dbr_peer_id *peer,
                         struct dbr_peer_info *info);
/* The addresses that others are told, without /p2p. At most `n`. Returns their number.
 * Those at which members see this node come first. */
size_t dbr_swarm_own_addrs(const struct dbr_swarm *swarm, struct dbr_multiaddr *out,
                           size_t n);
/* The first function returns addresses to dial, the best first. The second one returns
 * addresses that can be told to other peers: no hints, and no addresses that only this
 * node can reach. At most `n`. Return their number. */
size_t dbr_swarm_dial_addrs(const struct dbr_swarm *swarm, const struct dbr_peer_id *peer,
                            struct dbr_multiaddr *out, size_t n);
size_t dbr_swarm_known_addrs(const struct dbr_swarm *swarm,
                             const struct dbr_peer_id *peer, struct dbr_multiaddr *out,
                             size_t n);
bool dbr_swarm_is_connected(const struct dbr_swarm *swarm,
                            const struct dbr_peer_id *peer);
/* The route of the connection for new streams. False: `peer` is not connected. */
bool dbr_swarm_route(const struct dbr_swarm *swarm, const struct dbr_peer_id *peer,
                     struct dbr_route *route);
/* This node is the relay of a circuit between the two. It looks at all circuits. */
bool dbr_swarm_carries(const struct dbr_swarm *swarm, const struct dbr_peer_id *a,
                       const struct dbr_peer_id *b);

/* ---- The peer store ----------------------------------------------------------- */

/* Writes the peer store for a file: see peer_store/codec.h. 0 or ENOMEM. */
int dbr_swarm_save_peer_store(struct dbr_swarm *swarm, struct dbr_buf *out, dbr_time now);
/* Adds saved addresses that have not expired. 0; EPROTO damaged, or ELIMIT too large:
 * nothing was added; ENOMEM. */
int dbr_swarm_load_peer_store(struct dbr_swarm *swarm, debros_bytes bytes, dbr_time now);
/* Grows with each change. */
uint64_t dbr_swarm_peer_store_changes(const struct dbr_swarm *swarm);

/* ---- Time ------------------------------------------------------------------ */

dbr_time dbr_swarm_deadline(struct dbr_swarm *swarm);
void dbr_swarm_expire(struct dbr_swarm *swarm, dbr_time now);

#endif
