#include "consensus/log/bytes.h"

#include "consensus/internal.h"

void dbr_log_bytes_applied(struct dbr_consensus *c, size_t len)
{
    c->log_bytes.applied += len + DBR_ENTRY_OVERHEAD;
}

/* Something else may have taken the room that the longer log was to get. */
bool dbr_log_bytes_are_due(const struct dbr_consensus *c)
{
    bool is_short = c->room.free_bytes < c->room.owed_bytes + c->room.reserve_bytes;
    return c->log_bytes.applied >= c->config.snapshot_bytes &&
           (c->log_bytes.applied >= c->config.checkpoint_bytes || is_short);
}

static unsigned count_trailing(const struct dbr_consensus *c, uint64_t index)
{
    unsigned kept = 0;
    size_t bytes = 0;
    while (kept < c->config.snapshot_trailing && index > kept) {
        const struct dbr_log_entry *entry = dbr_entries_at(&c->entries, index - kept);
        bytes += entry == NULL ? 0 : dbr_entry_size(entry);
        if (entry == NULL || (kept > 0 && bytes > c->config.trailing_bytes)) {
            break;
        }
        kept++;
    }
    /* What the log does not hold any more costs nothing. */
    bool all = bytes <= c->config.trailing_bytes;
    return all ? c->config.snapshot_trailing : kept;
}

unsigned dbr_log_bytes_snapshot(struct dbr_consensus *c)
{
    c->log_bytes.covered = c->log_bytes.applied;
    c->log_bytes.applied = 0;
    return count_trailing(c, c->applied);
}

unsigned dbr_log_bytes_shorten(struct dbr_consensus *c, uint64_t from, uint64_t to)
{
    for (uint64_t index = from; index > to; index--) {
        const struct dbr_log_entry *entry = dbr_entries_at(&c->entries, index);
        if (entry != NULL && entry->type == DBR_ENTRY_COMMAND) {
            dbr_log_bytes_applied(c, entry->data.len);
        }
    }
    return count_trailing(c, to);
}

uint64_t dbr_log_bytes_trailing(const struct dbr_consensus_config *config,
                                const struct dbr_log_state *state)
{
    uint64_t n = state->snapshot_index + 1 - state->first_index;
    uint64_t kept = 0;
    uint64_t bytes = 0;
    while (kept < n && kept < config->snapshot_trailing) {
        bytes += dbr_entry_size(&state->entries[n - 1 - kept]);
        if (kept > 0 && bytes > config->trailing_bytes) {
            break;
        }
        kept++;
    }
    return kept;
}

void dbr_log_bytes_failed(struct dbr_consensus *c)
{
    c->log_bytes.applied += c->log_bytes.covered;
    c->log_bytes.covered = 0;
}
