/* Python computes them with fractions, and rounds once. To get the same digits in
 * constant memory, the sums have twice the precision of a double. */
#include "db/functions/variance.h"

#include <math.h>
#include <stdint.h>

#include "base/check.h"

/* The number high + low, where `high` is the nearest double ("double-double"). */
struct wide {
    double high;
    double low;
};

static struct wide exact_sum(double a, double b)
{
    double sum = a + b;
    double of_b = sum - a;
    return (struct wide){sum, (a - (sum - of_b)) + (b - of_b)};
}

static struct wide plus(struct wide a, struct wide b)
{
    struct wide sum = exact_sum(a.high, b.high);
    return exact_sum(sum.high, sum.low + (a.low + b.low));
}

static struct wide minus(struct wide a, struct wide b)
{
    return plus(a, (struct wide){-b.high, -b.low});
}

static struct wide times(struct wide a, struct wide b)
{
    double product = a.high * b.high;
    double lost = fma(a.high, b.high, -product);
    return exact_sum(product, lost + (a.high * b.low + a.low * b.high));
}

static struct wide over(struct wide a, double b)
{
    double first = a.high / b;
    struct wide rest = minus(a, times((struct wide){first, 0}, (struct wide){b, 0}));
    return exact_sum(first, rest.high / b);
}

/* With one step of Newton's method. */
static double root(struct wide a)
{
    struct wide first = {sqrt(a.high), 0};
    return first.high + minus(a, times(first, first)).high / (2 * first.high);
}

/* SQLite sets it to zero. The sums are of the distances from the first value, so that
 * large values that are near each other lose nothing. */
struct sums {
    uint64_t count;
    struct wide first;
    struct wide distances;
    struct wide squares;
};

static const struct aggregate {
    const char *name;
    bool is_sample;
    bool is_root;
} aggregates[] = {{"var_pop", false, false},
                  {"var_samp", true, false},
                  {"stddev_pop", false, true},
                  {"stddev_samp", true, true}};

static struct wide number_of(sqlite3_value *value)
{
    if (sqlite3_value_numeric_type(value) != SQLITE_INTEGER) {
        return (struct wide){sqlite3_value_double(value), 0};
    }
    int64_t integer = sqlite3_value_int64(value);
    int64_t low = integer % (INT64_C(1) << 32);
    return exact_sum((double)(integer - low), (double)low);
}

static void add_row(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    if (sqlite3_value_type(argv[0]) == SQLITE_NULL) {
        return;
    }
    struct sums *sums = sqlite3_aggregate_context(context, sizeof(*sums));
    if (sums == NULL) {
        sqlite3_result_error_nomem(context);
        return;
    }
    struct wide number = number_of(argv[0]);
    if (sums->count++ == 0) {
        sums->first = number;
    }
    struct wide distance = minus(number, sums->first);
    sums->distances = plus(sums->distances, distance);
    sums->squares = plus(sums->squares, times(distance, distance));
}

static void finish(sqlite3_context *context)
{
    const struct aggregate *aggregate = sqlite3_user_data(context);
    const struct sums *sums = sqlite3_aggregate_context(context, 0);
    if (sums == NULL || (aggregate->is_sample && sums->count < 2)) {
        return;
    }
    double count = (double)sums->count;
    struct wide of_mean = times(sums->distances, over(sums->distances, count));
    struct wide variance =
        over(minus(sums->squares, of_mean), aggregate->is_sample ? count - 1 : count);
    if (!isfinite(variance.high)) {
        sqlite3_result_error(context, "the variance is too large for a REAL", -1);
    } else if (variance.high <= 0) {
        sqlite3_result_double(context, 0);
    } else {
        sqlite3_result_double(context,
                              aggregate->is_root ? root(variance) : variance.high);
    }
}

int dbr_variance_switch(sqlite3 *sql, bool is_on)
{
    int rc = SQLITE_OK;
    for (size_t i = 0; rc == SQLITE_OK && i < DBR_COUNT(aggregates); i++) {
        rc = sqlite3_create_function(
            sql, aggregates[i].name, 1, SQLITE_UTF8 | SQLITE_INNOCUOUS,
            (void *)&aggregates[i], NULL, is_on ? add_row : NULL, is_on ? finish : NULL);
    }
    return rc;
}
