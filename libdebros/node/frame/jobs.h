/* Work for the store. The effect DBR_CORE_JOB gives a job away, and dbr_core_job_done()
 * brings it back; what is in it concerns only its family and the store. A job of a raft
 * group has the id of this group. A new kind has a struct of its own, a line here, a row
 * in core/jobs.c, and one in runtime/workers/workers.c, which names the store's function
 * for it. */
#ifndef DBR_FRAME_JOBS_H
#define DBR_FRAME_JOBS_H

#include <stdint.h>

enum dbr_job_kind {
    DBR_JOB_LOG,        /* struct dbr_log_op: for the log, in order */
    DBR_JOB_APPLY,      /* struct dbr_apply_job: for the applier, in order */
    DBR_JOB_QUERY,      /* struct dbr_query_job: for any reader */
    DBR_JOB_WRITER,     /* struct dbr_apply_job: for any writer thread */
    DBR_JOB_CHECKPOINT, /* struct dbr_apply_job: one at a time */
    DBR_JOB_BULK,       /* struct dbr_bulk_job: in order */
    DBR_JOB_LOG_READ,   /* struct dbr_log_read: beside the log's writes */
    DBR_JOB_PEER_CACHE, /* struct dbr_peer_cache_job: one at a time, in no hurry */
    DBR_JOB_REPLICA,    /* struct dbr_replica_job: one at a time */
    DBR_JOB_KINDS
};

#endif
