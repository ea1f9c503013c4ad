/* The interactive transactions and streamed results that are open here. The databases
 * have their state, on other threads. This table follows their calls, so that they can be
 * listed and canceled between two calls. */
#ifndef DBR_SQL_ACTIVITY_SESSIONS_H
#define DBR_SQL_ACTIVITY_SESSIONS_H

#include "command/redact.h"
#include "sql/activity/activity.h"
#include "sql/pending.h"

#define DBR_SESSIONS_MAX 4096U /* above it, a caller's new one replaces its oldest */

struct dbr_query_job;
struct dbr_sql;

struct dbr_session {
    UT_hash_handle hh;    /* by id */
    struct dbr_list link; /* in `order` */
    uint64_t id;
    enum dbr_activity_kind kind;
    uint64_t number; /* the seed of the transaction, or the number of the cursor */
    struct dbr_peer_id caller;
    char ns[DBR_SQL_MAX_NAME + 1];
    uint64_t created; /* of that namespace */
    uint64_t stream;  /* of its last call; 0: not its own connection */
    uint64_t owner;   /* of its slot: see owners.h; 0: none */
    /* The stream and the id of the request that has opened a result. The stream is 0
     * once the caller has shown that it knows the number. */
    uint64_t opened_on;
    uint64_t opened_by;
    bool has_written;
    dbr_time began_at;
    dbr_time used_at;
    struct dbr_redacted sql; /* of a transaction: its last call */
};

struct dbr_sessions {
    struct dbr_session *table;
    struct dbr_list order; /* the one that was used last is the last */
    dbr_time sweep_at;
};

void dbr_sessions_init(struct dbr_sessions *sessions);
void dbr_sessions_finish(struct dbr_sessions *sessions);
struct dbr_session *dbr_session_find(const struct dbr_sessions *sessions, uint64_t id);
void dbr_session_remove(struct dbr_sessions *sessions, struct dbr_session *session);
/* Nobody waits for the answer. Without memory, it ends when its time is over. */
void dbr_session_free_in_databases(struct dbr_sql *sql,
                                   const struct dbr_session *session);

/* `p`, a step of a transaction or of a cursor, ends here with `reply`, which may be NULL.
 */
void dbr_sessions_note(struct dbr_sql *sql, const struct dbr_pending *p,
                       const struct dbr_sql_reply *reply, dbr_time now);
/* Only the first answer has the number of a result. Who does not take that answer cannot
 * end the result, so these two do. The reply that `job` still has goes to nobody: */
void dbr_sessions_drop_answer(struct dbr_sql *sql, const struct dbr_query_job *job);
/* The cancel of the request `id` on `stream` has crossed its answer: */
void dbr_sessions_call_off(struct dbr_sql *sql, uint64_t stream, uint64_t id);
/* Removes those that hold nothing any more, because they were not used for too long. */
void dbr_sessions_sweep(struct dbr_sql *sql, dbr_time now);
void dbr_sessions_connection_lost(struct dbr_sessions *sessions, uint64_t stream);
void dbr_sessions_owner_left(struct dbr_sessions *sessions, uint64_t owner);
/* This node leads no longer: the transactions go on at the next leader. */
void dbr_sessions_leave(struct dbr_sessions *sessions);

#endif
