/* Events on their way out, in the order in which they came about: a queue, then the news
 * of the role, then messages that no disk holds back, then the end of it all. */
#include "consensus/internal.h"

void dbr_consensus_push(struct dbr_consensus *c, const struct dbr_event_item *item)
{
    if (!dbr_ring_push(&c->events, item)) {
        dbr_entries_release(item->block);
        dbr_consensus_fail(c, DEBROS_ENOMEM);
    }
}

void dbr_events_apply(struct dbr_consensus *c, uint64_t index,
                      const struct dbr_log_entry *entry, struct dbr_entries_block *block)
{
    (void)dbr_shared_hold(&block->shared);
    c->last_command = index;
    dbr_consensus_push(c, &(struct dbr_event_item){.type = DBR_CONSENSUS_APPLY,
                                                   .index = index,
                                                   .term = entry->term,
                                                   .data = entry->data,
                                                   .block = block});
}

void dbr_events_read_log(struct dbr_consensus *c, const struct dbr_log_range *range)
{
    struct dbr_event_item item = {.type = DBR_CONSENSUS_READ_LOG, .range = *range};
    item.range.term = c->view.term;
    dbr_consensus_push(c, &item);
}

void dbr_events_finish(struct dbr_consensus *c)
{
    struct dbr_event_item item;
    while (dbr_ring_pop(&c->events, &item)) {
        dbr_entries_release(item.block);
    }
    dbr_entries_release(c->shown);
    dbr_ring_finish(&c->events);
}

static bool poll_item(struct dbr_consensus *c, struct dbr_consensus_event *event)
{
    struct dbr_event_item item = {0};
    bool is_there = dbr_ring_pop(&c->events, &item);
    dbr_entries_release(c->shown);
    c->shown = item.block;
    if (!is_there) {
        if (c->passed.index != c->applied) {
            c->passed =
                (struct dbr_position){c->applied, dbr_consensus_term_of(c, c->applied)};
        }
        return false;
    }
    *event = (struct dbr_consensus_event){.type = item.type,
                                          .data = item.data,
                                          .op = item.op,
                                          .range = item.range,
                                          .index = item.index,
                                          .term = item.term,
                                          .token = item.token,
                                          .status = item.status};
    event->memory = item.block != NULL ? &item.block->shared : NULL;
    if (item.type == DBR_CONSENSUS_FETCH) {
        dbr_inbox_show(c, event);
    }
    return true;
}

static bool poll_message(struct dbr_consensus *c, struct dbr_consensus_event *event)
{
    const struct dbr_outbox_message *m = dbr_outbox_next(&c->outbox, c->log.durable_seq);
    if (m == NULL) {
        return false;
    }
    event->type = DBR_CONSENSUS_SEND;
    event->to = m->to;
    event->may_overtake = m->may_overtake;
    event->address = m->address;
    event->data = dbr_bytes(m->data.data, m->data.len);
    return true;
}

static bool poll_failure(struct dbr_consensus *c, struct dbr_consensus_event *event)
{
    if (c->failed == 0 || c->failed_told) {
        return false;
    }
    c->failed_told = true;
    event->type = DBR_CONSENSUS_FAILED;
    event->status = c->failed;
    event->detail = c->why != NULL ? c->why : debros_strerror(c->failed);
    return true;
}

bool dbr_events_poll(struct dbr_consensus *c, struct dbr_consensus_event *event)
{
    if (poll_item(c, event)) {
        return true;
    }
    if (c->role_changed) {
        c->role_changed = false;
        event->type = DBR_CONSENSUS_ROLE;
        return true;
    }
    return poll_message(c, event) || poll_failure(c, event);
}
