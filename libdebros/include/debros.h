/* debros.h - the public C API of libdebros.
 *
 * Two rules apply to the whole header.
 *
 *   Requests.      Every operation uses a request struct that the caller owns. Set it to
 *                  zero, fill in the input fields, and submit it. The request, and all
 *                  memory that it points to, must stay valid and unchanged until its
 *                  callback has run. If the call returned 0, the callback runs exactly
 *                  once. If the call returned an error, it never runs.
 *
 *   Results.       The library owns everything that a callback receives. It is valid
 *                  until the callback returns. Copy what you want to keep.
 *
 * Threads. You can call every function from any thread, unless its comment says
 * otherwise. By default, no callback runs on a thread of the library: completed requests
 * wait in a queue, debros_event_fd() becomes readable, and debros_dispatch() runs the
 * callbacks on the calling thread. A program without an event loop can set
 * `callback_thread`: then the library runs the callbacks on one separate thread.
 * debros_wait() blocks until one request has completed. With `inline_callbacks`,
 * callbacks run on the node's own thread; this is for experts. A callback can call any
 * function except debros_dispatch() and debros_node_destroy(); see debros_may_wait().
 *
 * Functions return 0 or a negative DEBROS_E* code. A NULL node, or a request that is
 * submitted twice, is a programming error and fails an assertion.
 *
 * Frequent questions:
 *
 *   How does a client authenticate?  With its key: `identity_path` has its file or text.
 *       The cluster knows the keys of its members and its administrators. debros_init()
 *       creates the first admin key, operator.key, which allows everything. Both sides
 *       prove their keys when they connect, and the connection is encrypted. Other keys
 *       get roles: see debros_ns_grant().
 *   What are the size limits?  A statement: 16 MiB of text, 32,766 parameters. A
 *       transaction: 250,000 statements, 16 MiB. A row or a value: 64 MiB in the
 *       database, 16 MiB in a result. A result: 16 MiB, or any size with
 *       debros_sql_stream(). A key: 1 KiB, its value: 1 MiB. A message: 1 MiB less 4 KiB.
 *   Which SQL is refused?  Statements that use something outside of the database (ATTACH,
 *       load_extension()), and an index on the current time. docs/use/sql.md has the
 *       list. The error is EACCES, with the reason.
 *   Can a callback submit a request?  Yes, also the request that has just completed.
 *   In which order are concurrent writes applied?  In the order in which a thread submits
 *       them, if the leader does not change and has room. Otherwise some are sent again,
 *       and can be applied after later ones. Each write is applied once. If the order
 *       matters, use one transaction, or wait for each result. Writes of keys, and those
 *       of a debros_tx_scope, also pass SQL that waits for a lease. Drops, grants and
 *       settings keep their order only within one namespace.
 *   Can the program call fork()?  Yes. A running node stays with the parent. In the
 *       child, calls with this node return ESTATE, and debros_node_destroy() does
 *       nothing. The child does not keep its port or its folder, and can create its own
 *       nodes.
 *   Must a program stop its node before it ends?  No: acknowledged data is on disk. But
 *       after debros_stop(), the other members do not have to detect that the node is
 *       gone.
 *   Does the node leave the cluster with debros_stop()?  No: it stays a member, and
 *       continues when it starts again. debros_cluster_remove() removes a member.
 */
#ifndef DEBROS_H
#define DEBROS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#if defined(__GNUC__) && !defined(_WIN32)
#define DEBROS_API __attribute__((visibility("default")))
#else
#define DEBROS_API
#endif

/* ---- Version ------------------------------------------------------------- */

#define DEBROS_VERSION "0.10.54"

/* The version of the linked library, a static string. */
DEBROS_API const char *debros_version(void);

/* ---- Errors -------------------------------------------------------------- */

#define DEBROS_ERROR_MAP(X)                                                              \
    X(1, ENOMEM, "out of memory")                                                        \
    X(2, EINVAL, "invalid argument")                                                     \
    X(3, ESTATE, "not possible in the current state")                                    \
    X(4, EAGAIN, "more input is needed")                                                 \
    X(5, ECANCELED, "canceled by the caller or by shutdown")                             \
    X(6, ETIMEDOUT, "deadline passed")                                                   \
    X(7, ENOTFOUND, "not found")                                                         \
    X(8, ELIMIT, "a limit was reached")                                                  \
    X(9, EUNREACHABLE, "no peer could be reached")                                       \
    X(10, EPROTO, "the peer broke the protocol")                                         \
    X(11, EAUTH, "the peer could not be authenticated")                                  \
    X(12, ENOTLEADER, "another node leads the cluster")                                  \
    X(13, EQUORUM, "too few nodes answered")                                             \
    X(14, ESQL, "the database rejected the statement")                                   \
    X(15, ECONFLICT, "the state differs from the expected one")                          \
    X(16, EIO, "storage failed")                                                         \
    X(17, EACCES, "not permitted")                                                       \
    X(18, EBUSY, "a queue is full; try again later")                                     \
    X(19, ENOSPC, "no space left on the disk")                                           \
    X(20, EEXISTS, "exists already")                                                     \
    X(21, EINTERNAL, "internal error")

enum debros_error {
    DEBROS_OK = 0,
#define DEBROS_X(code, name, text) DEBROS_##name = -(code),
    DEBROS_ERROR_MAP(DEBROS_X)
#undef DEBROS_X
};

/* "ENOTFOUND" and "not found". Static strings for every value; never NULL. */
DEBROS_API const char *debros_err_name(int err);
DEBROS_API const char *debros_strerror(int err);

/* A reason is a number that is more exact than the error code. Programs can use the code
 * and the reason to decide what to do. Texts are for people, and can change.
 *
 *   0                     There is no reason, or an older member has answered.
 *   1 to 999,999          SQLite's extended result code (sqlite.org/rescode.html): 2067
 *                         is SQLITE_CONSTRAINT_UNIQUE. The low byte is the primary code:
 *                         19 is SQLITE_CONSTRAINT.
 *   1,000,001 and higher  The reasons below. Later versions can add more. */
enum debros_reason_code {
    /* The write was applied, but its result is lost. */
    DEBROS_REASON_RESULT_LOST = 1000001,
    /* The result is too large for one answer. If it was a write, it was applied. */
    DEBROS_REASON_RESULT_TOO_LARGE = 1000002,
    /* The write may have been applied, or may be applied later. */
    DEBROS_REASON_OUTCOME_UNKNOWN = 1000003,
    /* A query contains a statement that writes. */
    DEBROS_REASON_STATEMENT_WRITES = 1000004,
    /* The text contains no statement, or more than one. */
    DEBROS_REASON_STATEMENT_COUNT = 1000005,
    /* The statement needs another number of parameters. */
    DEBROS_REASON_PARAMETER_COUNT = 1000006,
    /* The transaction is too large: split it. */
    DEBROS_REASON_TRANSACTION_TOO_LARGE = 1000007,
    /* The namespace does not exist. */
    DEBROS_REASON_NO_SUCH_NAMESPACE = 1000008,
    /* The key does not exist. */
    DEBROS_REASON_NO_SUCH_KEY = 1000009,
    /* The state of the node is older than the read allows. */
    DEBROS_REASON_STALE_READ = 1000010,
    /* A member has no room for the write on its disk. */
    DEBROS_REASON_DISK_FULL = 1000011,
    /* The database has reached its limit, max_database_size. */
    DEBROS_REASON_DATABASE_FULL = 1000012,
    /* Too few voters of the cluster can be reached. */
    DEBROS_REASON_NO_MAJORITY = 1000013,
    /* No program listens at the address. */
    DEBROS_REASON_CONNECTION_REFUSED = 1000014,
    /* The cluster does not know the key of the caller. */
    DEBROS_REASON_UNKNOWN_KEY = 1000015,
    /* The node belongs to another cluster. */
    DEBROS_REASON_OTHER_CLUSTER = 1000016,
    /* A member has a version that does not know the request. */
    DEBROS_REASON_OLD_VERSION = 1000017,
    /* The key of the caller does not have the role that the request needs. */
    DEBROS_REASON_MISSING_ROLE = 1000018,
    /* The namespace, or the transaction, is read-only. */
    DEBROS_REASON_READ_ONLY = 1000019,
    /* The change would leave the cluster without an admin key that does not expire. */
    DEBROS_REASON_LAST_ADMIN = 1000020,
    /* EBUSY: the time ran out while another transaction held the lease, or a long write
     * held the namespace. */
    DEBROS_REASON_LOCKED = 1000021,
    /* ECONFLICT: the transaction has lost its lease, and others have written. */
    DEBROS_REASON_LEASE_LOST = 1000022,
    /* ECONFLICT: the lease ended with its leader, and others have written. */
    DEBROS_REASON_LEADER_CHANGED = 1000023,
    /* ELIMIT: the statement has run for longer than max_time of its namespace. */
    DEBROS_REASON_MAX_TIME = 1000024,
    /* ELIMIT: the statement needs more memory than max_memory of its namespace. */
    DEBROS_REASON_MAX_MEMORY = 1000025,
    /* ELIMIT: its temporary files would be larger than max_temp of its namespace. */
    DEBROS_REASON_MAX_TEMP = 1000026,
    /* The namespace holds its whole share of a pool, such as that of snapshots. */
    DEBROS_REASON_QUOTA = 1000027,
    /* EINVAL: the request needs one partition, and its keys can be in several. */
    DEBROS_REASON_SEVERAL_PARTITIONS = 1000028,
    /* EBUSY: the time ran out while the namespace moved to another group. */
    DEBROS_REASON_MOVING = 1000029,
    /* EIO: a file of the namespace is damaged, and no replica could repair it. */
    DEBROS_REASON_DAMAGED = 1000030,
    /* ENOTFOUND: the stream does not exist. */
    DEBROS_REASON_NO_SUCH_STREAM = 1000031,
    /* ENOTFOUND: the stream has no such consumer. */
    DEBROS_REASON_NO_SUCH_CONSUMER = 1000032,
    /* ECONFLICT: the receipt was used, or its message was taken again. The transaction
     * has ended, and another attempt would fail too. */
    DEBROS_REASON_STALE_RECEIPT = 1000033,
    /* The row changes of such a table cannot be captured. */
    DEBROS_REASON_CANNOT_CAPTURE = 1000034,
    /* EEXISTS: a table of the application has a name that streams need. */
    DEBROS_REASON_NAME_IN_USE = 1000035
};

/* Explains to people why a synchronous call failed: what failed, with which value, and
 * what to do. The text ends with a NUL, and is truncated if necessary. The caller owns
 * the struct. Functions that take one accept NULL. */
typedef struct debros_detail {
    char text[512]; /* the library uses the last four bytes */
} debros_detail;

/* The reason of the error in `detail`. */
DEBROS_API int debros_detail_reason(const debros_detail *detail);

/* ---- Small values -------------------------------------------------------- */

/* Bytes that somebody else owns. Without a NUL at the end. */
typedef struct debros_bytes {
    const uint8_t *data;
    size_t len;
} debros_bytes;

/* Milliseconds. As a timeout, 0 means the default of the node. */
typedef uint32_t debros_msec;
/* The timeout of an SQL request that may run for any time. It fails if there is no leader
 * for request_timeout. */
#define DEBROS_NO_DEADLINE (UINT32_MAX - 1)

/* ---- Configuration ------------------------------------------------------- */

typedef struct debros_node debros_node;

enum debros_log_level {
    DEBROS_LOG_ERROR,
    DEBROS_LOG_WARN,
    DEBROS_LOG_INFO,
    DEBROS_LOG_DEBUG
};

/* "error", "warn", "info", "debug": static strings, never NULL. */
DEBROS_API const char *debros_log_level_name(enum debros_log_level level);

/* One line of the log. All texts are valid UTF-8 without control characters. They are
 * valid until the callback returns. */
typedef struct debros_log_record {
    int64_t time_ms; /* Unix time in milliseconds */
    enum debros_log_level level;
    const char *module;  /* a word such as "swarm" */
    const char *peer;    /* the last eight characters of a peer id, or "" */
    const char *message; /* at most 1,023 bytes, without a newline */
} debros_log_record;

/* Any thread of the library can call it, but only one call runs at a time. It must not
 * block, and must not call the library. Except at level debug, repeated lines are
 * limited: if the same line about the same peer comes more than five times within ten
 * seconds, the rest becomes one line: "... 41 more like this in 10 s: ". */
typedef void (*debros_log_cb)(void *data, const debros_log_record *record);

/* Call debros_config_default() first, then change what you need. debros_node_create()
 * copies strings and arrays. Later versions add members at the end. `size` says which
 * members the program knows; the others have their defaults. Times are milliseconds and
 * sizes are bytes. "Not set" is 0 or NULL; a text that is NULL has its default. Flags are
 * false by default. */
