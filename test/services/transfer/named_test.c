/* Pages by their checksums, through the sender and the receiver of snapshots. */
#include "rig.h"

#define ALL     100000
#define N_PAGES 4

static int fetch_named(struct rig *rig)
{
    const struct dbr_named_page pages[N_PAGES] = {{1, 11}, {2, 22}, {7, 77}, {9, 99}};
    struct dbr_buf want = {0};
    dbr_named_want_encode(&want, "a", pages, N_PAGES);
    int err = dbr_transfer_fetch_named(rig->to.t, &rig->from.id,
                                       dbr_bytes(want.data, want.len), rig->now);
    dbr_buf_finish(&want);
    return err;
}

static void begin(struct rig *rig)
{
    rig_init(rig, NULL);
    assert_int_equal(fetch_named(rig), 0);
}

/* It has ended once, and the log has heard nothing. */
static void end_with(struct rig *rig, int status)
{
    static const enum dbr_transfer_event_type of_log[] = {
        DBR_TRANSFER_FREEZE, DBR_TRANSFER_PREPARE, DBR_TRANSFER_SERVED,
        DBR_TRANSFER_LOST,   DBR_TRANSFER_FETCHED, DBR_TRANSFER_BROKEN};
    rig_run(rig, ALL);
    assert_int_equal(rig->to.counts[DBR_TRANSFER_REPAIRED], 1);
    assert_int_equal(rig->to.named_status, status);
    for (size_t i = 0; i < DBR_COUNT(of_log); i++) {
        assert_int_equal(rig->from.counts[of_log[i]] + rig->to.counts[of_log[i]], 0);
    }
    assert_int_equal(dbr_transfer_deadline(rig->to.t), DBR_TIME_NEVER);
    assert_int_equal(fetch_named(rig), 0);
    rig_finish(rig);
}

static void pages_travel_beside_the_log(void **state)
{
    (void)state;
    struct rig rig;
    begin(&rig);
    assert_int_equal(fetch_named(&rig), DEBROS_EBUSY);
    for (int i = 0; i < 100; i++) {
        struct dbr_transfer_progress in;
        struct dbr_transfer_progress out;
        dbr_transfer_abandon(rig.to.t, rig.now);
        dbr_transfer_stop(rig.to.t);
        rig_run(&rig, 1);
        dbr_transfer_progress(rig.to.t, &in);
        dbr_transfer_progress(rig.from.t, &out);
        assert_int_equal(in.in_total + in.in_done + out.out_total, 0);
    }
    assert_int_equal(rig.to.n_repaired, N_PAGES);
    assert_memory_equal(rig.to.disk, rig.from.disk, (size_t)RANGES_TOTAL);
    end_with(&rig, 0);
}

static void a_silent_peer_is_given_up(void **state)
{
    (void)state;
    struct rig rig;
    begin(&rig);
    rig.busy = true;
    rig_wait(&rig, 2000);
    end_with(&rig, DEBROS_ETIMEDOUT);
}

/* An older member resets the stream. */
static void a_lost_stream_ends_it(void **state)
{
    (void)state;
    for (size_t steps = 1; steps < 12; steps++) {
        struct rig rig;
        begin(&rig);
        rig_run(&rig, steps);
        rig_hang_up(&rig);
        rig_run(&rig, ALL);
        assert_int_equal(rig.to.n_repaired, rig.to.n_bulk[DBR_BULK_WRITE_NAMED]);
        end_with(&rig, DEBROS_EUNREACHABLE);
    }
}

static void errors_end_only_the_fetch(void **state)
{
    (void)state;
    struct rig rig;
    begin(&rig);
    rig.unreachable = true;
    end_with(&rig, DEBROS_EUNREACHABLE);
    begin(&rig);
    rig.from.fail_read = DEBROS_EIO;
    end_with(&rig, DEBROS_ENOTFOUND);
    begin(&rig);
    rig.to.fail_write = DEBROS_EIO;
    end_with(&rig, DEBROS_EIO);
}

static void a_snapshot_takes_its_place_at_any_time(void **state)
{
    (void)state;
    for (size_t steps = 0; steps < 40; steps++) {
        struct rig rig;
        rig_init(&rig, NULL);
        rig_offer(&rig);
        assert_int_equal(fetch_named(&rig), 0);
        rig_run(&rig, steps);
        rig_fetch(&rig);
        assert_int_equal(fetch_named(&rig), DEBROS_EBUSY);
        rig_wait(&rig, 1000);
        assert_received(&rig);
        assert_int_equal(rig.to.counts[DBR_TRANSFER_REPAIRED], 1);
        assert_int_equal(rig.to.named_status,
                         rig.to.n_repaired == N_PAGES ? 0 : DEBROS_ECANCELED);
        rig_finish(&rig);
    }
}

static int tell(struct rig *rig, const struct dbr_transfer_message *message)
{
    struct dbr_buf bytes = {0};
    assert_int_equal(dbr_transfer_encode(&bytes, message), 0);
    int err = dbr_transfer_recv(rig->from.t, 9, &rig->to.id,
                                dbr_bytes(bytes.data, bytes.len), rig->now);
    dbr_buf_finish(&bytes);
    return err;
}

static void the_sender_checks_wants_and_fetches(void **state)
{
    (void)state;
    struct rig rig;
    struct dbr_transfer_message want = {.type = DBR_TRANSFER_NAMED,
                                        .data = dbr_bytes_str("\1a1234567")};
    struct dbr_transfer_message fetch = {.type = DBR_TRANSFER_FETCH, .length = 1};
    rig_init(&rig, NULL);
    assert_int_equal(tell(&rig, &want), DEBROS_EPROTO);
    want.data = dbr_bytes_str("\1a12345678");
    assert_int_equal(tell(&rig, &want), 0);
    assert_int_equal(tell(&rig, &want), DEBROS_EPROTO);
    assert_int_equal(tell(&rig, &fetch), DEBROS_EPROTO);
    fetch.length = DBR_TRANSFER_RECORD;
    assert_int_equal(tell(&rig, &fetch), 0);
    fetch.offset = DBR_TRANSFER_RECORD;
    assert_int_equal(tell(&rig, &fetch), DEBROS_EPROTO);
    rig_finish(&rig);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(pages_travel_beside_the_log),
        cmocka_unit_test(a_silent_peer_is_given_up),
        cmocka_unit_test(a_lost_stream_ends_it),
        cmocka_unit_test(errors_end_only_the_fetch),
        cmocka_unit_test(a_snapshot_takes_its_place_at_any_time),
        cmocka_unit_test(the_sender_checks_wants_and_fetches),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
