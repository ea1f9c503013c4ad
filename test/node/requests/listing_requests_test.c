#include <stdio.h>

#include "cluster/message.h"
#include "cluster/tenancy.h"
#include "requests/ns_requests.h"
#include "sim/tenant.h"

static struct fixture f;

static int up(void **state)
{
    (void)state;
    return tenant_up(&f);
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

/* The number of rows that the client gets, or an error. */
static int rows(enum dbr_request_type type, const char *ns, const char *subject)
{
    struct sim_op *op = tenant_op(&f, f.client, type, ns);
    op->request.subject = subject;
    int status = sim_test_run(&f.world, op, 10000);
    int n = status != 0 ? status : (int)op->request.sql->results->n_rows;
    sim_op_free(op);
    return n;
}

static void codes_are_listed_before_and_after_the_first_one(void **state)
{
    (void)state;
    assert_int_equal(rows(DBR_REQUEST_NS_CODES, "*", ""), 0);
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_CODE, "shop");
    op->request.rights = DBR_RIGHT_READ;
    assert_int_equal(tenant_run(&f, op), 0);
    assert_int_equal(rows(DBR_REQUEST_NS_CODES, "*", ""), 1);
    assert_int_equal(rows(DBR_REQUEST_NS_CODES, "default", ""), 0);
    assert_int_equal(rows(DBR_REQUEST_NS_CODES, "_system", ""), DEBROS_EINVAL);
    assert_int_equal(rows(DBR_REQUEST_NS_GRANTS, "", "ann"), DEBROS_EINVAL);
}

static void a_tenant_does_not_see_what_others_have_dropped(void **state)
{
    (void)state;
    assert_int_equal(tenant_drop(&f, 0, "shop", DBR_DROP_KEEP), 0);
    assert_int_equal(rows(DBR_REQUEST_NS_LIST_DROPPED, "", ""), 1);
    tenant_become(&f, "default", "admin");
    assert_int_equal(rows(DBR_REQUEST_NS_LIST_DROPPED, "", ""), 0);
}

/* Sends `n` equal grants as a member does, and returns the value that arrives. */
static debros_bytes send_grants(struct dbr_request *got, size_t n, const char *value)
{
    static const char *const names[] = {"key", "value"};
    char key[128];
    struct dbr_buf out = {0};
    debros_value *cells = dbr_arena_calloc(&got->arena, 2 * n, sizeof(*cells));
    (void)snprintf(key, sizeof(key), "may:%063d:%052d", 0, 0);
    for (size_t i = 0; i < n; i++) {
        cells[2 * i] = dbr_sql_text(key);
        cells[2 * i + 1] = dbr_sql_text(value);
    }
    debros_result list = {names, names, cells, .n_columns = 2, .n_rows = n};
    struct dbr_sql_reply reply = {.detail = "", .results = &list, .n_results = 1};
    dbr_ns_request_write_rows(&out, &(struct dbr_request){.sql = &reply});
    assert_true(out.len < DBR_CLUSTER_MAX_MESSAGE);
    dbr_sql_reply_destroy(got->sql);
    assert_int_equal(dbr_ns_request_read_rows(got, dbr_bytes(out.data, out.len), NULL),
                     0);
    dbr_buf_finish(&out);
    assert_int_equal(got->sql->results->n_rows, n);
    return got->sql->results->cells[2 * n - 1].as.bytes;
}

static void the_longest_list_fits_a_message(void **state)
{
    struct dbr_request got = {0};
    char value[400];
    (void)state;
    dbr_arena_init(&got.arena, 0);
    const char *roles = "reader,@1790000000,publisher,@1790000000";
    size_t head =
        (size_t)snprintf(value, sizeof(value), "%s 1780000000 %052d ", roles, 0);
    for (size_t i = 0; i < DBR_NS_NOTE_MAX; i += 4) {
        memcpy(value + head + i, "\xf0\x9f\x94\x91", 5);
    }
    assert_true(dbr_bytes_equal(send_grants(&got, 9000, value), dbr_bytes_str(value)));
    debros_bytes cut = send_grants(&got, DBR_GRANTS_MAX / 2, value);
    assert_in_range(cut.len, head + 3, head + DBR_NS_NOTE_MAX);
    assert_int_equal((cut.len - 3 - head) % 4, 0);
    assert_memory_equal(cut.data, value, cut.len - 3);
    assert_memory_equal(cut.data + cut.len - 3, "...", 3);
    dbr_sql_reply_destroy(got.sql);
    dbr_arena_finish(&got.arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(codes_are_listed_before_and_after_the_first_one,
                                        up, down),
        cmocka_unit_test_setup_teardown(a_tenant_does_not_see_what_others_have_dropped,
                                        up, down),
        cmocka_unit_test(the_longest_list_fits_a_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
