#include "pubsub/internal.h"
#include "pubsub/rights.h"

/* A hub with its leaves has a pool of at most so many times that of one member. */
#define HUB_FACTOR 16u

/* ---- What we want, and who is told ------------------------------------------------ */

static struct dbr_interest describe(const struct dbr_pattern *pattern, dbr_time now)
{
    return (struct dbr_interest){.ns = pattern->ns,
                                 .pattern = pattern->pattern,
                                 .group = pattern->group,
                                 .age_ms =
                                     now > pattern->since ? now - pattern->since : 0};
}

static void tell(struct dbr_pubsub *pubsub, const struct dbr_interest *interest,
                 dbr_time now)
{
    const struct dbr_pubsub_frame frame = {.type = DBR_PUBSUB_INTEREST,
                                           .id = ++pubsub->sync,
                                           .interests = interest,
                                           .n_interests = 1};
    for (struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        if (link->kind != DBR_PUBSUB_CLIENT) {
            dbr_pubsub_stream_reply(pubsub, link, &frame, now);
        }
    }
}

/* A subscriber that comes from another member can be older than the pattern here. Peers
 * must know that, or they hold back repeated messages. Before 0.8, they ignore it.
 * Greetings keep the first age, or younger subscriptions would get old messages. */
static void backdate(struct dbr_pubsub *pubsub, struct dbr_pattern *pattern,
                     dbr_time since, dbr_time now)
{
    if (pattern != NULL && since < pattern->told_since) {
        struct dbr_interest interest = describe(pattern, now);
        interest.age_ms = now - since;
        pattern->told_since = since;
        tell(pubsub, &interest, now);
    }
}

void dbr_interest_cut(struct dbr_pubsub *pubsub, dbr_time heard_at)
{
    pubsub->disturbed = pubsub->subscribed;
    for (struct dbr_pattern *pattern = pubsub->interest.all; pattern != NULL;
         pattern = pattern->hh.next) {
        pattern->has_margin |= pattern->since + DBR_PUBSUB_MARGIN_MS > heard_at;
    }
}

uint64_t dbr_interest_age_ms(const struct dbr_pattern *pattern, dbr_time now)
{
    return describe(pattern, now).age_ms +
           (pattern->has_margin ? DBR_PUBSUB_MARGIN_MS : 0);
}

void dbr_interest_tell_all(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                           dbr_time now)
{
    struct dbr_interest interests[DBR_PUBSUB_PATTERNS_MAX];
    struct dbr_pubsub_frame frame = {
        .type = DBR_PUBSUB_INTEREST, .id = pubsub->sync, .interests = interests};
    const struct dbr_pattern *pattern = pubsub->interest.all;
    while (pattern != NULL) {
        frame.n_interests = 0;
        while (pattern != NULL && frame.n_interests < DBR_PUBSUB_PATTERNS_MAX) {
            interests[frame.n_interests] = describe(pattern, now);
            interests[frame.n_interests++].age_ms = dbr_interest_age_ms(pattern, now);
            pattern = pattern->hh.next;
        }
        dbr_pubsub_stream_reply(pubsub, link, &frame, now);
    }
}

size_t dbr_interest_limit(const struct dbr_pubsub *pubsub,
                          const struct dbr_pubsub_stream *link)
{
    size_t n = pubsub->config.limits.patterns;
    return dbr_pubsub_is_client(link) ? n : 2 * n * (link->is_leaf ? 1 : HUB_FACTOR);
}

/* The pool with its present size. Each leaf adds room for its own patterns. */
static struct dbr_pool sized_pool(const struct dbr_pubsub *pubsub)
{
    struct dbr_pool pool = pubsub->patterns;
    size_t shares = 1;
    for (const struct dbr_pubsub_stream *link = pubsub->links;
         link != NULL && shares < HUB_FACTOR; link = link->hh.next) {
        shares += link->is_leaf && link->is_met;
    }
    pool.size = 2 * shares * pubsub->config.limits.patterns;
    return pool;
}

static bool has_share(const struct dbr_pubsub *pubsub, debros_bytes ns)
{
    const struct dbr_pool pool = sized_pool(pubsub);
    uint64_t limit = dbr_pool_limit(pool.kind, pubsub->config.access, ns);
    return dbr_pool_check(&pool, ns, limit, NULL) == 0;
}

bool dbr_pubsub_has_share(const struct dbr_pubsub *pubsub, const char *ns)
{
    return has_share(pubsub, dbr_bytes_str(ns));
}

