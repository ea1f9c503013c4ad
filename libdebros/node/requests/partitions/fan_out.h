/* One REQUEST that needs several partitions. It works in rounds: its owner gives some
 * parts a statement, and is called when all of these have their answers.
 *
 * Each fan can always have one request on its way. It gets more, up to its window, while
 * the node has room. */
#ifndef DBR_REQUESTS_PARTITIONS_FAN_OUT_H
#define DBR_REQUESTS_PARTITIONS_FAN_OUT_H

#include "base/clock.h"
#include "command/types.h"

#define DBR_FAN_WINDOW 32U   /* requests of one fan */
#define DBR_FANNED_MAX 1024U /* of all fans of a node, besides their first ones */

struct dbr_core;
struct dbr_operation;

/* Takes the reply, which is NULL if there was no memory. */
typedef void (*dbr_fan_done)(struct dbr_core *core, struct dbr_operation *op,
                             struct dbr_sql_reply *reply, dbr_time now);
typedef void (*dbr_fan_step)(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now);

struct dbr_fan_part {
    debros_statement statement;  /* for the next round; no `sql`: it is not asked */
    uint32_t group;              /* of a write of the cluster */
    struct dbr_sql_reply *reply; /* the last one, which was a success; or NULL */
    size_t limit;                /* for the owner */
    uint64_t token;              /* of the request on its way; 0: none */
    const char *sent;            /* its `sql`; NULL: it had no others beside it */
};

struct dbr_fan {
    /* Set by the owner. */
    bool writes;
    bool is_internal; /* the cluster asks, not the caller */
    enum debros_level level;
    void *data;
    struct dbr_arena arena; /* for the owner */

    const char *parent;
    dbr_time deadline;
    dbr_fan_step then;
    dbr_fan_done done;
    bool has_failed;
    bool may_have_written;         /* `failure` does not tell it */
    struct dbr_sql_reply *failure; /* the first one; NULL: out of memory */
    uint32_t next;
    uint32_t n_open;
    uint32_t window; /* it shrinks to the share of the namespace */
    uint32_t count;
    struct dbr_fan_part parts[];
};

/* The fan becomes op->work. `parent` is borrowed. A failure of any request ends the fan,
 * and goes to `done`. NULL: out of memory, and `done` was called. */
struct dbr_fan *dbr_fan_create(struct dbr_core *core, struct dbr_operation *op,
                               const char *parent, uint32_t count, dbr_fan_done done,
                               dbr_time now);
/* Runs a round. */
void dbr_fan_run(struct dbr_core *core, struct dbr_operation *op, dbr_fan_step then,
                 dbr_time now);
/* Frees the fan, and gives `reply` to `done`. */
void dbr_fan_end(struct dbr_core *core, struct dbr_operation *op,
                 struct dbr_sql_reply *reply, dbr_time now);
/* The same with a new reply that has this error. */
void dbr_fan_fail(struct dbr_core *core, struct dbr_operation *op, int err,
                  const char *detail, dbr_time now);

#endif
