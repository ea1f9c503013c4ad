#include "messaging/raw_topics.h"

#include "base/text.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "messaging/pubsub_link.h"
#include "multi/base58.h"

#define NS_PER_MS 1000000u

/* ---- Names ------------------------------------------------------------------------- */

/* Peers hear the topics of each other, and rust-libp2p cannot decode an RPC with invalid
 * UTF-8. */
static bool is_text(debros_bytes name)
{
    char text[DBR_TOPIC_MAX + 1] = {0};
    if (name.len == 0 || name.len > DBR_TOPIC_MAX) {
        return false;
    }
    memcpy(text, name.data, name.len);
    dbr_text_clean(text);
    return dbr_bytes_equal(dbr_bytes_str(text), name);
}

bool dbr_raw_escape(char out[DBR_TOPIC_MAX + 1], debros_bytes name)
{
    size_t len = 0;
    if (!is_text(name)) {
        return false;
    }
    for (size_t i = 0; i < name.len; i++) {
        char c = (char)name.data[i];
        bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                        (c >= '0' && c <= '9') || strchr("/_:-", c) != NULL;
        if (len + (is_plain ? 1 : 3) > DBR_TOPIC_MAX) {
            return false;
        }
        out[len++] = is_plain ? c : '%';
        if (!is_plain) {
            dbr_hex_encode(out + len, dbr_bytes(&c, 1));
            len += 2;
        }
    }
    out[len] = '\0';
    return true;
}

void dbr_raw_unescape(char *word)
{
    size_t len = strlen(word);
    size_t n = 0;
    for (size_t i = 0; i < len; i++) {
        uint8_t byte;
        if (word[i] == '%' && i + 2 < len &&
            dbr_hex_decode(&byte, 1, (char[]){word[i + 1], word[i + 2], '\0'}) == 0) {
            word[n++] = (char)byte;
            i += 2;
        } else {
            word[n++] = word[i];
        }
    }
    word[n] = '\0';
    dbr_text_clean(word);
}

/* ---- Requests ---------------------------------------------------------------------- */

static int wrap_name(const char **name, struct dbr_arena *arena, const char **why)
{
    char word[DBR_TOPIC_MAX + 1];
    if (*name == NULL || !dbr_raw_escape(word, dbr_bytes_str(*name))) {
        *why = "a raw topic is UTF-8 without control characters, and has 1 to 256 bytes; "
               "each byte other than letters, digits and /_:- counts as three";
        return DEBROS_EINVAL;
    }
    *name = dbr_arena_strdup(arena, word);
    return *name != NULL ? 0 : DEBROS_ENOMEM;
}

/* It grows from one run to the next. The random part separates programs that use one key
 * in the same millisecond. */
static uint64_t next_seqno(struct dbr_core *core)
{
    struct dbr_raw_topics *raw = &core->pubsub->raw;
    uint64_t ns = core->wall_ms > 0 ? (uint64_t)core->wall_ms * NS_PER_MS : 0;
    raw->seqno =
        ns > raw->seqno ? ns + dbr_rng_below(core->rng, NS_PER_MS) : raw->seqno + 1;
    return raw->seqno;
}

static int wrap_post(struct dbr_core *core, debros_post *post, struct dbr_arena *arena,
                     const char **why)
{
    struct dbr_buf bytes = {0};
    const char *name = post->topic;
    if (post->n_headers > 0 || (post->payload.data == NULL && post->payload.len > 0)) {
        *why =
            "a raw message has no headers, and data that is not NULL if it has a length";
        return DEBROS_EINVAL;
    }
    if (post->payload.len > DBR_GOSSIP_DATA_MAX) {
        *why = "a raw message has at most 65,000 bytes";
        return DEBROS_ELIMIT;
    }
    int err = wrap_name(&post->topic, arena, why);
    if (err == 0) {
        err = dbr_gossip_message_sign(&bytes, core->config.identity, next_seqno(core),
                                      dbr_bytes_str(name), post->payload);
    }
    if (err == 0) {
        post->payload =
            dbr_bytes(dbr_arena_memdup(arena, bytes.data, bytes.len), bytes.len);
        err = post->payload.data != NULL ? 0 : DEBROS_ENOMEM;
    }
    dbr_buf_finish(&bytes);
    return err;
}

/* pubsub/ refuses a wrong number of messages, and too many bytes. */
static int wrap_posts(struct dbr_core *core, struct dbr_request *request,
                      const char **why)
{
    size_t n = request->n_posts;
    if (request->posts == NULL || n == 0 || n > DBR_PUBSUB_POSTS_MAX) {
        return 0;
    }
    debros_post *posts = dbr_arena_calloc(&request->arena, n, sizeof(*posts));
    int err = posts != NULL ? 0 : DEBROS_ENOMEM;
    for (size_t i = 0; err == 0 && i < n; i++) {
        posts[i] = request->posts[i];
        err = wrap_post(core, &posts[i], &request->arena, why);
    }
    request->posts = posts;
    return err;
}

int dbr_raw_wrap(struct dbr_core *core, struct dbr_request *request, const char **why)
{
    const struct dbr_pubsub_wish *wish = &request->wish;
    if (request->type == DBR_REQUEST_ASK ||
        (wish->group != NULL && wish->group[0] != '\0') || wish->presence ||
        wish->member != NULL) {
        *why = "raw topics have no request-reply, queue groups or presence";
        return DEBROS_EINVAL;
    }
    request->ns = DBR_RAW_NAMESPACE;
    *why = "out of memory";
    return request->type == DBR_REQUEST_SUBSCRIBE
               ? wrap_name(&request->target, &request->arena, why)
           : request->type == DBR_REQUEST_PUBLISH ? wrap_posts(core, request, why)
                                                  : 0;
}

/* ---- Events ------------------------------------------------------------------------ */

bool dbr_raw_message(struct dbr_gossip_message *out, const debros_event *event)
{
    char word[DBR_TOPIC_MAX + 1];
    return event->type == DEBROS_EVENT_MESSAGE &&
           dbr_gossip_message_decode(out, event->message->payload) == 0 &&
           dbr_raw_escape(word, out->topic) && strcmp(word, event->message->topic) == 0;
}

/* The message and its texts are in the event's own memory. */
bool dbr_raw_unwrap(struct dbr_raw_topics *raw, struct dbr_event *event, dbr_time now)
{
    debros_message *out = (debros_message *)(uintptr_t)event->event.message;
    char author[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_gossip_message in;
    if (event->event.type == DEBROS_EVENT_MESSAGE) {
        if (!dbr_raw_message(&in, &event->event) ||
            dbr_gossip_seen_count(&raw->seen, &in.id, event->event.feed, now) > 0 ||
            dbr_gossip_message_verify(&in) != 0) {
            return false;
        }
        (void)dbr_gossip_seen_add(&raw->seen, &in.id, event->event.feed, now);
        /* The text of the author takes the place of the signature. */
        _Static_assert(sizeof(author) <= DBR_SIGNATURE_SIZE, "no room for the author");
        dbr_peer_id_text(&in.author, author);
        *out = (debros_message){.topic = out->topic,
                                .author = memcpy((void *)(uintptr_t)in.signature.data,
                                                 author, strlen(author) + 1),
                                .payload = in.data,
                                .number = in.id.seqno,
                                .time_ms = out->time_ms};
    }
    out->ns = DEBROS_RAW_TOPICS;
    dbr_raw_unescape((char *)(uintptr_t)out->topic);
    return true;
}
