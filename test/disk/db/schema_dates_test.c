#include "db/functions/schema_dates.h"

#include <stdlib.h>

#include "base/rng.h"
#include "command/types.h"
#include "test.h"

struct example {
    const char *sql;
    enum dbr_dates_mode mode;
    const char *faults; /* L for local, K for kept local, C for current */
};

static const struct example at_each_level[] = {
    {"CREATE TABLE t(at DEFAULT (datetime('now')))", DBR_DATES_OURS, ""},
    {"CREATE TABLE t(at CHECK (at <= date('now')))", DBR_DATES_OURS, ""},
    {"CREATE TABLE t(a, b AS (date(a)))", DBR_DATES_INDEXED, ""},
    {"CREATE TABLE t(a, b AS (date(a, '+1 day')))", DBR_DATES_MODIFIED, ""},
    {"CREATE TABLE t(a, b GENERATED ALWAYS AS (time()))", DBR_DATES_INDEXED, "C"},
    {"CREATE TABLE t AS SELECT date('now') AS (x)", DBR_DATES_OURS, ""},
    {"CREATE TABLE t AS WITH a AS (SELECT date('now')) SELECT * FROM a", DBR_DATES_OURS,
     ""},
    {"CREATE INDEX i ON t(a)", DBR_DATES_OURS, ""},
    {"CREATE INDEX date ON t(time, \"now\")", DBR_DATES_OURS, ""},
    {" ;/* x */ create -- y\n unique index i on t(STRFTIME('%Y', a))", DBR_DATES_INDEXED,
     ""},
    {"CREATE INDEX i ON t(strftime('now', a))", DBR_DATES_INDEXED, ""},
    {"CREATE INDEX i ON t(strftime('%Y', 'now'))", DBR_DATES_INDEXED, "C"},
    {"CREATE INDEX i ON t(strftime('%Y'))", DBR_DATES_INDEXED, "C"},
    {"CREATE INDEX i ON t(lower(date(lower(a), 'utc')))", DBR_DATES_MODIFIED, "LK"},
    {"CREATE TABLE t(a, b AS (lower(date(a, 'utc'))))", DBR_DATES_MODIFIED, "LK"},
    {"CREATE TABLE t(a DEFAULT (time('now', 'utc')), b AS (date(a)))", DBR_DATES_INDEXED,
     "L"},
    {"CREATE INDEX i ON t(a) WHERE a < current_timestamp", DBR_DATES_OURS, "C"},
    {"CREATE INDEX i ON t('date(''now'')')", DBR_DATES_OURS, ""},
    {"CREATE TRIGGER g DELETE ON t BEGIN SELECT time('now', \"localtime\"); END",
     DBR_DATES_OURS, "L"},
    {"CREATE VIEW v AS SELECT time('now', 'localtime')", DBR_DATES_OURS, ""},
    {"ALTER TABLE t ADD b AS (date('now'))", DBR_DATES_INDEXED, "C"},
    {"INSERT INTO t VALUES(date('now', 'localtime'))", DBR_DATES_OURS, ""},
    {"CREATE INDEX i ON t(date([now]), date(`now`))", DBR_DATES_INDEXED, ""},
    {"CREATE INDEX i ON \"date\" (\"now\", \"time\")", DBR_DATES_OURS, ""},
    {"CREATE TABLE \"time\" (a REFERENCES [date](x), \"utc\")", DBR_DATES_OURS, ""},
    {"CREATE INDEX i ON t(CAST(a AS \"datetime\"(6)))", DBR_DATES_OURS, ""},
    {"", DBR_DATES_OURS, ""},
};

/* Old entries depend on missing these. */
static const struct example only_on_a_leader[] = {
    {"\xef\xbb\xbf"
     "CREATE INDEX i ON t(date('now'))",
     DBR_DATES_INDEXED, "C"},
    {"CREATE \vINDEX i ON t(date('now'))", DBR_DATES_INDEXED, "C"},
    {"CREATE; INDEX i ON t(date('now'))", DBR_DATES_INDEXED, "C"},
    {"CREATE INDEX i ON t(date;('now'))", DBR_DATES_INDEXED, "C"},
    {"CREATE INDEX i ON t(\"date\"('now'))", DBR_DATES_INDEXED, "C"},
    {"CREATE INDEX i ON t(a) WHERE a < [DateTime]()", DBR_DATES_INDEXED, "C"},
    {"CREATE TABLE t(a, b AS (`time`(a, 'utc')))", DBR_DATES_MODIFIED, "LK"},
};

static void expect(struct example example, uint32_t level)
{
    struct dbr_schema_dates found;
    dbr_schema_dates(example.sql, level, &found);
    if (found.mode != example.mode ||
        found.is_local != (strchr(example.faults, 'L') != NULL) ||
        found.keeps_local != (strchr(example.faults, 'K') != NULL) ||
        found.is_current != (strchr(example.faults, 'C') != NULL)) {
        fail_msg("%s: mode %d, local %d, current %d", example.sql, (int)found.mode,
                 found.is_local, found.is_current);
    }
}

static void texts_are_understood(void **state)
{
    (void)state;
    for (size_t i = 0; i < DBR_COUNT(at_each_level); i++) {
        expect(at_each_level[i], DBR_FEATURE_PAGES - 1);
        expect(at_each_level[i], DBR_FEATURE_PAGES);
    }
    for (size_t i = 0; i < DBR_COUNT(only_on_a_leader); i++) {
        expect((struct example){only_on_a_leader[i].sql, DBR_DATES_OURS, ""},
               DBR_FEATURE_PAGES - 1);
        expect(only_on_a_leader[i], DBR_FEATURE_PAGES);
    }
}

/* Whatever stands there, it ends, and reads nothing behind the text. */
static void any_text_is_read(void **state)
{
    static const char *const parts[] = {
        "CREATE", " TABLE ", " INDEX ",  "(",     ")",    ",",     "date", "'now'", "'",
        "\"",     "/*",      "*/",       "--",    "\n",   "[",     "]",    "`",     ";",
        " ",      "AS",      "strftime", "'utc'", "\xff", "ALTER", "x",    "''"};
    struct dbr_rng rng;
    (void)state;
    dbr_rng_seed(&rng, 7);
    for (int i = 0; i < 20000; i++) {
        char text[400] = "";
        size_t len = 0;
        for (uint64_t n = dbr_rng_below(&rng, 40); n > 0; n--) {
            const char *part = parts[dbr_rng_below(&rng, DBR_COUNT(parts))];
            memcpy(text + len, part, strlen(part) + 1);
            len += strlen(part);
        }
        char *exact = strdup(text); /* the sanitizer sees its end */
        struct dbr_schema_dates found;
        dbr_schema_dates(exact, DBR_FEATURE_PAGES - i % 2, &found);
        free(exact);
    }
    char deep[3000] = "CREATE INDEX i ON t";
    memset(deep + strlen(deep), '(', sizeof(deep) - strlen(deep) - 1);
    deep[sizeof(deep) - 1] = '\0';
    struct dbr_schema_dates found;
    dbr_schema_dates(deep, DBR_FEATURE_PAGES, &found);
    assert_int_equal(found.mode, DBR_DATES_OURS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(texts_are_understood),
        cmocka_unit_test(any_text_is_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
