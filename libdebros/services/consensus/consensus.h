/* The replicated log: libraft 0.22.1 by its raft_step(), with the repairs that this
 * version needs. Single-threaded and pure: disk, network, time and randomness are
 * arguments.
 *
 * Feed facts, drain dbr_consensus_poll() after each, call dbr_consensus_expire() once
 * `now` passes dbr_consensus_deadline().
 *
 * Term and vote are operations of the one ordered disk queue; a message is held back
 * until the last term or vote queued before it is durable, never for appends. */
#ifndef DBR_CONSENSUS_CONSENSUS_H
#define DBR_CONSENSUS_CONSENSUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/logger.h"
#include "base/rng.h"
#include "base/shared.h"
#include "consensus/log_op.h"

struct dbr_consensus;

#define DBR_SERVER_ADDRESS_MAX    64 /* with NUL: a peer id's text */
#define DBR_CONSENSUS_SERVERS_MAX 64

enum dbr_server_role { /* libraft's values */
                       DBR_SERVER_STANDBY = 0,
                       DBR_SERVER_VOTER = 1,
                       DBR_SERVER_SPARE = 2
};

struct dbr_server {
    uint64_t id; /* derived from the node's key, never 0, never from an address */
    char address[DBR_SERVER_ADDRESS_MAX]; /* peer id's text */
    enum dbr_server_role role;
};

/* Another server's log differs from this one's at `index`, or before it: one of the two
 * went back to an older state. */
struct dbr_divergence {
    uint64_t server;
    uint64_t index;
};

/* The disk of a server. Followers tell it with each answer; see sql/write/room.h. */
struct dbr_disk_room {
    uint64_t free_bytes;    /* with the log that is only retained */
    uint64_t owed_bytes;    /* of these, files will take so many without a new entry */
    uint64_t returning_bytes; /* the next checkpoint frees so many more */
    uint64_t reserve_bytes; /* 0: nothing is known, as of a server before version 0.8 */
    uint64_t index;         /* the databases held this entry when it was measured */
    bool is_full;           /* it cannot write at all */
    bool lacks_log;         /* its log has lost a file, so it cannot start again */
    bool is_denied;         /* it lacks a permission, so its writes wait, or soon will */
};

#define DBR_DISK_SMALL_WRITE 65536U /* bytes of the disk, in the share of each replica */

/* It takes no more data. */
static inline bool dbr_disk_room_is_at_reserve(const struct dbr_disk_room *disk)
{
    uint64_t kept = disk->owed_bytes + disk->reserve_bytes + DBR_DISK_SMALL_WRITE;
    return disk->is_full ||
           (disk->reserve_bytes != 0 && disk->free_bytes + disk->returning_bytes < kept);
}

/* Writes of the cluster stop earlier, so something else has taken the room. */
static inline bool dbr_disk_room_is_filled(const struct dbr_disk_room *disk)
{
    return disk->is_full || disk->free_bytes + disk->returning_bytes <
                                disk->owed_bytes + disk->reserve_bytes / 4;
}

/* For the log that stays behind a snapshot; see retention.h. */
struct dbr_retention_limits {
    uint64_t max_bytes;  /* until it is told: 0 */
    uint64_t room_bytes; /* that the whole log may have; until it is told: any */
    uint64_t excess_bytes; /* by which it is larger than usual now */
    uint64_t lost_below;   /* the entries below it must go: the disk has lost some */
};

struct dbr_consensus_config {
    uint64_t id;
    const char *address;
    uint64_t committed; /* the databases hold something of this entry: it is committed */
    uint32_t election_ms;            /* default 1,000 */
    uint32_t heartbeat_ms;           /* default 100 */
    uint32_t install_ms;             /* snapshot transfer's time, default 120,000 */
    uint32_t snapshot_threshold;     /* entries between snapshots, default 8,192 */
    uint32_t snapshot_trailing;      /* entries kept below one, default 1,024 */
    size_t snapshot_bytes;           /* of entries between snapshots, default 10 MiB */
    size_t checkpoint_bytes;         /* the same while the disk has room, if it is more */
    size_t trailing_bytes;           /* of entries kept below one, default 5 MiB; one
                                        is kept always */
    size_t max_message;              /* bytes of one message's entries, default 8 MiB; at
                                        least one entry always goes */
    size_t max_descriptor;           /* bytes that describe a snapshot, default 8 MiB */
    size_t cache_bytes;              /* of the newest entries, which stay in memory, and
                                        of those that APPLY has given out; default
                                        16 MiB */
    size_t window_bytes;             /* of entries on their way to one follower, default
                                        8 MiB */
    /* Whether the pages of a commit record (commit_record.h) are durable here. NULL: none
     * are. */
    bool (*has_pages)(void *pages_data, uint64_t term, uint64_t number);
    void *pages_data;
    /* See read_lease.h; 0: off. The clock gives the time of the call, and also runs while
     * the machine is suspended. */
    uint32_t lease_ms;
    dbr_time (*lease_clock)(void *data);
    void *lease_clock_data;
    bool bare;                       /* tests only: libraft without the repairs */
    const struct dbr_logger *logger; /* borrowed, may be NULL */
};
void dbr_consensus_config_default(struct dbr_consensus_config *config);

