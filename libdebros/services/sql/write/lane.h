/* The long lane of writes, at the leader. A write that passes its budget on the applier
 * is rolled back, and gets a lane. Its namespace is then held: its other writes wait in
 * the queue of the lane, and its keys do not expire. All other namespaces go on.
 *
 *   WAITING  until the entries before it are in the databases
 *   HOLDING  the applier lends the connection of the namespace (store/write/hold.h)
 *   READY    until a writer thread is free
 *   RUNNING  that thread runs the statements
 *   STAGING  only for a large change: the other members fetch its pages (lane_stage.h)
 *   DONE     until the applier is free. The role of the caller is checked again. Then the
 *            write is a batch of its own, which gives it its index, and the lane ends.
 *   IDLE     instead of DONE, after a call of an interactive transaction. Its next call
 *            is READY at once. Any other write ends the lane.
 *
 * Nothing of this is in the log. A write that loses its lane simply runs again. */
#ifndef DBR_SQL_WRITE_LANE_H
#define DBR_SQL_WRITE_LANE_H

#include "sql/pending.h"

#define DBR_LANE_IDLE_MS      1000u /* then the keys of the namespace can expire again */
#define DBR_LANE_TEXTS        8u    /* of long writes, which go to a lane at once */
#define DBR_LANE_TEXT_KEEP_MS 10000u

struct dbr_sql;
struct dbr_sql_batch;

enum dbr_lane_state {
    DBR_LANE_WAITING,
    DBR_LANE_HOLDING,
    DBR_LANE_READY,
    DBR_LANE_RUNNING,
    DBR_LANE_STAGING,
    DBR_LANE_DONE,
    DBR_LANE_IDLE,
    DBR_LANE_RELEASING /* before the answer to a call that has failed */
};

struct dbr_lane {
    struct dbr_list link;
    uint64_t id;
    char ns[DBR_SQL_MAX_NAME + 1];
    enum dbr_lane_state state;
    /* Of dbr_pending.batch: */
    struct dbr_list own; /* the write; empty: it has ended, or has left */
    struct dbr_list queue;
    struct dbr_apply_request request;
    struct dbr_apply_job *job; /* for all steps; NULL: a thread has it */
    uint64_t after;            /* the newest entry that may change the namespace */
    uint64_t seed;             /* of the interactive transaction */
    bool is_restricted;        /* the role with which it runs */
    dbr_time since;            /* RUNNING, IDLE */
    dbr_time notice_at;
    dbr_time again_at; /* WAITING, STAGING: the next try */
    uint64_t run_ms;
    uint32_t room_waits;
    struct dbr_stage_id offer; /* of its pages; or none */
};

/* A load sends the same text again and again. Each of them would waste its budget. */
struct dbr_lane_text {
    char ns[DBR_SQL_MAX_NAME + 1];
    uint32_t crc;
    dbr_time until;
};

struct dbr_lanes {
    struct dbr_list list; /* in the order in which they get a thread */
    uint64_t last_id;
    size_t n_running;
    struct dbr_apply_job *jobs; /* to be polled, in order */
    struct dbr_lane_text texts[DBR_LANE_TEXTS];
    dbr_time texts_until; /* of the newest one */
};

/* ---- lane_table.c ---- */

void dbr_lanes_init(struct dbr_lanes *lanes);
void dbr_lanes_finish(struct dbr_lanes *lanes);
/* NULL: the namespace is not held. */
struct dbr_lane *dbr_lane_find(const struct dbr_lanes *lanes, const char *ns);
struct dbr_pending *dbr_lane_own(const struct dbr_lane *lane); /* or NULL */
/* Whether the write `p` goes to a lane, and not into a batch. */
bool dbr_lane_is_wanted(const struct dbr_lanes *lanes, const struct dbr_pending *p,
                        dbr_time now);
/* Notes whether writes with the text of this one want a lane. */
void dbr_lane_note_text(struct dbr_lanes *lanes, const struct dbr_sql_transaction *t,
                        bool is_long, dbr_time now);
/* `p` ends without the outcome of its write. If it has a lane, a copy of it takes its
 * place, or its statement stops. */
void dbr_lane_request_ends(struct dbr_sql *sql, struct dbr_pending *p);

/* ---- lane.c ---- */

/* In each flush, before the next batch: takes the writes of held namespaces and those
 * that want a lane from the waiting ones, and lets each lane go on. */
void dbr_lanes_flush(struct dbr_sql *sql, dbr_time now);
dbr_time dbr_lanes_deadline(const struct dbr_sql *sql);
/* The lane whose write waits for its index, and may still be written; or NULL. */
struct dbr_lane *dbr_lanes_next_done(struct dbr_sql *sql, dbr_time now);
/* Ends that lane. Its write goes into `batch`. Returns the job for its commit record. */
struct dbr_apply_job *dbr_lane_make_commit_record(struct dbr_sql *sql,
                                                  struct dbr_lane *lane,
                                                  struct dbr_sql_batch *batch,
                                                  dbr_time now);
/* Stops the writes whose callers have lost their role. */
void dbr_lanes_access_changed(struct dbr_sql *sql, dbr_time now);
/* This node does not lead any more: all requests go back to the waiting ones. */
void dbr_lanes_leave(struct dbr_sql *sql, dbr_time now);

#endif
