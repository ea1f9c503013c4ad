/* The want, and the two machines with a snapshot by ranges. */
#include "transfer/want.h"

#include "rig.h"

static void wants_are_read_as_they_were_written(void **state)
{
    (void)state;
    static const struct dbr_want wants[] = {{0, 7, 0}, {1, 0, 300}, {9, 1ULL << 40, 1}};
    struct dbr_want_reader reader;
    struct dbr_want want;
    struct dbr_buf bytes = {0};
    for (size_t i = 0; i < DBR_COUNT(wants); i++) {
        dbr_want_encode(&bytes, &wants[i], i == 0 ? 0 : wants[i - 1].file + 1);
    }
    for (uint32_t n_files = 9; n_files <= 10; n_files++) {
        size_t n = 0;
        dbr_want_reader_init(&reader, test_view(bytes), n_files);
        for (; dbr_want_next(&reader, &want); n++) {
            assert_true(want.file == wants[n].file && want.since == wants[n].since &&
                        want.after == wants[n].after);
        }
        assert_int_equal(n, n_files - 7);
        assert_int_equal(reader.bytes.bad, n_files == 9);
    }
    dbr_buf_finish(&bytes);
}

static void begin(struct rig *rig)
{
    rig_init(rig, NULL);
    rig->from.by_ranges = true;
    rig_offer(rig);
    rig_fetch(rig);
}

static void a_lost_stream_goes_on_with_the_same_plan(void **state)
{
    (void)state;
    for (size_t steps = 1; steps < 40; steps++) {
        struct rig rig;
        begin(&rig);
        rig_run(&rig, steps);
        rig_hang_up(&rig);
        rig_wait(&rig, 2000);
        assert_int_equal(rig.to.status, 0);
        assert_int_equal(rig.to.n_bulk[DBR_BULK_ROOM], 1);
        assert_int_equal(rig.to.n_bulk[DBR_BULK_WRITE_PAGES], 4);
        rig_finish(&rig);
    }
}

static void a_full_disk_leaves_it_to_the_store(void **state)
{
    (void)state;
    struct rig rig;
    begin(&rig);
    dbr_transfer_drop_copies(rig.from.t);
    rig_wait(&rig, 2000);
    assert_int_equal(rig.from.n_bulk[DBR_BULK_DROP], 0);
    assert_int_equal(rig.to.n_bulk[DBR_BULK_WRITE_PAGES], 4);
    assert_int_equal(rig.to.status, 0);
    rig_finish(&rig);
}

static void changed_databases_are_prepared_again(void **state)
{
    (void)state;
    struct rig rig;
    begin(&rig);
    rig.to.fail_write = DEBROS_EAGAIN;
    rig_wait(&rig, 2000);
    assert_int_equal(rig.to.status, 0);
    assert_int_equal(rig.to.counts[DBR_TRANSFER_PREPARE], 2);
    rig_finish(&rig);
}

static void a_snapshot_that_lacks_pages_is_not_offered_again(void **state)
{
    (void)state;
    struct rig rig;
    begin(&rig);
    rig.from.fail_read = DEBROS_ENOTFOUND;
    rig_wait(&rig, 100);
    assert_int_equal(rig.to.status, DEBROS_ENOTFOUND);
    assert_int_equal(rig.to.counts[DBR_TRANSFER_PREPARE], 2); /* its stages are dropped */
    assert_int_equal(rig.from.counts[DBR_TRANSFER_LOST], 1);
    assert_int_equal(rig.from.n_bulk[DBR_BULK_DROP], 0); /* others may still fetch */
    dbr_transfer_ask(rig.from.t, 10, rig.now);
    rig_wait(&rig, 100);
    assert_int_equal(rig.from.counts[DBR_TRANSFER_FREEZE], 2);
    rig_fetch(&rig);
    rig_wait(&rig, 100);
    assert_int_equal(rig.to.status, 0);
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(wants_are_read_as_they_were_written),
        cmocka_unit_test(a_lost_stream_goes_on_with_the_same_plan),
        cmocka_unit_test(a_full_disk_leaves_it_to_the_store),
        cmocka_unit_test(changed_databases_are_prepared_again),
        cmocka_unit_test(a_snapshot_that_lacks_pages_is_not_offered_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
