/* scripts/test sets DEBROS_BRIEF: then a sweep over operations, bytes or seeds takes a
 * fixed sample of them. scripts/soak and `meson test` take all. */
#ifndef DBR_TEST_SAMPLE_H
#define DBR_TEST_SAMPLE_H

#include <stdbool.h>
#include <stdlib.h>

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define TEST_SANITIZED true
#else
#define TEST_SANITIZED false
#endif

static inline bool test_is_brief(void)
{
    return getenv("DEBROS_BRIEF") != NULL;
}

/* The distance from one case of a sweep to the next: 1, or `brief` in a sample. A
 * sanitizer needs three times as long for a case, so it gets a third of them.
 * With `brief` 1, only a sanitizer takes a sample. */
static inline unsigned test_stride(unsigned brief)
{
    if (!test_is_brief()) {
        return 1;
    }
    return TEST_SANITIZED ? 3 * brief : brief;
}

/* Each stage of the soak begins at another seed. */
static inline unsigned long long test_first_seed(void)
{
    const char *text = getenv("DEBROS_FIRST_SEED");
    return text != NULL ? strtoull(text, NULL, 10) : 1;
}

/* For an entry of a cmocka group that only the soak runs. cmocka skips an empty one. */
#define TEST_SOAK(...)                                                                   \
    (test_is_brief() ? (struct CMUnitTest){0} : (struct CMUnitTest)__VA_ARGS__)

/* The same under the thread sanitizer only, which is slow for each byte. */
#ifdef __SANITIZE_THREAD__
#define TEST_THREAD_SOAK(...) TEST_SOAK(__VA_ARGS__)
#else
#define TEST_THREAD_SOAK(...) __VA_ARGS__
#endif

#endif
