#include "fixture.h"

#include "cluster/commands.h"

static void a_full_arena_is_a_failure(void **state)
{
    struct dbr_arena arena;
    struct dbr_commands commands;
    struct dbr_peer_id node = fixture_peer(1);
    uint8_t cluster[16] = {0};
    (void)state;
    dbr_arena_init(&arena, 100);
    dbr_commands_init(&commands, &arena);
    dbr_commands_bootstrap(&commands, cluster, &node, &node);
    assert_true(commands.failed);
    dbr_arena_finish(&arena);
}

static void too_many_statements_are_a_failure(void **state)
{
    struct dbr_arena arena;
    struct dbr_commands commands;
    (void)state;
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&commands, &arena);
    for (size_t i = 0; i <= DBR_COMMANDS_MAX; i++) {
        assert_false(commands.failed);
        dbr_commands_add(&commands, NULL, "SELECT 1", NULL, 0);
    }
    assert_true(commands.failed);
    dbr_arena_finish(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_full_arena_is_a_failure),
        cmocka_unit_test(too_many_statements_are_a_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
