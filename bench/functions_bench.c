/* The SQL functions that a node supplies to an older SQLite (db/functions/supplied.h) and
 * adds to any (db/functions/extra.h), beside what SQLite's own functions need for the
 * same result; digests beside libsodium's SHA-256 alone. In processor time. A query
 * without 'subsec' and without computed modifiers keeps SQLite's date functions
 * (db/functions/dates.h). */
#include <sqlite3.h>

#include "crypto/hash.h"
#include "db/functions/substrings.h"
#include "db/functions/supplied.h"
#include "db/functions/wildcards.h"
#include "bounds.h"

#define ROUNDS 5
#define ROWS   200000

static sqlite3 *open_rows(bool supplies)
{
    sqlite3 *sql = NULL;
    char text[256];
    dbr_assert(sqlite3_open_v2(":memory:", &sql,
                               SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX,
                               NULL) == SQLITE_OK);
    dbr_assert(!supplies || dbr_supplied_add(sql) == SQLITE_OK);
    snprintf(text, sizeof(text),
             "CREATE TABLE t AS WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n "
             "LIMIT %d) SELECT datetime(i * 997, 'unixepoch') AS at FROM n",
             ROWS);
    dbr_assert(sqlite3_exec(sql, text, NULL, NULL, NULL) == SQLITE_OK);
    return sql;
}

static double rows_per_second(sqlite3 *sql, const char *expression)
{
    double figures[ROUNDS];
    char text[256];
    snprintf(text, sizeof(text), "SELECT %s FROM t", expression);
    for (size_t i = 0; i < ROUNDS; i++) {
        double start = process_cpu_s();
        dbr_assert(sqlite3_exec(sql, text, NULL, NULL, NULL) == SQLITE_OK);
        figures[i] = ROWS / (process_cpu_s() - start);
    }
    return median(figures, ROUNDS);
}

static double digests_per_second(void)
{
    double figures[ROUNDS];
    uint8_t digest[DBR_SHA256_SIZE];
    for (size_t i = 0; i < ROUNDS; i++) {
        double start = process_cpu_s();
        for (size_t row = 0; row < ROWS; row++) {
            dbr_sha256(digest, dbr_bytes_str("1970-01-01 00:16:37"));
        }
        figures[i] = ROWS / (process_cpu_s() - start);
    }
    return median(figures, ROUNDS);
}

/* Those that take the place of SQLite's own, so that they can be stopped. */
static void report_replaced(sqlite3 *ours, sqlite3 *plain)
{
    static const char *const calls[] = {
        "sum(at LIKE '%:37%')",         "sum(at LIKE '1970-0_-%')",
        "sum(at LIKE '%none%')",        "sum(at GLOB '*-0[1-6] 1*')",
        "sum(instr(at, ':3'))",         "count(replace(at, '-', '//'))",
        "count(trim(at, '0123456789'))"};
    static struct dbr_work work;
    static struct dbr_wildcards wildcards[2];
    dbr_assert(dbr_wildcards_add(wildcards, ours, &work) == SQLITE_OK);
    dbr_assert(dbr_substrings_add(ours, &work) == SQLITE_OK);
    for (size_t i = 0; i < DBR_COUNT(calls); i++) {
        report_limit(calls[i], rows_per_second(ours, calls[i]),
                     rows_per_second(plain, calls[i]), "rows/s");
    }
}

int main(void)
{
    static const char *const pairs[][2] = {
        {"count(date(at))", "count(date(at))"},
        {"count(strftime('%Y', at))", "count(strftime('%Y', at))"},
        {"count(unixepoch(at, 'subsec'))", "count(julianday(at) * 86400)"},
        {"count(datetime(at, 'subsec'))", "count(strftime('%Y-%m-%d %H:%M:%f', at))"},
        {"count(concat(at, '-', at))", "count(at || '-' || at)"},
        {"length(string_agg(at, ','))", "length(group_concat(at, ','))"},
        {"sum(at REGEXP '-0[1-6] 1')", "sum(at GLOB '*-0[1-6] 1*')"},
        {"sum(at REGEXP '^19\\d\\d-01')", "sum(at GLOB '19[0-9][0-9]-01*')"},
        {"count(reverse(at))", "count(upper(at))"},
        {"var_pop(rowid)", "avg(rowid * rowid) - avg(rowid) * avg(rowid)"}};
    static const char *const digests[] = {"count(md5(at))", "count(sha1(at))",
                                          "count(sha256(at))", "count(sha512(at))"};
    sqlite3 *ours = open_rows(true);
    sqlite3 *plain = open_rows(false);
    printf("SQLite %s\n", sqlite3_libversion());
    for (size_t i = 0; i < DBR_COUNT(pairs); i++) {
        report_limit(pairs[i][0], rows_per_second(ours, pairs[i][0]),
                     rows_per_second(plain, pairs[i][1]), "rows/s");
    }
    report_replaced(ours, plain);
    double limit = digests_per_second();
    for (size_t i = 0; i < DBR_COUNT(digests); i++) {
        report_limit(digests[i], rows_per_second(ours, digests[i]), limit, "rows/s");
    }
    sqlite3_close(ours);
    sqlite3_close(plain);
    return 0;
}
