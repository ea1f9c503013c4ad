#include "consensus/replication.h"

#include <string.h>

#include "base/alloc.h"
#include "consensus/internal.h"

/* ---- The window ------------------------------------------------------------- */

static size_t message_size(const struct dbr_consensus *c)
{
    size_t size = c->config.window_bytes / DBR_REPLICATION_FLIGHTS;
    return size < c->config.max_message ? size : c->config.max_message;
}

static bool last_flight_has_room(const struct dbr_consensus *c,
                                 const struct dbr_replication *r)
{
    return r->n_flights > 0 && r->flights[r->n_flights - 1].size < message_size(c);
}

/* An entry may be larger than a part of the window, so the sum counts too. */
static bool is_open(const struct dbr_consensus *c, const struct dbr_replication *r)
{
    uint64_t size = 0;
    for (size_t i = 0; i < r->n_flights; i++) {
        size += r->flights[i].size;
    }
    return r->is_streaming && !r->is_busy && size < c->config.window_bytes &&
           (r->n_flights < DBR_REPLICATION_FLIGHTS || last_flight_has_room(c, r));
}

static void add_flight(const struct dbr_consensus *c, struct dbr_replication *r,
                       uint64_t size)
{
    if (!last_flight_has_room(c, r)) {
        r->flights[r->n_flights++].size = 0;
    }
    r->flights[r->n_flights - 1].last = r->sent;
    r->flights[r->n_flights - 1].size += size;
}

static void end_flights(struct dbr_replication *r, uint64_t match)
{
    while (r->n_flights > 0 && r->flights[0].last <= match) {
        memmove(r->flights, r->flights + 1, --r->n_flights * sizeof(*r->flights));
    }
}

/* ---- Messages --------------------------------------------------------------- */

/* Whether an append can begin behind entry `index`. */
static bool can_follow(const struct dbr_consensus *c, uint64_t index)
{
    return dbr_consensus_term_of(c, index > 0 ? index : 1) != 0 &&
           index + 1 >= dbr_consensus_first_index(c);
}

/* Sends the entries behind r->sent. */
static void post(struct dbr_consensus *c, struct dbr_follower *f,
                 const struct dbr_log_entry *entries, size_t n)
{
    struct dbr_replication *r = &f->replication;
    uint64_t match = dbr_step_match_index(c, f->id);
    uint64_t prev_term = dbr_consensus_term_of(c, r->sent);
    const struct dbr_message m = {
        .type = DBR_MESSAGE_APPEND,
        .server = f->id,
        .term = c->view.term,
        .append = {.prev_index = r->sent,
                   .prev_term = prev_term,
                   .prev_term_id = dbr_terms_find(dbr_consensus_terms(c), prev_term).id,
                   .commit = c->view.commit,
                   .entries = entries,
                   .n_entries = n,
                   .prev_sum = dbr_entries_sum(&c->entries, r->sent),
                   .lagging = dbr_consensus_lagging_voters(c),
                   .lacks_logs = dbr_consensus_lacks_logs(c),
                   .is_unsure = dbr_consensus_is_unsure(c, c->now),
                   .faults = c->faults.own,
                   .keep_from = c->retention.keep_from,
                   .match_index = match,
                   .match_term = dbr_consensus_term_of(c, match)}};
    uint64_t size = 0;
    for (size_t i = 0; i < n; i++) {
        size += dbr_entry_size(&entries[i]);
    }
    dbr_post(c, &m);
    r->sent += n;
    r->commit = c->view.commit;
    if (r->is_streaming && n > 0) {
        add_flight(c, r, size);
    }
}

/* How many cached entries behind `index` fit into `max_bytes`. */
static size_t count_cached(const struct dbr_consensus *c, uint64_t index,
                           size_t max_bytes)
{
    size_t bytes = 0;
    size_t n = 0;
    while (n < DBR_MESSAGE_ENTRIES_MAX &&
           dbr_entries_block_at(&c->entries, index + n + 1) != NULL &&
           (bytes += dbr_entries_at(&c->entries, index + n + 1)->data.len) <= max_bytes) {
        n++;
    }
    return n;
}

/* False: memory is short, and nothing was sent. */
static bool post_cached(struct dbr_consensus *c, struct dbr_follower *f, size_t n)
{
    struct dbr_log_entry *entries = n > 0 ? dbr_malloc(n * sizeof(*entries)) : NULL;
    if (n > 0 && entries == NULL) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        entries[i] = *dbr_entries_at(&c->entries, f->replication.sent + 1 + i);
    }
    post(c, f, entries, n);
    dbr_free(entries);
    return true;
}

