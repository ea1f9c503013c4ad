#include "store/clock.h"

#include <stdatomic.h>

#include "store/history.h"
#include "store/internal.h"

/* A start reads so many at most. Only the first few commands of a leader lack a clock. */
#define COMMANDS_MAX 16

static int64_t monotonic_ms(const struct dbr_store *store)
{
    const struct dbr_store_config *config = &store->config;
    return config->now_ms == NULL ? 0 : config->now_ms(config->clock_data);
}

void dbr_store_set_clock(struct dbr_store *store, uint64_t clock_ms)
{
    if (clock_ms != 0) {
        atomic_store(&store->clock_ahead_ms, (int64_t)clock_ms - monotonic_ms(store));
    }
}

uint64_t dbr_store_clock(const struct dbr_store *store)
{
    int64_t ms = atomic_load(&store->clock_ahead_ms) + monotonic_ms(store);
    return ms > 0 ? (uint64_t)ms : 0;
}

void dbr_store_note_clock(struct dbr_store *store, uint64_t index, uint64_t clock_ms)
{
    if (clock_ms != 0 && index > store->logged_clock.index) {
        store->logged_clock = (struct dbr_logged_clock){index, clock_ms};
    }
}

static int note_entry(void *store, uint64_t index, const struct dbr_sql_entry *entry)
{
    dbr_store_note_clock(store, index, entry->clock_ms);
    return 0;
}

void dbr_store_find_clock(struct dbr_store *store)
{
    const struct dbr_log_state *log = dbr_log_state(store->log);
    int n_left = COMMANDS_MAX;
    int err = 0;
    for (uint64_t index = store->applied_at_open;
         index >= log->first_index && index - log->first_index < log->n_entries &&
         store->logged_clock.ms == 0 && n_left > 0 && err == 0;
         index--) {
        if (log->entries[index - log->first_index].type == DBR_ENTRY_COMMAND) {
            err = dbr_history_walk(store, index, index, note_entry, store);
            n_left--;
        }
    }
}
