/* The member's side of the archive. test/sim/archive_sim.cpp has the real archiver. */
#include <stdio.h>

#include "sim/tenant.h"

#include "command/archive.h"
#include "frame/frame.h"
#include "group/internal.h"
#include "pages/replay.h"
#include "sample.h"
#include "sim/groups_cluster.h"

#define PAGES_MAX 512U
#define SMALL     "INSERT INTO t VALUES(randomblob(300))"

static struct fixture f;
static struct sim_op *asked; /* it has the bytes of `answer` */
static struct dbr_archive_answer answer;
static uint32_t group;
static const char *asked_ns = DBR_SQL_SYSTEM_NAMESPACE;
static uint8_t pages[PAGES_MAX + 1][DBR_REPLAY_PAGE];
static struct dbr_replay copy;

static void write_rows(int n, const char *sql)
{
    for (int i = 0; i < n; i++) {
        assert_int_equal(tenant_sql(&f, f.client, DBR_REQUEST_EXEC, "shop", sql), 0);
    }
}

static int ask_at(int node, struct dbr_archive_request request)
{
    static uint8_t bytes[DBR_ARCHIVE_REQUEST_MAX];
    request.group = group;
    request.archiver++;
    sim_op_free(asked);
    asked = tenant_op(&f, node, DBR_REQUEST_QUERY, asked_ns);
    asked->params[0] = dbr_sql_blob(bytes, dbr_archive_request_encode(bytes, &request));
    asked->statements[0] =
        (debros_statement){DBR_COMMAND(DBR_CMD_ARCHIVE), asked->params, 1};
    int status = sim_test_run(&f.world, asked, 20000);
    assert_true(
        status != 0 ||
        dbr_archive_answer_decode(&answer, asked->request.sql->results->cells->as.bytes));
    return status;
}

#define ASK_AT(node, ...) ask_at(node, (struct dbr_archive_request){.step = __VA_ARGS__})
#define ASK(...)          ASK_AT(f.client, __VA_ARGS__)
#define MUST(...)         assert_int_equal(ASK(__VA_ARGS__), 0)

static int read_page(void *data, uint32_t number, uint8_t *page)
{
    (void)data;
    memcpy(page, pages[number], DBR_REPLAY_PAGE);
    return 0;
}

static int write_page(void *data, uint32_t number, const uint8_t *page)
{
    (void)data;
    assert_in_range(number, 1, PAGES_MAX);
    memcpy(pages[number], page, DBR_REPLAY_PAGE);
    return 0;
}

static void check_copy(uint64_t sum)
{
    uint32_t checksum = 0;
    for (uint32_t i = 1; i <= copy.n_pages; i++) {
        assert_true(dbr_replay_checksum(&checksum, i, pages[i]));
        sum -= dbr_replay_sum_of(i, checksum);
    }
    assert_int_equal(sum, 0);
}

/* Writes go on while it reads. Returns the answer to BEGIN. */
static struct dbr_archive_answer copy_pages(uint64_t since)
{
    MUST(DBR_ARCHIVE_BEGIN, .ns = "shop", .since = since);
    const struct dbr_archive_answer view = answer;
    const uint8_t *page = NULL;
    uint32_t number = 0;
    for (uint64_t n = 0; n < view.count;) {
        write_rows(1, SMALL);
        MUST(DBR_ARCHIVE_READ, .view = view.view, .offset = n, .count = UINT64_MAX);
        assert_true(answer.pages.len > 0);
        for (; dbr_archive_next_page(&number, &page, &answer.pages); n++) {
            (void)write_page(NULL, number, page);
        }
    }
    MUST(DBR_ARCHIVE_END, .view = view.view);
    copy = (struct dbr_replay){.n_pages = (uint32_t)view.n_pages,
                               .sum = view.sum,
                               .read = read_page,
                               .write = write_page};
    check_copy(view.sum);
    return view;
}

static int apply(void *data, const struct dbr_replay_part *part)
{
    return strcmp(part->ns, "shop") == 0 ? dbr_replay_apply(data, part) : 0;
}

static bool find(struct dbr_archive_database *out, debros_bytes list, const char *name)
{
    while (dbr_archive_next_database(out, &list)) {
        if (strcmp(out->name, name) == 0) {
            return true;
        }
    }
    return false;
}

