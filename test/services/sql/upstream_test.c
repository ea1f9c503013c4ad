#include "sql/route/upstream.h"

#include "client/client.h"
#include "frame/contacts.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "fixture.h"
#include "frame/wake.h"
#include "group/group.h"
#include "sql/internal.h"

static struct fixture f;

static struct dbr_core *client(void)
{
    return f.world.nodes[f.client].core;
}

/* The client sends a write that returns its row. */
static struct sim_op *begin(void)
{
    struct sim_op *op = sim_test_op(&f.world, f.client, DBR_REQUEST_EXEC);
    op->statements[0].sql = "INSERT INTO t(id) VALUES(5) RETURNING id + 1 AS next";
    op->request.deadline = f.world.now + 20000;
    dbr_list_push_back(&f.world.nodes[f.client].ops, &op->link);
    dbr_core_request(client(), &op->request, f.world.now);
    sim_drain(&f.world, f.client);
    return op;
}

static void end(struct sim_op *op)
{
    for (int i = 0; i < 20000 && !op->done; i++) {
        sim_step_until(&f.world, f.world.now + 1);
    }
    assert_true(op->done);
}

static void assert_row(const struct sim_op *op)
{
    assert_int_equal(op->request.status, 0);
    const debros_result *rows = &op->request.sql->results[0];
    assert_int_equal(rows->n_rows, 1);
    assert_string_equal(rows->columns[0], "next");
    assert_int_equal(rows->cells[0].as.integer, 6);
}

static void assert_written_once(void)
{
    assert_int_equal(fixture_number(&f, f.client, "SELECT count(*) FROM t"), 1);
}

/* As a client does one second after it has connected. */
static void a_request_finishes_where_it_is_when_the_route_changes(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    sim_step_until(&f.world, f.world.now + 5000);
    struct dbr_peer_id old = client()->route;
    struct sim_op *op = begin();
    for (size_t i = 0; i < client()->contacts->n; i++) {
        const struct dbr_contact *contact = &client()->contacts->items[i];
        if (contact->state == DBR_CONTACT_READY &&
            !dbr_peer_id_equal(&contact->peer, &old)) {
            client()->route = contact->peer;
        }
    }
    assert_false(dbr_peer_id_equal(&client()->route, &old));
    struct dbr_peer_id route = client()->route;
    dbr_wake_all(client());
    sim_drain(&f.world, f.client);
    assert_true(dbr_upstream_is_busy(dbr_group_sql(client()->group), &old));
    assert_true(dbr_peer_id_equal(&dbr_group_sql(client()->group)->route_peer, &route));
    end(op);
    assert_row(op);
    assert_true(dbr_peer_id_equal(&op->request.sql->by, &old));
    assert_false(dbr_upstream_is_busy(dbr_group_sql(client()->group), &old));
    assert_true(dbr_list_is_empty(&dbr_group_sql(client()->group)->left));
    sim_op_free(op);
    assert_written_once();
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_request_finishes_where_it_is_when_the_route_changes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
