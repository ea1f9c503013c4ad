/* A member that has lost its stream with another member lacks that member's messages for
 * a while. A client that then changes to another member must ask it for more than the
 * newest messages. So members tell their clients since when messages may be missing, and
 * when none are missing any more. */
#include "pubsub/internal.h"

static void tell_clients(struct dbr_pubsub *pubsub, dbr_time now)
{
    for (struct dbr_pubsub_stream *link = pubsub->links; link != NULL;
         link = link->hh.next) {
        const struct dbr_pubsub_frame frame = {.type = DBR_PUBSUB_SYNCED,
                                               .id = link->answered,
                                               .missing_ms = dbr_missing_ms(pubsub, now)};
        if (link->kind == DBR_PUBSUB_CLIENT && link->answered != 0) {
            dbr_pubsub_stream_reply(pubsub, link, &frame, now);
        }
    }
}

uint64_t dbr_missing_ms(const struct dbr_pubsub *pubsub, dbr_time now)
{
    return pubsub->late_since != 0 ? now - pubsub->late_since : 0;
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
    if (will_ask || (pubsub->is_leaf && (hub == NULL || hub->late_since != 0))) {
        pubsub->late_until = dbr_time_add(now, DBR_PUBSUB_UNDER_WAY_MS);
        return;
    }
    pubsub->late_since = 0;
    tell_clients(pubsub, now);
}
