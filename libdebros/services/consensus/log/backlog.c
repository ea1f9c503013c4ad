#include "consensus/log/backlog.h"

#include "base/check.h"
#include "consensus/internal.h"
#include "consensus/commit_record.h"

#define READS_IN_CACHE 4u /* a read has this part of cache_bytes */

void dbr_backlog_finish(struct dbr_backlog *backlog)
{
    dbr_entries_release(backlog->block);
    backlog->block = NULL;
    backlog->n = 0;
}

/* What is committed may still be on its way to the own disk: the databases must not be
 * ahead of the log. */
static uint64_t last_due(const struct dbr_consensus *c)
{
    return c->view.commit < c->view.stored ? c->view.commit : c->view.stored;
}

/* A snapshot takes the place of the entries. */
static bool is_paused(const struct dbr_consensus *c)
{
    return c->view.installing || c->refetch != DBR_REFETCH_OFF;
}

static void ask_disk(struct dbr_consensus *c, uint64_t index)
{
    struct dbr_backlog *b = &c->backlog;
    uint64_t last = dbr_entries_first_cached(&c->entries) - 1;
    uint64_t most = index + DBR_MESSAGE_ENTRIES_MAX - 1;
    if (b->is_reading || c->now < b->read_at) {
        return;
    }
    last = last < last_due(c) ? last : last_due(c);
    b->is_reading = true;
    dbr_events_read_log(
        c, &(struct dbr_log_range){.first = index,
                                   .last = last < most ? last : most,
                                   .max_bytes = c->config.cache_bytes / READS_IN_CACHE});
}

/* False: the command has to wait. */
static bool hand_out(struct dbr_consensus *c, uint64_t index)
{
    struct dbr_backlog *b = &c->backlog;
    const struct dbr_log_entry *entry = dbr_entries_at(&c->entries, index);
    struct dbr_entries_block *block = dbr_entries_block_at(&c->entries, index);
    if (b->handed_out >= c->config.cache_bytes) {
        return false;
    }
    if (block == NULL && index >= b->first && index - b->first < b->n) {
        block = b->block;
        entry = &block->entries[index - b->first];
    }
    if (block == NULL) {
        ask_disk(c, index);
        return false;
    }
    b->handed_out += entry->data.len + DBR_BACKLOG_ENTRY_BYTES;
    dbr_log_bytes_applied(c, entry->data.len);
    if (dbr_commit_record_decode(&(struct dbr_commit_record){0}, entry->data)) {
        c->retention.newest_commit_record = index;
    }
    dbr_events_apply(c, index, entry, block);
    return true;
}

/* False: it has to wait. */
static bool apply_entry(struct dbr_consensus *c, uint64_t index)
{
    const struct dbr_log_entry *entry = dbr_entries_at(&c->entries, index);
    dbr_assert(entry != NULL);
    if (entry->type == DBR_ENTRY_COMMAND && !hand_out(c, index)) {
        return false;
    }
    c->applied = index;
    if (dbr_consensus_leads(c) && entry->term == c->view.term) {
        c->repairs.ready_term = entry->term;
    }
    if (entry->type == DBR_ENTRY_CHANGE) {
        dbr_step_committed(c, index);
    }
    return true;
}

bool dbr_backlog_settle(struct dbr_consensus *c)
{
    uint64_t before = c->applied;
    while (dbr_consensus_is_running(c) && !is_paused(c) && c->applied < last_due(c) &&
           apply_entry(c, c->applied + 1)) {
    }
    if (c->applied + 1 >= c->backlog.first + c->backlog.n) {
        dbr_backlog_finish(&c->backlog);
    }
    return c->applied != before;
}

void dbr_backlog_skip(struct dbr_consensus *c, uint64_t index)
{
    dbr_assert(is_paused(c) && index <= last_due(c));
    while (dbr_consensus_is_running(c) && c->applied < index) {
        if (dbr_entries_at(&c->entries, ++c->applied)->type == DBR_ENTRY_CHANGE) {
            dbr_step_committed(c, c->applied);
        }
    }
    c->last_command = index;
}

void dbr_backlog_applied(struct dbr_consensus *c, size_t n, size_t bytes)
{
    uint64_t size = bytes + (uint64_t)n * DBR_BACKLOG_ENTRY_BYTES;
    dbr_assert(size <= c->backlog.handed_out);
    c->backlog.handed_out -= size;
}

/* These entries are committed, so they are right whatever has happened meanwhile. */
void dbr_backlog_read(struct dbr_consensus *c, const struct dbr_log_read *read)
{
    struct dbr_backlog *b = &c->backlog;
    dbr_backlog_finish(b);
    b->is_reading = false;
    b->block =
        read->status == 0 ? dbr_entries_copy(read->entries, read->n_entries) : NULL;
    b->first = read->range.first;
    b->n = b->block != NULL ? read->n_entries : 0;
    b->read_at = b->block != NULL ? 0 : dbr_time_add(c->now, c->config.heartbeat_ms);
}

/* Whether the entries behind `after`, up to `last`, are more than so many caches. */
static bool exceeds(const struct dbr_consensus *c, uint64_t after, uint64_t last,
                    unsigned caches)
{
    uint64_t size = dbr_entries_size(&c->entries, after + 1, last);
    uint64_t least = last > after ? (last - after) * DBR_BACKLOG_ENTRY_BYTES : 0;
    return !is_paused(c) &&
           (size > least ? size : least) > (uint64_t)caches * c->config.cache_bytes;
}

bool dbr_backlog_is_busy(const struct dbr_consensus *c)
{
    return exceeds(c, c->applied, c->view.commit, DBR_BACKLOG_BUSY);
}

bool dbr_backlog_is_full(const struct dbr_consensus *c)
{
    uint64_t unstored = dbr_entries_size(&c->entries, c->view.stored + 1, UINT64_MAX);
    return exceeds(c, c->applied, c->view.commit, DBR_BACKLOG_MAX) ||
           unstored > (uint64_t)DBR_BACKLOG_UNSTORED * c->config.cache_bytes;
}
