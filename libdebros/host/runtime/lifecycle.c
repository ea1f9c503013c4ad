#include "runtime/lifecycle.h"

#include <stdio.h>

#include "access/partitions.h"
#include "base/check.h"
#include "base/detail.h"
#include "base/failpoint.h"
#include "driver/multicast.h"
#include "driver/tcp.h"
#include "os/thread.h"
#include "runtime/addresses.h"
#include "runtime/datagrams.h"
#include "runtime/effects.h"
#include "runtime/node.h"
#include "runtime/replicas/replicas.h"
#include "runtime/start.h"
#include "tls/tls.h"

#define MODULE          "node"
/* Rounds of callbacks on the node thread before sockets are read again. */
#define TICK_ROUNDS_MAX 8

/* ---- Mail ------------------------------------------------------------------------ */

static void on_cancel(debros_node *node, struct dbr_call *call)
{
    if (call->sealed != NULL) {
        dbr_seals_cancel(node, call);
    }
    if (call->with_core) {
        dbr_core_cancel(node->core, &call->request, dbr_node_now(node));
    } else if (call == node->start_call) {
        dbr_node_end(node);
    }
    dbr_mutex_lock(&node->completion.lock);
    dbr_completion_unref(call);
    dbr_mutex_unlock(&node->completion.lock);
}

/* The application has closed a feed. */
static void on_close(debros_node *node, struct dbr_feed *feed)
{
    dbr_seals_close_feed(node, feed->id);
    if (node->core != NULL) {
        dbr_core_close_feed(node->core, feed->id, dbr_loop_now());
    }
    node->completion.feeds.is_fed = true; /* its last event, for callbacks on the node
                                             thread */
    dbr_mutex_lock(&node->completion.lock);
    dbr_feed_unref(feed);
    dbr_mutex_unlock(&node->completion.lock);
}

/* The feed has room again, so publishers on this node may continue. */
static void on_drained(debros_node *node, struct dbr_feed *feed)
{
    dbr_mutex_lock(&node->completion.lock);
    debros_feed id = feed->id;
    size_t events = feed->drained_events;
    size_t size = feed->drained_size;
    feed->drained_events = feed->drained_size = 0;
    feed->is_telling = false;
    dbr_feed_unref(feed);
    dbr_mutex_unlock(&node->completion.lock);
    if (node->core != NULL) {
        dbr_core_drained(node->core, id, events, size, dbr_loop_now());
    }
}

/* Lets the core stop in an orderly way, if there is something to stop. */
static void leave(debros_node *node)
{
    DBR_FAILPOINT("api.lifecycle.leave");
    if (node->phase != DBR_PHASE_RUNNING) {
        if (node->phase != DBR_PHASE_LEAVING) {
            dbr_node_end(node);
        }
        return;
    }
    dbr_time now = dbr_node_now(node);
    node->phase = DBR_PHASE_LEAVING;
    node->stop_deadline = dbr_time_add(now, DBR_NODE_STOP_MS);
    dbr_core_stop(node->core, now);
}

static void on_end(debros_node *node)
{
    dbr_mutex_lock(&node->completion.lock);
    if (node->state < DBR_NODE_STOPPING) {
        node->state = DBR_NODE_STOPPING;
    }
    dbr_mutex_unlock(&node->completion.lock);
    if (node->phase == DBR_PHASE_RUNNING || node->phase == DBR_PHASE_LEAVING) {
        dbr_core_abort(node->core, DEBROS_ECANCELED);
    }
    leave(node);
}

void dbr_lifecycle_mail(void *data, struct dbr_list *mail)
{
    debros_node *node = data;
    struct dbr_list *item;
    while ((item = dbr_list_pop_front(mail)) != NULL) {
        struct dbr_mail *m = DBR_LIST_ENTRY(item, struct dbr_mail, link);
        switch (m->type) {
        case DBR_MAIL_SUBMIT:
            if (m->call->sealed != NULL) {
                dbr_seals_submit(node, m->call);
            } else if (!dbr_node_submit(node, m->call)) {
                dbr_node_complete(node, m->call);
            }
            break;
        case DBR_MAIL_CANCEL:
            on_cancel(node, m->call);
            break;
        case DBR_MAIL_STOP:
            node->stop_call = m->call;
            leave(node);
            break;
        case DBR_MAIL_END:
            on_end(node);
            break;
        case DBR_MAIL_CLOSE:
            on_close(node, m->feed);
            break;
        case DBR_MAIL_DRAINED:
            on_drained(node, m->feed);
            break;
        }
    }
}

/* ---- The end --------------------------------------------------------------------- */

