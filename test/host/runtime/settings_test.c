/* test/cli/settings_test.cpp tries the default and the bounds of each row. */
#include "runtime/settings.h"

#include "core/core.h"
#include "discovery/discovery.h"
#include "test.h"
#include "transfer/transfer.h"

static void simulations_have_the_defaults_of_the_table(void **state)
{
    (void)state;
    debros_config config;
    struct dbr_transfer_limits snapshots;
    struct dbr_discovery_limits discovery = {0};
    dbr_settings_default(&config);
    dbr_transfer_limits_default(&snapshots);
    dbr_discovery_limits_default(&discovery);
    assert_int_equal(config.snapshot_rate, snapshots.rate);
    assert_int_equal(config.snapshot_chunk, snapshots.chunk);
    assert_int_equal(config.discovery_interval, discovery.interval_ms);
    assert_int_equal(config.discovery_dials, discovery.dials);
    assert_int_equal(config.low_water, discovery.low_water);
    assert_int_equal(config.high_water, discovery.high_water);
    assert_int_equal(config.log_level, DEBROS_LOG_WARN);
}

static void zero_is_valid_for_a_setting_without_a_default(void **state)
{
    (void)state;
    debros_config config;
    debros_detail detail;
    dbr_settings_default(&config);
    config.backup_interval = 999;
    assert_int_equal(dbr_settings_check(&config, &detail), DEBROS_EINVAL);
    assert_string_equal(detail.text,
                        "backup_interval 999 is neither 0 nor at least 1000 ms");
    config.backup_interval = 0;
    assert_int_equal(dbr_settings_check(&config, &detail), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(simulations_have_the_defaults_of_the_table),
        cmocka_unit_test(zero_is_valid_for_a_setting_without_a_default),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
