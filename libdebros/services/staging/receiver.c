/* The life of a change at a member: it waits for its base, is fetched from the leader and
 * prepared, and stays until the log has passed it. */
#include <string.h>

#include "base/check.h"
#include "base/failpoint.h"
#include "staging/internal.h"

/* The window has what arrives in two round trips. A shorter one counts as this long: the
 * disks need time too. So the messages of Raft wait behind the pages for one round trip,
 * or for twice this time. */
#define ROUND_TRIP_MIN_MS 20U
#define WINDOW_CHUNKS     4U  /* a window has at least so many messages */
#define AGAIN_MS          20U /* if the store is not ready */

/* 0: there is none, or it is this server. */
static uint64_t leader_of(const struct dbr_staging *s)
{
    return s->status.role == DBR_CONSENSUS_FOLLOWER ? s->status.leader : 0;
}

/* ---- Steps ------------------------------------------------------------------------ */

static void want(struct dbr_staging *s, struct dbr_staging_change *change)
{
    change->heard_at = s->now;
    if (change->state == DBR_STAGING_IDLE && dbr_staging_is_due(s, change->retry_at)) {
        dbr_staging_set_state(change, change->staged.ns[0] != '\0' ? DBR_STAGING_WAITING
                                                                   : DBR_STAGING_ASKING);
        change->repeat_at = 0;
    }
}

/* Only a stage that this try has begun is dropped. No log can count on it. */
static void give_up(struct dbr_staging *s, struct dbr_staging_change *change, int status)
{
    bool has_begun =
        change->state == DBR_STAGING_FETCHING || change->state == DBR_STAGING_PREPARING;
    dbr_staging_set_state(change, has_begun ? DBR_STAGING_CLEARING : DBR_STAGING_IDLE);
    change->status = status;
    change->retry_at = dbr_staging_after(s, s->now, DBR_STAGING_RETRY);
    change->repeat_at = 0;
}

static void fail(struct dbr_staging *s, struct dbr_staging_change *change, int status,
                 const char *why)
{
    if (status != change->status) {
        dbr_log(s->config.logger, DEBROS_LOG_WARN, "staging",
                "a large change of the namespace %s cannot be received: %s; if it is "
                "committed, this member gets a snapshot",
                change->staged.ns, why[0] != '\0' ? why : debros_strerror(status));
    }
    give_up(s, change, status);
}

static bool give_applier(struct dbr_staging *s, struct dbr_staging_change *change,
                         enum dbr_apply_job_type type)
{
    struct dbr_apply_job *job = dbr_apply_job_create(type);
    if (job != NULL) {
        job->stage.staged = change->staged;
    }
    dbr_assert(change->n_jobs == 0 && change->offer == NULL);
    bool is_out = dbr_staging_push_apply(s, job);
    change->n_jobs += is_out;
    return is_out;
}

static bool give_bulk(struct dbr_staging *s, struct dbr_staging_change *change,
                      enum dbr_bulk_job_type type, debros_bytes data)
{
    struct dbr_bulk_job *job = dbr_bulk_job_create(type);
    if (job != NULL) {
        job->staged = change->staged;
        job->len = data.len / DBR_STAGED_ITEM;
        dbr_buf_add(&job->data, data.data, data.len);
    }
    bool is_out = dbr_staging_push_bulk(s, job);
    change->n_jobs += is_out;
    return is_out;
}

static void begin(struct dbr_staging *s, struct dbr_staging_change *change)
{
    if (change->committed != 0 && change->committed <= s->progress.index &&
        !s->progress.is_restoring && !dbr_staging_has_earlier(s, change) &&
        dbr_staging_is_due(s, change->retry_at) &&
        give_applier(s, change, DBR_APPLY_STAGE)) {
        DBR_FAILPOINT("staging.receiver.begin");
        dbr_staging_set_state(change, DBR_STAGING_BEGINNING);
        change->is_beginning = true;
        change->is_doubted = false;
    }
}