void dbr_pubsub_view_pools(struct dbr_pool_view out[DBR_POOLS],
                           const struct dbr_pubsub *pubsub)
{
    const struct dbr_pool pool = sized_pool(pubsub);
    dbr_pool_view(&out[DBR_POOL_PATTERNS], &pool, pubsub->config.access);
    dbr_pool_view(&out[DBR_POOL_PRESENCE], &pubsub->presence, NULL);
}

/* `from` is NULL for this node. A leaf has checked the share itself, and a refusal would
 * end its stream for all namespaces. */
static bool may_add(struct dbr_pubsub *pubsub, const struct dbr_pubsub_stream *from,
                    debros_bytes ns, dbr_time now)
{
    if (pubsub->config.is_client) {
        return pubsub->patterns.used < pubsub->config.limits.patterns;
    }
    if (from != NULL && from->is_leaf) {
        return pubsub->patterns.used < sized_pool(pubsub).size;
    }
    if (!has_share(pubsub, ns)) {
        dbr_pool_refused(&pubsub->patterns.log, pubsub->config.logger, DBR_POOL_PATTERNS,
                         ns, now);
        return false;
    }
    return true;
}

/* NULL: out of memory. */
static struct dbr_pattern *add_pattern(struct dbr_pubsub *pubsub, debros_bytes ns,
                                       debros_bytes text, debros_bytes group,
                                       dbr_time since)
{
    struct dbr_pool_holder *slot = dbr_pool_add(&pubsub->patterns, ns, 1);
    struct dbr_pattern *pattern =
        slot != NULL ? dbr_patterns_add(&pubsub->interest, ns, text, group, since) : NULL;
    if (pattern == NULL) {
        dbr_pool_remove(&pubsub->patterns, slot, 1);
        return NULL;
    }
    pattern->slot = slot;
    pattern->told_since = since;
    return pattern;
}

/* Whether messages may be missing now. A client knows it from its member. */
static bool is_late(const struct dbr_pubsub *pubsub)
{
    const struct dbr_pubsub_stream *server =
        pubsub->config.is_client ? dbr_pubsub_stream_of_server(pubsub) : NULL;
    return pubsub->late_since != 0 || (server != NULL && server->late_since != 0);
}

int dbr_interest_add(struct dbr_pubsub *pubsub, struct dbr_pattern **out,
                     const struct dbr_pubsub_stream *from, debros_bytes ns,
                     debros_bytes text, debros_bytes group, dbr_time since, dbr_time now)
{
    struct dbr_pattern *pattern = dbr_patterns_find(&pubsub->interest, ns, text, group);
    bool is_new = pattern == NULL;
    if (is_new && !may_add(pubsub, from, ns, now)) {
        return DEBROS_ELIMIT;
    }
    if (is_new) {
        pattern = add_pattern(pubsub, ns, text, group, since);
    }
    if (pattern == NULL) {
        return DEBROS_ENOMEM;
    }
    pattern->refs++;
    pubsub->subscribed = ++pubsub->turn;
    if (is_late(pubsub)) {
        pubsub->disturbed = pubsub->subscribed;
    }
    if (is_new) {
        const struct dbr_interest interest = describe(pattern, now);
        tell(pubsub, &interest, now);
    }
    backdate(pubsub, pattern, since, now);
    if (out != NULL) {
        *out = pattern;
    }
    return 0;
}

void dbr_interest_drop(struct dbr_pubsub *pubsub, struct dbr_pattern *pattern,
                       dbr_time now)
{
    if (pattern == NULL || --pattern->refs > 0) {
        return;
    }
    struct dbr_interest interest = describe(pattern, now);
    interest.over = true;
    tell(pubsub, &interest, now);
    dbr_presence_forget(pubsub, pattern, now);
    dbr_pool_remove(&pubsub->patterns, pattern->slot, 1);
    dbr_patterns_remove(&pubsub->interest, pattern);
}

/* ---- What others want -------------------------------------------------------------- */

static void forget(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                   const struct dbr_interest *interest, dbr_time now)
{
    struct dbr_pattern *pattern =
        dbr_patterns_find(&link->wants, interest->ns, interest->pattern, interest->group);
    if (pattern == NULL) {
        return;
    }
    if (link->kind == DBR_PUBSUB_CLIENT && pattern->group.len == 0) {
        /* It may have subscribed again, and takes the reports that are on their way. */
        dbr_presence_tell(pubsub, link, pattern, true, now);
    }
    dbr_patterns_remove(&link->wants, pattern);
    if (link->kind == DBR_PUBSUB_CLIENT) {
        dbr_interest_drop(pubsub,
                          dbr_patterns_find(&pubsub->interest, interest->ns,
                                            interest->pattern, interest->group),
                          now);
    }
}

