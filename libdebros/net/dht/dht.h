/* The node's part of the distributed hash table: the state machine behind
 * /debros/kad/1.0.0.
 *
 *   server   answers requests from the routing table and the stores (only in server mode)
 *   client   looks up peers, values and providers; stores values and announces providers
 *   refresh  keeps the routing table filled and up to date
 *
 * The caller owns streams and connections. For SEND it opens a stream to the peer,
 * connects first if necessary, and reports the answer or the failure. It gives each
 * request of another peer a number and sends the ANSWER. The caller also keeps the
 * addresses of peers; addresses that an answer contains are passed on with SEND, as a
 * hint.
 *
 * Membership, voting and permissions never depend on what is found here.
 *
 * Spec: github.com/libp2p/specs/blob/master/kad-dht/README.md; libp2p-wire 6 */
#ifndef DBR_DHT_DHT_H
#define DBR_DHT_DHT_H

#include <stdbool.h>

#include "base/clock.h"
#include "base/rng.h"
#include "dht/message.h"
#include "dht/query.h"
#include "dht/records/records.h"
#include "dht/table.h"
#include "multi/multiaddr.h"

#define DBR_DHT_PROTOCOL  "/debros/kad/1.0.0"
#define DBR_DHT_FOUND_MAX 64u /* providers that one search collects at most */

struct dbr_dht;

struct dbr_dht_limits {
    struct dbr_dht_table_limits table;
    struct dbr_dht_query_limits query; /* k is at most DBR_DHT_MESSAGE_PEERS_MAX */
    struct dbr_dht_records_limits records;
    uint32_t contacts;   /* connected peers that are remembered; default 1,024 */
    uint32_t lookups;    /* lookups of the application at the same time; default 64 */
    uint32_t background; /* lookups of the machine itself at the same time; default 8 */
    uint32_t requests;   /* own requests that wait for an answer; default 1,024 */
    uint32_t probes;     /* of these, requests that test new peers; default 32 */
    uint32_t events;     /* events that wait; above that, requests of others wait too;
                            default 4,096 */
    uint32_t hint_bytes; /* bytes of addresses that one lookup remembers; default
                            65,536 */
    uint32_t settle_ms;  /* time from the first lookup of the own id to the second; it
                            doubles each time, up to table.refresh_ms; default 1,000 */
};
void dbr_dht_limits_default(struct dbr_dht_limits *limits);

/* The addresses that the caller knows: from a peer store and from the connections. */
struct dbr_dht_directory {
    void *user;
    /* Writes the addresses of `peer`, the best first. Returns how many, at most `max`. */
    size_t (*addrs)(void *user, const struct dbr_peer_id *peer, struct dbr_multiaddr *out,
                    size_t max);
};

struct dbr_dht_config {
    struct dbr_peer_id self;
    struct dbr_dht_rules rules; /* rules for values; borrowed */
    uint64_t wall_ms;           /* Unix time now; later dbr_dht_set_wall() */
    struct dbr_dht_directory directory;
    struct dbr_dht_limits limits;
};

/* `rng` is borrowed. */
int dbr_dht_create(struct dbr_dht **out, const struct dbr_dht_config *config,
                   struct dbr_rng *rng, dbr_time now);
void dbr_dht_destroy(struct dbr_dht *dht);
/* Call it at the start, for each row that VALUE_ROW or PROVIDER_ROW has reported
 * before. */
enum dbr_dht_verdict dbr_dht_load_value(struct dbr_dht *dht,
                                        const struct dbr_dht_row *row, dbr_time now);
enum dbr_dht_verdict dbr_dht_load_provider(struct dbr_dht *dht,
                                           const struct dbr_dht_row *row, dbr_time now);

/* ---- In: peers ------------------------------------------------------------------ */

/* A peer is connected and has identified itself. `serves`: it supports the protocol;
 * `outbound`: this node opened the connection. Call it again when one of them changes. */
void dbr_dht_identified(struct dbr_dht *dht, const struct dbr_peer_id *peer,
                        const struct dbr_multiaddr *remote, bool outbound, bool serves,
                        dbr_time now);
/* The peer has no connection any more. If the connection lasted more than a minute,
 * longer than lookups need it, or if `missed`, the machine soon checks whether the peer
 * is still there. */
void dbr_dht_disconnected(struct dbr_dht *dht, const struct dbr_peer_id *peer,
                          bool missed, dbr_time now);
/* The addresses at which others reach this node; only the first DBR_DHT_PEER_ADDRS_MAX
 * are used. */
void dbr_dht_set_addrs(struct dbr_dht *dht, const struct dbr_multiaddr *addrs, size_t n);

/* Sets the Unix time. Call it when the wall clock was changed, and at intervals, because
 * the clocks drift apart. */
void dbr_dht_set_wall(struct dbr_dht *dht, uint64_t wall_ms, dbr_time now);

/* ---- In: messages --------------------------------------------------------------- */

/* A request of `peer`. ANSWER or RESET follows with the same `stream`; a request that
 * adds a provider gets no answer. EBUSY: the event queue is full, call again later. */
int dbr_dht_request(struct dbr_dht *dht, uint64_t stream, const struct dbr_peer_id *peer,
                    debros_bytes message, dbr_time now);
/* The answer to SEND or PING. The message is empty for PING, and for a request without an
 * answer, once it has been written. Unknown numbers are ignored: the machine has stopped
 * waiting for them. */
void dbr_dht_answered(struct dbr_dht *dht, uint64_t request, debros_bytes message,
                      dbr_time now);
/* SEND or PING failed: there was no connection, no stream, or the peer does not support
 * the protocol. */
void dbr_dht_failed(struct dbr_dht *dht, uint64_t request, dbr_time now);