typedef struct debros_config {
    size_t size;               /* set by debros_config_default() */
    /* clang-format off */
    /* BEGIN settings, generated by scripts/settings.py */
    /* The folder of the node, with its keys, log and databases. A client needs none. */
    const char *data_dir;
    /* The key of the node: its file, a pipe, or its text from `debros identity export`.
     * If not set: DATA_DIR/identity.key; a client without a folder has a temporary key in
     * memory. */
    const char *identity_path;
    /* If true, this is a client: it stores no data and does not vote. */
    bool client;
    /* If true, unauthenticated peers can use the standard protocols of libp2p, and
     * nothing else. */
    bool open;
    /* Listen addresses, such as /ip4/0.0.0.0/tcp/4001 or /ip4/0.0.0.0/udp/4001/quic-v1.
     * With port 0 the kernel chooses a port. At most 16 multiaddrs. If not set: the node
     * does not listen. */
    const char *const *listen;
    size_t n_listen;
    /* Nodes to dial again and again. Each address ends in /p2p/PEER_ID. At most 64
     * multiaddrs. If not set: a client can only ping and identify. */
    const char *const *bootstrap;
    size_t n_bootstrap;
    /* If true, the node finds members on the local network with multicast DNS (UDP port
     * 5353), and announces itself there. So nodes with changed addresses find each
     * other. */
    bool mdns;
    /* Protocol id of the DHT (Kademlia): a / and up to 79 printable ASCII characters.
     * Nodes that must find each other need the same id. Default: /debros/kad/1.0.0. */
    const char *kad_protocol;
    /* Addresses without /p2p that other nodes get instead of the listen addresses: for a
     * node behind a NAT or a port mapping. At most 8 multiaddrs. */
    const char *const *advertise;
    size_t n_advertise;
    /* Interval at which a node checks whether it has too few or too many connections.
     * From 1s to 1h. Default: 10s. */
    debros_msec discovery_interval;
    /* Number of parallel dials if a node has too few connections. From 1 to 64. Default:
     * 3. */
    uint32_t discovery_dials;
    /* With fewer connections than this, a node dials known peers. It must not be above
     * high_water. From 1 to 65536. Default: 8. */
    uint32_t low_water;
    /* With more connections than this, a node closes unused ones. max_connections limits
     * both water marks. From 1 to 65536. Default: 64. */
    uint32_t high_water;
    /* A join token for a node with a new folder, or an access code for a client. */
    const char *invite;
    /* Maximum number of connections. From 1 to 65536. Default: 256. */
    uint32_t max_connections;
    /* Maximum number of pending requests; more are refused (EBUSY). From 1 to 1048576.
     * Default: 4096. */
    uint32_t max_pending;
    /* Microseconds for which a busy node polls for more work before it sleeps: a shorter
     * latency for more CPU time. With 0 it never polls. From 0 to 1000. Default: 100. */
    uint32_t busy_poll;
    /* Maximum number of connections with the same key. From 8 to 65536. If not set: half
     * of max_connections. */
    uint32_t max_connections_per_key;
    /* Bytes of memory for unsent and incomplete messages of all peers together. From
     * 32MiB to 1TiB. If not set: a quarter of the memory of the machine. */
    uint64_t max_memory;
    /* Default timeout of a request. At least 1ms. Default: 30s. */
    debros_msec request_timeout;
    /* Silence of the leader after which another voter starts an election. From 100ms to
     * 1m. Default: 1s. */
    debros_msec election_timeout;
    /* Time for which a client, or a node that joins, tries all addresses to reach a
     * member. At least 1ms. Default: 30s. */
    debros_msec connect_timeout;
    /* Longest pause between two attempts to connect. After this time without an answer, a
     * client also sends its request to another member. At least 1ms. Default: 5s. */
    debros_msec retry_delay;
    /* How often a client sends a request again. The request is applied only once. From 0
     * to 100. Default: 3. */
    uint32_t retry_attempts;
    /* Number of members that a client is connected to, including the leader. From 1 to
     * 16. Default: 3. */
    uint32_t client_connections;
    /* Microseconds for which a client polls for an answer before it sleeps. With 0 it
     * never polls. From 0 to 1000. Default: 300. */
    uint32_t client_busy_poll;
    /* Maximum rate for sending snapshots to members that are far behind, in bytes per
     * second for all members together. From 256KiB to 16GiB. Default: 64MiB. */
    uint64_t snapshot_rate;
    /* Size of the chunks in which a member fetches a snapshot, in bytes. From 4KiB to
     * 256KiB. Default: 256KiB. */
    uint32_t snapshot_chunk;
    /* If true, a thread of the library runs the callbacks. */
    bool callback_thread;
    /* If true, callbacks run on the node's own thread: no other thread must wake up, and
     * requests from a callback are sent at once. The node cannot work meanwhile, so
     * callbacks must never block. Not together with `callback_thread`. */
    bool inline_callbacks;
    /* Log level: error, warn, info or debug. Default: warn. */
    enum debros_log_level log_level;
    /* NULL: no log. */
    debros_log_cb log;
    void *log_data;
    /* Silence of a voter or standby after which another member replaces it. The value of
     * the leader counts. From 1s to 24h. Default: 20s. */
    debros_msec replace_after;
    /* If true, a thread in debros_wait() runs only the callback of its own request. All
     * others wait for debros_dispatch(). For programs whose event loop owns the data that
     * callbacks use. */
    bool only_dispatch;
    /* Interval at which a node makes a backup of each namespace. At least 1s. If not set:
     * no automatic backups. */
    debros_msec backup_interval;
    /* Folder for automatic backups. They are SQLite files with names such as
     * NAME-20261231T235959Z.db. If not set: backups/ in the folder of the node. */
    const char *backup_dir;
    /* Number of intervals for which a node keeps its automatic backups of each namespace.
     * From 1 to 10000. Default: 7. */
    uint32_t backup_keep;
    /* Limit for the database of each namespace in bytes, without the free space of
     * deleted rows. Above it, SQL that can make the database grow is refused (ENOSPC);
     * DELETE and DROP work. The value of the leader counts. From 1MiB to 16TiB. If not
     * set: no limit. */
    uint64_t max_database_size;
    /* If true, other libp2p programs cannot use the raw topics of pub/sub at this
     * member. */
    bool disable_gossipsub;
    /* If true, a name in double quotes is never a text in the SQL of this program: an
     * unknown column is an error. */
    bool strict_names;
    /* Limit for the log that a node keeps for a member that is behind, in bytes. A member
     * that has missed more fetches a snapshot. A node never uses more than a quarter of
     * its free disk space for this. From 1MiB to 16TiB. If not set: the size of all
     * databases, but at least 64MiB. */
    uint64_t max_retained_log;
    /* Disk space that writes must leave free on this node, in bytes. Only deletions,
     * locks and changes of the cluster may use it. From 1MiB to 16TiB. If not set: 5 % of
     * the disk, from 32MiB to 1GiB, but at most an eighth of the disk. */
    uint64_t disk_reserve;
    /* A member logs each request that takes longer, with its caller, namespace and SQL.
     * At least 1ms. Default: 1s. */
    debros_msec slow_request;
    /* The URL at which this member serves HTTP, such as https://db1.example.org. The list
     * of the members shows it. */
    const char *http_url;
    /* Number of members that vote: 3, 5 or 7. The cluster works while fewer than half of
     * them are down. The value of the leader counts. From 3 to 7. Default: 3. */
    uint32_t voters;
    /* Hours in which a member reads all pages of its databases once, to find and repair
     * damage. With 0 it checks only the pages that it uses. From 0 to 8760. Default:
     * 168. */
    uint32_t scrub_hours;
    /* The name of this member in lists, messages and commands: up to 63 letters, digits,
     * dots, hyphens and underscores. If not set: the name of the host. */
    const char *node_name;
    /* A name for the members that can fail together with this one, such as a rack or a
     * data center. The voters of each group are spread over the zones. If not set: the
     * member is a zone of its own. */
    const char *zone;
    /* Time for which a voter promises its leader to elect no other. Meanwhile the leader
     * answers linearizable reads without asking the voters. This relies on clocks that
     * never stand still, and can delay a failover by this time. Set it on all members.
     * From 10ms to 1s. If not set: the leader asks the voters for each read. */
    debros_msec read_lease;
    /* END settings */
    /* clang-format on */
} debros_config;

/* Fills the first `size` bytes with the defaults. `size` is sizeof(debros_config) in the
 * program that calls it. */
DEBROS_API void debros_config_init(debros_config *config, size_t size);
/* The same without the size. The macro passes the size. The function is for programs that
 * were compiled with an earlier version: it fills only the members of that time. */
DEBROS_API void debros_config_default(debros_config *config);
#define debros_config_default(config) debros_config_init((config), sizeof(debros_config))

/* Checks `config` in the same way as debros_node_create(), but creates no node and uses
 * neither files nor the network. Errors: EINVAL with detail, ENOMEM. */
DEBROS_API int debros_config_check(const debros_config *config, debros_detail *detail);

/* ---- A new cluster --------------------------------------------------------- */

/* Creates a new cluster of one node in config->data_dir: the folder, identity.key (the
 * key of the node), operator.key (the admin key, which allows everything), the id of the
 * cluster, and the first log entries. Synchronous. The node must not run. Errors: EEXISTS
 * the folder already contains a cluster; EIO; EINVAL no data_dir. */
DEBROS_API int debros_init(const debros_config *config, debros_detail *detail);
/* The same, for a cluster that gets the backups of a lost one. Its log indexes begin at a
 * number that rises with the clock. So its versions and lock numbers are above those of
 * the lost cluster. Another error: ESTATE the clock of this machine cannot be right. */
DEBROS_API int debros_init_for_restore(const debros_config *config,
                                       debros_detail *detail);

/* The result of debros_recover(). */
typedef struct debros_recovery {
    bool only_look;     /* in: change nothing */
    uint64_t index;     /* of the last log entry */
    int64_t time_ms;    /* Unix time of the last write in this folder; 0: unknown. Later
                           writes are lost */
    char members[8192]; /* addresses of the other members, one in each line */
    /* Raft groups with namespaces, of which the folder has no replica. */
    uint32_t n_lost_groups;
    bool may_lose_groups; /* in: these begin empty, and no group waits for its members */
    /* in: above 0, only this group has lost its majority. At the next start its replica
     * in the folder founds a new group, and the member stays in its cluster. Start it
     * within an hour. */
    uint64_t group;
    /* in: above 0, the folder groups/GROUP-REPLICA founds it. That replica may have
     * stopped, and may be of a group from which `group` was recovered. */
    uint64_t replica;
    uint64_t term; /* of the last log entry. Compare folders by it, then by `index` */
    bool may_lose_writes; /* in: also those that a member has which answers */
    bool asks_members;    /* in: `only_look` fails with ECONFLICT as a recovery would */
    /* Groups whose only voter is in the folder. They have gone on with its data, and the
     * replicas of other members stop. 0 with `only_look`. */
    uint32_t n_lone_groups;
    bool is_old_copy; /* in: such a voter stops instead, and its group waits for them */
    uint64_t reserved[2];
} debros_recovery;

/* Disaster recovery: use it if a majority of the voters is lost for ever, so that no
 * write can succeed. The member in config->data_dir becomes a new cluster with another
 * id. It has all entries of its log, also those that no other member had confirmed. Other
 * members join again with debros_keep_groups(); the groups above 0 wait for that. Their
 * admin keys end, unless no other admin is left. Join tokens and access codes end too.
 * Synchronous. Keep a copy of the folder. Without `may_lose_writes` it fails with
 * ECONFLICT if another member answers; with `group`, if that has a better replica, or the
 * group has a majority. Other errors: EBUSY the node runs; ENOTFOUND no cluster;
 * ESTATE the folder has no replica; EIO; EINVAL. */
DEBROS_API int debros_recover(const debros_config *config, debros_recovery *recovery,
                              debros_detail *detail);

/* Prepares the stopped member in config->data_dir to join the cluster that
 * debros_recover() has made on another member. It keeps its key and its replicas of the
 * groups above 0. Then start it with a join token as `invite`. Synchronous. Errors: EBUSY
 * the node runs; ENOTFOUND no cluster; EIO; EINVAL. */
DEBROS_API int debros_keep_groups(const debros_config *config, debros_detail *detail);

/* ---- Start and stop of a node ---------------------------------------------- */

/* Checks and copies `config`. Reads the identity if there is one, but no other file, and
 * does not use the network. Errors: EINVAL with detail, ENOMEM. */
DEBROS_API int debros_node_create(debros_node **out, const debros_config *config,
                                  debros_detail *detail);

/* Stops the node if it runs, completes every pending request with ECANCELED, runs their
 * callbacks on the calling thread, and frees the node. Accepts NULL. Blocks. Never call
 * it in a callback, or while another thread uses debros_next() or its event. Call
 * debros_stop() first, which ends each feed, and wait for that thread. */
DEBROS_API void debros_node_destroy(debros_node *node);

/* ---- Requests ------------------------------------------------------------- */

/* The first member of every request struct. Set it to zero before the first use. */
typedef struct debros_req {
    void *data;          /* for you; the library never reads it */
    debros_msec timeout; /* in: 0: the default of the node */
    const char *detail;  /* in the callback: a text about the error, or NULL. After a call
                            that returned an error: the reason, valid as long as the
                            node */
    void *reserved[3];   /* for the library, while the request is pending */
    uint64_t min_index;  /* in: reads of SQL or keys wait until the node has applied this
                            log entry. The result of a write contains its entry, so the
                            read sees this write, whoever made it. ETIMEDOUT: the entry
                            did not arrive. 0: do not wait. Each group has its own log:
                            use only entries of namespaces in the same group */
} debros_req;

typedef void (*debros_req_cb)(debros_req *req, int status);

/* The reason of the status of `req`. Call it in the callback, after debros_wait(), or
 * after a call that returned an error, but before `req` is submitted again. 0 after a
 * success. */
DEBROS_API int debros_reason(const debros_req *req);

/* Cancels a request. Its callback still runs exactly once: with ECANCELED, or with the
 * real result if this came first. A canceled write can still be applied. If the request
 * has already completed, nothing happens; its memory must be valid. */
DEBROS_API void debros_cancel(debros_node *node, debros_req *req);

/* A descriptor that is readable while completed requests wait. Watch it, or read and
 * close a duplicate of it, and then call debros_dispatch(). -1 with `callback_thread` and
 * `inline_callbacks`. On Windows it is a SOCKET. */
DEBROS_API int debros_event_fd(const debros_node *node);

/* Runs the callbacks of completed requests on the calling thread: at most `max`, or all
 * of them for 0. Returns how many ran. ESTATE with `callback_thread` and
 * `inline_callbacks`. */
DEBROS_API int debros_dispatch(debros_node *node, size_t max);

/* Blocks until `req` has completed and its callback has run. Runs other callbacks
 * meanwhile. Returns the status of the request. If its `cb` is NULL, its results stay
 * valid until debros_release(), or until it is submitted again. With a callback, this
 * holds only if the callback had not ended before this call. */
DEBROS_API int debros_wait(debros_node *node, debros_req *req);

/* Waits like debros_wait() for a request without a callback, but at most `timeout_ms`.
 * True: it has completed, and debros_wait() gives its status. False: it goes on. */
DEBROS_API bool debros_wait_for(debros_node *node, debros_req *req,
                                debros_msec timeout_ms);

/* Promises that this thread submits `req` next, without a callback, and then waits for it
 * at once. A client can then leave the sending to the wait, which saves system calls. */
DEBROS_API void debros_will_wait(debros_req *req);
/* The same promise, for work that callbacks must not delay, such as the renewal of a
 * lock. The wait runs no callback, and does not wait for earlier ones. */
DEBROS_API void debros_will_wait_alone(debros_req *req);

/* False in a callback with `inline_callbacks`: the node stands still there, so waiting
 * for it is a programming error. Other callbacks can wait for another request. While one
 * does so with `callback_thread`, debros_wait() can return before earlier callbacks. */
DEBROS_API bool debros_may_wait(const debros_node *node);

/* Frees the results that `req` still has after debros_wait(). You can call it twice. */
DEBROS_API void debros_release(debros_node *node, debros_req *req);

/* Starts a node. You can start a node only once. Status 0: a node has loaded its
 * identity, recovered its storage, and listens; a client is connected with at least one
 * member. Errors: ESTATE the data_dir does not belong to a cluster; EBUSY the port or the
 * data_dir is in use; EEXISTS an invite for a data_dir that belongs to another cluster;
 * EIO; EUNREACHABLE a client has not reached a member within connect_timeout, the detail
 * has the error of each address; EAUTH; EACCES. */
DEBROS_API int debros_start(debros_node *node, debros_req *req, debros_req_cb cb);

/* Stops a node: transfers leadership to another voter, closes connections, and writes
 * everything to disk. New requests are refused at once (ESTATE). Pending requests have up
 * to three seconds, then they get ECANCELED. Queued messages are sent in the same time.
 * This callback is the last one. ESTATE: the node does not run. */
DEBROS_API int debros_stop(debros_node *node, debros_req *req, debros_req_cb cb);

/* 0 while the node starts or runs; ESTATE before and after that. If a node cannot
 * continue, for example because its disk fails, it completes all pending requests with
 * this error and stops by itself. Then this function returns the error, with detail.
 * Never blocks. */
DEBROS_API int debros_node_check(debros_node *node, debros_detail *detail);

/* Makes a handle of a member that acts for another key, such as that of an HTTP token.
 * Each call with the handle has the roles of the peer id `peer`, exactly as if a client
 * with this key had made it. It is cheap: it has no thread and no connection.
 *
 *   - Its callbacks run where those of `node` run.
 *   - debros_node_check() also says whether this member knows a role of the key. If not:
 *     EACCES with DEBROS_REASON_UNKNOWN_KEY. It asks no other node, so it can miss a
 *     change of the last moment; debros_whoami() does ask the leader.
 *   - While this member is behind its leader, a key that it would refuse can get EBUSY.
 *   - Calls that need the private key get EACCES: those with a seal, debros_dht_put(),
 *     and a publish on a raw topic. So do debros_ping(), debros_identify(),
 *     debros_start(), debros_stop() and this function.
 *   - One key gets only a share of the requests, transactions and feeds of the node.
 *     Beyond it, the reason is DEBROS_REASON_QUOTA.
 *   - debros_node_destroy() frees the handle, also in a callback. It does not block, and
 *     requests and feeds go on. Free all handles before `node`.
 *
 * Errors: EINVAL `peer` is not a peer id; ESTATE `node` is a client; ENOMEM. */
DEBROS_API int debros_node_as(debros_node *node, const char *peer, debros_node **out);

