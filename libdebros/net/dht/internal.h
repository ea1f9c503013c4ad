/* What the files of the state machine share: dht.c (life cycle, events, contacts),
 * pending.c (own requests), lookup.c (queries with addresses), operation.c (the purpose
 * of a lookup), gather.c (values and providers in answers), publish.c (storing on the
 * closest peers), client.c (the application's calls), server.c, refresh.c. */
#ifndef DBR_DHT_INTERNAL_H
#define DBR_DHT_INTERNAL_H

#include "base/buf.h"
#include "base/hash.h"
#include "base/list.h"
#include "base/ring.h"
#include "dht/dht.h"

/* A connected peer. */
struct dbr_dht_contact {
    struct dbr_peer_id id;
    uint64_t group;
    bool outbound;
    bool serves;
    bool is_local; /* it is on this machine, so it may report loopback addresses */
    bool probing;
    dbr_time since;
    UT_hash_handle hh;
};

enum dbr_dht_why {
    DBR_DHT_WHY_LOOKUP,
    DBR_DHT_WHY_PROBE, /* tests whether a new peer supports the protocol */
    DBR_DHT_WHY_CHECK, /* checks whether a peer in the routing table still answers */
    DBR_DHT_WHY_STORE
};

struct dbr_dht_outgoing {
    enum dbr_dht_why why;
    enum dbr_dht_type type; /* of the request and of its answer */
    bool one_way;
    struct dbr_dht_op *op; /* may be NULL */
    struct dbr_peer_id peer;
    debros_bytes data;  /* a copy */
    debros_bytes hints; /* a copy of the packed addresses */
};

/* An own request that waits for its answer. */
struct dbr_dht_pending {
    uint64_t number;
    enum dbr_dht_why why;
    enum dbr_dht_type type;
    bool one_way;
    struct dbr_peer_id peer;
    dbr_time sent;
    struct dbr_dht_op *op;   /* NULL: there is none, or it has ended */
    struct dbr_list in_time; /* of dht->waiting; the oldest first */
    struct dbr_list in_op;
    UT_hash_handle hh;
};

enum dbr_dht_purpose {
    DBR_DHT_FOR_SELF,
    DBR_DHT_FOR_REFRESH,
    DBR_DHT_FOR_PEER,
    DBR_DHT_FOR_CLOSEST,
    DBR_DHT_FOR_PUT,
    DBR_DHT_FOR_GET,
    DBR_DHT_FOR_PROVIDE,
    DBR_DHT_FOR_PROVIDERS
};

enum dbr_dht_stage {
    DBR_DHT_LOOKING,
    DBR_DHT_STORING, /* the closest peers are known and receive the value */
    DBR_DHT_ENDED    /* but DONE could not be reported yet */
};

/* A lookup and its purpose. */
struct dbr_dht_op {
    enum dbr_dht_purpose purpose;
    enum dbr_dht_stage stage;
    enum dbr_dht_type type; /* of the lookup's requests */
    uint64_t token;         /* 0: the machine's own lookup */
    struct dbr_dht_query query;
    struct dbr_buf key;
    struct dbr_buf request; /* the same for all peers */
    struct dbr_buf hints;   /* addresses by offset; offset 0 means none */
    struct dbr_list pending; /* of struct dbr_dht_pending */
    struct dbr_peer_id peer; /* FOR_PEER: the peer that is looked for */
    bool anew;               /* ignores what this node knows */
    uint32_t found_hint;     /* and the offset of its addresses */
    struct dbr_buf value;    /* FOR_PUT: the value, or a newer one that was found;
                                FOR_GET: the best one */
    bool is_beaten;          /* FOR_PUT: a peer has a newer one */
    bool was_own;            /* FOR_PUT: this node has published the key before the put */
    struct dbr_buf found;    /* FOR_GET: ids of the peers that have it; FOR_PROVIDERS: ids
                                of the providers */
    struct dbr_buf told;     /* FOR_PROVIDERS: how many peers named each one, a byte for
                                each id */
    uint32_t want;           /* the number of results after which the lookup may end; 0:
                                all */
    uint32_t storing;        /* store requests that wait for an answer */
    uint32_t stored;
    struct dbr_list in_dht;
};