/* ---- In: the application -------------------------------------------------------- */

/* Each of these functions returns 0, and DONE follows exactly once with its token, which
 * must not be 0. Errors: EBUSY too many at the same time, EINVAL, ELIMIT, ENOMEM. */

/* Looks up the addresses of a peer: DONE with addrs. `anew`: ignores the addresses that
 * this node knows and asks all close peers, because some only know an old address.
 * ENOTFOUND. */
int dbr_dht_find_peer(struct dbr_dht *dht, uint64_t token, const struct dbr_peer_id *peer,
                      bool anew, dbr_time now);
/* Looks up the k peers that are closest to any bytes: DONE with peers. ENOTFOUND: nobody
 * answered. */
int dbr_dht_find_closest(struct dbr_dht *dht, uint64_t token, debros_bytes key,
                         dbr_time now);
/* Stores a signed value of this node under a key: on this node until it expires, and on
 * the k closest peers. It is sent to them again every records.values.republish_ms. DONE
 * with `stored`; EUNREACHABLE: only this node has it. A value that is refused returns the
 * error of dbr_dht_verdict_error() at once. */
int dbr_dht_put(struct dbr_dht *dht, uint64_t token, debros_bytes key,
                debros_bytes envelope, dbr_time now);
bool dbr_dht_remove(struct dbr_dht *dht, debros_bytes key); /* it is not republished any
                                                               more */
/* Looks up the best value: DONE with data. The lookup ends early when `quorum` peers (not
 * 0) have returned the same value. The closest peers that had no value, or an older one,
 * receive the best one. ENOTFOUND. */
int dbr_dht_get(struct dbr_dht *dht, uint64_t token, debros_bytes key, uint32_t quorum,
                dbr_time now);
/* Announces this node as a provider of the key until dbr_dht_unprovide(): DONE with
 * `stored`. */
int dbr_dht_provide(struct dbr_dht *dht, uint64_t token, debros_bytes key, dbr_time now);
bool dbr_dht_unprovide(struct dbr_dht *dht, debros_bytes key);
/* Looks up at least `want` providers, if there are that many: DONE with peers. Those that
 * most peers have named come first, because provider records are not signed. HINT reports
 * their addresses before. ENOTFOUND. */
int dbr_dht_find_providers(struct dbr_dht *dht, uint64_t token, debros_bytes key,
                           uint32_t want, dbr_time now);
void dbr_dht_cancel(struct dbr_dht *dht, uint64_t token); /* DONE will not follow */

/* ---- Out ------------------------------------------------------------------------ */

enum dbr_dht_event_type {
    DBR_DHT_EVENT_SEND,   /* send `data` to `peer`, at `addrs` if it is not connected; the
                             answer belongs to `request`. `one_way`: there is no answer */
    DBR_DHT_EVENT_PING,   /* check whether `peer` answers; it is connected or at `addrs`.
                             The result belongs to `request` */
    DBR_DHT_EVENT_CANCEL, /* the machine no longer waits for `request` to `peer` */
    DBR_DHT_EVENT_ANSWER, /* send `data` on `stream`, which stays open */
    DBR_DHT_EVENT_RESET,  /* reset `stream`: the request was malformed or refused */
    DBR_DHT_EVENT_HINT,   /* an answer says that `peer` is at `addrs`; remember it for a
                             while */
    DBR_DHT_EVENT_DONE,   /* `token`, `status` and the result; when a put fails with
                             ECONFLICT, the newer value */
    DBR_DHT_EVENT_VALUE_ROW,   /* `row`: dbr_dht_poll_row() returns events of these two
                                  types */
    DBR_DHT_EVENT_PROVIDER_ROW
};

struct dbr_dht_event {
    enum dbr_dht_event_type type;
    uint64_t request;
    uint64_t stream;
    uint64_t token;
    int status;
    bool one_way;
    struct dbr_peer_id peer;
    debros_bytes data;                 /* these three are valid until the next call */
    const struct dbr_multiaddr *addrs; /* at most DBR_DHT_PEER_ADDRS_MAX */
    size_t n_addrs;
    const struct dbr_peer_id *peers; /* the closest first */
    size_t n_peers;
    uint32_t stored; /* number of peers that have stored it */
    struct dbr_dht_row row;
    struct dbr_dht_query_stats stats;
};

bool dbr_dht_poll(struct dbr_dht *dht, struct dbr_dht_event *event);

/* Returns the next change for the tables on disk: VALUE_ROW or PROVIDER_ROW. The caller
 * may read it later; a row that changes several times is reported once. */
bool dbr_dht_poll_row(struct dbr_dht *dht, struct dbr_dht_event *event);
bool dbr_dht_has_rows(const struct dbr_dht *dht);
/* Call it when the tables were lost: both are cleared, and all rows are reported
 * again. */
void dbr_dht_tell_rows_again(struct dbr_dht *dht);

struct dbr_dht_counts {
    uint64_t sent;     /* own requests */
    uint64_t served;   /* requests of others that were answered */
    uint64_t refused;  /* requests of others that were refused */
    uint64_t answered; /* own requests that were answered */
    uint64_t failed;
    uint64_t bad;  /* answers that were malformed or did not match the request */
    uint64_t junk; /* peers in answers that were ignored, as in dbr_dht_query_stats */
};
const struct dbr_dht_counts *dbr_dht_counts(const struct dbr_dht *dht);
const struct dbr_dht_table *dbr_dht_table(const struct dbr_dht *dht);
const struct dbr_dht_records *dbr_dht_records(const struct dbr_dht *dht);

dbr_time dbr_dht_deadline(const struct dbr_dht *dht);
void dbr_dht_expire(struct dbr_dht *dht, dbr_time now);

#endif
