#include "consensus/snapshot.h"

#include "base/check.h"
#include "consensus/internal.h"

/* ---- Own snapshots ---------------------------------------------------------- */

bool dbr_snapshot_is_under_way(const struct dbr_consensus *c)
{
    return c->snapshots.checkpointing || c->snapshots.writing;
}

/* Not of the first entry alone: libraft has it as a snapshot since the start. */
static bool is_due(const struct dbr_consensus *c)
{
    return !dbr_snapshot_is_under_way(c) && !c->view.installing &&
           c->refetch == DBR_REFETCH_OFF && c->now >= c->snapshots.not_before &&
           c->applied > c->snapshot.index && c->applied > 1 &&
           (c->applied - c->snapshot.index >= c->config.snapshot_threshold ||
            dbr_log_bytes_are_due(c) || c->retention.lost_below > c->snapshot.index + 1);
}

static void checkpoint(struct dbr_consensus *c)
{
    struct dbr_snapshots *s = &c->snapshots;
    s->checkpointing = true;
    s->index = c->applied;
    s->trailing = dbr_log_bytes_snapshot(c);
    dbr_consensus_push(
        c, &(struct dbr_event_item){.type = DBR_CONSENSUS_CHECKPOINT, .index = s->index});
}

/* The entries below `index` become old ones. False: memory is short. */
static bool age_entries(struct dbr_consensus *c, uint64_t index)
{
    while (c->entries.first < index) {
        uint64_t first = c->entries.first;
        if (!dbr_old_entries_add(&c->old, first, dbr_entries_at(&c->entries, first))) {
            return false;
        }
        dbr_entries_drop(&c->entries, first + 1);
    }
    return true;
}

static void write_snapshot(struct dbr_consensus *c, uint64_t index, uint64_t keep_from,
                           debros_bytes descriptor)
{
    const struct dbr_configuration_at *at = dbr_history_at(&c->members, index);
    struct dbr_log_item *item = dbr_log_queue_add(&c->log, DBR_LOG_SNAPSHOT);
    dbr_assert(at != NULL);
    if (item == NULL ||
        dbr_configuration_encode(&at->configuration, &item->configuration) != 0) {
        dbr_consensus_fail(c, DEBROS_ENOMEM);
        return;
    }
    c->snapshots.writing = true;
    item->op.index = index;
    item->op.term = dbr_consensus_term_of(c, index);
    item->op.keep_from = keep_from;
    item->op.configuration_index = at->index;
    dbr_writes_snapshot(c, item, descriptor);
}

static void write_new(struct dbr_consensus *c, debros_bytes descriptor)
{
    const struct dbr_snapshots *s = &c->snapshots;
    if (!age_entries(c, s->index > s->trailing ? s->index - s->trailing + 1 : 1)) {
        dbr_consensus_fail(c, DEBROS_ENOMEM);
        return;
    }
    write_snapshot(c, s->index, dbr_retention_keep_from(c), descriptor);
}

void dbr_snapshot_checkpointed(struct dbr_consensus *c, int status, uint64_t index)
{
    struct dbr_snapshots *s = &c->snapshots;
    if (!s->checkpointing) {
        return;
    }
    s->checkpointing = false;
    if (status == 0 && (index <= c->snapshot.index || index <= 1)) {
        status = DEBROS_EBUSY;
    }
    if (status != 0) {
        s->not_before = dbr_time_add(c->now, status == DEBROS_EBUSY
                                                 ? DBR_SNAPSHOT_BUSY_MS
                                                 : DBR_SNAPSHOT_RETRY_MS);
        dbr_log_bytes_failed(c);
        return;
    }
    if (index < s->index) {
        s->trailing = dbr_log_bytes_shorten(c, s->index, index);
        s->index = index;
    }
    write_new(c, dbr_bytes(NULL, 0));
}

/* The same snapshot is written again, with fewer entries. A server that catches up frees
 * a few with each answer: that waits until they are many, or all. */
void dbr_snapshot_trim(struct dbr_consensus *c)
{
    uint64_t lost_below = c->retention.lost_below;
    lost_below = lost_below <= c->snapshot.index ? lost_below : c->snapshot.index + 1;
    if (!dbr_snapshot_is_under_way(c) && !c->view.installing) {
        (void)age_entries(c, lost_below); /* else with the next heartbeat */
    }
    uint64_t keep_from = dbr_retention_keep_from(c);
    if (c->old.n == 0 || dbr_snapshot_is_under_way(c)) {
        return;
    }
    uint64_t first = dbr_consensus_first_index(c);
    bool drops_loss = first < lost_below && first < keep_from;
    uint64_t freed =
        dbr_old_entries_size(&c->old, 0) - dbr_old_entries_size(&c->old, keep_from);
    if (keep_from == c->entries.first || freed >= c->config.snapshot_bytes ||
        drops_loss) {
        write_snapshot(c, c->snapshot.index, keep_from, dbr_bytes(NULL, 0));
    }
}

