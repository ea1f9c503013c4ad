/* What SQL requests and their answers are made of, inside the house. Statements and
 * results are the public structs, so that a local answer needs no conversion. */
#ifndef DBR_COMMAND_TYPES_H
#define DBR_COMMAND_TYPES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "access/roles.h"
#include "base/arena.h"
#include "base/bytes.h"
#include "base/shared.h"
#include "command/command.h"
#include "command/feature_gates.h"
#include "multi/multiaddr.h"
#include "multi/peer_id.h"

#define DBR_SQL_CLIENT_SIZE      16
#define DBR_SQL_MAX_NAME         63u                  /* bytes of a namespace's name */
#define DBR_SQL_MAX_TEXT         (16u << 20)          /* bytes of one statement's text, */
#define DBR_SQL_OLD_TEXT         (1u << 20)           /* before 0.9.5 */
#define DBR_SQL_MAX_STATEMENTS   250000u              /* of one transaction, */
#define DBR_SQL_OLD_STATEMENTS   1000u                /* before DBR_FEATURE_SCRIPTS */
#define DBR_SQL_MAX_ENTRY        (4u << 20)           /* bytes of one log entry, */
#define DBR_SQL_MAX_REQUEST      ((16u << 20) - 1024) /* and of a request on its way */
#define DBR_SQL_MAX_REPLY        (16u << 20)          /* bytes of one reply's results */
#define DBR_SQL_SYSTEM_NAMESPACE "_system"            /* the cluster's own tables */

#define DBR_SQL_REQUEST_HORIZON 100000U /* for so many entries, a write is remembered */

/* The SQL with which members of every version create a namespace begins so. */
#define DBR_SQL_ADD_NAMESPACE "INSERT INTO namespaces"

static inline debros_value dbr_sql_text(const char *text)
{
    return (debros_value){.type = DEBROS_TEXT, .as.bytes = dbr_bytes_str(text)};
}

static inline debros_value dbr_sql_blob(const void *data, size_t len)
{
    return (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes(data, len)};
}

static inline debros_value dbr_sql_integer(uint64_t value)
{
    return (debros_value){.type = DEBROS_INTEGER, .as.integer = (int64_t)value};
}

/* Names one request for ever: the log applies it once however often it is sent. */
struct dbr_sql_key {
    uint8_t client[DBR_SQL_CLIENT_SIZE]; /* random, one for each process's life */
    uint64_t seq;                        /* 1, 2, ... of that client */
};

static inline bool dbr_sql_key_equal(const struct dbr_sql_key *a,
                                     const struct dbr_sql_key *b)
{
    return a->seq == b->seq && memcmp(a->client, b->client, sizeof(a->client)) == 0;
}

/* What a step of an interactive transaction says about the lease (sql/lease/lease.h). It
 * is a field of the frame, which members before 0.8 ignore. */
enum dbr_lease_request {
    DBR_LEASE_NONE,
    DBR_LEASE_WANTED,
    DBR_LEASE_HELD,      /* wanted, and an earlier call has had it */
    DBR_LEASE_NEEDED,    /* held, and the transaction is too large to be replayed */
    DBR_LEASE_DONE,      /* the transaction ends without a commit */
    DBR_LEASE_ANNOUNCED, /* from the leader to a voter: the namespace uses leases */
    DBR_LEASE_ALIVE      /* a heartbeat of a holder between two calls */
};

/* Where a request comes from, for the lease. A tag names a transaction for all nodes of
 * its process. All is 0 if a client or member before 0.9.4 has sent the request. */
struct dbr_lease_scope {
    uint32_t tag;                        /* of its transaction, which sends heartbeats */
    uint32_t max_pause_ms;               /* of that one; 0: as its namespace says */
    uint32_t outer[DEBROS_TX_SCOPE_MAX]; /* tags of those that wait for this request */
    uint32_t pass_ms;                    /* it passes them after a pause of this length */
};

