/* The content of the DHT for the public API. 0 or ENOMEM. */
#ifndef DBR_REQUESTS_DHT_VIEWS_H
#define DBR_REQUESTS_DHT_VIEWS_H

#include "base/clock.h"
#include "frame/request.h"

struct dbr_core;

int dbr_dht_view_table(const struct dbr_core *core, struct dbr_request *request,
                       dbr_time now);
int dbr_dht_view_status(const struct dbr_core *core, struct dbr_arena *arena,
                        debros_status *status);

#endif