void dbr_snapshot_stored(struct dbr_consensus *c, const struct dbr_log_op *op)
{
    c->snapshots.writing = false;
    c->snapshot = (struct dbr_position){op->index, op->term};
    dbr_step_snapshot(c, (unsigned)(op->index + 1 - op->keep_from));
    dbr_old_entries_drop(&c->old, op->keep_from);
    dbr_history_prune(&c->members, op->keep_from < op->index ? op->keep_from : op->index);
    if (c->refetch == DBR_REFETCH_WRITING) {
        dbr_refetch_restore(c, op->index);
    }
}

/* ---- A leader's ------------------------------------------------------------- */

bool dbr_snapshot_is_installing(const struct dbr_consensus *c)
{
    return c->view.installing || c->refetch == DBR_REFETCH_WRITING;
}

void dbr_snapshot_adopt(struct dbr_consensus *c, debros_bytes descriptor)
{
    dbr_assert(!dbr_snapshot_is_under_way(c) && c->applied > c->snapshot.index);
    c->snapshots.index = c->applied;
    c->snapshots.trailing = dbr_log_bytes_snapshot(c);
    write_new(c, descriptor);
}

void dbr_snapshot_installed(struct dbr_consensus *c, const struct dbr_log_op *op)
{
    struct dbr_configuration configuration;
    int rv = dbr_configuration_decode(&configuration, op->configuration);
    if (rv == 0) {
        dbr_history_cut(&c->members, 0);
        rv = dbr_history_add(&c->members, op->configuration_index, &configuration);
    }
    if (rv != 0) {
        dbr_consensus_fail(c, rv);
        return;
    }
    c->snapshot = (struct dbr_position){op->index, op->term};
    c->applied = c->last_command = op->index;
    dbr_step_installed(c);
    dbr_refetch_restore(c, op->index);
}

/* ---- Offering --------------------------------------------------------------- */

static struct dbr_snapshot_transfer *find_transfer(struct dbr_consensus *c, uint64_t id)
{
    struct dbr_snapshots *s = &c->snapshots;
    for (size_t i = 0; i < s->n_transfers; i++) {
        if (s->transfers[i].server == id) {
            return &s->transfers[i];
        }
    }
    return NULL;
}

static void forget(struct dbr_consensus *c, struct dbr_snapshot_transfer *transfer)
{
    struct dbr_snapshots *s = &c->snapshots;
    *transfer = s->transfers[--s->n_transfers];
}

static bool is_over(const struct dbr_consensus *c,
                    const struct dbr_snapshot_transfer *transfer)
{
    bool is_passed = transfer->refetches != 0
                         ? transfer->refetches > transfer->index
                         : dbr_step_match_index(c, transfer->server) >= transfer->index;
    return !transfer->waits &&
           (c->now >= transfer->until || (transfer->index != 0 && is_passed));
}

static bool can_offer(const struct dbr_consensus *c, uint64_t index)
{
    return dbr_consensus_term_of(c, index) != 0 &&
           dbr_history_at(&c->members, index) != NULL;
}

/* The last offer is good while the log has what follows it. So a transfer that was
 * interrupted goes on, although this server has made snapshots since. */
static uint64_t oldest_offer(const struct dbr_consensus *c)
{
    uint64_t offered = c->snapshots.offered;
    return offered < c->snapshot.index && can_offer(c, offered) ? offered
                                                                : c->snapshot.index;
}

void dbr_snapshot_wanted_from(struct dbr_consensus *c, uint64_t id, uint64_t index)
{
    struct dbr_snapshots *s = &c->snapshots;
    struct dbr_snapshot_transfer *transfer = find_transfer(c, id);
    for (size_t i = s->n_transfers; transfer == NULL && i > 0; i--) {
        if (is_over(c, &s->transfers[i - 1])) {
            forget(c, &s->transfers[i - 1]);
        }
    }
    if (transfer == NULL && s->n_transfers < DBR_CONFIGURATION_SERVERS_MAX) {
        transfer = &s->transfers[s->n_transfers++];
        *transfer = (struct dbr_snapshot_transfer){.server = id};
    }
    if (transfer != NULL && (transfer->waits || is_over(c, transfer))) {
        transfer->waits = true;
        transfer->index = s->asked ? s->asked_index : oldest_offer(c);
        transfer->index = transfer->index > index ? transfer->index : index;
        dbr_retention_hold(c, id, transfer->index,
                           s->asked); /* the copy takes its time */
    }
}

void dbr_snapshot_wanted(struct dbr_consensus *c, uint64_t id)
{
    dbr_snapshot_wanted_from(c, id, 0);
}

