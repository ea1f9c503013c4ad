/* A leader and a follower, and the jobs of command/staged.h between them. */
#ifndef DBR_TEST_STORE_STAGING_H
#define DBR_TEST_STORE_STAGING_H

#include "command/tx.h"
#include "leading.h"
#include "pages/pages.h"
#include "store/internal.h"

#define STAGING_LIMIT 8u /* pages */
#define STAGING_LANE  7
#define STAGING_STEPS 10000
#define STAGING_DB    "db/default.db"
#define STAGING_WAL   "db/default.db-wal"
#define STAGING_FILE  "db/default.staged"

#define STAGING_ROWS(n)                                                                  \
    "INSERT INTO t(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "   \
    "LIMIT " #n ") SELECT randomblob(1900) FROM n"
#define STAGING_UPDATE "UPDATE t SET b = randomblob(1900)"

static struct dbr_apply_request staging_request;

static inline int64_t staging_clock(void *data)
{
    (void)data;
    return 0;
}

/* `f` opens again on a copy of `disk`, which is closed or has been synced. */
static inline void staging_open_on(struct fixture *f, const struct sim_disk *disk,
                                   uint64_t seed)
{
    fixture_close(f);
    struct sim_disk *copy = sim_disk_clone(disk, seed);
    sim_disk_destroy(f->disk);
    f->disk = copy;
    f->config.fs = sim_disk_fs(copy);
    fixture_open(f);
}

static inline void staging_open(struct fixture *f, int checkpoint_pages)
{
    leading_open(f);
    f->config.stage_pages = STAGING_LIMIT;
    f->config.budget_ms = staging_clock;
    f->config.checkpoint_pages = checkpoint_pages;
    f->config.dirty_pages = checkpoint_pages == 0 ? 0 : 256;
    f->feature_level = DBR_FEATURE_KNOWN;
    fixture_reopen(f);
}

static inline size_t staging_size(struct fixture *f, const char *path)
{
    size_t len = 0;
    return sim_disk_data(f->disk, path, &len) != NULL ? len : 0;
}

static inline struct dbr_apply_job *staging_job(struct fixture *f,
                                                enum dbr_apply_job_type type,
                                                const debros_statement *list,
                                                size_t count)
{
    struct dbr_sql_transaction t = fixture_transaction(f, "default", list, count);
    struct dbr_apply_job *job = dbr_apply_job_create(type);
    leading_give(job, fixture_entry_by(f->feature_level, f->index + 1, &t, 1));
    memset(&staging_request, 0, sizeof(staging_request));
    job->write.after = f->index;
    job->write.requests = &staging_request;
    job->write.n_requests = 1;
    job->write.may_stage = true;
    job->write.is_trial = dbr_tx_step_of(list) == DBR_TX_TRY;
    return job;
}

static inline int staging_apply(struct fixture *f, struct dbr_apply_job *job,
                                enum dbr_apply_job_type type)
{
    job->type = type;
    dbr_store_apply(f->store, job);
    return job->status;
}

/* The checkpoint thread does all its work. */
static inline void staging_checkpoint(struct fixture *f)
{
    bool needs_step = true;
    for (int i = 0; needs_step; i++) {
        struct dbr_apply_job job = {.type = DBR_APPLY_CHECKPOINT_STEP};
        assert_true(i < STAGING_STEPS);
        dbr_store_checkpoint_step(f->store, &job);
        needs_step = job.report.needs_step;
        if (job.step.needs_plan) {
            needs_step = (fixture_job(f, DBR_APPLY_PLAN_WALS, 0) == 0 &&
                          f->job->report.needs_step) ||
                         needs_step;
        }
    }
}

/* HOLD and LONG. */
static inline void staging_hold_and_run(struct fixture *f, struct dbr_apply_job *job)
{
    job->write.lane = STAGING_LANE;
    if (staging_apply(f, job, DBR_APPLY_HOLD) == DEBROS_EBUSY) {
        staging_checkpoint(f);
        (void)staging_apply(f, job, DBR_APPLY_HOLD);
    }
    if (job->status == 0) {
        job->type = DBR_APPLY_LONG;
        job->write.staged.id = (struct dbr_stage_id){.term = 1, .number = f->seq};
        dbr_store_write_long(f->store, job);
    }
}

