#include <stdio.h>

#include "pubsub/internal.h"
#include "pubsub/replay/search.h"
#include "test.h"

#define LIFE 77u

static struct dbr_recent recent;
static struct dbr_patterns wants;

/* Positions 1 to 10 on this node, one every 10 ms. The odd ones come from an incarnation
 * that is gone, where their positions were twice as high. */
static int set_up(void **state)
{
    (void)state;
    dbr_recent_init(&recent, 1u << 20);
    dbr_patterns_init(&wants);
    dbr_patterns_add(&wants, dbr_bytes_str("x"), dbr_bytes_str("t.*"), dbr_bytes("", 0),
                     40);
    for (uint64_t i = 1; i <= 10; i++) {
        struct dbr_pubsub_message m = {.position = 2 * i,
                                       .boot = i % 2 != 0 ? LIFE : 0,
                                       .number = i,
                                       .place = i,
                                       .ns = dbr_bytes_str("x"),
                                       .topic = dbr_bytes_str(i == 9 ? "u" : "t.a")};
        assert_non_null(dbr_recent_add(&recent, &m, i % 2 == 0, 10 * i));
    }
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    dbr_recent_finish(&recent);
    dbr_patterns_finish(&wants);
    return 0;
}

/* "POSITION;" for each message that matches. */
static void assert_found(const struct dbr_search *search, const char *text)
{
    char found[64] = "";
    for (uint64_t i = dbr_search_begin(&recent, search); i < recent.next; i++) {
        if (dbr_search_fits(search, dbr_recent_at(&recent, i))) {
            snprintf(found + strlen(found), sizeof(found) - strlen(found), "%d;", (int)i);
        }
    }
    assert_string_equal(found, text);
}

static void the_last_ones_are_found(void **state)
{
    struct dbr_pubsub_frame question = {
        .ns = dbr_bytes_str("x"), .pattern = dbr_bytes_str("t.>"), .last = 3};
    struct dbr_search search = dbr_search_make(&question, NULL, 100);
    (void)state;
    assert_found(&search, "7;8;10;");
    question.last = 0;
    question.since_ms = 30;
    search = dbr_search_make(&question, NULL, 100);
    assert_found(&search, "7;8;10;");
    search.ns = dbr_bytes_str("other");
    assert_found(&search, "");
}

/* After the position that was received, and since the subscription began. */
static void a_life_is_found(void **state)
{
    struct dbr_pubsub_frame question = {.boot = LIFE, .last = 1, .since_ms = 1};
    struct dbr_search search = dbr_search_make(&question, &wants, 100);
    (void)state;
    assert_found(&search, "5;7;");
    question.had_position = 10;
    search = dbr_search_make(&question, &wants, 100);
    assert_found(&search, "7;");
    question.had_position = 14;
    search = dbr_search_make(&question, &wants, 100);
    assert_found(&search, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_last_ones_are_found, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_life_is_found, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
