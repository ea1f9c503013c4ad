/* The results of debros_ns_show(), debros_whoami() and the lists. */
#ifndef DBR_RUNTIME_CALLS_NS_INFO_H
#define DBR_RUNTIME_CALLS_NS_INFO_H

#include "base/arena.h"
#include "frame/request.h"

/* From the rows of a query of cluster/listings.h. 0, EPROTO or ENOMEM. */
int dbr_ns_info_decode(const debros_ns_info **out, struct dbr_arena *arena,
                       const struct dbr_sql_reply *reply);
/* Of such a result of debros_ns_show(): the log index of the creation; 0: not known. */
uint64_t dbr_ns_info_created(const debros_ns_info *info);
/* Whether a call of debros_ns has such a result. */
bool dbr_ns_has_info(enum dbr_request_type type);

#endif
