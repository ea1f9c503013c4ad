/* Gossipsub RPCs of two peers: byte 0 of each chooses the peer and a pause, byte 1 is its
 * length. Each is also read as a message, an id and a list of peers. */
#include "base/check.h"
#include "base/reader.h"
#include "frame/request.h"
#include "fuzz.h"
#include "gossip/gossip.h"
#include "messaging/gossip_peers.h"

static uint64_t open_stream(void *user, const struct dbr_peer_id *peer,
                            enum dbr_gossip_version version, dbr_time now)
{
    (void)user, (void)peer, (void)version, (void)now;
    return 2;
}

/* Some sends find the stream full. */
static int send_rpc(void *user, uint64_t stream, debros_bytes rpc, dbr_time now)
{
    (void)stream, (void)rpc, (void)now;
    return ++*(unsigned *)user % 7 == 0 ? DEBROS_EBUSY : 0;
}

static void ignore(void *user, uint64_t number, dbr_time now)
{
    (void)user, (void)number, (void)now;
}

static bool may(void *user, const struct dbr_peer_id *peer, enum dbr_gossip_right right)
{
    (void)user, (void)peer, (void)right;
    return true;
}

static bool deliver(void *user, const struct dbr_gossip_message *message, dbr_time now)
{
    (void)user, (void)now;
    dbr_assert(dbr_gossip_message_verify(message) == 0);
    return true;
}

static uint64_t subscribe(void *user, debros_bytes topic, dbr_time now)
{
    (void)user, (void)now;
    return topic.len % 3;
}

static void read_peers(debros_bytes bytes)
{
    struct dbr_request request = {0};
    dbr_arena_init(&request.arena, 0);
    (void)dbr_gossip_peers_decode(&request, bytes, NULL);
    dbr_arena_finish(&request.arena);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    unsigned sent = 0;
    const struct dbr_gossip_config config = {&sent, open_stream, send_rpc,  ignore,
                                             may,   deliver,     subscribe, ignore};
    struct dbr_peer_id peers[2];
    struct dbr_gossip *gossip;
    struct dbr_reader reader;
    struct dbr_rng rng;
    dbr_time now = 1000;
    dbr_rng_seed(&rng, 1);
    dbr_assert(dbr_gossip_create(&gossip, &config, &rng) == 0);
    for (uint8_t i = 0; i < 2; i++) {
        dbr_peer_id_from_key(&peers[i], (uint8_t[DBR_PUBLIC_KEY_SIZE]){i});
        dbr_gossip_meet(gossip, &peers[i], DBR_GOSSIP_1_2, NULL, 1, now);
    }
    dbr_reader_init(&reader, dbr_bytes(data, size));
    while (dbr_reader_left(&reader) > 2) {
        struct dbr_gossip_message message;
        enum dbr_gossip_form form;
        uint8_t choice = dbr_reader_u8(&reader);
        size_t len = dbr_reader_u8(&reader);
        debros_bytes bytes = dbr_reader_bytes(
            &reader, len < dbr_reader_left(&reader) ? len : dbr_reader_left(&reader));
        dbr_gossip_recv(gossip, &peers[choice % 2], 1, bytes, now);
        read_peers(bytes);
        (void)dbr_gossip_id_decode(&message.id, &form, bytes);
        if (dbr_gossip_message_decode(&message, bytes) == 0) {
            dbr_gossip_give(gossip, &message, now);
        }
        now += choice / 2 * 500u;
        dbr_gossip_expire(gossip, now);
    }
    dbr_gossip_destroy(gossip);
    return 0;
}
