#include "frame/replica_job.h"

#include "base/alloc.h"

struct dbr_replica_job *dbr_replica_job_create(enum dbr_replica_job_type type,
                                               uint32_t group, uint64_t number)
{
    struct dbr_replica_job *job = dbr_calloc(1, sizeof(*job));
    if (job != NULL) {
        job->type = type;
        job->group = group;
        job->number = number;
        dbr_arena_init(&job->arena, 0);
    }
    return job;
}

void dbr_replica_job_destroy(struct dbr_replica_job *job)
{
    if (job != NULL) {
        dbr_staged_list_destroy(job->stages);
        dbr_full_destroy(job->content.full);
        dbr_access_destroy(job->content.access);
        dbr_arena_finish(&job->arena);
        dbr_free(job);
    }
}
