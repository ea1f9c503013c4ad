#include "consensus/lost_log.h"

#include <inttypes.h>

#include "consensus/internal.h"

/* ---- The follower ----------------------------------------------------------- */

static bool has_entry(const struct dbr_consensus *c, uint64_t index, uint64_t term)
{
    if (index < c->entries.first) {
        return true; /* in a snapshot, which may be on its way to the disk */
    }
    return index <= dbr_entries_last(&c->entries) &&
           (term == 0 || dbr_consensus_term_of(c, index) == term);
}

void dbr_lost_log_check(struct dbr_consensus *c, const struct dbr_message *append)
{
    struct dbr_lost_log *lost = &c->lost_log;
    const struct dbr_message_append *a = &append->append;
    if (c->config.bare || a->match_index <= lost->index ||
        has_entry(c, a->match_index, a->match_term)) {
        return;
    }
    if (lost->index == 0) {
        dbr_log(c->config.logger, DEBROS_LOG_WARN, "raft",
                "this node has lost entry %" PRIu64 ", which it had acknowledged: its "
                "folder went back to an older state; it catches up from the leader; do "
                "not start a member from an old image, and check this disk",
                a->match_index);
    }
    lost->index = a->match_index;
    lost->term = a->match_term;
    lost->leader_term = append->term;
}

uint64_t dbr_lost_log_report(const struct dbr_consensus *c)
{
    return c->lost_log.leader_term == c->view.term ? c->lost_log.index : 0;
}

static bool is_behind_databases(const struct dbr_consensus *c)
{
    return dbr_entries_last(&c->entries) < c->config.committed;
}

void dbr_lost_log_start(const struct dbr_consensus *c)
{
    if (is_behind_databases(c)) {
        dbr_log(c->config.logger, DEBROS_LOG_WARN, "raft",
                "the log ends at entry %" PRIu64 ", but the databases have entry %" PRIu64
                ": this node waits for a leader that has it; if no other member has it, "
                "use a newer copy of the folder, or `debros cluster recover`",
                dbr_entries_last(&c->entries), c->config.committed);
    }
}

bool dbr_lost_log_may_stand(const struct dbr_consensus *c)
{
    return c->lost_log.index == 0 && !c->lost_log.is_retired && !is_behind_databases(c);
}

bool dbr_lost_log_denies(const struct dbr_consensus *c, const struct dbr_message *vote)
{
    const struct dbr_lost_log *lost = &c->lost_log;
    if (is_behind_databases(c) && vote->vote.last_index < c->config.committed) {
        return true;
    }
    if (lost->index == 0) {
        return false;
    }
    return lost->term == 0 || vote->vote.last_term == lost->term
               ? vote->vote.last_index < lost->index
               : vote->vote.last_term < lost->term;
}

/* An entry of a later leader follows all that was committed before. */
void dbr_lost_log_settle(struct dbr_consensus *c)
{
    struct dbr_lost_log *lost = &c->lost_log;
    if (c->view.leader != 0) {
        lost->resigned_term = 0; /* it would pass the promises to that leader */
    }
    if (lost->index == 0 || c->view.installing) {
        return;
    }
    if ((c->view.stored >= lost->index && has_entry(c, lost->index, lost->term)) ||
        dbr_consensus_term_of(c, c->view.stored) > lost->leader_term) {
        lost->index = 0;
        dbr_log(c->config.logger, DEBROS_LOG_INFO, "raft",
                "this node has caught up with the entries that it had lost");
    }
}

/* ---- The leader ------------------------------------------------------------- */

bool dbr_lost_log_resign(struct dbr_consensus *c)
{
    struct dbr_lost_log *lost = &c->lost_log;
    if (c->now < lost->again_at || c->requests.transferee != 0) {
        return false;
    }
    bool repeats = lost->pause_ms != 0 &&
                   c->now < dbr_time_add(lost->again_at, DBR_LOST_LOG_PAUSE_MAX_MS);
    uint64_t pause_ms = repeats ? 2 * lost->pause_ms : DBR_LOST_LOG_PAUSE_MS;
    lost->pause_ms =
        pause_ms < DBR_LOST_LOG_PAUSE_MAX_MS ? pause_ms : DBR_LOST_LOG_PAUSE_MAX_MS;
    lost->again_at = dbr_time_add(c->now, lost->pause_ms);
    dbr_step_raise_term(c);
    lost->resigned_term = c->view.term;
    return true;
}

void dbr_lost_log_heard(struct dbr_consensus *c, const struct dbr_message *result)
{
    if (!dbr_lost_log_resign(c)) {
        return; /* the next result reports it again */
    }
    dbr_log(c->config.logger, DEBROS_LOG_WARN, "raft",
            "the member %s has lost entry %" PRIu64 ", which it had acknowledged: its "
            "folder went back to an older state; it catches up in a new term; do not "
            "start a member from an old image, and check its disk",
            result->address, result->append_result.lost);
}

/* In a later turn, so that all which waited for the old term has ended. */
void dbr_lost_log_tick(struct dbr_consensus *c)
{
    const struct dbr_step_view *v = &c->view;
    if (c->lost_log.resigned_term != 0 && c->lost_log.resigned_term == v->term &&
        dbr_consensus_is_running(c) && v->role == DBR_CONSENSUS_FOLLOWER &&
        v->leader == 0 && v->stored == dbr_entries_last(&c->entries)) {
        c->lost_log.resigned_term = 0;
        dbr_step_stand(c);
    }
}
