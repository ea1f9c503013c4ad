/* The results of debros_requests_list() and debros_requests_slow(). */
#ifndef DBR_RUNTIME_CALLS_REQUEST_INFO_H
#define DBR_RUNTIME_CALLS_REQUEST_INFO_H

#include "runtime/calls/call.h"

/* Makes them of the answer of the core. 0 or ENOMEM. */
int dbr_request_info_make(struct dbr_call *call);
void dbr_request_info_show(const struct dbr_call *call);

#endif
