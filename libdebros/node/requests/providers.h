/* The request PEERS with a service: finds its providers, and lists them. */
#ifndef DBR_REQUESTS_PROVIDERS_H
#define DBR_REQUESTS_PROVIDERS_H

#include "frame/operations.h"

void dbr_providers_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);

#endif