static void prepared(struct dbr_staging_change *change)
{
    DBR_FAILPOINT("staging.receiver.sealed");
    dbr_staging_set_state(change, DBR_STAGING_PREPARED);
    change->status = 0;
    change->repeat_at = 0;
}

/* ---- Fetching --------------------------------------------------------------------- */

/* All transfers share the largest window. */
static uint32_t window_of(const struct dbr_staging *s,
                          const struct dbr_staging_fetch *fetch)
{
    uint32_t n = 0;
    for (struct dbr_list *i = s->changes.next; i != &s->changes; i = i->next) {
        n += DBR_STAGING_CHANGE_OF(i)->state == DBR_STAGING_FETCHING;
    }
    uint64_t most = (uint64_t)s->config.chunk * (DBR_STAGING_WINDOW / DBR_STAGING_CHUNK) /
                    (n > 0 ? n : 1);
    uint64_t pages = fetch->window.bytes / DBR_STAGED_ITEM;
    pages = pages < most ? pages : most;
    return pages > s->config.chunk ? (uint32_t)pages : s->config.chunk;
}

static void ask_for_pages(struct dbr_staging *s, struct dbr_staging_change *change)
{
    struct dbr_staging_fetch *fetch = &change->fetch;
    uint32_t window = window_of(s, fetch);
    uint32_t chunk = (window + WINDOW_CHUNKS - 1) / WINDOW_CHUNKS;
    bool is_repeat = dbr_staging_is_due(s, change->repeat_at);
    bool is_new = fetch->source != leader_of(s);
    if (!is_repeat && !is_new && fetch->n_written + window <= fetch->limit) {
        return;
    }
    bool is_stalled =
        dbr_staging_after(s, fetch->progress_at, DBR_STAGING_STALL) <= s->now;
    bool is_restart = is_new || (is_repeat && (fetch->must_restart || is_stalled));
    if (is_restart) {
        fetch->source = leader_of(s);
        fetch->must_restart = false;
        fetch->progress_at = s->now;
        fetch->probed_at = DBR_TIME_NEVER;
    }
    if (fetch->n_written + window > fetch->limit) {
        if (fetch->probed_at == DBR_TIME_NEVER) {
            fetch->probe = fetch->limit;
            fetch->probed_at = s->now;
        }
        fetch->limit = fetch->n_written + window;
    }
    const struct dbr_staging_message m = {
        .type = DBR_STAGING_FETCH,
        .staged.id = change->staged.id,
        .from = fetch->next,
        .position = fetch->n_received,
        .limit = fetch->limit,
        .chunk = chunk < s->config.chunk ? chunk : s->config.chunk,
        .is_restart = is_restart};
    (void)dbr_staging_send(s, fetch->source, &m);
    if (is_repeat) {
        change->repeat_at = dbr_staging_after(s, s->now, 1);
    }
}

static void take_pages(struct dbr_staging *s, struct dbr_staging_change *change,
                       const struct dbr_staging_message *m)
{
    struct dbr_staging_fetch *fetch = &change->fetch;
    uint32_t n = (uint32_t)(m->data.len / DBR_STAGED_ITEM);
    dbr_assert(change->state == DBR_STAGING_FETCHING &&
               fetch->n_received <= fetch->limit);
    if (m->from < fetch->next || fetch->next == 0) {
        return;
    }
    if (m->from > fetch->next || n > fetch->limit - fetch->n_received ||
        (n > 0 && !give_bulk(s, change, DBR_BULK_WRITE_STAGED, m->data))) {
        fetch->must_restart = true;
        return;
    }
    fetch->next = m->next;
    fetch->n_received += n;
    fetch->must_restart = false;
    fetch->progress_at = s->now;
    s->stats.received_bytes += m->data.len;
    if (fetch->probed_at != DBR_TIME_NEVER && fetch->n_received > fetch->probe) {
        uint64_t ms = s->now - fetch->probed_at;
        dbr_transfer_window_rtt(
            &fetch->window, ms > ROUND_TRIP_MIN_MS ? (uint32_t)ms : ROUND_TRIP_MIN_MS);
        fetch->probed_at = DBR_TIME_NEVER;
    }
}

