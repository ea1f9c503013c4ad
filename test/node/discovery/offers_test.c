/* The services that members register, and the providers that are found. */
#include "dht_ops.h"

#include "client/client.h"
#include "core/parts.h"
#include "discovery/offers.h"
#include "frame/contacts.h"
#include "frame/frame.h"
#include "frame/services.h"
#include "frame/wake.h"

static struct fixture f;

static struct sim_op *ask(int node, const char *service)
{
    struct sim_op *op = sim_test_op(&f.world, node, DBR_REQUEST_PEERS);
    op->request.service = service;
    return dht_ask(&f, op);
}

/* How often a node is listed. */
static int listed(const struct dbr_request *request, int node, bool connected)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    int n = 0;
    dbr_peer_id_text(&f.world.nodes[node].id, id);
    for (size_t i = 0; i < request->n_peers; i++) {
        const debros_peer *peer = &request->peers[i];
        if (strcmp(peer->id, id) == 0) {
            assert_int_equal(peer->connected, connected);
            assert_true(peer->n_addrs > 0);
            n++;
        }
    }
    return n;
}

static void all_members_offer_all(void **state)
{
    (void)state;
    dht_ops_up(&f, 3);
    for (int i = 0; i <= f.client; i++) {
        for (int s = 0; s < DBR_SERVICES; s++) {
            struct sim_op *op = ask(i, dbr_service_name((enum dbr_service)s));
            assert_int_equal(op->request.status, 0);
            assert_int_equal(op->request.n_peers, 3); /* clients offer nothing */
            for (int k = 0; k < 3 && i != f.client; k++) {
                assert_int_equal(listed(&op->request, k, k != i), 1);
            }
            assert_int_equal(op->request.peers[0].n_services, DBR_SERVICES);
            sim_op_free(op);
        }
    }
    fixture_down(&f);
}

static void an_unknown_service_is_refused_with_the_known_ones(void **state)
{
    (void)state;
    dht_ops_up(&f, 1);
    for (int i = 0; i <= f.client; i++) {
        struct sim_op *op = ask(i, "storage");
        assert_int_equal(op->request.status, DEBROS_EINVAL);
        assert_non_null(strstr(op->request.detail, "database, dht"));
        sim_op_free(op);
    }
    struct sim_op *op = ask(0, "dht"); /* alone, it knows itself */
    assert_int_equal(op->request.n_peers, 1);
    assert_int_equal(listed(&op->request, 0, false), 1);
    sim_op_free(op);
    fixture_down(&f);
}

/* A provider without a connection is found by its record. */
static void who_is_not_connected_is_found_by_its_record(void **state)
{
    (void)state;
    dht_ops_up(&f, 3);
    sim_crash_node(&f.world, 2, false);
    sim_step_until(&f.world, f.world.now + 20000);
    struct sim_op *op = ask(0, "database");
    assert_int_equal(op->request.status, 0);
    assert_int_equal(listed(&op->request, 1, true), 1);
    assert_int_equal(listed(&op->request, 2, false), 1);
    sim_op_free(op);
    fixture_down(&f);
}

static void a_removed_member_offers_no_database(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    dht_ops_up(&f, 4);
    dbr_peer_id_text(&f.world.nodes[3].id, id);
    assert_int_equal(fixture_status(&f, 0, DBR_REQUEST_REMOVE, id), 0);
    for (int is_down = 0; is_down < 2; is_down++) {
        if (is_down) {
            sim_crash_node(&f.world, 3, false);
        }
        sim_step_until(&f.world, f.world.now + 20000);
        struct sim_op *op = ask(0, "database");
        assert_int_equal(op->request.status, 0);
        assert_int_equal(op->request.n_peers, 3);
        sim_op_free(op);
    }
    struct sim_op *op = ask(0, "dht"); /* which needs no membership */
    assert_int_equal(op->request.n_peers, 4);
    sim_op_free(op);
    fixture_down(&f);
}

/* Soon after the start, again while the table fills, and then no more. */
static void registrations_become_rare(void **state)
{
    (void)state;
    dht_ops_up(&f, 2);
    struct dbr_core *core = f.world.nodes[0].core;
    sim_step_until(&f.world, f.world.now + 1000);
    for (int i = 0; i < 100 && core->offers->running > 0; i++) { /* one has just begun */
        sim_step_until(&f.world, f.world.now + 10);
    }
    assert_int_equal(core->offers->running, 0);
    assert_in_range(core->offers->rounds, 1, 2);
    sim_step_until(&f.world, f.world.now + 10000);
    assert_int_equal(core->offers->rounds, 2);
    assert_true(core->offers->register_at >= f.world.now + 200000);
    uint32_t rounds = 0;
    while (core->offers->register_at != DBR_TIME_NEVER && rounds < 20) {
        core->offers->register_at = f.world.now;
        dbr_wake(core, DBR_PART_OFFERS);
        sim_step_until(&f.world, f.world.now + 1000);
        assert_int_equal(core->offers->running, 0);
        rounds++;
    }
    assert_int_equal(rounds, DBR_OFFERS_ROUNDS - 2);
    fixture_down(&f);
}

/* A client learns the services of members from the member that serves it. */
static void clients_learn_who_takes_requests(void **state)
{
    (void)state;
    dht_ops_up(&f, 3);
    struct dbr_core *client = f.world.nodes[f.client].core;
    int other = 0;
    while (dbr_peer_id_equal(&client->route, &f.world.nodes[other].id)) {
        other++;
    }
    const struct dbr_peer_id *id = &f.world.nodes[other].id;
    assert_false(dbr_contacts_find(client->contacts, id)->no_database);
    dbr_swarm_offer(f.world.nodes[other].core->swarm, DBR_PROTOCOL_SQL, false);
    sim_drain(&f.world, other);
    sim_step_until(&f.world, f.world.now + 3000); /* pushes gather for a second */
    assert_true(dbr_contacts_find(client->contacts, id)->no_database);
    struct sim_op *op = ask(f.client, "database");
    assert_int_equal(op->request.n_peers, 3); /* its record still says so */
    sim_op_free(op);
    dbr_swarm_offer(f.world.nodes[other].core->swarm, DBR_PROTOCOL_SQL, true);
    sim_drain(&f.world, other);
    sim_step_until(&f.world, f.world.now + 3000);
    assert_false(dbr_contacts_find(client->contacts, id)->no_database);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_members_offer_all),
        cmocka_unit_test(an_unknown_service_is_refused_with_the_known_ones),
        cmocka_unit_test(who_is_not_connected_is_found_by_its_record),
        cmocka_unit_test(a_removed_member_offers_no_database),
        cmocka_unit_test(registrations_become_rare),
        cmocka_unit_test(clients_learn_who_takes_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
