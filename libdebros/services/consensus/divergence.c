#include "consensus/divergence.h"

#include <inttypes.h>

#include "consensus/internal.h"

/* ---- The list for the operator ---------------------------------------------- */

static void tell_difference(const struct dbr_consensus *c, uint64_t id, uint64_t index)
{
    const struct dbr_server *server =
        dbr_configuration_find(dbr_history_newest(&c->members), id);
    dbr_log(c->config.logger, DEBROS_LOG_ERROR, "raft",
            "the logs of this node, %s, and of %s differ at entry %" PRIu64
            ": one of them went back to an older state, or lost data; they exchange "
            "nothing more",
            c->address, server != NULL ? server->address : "another server", index);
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

/* The log of the sender differs from ours at `index`, or (0) does not. */
static void note(struct dbr_consensus *c, const struct dbr_message *message,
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

/* ---- Comparing -------------------------------------------------------------- */

/* What the databases hold was committed, also when libraft has yet to hear of it. */
static uint64_t committed_index(const struct dbr_consensus *c)
{
    return c->view.commit > c->config.committed ? c->view.commit : c->config.committed;
}

/* Terms never fall along a log. So they also tell of entries that this one lacks. */
bool dbr_divergence_contradicts(const struct dbr_consensus *c, uint64_t index,
                                uint64_t term)
{
    if (index > committed_index(c)) {
        return term != 0 && term < dbr_consensus_term_of(c, committed_index(c));
    }
    uint64_t own = dbr_consensus_term_of(c, index);
    return own != 0 ? own != term : index < c->snapshot.index && term > c->snapshot.term;
}

struct comparison {
    uint64_t differs; /* the logs differ at this entry, or before it; 0: not known */
    uint64_t same;    /* the last entry that both have, by its sum; 0: not known */
};

/* With an entry of the leader. `sum` 0: not known. */
static void compare_entry(struct dbr_consensus *c, struct dbr_position at, uint32_t sum,
                          struct comparison *result)
{
    if (dbr_divergence_contradicts(c, at.index, at.term)) {
        result->differs = at.index < committed_index(c) ? at.index : committed_index(c);
        return;
    }
    uint32_t own = sum != 0 ? dbr_entries_sum(&c->entries, at.index) : 0;
    if (own == 0 || dbr_consensus_term_of(c, at.index) != at.term) {
        return;
    }
    if (own == sum) {
        result->same = at.index;
    } else {
        result->differs = at.index;
    }
}

/* The first entry of `term` here, if another leader has had that term too; else 0. */
static uint64_t compare_term(const struct dbr_consensus *c, uint64_t term, uint32_t id)
{
    const struct dbr_term own = dbr_terms_find(dbr_consensus_terms(c), term);
    return own.id != 0 && id != 0 && own.id != id ? own.first : 0;
}

/* An entry that the snapshot should have, and cannot have; 0: none is known. */
static uint64_t compare_snapshot(const struct dbr_consensus *c, debros_bytes terms)
{
    for (size_t i = 0; i < dbr_terms_count(terms); i++) {
        const struct dbr_term theirs = dbr_terms_at(terms, i);
        uint64_t first = compare_term(c, theirs.term, theirs.id);
        if (first != 0) {
            return first;
        }
    }
    bool is_in_log = committed_index(c) <= dbr_entries_last(&c->entries);
    uint64_t index = is_in_log ? committed_index(c) : c->view.commit;
    uint64_t term = dbr_consensus_term_of(c, index);
    return term != 0 && dbr_terms_exclude(terms, index, term) ? index : 0;
}

/* What has come before may come again. */
static struct comparison compare(struct dbr_consensus *c,
                                 const struct dbr_message_append *a)
{
    struct comparison result = {0};
    struct dbr_position at = {a->prev_index, a->prev_term};
    uint64_t last = dbr_entries_last(&c->entries);
    compare_entry(c, at, a->prev_sum, &result);
    for (size_t i = 0; i < a->n_entries && at.index < last && result.differs == 0; i++) {
        at = (struct dbr_position){at.index + 1, a->entries[i].term};
        compare_entry(c, at, dbr_entry_sum(&a->entries[i]), &result);
    }
    if (result.differs == 0) {
        result.differs = compare_term(c, a->prev_term, a->prev_term_id);
    }
    return result;
}

/* ---- The follower ----------------------------------------------------------- */

static void store(struct dbr_consensus *c, uint64_t index)
{
    c->divergences.own.index = index;
    dbr_writes_number(c, DBR_LOG_DIFFERS, index);
}

bool dbr_consensus_differs(const struct dbr_consensus *c)
{
    return c->divergences.own.index != 0;
}

void dbr_divergence_start(struct dbr_consensus *c, uint64_t index)
{
    c->divergences.own.index = index;
    if (index != 0) {
        tell_difference(c, 0, index);
    }
}

/* The answer promises nothing, and is in the leader's term so that it is heard. It leads
 * the leader back to an entry that can be compared. */
static void refuse(struct dbr_consensus *c, const struct dbr_message *m, uint64_t index,
                   bool is_compared)
{
    uint64_t prev = m->append.prev_index;
    uint64_t last = dbr_entries_last(&c->entries);
    struct dbr_message answer = {.type = DBR_MESSAGE_APPEND_RESULT,
                                 .server = m->server,
                                 .address = m->address,
                                 .term = m->term,
                                 .append_result = {.differs = index}};
    if (!is_compared && prev > committed_index(c) &&
        dbr_consensus_term_of(c, prev) != m->append.prev_term) {
        answer.append_result.rejected = prev;
        answer.append_result.last_index = last < prev ? last : prev - 1;
    }
    dbr_post(c, &answer);
}

/* Where the log of the sender is known to differ; 0: nowhere. */
static uint64_t known_index(const struct dbr_consensus *c, const struct dbr_message *m)
{
    const struct dbr_divergences *d = &c->divergences;
    size_t i = place_of(d, m->server);
    return d->own.index == 0 && d->term == m->term && i < d->n ? d->items[i].index
                                                               : d->own.index;
}

static void remember(struct dbr_consensus *c, const struct dbr_message *m, uint64_t index)
{
    if (index != c->divergences.own.index && !dbr_repair_is_ready(c)) {
        store(c, index);
    }
    note(c, m, index);
}

bool dbr_divergence_take(struct dbr_consensus *c, const struct dbr_message *append)
{
    if (c->config.bare) {
        return false;
    }
    const struct comparison found = compare(c, &append->append);
    uint64_t index = known_index(c, append);
    if (found.same >= index) {
        index = found.differs;
    }
    remember(c, append, index);
    if (index != 0) {
        refuse(c, append, index, found.differs != 0);
    }
    return index != 0;
}

bool dbr_divergence_take_install(struct dbr_consensus *c, const struct dbr_message *m)
{
    if (known_index(c, m) != 0) {
        return true;
    }
    bool is_compared = !c->config.bare && m->term >= c->view.term;
    uint64_t index = is_compared ? compare_snapshot(c, m->install.terms) : 0;
    if (index != 0) {
        remember(c, m, index);
    }
    return index != 0;
}

void dbr_divergence_settle(struct dbr_consensus *c)
{
    if (dbr_consensus_differs(c) && dbr_repair_is_ready(c)) {
        store(c, 0);
        note(c, &(struct dbr_message){.term = c->view.term}, 0);
    }
}

/* ---- The leader ------------------------------------------------------------- */

bool dbr_divergence_take_result(struct dbr_consensus *c, const struct dbr_message *result)
{
    const struct dbr_message_result *a = &result->append_result;
    uint64_t last = dbr_entries_last(&c->entries);
    bool is_ahead = !c->config.bare && a->rejected == 0 && a->last_index > last;
    note(c, result, is_ahead ? last + 1 : a->differs);
    if (is_ahead) {
        (void)dbr_lost_log_resign(c);
    }
    return is_ahead;
}
