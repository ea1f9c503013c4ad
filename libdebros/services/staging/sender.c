/* Any member sends the pages that it has prepared. It reads them in order, one message at
 * a time, as far as the receiver allows. So the bulk thread has one read for each
 * transfer, and a connection has at most the receiver's window. */
#include "base/alloc.h"
#include "base/check.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "staging/internal.h"

#define CURSOR_OF(item) DBR_LIST_ENTRY(item, struct dbr_staging_cursor, link)

static void forget(struct dbr_staging_cursor *cursor)
{
    dbr_list_remove(&cursor->link);
    dbr_free(cursor);
}

/* NULL: the store does not have it prepared. Else it may have, and a read shows it. */
static const struct dbr_staged *find_prepared(const struct dbr_staging *s,
                                              struct dbr_stage_id id)
{
    const struct dbr_staging_change *change = dbr_staging_find(s, id);
    bool may_have = change != NULL && change->staged.ns[0] != '\0' &&
                    change->state != DBR_STAGING_FETCHING &&
                    change->state != DBR_STAGING_PREPARING &&
                    change->state != DBR_STAGING_CLEARING;
    return may_have ? &change->staged : NULL;
}

/* Finds or adds it. NULL: out of memory. */
static struct dbr_staging_cursor *cursor_of(struct dbr_staging *s, uint64_t server,
                                            struct dbr_stage_id id)
{
    for (struct dbr_list *i = s->cursors.next; i != &s->cursors; i = i->next) {
        if (CURSOR_OF(i)->server == server && dbr_stage_id_equal(CURSOR_OF(i)->id, id)) {
            return CURSOR_OF(i);
        }
    }
    struct dbr_staging_cursor *cursor = dbr_calloc(1, sizeof(*cursor));
    if (cursor != NULL) {
        *cursor = (struct dbr_staging_cursor){.server = server, .id = id};
        dbr_list_push_back(&s->cursors, &cursor->link);
    }
    return cursor;
}

static void fetch(struct dbr_staging *s, uint64_t from,
                  const struct dbr_staging_message *m)
{
    struct dbr_staging_cursor *cursor = cursor_of(s, from, m->staged.id);
    if (cursor == NULL) {
        return;
    }
    if (cursor->token == 0 || m->is_restart || m->position > cursor->n_sent ||
        m->position < cursor->n_arrived) {
        cursor->token = ++s->last_token;
        cursor->next = m->from;
        cursor->n_sent = m->position;
    }
    cursor->n_arrived = m->position;
    cursor->limit = m->limit;
    cursor->chunk = m->chunk;
}

void dbr_stage_sender_recv(struct dbr_staging *s, uint64_t from,
                           const struct dbr_staging_message *m)
{
    const struct dbr_staged *staged = find_prepared(s, m->staged.id);
    if (staged == NULL) {
        dbr_staging_say(s, from, DBR_STAGING_GONE, m->staged.id);
    } else if (m->type == DBR_STAGING_FETCH) {
        fetch(s, from, m);
    } else {
        (void)dbr_staging_send(
            s, from,
            &(struct dbr_staging_message){.type = DBR_STAGING_OFFER, .staged = *staged});
    }
}

/* A part of a chunk goes only if nothing else is on its way. */
static void read_next(struct dbr_staging *s, struct dbr_staging_cursor *cursor,
                      const struct dbr_staged *staged)
{
    uint32_t n = cursor->limit > cursor->n_sent ? cursor->limit - cursor->n_sent : 0;
    if (cursor->next == 0 || n == 0 ||
        (n < cursor->chunk && cursor->n_sent > cursor->n_arrived)) {
        return;
    }
    struct dbr_bulk_job *job = dbr_bulk_job_create(DBR_BULK_READ_STAGED);
    if (job != NULL) {
        job->staged = *staged;
        job->offset = cursor->next;
        job->len = n < cursor->chunk ? n : cursor->chunk;
        job->stream = cursor->token;
    }
    dbr_assert(cursor->reading == 0 && cursor->token != 0);
    cursor->reading = dbr_staging_push_bulk(s, job) ? cursor->token : 0;
}

void dbr_stage_sender_flush(struct dbr_staging *s)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    DBR_LIST_FOREACH(item, tmp, &s->cursors)
    {
        struct dbr_staging_cursor *cursor = CURSOR_OF(item);
        const struct dbr_staged *staged = find_prepared(s, cursor->id);
        if (staged == NULL) {
            forget(cursor); /* the next FETCH gets GONE */
        } else if (cursor->reading == 0) {
            read_next(s, cursor, staged);
        }
    }
}

void dbr_stage_sender_lost(struct dbr_staging *s, uint64_t server)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    DBR_LIST_FOREACH(item, tmp, &s->cursors)
    {
        if (server == 0 || CURSOR_OF(item)->server == server) {
            forget(CURSOR_OF(item));
        }
    }
}

static void send_pages(struct dbr_staging *s, struct dbr_staging_cursor *cursor,
                       const struct dbr_bulk_job *job)
{
    DBR_FAILPOINT("staging.sender.pages");
    const struct dbr_staging_message m = {.type = DBR_STAGING_PAGES,
                                          .staged.id = cursor->id,
                                          .from = cursor->next,
                                          .next = job->done ? 0 : (uint32_t)job->offset,
                                          .data =
                                              dbr_bytes(job->data.data, job->data.len)};
    if (!dbr_staging_send(s, cursor->server, &m)) {
        forget(cursor);
        return;
    }
    dbr_assert(cursor->next != 0 && cursor->reading == 0);
    cursor->next = m.next;
    cursor->n_sent += (uint32_t)(m.data.len / DBR_STAGED_ITEM);
    s->stats.sent_bytes += m.data.len;
}

void dbr_stage_sender_read(struct dbr_staging *s, const struct dbr_bulk_job *job)
{
    struct dbr_list *item = s->cursors.next;
    while (item != &s->cursors && CURSOR_OF(item)->reading != job->stream) {
        item = item->next;
    }
    if (item == &s->cursors) {
        return;
    }
    struct dbr_staging_cursor *cursor = CURSOR_OF(item);
    cursor->reading = 0;
    if (job->status == 0) {
        if (cursor->token == job->stream) {
            send_pages(s, cursor, job);
        }
        return;
    }
    if (job->status != DEBROS_ENOTFOUND) {
        dbr_log(s->config.logger, DEBROS_LOG_WARN, "staging",
                "a large change of the namespace %s cannot be read: %s", job->staged.ns,
                job->detail.text);
    }
    if (!dbr_is_exhaustion(job->status)) {
        dbr_staging_say(s, cursor->server, DBR_STAGING_GONE, cursor->id);
    }
    forget(cursor);
}
