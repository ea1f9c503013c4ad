/* The insides of the sql machine, shared by its files. They call each other only
 * downwards: sql.c and local.c are at the top; queue.c, send.c and finish.c are at the
 * bottom. */
#ifndef DBR_SQL_INTERNAL_H
#define DBR_SQL_INTERNAL_H

#include "command/check.h"
#include "command/tx.h"
#include "sql/activity/cancel.h"
#include "sql/activity/request_log.h"
#include "sql/activity/sessions.h"
#include "sql/activity/slow.h"
#include "sql/lease/proxy.h"
#include "sql/lease/table.h"
#include "sql/owners.h"
#include "sql/pending.h"
#include "sql/route/progress.h"
#include "sql/route/siblings.h"
#include "sql/router.h"
#include "sql/sql.h"

#define DBR_SQL_TOO_LARGE "the transaction is larger than %u bytes: split it"
#define DBR_SQL_MEMBERS_ONLY "%s is for the cluster itself only"
#define DBR_SQL_NO_ANSWER                                                                \
    "no answer in time: the write may have happened or may still happen"

enum { DBR_SQLITE_ERROR = 1, DBR_SQLITE_AUTH = 23 }; /* sqlite3.h is for the databases */

/* On the wire only, with ESTATE, or with ETIMEDOUT if the write may have happened. See
 * cancel.h. */
enum { DBR_SQL_REASON_CANCELED = 1001000 };

struct dbr_sql_batch;

#define DBR_SQL_MAX_TIMEOUT_MS 600000u /* of a read of a peer, and of a tenant's write */

/* authorize.c's. The writes of a client come in runs, which need only one hash. */
struct dbr_sql_binding {
    struct dbr_peer_id peer;
    uint8_t client[DBR_SQL_CLIENT_SIZE];
    uint8_t bound[DBR_SQL_CLIENT_SIZE];
};

/* The requests of one group at this node, and their route. A file that needs one of the
 * parts behind the pointers includes its header. */
struct dbr_sql {
    struct dbr_sql_config config;
    struct dbr_router *router; /* the node's: route/state.h */
    struct dbr_sql_siblings siblings;

    /* NULL in a client and in a forwarder. */
    struct dbr_sql_replica *replica; /* replica.h */
    struct dbr_sql_writes *writes;   /* write/state.h */
    struct dbr_sql_reads *reads;     /* read/state.h */
    bool has_replica;                /* it is there, and serves */

    /* The requests. */
    struct dbr_pending *table; /* by id */
    struct dbr_list waiting;
    struct dbr_list busy;
    struct dbr_list done;   /* local ones, with their reply */
    dbr_time next_deadline; /* no later than any pending's deadline */
    struct dbr_group_load load;
    struct dbr_sql_binding last_binding;

    /* The route. */
    enum dbr_sql_route route;
    struct dbr_peer_id route_peer;
    bool route_keeps_caller;
    uint32_t reachable; /* voters, of so many: */
    uint32_t voters;
    uint64_t upstream;       /* our stream to route_peer, 0: none */
    struct dbr_list left;    /* upstream.c's: those to former ones */
    struct dbr_list directs; /* direct.c's: streams to certain peers */
    struct dbr_progress progress;

    /* What callers hold between their requests. */
    struct dbr_sql_owners owners;
    struct dbr_lease_proxy *proxies;
    struct dbr_leases leases; /* a forwarder has only those that were announced */
    struct dbr_sessions sessions;

    /* For the operator. */
    struct dbr_cancels cancels;
    struct dbr_slow slow;
    struct dbr_request_log log;
};

static inline bool dbr_sql_has_groups(const struct dbr_sql *sql)
{
    const struct dbr_access *access = sql->config.access;
    return sql->config.group != 0 ||
           (access != NULL && (access->has_groups ||
                               (!access->is_current && dbr_siblings_next(sql) != NULL)));
}

static inline bool dbr_sql_is_client(const struct dbr_sql *sql)
{
    return sql->config.group == 0 && sql->config.consensus == NULL;
}

static inline bool dbr_sql_has_attempts(const struct dbr_sql *sql,
                                        const struct dbr_pending *p)
{
    return sql->config.limits.attempts == 0 || p->attempts < sql->config.limits.attempts;
}

