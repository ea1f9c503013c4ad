#include "pubsub/wire/message_pb.h"

#include "base/proto.h"
#include "pubsub.pb-c.h"

/* ---- Out ------------------------------------------------------------------------- */

static int build_interest(DbrPb__PubsubInterest *out, struct dbr_arena *arena,
                          const struct dbr_pubsub_frame *frame)
{
    size_t n = frame->n_interests;
    DbrPb__PubsubPattern *items = dbr_arena_calloc(arena, n + 1, sizeof(*items));
    out->pattern = dbr_arena_calloc(arena, n + 1, sizeof(*out->pattern));
    if (items == NULL || out->pattern == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        const struct dbr_interest *from = &frame->interests[i];
        dbr_pb__pubsub_pattern__init(&items[i]);
        items[i].ns = dbr_proto_bytes(from->ns);
        items[i].pattern = dbr_proto_bytes(from->pattern);
        items[i].group = dbr_proto_bytes(from->group);
        items[i].age_ms = from->age_ms;
        items[i].over = from->over;
        out->pattern[i] = &items[i];
    }
    out->id = frame->id;
    out->n_pattern = n;
    return 0;
}

static int build_topics(DbrPb__PubsubTopics *out, struct dbr_arena *arena,
                        const struct dbr_pubsub_frame *frame)
{
    size_t n = frame->n_topics;
    DbrPb__PubsubTopic *items = dbr_arena_calloc(arena, n + 1, sizeof(*items));
    out->topic = dbr_arena_calloc(arena, n + 1, sizeof(*out->topic));
    if (items == NULL || out->topic == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        dbr_pb__pubsub_topic__init(&items[i]);
        items[i].pattern = dbr_proto_bytes(frame->topics[i].pattern);
        items[i].peers = frame->topics[i].peers;
        items[i].group = dbr_proto_bytes(frame->topics[i].group);
        out->topic[i] = &items[i];
    }
    out->id = frame->id;
    out->n_topic = n;
    return 0;
}

static int build_message(DbrPb__PubsubMessage *out, struct dbr_arena *arena,
                         const struct dbr_pubsub_message *message)
{
    size_t n = message->n_headers;
    DbrPb__PubsubHeader *items = dbr_arena_calloc(arena, n + 1, sizeof(*items));
    out->header = dbr_arena_calloc(arena, n + 1, sizeof(*out->header));
    if (items == NULL || out->header == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; i < n; i++) {
        dbr_pb__pubsub_header__init(&items[i]);
        items[i].name = dbr_proto_bytes(message->headers[i].name);
        items[i].value = dbr_proto_bytes(message->headers[i].value);
        out->header[i] = &items[i];
    }
    out->n_header = n;
    out->position = message->position;
    out->session = message->session;
    out->number = message->number;
    out->place = message->place;
    out->time_ms = message->time_ms;
    out->pause_ms = message->pause_ms;
    out->repeat_ms = message->repeat_ms;
    out->author = dbr_proto_bytes(dbr_bytes(message->author.bytes, message->author.len));
    out->ns = dbr_proto_bytes(message->ns);
    out->topic = dbr_proto_bytes(message->topic);
    return 0;
}

/* One message of each kind: the memory that the frame points to while it is encoded. */
struct parts {
    DbrPb__PubsubHello hello;
    DbrPb__PubsubInterest interest;
    DbrPb__PubsubSynced synced;
    DbrPb__PubsubMessage message;
    DbrPb__PubsubTaken taken;
    DbrPb__PubsubList list;
    DbrPb__PubsubTopics topics;
    DbrPb__PubsubReplay replay;
    DbrPb__PubsubReplayed replayed;
    DbrPb__PubsubGiven given;
    DbrPb__PubsubPresent present;
    DbrPb__PubsubBeat beat;
    DbrPb__PubsubBatch batch;
};

static void build_hello(DbrPb__PubsubHello *out, const struct dbr_pubsub_frame *frame)
{
    out->id = frame->id;
    out->boot = frame->boot;
    out->patterns = frame->patterns;
    out->had_boot = frame->had_boot;
    out->had_position = frame->had_position;
    out->missing_ms = frame->missing_ms;
    out->client = frame->is_client;
    out->tails = frame->takes_tails;
    out->revision = frame->revision;
    out->leaf = frame->is_leaf;
}

