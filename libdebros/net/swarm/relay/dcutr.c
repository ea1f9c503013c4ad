#include "swarm/relay/dcutr.h"

#include "base/check.h"
#include "base/proto.h"
#include "dcutr.pb-c.h"

#define UNPACKED_MAX ((size_t)64 * 1024)

/* ---- Messages -------------------------------------------------------------- */

void dbr_dcutr_encode(struct dbr_buf *out, const struct dbr_dcutr_message *message)
{
    DbrPb__HolePunch pb = DBR_PB__HOLE_PUNCH__INIT;
    ProtobufCBinaryData addrs[DBR_DCUTR_ADDRS_MAX];
    dbr_assert(message->n_addrs <= DBR_DCUTR_ADDRS_MAX);
    for (size_t i = 0; i < message->n_addrs; i++) {
        const struct dbr_multiaddr *addr = &message->addrs[i];
        addrs[i] = dbr_proto_bytes(dbr_bytes(addr->bytes, addr->len));
    }
    pb.has_type = true;
    pb.type = message->type;
    pb.n_obs_addrs = message->n_addrs;
    pb.obs_addrs = addrs;
    dbr_proto_pack_frame(&pb.base, out);
}

int dbr_dcutr_decode(struct dbr_dcutr_message *message, debros_bytes body)
{
    struct dbr_arena arena;
    if (body.len > DBR_DCUTR_MESSAGE_MAX) {
        return DEBROS_EPROTO;
    }
    dbr_arena_init(&arena, UNPACKED_MAX);
    const DbrPb__HolePunch *pb =
        dbr_proto_unpack(&dbr_pb__hole_punch__descriptor, &arena, body);
    if (pb == NULL || (pb->type != DBR_DCUTR_CONNECT && pb->type != DBR_DCUTR_SYNC)) {
        dbr_arena_finish(&arena);
        return DEBROS_EPROTO;
    }
    message->type = (enum dbr_dcutr_type)pb->type;
    message->n_addrs = 0;
    for (size_t i = 0; i < pb->n_obs_addrs && message->n_addrs < DBR_DCUTR_ADDRS_MAX;
         i++) {
        struct dbr_multiaddr *addr = &message->addrs[message->n_addrs];
        if (dbr_multiaddr_from_bytes(addr, dbr_proto_view(pb->obs_addrs[i])) == 0) {
            message->n_addrs++;
        }
    }
    dbr_arena_finish(&arena);
    return 0;
}

/* ---- The machine ----------------------------------------------------------- */

static void enter(struct dbr_dcutr *dcutr, enum dbr_dcutr_state state, dbr_time now,
                  uint64_t ms)
{
    dcutr->state = state;
    dcutr->deadline = dbr_time_add(now, ms);
}

/* The machine never learns of a success: then its circuit is closed. */
static void end_try(struct dbr_dcutr *dcutr, dbr_time now)
{
    if (!dcutr->is_initiator) {
        dcutr->state = DBR_DCUTR_IDLE;
        dcutr->deadline = DBR_TIME_NEVER;
    } else if (dcutr->tries < DBR_DCUTR_TRIES) {
        enter(dcutr, DBR_DCUTR_IDLE, now, DBR_DCUTR_TRY_MS);
    } else {
        uint32_t pause_ms =
            dcutr->pause_ms == 0 ? DBR_DCUTR_PAUSE_MIN_MS : 2 * dcutr->pause_ms;
        dcutr->pause_ms =
            pause_ms < DBR_DCUTR_PAUSE_MAX_MS ? pause_ms : DBR_DCUTR_PAUSE_MAX_MS;
        dcutr->tries = 0;
        dcutr->n_pauses++;
        enter(dcutr, DBR_DCUTR_IDLE, now, dcutr->pause_ms);
    }
}

/* A router that answers with a reset ends a dial that comes too early, so its own side
 * must dial first. The tries take turns: both at once, the responder first, the initiator
 * first. A failed try can spoil the next ones, so each pause changes the first turn. */
static uint64_t wait_ms(const struct dbr_dcutr *dcutr, uint64_t rtt_ms)
{
    const uint64_t turns[] = {rtt_ms / 2, rtt_ms + DBR_DCUTR_SKEW_MS, 0};
    return turns[(dcutr->n_pauses + dcutr->tries - 1) % DBR_COUNT(turns)];
}

void dbr_dcutr_init(struct dbr_dcutr *dcutr, bool is_initiator, dbr_time now)
{
    *dcutr = (struct dbr_dcutr){
        .is_initiator = is_initiator,
        .deadline = is_initiator ? dbr_time_add(now, DBR_DCUTR_FIRST_MS) : DBR_TIME_NEVER,
    };
}

enum dbr_dcutr_action dbr_dcutr_recv(struct dbr_dcutr *dcutr, enum dbr_dcutr_type type,
                                     dbr_time now)
{
    if (type == DBR_DCUTR_CONNECT && dcutr->state == DBR_DCUTR_ASKED) {
        enter(dcutr, DBR_DCUTR_SYNCED, now, wait_ms(dcutr, now - dcutr->asked_at));
        return DBR_DCUTR_SEND_SYNC;
    }
    if (type == DBR_DCUTR_CONNECT && dcutr->state == DBR_DCUTR_IDLE &&
        !dcutr->is_initiator) {
        enter(dcutr, DBR_DCUTR_ANSWERED, now, DBR_DCUTR_ANSWER_MS);
        return DBR_DCUTR_ANSWER;
    }
    if (type == DBR_DCUTR_SYNC && dcutr->state == DBR_DCUTR_ANSWERED) {
        end_try(dcutr, now);
        return DBR_DCUTR_DIAL;
    }
    dbr_dcutr_lost(dcutr, now);
    return DBR_DCUTR_RESET;
}

void dbr_dcutr_lost(struct dbr_dcutr *dcutr, dbr_time now)
{
    if (dcutr->state == DBR_DCUTR_ASKED || dcutr->state == DBR_DCUTR_ANSWERED) {
        end_try(dcutr, now);
    }
}

dbr_time dbr_dcutr_deadline(const struct dbr_dcutr *dcutr)
{
    return dcutr->deadline;
}

enum dbr_dcutr_action dbr_dcutr_expire(struct dbr_dcutr *dcutr, dbr_time now)
{
    if (now < dcutr->deadline) {
        return DBR_DCUTR_NOTHING;
    }
    if (dcutr->state == DBR_DCUTR_IDLE) {
        dcutr->tries++;
        dcutr->asked_at = now;
        enter(dcutr, DBR_DCUTR_ASKED, now, DBR_DCUTR_ANSWER_MS);
        return DBR_DCUTR_ASK;
    }
    bool is_synced = dcutr->state == DBR_DCUTR_SYNCED;
    end_try(dcutr, now);
    return is_synced ? DBR_DCUTR_DIAL : DBR_DCUTR_RESET;
}
