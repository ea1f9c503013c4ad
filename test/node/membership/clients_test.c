/* Who is told of changes. */
#include "sim/tenant.h"

#include "client/client.h"
#include "cluster/message.h"
#include "frame/contacts.h"
#include "frame/frame.h"
#include "group/status.h"
#include "membership/clients.h"
#include "membership/membership.h"

static struct fixture f;

static struct dbr_core *core_of(int node)
{
    return f.world.nodes[node].core;
}

static int find_learner(void)
{
    for (int i = 0; i < f.client; i++) {
        if (!dbr_group_is_in_group(core_of(i)->group)) {
            return i;
        }
    }
    return -1;
}

/* A learner hears of new members by what its voter tells, not only once a minute. */
static void a_learner_hears_of_changes(void **state)
{
    (void)state;
    fixture_up(&f, 6);
    sim_step_until(&f.world, f.world.now + 5000);
    int learner = find_learner();
    assert_int_equal(core_of(learner)->membership->members.n, 7); /* and the operator */
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_NS_CREATE, "more"), 0);
    dbr_time asked = core_of(learner)->membership->look_at;
    sim_step_until(&f.world, f.world.now + 500);
    assert_true(core_of(learner)->membership->look_at < asked);
    fixture_down(&f);
}

static void the_streams_that_are_told_grow_with_the_connections(void **state)
{
    (void)state;
    fixture_up(&f, 1);
    struct dbr_core *core = core_of(0);
    const struct dbr_cluster_frame hello = {.id = 1, .kind = DBR_CLUSTER_HELLO};
    uint32_t most = dbr_swarm_max_connections(core->swarm) + DBR_CLIENTS_MORE;
    for (uint32_t i = 0; i <= most; i++) {
        const struct dbr_swarm_event event = {.stream = UINT64_MAX - i};
        dbr_clients_recv_hello(core, &event, &hello, DBR_PEER_TENANT, f.world.now);
    }
    assert_int_equal(HASH_COUNT(core->clients->table), most);
    fixture_down(&f);
}

/* The grant is only in the logs, and the members start one after the other. */
static void a_member_with_old_tables_does_not_end_a_client(void **state)
{
    (void)state;
    assert_int_equal(tenant_up(&f), 0);
    tenant_become(&f, "shop", "writer");
    for (int i = 0; i < f.client; i++) {
        sim_crash_node(&f.world, i, false);
    }
    sim_start_node(&f.world, 1);
    tenant_wait(&f, 15000);
    assert_false(dbr_access_admits(core_of(1)->access, &f.world.nodes[f.client].id));
    assert_false(core_of(f.client)->client->is_refused);
    sim_start_node(&f.world, 2);
    assert_int_equal(tenant_sql(&f, f.client, DBR_REQUEST_QUERY, "shop", "SELECT 1"), 0);
    fixture_down(&f);
}

static void cut_client_off(int except)
{
    for (int i = 0; i < f.client; i++) {
        if (i != except) {
            sim_crash_node(&f.world, i, false);
        }
    }
    for (int i = 0; i < 100; i++) {
        tenant_wait(&f, 100);
        assert_false(core_of(f.client)->client->is_refused);
    }
}

/* It sends its clients away, which says nothing about their keys. */
static void a_removed_member_does_not_end_a_client_in_a_later_outage(void **state)
{
    (void)state;
    for (int still_runs = 0; still_runs < 2; still_runs++) {
        char id[DBR_PEER_ID_TEXT_SIZE];
        assert_int_equal(tenant_up(&f), 0);
        tenant_become(&f, "shop", "writer");
        dbr_peer_id_text(&f.world.nodes[1].id, id);
        assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, id), 0);
        tenant_wait(&f, 8000);
        const struct dbr_contact *removed =
            dbr_contacts_find(core_of(f.client)->contacts, &f.world.nodes[1].id);
        assert_int_equal(removed->status, DEBROS_EUNREACHABLE);
        cut_client_off(still_runs ? 1 : -1);
        fixture_down(&f);
    }
}

/* As of a member that was behind, or of a removed one with an older version. */
static void a_refusal_does_not_count_if_another_member_has_served_since(void **state)
{
    (void)state;
    assert_int_equal(tenant_up(&f), 0);
    tenant_become(&f, "shop", "writer");
    dbr_clients_removed(core_of(0), &f.world.nodes[f.client].id, f.world.now);
    sim_drain(&f.world, 0);
    for (int i = 0; i < 300 && !dbr_contacts_refusal(core_of(f.client)->contacts); i++) {
        tenant_wait(&f, 10);
    }
    assert_non_null(dbr_contacts_refusal(core_of(f.client)->contacts));
    cut_client_off(-1);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_member_with_old_tables_does_not_end_a_client),
        cmocka_unit_test(a_removed_member_does_not_end_a_client_in_a_later_outage),
        cmocka_unit_test(a_refusal_does_not_count_if_another_member_has_served_since),
        cmocka_unit_test(a_learner_hears_of_changes),
        cmocka_unit_test(the_streams_that_are_told_grow_with_the_connections),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
