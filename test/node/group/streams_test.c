/* The head of a stream decides whether a replica takes it. */
#include "groups.h"

#include "core/parts.h"
#include "group/stream_head.h"

static struct fixture f;

/* Whether node 0 keeps a stream of node 1 with this head. */
static bool is_taken(struct dbr_stream_head head, uint32_t protocol)
{
    struct dbr_swarm *swarm = f.world.nodes[1].core->swarm;
    struct dbr_buf message = {0};
    uint64_t stream = 0;
    dbr_stream_head_encode(&message, &head);
    assert_int_equal(
        dbr_swarm_open(swarm, &stream, &f.world.nodes[0].id, protocol, f.world.now), 0);
    assert_int_equal(dbr_swarm_send_buf(swarm, stream, &message, f.world.now), 0);
    dbr_buf_finish(&message);
    sim_drain(&f.world, 1);
    groups_pass(&f, 1000); /* a link can delay a message by 200 ms */
    return dbr_swarm_conn_of_stream(swarm, stream) != 0;
}

static void only_the_named_replica_of_this_cluster_takes_it(void **state)
{
    static const uint32_t protocols[] = {DBR_PROTOCOL_RAFT_2, DBR_PROTOCOL_SNAPSHOT_2,
                                         DBR_PROTOCOL_STAGING_2};
    static const uint8_t other[DBR_CLUSTER_ID_SIZE] = {1};
    (void)state;
    fixture_up(&f, 3);
    groups_up(&f, 1);
    debros_bytes ours = dbr_bytes(f.world.cluster_id, DBR_CLUSTER_ID_SIZE);
    const struct dbr_stream_head refused[] = {
        {dbr_bytes(other, sizeof(other)), 1, 11, 10},
        {ours, 2, 11, 10}, /* no such group */
        {ours, 0, 11, 10},
        {ours, 1, 11, 9},  /* an earlier replica of this member */
        {ours, 1, 12, 10}, /* that is the replica of node 2 */
    };
    for (size_t p = 0; p < DBR_COUNT(protocols); p++) {
        assert_true(is_taken((struct dbr_stream_head){ours, 1, 11, 10}, protocols[p]));
        for (size_t i = 0; i < DBR_COUNT(refused); i++) {
            assert_false(is_taken(refused[i], protocols[p]));
        }
    }
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_named_replica_of_this_cluster_takes_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