/* A first log state for a cluster whose only voter is (id, address): writes the op to
 * make durable (term 1, one CHANGE entry at index 1) with dbr_consensus's encoding.
 * The configuration bytes are appended to `out`. */
int dbr_consensus_bootstrap_entry(struct dbr_buf *out, uint64_t id, const char *address);

/* `state` and its memory are borrowed for the call. Errors: EIO the state contradicts
 * itself, ENOMEM, EINVAL. */
int dbr_consensus_create(struct dbr_consensus **out,
                         const struct dbr_consensus_config *config,
                         const struct dbr_log_state *state, struct dbr_rng *rng,
                         dbr_time now);
/* Ends at once, as a crash would; every op still unfinished is freed: the executor must
 * have stopped. */
void dbr_consensus_destroy(struct dbr_consensus *c);

/* ---- In ------------------------------------------------------------------- */

/* A message of server `from`, as SEND gave it to its sender. Returns 0 or EPROTO. */
int dbr_consensus_recv(struct dbr_consensus *c, uint64_t from, debros_bytes message,
                       dbr_time now);
/* What was sent to server `id` last may be lost, its connection has closed, or it asks
 * for a snapshot that is gone: one is offered again soon, and not after install_ms only.
 * Optional. */
void dbr_consensus_lost(struct dbr_consensus *c, uint64_t id, dbr_time now);
/* Is there a connection with server `id`? Told when that changes. A follower whose leader
 * has none does not wait for the election timeout. Optional. */
void dbr_consensus_connection(struct dbr_consensus *c, uint64_t id, bool is_open,
                              dbr_time now);
/* For slow lines (pulse.h), once in a heartbeat. The first: messages for server `id` wait
 * behind others. The second: bytes of it arrive, but no message; returns whether that
 * counts as contact. Optional. */
void dbr_consensus_congested(struct dbr_consensus *c, uint64_t id, dbr_time now);
bool dbr_consensus_arriving(struct dbr_consensus *c, uint64_t id, dbr_time now);
/* Every op up to `seq` is durable. A failed op is never reported: the executor retries
 * (ENOSPC) or stops the node (EIO). */
void dbr_consensus_log_done(struct dbr_consensus *c, uint64_t seq, dbr_time now);
/* The answer to READ_LOG. The job stays the caller's. */
void dbr_consensus_log_read(struct dbr_consensus *c, const struct dbr_log_read *read,
                            dbr_time now);
/* The answer to APPLY, for `n_entries` commands with `bytes` of data in all: the
 * databases have taken them. */
void dbr_consensus_applied(struct dbr_consensus *c, size_t n_entries, size_t bytes,
                           dbr_time now);
/* The own disk has been measured. */
void dbr_consensus_set_room(struct dbr_consensus *c, const struct dbr_disk_room *room,
                            const struct dbr_retention_limits *limits);
/* Whether a leader keeps the log for an archive. */
void dbr_consensus_set_archive(struct dbr_consensus *c, bool has_archive);
/* There is one, and it needs the entries behind `index`. */
void dbr_consensus_archived(struct dbr_consensus *c, uint64_t index, dbr_time now);

struct dbr_log_span {
    uint64_t first;
    uint64_t first_cached;
    uint64_t commit;
};

struct dbr_log_span dbr_consensus_log_span(const struct dbr_consensus *c);
/* From `first_cached` on; NULL behind the log. It is valid until the next input. */
const struct dbr_log_entry *dbr_consensus_entry(const struct dbr_consensus *c,
                                                uint64_t index);
/* A write needs the room of the log that is kept for others. False: there is none. */
bool dbr_consensus_release_log(struct dbr_consensus *c);
/* The answer to CHECKPOINT: the databases are durable up to `index`, which may be less or
 * more than it has asked for. status < 0: could not; the next snapshot tries again, after
 * EBUSY soon. */
void dbr_consensus_checkpointed(struct dbr_consensus *c, int status, uint64_t index,
                                dbr_time now);
/* The snapshot that OFFER asked for can be fetched: the state after entry `index`, and
 * what describes it to the follower. An index below the asked one counts as that:
 * barriers and changes of the members leave no trace in the databases. Takes the buffer.
 * status < 0: could not (no room): the transfer ends and is tried again after some
 * seconds. */