struct dbr_dht {
    struct dbr_dht_config config;
    struct dbr_rng *rng;
    dbr_time now;
    struct dbr_dht_key own;
    uint64_t wall_ms; /* the Unix time at wall_at */
    dbr_time wall_at;
    struct dbr_dht_table table;
    struct dbr_dht_records records;
    struct dbr_dht_contact *contacts;
    struct dbr_dht_pending *pending;
    struct dbr_list waiting;
    uint32_t n_asked;
    uint32_t n_probes;
    uint64_t next_number;
    dbr_time heard; /* when any answer last arrived */
    struct dbr_list ops;
    uint32_t n_lookups;    /* lookups of the application */
    uint32_t n_background; /* lookups of the machine itself */
    bool is_starved;       /* an operation could not send a request because of
                              limits.requests */
    dbr_time self_at;      /* next lookup of the own id */
    uint32_t self_wait_ms; /* time between that lookup and the following one */
    dbr_time rest_until;   /* until then no keys for refreshing buckets are drawn */
    dbr_time probe_at;     /* next test of peers while the routing table is empty */
    dbr_time doubt_at;     /* when doubtful entries are checked */
    dbr_time publish_at;   /* values are not published again before this time */
    struct dbr_multiaddr addrs[DBR_DHT_PEER_ADDRS_MAX];
    size_t n_addrs;
    struct dbr_dht_counts counts;
    struct dbr_ring events; /* struct item */
    struct dbr_buf shown;   /* the data that the last event's pointers point to */
    struct dbr_multiaddr shown_addrs[DBR_DHT_PEER_ADDRS_MAX];
};

/* dht.c. push takes over `data`, which may be NULL; `hints` are packed addresses. False:
 * the event queue is full. */
bool dbr_dht_push(struct dbr_dht *dht, const struct dbr_dht_event *event,
                  struct dbr_buf *data, debros_bytes hints);
void dbr_dht_push_answer(struct dbr_dht *dht, uint64_t stream,
                         const struct dbr_dht_message *message);
struct dbr_dht_contact *dbr_dht_contact(const struct dbr_dht *dht,
                                        const struct dbr_peer_id *peer);
size_t dbr_dht_addrs_of(const struct dbr_dht *dht, const struct dbr_peer_id *peer,
                        struct dbr_multiaddr out[DBR_DHT_PEER_ADDRS_MAX]);
/* A peer has shown that it supports the protocol: it enters the routing table, or the
 * entry that would make room for it is checked. */
void dbr_dht_meet(struct dbr_dht *dht, const struct dbr_peer_id *peer);

uint64_t dbr_dht_wall(const struct dbr_dht *dht);
/* Reports that a peer may be at these addresses. The event is dropped when the queue is
 * full. */
void dbr_dht_push_hint(struct dbr_dht *dht, const struct dbr_peer_id *peer,
                       debros_bytes hints);

/* pending.c. Sends a request. False: there are too many; nothing is sent. */
bool dbr_dht_ask(struct dbr_dht *dht, const struct dbr_dht_outgoing *question);
void dbr_dht_forget_op(struct dbr_dht_op *op); /* later answers only update the routing
                                                  table */
dbr_time dbr_dht_pending_deadline(const struct dbr_dht *dht);
void dbr_dht_pending_expire(struct dbr_dht *dht);
void dbr_dht_pending_finish(struct dbr_dht *dht);

/* lookup.c. Packed addresses: the length of each address in two bytes, then its bytes. */
void dbr_dht_pack(struct dbr_buf *out, const struct dbr_multiaddr *addr);
size_t dbr_dht_unpack_addrs(struct dbr_multiaddr *out, size_t n, debros_bytes packed);
void dbr_dht_lookup_seed(struct dbr_dht *dht, struct dbr_dht_op *op);
/* Sends requests to the next candidates. */
void dbr_dht_lookup_pump(struct dbr_dht *dht, struct dbr_dht_op *op);
/* Adds the peers that `from` has named. */
void dbr_dht_lookup_told(struct dbr_dht *dht, struct dbr_dht_op *op,
                         const struct dbr_peer_id *from,
                         const struct dbr_dht_message *message);
