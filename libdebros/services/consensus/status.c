/* What the machine tells of itself: its role, its term, its members. */
#include "consensus/internal.h"

static bool is_changing(const struct dbr_consensus *c)
{
    return c->requests.step != DBR_CHANGE_NONE ||
           dbr_history_newest_index(&c->members) > c->applied;
}

void dbr_status_note(struct dbr_consensus *c)
{
    const struct dbr_role_told *told = &c->told;
    const struct dbr_role_told now = {.role = c->view.role,
                                      .ready = dbr_repair_is_ready(c),
                                      .changing = is_changing(c),
                                      .term = c->view.term,
                                      .leader = c->view.leader,
                                      .members = c->members.changes};
    if (now.role != told->role || now.ready != told->ready || now.term != told->term ||
        now.changing != told->changing || now.leader != told->leader ||
        now.members != told->members) {
        c->told = now;
        c->role_changed = true;
    }
}

void dbr_consensus_status(const struct dbr_consensus *c, struct dbr_consensus_status *out)
{
    const struct dbr_step_view *v = &c->view;
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    const struct dbr_divergences *divergences = &c->divergences;
    bool is_only_stored = divergences->n == 0 && divergences->own.index != 0;
    *out = (struct dbr_consensus_status){
        .role = c->failed != 0 ? DBR_CONSENSUS_UNAVAILABLE : v->role,
        .ready = c->failed == 0 && dbr_repair_is_ready(c) && c->requests.transferee == 0,
        .id = c->config.id,
        .term = v->term,
        .leader = v->leader,
        .leader_address =
            v->leader != 0 && v->leader_address != NULL ? v->leader_address : "",
        .commit_index = v->commit,
        .leader_commit = c->lag.leader_commit,
        .first_index = dbr_consensus_first_index(c),
        .stored_index = v->stored,
        .last_index = dbr_entries_last(&c->entries),
        .last_term = dbr_consensus_term_of(c, dbr_entries_last(&c->entries)),
        .snapshot_index = c->snapshot.index,
        .last_command = c->last_command,
        .given_index = c->applied,
        .fresh_at = c->reads.fresh_at,
        .fresh_index = c->reads.fresh_index,
        .servers = members->servers,
        .n_servers = members->n,
        .configuration_index = dbr_history_newest_index(&c->members),
        .changing = is_changing(c),
        .divergences = is_only_stored ? &divergences->own : divergences->items,
        .n_divergences = is_only_stored ? 1 : divergences->n,
        .lost_index = c->lost_log.index,
        .read_rounds = c->reads.n_probed,
        .lease_reads = c->reads.n_leased};
}

uint64_t dbr_consensus_match_index(const struct dbr_consensus *c, uint64_t id)
{
    return dbr_step_match_index(c, id);
}
