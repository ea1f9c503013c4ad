/* How the machine begins, from a configuration and what the disk holds, and ends. */
#include "base/alloc.h"
#include "consensus/log/state.h"
#include "consensus/internal.h"

#define EVENTS_MAX    (1024 * 1024)
#define OUTBOX_FACTOR 4 /* full messages that may wait */
#define SPANS         8 /* of old entries, between two snapshots */

void dbr_consensus_config_default(struct dbr_consensus_config *config)
{
    *config = (struct dbr_consensus_config){.election_ms = 1000,
                                            .heartbeat_ms = 100,
                                            .install_ms = 120000,
                                            .snapshot_threshold = 8192,
                                            .snapshot_trailing = 1024,
                                            .snapshot_bytes = 10u << 20,
                                            .trailing_bytes = 5u << 20,
                                            .max_message = (size_t)8 * 1024 * 1024,
                                            .max_descriptor = (size_t)8 * 1024 * 1024,
                                            .cache_bytes = 16u << 20,
                                            .window_bytes = 8u << 20};
}

int dbr_consensus_bootstrap_entry(struct dbr_buf *out, uint64_t id, const char *address)
{
    struct dbr_configuration configuration = {0};
    int rv = dbr_configuration_add(&configuration, id, dbr_bytes_str(address),
                                   DBR_SERVER_VOTER);
    if (rv == 0) {
        rv = dbr_configuration_encode(&configuration, out);
    }
    dbr_configuration_finish(&configuration);
    return rv;
}

static bool config_ok(const struct dbr_consensus_config *config)
{
    return config->id != 0 && config->address != NULL &&
           dbr_configuration_address_ok(dbr_bytes_str(config->address)) &&
           config->heartbeat_ms > 0 && config->heartbeat_ms < config->election_ms &&
           config->election_ms < INT32_MAX / 2 && config->install_ms > 0 &&
           config->snapshot_threshold > 0 && config->snapshot_bytes > 0 &&
           config->max_descriptor > 0 && config->cache_bytes > 0 &&
           config->lease_ms <= DBR_READ_LEASE_MAX_MS &&
           (config->lease_ms == 0 || config->lease_clock != NULL) &&
           config->window_bytes >= DBR_REPLICATION_FLIGHTS;
}

static int load_change(struct dbr_consensus *c, uint64_t index, debros_bytes bytes)
{
    struct dbr_configuration configuration;
    int rv = dbr_configuration_decode(&configuration, bytes);
    return rv != 0 ? rv : dbr_history_add(&c->members, index, &configuration);
}

/* The index from which on all entries have their data. */
static uint64_t find_cached(const struct dbr_log_state *state)
{
    size_t n = state->n_entries;
    while (n > 0 && dbr_log_entry_has_data(&state->entries[n - 1])) {
        n--;
    }
    return state->first_index + n;
}

/* False: memory is short. */
static bool load_entry(struct dbr_consensus *c, uint64_t index,
                       const struct dbr_log_entry *entry, bool is_cached)
{
    if (index < c->entries.first) {
        return dbr_old_entries_add(&c->old, index, entry);
    }
    if (!is_cached) {
        return dbr_entries_append_stored(&c->entries, entry);
    }
    struct dbr_entries_block *block = dbr_entries_append(&c->entries, entry, 1);
    dbr_entries_release(block);
    return block != NULL;
}

static int load_terms(struct dbr_consensus *c, const struct dbr_log_state *state)
{
    debros_bytes stored = dbr_terms_up_to(state->terms, state->snapshot_index);
    uint64_t before = state->snapshot_term;
    if (dbr_terms_ok(stored, state->snapshot_index, state->snapshot_term)) {
        dbr_buf_add(&c->terms, stored.data, stored.len);
    }
    for (size_t i = 0; i < state->n_entries; i++) {
        if (state->first_index + i > state->snapshot_index) {
            dbr_terms_note(&c->terms, state->first_index + i, &state->entries[i], before);
            before = state->entries[i].term;
        }
    }
    return c->terms.failed ? DEBROS_ENOMEM : 0;
}

