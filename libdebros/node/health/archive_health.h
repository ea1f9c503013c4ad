/* Whether the archiver still notes its progress. */
#ifndef DBR_HEALTH_ARCHIVE_HEALTH_H
#define DBR_HEALTH_ARCHIVE_HEALTH_H

#include "health/checks.h"

void dbr_health_check_archive(struct dbr_checks *v);

#endif
