#include "pubsub/rights.h"

#include "base/alloc.h"
#include "pubsub/inbox.h"

#define REFUSALS_REVISION 2u

static int check(const struct dbr_pubsub *pubsub, const struct dbr_pubsub_stream *link,
                 enum dbr_pubsub_action action, debros_bytes ns, debros_detail *why)
{
    return pubsub->config.check(pubsub->config.wire.user, &link->peer, action, ns, why);
}

/* Only a pattern that begins like a reply topic can match one (topic.h). */
static enum dbr_pubsub_action action_of(const struct dbr_peer_id *key,
                                        debros_bytes pattern)
{
    char own[DBR_INBOX_PREFIX_SIZE];
    if (!dbr_topic_is_inbox(pattern)) {
        return DBR_PUBSUB_TO_SUBSCRIBE;
    }
    size_t len = strlen(dbr_inbox_prefix(own, key));
    return pattern.len >= len && memcmp(pattern.data, own, len) == 0
               ? DBR_PUBSUB_TO_ASK
               : DBR_PUBSUB_TO_READ_REPLIES;
}

/* A tail announcement changes what subscribers expect, as a message does. */
static int check_tail(const struct dbr_pubsub *pubsub,
                      const struct dbr_pubsub_stream *link, debros_bytes bytes,
                      debros_detail *why)
{
    struct dbr_pubsub_frame inner;
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    int err = dbr_pubsub_frame_decode(&inner, &arena, bytes);
    err = err == 0 && inner.type == DBR_PUBSUB_MESSAGE
              ? check(pubsub, link, DBR_PUBSUB_TO_PUBLISH, inner.message.ns, why)
              : DEBROS_EPROTO;
    dbr_arena_finish(&arena);
    return err;
}

int dbr_pubsub_check_interest(const struct dbr_pubsub *pubsub,
                              const struct dbr_peer_id *key,
                              const struct dbr_interest *interest, debros_detail *why)
{
    const struct dbr_pubsub_config *config = &pubsub->config;
    int err = interest->group.len > 0
                  ? config->check(config->wire.user, key, DBR_PUBSUB_TO_JOIN_GROUP,
                                  interest->ns, why)
                  : 0;
    if (err == 0) {
        err = config->check(config->wire.user, key, action_of(key, interest->pattern),
                            interest->ns, why);
    }
    return err;
}

static int check_frame(const struct dbr_pubsub *pubsub,
                       const struct dbr_pubsub_stream *link,
                       const struct dbr_pubsub_frame *frame, debros_detail *why)
{
    switch (frame->type) {
    case DBR_PUBSUB_PUBLISH:
        return check(pubsub, link, DBR_PUBSUB_TO_PUBLISH, frame->message.ns, why);
    case DBR_PUBSUB_LIST:
        return check(pubsub, link, DBR_PUBSUB_TO_LIST, frame->ns, why);
    case DBR_PUBSUB_PRESENT:
        return check(pubsub, link, DBR_PUBSUB_TO_SUBSCRIBE, frame->ns, why);
    case DBR_PUBSUB_REPLAY: /* without a pattern it is for the accepted subscriptions */
        return frame->pattern.len == 0
                   ? 0
                   : check(pubsub, link, action_of(&link->peer, frame->pattern),
                           frame->ns, why);
    case DBR_PUBSUB_REPLAYED:
        return check_tail(pubsub, link, frame->inner, why);
    case DBR_PUBSUB_HELLO:
    case DBR_PUBSUB_INTEREST:
    case DBR_PUBSUB_SYNCED:
    case DBR_PUBSUB_BEAT:
        return 0;
    default:
        return DEBROS_EPROTO;
    }
}

/* An older client would take a refusal for a success. It loses its stream instead, and so
 * does a client whose rights are not known yet. Both try again. */
static bool can_tell(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link, int err,
                     const debros_detail *why, dbr_time now)
{
    if (err == DEBROS_EACCES && pubsub->config.refused != NULL) {
        pubsub->config.refused(pubsub->config.wire.user, &link->peer, why->text, now);
    }
    if (err != DEBROS_EACCES || link->revision < REFUSALS_REVISION) {
        dbr_pubsub_stream_end(pubsub, link, now);
    }
    return !link->is_dead;
}

/* The refusal waits behind the ACKs of earlier messages. */
static void refuse_message(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                           uint64_t number, debros_bytes refusal, dbr_time now)
{
    char *text = dbr_pubsub_dup_text(refusal);
    struct dbr_pubsub_pending *waiter =
        text != NULL ? dbr_pubsub_pending_add(pubsub, DBR_PUBSUB_CLIENT_ACKED) : NULL;
    if (waiter == NULL) {
        dbr_free(text);
        dbr_pubsub_stream_end(pubsub, link, now);
        return;
    }
    waiter->stream = link->stream;
    waiter->id = number;
    waiter->refusal = text;
    dbr_pubsub_pending_look(pubsub, now);
}

bool dbr_rights_are_checked(const struct dbr_pubsub *pubsub,
                            const struct dbr_pubsub_stream *link)
{
    return dbr_pubsub_is_client(link) && pubsub->config.check != NULL;
}

bool dbr_rights_allow(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      const struct dbr_pubsub_frame *frame, dbr_time now)
{
    debros_detail why;
    int err =
        dbr_rights_are_checked(pubsub, link) ? check_frame(pubsub, link, frame, &why) : 0;
    if (err == 0 || !can_tell(pubsub, link, err, &why, now)) {
        return err == 0;
    }
    const struct dbr_pubsub_frame answer = {
        .type = frame->type == DBR_PUBSUB_LIST ? DBR_PUBSUB_TOPICS : DBR_PUBSUB_REPLAYED,
        .id = frame->id,
        .is_end = true,
        .refusal = dbr_bytes_str(why.text)};
    if (frame->type == DBR_PUBSUB_PUBLISH) {
        refuse_message(pubsub, link, frame->message.number, answer.refusal, now);
    } else if (frame->type == DBR_PUBSUB_LIST || frame->type == DBR_PUBSUB_REPLAY) {
        dbr_pubsub_stream_reply(pubsub, link, &answer, now);
    }
    return false;
}

bool dbr_rights_allow_interest(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                               const struct dbr_interest *interest, dbr_time now)
{
    debros_detail why;
    if (!dbr_rights_are_checked(pubsub, link)) {
        return true;
    }
    int err = dbr_pubsub_check_interest(pubsub, &link->peer, interest, &why);
    if (err != 0 && can_tell(pubsub, link, err, &why, now)) {
        const struct dbr_pubsub_frame answer = {.type = DBR_PUBSUB_INTEREST,
                                                .interests = interest,
                                                .n_interests = 1,
                                                .refusal = dbr_bytes_str(why.text)};
        dbr_pubsub_stream_reply(pubsub, link, &answer, now);
    }
    return err == 0;
}

bool dbr_rights_would_refuse(const struct dbr_pubsub *pubsub,
                             const struct dbr_pubsub_stream *link,
                             const struct dbr_pubsub_frame *frame)
{
    debros_detail why;
    int err = check_frame(pubsub, link, frame, &why);
    for (size_t i = 0; err == 0 && i < frame->n_interests; i++) {
        const struct dbr_interest *interest = &frame->interests[i];
        err = interest->over
                  ? 0
                  : dbr_pubsub_check_interest(pubsub, &link->peer, interest, &why);
    }
    return err == DEBROS_EACCES || err == DEBROS_EAGAIN;
}
