#include "base/alloc.h"
#include "base/check.h"
#include "core/request_kinds.h"
#include "core/requests.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "membership/tenants.h"
#include "sim/tenant.h"

static struct fixture f;

static int up(void **state)
{
    (void)state;
    return tenant_up(&f);
}

/* With this seed _system has its journal, so grants come as patches. */
static int up_with_journal(void **state)
{
    (void)state;
    sim_init(&f.world, &(struct sim_config){.seed = 44, .n_nodes = 3}, &f.result);
    sim_bring_up(&f.world);
    f.client = 3;
    tenant_wait(&f, 2000);
    return fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "shop") ||
           tenant_sql(&f, 0, DBR_REQUEST_EXEC, "shop", "CREATE TABLE t(id)") ||
           !f.world.nodes[0].core->access->has_journal;
}

static int down(void **state)
{
    (void)state;
    fixture_down(&f);
    return 0;
}

/* The table of docs/operate/security.md: the first letters of the roles that may send the
 * call, with a role for its namespace and with a role for all namespaces. */
static const struct {
    const char *own;
    const char *all;
} calls[DBR_REQUEST_KINDS] = {
    [DBR_REQUEST_STATUS] = {"rpwa", "rpwa"},
    [DBR_REQUEST_HEALTH] = {"rpwa", "rpwa"},
    [DBR_REQUEST_METRICS] = {"rpwa", "rpwa"},
    [DBR_REQUEST_NS_LIST] = {"rpwa", "rpwa"},
    [DBR_REQUEST_WHOAMI] = {"rpwa", "rpwa"},
    [DBR_REQUEST_PEERS] = {"", "rwa"},
    [DBR_REQUEST_MEMBERS] = {"", "rwa"},
    [DBR_REQUEST_FIND_PEER] = {"", "rwa"},
    [DBR_REQUEST_DHT_GET] = {"", "rwa"},
    [DBR_REQUEST_DHT_PROVIDERS] = {"", "rwa"},
    [DBR_REQUEST_DHT_TABLE] = {"", "rwa"},
    [DBR_REQUEST_GOSSIP_PEERS] = {"", "rwa"},
    [DBR_REQUEST_DHT_PUT] = {"", "wa"},
    [DBR_REQUEST_DHT_REMOVE] = {"", "wa"},
    [DBR_REQUEST_DHT_PROVIDE] = {"", "wa"},
    [DBR_REQUEST_DHT_UNPROVIDE] = {"", "wa"},
    [DBR_REQUEST_CONNECT] = {"", "a"},
    [DBR_REQUEST_DISCONNECT] = {"", "a"},
    [DBR_REQUEST_NS_CREATE] = {"", "a"},
    [DBR_REQUEST_NS_UNDROP] = {"", "a"},
    [DBR_REQUEST_INVITE] = {"", "a"},
    [DBR_REQUEST_REMOVE] = {"", "a"},
    [DBR_REQUEST_FORCE_REMOVE] = {"", "a"},
    [DBR_REQUEST_CANCEL_REMOVE] = {"", "a"},
    [DBR_REQUEST_CHECK_REMOVAL] = {"", "a"},
    [DBR_REQUEST_CAN_STOP] = {"", "rwa"},
    [DBR_REQUEST_GROUP_END] = {"", "a"},
    [DBR_REQUEST_TRANSFER] = {"", "a"},
    [DBR_REQUEST_SURVEY] = {"", "rwa"},
    [DBR_REQUEST_VERIFY] = {"", "a"},
    [DBR_REQUEST_NS_SHOW] = {"rwa", "rwa"},
    [DBR_REQUEST_NS_GRANT] = {"a", "a"},
    [DBR_REQUEST_NS_REVOKE] = {"a", "a"},
    [DBR_REQUEST_NS_CODE] = {"a", "a"},
    [DBR_REQUEST_NS_SET] = {"a", "a"},
    [DBR_REQUEST_NS_DROP] = {"a", "a"},
    [DBR_REQUEST_NS_GRANT_FOR] = {"a", "a"},
    [DBR_REQUEST_NS_CODES] = {"a", "a"},
    [DBR_REQUEST_NS_GRANTS] = {"", "a"},
    [DBR_REQUEST_INVITE_LIST] = {"", "a"},
    [DBR_REQUEST_INVITE_CANCEL] = {"", "a"},
    [DBR_REQUEST_NS_CREATE_IN] = {"", "a"},
    [DBR_REQUEST_NS_MOVE] = {"", "a"},
    [DBR_REQUEST_NS_MOVE_CANCEL] = {"", "a"},
    [DBR_REQUEST_GROUP_LIST] = {"", "rwa"},
    [DBR_REQUEST_GROUP_MOVE] = {"", "a"},
    [DBR_REQUEST_NS_LIST_DROPPED] = {"rpwa", "rpwa"},
    [DBR_REQUEST_ACTIVITY_LIST] = {"rpwa", "rpwa"},
    [DBR_REQUEST_ACTIVITY_SLOW] = {"rpwa", "rpwa"},
    [DBR_REQUEST_ACTIVITY_CANCEL] = {"rpwa", "rpwa"},
};

