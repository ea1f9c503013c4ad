/* The leader offers a change, and decides when its commit record is proposed. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/failpoint.h"
#include "staging/internal.h"

/* Of the present servers. This one counts as a server that has the pages. */
struct tally {
    size_t n_voters;
    size_t n_having;   /* voters */
    size_t n_possible; /* voters that have them, or are working on it */
    size_t n_refusing; /* voters */
    bool has_slower;   /* any server is still working on it */
    uint64_t no_room;  /* a voter that has none; 0: there is no such voter */
    bool needs_room;   /* such a voter must not be left out */
};

static struct dbr_staging_answer *find_answer(struct dbr_staging_offer *offer,
                                              uint64_t server)
{
    for (size_t i = 0; i < offer->n_answers; i++) {
        if (offer->answers[i].server == server) {
            return &offer->answers[i];
        }
    }
    return NULL;
}

static bool is_follower(const struct dbr_staging *s, const struct dbr_server *server)
{
    return server->id != s->status.id && server->role != DBR_SERVER_SPARE;
}

static void forget_former(const struct dbr_staging *s, struct dbr_staging_offer *offer)
{
    for (size_t i = offer->n_answers; i > 0; i--) {
        size_t k = 0;
        while (k < s->status.n_servers &&
               s->status.servers[k].id != offer->answers[i - 1].server) {
            k++;
        }
        if (k == s->status.n_servers) {
            offer->answers[i - 1] = offer->answers[--offer->n_answers];
        }
    }
}

/* Finds or adds it. */
static struct dbr_staging_answer *
answer_of(struct dbr_staging *s, struct dbr_staging_offer *offer, uint64_t server)
{
    struct dbr_staging_answer *answer = find_answer(offer, server);
    if (answer != NULL) {
        return answer;
    }
    forget_former(s, offer);
    dbr_assert(offer->n_answers < DBR_CONSENSUS_SERVERS_MAX);
    struct dbr_disk_room room = dbr_consensus_room_of(s->config.consensus, server);
    answer = &offer->answers[offer->n_answers++];
    *answer = (struct dbr_staging_answer){
        .server = server,
        .last = DBR_STAGING_WAIT,
        .heard_at = s->now,
        .may_lack_room = room.reserve_bytes == 0 || dbr_disk_room_is_filled(&room)};
    return answer;
}

static void count(struct tally *tally, struct dbr_staging *s,
                  const struct dbr_staging_answer *answer, bool is_voter)
{
    bool has = answer->last == DBR_STAGING_HAVE;
    bool works = answer->last == DBR_STAGING_WAIT && !answer->is_lost &&
                 !dbr_staging_is_due(
                     s, dbr_staging_after(s, answer->heard_at, DBR_STAGING_SILENCE));
    tally->has_slower = tally->has_slower || works;
    if (!is_voter) {
        return;
    }
    tally->n_having += has;
    tally->n_possible += has || works;
    tally->n_refusing += !has && answer->last != DBR_STAGING_WAIT;
    if (answer->last == DBR_STAGING_NO_ROOM && !tally->needs_room) {
        tally->no_room = answer->server;
        tally->needs_room = !answer->may_lack_room;
    }
}

static struct tally count_all(struct dbr_staging *s, struct dbr_staging_offer *offer)
{
    struct tally tally = {0};
    for (size_t i = 0; i < s->status.n_servers; i++) {
        const struct dbr_server *server = &s->status.servers[i];
        bool is_voter = server->role == DBR_SERVER_VOTER;
        tally.n_voters += is_voter;
        if (is_follower(s, server)) {
            count(&tally, s, answer_of(s, offer, server->id), is_voter);
        } else if (is_voter) {
            tally.n_having++;
            tally.n_possible++;
        }
    }
    return tally;
}

static enum dbr_offer_outcome decide(struct dbr_staging *s,
                                     struct dbr_staging_offer *offer)
{
    struct tally tally = count_all(s, offer);
    size_t majority = tally.n_voters / 2 + 1;
    /* The repair of a replica is a write, which must not wait behind this one. */
    bool is_hopeless = tally.n_refusing > 0 && tally.n_possible < majority;
    if (tally.needs_room || (is_hopeless && tally.no_room != 0)) {
        offer->server = tally.no_room;
        return DBR_OFFER_NO_ROOM;
    }
    if (tally.n_having < majority) {
        return is_hopeless ? DBR_OFFER_FAILED : DBR_OFFER_OPEN;
    }
    if (offer->until == 0) { /* a sole voter has no transfer to compare with */
        offer->until =
            dbr_time_add(s->now, majority > 1 ? s->now - offer->began_at : offer->run_ms);
    }
    return !tally.has_slower || dbr_staging_is_due(s, offer->until) ? DBR_OFFER_READY
                                                                    : DBR_OFFER_OPEN;
}

