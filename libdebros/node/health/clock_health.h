/* The check `clocks`: the members whose wall clocks differ. */
#ifndef DBR_HEALTH_CLOCK_HEALTH_H
#define DBR_HEALTH_CLOCK_HEALTH_H

#include "health/checks.h"

void dbr_health_check_clocks(struct dbr_checks *v);

#endif
