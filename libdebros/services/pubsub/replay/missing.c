/* A member that has lost its stream with another member lacks that member's messages for
 * a while. A client that then changes to another member must ask it for more than the
 * newest messages. So members tell their clients since when messages may be missing, and
 * when none are missing any more. The same holds for a client that is slow, or whose
 * catch-up is open. */
#include "pubsub/internal.h"

uint64_t dbr_missing_ms(const struct dbr_pubsub *pubsub,
                        const struct dbr_pubsub_stream *link, dbr_time now)
{
    dbr_time since = pubsub->late_since != 0 ? pubsub->late_since : now;
    if (link != NULL && link->is_behind) {
        since = dbr_time_min(since, link->full_since);
    }
    if (link != NULL && link->is_owed) {
        /* The peer will add this time again. */
        since = dbr_time_min(since, link->missing_since + DBR_PUBSUB_UNDER_WAY_MS);
        return since < now ? now - since : 1;
    }
    return now - since;
}

void dbr_missing_tell(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                      dbr_time now)
{
    const struct dbr_pubsub_frame frame = {.type = DBR_PUBSUB_SYNCED,
                                           .id = link->answered,
                                           .missing_ms =
                                               dbr_missing_ms(pubsub, link, now)};
    if (link->kind == DBR_PUBSUB_CLIENT && link->answered != 0) {
        dbr_pubsub_stream_reply(pubsub, link, &frame, now);
    }
}

static void tell_clients(struct dbr_pubsub *pubsub, dbr_time now)
{
    for (struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        dbr_missing_tell(pubsub, link, now);
    }
}

void dbr_missing_invite(struct dbr_pubsub *pubsub, struct dbr_pubsub_stream *link,
                        dbr_time now)
{
    static const struct dbr_pubsub_frame invitation = {
        .type = DBR_PUBSUB_REPLAYED, .id = DBR_PUBSUB_INVITATION, .is_end = true};
    if (link->lacks_answer && link->revision >= DBR_AGES_REVISION) {
        dbr_pubsub_stream_reply(pubsub, link, &invitation, now);
    }
    link->lacks_answer = false;
}

void dbr_missing_news(struct dbr_pubsub *pubsub, dbr_time now)
{
    pubsub->news++;
    if (!dbr_list_is_empty(&pubsub->catch_ups)) {
        pubsub->catch_up_at = now;
    }
    for (struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        if (link->is_leaf) {
            dbr_missing_invite(pubsub, link, now);
        }
    }
}

void dbr_missing_since(struct dbr_pubsub *pubsub, dbr_time since, dbr_time now)
{
    since = since > 0 ? since : 1;
    pubsub->late_until = dbr_time_add(now, DBR_PUBSUB_UNDER_WAY_MS);
    if (pubsub->late_since == 0 || since < pubsub->late_since) {
        pubsub->late_since = since;
        tell_clients(pubsub, now);
    }
}

void dbr_missing_begin(struct dbr_pubsub *pubsub, dbr_time now)
{
    dbr_missing_since(pubsub, dbr_pubsub_ago(now, DBR_PUBSUB_UNDER_WAY_MS), now);
}

void dbr_missing_connected(struct dbr_pubsub *pubsub, dbr_time now)
{
    if (pubsub->late_since != 0) {
        pubsub->late_until = dbr_time_add(now, DBR_PUBSUB_UNDER_WAY_MS);
    }
}

dbr_time dbr_missing_deadline(const struct dbr_pubsub *pubsub)
{
    return pubsub->late_since != 0 ? pubsub->late_until : DBR_TIME_NEVER;
}

/* incarnations.c deals with members that do not come back. */
void dbr_missing_expire(struct dbr_pubsub *pubsub, bool will_ask, dbr_time now)
{
    if (dbr_missing_deadline(pubsub) > now) {
        return;
    }
    const struct dbr_pubsub_stream *hub = dbr_pubsub_stream_of_server(pubsub);
    bool may_return = pubsub->n_members < pubsub->expected &&
                      now - pubsub->late_since < DBR_CATCH_UP_OPEN_MS;
    if (will_ask || may_return ||
        (pubsub->is_leaf && (hub == NULL || hub->late_since != 0))) {
        pubsub->late_until = dbr_time_add(now, DBR_PUBSUB_UNDER_WAY_MS);
        return;
    }
    pubsub->late_since = 0;
    tell_clients(pubsub, now);
}
