#include <stdio.h>

#include "requests/metrics/namespaces.h"
#include "test.h"

#define N 5000U

static struct dbr_ns_usage usage[N];
static struct dbr_access_namespace entries[N];
static struct dbr_access table;

/* Namespace i has the size 1,000 + i, and its last backup was at 1 + i. */
static int up(void **state)
{
    (void)state;
    for (unsigned k = 0; k < N; k++) {
        unsigned i = k * 7 % N; /* in no useful order */
        (void)snprintf(usage[k].ns, sizeof(usage[k].ns), "n%u", i);
        usage[k].size = 1000 + i;
        /* The smallest are the fullest, and so is the largest. */
        usage[k].limit = i == N - 1 ? usage[k].size : 1000 + (10 * i);
        entries[k] = (struct dbr_access_namespace){
            .name = usage[k].ns, .created = i != 1, .last_backup = 1 + i};
        HASH_ADD_KEYPTR(hh, table.namespaces, entries[k].name, strlen(entries[k].name),
                        &entries[k]);
    }
    return 0;
}

static int down(void **state)
{
    (void)state;
    HASH_CLEAR(hh, table.namespaces);
    return 0;
}

static void of_thousands_only_the_notable_ones_are_chosen(void **state)
{
    (void)state;
    static struct dbr_metrics_namespaces out;
    const struct dbr_caller caller = {.kind = DBR_CALLER_OPERATOR};
    dbr_metrics_namespaces_choose(&out, &table, &caller, usage, N);
    assert_int_equal(out.n_readable, N - 1); /* n1 is dropped */
    assert_int_equal(out.largest.n, DBR_METRICS_NAMESPACES);
    assert_int_equal(out.backups.n, DBR_METRICS_NAMESPACES);
    assert_int_equal(out.fullest.n, DBR_METRICS_NAMESPACES - 1); /* none comes twice */
    for (unsigned i = 0; i < DBR_METRICS_NAMESPACES; i++) {
        assert_int_equal(out.largest.items[i].value, 1000 + N - 1 - i);
        assert_int_equal(out.backups.items[i].value, 1 + i + (i > 0));
    }
    for (unsigned i = 0; i < out.fullest.n; i++) {
        assert_int_equal(out.fullest.items[i].value, 1000 + i + (i > 0));
    }
}

/* Its namespace is not among the notable ones of the cluster. */
static void a_tenant_gets_those_that_it_may_read(void **state)
{
    (void)state;
    static struct dbr_metrics_namespaces out;
    const struct dbr_caller caller = {.kind = DBR_CALLER_TENANT, .peer.len = 1};
    struct dbr_grant publisher = {.ns = "*", .rights = DBR_RIGHT_PUBLISH};
    struct dbr_grant reader = {
        .next = &publisher, .ns = "n2500", .rights = DBR_RIGHT_READ};
    struct dbr_access_key key = {.peer = caller.peer, .grants = &reader};
    HASH_ADD(hh, table.keys, peer, sizeof(key.peer), &key);
    dbr_metrics_namespaces_choose(&out, &table, &caller, usage, N);
    HASH_CLEAR(hh, table.keys);
    assert_int_equal(out.n_readable, 1);
    assert_int_equal(out.largest.n + out.fullest.n, 1);
    assert_string_equal(out.largest.items[0].ns, "n2500");
    assert_int_equal(out.backups.n, 1);
    assert_string_equal(out.backups.items[0].ns, "n2500");
}

static void partitions_have_one_sample_that_is_as_full_as_the_fullest(void **state)
{
    (void)state;
    static struct dbr_metrics_namespaces out;
    static const struct dbr_ns_usage sizes[] = {
        {.ns = "a", .size = 100, .limit = 4000},
        {.ns = "a~00", .size = 200, .limit = 2000},
        {.ns = "a~01", .size = 1000, .limit = 2000},
        {.ns = "ab", .size = 7}};
    struct dbr_access_namespace rows[4];
    struct dbr_access access = {0};
    const struct dbr_caller caller = {.kind = DBR_CALLER_OPERATOR};
    for (unsigned i = 0; i < 4; i++) {
        rows[i] = (struct dbr_access_namespace){.name = sizes[i].ns,
                                                .created = 1,
                                                .partitions = i < 3 ? 2 : 0,
                                                .is_partition = i == 1 || i == 2};
        HASH_ADD_KEYPTR(hh, access.namespaces, rows[i].name, strlen(rows[i].name),
                        &rows[i]);
    }
    dbr_metrics_namespaces_choose(&out, &access, &caller, sizes, 4);
    HASH_CLEAR(hh, access.namespaces);
    assert_int_equal(out.n_readable, 2);
    assert_int_equal(out.largest.n, 2);
    assert_string_equal(out.largest.items[0].ns, "a");
    assert_int_equal(out.largest.items[0].value, 1300);
    assert_int_equal(out.largest.items[0].limit, 2600);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(of_thousands_only_the_notable_ones_are_chosen),
        cmocka_unit_test(a_tenant_gets_those_that_it_may_read),
        cmocka_unit_test(partitions_have_one_sample_that_is_as_full_as_the_fullest),
    };
    return cmocka_run_group_tests(tests, up, down);
}
