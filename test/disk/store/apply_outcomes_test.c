#include "fixture.h"

static void nobody_waits_nothing_is_built(void **state)
{
    (void)state;
    struct fixture f;
    fixture_init_default(&f);
    struct dbr_apply_entry *entry =
        fixture_statement(&f, ++f.index, "default", "CREATE TABLE t(a)");
    entry->wanted = false;
    assert_int_equal(fixture_apply(&f, entry), 0);
    assert_null(f.job->outcomes);
    assert_int_equal(f.job->report.applied, f.index);
    assert_false(f.job->system_changed);
    assert_true(f.job->report.database_size > 8192);
    fixture_finish(&f);
}

/* A batch over two namespaces; ENOSPC at each disk operation, then the same job again. */
static void a_full_disk_is_no_answer(void **state)
{
    (void)state;
    size_t failures = 0;
    for (uint64_t n = 0;; n++) {
        struct fixture f;
        fixture_init_default(&f);
        fixture_must(&f, "default", "CREATE TABLE t(a)");
        fixture_must(&f, "_system", "CREATE TABLE s(a)");
        struct dbr_apply_entry *first = fixture_statement(
            &f, ++f.index, "default", "INSERT INTO t VALUES(1) RETURNING a + 1");
        first->next = fixture_statement(&f, ++f.index, "_system",
                                        "INSERT INTO s VALUES(1) RETURNING a + 2");
        uint64_t before = sim_disk_ops(f.disk);
        sim_disk_fail_after(f.disk, n, DEBROS_ENOSPC);
        int err = fixture_apply(&f, first);
        uint64_t used = sim_disk_ops(f.disk) - before;
        if (err != 0) {
            assert_int_equal(err, DEBROS_ENOSPC);
            assert_non_null(strstr(f.job->detail.text, "no space left in 'sim'"));
            failures++;
            dbr_store_apply(f.store, f.job);
        }
        assert_int_equal(f.job->status, 0);
        size_t count = 0;
        for (const struct dbr_apply_outcome *o = f.job->outcomes; o != NULL;
             o = o->next) {
            assert_int_equal(o->reply->status, 0);
            assert_int_equal(o->reply->results[0].n_rows, 1); /* also over two attempts */
            count++;
        }
        assert_int_equal(count, 2);
        assert_string_equal(fixture_rows(&f, "default", "SELECT * FROM t"), "1");
        assert_string_equal(fixture_rows(&f, "_system", "SELECT * FROM s"), "1");
        fixture_finish(&f);
        if (used <= n) {
            break;
        }
    }
    assert_true(failures >= 3);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nobody_waits_nothing_is_built),
        cmocka_unit_test(a_full_disk_is_no_answer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
