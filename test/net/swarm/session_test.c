/* The swarm with a session that is not the stack. It has no Noise and no yamux. A frame
 * is the type of the event that it causes, a stream, a length and the bytes. */
#include "pipe.h"

#include "base/alloc.h"
#include "base/reader.h"
#include "swarm/internal.h"

#define STREAMS_MAX  64u
#define HANDSHAKE_MS 77u /* shorter than all timeouts of the swarm */
#define CONN_ID      1001u

enum { OURS_FINISHED = 1, THEIRS_FINISHED = 2, GONE = 4 };

struct plain {
    struct dbr_session session;
    struct dbr_buf in;
    size_t in_pos;
    struct dbr_buf out;
    uint32_t next_stream;
    uint8_t streams[STREAMS_MAX];
    dbr_time deadline;
    const char *reason;
    size_t unconsumed;
    size_t n_urged;
    size_t queued; /* set by a test */
};

static const struct dbr_session_ops plain_ops;
static size_t n_sessions;

static struct plain *plain_of(struct dbr_session *session)
{
    assert_ptr_equal(session->ops, &plain_ops);
    return DBR_CONTAINER_OF(session, struct plain, session);
}

static void put(struct dbr_session *session, enum dbr_session_event_type type,
                uint32_t stream, debros_bytes bytes)
{
    struct dbr_buf *out = &plain_of(session)->out;
    dbr_buf_u8(out, (uint8_t)type);
    dbr_buf_u8(out, (uint8_t)stream);
    dbr_buf_uvarint(out, bytes.len);
    dbr_buf_add(out, bytes.data, bytes.len);
}

static int plain_create(struct dbr_session **out, const struct dbr_session_config *config,
                        struct dbr_rng *rng, dbr_time now)
{
    (void)rng;
    struct plain *plain = dbr_calloc(1, sizeof(*plain));
    assert_non_null(plain);
    plain->session.ops = &plain_ops;
    plain->next_stream = config->dialer ? 1 : 2;
    plain->deadline = now + HANDSHAKE_MS;
    plain->reason = "";
    *out = &plain->session;
    put(*out, DBR_SESSION_SECURED, 0,
        dbr_bytes(config->identity->public_key, DBR_PUBLIC_KEY_SIZE));
    n_sessions++;
    return 0;
}

static void plain_destroy(struct dbr_session *session)
{
    struct plain *plain = plain_of(session);
    dbr_buf_finish(&plain->in);
    dbr_buf_finish(&plain->out);
    dbr_free(plain);
    n_sessions--;
}

/* The pipe delivers whole frames. */
static int plain_recv(struct dbr_session *session, debros_bytes bytes, dbr_time now)
{
    (void)now;
    struct plain *plain = plain_of(session);
    if (bytes.data[0] > DBR_SESSION_GOAWAY) {
        plain->reason = "no plain frame";
        return DEBROS_EPROTO;
    }
    dbr_buf_add(&plain->in, bytes.data, bytes.len);
    return 0;
}

static struct dbr_buf *plain_out(struct dbr_session *session)
{
    return &plain_of(session)->out;
}

static bool take_frame(struct plain *plain, struct dbr_session_event *event)
{
    struct dbr_reader r;
    if (plain->in_pos == plain->in.len) {
        return false;
    }
    dbr_reader_init(
        &r, dbr_bytes(plain->in.data + plain->in_pos, plain->in.len - plain->in_pos));
    *event = (struct dbr_session_event){.type = dbr_reader_u8(&r)};
    event->stream = dbr_reader_u8(&r);
    event->data = event->protocol = dbr_reader_bytes(&r, dbr_reader_uvarint(&r));
    assert_true(!r.bad && event->stream < STREAMS_MAX);
    plain->in_pos = plain->in.len - dbr_reader_left(&r);
    return true;
}