static void refuse_new(debros_node *node)
{
    dbr_mutex_lock(&node->completion.lock);
    node->state = DBR_NODE_STOPPING;
    if (node->end_status != DEBROS_ECANCELED) {
        node->failure = node->end_status;
        node->failure_detail = node->end_detail;
        if (node->failure_detail.text[0] == '\0') {
            dbr_detail_set(&node->failure_detail, node->failure,
                           "the node has stopped: %s", debros_strerror(node->failure));
        }
    }
    dbr_mutex_unlock(&node->completion.lock);
}

static void abort_core(debros_node *node)
{
    struct dbr_effect effect;
    dbr_core_abort(node->core, node->end_status);
    while (dbr_core_poll(node->core, &effect, dbr_loop_now())) {
        dbr_effects_carry_out(node, &effect);
    }
    dbr_workers_close(node);
}

/* From now on no call goes to the core, and the core has none left. */
static void begin_close(debros_node *node)
{
    refuse_new(node);
    node->ending = true;
    node->phase = DBR_PHASE_CLOSING;
    (void)dbr_mailbox_deliver(node->mailbox);
    if (node->core != NULL) {
        abort_core(node);
    }
    dbr_seals_close(node);
    dbr_mutex_lock(&node->completion.lock);
    dbr_feeds_end_all(&node->completion.feeds, node->end_status,
                      node->end_detail.text[0] == '\0' ? "the node has stopped"
                                                       : node->end_detail.text);
    dbr_mutex_unlock(&node->completion.lock);
    dbr_multicast_close(node->loop);
    dbr_tcp_stop_listening(node->loop);
    dbr_tcp_close_all(node->loop);
}

/* Called when the loop has ended. */
static void finish(debros_node *node)
{
    DBR_FAILPOINT("api.lifecycle.finish");
    dbr_backup_schedule_set_quitting(&node->backup_schedule, true);
    dbr_workers_stop(node);
    dbr_core_destroy(node->core);
    node->core = NULL;
    dbr_tls_quic_destroy(node->quic);
    node->quic = NULL;
    dbr_start_close_store(node);
    dbr_mutex_lock(&node->completion.lock);
    dbr_keypair_wipe(&node->identity);
    dbr_mutex_unlock(&node->completion.lock);
    dbr_keypair_wipe(&node->operator_key);
    dbr_mutex_lock(&node->completion.lock);
    node->state = DBR_NODE_STOPPED;
    dbr_mutex_unlock(&node->completion.lock);
    (void)dbr_mailbox_deliver(node->mailbox);
    if (!node->config.c.client) {
        dbr_log(&node->logger, DEBROS_LOG_INFO, MODULE, "has stopped");
    }
    if (node->start_call != NULL) {
        dbr_node_cut_off(node, node->start_call);
        dbr_node_complete(node, node->start_call);
    }
    if (node->stop_call != NULL) {
        node->stop_call->request.reason = debros_detail_reason(&node->failure_detail);
        dbr_call_set_answer(node->stop_call, node->failure,
                            node->failure == 0 ? NULL : node->failure_detail.text);
        dbr_node_complete(node, node->stop_call);
    }
    dbr_log_sink_expire(&node->sink, dbr_loop_now());
    dbr_completion_publish(&node->completion, &node->finished);
    dbr_completion_wake_waiters(&node->completion);
}

/* ---- Turns ----------------------------------------------------------------------- */

static void check_deadlines(debros_node *node, dbr_time now)
{
    bool starting = node->phase == DBR_PHASE_JOINING || node->phase == DBR_PHASE_WAITING;
    if (starting && now >= node->start_deadline) {
        debros_detail detail;
        dbr_detail_set(&detail, DEBROS_EUNREACHABLE,
                       "no member of the cluster answered%s%s",
                       node->dial_detail[0] == '\0' ? "" : ": ", node->dial_detail);
        dbr_node_fail(node, DEBROS_EUNREACHABLE, 0, detail.text);
    }
    if (node->phase == DBR_PHASE_LEAVING && now >= node->stop_deadline) {
        dbr_node_end(node);
    }
}

static dbr_time next_turn(debros_node *node)
{
    dbr_time next =
        dbr_time_min(dbr_core_deadline(node->core), dbr_log_sink_deadline(&node->sink));
    next = dbr_time_min(next, dbr_workers_deadline(node));
    next = dbr_time_min(next, node->seals.wake_at);
    next = dbr_time_min(next, dbr_addresses_deadline(node));
    if (node->phase == DBR_PHASE_JOINING || node->phase == DBR_PHASE_WAITING) {
        next = dbr_time_min(next, node->start_deadline);
    }
    if (node->phase == DBR_PHASE_LEAVING) {
        next = dbr_time_min(next, node->stop_deadline);
    }
    return next;
}

