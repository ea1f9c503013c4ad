#include "pubsub/topic.h"

#include "base/rng.h"
#include "test.h"

static debros_bytes b(const char *text)
{
    return dbr_bytes_str(text);
}

static void the_table_of_matches(void **state)
{
    static const struct {
        const char *pattern, *topic;
        bool matches;
    } table[] = {
        {"a", "a", true},
        {"a", "b", false},
        {"a", "a.b", false},
        {"a.b", "a", false},
        {"a.*", "a.b", true},
        {"a.*", "a", false},
        {"a.*", "a.b.c", false},
        {"*", "a", true},
        {"*", "a.b", false},
        {"*.b", "a.b", true},
        {"a.*.c", "a.b.c", true},
        {"a.*.c", "a.b.d", false},
        {">", "a", true},
        {">", "a.b.c", true},
        {"a.>", "a", false},
        {"a.>", "a.b", true},
        {"a.>", "a.b.c", true},
        {"a.>", "b.a", false},
        {"*.>", "a.b", true},
        {"*.>", "a", false},
        {"ab", "a", false},
        {"a.bc", "a.b", false},
        {"a*", "a*", true},
        {"a*", "ab", false},
        {"grüße.*", "grüße.x", true},
        /* Answers are for who has asked. */
        {">", "_reply.a.1", false},
        {"*.a.1", "_reply.a.1", false},
        {"*.>", "_reply.a.1", false},
        {"_reply.a.*", "_reply.a.1", true},
        {">", "_replying.a", true},
    };
    (void)state;
    for (size_t i = 0; i < sizeof(table) / sizeof(table[0]); i++) {
        assert_int_equal(dbr_topic_matches(b(table[i].pattern), b(table[i].topic)),
                         table[i].matches);
    }
}

/* A slow and simple version: recursive, word by word. */
static bool naive(const char *pattern, const char *topic)
{
    const char *p = strchr(pattern, '.');
    const char *t = strchr(topic, '.');
    size_t p_len = p != NULL ? (size_t)(p - pattern) : strlen(pattern);
    size_t t_len = t != NULL ? (size_t)(t - topic) : strlen(topic);
    if (p_len == 1 && pattern[0] == '>') {
        return true;
    }
    bool is_same = (p_len == 1 && pattern[0] == '*') ||
                   (p_len == t_len && strncmp(pattern, topic, p_len) == 0);
    if (!is_same || (p == NULL) != (t == NULL)) {
        return false;
    }
    return p == NULL || naive(p + 1, t + 1);
}

static void random_words(struct dbr_rng *rng, char *out, bool may_be_wild)
{
    static const char *const words[] = {"a", "b", "ab", "*", ">"};
    uint64_t n = 1 + dbr_rng_below(rng, 4);
    out[0] = '\0';
    for (uint64_t i = 0; i < n; i++) {
        const char *word = words[dbr_rng_below(rng, may_be_wild ? 5 : 3)];
        strcat(strcat(out, i > 0 ? "." : ""), word);
        if (word[0] == '>') {
            return;
        }
    }
}

static void random_ones_agree_with_a_plain_matcher(void **state)
{
    struct dbr_rng rng;
    char pattern[64];
    char topic[64];
    int n = 0;
    (void)state;
    dbr_rng_seed(&rng, 1);
    for (int i = 0; i < 100000; i++) {
        random_words(&rng, pattern, true);
        random_words(&rng, topic, false);
        assert_null(dbr_topic_check_pattern(b(pattern)));
        assert_null(dbr_topic_check(b(topic)));
        bool matches = dbr_topic_matches(b(pattern), b(topic));
        assert_int_equal(matches, naive(pattern, topic));
        n += matches;
    }
    assert_in_range(n, 10000, 90000);
}

static void texts_are_checked(void **state)
{
    char longest[258];
    (void)state;
    static const char *const bad[] = {"", ".", "a.", ".a", "a..b", "a b", "a\n", "a\x7f"};
    for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
        assert_non_null(dbr_topic_check(b(bad[i])));
        assert_non_null(dbr_topic_check_pattern(b(bad[i])));
    }
    assert_non_null(dbr_topic_check(b("a.*")));
    assert_non_null(dbr_topic_check(b(">")));
    assert_non_null(dbr_topic_check_pattern(b(">.a")));
    assert_null(dbr_topic_check_pattern(b("a.*.>")));
    memset(longest, 'x', sizeof(longest));
    assert_null(dbr_topic_check(dbr_bytes(longest, 256)));
    assert_non_null(dbr_topic_check(dbr_bytes(longest, 257)));
    assert_null(dbr_topic_check_namespace(b("shop-2_x")));
    assert_null(dbr_topic_check_namespace(dbr_bytes(longest, 63)));
    assert_non_null(dbr_topic_check_namespace(dbr_bytes(longest, 64)));
    assert_non_null(dbr_topic_check_namespace(b("")));
    assert_non_null(dbr_topic_check_namespace(b("a.b")));
    assert_non_null(dbr_topic_check_namespace(b("_a")));
    assert_true(dbr_topic_is_wild(b("a.*")) && dbr_topic_is_wild(b(">")));
    assert_false(dbr_topic_is_wild(b("a*.b>")));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_table_of_matches),
        cmocka_unit_test(random_ones_agree_with_a_plain_matcher),
        cmocka_unit_test(texts_are_checked),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
