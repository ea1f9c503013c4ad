/* A leading store with a clock that the test sets, and scripts of stream_script.h. */
#ifndef DBR_TEST_STREAMS_FIXTURE_H
#define DBR_TEST_STREAMS_FIXTURE_H

#include <stdio.h>

#include "lib/stream_script.h"
#include "store/leading.h"

#define TEXT_SIZE 2048
/* A formatted text that lives as long as its block. */
#define TEXT(...) format_text((char[TEXT_SIZE]){0}, __VA_ARGS__)

static struct fixture f;
static int64_t clock_ms;
static bool is_writer; /* else an admin */

__attribute__((format(printf, 2, 3))) static inline const char *
format_text(char *out, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    assert_in_range(vsnprintf(out, TEXT_SIZE, format, args), 0, TEXT_SIZE - 1);
    va_end(args);
    return out;
}

static inline int64_t read_clock(void *data)
{
    (void)data;
    return clock_ms;
}

static inline int up(void **state)
{
    (void)state;
    clock_ms = 1000000;
    is_writer = false;
    leading_open_newest(&f);
    f.config.wall_ms = read_clock;
    fixture_reopen(&f);
    return 0;
}

static inline int down(void **state)
{
    (void)state;
    fixture_finish(&f);
    return 0;
}

static inline const struct dbr_sql_reply *run(const char *script)
{
    struct dbr_arena arena = {0};
    size_t n = 0;
    const debros_statement *all = stream_script(&n, &arena, script);
    struct dbr_sql_transaction t = fixture_transaction(&f, "default", all, n);
    struct dbr_apply_job *job = dbr_apply_job_create(DBR_APPLY_EXECUTE);
    leading_give(job, fixture_entry_by(f.feature_level, f.index + 1, &t, 1));
    dbr_arena_finish(&arena);
    job->write.after = f.index;
    job->write.batch.entry.time_ms = clock_ms;
    job->write.batch.entry.transactions->is_restricted = is_writer;
    dbr_store_apply(f.store, job);
    assert_string_equal(job->detail.text, "");
    while (job != NULL) {
        bool has_more = job->write.has_more;
        assert_int_equal(leading_commit(&f, job), 0);
        dbr_apply_job_destroy(job);
        job = has_more ? leading_go_on(&f) : NULL;
    }
    return f.job->outcomes->reply;
}

/* The result of its last statement. */
static inline const debros_result *must(const char *script)
{
    const struct dbr_sql_reply *reply = run(script);
    if (reply->status != 0) {
        fail_msg("%s: %s", script, reply->detail);
    }
    return &reply->results[reply->n_results - 1];
}

static inline const debros_result *ask(const char *query)
{
    struct dbr_arena arena = {0};
    size_t n = 0;
    dbr_query_job_destroy(f.query);
    f.query = dbr_query_job_create(1, "default", stream_script(&n, &arena, query));
    dbr_store_query(f.store, f.query, 0);
    dbr_arena_finish(&arena);
    if (f.query->reply->status != 0) {
        fail_msg("%s: %s", query, f.query->reply->detail);
    }
    return f.query->reply->results;
}

#define assert_rows(query, rows)                                                         \
    assert_string_equal(fixture_result_text(&f, ask(query)), rows)

#endif
