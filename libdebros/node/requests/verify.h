/* debros_cluster_verify(). The member that is asked passes each call on to the others
 * (survey.h), and keeps nothing: the runs are at the replicas (group/scrub.h). Each
 * answer also names the other replicas of its groups, so that a silent one has a row. */
#ifndef DBR_REQUESTS_VERIFY_H
#define DBR_REQUESTS_VERIFY_H

#include "base/buf.h"
#include "base/bytes.h"
#include "base/clock.h"

#define DBR_VERIFY_ROWS_MAX 131072U

struct dbr_core;
struct dbr_operation;
struct dbr_request;

/* The state of a request, in its arena. Its `target` is the namespace or "", and its
 * `number` the run. */
struct dbr_verify_call {
    bool is_question; /* only for the replicas of this member */
    bool has_failed;  /* a row is missing, for lack of memory */
    debros_verify_replica *rows;
    size_t n_rows;
    size_t cap;
};

void dbr_verify_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now);

void dbr_verify_write_arguments(struct dbr_buf *out, const struct dbr_request *request);
int dbr_verify_read_arguments(struct dbr_request *request, debros_bytes payload);
void dbr_verify_write_result(struct dbr_buf *out, const struct dbr_request *request);
int dbr_verify_read_result(struct dbr_request *request, debros_bytes payload,
                           debros_detail *detail);

#endif
