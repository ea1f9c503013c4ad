/* A test takes the place of a node's applier. */
#ifndef DBR_TEST_SQL_APPLIER_H
#define DBR_TEST_SQL_APPLIER_H

#include "fixture.h"

#include "frame/frame.h"
#include "frame/jobs.h"
#include "frame/request.h"

/* Hands a write to its node and does not wait. */
static inline struct sim_op *applier_begin(struct fixture *f, int node, const char *sql,
                                           uint32_t timeout_ms)
{
    struct sim_op *op = sim_test_op(&f->world, node, DBR_REQUEST_EXEC);
    op->statements[0].sql = sql;
    op->request.deadline = f->world.now + timeout_ms;
    dbr_list_push_back(&f->world.nodes[node].ops, &op->link);
    dbr_core_request(f->world.nodes[node].core, &op->request, f->world.now);
    return op;
}

static inline int applier_end(struct fixture *f, struct sim_op *op)
{
    for (int i = 0; i < 20000 && !op->done; i++) {
        sim_step_until(&f->world, f->world.now + 1);
    }
    assert_true(op->done);
    int status = op->request.status;
    sim_op_free(op);
    return status;
}

/* The job that runs what waits. */
static inline struct dbr_apply_job *applier_take_job(struct fixture *f, int node)
{
    struct dbr_effect effect;
    while (dbr_core_poll(f->world.nodes[node].core, &effect, f->world.now)) {
        struct dbr_apply_job *job = effect.job;
        if (effect.type == DBR_CORE_JOB && effect.kind == DBR_JOB_APPLY) {
            assert_int_equal(job->type, DBR_APPLY_EXECUTE);
            return job;
        }
        assert_int_equal(effect.type, DBR_CORE_WRITE);
        sim_write(&f->world, node, effect.conn);
    }
    fail_msg("nothing runs");
    return NULL;
}

static inline void applier_give_back(struct fixture *f, int node,
                                     struct dbr_apply_job *job)
{
    dbr_core_job_done(f->world.nodes[node].core, DBR_JOB_APPLY, job, f->world.now);
    sim_drain(&f->world, node);
}

#endif