static void tell_short(debros_node *node, dbr_time now)
{
    int of = dbr_node_short_of(node);
    if (of != node->told_short) {
        node->told_short = of;
        dbr_core_short(node->core, of, now);
    }
}

#define LOOK_MS 500

/* For what changes seldom, and costs too much for each turn. */
static void look_around(debros_node *node, dbr_time now)
{
    if (node->store == NULL || node->look_at > now) {
        return;
    }
    node->look_at = dbr_time_add(now, LOOK_MS);
    dbr_store_set_max_open(node->store, dbr_store_max_open(dbr_fs_local_max_files()));
    dbr_host_replicas_look(node);
    dbr_backup_schedule_look(node);
}

static uint32_t readable_places(const debros_node *node)
{
    return node->phase != DBR_PHASE_RUNNING
               ? 0
               : node->workers.readable | dbr_core_has_true_replica(node->core);
}

static dbr_time work(debros_node *node, dbr_time now)
{
    (void)dbr_node_now(node);
    tell_short(node, now);
    look_around(node, now);
    dbr_addresses_expire(node, now);
    if (node->keys_are_old) {
        dbr_node_renew_keys(node);
    }
    if (dbr_core_deadline(node->core) <= now) {
        dbr_core_expire(node->core, now);
    }
    bool again = dbr_effects_drain(node);
    again = dbr_seals_work(node, now) || again;
    dbr_log_sink_expire(&node->sink, now);
    check_deadlines(node, now);
    if (node->joined && !node->ending) {
        node->joined = false;
        dbr_start_as_member(node);
        again = true;
    }
    dbr_time start_at = node->ending ? DBR_TIME_NEVER : dbr_start_go_on(node, now);
    dbr_local_reads_open(&node->local_reads, readable_places(node));
    return again ? now : dbr_time_min(start_at, next_turn(node));
}

static dbr_time tick_once(debros_node *node, dbr_time now)
{
    dbr_time next = DBR_TIME_NEVER;
    if (!node->ending) {
        next = work(node, now);
    }
    if (node->ending && node->phase != DBR_PHASE_CLOSING) {
        begin_close(node);
    }
    if (node->phase == DBR_PHASE_CLOSING) {
        dbr_log_sink_expire(&node->sink, now);
        next = dbr_datagrams_leave(node);
        (void)dbr_tcp_flush(node->loop);
        if (dbr_tcp_count(node->loop) == 0 && next == DBR_TIME_NEVER) {
            dbr_loop_end(node->loop);
        }
    }
    if (!dbr_loop_is_recalled(node->loop)) { /* log lines come before their answers */
        dbr_completion_publish(&node->completion, &node->finished);
    }
    return next;
}

static dbr_time on_tick(void *data, dbr_time now)
{
    debros_node *node = data;
    dbr_time next = tick_once(node, now);
    /* Callbacks on the node thread may have submitted requests, for which nobody wakes
     * the loop. */
    bool is_inline = node->completion.mode == DBR_CALLBACKS_INLINE;
    for (int n = 0; is_inline && dbr_mailbox_deliver(node->mailbox); n++) {
        next = dbr_loop_now();
        if (n == TICK_ROUNDS_MAX) {
            break;
        }
        next = tick_once(node, next);
    }
    node->in_turn = false;
    if (node->core != NULL) {
        atomic_store_explicit(&node->wall_correction_ms,
                              dbr_core_wall_correction(node->core), memory_order_relaxed);
    }
    /* While the log is being flushed, requests are collected: handling each one as it
     * arrives would make small groups. */
    dbr_loop_pause_poll(node->loop, dbr_workers_are_flushing(node));
    return next;
}

static void on_ticked(void *data)
{
    debros_node *node = data;
    dbr_completion_wake_waiters(&node->completion);
}

const struct dbr_loop_handler dbr_lifecycle_handler = {
    .tick = on_tick,
    .ticked = on_ticked,
    .accepted = dbr_effects_accepted,
    .dialed = dbr_effects_dialed,
    .dial_failed = dbr_effects_dial_failed,
    .received = dbr_effects_received,
    .written = dbr_effects_written,
    .closed = dbr_effects_closed,
    .multicast = dbr_effects_multicast,
    .network_changed = dbr_effects_network_changed,
    .routed = dbr_datagrams_routed,
    .datagrams = dbr_effects_datagrams,
    .unreachable = dbr_datagrams_unreachable,
};

void *dbr_lifecycle_main(void *data)
{
    debros_node *node = data;
    debros_detail detail = {.text = ""};
    dbr_thread_reset_floats(); /* also for the threads of the databases */
    int err = dbr_start_open(node, &detail);
    if (err != 0) {
        dbr_node_fail(node, err, debros_detail_reason(&detail), detail.text);
    }
    dbr_loop_run(node->loop);
    finish(node);
    return NULL;
}
