#include "pubsub/wire/greeting.h"

#include "pubsub/uplink.h"

/* ---- What remains of a stream ------------------------------------------------------ */

static struct dbr_pubsub_past *find_past(struct dbr_pubsub *pubsub,
                                         const struct dbr_peer_id *peer)
{
    for (size_t i = 0; i < pubsub->n_past; i++) {
        if (dbr_peer_id_equal(&pubsub->past[i].peer, peer)) {
            return &pubsub->past[i];
        }
    }
    return NULL;
}

/* The time up to which the peer has sent everything that it had. A client's member needs
 * time to collect what was missing before. */
static dbr_time whole_until(const struct dbr_pubsub_stream *link, dbr_time now)
{
    dbr_time at = link->heard_at;
    if (link->asked_since != 0 && now - link->opened_at < DBR_PUBSUB_UNDER_WAY_MS) {
        at = dbr_time_min(at, link->asked_since);
    }
    return link->late_since != 0 ? dbr_time_min(at, link->late_since) : at;
}

void dbr_greeting_remember(struct dbr_pubsub *pubsub,
                           const struct dbr_pubsub_stream *link, dbr_time now)
{
    struct dbr_pubsub_past *past = find_past(pubsub, &link->peer);
    if (link->kind == DBR_PUBSUB_CLIENT || !link->is_met) {
        return;
    }
    dbr_interest_cut(pubsub, link->heard_at);
    pubsub->failed_at = now;
    if (past == NULL && pubsub->n_past < DBR_PUBSUB_PAST_MAX) {
        past = &pubsub->past[pubsub->n_past++];
    }
    for (size_t i = 0; past == NULL && i < DBR_PUBSUB_PAST_MAX; i++) {
        past = dbr_pubsub_has(pubsub, &pubsub->past[i].peer) ? NULL : &pubsub->past[i];
    }
    if (past != NULL) {
        *past = (struct dbr_pubsub_past){.peer = link->peer,
                                         .boot = link->boot,
                                         .had = link->had,
                                         .whole_until = whole_until(link, now),
                                         .lost_from = dbr_pubsub_stream_owes(link),
                                         .missing_since = link->missing_since};
    }
}

/* The time up to which this node has received everything from peers of this kind, or the
 * time of its start. A client may continue with another member; then it lacks everything
 * since the last complete one. */
static dbr_time had_all_until(const struct dbr_pubsub *pubsub,
                              const struct dbr_peer_id *peer)
{
    dbr_time at = pubsub->whole_until;
    for (size_t i = 0; i < pubsub->n_past; i++) {
        const struct dbr_pubsub_past *past = &pubsub->past[i];
        bool counts =
            dbr_pubsub_needs_server(pubsub) || dbr_peer_id_equal(&past->peer, peer);
        at = counts && past->whole_until > at ? past->whole_until : at;
    }
    return at;
}

void dbr_greeting_start_over(struct dbr_pubsub *pubsub, dbr_time now)
{
    for (struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        if (!dbr_pubsub_is_client(link)) {
            dbr_greeting_remember(pubsub, link, now);
            dbr_pubsub_stream_end(pubsub, link, now);
            link->is_met = false;
        }
    }
    pubsub->whole_until = had_all_until(pubsub, &pubsub->config.self);
    pubsub->n_past = 0;
}

/* ---- Out --------------------------------------------------------------------------- */

/* The age of the oldest subscription, at least 1. */
static uint64_t subscribed_ms(const struct dbr_pubsub *pubsub, dbr_time now)
{
    uint64_t ms = 0;
    for (const struct dbr_pattern *pattern = pubsub->interest.all; pattern != NULL;
         pattern = pattern->hh.next) {
        uint64_t age_ms = dbr_interest_age_ms(pattern, now);
        ms = age_ms > ms ? age_ms : ms;
    }
    return ms + 1;
}

void dbr_greeting_send(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                       dbr_time now)
{
    /* The peer may replace a stream whose end this node has not noticed. */
    for (const struct dbr_pubsub_stream *old = pubsub->links; old != link;
         old = old->hh.next) {
        if (dbr_peer_id_equal(&old->peer, &link->peer)) {
            dbr_greeting_remember(pubsub, old, now);
        }
    }
    const struct dbr_pubsub_past *past = find_past(pubsub, &link->peer);
    struct dbr_pubsub_frame hello = {.type = DBR_PUBSUB_HELLO,
                                     .id = pubsub->sync,
                                     .boot = pubsub->boot,
                                     .is_client = pubsub->config.is_client,
                                     .is_leaf = pubsub->is_leaf,
                                     .revision = DBR_PUBSUB_REVISION,
                                     .takes_tails = true};
    if (link->kind != DBR_PUBSUB_CLIENT) {
        hello.patterns = (uint32_t)dbr_patterns_count(&pubsub->interest);
        dbr_time until = had_all_until(pubsub, &link->peer);
        bool is_first = pubsub->config.is_client && pubsub->n_past == 0;
        hello.missing_ms = is_first ? 0 : now - until + DBR_PUBSUB_UNDER_WAY_MS;
        if (pubsub->is_leaf) {
            hello.missing_ms = dbr_time_min(hello.missing_ms, subscribed_ms(pubsub, now));
        }
        link->asked_since = is_first || link->kind != DBR_PUBSUB_SERVER ? 0 : until;
    }
    if (past != NULL && link->kind != DBR_PUBSUB_CLIENT) {
        hello.had_boot = past->boot;
        hello.had_position = past->had;
        link->boot = past->boot;
        link->had = past->had;
    }
    dbr_pubsub_stream_reply(pubsub, link, &hello, now);
    if (link->kind != DBR_PUBSUB_CLIENT) {
        /* In this order, so that a hub does not report our own subscribers to us. */
        dbr_presence_tell(pubsub, link, NULL, false, now);
        dbr_interest_tell_all(pubsub, link, now);
    }
}

