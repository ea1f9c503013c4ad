#include "fixture.h"

#include "frame/effects.h"
#include "frame/frame.h"

static struct fixture f;

static void the_first_reason_of_an_end_counts(void **state)
{
    struct dbr_effect effect = {0};
    int n = 0;
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *core = f.world.nodes[f.client].core;
    dbr_core_fatal(core, DEBROS_EIO, "the %s", "first");
    dbr_core_fatal(core, DEBROS_ENOMEM, "the second");
    while (dbr_core_poll(core, &effect, f.world.now) && n == 0) {
        if (effect.type == DBR_CORE_FATAL) {
            assert_int_equal(effect.status, DEBROS_EIO);
            assert_string_equal(effect.detail, "the first");
            n++;
        }
    }
    assert_int_equal(n, 1);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_reason_of_an_end_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