static void build_replay(DbrPb__PubsubReplay *out, const struct dbr_pubsub_frame *frame)
{
    out->id = frame->id;
    out->ns = dbr_proto_bytes(frame->ns);
    out->pattern = dbr_proto_bytes(frame->pattern);
    out->last = frame->last;
    out->since_ms = frame->since_ms;
    out->urgent = frame->is_urgent;
    out->boot = frame->boot;
    out->position = frame->had_position;
}

static void build_replayed(DbrPb__PubsubReplayed *out,
                           const struct dbr_pubsub_frame *frame)
{
    out->id = frame->id;
    out->is_end = frame->is_end;
    out->boot = frame->boot;
    out->is_alive = frame->is_alive;
    out->partial = frame->is_partial;
    out->tail = frame->is_tail;
    out->age_ms = frame->age_ms;
    out->first_age_ms = frame->first_age_ms;
}

static void build_present(DbrPb__PubsubPresent *out, const struct dbr_pubsub_frame *frame)
{
    out->boot = frame->boot;
    out->id = frame->id;
    out->ns = dbr_proto_bytes(frame->ns);
    out->pattern = dbr_proto_bytes(frame->pattern);
    out->member = dbr_proto_bytes(frame->member);
    out->meta = dbr_proto_bytes(frame->meta);
    out->peer = dbr_proto_bytes(dbr_bytes(frame->peer.bytes, frame->peer.len));
    out->over = frame->is_end;
}

/* Builds the messages that only clients and new subscriptions need. */
static int build_rare(DbrPb__PubsubFrame *out, struct parts *parts,
                      struct dbr_arena *arena, const struct dbr_pubsub_frame *frame)
{
    switch (frame->type) {
    case DBR_PUBSUB_LIST:
        parts->list.id = frame->id;
        parts->list.ns = dbr_proto_bytes(frame->ns);
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_LIST;
        out->list = &parts->list;
        return 0;
    case DBR_PUBSUB_TOPICS:
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_TOPICS;
        out->topics = &parts->topics;
        return build_topics(&parts->topics, arena, frame);
    case DBR_PUBSUB_REPLAY:
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_REPLAY;
        out->replay = &parts->replay;
        build_replay(&parts->replay, frame);
        return 0;
    case DBR_PUBSUB_REPLAYED:
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_REPLAYED;
        out->replayed = &parts->replayed;
        build_replayed(&parts->replayed, frame);
        return 0;
    case DBR_PUBSUB_TO_GROUP:
        parts->given.pattern = dbr_proto_bytes(frame->pattern);
        parts->given.group = dbr_proto_bytes(frame->group);
        parts->given.passes = frame->passes;
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_GIVEN;
        out->given = &parts->given;
        return 0;
    case DBR_PUBSUB_PRESENT:
        build_present(&parts->present, frame);
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_PRESENT;
        out->present = &parts->present;
        return 0;
    default:
        return DEBROS_EINVAL;
    }
}

static int build(DbrPb__PubsubFrame *out, struct parts *parts, struct dbr_arena *arena,
                 const struct dbr_pubsub_frame *frame)
{
    switch (frame->type) {
    case DBR_PUBSUB_HELLO:
        build_hello(&parts->hello, frame);
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_HELLO;
        out->hello = &parts->hello;
        return 0;
    case DBR_PUBSUB_INTEREST:
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_INTEREST;
        out->interest = &parts->interest;
        return build_interest(&parts->interest, arena, frame);
    case DBR_PUBSUB_SYNCED:
        parts->synced.id = frame->id;
        parts->synced.status = frame->status;
        parts->synced.missing_ms = frame->missing_ms;
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_SYNCED;
        out->synced = &parts->synced;
        return 0;
    case DBR_PUBSUB_MESSAGE:
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_MESSAGE;
        out->message = &parts->message;
        return build_message(&parts->message, arena, &frame->message);
    case DBR_PUBSUB_PUBLISH:
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_PUBLISH;
        out->publish = &parts->message;
        return build_message(&parts->message, arena, &frame->message);
    case DBR_PUBSUB_ACK:
        parts->taken.number = frame->id;
        parts->taken.subscribers = frame->subscribers;
        parts->taken.peers = frame->peers;
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_TAKEN;
        out->taken = &parts->taken;
        return 0;
    case DBR_PUBSUB_BATCH:
        parts->batch.count = frame->count;
        parts->batch.pause_ms = frame->message.pause_ms;
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_BATCH;
        out->batch = &parts->batch;
        return 0;
    case DBR_PUBSUB_BEAT:
        parts->beat.answer = frame->is_answer;
        out->body_case = DBR_PB__PUBSUB_FRAME__BODY_BEAT;
        out->beat = &parts->beat;
        return 0;
    default:
        return build_rare(out, parts, arena, frame);
    }
}

