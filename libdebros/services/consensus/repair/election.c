/* The repairs of elections: who may stand, who votes, and in which term. */
#include "base/failpoint.h"
#include "consensus/internal.h"

/* ---- A sole voter -----------------------------------------------------------
 * It elects itself again without a new term: the same index and term with another content
 * on those that followed it before. So its term is raised first, at the start and before
 * its clock elects it. */

static bool is_sole_voter(const struct dbr_consensus *c)
{
    return !c->config.bare &&
           dbr_configuration_is_sole_voter(dbr_history_newest(&c->members), c->config.id);
}

uint64_t dbr_repair_first_term(const struct dbr_consensus *c, uint64_t term)
{
    return is_sole_voter(c) ? term + 1 : term;
}

void dbr_repair_new_term(struct dbr_consensus *c)
{
    DBR_FAILPOINT("consensus.repair_election.new_term");
    if (is_sole_voter(c) && c->view.role == DBR_CONSENSUS_FOLLOWER &&
        !c->view.installing && c->view.stored == dbr_entries_last(&c->entries)) {
        dbr_step_raise_term(c);
    }
}

/* A leader that is no voter any more hands over to the only one that is left: that one
 * would lead the same term. It elects itself by its clock instead. */
bool dbr_repair_refuses_timeout(const struct dbr_consensus *c)
{
    return is_sole_voter(c);
}

/* ---- Who is no voter --------------------------------------------------------
 * libraft lets only voters of their own newest configuration vote and stand. That stops a
 * cluster for ever in two cases: a server that was made a voter does not know it yet, and
 * is needed for the election of the only one that knows; a voter that was made less holds
 * that entry, and others that do not, so that it must not vote for anyone else. Raft
 * (dissertation, 4.2.1 and 4.2.2) lets everyone vote and leaves the count to the
 * candidate, and lets the second one stand, without a voice of its own.
 *
 * A standby can block an election too: the only voter that could win holds an uncommitted
 * change that makes the standby a voter, and the standby has a newer log. Then the
 * standby stands as well. It waits for some elections, because others usually win.
 *
 * A guest is a server that votes or stands, although it is no voter. */

#define OUTDATED_MAX    6U /* requests with an older log, before a standby stands */
#define GUEST_ELECTIONS 5U /* election timeouts that a guest leads without a majority */

/* Is libraft to take this server for a voter when somebody asks for its vote? */
bool dbr_repair_is_guest(const struct dbr_consensus *c)
{
    return !c->config.bare && !dbr_consensus_leads(c) &&
           !dbr_configuration_is_voter(dbr_history_newest(&c->members), c->config.id);
}

void dbr_repair_note_candidate(struct dbr_consensus *c, const struct dbr_message *vote)
{
    uint64_t last = dbr_entries_last(&c->entries);
    uint64_t term = dbr_consensus_term_of(c, last);
    bool is_outdated = vote->vote.last_term == term ? vote->vote.last_index < last
                                                    : vote->vote.last_term < term;
    if (is_outdated && c->view.leader == 0 && c->repairs.n_outdated < OUTDATED_MAX) {
        c->repairs.n_outdated++;
    }
}

/* A sole voter asks for votes only if it has returned from an old image. Its standby must
 * not win then: it may lack committed entries. */
static bool is_blocking_standby(const struct dbr_consensus *c)
{
    const struct dbr_configuration *members = dbr_history_newest(&c->members);
    const struct dbr_server *self = dbr_configuration_find(members, c->config.id);
    return c->repairs.n_outdated == OUTDATED_MAX && self != NULL &&
           self->role == DBR_SERVER_STANDBY && dbr_configuration_voters(members) > 1;
}

/* Is this server a voter no more by an entry that is not committed, or does it block? */
bool dbr_repair_stands(const struct dbr_consensus *c)
{
    const struct dbr_configuration *committed =
        dbr_history_committed(&c->members, c->applied);
    return dbr_repair_is_guest(c) &&
           (c->view.role == DBR_CONSENSUS_CANDIDATE || is_blocking_standby(c) ||
            (committed != NULL && dbr_configuration_is_voter(committed, c->config.id)));
}

/* A guest leads only until a majority has its log. It also steps down if it hears no
 * majority. libraft can miss that, because it counts the guest as a voter. */
void dbr_repair_step_down(struct dbr_consensus *c)
{
    struct dbr_repairs *x = &c->repairs;
    if (!dbr_consensus_leads(c) || dbr_repair_is_ready(c) ||
        dbr_configuration_is_voter(dbr_history_newest(&c->members), c->config.id)) {
        return;
    }
    if (x->led_term != c->view.term) {
        x->led_term = c->view.term;
        x->led_since = c->now;
        x->n_outdated = 0;
    }
    uint64_t patience_ms = (uint64_t)GUEST_ELECTIONS * c->config.election_ms;
    if (dbr_consensus_term_of(c, c->view.commit) == c->view.term ||
        (c->now - x->led_since >= patience_ms &&
         c->now - dbr_pulse_majority_at(c) >= patience_ms)) {
        dbr_step_raise_term(c);
    }
}

/* libraft counts the guest's own voice. With an odd number of voters that makes no
 * difference; with an even number it would win with half of them, so the first vote that
 * is granted is kept from it. Returns whether to drop this one. */
bool dbr_repair_keeps_vote(struct dbr_consensus *c, const struct dbr_message *result)
{
    struct dbr_repairs *x = &c->repairs;
    bool pre_vote = result->vote_result.pre_vote;
    if (!dbr_repair_is_guest(c) || !result->vote_result.granted ||
        dbr_configuration_voters(dbr_history_newest(&c->members)) % 2 == 1) {
        return false;
    }
    if (x->kept_from == 0 || x->kept_term != result->term ||
        x->kept_pre_vote != pre_vote) {
        x->kept_from = result->server;
        x->kept_term = result->term;
        x->kept_pre_vote = pre_vote;
    }
    return x->kept_from == result->server;
}

/* Who does not stand for election never forgets a leader that has gone, for whose sake it
 * refuses its vote to all others. */
void dbr_repair_forget_leader(struct dbr_consensus *c)
{
    if (c->view.leader != 0) {
        c->repairs.n_outdated = 0;
    }
    if (!c->config.bare) {
        dbr_step_forget_leader(c, dbr_absence_lasts(c));
    }
}

/* ---- Terms ------------------------------------------------------------------
 * A pre-vote that is refused because its term is old is answered with that old term. A
 * server whose log is needed for the next election may so never hear of the newer term
 * that keeps it out, while its log keeps out the others: they go on asking each other for
 * ever. So the refusal tells the own term, and the candidate takes it over. */

void dbr_repair_tell_term(const struct dbr_consensus *c, struct dbr_message *result)
{
    if (!c->config.bare && result->vote_result.pre_vote && !result->vote_result.granted &&
        result->term < c->view.term) {
        result->term = c->view.term;
    }
}
