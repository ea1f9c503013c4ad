/* Frames that no node of ours would send. */
#include "fixture.h"

#include "cluster/message.h"
#include "core/parts.h"
#include "frame/frame.h"

static struct fixture f;

/* On a stream of its own from the client to its member. True: the stream is still open.
 */
static bool survives(debros_bytes message)
{
    struct dbr_swarm *swarm = f.world.nodes[f.client].core->swarm;
    uint64_t stream;
    assert_int_equal(dbr_swarm_open(swarm, &stream, &f.world.nodes[0].id,
                                    DBR_PROTOCOL_CLUSTER, f.world.now),
                     0);
    assert_int_equal(dbr_swarm_send(swarm, stream, message, f.world.now), 0);
    sim_drain(&f.world, f.client);
    sim_step_until(&f.world, f.world.now + 2000);
    return dbr_swarm_send(swarm, stream, message, f.world.now) != DEBROS_ENOTFOUND;
}

static void what_is_no_question_ends_the_stream(void **state)
{
    struct dbr_buf reply = {0};
    struct dbr_cluster_frame frame = {.id = 1, .kind = DBR_CLUSTER_RESPONSE};
    (void)state;
    fixture_up(&f, 1);
    assert_false(survives(dbr_bytes_str("no frame")));
    dbr_cluster_frame_encode(&reply, &frame);
    assert_false(survives(dbr_bytes(reply.data, reply.len)));
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_NS_LIST, ""), 0);
    dbr_buf_finish(&reply);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_no_question_ends_the_stream),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