static int follow(uint64_t after)
{
    struct dbr_archive_database shop;
    debros_bytes entry;
    uint64_t index = 0;
    int err = 0;
    MUST(DBR_ARCHIVE_LOG, .after = after, .stored = after);
    assert_int_equal(answer.last, answer.applied);
    while (err == 0 && dbr_archive_next_entry(&index, &entry, &answer.entries)) {
        err = dbr_replay_read(index, entry, &copy, apply);
    }
    assert_true(find(&shop, answer.databases, "shop"));
    check_copy(err == 0 ? shop.sum : copy.sum);
    return err;
}

static void restart_leader(void)
{
    int leader = sim_group_leader(&f.world, group);
    sim_crash_node(&f.world, leader, false);
    tenant_wait(&f, 3000);
    sim_start_node(&f.world, leader);
    tenant_wait(&f, 2000);
}

static void move_shop(void)
{
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_MOVE, "shop");
    op->request.subject = "shop";
    sim_op_must(&f.world, op);
    group = sim_group_of(&f.world, "shop");
}

static int set_up(void **state)
{
    (void)state;
    fixture_up_as(&f, (struct sim_config){.n_nodes = 3,
                                          .max_retained_log = 400000,
                                          .stage_pages = 48,
                                          .is_lean = true});
    asked = sim_test_op(&f.world, 0, DBR_REQUEST_QUERY);
    group = 0;
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"), 0);
    write_rows(1, "CREATE TABLE t AS SELECT randomblob(120000) AS id");
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    sim_op_free(asked);
    fixture_down(&f);
    return 0;
}

static void the_log_stays_through_new_leaders_and_a_move(void **state)
{
    struct dbr_archive_database shop;
    (void)state;
    sim_set_for_all(&f.world, "archived_until", 1);
    assert_int_equal(follow(copy_pages(0).applied), 0);
    uint64_t after = answer.last;
    write_rows(60, SMALL);
    restart_leader();
    write_rows(1, "DELETE FROM t");
    write_rows(1, "VACUUM");
    write_rows(60, SMALL);
    assert_int_equal(follow(after), 0);
    move_shop();
    write_rows(60, SMALL);
    restart_leader();
    write_rows(60, SMALL);
    assert_int_equal(follow(0), 0);
    assert_false(find(&shop, answer.databases, "_system"));
    group = 0;
    MUST(DBR_ARCHIVE_LOG, .after = DBR_ARCHIVE_NOW);
    assert_false(find(&shop, answer.databases, "shop"));
    assert_true(find(&shop, answer.homes, "shop") && shop.group == 1);
    assert_int_equal(ASK(DBR_ARCHIVE_BEGIN, .ns = "shop"), DEBROS_ENOTFOUND);
}

/* The newest note of the group about "shop". */
static struct dbr_archive_left left_after(uint64_t after, uint64_t listed)
{
    struct dbr_archive_left found = {0};
    MUST(DBR_ARCHIVE_LOG, .after = after, .listed = listed);
    for (struct dbr_archive_left one; dbr_archive_next_left(&one, &answer.left);) {
        assert_string_equal(one.name, "shop");
        found = one;
    }
    return found;
}

static void each_replica_knows_until_when_it_has_served_a_namespace(void **state)
{
    (void)state;
    for (uint32_t from = 0; from < 2; from++) {
        struct dbr_archive_database shop;
        assert_int_equal(left_after(0, 0).served, 0);
        uint64_t before = answer.applied;
        struct sim_op *op = sim_ns_op(&f.world, 0, DBR_REQUEST_NS_SET, "shop");
        op->request.subject = "max_size";
        op->request.number = (uint64_t)(from + 1) << 30U;
        sim_op_must(&f.world, op);
        tenant_wait(&f, 1000);
        if (from == 0) {
            move_shop();
            group = 0;
        } else {
            assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_DROP, "shop"), 0);
        }
        tenant_wait(&f, 1000);
        restart_leader();
        struct dbr_archive_left left = left_after(before, 0);
        assert_false(find(&shop, answer.databases, "shop"));
        assert_in_range(left.created, 1, before);
        assert_in_range(left.served, before + 1, answer.applied - 1);
        assert_int_equal(left_after(before, answer.applied).served, left.served);
        assert_false(answer.has_lists);
        assert_int_equal(left_after(left.served, 0).served, 0);
        group = 1;
    }
}

