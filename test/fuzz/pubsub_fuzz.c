/* Frames of /debros/pubsub/1.0.0 to a member with a neighbour and a guest, and to a
 * client of it: byte 0 of each is the stream, two bytes its length. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/reader.h"
#include "fuzz.h"
#include "pubsub/pubsub.h"

enum { NEIGHBOUR = 1, GUEST, HOST, STREAMS };

/* Some sends find the stream full. */
static int send_frame(void *user, uint64_t stream, debros_bytes frame, dbr_time now)
{
    uint64_t *sent = user;
    struct dbr_pubsub_frame out;
    struct dbr_arena arena;
    (void)now;
    dbr_arena_init(&arena, 0);
    dbr_assert(dbr_pubsub_frame_decode(&out, &arena, frame) == 0); /* what we write */
    dbr_arena_finish(&arena);
    return ++*sent % 7 == 0 && stream != HOST ? DEBROS_EBUSY : 0;
}

static void reset(void *user, uint64_t stream, dbr_time now)
{
    (void)user;
    (void)stream;
    (void)now;
}

static int check(void *user, const struct dbr_peer_id *client,
                 enum dbr_pubsub_action action, debros_bytes ns, debros_detail *why)
{
    (void)user;
    (void)client;
    (void)action;
    return dbr_bytes_equal(ns, dbr_bytes_str("x"))
               ? 0
               : dbr_detail_set(why, DEBROS_EACCES, "no");
}

static struct dbr_pubsub *create(uint64_t *sent, struct dbr_rng *rng, bool is_client)
{
    struct dbr_pubsub *pubsub;
    const char *why;
    const struct dbr_pubsub_wish wish = {.last = 2};
    const debros_post post = {.topic = "a.b"};
    struct dbr_pubsub_config config = {
        .is_client = is_client,
        .check = check,
        .wire = {.user = sent, .send = send_frame, .reset = reset}};
    dbr_pubsub_limits_default(&config.limits);
    config.limits.recent = 4096;
    config.limits.sequences = 4;
    config.limits.patterns = 4;
    dbr_assert(dbr_pubsub_create(&pubsub, &config, rng, 1000) == 0);
    dbr_assert(dbr_pubsub_subscribe(pubsub, 1, 1, "x", "a.>", &wish, &why, 1000) == 0);
    dbr_assert(dbr_pubsub_publish(pubsub, 2, NULL, "x", &post, 1, &why, 1000) == 0);
    dbr_assert(dbr_pubsub_topics(pubsub, 3, "x", &why, 1000) == 0);
    return pubsub;
}

static void drain(struct dbr_pubsub *pubsub)
{
    struct dbr_pubsub_event event;
    while (dbr_pubsub_poll(pubsub, &event)) {
        dbr_event_destroy(event.event);
        dbr_free(event.topics);
        dbr_free(event.refusal);
    }
}

/* `second`: what the neighbour is to the member. */
static void run(const uint8_t *data, size_t size, enum dbr_pubsub_peer second)
{
    struct dbr_peer_id peers[STREAMS];
    for (uint8_t i = 0; i < STREAMS; i++) {
        const uint8_t key[DBR_PUBLIC_KEY_SIZE] = {i};
        dbr_peer_id_from_key(&peers[i], key);
    }
    struct dbr_reader r;
    struct dbr_rng rng;
    uint64_t sent = 0;
    dbr_rng_seed(&rng, 1);
    struct dbr_pubsub *member = create(&sent, &rng, false);
    struct dbr_pubsub *client = create(&sent, &rng, true);
    dbr_pubsub_set_leaf(member, second == DBR_PUBSUB_SERVER, 1000);
    dbr_pubsub_opened(member, NEIGHBOUR, &peers[NEIGHBOUR], second, 1000);
    dbr_pubsub_opened(member, GUEST, &peers[GUEST], DBR_PUBSUB_CLIENT, 1000);
    dbr_pubsub_opened(client, HOST, &peers[HOST], DBR_PUBSUB_SERVER, 1000);
    dbr_reader_init(&r, dbr_bytes(data, size));
    while (dbr_reader_left(&r) > 3) {
        uint64_t stream = 1 + dbr_reader_u8(&r) % 3;
        size_t len = dbr_reader_be16(&r);
        struct dbr_pubsub *to = stream == HOST ? client : member;
        len = len < dbr_reader_left(&r) ? len : dbr_reader_left(&r);
        if (dbr_pubsub_recv(to, stream, dbr_reader_bytes(&r, len), 1000) != 0) {
            dbr_pubsub_closed(to, stream, 1000);
        } else {
            dbr_pubsub_writable(to, stream, 1000);
        }
        drain(to);
    }
    dbr_pubsub_destroy(member);
    dbr_pubsub_destroy(client);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    run(data, size, DBR_PUBSUB_MEMBER);
    run(data, size, DBR_PUBSUB_LEAF);
    run(data, size, DBR_PUBSUB_SERVER);
    return 0;
}