static inline struct dbr_apply_job *
staging_run_list(struct fixture *f, const debros_statement *list, size_t count)
{
    struct dbr_apply_job *job = staging_job(f, DBR_APPLY_HOLD, list, count);
    staging_hold_and_run(f, job);
    return job;
}

static inline struct dbr_apply_job *staging_run(struct fixture *f, const char *sql)
{
    return staging_run_list(f, &(debros_statement){.sql = sql}, 1);
}

/* STAGE or UNSTAGE. The job stays in f->job. */
static inline int staging_tell(struct fixture *f, enum dbr_apply_job_type type,
                               const struct dbr_staged *staged)
{
    dbr_apply_job_destroy(f->job);
    f->job = dbr_apply_job_create(type);
    f->job->stage.staged = *staged;
    return staging_apply(f, f->job, type);
}

static inline int staging_bulk(struct fixture *f, struct dbr_bulk_job *job,
                               enum dbr_bulk_job_type type)
{
    job->type = type;
    dbr_store_bulk(f->store, job);
    return job->status;
}

/* `to` fetches and prepares the stage. The first error. */
static inline int staging_send(struct fixture *from, struct fixture *to,
                               const struct dbr_staged *staged)
{
    struct dbr_bulk_job job = {.staged = *staged, .len = 7};
    size_t n_pages = 0;
    int err = staging_tell(to, DBR_APPLY_STAGE, staged);
    /* A reader can hold back a checkpoint, so that another one follows. */
    for (int i = 0; err == DEBROS_EAGAIN && i < STAGING_STEPS; i++) {
        staging_checkpoint(to);
        err = staging_tell(to, DBR_APPLY_STAGE, staged);
    }
    for (bool is_done = false; err == 0 && !is_done;) {
        assert_int_equal(staging_bulk(from, &job, DBR_BULK_READ_STAGED), 0);
        is_done = job.done;
        n_pages += job.data.len / DBR_STAGED_ITEM;
        assert_true(is_done ? n_pages == staged->n_staged : n_pages < staged->n_staged);
        err = staging_bulk(to, &job, DBR_BULK_WRITE_STAGED);
    }
    for (int i = 0; err == 0 && !job.done; i++) {
        assert_true(i < STAGING_STEPS);
        err = staging_bulk(to, &job, DBR_BULK_PREPARE_STAGED);
    }
    dbr_buf_finish(&job.data);
    return err;
}

static inline void staging_make_commit_record(struct fixture *f,
                                              struct dbr_apply_job *job)
{
    assert_int_equal(staging_apply(f, job, DBR_APPLY_EXECUTE), 0);
    assert_true(job->write.is_staged);
    assert_true(job->write.parts->next == NULL && job->write.parts->data.len < 8192);
}

/* The stages that a start has found. */
static inline size_t staging_count(struct fixture *f)
{
    struct dbr_staged_list *list = NULL;
    assert_int_equal(dbr_store_stages(&list, f->store), 0);
    size_t n = list == NULL ? 0 : list->next == NULL ? 1 : 2;
    dbr_staged_list_destroy(list);
    return n;
}

/* Of all committed pages. */
static inline uint64_t staging_digest(struct fixture *f)
{
    struct dbr_pages *pages = dbr_pages_of(dbr_namespace_find(f->store, "default")->db);
    uint8_t data[DBR_PAGE_SIZE];
    uint32_t n_pages = 0;
    uint64_t digest = 0;
    assert_int_equal(dbr_pages_count(pages, DBR_PAGES_COMMITTED, &n_pages), 0);
    for (uint32_t i = 1; i <= n_pages; i++) {
        assert_int_equal(dbr_pages_get(pages, DBR_PAGES_COMMITTED, i, data), 0);
        digest = digest * 1000003 + dbr_page_checksum(data, i);
    }
    return digest;
}

#endif
