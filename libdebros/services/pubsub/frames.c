/* Passes each received frame to the part that handles its type. */
#include "pubsub/beats.h"
#include "pubsub/follow.h"
#include "pubsub/internal.h"
#include "pubsub/rights.h"
#include "pubsub/uplink.h"
#include "pubsub/wire/batch.h"
#include "pubsub/wire/greeting.h"

static int recv_message(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                        struct dbr_pubsub_message *message, dbr_time now)
{
    if (link->kind == DBR_PUBSUB_CLIENT || dbr_peer_id_is_none(&message->author)) {
        return DEBROS_EPROTO;
    }
    link->had = message->position;
    message->boot = link->boot;
    message->repeat_ms = 0;
    /* An older server sends its catch-up in the same way. */
    message->is_live =
        link->kind == DBR_PUBSUB_MEMBER || link->revision >= DBR_AGES_REVISION;
    (void)dbr_relay(pubsub, message, false, now);
    return 0;
}

static int recv_batch(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      const struct dbr_pubsub_frame *frame, dbr_time now)
{
    struct dbr_batch_reader batch;
    int err = dbr_batch_open(&batch, frame);
    for (bool has_one = err == 0; has_one; has_one = err == 0 && dbr_batch_next(&batch)) {
        batch.message.has_next = true;
        uint64_t next = pubsub->recent.next;
        err = recv_message(pubsub, link, &batch.message, now);
        batch.message.position = link->had; /* the ring has put its own there */
        if (err == 0 && (pubsub->config.is_client || pubsub->recent.next > next)) {
            dbr_follow_batch(pubsub, &batch, now);
            link->had = batch.message.position;
        }
    }
    dbr_pubsub_streams_pump(pubsub, now);
    return err;
}

static int recv_publish(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                        struct dbr_pubsub_frame *frame, dbr_time now)
{
    struct dbr_pubsub_message *message = &frame->message;
    uint64_t number = message->number;
    if (dbr_pubsub_is_client(link)) {
        message->author = link->peer; /* ignore the author in the message */
    }
    if (link->kind != DBR_PUBSUB_CLIENT || dbr_peer_id_is_none(&message->author)) {
        return DEBROS_EPROTO;
    }
    message->leaf = link->is_leaf ? link->stream : 0;
    struct dbr_pubsub_pending *waiter =
        dbr_pubsub_pending_add(pubsub, DBR_PUBSUB_CLIENT_ACKED);
    if (waiter == NULL || dbr_publish_accept(pubsub, message, waiter, now) != 0) {
        if (waiter != NULL) {
            dbr_pubsub_pending_drop(pubsub, waiter);
        }
        dbr_pubsub_stream_end(pubsub, link, now); /* the peer will send it again */
        return 0;
    }
    waiter->stream = link->stream;
    waiter->id = number;
    dbr_uplink_send(pubsub, now);
    dbr_pubsub_pending_look(pubsub, now);
    return 0;
}

static int recv_synced(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                       const struct dbr_pubsub_frame *frame, dbr_time now)
{
    link->synced = frame->id;
    if (link->late_since == 0 && frame->missing_ms != 0) {
        pubsub->failed_at = now;
    }
    link->late_since = frame->missing_ms == 0    ? 0
                       : frame->missing_ms < now ? now - frame->missing_ms
                                                 : 1;
    if (link->late_since != 0) {
        pubsub->disturbed = pubsub->subscribed;
    }
    if (pubsub->is_leaf && link->kind == DBR_PUBSUB_SERVER && link->late_since != 0) {
        dbr_missing_since(pubsub, link->late_since, now);
    }
    if (frame->status != 0 && link->kind == DBR_PUBSUB_SERVER) {
        dbr_refusal_of_sync(pubsub, frame->id, frame->status, now);
    }
    dbr_pubsub_pending_look(pubsub, now);
    return 0;
}

static int recv_ack(struct dbr_pubsub *pubsub, const struct dbr_pubsub_frame *frame,
                    dbr_time now)
{
    struct dbr_pubsub_pending *waiter;
    int err = dbr_uplink_acked(&waiter, pubsub, frame, now);
    if (err != 0) {
        return err;
    }
    if (frame->refusal.len > 0) {
        if (waiter != NULL) {
            dbr_pubsub_pending_deny(pubsub, waiter, frame->refusal);
        }
    } else if (pubsub->is_leaf) {
        if (waiter != NULL) {
            waiter->peers += frame->peers + (frame->subscribers > 0);
        }
        dbr_pubsub_pending_look(pubsub, now);
    } else if (waiter != NULL) {
        waiter->subscribers += frame->subscribers;
        waiter->peers += frame->peers;
        if (dbr_list_is_empty(&waiter->unacked)) {
            dbr_pubsub_pending_sent(pubsub, waiter);
        }
    }
    return 0;
}

int dbr_pubsub_stream_take(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                           struct dbr_pubsub_frame *frame, dbr_time now)
{
    if (!dbr_rights_allow(pubsub, link, frame, now)) {
        return 0;
    }
    if (frame->type != DBR_PUBSUB_BEAT) {
        dbr_beats_use(pubsub, link, now);
    }
    switch (frame->type) {
    case DBR_PUBSUB_BEAT:
        dbr_beats_recv(pubsub, link, frame, now);
        return 0;
    case DBR_PUBSUB_HELLO:
        return dbr_greeting_recv(pubsub, link, frame, now);
    case DBR_PUBSUB_INTEREST:
        if (frame->refusal.len > 0) {
            dbr_refusal_of_interests(pubsub, frame, now);
            return 0;
        }
        return dbr_interest_recv(pubsub, link, frame, now);
    case DBR_PUBSUB_SYNCED:
        return recv_synced(pubsub, link, frame, now);
    case DBR_PUBSUB_MESSAGE:
        return recv_message(pubsub, link, &frame->message, now);
    case DBR_PUBSUB_BATCH:
        return recv_batch(pubsub, link, frame, now);
    case DBR_PUBSUB_PUBLISH:
        return recv_publish(pubsub, link, frame, now);
    case DBR_PUBSUB_ACK:
        return link->kind == DBR_PUBSUB_SERVER ? recv_ack(pubsub, frame, now)
                                               : DEBROS_EPROTO;
    case DBR_PUBSUB_LIST:
        dbr_topics_tell(pubsub, link, frame, now);
        return 0;
    case DBR_PUBSUB_PRESENT:
        return dbr_presence_recv(pubsub, link, frame, now);
    case DBR_PUBSUB_TO_GROUP:
        return dbr_groups_recv(pubsub, link, frame, now);
    case DBR_PUBSUB_REPLAY:
    case DBR_PUBSUB_REPLAYED:
        return dbr_replay_recv(pubsub, link, frame, now);
    case DBR_PUBSUB_TOPICS:
        return link->kind == DBR_PUBSUB_SERVER ? dbr_topics_told(pubsub, frame, now)
                                               : DEBROS_EPROTO;
    }
    return DEBROS_EPROTO;
}