int dbr_message_pb_write(struct dbr_buf *out, const struct dbr_pubsub_frame *frame)
{
    DbrPb__PubsubFrame message = DBR_PB__PUBSUB_FRAME__INIT;
    struct parts parts = {
        .hello = DBR_PB__PUBSUB_HELLO__INIT,
        .interest = DBR_PB__PUBSUB_INTEREST__INIT,
        .synced = DBR_PB__PUBSUB_SYNCED__INIT,
        .message = DBR_PB__PUBSUB_MESSAGE__INIT,
        .taken = DBR_PB__PUBSUB_TAKEN__INIT,
        .list = DBR_PB__PUBSUB_LIST__INIT,
        .topics = DBR_PB__PUBSUB_TOPICS__INIT,
        .replay = DBR_PB__PUBSUB_REPLAY__INIT,
        .replayed = DBR_PB__PUBSUB_REPLAYED__INIT,
        .given = DBR_PB__PUBSUB_GIVEN__INIT,
        .present = DBR_PB__PUBSUB_PRESENT__INIT,
        .beat = DBR_PB__PUBSUB_BEAT__INIT,
        .batch = DBR_PB__PUBSUB_BATCH__INIT,
    };
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    message.refusal = dbr_proto_bytes(frame->refusal);
    int err = build(&message, &parts, &arena, frame);
    if (err == 0) {
        dbr_proto_pack_frame(&message.base, out);
    }
    dbr_arena_finish(&arena);
    return err;
}

/* ---- In -------------------------------------------------------------------------- */

static bool is_group(debros_bytes group)
{
    return group.len == 0 || dbr_topic_check_namespace(group) == NULL;
}

static int take_interest(struct dbr_pubsub_frame *out, struct dbr_arena *arena,
                         const DbrPb__PubsubInterest *from)
{
    if (from->n_pattern > DBR_PUBSUB_PATTERNS_MAX) {
        return DEBROS_EPROTO;
    }
    struct dbr_interest *items =
        dbr_arena_calloc(arena, from->n_pattern + 1, sizeof(*items));
    if (items == NULL) {
        return DEBROS_EPROTO;
    }
    for (size_t i = 0; i < from->n_pattern; i++) {
        const DbrPb__PubsubPattern *pattern = from->pattern[i];
        items[i] = (struct dbr_interest){.ns = dbr_proto_view(pattern->ns),
                                         .pattern = dbr_proto_view(pattern->pattern),
                                         .age_ms = pattern->age_ms,
                                         .over = pattern->over};
        items[i].group = dbr_proto_view(pattern->group);
        if (!is_group(items[i].group) || dbr_topic_check_namespace(items[i].ns) != NULL ||
            dbr_topic_check_pattern(items[i].pattern) != NULL) {
            return DEBROS_EPROTO;
        }
    }
    out->id = from->id;
    out->interests = items;
    out->n_interests = from->n_pattern;
    return 0;
}

static int take_topics(struct dbr_pubsub_frame *out, struct dbr_arena *arena,
                       const DbrPb__PubsubTopics *from)
{
    if (from->n_topic > DBR_PUBSUB_TOPICS_MAX) {
        return DEBROS_EPROTO;
    }
    struct dbr_topic_count *items =
        dbr_arena_calloc(arena, from->n_topic + 1, sizeof(*items));
    if (items == NULL) {
        return DEBROS_EPROTO;
    }
    for (size_t i = 0; i < from->n_topic; i++) {
        items[i] =
            (struct dbr_topic_count){.pattern = dbr_proto_view(from->topic[i]->pattern),
                                     .group = dbr_proto_view(from->topic[i]->group),
                                     .peers = from->topic[i]->peers};
        if (dbr_topic_check_pattern(items[i].pattern) != NULL ||
            !is_group(items[i].group)) {
            return DEBROS_EPROTO;
        }
    }
    out->id = from->id;
    out->topics = items;
    out->n_topics = from->n_topic;
    return 0;
}

