#include "fixture.h"

#include "frame/frame.h"
#include "frame/request.h"

static struct fixture f;

static int up(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    return 0;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

static void every_node_and_the_client_write_and_read(void **state)
{
    (void)state;
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_EXEC, "CREATE TABLE q(a)"), 0);
    for (int i = 0; i <= f.client; i++) {
        assert_int_equal(
            fixture_status(&f, i, DBR_REQUEST_EXEC, "INSERT INTO q VALUES(1)"), 0);
        assert_int_equal(fixture_number(&f, i, "SELECT count(*) FROM q"), i + 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_node_and_the_client_write_and_read),
    };
    return cmocka_run_group_tests(tests, up, down);
}
