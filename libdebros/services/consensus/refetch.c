#include "consensus/refetch.h"

#include "consensus/internal.h"

void dbr_consensus_refetch(struct dbr_consensus *c, bool is_wanted)
{
    if (dbr_consensus_is_running(c) && c->refetch != DBR_REFETCH_WRITING) {
        c->refetch = is_wanted ? DBR_REFETCH_ASKING : DBR_REFETCH_OFF;
        dbr_consensus_settle(c);
    }
}

uint64_t dbr_refetch_index(const struct dbr_consensus *c)
{
    if (c->refetch != DBR_REFETCH_ASKING) {
        return 0;
    }
    /* After a start, the databases are ahead of what the log has handed out. */
    uint64_t held = c->applied > c->config.committed ? c->applied : c->config.committed;
    return held > c->snapshot.index ? held : c->snapshot.index + 1;
}

bool dbr_refetch_takes(const struct dbr_consensus *c,
                       const struct dbr_message_install *install)
{
    uint64_t oldest = dbr_refetch_index(c);
    return oldest != 0 && install->last_index >= oldest && install->last_term != 0 &&
           dbr_consensus_term_of(c, install->last_index) == install->last_term;
}

bool dbr_refetch_write(struct dbr_consensus *c, const struct dbr_message_install *install)
{
    uint64_t index = install->last_index;
    if (c->view.stored < index || dbr_snapshot_is_under_way(c)) {
        return false;
    }
    c->refetch = DBR_REFETCH_WRITING;
    dbr_step_commit(c, index); /* the leader has applied it */
    dbr_backlog_skip(c, index);
    if (dbr_consensus_is_running(c)) {
        dbr_snapshot_adopt(c, install->descriptor);
    }
    return true;
}

void dbr_refetch_restore(struct dbr_consensus *c, uint64_t index)
{
    c->refetch = DBR_REFETCH_OFF;
    if (c->failed == 0) {
        dbr_consensus_push(
            c, &(struct dbr_event_item){.type = DBR_CONSENSUS_RESTORE, .index = index});
    }
}

void dbr_refetch_settle(struct dbr_consensus *c)
{
    if (c->refetch == DBR_REFETCH_ASKING && dbr_consensus_leads(c)) {
        c->refetch = DBR_REFETCH_OFF;
    }
}
