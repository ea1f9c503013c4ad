#include "swarm/peer_store/codec.h"

#include <string.h>

#include "base/proto.h"
#include "base/reader.h"
#include "crypto/hash.h"
#include "peer_store.pb-c.h"

#define MAGIC        "DBBOOK01"
#define MAGIC_SIZE   8u
#define CRC_SIZE     4u
#define UNPACKED_MAX (64u * 1024)

/* ---- Encoding -------------------------------------------------------------- */

/* How a kind of address is stored; false: it is not stored. */
static bool kept_as(const struct dbr_addr *addr, uint32_t *source)
{
    bool is_found = addr->source == DBR_ADDR_GIVEN && addr->worked;
    *source = is_found ? DBR_ADDR_IDENTIFIED : addr->source;
    return *source == DBR_ADDR_IDENTIFIED || *source == DBR_ADDR_SIGNED;
}

static bool fill_addr(DbrPb__StoredAddr *out, const struct dbr_peer_store *store,
                      const struct dbr_stored_peer *peer, const struct dbr_addr *addr,
                      dbr_time now, uint64_t wall_ms)
{
    dbr_pb__stored_addr__init(out);
    if (!kept_as(addr, &out->source)) {
        return false;
    }
    bool is_fresh = peer->is_connected || addr->until == DBR_TIME_NEVER;
    uint64_t left = is_fresh
                        ? dbr_peer_store_ttl(store, (enum dbr_addr_source)out->source)
                    : addr->until > now ? addr->until - now
                                        : 0;
    out->addr = dbr_proto_bytes(dbr_bytes(addr->bytes, addr->len));
    out->until_ms = wall_ms + left;
    out->worked = addr->worked;
    out->fails = addr->fails;
    return left > 0;
}

static void encode_peer(struct dbr_buf *out, const struct dbr_peer_store *store,
                        const struct dbr_stored_peer *peer, dbr_time now,
                        uint64_t wall_ms)
{
    DbrPb__StoredPeer message = DBR_PB__STORED_PEER__INIT;
    DbrPb__StoredAddr items[DBR_ADDRS_LEARNED];
    DbrPb__StoredAddr *list[DBR_ADDRS_LEARNED];
    message.id = dbr_proto_bytes(dbr_bytes(peer->id.bytes, peer->id.len));
    message.seq = peer->seq;
    message.seen_ms = peer->seen_ms;
    message.rtt_us = peer->rtt_us;
    message.successes = peer->successes;
    message.failures = peer->failures;
    message.addrs = list;
    /* With given ones, they can be more than a start reads. Those that work stay. */
    size_t n_working = 0; /* and not written yet */
    for (size_t i = 0; i < peer->addrs.n; i++) {
        n_working += peer->addrs.items[i]->worked;
    }
    for (size_t i = 0; i < peer->addrs.n && message.n_addrs < DBR_COUNT(items); i++) {
        const struct dbr_addr *addr = peer->addrs.items[i];
        DbrPb__StoredAddr *item = &items[message.n_addrs];
        n_working -= addr->worked;
        if ((addr->worked || message.n_addrs + n_working < DBR_COUNT(items)) &&
            fill_addr(item, store, peer, addr, now, wall_ms)) {
            list[message.n_addrs++] = item;
        }
    }
    if (message.n_addrs > 0) {
        dbr_proto_pack_frame(&message.base, out);
    }
}

int dbr_peer_store_encode(struct dbr_buf *out, const struct dbr_peer_store *store,
                          dbr_time now, uint64_t wall_ms)
{
    const struct dbr_stored_peer *peer;
    const struct dbr_stored_peer *tmp;
    size_t start = out->len;
    dbr_buf_add(out, MAGIC, MAGIC_SIZE);
    HASH_ITER(hh, store->table, peer, tmp)
    {
        encode_peer(out, store, peer, now, wall_ms);
    }
    if (!out->failed) {
        dbr_buf_le32(out, dbr_crc32c(0, out->data + start, out->len - start));
    }
    return out->failed ? DEBROS_ENOMEM : 0;
}

/* ---- Decoding -------------------------------------------------------------- */

/* Returns the part between the magic number and the checksum. */
static bool open_bytes(debros_bytes bytes, debros_bytes *frames)
{
    struct dbr_reader r;
    if (bytes.len < MAGIC_SIZE + CRC_SIZE || memcmp(bytes.data, MAGIC, MAGIC_SIZE) != 0) {
        return false;
    }
    size_t body = bytes.len - CRC_SIZE;
    dbr_reader_init(&r, dbr_bytes(bytes.data + body, CRC_SIZE));
    *frames = dbr_bytes(bytes.data + MAGIC_SIZE, body - MAGIC_SIZE);
    return dbr_reader_le32(&r) == dbr_crc32c(0, bytes.data, body);
}

