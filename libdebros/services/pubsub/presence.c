/* Subscribers that announce themselves. A member tells the other members about its own
 * subscribers and those of its clients, and tells its clients about all subscribers of
 * their topics. A subscriber that loses its connection is removed after a few seconds,
 * unless it comes back, here or on another member.
 *
 * The last report counts, but it can come from a member that has not noticed a move. So a
 * member takes back what it has reported, and an end only says "it is not with me".
 * Whoever has the subscriber answers such an end. */
#include "pubsub/internal.h"

#include "base/alloc.h"

#define GRACE_MS 5000
#define SEVERAL  UINT64_MAX /* as a rival */
/* Before it, a node neither answers for its subscribers nor asks for those of others. */
#define ANSWERS_REVISION 6u

const char *dbr_presence_check(const struct dbr_pubsub_wish *wish)
{
    if (wish->member == NULL) {
        return wish->group != NULL && wish->presence
                   ? "a subscription in a queue group cannot use presence"
                   : NULL;
    }
    size_t len = strlen(wish->member);
    return wish->group != NULL ? "a subscription in a queue group cannot use presence"
           : len == 0 || len > DBR_MEMBER_MAX ? "the name for presence has 1 to 128 bytes"
           : wish->meta.len > DBR_META_MAX
               ? "the additional data for presence has at most 1,024 bytes"
               : NULL;
}

/* ---- Events ------------------------------------------------------------------------ */

static void tell(struct dbr_pubsub *pubsub, struct dbr_subscription *subscription,
                 const struct dbr_present *present, enum debros_event_type type)
{
    char peer[DBR_PEER_ID_TEXT_SIZE];
    bool is_self =
        present->key.boot == pubsub->boot && present->key.id == subscription->feed;
    if (!subscription->wish.presence || is_self) {
        return;
    }
    size_t size = sizeof(debros_presence) + present->topic.len + present->member.len +
                  present->meta.len + sizeof(peer) + 3;
    struct dbr_event *event = dbr_event_create(type, subscription->feed, size);
    if (event != NULL) {
        debros_presence *out = (debros_presence *)(void *)event->data;
        uint8_t *to = (uint8_t *)(out + 1);
        dbr_peer_id_text(&present->peer, peer);
        out->topic = dbr_pubsub_copy_text(&to, present->topic);
        out->member = dbr_pubsub_copy_text(&to, present->member);
        out->peer = dbr_pubsub_copy_text(&to, dbr_bytes_str(peer));
        out->meta.len = present->meta.len;
        out->meta.data = (const uint8_t *)dbr_pubsub_copy_text(&to, present->meta);
        event->event.presence = out;
    }
    dbr_pubsub_event_push(pubsub, subscription, event);
}

static void tell_all(struct dbr_pubsub *pubsub, const struct dbr_present *present,
                     enum debros_event_type type)
{
    struct dbr_pattern *pattern = dbr_patterns_find(&pubsub->interest, present->ns,
                                                    present->topic, dbr_bytes("", 0));
    struct dbr_list *item;
    struct dbr_list *tmp;
    if (pattern == NULL) {
        return;
    }
    DBR_LIST_FOREACH(item, tmp, &pattern->users)
    {
        tell(pubsub, DBR_LIST_ENTRY(item, struct dbr_subscription, node), present, type);
    }
}

/* ---- Others ------------------------------------------------------------------------ */

static void send(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                 const struct dbr_present *present, bool is_over, dbr_time now)
{
    const struct dbr_pubsub_frame frame = {.type = DBR_PUBSUB_PRESENT,
                                           .id = present->key.id,
                                           .boot = present->key.boot,
                                           .ns = present->ns,
                                           .pattern = present->topic,
                                           .member = present->member,
                                           .meta = present->meta,
                                           .peer = present->peer,
                                           .is_end = is_over};
    dbr_pubsub_stream_reply(pubsub, link, &frame, now);
}

