/* The node's own SQL requests about groups. Each is an operation with a callback. */
#ifndef DBR_DIRECTORY_QUESTIONS_H
#define DBR_DIRECTORY_QUESTIONS_H

#include "command/types.h"
#include "frame/operations.h"

struct dbr_sql;

/* Sends a query for `read.ns`, or else for the _system of `read.group`. The callback gets
 * `id` in its operation. NULL: it could not be sent. */
struct dbr_operation *dbr_question_ask(struct dbr_core *core, struct dbr_sql_read read,
                                       uint64_t id, dbr_time deadline,
                                       dbr_operation_cb answered, dbr_time now);
/* The same for the machine of one replica. */
struct dbr_operation *dbr_question_ask_replica(struct dbr_core *core, struct dbr_sql *sql,
                                               struct dbr_sql_read read, uint64_t id,
                                               dbr_time deadline,
                                               dbr_operation_cb answered, dbr_time now);
/* Proposes a change of the directory. False: it could not be sent. */
bool dbr_question_propose(struct dbr_core *core, const struct dbr_commands *commands,
                          uint64_t id, dbr_operation_cb answered, dbr_time now);
/* The result of a query. NULL: it has failed. */
const debros_result *dbr_question_rows(const struct dbr_sql_reply *reply);

#endif
