/* A node that has a cluster of its own, and bootstrap peers in another one. */
#include "fixture.h"

#include <stdio.h>

#include "frame/frame.h"
#include "frame/request.h"
#include "membership/other_clusters.h"

static struct fixture f;
static char warning[400];

static void on_log(void *data, const debros_log_record *record, const char *site)
{
    (void)data;
    (void)site;
    if (record->level == DEBROS_LOG_WARN) {
        (void)snprintf(warning, sizeof(warning), "%s", record->message);
    }
}

/* A member of cluster `id` takes the client's place, and knows node 0's address. */
static struct dbr_core *start_member(uint8_t id)
{
    struct sim_node *node = &f.world.nodes[f.client];
    const uint8_t seed[32] = {77};
    uint8_t old = f.world.cluster_id[0];
    sim_crash_node(&f.world, f.client, false);
    dbr_keypair_from_seed(&node->key, seed); /* which nobody lists */
    node->is_apart = true;
    node->disk = sim_disk_create(7);
    node->members[0] = f.world.nodes[0].addr;
    node->n_members = 1;
    f.world.cluster_id[0] = id;
    sim_bootstrap_node(&f.world, f.client);
    sim_start_node(&f.world, f.client);
    f.world.cluster_id[0] = old;
    return node->core;
}

static const debros_check *find(const debros_health *health)
{
    const debros_check *last = &health->checks[health->n_checks - 1];
    return strcmp(last->name, "bootstrap") == 0 ? last : NULL;
}

static void another_cluster_is_told(void **state)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    (void)state;
    fixture_up(&f, 3);
    f.world.logger.sink = on_log;
    struct dbr_core *core = start_member((uint8_t)(f.world.cluster_id[0] + 1));
    sim_step_until(&f.world, f.world.now + 5000);
    assert_int_equal(core->others->n, 1);
    assert_true(dbr_peer_id_equal(&core->others->peers[0], &f.world.nodes[0].id));
    assert_non_null(strstr(warning, "belongs to another cluster"));
    assert_non_null(strstr(warning, dbr_peer_id_text(&f.world.nodes[0].id, id)));
    struct sim_op *op = fixture_ask(&f, f.client, DBR_REQUEST_HEALTH, "", 5000);
    assert_int_equal(op->request.health->state, DEBROS_DEGRADED);
    assert_non_null(find(op->request.health));
    assert_int_equal(find(op->request.health)->value, 1);
    sim_op_free(op);
    /* Its peer belongs where it should. */
    op = fixture_ask(&f, 0, DBR_REQUEST_HEALTH, "", 5000);
    assert_null(find(op->request.health));
    sim_op_free(op);
    fixture_down(&f);
}

/* Members of one cluster, whatever they have as bootstrap peers, are asked nothing. */
static void bootstrap_peers_of_ours_are_members(void **state)
{
    (void)state;
    fixture_up(&f, 3);
    sim_step_until(&f.world, f.world.now + 20000);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(f.world.nodes[i].core->others->n, 0);
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(another_cluster_is_told),
        cmocka_unit_test(bootstrap_peers_of_ours_are_members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
