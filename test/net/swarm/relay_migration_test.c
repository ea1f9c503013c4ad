#include "homes.h"

#define TURNS 60

/* One direction of a stream. Message n has only bytes of the value n. */
struct flow {
    struct pipe_node *from;
    struct pipe_node *to;
    uint64_t stream;
    size_t n_sent;
    bool is_finished;
};

static size_t size_of(size_t n)
{
    return n % 20 == 7 ? 150000 : 1 + n;
}

static void send_one(struct pipe_world *world, struct flow *flow)
{
    struct dbr_buf message = {0};
    size_t size = size_of(flow->n_sent);
    memset(dbr_buf_extend(&message, size), (int)flow->n_sent++, size);
    assert_int_equal(
        dbr_swarm_send_buf(flow->from->swarm, flow->stream, &message, world->now), 0);
    dbr_buf_finish(&message);
}

static void check(const struct flow *flow)
{
    assert_int_equal(pipe_count(flow->to, DBR_SWARM_STREAM_MESSAGE), flow->n_sent);
    for (size_t n = 0; n < flow->n_sent; n++) {
        const struct dbr_buf *got =
            &pipe_event(flow->to, DBR_SWARM_STREAM_MESSAGE, n)->message;
        assert_int_equal(got->len, size_of(n));
        assert_int_equal(got->data[0], n);
        assert_int_equal(got->data[got->len - 1], n);
    }
    assert_int_equal(pipe_count(flow->to, DBR_SWARM_STREAM_FINISHED), flow->is_finished);
    assert_int_equal(pipe_count(flow->to, DBR_SWARM_STREAM_CLOSED), 0);
    assert_int_equal(pipe_count(flow->to, DBR_SWARM_DISCONNECTED), 0);
}

/* One node runs at a time, in a random order. So each way can overtake the other. */
static void run_one(struct pipe_world *world, size_t number)
{
    for (size_t i = 1; i <= 3; i++) {
        pipe_node(world, i)->not_polled = i != number;
    }
    pipe_run(world);
    for (size_t i = 1; i <= 3; i++) {
        pipe_node(world, i)->not_polled = false;
    }
}

/* `finisher`: the flow that ends at some time; 2: none. */
static void move_under_load(uint64_t seed, size_t finisher)
{
    struct pipe_world *world = homes_join(pipe_prepare());
    struct pipe_node *a = pipe_node(world, 2);
    struct pipe_node *b = pipe_node(world, 3);
    struct dbr_rng rng;
    struct flow flows[] = {{a, b, homes_open(world, 2, 3), 0, false},
                           {b, a, 0, 0, false}};
    dbr_rng_seed(&rng, seed);
    pipe_run(world);
    const struct dbr_swarm_event *opened =
        &pipe_event(b, DBR_SWARM_STREAM_OPENED, 0)->event;
    flows[1].stream = opened->stream;
    b->down = false;
    world->now += 3000; /* the next direct dial is due */
    dbr_swarm_expire(a->swarm, world->now);
    uint64_t finish_at = 5 + dbr_rng_below(&rng, 25);
    for (uint64_t turn = 0; turn < TURNS; turn++) {
        for (size_t i = 0; i < 2; i++) {
            if (i == finisher && turn == finish_at) {
                dbr_swarm_finish(flows[i].from->swarm, flows[i].stream, world->now);
                flows[i].is_finished = true;
            } else if (!flows[i].is_finished) {
                send_one(world, &flows[i]);
            }
        }
        run_one(world, 1 + dbr_rng_below(&rng, 3));
    }
    pipe_sleep(world, 5000);
    check(&flows[0]);
    check(&flows[1]);
    assert_int_equal(homes_route(world, 2, 3), 0);
    assert_int_equal(homes_route(world, 3, 2), 0);
    if (finisher == 2) {
        assert_int_equal(homes_stats(world, 1).relaying, 0);
        assert_true(dbr_swarm_has_conn(b->swarm, opened->conn));
    }
    pipe_destroy(world);
}

static void a_stream_migrates_to_the_direct_connection_without_loss(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 6; seed++) {
        move_under_load(seed, 2);
    }
}

static void a_side_can_end_at_any_moment(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 16; seed++) {
        move_under_load(seed, seed % 2);
    }
}

/* What has arrived is the beginning of what was sent. Only an error may hide the rest. */
static void check_after_failure(const struct flow *flow)
{
    size_t n_got = pipe_count(flow->to, DBR_SWARM_STREAM_MESSAGE);
    const struct pipe_event *closed = pipe_event(flow->to, DBR_SWARM_STREAM_CLOSED, 0);
    for (size_t n = 0; n < n_got; n++) {
        const struct dbr_buf *got =
            &pipe_event(flow->to, DBR_SWARM_STREAM_MESSAGE, n)->message;
        assert_int_equal(got->len, 1);
        assert_int_equal(got->data[0], n);
    }
    if (pipe_count(flow->to, DBR_SWARM_STREAM_FINISHED) > 0) {
        assert_true(flow->is_finished);
        assert_int_equal(n_got, flow->n_sent);
    }
    assert_true(n_got == flow->n_sent || (closed != NULL && closed->event.status != 0));
}

/* The connection between the homes, or that of node 2 with the relay, fails at the turn
 * `fail_at`. Only one of its ends notices that at once. Then the opener finishes. */
static void fail_in_a_move(uint64_t fail_at, bool is_direct, int end)
{
    struct pipe_world *world = homes_join(pipe_prepare());
    struct pipe_node *a = pipe_node(world, 2);
    struct pipe_node *b = pipe_node(world, 3);
    struct flow flows[] = {{a, b, homes_open(world, 2, 3), 0, false},
                           {b, a, 0, 0, false}};
    pipe_run(world);
    flows[1].stream = pipe_event(b, DBR_SWARM_STREAM_OPENED, 0)->event.stream;
    b->down = false;
    world->now += 3000; /* the next direct dial is due */
    dbr_swarm_expire(a->swarm, world->now);
    for (uint64_t turn = 0; turn < 36; turn++) {
        for (size_t i = 0; i < 2; i++) {
            uint8_t byte = (uint8_t)flows[i].n_sent;
            flows[i].n_sent += dbr_swarm_send(flows[i].from->swarm, flows[i].stream,
                                              dbr_bytes(&byte, 1), world->now) == 0;
        }
        run_one(world, 1 + (turn + 1) % 3);
        if (turn == fail_at) {
            struct pipe_link *link = &world->links[is_direct ? world->n_links - 1 : 0];
            link->cut = b->down = true;
            link->open[end] = false;
            dbr_swarm_closed(link->node[end]->swarm, link->conn[end], world->now);
            dbr_swarm_finish(a->swarm, flows[0].stream, world->now);
            flows[0].is_finished = true;
        }
    }
    pipe_sleep(world, 30000);
    check_after_failure(&flows[0]);
    check_after_failure(&flows[1]);
    pipe_destroy(world);
}

static void a_failure_in_a_move_never_looks_like_an_end(void **state)
{
    (void)state;
    for (uint64_t turn = 6; turn < 18; turn++) {
        fail_in_a_move(turn, true, 0);
        fail_in_a_move(turn, true, 1);
        fail_in_a_move(turn, false, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_stream_migrates_to_the_direct_connection_without_loss),
        cmocka_unit_test(a_side_can_end_at_any_moment),
        cmocka_unit_test(a_failure_in_a_move_never_looks_like_an_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
