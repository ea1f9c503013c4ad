/* The health checks about the machine: its loop, its disk and its requests. */
#ifndef DBR_HEALTH_HOST_HEALTH_H
#define DBR_HEALTH_HOST_HEALTH_H

#include "health/checks.h"

void dbr_health_check_loop(struct dbr_checks *v);
void dbr_health_check_flush(struct dbr_checks *v);
void dbr_health_check_disk(struct dbr_checks *v);
void dbr_health_check_permissions(struct dbr_checks *v);
void dbr_health_check_backup(struct dbr_checks *v);
void dbr_health_check_queue(struct dbr_checks *v);
void dbr_health_check_statements(struct dbr_checks *v, const struct dbr_caller *caller);
void dbr_health_check_memory_limit(struct dbr_checks *v);

#endif
