#include "requests/metrics/codec.h"
#include "test.h"

static void write_example(struct dbr_buf *out, const char *name, const char *value)
{
    const debros_label labels[] = {{"kind", value}, {"le", "+Inf"}};
    dbr_metrics_write_head(out, "me");
    dbr_metrics_write_metric(out, DEBROS_METRIC_GAUGE, "empty", "A \\ and a \".");
    dbr_metrics_write_metric(out, DEBROS_METRIC_HISTOGRAM, name, "Times.");
    dbr_metrics_write_sample(out,
                             &(struct dbr_sample){DBR_SAMPLE_BUCKET, labels, 2, 0, 10});
    dbr_metrics_write_sample(out,
                             &(struct dbr_sample){DBR_SAMPLE_SUM, NULL, 0, 6, 1002500});
}

static int decode(struct dbr_buf *bytes)
{
    struct dbr_metrics metrics;
    struct dbr_arena arena = {0};
    int err = dbr_metrics_decode(&metrics, &arena, dbr_bytes(bytes->data, bytes->len));
    dbr_arena_finish(&arena);
    dbr_buf_finish(bytes);
    return err;
}

static void the_structs_and_the_text_say_the_same(void **state)
{
    (void)state;
    struct dbr_buf bytes = {0};
    struct dbr_arena arena = {0};
    struct dbr_metrics m;
    write_example(&bytes, "t_seconds", "a\"\\b");
    assert_int_equal(dbr_metrics_decode(&m, &arena, dbr_bytes(bytes.data, bytes.len)), 0);
    assert_string_equal(m.text, "# HELP empty A \\\\ and a \".\n"
                                "# TYPE empty gauge\n"
                                "# HELP t_seconds Times.\n"
                                "# TYPE t_seconds histogram\n"
                                "t_seconds_bucket{kind=\"a\\\"\\\\b\",le=\"+Inf\"} 10\n"
                                "t_seconds_sum 1.0025\n");
    assert_string_equal(m.node_id, "me");
    assert_int_equal(m.n_metrics, 2);
    assert_int_equal(m.metrics[0].n_samples, 0);
    assert_int_equal(m.metrics[1].n_samples, 2);
    const debros_sample *samples = m.metrics[1].samples;
    assert_string_equal(samples[0].name, "t_seconds_bucket");
    assert_string_equal(samples[0].labels[0].value, "a\"\\b");
    assert_true(samples[1].value > 1.00249 && samples[1].value < 1.00251);
    dbr_arena_finish(&arena);
    dbr_buf_finish(&bytes);
}

static void numbers_have_no_needless_zeroes(void **state)
{
    (void)state;
    char text[DBR_METRICS_NUMBER_SIZE];
    assert_string_equal(dbr_metrics_format(text, 0, 6), "0");
    assert_string_equal(dbr_metrics_format(text, 50, 6), "0.00005");
    assert_string_equal(dbr_metrics_format(text, 60000000, 6), "60");
    assert_string_equal(dbr_metrics_format(text, UINT64_MAX, 9), "18446744073.709551615");
}

static void nothing_gets_into_the_text_that_would_break_it(void **state)
{
    (void)state;
    const char *const bad[][2] = {
        {"", "a"}, {"1t", "a"}, {"t t", "a"}, {"t", "a\nb"}, {"t", "\xff"}};
    struct dbr_buf bytes = {0};
    for (size_t i = 0; i < DBR_COUNT(bad); i++) {
        write_example(&bytes, bad[i][0], bad[i][1]);
        assert_int_equal(decode(&bytes), DEBROS_EPROTO);
    }
    dbr_metrics_write_head(&bytes, "me");
    dbr_metrics_write_sample(&bytes, &(struct dbr_sample){0}); /* of no metric */
    assert_int_equal(decode(&bytes), DEBROS_EPROTO);
    write_example(&bytes, "t", "a");
    for (size_t i = 0; i < DBR_METRICS_SAMPLES_MAX; i++) {
        dbr_metrics_write_sample(&bytes, &(struct dbr_sample){0});
    }
    assert_int_equal(decode(&bytes), DEBROS_EPROTO);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_structs_and_the_text_say_the_same),
        cmocka_unit_test(numbers_have_no_needless_zeroes),
        cmocka_unit_test(nothing_gets_into_the_text_that_would_break_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