static void expect(enum dbr_request_type type, const char *ns, const char *role,
                   const char *allowed)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    dbr_peer_id_text(&f.world.nodes[0].id, id);
    struct sim_op *op =
        tenant_op(&f, f.client, type, type == DBR_REQUEST_FIND_PEER ? id : ns);
    op->request.key = "k";
    op->request.number = DBR_DROP_ERASE_IF_DUE;
    int status = sim_test_run(&f.world, op, 10000);
    bool is_refused =
        status == DEBROS_EACCES && op->request.reason == DEBROS_REASON_MISSING_ROLE;
    if (is_refused == (strchr(allowed, role[0]) != NULL)) {
        fail_msg("call %d of a %s in %s: %s", type, role, ns, debros_err_name(status));
    }
    sim_op_free(op);
}

static void every_call_with_every_role(void **state)
{
    (void)state;
    static const char *const roles[] = {"reader", "publisher", "writer", "admin"};
    for (size_t i = 0; i < 2 * DBR_COUNT(roles); i++) {
        const char *role = roles[i / 2];
        bool is_all = i % 2 == 1;
        tenant_become(&f, is_all ? "*" : "shop", role);
        for (uint32_t type = 0; type < DBR_REQUEST_KINDS; type++) {
            const struct dbr_request_kind *kind = dbr_request_kind(type);
            if (!kind->is_remote) {
                continue;
            }
            if (kind->needs == 0 || calls[type].own == NULL) {
                fail_msg("the request kind %u is for operators only: give it `needs`, "
                         "and a row here and in docs/operate/security.md",
                         type);
            }
            expect(type, "shop", role, is_all ? calls[type].all : calls[type].own);
            if (!is_all && strlen(calls[type].own) < DBR_COUNT(roles)) {
                expect(type, "default", role, "");
                expect(type, "*", role, "");
            }
        }
    }
}

static enum dbr_peer_class class_at(int node)
{
    struct dbr_peer_info info = {0};
    tenant_wait(&f, 2000);
    dbr_swarm_peer_info(f.world.nodes[node].core->swarm, &f.world.nodes[f.client].id,
                        &info);
    return info.cls;
}

static void the_class_follows_the_roles_and_the_connection(void **state)
{
    (void)state;
    int leader = fixture_leader(&f);
    tenant_become(&f, "shop", "admin");
    assert_int_equal(class_at(leader), DBR_PEER_TENANT);
    assert_int_equal(tenant_grant(&f, 0, "*", "writer"), 0);
    assert_int_equal(class_at(leader), DBR_PEER_CLIENT);
    assert_int_equal(tenant_grant(&f, 0, "*", ""), 0);
    assert_int_equal(class_at(leader), DBR_PEER_TENANT);
    sim_crash_node(&f.world, f.client, false);
    tenant_wait(&f, 40000);
    assert_int_equal(class_at(leader), DBR_PEER_STRANGER);
}

static void an_admin_that_erases_its_last_namespace_gets_the_answer(void **state)
{
    (void)state;
    tenant_become(&f, "shop", "admin");
    assert_int_equal(tenant_drop(&f, f.client, "shop", DBR_DROP_ERASE), 0);
    assert_int_equal(class_at(fixture_leader(&f)), DBR_PEER_STRANGER);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_STATUS, ""), DEBROS_EACCES);
}

static void grant_for(const char *ns, uint32_t rights, uint32_t ttl_s)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_GRANT_FOR, ns);
    op->request.subject = dbr_peer_id_text(&f.world.nodes[f.client].id, id);
    op->request.rights = rights;
    op->request.ttl_s = ttl_s;
    assert_int_equal(tenant_run(&f, op), 0);
}

static bool has_row_at(int node)
{
    return dbr_access_key(f.world.nodes[node].core->access,
                          &f.world.nodes[f.client].id) != NULL;
}

static void a_grant_ends_in_an_idle_cluster(void **state)
{
    (void)state;
    tenant_become(&f, "*", "writer");
    grant_for("*", DBR_RIGHTS_ALL, 30);
    tenant_wait(&f, 20000);
    assert_int_equal(class_at(fixture_leader(&f)), DBR_PEER_CLIENT);
    tenant_wait(&f, 10000);
    for (int node = 0; node < 3; node++) {
        assert_int_equal(class_at(node), DBR_PEER_STRANGER);
        assert_false(has_row_at(node));
    }
}

