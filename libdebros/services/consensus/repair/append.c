#include "consensus/internal.h"

/* Entries at or below the own snapshot are committed, so they are the same as ours; but
 * libraft does not know their terms any more, and would append them again. */
static void strip(const struct dbr_consensus *c, struct dbr_message_append *a)
{
    uint64_t snapshot = c->snapshot.index;
    if (c->view.installing || a->prev_index >= snapshot) {
        return;
    }
    size_t n = snapshot - a->prev_index < a->n_entries
                   ? (size_t)(snapshot - a->prev_index)
                   : a->n_entries;
    a->entries = n > 0 ? a->entries + n : a->entries; /* NULL in a heartbeat */
    a->n_entries -= n;
    a->prev_index = snapshot;
    a->prev_term = c->snapshot.term;
}

/* A leader changes the members only when the change before is committed. libraft does not
 * draw that conclusion, and would later go back to what was before both. */
static void conclude(struct dbr_consensus *c, const struct dbr_message_append *a)
{
    uint64_t pending = c->view.pending;
    if (a->entries[0].type == DBR_ENTRY_CHANGE && pending != 0 && !c->view.installing &&
        pending <= a->prev_index &&
        dbr_consensus_term_of(c, a->prev_index) == a->prev_term) {
        dbr_step_committed(c, pending);
    }
}

/* libraft would lower its commit index to the end of a message that ends below it. A
 * follower that stops (stop.h) may get no others, and would never apply its base. */
static uint64_t commit_of(const struct dbr_consensus *c,
                          const struct dbr_message_append *part, uint64_t commit)
{
    return part->prev_index + part->n_entries < c->view.commit ? 0 : commit;
}

/* libraft notes a change of the members at the index of the message's first new entry. So
 * each one comes first in a message of its own. */
void dbr_repair_append(struct dbr_consensus *c, const struct dbr_message *message)
{
    struct dbr_message part = *message;
    if (c->config.bare) {
        dbr_step_receive(c, message, false);
        return;
    }
    strip(c, &part.append);
    const struct dbr_log_entry *entries = part.append.entries;
    size_t left = part.append.n_entries;
    do {
        size_t n = left > 0;
        while (n < left && entries[n].type != DBR_ENTRY_CHANGE) {
            n++;
        }
        part.append.entries = entries;
        part.append.n_entries = n;
        part.append.commit = commit_of(c, &part.append, message->append.commit);
        if (n > 0) {
            conclude(c, &part.append);
        }
        dbr_step_receive(c, &part, false);
        part.append.prev_index += n;
        part.append.prev_term = n > 0 ? entries[n - 1].term : part.append.prev_term;
        entries = n > 0 ? entries + n : entries; /* NULL in a heartbeat */
        left -= n;
    } while (left > 0 && dbr_consensus_is_running(c) &&
             dbr_consensus_term_of(c, part.append.prev_index) == part.append.prev_term);
}