static int take_addr(struct dbr_peer_store *store, struct dbr_stored_peer *peer,
                     const DbrPb__StoredAddr *message, dbr_time now, uint64_t wall_ms)
{
    struct dbr_multiaddr addr;
    enum dbr_addr_source source =
        message->source == DBR_ADDR_SIGNED ? DBR_ADDR_SIGNED : DBR_ADDR_IDENTIFIED;
    if (message->until_ms <= wall_ms ||
        dbr_multiaddr_from_bytes(&addr, dbr_proto_view(message->addr)) != 0 ||
        !dbr_peer_store_accepts(store, &peer->id, &addr, source, false)) {
        return 0;
    }
    /* If the clock was wrong, no address may live longer than its limit. */
    uint64_t left = message->until_ms - wall_ms;
    uint64_t most = dbr_peer_store_ttl(store, source);
    if (dbr_addrs_add(&peer->addrs, store->config.limits.addrs, &addr, source,
                      dbr_time_add(now, left < most ? left : most)) ==
        DBR_ADDRS_NO_MEMORY) {
        return DEBROS_ENOMEM;
    }
    struct dbr_addr *added = dbr_addrs_find(&peer->addrs, &addr);
    if (added != NULL) {
        added->worked = added->worked || message->worked;
        added->fails =
            message->fails < UINT16_MAX ? (uint16_t)message->fails : UINT16_MAX;
    }
    return 0;
}

/* A peer that is not usable, or finds no room, is skipped. */
static int take_peer(struct dbr_peer_store *store, const DbrPb__StoredPeer *message,
                     dbr_time now, uint64_t wall_ms)
{
    struct dbr_peer_id id;
    struct dbr_stored_peer *peer;
    if (dbr_peer_id_from_bytes(&id, dbr_proto_view(message->id)) != 0) {
        return 0;
    }
    int err = dbr_peer_store_get(store, &id, DBR_ADDR_IDENTIFIED, &peer);
    if (err != 0) {
        return err == DEBROS_ENOMEM ? err : 0;
    }
    peer->seq = message->seq > peer->seq ? message->seq : peer->seq;
    if (!peer->is_connected) {
        peer->seen_ms = message->seen_ms < wall_ms ? message->seen_ms : wall_ms;
        peer->rtt_us = message->rtt_us;
        peer->successes = message->successes;
        peer->failures = message->failures;
    }
    for (size_t i = 0; i < message->n_addrs && err == 0; i++) {
        err = take_addr(store, peer, message->addrs[i], now, wall_ms);
    }
    dbr_peer_store_settle(store, peer);
    return err;
}

static int take_frame(struct dbr_peer_store *store, debros_bytes frame, bool is_trial,
                      dbr_time now, uint64_t wall_ms)
{
    struct dbr_arena arena;
    dbr_arena_init(&arena, UNPACKED_MAX);
    const DbrPb__StoredPeer *message =
        dbr_proto_unpack(&dbr_pb__stored_peer__descriptor, &arena, frame);
    int err = message == NULL ? DEBROS_EPROTO
              : is_trial      ? 0
                              : take_peer(store, message, now, wall_ms);
    dbr_arena_finish(&arena);
    return err;
}

static int take_frames(struct dbr_peer_store *store, debros_bytes frames, bool is_trial,
                       dbr_time now, uint64_t wall_ms)
{
    int err = 0;
    while (frames.len > 0 && err == 0) {
        debros_bytes frame;
        size_t used;
        if (dbr_frame_decode(frames, DBR_STORED_PEER_MAX, &frame, &used) != 1) {
            return DEBROS_EPROTO;
        }
        err = take_frame(store, frame, is_trial, now, wall_ms);
        frames = dbr_bytes(frames.data + used, frames.len - used);
    }
    return err;
}

int dbr_peer_store_decode(struct dbr_peer_store *store, debros_bytes bytes, dbr_time now,
                          uint64_t wall_ms)
{
    debros_bytes frames;
    if (bytes.len > DBR_PEER_STORE_BYTES_MAX) {
        return DEBROS_ELIMIT;
    }
    if (!open_bytes(bytes, &frames)) {
        return DEBROS_EPROTO;
    }
    /* First checks whether everything can be decoded, then stores it. */
    int err = take_frames(store, frames, true, now, wall_ms);
    return err == 0 ? take_frames(store, frames, false, now, wall_ms) : err;
}
