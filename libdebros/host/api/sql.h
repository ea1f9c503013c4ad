/* Shared by all calls with SQL statements. */
#ifndef DBR_API_SQL_H
#define DBR_API_SQL_H

#include "runtime/calls/call.h"

/* Returns NULL, or a static string that says what is wrong with the arguments. */
const char *dbr_sql_check(const debros_sql *req, enum dbr_request_type type);
/* The same for the statement of a describe, whose parameters are ignored. */
const char *dbr_sql_check_describe(const debros_sql *req);
/* dbr_call_submit() for statements of the application: it applies `strict_names`. */
int dbr_sql_submit(debros_node *node, struct dbr_call *call);
/* A write of a restore. Its statements are from an existing schema, so `strict_names`
 * does not apply. */
int dbr_sql_exec_as_is(debros_node *node, debros_sql *req, struct dbr_sql_seen seen);
/* Where a request has seen its namespace. Zero after an error. */
struct dbr_sql_seen dbr_sql_seen(const debros_sql *req);
/* A query for a step of a backup. `req->ns` is one of so many `partitions`, or their
 * parent. The member refuses it if the namespace has another count. */
int dbr_sql_query_with_count(debros_node *node, debros_sql *req, uint32_t partitions);
/* A query about `req->ns` in the tables of the cluster. Only for threads of a member. */
int dbr_sql_query_system(debros_node *node, debros_sql *req);
/* After an error: the count of partitions that the request should have named, or 0. */
uint32_t dbr_sql_missed_partitions(const debros_sql *req);

#endif