static bool plain_poll(struct dbr_session *session, struct dbr_session_event *event)
{
    struct plain *plain = plain_of(session);
    for (uint32_t i = 0; i < STREAMS_MAX; i++) {
        if (plain->streams[i] == (OURS_FINISHED | THEIRS_FINISHED)) {
            plain->streams[i] = GONE;
            *event = (struct dbr_session_event){.type = DBR_SESSION_CLOSED, .stream = i};
            return true;
        }
    }
    do {
        if (!take_frame(plain, event)) {
            return false;
        }
    } while ((plain->streams[event->stream] & GONE) != 0);
    if (event->type == DBR_SESSION_SECURED) {
        dbr_peer_id_from_key(&event->peer, event->data.data);
        plain->deadline = DBR_TIME_NEVER;
    } else if (event->type == DBR_SESSION_DATA) {
        plain->unconsumed += event->data.len;
    } else if (event->type == DBR_SESSION_FINISHED) {
        plain->streams[event->stream] |= THEIRS_FINISHED;
    }
    return true;
}

static dbr_time plain_deadline(struct dbr_session *session)
{
    return plain_of(session)->deadline;
}

static int plain_expire(struct dbr_session *session, dbr_time now)
{
    struct plain *plain = plain_of(session);
    if (now < plain->deadline) {
        return 0;
    }
    plain->reason = "no plain greeting";
    return DEBROS_ETIMEDOUT;
}

static const char *plain_reason(struct dbr_session *session)
{
    return plain_of(session)->reason;
}

static void plain_goaway(struct dbr_session *session)
{
    put(session, DBR_SESSION_GOAWAY, 0, dbr_bytes_str("bye"));
}

static int plain_open(struct dbr_session *session, uint32_t *stream,
                      debros_bytes protocol, dbr_time now)
{
    (void)now;
    struct plain *plain = plain_of(session);
    assert_true(plain->next_stream < STREAMS_MAX);
    *stream = plain->next_stream;
    plain->next_stream += 2;
    put(session, DBR_SESSION_INCOMING, *stream, protocol);
    return 0;
}

static void plain_accept(struct dbr_session *session, uint32_t stream)
{
    put(session, DBR_SESSION_OPENED, stream, dbr_bytes_str(""));
}

static void plain_refuse(struct dbr_session *session, uint32_t stream)
{
    plain_of(session)->streams[stream] = GONE;
    put(session, DBR_SESSION_REFUSED, stream, dbr_bytes_str(""));
}

static int plain_send(struct dbr_session *session, uint32_t stream, debros_bytes data)
{
    put(session, DBR_SESSION_DATA, stream, data);
    return 0;
}

static int plain_send_message(struct dbr_session *session, uint32_t stream,
                              debros_bytes data)
{
    struct dbr_buf length = {0};
    dbr_buf_uvarint(&length, data.len);
    put(session, DBR_SESSION_DATA, stream, dbr_bytes(length.data, length.len));
    dbr_buf_finish(&length);
    return plain_send(session, stream, data);
}

static size_t plain_queued(struct dbr_session *session, uint32_t stream)
{
    (void)stream;
    return plain_of(session)->queued;
}

static void plain_consume(struct dbr_session *session, uint32_t stream, size_t len)
{
    (void)stream;
    plain_of(session)->unconsumed -= len;
}

static void plain_urge(struct dbr_session *session, uint32_t stream)
{
    (void)stream;
    plain_of(session)->n_urged++;
}

static void plain_finish(struct dbr_session *session, uint32_t stream)
{
    plain_of(session)->streams[stream] |= OURS_FINISHED;
    put(session, DBR_SESSION_FINISHED, stream, dbr_bytes_str(""));
}

static void plain_reset(struct dbr_session *session, uint32_t stream)
{
    plain_of(session)->streams[stream] = GONE;
    put(session, DBR_SESSION_RESET, stream, dbr_bytes_str(""));
}

static const struct dbr_session_ops plain_ops = {
    .create = plain_create,
    .destroy = plain_destroy,
    .recv = plain_recv,
    .out = plain_out,
    .poll = plain_poll,
    .deadline = plain_deadline,
    .expire = plain_expire,
    .reason = plain_reason,
    .goaway = plain_goaway,
    .open = plain_open,
    .accept = plain_accept,
    .refuse = plain_refuse,
    .send = plain_send,
    .send_message = plain_send_message,
    .queued = plain_queued,
    .consume = plain_consume,
    .urge = plain_urge,
    .finish = plain_finish,
    .reset = plain_reset,
};

