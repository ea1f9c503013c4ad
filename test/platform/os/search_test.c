#include "os/search.h"

#include "test.h"

static const uint8_t *try_each_place(debros_bytes text, debros_bytes needle)
{
    for (size_t at = 0; at + needle.len <= text.len; at++) {
        if (memcmp(text.data + at, needle.data, needle.len) == 0) {
            return text.data + at;
        }
    }
    return NULL;
}

/* The nth of all words, from the shortest on. */
static debros_bytes word(uint8_t out[16], unsigned n, unsigned letters)
{
    size_t len = 0;
    for (; n > 0; n = (n - 1) / letters) {
        out[len++] = (uint8_t)((n - 1) % letters * 127);
    }
    return dbr_bytes(out, len);
}

static void short_words_are_found_at_their_first_place(void **state)
{
    (void)state;
    uint8_t a[16], b[16];
    for (unsigned letters = 2; letters <= 3; letters++) {
        for (unsigned i = 0; i < 2047; i++) {
            debros_bytes text = word(a, i, letters);
            for (unsigned k = 1; k < 127; k++) {
                debros_bytes needle = word(b, k, letters);
                assert_ptr_equal(dbr_search_portable(text, needle),
                                 try_each_place(text, needle));
            }
        }
    }
}

/* A search that tries each place would compare two terabytes. */
static void near_matches_take_linear_time(void **state)
{
    (void)state;
    static uint8_t text[4U << 20], needle[2U << 20];
    debros_bytes all = dbr_bytes(text, sizeof(text));
    debros_bytes wanted = dbr_bytes(needle, sizeof(needle));
    needle[sizeof(needle) / 2] = 1;
    assert_null(dbr_search_portable(all, wanted));
    text[3U << 20] = 1;
    assert_ptr_equal(dbr_search_portable(all, wanted), text + sizeof(needle));
    assert_ptr_equal(dbr_search(all, wanted), text + sizeof(needle));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(short_words_are_found_at_their_first_place),
        cmocka_unit_test(near_matches_take_linear_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
