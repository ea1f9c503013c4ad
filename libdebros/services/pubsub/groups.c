/* Queue groups: of all subscriptions to a pattern with the same group, one receives each
 * message. The first hub that has the message chooses a hub. That hub chooses one of its
 * own subscriptions, a client or a leaf, and a leaf chooses again. Each choice passes
 * over the streams that are far behind. A hub whose workers have just left chooses
 * another hub. */
#include "pubsub/internal.h"

/* Hubs that do not yet know of each other's loss could pass a message in a circle. */
#define PASSES_MAX 8u

const char *dbr_group_check(debros_bytes group)
{
    return group.len == 0 || dbr_topic_check_namespace(group) == NULL
               ? NULL
               : "the name of a queue group is [a-z0-9][a-z0-9_-]*, at most 63 bytes";
}

static bool wants(const struct dbr_pubsub_stream *link, const struct dbr_pattern *key)
{
    return !link->is_dead &&
           dbr_patterns_find(&link->wants, key->ns, key->pattern, key->group) != NULL;
}

/* Returns the n-th stream of this kind that has the subscription, and less than `limit`
 * bytes waiting; when there are fewer, `*n` is their number. */
static struct dbr_pubsub_stream *pick(const struct dbr_pubsub *pubsub,
                                      enum dbr_pubsub_peer kind,
                                      const struct dbr_pattern *key, size_t limit,
                                      uint32_t *n)
{
    uint32_t seen = 0;
    for (struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        if (link->kind == kind && link->given_size < limit && wants(link, key) &&
            seen++ == *n) {
            return link;
        }
    }
    *n = seen;
    return NULL;
}

static uint32_t count(const struct dbr_pubsub *pubsub, enum dbr_pubsub_peer kind,
                      const struct dbr_pattern *key, size_t limit)
{
    uint32_t n = UINT32_MAX;
    (void)pick(pubsub, kind, key, limit, &n);
    return n;
}

/* Whether this node or one of its clients can take a message. `own` may be NULL. */
static bool has_room_here(const struct dbr_pubsub *pubsub, const struct dbr_pattern *own,
                          size_t limit)
{
    uint32_t first = 0;
    return own != NULL && (!dbr_list_is_empty(&own->users) ||
                           pick(pubsub, DBR_PUBSUB_CLIENT, own, limit, &first) != NULL);
}

static void hand_over(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      const struct dbr_pattern *key, debros_bytes frame, uint32_t passes,
                      dbr_time now)
{
    const struct dbr_pubsub_frame given = {.type = DBR_PUBSUB_TO_GROUP,
                                           .pattern = key->pattern,
                                           .group = key->group,
                                           .passes = passes,
                                           .inner = frame};
    if (link != NULL) {
        link->posted_at = now;
        pubsub->stats.sent++;
    }
    dbr_pubsub_stream_give(pubsub, link, &given, now);
}

/* The present receiver moves to the end of the list. A publisher has waited until one of
 * them has room, so the full ones are passed. */
static struct dbr_subscription *next_user(struct dbr_pattern *key, uint32_t n_users,
                                          const struct dbr_pubsub_message *message)
{
    size_t size = dbr_pubsub_event_size(message);
    for (uint32_t i = 0;; i++) {
        struct dbr_list *item = key->users.next;
        struct dbr_subscription *user =
            DBR_LIST_ENTRY(item, struct dbr_subscription, node);
        dbr_list_remove(item);
        dbr_list_push_back(&key->users, item);
        if (i == n_users || dbr_subscription_has_room(user, 1, size)) {
            return user;
        }
    }
}

