/* What the swarm reports about a stream: it is open, has a frame, has room, is closed. */
#include "base/alloc.h"
#include "pubsub/beats.h"
#include "pubsub/internal.h"
#include "pubsub/uplink.h"
#include "pubsub/wire/greeting.h"

#define ARENA_CAP (4u << 20) /* memory for decoding the head of a frame */

void dbr_pubsub_opened(struct dbr_pubsub *pubsub, uint64_t stream,
                       const struct dbr_peer_id *peer, enum dbr_pubsub_peer kind,
                       dbr_time now)
{
    struct dbr_pubsub_stream *link = dbr_calloc(1, sizeof(*link));
    if (link != NULL) {
        link->stream = stream;
        HASH_ADD(hh, pubsub->links, stream, sizeof(stream), link);
    }
    if (link == NULL || !dbr_hash_added(link)) {
        dbr_free(link);
        pubsub->config.wire.reset(pubsub->config.wire.user, stream, now);
        return;
    }
    link->peer = *peer;
    link->is_leaf = kind == DBR_PUBSUB_LEAF;
    link->kind = link->is_leaf ? DBR_PUBSUB_CLIENT : kind;
    link->heard_at = link->opened_at = now;
    link->greet_by = dbr_time_add(now, pubsub->config.limits.settle_ms);
    dbr_patterns_init(&link->wants);
    dbr_list_init(&link->replies);
    if (kind == DBR_PUBSUB_MEMBER) {
        link->is_awaited = true;
        pubsub->n_awaited++;
        pubsub->n_members++;
    }
    if (!link->is_leaf) { /* a leaf is greeted when it is accepted */
        dbr_greeting_send(pubsub, link, now);
    }
    dbr_beats_use(pubsub, link, now);
    if (kind == DBR_PUBSUB_SERVER) {
        dbr_tail_plan(pubsub, now);
        dbr_uplink_opened(pubsub, link, now);
        dbr_topics_resume(pubsub, now);
    }
}

void dbr_pubsub_closed(struct dbr_pubsub *pubsub, uint64_t stream, dbr_time now)
{
    struct dbr_pubsub_stream *link = dbr_pubsub_stream_find(pubsub, stream);
    struct dbr_pattern *pattern;
    struct dbr_pattern *tmp;
    if (link == NULL) {
        return;
    }
    HASH_DELETE(hh, pubsub->links, link);
    dbr_presence_cut(pubsub, stream, now);
    if (!dbr_pubsub_has(pubsub, &link->peer)) {
        dbr_greeting_remember(pubsub, link, now);
    }
    dbr_incarnation_disconnected(pubsub, link, now);
    if (link->kind == DBR_PUBSUB_SERVER && pubsub->is_leaf) {
        dbr_missing_begin(pubsub, now);
    }
    if (link->kind == DBR_PUBSUB_CLIENT) {
        HASH_ITER(hh, link->wants.all, pattern, tmp)
        {
            dbr_interest_drop(pubsub,
                              dbr_patterns_find(&pubsub->interest, pattern->ns,
                                                pattern->pattern, pattern->group),
                              now);
        }
        dbr_pubsub_pending_client_left(pubsub, stream);
        dbr_replays_client_left(pubsub, stream);
        dbr_catch_ups_drop(pubsub, link);
    }
    pubsub->n_awaited -= link->is_awaited;
    pubsub->n_members -= link->kind == DBR_PUBSUB_MEMBER;
    dbr_pubsub_stream_destroy(link);
    dbr_pubsub_pending_look(pubsub, now);
}

int dbr_pubsub_recv(struct dbr_pubsub *pubsub, uint64_t stream, debros_bytes bytes,
                    dbr_time now)
{
    struct dbr_pubsub_stream *link = dbr_pubsub_stream_find(pubsub, stream);
    struct dbr_pubsub_frame frame;
    struct dbr_arena arena;
    if (link == NULL || link->is_dead) {
        return 0;
    }
    link->heard_at = now;
    link->beats_unanswered = 0;
    dbr_arena_init(&arena, ARENA_CAP);
    int err = dbr_pubsub_frame_decode(&frame, &arena, bytes);
    if (err == 0 && frame.refusal.len > 0 && !pubsub->config.is_client) {
        err = DEBROS_EPROTO;
    }
    if (err == 0 && !dbr_held_add(pubsub, link, &frame, bytes, now)) {
        err = dbr_pubsub_stream_take(pubsub, link, &frame, now);
    }
    dbr_arena_finish(&arena);
    return err;
}

void dbr_pubsub_writable(struct dbr_pubsub *pubsub, uint64_t stream, dbr_time now)
{
    struct dbr_pubsub_stream *link = dbr_pubsub_stream_find(pubsub, stream);
    if (link == NULL || link->is_dead) {
        return;
    }
    link->is_blocked = false;
    if (link->kind == DBR_PUBSUB_SERVER) {
        dbr_pubsub_stream_send_replies(pubsub, link, now);
        dbr_uplink_send(pubsub, now);
    } else if (link->has_greeted && !link->is_catching_up) {
        dbr_pubsub_stream_pump(pubsub, link, now);
    } else {
        dbr_pubsub_stream_send_replies(pubsub, link, now);
    }
    dbr_pubsub_pending_look(pubsub, now);
}