/* ---- In ---------------------------------------------------------------------------- */

/* The announcements of removed messages follow the ring. So a hub can have got messages
 * behind a hole, and lost its stream before it was told of that. `past` may be NULL. */
static void resume_hole(struct dbr_pubsub_stream *link,
                        const struct dbr_pubsub_past *past)
{
    if (link->kind == DBR_PUBSUB_MEMBER && past != NULL && past->lost_from != 0 &&
        past->lost_from <= link->position) {
        link->lost_from = past->lost_from;
        link->missing_since = dbr_time_min(link->missing_since, past->missing_since);
    }
}

/* Sets the position from which the peer receives our messages. */
static void set_position(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                         const struct dbr_pubsub_frame *hello, dbr_time now)
{
    uint64_t last = pubsub->recent.next - 1;
    link->missing_since = hello->missing_ms < now ? now - hello->missing_ms : 0;
    if (hello->had_boot == pubsub->boot && hello->had_position <= last) {
        link->position = hello->had_position;
        resume_hole(link, find_past(pubsub, &link->peer));
    } else {
        link->position = dbr_recent_since(&pubsub->recent, link->missing_since) - 1;
        link->is_new = link->kind == DBR_PUBSUB_MEMBER;
    }
    if (link->is_new && link->position > 0 && link->position < pubsub->recent.first) {
        link->lost_from = pubsub->sent_as_leaf + 1; /* it may lack removed messages */
    }
    if (link->kind == DBR_PUBSUB_MEMBER && link->position < pubsub->sent_as_leaf) {
        link->position = pubsub->sent_as_leaf;
    }
}

/* A client may use a member's key and is still treated as a client. Otherwise the stream
 * replaces the previous one with that peer. */
static void settle_kind(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                        bool is_client, dbr_time now)
{
    link->is_leaf = link->is_leaf && !is_client;
    if (link->kind == DBR_PUBSUB_MEMBER && is_client) {
        link->kind = DBR_PUBSUB_CLIENT;
        pubsub->n_members--;
        pubsub->n_awaited -= link->is_awaited;
        link->is_awaited = false;
    }
    for (struct dbr_pubsub_stream *old = pubsub->links;
         old != link && !dbr_pubsub_is_client(link); old = old->hh.next) {
        if (!dbr_pubsub_is_client(old) && !old->is_dead &&
            dbr_peer_id_equal(&old->peer, &link->peer)) {
            dbr_greeting_remember(pubsub, old, now);
            dbr_pubsub_stream_end(pubsub, old, now);
        }
    }
}

static size_t count_leaves(const struct dbr_pubsub *pubsub)
{
    size_t n = 0;
    for (const struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        n += link->is_leaf && link->is_met && !link->is_dead;
    }
    return n;
}

/* Two members can disagree about who is a hub, until both have the same table of members.
 * A refused member tries again, or tries another hub. */
static bool is_welcome(const struct dbr_pubsub *pubsub,
                       const struct dbr_pubsub_stream *link,
                       const struct dbr_pubsub_frame *hello)
{
    if (pubsub->config.is_client || hello->is_client) {
        return true;
    }
    if (link->is_leaf) {
        return hello->is_leaf && !pubsub->is_leaf &&
               count_leaves(pubsub) < DBR_PUBSUB_LEAVES_MAX;
    }
    return !hello->is_leaf && (link->kind != DBR_PUBSUB_SERVER || hello->revision > 0);
}

int dbr_greeting_recv(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      const struct dbr_pubsub_frame *hello, dbr_time now)
{
    if (hello->patterns > dbr_interest_limit(pubsub, link) || link->has_greeted ||
        link->n_told != 0) {
        return DEBROS_EPROTO;
    }
    if (!is_welcome(pubsub, link, hello)) {
        dbr_pubsub_stream_end(pubsub, link, now);
        return 0;
    }
    if (link->is_leaf) {
        dbr_greeting_send(pubsub, link, now);
    }
    settle_kind(pubsub, link, hello->is_client, now);
    set_position(pubsub, link, hello, now);
    link->had = hello->boot == link->boot ? link->had : 0;
    link->boot = hello->boot;
    link->takes_tails = hello->takes_tails;
    link->revision = hello->revision;
    link->is_met = true;
    if (link->kind == DBR_PUBSUB_MEMBER) {
        dbr_incarnation_connected(pubsub, link, now);
    } else if (link->kind == DBR_PUBSUB_SERVER) {
        dbr_missing_connected(pubsub, now);
        dbr_uplink_greeted(pubsub, link, now);
    }
    link->n_told = hello->patterns;
    link->is_catching_up =
        link->kind == DBR_PUBSUB_CLIENT && hello->missing_ms > 0 && hello->patterns > 0;
    const struct dbr_pubsub_frame nothing = {.type = DBR_PUBSUB_INTEREST,
                                             .id = hello->id};
    return hello->patterns == 0 ? dbr_interest_recv(pubsub, link, &nothing, now) : 0;
}