/* docs/reference/limits.md promises the last 400. */
static void a_replica_forgets_the_namespaces_that_have_left_first(void **state)
{
    (void)state;
    const int n_dropped = 520;
    static char name[DBR_SQL_MAX_NAME + 1];
    for (int i = 0; i < n_dropped; i++) {
        (void)snprintf(name, sizeof(name), "%0*d", DBR_SQL_MAX_NAME, i);
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, name), 0);
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_DROP, name), 0);
    }
    MUST(DBR_ARCHIVE_LOG, .after = 0);
    int first = -1;
    int n_kept = 0;
    for (struct dbr_archive_left one; dbr_archive_next_left(&one, &answer.left);) {
        first = first < 0 ? atoi(one.name) : first;
        assert_int_equal(atoi(one.name), first + n_kept++);
    }
    assert_in_range(n_kept, 400, n_dropped - 1);
    assert_int_equal(first + n_kept, n_dropped);
}

static void the_log_goes_beyond_its_limit_and_without_an_archive(void **state)
{
    (void)state;
    for (uint64_t has_archive = 2; has_archive-- > 0;) {
        sim_set_for_all(&f.world, "archived_until", has_archive);
        MUST(DBR_ARCHIVE_LOG, .after = DBR_ARCHIVE_NOW, .stored = DBR_ARCHIVE_NOW);
        uint64_t at = answer.last;
        MUST(DBR_ARCHIVE_LOG, .after = at, .stored = at, .listed = at);
        assert_false(answer.has_lists);
        write_rows(has_archive ? 12 : 0, "UPDATE t SET id = randomblob(60000)");
        write_rows(100, SMALL);
        tenant_wait(&f, 1000);
        MUST(DBR_ARCHIVE_LOG, .after = at, .stored = at, .listed = at);
        assert_true(answer.first > at + 1 && answer.has_lists);
    }
    assert_int_equal(ASK(DBR_ARCHIVE_LOG, .after = answer.last + 100), DEBROS_ESTATE);
}

static void changed_pages_close_the_gap_of_a_staged_change(void **state)
{
    (void)state;
    uint64_t base = copy_pages(0).applied;
    write_rows(1, "INSERT INTO t VALUES(randomblob(400000))");
    assert_int_equal(follow(base), DEBROS_ESTATE);
    const struct dbr_archive_answer set = copy_pages(base);
    assert_in_range(set.count, 98, set.n_pages - 20);
    assert_int_equal(follow(set.applied), 0);
}

static void views_are_few_and_end(void **state)
{
    uint64_t views[12];
    (void)state;
    for (size_t i = 0; i < 12; i++) {
        MUST(DBR_ARCHIVE_BEGIN, .ns = "_system");
        views[i] = answer.view;
    }
    assert_int_equal(ASK(DBR_ARCHIVE_READ, .view = views[9]), DEBROS_ENOTFOUND);
    MUST(DBR_ARCHIVE_READ, .view = views[10], .offset = UINT64_MAX, .count = 1);
    assert_int_equal(answer.pages.len, 0);
    tenant_wait(&f, DBR_ARCHIVE_VIEW_MS);
    assert_int_equal(ASK(DBR_ARCHIVE_READ, .view = views[11]), DEBROS_ENOTFOUND);
    assert_int_equal(ASK(DBR_ARCHIVE_BEGIN, .ns = "../x"), DEBROS_EINVAL);
    assert_int_equal(ASK(DBR_ARCHIVE_END + 1), DEBROS_EINVAL);
}

static void a_second_archiver_waits_for_the_end_of_the_first(void **state)
{
    (void)state;
    move_shop();
    MUST(DBR_ARCHIVE_LOG, .hold_ms = 600000);
    assert_int_equal(ASK_AT(1, DBR_ARCHIVE_LOG, .archiver = 7), 0);
    assert_true(answer.is_taken);
    sim_crash_node(&f.world, f.client, false);
    tenant_wait(&f, 1000);
    sim_start_node(&f.world, f.client);
    tenant_wait(&f, 30000); /* the end of a connection can be lost */
    assert_int_equal(ASK_AT(1, DBR_ARCHIVE_LOG, .archiver = 7, .hold_ms = 2000), 0);
    assert_false(answer.is_taken);
    MUST(DBR_ARCHIVE_LOG);
    assert_true(answer.is_taken);
    tenant_wait(&f, 2000);
    MUST(DBR_ARCHIVE_LOG);
    assert_false(answer.is_taken);
}

