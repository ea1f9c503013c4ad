/* The entrance for requests that the program of a member makes for another key
 * (debros_node_as). Such a request gets the caller that a client with this key would get.
 *
 * The access table of this member can be behind. So before it refuses a request, the
 * member holds it, asks the leader for its log index, and waits until the table has
 * reached it. All held requests share one question. */
#ifndef DBR_CORE_HANDLES_H
#define DBR_CORE_HANDLES_H

#include <stdint.h>

#include "base/clock.h"
#include "base/list.h"

struct dbr_core;
struct dbr_operation;
struct dbr_sql_reply;

struct dbr_handles {
    struct dbr_list held; /* operations; the oldest first */
    dbr_time until;       /* the end of the wait for a newer table; 0: there is none */
    dbr_time ask_at;      /* the next question, not before */
    uint64_t question;    /* its token: it is for all operations with a lower one */
    bool is_answered;
    uint64_t index; /* of the answer */
};

/* `op` has a request with a key in `as`. */
void dbr_handles_request(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
/* An operation of the kind RIGHTS has its answer. `reply` may be NULL. */
void dbr_handles_answered(struct dbr_core *core, uint64_t token,
                          const struct dbr_sql_reply *reply, dbr_time now);

dbr_time dbr_handles_deadline(const struct dbr_core *core);
void dbr_handles_expire(struct dbr_core *core, dbr_time now);

#endif
