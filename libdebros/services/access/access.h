/* Who may do what: the access table, a copy in memory of some rows of _system. Every
 * entrance of a member asks it. Nobody asks it when a log entry is applied, because
 * replicas must never decide differently.
 *
 * The rows of the table `cluster` (no name contains a colon):
 *   may:NAMESPACE:PEER    "ROLES SINCE BY NOTE"
 *   ns:NAMESPACE:SETTING  a number; see struct dbr_access_namespace
 *   at:NAMESPACE          its group, if that is not 0; see cluster/directory.h
 *   groups, copied, open, clock, rules, gone:*   see struct dbr_access
 *   archived_until, archive_interval             the same
 *
 * A grant that expires has the Unix time after each role: "reader@1790000000". A member
 * of version 0.7 would not end it, and so it must not know this role. Queries return it
 * as "reader,@1790000000", of which clients of version 0.7 show the role. */
#ifndef DBR_ACCESS_ACCESS_H
#define DBR_ACCESS_ACCESS_H

#include "access/limits.h"
#include "access/roles.h"
#include "base/arena.h"
#include "base/hash.h"

#define DBR_GRANTS_MAX 32768 /* the size of their pool: see pools.h */

/* With partitions and dropped ones. A snapshot must be able to name all of a group. */
#define DBR_NAMESPACES_MAX 50000U
#define DBR_NAMESPACES_MANY 64U /* then _system gets a journal */

/* All rows must fit into one result, with those of the members. So from this size on,
 * requests add none. */
#define DBR_ACCESS_FULL_BYTES (14U << 20)
#define DBR_ACCESS_IS_FULL \
    "the cluster's namespaces, settings and grants have 14 MiB, which is the most: " \
    "erase namespaces, remove settings or revoke grants"

/* The first column of a row of DBR_ACCESS_QUERY. Rows with other numbers are skipped. */
enum dbr_access_row {
    DBR_ACCESS_OPERATOR = 1,
    DBR_ACCESS_GRANT,
    DBR_ACCESS_SETTING,
    DBR_ACCESS_NAMESPACE,
    DBR_ACCESS_GROUP,
    DBR_ACCESS_MARK,
    DBR_ACCESS_CHANGED_GRANT /* only in a patch; without roles it has ended */
};

/* The end of a note is cut off, so that all grants fit into one result. */
#define DBR_ACCESS_GRANT_VALUE \
    "CAST(substr(CAST(replace(value, '@', ',@') AS BLOB), 1, 160) AS TEXT)"
#define DBR_ACCESS_QUERY                                                                 \
    "SELECT 1, peer, '' FROM clients UNION ALL "                                         \
    "SELECT 2, substr(key, 5), " DBR_ACCESS_GRANT_VALUE " FROM cluster "                 \
    "WHERE key GLOB 'may:*' UNION ALL "                                                  \
    "SELECT 3, substr(key, 4), value FROM cluster WHERE key GLOB 'ns:*' UNION ALL "      \
    "SELECT 5, substr(key, 4), value FROM cluster WHERE key GLOB 'at:*' UNION ALL "      \
    "SELECT 6, key, value FROM cluster "                                                 \
    "WHERE key IN ('groups', 'copied', 'open', 'clock', 'rules', 'archived_until', "     \
    "'archive_interval') UNION ALL "                                                     \
    "SELECT 6, key, value FROM cluster WHERE key GLOB 'gone:*' UNION ALL "               \
    "SELECT 4, name, created FROM namespaces"

struct dbr_grant {
    struct dbr_grant *next; /* of the same key */
    const char *ns;
    uint32_t rights;
    const char *by;   /* the peer id of the admin */
    uint64_t expires; /* Unix time; 0: never */
    size_t n_bytes;   /* of its row */
    UT_hash_handle hh;
};

struct dbr_access_key {
    UT_hash_handle hh;
    struct dbr_peer_id peer;
    bool is_operator;
    struct dbr_grant *grants;
    size_t n_grants;
    struct dbr_grant *by_ns; /* all of them, once it has had many; else NULL */
};

/* A value of 0 means that there is no such row. */
struct dbr_access_namespace {
    UT_hash_handle hh;
    const char *name;
    uint64_t created; /* the log index; 0 while it is dropped */
    uint64_t dropped; /* Unix time */
    uint64_t erasing; /* the log index from which on it cannot come back */
    uint64_t read_only;
    bool rqlite_no_foreign_keys;
    uint64_t backup; /* ms between two automatic backups */
    uint64_t last_backup; /* Unix time */
    uint32_t group;       /* only in the table of group 0; it outlives the namespace */
    /* See cluster/moves/ns_move.h. */
    uint32_t moves_to;
    uint64_t moving; /* the log index behind which its writes wait */
    bool moved;      /* its reads wait too */
    /* See partitions.h. A partition has `partitions`, `read_only` and `limits` of its
     * parent. The parent is not `created` in a group that has only partitions of it. */
    uint32_t partitions;
    bool is_partition;
    struct dbr_limits limits;
    size_t n_bytes; /* of its rows, without grants */
};