static bool concerns(const struct dbr_pubsub_stream *link,
                     const struct dbr_present *present)
{
    if (link->is_dead || link->stream == present->stream) {
        return false;
    }
    return link->kind == DBR_PUBSUB_CLIENT
               ? dbr_patterns_find(&link->wants, present->ns, present->topic,
                                   dbr_bytes("", 0)) != NULL
               : present->is_ours;
}

static void spread(struct dbr_pubsub *pubsub, const struct dbr_present *present,
                   bool is_over, dbr_time now)
{
    for (struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        if (concerns(link, present)) {
            send(pubsub, link, present, is_over, now);
        }
    }
}

/* Tells the rival, or all members, that the subscriber is not with this node. */
static void disown(struct dbr_pubsub *pubsub, const struct dbr_present *present,
                   uint64_t rival, dbr_time now)
{
    for (struct dbr_pubsub_stream *link = pubsub->links; link != NULL && rival != 0;
         link = link->hh.next) {
        if (link->kind != DBR_PUBSUB_CLIENT &&
            (rival == SEVERAL || rival == link->stream)) {
            send(pubsub, link, present, true, now);
        }
    }
}

/* The sender of an end has told the other members too. */
static void answer_end(struct dbr_pubsub *pubsub, const struct dbr_pubsub_stream *sender,
                       const struct dbr_present *present, dbr_time now)
{
    for (struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        if (link->kind == DBR_PUBSUB_MEMBER &&
            (link == sender || link->revision < ANSWERS_REVISION)) {
            send(pubsub, link, present, false, now);
        }
    }
}

void dbr_presence_tell(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                       const struct dbr_pattern *pattern, bool is_over, dbr_time now)
{
    for (struct dbr_present *present = pubsub->present; present != NULL;
         present = present->hh.next) {
        bool is_asked = pattern == NULL
                            ? present->gone_at == DBR_TIME_NEVER
                            : (dbr_bytes_equal(pattern->ns, present->ns) &&
                               dbr_bytes_equal(pattern->pattern, present->topic));
        if (is_asked && concerns(link, present)) {
            send(pubsub, link, present, is_over, now);
        }
    }
}

/* ---- Who is there ------------------------------------------------------------------ */

static struct dbr_present *find(const struct dbr_pubsub *pubsub,
                                const struct dbr_present_key *key)
{
    struct dbr_present *present;
    HASH_FIND(hh, pubsub->present, key, sizeof(*key), present);
    return present;
}

static debros_bytes copy(uint8_t **to, debros_bytes from)
{
    size_t len = from.len;
    return dbr_bytes(dbr_pubsub_copy_text(to, from), len);
}

static void destroy(struct dbr_pubsub *pubsub, struct dbr_present *present)
{
    dbr_pool_remove(&pubsub->presence, present->slot, 1);
    dbr_free(present);
}

/* NULL: out of memory, or its namespace has too many. */
static struct dbr_present *add(struct dbr_pubsub *pubsub,
                               const struct dbr_pubsub_frame *frame, dbr_time now)
{
    struct dbr_pool *pool = &pubsub->presence;
    size_t size =
        frame->ns.len + frame->pattern.len + frame->member.len + frame->meta.len + 4;
    struct dbr_present *present = dbr_calloc(1, sizeof(*present) + size);
    int err = present != NULL ? dbr_pool_take(&present->slot, pool, frame->ns, 0, NULL)
                              : DEBROS_ENOMEM;
    if (err == DEBROS_ELIMIT) {
        dbr_pool_refused(&pool->log, pubsub->config.logger, pool->kind, frame->ns, now);
    }
    if (err != 0) {
        dbr_free(present);
        return NULL;
    }
    uint8_t *to = present->data;
    present->key = (struct dbr_present_key){.boot = frame->boot, .id = frame->id};
    present->ns = copy(&to, frame->ns);
    present->topic = copy(&to, frame->pattern);
    present->member = copy(&to, frame->member);
    present->meta = copy(&to, frame->meta);
    present->peer = frame->peer;
    present->disown_at = DBR_TIME_NEVER;
    HASH_ADD(hh, pubsub->present, key, sizeof(present->key), present);
    if (!dbr_hash_added(present)) {
        destroy(pubsub, present);
        return NULL;
    }
    return present;
}

