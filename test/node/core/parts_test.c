#include "fixture.h"

#include "core/parts.h"
#include "frame/frame.h"
#include "frame/request.h"

static struct fixture f;

/* What happens on a stream from `node` to member 0 is taken for something of `protocol`.
 * True: the stream lives on. */
static bool is_taken(int node, uint32_t protocol)
{
    struct dbr_core *core = f.world.nodes[node].core;
    struct dbr_swarm_event event = {.type = DBR_SWARM_STREAM_WRITABLE,
                                    .peer = f.world.nodes[0].id,
                                    .protocol = protocol};
    uint64_t stream;
    assert_int_equal(dbr_swarm_open(core->swarm, &stream, &event.peer,
                                    DBR_PROTOCOL_CLUSTER, f.world.now),
                     0);
    event.stream = stream;
    dbr_parts_stream(core, &event, f.world.now);
    return dbr_swarm_send(core->swarm, stream, dbr_bytes_str("x"), f.world.now) == 0;
}

static void what_a_node_does_not_speak_is_refused(void **state)
{
    (void)state;
    fixture_up(&f, 2);
    assert_true(is_taken(f.client, DBR_PROTOCOL_SQL));
    assert_false(is_taken(f.client, DBR_PROTOCOL_RAFT)); /* members alone */
    assert_false(is_taken(f.client, DBR_PROTOCOL_DHT));
    assert_false(is_taken(f.client, DBR_PROTOCOLS)); /* nobody */
    assert_false(is_taken(1, DBR_PROTOCOLS));
    sim_step_until(&f.world, f.world.now + 1000);
    assert_int_equal(fixture_status(&f, f.client, DBR_REQUEST_STATUS, ""), 0);
    fixture_down(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_a_node_does_not_speak_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
