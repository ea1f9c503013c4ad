#include "base/failpoint.h"
#include "consensus/internal.h"

/* A change of the members before an entry of the own term has committed can commit beside
 * another leader's change. libraft writes such an entry only when it finds old ones that
 * may not be committed. So a new leader without one writes it here, and neither changes
 * members nor takes commands before an entry of its term has committed. */
bool dbr_repair_barrier(struct dbr_consensus *c)
{
    uint64_t last = dbr_entries_last(&c->entries);
    if (c->config.bare || !dbr_consensus_leads(c) ||
        dbr_consensus_term_of(c, last) == c->view.term) {
        return false;
    }
    DBR_FAILPOINT("consensus.repair_commit.barrier");
    const struct dbr_log_entry barrier = {.term = c->view.term,
                                          .type = DBR_ENTRY_BARRIER};
    return dbr_step_submit(c, &barrier) == 0; /* else at the next turn */
}

bool dbr_repair_is_ready(const struct dbr_consensus *c)
{
    return dbr_consensus_leads(c) &&
           (c->config.bare || c->repairs.ready_term == c->view.term);
}

/* libraft would go back to an entry that the follower is known to hold, and then wait for
 * the answer to a message that it does not send. */
bool dbr_repair_is_late(const struct dbr_consensus *c, const struct dbr_message *result)
{
    return !c->config.bare && result->term == c->view.term &&
           result->append_result.rejected > 0 &&
           result->append_result.rejected <= dbr_step_match_index(c, result->server);
}
