#include "consensus/log/retention.h"

#include "consensus/internal.h"

struct dbr_retention_need dbr_retention_first_need(const struct dbr_consensus *c)
{
    uint64_t first = dbr_consensus_first_index(c);
    uint64_t told = c->retention.keep_from;
    return (struct dbr_retention_need){.index = told > first ? told : first,
                                       .heard_at = c->now};
}

void dbr_retention_heard(struct dbr_consensus *c, uint64_t id)
{
    struct dbr_follower *f = dbr_follower_of(c, id);
    if (f == NULL) {
        return;
    }
    struct dbr_retention_need *need = &f->need;
    uint64_t match = dbr_step_match_index(c, id);
    need->heard_at = c->now;
    if (match > need->index) {
        need->progress_at = c->now;
    }
    if (match >= need->index && match >= c->snapshot.index) {
        need->is_restoring = false;
    }
    if (match > need->index || (match > 0 && !need->is_restoring)) {
        need->index = match;
    }
}

void dbr_retention_hold(struct dbr_consensus *c, uint64_t id, uint64_t index,
                        bool is_progress)
{
    struct dbr_follower *f = dbr_follower_of(c, id);
    if (f != NULL && (is_progress || !f->need.is_restoring || f->need.index != index)) {
        f->need = (struct dbr_retention_need){.index = index,
                                              .heard_at = c->now,
                                              .is_restoring = true,
                                              .progress_at = c->now};
    }
}

void dbr_retention_lose(struct dbr_consensus *c, uint64_t index)
{
    index = index <= c->applied ? index : c->applied + 1;
    if (index > c->retention.lost_below) {
        c->retention.lost_below = index;
    }
}

void dbr_retention_give_up(struct dbr_consensus *c)
{
    dbr_retention_lose(c, c->entries.first);
}

/* Until a snapshot has the others, they stay. */
static uint64_t old_lost_below(const struct dbr_consensus *c)
{
    uint64_t below = c->retention.lost_below;
    return below < c->entries.first ? below : c->entries.first;
}

/* The bytes that old entries may have. */
static uint64_t limit_of(const struct dbr_consensus *c, bool makes_progress)
{
    const struct dbr_retention_limits *limits = &c->retention.limits;
    uint64_t newer = dbr_entries_size(&c->entries, 0, UINT64_MAX);
    uint64_t room = limits->room_bytes > newer ? limits->room_bytes - newer : 0;
    if (makes_progress) {
        return room - room / 4;
    }
    return room / 4 < limits->max_bytes ? room / 4 : limits->max_bytes;
}

static bool may_keep(const struct dbr_consensus *c, uint64_t index, bool makes_progress)
{
    /* The snapshot knows the term of its last entry. */
    return dbr_consensus_term_of(c, index) != 0 && index >= old_lost_below(c) &&
           dbr_old_entries_size(&c->old, index) <= limit_of(c, makes_progress);
}

static void age_commit_records(struct dbr_consensus *c)
{
    struct dbr_retention *r = &c->retention;
    if (r->next_commit_record_at <= c->now) {
        r->old_commit_record = r->next_commit_record;
    }
    if (r->old_commit_record == r->next_commit_record &&
        r->next_commit_record != r->newest_commit_record) {
        r->next_commit_record = r->newest_commit_record;
        r->next_commit_record_at = dbr_time_add(c->now, DBR_RETENTION_COMMIT_RECORD_MS);
    }
}

void dbr_consensus_set_archive(struct dbr_consensus *c, bool has_archive)
{
    c->retention.has_archive = has_archive;
    c->retention.archive_term = has_archive ? c->retention.archive_term : 0;
}

void dbr_consensus_archived(struct dbr_consensus *c, uint64_t index, dbr_time now)
{
    struct dbr_retention *r = &c->retention;
    uint64_t first = dbr_consensus_log_span(c).first;
    r->has_archive = true;
    r->archive_term = c->view.term;
    r->archive = (struct dbr_retention_need){.index = index > first ? index : first,
                                             .heard_at = now};
}

struct dbr_log_span dbr_consensus_log_span(const struct dbr_consensus *c)
{
    uint64_t first = dbr_consensus_first_index(c);
    uint64_t lost_below = old_lost_below(c);
    return (struct dbr_log_span){.first = first > lost_below ? first : lost_below,
                                 .first_cached = dbr_entries_first_cached(&c->entries),
                                 .commit = c->view.commit};
}

const struct dbr_log_entry *dbr_consensus_entry(const struct dbr_consensus *c,
                                                uint64_t index)
{
    return dbr_entries_at(&c->entries, index);
}

/* 0: none. */
static uint64_t need_of_archive(struct dbr_consensus *c)
{
    struct dbr_retention *r = &c->retention;
    if (!r->has_archive) {
        return 0;
    }
    if (r->archive_term != c->view.term) {
        r->archive_term = c->view.term;
        r->archive = dbr_retention_first_need(c);
    }
    bool is_heard = c->now < r->archive.heard_at + DBR_RETENTION_SILENCE_MS;
    return is_heard && may_keep(c, r->archive.index, false) ? r->archive.index : 0;
}

/* 0: the log can serve nobody. */
static uint64_t lowest_need(struct dbr_consensus *c)
{
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    uint64_t lowest = need_of_archive(c);
    for (size_t i = 0; i < members->n; i++) {
        const struct dbr_follower *f = dbr_follower_of(c, members->servers[i].id);
        if (f == NULL || members->servers[i].role == DBR_SERVER_SPARE ||
            c->now - f->need.heard_at >= DBR_RETENTION_SILENCE_MS ||
            (f->need.index < c->retention.old_commit_record && !f->need.is_restoring)) {
            continue;
        }
        bool makes_progress = f->need.is_restoring &&
                              c->now - f->need.progress_at < DBR_RETENTION_PROGRESS_MS;
        if ((lowest == 0 || f->need.index < lowest) &&
            may_keep(c, f->need.index, makes_progress)) {
            lowest = f->need.index;
        }
    }
    return lowest;
}

uint64_t dbr_retention_keep_from(struct dbr_consensus *c)
{
    struct dbr_retention *r = &c->retention;
    uint64_t keep = c->entries.first;
    age_commit_records(c);
    if (dbr_consensus_leads(c)) {
        r->keep_from = lowest_need(c);
    }
    if (c->old.n == 0) {
        return keep;
    }
    /* A server that has begun with a snapshot lacks the oldest entries. The archive can
     * use the rest: the target of a move has no change before them. */
    uint64_t first = dbr_consensus_log_span(c).first;
    uint64_t from = r->has_archive && r->keep_from < first ? first : r->keep_from;
    if (r->keep_from != 0 && from < keep &&
        (dbr_consensus_leads(c) || may_keep(c, from, false))) {
        keep = from;
    }
    uint64_t step = dbr_old_entries_behind(&c->old, (uint64_t)DBR_RETENTION_STEP *
                                                        c->config.snapshot_bytes);
    return step < keep ? step : keep;
}