/* A zeroed table is empty. */
struct dbr_access {
    struct dbr_access_key *keys;
    struct dbr_access_namespace *namespaces;
    uint64_t index;  /* it has all changes up to this log entry */
    bool is_current; /* false: it could not be read yet, and requests wait */
    uint64_t time;   /* Unix time, set by the owner: grants that have expired by then do
                        not count */
    uint64_t first_expiry; /* of all its grants; 0: none expires */
    bool has_groups;       /* group 0: it has the tables of the directory */
    bool has_partitions;   /* of any namespace */
    bool has_moves;        /* a row belongs to a move that has not ended */
    bool is_open;          /* another group: as its copy says */
    uint64_t clock_ms;     /* the target of a move: its clock begins here */
    uint64_t copied;       /* another group: the change of group 0 that it has copied */
    uint64_t archived_until;   /* group 0: Unix time; 0: there is no archive */
    uint64_t archive_interval; /* ms between two such notes of the archiver */
    uint32_t feature_level;
    uint32_t n_listed; /* namespaces, for DBR_NAMESPACES_MAX */
    size_t n_bytes;    /* of its rows, as a result counts them */
    bool has_journal;  /* journal.h; only a replica knows it */
    /* It has only `copied`, and the namespaces and grants with a plain change (journal.h)
     * since the table before. */
    bool is_patch;
    struct dbr_arena arena;
};

/* From the rows of DBR_ACCESS_QUERY. A malformed row gives no right. NULL: out of memory.
 */
struct dbr_access *dbr_access_create(const debros_result *rows, uint64_t index);
void dbr_access_destroy(struct dbr_access *access);
void dbr_access_finish(struct dbr_access *access);
/* False: out of memory, or `access` was not current. Then it is not current.
 * The grants of `patch` get the rights and the ends that `access` had for them. */
bool dbr_access_patch(struct dbr_access *access, struct dbr_access *patch);

/* Whether work for each namespace should be avoided. Then it usually has a journal. */
static inline bool dbr_access_is_large(const struct dbr_access *access)
{
    return access->has_journal || access->n_listed > DBR_NAMESPACES_MANY;
}

static inline bool dbr_access_is_full(const struct dbr_access *access)
{
    return access->n_bytes >= DBR_ACCESS_FULL_BYTES;
}

/* The time in the ROLES of a row; 0: there is none. */
uint64_t dbr_access_expiry_of(debros_bytes roles);
static inline bool dbr_grant_has_expired(const struct dbr_grant *grant, uint64_t time)
{
    return grant->expires != 0 && grant->expires <= time;
}

/* These three return NULL if there is none. They also find what has expired. */
const struct dbr_access_key *dbr_access_key(const struct dbr_access *access,
                                            const struct dbr_peer_id *peer);
const struct dbr_grant *dbr_access_grant(const struct dbr_access *access,
                                         const struct dbr_peer_id *peer, const char *ns);
const struct dbr_access_namespace *dbr_access_namespace(const struct dbr_access *access,
                                                        debros_bytes name);

/* The group of a namespace; 0 also if it is dropped, or does not exist. */
uint32_t dbr_access_group(const struct dbr_access *access, debros_bytes name);

/* The value of a limit that counts in `ns`; 0: there is no limit. */
uint64_t dbr_access_limit(const struct dbr_access *access, debros_bytes ns,
                          enum dbr_limit limit);

/* Whether the client has a right anywhere. */
bool dbr_access_admits(const struct dbr_access *access, const struct dbr_peer_id *client);
/* The rights of a client in `ns`, including its roles for all namespaces. In a
 * partition it has those of the parent. */
uint32_t dbr_access_rights(const struct dbr_access *access,
                           const struct dbr_peer_id *client, debros_bytes ns);
/* Like dbr_roles_check(), with the rights of `caller`. */
int dbr_access_check(const struct dbr_access *access, const struct dbr_caller *caller,
                     uint32_t needs, debros_bytes ns, const char *what,
                     debros_detail *why);
/* Whether `client` has a right in `before` that it does not have in `after`. */
bool dbr_access_has_lost(const struct dbr_access *before, const struct dbr_access *after,
                         const struct dbr_peer_id *client);

#endif