static int take_message(struct dbr_pubsub_frame *out, struct dbr_arena *arena,
                        const DbrPb__PubsubMessage *from)
{
    struct dbr_pubsub_message *message = &out->message;
    if (from->n_header > DBR_PUBSUB_HEADERS_MAX + 1) {
        return DEBROS_EPROTO;
    }
    struct dbr_pubsub_header *headers =
        dbr_arena_calloc(arena, from->n_header + 1, sizeof(*headers));
    if (headers == NULL) {
        return DEBROS_EPROTO;
    }
    for (size_t i = 0; i < from->n_header; i++) {
        headers[i].name = dbr_proto_view(from->header[i]->name);
        headers[i].value = dbr_proto_view(from->header[i]->value);
    }
    *message = (struct dbr_pubsub_message){.position = from->position,
                                           .session = from->session,
                                           .number = from->number,
                                           .place = from->place,
                                           .time_ms = from->time_ms,
                                           .pause_ms = from->pause_ms,
                                           .repeat_ms = from->repeat_ms,
                                           .ns = dbr_proto_view(from->ns),
                                           .topic = dbr_proto_view(from->topic),
                                           .headers = headers,
                                           .n_headers = from->n_header};
    return 0;
}

static void take_hello(struct dbr_pubsub_frame *out, const DbrPb__PubsubHello *from)
{
    out->id = from->id;
    out->boot = from->boot;
    out->patterns = from->patterns;
    out->had_boot = from->had_boot;
    out->had_position = from->had_position;
    out->missing_ms = from->missing_ms;
    out->is_client = from->client;
    out->takes_tails = from->tails;
    out->revision = from->revision;
    out->is_leaf = from->leaf;
}

static int take_replay(struct dbr_pubsub_frame *out, const DbrPb__PubsubReplay *from)
{
    out->id = from->id;
    out->ns = dbr_proto_view(from->ns);
    out->pattern = dbr_proto_view(from->pattern);
    out->last = from->last;
    out->since_ms = from->since_ms;
    out->is_urgent = from->urgent;
    out->boot = from->boot;
    out->had_position = from->position;
    bool is_for_all = out->ns.len == 0 && out->pattern.len == 0;
    return is_for_all || (dbr_topic_check_namespace(out->ns) == NULL &&
                          dbr_topic_check_pattern(out->pattern) == NULL)
               ? 0
               : DEBROS_EPROTO;
}

static int take_present(struct dbr_pubsub_frame *out, const DbrPb__PubsubPresent *from)
{
    out->boot = from->boot;
    out->id = from->id;
    out->ns = dbr_proto_view(from->ns);
    out->pattern = dbr_proto_view(from->pattern);
    out->member = dbr_proto_view(from->member);
    out->meta = dbr_proto_view(from->meta);
    out->is_end = from->over;
    bool is_name = out->member.len > 0 && out->member.len <= DBR_MEMBER_MAX &&
                   memchr(out->member.data, 0, out->member.len) == NULL;
    return is_name && out->meta.len <= DBR_META_MAX &&
                   dbr_topic_check_namespace(out->ns) == NULL &&
                   dbr_topic_check_pattern(out->pattern) == NULL &&
                   dbr_peer_id_from_bytes(&out->peer, dbr_proto_view(from->peer)) == 0
               ? 0
               : DEBROS_EPROTO;
}

