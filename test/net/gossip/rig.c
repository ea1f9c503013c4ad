#include "rig.h"

#include "base/reader.h"

struct rig rig;

static int number_of(const struct dbr_peer_id *id)
{
    int peer = 0;
    while (!dbr_peer_id_equal(&rig.peers[peer].id, id)) {
        assert_true(++peer < RIG_PEERS);
    }
    return peer;
}

static uint64_t open_stream(void *user, const struct dbr_peer_id *peer,
                            enum dbr_gossip_version version, dbr_time now)
{
    (void)user, (void)version, (void)now;
    return RIG_STREAM(number_of(peer)) + 1;
}

static int send_rpc(void *user, uint64_t stream, debros_bytes rpc, dbr_time now)
{
    struct rig_peer *peer = &rig.peers[stream / 2 - 1];
    struct dbr_reader reader;
    size_t len = strlen(peer->got);
    (void)user, (void)now;
    assert_int_equal(stream % 2, 1); /* never the stream of the peer */
    if (peer->is_full) {
        return DEBROS_EBUSY;
    }
    dbr_reader_init(&reader, rpc);
    int field = dbr_reader_u8(&reader) >> 3;
    (void)dbr_reader_uvarint(&reader);
    int inner = dbr_reader_u8(&reader) >> 3;
    assert_true(len + 1 < sizeof(peer->got));
    peer->got[len] = "USMHWGPD"[field == 1   ? dbr_reader_u8(&reader)
                                : field == 2 ? 2
                                             : 2 + inner];
    dbr_buf_clear(&peer->last);
    dbr_buf_add(&peer->last, rpc.data, rpc.len);
    return 0;
}

static void reset(void *user, uint64_t stream, dbr_time now)
{
    (void)user, (void)now;
    rig.peers[stream / 2 - 1].resets++;
}

static bool may(void *user, const struct dbr_peer_id *peer, enum dbr_gossip_right right)
{
    (void)user;
    return !rig.peers[number_of(peer)].is_denied[right];
}

static bool deliver(void *user, const struct dbr_gossip_message *message, dbr_time now)
{
    (void)user, (void)message, (void)now;
    rig.delivered++;
    return true;
}

static uint64_t subscribe(void *user, debros_bytes topic, dbr_time now)
{
    (void)user, (void)topic, (void)now;
    return (uint64_t)++rig.subscriptions;
}

static void unsubscribe(void *user, uint64_t handle, dbr_time now)
{
    (void)user, (void)handle, (void)now;
    rig.subscriptions--;
}

int rig_up(void **state)
{
    const struct dbr_gossip_config config = {NULL, open_stream, send_rpc,  reset,
                                             may,  deliver,     subscribe, unsubscribe};
    (void)state;
    rig = (struct rig){.now = 100000};
    dbr_rng_seed(&rig.rng, 1);
    for (int i = 0; i < RIG_PEERS; i++) {
        dbr_keypair_generate(&rig.peers[i].key, &rig.rng);
        dbr_peer_id_from_key(&rig.peers[i].id, rig.peers[i].key.public_key);
    }
    return dbr_gossip_create(&rig.gossip, &config, &rig.rng);
}

int rig_down(void **state)
{
    (void)state;
    dbr_gossip_destroy(rig.gossip);
    dbr_buf_finish(&rig.message);
    for (int i = 0; i < RIG_PEERS; i++) {
        dbr_buf_finish(&rig.peers[i].last);
    }
    return 0;
}

void rig_meet(int peer)
{
    dbr_gossip_meet(rig.gossip, &rig.peers[peer].id, DBR_GOSSIP_1_2, NULL,
                    RIG_STREAM(peer), rig.now);
}

void rig_join(int n)
{
    for (int i = 0; i < n; i++) {
        rig_meet(i);
        rig_subscribe(i, "t", true);
        assert_got(i, i < 6 ? "SG" : "S");
    }
}

void rig_pass(uint32_t ms)
{
    dbr_time end = rig.now + ms;
    while (dbr_gossip_deadline(rig.gossip) <= end) {
        assert_true(dbr_gossip_deadline(rig.gossip) > rig.now);
        rig.now = dbr_gossip_deadline(rig.gossip);
        dbr_gossip_expire(rig.gossip, rig.now);
    }
    rig.now = end;
}

void rig_rpc(int peer, debros_bytes rpc)
{
    dbr_gossip_recv(rig.gossip, &rig.peers[peer].id, RIG_STREAM(peer), rpc, rig.now);
}

static void put(struct dbr_buf *out, int field, debros_bytes value)
{
    dbr_buf_u8(out, (uint8_t)(field << 3 | 2));
    dbr_buf_uvarint(out, value.len);
    dbr_buf_add(out, value.data, value.len);
}

static void wrap(struct dbr_buf *buf, int field)
{
    struct dbr_buf inner = dbr_buf_take(buf);
    put(buf, field, dbr_bytes(inner.data, inner.len));
    dbr_buf_finish(&inner);
}

static void send_as(int peer, int field, struct dbr_buf *buf)
{
    wrap(buf, field);
    rig_rpc(peer, dbr_bytes(buf->data, buf->len));
    dbr_buf_finish(buf);
}

void rig_subscribe(int peer, const char *topic, bool is_on)
{
    struct dbr_buf buf = {0};
    dbr_buf_u8(&buf, 1 << 3);
    dbr_buf_u8(&buf, is_on);
    put(&buf, 2, dbr_bytes_str(topic));
    send_as(peer, 1, &buf);
}

void rig_control(int peer, enum rig_control kind, debros_bytes id)
{
    struct dbr_buf buf = {0};
    put(&buf, 1, kind == RIG_IWANT || kind == RIG_IDONTWANT ? id : dbr_bytes_str("t"));
    if (kind == RIG_IHAVE) {
        put(&buf, 2, id);
    }
    wrap(&buf, (int)kind);
    send_as(peer, 3, &buf);
}

void rig_publish(int peer, debros_bytes message)
{
    struct dbr_buf buf = {0};
    dbr_buf_add(&buf, message.data, message.len);
    send_as(peer, 2, &buf);
}

debros_bytes rig_message(int author, uint64_t seqno, size_t size)
{
    static uint8_t data[70000];
    dbr_buf_clear(&rig.message);
    assert_int_equal(dbr_gossip_message_sign(&rig.message, &rig.peers[author].key, seqno,
                                             dbr_bytes_str("t"), dbr_bytes(data, size)),
                     0);
    return dbr_bytes(rig.message.data, rig.message.len);
}

debros_bytes rig_id(int author, uint64_t seqno, enum dbr_gossip_form form)
{
    static uint8_t memory[DBR_GOSSIP_ID_MAX];
    struct dbr_gossip_id id = {.seqno = seqno};
    memcpy(id.author, rig.peers[author].key.public_key, sizeof(id.author));
    return dbr_gossip_id_encode(memory, &id, form);
}

void rig_give(debros_bytes bytes)
{
    struct dbr_gossip_message message;
    assert_int_equal(dbr_gossip_message_decode(&message, bytes), 0);
    dbr_gossip_give(rig.gossip, &message, rig.now);
}

struct dbr_gossip_stats rig_stats(int peer)
{
    struct dbr_gossip_stats stats;
    assert_true(dbr_gossip_stats(rig.gossip, &rig.peers[peer].id, &stats));
    return stats;
}
