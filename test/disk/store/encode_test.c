#include "leading.h"
#include "store/write/encode.h"

#define PART 4096

/* What an entry says of the databases that it changes. */
struct decoded {
    struct dbr_arena arena;
    struct dbr_sql_entry entry;
};

static const struct dbr_sql_entry *decode(struct decoded *d,
                                          const struct dbr_apply_part *part)
{
    dbr_arena_init(&d->arena, 0);
    assert_int_equal(dbr_sql_entry_decode(&d->entry, &d->arena,
                                          dbr_bytes(part->data.data, part->data.len)),
                     0);
    assert_int_equal(d->entry.n_transactions, 0);
    return &d->entry;
}

static void open_with_parts(struct fixture *f, size_t size)
{
    leading_open(f);
    f->config.part_size = size;
    fixture_reopen(f);
}

/* The other replicas may hold the same rows on other pages. */
static void the_first_entry_after_statements_has_all_pages(void **state)
{
    static const bool is_image[] = {true, false, false};
    (void)state;
    struct fixture f;
    struct decoded d;
    leading_open(&f);
    for (size_t i = 0; i < DBR_COUNT(is_image); i++) {
        struct dbr_apply_job *job = leading_run(&f, "INSERT INTO t(b) VALUES(1)");
        const struct dbr_sql_entry *entry = decode(&d, job->write.parts);
        assert_int_equal(entry->n_pages, 1);
        assert_string_equal(entry->pages[0].ns, "default");
        assert_int_equal(entry->pages[0].is_image, is_image[i]);
        assert_int_equal(entry->pages[0].number, f.index + 1);
        dbr_arena_finish(&d.arena);
        assert_int_equal(leading_commit(&f, job), 0);
        dbr_apply_job_destroy(job);
    }
    fixture_finish(&f);
}

static void who_asks_for_all_pages_gets_them(void **state)
{
    (void)state;
    struct fixture f;
    struct decoded d;
    leading_open(&f);
    leading_write(&f, NULL, "INSERT INTO t(b) VALUES(1)");
    struct dbr_apply_job *job = leading_run(&f, DBR_COMMAND(DBR_CMD_IMAGE));
    const struct dbr_sql_entry *entry = decode(&d, job->write.parts);
    assert_true(entry->pages[0].is_image);
    assert_int_equal(entry->pages[0].sum_before, 0);
    dbr_arena_finish(&d.arena);
    assert_int_equal(leading_commit(&f, job), 0);
    assert_reply(f.job->outcomes->reply, 0, "");
    dbr_apply_job_destroy(job);
    fixture_finish(&f);
}

static void a_large_change_goes_out_in_parts(void **state)
{
    (void)state;
    struct fixture f;
    struct decoded d;
    uint64_t number = 0;
    bool has_more = true;
    open_with_parts(&f, PART);
    leading_write(&f, NULL, "INSERT INTO t(b) VALUES(1)");
    struct dbr_apply_job *job = leading_run(&f, LEADING_LARGE);
    number = f.index + 1;
    while (has_more) {
        size_t n = 0;
        for (const struct dbr_apply_part *part = job->write.parts; part != NULL;
             part = part->next, n++) {
            const struct dbr_sql_entry *entry = decode(&d, part);
            bool is_last = part->next == NULL && !job->write.has_more;
            assert_int_equal(entry->n_pages, 1);
            assert_int_equal(entry->pages[0].number, number);
            assert_int_equal(entry->has_more, !is_last);
            assert_int_equal(entry->pages[0].is_last, is_last);
            assert_in_range(part->data.len, 1, 3 * PART);
            dbr_arena_finish(&d.arena);
        }
        assert_in_range(n, 1, DBR_PARTS_MAX);
        assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "1");
        has_more = job->write.has_more;
        assert_int_equal(leading_commit(&f, job), 0);
        assert_int_equal(f.job->outcomes == NULL, has_more);
        dbr_apply_job_destroy(job);
        job = has_more ? leading_go_on(&f) : NULL;
    }
    assert_true(f.index - number > 20);
    assert_string_equal(fixture_rows(&f, "default", "SELECT count(*) FROM t"), "101");
    fixture_finish(&f);
}

/* One entry for several databases; another store that gets it has the rows of all. */
static void an_entry_has_all_databases_that_it_changes(void **state)
{
    static const debros_statement insert = {.sql = "INSERT INTO t(b) VALUES(5)"};
    static const char *const names[] = {"default", "other"};
    struct fixture stores[2];
    struct dbr_sql_transaction t[2];
    struct decoded d;
    (void)state;
    for (size_t i = 0; i < 2; i++) {
        leading_open(&stores[i]);
        fixture_must(&stores[i], "_system",
                     "INSERT INTO namespaces VALUES('other', debros_index())");
        fixture_must(&stores[i], "other", "CREATE TABLE t(a INTEGER PRIMARY KEY, b)");
    }
    struct fixture *f = &stores[0];
    for (size_t i = 0; i < 2; i++) {
        t[i] = fixture_transaction(f, names[i], &insert, 1);
    }
    struct dbr_apply_job *job =
        leading_run_entry(f, fixture_entry(f->index + 1, t, DBR_COUNT(t)));
    assert_int_equal(job->status, 0);
    assert_null(job->write.parts->next);
    assert_int_equal(decode(&d, job->write.parts)->n_pages, 2);
    dbr_arena_finish(&d.arena);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(leading_commit(&stores[i], job), 0);
        for (size_t n = 0; n < 2; n++) {
            assert_string_equal(fixture_rows(&stores[i], names[n], "SELECT * FROM t"),
                                "1|5");
        }
    }
    dbr_apply_job_destroy(job);
    fixture_finish(&stores[0]);
    fixture_finish(&stores[1]);
}

/* This node has lost the leadership in between: there is no more to come. */
static void what_was_dropped_does_not_go_on(void **state)
{
    (void)state;
    struct fixture f;
    open_with_parts(&f, PART);
    struct dbr_apply_job *job = leading_run(&f, LEADING_LARGE);
    assert_true(job->write.has_more);
    dbr_apply_job_destroy(job);
    struct dbr_apply_entry *entry =
        fixture_statement(&f, ++f.index, "default", "INSERT INTO t(b) VALUES(8)");
    entry->term = 2;
    assert_int_equal(fixture_apply(&f, entry), 0);
    job = leading_run_entry(&f, NULL);
    assert_int_equal(job->status, DEBROS_ECANCELED);
    assert_null(job->write.parts);
    dbr_apply_job_destroy(job);
    assert_string_equal(fixture_rows(&f, "default", "SELECT * FROM t"), "1|8");
    fixture_finish(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_entry_after_statements_has_all_pages),
        cmocka_unit_test(who_asks_for_all_pages_gets_them),
        cmocka_unit_test(a_large_change_goes_out_in_parts),
        cmocka_unit_test(an_entry_has_all_databases_that_it_changes),
        cmocka_unit_test(what_was_dropped_does_not_go_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