/* ---- Nodes 1 and 2 have a plain connection ----------------------------------------- */

struct fixture {
    struct pipe_world *world;
    struct pipe_node *a;
    struct pipe_node *b;
    struct plain *ends[2];
};

/* Does what another transport would do. No byte has moved yet. */
static int set_up(void **state)
{
    static struct fixture f;
    f.world = pipe_create(3);
    f.a = pipe_node(f.world, 1);
    f.b = pipe_node(f.world, 2);
    struct pipe_link *link = &f.world->links[f.world->n_links++];
    *link = (struct pipe_link){
        .node = {f.a, f.b}, .conn = {CONN_ID, CONN_ID}, .open = {true, true}};
    for (int end = 0; end < 2; end++) {
        struct dbr_swarm *swarm = link->node[end]->swarm;
        struct dbr_conn *conn =
            dbr_conn_create(swarm, CONN_ID, end == 1, &link->node[1 - end]->addr);
        assert_non_null(conn);
        conn->dial_told = true;
        dbr_conn_start(swarm, conn, &plain_ops);
        f.ends[end] = plain_of(conn->session);
    }
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    pipe_destroy(((struct fixture *)*state)->world);
    assert_int_equal(n_sessions, 0);
    return 0;
}

static uint64_t open_to(const struct fixture *f, const struct pipe_node *to,
                        uint32_t protocol)
{
    uint64_t stream;
    pipe_run(f->world);
    assert_int_equal(
        dbr_swarm_open(f->a->swarm, &stream, &to->id, protocol, f->world->now), 0);
    return stream;
}

static const struct dbr_swarm_event *only(const struct pipe_node *node,
                                          enum dbr_swarm_event_type type)
{
    assert_int_equal(pipe_count(node, type), 1);
    return &pipe_event(node, type, 0)->event;
}

static void messages_travel_and_the_stream_ends(void **state)
{
    const struct fixture *f = *state;
    static const uint8_t large[3 * DBR_STREAM_CHUNK] = {1, 2, 3};
    dbr_time now = f->world->now;
    uint64_t ours = open_to(f, f->b, PIPE_CLIENT);
    assert_int_equal(dbr_swarm_send(f->a->swarm, ours, dbr_bytes_str("hello"), now), 0);
    dbr_swarm_finish(f->a->swarm, ours, now);
    pipe_run(f->world);
    const struct dbr_swarm_event *got = only(f->b, DBR_SWARM_STREAM_MESSAGE);
    assert_true(dbr_bytes_equal(got->message, dbr_bytes_str("hello")));
    assert_true(dbr_peer_id_equal(&got->peer, &f->a->id));
    (void)only(f->b, DBR_SWARM_STREAM_FINISHED);

    debros_bytes answer = dbr_bytes(large, sizeof(large));
    assert_int_equal(dbr_swarm_send(f->b->swarm, got->stream, answer, now), 0);
    dbr_swarm_finish(f->b->swarm, got->stream, now);
    pipe_run(f->world);
    assert_true(dbr_bytes_equal(only(f->a, DBR_SWARM_STREAM_MESSAGE)->message, answer));
    assert_int_equal(only(f->a, DBR_SWARM_STREAM_CLOSED)->status, 0);
    assert_int_equal(only(f->b, DBR_SWARM_STREAM_CLOSED)->status, 0);
    assert_int_equal(f->ends[0]->unconsumed + f->ends[1]->unconsumed, 0);
}

static void identify_and_ping_work(void **state)
{
    const struct fixture *f = *state;
    pipe_run(f->world);
    assert_string_equal(pipe_addrs(f->b, &f->a->id), "/ip4/10.0.0.1/tcp/4001");
    dbr_swarm_ping(f->a->swarm, &f->b->id, 7, f->world->now);
    pipe_run(f->world);
    assert_int_equal(only(f->a, DBR_SWARM_PING_DONE)->status, 0);
    assert_true(f->ends[0]->n_urged > 0 && f->ends[1]->n_urged > 0);
}