/* The log as the disk holds it. */
static int load_log(struct dbr_consensus *c, const struct dbr_log_state *state)
{
    int rv = 0;
    uint64_t cached = find_cached(state);
    uint64_t trailing = dbr_log_bytes_trailing(&c->config, state);
    c->snapshot = (struct dbr_position){state->snapshot_index, state->snapshot_term};
    c->promised = (struct dbr_promise){state->term, state->vote};
    c->applied = c->last_command = state->snapshot_index;
    c->retention.keep_from = state->first_index; /* until a leader says more */
    dbr_entries_reset(&c->entries, state->snapshot_index + 1 - trailing);
    if (state->snapshot_index > 0) {
        rv = load_change(c, state->configuration_index, state->configuration);
    }
    for (size_t i = 0; i < state->n_entries && rv == 0; i++) {
        const struct dbr_log_entry *entry = &state->entries[i];
        uint64_t index = state->first_index + i;
        rv = load_entry(c, index, entry, index >= cached) ? 0 : DEBROS_ENOMEM;
        if (rv == 0 && entry->type == DBR_ENTRY_CHANGE && index > state->snapshot_index) {
            rv = load_change(c, index, entry->data);
        }
    }
    return rv != 0 ? rv : load_terms(c, state);
}

static void set_up(struct dbr_consensus *c, const struct dbr_consensus_config *config,
                   struct dbr_rng *rng, dbr_time now)
{
    c->config = *config;
    dbr_configuration_address_copy(c->address, config->address);
    c->config.address = c->address;
    c->rng = rng;
    c->now = now;
    c->old.span_size = config->snapshot_bytes / SPANS;
    c->retention.limits.room_bytes = UINT64_MAX;
    dbr_ring_init(&c->events, sizeof(struct dbr_event_item), EVENTS_MAX);
    dbr_outbox_init(&c->outbox,
                    OUTBOX_FACTOR * (config->max_message + config->max_descriptor));
    dbr_reads_init(c);
    dbr_read_lease_init(c);
}

static int start_machine(struct dbr_consensus *c, const struct dbr_log_state *state)
{
    int rv = load_log(c, state);
    if (rv != 0) {
        return rv;
    }
    dbr_lost_log_start(c);
    dbr_divergence_start(c, state->differs);
    uint64_t term = dbr_repair_first_term(c, state->term);
    uint64_t vote = term == state->term ? state->vote : 0;
    if (term != state->term) {
        dbr_writes_promise(c, term, vote);
    }
    rv = dbr_step_create(c, term, vote);
    if (rv != 0) {
        return rv;
    }
    /* Servers that start together do not tick together. */
    c->next_tick =
        dbr_time_add(c->now, 1 + dbr_rng_below(c->rng, c->config.heartbeat_ms));
    dbr_consensus_settle(c);
    return c->failed;
}

int dbr_consensus_create(struct dbr_consensus **out,
                         const struct dbr_consensus_config *config,
                         const struct dbr_log_state *state, struct dbr_rng *rng,
                         dbr_time now)
{
    *out = NULL;
    if (!config_ok(config)) {
        return DEBROS_EINVAL;
    }
    int rv = dbr_log_state_check(state, config->logger);
    if (rv != 0) {
        return rv;
    }
    struct dbr_consensus *c = dbr_calloc(1, sizeof(*c));
    if (c == NULL) {
        return DEBROS_ENOMEM;
    }
    set_up(c, config, rng, now);
    rv = start_machine(c, state);
    if (rv != 0) {
        dbr_consensus_destroy(c);
        return rv;
    }
    *out = c;
    return 0;
}

void dbr_consensus_destroy(struct dbr_consensus *c)
{
    if (c == NULL) {
        return;
    }
    dbr_step_destroy(c);
    dbr_log_queue_finish(&c->log);
    dbr_backlog_finish(&c->backlog);
    dbr_old_entries_finish(&c->old);
    dbr_entries_finish(&c->entries);
    dbr_history_finish(&c->members);
    dbr_buf_finish(&c->terms);
    dbr_inbox_finish(&c->inbox);
    dbr_reads_finish(c);
    dbr_outbox_finish(&c->outbox);
    dbr_events_finish(c);
    dbr_free(c);
}
