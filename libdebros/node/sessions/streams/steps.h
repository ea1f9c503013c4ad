/* What a reader and a take share: they send one request at a time, and wait for a wake
 * (command/change.h) when they have found nothing.
 *
 * After a wait without a wake, or after an error, they ask the leader. So neither a lost
 * wake nor a replica that is cut off can hold them for ever. */
#ifndef DBR_SESSIONS_STREAMS_STEPS_H
#define DBR_SESSIONS_STREAMS_STEPS_H

#include "command/change.h"
#include "command/streams.h"
#include "frame/operations.h"

#define DBR_STREAM_MALFORMED "the member's answer is malformed"

struct dbr_stream_steps {
    dbr_operation_cb answered; /* its operation has `id` */
    uint64_t id;
    struct dbr_caller caller;
    char ns[DBR_SQL_MAX_NAME + 1];
    char stream[DBR_STREAM_NAME_MAX + 1];
    uint64_t timeout_ms; /* of a step, without its wait */
    uint64_t token;      /* of the step that runs; 0: none */
    bool is_waiting;     /* that step is a wait */
    uint64_t index;      /* the next read must see it; 0: the leader must tell */
    uint32_t log;        /* of `index`, as in a reply */
    uint32_t pauses;     /* since the last progress */
};

/* Takes the caller and the names from the request of `op`. */
void dbr_stream_steps_init(struct dbr_stream_steps *steps, const struct dbr_operation *op,
                           uint64_t id, uint64_t timeout_ms, dbr_operation_cb answered);

/* Each begins a step. 0: `answered` follows; EBUSY, ENOMEM. */
int dbr_stream_steps_read(struct dbr_core *core, struct dbr_stream_steps *steps,
                          debros_statement statement, enum debros_level level,
                          dbr_time now);
int dbr_stream_steps_write(struct dbr_core *core, struct dbr_stream_steps *steps,
                           debros_statement statement, struct dbr_lease_scope scope,
                           dbr_time now);
/* For a wake after `index`. It can end before `until` without one. */
int dbr_stream_steps_wait(struct dbr_core *core, struct dbr_stream_steps *steps,
                          enum dbr_wake_kind kind, dbr_time until, dbr_time now);

/* Ends the step, and returns its status. `reply` NULL: out of memory. */
int dbr_stream_steps_end(struct dbr_stream_steps *steps,
                         const struct dbr_sql_reply *reply);
void dbr_stream_steps_cancel(struct dbr_core *core, const struct dbr_stream_steps *steps);
/* The end of the next pause. Each one is longer. */
dbr_time dbr_stream_steps_pause(struct dbr_stream_steps *steps, dbr_time now);

/* The only result of a reply, if it has at least so many rows and columns; else NULL. */
const debros_result *dbr_stream_result(const struct dbr_sql_reply *reply, size_t n_rows,
                                       size_t n_columns);

#endif