static void a_grant_ends_without_a_leader(void **state)
{
    (void)state;
    int left = fixture_leader(&f);
    tenant_become(&f, "shop", "reader");
    grant_for("shop", DBR_RIGHT_READ, 30);
    tenant_wait(&f, 1000);
    sim_crash_node(&f.world, (left + 1) % 3, false);
    sim_crash_node(&f.world, (left + 2) % 3, false);
    tenant_wait(&f, 20000);
    assert_int_equal(class_at(left), DBR_PEER_TENANT);
    tenant_wait(&f, 10000);
    assert_true(has_row_at(left));
    assert_int_equal(class_at(left), DBR_PEER_STRANGER);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_STATUS, ""), DEBROS_EACCES);
}

/* The client has the only admin key of a simulated cluster. */
static void add_an_admin(void)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_peer_id other;
    struct sim_op *op = tenant_op(&f, 0, DBR_REQUEST_NS_GRANT, "*");
    dbr_peer_id_from_key(&other, (const uint8_t[DBR_PUBLIC_KEY_SIZE]){1});
    op->request.subject = dbr_peer_id_text(&other, id);
    op->request.rights = DBR_RIGHTS_ALL;
    assert_int_equal(tenant_run(&f, op), 0);
}

static void a_demoted_admin_key_stays_connected_as_a_tenant(void **state)
{
    (void)state;
    add_an_admin();
    assert_int_equal(tenant_grant(&f, f.client, "*", "reader"), 0);
    assert_int_equal(class_at(fixture_leader(&f)), DBR_PEER_TENANT);
    assert_int_equal(tenant_sql(&f, f.client, DBR_REQUEST_QUERY, "shop", "SELECT 1"), 0);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_NS_CREATE, "more"),
                     DEBROS_EACCES);
}

static void an_admin_key_that_revokes_itself_gets_the_answer(void **state)
{
    (void)state;
    assert_int_equal(tenant_grant(&f, f.client, "*", ""), DEBROS_ESTATE);
    add_an_admin();
    assert_int_equal(tenant_grant(&f, f.client, "*", ""), 0);
    assert_int_equal(class_at(fixture_leader(&f)), DBR_PEER_STRANGER);
}

/* As a member does that still takes the client for an operator. Returns whether the
 * namespace exists afterwards. */
static bool create_as_operator(const char *name)
{
    struct dbr_core *core = f.world.nodes[0].core;
    struct dbr_operation *op =
        dbr_operation_create(core, DBR_OPERATION_REQUEST, f.world.now + 5000);
    op->request = dbr_calloc(1, sizeof(*op->request));
    op->request->type = DBR_REQUEST_NS_CREATE;
    op->request->target = name;
    op->caller = (struct dbr_caller){f.world.nodes[f.client].id, DBR_CALLER_OPERATOR};
    op->stream = DBR_OPERATION_NO_LISTENER;
    dbr_request_run(core, op, f.world.now);
    tenant_wait(&f, 5000);
    return dbr_access_namespace(core->access, dbr_bytes_str(name)) != NULL;
}

static void a_member_that_is_behind_changes_nothing_for_a_revoked_admin_key(void **state)
{
    (void)state;
    assert_true(create_as_operator("before"));
    add_an_admin();
    assert_int_equal(tenant_grant(&f, 0, "*", ""), 0);
    assert_false(create_as_operator("after"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(every_call_with_every_role, up, down),
        cmocka_unit_test_setup_teardown(the_class_follows_the_roles_and_the_connection,
                                        up, down),
        cmocka_unit_test_setup_teardown(
            an_admin_that_erases_its_last_namespace_gets_the_answer, up, down),
        cmocka_unit_test_setup_teardown(a_grant_ends_in_an_idle_cluster, up, down),
        cmocka_unit_test_setup_teardown(a_grant_ends_without_a_leader, up, down),
        cmocka_unit_test_setup_teardown(the_class_follows_the_roles_and_the_connection,
                                        up_with_journal, down),
        cmocka_unit_test_setup_teardown(a_grant_ends_in_an_idle_cluster, up_with_journal,
                                        down),
        cmocka_unit_test_setup_teardown(a_demoted_admin_key_stays_connected_as_a_tenant,
                                        up, down),
        cmocka_unit_test_setup_teardown(an_admin_key_that_revokes_itself_gets_the_answer,
                                        up, down),
        cmocka_unit_test_setup_teardown(
            a_member_that_is_behind_changes_nothing_for_a_revoked_admin_key, up, down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
