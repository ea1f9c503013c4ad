/* A store whose node leads: a transaction runs before the log has its entry, and the log
 * gets the pages that it has changed, in one part or several. */
#ifndef DBR_TEST_STORE_LEADING_H
#define DBR_TEST_STORE_LEADING_H

#include "base/alloc.h"
#include "fixture.h"

#define LEADING_LARGE                                                                    \
    "INSERT INTO t(b) WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "   \
    "LIMIT 100) SELECT randomblob(2000) FROM n"

/* "default" with t(a INTEGER PRIMARY KEY, b), by statements, as all stores have it. */
static inline void leading_open(struct fixture *f)
{
    fixture_init_default(f);
    fixture_must(f, "default", "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
}

struct leading_memory {
    struct dbr_shared shared;
    struct dbr_arena arena;
    struct dbr_apply_entry *entry;
};

static inline void leading_destroy(struct dbr_shared *shared)
{
    struct leading_memory *memory =
        DBR_CONTAINER_OF(shared, struct leading_memory, shared);
    dbr_arena_finish(&memory->arena);
    dbr_free(memory->entry);
    dbr_free(memory);
}

/* The transactions of `entry` become the batch of the job, which takes the entry. */
static inline void leading_give(struct dbr_apply_job *job, struct dbr_apply_entry *entry)
{
    struct dbr_sql_entry decoded;
    struct leading_memory *memory = dbr_calloc(1, sizeof(*memory));
    *memory = (struct leading_memory){{1, leading_destroy}, .entry = entry};
    assert_int_equal(dbr_sql_entry_decode(&decoded, &memory->arena, entry->data), 0);
    job->write.batch = (struct dbr_apply_batch){entry->index, decoded};
    job->write.batch.entry.transactions = NULL;
    job->write.batch.entry.n_transactions = 0;
    for (size_t i = 0; i < decoded.n_transactions; i++) {
        decoded.transactions[i].memory = &memory->shared;
        assert_true(dbr_apply_batch_add(&job->write.batch, &decoded.transactions[i], 1));
    }
    job->write.term = entry->term;
    dbr_shared_release(&memory->shared);
}

/* Runs `entry`, behind the log's last one; the caller destroys the job. */
static inline struct dbr_apply_job *leading_run_entry(struct fixture *f,
                                                      struct dbr_apply_entry *entry)
{
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXECUTE);
    job->write.term = 1;
    job->write.after = f->index;
    if (entry != NULL) {
        leading_give(job, entry);
    }
    dbr_store_apply(f->store, job);
    return job;
}

/* The same, which must succeed, for one statement. */
static inline struct dbr_apply_job *leading_run(struct fixture *f, const char *sql)
{
    struct dbr_apply_job *job =
        leading_run_entry(f, fixture_statement(f, f->index + 1, "default", sql));
    assert_string_equal(job->detail.text, "");
    assert_int_equal(job->status, 0);
    assert_non_null(job->write.parts);
    return job;
}

/* The next parts of a change that has more of them. */
static inline struct dbr_apply_job *leading_go_on(struct fixture *f)
{
    struct dbr_apply_job *job = leading_run_entry(f, NULL);
    assert_int_equal(job->status, 0);
    return job;
}

/* The job's parts as entries of the log, the first one at `index`. */
static inline struct dbr_apply_entry *leading_parts(const struct dbr_apply_job *job,
                                                    uint64_t index)
{
    struct dbr_apply_entry *first = NULL;
    struct dbr_apply_entry **end = &first;
    for (const struct dbr_apply_part *part = job->write.parts; part != NULL;
         part = part->next) {
        *end = dbr_apply_entry_create(index++, job->write.term, true,
                                      dbr_bytes(part->data.data, part->data.len));
        assert_non_null(*end);
        end = &(*end)->next;
    }
    return first;
}

/* The log has committed the job's parts, behind the last entry of `f`. */
static inline int leading_commit(struct fixture *f, const struct dbr_apply_job *job)
{
    int err = fixture_apply(f, leading_parts(job, f->index + 1));
    for (const struct dbr_apply_part *part = job->write.parts; part != NULL;
         part = part->next) {
        f->index++;
    }
    return err;
}

/* Runs it and commits all its parts, also at `follower` (NULL: there is none). How many
 * parts there were. */
static inline size_t leading_write(struct fixture *f, struct fixture *follower,
                                   const char *sql)
{
    uint64_t before = f->index;
    struct dbr_apply_job *job = leading_run(f, sql);
    bool has_more = true;
    while (has_more) {
        has_more = job->write.has_more;
        assert_int_equal(leading_commit(f, job), 0);
        assert_int_equal(follower == NULL ? 0 : leading_commit(follower, job), 0);
        dbr_apply_job_destroy(job);
        job = has_more ? leading_go_on(f) : NULL;
    }
    return (size_t)(f->index - before);
}

/* "default" without tables, in a cluster that uses the newest feature level. */
static inline void leading_open_newest(struct fixture *f)
{
    fixture_init_default(f);
    f->feature_level = DBR_FEATURE_KNOWN;
}

/* Runs a small transaction and commits it. The reply is valid until the next call. */
static inline const struct dbr_sql_reply *
leading_exec_list(struct fixture *f, const debros_statement *list, size_t count)
{
    struct dbr_sql_transaction t = fixture_transaction(f, "default", list, count);
    struct dbr_apply_job *job =
        leading_run_entry(f, fixture_entry_by(f->feature_level, f->index + 1, &t, 1));
    assert_string_equal(job->detail.text, "");
    assert_false(job->write.has_more);
    assert_int_equal(leading_commit(f, job), 0);
    dbr_apply_job_destroy(job);
    assert_non_null(f->job->outcomes);
    return f->job->outcomes->reply;
}

static inline const struct dbr_sql_reply *leading_exec(struct fixture *f, const char *sql)
{
    return leading_exec_list(f, &(debros_statement){.sql = sql}, 1);
}

/* The same, which must succeed: its rows as fixture_rows() gives them. */
static inline const char *leading_rows(struct fixture *f, const char *sql)
{
    const struct dbr_sql_reply *reply = leading_exec(f, sql);
    if (reply->status != 0) {
        fail_msg("%s: %s", sql, reply->detail);
    }
    return fixture_result_text(f, &reply->results[0]);
}

#endif