/* An entry at which the sender of a write has seen its namespace. The write is only for
 * that one: ECONFLICT if it has left this log, or was created later. Members before
 * 0.10.54 ignore it. */
struct dbr_sql_seen {
    uint64_t index;
    uint32_t log; /* as in dbr_sql_reply; 0: the write is for any with its name */
};

/* All statements run in one transaction, or none of them does. */
struct dbr_sql_transaction {
    struct dbr_sql_key key;
    /* On the way to the leader, and never in the log: */
    struct dbr_sql_key alias; /* the key that another try may have; seq 0: unknown */
    uint64_t confirmed;       /* the client has the answers to all its writes below it */
    uint64_t age_ms;          /* since its first try; 0: this is the first, or unknown */
    bool for_user;            /* somebody waits for it who can be told to try later */
    bool is_repeated;         /* it was sent before: there may be copies of it */
    bool knows_groups;        /* its member waits for the copies of a change of _system */
    uint32_t group;           /* see dbr_sql_read */
    uint32_t route_epoch;     /* the same */
    uint32_t partitions;      /* the same */
    struct dbr_sql_seen seen;
    enum dbr_lease_request lease;
    struct dbr_lease_scope scope;
    struct dbr_caller caller;
    bool is_restricted; /* the leader has found that the caller is not an admin */
    const char *ns;
    const debros_statement *statements;
    size_t n_statements;
    /* NULL, or for each statement the rows that it must affect (-1: any); another
     * number rolls all back with DEBROS_ECONFLICT. The cluster's own commands use it. */
    const int32_t *expect;
    struct dbr_shared *memory; /* of all this, if a job may hold it; else NULL */
};

/* Why last_insert_rowid() and changes() are refused where they would be 0. */
#define DBR_SQL_NO_EARLIER_WRITE                                                         \
    "last_insert_rowid() and changes() tell of statements in the same request: send "    \
    "them together, or use the numbers that came with the write's answer"

/* Names a staged change: command/staged.h. */
struct dbr_stage_id {
    uint64_t term;   /* of its leader */
    uint64_t number; /* 0: there is none */
};

/* What an entry changes in the database of a namespace. A large change takes several
 * entries, its parts, between which there is no other command. */
struct dbr_sql_pages {
    const char *ns;
    bool is_first;        /* part, */
    bool is_last;         /* or both */
    bool is_image;        /* all pages follow: what the database held does not matter */
    uint64_t number;      /* index of the first part; the database holds it as its own */
    uint32_t n_pages;     /* of the database after it */
    uint64_t sum_before;  /* pages/page_sum.h, of the database before the change, */
    uint64_t sum_after;   /* and after it: in the last part */
    uint64_t sum_replaced; /* first part of an image: of the leader's copy; 0: any */
    debros_bytes changes; /* pages/page_encoder.h */
    debros_bytes keys;    /* command/change.h: in the last part */
    uint64_t due_ms;   /* when the first key ends, by the cluster's clock; 0: none does */
    uint64_t clock_ms; /* the newest that keys were counted by */
    /* A commit record: `changes` and `sum_before` are of the database with these
     * pages. */
    struct dbr_stage_id staged;
};

/* One log entry. time_ms and seed answer SQLite's time and random functions: the seed of
 * transaction i is seed + i. */
struct dbr_sql_entry {
    uint32_t feature_level; /* enum dbr_sql_feature_level, or of a newer program */
    int64_t time_ms; /* unix time of the leader */
    /* Milliseconds that leaders have counted, each by its monotonic clock: see expiry.c.
     * 0: this one did not count yet. */
    uint64_t clock_ms;
    uint64_t seed;
    struct dbr_sql_transaction *transactions;
    size_t n_transactions;
    struct dbr_sql_pages *pages; /* what transactions have changed, where the leader ran
                                    them: since DBR_FEATURE_PAGES, in their place */
    size_t n_pages;
    bool has_more; /* the next command goes on: it is the next part of the same change */
};