/* ---- Each turn -------------------------------------------------------------------- */

static enum dbr_staging_type word_of(const struct dbr_staging_change *change)
{
    if (change->state == DBR_STAGING_PREPARED) {
        return DBR_STAGING_HAVE;
    }
    if (change->state == DBR_STAGING_ASKING) {
        return DBR_STAGING_WANT;
    }
    bool has_failed = change->status != 0 && (change->state == DBR_STAGING_IDLE ||
                                              change->state == DBR_STAGING_CLEARING);
    if (!has_failed) {
        return DBR_STAGING_WAIT;
    }
    return change->status == DEBROS_ENOSPC ? DBR_STAGING_NO_ROOM : DBR_STAGING_CANNOT;
}

/* Again and again, so that the leader answers END if that was lost. */
static void tell_leader(struct dbr_staging *s, struct dbr_staging_change *change)
{
    if (change->state == DBR_STAGING_FETCHING && change->fetch.next != 0) {
        ask_for_pages(s, change);
    } else if (dbr_staging_is_due(s, change->repeat_at)) {
        dbr_staging_say(s, leader_of(s), word_of(change), change->staged.id);
        change->repeat_at = dbr_staging_after(s, s->now, 1);
    }
    (void)dbr_staging_is_due(s, change->repeat_at);
}

/* A snapshot takes the place of any stage. So the store is asked again afterwards. */
static void make_way(struct dbr_staging *s, struct dbr_staging_change *change)
{
    enum dbr_change_state state = change->state;
    if (state == DBR_STAGING_BEGINNING) {
        change->is_doubted = change->is_doubted || s->progress.is_restoring;
    } else if (s->progress.is_restoring &&
               (state == DBR_STAGING_FETCHING || state == DBR_STAGING_PREPARING ||
                state == DBR_STAGING_PREPARED)) {
        give_up(s, change, 0);
    } else if (state == DBR_STAGING_FETCHING &&
               dbr_staging_is_due(
                   s, dbr_staging_after(s, change->heard_at, DBR_STAGING_GIVE_UP))) {
        give_up(s, change, DEBROS_ETIMEDOUT);
    }
}

static void step(struct dbr_staging *s, struct dbr_staging_change *change)
{
    change->is_over =
        change->is_over || (change->offer == NULL && dbr_staging_is_passed(s, change));
    if (change->is_over) {
        dbr_staging_set_state(change, DBR_STAGING_CLEARING);
    }
    make_way(s, change);
    if (change->state == DBR_STAGING_FETCHING && change->fetch.next == 0) {
        dbr_staging_set_state(change, DBR_STAGING_PREPARING);
    }
    if (!change->is_over && leader_of(s) != 0) {
        tell_leader(s, change);
    }
    if (change->n_jobs > 0 || change->offer != NULL) {
        return;
    }
    if (change->state == DBR_STAGING_WAITING) {
        begin(s, change);
    } else if (change->state == DBR_STAGING_PREPARING) {
        (void)give_bulk(s, change, DBR_BULK_PREPARE_STAGED, dbr_bytes(NULL, 0));
    } else if (change->state == DBR_STAGING_CLEARING && change->staged.ns[0] == '\0') {
        dbr_staging_remove(s, change);
    } else if (change->state == DBR_STAGING_CLEARING) {
        DBR_FAILPOINT("staging.receiver.clear");
        (void)give_applier(s, change, DBR_APPLY_UNSTAGE);
    }
}