static void send_offers(struct dbr_staging *s, const struct dbr_staging_change *change)
{
    DBR_FAILPOINT("staging.offers.send");
    const struct dbr_staging_message m = {
        .type = DBR_STAGING_OFFER, .staged = change->staged, .index = change->committed};
    for (size_t i = 0; i < s->status.n_servers; i++) {
        const struct dbr_server *server = &s->status.servers[i];
        if (is_follower(s, server) &&
            answer_of(s, change->offer, server->id)->last == DBR_STAGING_WAIT) {
            (void)dbr_staging_send(s, server->id, &m);
        }
    }
}

static void go_on(struct dbr_staging *s, const struct dbr_staging_change *change)
{
    struct dbr_staging_offer *offer = change->offer;
    if (!offer->is_sent) {
        offer->is_sent = true;
        offer->began_at = s->now;
    }
    dbr_assert(offer->outcome == DBR_OFFER_OPEN && change->state == DBR_STAGING_PREPARED);
    offer->outcome = decide(s, offer);
    if (offer->outcome == DBR_OFFER_OPEN && dbr_staging_is_due(s, offer->repeat_at)) {
        send_offers(s, change);
        offer->repeat_at = dbr_staging_after(s, s->now, 1);
        (void)dbr_staging_is_due(s, offer->repeat_at);
    }
}

void dbr_offers_flush(struct dbr_staging *s)
{
    size_t n_open = 0;
    for (struct dbr_list *i = s->changes.next; i != &s->changes; i = i->next) {
        const struct dbr_staging_change *change = DBR_STAGING_CHANGE_OF(i);
        struct dbr_staging_offer *offer = change->offer;
        if (offer == NULL || offer->outcome != DBR_OFFER_OPEN) {
            continue;
        }
        if (!dbr_staging_is_own(s, change->staged.id) ||
            change->state != DBR_STAGING_PREPARED) {
            offer->outcome = DBR_OFFER_FAILED;
        } else if (n_open < DBR_STAGING_OFFERS) {
            go_on(s, change);
            n_open += offer->outcome == DBR_OFFER_OPEN;
        }
    }
}

static void send_end(struct dbr_staging *s, uint64_t to, struct dbr_stage_id id)
{
    const struct dbr_staging_message m = {
        .type = DBR_STAGING_END, .staged.id = id, .index = s->status.last_index};
    (void)dbr_staging_send(s, to, &m);
}

void dbr_offers_answered(struct dbr_staging *s, uint64_t from, enum dbr_staging_type type,
                         struct dbr_stage_id id)
{
    const struct dbr_staging_change *change = dbr_staging_find(s, id);
    if (change == NULL || change->offer == NULL) {
        if (dbr_staging_is_own(s, id) && type != DBR_STAGING_FETCH) {
            send_end(s, from, id);
        }
        return;
    }
    struct dbr_staging_answer *answer = find_answer(change->offer, from);
    if (answer != NULL) {
        answer->last = type == DBR_STAGING_FETCH ? DBR_STAGING_WAIT : type;
        answer->heard_at = s->now;
        answer->is_lost = false;
    }
}

void dbr_offers_lost(struct dbr_staging *s, uint64_t server)
{
    for (struct dbr_list *i = s->changes.next; i != &s->changes; i = i->next) {
        struct dbr_staging_offer *offer = DBR_STAGING_CHANGE_OF(i)->offer;
        struct dbr_staging_answer *answer =
            offer != NULL ? find_answer(offer, server) : NULL;
        if (answer != NULL) {
            answer->is_lost = true;
        }
    }
}

/* A server that has lost its leadership may have another log by now. Then an entry of a
 * later term ends the change. */
void dbr_offers_end(struct dbr_staging *s, struct dbr_staging_change *change)
{
    DBR_FAILPOINT("staging.offers.end");
    if (dbr_staging_is_own(s, change->staged.id)) {
        change->last = s->status.last_index;
        for (size_t i = 0; i < change->offer->n_answers; i++) {
            send_end(s, change->offer->answers[i].server, change->staged.id);
        }
    }
    dbr_free(change->offer);
    change->offer = NULL;
}