void dbr_consensus_offer(struct dbr_consensus *c, int status, uint64_t index,
                         struct dbr_buf *descriptor, dbr_time now);
/* Server `id` is fetching: its time does not run out, and the entries that it will need
 * next stay in the log. */
void dbr_consensus_fetching(struct dbr_consensus *c, uint64_t id, dbr_time now);
/* The snapshot that FETCH described is here, durably; or it cannot be had (status < 0):
 * the leader offers another one. */
void dbr_consensus_fetched(struct dbr_consensus *c, int status, debros_bytes descriptor,
                           dbr_time now);
/* This server cannot get the pages of the commit record that it has stopped at. The
 * leader offers a snapshot as soon as it has applied the commit record. */
void dbr_consensus_need_snapshot(struct dbr_consensus *c);
/* The databases of this follower are wrong. It applies nothing until a snapshot has
 * replaced them, it leads, or `is_wanted` is false. A snapshot drops staged pages, so
 * there must be none. */
void dbr_consensus_refetch(struct dbr_consensus *c, bool is_wanted);

/* Appends a command when this server leads and its first barrier has committed. On 0,
 * *index and *term name the entry: it is committed if and only if APPLY comes with
 * both. ENOTLEADER; EBUSY more than 1,024 entries are in flight; ELIMIT above 4 MiB. */
int dbr_consensus_propose(struct dbr_consensus *c, debros_bytes data, uint64_t *index,
                          uint64_t *term, dbr_time now);
/* The same without a copy: it may take the content of a large buffer. */
int dbr_consensus_propose_buf(struct dbr_consensus *c, struct dbr_buf *data,
                              uint64_t *index, uint64_t *term, dbr_time now);
/* Asks for a read index: READ follows with `token`: status 0 and the index of the last
 * command that a linearizable read must see, or ENOTLEADER. Reads share rounds of probes,
 * which write nothing: see reads.h. Under a read lease, READ comes without a message. */
int dbr_consensus_read(struct dbr_consensus *c, uint64_t token, dbr_time now);
/* The same by an entry of the log, which several calls may share. */
int dbr_consensus_read_strong(struct dbr_consensus *c, uint64_t token, dbr_time now);
/* Whether this leader has heard no majority for so long that it may have a successor. On
 * a crowded line it still leads for a while: pulse.h. */
bool dbr_consensus_is_unsure(const struct dbr_consensus *c, dbr_time now);
/* A leader tells its commit index now, and not only with the next entry or heartbeat. */
void dbr_consensus_tell_commit(struct dbr_consensus *c, dbr_time now);
/* One configuration change at a time: add (as standby), change role, or remove
 * it. CHANGED follows. ENOTLEADER, EBUSY, EINVAL: unknown, no change, the last voter, or
 * the leader itself, which transfers its leadership before it is demoted or removed. */
int dbr_consensus_add(struct dbr_consensus *c, uint64_t id, const char *address,
                      dbr_time now);
int dbr_consensus_assign(struct dbr_consensus *c, uint64_t id, enum dbr_server_role role,
                         dbr_time now);
int dbr_consensus_remove(struct dbr_consensus *c, uint64_t id, dbr_time now);
/* Hands leadership to `id`, 0: to the best voter. TRANSFERRED follows. */
int dbr_consensus_transfer(struct dbr_consensus *c, uint64_t id, dbr_time now);
/* Steps down, and starts no election of its own any more, also as a sole voter. */
void dbr_consensus_retire(struct dbr_consensus *c, dbr_time now);

/* ---- Out ------------------------------------------------------------------ */

enum dbr_consensus_event_type {
    DBR_CONSENSUS_SEND,    /* `to`, `address`, `data`: a message. Lost ones do no harm */
    DBR_CONSENSUS_LOG,     /* `op`: append it to the one ordered disk queue */
    DBR_CONSENSUS_APPLY,   /* committed command: `index`, `term`, `data` (copy it); answer
                              with dbr_consensus_applied() */
    DBR_CONSENSUS_ROLE,    /* role, leader, term or configuration changed: see status */
    DBR_CONSENSUS_READ,    /* `token`, `status`, `index` */
    DBR_CONSENSUS_CHANGED, /* `status` */
    DBR_CONSENSUS_TRANSFERRED, /* `status`: 0 another server leads */
    DBR_CONSENSUS_CHECKPOINT,  /* make the databases durable up to `index`, answer with
                                  dbr_consensus_checkpointed() */
    DBR_CONSENSUS_OFFER,   /* a follower needs the databases at `index` or later: answer
                              with dbr_consensus_offer() */
    DBR_CONSENSUS_FETCH,   /* get the snapshot that `data` describes from `to`, `address`;
                              answer with dbr_consensus_fetched(). index 0: it is not
                              needed any more */
    DBR_CONSENSUS_RESTORE, /* the snapshot of INSTALL at `index` is the state now */
    DBR_CONSENSUS_READ_LOG, /* read `range`, answer with dbr_consensus_log_read() */
    DBR_CONSENSUS_FAILED    /* it has given up (`status`, `detail`): recreate from disk */
};

