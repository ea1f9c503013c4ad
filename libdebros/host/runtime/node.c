#include "runtime/node.h"

#include "base/check.h"
#include "base/detail.h"
#include "base/exhaustion.h"
#include "base/failpoint.h"
#include "core/request_kinds.h"
#include "frame/stats.h"

#define MODULE "node"

void dbr_node_count_refusal(debros_node *node, const struct dbr_request *request,
                            int status)
{
    dbr_mutex_lock(&node->gauges.lock);
    dbr_request_stats_add(&node->gauges.refused, dbr_core_stats_kind(request), status, 0);
    dbr_mutex_unlock(&node->gauges.lock);
}

int64_t dbr_node_sql_wall_ms(const debros_node *node)
{
    return dbr_loop_wall_ms() + node->wall_correction_ms;
}

dbr_time dbr_node_now(debros_node *node)
{
    if (!node->in_turn) {
        node->in_turn = true;
        dbr_core_wall(node->core, dbr_loop_wall_ms());
    }
    return dbr_core_clock(node->core, dbr_loop_now_us());
}

void dbr_node_end(debros_node *node)
{
    if (!node->ending) {
        node->ending = true;
        node->end_status = DEBROS_ECANCELED;
    }
}

void dbr_node_fail(debros_node *node, int status, int reason, const char *detail)
{
    if (node->ending) {
        return;
    }
    node->ending = true;
    node->end_status = dbr_public_status(status);
    (void)dbr_detail_reason(&node->end_detail, reason,
                            dbr_detail_set(&node->end_detail, status, "%s", detail));
    dbr_log(&node->logger, DEBROS_LOG_ERROR, MODULE, "the node stops: %s",
            detail[0] == '\0' ? debros_strerror(status) : detail);
}

void dbr_node_cut_off(const debros_node *node, struct dbr_call *call)
{
    dbr_assert(node->ending);
    call->request.reason = debros_detail_reason(&node->end_detail);
    dbr_call_set_answer(call, node->end_status,
                        node->end_detail.text[0] == '\0' ? NULL : node->end_detail.text);
}

bool dbr_node_submit(debros_node *node, struct dbr_call *call)
{
    DBR_FAILPOINT("api.lifecycle.on_submit");
    dbr_assert(!call->with_core);
    if (node->ending) {
        dbr_node_cut_off(node, call); /* a node that has failed says why */
        return false;
    }
    if (node->phase != DBR_PHASE_RUNNING) {
        dbr_call_set_answer(call, DEBROS_ECANCELED, "the node stops");
        return false;
    }
    int short_of = dbr_node_short_of(node);
    if (short_of != 0 && dbr_request_kind(call->request.type)->writes) {
        char why[DBR_SHORTAGE_REFUSAL];
        int err = dbr_exhaustion_refuse(why, short_of, "this node");
        call->request.reason = dbr_exhaustion_reason(err);
        dbr_node_count_refusal(node, &call->request, err);
        dbr_call_set_answer(call, err, why);
        return false;
    }
    call->with_core = true;
    dbr_core_request(node->core, &call->request, dbr_node_now(node));
    return true;
}

void dbr_node_complete(debros_node *node, struct dbr_call *call)
{
    dbr_assert(!call->with_core);
    dbr_list_remove(&call->link);
    dbr_list_push_back(&node->finished, &call->link);
}

bool dbr_node_tell(debros_node *node, struct dbr_event *event)
{
    struct dbr_completion *c = &node->completion;
    debros_feed feed = event->event.feed;
    dbr_mutex_lock(&c->lock);
    bool goes_on = dbr_feeds_push(&c->feeds, event);
    dbr_mutex_unlock(&c->lock);
    if (!goes_on) {
        dbr_core_close_feed(node->core, feed, dbr_loop_now());
    }
    return goes_on;
}

void dbr_node_renew_keys(debros_node *node)
{
    struct dbr_known_keys keys;
    node->keys_are_old = dbr_known_keys_init(&keys, dbr_core_access(node->core)) != 0;
    if (node->keys_are_old) {
        return;
    }
    dbr_mutex_lock(&node->completion.lock);
    struct dbr_known_keys old = node->known_keys;
    node->known_keys = keys;
    dbr_mutex_unlock(&node->completion.lock);
    dbr_known_keys_finish(&old);
}

void dbr_node_renew_key(debros_node *node, const struct dbr_peer_id *peer)
{
    dbr_mutex_lock(&node->completion.lock);
    int err = dbr_known_keys_update(&node->known_keys, dbr_core_access(node->core), peer);
    dbr_mutex_unlock(&node->completion.lock);
    node->keys_are_old = node->keys_are_old || err != 0;
}

int dbr_node_short_of(debros_node *node)
{
    int of = 0;
    for (size_t i = 0; i < dbr_workers_count(node) && of == 0; i++) {
        const struct dbr_replica_workers *replica = dbr_workers_at(node, i);
        of = atomic_load(&replica->log_short_of);
        of = of != 0 ? of : atomic_load(&replica->apply_short_of);
    }
    return of;
}
