#include "pubsub/patterns.h"

#include "base/rng.h"
#include "test.h"

static debros_bytes b(const char *text)
{
    return dbr_bytes_str(text);
}

static const debros_bytes none;
static const char *const all[] = {"a", "a.b", "*", "a.*", "a.>", ">", "*.b", "b"};
#define ALL (sizeof(all) / sizeof(all[0]))

/* Each matching pattern is found once, in any set, and none of another namespace. */
static void a_topic_finds_its_patterns(void **state)
{
    static const char *const topics[] = {"a", "b", "a.b", "a.c", "c.b", "a.b.c"};
    struct dbr_rng rng;
    (void)state;
    dbr_rng_seed(&rng, 3);
    for (int round = 0; round < 300; round++) {
        struct dbr_patterns set;
        uint64_t chosen = dbr_rng_below(&rng, 1u << ALL);
        dbr_patterns_init(&set);
        for (size_t i = 0; i < ALL; i++) {
            if (chosen >> i & 1) {
                struct dbr_pattern *added =
                    dbr_patterns_add(&set, b("x"), b(all[i]), none, 5);
                assert_ptr_equal(dbr_patterns_add(&set, b("x"), b(all[i]), none, 6),
                                 added);
                assert_int_equal(added->since, 5);
            }
            assert_non_null(dbr_patterns_add(&set, b("y"), b(all[i]), none, 0));
        }
        for (size_t t = 0; t < sizeof(topics) / sizeof(topics[0]); t++) {
            struct dbr_pattern *found = NULL;
            size_t expected = 0;
            size_t n = 0;
            while ((found = dbr_patterns_match(&set, b("x"), b(topics[t]), found)) !=
                   NULL) {
                assert_true(dbr_topic_matches(found->pattern, b(topics[t])));
                assert_true(dbr_bytes_equal(found->ns, b("x")));
                n++;
            }
            for (size_t i = 0; i < ALL; i++) {
                expected +=
                    (chosen >> i & 1) && dbr_topic_matches(b(all[i]), b(topics[t]));
            }
            assert_int_equal(n, expected);
        }
        dbr_patterns_finish(&set);
        assert_int_equal(dbr_patterns_count(&set), 0);
    }
}

static void what_is_removed_is_not_found(void **state)
{
    struct dbr_patterns set;
    (void)state;
    dbr_patterns_init(&set);
    dbr_patterns_remove(&set, dbr_patterns_add(&set, b("x"), b("a.*"), none, 0));
    dbr_patterns_remove(&set, dbr_patterns_add(&set, b("x"), b("a.b"), none, 0));
    assert_null(dbr_patterns_match(&set, b("x"), b("a.b"), NULL));
    assert_null(dbr_patterns_find(&set, b("x"), b("a.*"), none));
    dbr_patterns_finish(&set);
}

/* Groups are separate from other patterns, and from each other. */
static void groups_are_found_by_themselves(void **state)
{
    struct dbr_patterns set;
    (void)state;
    dbr_patterns_init(&set);
    struct dbr_pattern *plain = dbr_patterns_add(&set, b("x"), b("a"), none, 0);
    struct dbr_pattern *one = dbr_patterns_add(&set, b("x"), b("a"), b("one"), 0);
    struct dbr_pattern *two = dbr_patterns_add(&set, b("x"), b("*"), b("two"), 0);
    assert_non_null(dbr_patterns_add(&set, b("x"), b("b"), b("one"), 0));
    assert_true(plain != one && dbr_bytes_equal(one->group, b("one")));
    assert_ptr_equal(dbr_patterns_find(&set, b("x"), b("a"), b("one")), one);
    assert_ptr_equal(dbr_patterns_match(&set, b("x"), b("a"), NULL), plain);
    assert_null(dbr_patterns_match(&set, b("x"), b("a"), plain));
    assert_ptr_equal(dbr_patterns_match_group(&set, b("x"), b("a"), NULL), one);
    assert_ptr_equal(dbr_patterns_match_group(&set, b("x"), b("a"), one), two);
    assert_null(dbr_patterns_match_group(&set, b("x"), b("a"), two));
    dbr_patterns_finish(&set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_topic_finds_its_patterns),
        cmocka_unit_test(what_is_removed_is_not_found),
        cmocka_unit_test(groups_are_found_by_themselves),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
