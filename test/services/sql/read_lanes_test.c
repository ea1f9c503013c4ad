/* The lanes of reads, with readers that work in virtual time. */
#include "sql/read/lanes.h"

#include <stdio.h>

#include "command/command.h"
#include "test.h"

#define MS      UINT64_C(1000)
#define ENDLESS UINT64_MAX
#define READS   6000u

struct read {
    struct dbr_query_job *job; /* NULL: it is done */
    uint64_t work;             /* that one run needs */
    bool never_looks;
    size_t result_bytes;
    unsigned n_starts;
};

struct world {
    struct dbr_read_lanes lanes;
    uint64_t now;
    struct read reads[READS];
    size_t n_reads;
    struct {
        struct read *read;
        uint64_t worked;
        uint64_t look_at;
    } readers[DBR_READERS];
    uint64_t work; /* of all readers */
    unsigned most_long;
};

static struct world w;

static int set_up(void **state)
{
    (void)state;
    memset(&w, 0, sizeof(w));
    dbr_read_lanes_init(&w.lanes);
    w.now = MS;
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    for (size_t i = 0; i < DBR_READERS; i++) {
        if (w.readers[i].read != NULL) {
            dbr_read_lanes_end(&w.lanes, i, w.now);
        }
    }
    dbr_read_lanes_finish(&w.lanes);
    return 0;
}

static struct read *add_text(const char *ns, const char *text, uint64_t work)
{
    assert_true(w.n_reads < READS);
    struct read *read = &w.reads[w.n_reads];
    read->job = dbr_query_job_create(w.n_reads++, ns, &(debros_statement){.sql = text});
    read->work = work;
    dbr_read_lanes_add(&w.lanes, read->job, w.now);
    return read;
}

/* Each read has another text. */
static struct read *add(const char *ns, uint64_t work)
{
    char text[32];
    (void)snprintf(text, sizeof(text), "SELECT %zu", w.n_reads);
    return add_text(ns, text, work);
}

static void add_to_each(size_t n_namespaces, size_t n_reads, uint64_t work)
{
    for (size_t i = 0; i < n_namespaces * n_reads; i++) {
        char ns[32];
        (void)snprintf(ns, sizeof(ns), "busy%zu", i / n_reads);
        (void)add(ns, work);
    }
}

static void end(size_t i, int status)
{
    struct read *read = w.readers[i].read;
    read->job->reply = dbr_sql_reply_create();
    read->job->reply->status = status;
    assert_non_null(dbr_arena_alloc(&read->job->reply->arena, read->result_bytes + 1));
    w.readers[i].read = NULL;
    dbr_read_lanes_end(&w.lanes, i, w.now);
}

static void work(size_t i)
{
    struct read *read = w.readers[i].read;
    if (!read->never_looks && w.now >= w.readers[i].look_at) {
        enum dbr_read_verdict verdict = dbr_read_lanes_look(&w.lanes, i, w.now);
        if (verdict == DBR_READ_STOP) {
            end(i, DEBROS_ETIMEDOUT);
        }
        if (verdict != DBR_READ_GO) {
            return;
        }
        w.readers[i].look_at = w.now + DBR_READ_BUDGET_US;
    }
    w.work += MS;
    w.readers[i].worked += MS;
    if (w.readers[i].worked >= read->work) {
        end(i, 0);
    }
}

static void start(size_t i)
{
    bool is_due = dbr_read_lanes_deadline(&w.lanes) <= w.now;
    struct dbr_query_job *job = dbr_read_lanes_start(&w.lanes, i, w.now);
    if (job != NULL) {
        assert_true(is_due);
        w.readers[i].read = &w.reads[job->token];
        w.readers[i].read->n_starts++;
        w.readers[i].worked = 0;
        w.readers[i].look_at = w.now + DBR_READ_BUDGET_US + MS;
    }
}

static void collect(struct dbr_query_job *job)
{
    while (job != NULL) {
        struct dbr_query_job *next = job->next;
        assert_true(atomic_load(&job->canceled) || job->reply->status == 0);
        w.reads[job->token].job = NULL;
        dbr_query_job_destroy(job);
        job = next;
    }
}

static void run(uint64_t time)
{
    for (uint64_t until = w.now + time; w.now < until;) {
        for (size_t i = 0; i < DBR_READERS; i++) {
            if (w.readers[i].read == NULL) {
                start(i);
            }
        }
        w.now += MS;
        unsigned n_long = 0;
        for (size_t i = 0; i < DBR_READERS; i++) {
            if (w.readers[i].read != NULL) {
                work(i);
            }
        }
        for (size_t i = 0; i < DBR_READERS; i++) {
            n_long += w.lanes.readers[i].state == DBR_READER_LONG;
        }
        w.most_long = n_long > w.most_long ? n_long : w.most_long;
        collect(dbr_read_lanes_take_done(&w.lanes));
    }
}