/* Returns the packed addresses that were reported for a candidate. */
void dbr_dht_lookup_hints(const struct dbr_dht_op *op, uint32_t hint,
                          struct dbr_buf *out);

/* Whether it makes sense to connect to a reported address. `from_here`: a peer on this
 * machine reported it. */
bool dbr_dht_is_usable(const struct dbr_dht *dht, const struct dbr_multiaddr *addr,
                       bool from_here);

/* operation.c */
struct dbr_dht_op *dbr_dht_op_create(struct dbr_dht *dht, enum dbr_dht_purpose purpose,
                                     uint64_t token, debros_bytes key);
void dbr_dht_op_begin(struct dbr_dht *dht, struct dbr_dht_op *op);
void dbr_dht_op_destroy(struct dbr_dht *dht, struct dbr_dht_op *op);
/* Continues the operation: it sends requests, stores, or ends, which may free it. */
void dbr_dht_op_step(struct dbr_dht *dht, struct dbr_dht_op *op);
/* `message` is NULL when the request has no answer. */
void dbr_dht_op_answered(struct dbr_dht *dht, struct dbr_dht_op *op,
                         const struct dbr_dht_pending *pending,
                         const struct dbr_dht_message *message);
void dbr_dht_op_failed(struct dbr_dht *dht, struct dbr_dht_op *op,
                       const struct dbr_dht_pending *pending);
dbr_time dbr_dht_ops_deadline(const struct dbr_dht *dht);
void dbr_dht_ops_expire(struct dbr_dht *dht);

/* gather.c: what answers contain besides closer peers. */
size_t dbr_dht_found_count(const struct dbr_dht_op *op);
bool dbr_dht_found_has(const struct dbr_dht_op *op, const struct dbr_peer_id *peer);
bool dbr_dht_found_add(struct dbr_dht_op *op, const struct dbr_peer_id *peer);
/* Appends at most DBR_DHT_FOUND_MAX providers; those that most peers have named come
 * first. Returns how many. */
size_t dbr_dht_found_providers(const struct dbr_dht_op *op, struct dbr_buf *out);
void dbr_dht_gather_here(struct dbr_dht *dht, struct dbr_dht_op *op); /* searches the own
                                                                         stores */
void dbr_dht_gather(struct dbr_dht *dht, struct dbr_dht_op *op,
                    const struct dbr_peer_id *from,
                    const struct dbr_dht_message *message);

/* publish.c */
void dbr_dht_store(struct dbr_dht *dht, struct dbr_dht_op *op);
void dbr_dht_correct(struct dbr_dht *dht, const struct dbr_dht_op *op);
void dbr_dht_stored(struct dbr_dht *dht, struct dbr_dht_op *op,
                    const struct dbr_dht_message *message);
/* No peer has stored it: it is published again much earlier than usual. */
void dbr_dht_publish_again(struct dbr_dht *dht, const struct dbr_dht_op *op);
dbr_time dbr_dht_publish_deadline(const struct dbr_dht *dht);
void dbr_dht_publish_expire(struct dbr_dht *dht);

/* refresh.c */
void dbr_dht_refresh_joined(struct dbr_dht *dht); /* the first peer is connected */
void dbr_dht_refresh_lonely(struct dbr_dht *dht); /* the routing table is empty */
void dbr_dht_probe(struct dbr_dht *dht, struct dbr_dht_contact *contact);
void dbr_dht_check(struct dbr_dht *dht, const struct dbr_peer_id *peer);
void dbr_dht_doubt(struct dbr_dht *dht, const struct dbr_peer_id *peer); /* the peer will
                                                                            be checked
                                                                            soon */
bool dbr_dht_has_room(const struct dbr_dht *dht); /* whether the machine may start another
                                                     lookup of its own */
dbr_time dbr_dht_refresh_deadline(const struct dbr_dht *dht);
void dbr_dht_refresh_expire(struct dbr_dht *dht);

#endif
