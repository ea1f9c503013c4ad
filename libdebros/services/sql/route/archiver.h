/* The way of DBR_CMD_ARCHIVE. It is the one request for _system that a client may send,
 * and it names its group itself. */
#ifndef DBR_SQL_ROUTE_ARCHIVER_H
#define DBR_SQL_ROUTE_ARCHIVER_H

#include "access/access.h"
#include "command/types.h"

struct dbr_router;

/* In another namespace the command is an ordinary query, which its group refuses. */
bool dbr_archiver_is_request(const char *ns, const debros_statement *statement);
/* EACCES unless the caller is an admin of all namespaces. */
int dbr_archiver_check(const struct dbr_access *access, const struct dbr_caller *caller,
                       debros_detail *why);
/* Makes `read` a linearizable read in its group. It takes no share of a pool, so the
 * first member checks the role too. EACCES, EBUSY, EINVAL. */
int dbr_archiver_admit(struct dbr_sql_read *read, const struct dbr_router *router,
                       const struct dbr_caller *from, debros_detail *why);
/* Gives the refusals of members before 0.10 their reason. */
void dbr_archiver_explain(struct dbr_sql_reply *reply);

#endif
