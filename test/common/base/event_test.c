#include "base/event.h"

#include "test.h"

static void an_event_is_one_block(void **state)
{
    (void)state;
    struct dbr_event *event = dbr_event_create(DEBROS_EVENT_MESSAGE, 7, 100);
    assert_non_null(event);
    memset(event->data, 1, 100);
    assert_int_equal(event->event.type, DEBROS_EVENT_MESSAGE);
    assert_int_equal(event->event.feed, 7);
    assert_string_equal(event->event.detail, "");
    assert_null(event->event.message);
    assert_true(event->size >= sizeof(*event) + 100);
    assert_int_equal(event->dropped, 0);
    dbr_event_destroy(event);
    dbr_event_destroy(NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(an_event_is_one_block)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
