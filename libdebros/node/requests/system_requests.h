/* Requests that change or read the tables of the cluster. */
#ifndef DBR_REQUESTS_SYSTEM_REQUESTS_H
#define DBR_REQUESTS_SYSTEM_REQUESTS_H

#include <stdbool.h>

#include "base/clock.h"

#define DBR_GROUP_IS_NOT_OPEN                                                            \
    "the namespace is created, but its group takes no requests yet: see `debros group "  \
    "list`"

struct dbr_commands;
struct dbr_core;
struct dbr_sql_reply;
struct dbr_operation;

/* Whether `target` can name a namespace. If not, the request has ended. */
bool dbr_system_request_has_new_name(struct dbr_core *core, struct dbr_operation *op,
                                     dbr_time now);
/* The last statements for a new namespace, which has its group by now. */
void dbr_system_request_add_namespace(struct dbr_commands *commands,
                                      const struct dbr_core *core, const char *ns);
void dbr_system_request_ns_create(struct dbr_core *core, struct dbr_operation *op,
                                  dbr_time now);
void dbr_system_request_ns_list(struct dbr_core *core, struct dbr_operation *op,
                                dbr_time now);
void dbr_system_request_invite(struct dbr_core *core, struct dbr_operation *op,
                               dbr_time now);
/* The answer to any of these requests. */
void dbr_system_request_done(struct dbr_core *core, struct dbr_operation *op,
                             const struct dbr_sql_reply *reply, dbr_time now);

#endif
