/* Members that are gone. The last messages of such a member may have reached only some of
 * the others. So each node that has lost its stream asks the others for the messages
 * after the last one that it has received, unless the member comes back first. */
#include "base/alloc.h"
#include "pubsub/internal.h"

#define GRACE_MS        5000
#define PATIENCE_MAX_MS 600000u /* the longest time between two requests */

static struct dbr_incarnation *find(const struct dbr_pubsub *pubsub, uint64_t boot)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &pubsub->incarnations)
    {
        struct dbr_incarnation *incarnation =
            DBR_LIST_ENTRY(item, struct dbr_incarnation, node);
        if (incarnation->boot == boot) {
            return incarnation;
        }
    }
    return NULL;
}

static void drop(struct dbr_pubsub *pubsub, struct dbr_incarnation *incarnation)
{
    dbr_list_remove(&incarnation->node);
    pubsub->n_incarnations--;
    dbr_free(incarnation);
}

void dbr_incarnations_finish(struct dbr_pubsub *pubsub)
{
    while (!dbr_list_is_empty(&pubsub->incarnations)) {
        drop(pubsub,
             DBR_LIST_ENTRY(pubsub->incarnations.next, struct dbr_incarnation, node));
    }
}

bool dbr_incarnation_is_connected(const struct dbr_pubsub *pubsub, uint64_t boot)
{
    const struct dbr_pubsub_stream *link = pubsub->links;
    while (link != NULL && (link->is_dead || !link->is_met ||
                            link->kind == DBR_PUBSUB_CLIENT || link->boot != boot)) {
        link = link->hh.next;
    }
    return link != NULL;
}

uint64_t dbr_incarnation_received(const struct dbr_pubsub *pubsub, uint64_t boot)
{
    const struct dbr_incarnation *incarnation = find(pubsub, boot);
    return incarnation != NULL ? incarnation->had : 0;
}

void dbr_incarnation_disconnected(struct dbr_pubsub *pubsub,
                                  const struct dbr_pubsub_stream *link, dbr_time now)
{
    if (link->kind != DBR_PUBSUB_MEMBER || !link->is_met ||
        dbr_incarnation_is_connected(pubsub, link->boot)) {
        return;
    }
    struct dbr_incarnation *incarnation = find(pubsub, link->boot);
    if (incarnation == NULL && pubsub->n_incarnations == DBR_PUBSUB_PAST_MAX) {
        drop(pubsub,
             DBR_LIST_ENTRY(pubsub->incarnations.next, struct dbr_incarnation, node));
    }
    if (incarnation == NULL &&
        (incarnation = dbr_calloc(1, sizeof(*incarnation))) != NULL) {
        dbr_list_init(&incarnation->node);
        dbr_list_push_back(&pubsub->incarnations, &incarnation->node);
        pubsub->n_incarnations++;
    }
    if (incarnation != NULL) {
        incarnation->peer = link->peer;
        incarnation->boot = link->boot;
        incarnation->had = link->had;
        incarnation->patience_ms = GRACE_MS;
        incarnation->ask_at = dbr_time_add(now, GRACE_MS);
        dbr_missing_begin(pubsub, now);
    }
}

void dbr_incarnation_connected(struct dbr_pubsub *pubsub,
                               const struct dbr_pubsub_stream *link, dbr_time now)
{
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &pubsub->incarnations)
    {
        struct dbr_incarnation *incarnation =
            DBR_LIST_ENTRY(item, struct dbr_incarnation, node);
        if (incarnation->boot == link->boot) {
            drop(pubsub, incarnation); /* the member itself sends what is missing */
            dbr_missing_connected(pubsub, now);
        } else if (dbr_peer_id_equal(&incarnation->peer, &link->peer)) {
            incarnation->ask_at =
                dbr_time_min(incarnation->ask_at, now); /* the member has started a new
                                                           incarnation */
        }
    }
}

void dbr_incarnation_replayed(struct dbr_pubsub *pubsub, uint64_t boot, bool is_gone,
                              dbr_time now)
{
    struct dbr_incarnation *incarnation = find(pubsub, boot);
    if (is_gone) {
        dbr_missing_news(pubsub, now); /* all others speak for it now */
    } else if (incarnation != NULL) {
        incarnation->ask_at = dbr_time_add(now, incarnation->patience_ms);
        incarnation->patience_ms = incarnation->patience_ms < PATIENCE_MAX_MS / 2
                                       ? 2 * incarnation->patience_ms
                                       : PATIENCE_MAX_MS;
    }
}

/* ---- Time ------------------------------------------------------------------------- */

dbr_time dbr_incarnations_deadline(const struct dbr_pubsub *pubsub)
{
    dbr_time at = DBR_TIME_NEVER;
    struct dbr_list *item;
    struct dbr_list *tmp;
    DBR_LIST_FOREACH(item, tmp, &pubsub->incarnations)
    {
        at = dbr_time_min(at, DBR_LIST_ENTRY(item, struct dbr_incarnation, node)->ask_at);
    }
    return at;
}
