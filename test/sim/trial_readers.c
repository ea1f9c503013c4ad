#include "trial_readers.h"

#include <stdio.h>

#include "lib/stream_script.h"

#define WAKE_MS 4000 /* more than a reader pauses, and far less than it waits */

static struct sim_trial *trial; /* that runs */

static void fill(struct sim_op *op, const char *script)
{
    struct dbr_request *r = &op->request;
    r->statements = stream_script(&r->n_statements, &r->arena, script);
}

static void on_event(void *data, int node, const debros_event *event)
{
    struct sim_readers *readers = data;
    struct sim_reader *r = &readers->all[event->feed % SIM_READERS];
    bool is_gap = event->type == DEBROS_EVENT_STREAM_GAP;
    if (!is_gap && event->type != DEBROS_EVENT_STREAM_MESSAGE) {
        sim_fail(&trial->w, "a reader at node %d has the event %d: %s", node,
                 (int)event->type, event->detail != NULL ? event->detail : "");
        return;
    }
    const debros_stream_message *message = event->stream_message;
    sim_trace(&trial->w, "reader %d at node %d: event %d, seq %d", (int)event->feed, node,
              (int)event->type, (int)message->seq);
    if (message->seq != r->seq + (is_gap ? event->count : 1)) {
        sim_fail(&trial->w, "a reader at node %d has %d after %d", node,
                 (int)message->seq, (int)r->seq);
    }
    r->seq = message->seq;
    r->gap_end = is_gap ? r->seq : r->gap_end;
    (void)snprintf(r->position, sizeof(r->position), "%s", message->position);
}

static void on_opened(struct sim_trial *t, const struct sim_call *call, int status)
{
    struct sim_reader *r = call->data;
    r->feed.is_starting = false;
    r->feed.is_on = status == 0;
    if (status == DEBROS_ENOTFOUND || status == DEBROS_EINVAL) {
        sim_fail(&t->w, "a reader cannot begin: %s", call->op->request.detail);
    }
}

static void open_reader(struct sim_trial *t, struct sim_readers *readers, size_t i)
{
    struct sim_reader *r = &readers->all[i];
    struct sim_call *call = sim_trial_call(t, DBR_REQUEST_STREAM_READ, 0);
    char script[100];
    if (call == NULL) {
        return;
    }
    r->call = (debros_streams){.stream = readers->stream,
                               .after = r->seq > 0 ? r->position : "0",
                               .follow = true};
    (void)snprintf(script, sizeof(script), "@stream.read %s %d 0 0", readers->stream,
                   (int)r->seq);
    fill(call->op, script);
    call->op->request.streams = &r->call;
    call->data = r;
    sim_feed_open(t, &r->feed, call->op, i, SIM_READERS);
    sim_trial_send(t, call, on_opened);
}

void sim_readers_tick(struct sim_trial *t, struct sim_readers *readers)
{
    trial = t;
    t->w.event = on_event;
    t->w.event_data = readers;
    for (size_t i = 0; i < SIM_READERS; i++) {
        if (sim_feed_tick(t, &readers->all[i].feed)) {
            open_reader(t, readers, i);
        }
    }
}

void sim_readers_check(struct sim_trial *t, struct sim_readers *readers)
{
    char script[100];
    struct sim_op *op =
        sim_ns_op(&t->w, sim_trial_node(t), DBR_REQUEST_EXEC, t->spaces[0].name);
    (void)snprintf(script, sizeof(script), "@stream.append %s t - x", readers->stream);
    fill(op, script);
    int status = sim_test_run(&t->w, op, 30000);
    uint64_t last = status == 0 ? (uint64_t)op->request.sql->results->last_insert_id : 0;
    sim_op_free(op);
    for (int i = 0; i < WAKE_MS / 10; i++) {
        sim_readers_tick(t, readers);
        sim_trial_pass(t, 10, false);
    }
    for (const struct sim_reader *r = readers->all; r < readers->all + SIM_READERS; r++) {
        if (r->feed.is_on &&
            (r->seq != last || (r->gap_end != 0 && r->gap_end + readers->kept > last))) {
            sim_fail(&t->w,
                     "a reader at node %d has %d of %d messages, and a gap up to %d",
                     r->feed.node, (int)r->seq, (int)last, (int)r->gap_end);
        }
    }
}