static void ask_disk(struct dbr_consensus *c, struct dbr_follower *f)
{
    uint64_t first = f->replication.sent + 1;
    uint64_t last = dbr_entries_first_cached(&c->entries) - 1;
    uint64_t most = first + DBR_MESSAGE_ENTRIES_MAX - 1;
    f->replication.is_reading = true;
    dbr_events_read_log(c, &(struct dbr_log_range){.first = first,
                                                   .last = last < most ? last : most,
                                                   .max_bytes = message_size(c),
                                                   .server = f->id});
}

/* Fills the window. Returns whether it has sent anything. */
static bool stream(struct dbr_consensus *c, struct dbr_follower *f)
{
    struct dbr_replication *r = &f->replication;
    uint64_t before = r->sent;
    r->is_streaming = r->is_streaming && can_follow(c, r->sent);
    while (is_open(c, r) && r->sent < dbr_entries_last(&c->entries)) {
        if (r->sent + 1 < dbr_entries_first_cached(&c->entries)) {
            if (!r->is_reading) {
                ask_disk(c, f);
            }
            break;
        }
        size_t n = count_cached(c, r->sent, message_size(c));
        if (!post_cached(c, f, n > 0 ? n : 1)) {
            break;
        }
    }
    return r->sent != before;
}

/* `guess`: libraft's, which is also right for a server that needs a snapshot. Entries
 * save a round trip, but only once: a server that is gone is probed with each write. */
static void probe(struct dbr_consensus *c, struct dbr_follower *f, uint64_t guess)
{
    struct dbr_replication *r = &f->replication;
    uint64_t match = dbr_step_match_index(c, f->id);
    size_t max_bytes = message_size(c) < DBR_REPLICATION_PROBE_BYTES
                           ? message_size(c)
                           : DBR_REPLICATION_PROBE_BYTES;
    r->sent = match > 0 && can_follow(c, match) ? match : guess;
    bool is_empty = r->is_busy || r->sent == r->probed;
    r->probed = r->sent;
    (void)post_cached(c, f, is_empty ? 0 : count_cached(c, r->sent, max_bytes));
}

void dbr_replication_send(struct dbr_consensus *c, const struct dbr_message *append)
{
    struct dbr_follower *f = dbr_follower_of(c, append->server);
    if (f == NULL || stream(c, f)) {
        return;
    }
    if (f->replication.is_streaming) {
        post(c, f, NULL, 0);
    } else {
        probe(c, f, append->append.prev_index);
    }
}

void dbr_replication_tell_commit(struct dbr_consensus *c)
{
    for (size_t i = 0; i < c->followers.n; i++) {
        struct dbr_follower *f = dbr_follower_of(c, c->followers.items[i].id);
        if (f != NULL && f->replication.commit < c->view.commit && !stream(c, f) &&
            f->replication.is_streaming) {
            post(c, f, NULL, 0);
        }
    }
}

/* ---- Answers ---------------------------------------------------------------- */

/* The server holds all up to `match`. */
static void accepted(struct dbr_replication *r, uint64_t match)
{
    if (!r->is_streaming) {
        /* The answer may be to an older message than the probe. */
        r->sent = r->probed <= match ? r->sent : match;
        r->is_streaming = true;
        r->n_flights = 0;
    }
    r->sent = r->sent > match ? r->sent : match;
    end_flights(r, match);
}

void dbr_replication_result(struct dbr_consensus *c, const struct dbr_message *result)
{
    const struct dbr_message_result *a = &result->append_result;
    struct dbr_follower *f =
        result->term == c->view.term ? dbr_follower_of(c, result->server) : NULL;
    if (f != NULL) {
        uint64_t last = dbr_entries_last(&c->entries);
        uint64_t match = dbr_step_match_index(c, f->id);
        f->replication.is_busy = a->is_busy;
        if (a->rejected != 0 || a->differs != 0) {
            f->replication.is_streaming = false;
        } else {
            match = a->last_index > match ? a->last_index : match;
            accepted(&f->replication, match < last ? match : last);
        }
    }
    dbr_step_receive(c, result, false);
    f = dbr_consensus_is_running(c) ? dbr_follower_of(c, result->server) : NULL;
    if (f != NULL) {
        (void)stream(c, f);
    }
}

/* After an error the next heartbeat asks again. */
void dbr_replication_read(struct dbr_consensus *c, const struct dbr_log_read *read)
{
    const struct dbr_log_range *range = &read->range;
    /* In its term, the log of a leader only grows. */
    struct dbr_follower *f =
        range->term == c->view.term ? dbr_follower_of(c, range->server) : NULL;
    if (f == NULL) {
        return;
    }
    struct dbr_replication *r = &f->replication;
    r->is_reading = false;
    if (read->status != 0) {
        return;
    }
    if (r->sent + 1 == range->first && is_open(c, r) && can_follow(c, r->sent)) {
        post(c, f, read->entries, read->n_entries);
    }
    (void)stream(c, f);
}
