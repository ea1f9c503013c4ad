/* The table of all kinds of requests. */
#ifndef DBR_CORE_REQUEST_KINDS_H
#define DBR_CORE_REQUEST_KINDS_H

#include "frame/request_kind.h"

/* NULL: unknown kind. `type` can come from a peer. */
const struct dbr_request_kind *dbr_request_kind(uint32_t type);

#endif
