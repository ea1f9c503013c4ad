/* The work of rows_bench.c and rows_postgres.c: the same statements, each figure the
 * median of as many runs as fit into half a second, three at least, and their p99.
 * The variable WORK chooses one work by its number, for a profiler. */
#ifndef DBR_BENCH_ROWS_WORK_H
#define DBR_BENCH_ROWS_WORK_H

#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <time.h>

#define ROWS      1000000
#define RUNS_MAX  100000
#define BURST     16
#define MANY      100
#define VALUE_MAX 25000

static const struct {
    const char *name;
    const char *sql; /* NULL: a write */
    size_t rows;
    size_t len; /* of the written value */
    bool is_burst; /* BURST writes at once, until the last one is done */
    bool is_many;  /* MANY writes in one request and one transaction */
} works[] = {
    {"read by key", "SELECT id, name, n FROM wide WHERE id = 5000", 1},
    {"durable write of 256 B", NULL, 0, 256},
    {"durable write of 2.5 KB", NULL, 0, 2500},
    {"durable write of 25 KB", NULL, 0, VALUE_MAX},
    {"100 rows of 256 B", "SELECT id, name, n FROM wide WHERE id <= 100", 100},
    {"10,000 rows of 256 B", "SELECT id, name, n FROM wide", 10000},
    {"1,000,000 short rows", "SELECT id, name, n FROM t", ROWS},
    {"16 writes of 25 KB at once", NULL, 0, VALUE_MAX, true},
    {"100 writes of 256 B in one request", NULL, 0, 256, .is_many = true},
};
#define N_WORKS (sizeof(works) / sizeof(works[0]))

/* Other random bytes each time: both products would store zeroes in less room. */
static inline const char *work_value(void)
{
    static char bytes[40 * VALUE_MAX];
    static size_t at;
    for (size_t i = 0; at == 0 && i < sizeof(bytes); i++) {
        bytes[i] = (char)rand();
    }
    at = 1 + (at + VALUE_MAX + 7) % (sizeof(bytes) - VALUE_MAX - 1);
    return bytes + at;
}

static inline double work_now_ms(void)
{
    struct timespec t;
    clock_gettime(CLOCK_MONOTONIC, &t);
    return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static inline int work_compare(const void *a, const void *b)
{
    double x = *(const double *)a;
    double y = *(const double *)b;
    return x < y ? -1 : x > y;
}

/* `run` answers how many rows there were. */
static inline void work_all(size_t (*run)(void *data, size_t work), void *data)
{
    static double times[RUNS_MAX];
    for (size_t i = 0; i < N_WORKS; i++) {
        if (getenv("WORK") != NULL && strtoul(getenv("WORK"), NULL, 10) != i) {
            continue;
        }
        size_t n = 0;
        (void)run(data, i); /* once before */
        double end = work_now_ms() + 500;
        while (n < 3 || (n < RUNS_MAX && work_now_ms() < end)) {
            double begin = work_now_ms();
            size_t rows = run(data, i);
            times[n++] = work_now_ms() - begin;
            if (rows != works[i].rows) {
                fprintf(stderr, "%s: %zu rows\n", works[i].name, rows);
                exit(1);
            }
        }
        qsort(times, n, sizeof(times[0]), work_compare);
        struct rusage usage;
        getrusage(RUSAGE_SELF, &usage);
        printf("{\"work\": \"%s\", \"ms\": %.4f, \"p99\": %.4f, \"client_mib\": %ld}\n",
               works[i].name, times[n / 2], times[n * 99 / 100], usage.ru_maxrss >> 10);
        fflush(stdout);
    }
}

#endif