/* The log needs these pages. It tries both ways: the leader has them, or a snapshot. */
static void follow_stop(struct dbr_staging *s)
{
    const struct dbr_consensus_stop *stop = &s->progress.stop;
    const struct dbr_staged staged = {.id = {stop->term, stop->number}};
    struct dbr_staging_change *change = dbr_staging_find(s, staged.id);
    change = change != NULL ? change : dbr_staging_add(s, &staged);
    if (change == NULL) {
        return; /* the next heartbeat brings another turn */
    }
    s->stats.missed += !dbr_stage_id_equal(s->missed, staged.id);
    s->missed = staged.id;
    change->committed = change->committed != 0 ? change->committed : stop->committed;
    if (change->status != 0) {
        dbr_consensus_need_snapshot(s->config.consensus);
    }
    want(s, change);
}

void dbr_stage_receiver_flush(struct dbr_staging *s)
{
    struct dbr_list *item = NULL;
    struct dbr_list *tmp = NULL;
    if (s->progress.stop.index != 0) {
        follow_stop(s);
    }
    DBR_LIST_FOREACH(item, tmp, &s->changes)
    {
        step(s, DBR_STAGING_CHANGE_OF(item));
    }
}

/* ---- Messages --------------------------------------------------------------------- */

static void offered(struct dbr_staging *s, struct dbr_staging_change *change,
                    const struct dbr_staging_message *m)
{
    if (change == NULL && m->index != 0 && s->n_changes < DBR_STAGING_CHANGES) {
        change = dbr_staging_add(s, &m->staged);
    }
    if (change == NULL) {
        return;
    }
    if (change->staged.ns[0] == '\0') {
        change->staged = m->staged;
    }
    if (change->state == DBR_STAGING_ASKING) {
        dbr_staging_set_state(change, DBR_STAGING_WAITING);
    }
    change->committed = change->committed != 0 ? change->committed : m->index;
    if (change->state != DBR_STAGING_FETCHING) {
        change->repeat_at = 0;
    }
    want(s, change);
}

void dbr_stage_receiver_recv(struct dbr_staging *s, uint64_t from,
                             const struct dbr_staging_message *m)
{
    struct dbr_staging_change *change = dbr_staging_find(s, m->staged.id);
    if (from != leader_of(s)) {
        return;
    }
    if (m->type == DBR_STAGING_OFFER) {
        offered(s, change, m);
    }
    if (change == NULL) {
        return;
    }
    change->heard_at = s->now;
    bool is_fetching = change->state == DBR_STAGING_FETCHING && change->fetch.next != 0;
    if (m->type == DBR_STAGING_END) {
        change->last = m->index < change->last ? m->index : change->last;
    } else if (m->type == DBR_STAGING_PAGES && is_fetching) {
        take_pages(s, change, m);
    } else if (m->type == DBR_STAGING_GONE &&
               (is_fetching || change->state == DBR_STAGING_ASKING)) {
        give_up(s, change, DEBROS_ENOTFOUND);
    }
}

void dbr_staging_arriving(struct dbr_staging *s, uint64_t server, dbr_time at)
{
    for (struct dbr_list *i = s->changes.next; i != &s->changes; i = i->next) {
        struct dbr_staging_change *change = DBR_STAGING_CHANGE_OF(i);
        if (change->fetch.source == server && at > change->fetch.progress_at) {
            change->fetch.progress_at = at;
            change->heard_at = at > change->heard_at ? at : change->heard_at;
        }
    }
}

void dbr_stage_receiver_lost(struct dbr_staging *s, uint64_t server)
{
    for (struct dbr_list *i = s->changes.next; i != &s->changes; i = i->next) {
        struct dbr_staging_fetch *fetch = &DBR_STAGING_CHANGE_OF(i)->fetch;
        fetch->must_restart = fetch->must_restart || fetch->source == server;
    }
}

/* ---- Jobs ------------------------------------------------------------------------- */

/* A database that was opened after its repair can have a stage that the start has not
 * found. True: it is known now, and goes when the log has passed it. */
