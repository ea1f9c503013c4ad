/* Beyond the repairs: messages that libraft must not see. */
#include "consensus/internal.h"

/* A vote is granted in the term that was asked for: a pre-vote in the one that comes. */
static bool refuses_vote_result(const struct dbr_consensus *c,
                                const struct dbr_message *m)
{
    return m->vote_result.granted && m->term > c->view.term + m->vote_result.pre_vote;
}

/* What no honest server sends, and libraft asserts or gives up on: a second leader of the
 * own term, a log that contradicts what is committed, a vote from the future. */
bool dbr_repair_refuses(struct dbr_consensus *c, const struct dbr_message *message)
{
    bool second = message->term == c->view.term && dbr_consensus_leads(c);
    bool refuses = false;
    if (c->config.bare) {
        return false;
    }
    switch (message->type) {
    case DBR_MESSAGE_APPEND:
        refuses = second; /* what contradicts the log: divergence.h */
        break;
    case DBR_MESSAGE_INSTALL:
        refuses = second || (message->term >= c->view.term &&
                             dbr_divergence_contradicts(c, message->install.last_index,
                                                        message->install.last_term));
        break;
    case DBR_MESSAGE_VOTE_RESULT:
        refuses = refuses_vote_result(c, message);
        break;
    default:
        break;
    }
    if (refuses) {
        dbr_log(c->config.logger, DEBROS_LOG_ERROR, "consensus",
                "server %llu sent a message of type %d that contradicts the log",
                (unsigned long long)message->server, (int)message->type);
    }
    return refuses;
}
