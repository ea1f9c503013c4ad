#include "pubsub/wire/batch.h"

#include "crypto/hash.h"
#include "mesh.h"

enum { POSTS = 600, ROUNDS = 12, NODES = 3 };

static struct mesh mesh;
static debros_post posts[POSTS];

/* A sum over all that a subscriber can see of its messages, and their number. */
static struct seen {
    uint32_t sum;
    uint32_t n;
} seen[NODES];
/* The publisher has no subscription, and the others take series. */
static bool is_short_way;

static void note(void *data, int node, const debros_event *event)
{
    const debros_message *m = event->message;
    (void)data;
    assert_int_equal(event->type, DEBROS_EVENT_MESSAGE);
    const uint64_t fields[] = {m->session, m->number, (uint64_t)m->time_ms, m->n_headers,
                               m->payload.len};
    uint32_t sum = dbr_crc32c(seen[node].sum, fields, sizeof(fields));
    sum = dbr_crc32c(sum, m->topic, strlen(m->topic));
    sum = dbr_crc32c(sum, m->author, strlen(m->author));
    seen[node].sum = dbr_crc32c(sum, m->payload.data, m->payload.len);
    seen[node].n++;
    mesh.got[node][0] = '\0';
}

/* Most messages fit into a batch. Some have another topic, a header or a large payload.
 */
static void publish_some(void)
{
    static const debros_header header = {.name = "h"};
    static uint8_t bytes[4000];
    const char *why;
    for (size_t i = 0; i < POSTS; i++) {
        uint64_t dice = dbr_rng_u64(&mesh.rng) % 100;
        bytes[i] = (uint8_t)('a' + dice % 26);
        posts[i] = (debros_post){.topic = dice == 0   ? "t.b"
                                          : dice == 1 ? "other"
                                                      : "t.a",
                                 .headers = &header,
                                 .n_headers = dice == 2,
                                 .payload = {bytes + i, dice == 3 ? 3000 : dice % 60}};
    }
    dbr_pubsub_wall(mesh.nodes[0], (int64_t)++mesh.token);
    assert_int_equal(dbr_pubsub_publish(mesh.nodes[0], mesh.token, NULL, "default", posts,
                                        POSTS, &why, mesh.now),
                     0);
}

/* A member publishes; another member and its client receive. Returns the frames. */
static uint64_t run(uint32_t revision, bool has_faults)
{
    memset(seen, 0, sizeof(seen));
    mesh_up(&mesh, NODES, 1, NULL);
    mesh.event = note;
    uint64_t streams[] = {mesh_link(&mesh, 0, 1), mesh_link(&mesh, 1, 2)};
    mesh.wish.takes_series = is_short_way;
    for (int node = is_short_way; node < NODES; node++) {
        assert_int_equal(mesh_subscribe(&mesh, node, 1, "t.*"), 0);
    }
    mesh.token = NODES; /* it gives the messages their time */
    for (int round = 0; round < ROUNDS; round++) {
        int at = round % 2;
        struct mesh_pipe *pipe = &mesh.pipes[streams[at] - 1];
        dbr_pubsub_stream_find(mesh.nodes[0], streams[0])->revision = revision;
        dbr_pubsub_stream_find(mesh.nodes[1], streams[1])->revision = revision;
        pipe->room[1] = has_faults ? 9000 : 0;
        pipe->is_stopped[1] = has_faults && round % 3 == 0;
        publish_some();
        mesh_run(&mesh);
        if (pipe->is_stopped[1]) {
            mesh_cut(&mesh, streams[at]);
            streams[at] = mesh_link(&mesh, at, at + 1);
            mesh_run(&mesh);
        }
        assert_memory_equal(&seen[1], &seen[is_short_way], sizeof(*seen));
        assert_memory_equal(&seen[2], &seen[is_short_way], sizeof(*seen));
    }
    assert_true(seen[1].n > ROUNDS * POSTS * 9 / 10);
    assert_int_equal(mesh.nodes[0]->stats.published, ROUNDS * POSTS);
    assert_int_equal(mesh.nodes[2]->stats.delivered, seen[2].n);
    mesh_down(&mesh);
    return mesh.frames;
}

static void subscribers_see_the_same_with_fewer_frames(void **state)
{
    (void)state;
    assert_true(run(DBR_BATCH_REVISION, false) < ROUNDS * POSTS / 2);
}

static void full_and_cut_streams_lose_nothing(void **state)
{
    (void)state;
    (void)run(DBR_BATCH_REVISION, true);
}

