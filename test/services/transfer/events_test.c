#include "test.h"
#include "transfer/internal.h"

static void events_keep_their_order_and_their_data(void **state)
{
    (void)state;
    struct dbr_transfer t = {0};
    struct dbr_transfer_event event = {.type = DBR_TRANSFER_OFFER, .index = 7};
    struct dbr_buf data = {0};
    struct dbr_transfer_message message = {.type = DBR_TRANSFER_GONE};
    struct dbr_transfer_message decoded;
    dbr_ring_init(&t.events, sizeof(struct dbr_transfer_item), 8);

    dbr_buf_str(&data, "descriptor");
    dbr_transfer_push(&t, &event, &data);
    dbr_transfer_push_message(&t, 3, &message);
    assert_int_equal(data.len, 0);

    assert_true(dbr_transfer_poll(&t, &event));
    assert_int_equal(event.index, 7);
    assert_true(dbr_bytes_equal(event.data, dbr_bytes_str("descriptor")));
    assert_true(dbr_transfer_poll(&t, &event));
    assert_int_equal(event.type, DBR_TRANSFER_SEND);
    assert_int_equal(event.stream, 3);
    assert_int_equal(dbr_transfer_decode(&decoded, event.data), 0);
    assert_int_equal(decoded.type, DBR_TRANSFER_GONE);
    assert_false(dbr_transfer_poll(&t, &event));
    dbr_ring_finish(&t.events);
}

static void an_event_without_room_is_dropped(void **state)
{
    (void)state;
    struct dbr_transfer t = {0};
    struct dbr_transfer_event event;
    dbr_ring_init(&t.events, sizeof(struct dbr_transfer_item), 1);
    dbr_transfer_push_job(&t, dbr_bulk_job_create(DBR_BULK_VERIFY));
    dbr_transfer_push_job(&t, dbr_bulk_job_create(DBR_BULK_READ));

    assert_true(dbr_transfer_poll(&t, &event));
    assert_int_equal(event.job->type, DBR_BULK_VERIFY);
    dbr_bulk_job_destroy(event.job);
    assert_false(dbr_transfer_poll(&t, &event));
    dbr_ring_finish(&t.events);
}

static void sizes_have_a_unit(void **state)
{
    (void)state;
    char text[32];
    assert_string_equal(dbr_transfer_size_text(text, 1023), "1023 B");
    assert_string_equal(dbr_transfer_size_text(text, 1536), "1.5 KiB");
    assert_string_equal(dbr_transfer_size_text(text, 1u << 30), "1.0 GiB");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(events_keep_their_order_and_their_data),
        cmocka_unit_test(an_event_without_room_is_dropped),
        cmocka_unit_test(sizes_have_a_unit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
