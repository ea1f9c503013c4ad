/* A group with nothing but its scrubber, over a model of the store. */
#include "group/scrub.h"

#include <stdio.h>

#include "test.h"

#include "base/check.h"
#include "group/internal.h"

#define HOUR   UINT64_C(3600000)
#define WEEK   (168 * HOUR)
#define CHUNKS 200U

static const struct {
    const char *name;
    uint32_t chunks;
} databases[] = {
    {"_system", 1}, {"shop", CHUNKS}, {"shop2", 70}, {"shop~00", 2}, {"z", 1}};

static struct model {
    struct dbr_group group;
    struct dbr_schedule schedule;
    struct dbr_task task;
    struct dbr_task *heap[1];
    dbr_time now;
    int64_t wall_ms;
    int64_t clock_jump; /* after each job */
    uint32_t reads[DBR_COUNT(databases)][CHUNKS];
    uint32_t bad_reads[CHUNKS]; /* of shop: so many more find the chunk damaged */
    uint32_t n_jobs;
    int status;
} m;

static void restart(uint64_t scrub_ms)
{
    m.group = (struct dbr_group){
        .config = {.scrub_ms = scrub_ms, .wall_ms = &m.wall_ms, .task = &m.task},
        .repair.is_looking = true};
    dbr_scrub_init(&m.group, m.now);
}

static void begin(uint64_t scrub_ms)
{
    m = (struct model){.now = 1, .wall_ms = INT64_C(1800000000000)};
    dbr_schedule_init(&m.schedule, m.heap, 1);
    dbr_schedule_add(&m.schedule, &m.task, false);
    restart(scrub_ms);
}

static void do_job(struct dbr_bulk_job *job)
{
    size_t i = 0;
    while (i < DBR_COUNT(databases) && strcmp(databases[i].name, job->ns) < 0) {
        i++;
    }
    if (i == DBR_COUNT(databases) || m.status != 0) {
        job->status = m.status != 0 ? m.status : DEBROS_ENOTFOUND;
        return;
    }
    job->offset = strcmp(job->ns, databases[i].name) == 0 ? job->offset : 0;
    uint64_t chunk = job->offset / DBR_SCRUB_CHUNK;
    (void)snprintf(job->ns, sizeof(job->ns), "%s", databases[i].name);
    if (job->len > 0 && chunk < databases[i].chunks) {
        m.reads[i][chunk]++;
        job->n_pages = DBR_SCRUB_CHUNK;
        job->n_damaged = i == 1 && m.bad_reads[chunk] > 0;
        m.bad_reads[chunk] -= job->n_damaged;
    }
    job->offset += job->n_pages;
    job->done = chunk + 1 >= databases[i].chunks;
    if (job->done && i + 1 < DBR_COUNT(databases)) {
        (void)snprintf(job->next_ns, sizeof(job->next_ns), "%s", databases[i + 1].name);
    }
}

static void pass(uint64_t ms)
{
    struct dbr_group_event event;
    for (dbr_time end = m.now + ms; m.now < end;) {
        dbr_scrub_expire(&m.group, m.now);
        while (dbr_scrub_take_job(&m.group, &event)) {
            assert_true(++m.n_jobs < 100000);
            do_job(event.job);
            m.wall_ms += m.clock_jump;
            dbr_scrub_job_done(&m.group, event.job, m.now);
        }
        dbr_time next = dbr_time_min(end, dbr_scrub_deadline(&m.group));
        m.wall_ms += (int64_t)(next - m.now);
        m.now = next;
    }
}

static void expect_reads(uint32_t least, uint32_t most)
{
    for (size_t i = 0; i < DBR_COUNT(databases); i++) {
        for (uint32_t chunk = 0; chunk < databases[i].chunks; chunk++) {
            assert_in_range(m.reads[i][chunk], least, most);
        }
    }
}

static const struct dbr_scrub_run *verify(const char *scope)
{
    const struct dbr_scrub_run *run = NULL;
    for (int i = 0; i < 200; i++) {
        run = dbr_scrub_ask(&m.group, 1, scope, false, m.now);
        pass(1000);
    }
    return run;
}

static void a_week_reads_all_pages_with_any_clock(void **state)
{
    (void)state;
    for (int64_t days = -3; days <= 3; days += 3) {
        begin(WEEK);
        m.clock_jump = days * 24 * (int64_t)HOUR;
        pass(WEEK);
        expect_reads(1, 2);
        assert_in_range(m.n_jobs, 1, 800);
    }
    begin(0);
    pass(WEEK);
    assert_int_equal(m.n_jobs, 0);
}