static void assert_done_within(const struct read *read, uint64_t time)
{
    for (uint64_t until = w.now + time; w.now < until && read->job != NULL;) {
        run(MS);
    }
    assert_null(read->job);
}

static void short_reads_pass_endless_ones(void **state)
{
    (void)state;
    add_to_each(1, 10, ENDLESS);
    for (int i = 0; i < 100; i++) {
        assert_done_within(add("shop", MS), 3 * MS);
        run(2 * MS);
    }
    assert_done_within(add("busy0", MS), MS); /* also those of the same namespace */
    assert_int_equal(w.most_long, DBR_READ_LONG_RUNNING);
}

static void short_reads_pass_thousands_that_stay_below_the_budget(void **state)
{
    (void)state;
    add_to_each(10, 500, 19 * MS);
    run(100 * MS);
    for (int round = 0; round < 20; round++) {
        for (int i = 0; i < 3; i++) {
            (void)add("shop", MS);
        }
        assert_done_within(add("shop", MS), 50 * MS);
        assert_done_within(add("_system", MS), 20 * MS);
        run(50 * MS);
    }
    for (size_t i = 0; i < 10; i++) { /* each has had its turns */
        assert_null(w.reads[i * 500 + 10].job);
    }
}

static void one_namespace_runs_two_long_reads_in_parallel(void **state)
{
    (void)state;
    struct read *first = add("shop", 1000 * MS);
    struct read *second = add("shop", 1000 * MS);
    struct read *third = add("shop", 1000 * MS);
    assert_done_within(second, 1000 * MS);
    assert_null(first->job);
    assert_done_within(third, 1000 * MS);
    assert_int_equal(first->n_starts + second->n_starts, 2);
    assert_int_equal(third->n_starts, 2);
    assert_true(dbr_read_lanes_is_empty(&w.lanes));
}

static void a_statement_that_was_long_does_not_start_twice(void **state)
{
    (void)state;
    struct read *last = NULL;
    for (int i = 0; i < 100; i++) {
        last = add_text("shop", "SELECT report", 50 * MS);
    }
    assert_done_within(last, 2600 * MS);
    assert_in_range(w.work, 0, 5050 * MS);
}

static void long_reads_of_namespaces_take_turns(void **state)
{
    (void)state;
    add_to_each(1, 10, ENDLESS);
    run(1000 * MS);
    struct read *read = add("shop", 3000 * MS);
    assert_done_within(read, 5000 * MS);
    assert_int_equal(read->n_starts, 1);
    assert_int_equal(w.reads[0].n_starts + w.reads[1].n_starts, 2); /* nothing is lost */
    assert_int_equal(w.most_long, DBR_READ_LONG_RUNNING);
}

static void a_second_slot_goes_to_a_namespace_without_one(void **state)
{
    (void)state;
    for (size_t n = 1; n <= 5; n++) {
        add_to_each(n, 2, ENDLESS);
        run(500 * MS);
    }
    assert_int_equal(w.lanes.n_slots[DBR_READ_QUERY], DBR_READ_SLOTS);
    assert_done_within(add("shop", 100 * MS), 700 * MS);
}

static void more_namespaces_than_slots_all_get_their_answers(void **state)
{
    (void)state;
    add_to_each(8, 2, ENDLESS);
    run(1000 * MS);
    assert_done_within(add("_system", 100 * MS), 500 * MS);
    assert_done_within(add("shop", 100 * MS), 5000 * MS);
    assert_done_within(add("shop", 1500 * MS), 30000 * MS);
    assert_done_within(add("shop", MS), 3 * MS);
    assert_int_equal(w.most_long, DBR_READ_LONG_RUNNING);
}

static void a_part_of_a_result_never_starts_twice(void **state)
{
    (void)state;
    for (int i = 0; i < 20; i++) {
        (void)add_text("streams", DBR_COMMAND(DBR_CMD_ROWS_NEXT), ENDLESS);
    }
    add_to_each(8, 1, ENDLESS);
    run(2000 * MS);
    assert_done_within(add("shop", MS), 3 * MS);
    assert_done_within(add_text("shop", DBR_COMMAND(DBR_CMD_ROWS_NEXT), MS), 8000 * MS);
    for (size_t i = 0; i < 20; i++) {
        assert_int_equal(w.reads[i].n_starts, i < DBR_READ_OF_ONE);
    }
}

static struct read *add_part(const char *ns, uint64_t work)
{
    return add_text(ns, DBR_COMMAND(DBR_CMD_ROWS_NEXT), work);
}

static void add_endless_parts(size_t n_namespaces)
{
    for (size_t i = 0; i < 3 * n_namespaces; i++) {
        char ns[32];
        (void)snprintf(ns, sizeof(ns), "busy%zu", i / 3);
        (void)add_part(ns, ENDLESS);
    }
}

