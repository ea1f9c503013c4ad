/* What the whole process uses, as the system tells it. */
#ifndef DBR_RUNTIME_PROCESS_USAGE_H
#define DBR_RUNTIME_PROCESS_USAGE_H

#include "requests/metrics/metrics.h"

void dbr_process_usage_read(struct dbr_process_usage *out);

#endif