static void restarts_and_nights_lose_no_page(void **state)
{
    (void)state;
    for (uint64_t night = 0; night <= 8; night += 8) {
        begin(WEEK);
        for (int day = 0; day < (night == 0 ? 7 : 14); day++) {
            restart(WEEK);
            pass((24 - night) * HOUR);
            m.wall_ms += (int64_t)(night * HOUR);
        }
        expect_reads(1, 4);
    }
}

static void one_finding_heals_a_large_area(void **state)
{
    (void)state;
    begin(WEEK);
    for (uint32_t chunk = 50; chunk < 150; chunk++) {
        m.bad_reads[chunk] = 5;
    }
    pass(HOUR / 4);
    for (uint32_t chunk = 0; chunk < CHUNKS; chunk++) {
        assert_int_equal(m.bad_reads[chunk], 0);
    }
}

static void each_suspect_is_checked_soon_and_once(void **state)
{
    (void)state;
    begin(WEEK);
    m.bad_reads[7] = 5; /* so its run takes some time */
    for (int i = 0; i < 3; i++) {
        dbr_scrub_suspect(&m.group, "shop", m.now);
        dbr_scrub_suspect(&m.group, "z", m.now);
        pass(5);
    }
    pass(1000);
    assert_true(m.reads[1][CHUNKS - 1] == 1 && m.reads[4][0] == 1 && m.reads[2][0] == 0);
    begin(WEEK);
    for (size_t i = 0; i < 3; i++) {
        dbr_scrub_suspect(&m.group, databases[i].name, m.now);
    }
    pass(1000);
    expect_reads(1, 2);
    begin(0);
    dbr_scrub_suspect(&m.group, "shop", m.now);
    pass(1000);
    assert_int_equal(m.n_jobs, 0);
}

static void a_run_has_the_partitions_and_counts_each_fault_once(void **state)
{
    (void)state;
    begin(0);
    m.bad_reads[3] = 20;
    const struct dbr_scrub_run *run = verify("shop");
    assert_int_equal(run->state, DEBROS_VERIFY_OK);
    assert_int_equal(run->pages, (CHUNKS + 2) * DBR_SCRUB_CHUNK);
    assert_true(run->damaged == 1 && run->repaired == 1);
    begin(0);
    assert_int_equal(verify("other")->pages, 0);
}

static void a_run_ends_without_repairs_or_a_store(void **state)
{
    (void)state;
    begin(0);
    memset(m.bad_reads, 0xff, sizeof(m.bad_reads));
    const struct dbr_scrub_run *run = verify("");
    assert_int_equal(run->state, DEBROS_VERIFY_DAMAGED);
    assert_true(run->damaged == CHUNKS && run->repaired == 0);
    begin(0);
    m.status = DEBROS_ENOMEM;
    assert_int_equal(verify("")->state, DEBROS_VERIFY_UNCHECKED);
}

static void runs_are_few_and_end_without_their_callers(void **state)
{
    (void)state;
    begin(0);
    m.bad_reads[0] = UINT32_MAX;
    for (uint64_t id = 1; id <= DBR_SCRUB_RUNS; id++) {
        assert_non_null(dbr_scrub_ask(&m.group, id, "", false, m.now));
    }
    assert_null(dbr_scrub_ask(&m.group, 99, "", false, m.now));
    pass(DBR_SCRUB_KEEP_MS + 5000);
    assert_int_equal(dbr_scrub_deadline(&m.group), DBR_TIME_NEVER);
    assert_non_null(dbr_scrub_ask(&m.group, 99, "", false, m.now));
}

static void a_run_waits_for_the_replay(void **state)
{
    (void)state;
    begin(0);
    const struct dbr_scrub_run *run = dbr_scrub_ask(&m.group, 1, "", true, m.now);
    pass(5000);
    assert_int_equal(m.n_jobs, 0);
    assert_ptr_equal(dbr_scrub_ask(&m.group, 1, "", false, m.now), run);
    pass(1);
    assert_int_equal(run->state, DEBROS_VERIFY_OK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_week_reads_all_pages_with_any_clock),
        cmocka_unit_test(restarts_and_nights_lose_no_page),
        cmocka_unit_test(one_finding_heals_a_large_area),
        cmocka_unit_test(each_suspect_is_checked_soon_and_once),
        cmocka_unit_test(a_run_has_the_partitions_and_counts_each_fault_once),
        cmocka_unit_test(a_run_ends_without_repairs_or_a_store),
        cmocka_unit_test(a_run_waits_for_the_replay),
        cmocka_unit_test(runs_are_few_and_end_without_their_callers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