/* For a server that divides its own memory or threads between namespaces: names the one
 * that pays for a request of `handle` about `ns`. That is `ns` if the key has a role
 * there, else "*" if it has one for all, else another of its namespaces. So neither more
 * keys nor other names give a tenant a larger share. "": this member knows no role of the
 * key, or `handle` is not of debros_node_as(). It gives no right, and never blocks. */
DEBROS_API void debros_node_payer(debros_node *handle, const char *ns, char payer[64]);

/* The peer id of the node as text, valid until debros_node_destroy(). "" until the
 * identity is known: after create, if it is in memory or on disk, else in the callback of
 * start. */
DEBROS_API const char *debros_node_peer_id(const debros_node *node);

/* Listen address number `i`: a complete multiaddr with the real port and /p2p/ID; NULL
 * after the last one. Valid from the callback of start until debros_node_destroy(). */
DEBROS_API const char *debros_node_listen_addr(const debros_node *node, size_t i);

/* Reads an identity without a node. Like `identity_path`, `path` is a key file, a pipe or
 * the text of a key. Writes the peer id as text, at most 64 bytes with its NUL. Errors:
 * ENOTFOUND, EIO, EINVAL the key is damaged (a file is never replaced). */
DEBROS_API int debros_identity_read(const char *path, char peer_id[64],
                                    debros_detail *detail);

/* Creates a key file that only its owner can read, and writes its peer id. Errors:
 * EEXISTS (a key is never replaced), ENOTFOUND the folder is missing, EACCES, EIO. */
DEBROS_API int debros_identity_new(const char *path, char peer_id[64],
                                   debros_detail *detail);

/* Writes the text of a key, "debros-key-...", with a NUL. It is as secret as the file.
 * `path` and the errors are those of debros_identity_read(). */
DEBROS_API int debros_identity_export(const char *path, char text[128],
                                      debros_detail *detail);

/* ---- Secrets as text ------------------------------------------------------- */

enum debros_secret {
    DEBROS_SECRET_NONE,
    DEBROS_SECRET_JOIN_TOKEN,
    DEBROS_SECRET_ACCESS_CODE,
    DEBROS_SECRET_KEY,
    DEBROS_SECRET_HTTP_TOKEN
};

/* The secret that `text` begins like; the rest can be damaged. White space in a secret is
 * ignored, here and in all other calls. */
DEBROS_API enum debros_secret debros_secret_kind(const char *text);

/* Replaces each secret in a message by "(not shown)", also a damaged or truncated one.
 * The text never gets longer. The library does this with its own errors and log lines. */
DEBROS_API void debros_hide_secrets(char *text);

/* Writes the peer id of the key that an HTTP token stands for: see debros_ns_token().
 * EINVAL: the text is not such a token. */
DEBROS_API int debros_http_token_peer(const char *token, char peer_id[64]);

/* ---- Replicated SQL -------------------------------------------------------- */

enum debros_value_type {
    DEBROS_NULL,
    DEBROS_INTEGER,
    DEBROS_REAL,
    DEBROS_TEXT,
    DEBROS_BLOB
};

typedef struct debros_value {
    enum debros_value_type type;
    union {
        int64_t integer;
        double real;
        debros_bytes bytes; /* TEXT (UTF-8) and BLOB */
    } as;
} debros_value;

/* SQLite takes "name" for a text if there is no such column. In a statement that begins
 * with this comment, that is an error. The setting `strict_names` adds it to all. */
#define DEBROS_STRICT_NAMES "/*strict_names*/"

/* One SQL statement of up to 16 MiB. The parameters replace ?, ?NNN and named parameters
 * by position, and their number must match. */
typedef struct debros_statement {
    const char *sql;
    const debros_value *params;
    size_t n_params;
} debros_statement;

/* The result of one statement. The cell in row r, column c is cells[r * n_columns +
 * c]. */
typedef struct debros_result {
    const char *const *columns; /* names */
    const char *const *types;   /* declared types; "" for an expression without a type */
    const debros_value *cells;
    size_t n_columns;
    size_t n_rows;
    int64_t rows_affected;
    int64_t last_insert_id;
} debros_result;

/* The consistency level of a query: which writes that were acknowledged before it began
 * does it see? */
enum debros_level {
    /* The default: all of them. The leader asks the voters whether it is still the
     * leader. Concurrent queries share this check, and nothing is written. With the
     * setting `read_lease` the answers of the voters are valid for a time. */
    DEBROS_LINEARIZABLE,
    /* The writes that this node (a client: its member) has applied. They can be old;
     * `freshness` limits their age. Needs no leader and no other node. A client's member
     * waits a moment for the last write of this client. */
    DEBROS_NONE,
    /* The writes that the leader has applied, without a check that it is still the
     * leader. A leader that was cut off does not see the writes of its successor, for at
     * most about two election timeouts. */
    DEBROS_WEAK,
    /* All of them, with an entry in the log: as slow as a write. For comparisons. */
    DEBROS_STRONG,
    /* WEAK if the node that answers is a voter, else NONE (with `freshness`). */
    DEBROS_AUTO
};

typedef struct debros_sql debros_sql;
typedef void (*debros_sql_cb)(debros_sql *req, int status);

struct debros_sql {
    debros_req base;
    const char *ns; /* namespace; NULL: "default" */
    const debros_statement *statements;
    size_t n_statements;      /* exec: 0 to 250,000, one transaction; query: 1 */
    enum debros_level level;  /* query */
    debros_msec freshness;    /* query, NONE and AUTO: the maximum age of the state.
                                 ESTATE if the node has not had the state of the leader
                                 within this time; 0: any age. The leader is always fresh.
                                 Heartbeats come ten times in an election timeout, so a
                                 shorter time often fails */
    /* out */
    const debros_result *results; /* one for each statement */
    size_t n_results;
    uint64_t index;   /* the Raft log entry of the write, or the last one that a read
                         saw */
    size_t failed;    /* ESQL: the number of the statement that failed, from 1 */
    debros_sql_cb cb; /* for the library */
};

/* Runs all statements as one replicated transaction, or none of them. Status 0: the
 * transaction is on disk at a quorum, and applied. It is applied once, even if the
 * library had to send it several times. EIO with DEBROS_REASON_RESULT_LOST: it was
 * applied, but a connection or the leader was lost before the returned rows arrived.
 * ETIMEDOUT, ECANCELED, ENOMEM: the outcome is unknown; statements that still run are
 * stopped. Other errors: ESQL with the text of SQLite and the number of the statement,
 * EACCES for a forbidden statement, EINVAL for a wrong number of parameters, ENOTFOUND
 * the namespace does not exist, ELIMIT, EUNREACHABLE, EQUORUM, ENOSPC. */
DEBROS_API int debros_sql_exec(debros_node *node, debros_sql *req, debros_sql_cb cb);

/* Runs statements[0], which must not write (EINVAL if it does). With level DEBROS_NONE
 * and without a callback, a short query has completed when this returns. Errors: those of
 * exec, and ESTATE: the state of the node is older than `freshness`. */
DEBROS_API int debros_sql_query(debros_node *node, debros_sql *req, debros_sql_cb cb);

/* Runs one statement that reads or writes. If debros_sql_is_write() is true, this is
 * debros_sql_exec(). Every other statement is sent as a query. It is sent again as a
 * write only if SQLite on the member says that it writes. Errors: those of both calls. */
DEBROS_API int debros_sql_run(debros_node *node, debros_sql *req, debros_sql_cb cb);

/* True if the grammar shows that the statement is not a read: it changes data or the
 * schema, or controls a transaction. False for reads, for NULL, and if it is not certain.
 * Do not use it for access control. */
DEBROS_API bool debros_sql_is_write(const char *sql);

/* debros_sql_exec() and debros_sql_query() for a thread that waits for the result: they
 * return when it is there, with its status. Results and `base.detail` are valid until
 * debros_release(), which you must call after a success and after an error.
 * `base.timeout` limits the wait. ESTATE in a callback of the node, which would wait for
 * itself. */
DEBROS_API int debros_sql_exec_now(debros_node *node, debros_sql *req);
DEBROS_API int debros_sql_query_now(debros_node *node, debros_sql *req);

/* Describes the tables of the namespace `ns`. `statements` stays empty; `level` and
 * `freshness` work as in a query. results[0] has a row for each table and view, in the
 * order of their creation, followed by a row for each of its columns, indexes and
 * triggers. The columns are as follows; later versions can add more at the end:
 *   table      the table or view
 *   kind       "table", "view", "column", "index" or "trigger"
 *   name       the name of this table, view, column, index or trigger
 *   type       of a column: its declared type; of a virtual table: "virtual"; of a unique
 *              index: "unique"; else ""
 *   not_null   of a column: 1 or 0; else NULL
 *   default    of a column: an expression, or NULL
 *   key        of a column: its position in the primary key, from 1; 0: not part of it
 *   refers_to  of a column: the target of its foreign key, "customer(id)"; of an index:
 *              its columns, "name, year"; or NULL
 *   sql        the statement that created it; NULL if it is part of the table's statement
 * A view has no rows for its columns: query the view to get their names. Errors: those of
 * a query. */
DEBROS_API int debros_sql_schema(debros_node *node, debros_sql *req, debros_sql_cb cb);

/* Describes statements[0] without running it. Its parameters are ignored; `level` and
 * `freshness` work as in a query. A reader can describe a write. There are three results:
 *   results[0]  no rows, but the columns and the declared types of its result
 *   results[1]  a row for each parameter, in their order: its name, such as ":id" or
 *               "?2", or NULL for a plain ?
 *   results[2]  one row with two integers, 1 or 0: it only reads; it is an EXPLAIN
 * Errors: those of a query; ESTATE with DEBROS_REASON_OLD_VERSION. */
DEBROS_API int debros_sql_describe(debros_node *node, debros_sql *req, debros_sql_cb cb);

/* The text of the error of an SQL request without the number of the statement before it,
 * so SQLite's own text for ESQL. It is a part of `base.detail`, or "". */
DEBROS_API const char *debros_sql_message(const debros_req *req);

enum debros_counters_flag {
    DEBROS_COUNTERS_KNOWN = 1,   /* the leader has sent them */
    DEBROS_COUNTERS_ID = 2,      /* the transaction has set `last_insert_id`, */
    DEBROS_COUNTERS_CHANGES = 4, /* and `changes` */
    DEBROS_COUNTERS_LOST = 8     /* the write has run, but its first answer was lost */
};

/* What a transaction has done so far to last_insert_rowid(), changes() and
 * total_changes(). As in SQLite, statements that have failed count too. */
typedef struct debros_counters {
    unsigned flags;
    int64_t last_insert_id;
    int64_t changes;
    int64_t total_changes; /* what it has added */
} debros_counters;

/* For a driver that acts as one SQLite connection. Call it while the results or the
 * error of `req` are valid. The leader sends them only if a statement has asked for
 * them: see "Counters" in docs/internals/protocols.md. */
DEBROS_API void debros_sql_counters(debros_node *node, const debros_sql *req,
                                    debros_counters *out);

/* ---- Interactive transactions ------------------------------------------------------ */

/* A transaction over several calls: read, decide, write, commit. It is serializable. If
 * another write changes a result that it has seen, a later call gets ECONFLICT: nothing
 * is written, and you run the transaction again. It can be open for 5 minutes.
 *
 * Without flags nobody waits for it. A program that cannot run it again takes the lease
 * on the writer of the namespace: other writes wait until it ends, and so it has no
 * conflict. While others wait, it loses the lease after one pause of max_pause (20 s), or
 * when its process is silent for 2 s. A call whose time runs out in the queue gets EBUSY
 * with DEBROS_REASON_LOCKED. See docs/use/transactions.md. */
typedef uint64_t debros_tx;

enum debros_tx_flag {
    /* begin: a write gets EACCES. All reads see one state, whatever others write. */
    DEBROS_TX_READ_ONLY = 1,
    /* run: last_insert_id is 0. Then it is no conflict if another INSERT takes that id.
     */
    DEBROS_TX_NO_INSERT_ID = 2,
    /* begin: takes the lease at its first write or savepoint, like BEGIN in SQLite. */
    DEBROS_TX_DEFERRED = 4,
    /* begin: takes the lease at its first statement, like BEGIN IMMEDIATE. */
    DEBROS_TX_IMMEDIATE = 8,
    /* begin: like DEFERRED, but reads before that are outside the transaction. Each sees
     * the newest state, and none can conflict. */
    DEBROS_TX_READ_COMMITTED = 16,
    /* run: takes the lease first, and sees the newest state, like SELECT FOR UPDATE. */
    DEBROS_TX_FOR_UPDATE = 32,
    /* run: debros_sql_describe(), with the schema that the transaction sees. */
    DEBROS_TX_DESCRIBE = 64,
    /* begin, beside another flag: the calls come from another process, for example by
     * HTTP. Nothing shows that it is alive, so a pause may take at most 5 s. No write
     * passes it because of a debros_tx_scope. */
    DEBROS_TX_REMOTE = 128,
    /* begin, beside other flags: reads before the lease have the level DEBROS_WEAK. If
     * it writes, they are checked as without this flag. */
    DEBROS_TX_WEAK_READS = 256
};

/* Begins a transaction in req->ns, without a request to the cluster. *tx is set when this
 * returns, and a next call need not wait for the callback. `flags` is 0 or one flag.
 * EBUSY: 4,096 are open. */
DEBROS_API int debros_tx_begin(debros_node *node, debros_tx *tx, unsigned flags,
                               debros_sql *req, debros_sql_cb cb);
/* Runs req->statements, which can read or write, until one fails (`failed`). As in
 * SQLite, the transaction goes on after an error, with the effect of the statements
 * before. After a timeout it goes on without this call. It cannot go on after ECONFLICT,
 * OR ROLLBACK, the loss of the role, or debros_requests_cancel(). ESTATE: it has ended,
 * another call of it is running, or a member with a replica runs a version before 0.7. */
DEBROS_API int debros_tx_run(debros_node *node, debros_tx tx, unsigned flags,
                             debros_sql *req, debros_sql_cb cb);
/* Ends the transaction, with any status. 0: it is durable, `index` is its log entry, and
 * after a write results[0] has the final last_insert_id. Errors: ECONFLICT, and those of
 * debros_sql_exec(). A leader change leaves no doubt. */
DEBROS_API int debros_tx_commit(debros_node *node, debros_tx tx, debros_sql *req,
                                debros_sql_cb cb);
/* Ends the transaction without any effect. It also succeeds if it has ended before. */
DEBROS_API int debros_tx_rollback(debros_node *node, debros_tx tx, debros_sql *req,
                                  debros_sql_cb cb);

/* False if the transaction has ended, or if an error has left nothing but its rollback.
 * In the callback of debros_tx_run(), it already knows the outcome of this call. */
DEBROS_API bool debros_tx_is_open(debros_node *node, debros_tx tx);

#define DEBROS_TX_SCOPE_MAX 4

/* The transactions that cannot go on while a thread or task waits. If one of them holds
 * the lease and pauses, the writes and transactions of this thread go first. They can use
 * any node of the process.
 *
 * Each thread has a scope. debros_tx_run() without a callback adds its transaction, and
 * the commit or rollback removes it. A callback runs in the scope of its call, with the
 * transaction of this call. So only a program with its own scheduler needs these calls.
 */
typedef struct debros_tx_scope {
    debros_tx txs[DEBROS_TX_SCOPE_MAX]; /* 0: none */
    debros_msec pause; /* of the holder, after which they go first. 0: 1 s, or 100 ms for
                          a call without a callback */
} debros_tx_scope;

/* Exchanges *scope with the scope of this thread. */
DEBROS_API void debros_tx_scope_swap(debros_tx_scope *scope);
/* Adds `tx` to the scope of this thread. A full scope loses the one added longest ago. */
DEBROS_API void debros_tx_scope_add(debros_tx tx);