/* Its first command that only members may send; NULL: there is none. */
static inline const struct dbr_command *
dbr_sql_members_command(const struct dbr_pending *p)
{
    return dbr_command_of_members(p->transaction.statements, p->transaction.n_statements);
}

static inline enum dbr_tx_step dbr_sql_tx_step(const struct dbr_pending *p)
{
    return dbr_tx_step_of(p->transaction.statements);
}

/* It frees a lease, so it also goes on when its caller has left. */
static inline bool dbr_sql_is_rollback(const struct dbr_pending *p)
{
    return p->transaction.lease == DBR_LEASE_DONE && dbr_sql_tx_step(p) == DBR_TX_END;
}

/* queue.c */
/* Takes a request in. `p` is in the table afterwards; NULL when there is no room. */
struct dbr_pending *dbr_sql_admit(struct dbr_sql *sql,
                                  const struct dbr_sql_transaction *transaction,
                                  dbr_time deadline);
struct dbr_pending *dbr_sql_admit_read(struct dbr_sql *sql,
                                       const struct dbr_sql_read *read,
                                       dbr_time deadline);
/* `p` is new, or the route has just been lost. */
void dbr_sql_note_deadline(struct dbr_sql *sql, struct dbr_pending *p);
/* Its caller has set no deadline, and there is no leader to wait for. */
bool dbr_sql_is_stranded(const struct dbr_sql *sql, const struct dbr_pending *p);
/* Back to the queue's end (or, not sent yet, where it was), not before `retry_at`. */
void dbr_sql_wait(struct dbr_sql *sql, struct dbr_pending *p, dbr_time retry_at);
/* Empties `list`, of dbr_pending.batch. Its requests wait before all others, in order. */
void dbr_sql_wait_first(struct dbr_sql *sql, struct dbr_list *list, dbr_time now);
/* Whether both are the same write of the same caller, sent twice. */
bool dbr_sql_is_copy(const struct dbr_pending *a, const struct dbr_pending *b);
void dbr_sql_set_busy(struct dbr_sql *sql, struct dbr_pending *p,
                      enum dbr_pending_state state);
/* The first write that waits and may go, or NULL. */
struct dbr_pending *dbr_sql_next_write(const struct dbr_sql *sql, dbr_time now);
/* Who has sent the write has the answers to all its writes below this number. */
uint64_t dbr_sql_confirmed(const struct dbr_sql *sql, const struct dbr_pending *p);

/* send.c */
/* 0, ELIMIT, ENOMEM, or what the swarm says. */
int dbr_sql_send_request(struct dbr_sql *sql, uint64_t stream, struct dbr_pending *p,
                         dbr_time now);
/* The peer need not work on the request `id` any more. */
void dbr_sql_call_off(struct dbr_sql *sql, uint64_t stream, uint64_t id, dbr_time now);
/* Tells the sender of `p` that it is not forgotten. */
void dbr_sql_send_notice(struct dbr_sql *sql, const struct dbr_pending *p, dbr_time now);
void dbr_sql_answer(struct dbr_sql *sql, uint64_t stream, uint64_t id,
                    const struct dbr_sql_reply *reply, dbr_time now);

/* finish.c */
/* Ends `p` with `reply` (taken; NULL: out of memory). */
void dbr_sql_finish(struct dbr_sql *sql, struct dbr_pending *p,
                    struct dbr_sql_reply *reply, dbr_time now);
/* `p` may have been sent before. A damaged database cannot tell what became of it. */
void dbr_sql_doubt_damage(const struct dbr_pending *p, struct dbr_sql_reply *reply);
/* Frees what dbr_sql_take_share() has taken. */
void dbr_sql_give_share(struct dbr_sql *sql, struct dbr_pending *p);
#ifdef __GNUC__
__attribute__((format(printf, 5, 6)))
#endif
void dbr_sql_fail(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now, int err,
                  const char *format, ...);
/* The same with a DEBROS_REASON_*, or 0. */
#ifdef __GNUC__
__attribute__((format(printf, 6, 7)))
#endif
void dbr_sql_fail_for(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now, int err,
                      int reason, const char *format, ...);
/* Refuses `p` before anybody has looked for an earlier copy of it. If there can be one,
 * the outcome is unknown. */
