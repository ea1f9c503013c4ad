/* Compares expressions with what a newer SQLite gives, in a write and in a read. */
#ifndef DBR_TEST_DB_ANSWERS_H
#define DBR_TEST_DB_ANSWERS_H

#include <stdio.h>

#include "store/leading.h"

struct answer {
    const char *sql;
    const char *expected;
};

/* Puts each `sql` between `before` and `after`. */
static inline void assert_answers(const char *before, const char *after,
                                  const struct answer *answers, size_t count)
{
    struct fixture f;
    char sql[512];
    leading_open_newest(&f);
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(sql, sizeof(sql), "%s%s%s", before, answers[i].sql, after);
        const char *read = fixture_rows(&f, "default", sql);
        if (strcmp(read, answers[i].expected) != 0) {
            fail_msg("%s: %s, not %s", answers[i].sql, read, answers[i].expected);
        }
        assert_string_equal(leading_rows(&f, sql), answers[i].expected);
    }
    fixture_finish(&f);
}

#endif
