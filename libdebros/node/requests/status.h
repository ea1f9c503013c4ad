/* The requests for status and health. They need measurements from outside of the core. */
#ifndef DBR_REQUESTS_STATUS_H
#define DBR_REQUESTS_STATUS_H

#include "base/clock.h"
#include "health/host.h"

struct dbr_core;
struct dbr_operation;

/* STATUS and HEALTH. dbr_core_measured() answers all that wait. */
void dbr_status_request_run(struct dbr_core *core, struct dbr_operation *op,
                            dbr_time now);
/* A ping of the learner has ended. */
void dbr_status_pinged(struct dbr_core *core, dbr_time now);
/* Answers those that wait for the measurements. */
void dbr_status_measured(struct dbr_core *core, const struct dbr_host *host,
                         dbr_time now);

#endif
