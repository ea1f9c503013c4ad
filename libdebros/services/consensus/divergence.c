#include "consensus/divergence.h"

#include <inttypes.h>

#include "consensus/internal.h"

/* What the databases hold was committed, also when libraft has yet to hear of it. */
bool dbr_divergence_contradicts(const struct dbr_consensus *c, uint64_t index,
                                uint64_t term)
{
    uint64_t committed =
        c->view.commit > c->config.committed ? c->view.commit : c->config.committed;
    uint64_t own = index <= committed ? dbr_consensus_term_of(c, index) : 0;
    return own != 0 && own != term;
}

/* Is there another entry at `index`, which should be this one? `sum` 0: not known. */
static bool is_other(struct dbr_consensus *c, uint64_t index, uint64_t term, uint32_t sum)
{
    if (dbr_divergence_contradicts(c, index, term)) {
        return true;
    }
    uint32_t own = sum != 0 ? dbr_entries_sum(&c->entries, index) : 0;
    return own != 0 && own != sum && dbr_consensus_term_of(c, index) == term;
}

/* The first index at which the append contradicts our log; 0: it does not. What has come
 * before may come again. */
static uint64_t find_difference(struct dbr_consensus *c,
                                const struct dbr_message_append *a)
{
    uint64_t last = dbr_entries_last(&c->entries);
    if (is_other(c, a->prev_index, a->prev_term, a->prev_sum)) {
        return a->prev_index;
    }
    for (size_t i = 0; i < a->n_entries && a->prev_index + 1 + i <= last; i++) {
        const struct dbr_log_entry *entry = &a->entries[i];
        if (is_other(c, a->prev_index + 1 + i, entry->term, dbr_entry_sum(entry))) {
            return a->prev_index + 1 + i;
        }
    }
    return 0;
}

/* Only an append that can be compared there ends a known difference. A heartbeat can be
 * before it, or beyond this log, and a snapshot must not replace this side. */
static uint64_t difference_with(struct dbr_consensus *c, const struct dbr_message *m)
{
    uint64_t found = find_difference(c, &m->append);
    uint64_t known =
        c->divergences.term == m->term ? dbr_divergence_with(c, m->server) : 0;
    bool ends_before = m->append.prev_index + m->append.n_entries < known;
    bool is_beyond = m->append.prev_index > dbr_entries_last(&c->entries);
    return found == 0 && (ends_before || is_beyond) ? known : found;
}

/* The answer promises nothing, and is in the leader's term so that it is heard. */
bool dbr_divergence_take(struct dbr_consensus *c, const struct dbr_message *append)
{
    uint64_t index = c->config.bare ? 0 : difference_with(c, append);
    const struct dbr_message answer = {.type = DBR_MESSAGE_APPEND_RESULT,
                                       .server = append->server,
                                       .address = append->address,
                                       .term = append->term,
                                       .append_result = {.differs = index}};
    if (index != 0) {
        dbr_divergence_note(c, append, index);
        dbr_post(c, &answer);
    }
    return index != 0;
}

static void tell_difference(const struct dbr_consensus *c, uint64_t id, uint64_t index)
{
    const struct dbr_server *server =
        dbr_configuration_find(dbr_history_newest(&c->members), id);
    dbr_log(c->config.logger, DEBROS_LOG_ERROR, "raft",
            "the logs of this node, %s, and of %s differ at entry %" PRIu64
            ": one of them went back to an older state, or lost data; they exchange "
            "nothing more",
            c->address, server != NULL ? server->address : "a server without a place",
            index);
}

/* The place of server `id` in the list, or its end. */
static size_t place_of(const struct dbr_divergences *d, uint64_t id)
{
    size_t i = 0;
    while (i < d->n && d->items[i].server != id) {
        i++;
    }
    return i;
}

void dbr_divergence_note(struct dbr_consensus *c, const struct dbr_message *message,
                         uint64_t index)
{
    struct dbr_divergences *d = &c->divergences;
    if (d->term != message->term) {
        d->term = message->term;
        d->n = 0;
    }
    size_t i = place_of(d, message->server);
    if (index == 0 && i < d->n) {
        d->items[i] = d->items[--d->n];
    } else if (index != 0 && i == d->n && i < DBR_CONFIGURATION_SERVERS_MAX) {
        d->items[d->n++] = (struct dbr_divergence){message->server, index};
        tell_difference(c, message->server, index);
    }
}

uint64_t dbr_divergence_with(const struct dbr_consensus *c, uint64_t id)
{
    const struct dbr_divergences *d = &c->divergences;
    size_t i = place_of(d, id);
    return i < d->n ? d->items[i].index : 0;
}