static bool is_member(const struct dbr_pubsub *pubsub, uint64_t stream)
{
    const struct dbr_pubsub_stream *link = dbr_pubsub_stream_find(pubsub, stream);
    return link != NULL && link->kind == DBR_PUBSUB_MEMBER;
}

/* Another stream reports the subscriber. The others get time to hear the new report, or
 * they would see it leave and join. An older client would not say that it is still here,
 * so its report stays. */
static void note_move(struct dbr_pubsub *pubsub, struct dbr_present *present,
                      uint64_t stream, bool is_ours, dbr_time now)
{
    const struct dbr_pubsub_stream *link = dbr_pubsub_stream_find(pubsub, stream);
    if (is_ours != present->is_ours) {
        present->disown_at =
            is_ours || present->is_older ? DBR_TIME_NEVER : dbr_time_add(now, GRACE_MS);
    }
    present->is_older = link != NULL && link->revision < ANSWERS_REVISION;
    if (is_member(pubsub, present->stream) && present->rival != SEVERAL) {
        bool has_other = present->rival != stream && is_member(pubsub, present->rival);
        present->rival = has_other ? SEVERAL : present->stream;
    }
}

static void enter(struct dbr_pubsub *pubsub, const struct dbr_pubsub_frame *frame,
                  uint64_t stream, bool is_ours, dbr_time now)
{
    const struct dbr_present_key key = {.boot = frame->boot, .id = frame->id};
    struct dbr_present *present = find(pubsub, &key);
    bool is_new = present == NULL;
    present = is_new ? add(pubsub, frame, now) : present;
    if (present == NULL) {
        return;
    }
    bool has_moved = present->stream != stream && (is_ours || present->is_ours);
    if (present->stream != stream) {
        note_move(pubsub, present, stream, is_ours, now);
    }
    present->stream = stream;
    present->is_ours = is_ours;
    present->gone_at = DBR_TIME_NEVER;
    if (is_new) {
        tell_all(pubsub, present, DEBROS_EVENT_JOIN);
    }
    if (is_new || has_moved) {
        spread(pubsub, present, false, now);
    }
}

static void leave(struct dbr_pubsub *pubsub, struct dbr_present *present, dbr_time now)
{
    HASH_DELETE(hh, pubsub->present, present);
    tell_all(pubsub, present, DEBROS_EVENT_LEAVE);
    spread(pubsub, present, true, now);
    if (!present->is_ours) {
        disown(pubsub, present,
               present->disown_at != DBR_TIME_NEVER ? SEVERAL : present->rival, now);
    }
    destroy(pubsub, present);
}

void dbr_presence_begin(struct dbr_pubsub *pubsub, struct dbr_subscription *subscription,
                        dbr_time now)
{
    const struct dbr_pubsub_wish *wish = &subscription->wish;
    const struct dbr_pattern *pattern = subscription->pattern;
    for (struct dbr_present *present = pubsub->present; present != NULL;
         present = present->hh.next) {
        if (dbr_bytes_equal(present->ns, pattern->ns) &&
            dbr_bytes_equal(present->topic, pattern->pattern)) {
            tell(pubsub, subscription, present, DEBROS_EVENT_JOIN);
        }
    }
    if (wish->member != NULL) {
        bool is_own = dbr_peer_id_is_none(&wish->key);
        const struct dbr_pubsub_frame frame = {.id = subscription->feed,
                                               .boot = pubsub->boot,
                                               .ns = pattern->ns,
                                               .pattern = pattern->pattern,
                                               .member = dbr_bytes_str(wish->member),
                                               .meta = wish->meta,
                                               .peer = is_own ? pubsub->config.self
                                                              : wish->key};
        enter(pubsub, &frame, 0, true, now);
    }
}

void dbr_presence_end(struct dbr_pubsub *pubsub, debros_feed feed, dbr_time now)
{
    const struct dbr_present_key key = {.boot = pubsub->boot, .id = feed};
    struct dbr_present *present = find(pubsub, &key);
    if (present != NULL) {
        leave(pubsub, present, now);
    }
}