static int take_rare(struct dbr_pubsub_frame *out, struct dbr_arena *arena,
                     const DbrPb__PubsubFrame *frame, debros_bytes payload)
{
    switch (frame->body_case) {
    case DBR_PB__PUBSUB_FRAME__BODY_LIST:
        out->type = DBR_PUBSUB_LIST;
        out->id = frame->list->id;
        out->ns = dbr_proto_view(frame->list->ns);
        return dbr_topic_check_namespace(out->ns) == NULL ? 0 : DEBROS_EPROTO;
    case DBR_PB__PUBSUB_FRAME__BODY_TOPICS:
        out->type = DBR_PUBSUB_TOPICS;
        return take_topics(out, arena, frame->topics);
    case DBR_PB__PUBSUB_FRAME__BODY_REPLAY:
        out->type = DBR_PUBSUB_REPLAY;
        return take_replay(out, frame->replay);
    case DBR_PB__PUBSUB_FRAME__BODY_REPLAYED:
        out->type = DBR_PUBSUB_REPLAYED;
        out->id = frame->replayed->id;
        out->is_end = frame->replayed->is_end;
        out->boot = frame->replayed->boot;
        out->is_alive = frame->replayed->is_alive;
        out->is_partial = frame->replayed->partial;
        out->is_tail = frame->replayed->tail;
        out->age_ms = frame->replayed->age_ms;
        out->first_age_ms = frame->replayed->first_age_ms;
        out->inner = payload;
        return out->is_end == (payload.len == 0) ? 0 : DEBROS_EPROTO;
    case DBR_PB__PUBSUB_FRAME__BODY_PRESENT:
        out->type = DBR_PUBSUB_PRESENT;
        return take_present(out, frame->present);
    case DBR_PB__PUBSUB_FRAME__BODY_GIVEN:
        out->type = DBR_PUBSUB_TO_GROUP;
        out->pattern = dbr_proto_view(frame->given->pattern);
        out->group = dbr_proto_view(frame->given->group);
        out->passes = frame->given->passes;
        out->inner = payload;
        return out->group.len > 0 && is_group(out->group) &&
                       dbr_topic_check_pattern(out->pattern) == NULL
                   ? 0
                   : DEBROS_EPROTO;
    default:
        return DEBROS_EPROTO;
    }
}

static int take(struct dbr_pubsub_frame *out, debros_bytes *author,
                struct dbr_arena *arena, const DbrPb__PubsubFrame *frame,
                debros_bytes payload)
{
    out->refusal = dbr_proto_view(frame->refusal);
    switch (frame->body_case) {
    case DBR_PB__PUBSUB_FRAME__BODY_HELLO:
        out->type = DBR_PUBSUB_HELLO;
        take_hello(out, frame->hello);
        return 0;
    case DBR_PB__PUBSUB_FRAME__BODY_INTEREST:
        out->type = DBR_PUBSUB_INTEREST;
        return take_interest(out, arena, frame->interest);
    case DBR_PB__PUBSUB_FRAME__BODY_SYNCED:
        out->type = DBR_PUBSUB_SYNCED;
        out->id = frame->synced->id;
        out->status = frame->synced->status;
        out->missing_ms = frame->synced->missing_ms;
        return out->status <= 0 ? 0 : DEBROS_EPROTO;
    case DBR_PB__PUBSUB_FRAME__BODY_MESSAGE:
        out->type = DBR_PUBSUB_MESSAGE;
        *author = dbr_proto_view(frame->message->author);
        return take_message(out, arena, frame->message);
    case DBR_PB__PUBSUB_FRAME__BODY_PUBLISH:
        out->type = DBR_PUBSUB_PUBLISH;
        *author = dbr_proto_view(frame->publish->author);
        return take_message(out, arena, frame->publish);
    case DBR_PB__PUBSUB_FRAME__BODY_TAKEN:
        out->type = DBR_PUBSUB_ACK;
        out->id = frame->taken->number;
        out->subscribers = frame->taken->subscribers;
        out->peers = frame->taken->peers;
        return 0;
    case DBR_PB__PUBSUB_FRAME__BODY_BATCH:
        out->type = DBR_PUBSUB_BATCH;
        out->count = frame->batch->count;
        out->message.pause_ms = frame->batch->pause_ms;
        out->inner = payload;
        return 0;
    case DBR_PB__PUBSUB_FRAME__BODY_BEAT:
        out->type = DBR_PUBSUB_BEAT;
        out->is_answer = frame->beat->answer;
        return 0;
    default:
        return take_rare(out, arena, frame, payload);
    }
}

int dbr_message_pb_read(struct dbr_pubsub_frame *out, debros_bytes *author,
                        struct dbr_arena *arena, debros_bytes head, debros_bytes payload)
{
    *out = (struct dbr_pubsub_frame){.type = DBR_PUBSUB_HELLO};
    *author = dbr_bytes(NULL, 0);
    DbrPb__PubsubFrame *frame =
        dbr_proto_unpack(&dbr_pb__pubsub_frame__descriptor, arena, head);
    return frame != NULL ? take(out, author, arena, frame, payload) : DEBROS_EPROTO;
}
