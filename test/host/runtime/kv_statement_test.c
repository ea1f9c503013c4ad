/* What may be asked of the store, and the statement that it becomes. */
#include "runtime/calls/kv_statement.h"

#include "lib/test.h"

static debros_bytes bytes(const char *text)
{
    return dbr_bytes(text, strlen(text));
}

static const struct dbr_kv_kind put = {.command = DBR_CMD_KV_PUT,
                                       .with_ttl = DBR_CMD_KV_PUT_TTL};
static const struct dbr_kv_kind touch = {.command = DBR_CMD_KV_TOUCH};
static const struct dbr_kv_kind check = {.command = DBR_CMD_KV_CHECK,
                                         .without_version = DBR_CMD_KV_ABSENT};

static void what_cannot_be_is_refused(void **state)
{
    (void)state;
    static uint8_t large[(1 << 20) + 1];
    const debros_bytes key = bytes("k");
    const struct {
        const struct dbr_kv_kind *kind;
        debros_kv_op op;
        int err;
    } cases[] = {
        {&put, {.key = key}, 0},
        {&put, {0}, DEBROS_EINVAL},
        {&put, {.key = {NULL, 1}}, DEBROS_EINVAL},
        {&put, {.key = key, .value = {NULL, 1}}, DEBROS_EINVAL},
        {&put, {.key = {large, 1024}, .value = {large, 1 << 20}}, 0},
        {&put, {.key = {large, 1025}}, DEBROS_ELIMIT},
        {&put, {.key = key, .value = {large, (1 << 20) + 1}}, DEBROS_ELIMIT},
        {&check, {.key = key, .version = bytes("x")}, DEBROS_EINVAL},
        {&check, {.key = key, .version = {large, 12}}, 0},
        {&touch, {.key = key, .ttl_ms = UINT64_C(3155760000000)}, 0},
        {&touch, {.key = key, .ttl_ms = UINT64_C(3155760000001)}, DEBROS_ELIMIT},
        {&touch, {.key = key, .ttl_ms = UINT64_MAX}, DEBROS_ELIMIT},
    };
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        int err = 0;
        const char *wrong = dbr_kv_check(cases[i].kind, &cases[i].op, &err);
        assert_int_equal(wrong == NULL ? 0 : err, cases[i].err);
    }
}

/* Without a time to live they are those that every version knows. */
static void each_has_its_statement(void **state)
{
    (void)state;
    static const struct {
        const struct dbr_kv_kind *kind;
        uint64_t ttl_ms;
        const char *version;
        enum dbr_command_type type;
        size_t n_params;
    } cases[] = {
        {&put, 0, "", DBR_CMD_KV_PUT, 2},
        {&put, 9, "", DBR_CMD_KV_PUT_TTL, 3},
        {&touch, 0, "", DBR_CMD_KV_TOUCH, 3},
        {&check, 0, "", DBR_CMD_KV_ABSENT, 1},
        {&check, 0, "123456789012", DBR_CMD_KV_CHECK, 2},
    };
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    for (size_t i = 0; i < DBR_COUNT(cases); i++) {
        const debros_kv_op op = {.key = bytes("k"),
                                 .version = bytes(cases[i].version),
                                 .ttl_ms = cases[i].ttl_ms};
        debros_statement statement;
        assert_true(dbr_kv_build(&arena, cases[i].kind, &op, &statement));
        assert_true(dbr_command_is(&statement, cases[i].type));
        assert_int_equal(statement.n_params, cases[i].n_params);
    }
    dbr_arena_finish(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_cannot_be_is_refused),
        cmocka_unit_test(each_has_its_statement),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