static void an_older_peer_gets_no_batch(void **state)
{
    (void)state;
    uint64_t frames = run(DBR_BATCH_REVISION - 1, false);
    assert_true(frames >= 2 * seen[0].n);
}

static void the_short_way_gives_the_same_messages(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        uint32_t revision = DBR_BATCH_REVISION - i / 2;
        (void)run(revision, i % 2 != 0);
        struct seen wanted = seen[0];
        is_short_way = true;
        (void)run(revision, i % 2 != 0);
        is_short_way = false;
        assert_memory_equal(&seen[1], &wanted, sizeof(wanted));
    }
}

/* Older versions refuse a batch whose first message has an unknown field. */
static void the_pause_travels_in_the_head(void **state)
{
    struct dbr_pubsub_frame frame;
    struct dbr_batch_reader batch;
    struct dbr_arena arena;
    (void)state;
    mesh_up(&mesh, 1, 0, NULL);
    for (int i = 0; i < 3; i++) {
        mesh_later(&mesh, i == 1 ? 70 : 0);
        assert_int_equal(mesh_publish(&mesh, 0, "t", "x"), 0);
    }
    const struct dbr_recent *recent = &mesh.nodes[0]->recent;
    struct dbr_buf *buf = &mesh.nodes[0]->batch;
    assert_int_equal(dbr_batch_encode(buf, recent, dbr_recent_at(recent, 2), 2), 0);
    dbr_arena_init(&arena, 0);
    debros_bytes bytes = dbr_bytes(buf->data, buf->len);
    assert_int_equal(dbr_pubsub_frame_decode(&frame, &arena, bytes), 0);
    assert_int_equal(dbr_batch_open(&batch, &frame), 0);
    assert_int_equal(batch.message.pause_ms, 71);
    assert_true(dbr_batch_next(&batch));
    assert_int_equal(batch.message.pause_ms, DBR_PUBSUB_NO_PAUSE);
    bytes = dbr_bytes(frame.inner.data + 1, frame.inner.data[0]);
    assert_int_equal(dbr_pubsub_frame_decode(&frame, &arena, bytes), 0);
    assert_int_equal(frame.message.pause_ms, 0);
    dbr_arena_finish(&arena);
    mesh_down(&mesh);
}

/* Opens a batch of 200 bytes. Those behind the first message are `fill`. */
static int open_with(const struct dbr_pubsub_frame *first, uint32_t count, uint8_t fill)
{
    uint8_t bytes[200];
    struct dbr_buf buf = {0};
    struct dbr_batch_reader batch;
    assert_int_equal(dbr_pubsub_frame_encode(&buf, first), 0);
    memset(bytes, fill, sizeof(bytes));
    bytes[0] = (uint8_t)buf.len;
    memcpy(bytes + 1, buf.data, buf.len);
    dbr_buf_finish(&buf);
    const struct dbr_pubsub_frame frame = {.count = count,
                                           .inner = {bytes, sizeof(bytes)}};
    return dbr_batch_open(&batch, &frame);
}

static void malformed_batches_are_refused(void **state)
{
    (void)state;
    const struct dbr_pubsub_header header = {.name = dbr_bytes_str("h")};
    const struct dbr_pubsub_frame good = {.type = DBR_PUBSUB_MESSAGE,
                                          .message = {.number = 1,
                                                      .place = 1,
                                                      .ns = dbr_bytes_str("x"),
                                                      .topic = dbr_bytes_str("t"),
                                                      .headers = &header}};
    struct dbr_pubsub_frame bad[] = {good, good, good, good};
    assert_int_equal(open_with(&good, 4, 0), 0);
    assert_int_equal(open_with(&good, 0, 0), DEBROS_EPROTO);
    assert_int_equal(open_with(&good, 5, 0), DEBROS_EPROTO);   /* too little padding */
    assert_int_equal(open_with(&good, 4, 100), DEBROS_EPROTO); /* too short */
    bad[0].type = DBR_PUBSUB_PUBLISH;
    bad[1].message.n_headers = 1;
    bad[2].message.number = INT64_MAX;
    bad[3].message.position = INT64_MAX;
    for (size_t i = 0; i < DBR_COUNT(bad); i++) {
        assert_int_equal(open_with(&bad[i], 4, 0), DEBROS_EPROTO);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(subscribers_see_the_same_with_fewer_frames),
        cmocka_unit_test(full_and_cut_streams_lose_nothing),
        cmocka_unit_test(an_older_peer_gets_no_batch),
        cmocka_unit_test(the_short_way_gives_the_same_messages),
        cmocka_unit_test(the_pause_travels_in_the_head),
        cmocka_unit_test(malformed_batches_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