/* ---- Backups --------------------------------------------------------------- */

typedef struct debros_backup {
    const char *ns;      /* namespace; NULL: "default" */
    const char *path;    /* the file, on this machine */
    bool replace;        /* make: replace an existing file */
    debros_msec timeout; /* of each step; 0: the node's, but none for a write */
    /* Called from time to time, on the calling thread. Return false to stop (ECANCELED).
     * Can be NULL. */
    bool (*progress)(void *data, uint64_t bytes, uint64_t total);
    void *data;
    /* out */
    uint64_t index; /* make: the backup has all writes up to this log entry; restore: the
                       log entry of the last write */
    uint64_t bytes; /* size of the file */
    /* restore: new versions and lock numbers can be below those that the namespace of the
     * backup has given out. See debros_init_for_restore(). */
    bool numbers_may_fall;
    uint64_t reserved[7];
} debros_backup;

/* The next two functions block, and use a limited amount of memory. They run callbacks
 * like debros_wait(). Call them on any thread, but not in a callback. */

/* Writes a consistent state of a namespace to an SQLite file, while the cluster works. It
 * contains every write that was acknowledged before. The file gets its name when it is
 * complete, checked and on disk. Its table _debros_backup has the namespace, the log
 * index and the time. A member with a replica needs room for a copy meanwhile. Errors:
 * EEXISTS the file exists, or is a key or a file of a node; ESTATE the copy of an
 * unfinished restore would replace a database; ENOTFOUND the namespace does not exist;
 * ENOSPC here or at the member; those of a query. */
DEBROS_API int debros_backup_make(debros_node *node, debros_backup *backup,
                                  debros_detail *detail);
/* Writes the content of an SQLite file, a backup or any other, to a namespace. The
 * namespace must be empty (EEXISTS); if it does not exist, it is created. Until the
 * restore is complete, the namespace has a table named restore_is_not_finished. Errors:
 * ENOTFOUND, EINVAL the file; those of exec. */
DEBROS_API int debros_backup_restore(debros_node *node, debros_backup *backup,
                                     debros_detail *detail);

typedef struct debros_archive debros_archive;
typedef void (*debros_archive_cb)(debros_archive *req, int status);

struct debros_archive {
    debros_req base;
    debros_bytes request;
    /* out */
    debros_bytes answer;
    uint64_t reserved[4];
};

/* Fetches log entries or pages from the leader of a Raft group. This is the call of
 * `debros archive run`; an application does not need it. "The archive" in
 * docs/internals/protocols.md describes the bytes. It needs an admin of "*". Errors:
 * EINVAL; EACCES; ENOTFOUND the database or its frozen view is gone; ESTATE with
 * DEBROS_REASON_OLD_VERSION while a member runs a version before 0.10; those of a
 * query. */
DEBROS_API int debros_archive_fetch(debros_node *node, debros_archive *req,
                                    debros_archive_cb cb);

/* ---- Cluster ---------------------------------------------------------------- */

enum debros_role {
    DEBROS_ROLE_NONE, /* not known yet */
    DEBROS_ROLE_LEADER,
    DEBROS_ROLE_FOLLOWER,
    DEBROS_ROLE_CANDIDATE,
    DEBROS_ROLE_STANDBY, /* has the log, does not vote */
    DEBROS_ROLE_LEARNER, /* a member that is not in the Raft group */
    DEBROS_ROLE_CLIENT
};

/* "leader", "follower", ...: static strings, never NULL. */
DEBROS_API const char *debros_role_name(enum debros_role role);

enum debros_health_state {
    DEBROS_HEALTHY,
    DEBROS_DEGRADED, /* it works, but a value is near or above its limit */
    DEBROS_UNHEALTHY /* writes, reads or both do not work */
};

/* "healthy", "degraded", "unhealthy": static strings, never NULL. */
DEBROS_API const char *debros_health_name(enum debros_health_state state);

/* The lease on the writer of a namespace: see debros_tx. */
typedef struct debros_lease {
    const char *ns;
    const char *holder; /* peer id; "": it is kept for the holder of the last leader */
    uint64_t held_ms;
    uint32_t n_waiting; /* requests in its queue */
} debros_lease;

/* A replica of this node in a Raft group above 0. */
typedef struct debros_replica_status {
    uint64_t group;
    enum debros_role role;
    const char *leader; /* peer id, "" if unknown */
    uint64_t term;
    uint64_t commit_index;
    uint64_t applied_index;
    uint64_t database_size; /* bytes on disk */
    uint64_t reserved[3];
} debros_replica_status;

/* The leader, the role, the term and the indexes are those of group 0. */
typedef struct debros_status {
    const char *node_id;    /* peer id */
    const char *cluster_id; /* 32 hex digits */
    const char *leader;     /* peer id, "" if unknown */
    enum debros_role role;
    uint64_t term;
    uint64_t commit_index;
    uint64_t applied_index;
    uint32_t peer_count;     /* connected peers */
    uint32_t sqlite_version; /* 3040001 is 3.40.1; 0: a member before 0.8 does not say */
    uint64_t database_size;  /* bytes of all namespaces on disk */
    uint64_t uptime_ms;
    uint32_t members;  /* nodes of the cluster that this node knows */
    uint32_t voters;   /* in the Raft group */
    uint32_t standbys; /* in the Raft group */
    enum debros_health_state health;
    /* Progress of a snapshot of the databases in bytes: one that this node receives, and
     * the one that it sends to the member that is furthest behind. Both 0: none. */
    uint64_t receiving_bytes;
    uint64_t receiving_total;
    uint64_t sending_bytes;
    uint64_t sending_total;
    /* The DHT: see debros_dht_table(). */
    uint32_t known_peers;    /* peers that the node remembers, connected or not */
    const uint32_t *buckets; /* number of peers in each bucket of the routing table */
    size_t n_buckets;
    uint32_t values;    /* DHT values that the node stores, including its own */
    uint32_t providers; /* provider records that the node stores, including its own */
    uint32_t hubs;      /* the oldest members, which carry pub/sub for the others */
    const char *hub;    /* the hub of this node, or its own id; "" if it has none */
    /* Only the leader has leases. At most 64, of namespaces that the caller may read. */
    const debros_lease *leases;
    size_t n_leases;
    /* Leases that this node has taken from their holders since its start: */
    uint64_t leases_lost_idle;         /* after a long pause, or silence */
    uint64_t leases_lost_disconnected; /* when their connection closed */
    uint32_t groups;                   /* of the cluster, above 0 */
    const debros_replica_status *replicas;
    size_t n_replicas;
} debros_status;

/* The result of one health check. */
typedef struct debros_check {
    const char *name; /* see debros_health_get() */
    enum debros_health_state state;
    uint64_t value;
    uint64_t limit;     /* the value is healthy up to this limit, */
    bool is_floor;      /* or, if this is true, from this limit on */
    const char *unit;   /* "us", "ms", "bytes", "voters", "members", "entries", ... */
    const char *reason; /* for people: what is wrong, and the effect; "" if healthy */
} debros_check;

typedef struct debros_health {
    enum debros_health_state state; /* the worst state of all checks */
    const char *node_id;            /* the node that was measured */
    const debros_check *checks;
    size_t n_checks;
} debros_health;

typedef struct debros_peer {
    const char *id;
    const char *const *addrs; /* known multiaddrs */
    size_t n_addrs;
    const char *agent;            /* "" before identify */
    const char *const *protocols; /* from identify */
    size_t n_protocols;
    const char *observed; /* our address as the peer sees it, "" if unknown */
    uint32_t rtt_us;      /* last ping; 0 if unknown */
    bool connected;
    bool inbound;                /* the peer dialed us */
    bool member;                 /* a node of the cluster */
    bool client;                 /* a client that the cluster lists */
    int64_t since;               /* Unix time in ms of the connection; 0 if not
                                    connected */
    const char *const *services; /* services that it offers: see debros_peers() */
    size_t n_services;
} debros_peer;

/* How the node reaches a peer of a result: "tcp", "quic", or "relay " and the peer id of
 * the member between them. "" if it is not connected, or an older member has answered.
 * `peer` must not be a copy. The text is valid as long as `peer`. */
DEBROS_API const char *debros_peer_route(const debros_peer *peer);

typedef struct debros_net debros_net;
typedef void (*debros_net_cb)(debros_net *req, int status);

struct debros_net {
    debros_req base;
    const char *target;  /* in: see each call */
    uint32_t ttl_s;      /* in: invite */
    const char *service; /* in: peers; NULL: all peers */
    /* out */
    const debros_status *status; /* status */
    const debros_health *health; /* health */
    const debros_peer *peers;    /* peers, identify, find_peer */
    size_t n_peers;
    const char *const *names; /* ns_list */
    size_t n_names;
    const char *text; /* invite: the join token; connect, disconnect: peer id */
    uint32_t rtt_us;  /* ping */
    debros_net_cb cb; /* for the library */
};

/* For a client, its member answers status, health, peers, find_peer, ns_*, invite,
 * connect and disconnect. */

/* The state of this node (a client: of its member). Never waits for a quorum. */
DEBROS_API int debros_status_get(debros_node *node, debros_net *req, debros_net_cb cb);
/* Runs the health checks of this node (a client: of its member). Never waits for a
 * quorum, and does not write to the disk. The checks:
 *   loop_lag        us, the longest time in the last minute for which the node's thread
 *                   was blocked
 *   disk_flush      us, 99 % of the log flushes in the last minute were not slower
 *   disk_free       free bytes for the data folder
 *   disk_writes     ms since the disk accepts no writes, because it is full or fails
 *   permissions     only while the owner or mode of one of its files keeps the node out
 *   quorum          voters that can be reached
 *   leader_contact  ms since the last message from a leader; 0: this node is the leader
 *   peers           connected members, out of those that should always be connected: the
 *                   Raft group, and bootstrap peers that were reached before
 *   voters          only if members differ in the setting `voters`; it stays healthy
 *   relays          only if members need a relay: relays whose loss alone would take the
 *                   majority
 *   groups          only with several Raft groups: groups that are new, lack a leader
 *                   or a voter, or move a replica
 *   hubs            only above 64 members: pub/sub hubs that the node has a stream with
 *   apply_lag       committed entries that are not in the databases yet
 *   catch_up        ms by which the databases are older than the leader's
 *   followers       members that are far behind the leader
 *   queue           pending requests; EBUSY above max_pending
 *   pools           pools of which a namespace holds its whole share, or that are full
 *   statements      ms for which the oldest statement runs on this member
 *   memory_limit    only if the program has used SQLite before this library: statements
 *                   then have only an estimate of their memory
 *   schema          namespaces whose schema this member's SQLite cannot read; indexes on
 *                   the current time, from version 0.1, which make writes fail
 *   copies          members whose folders were copied, or restored to an older state
 *   replica         only while pages or databases are damaged, here or elsewhere
 *   repairs         only after a repair: pages and databases repaired since the start
 *   backup          with `backup_interval`: ms since a backup has failed, until one
 *                   succeeds
 *   archive         only with an archive: ms since the time up to which it is complete
 *   sqlite          members that do not report their SQLite version; degraded if the
 *                   versions or the mathematical functions differ
 *   bootstrap       only with bootstrap peers in a closed network: bootstrap peers that
 *                   belong to another cluster */
DEBROS_API int debros_health_get(debros_node *node, debros_net *req, debros_net_cb cb);
/* The peers that the node knows, connected ones first. Clients are in the list while they
 * are connected. With a `service`: the peers that offer it, including the node that
 * answers (which has no connection with itself). First come connected peers, by the
 * result of identify. Then come other peers that the DHT lists for this cluster, with
 * their known addresses; some of them may no longer exist. Services:
 *   database  accepts SQL requests, with or without a replica
 *   dht       answers requests of the DHT
 * EINVAL: unknown service; the detail lists the services. */
DEBROS_API int debros_peers(debros_node *node, debros_net *req, debros_net_cb cb);
/* target: a peer id, or a multiaddr that ends in /p2p/ID. Returns peers[0] with its
 * addresses: at once if the node is connected with the peer or knows an address, else
 * after a lookup in the DHT. ENOTFOUND: no node knows an address. */
DEBROS_API int debros_find_peer(debros_node *node, debros_net *req, debros_net_cb cb);
/* target: a multiaddr that ends in /p2p/ID. The node dials it. EAUTH: a peer with another
 * key answered. */
DEBROS_API int debros_connect(debros_node *node, debros_net *req, debros_net_cb cb);
/* target: a peer id, or a multiaddr that ends in /p2p/ID. The node closes all its
 * connections with this peer; pending requests on them fail. Members stay connected with
 * each other: after a disconnect, one of them soon dials again. ENOTFOUND: the peer is
 * not connected. */
DEBROS_API int debros_disconnect(debros_node *node, debros_net *req, debros_net_cb cb);
/* target: a multiaddr with or without /p2p/ID. This node, or client, dials it itself. */
DEBROS_API int debros_ping(debros_node *node, debros_net *req, debros_net_cb cb);
DEBROS_API int debros_identify(debros_node *node, debros_net *req, debros_net_cb cb);
/* target: the name of a new namespace: [a-z0-9][a-z0-9_-]{0,62}. EEXISTS. */
DEBROS_API int debros_ns_create(debros_node *node, debros_net *req, debros_net_cb cb);
DEBROS_API int debros_ns_list(debros_node *node, debros_net *req, debros_net_cb cb);
/* Creates a one-time join token, valid for ttl_s seconds (0: 3,600; at most 604,800), and
 * only while the caller is an admin. ELIMIT: 16,384 tokens are open. */
DEBROS_API int debros_invite(debros_node *node, debros_net *req, debros_net_cb cb);

/* ---- Roles, and the life of a namespace -------------------------------------------- */

/* A role is "reader", "publisher", "writer" or "admin", for one namespace or for "*": all
 * of them, and the cluster itself. A request without the role gets EACCES with
 * DEBROS_REASON_MISSING_ROLE. See docs/operate/security.md. */

typedef struct debros_grant {
    const char *ns;
    const char *peer;
    const char *roles; /* with commas between them */
    int64_t since;     /* Unix time; whoami: 0 for members and their admin keys */
    const char *by;    /* the peer id of the admin that gave it, or of the member whose
                          operator.key it is, or "" */
    const char *note;
    int64_t expires; /* Unix time; 0: never */
    uint64_t reserved[1];
} debros_grant;

/* An access code or a join token that can still be used. The cluster does not have its
 * text. */
typedef struct debros_token {
    const char *id;    /* 16 hex digits; it is no secret */
    const char *ns;    /* "" for a join token */
    const char *roles; /* "" for a join token */
    const char *by;    /* the peer id of the admin that made it, or "" */
    int64_t expires;   /* Unix time */
    uint64_t uses;     /* that are left */
    uint64_t reserved[2];
} debros_token;

/* A namespace that debros_ns_undrop() can bring back. */
typedef struct debros_dropped_ns {
    const char *name;
    int64_t dropped; /* Unix time */
    int64_t expires; /* Unix time at which it is erased */
    uint64_t reserved[2];
} debros_dropped_ns;

/* A limit of a namespace; see docs/operate/tenants.md. */
typedef struct debros_ns_limit {
    const char *name; /* of its setting, such as "max_time" */
    const char *unit; /* "ms", "bytes", or "" for a number */
    uint64_t value;   /* that counts now; 0: there is no limit */
    uint64_t ceiling; /* the admin of the namespace cannot set more; 0: there is none */
    bool is_default;  /* nobody has set it */
    uint64_t reserved[2];
} debros_ns_limit;

