#include "consensus/log/writes.h"

#include "base/check.h"
#include "base/failpoint.h"
#include "consensus/internal.h"

void dbr_writes_tell(struct dbr_consensus *c, struct dbr_log_item *item)
{
    if (item == NULL) {
        dbr_consensus_fail(c, DEBROS_ENOMEM);
    }
    if (c->failed == 0) { /* else one before it may be missing */
        dbr_consensus_push(
            c, &(struct dbr_event_item){.type = DBR_CONSENSUS_LOG, .op = &item->op});
    }
}

void dbr_writes_number(struct dbr_consensus *c, enum dbr_log_op_type type, uint64_t value)
{
    struct dbr_log_item *item = dbr_log_queue_add(&c->log, type);
    if (item != NULL) {
        item->op.value = value;
    }
    dbr_writes_tell(c, item);
}

void dbr_writes_promise(struct dbr_consensus *c, uint64_t term, uint64_t vote)
{
    DBR_FAILPOINT("consensus.writes.promise");
    if (term != c->promised.term) {
        dbr_writes_number(c, DBR_LOG_TERM, term);
        c->promised.vote = 0;
    }
    if (vote != c->promised.vote) {
        DBR_FAILPOINT("consensus.writes.vote");
        dbr_writes_number(c, DBR_LOG_VOTE, vote);
    }
    c->promised = (struct dbr_promise){term, vote};
}

void dbr_writes_leave_loss(struct dbr_consensus *c)
{
    if (c->retention.limits.lost_below != 0 && c->log.first == NULL) {
        c->retention.limits.lost_below = 0; /* until the disk tells it again */
        dbr_writes_number(c, DBR_LOG_VOTE, c->promised.vote);
    }
}

static void truncate(struct dbr_consensus *c, uint64_t index)
{
    DBR_FAILPOINT("consensus.writes.truncate");
    struct dbr_log_item *item = dbr_log_queue_add(&c->log, DBR_LOG_TRUNCATE);
    dbr_assert(index > c->applied);
    if (item != NULL) {
        item->op.index = index;
    }
    dbr_writes_tell(c, item);
    dbr_log_queue_cut(&c->log, index);
    dbr_history_cut(&c->members, index);
    c->terms.len = dbr_terms_up_to(dbr_consensus_terms(c), index - 1).len;
    dbr_entries_cut(&c->entries, index);
}

/* Notes the configurations among entries that the log has now. */
static void note_changes(struct dbr_consensus *c, uint64_t index,
                         const struct dbr_log_entry *entries, size_t n)
{
    for (size_t i = 0; i < n && c->failed == 0; i++) {
        struct dbr_configuration configuration;
        if (entries[i].type != DBR_ENTRY_CHANGE) {
            continue;
        }
        int rv = dbr_configuration_decode(&configuration, entries[i].data);
        rv = rv != 0 ? rv : dbr_history_add(&c->members, index + i, &configuration);
        if (rv != 0) {
            dbr_consensus_fail(c, rv);
        }
    }
}

static void note_terms(struct dbr_consensus *c, uint64_t index,
                       const struct dbr_log_entry *entries, size_t n)
{
    uint64_t before = dbr_consensus_term_of(c, index - 1);
    for (size_t i = 0; i < n; i++) {
        dbr_terms_note(&c->terms, index + i, &entries[i], before);
        before = entries[i].term;
    }
    if (c->terms.failed) {
        dbr_consensus_fail(c, DEBROS_ENOMEM);
    }
}

void dbr_writes_append(struct dbr_consensus *c, uint64_t index,
                       const struct dbr_log_entry *entries, size_t n)
{
    DBR_FAILPOINT("consensus.writes.append");
    if (index <= dbr_entries_last(&c->entries)) {
        truncate(c, index);
    }
    dbr_assert(index == dbr_entries_last(&c->entries) + 1);
    bool is_offered = c->offered != NULL && c->offered->len > 0 &&
                      entries->data.data == c->offered->data;
    struct dbr_entries_block *block =
        is_offered ? dbr_entries_append_taken(&c->entries, entries, c->offered)
                   : dbr_entries_append(&c->entries, entries, n);
    struct dbr_log_item *item =
        block != NULL ? dbr_log_queue_add(&c->log, DBR_LOG_APPEND) : NULL;
    if (item == NULL) {
        dbr_entries_release(block);
        dbr_consensus_fail(c, DEBROS_ENOMEM);
        return;
    }
    item->block = block;
    item->holds = index + n - 1;
    item->op.index = index;
    item->op.entries = block->entries;
    item->op.n_entries = n;
    note_changes(c, index, entries, n);
    note_terms(c, index, entries, n);
    dbr_writes_tell(c, item);
}

void dbr_writes_snapshot(struct dbr_consensus *c, struct dbr_log_item *item,
                         debros_bytes descriptor)
{
    debros_bytes terms = dbr_terms_up_to(dbr_consensus_terms(c), item->op.index);
    dbr_buf_add(&item->descriptor, descriptor.data, descriptor.len);
    dbr_buf_add(&item->terms, terms.data, terms.len);
    if (item->descriptor.failed || item->terms.failed || c->terms.failed) {
        dbr_consensus_fail(c, DEBROS_ENOMEM);
    }
    item->op.configuration = dbr_bytes(item->configuration.data, item->configuration.len);
    item->op.descriptor = dbr_bytes(item->descriptor.data, item->descriptor.len);
    item->op.terms = dbr_bytes(item->terms.data, item->terms.len);
    dbr_writes_tell(c, item);
}

void dbr_writes_install(struct dbr_consensus *c)
{
    const struct dbr_message_install *a = &c->inbox.delivered->install;
    struct dbr_log_item *item = dbr_log_queue_add(&c->log, DBR_LOG_INSTALL);
    if (item == NULL ||
        dbr_configuration_encode(&a->configuration, &item->configuration) != 0) {
        dbr_consensus_fail(c, DEBROS_ENOMEM);
        return;
    }
    item->op.index = a->last_index;
    item->op.term = a->last_term;
    item->op.keep_from = a->last_index + 1;
    item->op.configuration_index = a->configuration_index;
    dbr_buf_clear(&c->terms);
    dbr_buf_add(&c->terms, a->terms.data, a->terms.len);
    dbr_log_queue_cut(&c->log, 1);
    dbr_old_entries_drop(&c->old, UINT64_MAX);
    dbr_entries_reset(&c->entries, a->last_index + 1);
    dbr_writes_snapshot(c, item, a->descriptor);
}

/* libraft hears of the entries once, however many ops have become durable together. */
void dbr_writes_done(struct dbr_consensus *c, uint64_t seq)
{
    DBR_FAILPOINT("consensus.writes.done");
    uint64_t stored = 0;
    struct dbr_log_item *item;
    while ((item = dbr_log_queue_take(&c->log, seq)) != NULL) {
        stored = item->holds > stored ? item->holds : stored;
        if (dbr_consensus_is_running(c) && item->op.type == DBR_LOG_SNAPSHOT) {
            dbr_snapshot_stored(c, &item->op);
        } else if (dbr_consensus_is_running(c) && item->op.type == DBR_LOG_INSTALL) {
            dbr_snapshot_installed(c, &item->op);
        }
        dbr_log_item_free(item);
    }
    if (dbr_consensus_is_running(c) && stored > c->view.stored) {
        dbr_step_stored(c, stored);
    }
}