/* Gives the message to one subscription of this node, or to a client; they take turns. */
static void give_here(struct dbr_pubsub *pubsub, struct dbr_pattern *key,
                      const struct dbr_pubsub_message *message, debros_bytes frame,
                      dbr_time now)
{
    size_t limit = has_room_here(pubsub, key, DBR_GROUP_BEHIND_SIZE)
                       ? DBR_GROUP_BEHIND_SIZE
                       : DBR_GROUP_FULL_SIZE;
    uint32_t n_clients = count(pubsub, DBR_PUBSUB_CLIENT, key, limit);
    uint32_t n_users = 0;
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &key->users)
    {
        n_users++;
    }
    if (n_users + n_clients == 0) {
        pubsub->stats.skipped++;
        return;
    }
    uint32_t turn = key->turn++ % (n_users + n_clients);
    if (turn < n_clients) {
        hand_over(pubsub, pick(pubsub, DBR_PUBSUB_CLIENT, key, limit, &turn), key, frame,
                  0, now);
        return;
    }
    dbr_pubsub_event_push(pubsub, next_user(key, n_users, message),
                          dbr_pubsub_event_make(pubsub, DEBROS_EVENT_MESSAGE, message));
}

/* False: all receivers have `limit` bytes waiting. */
static bool give(struct dbr_pubsub *pubsub, struct dbr_pattern *key,
                 const struct dbr_pubsub_message *message,
                 struct dbr_recent_message *post, size_t limit, dbr_time now)
{
    struct dbr_pattern *own =
        dbr_patterns_find(&pubsub->interest, key->ns, key->pattern, key->group);
    uint32_t n = count(pubsub, DBR_PUBSUB_MEMBER, key, limit);
    uint32_t n_all = n + has_room_here(pubsub, own, limit);
    if (n_all == 0) {
        return false;
    }
    uint32_t turn = key->hub_turn++ % n_all;
    uint8_t room[DBR_RECENT_ROOM];
    debros_bytes frame = dbr_recent_frame(room, post);
    post->is_given = true;
    if (turn == n) {
        post->subscribers++;
        give_here(pubsub, own, message, frame, now);
    } else {
        post->peers++;
        hand_over(pubsub, pick(pubsub, DBR_PUBSUB_MEMBER, key, limit, &turn), key, frame,
                  0, now);
    }
    return true;
}

static void spread(struct dbr_pubsub *pubsub, struct dbr_pattern *key,
                   const struct dbr_pubsub_message *message,
                   struct dbr_recent_message *post, dbr_time now)
{
    if (!give(pubsub, key, message, post, DBR_GROUP_BEHIND_SIZE, now) &&
        !give(pubsub, key, message, post, DBR_GROUP_FULL_SIZE, now)) {
        pubsub->stats.skipped++;
    }
}

/* An earlier entry before `end` has the same group, so the group has received the
 * message. */
static bool is_done(const struct dbr_pubsub *pubsub, const struct dbr_pattern *key,
                    const struct dbr_pubsub_stream *end)
{
    bool is_done =
        dbr_patterns_find(&pubsub->interest, key->ns, key->pattern, key->group) != NULL;
    for (const struct dbr_pubsub_stream *link = pubsub->links; link != end && !is_done;
         link = link->hh.next) {
        is_done = link->kind == DBR_PUBSUB_MEMBER && wants(link, key);
    }
    return is_done;
}

void dbr_groups_spread(struct dbr_pubsub *pubsub,
                       const struct dbr_pubsub_message *message,
                       struct dbr_recent_message *post, dbr_time now)
{
    struct dbr_pattern *key = NULL;
    while ((key = dbr_patterns_match_group(&pubsub->interest, message->ns, message->topic,
                                           key)) != NULL) {
        spread(pubsub, key, message, post, now);
    }
    for (const struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        bool counts = link->kind == DBR_PUBSUB_MEMBER && !link->is_dead;
        while (counts && (key = dbr_patterns_match_group(&link->wants, message->ns,
                                                         message->topic, key)) != NULL) {
            if (!is_done(pubsub, key, link)) {
                spread(pubsub, key, message, post, now);
            }
        }
        key = NULL;
    }
}

