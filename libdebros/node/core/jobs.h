/* What the host needs to know of any job (frame/jobs.h). */
#ifndef DBR_CORE_JOBS_H
#define DBR_CORE_JOBS_H

#include "frame/jobs.h"

/* The group whose log or store runs the job. 0 for the jobs of the node itself. */
uint32_t dbr_job_group(enum dbr_job_kind kind, const void *job);

/* One that nobody is going to run, or to hear of. */
void dbr_job_destroy(enum dbr_job_kind kind, void *job);

#endif
