/* The results of debros_ns_show() and debros_whoami(). */
#ifndef DBR_API_NS_H
#define DBR_API_NS_H

#include "base/arena.h"
#include "sql/types.h"

/* From the rows of a query of cluster/tenancy.h. 0, EPROTO or ENOMEM. */
int dbr_ns_info_decode(const debros_ns_info **out, struct dbr_arena *arena,
                       const struct dbr_sql_reply *reply);

#endif
