/* The changes that a member knows of, and the events of the machine. */
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "staging/internal.h"

struct dbr_staging_change *dbr_staging_find(const struct dbr_staging *s,
                                            struct dbr_stage_id id)
{
    for (struct dbr_list *i = s->changes.next; i != &s->changes; i = i->next) {
        if (dbr_stage_id_equal(DBR_STAGING_CHANGE_OF(i)->staged.id, id)) {
            return DBR_STAGING_CHANGE_OF(i);
        }
    }
    return NULL;
}

struct dbr_staging_change *dbr_staging_add(struct dbr_staging *s,
                                           const struct dbr_staged *staged)
{
    struct dbr_staging_change *change = dbr_calloc(1, sizeof(*change));
    if (change != NULL) {
        change->staged = *staged;
        change->last = UINT64_MAX;
        change->heard_at = s->now;
        dbr_list_push_back(&s->changes, &change->link);
        s->n_changes++;
    }
    return change;
}

void dbr_staging_remove(struct dbr_staging *s, struct dbr_staging_change *change)
{
    dbr_assert(s->n_changes > 0);
    dbr_list_remove(&change->link);
    s->n_changes--;
    dbr_free(change->offer);
    dbr_free(change);
}

#define FROM(state) (1U << DBR_STAGING_##state)

/* For each state, those from which a change can come to it. */
static const unsigned transitions[] = {
    [DBR_STAGING_IDLE] = FROM(ASKING) | FROM(BEGINNING) | FROM(PREPARED) | FROM(CLEARING),
    [DBR_STAGING_ASKING] = FROM(IDLE),
    [DBR_STAGING_WAITING] = FROM(IDLE) | FROM(ASKING) | FROM(BEGINNING),
    [DBR_STAGING_BEGINNING] = FROM(WAITING),
    [DBR_STAGING_FETCHING] = FROM(BEGINNING),
    [DBR_STAGING_PREPARING] = FROM(FETCHING),
    /* From the first two if the store has the pages already. */
    [DBR_STAGING_PREPARED] = FROM(IDLE) | FROM(BEGINNING) | FROM(PREPARING),
    /* A log may count on other pages, so these go only when the change is over. */
    [DBR_STAGING_CLEARING] = FROM(FETCHING) | FROM(PREPARING),
};

void dbr_staging_set_state(struct dbr_staging_change *change, enum dbr_change_state state)
{
    dbr_assert(change->is_over ? state == DBR_STAGING_CLEARING
                               : (transitions[state] & 1U << change->state) != 0);
    /* Only these two wait for the jobs of the state before. */
    if (state != DBR_STAGING_PREPARING && state != DBR_STAGING_CLEARING) {
        dbr_assert(change->n_jobs == (state == DBR_STAGING_BEGINNING ? 1U : 0U));
    }
    change->state = state;
}

/* Whether both change the same namespace, and `a` was offered first. */
static bool precedes(const struct dbr_staged *a, const struct dbr_staged *b)
{
    bool is_older =
        a->id.term != b->id.term ? a->id.term < b->id.term : a->id.number < b->id.number;
    return is_older && a->ns[0] != '\0' && strcmp(a->ns, b->ns) == 0;
}

/* A leader offers a change only when it has committed an entry of its own term, and all
 * entries that it has proposed for the namespace. */
bool dbr_staging_is_passed(const struct dbr_staging *s,
                           const struct dbr_staging_change *change)
{
    if (s->progress.term > change->staged.id.term || s->progress.index >= change->last) {
        return true;
    }
    for (struct dbr_list *i = s->changes.next; i != &s->changes; i = i->next) {
        const struct dbr_staging_change *later = DBR_STAGING_CHANGE_OF(i);
        if (precedes(&change->staged, &later->staged) && later->committed != 0 &&
            later->committed <= s->progress.index) {
            return true;
        }
    }
    return false;
}

bool dbr_staging_has_earlier(const struct dbr_staging *s,
                             const struct dbr_staging_change *change)
{
    for (struct dbr_list *i = s->changes.next; i != &s->changes; i = i->next) {
        if (precedes(&DBR_STAGING_CHANGE_OF(i)->staged, &change->staged)) {
            return true;
        }
    }
    return false;
}

bool dbr_staging_is_due(struct dbr_staging *s, dbr_time at)
{
    if (at > s->now) {
        s->due_at = dbr_time_min(s->due_at, at);
    }
    return at <= s->now;
}

bool dbr_staging_is_own(const struct dbr_staging *s, struct dbr_stage_id id)
{
    return s->status.role == DBR_CONSENSUS_LEADER && s->status.term == id.term;
}

/* ---- Events ----------------------------------------------------------------------- */

static bool push(struct dbr_staging *s, struct dbr_staging_item *item, bool is_whole)
{
    if (is_whole && dbr_ring_push(&s->events, item)) {
        return true;
    }
    dbr_buf_finish(&item->data);
    dbr_apply_job_destroy(item->event.apply);
    dbr_bulk_job_destroy(item->event.bulk);
    (void)dbr_staging_is_due(s, dbr_staging_after(s, s->now, 1));
    return false;
}

bool dbr_staging_send(struct dbr_staging *s, uint64_t to,
                      const struct dbr_staging_message *message)
{
    struct dbr_staging_item item = {.event = {.type = DBR_STAGING_SEND, .to = to}};
    bool is_whole = dbr_staging_encode(&item.data, message) == 0;
    return push(s, &item, is_whole);
}

bool dbr_staging_push_apply(struct dbr_staging *s, struct dbr_apply_job *job)
{
    struct dbr_staging_item item = {.event = {.type = DBR_STAGING_APPLY, .apply = job}};
    return push(s, &item, job != NULL);
}

bool dbr_staging_push_bulk(struct dbr_staging *s, struct dbr_bulk_job *job)
{
    struct dbr_staging_item item = {.event = {.type = DBR_STAGING_BULK, .bulk = job}};
    return push(s, &item, job != NULL && !job->data.failed);
}

void dbr_staging_say(struct dbr_staging *s, uint64_t to, enum dbr_staging_type type,
                     struct dbr_stage_id id)
{
    (void)dbr_staging_send(s, to,
                           &(struct dbr_staging_message){.type = type, .staged.id = id});
}