void dbr_sql_refuse_copy(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now,
                         int err, int reason, const char *why);

/* `p` would remove expired keys from a held namespace. The others must not wait. */
void dbr_sql_skip_expiry(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

/* shares.c. False: `p` was refused, and has ended. */
/* For a new request, whose caller is set. */
bool dbr_sql_take_share(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* For a watch that has to wait. */
bool dbr_sql_take_watch(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

/* reads.c */
void dbr_sql_start_reads(struct dbr_sql *sql, dbr_time now);
/* This node leads no more: the reads that need its log go to the next leader. */
void dbr_sql_reads_leave(struct dbr_sql *sql, dbr_time now);
/* What the databases here hold, if that is fresh enough. */
void dbr_sql_read_here(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
void dbr_sql_start_query(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
void dbr_sql_set_applied(struct dbr_sql *sql, uint64_t applied);
/* Starts the queries whose index the databases hold now. */
void dbr_sql_catch_up(struct dbr_sql *sql, dbr_time now);
/* A query has been answered here: if it was a part of a result, look after a while
 * whether the rest is still wanted. */
void dbr_sql_note_parts(struct dbr_sql *sql, const struct dbr_query_job *job,
                        dbr_time now);
void dbr_sql_sweep(struct dbr_sql *sql, dbr_time now); /* if it is due */
/* Reads have waited long enough for the last write of their client. */
void dbr_sql_expire_reads(struct dbr_sql *sql, dbr_time now);

/* leader.c */
void dbr_sql_propose(struct dbr_sql *sql, dbr_time now); /* all that waits and may go */
/* This node does not lead any more. Reads begin again. Writes wait a moment for the next
 * leader to commit them: the others' answers have no rows. */
void dbr_sql_leave_log(struct dbr_sql *sql, dbr_time now);
dbr_time dbr_sql_log_deadline(const struct dbr_sql *sql);
void dbr_sql_expire_log(struct dbr_sql *sql, dbr_time now);

/* gather.c */
/* The level, the clocks and the seed of the next batch. */
void dbr_sql_batch_head(struct dbr_sql *sql, struct dbr_sql_entry *head, dbr_time now);
/* Whether `p` is a write that may run now. If it never may, it has ended. */
bool dbr_sql_may_join(struct dbr_sql *sql, struct dbr_pending *p, uint64_t clock_ms,
                      dbr_time now);
void dbr_sql_batch_add(struct dbr_sql *sql, struct dbr_sql_batch *batch,
                       struct dbr_pending *p, uint64_t clock_ms);
/* Adds the transaction of `p` to `work`. False: out of memory. */
bool dbr_sql_hand_over(const struct dbr_sql *sql, struct dbr_apply_batch *work,
                       const struct dbr_pending *p, size_t size);
/* Takes at most `max` waiting writes into `batch`, and their transactions into `work`.
 * False: out of memory. */
bool dbr_sql_gather(struct dbr_sql *sql, struct dbr_sql_batch *batch,
                    struct dbr_apply_batch *work, uint32_t max, dbr_time now);

/* legacy.c: below DBR_FEATURE_PAGES */
void dbr_sql_legacy_propose(struct dbr_sql *sql, dbr_time now);
/* True: old members could not run the write, and its caller was told why. */
bool dbr_sql_legacy_refuse(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

/* execute.c */
/* Starts the next batch, or asks for the next parts of a large one. */
void dbr_sql_execute(struct dbr_sql *sql, dbr_time now);
/* This node does not lead any more: the rest of a large change has no place in the log.
 */
void dbr_sql_execution_leave(struct dbr_sql *sql, dbr_time now);
dbr_time dbr_sql_execution_deadline(const struct dbr_sql *sql);

/* authorize.c */
/* Returns for whom the request in `frame` runs. The request key of a tenant changes. */
struct dbr_caller dbr_sql_take_caller(struct dbr_sql *sql, struct dbr_sql_frame *frame,
                                      const struct dbr_caller *from);
/* Whether `p` may run here and now, and its commands are valid. If not, it was refused,
 * or it waits for the table. */
bool dbr_sql_authorize(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* True: its caller lacks the role, and `p` has ended. */
bool dbr_sql_refuse_caller(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* Whether this replica would refuse the query `p`, and the leader may know better. */
bool dbr_sql_needs_newer_roles(struct dbr_sql *sql, struct dbr_pending *p);
/* Whether its namespace exists, and its caller may write there. It tells nobody. */
bool dbr_sql_may_write(const struct dbr_sql *sql, const struct dbr_pending *p);
/* For the reply to a write that was sent before: it may have been allowed then. */
void dbr_sql_doubt_refusal(struct dbr_sql_reply *reply);

/* refusals.c */
/* True: the write was refused, and its caller told why. */
bool dbr_sql_refuse_write(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* A leader without disk space or memory refuses the writes of users that wait: the batch
 * before them may not end until the resource is back. */
void dbr_sql_refuse_waiting(struct dbr_sql *sql, dbr_time now);
/* Tells the operator, at most once a minute. */
void dbr_sql_warn_of_room(struct dbr_sql *sql, const struct dbr_pending *p,
                          const char *verb, const char *why, dbr_time now);
/* Refuses the write, because a disk has no room for it. */
void dbr_sql_refuse_for_room(struct dbr_sql *sql, struct dbr_pending *p,
                             const struct dbr_room_refusal *refusal, dbr_time now);
/* True: it needs the cluster's clock, which does not run yet. */
bool dbr_sql_lacks_clock(struct dbr_sql *sql, struct dbr_pending *p, uint64_t clock_ms,
                         dbr_time now);

/* outcomes.c */
/* Takes what has become of writes in entries up to `applied`. */
void dbr_sql_settle(struct dbr_sql *sql, struct dbr_apply_outcome *outcomes,
                    uint64_t applied, dbr_time now);

/* connection_state.c */
/* True: `p` was refused, for another connection would run it otherwise. */
bool dbr_sql_refuse_connection_state(struct dbr_sql *sql, struct dbr_pending *p,
                                     dbr_time now);

/* expiry.c */
/* A leader that is ready: its databases hold all that other leaders had committed. */
bool dbr_sql_has_caught_up(struct dbr_sql *sql);
/* The cluster's clock, of the leader; 0: it does not run yet. */
uint64_t dbr_sql_clock(struct dbr_sql *sql, dbr_time now);
/* An entry's outcome is here. */
void dbr_sql_clock_applied(struct dbr_sql *sql, const struct dbr_sql_batch *batch,
                           dbr_time now);
void dbr_sql_expire_keys(struct dbr_sql *sql, dbr_time now); /* if any are due */
void dbr_sql_expiry_done(struct dbr_sql *sql, const struct dbr_sql_reply *reply,
                         dbr_time now);
dbr_time dbr_sql_expiry_deadline(const struct dbr_sql *sql);

static inline bool dbr_sql_is_watch(const struct dbr_pending *p)
{
    return dbr_command_is(p->transaction.statements, DBR_CMD_KV_WATCH);
}

/* watch.c */
/* True: its namespace is gone, and the watch has ended. */
bool dbr_sql_watch_is_orphan(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* Answers with what has changed, or keeps it until something does. */
void dbr_sql_watch(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* Nothing has changed in time, which is an answer, too. */
void dbr_sql_watch_ends(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

/* forward.c */
void dbr_sql_forward(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

/* direct.c */
/* 0 and our stream to `peer`, or what the swarm says. */
int dbr_sql_direct_open(struct dbr_sql *sql, const struct dbr_peer_id *peer,
                        uint64_t *stream, dbr_time now);
void dbr_sql_ask_directly(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* 0, or what the swarm says: then `p` still waits. */
int dbr_sql_send_directly(struct dbr_sql *sql, struct dbr_pending *p,
                          const struct dbr_peer_id *peer, dbr_time now);
/* The peer at the other end. NULL: the stream is none of these. */
const struct dbr_peer_id *dbr_sql_direct_peer(const struct dbr_sql *sql, uint64_t stream);
/* True: it was one of them, and who waited for its answers has been told. */
bool dbr_sql_direct_closed(struct dbr_sql *sql, uint64_t stream, dbr_time now);
void dbr_sql_directs_finish(struct dbr_sql *sql);
/* Resets all streams that it has opened. */
void dbr_sql_close_streams(struct dbr_sql *sql, dbr_time now);

#endif