static void it_needs_an_admin_of_all(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "admin");
    assert_int_equal(tenant_grant(&f, 0, "*", "writer"), 0);
    assert_int_equal(ASK(DBR_ARCHIVE_LOG), DEBROS_EACCES);
    assert_int_equal(ASK(DBR_ARCHIVE_BEGIN, .ns = "shop"), DEBROS_EACCES);
    assert_int_equal(asked->request.reason, DEBROS_REASON_MISSING_ROLE);
    assert_int_equal(tenant_grant(&f, 0, "*", "admin"), 0);
    tenant_wait(&f, 500);
    MUST(DBR_ARCHIVE_LOG);
}

/* A program with all rights can run the SQL of its users in their namespaces. */
static void a_query_does_not_leave_its_namespace(void **state)
{
    (void)state;
    asked_ns = "default";
    int of_client = ASK(DBR_ARCHIVE_BEGIN, .ns = "shop");
    int of_member = ASK_AT(0, DBR_ARCHIVE_LOG);
    asked_ns = DBR_SQL_SYSTEM_NAMESPACE;
    assert_int_equal(of_client, DEBROS_EINVAL);
    assert_int_equal(of_member, DEBROS_EINVAL);
}

static void update(int node)
{
    sim_crash_node(&f.world, node, false);
    f.world.nodes[node].agent = NULL;
    sim_start_node(&f.world, node);
    tenant_wait(&f, 4000);
}

static void it_waits_for_the_last_old_member(void **state)
{
    debros_bytes entry;
    uint64_t index = 0;
    struct dbr_sql_entry first;
    (void)state;
    fixture_down(&f);
    fixture_up_as(&f, (struct sim_config){.n_nodes = 2, .agent = "debros/0.9.8"});
    update(0);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop"), 0);
    move_shop();
    assert_int_equal(ASK(DBR_ARCHIVE_LOG), DEBROS_ESTATE);
    assert_int_equal(asked->request.reason, DEBROS_REASON_OLD_VERSION);
    update(1);
    MUST(DBR_ARCHIVE_LOG);
    /* The old member had to apply the founder's first entry. */
    assert_true(dbr_archive_next_entry(&index, &entry, &answer.entries));
    assert_int_equal(dbr_sql_entry_decode(&first, &asked->request.arena, entry), 0);
    assert_int_equal(first.n_transactions, 1);
    assert_int_equal(first.feature_level, DBR_FEATURE_STAGED);
}

/* -1: there is no such check. */
static int health_after(uint32_t ms)
{
    int found = -1;
    tenant_wait(&f, ms);
    struct sim_op *op = fixture_ask(&f, 1, DBR_REQUEST_HEALTH, "", 1000);
    for (size_t i = 0; i < op->request.health->n_checks; i++) {
        const debros_check *check = &op->request.health->checks[i];
        found = strcmp(check->name, "archive") == 0 ? (int)check->state : found;
    }
    sim_op_free(op);
    return found;
}

static void health_misses_three_notes(void **state)
{
    (void)state;
    assert_int_equal(health_after(0), -1);
    sim_set_for_all(&f.world, "archive_interval", 2000);
    sim_set_for_all(&f.world, "archived_until", (uint64_t)sim_wall(&f.world, 1) / 1000);
    assert_int_equal(health_after(5000), DEBROS_HEALTHY);
    assert_int_equal(health_after(2100), DEBROS_DEGRADED);
    sim_set_for_all(&f.world, "archived_until", (uint64_t)sim_wall(&f.world, 1));
    assert_int_equal(health_after(500), DEBROS_DEGRADED);
    sim_set_for_all(&f.world, "archived_until", 0);
    assert_int_equal(health_after(500), -1);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(the_log_stays_through_new_leaders_and_a_move),
        CASE(each_replica_knows_until_when_it_has_served_a_namespace),
        TEST_SOAK(CASE(a_replica_forgets_the_namespaces_that_have_left_first)),
        CASE(the_log_goes_beyond_its_limit_and_without_an_archive),
        CASE(changed_pages_close_the_gap_of_a_staged_change),
        CASE(views_are_few_and_end),
        CASE(a_second_archiver_waits_for_the_end_of_the_first),
        CASE(it_needs_an_admin_of_all),
        CASE(a_query_does_not_leave_its_namespace),
        CASE(it_waits_for_the_last_old_member),
        CASE(health_misses_three_notes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
