#include "consensus/stop.h"

#include "consensus/internal.h"
#include "consensus/commit_record.h"

static bool has_entry(const struct dbr_consensus *c, uint64_t index, uint64_t term)
{
    return index <= c->snapshot.index || dbr_consensus_term_of(c, index) == term;
}

static bool has_pages(const struct dbr_consensus *c, uint64_t term, uint64_t number)
{
    return c->config.has_pages != NULL &&
           c->config.has_pages(c->config.pages_data, term, number);
}

/* The place of the first commit record that this server must not accept; n_entries:
 * none. */
static size_t find(struct dbr_commit_record *commit_record, const struct dbr_consensus *c,
                   const struct dbr_message_append *a)
{
    for (size_t i = 0; i < a->n_entries; i++) {
        const struct dbr_log_entry *entry = &a->entries[i];
        if (entry->type == DBR_ENTRY_COMMAND &&
            dbr_commit_record_decode(commit_record, entry->data) &&
            !has_entry(c, a->prev_index + 1 + i, entry->term) &&
            !has_pages(c, entry->term, commit_record->number)) {
            return i;
        }
    }
    return a->n_entries;
}

bool dbr_stop_cut(struct dbr_consensus *c, struct dbr_message *append)
{
    struct dbr_message_append *a = &append->append;
    struct dbr_commit_record commit_record = {0};
    size_t n = find(&commit_record, c, a);
    if (n == a->n_entries) {
        return false;
    }
    a->n_entries = n;
    if (!has_entry(c, a->prev_index, a->prev_term)) {
        return false; /* libraft refuses all of it */
    }
    uint64_t index = a->prev_index + 1 + n;
    bool is_same = c->stop.at.index == index && c->stop.leader_term == append->term;
    c->stop = (struct dbr_stop){
        .at = {.index = index,
               .term = a->entries[n].term,
               .number = commit_record.number,
               .committed =
                   commit_record.committed < index ? commit_record.committed : index - 1},
        .leader_term = append->term,
        .prev_term = n > 0 ? a->entries[n - 1].term : a->prev_term,
        .needs_snapshot = is_same && c->stop.needs_snapshot};
    return true;
}

/* Up to the commit record, this log is now equal to that of the leader which has proposed
 * it. */
void dbr_stop_appended(struct dbr_consensus *c)
{
    if (dbr_consensus_is_running(c) && !c->view.installing &&
        has_entry(c, c->stop.at.index - 1, c->stop.prev_term)) {
        dbr_step_commit(c, c->stop.at.committed);
    } else {
        c->stop = (struct dbr_stop){0};
    }
}

static bool stands(const struct dbr_consensus *c)
{
    const struct dbr_consensus_stop *at = &c->stop.at;
    return at->index != 0 && c->stop.leader_term == c->view.term &&
           !has_entry(c, at->index, at->term) && !has_pages(c, at->term, at->number);
}

void dbr_stop_settle(struct dbr_consensus *c)
{
    if (c->stop.at.index != 0 && !stands(c)) {
        c->stop = (struct dbr_stop){0};
    }
}

void dbr_stop_tell(const struct dbr_consensus *c, struct dbr_message_result *result)
{
    if (stands(c)) {
        result->is_busy = true;
        result->needs_snapshot = c->stop.needs_snapshot ? c->stop.at.index : 0;
    }
}

void dbr_stop_heard(struct dbr_consensus *c, uint64_t id, uint64_t index)
{
    uint64_t held = c->config.committed;
    if (index <= held && held <= c->view.stored) {
        dbr_step_commit(c, held);
    }
    if (index <= c->applied && index > dbr_step_match_index(c, id)) {
        dbr_snapshot_wanted_from(c, id, index);
    }
}

void dbr_consensus_progress(const struct dbr_consensus *c,
                            struct dbr_consensus_progress *out)
{
    bool is_offered = c->inbox.install != NULL || dbr_snapshot_is_installing(c);
    *out = (struct dbr_consensus_progress){.index = c->passed.index,
                                           .term = c->passed.term,
                                           .is_restoring = is_offered ||
                                                           c->refetch != DBR_REFETCH_OFF,
                                           .is_offered = is_offered};
    if (stands(c)) {
        out->stop = c->stop.at;
    }
}

void dbr_consensus_need_snapshot(struct dbr_consensus *c)
{
    c->stop.needs_snapshot = stands(c);
}
