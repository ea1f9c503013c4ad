#include "client/client.h"
#include "frame/frame.h"
#include "group/group.h"
#include "sim/transactions.h"
#include "sql/internal.h"
#include "sql/lease/notices.h"

#define ADD "UPDATE counter SET n = n + 1"

static struct fixture f;

static const struct dbr_sql *sql_of(int node)
{
    return dbr_group_sql(f.world.nodes[node].core->group);
}

static void a_client_that_waits_does_not_send_its_write_again(void **state)
{
    (void)state;
    int leader = tx_up(&f);
    tx_begin(&f, leader, 1, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, leader, 1, ADD), 0);
    struct sim_op *write = tx_start(&f, f.client, 0, ADD);
    for (int i = 0; i < 8; i++) {
        tenant_wait(&f, 500);
        assert_int_equal(sql_of(f.client)->table->attempts, 1);
        assert_int_equal(tx_run(&f, leader, 1, ADD), 0);
    }
    assert_int_equal(tx_commit(&f, leader, 1), 0);
    assert_int_equal(tx_finish(&f, write), 0);
    fixture_down(&f);
}

static void voters_hear_which_namespaces_use_leases(void **state)
{
    (void)state;
    int leader = tx_up(&f);
    const struct dbr_leases *leases = &sql_of((leader + 1) % 3)->leases;
    assert_null(leases->table);
    tx_begin(&f, f.client, 1, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, f.client, 1, ADD), 0);
    tenant_wait(&f, 200);
    assert_string_equal(leases->table->ns, "shop");
    assert_int_equal(leases->table->state, DBR_LEASE_FREE);
    fixture_down(&f);
}

/* In an update of all members, it may lead a moment later. */
static void a_voter_that_has_restarted_hears_of_the_next_lease(void **state)
{
    (void)state;
    int voter = (tx_up(&f) + 1) % 3;
    for (debros_tx tx = 1; tx <= 2; tx++) {
        sim_crash_node(&f.world, voter, true);
        sim_start_node(&f.world, voter);
        tenant_wait(&f, DBR_LEASE_ANNOUNCE_MS / 2);
        assert_null(sql_of(voter)->leases.table);
        tx_begin(&f, f.client, tx, DEBROS_TX_DEFERRED);
        assert_int_equal(tx_run(&f, f.client, tx, ADD), 0);
        assert_int_equal(tx_commit(&f, f.client, tx), 0);
        tenant_wait(&f, 200);
        assert_non_null(sql_of(voter)->leases.table);
    }
    fixture_down(&f);
}

static void status_shows_leases_to_those_who_may_read(void **state)
{
    (void)state;
    char id[DBR_PEER_ID_TEXT_SIZE];
    int leader = tx_up(&f);
    int holder = (leader + 1) % 3;
    tx_begin(&f, holder, 1, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, holder, 1, ADD), 0);
    struct sim_op *write = tx_start(&f, leader, 0, ADD);
    tenant_wait(&f, 300);
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_STATUS, "", 1000);
    const debros_status *status = op->request.node_status;
    assert_int_equal(status->n_leases, 1);
    assert_string_equal(status->leases->ns, "shop");
    assert_string_equal(status->leases->holder,
                        dbr_peer_id_text(&f.world.nodes[holder].id, id));
    assert_in_range(status->leases->held_ms, 300, 1000);
    assert_int_equal(status->leases->n_waiting, 1);
    sim_op_free(op);
    assert_int_equal(tx_finish(&f, write), 0);
    tx_begin(&f, holder, 2, DEBROS_TX_DEFERRED);
    assert_int_equal(tx_run(&f, holder, 2, ADD), 0);
    tenant_become(&f, "default", "reader");
    op = fixture_ask(&f, f.client, DBR_REQUEST_STATUS, "", 1000);
    assert_int_equal(op->request.node_status->leases_lost_idle, 1);
    assert_int_equal(op->request.node_status->n_leases, 0);
    sim_op_free(op);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_client_that_waits_does_not_send_its_write_again),
        cmocka_unit_test(voters_hear_which_namespaces_use_leases),
        cmocka_unit_test(a_voter_that_has_restarted_hears_of_the_next_lease),
        cmocka_unit_test(status_shows_leases_to_those_who_may_read),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