/* A copy of the log and the databases of a group, on one member. */
typedef struct debros_replica {
    uint64_t number;  /* unique in the cluster, and never used again; 0 in group 0 */
    const char *peer; /* the peer id of the member */
    /* What the cluster wants: "founder" or "wanted"; "leaving" while another replica
     * takes its place; "lost" if its folder is gone. */
    const char *state;
    enum debros_role role; /* in its group; NONE: not known, or it has none yet */
    bool should_lead;      /* the cluster wants it as the leader */
    uint64_t reserved[3];
} debros_replica;

/* A Raft group. It has its own log, its own leader, and some of the namespaces. Group 0
 * also has the members and the roles. See docs/operate/groups.md. */
typedef struct debros_group {
    uint64_t id;
    const char *state;  /* "new" until it has its voters, then "open"; "away" until it has
                           reported to a recovered group 0 */
    const char *leader; /* peer id; "": not known */
    uint64_t n_namespaces;
    const debros_replica *replicas;
    size_t n_replicas;
    const char *waits; /* for people: why a move or a repair waits; "": none does */
    uint64_t reserved[5];
} debros_group;

/* See debros_ns_create_in(). */
#define DEBROS_NEW_GROUP UINT64_MAX
#define DEBROS_ANY_GROUP (UINT64_MAX - 1)

/* Later versions can add members at the end. */
typedef struct debros_ns_info {
    uint64_t size; /* bytes in use */
    uint64_t tables;
    uint64_t keys;
    uint64_t max_size;  /* 0: max_database_size of the leader counts */
    uint64_t backup_ms; /* 0: backup_interval of each member counts */
    bool read_only;
    int64_t last_backup; /* Unix time of the last automatic backup; 0: none */
    int64_t dropped;     /* Unix time; 0: it is not dropped */
    const debros_grant *grants;
    size_t n_grants;
    const debros_token *tokens; /* codes, invite_list */
    size_t n_tokens;
    const debros_dropped_ns *dropped_namespaces; /* list_dropped */
    size_t n_dropped_namespaces;
    const debros_ns_limit *limits; /* show */
    size_t n_limits;
    uint64_t group;             /* show, create_in: the group of the namespace */
    const debros_group *groups; /* group_list */
    size_t n_groups;
    const uint64_t *partition_groups; /* show: the group of each partition */
    size_t n_partitions;              /* 0: its keys are in the namespace itself */
    uint64_t moves_to;                /* show: the group to which it moves now; 0: none */
    bool auto_groups;                 /* show of "*", group_list: the setting "groups" */
    bool rqlite_no_foreign_keys;      /* show: the setting with this name */
    const char *leader_zone;          /* show of "*": that setting, or "" */
    int64_t archived_until; /* show of "*": the archive has all before this Unix time */
} debros_ns_info;

typedef struct debros_ns debros_ns;
typedef void (*debros_ns_cb)(debros_ns *req, int status);

struct debros_ns {
    debros_req base;
    const char *ns;      /* for grant, revoke, code, codes and show it can be "*" */
    const char *peer;    /* a peer id; to cancel a code or a token: its id or its text */
    const char *roles;   /* grant, code, token: "writer", "reader,publisher" */
    const char *note;    /* grant, token: at most 200 bytes; can be NULL */
    const char *setting; /* set: "backup" (ms), "read_only" (1), "rqlite_no_foreign_keys"
                            (1), the name of a debros_ns_limit, or that name and
                            ".ceiling". For "*" also "groups" (1: auto),
                            "replace_after" (ms), "leader_zone" (in `text`), and an
                            archiver's "archived_until" and "archive_interval" (ms) */
    uint64_t value;      /* set; 0 removes the setting */
    uint32_t uses;       /* code: how many keys can use it; 0: one */
    uint32_t ttl_s;      /* grant_for, token; code: 0: 7 days; at most 365 days */
    bool now;            /* drop: erase it at once */
    /* out */
    const debros_ns_info *info; /* show, whoami and the lists */
    const char *code;
    /* in */
    uint64_t group;           /* create_in, group_move */
    uint64_t partitions;      /* create_in: 0, or a power of two from 2 to 256 */
    const char *to_peer;      /* group_move */
    const char *const *names; /* move: more names than `ns`; NULL, or ends with NULL */
    const char *text;         /* set of "leader_zone"; NULL or "" removes it */
    char reserved[16 - sizeof(char *)];
};

/* Errors of these functions: ENOTFOUND, EINVAL, EACCES, those of a write, and ESTATE
 * while a member with a replica runs a version before 0.7. ESTATE with
 * DEBROS_REASON_LAST_ADMIN: no admin of "*" that does not expire would be left. */

/* Like debros_ns_create(), in the Raft group `group`, in a new one (DEBROS_NEW_GROUP), or
 * where debros_ns_create() would put it (DEBROS_ANY_GROUP). With `partitions`, its keys
 * are spread over the groups; see docs/use/partitions.md. It ends when the groups take
 * requests, and fills info->group. ENOTFOUND: there is no such group. ELIMIT: the members
 * have no room for another one. ESTATE: an erased namespace with this name was in another
 * group above 0, or a member with a replica runs a version before 0.9. */
