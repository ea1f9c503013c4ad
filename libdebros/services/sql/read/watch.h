/* Which keys have changed lately, and who waits for that. Each replica has this log of
 * its own, in memory: of each key the latest change alone, in the order in which they
 * happened, within a bound. Whoever watches keys asks for what is behind the last moment
 * that it knows, as a query with DBR_CMD_KV_WATCH, and is answered as soon as
 * there is something; so any replica can go on where another has ended, and who is slow
 * costs nothing.
 *
 * Parameters: what the keys begin with (BLOB); the flags below (INTEGER);
 * the moment, as a version (BLOB); how many changes at most, and how many ms to wait for
 * the first (INTEGER).
 * Answer: rows of key, value (NULL: deleted) and version. The last one has no key, but
 * the moment to go on from; its value is 1 if what was asked for is forgotten: whoever
 * wants to know the state has to list the keys. If many wait for a large change, some get
 * an early answer without it, and ask again. The index of the reply tells how far the
 * replica is; members of 0.9.1 and earlier send 0. In the place of the last key is the
 * group of this log (INTEGER), or NULL if the replica is not ready or older than 0.10.7.
 *
 * A query to a partition can have one more parameter: a set of partitions of the same
 * parent (BLOB, access/partitions.h). It then gets the changes of all of them that are in
 * this group. A second result has one cell with these. If some are missing, the answer
 * comes at once. */
#ifndef DBR_SQL_READ_WATCH_H
#define DBR_SQL_READ_WATCH_H

#include "access/pools.h"
#include "command/change.h"
#include "command/types.h"

#define DBR_WATCH_EXACT 1u /* only the key itself */
#define DBR_WATCH_WAKES 2u /* the wakes of streams, and no keys: command/change.h */

#define DBR_WATCH_PARAMS    5u
#define DBR_WATCH_COLUMNS   3u

#define DBR_WATCH_KEYS_MAX    65536u      /* remembered, */
#define DBR_WATCH_SIZE_MAX    (32u << 20) /* and bytes with their values */
#define DBR_WATCH_FULL_LOGS                                                              \
    4u /* the replicas of a node have at most so many times that */
#define DBR_WATCH_ANSWER_MAX  1024u       /* changes in one answer, */
#define DBR_WATCH_ANSWER_SIZE (2u << 20)  /* and bytes, after which none is added */
#define DBR_WATCHING_MAX      8192u       /* who wait at one node: a pool */

#define DBR_WATCH_SMALL_SIZE (64u << 10) /* an answer of this size never waits for room */
#define DBR_WATCH_ROUND_SIZE (32u << 20) /* of the answers to all who wait, at one time */
#define DBR_WATCH_POOL_SIZE  (256u << 20) /* in the queues of all handles of a node */

struct dbr_watch_log {
    struct dbr_change *table; /* by path */
    struct dbr_list order;
    size_t size;
    /* A database that differs leaves out changes: command/damage.h. */
    char differs[DBR_SQL_MAX_NAME + 1]; /* one of them; "": there is none now */
    uint64_t gap_end;                   /* the last index at which there was one */
    struct dbr_pool waiting;
    struct dbr_moment from; /* what is behind it is here, */
    struct dbr_moment upto; /* up to this one; earlier than `from`: not yet */
};

void dbr_watch_log_init(struct dbr_watch_log *log);
void dbr_watch_log_finish(struct dbr_watch_log *log);

#endif
