#include "command/feature_gates.h"

#include "base/check.h"
#include "debros.h"
#include "test.h"

static void a_version_tells_its_level(void **state)
{
    (void)state;
    static const struct {
        const char *agent;
        uint32_t level;
    } cases[] = {
        {NULL, DBR_FEATURE_FIRST},
        {"kubo/0.30.0", DBR_FEATURE_FIRST},
        {"debros/", DBR_FEATURE_FIRST},
        {"debros/0.1.99999999999", DBR_FEATURE_FIRST},
        {"debros/0.2.0", DBR_FEATURE_DATES},
        {"debros/0.3", DBR_FEATURE_CLOCK},
        {"debros/0.4.0", DBR_FEATURE_SCRIPTS},
        {"debros/0.5.9", DBR_FEATURE_SCRIPTS},
        {"debros/0.6.0 sqlite/3.40.1", DBR_FEATURE_PAGES},
        {"debros/0.7.0", DBR_FEATURE_ROLES},
        {"debros/0.8.0", DBR_FEATURE_GRANT_TTL},
        {"debros/0.9.0", DBR_FEATURE_STAGED},
        {"debros/" DBR_FEATURE_VERSION, DBR_FEATURE_KNOWN},
        {"debros/" DEBROS_VERSION, DBR_FEATURE_KNOWN},
        {"debros/10.0.0", DBR_FEATURE_KNOWN},
    };
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        assert_int_equal(dbr_agent_level(cases[i].agent), cases[i].level);
    }
    assert_false(dbr_agent_supports(NULL, DBR_FEATURE_FIRST));
}

static void each_answer_changes_with_its_version(void **state)
{
    (void)state;
    static const struct {
        bool (*ask)(const char *agent);
        const char *no;
        const char *yes;
    } cases[] = {
        {dbr_agent_keeps_caller, "debros/0.6.9", "debros/0.7.0"},
        {dbr_agent_relays, "debros/0.7.9", "debros/0.8.0"},
        {dbr_agent_has_groups, "debros/0.8.9", "debros/0.9.0"},
        {dbr_agent_has_reserve, "debros/0.9.5", "debros/0.9.6"},
        {dbr_agent_has_reserve, "debros/0.8.7", "debros/0.10.0"},
        {dbr_agent_refuses_long_texts, "debros/0.9.5", "debros/0.9.4"},
        {dbr_agent_refuses_long_texts, "debros/0.10.0", "debros/0.8.7"},
    };
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        assert_true(cases[i].ask(cases[i].yes));
        assert_false(cases[i].ask(cases[i].no));
        assert_false(cases[i].ask(NULL));
        assert_false(cases[i].ask("kubo/0.30.0"));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_version_tells_its_level),
        cmocka_unit_test(each_answer_changes_with_its_version),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
