/* Requests that meet a fault of this replica (command/damage.h). They have changed
 * nothing. A follower passes them on to the leader. Elsewhere they wait for a repair or
 * for another leader, and then run again with the same key. They fail only if no replica
 * can help, or if their time is over. */
#ifndef DBR_SQL_DAMAGED_H
#define DBR_SQL_DAMAGED_H

#include "sql/pending.h"

#define DBR_HOPELESS_SIZE 512U

struct dbr_sql;

struct dbr_damaged {
    struct dbr_list held; /* of dbr_pending.batch */
    dbr_time look_at;
    struct dbr_damage known;
    bool lacks_system; /* so no request can run here */
    char hopeless[DBR_HOPELESS_SIZE];
};

/* `p` has failed for a fault, and is back in the queue. It may end here. */
void dbr_damaged_meet(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* The same for a read whose `job` is back. */
void dbr_damaged_query(struct dbr_sql *sql, struct dbr_pending *p,
                       const struct dbr_query_job *job, dbr_time now);
/* The same for the running batch and the namespace `ns`. The batch is empty then. */
void dbr_damaged_batch(struct dbr_sql *sql, const char *ns, dbr_time now);
/* `p` would use an index that another SQLite has filled. Its repair is refill.h. */
void dbr_damaged_meet_stale(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* For a write that is about to run. False: it waits, or has ended. */
bool dbr_damaged_admits(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);
/* The time of `p` is over. True: a fault is the cause, and `p` has ended. */
bool dbr_damaged_time_out(struct dbr_sql *sql, struct dbr_pending *p, dbr_time now);

/* All requests that wait run again. */
void dbr_damaged_release(struct dbr_sql *sql, dbr_time now);
dbr_time dbr_damaged_deadline(const struct dbr_sql *sql);
void dbr_damaged_expire(struct dbr_sql *sql, dbr_time now);

#endif