/* A query. */
struct dbr_sql_read {
    const char *ns;
    debros_statement statement;
    enum debros_level level;
    uint32_t freshness_ms;
    uint64_t min_index; /* who answers waits until it holds this entry; 0: any */
    struct dbr_caller caller; /* of a request that a member passes on */
    uint64_t owner;           /* the same; see sql/owners.h */
    enum dbr_lease_request lease;
    struct dbr_lease_scope scope;
    uint64_t own_index; /* the last write of its client: see sql/route/own_writes.h */
    uint32_t min_log;   /* `log` of the reply that gave `min_index`; 0: not known */
    bool may_be_near; /* see near.h; it does not travel */
    uint32_t group;   /* 0: that of the namespace. Only members name one */
    uint32_t partitions; /* the count by which `ns` was chosen: sql/partition_check.h */
    /* what its client knows of the group: see sql/route/hints.h */
    uint32_t route_epoch;
    uint64_t min_copied; /* SYNC: the group answers when it has copied this change */
};

/* Whether an application that reads at this level takes the state of any replica. */
static inline bool dbr_sql_level_is_local(enum debros_level level)
{
    return level == DEBROS_NONE || level == DEBROS_AUTO;
}

/* An answer; owns its memory. */
struct dbr_sql_reply {
    int status;         /* 0 or DEBROS_E* */
    int reason;         /* of `status`: DEBROS_REASON_*, SQLite's code, or 0 */
    const char *detail; /* for people, "" for none */
    size_t failed;      /* number of the failed statement from 1, or 0 */
    bool is_recalled;   /* the write was done before: rows are missing. Not on the wire */
    bool has_groups;    /* of a write to _system: other groups may have to copy it */
    uint32_t partitions; /* of a refusal, because the request has another count */
    uint32_t log;        /* 1 + the group of `index`; 0: not known */
    uint64_t index;     /* log index of the write, or applied index that a read saw */
    debros_result *results;
    size_t n_results;
    debros_counters counters;  /* db/functions/counters.h */
    struct dbr_peer_id by;     /* the peer that has sent it; none: made here */
    struct dbr_peer_id leader; /* a hint whom to ask instead (sql.proto); or none */
    const struct dbr_multiaddr *leader_addrs; /* with /p2p */
    size_t n_leader_addrs;
    uint32_t route_epoch; /* 0: the next three say nothing. See sql/route/hints.h */
    uint32_t group;
    const struct dbr_peer_id *replicas;
    size_t n_replicas;
    struct dbr_arena arena; /* everything above lives here */
};

/* About the bytes of its encoding. */
size_t dbr_sql_transaction_size(const struct dbr_sql_transaction *transaction);
/* Whether a statement of it needs the clock of the cluster. */
bool dbr_sql_needs_clock(const struct dbr_sql_transaction *transaction);

/* Whether the text begins with DEBROS_STRICT_NAMES. */
static inline bool dbr_sql_is_strict(const char *text)
{
    return strncmp(text, DEBROS_STRICT_NAMES, sizeof(DEBROS_STRICT_NAMES) - 1) == 0;
}

struct dbr_sql_reply *dbr_sql_reply_create(void); /* NULL: out of memory */
void dbr_sql_reply_destroy(struct dbr_sql_reply *reply);
/* Sets status and formatted detail, drops reason and results. Returns `err`. */
#ifdef __GNUC__
__attribute__((format(printf, 3, 4)))
#endif
int dbr_sql_reply_fail(struct dbr_sql_reply *reply, int err, const char *format, ...);

/* Its bytes move into `arena`; false: out of memory. */
bool dbr_sql_value_keep(struct dbr_arena *arena, debros_value *value);
/* Deep copy into `arena`; false: out of memory. */
bool dbr_sql_statement_copy(struct dbr_arena *arena, debros_statement *to,
                            const debros_statement *from);

#endif
