#include <sqlite3.h>

#include "access/access.h"
#include "cluster/tenancy.h"
#include "test.h"

static sqlite3 *db;
static struct dbr_arena arena;
static struct dbr_commands c;
static const uint8_t key[32] = {1};

static void log_index(sqlite3_context *context, int argc, sqlite3_value **argv)
{
    (void)argc;
    (void)argv;
    sqlite3_result_int(context, 7);
}

static void sql(const char *text)
{
    assert_int_equal(sqlite3_exec(db, text, NULL, NULL, NULL), SQLITE_OK);
}

static void step(const debros_statement *s)
{
    sqlite3_stmt *stmt;
    assert_int_equal(sqlite3_prepare_v2(db, s->sql, -1, &stmt, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_bind_parameter_count(stmt), s->n_params);
    for (int i = 0; i < (int)s->n_params; i++) {
        const debros_value *v = &s->params[i];
        if (v->type == DEBROS_INTEGER) {
            sqlite3_bind_int64(stmt, i + 1, v->as.integer);
        } else {
            sqlite3_bind_text(stmt, i + 1, (const char *)v->as.bytes.data,
                              (int)v->as.bytes.len, NULL);
        }
    }
    assert_int_equal(sqlite3_step(stmt), SQLITE_DONE);
    sqlite3_finalize(stmt);
}

/* Runs the commands as one transaction; returns the status of the refusal. */
static int run(void)
{
    int status = 0;
    assert_false(c.failed);
    sql("BEGIN");
    for (size_t i = 0; status == 0 && i < c.n; i++) {
        step(&c.statements[i]);
        if (c.refusals[i] != NULL && sqlite3_changes(db) != 1) {
            status = c.refusals[i]->status;
        }
    }
    sql(status == 0 ? "COMMIT" : "ROLLBACK");
    dbr_commands_init(&c, &arena);
    return status;
}

static int up(void **state)
{
    (void)state;
    struct dbr_peer_id node;
    dbr_peer_id_from_key(&node, key);
    sqlite3_open(":memory:", &db);
    sqlite3_create_function(db, "debros_index", 0, SQLITE_UTF8, NULL, log_index, NULL,
                            NULL);
    dbr_arena_init(&arena, 0);
    dbr_commands_init(&c, &arena);
    dbr_commands_bootstrap(&c, key, &node, &node);
    assert_int_equal(run(), 0);
    dbr_tenancy_grant(&c, "default", "ann", DBR_RIGHTS_ALL, "root", "");
    return run();
}

static int down(void **state)
{
    (void)state;
    dbr_arena_finish(&arena);
    return sqlite3_close(db);
}

static bool is_admin(const char *ns, const char *peer)
{
    dbr_tenancy_need_admin(&c, ns, peer);
    return run() == 0;
}

static void only_a_present_admin_of_the_namespace_passes(void **state)
{
    (void)state;
    dbr_tenancy_grant(&c, "default", "bob", DBR_RIGHT_READ, "ann", "admin");
    assert_int_equal(run(), 0);
    assert_true(is_admin("default", "ann"));
    assert_false(is_admin("default", "bob"));
    assert_false(is_admin("*", "ann"));
    assert_false(is_admin("other", "ann"));
    dbr_tenancy_revoke(&c, "default", "ann");
    assert_int_equal(run(), 0);
    assert_false(is_admin("default", "ann"));
}

static struct dbr_code code(uint32_t rights)
{
    return (struct dbr_code){key, dbr_bytes_str("default"), rights, .ttl_s = 600,
                             .uses = 2};
}

static int redeem(const char *peer, uint32_t rights)
{
    struct dbr_code claimed = code(rights);
    dbr_tenancy_redeem(&c, &claimed, peer);
    return run();
}

static void a_code_ends_with_its_uses_its_time_or_its_admin(void **state)
{
    (void)state;
    struct dbr_code made = code(DBR_RIGHT_READ);
    dbr_tenancy_add_code(&c, &made, "ann");
    assert_int_equal(run(), 0);
    assert_int_equal(redeem("bob", DBR_RIGHTS_ALL), DEBROS_ENOTFOUND);
    assert_int_equal(redeem("bob", DBR_RIGHT_READ), 0);
    assert_int_equal(redeem("bob", DBR_RIGHT_READ), 0);
    assert_int_equal(redeem("cat", DBR_RIGHT_READ), 0);
    assert_int_equal(redeem("dan", DBR_RIGHT_READ), DEBROS_ENOTFOUND);
    sql("UPDATE codes SET uses = 9, expires = expires - 600");
    assert_int_equal(redeem("dan", DBR_RIGHT_READ), DEBROS_ENOTFOUND);
    sql("UPDATE codes SET expires = expires + 600");
    assert_int_equal(redeem("dan", DBR_RIGHT_READ), 0);
    dbr_tenancy_revoke(&c, "default", "ann");
    assert_int_equal(run(), 0);
    assert_int_equal(redeem("ann", DBR_RIGHT_READ), DEBROS_ENOTFOUND);
}

static void no_role_and_no_drop_while_an_old_member_could_lead(void **state)
{
    (void)state;
    sql("UPDATE cluster SET value = 4 WHERE key = 'rules'");
    dbr_tenancy_grant(&c, "*", "bob", DBR_RIGHT_READ, "ann", "");
    assert_int_equal(run(), DEBROS_ESTATE);
    dbr_tenancy_drop(&c, "default");
    assert_int_equal(run(), DEBROS_ESTATE);
    dbr_tenancy_begin_erase(&c, "default", false);
    assert_int_equal(run(), DEBROS_ESTATE);
}

static void used_up_codes_make_room(void **state)
{
    (void)state;
    struct dbr_code made = code(DBR_RIGHT_READ);
    dbr_tenancy_add_code(&c, &made, "ann");
    assert_int_equal(run(), 0);
    sql("UPDATE codes SET public_key = 0; WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 "
        "FROM n LIMIT 4095) INSERT INTO codes SELECT i, ns, roles, expires, uses, "
        "made_by FROM n, codes");
    dbr_tenancy_add_code(&c, &made, "ann");
    assert_int_equal(run(), DEBROS_ELIMIT);
    sql("UPDATE codes SET uses = 0 WHERE public_key = 5");
    dbr_tenancy_add_code(&c, &made, "ann");
    assert_int_equal(run(), 0);
    sql("DELETE FROM codes");
    assert_int_equal(sqlite3_changes(db), DBR_CODES_MAX);
}

static void grants_have_a_limit(void **state)
{
    (void)state;
    sql("WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n LIMIT 16383) INSERT INTO "
        "cluster SELECT 'may:*:' || i, 'reader 0' FROM n");
    dbr_tenancy_grant(&c, "*", "bob", DBR_RIGHT_READ, "ann", "");
    assert_int_equal(run(), DEBROS_ELIMIT);
    dbr_tenancy_grant(&c, "*", "1", DBR_RIGHTS_ALL, "ann", "");
    assert_int_equal(run(), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(only_a_present_admin_of_the_namespace_passes, up,
                                        down),
        cmocka_unit_test_setup_teardown(a_code_ends_with_its_uses_its_time_or_its_admin,
                                        up, down),
        cmocka_unit_test_setup_teardown(
            no_role_and_no_drop_while_an_old_member_could_lead, up, down),
        cmocka_unit_test_setup_teardown(used_up_codes_make_room, up, down),
        cmocka_unit_test_setup_teardown(grants_have_a_limit, up, down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
