#include "access/roles.h"
#include "test.h"

static void a_list_gives_the_rights_of_all_its_roles(void **state)
{
    (void)state;
    uint32_t rights;
    assert_true(dbr_roles_parse(&rights, dbr_bytes_str("publisher,reader")));
    assert_string_equal(dbr_roles_text(rights), "reader,publisher");
    assert_true(dbr_roles_parse(&rights, dbr_bytes_str("reader,writer")));
    assert_string_equal(dbr_roles_text(rights), "writer");
    assert_false(dbr_roles_parse(&rights, dbr_bytes_str("administrator,reader")));
    assert_int_equal(rights, DBR_RIGHT_READ);
    assert_false(dbr_roles_parse(&rights, dbr_bytes(NULL, 0)));
    assert_int_equal(rights, 0);
}

static void a_refusal_names_the_missing_role(void **state)
{
    (void)state;
    debros_detail why;
    assert_int_equal(dbr_roles_check(DBR_RIGHT_READ, DBR_RIGHT_WRITE,
                                     dbr_bytes_str("shop"), "a write", &why),
                     DEBROS_EACCES);
    assert_non_null(
        strstr(why.text, "role writer in 'shop', and this key has the role reader"));
    assert_int_equal(debros_detail_reason(&why), DEBROS_REASON_MISSING_ROLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_list_gives_the_rights_of_all_its_roles),
        cmocka_unit_test(a_refusal_names_the_missing_role),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