DEBROS_API int debros_ns_create_in(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Moves `ns` and `names`, which are in one group, to a new group, and fills info->group.
 * A name can be that of a partition. Their writes wait meanwhile. After ETIMEDOUT the
 * move goes on; the same call waits for it again. EBUSY: another move has one of them.
 * ELIMIT and ESTATE as above. */
DEBROS_API int debros_ns_move(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Cancels the move that has `ns`. ESTATE: there is none, or it is too far. */
DEBROS_API int debros_ns_move_cancel(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Gives `roles` to `peer`. They replace its earlier roles in this namespace, and in "*"
 * the rights of an operator.key. An HTTP token can stand for `peer`, here and in
 * debros_ns_grants(). */
DEBROS_API int debros_ns_grant(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* The same for ttl_s seconds, from 1 to 100 years. Then the roles end as if they were
 * revoked. ESTATE while a member with a replica runs a version before 0.8. */
DEBROS_API int debros_ns_grant_for(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* After this has succeeded, no write of the key enters the log. Its subscriptions,
 * watches and streamed results in the namespace end with EACCES, and the access codes
 * that exist now do not give it a role there again. In "*" it also revokes an
 * operator.key. `peer` can also be an HTTP token. If it is an access code or its id, it
 * cancels the code. ETIMEDOUT can name a group without a majority: repeat the call. */
DEBROS_API int debros_ns_revoke(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Creates an access code. A client that has it as `invite` in its configuration finds the
 * members, and gets the roles for its own key. */
DEBROS_API int debros_ns_code(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Creates an HTTP token, "dbt_" and 32 characters, and returns it in `code`. The token is
 * the secret of a new key, which gets `roles` and `note` as in debros_ns_grant(). With
 * ttl_s, they end after this time. The cluster does not have the token. */
DEBROS_API int debros_ns_token(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Fills info->tokens with the access codes of the namespace; "*": of all namespaces. */
DEBROS_API int debros_ns_codes(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Fills `info`. Only an admin sees the grants of other keys. The grants of "*" include
 * the operator.key files. */
DEBROS_API int debros_ns_show(debros_node *node, debros_ns *req, debros_ns_cb cb);
DEBROS_API int debros_ns_set(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* SQL and keys get ENOTFOUND from now on. After 7 days, or with `now` at once, the data,
 * roles and settings are erased, and the name is free. */
DEBROS_API int debros_ns_drop(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Brings a dropped namespace back, with its roles. */
DEBROS_API int debros_ns_undrop(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Fills info->grants with all roles of the caller. Needs no input. */
DEBROS_API int debros_whoami(debros_node *node, debros_ns *req, debros_ns_cb cb);

/* The next six functions do not use `ns`. */

/* Fills info->grants with the roles of all keys in all namespaces. With `peer`: only the
 * roles that this key has, or has given. */
DEBROS_API int debros_ns_grants(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Fills info->dropped_namespaces. A tenant sees only those in which it has a role. */
DEBROS_API int debros_ns_list_dropped(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Fills info->tokens with the join tokens. */
DEBROS_API int debros_invite_list(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Cancels the join token `peer`. */
DEBROS_API int debros_invite_cancel(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Fills info->groups, group 0 first. */
DEBROS_API int debros_group_list(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Begins to move the replica of `group` from the member `peer` to the member `to_peer`.
 * Requests go on meanwhile, and debros_group_list() shows the progress. ENOTFOUND: there
 * is no such group, member or replica. EEXISTS: `to_peer` has a replica of the group.
 * ELIMIT: it has no room for another one. EINVAL: group 0. */
DEBROS_API int debros_group_move(debros_node *node, debros_ns *req, debros_ns_cb cb);
/* Ends `group`, and its members delete its folders. ESTATE: it has a namespace, also a
 * dropped one, or a part in a move. ECONFLICT: it keeps the names of erased namespaces.
 * With `now` they are forgotten: a new namespace with such a name then gets versions and
 * lock numbers that were given out before. ENOTFOUND: there is no such group above 0. */
DEBROS_API int debros_group_end(debros_node *node, debros_ns *req, debros_ns_cb cb);

/* ---- Running requests -------------------------------------------------------------- */

/* A request that a member works on, an open transaction, or a slow request that has
 * ended. See docs/operate/monitor.md. */
typedef struct debros_request_info {
    const char *id;     /* for debros_requests_cancel() */
    const char *member; /* the peer id of the member that has it */
    const char *caller; /* a peer id */
    const char *ns;
    const char *kind;  /* a word, such as "read", "write" or "transaction" */
    const char *state; /* a word, such as "running", "waiting" or "idle" */
    const char *sql;   /* its beginning, with ? for each literal */
    uint64_t age_ms;   /* a slow request: the time that it has taken */
    uint64_t rows;     /* a slow request: that it has returned or changed */
    int64_t ended_ms;  /* a slow request: Unix time in milliseconds; otherwise 0 */
    int status;        /* a slow request: 0, or its error */
    uint64_t blocks;   /* the holder of a lease: so many requests wait for it */
    uint64_t reserved[3];
} debros_request_info;

typedef struct debros_requests debros_requests;
typedef void (*debros_requests_cb)(debros_requests *req, int status);

struct debros_requests {
    debros_req base;
    const char *ns; /* list, slow: only those of this namespace; NULL: all */
    const char *id; /* cancel */
    /* out; valid until the callback returns */
    const debros_request_info *requests; /* the oldest first */
    size_t n_requests;
    size_t n_more;         /* that did not fit into the list */
    debros_requests_cb cb; /* for the library */
    uint64_t reserved[4];
};

/* These calls never wait for a quorum. An admin sees and cancels the requests of its
 * namespaces, and every caller its own. ESTATE with DEBROS_REASON_OLD_VERSION: the member
 * does not know the call. */

/* The running requests and the open transactions, of all members with a replica. If one
 * of them has not answered, the status is 0 and base.detail names it. EBUSY: too many of
 * these calls run. */
DEBROS_API int debros_requests_list(debros_node *node, debros_requests *req,
                                    debros_requests_cb cb);
/* The last requests that have taken longer than `slow_request` of the configuration. */
DEBROS_API int debros_requests_slow(debros_node *node, debros_requests *req,
                                    debros_requests_cb cb);
/* The request fails with ECANCELED, and the transaction is rolled back. ENOTFOUND: it has
 * ended. ESTATE: the write is in the log already. ETIMEDOUT: the write is not sent again,
 * but it may have happened. */
DEBROS_API int debros_requests_cancel(debros_node *node, debros_requests *req,
                                      debros_requests_cb cb);

/* ---- Calls between members --------------------------------------------------------- */

/* The program of one member calls the program of another one, over the encrypted
 * connections of the cluster. `debros node` forwards HTTP requests in this way. Only
 * members take part: a client gets ESTATE, and a handle for a key EACCES. */
typedef struct debros_rpc debros_rpc;
typedef void (*debros_rpc_cb)(debros_rpc *req, int status);

typedef struct debros_rpc_id {
    uint64_t opaque[2];
} debros_rpc_id;

struct debros_rpc {
    debros_req base;
    const char *member;   /* call: the peer id of the other member */
    debros_bytes message; /* call, reply: at most 17 MiB */
    debros_rpc_id id;     /* of a call: accept sets it, and reply needs it */
    /* out; valid until the callback returns */
    debros_bytes received; /* call: the reply; accept: the message of the call */
    const char *caller;    /* accept: the peer id of the calling member */
    uint64_t reserved[4];
};

/* Sends `message` once, and waits for the reply. ENOTFOUND: there is no such other
 * member. EUNREACHABLE: it cannot be reached, or has never called debros_rpc_accept().
 * EBUSY: too many calls wait there. The other program may have got a failed call only
 * after ETIMEDOUT, after ECANCELED, or with DEBROS_REASON_OUTCOME_UNKNOWN. */
DEBROS_API int debros_rpc_call(debros_node *node, debros_rpc *req, debros_rpc_cb cb);
/* Waits for the next call of any member. ETIMEDOUT: there was none. */
DEBROS_API int debros_rpc_accept(debros_node *node, debros_rpc *req, debros_rpc_cb cb);
/* Answers an accepted call. 0: the reply is on its way. EUNREACHABLE: the connection with
 * the caller was lost. */
DEBROS_API int debros_rpc_reply(debros_node *node, debros_rpc *req, debros_rpc_cb cb);

/* ---- Metrics ----------------------------------------------------------------------- */

enum debros_metric_type {
    DEBROS_METRIC_GAUGE,
    DEBROS_METRIC_COUNTER,
    DEBROS_METRIC_HISTOGRAM
};

typedef struct debros_label {
    const char *name;
    const char *value;
} debros_label;

/* One line of Prometheus's text format. */
typedef struct debros_sample {
    const char *name; /* of its metric; in a histogram with _bucket, _sum or _count */
    const debros_label *labels;
    size_t n_labels;
    double value;
} debros_sample;

typedef struct debros_metric {
    const char *name; /* such as "debros_raft_term"; see docs/reference/metrics.md */
    const char *help;
    enum debros_metric_type type;
    const debros_sample *samples;
    size_t n_samples;
    uint64_t reserved[2];
} debros_metric;

typedef struct debros_metrics debros_metrics;
typedef void (*debros_metrics_cb)(debros_metrics *req, int status);

struct debros_metrics {
    debros_req base;
    /* out; valid until the callback returns */
    const char *node_id; /* the node that was measured */
    const debros_metric *metrics;
    size_t n_metrics;
    const char *text;     /* all of them in Prometheus's text format */
    debros_metrics_cb cb; /* for the library */
    uint64_t reserved[4];
};

/* The metrics of this node (a client: of its member). Never waits for a quorum. ESTATE
 * with DEBROS_REASON_OLD_VERSION: the member does not know the call. */
DEBROS_API int debros_metrics_get(debros_node *node, debros_metrics *req,
                                  debros_metrics_cb cb);

/* ---- Key-value store -------------------------------------------------------- */

/* Each namespace has a replicated key-value store, with the same guarantees as SQL: an
 * acknowledged write is on disk at a quorum, and a read sees every write before it. See
 * docs/use/kv.md. */

/* Valid until the callback returns. */
typedef struct debros_pair {
    debros_bytes key;
    debros_bytes value;   /* empty if values were not requested */
    debros_bytes version; /* opaque; each write of the key changes it */
    uint64_t ttl_ms;      /* get, list: approximate time until it expires; 0: never */
    uint64_t reserved[1];
} debros_pair;

enum debros_kv_type {
    DEBROS_KV_GET, /* a missing key gives a pair without a version */
    DEBROS_KV_PUT,
    DEBROS_KV_CREATE,
    DEBROS_KV_CAS,
    DEBROS_KV_DELETE, /* with a `version`, the key must have it */
    DEBROS_KV_ADD,
    DEBROS_KV_TOUCH,
    DEBROS_KV_CHECK /* changes nothing: the key must have `version`; without one, the key
                       must not exist */
};

/* One of several operations. It works like the function with the same name below. Set
 * unused members to zero. */
typedef struct debros_kv_op {
    enum debros_kv_type type;
    debros_bytes key;
    debros_bytes value;
    debros_bytes version;
    uint64_t ttl_ms;
    int64_t delta;
    uint64_t reserved[4];
} debros_kv_op;

typedef struct debros_kv debros_kv;
typedef void (*debros_kv_cb)(debros_kv *req, int status);

struct debros_kv {
    debros_req base;
    const char *ns;       /* namespace; NULL: "default" */
    debros_bytes key;     /* in: 1 to 1,024 bytes; list, clear: a prefix of the keys */
    debros_bytes value;   /* in: put, create, cas; at most 1 MiB, can be empty */
    debros_bytes version; /* in: cas, touch */
    debros_bytes after;   /* in: list: only keys after this one; empty: from the first
                             key */
    uint32_t limit;       /* in: list, clear: maximum number of keys; 0: 1,000; at most
                             10,000 */
    bool with_values;     /* in: list */
    enum debros_level level; /* in: get, list */
    /* out */
    const debros_pair *pairs; /* one pair; list: in the order of the bytes of the keys */
    size_t n_pairs;
    bool more;       /* list, clear: there are more keys after the last one */
    debros_kv_cb cb; /* for the library */
    /* in: put, create, cas, touch: the key expires after this time, at most a hundred
     * years; 0: never */
    uint64_t ttl_ms;
    int64_t delta;           /* in: add */
    const debros_kv_op *ops; /* in: get_many, commit: at most 128 */
    size_t n_ops;
    int64_t number; /* out: add: the sum; clear: number of deleted keys; commit: number of
                       the operation that failed, from 1 */
    const char *seal; /* in: encrypt and decrypt the values: see "Seals"; NULL: do not */
    /* out: as in debros_sql; with partitions only for the keys of one prefix */
    uint64_t index;
    void *reserved[1];
};

/* All these functions can also return EINVAL and ELIMIT, with detail, and the errors of
 * debros_sql_exec() and debros_sql_query(). */

/* Writes a key. Returns its new version. */
DEBROS_API int debros_kv_put(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Writes a key that does not exist. EEXISTS: it exists. */
DEBROS_API int debros_kv_create(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Writes a key if it still has `version`. ECONFLICT: it does not. */
DEBROS_API int debros_kv_cas(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Reads a key. ENOTFOUND. */
DEBROS_API int debros_kv_get(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Reads and deletes a key in one step: only one of several callers gets it. ENOTFOUND. */
DEBROS_API int debros_kv_take(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Deletes a key. If the key does not exist, this is not an error. It ignores `version`:
 * to delete only one version, use debros_kv_commit(). */
DEBROS_API int debros_kv_delete(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Status 0: `n_pairs` is 1 if the key exists, else 0. The pair has no value. */
DEBROS_API int debros_kv_exists(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Lists the keys with the prefix `key`, from one consistent state. With values, there can
 * be fewer than `limit`, because a result has at most 16 MiB. If `more` is set, call it
 * again with the last key as `after`. */
DEBROS_API int debros_kv_list(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Sets another time to live, `ttl_ms` from now. Value and version do not change.
 * ENOTFOUND. With a `version`, ECONFLICT: the key has another version, or does not
 * exist. */
DEBROS_API int debros_kv_touch(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Adds `delta` to an integer in decimal digits. A missing key counts as 0. The time to
 * live does not change. Returns the new version, and the sum in `number`. ECONFLICT: the
 * value is not an integer, or the sum does not fit into 64 bits. */
DEBROS_API int debros_kv_add(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Deletes the first `limit` keys with the prefix `key`. To delete all keys, use a length
 * of 0 and data that is not NULL. */
DEBROS_API int debros_kv_clear(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Reads the keys of `ops` from one consistent state. pairs[i] is the result for ops[i];
 * it has no version if the key does not exist. EBUSY: the values have more than 16 MiB in
 * total, and changed while they were read. */
DEBROS_API int debros_kv_get_many(debros_node *node, debros_kv *req, debros_kv_cb cb);
/* Runs all `ops` in this order as one transaction of less than 16 MiB, or none of them.
 * ECONFLICT: an operation is not possible, `number` says which one, and nothing has
 * changed. pairs[i] has the new version of the key in ops[i]. */
DEBROS_API int debros_kv_commit(debros_node *node, debros_kv *req, debros_kv_cb cb);

/* ---- Members of the cluster ------------------------------------------------- */

#define DEBROS_NEVER_HEARD UINT64_MAX

typedef struct debros_member {
    const char *id;           /* peer id */
    const char *const *addrs; /* multiaddrs that the member has announced */
    size_t n_addrs;
    enum debros_role role; /* leader, follower, standby (has the log, does not vote) or
                              learner (has no replica) */
    bool connected;        /* with the leader */
    bool needs_relay;      /* it reaches some member only through a relay */
    uint64_t lag;          /* log entries that it has not received yet */
    uint64_t silent_ms;    /* since its last message to the leader, or
                              DEBROS_NEVER_HEARD */
    const char *http_url;  /* its setting `http_url`; "" if it has none, or is unknown */
    uint64_t rtt_us;       /* of the leader's last ping; 0 if unknown */
    const char *route;     /* how the leader reaches it: see debros_peer_route() */
    uint32_t replicas;     /* that it has of the groups above 0, */
    uint32_t leads;        /* and the number of these groups that it leads */
} debros_member;

/* The settings `node_name` and `zone` of a member in a result; "" if it has told none.
 * `member` must not be a copy. The text is valid as long as `member`. Calls that remove,
 * choose or move a member take its name for its peer id, if that name is unique. */
DEBROS_API const char *debros_member_name(const debros_member *member);
DEBROS_API const char *debros_member_zone(const debros_member *member);

/* Why a Raft group needs a member: see debros_cluster_can_stop(). */
typedef struct debros_obstacle {
    uint64_t group;
    const char *detail; /* for people */
    bool is_removal;    /* the replica of a removed member has not left yet */
    bool is_stuck;      /* and it cannot until a member returns, or an operator acts */
    uint64_t reserved[2];
} debros_obstacle;

typedef struct debros_survey_member {
    const char *id; /* peer id */
    const char *name;
    const char *zone;
    /* "answers"; "silent": it cannot be reached; "stalled": it is connected, but has not
     * answered; "old": it runs a version before 0.9.6, which tells no more; "foreign": it
     * runs in another cluster, or refuses the member that asks. */
    const char *state;
    const char *const *addrs;
    size_t n_addrs;
    const char *data_dir; /* its folder; "": not known, or its key is somewhere else */
    bool is_listed; /* false: it has a replica, but is not in the table of members */
    uint64_t reserved[3];
} debros_survey_member;

typedef struct debros_survey_replica {
    const char *member; /* peer id */
    uint64_t number;    /* 0 in group 0 */
    const char *seat;   /* as debros_replica.state; "": it has none, as in group 0 */
    /* "running", "starting"; "stopped": only a folder, maybe from before a recovery;
     * "missing": its member does not have it; "unknown": its member has not told. */
    const char *state;
    enum debros_role role; /* by the best log. A leader and followers are the voters */
    bool is_damaged;
    bool is_full;  /* its disk */
    uint64_t term; /* of its last log entry. Both are 0 unless it is "running" */
    uint64_t index;
    uint64_t reserved[3];
} debros_survey_replica;

typedef struct debros_survey_group {
    uint64_t id;
    const char *state;  /* as in debros_group; "unlisted": only its replicas know of it */
    const char *leader; /* peer id; "": no replica that answers hears one */
    uint64_t n_namespaces;
    const char *names; /* of the first few namespaces, with a space between two */
    uint32_t voters;
    uint32_t voters_up; /* those that run on a member that answers, or is "old" */
    const debros_survey_replica *replicas; /* the best first: by term, then by index */
    size_t n_replicas;
    bool is_blocked; /* its leader takes no writes: files are lost, or disks hang */
    uint64_t reserved[2];
} debros_survey_group;

/* No text in it is NULL. Later versions can add members at the end. */
typedef struct debros_survey {
    const char *member; /* the peer id of the member that has made it */
    const char *cluster_id;
    uint64_t age_ms; /* of its lists: since it has heard a leader of group 0 */
    bool is_older;   /* the lists are from before its start, which was `age_ms` ago */
    const debros_survey_member *members;
    size_t n_members;
    const debros_survey_group *groups; /* group 0 first */
    size_t n_groups;
} debros_survey;

typedef struct debros_cluster debros_cluster;
typedef void (*debros_cluster_cb)(debros_cluster *req, int status);

struct debros_cluster {
    debros_req base;
    const char *target; /* in: see each call */
    /* out */
    const debros_member *members;
    size_t n_members;
    debros_cluster_cb cb; /* for the library */
    const debros_obstacle *obstacles; /* out: can_stop */
    size_t n_obstacles;
    const debros_survey *survey; /* out: survey */
    void *reserved[5];
};

/* Lists all members, as the leader sees them. EQUORUM: there is no known leader. */
DEBROS_API int debros_cluster_members(debros_node *node, debros_cluster *req,
                                      debros_cluster_cb cb);
/* Fills `survey` with the members and groups that one member last knew, and with what
 * each member tells it now. It needs no leader and no majority, and takes a few seconds
 * if a member is silent. EBUSY: the member has just started. */
DEBROS_API int debros_cluster_survey(debros_node *node, debros_cluster *req,
                                     debros_cluster_cb cb);
/* Removes a member. target: its peer id or name, or an address that ends in /p2p/ID. Its
 * rights end at once. So does the admin key that was created with the node, unless the
 * caller uses it: then it stays until debros_ns_revoke(). Its replicas leave when their
 * successors have the data, so stop it only when debros_cluster_can_stop() agrees.
 * ENOTFOUND: it is not a member, or it is the last one. ESTATE: its key is the last admin
 * key. Only for a member that runs: ESTATE with DEBROS_REASON_NO_MAJORITY: a group has
 * none without it. ELIMIT: no member has room for one of its replicas. EBUSY: group 0
 * needs it until a new member has the data. */
DEBROS_API int debros_cluster_remove(debros_node *node, debros_cluster *req,
                                     debros_cluster_cb cb);
/* The same for a member whose rights must end although its replicas cannot leave yet.
 * They keep their votes until they can. Another voter of group 0 must run. */
DEBROS_API int debros_cluster_force_remove(debros_node *node, debros_cluster *req,
                                           debros_cluster_cb cb);
/* Makes a removed member a member again, with its admin key. ENOTFOUND: it was not
 * removed. ESTATE: all its replicas have left, so it must join again. */
DEBROS_API int debros_cluster_cancel_remove(debros_node *node, debros_cluster *req,
                                            debros_cluster_cb cb);
/* Tells whether members may stop together now. target: up to 64, with spaces between
 * them. They may if `n_obstacles` is 0: each of their groups keeps a majority that
 * answers and has the data, and those that were removed have no replica left. It reserves
 * nothing. ENOTFOUND: one is not known. EQUORUM: group 0 has no leader. */
DEBROS_API int debros_cluster_can_stop(debros_node *node, debros_cluster *req,
                                       debros_cluster_cb cb);
/* Makes another voter the leader. target: its peer id, an address that ends in /p2p/ID,
 * or NULL for the best voter. ETIMEDOUT: it did not become the leader, and the old leader
 * continues. */
DEBROS_API int debros_cluster_transfer(debros_node *node, debros_cluster *req,
                                       debros_cluster_cb cb);

enum debros_verify_state {
    DEBROS_VERIFY_CHECKING,
    DEBROS_VERIFY_REPAIRING,
    DEBROS_VERIFY_OK,       /* all pages are right, maybe after a repair */
    DEBROS_VERIFY_DAMAGED,  /* damage remains */
    DEBROS_VERIFY_UNCHECKED /* its member does not answer, or is too old */
};

typedef struct debros_verify_replica {
    const char *member; /* a peer id */
    uint32_t group;
    enum debros_verify_state state;
    uint64_t pages;     /* checked so far */
    uint64_t total;     /* an estimate of `pages` at the end */
    uint64_t damaged;   /* pages; a database that is wrong as a whole counts as one */
    uint64_t repaired;  /* of these */
    const char *detail; /* for people: why it is damaged or unchecked; or "" */
    uint64_t reserved[4];
} debros_verify_replica;

typedef struct debros_verify debros_verify;
typedef void (*debros_verify_cb)(debros_verify *req, int status);

struct debros_verify {
    debros_req base;
    const char *ns; /* NULL: all namespaces, and the tables of the cluster */
    uint64_t run;   /* in: 0 begins a run. out: its number, for the next call */
    /* out; valid until the callback returns */
    const debros_verify_replica *replicas;
    size_t n_replicas;
    debros_verify_cb cb; /* for the library */
    uint64_t reserved[4];
};

/* Makes all replicas check their pages now, and tells how far they are. Repeat the call
 * while one is CHECKING or REPAIRING: a run ends 15 s after its last call. It needs an
 * admin of `*`. ENOTFOUND: there is no such namespace. */
DEBROS_API int debros_cluster_verify(debros_node *node, debros_verify *req,
                                     debros_verify_cb cb);

/* ---- DHT (distributed hash table) ------------------------------------------------- */

/* Kademlia, with the protocol id /debros/kad/1.0.0. Members run it; a client asks its
 * member to use it. Its results can be out of date; votes, access rights and databases
 * never depend on them. It stores two kinds of entries. They expire, unless their node
 * publishes them again, which it does every 22 hours while it runs:
 *
 *   values     small and signed; only the peer that has signed a value can write its key
 *   providers  the peers that offer something, under its key */

/* A signed value. */
typedef struct debros_record {
    const char *key;     /* the full key: /debros/app/PEER/NAME */
    debros_bytes value;  /* get; put returns none */
    const char *writer;  /* the peer id that has signed it, PEER in the key */
    uint64_t version;    /* the highest version wins */
    uint64_t expires_ms; /* Unix time in ms: nodes delete it two minutes later */
} debros_record;

/* A peer in the routing table. */
typedef struct debros_table_peer {
    const char *id;
    bool connected;
    bool outbound;     /* the node itself has dialed it, so others can dial it too */
    uint32_t failures; /* requests without an answer since its last answer */
    uint64_t idle_ms;  /* since its last answer */
} debros_table_peer;

/* The peers whose sha2-256 shares exactly `prefix` leading bits with the one of the node;
 * in the last bucket, at least this number of bits. */
typedef struct debros_bucket {
    uint32_t prefix;
    const debros_table_peer *peers;
    size_t n_peers;
} debros_bucket;

typedef struct debros_table {
    const debros_bucket *buckets; /* from prefix 0 on, including empty ones */
    size_t n_buckets;
    uint32_t values;    /* that the node stores, including its own */
    uint32_t keys;      /* with at least one known provider */
    uint32_t providers; /* of all these keys */
} debros_table;

typedef struct debros_dht debros_dht;
typedef void (*debros_dht_cb)(debros_dht *req, int status);

struct debros_dht {
    debros_req base;
    const char *key;    /* in: see each call; 1 to 1,024 bytes */
    debros_bytes value; /* in: put; at most 65,423 bytes */
    uint32_t ttl_s;     /* in: put: time to live in seconds; 0: 86,400; at most 604,800 */
    uint64_t version;   /* in: put. 0: the latest put wins; the version is the Unix time
                           in ms, or higher if a clock was ahead */
    uint32_t want;      /* in: the lookup ends early when this number is reached. get:
                           peers with the same value; providers: providers. 0: the lookup
                           does not end early. At most 64 */
    /* out */
    const debros_record *record; /* put, get */
    const debros_peer *peers;    /* providers */
    size_t n_peers;
    uint32_t stored; /* put, provide: other nodes that have stored it; at most 20 */
    const debros_table *table; /* table */
    debros_dht_cb cb;          /* for the library */
};

/* All these functions can also return EINVAL: the key is not valid; and EBUSY: too many
 * lookups at the same time, 64 for one member and its clients. */

/* Signs `value` with the key of this node (a client: with its own key), and stores it at
 * the nodes that are closest to the key. `key` is a name, which stands for
 * /debros/app/PEER/NAME with the peer id of this node or client; or a full key with this
 * peer id (EACCES: another peer id). The node (a client: its member) keeps the value, and
 * publishes it again until it expires or is removed. Status 0: stored here, and at
 * `stored` other nodes; `stored` is 0 only if the node knows no other one. EUNREACHABLE:
 * stored here, but no other node has accepted it; the node tries again every ten minutes.
 * ECONFLICT: there is a value with the same or a higher version. ELIMIT: the value is too
 * large, or a client already has 256 values at one member. ENOSPC: this node cannot store
 * more values. ETIMEDOUT, ECANCELED: the outcome is unknown. */
DEBROS_API int debros_dht_put(debros_node *node, debros_dht *req, debros_dht_cb cb);
/* Returns the newest value that it finds. `key` is a name of this node or client, or a
 * full key. The lookup sends the newest value to close nodes that have none, or an older
 * one. The signature is checked; a client does not rely on its member for that.
 * ENOTFOUND: no node has a value. */
DEBROS_API int debros_dht_get(debros_node *node, debros_dht *req, debros_dht_cb cb);
/* This node (a client: its member) no longer stores its own value, and no longer
 * publishes it. Other nodes have it until it expires; put a newer version to replace it.
 * ENOTFOUND: this node, or this member, does not have it; another member may have the
 * value of a client. EACCES: it belongs to another peer. */
DEBROS_API int debros_dht_remove(debros_node *node, debros_dht *req, debros_dht_cb cb);

/* Registers this node (a client: its member) as a provider at the nodes that are closest
 * to the key, now and every 22 hours, until debros_dht_unprovide(). `key` is any text.
 * The DHT uses its multihash, the sha2-256 of its bytes: other programs find it with a
 * CID of version 1 with the codec raw (0x55) and this hash. Keys with the prefix
 * /debros/service/ are reserved (EACCES). `stored` and EUNREACHABLE: the same as for put.
 * ENOSPC: too many keys. */
DEBROS_API int debros_dht_provide(debros_node *node, debros_dht *req, debros_dht_cb cb);
/* Stops this. Other nodes can list the node for up to 48 hours. ENOTFOUND: it was not a
 * provider. */
DEBROS_API int debros_dht_unprovide(debros_node *node, debros_dht *req, debros_dht_cb cb);
/* Finds providers: at most 64 peers, with their known addresses. Some of them may no
 * longer exist. ENOTFOUND: no node knows a provider. */
DEBROS_API int debros_dht_providers(debros_node *node, debros_dht *req, debros_dht_cb cb);
/* The routing table of this node (a client: of its member). Needs no `key`. */
DEBROS_API int debros_dht_table(debros_node *node, debros_dht *req, debros_dht_cb cb);

/* ---- Feeds: event queues ---------------------------------------------------------- */

/* A feed is a queue of events: of a subscription, watch, stream or large result. It
 * exists until you or the node close it. Its last event is CLOSED, which comes exactly
 * once. A feed has no timeout, and does not count in max_pending. The queue has a limited
 * size. There are two ways to get events:
 *
 *   a callback     runs in the same place as the other callbacks of the node
 *                  (debros_event_fd(), debros_dispatch(), `callback_thread`): one event
 *                  at a time, in order. After 64 events of one feed, other callbacks run
 *                  first.
 *   debros_next()  returns the next event, or waits for it.
 *
 * The handle is a number that is never used again. Calls with the handle of a closed feed
 * have no effect. */
typedef uint64_t debros_feed; /* 0: none */

enum debros_event_type {
    /* The last event: `status` and `detail` have the reason. EACCES: the cluster has
     * removed the key of this client. */
    DEBROS_EVENT_CLOSED,
    DEBROS_EVENT_MESSAGE, /* `message` */
    /* At least `count` messages were lost on the way. `message` has their author, session
     * and topic, and the number of the next one; it has no payload. */
    DEBROS_EVENT_GAP,
    DEBROS_EVENT_DROPPED, /* the queue was full: `count` events are missing here */
    DEBROS_EVENT_JOIN,    /* `presence`: a subscriber has announced itself */
    DEBROS_EVENT_LEAVE,   /* `presence`: it has left */
    DEBROS_EVENT_PUT,     /* debros_kv_watch(): `pair` has the new value of a key */
    DEBROS_EVENT_DELETE,  /* debros_kv_watch(): the key in `pair` was deleted */
    /* debros_kv_watch(): some changes are no longer available. To resync, list the keys
     * again. Later changes follow as events. */
    DEBROS_EVENT_LIST_AGAIN,
    DEBROS_EVENT_ROWS, /* debros_sql_stream(): `rows` has the next rows */
    /* Only with a seal: a value cannot be opened. `message` or `pair` is there without
     * the value; `status` (usually EAUTH) and `detail` say why. The feed continues. */
    DEBROS_EVENT_REFUSED,
    DEBROS_EVENT_STREAM_MESSAGE, /* debros_stream_read(): `stream_message` */
    /* debros_stream_read(): `count` messages were deleted before you have read them. */
    DEBROS_EVENT_STREAM_GAP,
    /* debros_stream_read(): the position is of another history, as after a restore. Build
     * your state again. The feed goes on after the newest message. */
    DEBROS_EVENT_STREAM_RESYNC
};

/* This struct never gets more members, because programs use arrays of it. New data for
 * messages goes into debros_post and debros_message. */
typedef struct debros_header {
    const char *name;
    debros_bytes value;
} debros_header;

/* A received message. Only the library creates it: later versions can add members at the
 * end. */
typedef struct debros_message {
    const char *ns;
    const char *topic;
    debros_bytes payload;
    const debros_header *headers;
    size_t n_headers;
    const char *author; /* peer id of the node or client that published it */
    uint64_t session;   /* a random number for each run of the author's program */
    uint64_t number;    /* sequence number within the session, from 1 */
    int64_t time_ms;    /* Unix time in ms of the publish, by the clock of the author */
    const char *reply_to; /* of a request: publish the reply on this topic. Or NULL */
} debros_message;

/* A subscriber that has announced itself. Only the library creates it: later versions can
 * add members at the end. */
typedef struct debros_presence {
    const char *topic; /* the pattern that both have subscribed to */
    const char *member;
    debros_bytes meta;
    const char *peer; /* id of the node or client */
} debros_presence;

/* A message of a stream. No text in it is NULL. Positions and receipts are opaque words
 * that need no quotes in a shell or a URL. */
typedef struct debros_stream_message {
    uint64_t seq;         /* its number in the stream, from 1 */
    const char *position; /* debros_stream_read() can go on after it, at any node */
    int64_t time_ms;      /* Unix time of the append, by the clock of the leader */
    const char *topic;
    const char *id;
    debros_bytes payload;
    const char *receipt; /* only from debros_stream_take(), */
    uint32_t attempt;    /* which has given it to this consumer so many times */
    uint64_t reserved[4];
} debros_stream_message;

/* Only the library creates it: later versions can add members at the end. */
typedef struct debros_event {
    enum debros_event_type type;
    debros_feed feed;
    const debros_message *message; /* MESSAGE, GAP; else NULL */
    uint64_t count;                /* GAP, DROPPED, STREAM_GAP */
    int status;                    /* CLOSED: 0 you have closed the feed, or the result
                                      has no more rows; ECANCELED the node stopped; EBUSY
                                      the queue was full (see DEBROS_CLOSE_WHEN_FULL);
                                      ELIMIT; other errors */
    const char *detail;            /* CLOSED: for people, never NULL */
    const debros_presence *presence; /* JOIN, LEAVE; else NULL */
    const debros_pair *pair;         /* PUT, DELETE; LIST_AGAIN: only its version */
    const debros_result *rows;       /* ROWS; else NULL */
    int reason;                      /* CLOSED: the reason of `status`: see
                                        debros_reason() */
    /* STREAM_MESSAGE. STREAM_GAP and STREAM_RESYNC have only the `seq` and `position`
     * after which the feed goes on. Else NULL. */
    const debros_stream_message *stream_message;
} debros_event;

/* `event` is valid until the callback returns. */
typedef void (*debros_event_cb)(void *data, const debros_event *event);

/* Returns the next event of a feed without a callback. `timeout_ms` is the time to wait
 * for it: 0 does not wait, -1 waits for ever. `*event` is valid until the next call for
 * this feed. Two threads must not call it for the same feed at the same time. Errors:
 * ETIMEDOUT there is no event; ENOTFOUND the feed has ended, or never existed; EINVAL it
 * has a callback. */
DEBROS_API int debros_next(debros_node *node, debros_feed feed,
                           const debros_event **event, int timeout_ms);

/* For programs that use debros_next() without a thread that waits in it, such as
 * coroutines. Status 0: `ready` runs once, in the same place as the other callbacks of
 * the node, as soon as debros_next() has an event or the feed has ended. It does not run
 * if debros_next() has returned the end before. With any other status it does not run:
 * EEXISTS debros_next() has an event already; EBUSY another `ready` is set; ENOTFOUND and
 * EINVAL as for debros_next(). NULL removes `ready`. */
typedef void (*debros_ready_cb)(void *data);
DEBROS_API int debros_next_ready(debros_node *node, debros_feed feed,
                                 debros_ready_cb ready, void *data);

/* Closes a feed: the events in its queue are dropped, and CLOSED is the last event. You
 * can call it on any thread, in the callback of the feed, and twice. */
DEBROS_API void debros_feed_close(debros_node *node, debros_feed feed);
/* The older name of debros_feed_close(). */
DEBROS_API void debros_close(debros_node *node, debros_feed feed);

/* ---- Results of any size ---------------------------------------------------------- */

typedef struct debros_stream debros_stream;
typedef void (*debros_stream_cb)(debros_stream *req, int status);

struct debros_stream {
    debros_req base; /* `timeout` is for the first rows, and for each later part */
    const char *ns;  /* namespace; NULL: "default" */
    const debros_statement *statement; /* must not write */
    enum debros_level level;
    debros_msec freshness; /* see debros_sql */
    debros_event_cb event; /* NULL: you call debros_next() */
    void *event_data;
    /* out */
    debros_feed feed;
    uint64_t index;      /* log index of the state that all rows come from */
    debros_stream_cb cb; /* for the library */
    void *reserved[8];
};

/* A query whose rows arrive in parts, as fast as you process them. The result can have
 * any size; this node and the member that answers need a few megabytes of memory. Status
 * 0: `feed` has ROWS events, then CLOSED. The first ROWS event always comes, also without
 * rows, because it has the names of the columns. If CLOSED has status 0, you have all
 * rows. Otherwise some are missing, and `detail` has the reason and what to do. No row
 * comes twice. All rows come from one consistent state. The member keeps this state for
 * ten minutes at most, and not if more than 1 GiB is written meanwhile; if the reader is
 * gone, for one minute. Errors: those of debros_sql_query(); EBUSY the member already has
 * 64 such results. A member with an earlier version sends all rows at once, at most 16
 * MiB. */
DEBROS_API int debros_sql_stream(debros_node *node, debros_stream *req,
                                 debros_stream_cb cb);

/* ---- Watches of keys -------------------------------------------------------------- */

typedef struct debros_watch debros_watch;
typedef void (*debros_watch_cb)(debros_watch *req, int status);

struct debros_watch {
    debros_req base;
    const char *ns;     /* namespace; NULL: "default" */
    debros_bytes key;   /* a prefix of the keys; empty: all keys */
    bool exact;         /* watch only `key` itself */
    debros_bytes after; /* start after this version of a pair or event; empty: now */
    debros_event_cb event; /* NULL: you call debros_next() */
    void *event_data;
    debros_feed feed;   /* out */
    debros_watch_cb cb; /* for the library */
    const char *seal;   /* in: decrypt the values: see "Seals"; NULL: do not */
    void *reserved[7];
};

/* Status 0: `feed` gets each change of the keys that is committed from now on. List the
 * keys after this callback to know their complete state. If a key changes faster than you
 * process events, you get its latest state, not every intermediate one. If the member
 * that serves the feed fails, another member continues. Errors: EINVAL, ELIMIT with
 * detail, and those of debros_kv_get(). */
DEBROS_API int debros_kv_watch(debros_node *node, debros_watch *req, debros_watch_cb cb);

/* ---- Pub/sub --------------------------------------------------------------------- */

/* A message is published on a topic: words with dots between them, such as
 * "orders.eu.new", at most 256 bytes. A subscription has a pattern: `*` stands for one
 * word, and `>` at the end for one or more words. You do not create topics. Each
 * namespace has its own topics.
 *
 * It works between members and their clients. Messages are not stored on disk.
 * docs/use/pubsub.md describes the guarantees. */

/* The namespace of the topics that the cluster shares with other libp2p programs. They
 * have no wildcards, headers, groups, presence or request-reply:
 * docs/use/gossipsub.md. */
#define DEBROS_RAW_TOPICS "_gossip"

/* Such a program, with the counts since it has connected. */
typedef struct debros_gossip_peer {
    const char *id;
    const char *agent; /* "" if unknown */
    uint64_t topics;   /* that it subscribes to */
    uint64_t accepted; /* new messages from it */
    uint64_t refused;  /* its messages and subscriptions: invalid, forbidden, too many */
    uint64_t dropped;  /* messages that could not be sent to it */
} debros_gossip_peer;

/* What happens to an event if the queue of a subscription is full. */
enum debros_overflow {
    DEBROS_DROP_OLDEST, /* the default: the oldest events are dropped, and counted */
    DEBROS_DROP_NEWEST, /* the new event is dropped, and counted */
    DEBROS_BLOCK,       /* publishers on the same node wait until there is room; for
                           messages of other nodes, the same as DROP_OLDEST */
    DEBROS_CLOSE_WHEN_FULL
};

/* A message to publish. */
typedef struct debros_post {
    const char *topic;
    debros_bytes payload; /* at most 1,044,480 bytes: 1 MiB less 4 KiB */
    const debros_header *headers; /* at most 64, with 2,048 bytes in total, including the
                                     names */
    size_t n_headers;
    void *reserved[4];
} debros_post;

/* A pattern with subscriptions. */
typedef struct debros_topic {
    const char *pattern;
    uint32_t peers; /* nodes and clients with a subscription, including the node that
                       answers */
    const char *group; /* "": no queue group */
} debros_topic;

typedef struct debros_pubsub debros_pubsub;
typedef void (*debros_pubsub_cb)(debros_pubsub *req, int status);

struct debros_pubsub {
    debros_req base;
    const char *ns; /* namespace; NULL: "default" */
    /* in: subscribe */
    const char *pattern;
    debros_event_cb event; /* NULL: you call debros_next() */
    void *event_data;
    enum debros_overflow overflow;
    uint32_t queue_events; /* maximum number of events in the queue; 0: 16,384 */
    uint64_t queue_bytes;  /* maximum size of the queue; 0: 8 MiB. One event always
                              fits */
    uint32_t last;         /* replay this number of recent messages, at most 16,384; */
    uint32_t since_ms;     /* or the messages of this time; with both, the last ones of
                              this time. 0 and 0: no replay. Each node keeps 64 MiB of
                              recent messages */
    const char *group; /* a queue group, with a name like that of a namespace: each
                          message goes to one of the subscriptions with the same pattern
                          and group */
    bool presence;     /* report other subscribers of the pattern that announce
                          themselves: first a JOIN for each of them, then each JOIN and
                          LEAVE */
    const char *member; /* announce this subscription with this name; at most 128 bytes */
    debros_bytes meta;  /* additional data for `member`; at most 1,024 bytes */
    /* in: publish */
    const debros_post *posts;
    size_t n_posts; /* 0 to 1,024, with 16 MiB in total */
    /* out */
    debros_feed feed;     /* subscribe */
    uint32_t subscribers; /* publish: subscriptions on this node that have received the
                             messages, */
    uint32_t peers;       /* and other nodes and clients to which they are being sent;
                             both are counted for each message */
    const debros_topic *topics; /* topics */
    size_t n_topics;
    const debros_message *reply; /* ask */
    debros_pubsub_cb cb; /* for the library */
    const char *seal;    /* in: encrypt and decrypt payloads: see "Seals"; NULL: do not */
    const debros_gossip_peer *gossip_peers; /* out: gossip_peers */
    size_t n_gossip_peers;
    void *reserved[5];
};

/* Status 0: every connected member knows the subscription. From now on, `feed` gets the
 * messages on topics that match `pattern`, and an event reports every loss. No event
 * comes before this callback has run. Errors: EINVAL, with detail; ELIMIT too many
 * subscriptions; EACCES a role is missing; EUNREACHABLE the member of a client has a
 * version that is too old. */
DEBROS_API int debros_subscribe(debros_node *node, debros_pubsub *req,
                                debros_pubsub_cb cb);
/* Publishes all `posts`, in order. Status 0: they are in the queues of `subscribers` and
 * `peers`; nobody has acknowledged them. For a client, its member has accepted them, and
 * only once, even if the client had to send them several times. EBUSY: a queue is full,
 * and no message was accepted. EINVAL, ELIMIT: one message is wrong or too large, and
 * none was accepted. ETIMEDOUT, ECANCELED: a client does not know the outcome. */
DEBROS_API int debros_publish(debros_node *node, debros_pubsub *req, debros_pubsub_cb cb);
/* Request-reply: publishes posts[0], which must be the only one, as a request, and
 * returns the first reply in `reply`. A subscriber publishes its reply on the topic
 * `reply_to` of the request. Errors: those of publish; ENOTFOUND there is no subscription
 * to the topic; ETIMEDOUT there is no reply. */
DEBROS_API int debros_ask(debros_node *node, debros_pubsub *req, debros_pubsub_cb cb);
/* The subscriptions of the cluster in `ns` that this node (a client: its member) knows;
 * at most 2,048. */
DEBROS_API int debros_topics(debros_node *node, debros_pubsub *req, debros_pubsub_cb cb);
/* The programs that use gossipsub with this node (a client: with its member). */
DEBROS_API int debros_gossip_peers(debros_node *node, debros_pubsub *req,
                                   debros_pubsub_cb cb);

/* ---- Streams: messages that last -------------------------------------------------- */

/* A stream is a table of its namespace. Its messages are as durable as rows, and in the
 * order of their commits. A consumer gives each of them to one of its workers at a time,
 * until it is acknowledged. See docs/use/streams.md. The struct debros_stream is
 * something else: a large result in parts.
 *
 * Errors of all these calls: EINVAL, ELIMIT with detail; ENOTFOUND with
 * DEBROS_REASON_NO_SUCH_STREAM or DEBROS_REASON_NO_SUCH_CONSUMER; ESTATE with
 * DEBROS_REASON_OLD_VERSION; those of debros_sql_exec() and debros_sql_query(). */

#define DEBROS_STREAM_PAYLOAD_MAX 1048576u /* bytes */
#define DEBROS_STREAM_BATCH_MAX   1000u    /* messages or receipts of one call */
#define DEBROS_STREAM_NOW         "now"    /* as `after`: the newest message */
#define DEBROS_STREAM_FOREVER     UINT64_MAX /* as `keep_ms` */

/* A message to append. */
typedef struct debros_stream_post {
    debros_bytes payload; /* SQL sees a TEXT if it is UTF-8 without a NUL, else a BLOB */
    const char *topic;    /* NULL: "" */
    const char *id;       /* it is not appended while the stream has a message with this
                             id; NULL or "": none */
    uint64_t reserved[4];
} debros_stream_post;

/* Only the library creates it: later versions can add members at the end. */
typedef struct debros_stream_appended {
    uint64_t seq;        /* of the last post, or of the message that has its id */
    uint32_t duplicates; /* messages that were left out because of their id */
    uint64_t index;      /* as in debros_sql */
} debros_stream_appended;

/* Only the library creates it: later versions can add members at the end. */
typedef struct debros_stream_taken {
    const debros_stream_message *messages;
    size_t n_messages;
    uint64_t gap; /* messages that `max_messages` has deleted before their ack */
} debros_stream_taken;

typedef struct debros_streams debros_streams;
typedef void (*debros_streams_cb)(debros_streams *req, int status);

struct debros_streams {
    debros_req base;
    const char *ns;     /* namespace; NULL: "default" */
    const char *stream; /* in: append, read, take */
    /* in: append */
    const debros_stream_post *posts;
    size_t n_posts; /* with less than 16 MiB in total */
    /* in: read */
    const char *after;     /* a position, a `seq` in digits, or DEBROS_STREAM_NOW; NULL or
                              "": begin with the oldest message */
    bool follow;           /* wait for new messages at the end */
    debros_event_cb event; /* NULL: you call debros_next() */
    void *event_data;
    /* in: take */
    const char *consumer;
    uint32_t count;      /* at most so many messages, and 8 MiB; 0: one */
    debros_msec wait_ms; /* for the first message, on top of the timeout; 0: no wait */
    /* in: ack, retry */
    const char *const *receipts;
    size_t n_receipts;
    uint64_t delay_ms; /* retry */
    /* out */
    const debros_stream_appended *appended;
    const debros_stream_taken *taken;
    debros_feed feed;     /* read */
    const char *position; /* read: the feed begins after it */
    size_t failed;        /* the post or receipt that has failed, from 1; or 0 */
    uint64_t reserved[8];
};

/* Appends all `posts` in order, or none. */
DEBROS_API int debros_stream_append(debros_node *node, debros_streams *req,
                                    debros_streams_cb cb);
/* Status 0: `feed` gets the messages behind `after`, in order and each once, as fast as
 * you process them. Without `follow`, it closes with status 0 after the message that is
 * the newest one now. If its member fails, another one continues. */
DEBROS_API int debros_stream_read(debros_node *node, debros_streams *req,
                                  debros_streams_cb cb);
/* Takes messages for a worker of `consumer`: first those that are due again, then new
 * ones. Status 0 without a message: none has come within `wait_ms`. While it waits, it
 * writes nothing. If it fails or is canceled after it has taken messages, they return
 * after `ack_wait_ms`. */
DEBROS_API int debros_stream_take(debros_node *node, debros_streams *req,
                                  debros_streams_cb cb);
/* Acknowledges all `receipts`, or none. A receipt counts until it is used, or its message
 * is taken again. After that: ECONFLICT with DEBROS_REASON_STALE_RECEIPT. */
DEBROS_API int debros_stream_ack(debros_node *node, debros_streams *req,
                                 debros_streams_cb cb);
/* Makes the messages of `receipts` due in `delay_ms`. The receipts still count, so this
 * also gives a worker more time. Errors: those of ack. */
DEBROS_API int debros_stream_retry(debros_node *node, debros_streams *req,
                                   debros_streams_cb cb);

/* Acknowledges inside a transaction. Its parameter is the receipt, as a TEXT. What
 * commits together with it happens once. */
#define DEBROS_STREAM_ACK_SQL "INSERT INTO debros_ack VALUES (?)"

/* `statement` points into the other members, so do not copy the struct. */
typedef struct debros_stream_insert {
    debros_statement statement;
    debros_value params[8];
    char sql[512];
} debros_stream_insert;

/* Makes the statement that appends inside a transaction. It borrows the texts and the
 * payload of `post`. Give it to debros_sql_exec(), or to debros_tx_run() with
 * DEBROS_TX_NO_INSERT_ID. Errors: EINVAL, ELIMIT. */
DEBROS_API int debros_stream_statement(debros_stream_insert *out, const char *stream,
                                       const debros_stream_post *post,
                                       debros_detail *detail);

typedef struct debros_consumer_info {
    const char *name;
    uint64_t lag;     /* messages of the stream that it has not taken yet */
    uint64_t pending; /* taken, and not acknowledged */
    uint64_t ack_wait_ms;
    uint32_t attempts;
    uint32_t max_pending;
    uint64_t reserved[4];
} debros_consumer_info;

typedef struct debros_stream_info {
    const char *name;
    uint64_t messages;
    uint64_t first_seq; /* both are 0 before the first append */
    uint64_t last_seq;
    uint64_t keep_ms;
    uint64_t max_messages;
    const char *const *tables; /* whose row changes it gets */
    size_t n_tables;
    const debros_consumer_info *consumers;
    size_t n_consumers;
    uint64_t reserved[4];
} debros_stream_info;

enum debros_stream_action {
    DEBROS_STREAM_LIST,            /* fills `streams`, sorted by name */
    DEBROS_STREAM_SHOW,            /* the same with only `stream` */
    DEBROS_STREAM_CREATE,          /* or changes the settings */
    DEBROS_STREAM_DROP,            /* with its messages and consumers */
    DEBROS_STREAM_CREATE_CONSUMER, /* or changes its settings */
    DEBROS_STREAM_DROP_CONSUMER,
    DEBROS_STREAM_CAPTURE, /* the stream gets the row changes of `tables` */
    DEBROS_STREAM_DROP_CAPTURE,
    DEBROS_STREAM_TRIM /* deletes old messages now; `keep_ms` counts only this time */
};

/* The bits of `given`. */
enum debros_stream_setting {
    DEBROS_STREAM_KEEP = 1,
    DEBROS_STREAM_MAX_MESSAGES = 2,
    DEBROS_STREAM_ACK_WAIT = 4,
    DEBROS_STREAM_ATTEMPTS = 8,
    DEBROS_STREAM_MAX_PENDING = 16
};

typedef struct debros_stream_setup debros_stream_setup;
typedef void (*debros_stream_setup_cb)(debros_stream_setup *req, int status);

struct debros_stream_setup {
    debros_req base;
    const char *ns; /* namespace; NULL: "default" */
    enum debros_stream_action action;
    const char *stream;
    const char *consumer;
    const char *const *tables;
    size_t n_tables;
    /* A setting that is 0 stays as it is, or has its default, unless its bit is here. */
    unsigned given;
    uint64_t keep_ms;      /* older messages go when all consumers have acknowledged them;
                              default 7 days; a stream has at least 1 */
    uint64_t max_messages; /* more are deleted in any case; default 0: no limit */
    uint64_t ack_wait_ms;  /* then a taken message is due again; default 30 s */
    uint32_t attempts;     /* then a message goes to the stream NAME_dead; default 5;
                              0: never. From 3 on, it has its last attempt alone */
    uint32_t max_pending;  /* taken, and not acknowledged; default 1,000 */
    bool only_new;         /* a new consumer skips the messages that exist */
    /* out */
    const debros_stream_info *streams;
    size_t n_streams;
    uint64_t trimmed; /* messages that TRIM has deleted */
    uint64_t reserved[8];
};

/* Runs `action`. A reader can list and show; the others need an admin. */
DEBROS_API int debros_stream_admin(debros_node *node, debros_stream_setup *req,
                                   debros_stream_setup_cb cb);

/* ---- Seals: end-to-end encryption ------------------------------------------------- */

/* A seal is a secret key that some identities, its readers, share. The calling process
 * encrypts and decrypts; members store only ciphertext. Set `seal` in debros_kv,
 * debros_watch or debros_pubsub, or use debros_seal() for a parameter of SQL.
 *
 * The full name of a seal is CREATOR/NAME, with the peer id that has created it. NAME
 * alone is a seal of the caller. NAME has 1 to 63 of a-z, A-Z, 0-9 and ._-
 *
 * Errors of all calls with a seal: ENOTFOUND it does not exist; EACCES the caller is not
 * a reader; EAUTH a value is not sealed, was changed or was moved, or no owner has signed
 * the keys; those of debros_sql_query(). See docs/use/seals.md. */

/* Only the library creates it: later versions can add members at the end. */
typedef struct debros_seal_info {
    const char *name;           /* the full name */
    uint32_t epoch;             /* keys so far: a removal or rotation adds one */
    const char *const *readers; /* peer ids, including the owners */
    size_t n_readers;
    const char *const *owners; /* they can add and remove readers; the creator is first */
    size_t n_owners;
} debros_seal_info;

typedef struct debros_sealed debros_sealed;
typedef void (*debros_sealed_cb)(debros_sealed *req, int status);

struct debros_sealed {
    debros_req base;
    const char *ns;   /* namespace; NULL: "default" */
    const char *seal; /* its name */
    /* in: seal, open */
    debros_bytes place; /* where the value belongs, such as "card/7"; at most 1 KiB */
    debros_bytes value; /* at most 16 MiB of plaintext */
    /* in: create, add, remove */
    const char *const *peers; /* peer ids */
    size_t n_peers;
    bool as_owner; /* create, add: the peers become owners; only for the creator */
    /* out */
    debros_bytes result;          /* seal, open */
    const debros_seal_info *info; /* create, add, remove, rotate, show */
    const debros_seal_info *const *seals; /* list */
    size_t n_seals;
    void *reserved[6];
};

/* Encrypts `value`. The result is 45 bytes longer; store it as a BLOB. */
DEBROS_API int debros_seal(debros_node *node, debros_sealed *req, debros_sealed_cb cb);
/* Decrypts a result of debros_seal(). `place` must be the same. */
DEBROS_API int debros_seal_open(debros_node *node, debros_sealed *req,
                                debros_sealed_cb cb);
/* The older name of debros_seal_open(). */
DEBROS_API int debros_open(debros_node *node, debros_sealed *req, debros_sealed_cb cb);
/* Creates a seal for the caller and `peers`. EEXISTS. The first seal of a namespace also
 * creates the table debros_seals, so it needs an admin. */
DEBROS_API int debros_seal_create(debros_node *node, debros_sealed *req,
                                  debros_sealed_cb cb);
/* Adds readers. They can also open old values. EACCES: the caller is not an owner.
 * ELIMIT: a seal has at most 1,024 readers and 8 owners. */
DEBROS_API int debros_seal_add(debros_node *node, debros_sealed *req,
                               debros_sealed_cb cb);
/* Removes readers, and gives the others a new key. It takes one second; calls that begin
 * after it encrypt with the new key, in every program. Stored values do not change.
 * EACCES: the caller is not an owner. ENOTFOUND: a peer is not a reader. */
DEBROS_API int debros_seal_remove(debros_node *node, debros_sealed *req,
                                  debros_sealed_cb cb);
/* Gives the readers a new key, like a removal of nobody. EACCES: the caller is not an
 * owner. */
DEBROS_API int debros_seal_rotate(debros_node *node, debros_sealed *req,
                                  debros_sealed_cb cb);
/* Returns all `seals` of the namespace, sorted by creator and name; `seal` is ignored. A
 * seal whose keys no owner has signed has the epoch 0, and no readers. ELIMIT: there are
 * more than 16,384 seals, or more than 262,144 readers in all. */
DEBROS_API int debros_seal_list(debros_node *node, debros_sealed *req,
                                debros_sealed_cb cb);
/* Returns `info`. The caller does not have to be a reader. */
DEBROS_API int debros_seal_show(debros_node *node, debros_sealed *req,
                                debros_sealed_cb cb);

#ifdef __cplusplus
}
#endif

#endif /* DEBROS_H */