int dbr_presence_recv(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      struct dbr_pubsub_frame *frame, dbr_time now)
{
    const struct dbr_present_key key = {.boot = frame->boot, .id = frame->id};
    struct dbr_present *present = find(pubsub, &key);
    bool is_client = link->kind == DBR_PUBSUB_CLIENT;
    if (frame->boot == pubsub->boot) {
        if (present != NULL && !is_client) { /* the peer takes it for another's */
            send(pubsub, link, present, false, now);
        }
        return 0;
    }
    if (link->kind == DBR_PUBSUB_SERVER &&
        dbr_patterns_find(&pubsub->interest, frame->ns, frame->pattern,
                          dbr_bytes("", 0)) == NULL) {
        return 0; /* the subscription has just ended */
    }
    if (dbr_pubsub_is_client(link)) {
        if (present != NULL && (!dbr_peer_id_equal(&present->peer, &link->peer) ||
                                !dbr_bytes_equal(present->ns, frame->ns))) {
            return 0; /* a client cannot take over another subscriber */
        }
        frame->peer = link->peer; /* ignore the peer id in the message */
    }
    if (!frame->is_end) {
        enter(pubsub, frame, link->stream, is_client, now);
    } else if (present != NULL && present->stream == link->stream) {
        if (link->is_leaf) { /* its report may have crossed one of this hub */
            send(pubsub, link, present, true, now);
        }
        leave(pubsub, present, now);
    } else if (present != NULL && link->kind == DBR_PUBSUB_MEMBER) {
        present->rival = present->rival != link->stream ? present->rival : 0;
        if (present->is_ours && present->gone_at == DBR_TIME_NEVER) {
            answer_end(pubsub, link, present, now);
        }
    }
    return 0;
}

void dbr_presence_cut(struct dbr_pubsub *pubsub, uint64_t stream, dbr_time now)
{
    for (struct dbr_present *present = pubsub->present; present != NULL;
         present = present->hh.next) {
        if (present->stream == stream && stream != 0) {
            present->gone_at = dbr_time_add(now, GRACE_MS);
        }
    }
}

void dbr_presence_forget(struct dbr_pubsub *pubsub, const struct dbr_pattern *pattern,
                         dbr_time now)
{
    struct dbr_present *present;
    struct dbr_present *tmp;
    if (!dbr_pubsub_needs_server(pubsub) || pattern->group.len > 0) {
        return;
    }
    HASH_ITER(hh, pubsub->present, present, tmp)
    {
        if (!present->is_ours && dbr_bytes_equal(present->ns, pattern->ns) &&
            dbr_bytes_equal(present->topic, pattern->pattern)) {
            disown(pubsub, present, present->disown_at != DBR_TIME_NEVER ? SEVERAL : 0,
                   now);
            HASH_DELETE(hh, pubsub->present, present);
            destroy(pubsub, present);
        }
    }
}

void dbr_presence_finish(struct dbr_pubsub *pubsub)
{
    struct dbr_present *present;
    struct dbr_present *tmp;
    HASH_ITER(hh, pubsub->present, present, tmp)
    {
        HASH_DELETE(hh, pubsub->present, present);
        destroy(pubsub, present);
    }
}

/* ---- Time -------------------------------------------------------------------------- */

dbr_time dbr_presence_deadline(const struct dbr_pubsub *pubsub)
{
    dbr_time at = DBR_TIME_NEVER;
    for (const struct dbr_present *present = pubsub->present; present != NULL;
         present = present->hh.next) {
        at = dbr_time_min(at, dbr_time_min(present->gone_at, present->disown_at));
    }
    return at;
}

void dbr_presence_expire(struct dbr_pubsub *pubsub, dbr_time now)
{
    struct dbr_present *present;
    struct dbr_present *tmp;
    HASH_ITER(hh, pubsub->present, present, tmp)
    {
        if (present->gone_at <= now) {
            leave(pubsub, present, now);
        } else if (present->disown_at <= now) {
            present->disown_at = DBR_TIME_NEVER;
            disown(pubsub, present, SEVERAL, now);
        }
    }
}
