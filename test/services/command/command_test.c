#include "command/codec/statement.h"
#include "command/types.h"
#include "test.h"

static struct dbr_arena arena;

static debros_statement send_and_receive(debros_statement statement)
{
    debros_statement got;
    debros_bytes bytes = dbr_sql_statement_encode(&arena, &statement);
    assert_int_equal(dbr_sql_statement_decode(&got, &arena, bytes, true), 0);
    return got;
}

static void a_command_keeps_its_type_in_a_copy_and_on_the_wire(void **state)
{
    (void)state;
    const debros_value sql = dbr_sql_text("INSERT INTO t VALUES(1)");
    for (enum dbr_command_type type = DBR_CMD_TX; type < DBR_COMMANDS; type++) {
        debros_statement from = {DBR_COMMAND(type), &sql, 1};
        debros_statement to = {0};
        assert_true(dbr_sql_statement_copy(&arena, &to, &from));
        assert_int_equal(dbr_command_type(to.sql), type);
        assert_int_equal(dbr_command_type(send_and_receive(from).sql), type);
        assert_int_equal(dbr_commands[type].needs_clock, strchr(to.sql, '/') != NULL);
    }
    dbr_arena_finish(&arena);
}

static void no_text_is_a_command(void **state)
{
    (void)state;
    debros_statement to = {0};
    assert_int_equal(dbr_command_type(""), DBR_CMD_SQL);
    assert_int_equal(dbr_command_type("SELECT '@kv.put'"), DBR_CMD_SQL);
    assert_true(dbr_sql_statement_copy(&arena, &to, &(debros_statement){"@kv.put"}));
    assert_int_equal(dbr_command_type(to.sql), DBR_CMD_UNKNOWN);
    dbr_arena_finish(&arena);
}

/* Released clients and old logs have these names. */
static void the_names_on_the_wire_stay(void **state)
{
    (void)state;
    static const char *const names[] = {
        "@tx",          "@image",      "@erase",        "@rows.begin",   "@rows.next",
        "@rows.keep",   "@rows.end",   "@rows.sweep",   "@backup.begin", "@backup.copy",
        "@backup.read", "@backup.end", "@kv.put",       "@kv.create",    "@kv.cas",
        "@kv.take",     "@kv.delete",  "@kv.get",       "@kv.list",      "@kv.many",
        "@kv.watch",    "@kv.usage",   "@kv/put",       "@kv/create",    "@kv/cas",
        "@kv/touch",    "@kv/check",   "@kv/absent",    "@kv/add",       "@kv/clear",
        "@kv/expire",   "@describe",   "@upload.begin", "@upload.write", "@restore"};
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        debros_statement got = send_and_receive((debros_statement){names[i]});
        assert_true(dbr_command_type(got.sql) > DBR_CMD_UNKNOWN);
        assert_string_equal(got.sql, names[i]);
    }
    dbr_arena_finish(&arena);
}

static void an_unknown_name_is_passed_on_as_it_is(void **state)
{
    (void)state;
    static const char *const names[] = {
        "@",        "@kv.pu", "@kv.puts",
        "@kv.put ", "@raw",   "@a name that is longer than all others"};
    for (size_t i = 0; i < DBR_COUNT(names); i++) {
        debros_statement got = send_and_receive((debros_statement){names[i]});
        assert_int_equal(dbr_command_type(got.sql), DBR_CMD_UNKNOWN);
        assert_string_equal(got.sql, names[i]);
    }
    assert_int_equal(dbr_command_named(dbr_bytes("@tx\0", 4)), DBR_CMD_SQL);
    dbr_arena_finish(&arena);
}

static void the_sql_of_a_raw_insert_follows_its_name(void **state)
{
    (void)state;
    const debros_value params[] = {dbr_sql_text("INSERT INTO t VALUES(?)"),
                                   dbr_sql_integer(7)};
    const debros_statement raw = {DBR_COMMAND(DBR_CMD_RAW), params, 2};
    const debros_statement old = {"@raw INSERT INTO t VALUES(?)", params + 1, 1};
    assert_true(dbr_bytes_equal(dbr_sql_statement_encode(&arena, &raw),
                                dbr_sql_statement_encode(&arena, &old)));
    debros_statement got = send_and_receive(old);
    assert_true(dbr_command_is(&got, DBR_CMD_RAW));
    assert_int_equal(got.n_params, 2);
    assert_true(dbr_bytes_equal(got.params[0].as.bytes, params[0].as.bytes));
    assert_int_equal(got.params[1].as.integer, 7);
    dbr_arena_finish(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_command_keeps_its_type_in_a_copy_and_on_the_wire),
        cmocka_unit_test(no_text_is_a_command),
        cmocka_unit_test(the_names_on_the_wire_stay),
        cmocka_unit_test(an_unknown_name_is_passed_on_as_it_is),
        cmocka_unit_test(the_sql_of_a_raw_insert_follows_its_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