void dbr_snapshot_refetches(struct dbr_consensus *c, uint64_t id, uint64_t index)
{
    struct dbr_snapshot_transfer *transfer = find_transfer(c, id);
    if (transfer != NULL && transfer->refetches != 0) {
        transfer->refetches = index;
    }
    if (index == 0 || index > c->applied) {
        return;
    }
    dbr_snapshot_wanted_from(c, id, index);
    transfer = find_transfer(c, id);
    if (transfer != NULL) {
        transfer->refetches = index;
    }
}

static void post_install(struct dbr_consensus *c, uint64_t to, uint64_t index,
                         debros_bytes descriptor)
{
    const struct dbr_configuration_at *at = dbr_history_at(&c->members, index);
    struct dbr_message m = {
        .type = DBR_MESSAGE_INSTALL, .server = to, .term = c->view.term};
    m.install = (struct dbr_message_install){.last_index = index,
                                             .last_term = dbr_consensus_term_of(c, index),
                                             .configuration_index = at->index,
                                             .configuration = at->configuration,
                                             .descriptor = descriptor};
    m.install.terms = dbr_terms_up_to(dbr_consensus_terms(c), index);
    dbr_post(c, &m);
}

/* Answers the transfers that need no more than `index`. */
static void answer_transfers(struct dbr_consensus *c, uint64_t index,
                             debros_bytes descriptor)
{
    struct dbr_snapshots *s = &c->snapshots;
    for (size_t i = 0; i < s->n_transfers; i++) {
        struct dbr_snapshot_transfer *transfer = &s->transfers[i];
        if (transfer->waits && transfer->index <= index) {
            transfer->waits = false;
            transfer->index = index;
            transfer->until = dbr_time_add(c->now, c->config.install_ms);
            dbr_retention_hold(c, transfer->server, index, false);
            post_install(c, transfer->server, index, descriptor);
        }
    }
}

static void refuse_all(struct dbr_consensus *c)
{
    struct dbr_snapshots *s = &c->snapshots;
    s->offered = 0;
    for (size_t i = 0; i < s->n_transfers; i++) {
        if (s->transfers[i].waits) {
            s->transfers[i].waits = false;
            s->transfers[i].index = 0;
            s->transfers[i].until = dbr_time_add(c->now, DBR_SNAPSHOT_RETRY_MS);
        }
    }
}

void dbr_snapshot_offer(struct dbr_consensus *c, int status, uint64_t index,
                        debros_bytes descriptor)
{
    struct dbr_snapshots *s = &c->snapshots;
    if (!s->asked) {
        return;
    }
    s->asked = false;
    /* The databases count commands; what follows the last one up to the asked index is
     * none, or its APPLY would have come before OFFER. */
    index = index < s->asked_index ? s->asked_index : index;
    if (status == 0 && descriptor.len > c->config.max_descriptor) {
        dbr_log(c->config.logger, DEBROS_LOG_ERROR, "consensus",
                "what describes a snapshot has %zu bytes, the limit is %zu: too many "
                "namespaces, a server that is far behind cannot catch up",
                descriptor.len, c->config.max_descriptor);
        status = DEBROS_ELIMIT;
    }
    if (status != 0 || index > dbr_entries_last(&c->entries)) {
        refuse_all(c);
    } else if (can_offer(c, index)) {
        s->offered = index;
        answer_transfers(c, index, descriptor);
    } /* else the log has moved on past it: asked again */
}

void dbr_snapshot_lost(struct dbr_consensus *c, uint64_t id)
{
    struct dbr_snapshot_transfer *transfer = find_transfer(c, id);
    if (transfer != NULL && !transfer->waits && transfer->index != 0) {
        forget(c, transfer);
    }
}

void dbr_snapshot_fetching(struct dbr_consensus *c, uint64_t id)
{
    struct dbr_snapshot_transfer *transfer = find_transfer(c, id);
    if (transfer != NULL && !is_over(c, transfer) && transfer->index != 0) {
        transfer->until = dbr_time_add(c->now, c->config.install_ms);
        dbr_retention_hold(c, id, transfer->index, true);
    }
}

static void ask_for_offer(struct dbr_consensus *c)
{
    struct dbr_snapshots *s = &c->snapshots;
    bool waits = false;
    uint64_t needed = 0;
    for (size_t i = 0; i < s->n_transfers; i++) {
        const struct dbr_snapshot_transfer *transfer = &s->transfers[i];
        waits |= transfer->waits;
        needed = transfer->waits && transfer->index > needed ? transfer->index : needed;
    }
    if (waits && !s->asked) {
        s->asked = true;
        s->asked_index = needed > oldest_offer(c) ? needed : oldest_offer(c);
        dbr_consensus_push(c, &(struct dbr_event_item){.type = DBR_CONSENSUS_OFFER,
                                                       .index = s->asked_index});
    }
}

void dbr_snapshot_settle(struct dbr_consensus *c)
{
    if (!dbr_consensus_leads(c)) {
        c->snapshots.n_transfers = 0;
    }
    ask_for_offer(c);
    if (is_due(c)) {
        checkpoint(c);
    }
}