static void streams_are_refused_and_reset(void **state)
{
    const struct fixture *f = *state;
    dbr_swarm_set_class(f->b->swarm, &f->a->id, DBR_PEER_CLIENT, f->world->now);
    (void)open_to(f, f->b, PIPE_MEMBER);
    uint64_t stream = open_to(f, f->b, PIPE_CLIENT);
    assert_int_equal(only(f->a, DBR_SWARM_STREAM_CLOSED)->status, DEBROS_EPROTO);
    pipe_run(f->world);
    dbr_swarm_reset(f->a->swarm, stream, f->world->now);
    pipe_run(f->world);
    assert_int_equal(only(f->b, DBR_SWARM_STREAM_CLOSED)->status, DEBROS_ECANCELED);
}

static void the_queue_of_the_session_counts(void **state)
{
    const struct fixture *f = *state;
    uint64_t stream = open_to(f, f->b, PIPE_MEMBER);
    f->ends[0]->queued = 4000;
    assert_int_equal(
        dbr_swarm_send(f->a->swarm, stream, dbr_bytes_str("x"), f->world->now),
        DEBROS_EBUSY);
    f->ends[0]->queued = 0;
    pipe_run(f->world);
    assert_int_equal(only(f->a, DBR_SWARM_STREAM_WRITABLE)->stream, stream);
}

static void a_swarm_has_sessions_of_both_kinds(void **state)
{
    const struct fixture *f = *state;
    pipe_connect(f->world, 1, 3);
    for (size_t i = 2; i <= 3; i++) {
        const struct pipe_node *to = pipe_node(f->world, i);
        uint64_t stream = open_to(f, to, PIPE_MEMBER);
        assert_int_equal(
            dbr_swarm_send(f->a->swarm, stream, dbr_bytes_str("x"), f->world->now), 0);
        pipe_run(f->world);
        assert_int_equal(only(to, DBR_SWARM_STREAM_MESSAGE)->message.len, 1);
    }
    assert_int_equal(n_sessions, 2);
}

static void the_deadline_of_the_session_ends_the_connection(void **state)
{
    const struct fixture *f = *state;
    f->world->hold = true;
    pipe_sleep(f->world, HANDSHAKE_MS - 1);
    assert_int_equal(n_sessions, 2);
    pipe_sleep(f->world, 1);
    assert_int_equal(n_sessions, 0);
    assert_true(pipe_logged(f->world, "ended: no plain greeting"));
}

static void an_error_of_the_session_ends_the_connection(void **state)
{
    const struct fixture *f = *state;
    pipe_run(f->world);
    dbr_swarm_recv(f->b->swarm, CONN_ID, dbr_bytes_str("?"), f->world->now);
    pipe_run(f->world);
    assert_true(pipe_logged(f->world, "ended: no plain frame"));
    (void)only(f->a, DBR_SWARM_DISCONNECTED);
    assert_int_equal(n_sessions, 0);
}

static void a_polite_end_says_goodbye(void **state)
{
    const struct fixture *f = *state;
    pipe_run(f->world);
    f->world->hold = true;
    dbr_swarm_disconnect(f->a->swarm, &f->b->id, f->world->now);
    pipe_run(f->world);
    const struct dbr_buf *wire = &f->world->links[0].wire[1];
    assert_true(wire->len > 0 && wire->data[0] == DBR_SESSION_GOAWAY);
    assert_int_equal(n_sessions, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(messages_travel_and_the_stream_ends),
        TEST(identify_and_ping_work),
        TEST(streams_are_refused_and_reset),
        TEST(the_queue_of_the_session_counts),
        TEST(a_swarm_has_sessions_of_both_kinds),
        TEST(the_deadline_of_the_session_ends_the_connection),
        TEST(an_error_of_the_session_ends_the_connection),
        TEST(a_polite_end_says_goodbye),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