static int learn(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                 const struct dbr_interest *interest, dbr_time now)
{
    /* A greeting was written when the stream opened, however late it is read. */
    dbr_time since =
        dbr_pubsub_ago(link->has_greeted ? now : link->opened_at, interest->age_ms);
    since = since > link->missing_since ? since : link->missing_since;
    struct dbr_pattern *known =
        dbr_patterns_find(&link->wants, interest->ns, interest->pattern, interest->group);
    if (known != NULL) {
        known->since = dbr_time_min(known->since, since);
        if (link->is_leaf) {
            backdate(pubsub,
                     dbr_patterns_find(&pubsub->interest, interest->ns, interest->pattern,
                                       interest->group),
                     since, now);
        }
        return 0;
    }
    if (dbr_patterns_count(&link->wants) >= dbr_interest_limit(pubsub, link)) {
        return DEBROS_ELIMIT;
    }
    int err = link->kind == DBR_PUBSUB_CLIENT
                  ? dbr_interest_add(pubsub, NULL, link, interest->ns, interest->pattern,
                                     interest->group, since, now)
                  : 0;
    struct dbr_pattern *pattern =
        err == 0 ? dbr_patterns_add(&link->wants, interest->ns, interest->pattern,
                                    interest->group, since)
                 : NULL;
    if (pattern == NULL && err == 0 && link->kind == DBR_PUBSUB_CLIENT) {
        dbr_interest_drop(pubsub,
                          dbr_patterns_find(&pubsub->interest, interest->ns,
                                            interest->pattern, interest->group),
                          now);
    }
    if (pattern == NULL) {
        return err != 0 ? err : DEBROS_ENOMEM;
    }
    if (link->kind == DBR_PUBSUB_CLIENT) {
        dbr_presence_tell(pubsub, link, pattern, false, now);
    }
    return 0;
}

/* A client is answered when our members know the subscription. */
static void answer(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link, uint64_t id,
                   int status, dbr_time now)
{
    const struct dbr_pubsub_frame frame = {
        .type = DBR_PUBSUB_SYNCED, .id = id, .status = status};
    struct dbr_pubsub_pending *waiter = NULL;
    if (link->kind == DBR_PUBSUB_CLIENT && status == 0) {
        waiter = dbr_pubsub_pending_add(pubsub, DBR_PUBSUB_CLIENT_SYNCED);
    }
    if (waiter == NULL) {
        dbr_pubsub_stream_reply(pubsub, link, &frame, now);
        return;
    }
    waiter->stream = link->stream;
    waiter->id = id;
    dbr_pubsub_pending_await(pubsub, waiter, now);
}

int dbr_interest_recv(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      const struct dbr_pubsub_frame *frame, dbr_time now)
{
    int status = 0;
    link->wants_from = pubsub->recent.next;
    for (size_t i = 0; i < frame->n_interests; i++) {
        const struct dbr_interest *interest = &frame->interests[i];
        if (interest->over) {
            forget(pubsub, link, interest, now);
        } else if (dbr_rights_allow_interest(pubsub, link, interest, now)) {
            int err = learn(pubsub, link, interest, now);
            status = status != 0 ? status : err;
        }
    }
    if (status != 0 && link->is_leaf) {
        dbr_pubsub_stream_end(pubsub, link, now); /* another hub may have room */
        return 0;
    }
    if (status != 0 && link->kind != DBR_PUBSUB_CLIENT) {
        return DEBROS_EPROTO; /* members have the same limits */
    }
    if (!link->has_greeted && frame->n_interests < link->n_told) {
        link->n_told -= (uint32_t)frame->n_interests;
        return 0;
    }
    if (!link->has_greeted) {
        link->has_greeted = true;
        pubsub->n_awaited -= link->is_awaited;
        link->is_awaited = false;
        if (link->kind != DBR_PUBSUB_CLIENT) {
            pubsub->disturbed = pubsub->n_past > 0 ? pubsub->subscribed : 0;
            dbr_missing_news(pubsub, now);
        }
    }
    answer(pubsub, link, frame->id, status, now);
    dbr_pubsub_streams_pump(pubsub, now);
    dbr_pubsub_pending_look(pubsub, now);
    return 0;
}