struct dbr_consensus_event {
    enum dbr_consensus_event_type type;
    uint64_t to;
    bool may_overtake; /* SEND: `to` takes it on a second stream, too */
    const char *address;
    debros_bytes data;         /* valid until the next call on this machine, */
    struct dbr_shared *memory; /* APPLY: or as long as the caller holds this */
    struct dbr_log_op *op;
    struct dbr_log_range range;
    uint64_t index;
    uint64_t term;
    uint64_t token;
    int status;
    const char *detail;
};

bool dbr_consensus_poll(struct dbr_consensus *c, struct dbr_consensus_event *event);

enum dbr_consensus_role {
    DBR_CONSENSUS_FOLLOWER,
    DBR_CONSENSUS_CANDIDATE,
    DBR_CONSENSUS_LEADER,
    DBR_CONSENSUS_UNAVAILABLE
};

struct dbr_consensus_status {
    enum dbr_consensus_role role;
    bool ready; /* leads, and its own barrier has committed */
    uint64_t id; /* of this server */
    uint64_t term;
    uint64_t leader;            /* server id, 0 unknown */
    const char *leader_address; /* "" unknown */
    uint64_t commit_index;
    uint64_t leader_commit; /* as last heard from a leader; 0: never */
    uint64_t first_index;
    uint64_t last_index;
    uint64_t last_term; /* of that entry */
    uint64_t stored_index; /* the last one that is durable here */
    uint64_t snapshot_index;
    uint64_t last_command; /* index of the newest one that the databases were given */
    uint64_t given_index;  /* no command is between that one and this entry */
    /* Databases that hold command `fresh_index` hold all that the leader had committed
     * when it sent what came here at `fresh_at`; 0: never yet. At a leader, the answers
     * of a majority count. */
    dbr_time fresh_at;
    uint64_t fresh_index;
    const struct dbr_server *servers; /* the newest configuration */
    size_t n_servers;
    uint64_t configuration_index; /* of its entry */
    bool changing; /* a configuration change is under way */
    const struct dbr_divergence *divergences; /* with the leader; a leader's: with all */
    size_t n_divergences;
    uint64_t lost_index; /* it has acknowledged this entry, and lacks it; 0: none */
    uint64_t read_rounds; /* that have waited for acks, since the start */
    uint64_t lease_reads; /* rounds that the read lease has confirmed at once */
};
/* Views are valid until the next call. */
void dbr_consensus_status(const struct dbr_consensus *c,
                          struct dbr_consensus_status *out);

/* A commit record that this server does not accept without its pages: see stop.h. */
struct dbr_consensus_stop {
    uint64_t index; /* 0: there is none */
    uint64_t term;
    uint64_t number;
    uint64_t committed;
};

/* How far the log has come, for the owner of the pages of commit records. */
struct dbr_consensus_progress {
    /* All commands up to this entry, of any type, have been polled with APPLY. It is
     * committed, and durable here. */
    uint64_t index;
    uint64_t term;
    struct dbr_consensus_stop stop;
    bool is_restoring; /* a snapshot is on its way, or asked for */
    bool is_offered;   /* a leader has offered it */
};
void dbr_consensus_progress(const struct dbr_consensus *c,
                            struct dbr_consensus_progress *out);

/* Whether this log differs from a leader's. Then an index of that one means nothing
 * here. */
bool dbr_consensus_differs(const struct dbr_consensus *c);
/* When this server leads: the last index that `id` is known to hold; else 0. */
uint64_t dbr_consensus_match_index(const struct dbr_consensus *c, uint64_t id);
/* This server's own. That of another one is known to a leader while it answers, and does
 * not wait for a snapshot. A server before 0.8 counts like this one. */
struct dbr_disk_room dbr_consensus_room_of(const struct dbr_consensus *c, uint64_t id);
/* When this server leads: whether `id` is far behind (lag.h); else false. */
bool dbr_consensus_lags(const struct dbr_consensus *c, uint64_t id);
/* How many voters are far behind or otherwise weak (lag.h), as the leader says. */
uint32_t dbr_consensus_lagging_voters(const struct dbr_consensus *c);
/* As the leader says: the log of a voter was deleted, and the others that answer are no
 * majority. An entry would be committed, and could be gone after a restart. */
bool dbr_consensus_lacks_logs(const struct dbr_consensus *c);

/* ---- Time ------------------------------------------------------------------ */

dbr_time dbr_consensus_deadline(const struct dbr_consensus *c);
void dbr_consensus_expire(struct dbr_consensus *c, dbr_time now);

#endif
