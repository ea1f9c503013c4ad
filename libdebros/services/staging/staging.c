/* The entrances of the machine. They look at the log, and call the file that does the
 * work. */
#include "staging/staging.h"

#include "base/alloc.h"
#include "staging/internal.h"

#define EVENTS_MAX 16384U

static void look(struct dbr_staging *s)
{
    dbr_consensus_status(s->config.consensus, &s->status);
    dbr_consensus_progress(s->config.consensus, &s->progress);
}

int dbr_staging_create(struct dbr_staging **out, const struct dbr_staging_config *config,
                       const struct dbr_staged_list *found, dbr_time now)
{
    dbr_assert(config->repeat_ms > 0 && config->chunk <= DBR_STAGING_CHUNK);
    struct dbr_staging *s = dbr_calloc(1, sizeof(*s));
    if (s == NULL) {
        return DEBROS_ENOMEM;
    }
    s->config = *config;
    s->config.chunk = config->chunk != 0 ? config->chunk : DBR_STAGING_CHUNK;
    s->now = now;
    s->due_at = DBR_TIME_NEVER;
    dbr_list_init(&s->changes);
    dbr_list_init(&s->cursors);
    dbr_ring_init(&s->events, sizeof(struct dbr_staging_item), EVENTS_MAX);
    for (; found != NULL; found = found->next) {
        struct dbr_staging_change *change = dbr_staging_add(s, &found->staged);
        if (change == NULL) {
            dbr_staging_destroy(s);
            return DEBROS_ENOMEM;
        }
        dbr_staging_set_state(change, DBR_STAGING_PREPARED);
    }
    *out = s;
    return 0;
}

void dbr_staging_destroy(struct dbr_staging *s)
{
    struct dbr_staging_event event;
    if (s == NULL) {
        return;
    }
    while (dbr_staging_poll(s, &event)) {
        dbr_apply_job_destroy(event.apply);
        dbr_bulk_job_destroy(event.bulk);
    }
    dbr_stage_sender_lost(s, 0);
    while (!dbr_list_is_empty(&s->changes)) {
        dbr_staging_remove(s, DBR_STAGING_CHANGE_OF(s->changes.next));
    }
    dbr_ring_finish(&s->events);
    dbr_free(s);
}

bool dbr_staging_has(const struct dbr_staging *s, struct dbr_stage_id id)
{
    const struct dbr_staging_change *change = dbr_staging_find(s, id);
    return change != NULL && change->state == DBR_STAGING_PREPARED;
}

bool dbr_staging_is_idle(const struct dbr_staging *s)
{
    return s->n_changes == 0;
}

bool dbr_staging_has_image(const struct dbr_staging *s)
{
    struct dbr_list *item = s->changes.next;
    while (item != &s->changes && !DBR_STAGING_CHANGE_OF(item)->staged.is_image) {
        item = item->next;
    }
    return item != &s->changes;
}

/* ---- The leader ------------------------------------------------------------------- */

int dbr_staging_offer(struct dbr_staging *s, const struct dbr_staged *staged,
                      uint64_t run_ms, dbr_time now)
{
    if (dbr_staging_find(s, staged->id) != NULL) {
        return DEBROS_EPROTO;
    }
    s->now = now;
    look(s);
    struct dbr_staging_offer *offer = dbr_calloc(1, sizeof(*offer));
    struct dbr_staging_change *change = offer != NULL ? dbr_staging_add(s, staged) : NULL;
    if (change == NULL) {
        dbr_free(offer);
        return DEBROS_ENOMEM;
    }
    offer->run_ms = run_ms;
    change->offer = offer;
    dbr_staging_set_state(change, DBR_STAGING_PREPARED);
    change->committed = dbr_staging_is_own(s, staged->id) ? s->status.commit_index : 0;
    s->stats.offered++;
    return 0;
}

enum dbr_offer_outcome dbr_staging_outcome(const struct dbr_staging *s,
                                           struct dbr_stage_id id, uint64_t *server)
{
    const struct dbr_staging_change *change = dbr_staging_find(s, id);
    dbr_assert(change != NULL && change->offer != NULL);
    if (server != NULL) {
        *server = change->offer->server;
    }
    return change->offer->outcome;
}

void dbr_staging_end(struct dbr_staging *s, struct dbr_stage_id id)
{
    struct dbr_staging_change *change = dbr_staging_find(s, id);
    dbr_assert(change != NULL && change->offer != NULL);
    look(s);
    dbr_offers_end(s, change);
}

/* ---- In --------------------------------------------------------------------------- */

int dbr_staging_recv(struct dbr_staging *s, uint64_t from, debros_bytes message,
                     dbr_time now)
{
    struct dbr_staging_message m;
    if (dbr_staging_decode(&m, message) != 0) {
        return DEBROS_EPROTO;
    }
    s->now = now;
    look(s);
    if (m.type < DBR_STAGING_WANT) {
        dbr_stage_receiver_recv(s, from, &m);
        return 0;
    }
    if (m.type == DBR_STAGING_WANT || m.type == DBR_STAGING_FETCH) {
        dbr_stage_sender_recv(s, from, &m);
    }
    if (m.type != DBR_STAGING_WANT) {
        dbr_offers_answered(s, from, m.type, m.staged.id);
    }
    return 0;
}

void dbr_staging_lost(struct dbr_staging *s, uint64_t server)
{
    dbr_offers_lost(s, server);
    dbr_stage_sender_lost(s, server);
    dbr_stage_receiver_lost(s, server);
}

void dbr_staging_applied(struct dbr_staging *s, const struct dbr_apply_job *job,
                         dbr_time now)
{
    s->now = now;
    dbr_stage_receiver_applied(s, job);
}

void dbr_staging_bulk_done(struct dbr_staging *s, struct dbr_bulk_job *job, dbr_time now)
{
    s->now = now;
    if (job->type == DBR_BULK_READ_STAGED) {
        dbr_stage_sender_read(s, job);
    } else {
        dbr_stage_receiver_bulk_done(s, job);
    }
    dbr_bulk_job_destroy(job);
}

/* ---- Out -------------------------------------------------------------------------- */

void dbr_staging_flush(struct dbr_staging *s, dbr_time now)
{
    s->now = now;
    s->due_at = DBR_TIME_NEVER;
    dbr_consensus_progress(s->config.consensus, &s->progress);
    if (s->n_changes > 0 || s->progress.stop.index != 0) {
        dbr_consensus_status(s->config.consensus, &s->status);
        dbr_stage_receiver_flush(s);
        dbr_offers_flush(s);
    }
    dbr_stage_sender_flush(s);
}

bool dbr_staging_poll(struct dbr_staging *s, struct dbr_staging_event *event)
{
    struct dbr_staging_item item;
    if (s->shown.data != NULL) {
        dbr_buf_finish(&s->shown);
    }
    if (!dbr_ring_pop(&s->events, &item)) {
        return false;
    }
    s->shown = item.data;
    *event = item.event;
    event->data = dbr_bytes(s->shown.data, s->shown.len);
    return true;
}

dbr_time dbr_staging_deadline(const struct dbr_staging *s)
{
    return s->due_at;
}

const struct dbr_staging_stats *dbr_staging_stats(const struct dbr_staging *s)
{
    return &s->stats;
}