static bool adopt(struct dbr_staging *s, const struct dbr_apply_job *job)
{
    if (job->status != DEBROS_EBUSY ||
        dbr_staging_find(s, job->stage.staged.id) != NULL) {
        return false;
    }
    struct dbr_staging_change *found = dbr_staging_add(s, &job->stage.staged);
    if (found != NULL) {
        dbr_staging_set_state(found, DBR_STAGING_PREPARED);
    }
    return found != NULL;
}

static void begun(struct dbr_staging *s, struct dbr_staging_change *change,
                  const struct dbr_apply_job *job)
{
    if (job->status == DEBROS_EAGAIN || change->is_doubted || adopt(s, job)) {
        dbr_staging_set_state(change, DBR_STAGING_WAITING);
        change->retry_at = dbr_time_add(s->now, AGAIN_MS);
    } else if (job->status != 0) {
        fail(s, change, job->status, job->detail.text);
    } else if (job->stage.is_prepared) {
        prepared(change);
    } else {
        dbr_staging_set_state(change, DBR_STAGING_FETCHING);
        change->fetch = (struct dbr_staging_fetch){.next = 1};
        change->heard_at = s->now;
    }
}

/* After EBUSY the job names another change. A namespace has one job at a time. */
static struct dbr_staging_change *find_beginning(const struct dbr_staging *s,
                                                 const char *ns)
{
    for (struct dbr_list *i = s->changes.next; i != &s->changes; i = i->next) {
        struct dbr_staging_change *change = DBR_STAGING_CHANGE_OF(i);
        if (change->is_beginning && strcmp(change->staged.ns, ns) == 0) {
            return change;
        }
    }
    return NULL;
}

void dbr_stage_receiver_applied(struct dbr_staging *s, const struct dbr_apply_job *job)
{
    struct dbr_staging_change *change = NULL;
    for (const struct dbr_staged_list *i = job->report.ended_stages; i != NULL;
         i = i->next) {
        change = dbr_staging_find(s, i->staged.id);
        if (change != NULL) {
            change->is_over = true;
            dbr_staging_set_state(change, DBR_STAGING_CLEARING);
        }
    }
    if (job->type != DBR_APPLY_STAGE && job->type != DBR_APPLY_UNSTAGE) {
        return;
    }
    change = job->type == DBR_APPLY_STAGE ? find_beginning(s, job->stage.staged.ns)
                                          : dbr_staging_find(s, job->stage.staged.id);
    if (change == NULL || change->n_jobs == 0) {
        return;
    }
    change->n_jobs--;
    dbr_assert(change->n_jobs == 0 && (change->state == DBR_STAGING_BEGINNING ||
                                       change->state == DBR_STAGING_CLEARING));
    change->is_beginning = false;
    if (job->type == DBR_APPLY_UNSTAGE && change->is_over) {
        dbr_staging_remove(s, change);
    } else if (job->type == DBR_APPLY_UNSTAGE) {
        dbr_staging_set_state(change, DBR_STAGING_IDLE);
    } else if (change->state == DBR_STAGING_BEGINNING) {
        begun(s, change, job);
    }
}

void dbr_stage_receiver_bulk_done(struct dbr_staging *s, const struct dbr_bulk_job *job)
{
    struct dbr_staging_change *change = dbr_staging_find(s, job->staged.id);
    dbr_assert(change != NULL && change->n_jobs > 0);
    change->n_jobs--;
    if (change->state == DBR_STAGING_CLEARING) {
        return;
    }
    dbr_assert(change->state == DBR_STAGING_FETCHING ||
               change->state == DBR_STAGING_PREPARING);
    if (job->status != 0) {
        fail(s, change, job->status, job->detail.text);
    } else if (job->type == DBR_BULK_WRITE_STAGED) {
        change->fetch.n_written += (uint32_t)job->len;
        dbr_transfer_window_add(&change->fetch.window, job->len * DBR_STAGED_ITEM,
                                s->now);
    } else if (job->done) {
        s->stats.received++;
        prepared(change);
    }
}
