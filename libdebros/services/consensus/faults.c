#include "consensus/faults.h"

#include "consensus/internal.h"

void dbr_faults_set(struct dbr_consensus *c, uint32_t faults)
{
    c->faults.own = faults;
}

uint32_t dbr_faults_of(const struct dbr_consensus *c, uint64_t id)
{
    if (id == c->config.id) {
        return c->faults.own;
    }
    if (id != 0 && id == c->view.leader && c->faults.term == c->view.term) {
        return c->faults.of_leader;
    }
    const struct dbr_follower *f = dbr_follower_heard(c, id);
    return f != NULL ? f->faults : DBR_FAULTS_UNKNOWN;
}