/* Whether the topic has a subscriber besides the workers that are far behind. */
static bool has_taker(const struct dbr_pubsub *pubsub, debros_bytes ns,
                      debros_bytes topic)
{
    const struct dbr_patterns *own = &pubsub->interest;
    const struct dbr_pattern *key = NULL;
    bool has_one = dbr_patterns_match(own, ns, topic, NULL) != NULL;
    while (!has_one && (key = dbr_patterns_match_group(own, ns, topic, key)) != NULL) {
        has_one = !dbr_list_is_empty(&key->users);
    }
    for (const struct dbr_pubsub_stream *link = pubsub->links; link != NULL && !has_one;
         link = link->hh.next) {
        has_one = !link->is_dead &&
                  (dbr_patterns_match(&link->wants, ns, topic, NULL) != NULL ||
                   (link->given_size < DBR_GROUP_BUSY_SIZE &&
                    dbr_patterns_match_group(&link->wants, ns, topic, NULL) != NULL));
    }
    return has_one;
}

bool dbr_groups_are_flooded(const struct dbr_pubsub *pubsub, debros_bytes ns,
                            const debros_post *posts, size_t n)
{
    bool is_flooded = false;
    for (const struct dbr_pubsub_stream *link = pubsub->links;
         link != NULL && !is_flooded; link = link->hh.next) {
        bool is_behind = !link->is_dead && link->given_size >= DBR_GROUP_BUSY_SIZE;
        for (size_t i = 0; is_behind && i < n && !is_flooded; i++) {
            is_flooded = dbr_patterns_match_group(&link->wants, ns,
                                                  dbr_bytes_str(posts[i].topic),
                                                  NULL) != NULL;
        }
    }
    for (size_t i = 0; i < n && is_flooded; i++) {
        is_flooded = !has_taker(pubsub, ns, dbr_bytes_str(posts[i].topic));
    }
    return is_flooded;
}

/* The last worker here has left while the message was on its way. */
static void pass_on(struct dbr_pubsub *pubsub, const struct dbr_pubsub_frame *given,
                    debros_bytes ns, dbr_time now)
{
    const struct dbr_pattern key = {
        .ns = ns, .pattern = given->pattern, .group = given->group};
    size_t limit = count(pubsub, DBR_PUBSUB_MEMBER, &key, DBR_GROUP_BEHIND_SIZE) > 0
                       ? DBR_GROUP_BEHIND_SIZE
                       : DBR_GROUP_FULL_SIZE;
    uint32_t n = count(pubsub, DBR_PUBSUB_MEMBER, &key, limit);
    if (n > 0 && given->passes < PASSES_MAX) {
        uint32_t turn = (uint32_t)(dbr_rng_u64(pubsub->rng) % n);
        hand_over(pubsub, pick(pubsub, DBR_PUBSUB_MEMBER, &key, limit, &turn), &key,
                  given->inner, given->passes + 1, now);
    } else if (n == 0 && count(pubsub, DBR_PUBSUB_MEMBER, &key, SIZE_MAX) > 0) {
        pubsub->stats.skipped++;
    }
}

int dbr_groups_recv(struct dbr_pubsub *pubsub, const struct dbr_pubsub_stream *link,
                    const struct dbr_pubsub_frame *frame, dbr_time now)
{
    struct dbr_pubsub_frame inner;
    struct dbr_arena arena;
    if (link->kind == DBR_PUBSUB_CLIENT) {
        return DEBROS_EPROTO;
    }
    dbr_arena_init(&arena, 0);
    int err = dbr_pubsub_frame_decode(&inner, &arena, frame->inner);
    err = err == 0 && inner.type != DBR_PUBSUB_MESSAGE ? DEBROS_EPROTO : err;
    if (err == 0) {
        struct dbr_pattern *key = dbr_patterns_find(&pubsub->interest, inner.message.ns,
                                                    frame->pattern, frame->group);
        if (key != NULL) {
            give_here(pubsub, key, &inner.message, frame->inner, now);
        } else {
            pass_on(pubsub, frame, inner.message.ns, now);
        }
    }
    dbr_arena_finish(&arena);
    return err;
}