static void endless_parts_of_many_namespaces_stop_no_stream(void **state)
{
    (void)state;
    add_endless_parts(11);
    add_to_each(11, 2, ENDLESS);
    run(2000 * MS);
    for (int i = 0; i < 100; i++) {
        assert_done_within(add_part("shop", MS), 25 * MS);
    }
}

static void parts_that_have_all_their_slots_stop_no_query(void **state)
{
    (void)state;
    add_endless_parts(20);
    run(1000 * MS);
    assert_int_equal(w.lanes.n_slots[DBR_READ_PART], DBR_READ_PART_SLOTS);
    assert_done_within(add("shop", 100 * MS), 1500 * MS);
    add_to_each(20, 2, ENDLESS);
    run(1000 * MS);
    assert_done_within(add("shop", MS), 25 * MS);
    assert_int_equal(w.most_long, DBR_READ_LONG_RUNNING);
}

static void a_backup_does_not_wait_for_the_long_reads_of_its_namespace(void **state)
{
    (void)state;
    add_to_each(1, 10, ENDLESS);
    add_endless_parts(1);
    run(1000 * MS);
    struct read *step = add_text("busy0", DBR_COMMAND(DBR_CMD_BACKUP_COPY), 50 * MS);
    step->never_looks = true;
    assert_done_within(step, 50 * MS);
}

static void reads_that_cannot_be_stopped_keep_only_their_readers(void **state)
{
    (void)state;
    add_to_each(1, 2, ENDLESS);
    run(100 * MS);
    add_to_each(1, 10, ENDLESS);
    for (size_t i = 0; i < w.n_reads; i++) {
        w.reads[i].never_looks = true;
    }
    run(10 * MS);
    assert_done_within(add("shop", MS), MS);
    assert_done_within(add("shop", 100 * MS), 400 * MS);
    add_to_each(DBR_READERS / 2 + 1, 2, ENDLESS);
    for (size_t i = 0; i < w.n_reads; i++) {
        w.reads[i].never_looks = true;
    }
    run(1000 * MS);
    assert_int_equal(w.lanes.n_busy, DBR_READERS - 1);
    assert_done_within(add("_system", MS), MS);
}

static void canceled_reads_do_not_pile_up(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        (void)add_text("shop", "SELECT endless", ENDLESS);
    }
    run(100 * MS);
    for (int i = 0; i < 2000; i++) {
        struct read *read = add_text("shop", "SELECT endless", ENDLESS);
        run(MS);
        atomic_store(&read->job->canceled, true);
        assert_in_range(w.lanes.first.n_jobs, 2, 100);
    }
}

static void large_results_that_wait_stop_only_their_namespace(void **state)
{
    (void)state;
    for (int i = 0; i < 10; i++) {
        add("export", MS)->result_bytes = DBR_READ_LARGE_BYTES;
    }
    run(100 * MS);
    assert_int_equal(w.reads[DBR_READ_OF_ONE].n_starts, 0);
    assert_done_within(add("shop", MS), MS);
    for (size_t i = 0; i < 10; i++) {
        collect(dbr_read_lanes_take_large(&w.lanes));
        assert_null(w.reads[i].job);
        run(MS);
    }
    assert_true(dbr_read_lanes_is_empty(&w.lanes));
}

static void partitions_share_the_slots_of_their_parent(void **state)
{
    (void)state;
    add("shop~00", 1000 * MS);
    add("shop~01", 1000 * MS);
    struct read *third = add("shop", 1000 * MS);
    assert_done_within(third, 2000 * MS);
    assert_int_equal(third->n_starts, 2);
    struct read *large = add("shop~02", MS);
    large->result_bytes = DBR_READ_LARGE_BYTES;
    run(10 * MS);
    collect(dbr_read_lanes_take_large(&w.lanes));
    assert_null(large->job);
    assert_true(dbr_read_lanes_is_empty(&w.lanes));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(short_reads_pass_endless_ones),
        TEST(short_reads_pass_thousands_that_stay_below_the_budget),
        TEST(one_namespace_runs_two_long_reads_in_parallel),
        TEST(a_statement_that_was_long_does_not_start_twice),
        TEST(long_reads_of_namespaces_take_turns),
        TEST(a_second_slot_goes_to_a_namespace_without_one),
        TEST(more_namespaces_than_slots_all_get_their_answers),
        TEST(a_part_of_a_result_never_starts_twice),
        TEST(endless_parts_of_many_namespaces_stop_no_stream),
        TEST(parts_that_have_all_their_slots_stop_no_query),
        TEST(a_backup_does_not_wait_for_the_long_reads_of_its_namespace),
        TEST(reads_that_cannot_be_stopped_keep_only_their_readers),
        TEST(partitions_share_the_slots_of_their_parent),
        TEST(canceled_reads_do_not_pile_up),
        TEST(large_results_that_wait_stop_only_their_namespace),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
