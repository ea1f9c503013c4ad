/* What `debros requests` shows of a request, a transaction or a streamed result. Members
 * send such lists to each other and to clients, and merge them. */
#ifndef DBR_SQL_ACTIVITY_ACTIVITY_H
#define DBR_SQL_ACTIVITY_ACTIVITY_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/reader.h"
#include "multi/peer_id.h"

#define DBR_ACTIVITIES_MAX   1000U /* in a list of running requests, */
#define DBR_SLOW_MAX         100U  /* and of slow ones */
#define DBR_ACTIVITY_ID_SIZE 17U   /* as text, with the NUL */

/* The numbers of both are on the wire. */
enum dbr_activity_kind {
    DBR_ACTIVITY_READ,
    DBR_ACTIVITY_WRITE,
    DBR_ACTIVITY_TRANSACTION,
    DBR_ACTIVITY_STREAM,
    DBR_ACTIVITY_BACKUP,
    DBR_ACTIVITY_KINDS
};

/* Of several with the same id, the first state counts. STAGING counts like RUNNING. */
enum dbr_activity_state {
    DBR_ACTIVITY_RUNNING,
    DBR_ACTIVITY_COMMITTING, /* it is in the log */
    DBR_ACTIVITY_WAITING,
    DBR_ACTIVITY_FORWARDED,
    DBR_ACTIVITY_IDLE,
    DBR_ACTIVITY_ENDED,
    DBR_ACTIVITY_STAGING, /* the other members fetch its pages */
    DBR_ACTIVITY_STATES
};

static inline bool dbr_activity_is_at_work(enum dbr_activity_state state)
{
    return state == DBR_ACTIVITY_RUNNING || state == DBR_ACTIVITY_STAGING;
}

struct dbr_pending;

/* All copies of a write, and all calls of a transaction, have one id on all members. */
struct dbr_activity {
    uint64_t id;
    struct dbr_peer_id member;
    struct dbr_peer_id caller;
    enum dbr_activity_kind kind;
    enum dbr_activity_state state;
    const char *ns;
    const char *sql;
    const struct dbr_pending *source; /* while a list is made: it has the SQL */
    uint64_t age_ms;
    uint64_t rows;
    int64_t ended_ms;
    int status;
    uint64_t blocks; /* requests that wait for its lease */
};

/* Zeroed: empty. The items and their texts are in an arena. */
struct dbr_activities {
    struct dbr_activity *items;
    size_t n;
    uint64_t n_more;
};

const char *dbr_activity_kind_name(enum dbr_activity_kind kind);
const char *dbr_activity_state_name(enum dbr_activity_state state);
const char *dbr_activity_id_text(uint64_t id, char out[DBR_ACTIVITY_ID_SIZE]);
bool dbr_activity_id_parse(uint64_t *id, const char *text);

/* False: out of memory. */
bool dbr_activities_append(struct dbr_activities *list, struct dbr_arena *arena,
                           const struct dbr_activities *more);
/* Leaves one item for each id, the oldest first. Above DBR_ACTIVITIES_MAX, those that
 * wait go first: the others are the cause. */
void dbr_activities_order_running(struct dbr_activities *list);
/* Leaves the DBR_SLOW_MAX that have ended last, in the order of their ends. */
void dbr_activities_order_slow(struct dbr_activities *list);

void dbr_activities_encode(struct dbr_buf *out, const struct dbr_activities *list);
/* The texts lose their control characters. 0, EPROTO or ENOMEM. */
int dbr_activities_decode(struct dbr_activities *out, struct dbr_arena *arena,
                          struct dbr_reader *in);

#endif
