#include "runtime/effects.h"

#include <stdio.h>

#include "crypto/hash.h"
#include "driver/multicast.h"
#include "driver/tcp.h"
#include "driver/udp.h"
#include "runtime/addresses.h"
#include "runtime/folder_address.h"
#include "runtime/last_ports.h"
#include "runtime/calls/kv_answer.h"
#include "runtime/node.h"
#include "runtime/calls/open_transactions.h"
#include "runtime/replicas/folders.h"
#include "runtime/replicas/replicas.h"
#include "runtime/start.h"

/* If a member has refused the query because it writes, turns `request` into a write and
 * returns true. The caller submits it again. */
static bool turn_into_write(struct dbr_request *request)
{
    if (request->type != DBR_REQUEST_QUERY || request->status != DEBROS_EINVAL ||
        request->reason != DEBROS_REASON_STATEMENT_WRITES) {
        return false;
    }
    dbr_sql_reply_destroy(request->sql);
    request->sql = NULL;
    request->status = 0;
    request->reason = 0;
    request->detail = NULL;
    request->type = DBR_REQUEST_EXEC;
    return true;
}

static void done(debros_node *node, struct dbr_request *request)
{
    struct dbr_call *call = DBR_CONTAINER_OF(request, struct dbr_call, request);
    call->with_core = false;
    if (request->tx != 0) {
        dbr_open_transactions_update(node, request);
    }
    bool goes_on = (call->kind == DBR_CALL_KV && dbr_kv_go_on(call)) ||
                   (call->may_write && turn_into_write(request));
    if (!goes_on) {
        dbr_call_set_answer(call, request->status, request->detail);
    } else if (dbr_node_submit(node, call)) {
        return;
    }
    if (call->sealed != NULL) {
        dbr_seals_answered(node, call);
    } else {
        dbr_node_complete(node, call);
    }
}

static void write_output(debros_node *node, uint64_t conn)
{
    struct dbr_buf output = dbr_core_take_output(node->core, conn);
    dbr_tcp_write(node->loop, conn, &output);
}

static void dial(debros_node *node, const struct dbr_effect *effect)
{
    struct dbr_name name;
    if (!effect->by_name && effect->endpoint.is_quic) {
        dbr_udp_dial(node->loop, effect->conn, &effect->endpoint);
    } else if (!effect->by_name) {
        dbr_tcp_dial_from(node->loop, effect->conn, &effect->endpoint, effect->source);
    } else if (!dbr_core_dial_name(node->core, effect->conn, &name)) {
        return;
    } else if (name.is_quic) {
        dbr_udp_dial_name(node->loop, effect->conn, &name);
    } else {
        dbr_tcp_dial_name(node->loop, effect->conn, &name, effect->source);
    }
}

/* After an error, the next change tries again. */
static void keep_members(debros_node *node)
{
    struct dbr_buf text = {0};
    struct dbr_peer_id self;
    dbr_peer_id_from_key(&self, node->identity.public_key);
    dbr_folder_address_encode(&text, dbr_core_members(node->core), &self);
    uint64_t sum = UINT64_C(1) << 32 | dbr_crc32c(0, text.data, text.len);
    if (!text.failed && sum != node->members_sum &&
        dbr_folder_address_write(node->fs, dbr_bytes(text.data, text.len)) == 0) {
        node->members_sum = sum;
    }
    dbr_buf_finish(&text);
}

static void add_job(debros_node *node, enum dbr_job_kind kind, void *job)
{
    if (kind == DBR_JOB_REPLICA) {
        dbr_host_replicas_add(node, job);
    } else {
        dbr_workers_add(node, kind, job);
    }
}

static void take_settings(debros_node *node)
{
    dbr_node_renew_keys(node);
    if (node->phase == DBR_PHASE_RUNNING) {
        dbr_backup_schedule_update(node);
    }
}

void dbr_effects_carry_out(debros_node *node, const struct dbr_effect *effect)
{
    switch (effect->type) {
    case DBR_CORE_DIAL:
        dial(node, effect);
        break;
    case DBR_CORE_WRITE:
        write_output(node, effect->conn);
        break;
    case DBR_CORE_CLOSE:
        dbr_tcp_close(node->loop, effect->conn);
        dbr_udp_close(node->loop, effect->conn);
        break;
    case DBR_CORE_SEND_TO:
        dbr_udp_send(node->loop, effect->datagrams);
        break;
    case DBR_CORE_JOB:
        add_job(node, effect->kind, effect->job);
        break;
    case DBR_CORE_DONE:
        done(node, effect->request);
        break;
    case DBR_CORE_EVENT:
        if (!dbr_seals_event(node, effect->event)) {
            (void)dbr_node_tell(node, effect->event);
        }
        break;
    case DBR_CORE_MEASURE:
        dbr_health_measure(node);
        break;
    case DBR_CORE_ROLES:
        dbr_node_renew_key(node, &effect->peer);
        break;
    case DBR_CORE_SETTINGS:
        take_settings(node);
        break;
    case DBR_CORE_MEMBERS:
        keep_members(node);
        dbr_last_ports_keep(node);
        break;
    case DBR_CORE_RECOVERED: /* after a failure, the next start decides it again */
        (void)dbr_recovery_requests_clear(node->fs, effect->group);
        break;
    case DBR_CORE_READY:
        dbr_start_ready(node);
        break;
    case DBR_CORE_JOINED:
        dbr_start_joined(node, effect->joined);
        break;
    case DBR_CORE_STOPPED:
        dbr_node_end(node);
        break;
    case DBR_CORE_FATAL:
        dbr_node_fail(node, effect->status, effect->reason, effect->detail);
        break;
    case DBR_CORE_MULTICAST:
        dbr_multicast_send(node->loop, effect->packet, effect->same_host);
        break;
    }
}

bool dbr_effects_drain(debros_node *node)
{
    node->received = 0;
    for (int round = 0; round < DBR_EFFECTS_MAX_ROUNDS; round++) {
        struct dbr_effect effect;
        while (dbr_core_take_effect(node->core, &effect) ||
               dbr_core_poll(node->core, &effect,
                             dbr_core_clock(node->core, dbr_loop_now_us()))) {
            dbr_effects_carry_out(node, &effect);
        }
        /* Write to the sockets before the log, so that followers write at the same time
         * as this node. */
        dbr_workers_hand_over(node);
        dbr_host_replicas_hand_over(node);
        bool again = dbr_tcp_flush(node->loop);
        if (!dbr_workers_run_inline(node) && !again) {
            return false;
        }
    }
    return true;
}

/* ---- Facts of sockets; none reaches the core once the node closes ---------------- */

void dbr_effects_accepted(void *data, uint64_t conn, const struct dbr_endpoint *remote,
                          dbr_time now)
{
    debros_node *node = data;
    (void)now;
    /* A joining node accepts no connections yet; peers will try again. */
    if (node->phase == DBR_PHASE_CLOSING || node->phase == DBR_PHASE_JOINING) {
        dbr_tcp_close(node->loop, conn);
        return;
    }
    struct dbr_multiaddr addr;
    dbr_multiaddr_from_endpoint(&addr, remote);
    dbr_core_accepted(node->core, conn, &addr, dbr_node_now(node));
}

void dbr_effects_dialed(void *data, uint64_t conn, dbr_time now)
{
    debros_node *node = data;
    (void)now;
    if (node->phase != DBR_PHASE_CLOSING) {
        dbr_core_dialed(node->core, conn, dbr_node_now(node));
    }
}

void dbr_effects_dial_failed(void *data, uint64_t conn, int reason, const char *detail,
                             dbr_time now)
{
    debros_node *node = data;
    (void)now;
    snprintf(node->dial_detail, sizeof(node->dial_detail), "%s", detail);
    if (node->phase != DBR_PHASE_CLOSING) {
        dbr_core_dial_failed(node->core, conn, reason, detail, dbr_node_now(node));
    }
}

void dbr_effects_received(void *data, uint64_t conn, debros_bytes bytes, dbr_time now)
{
    debros_node *node = data;
    (void)now;
    if (node->phase == DBR_PHASE_CLOSING) {
        return;
    }
    dbr_core_recv(node->core, conn, bytes, dbr_node_now(node));
    node->received += bytes.len;
    if (node->received >= DBR_EFFECTS_MAX_RECEIVED) {
        (void)dbr_effects_drain(node);
    }
}

/* These reach the core also while the node closes: see dbr_datagrams_leave(). */
void dbr_effects_datagrams(void *data, const struct dbr_datagrams *datagrams)
{
    debros_node *node = data;
    struct dbr_datagrams copy = *datagrams;
    if (node->core == NULL) {
        return;
    }
    /* A joining node accepts no connections yet; peers will try again. */
    copy.path.is_listener = copy.path.is_listener && node->phase != DBR_PHASE_JOINING;
    dbr_core_datagram(node->core, &copy, dbr_node_now(node));
    node->received += copy.bytes.len;
    if (node->received >= DBR_EFFECTS_MAX_RECEIVED && node->phase != DBR_PHASE_CLOSING) {
        (void)dbr_effects_drain(node);
    }
}

void dbr_effects_written(void *data, uint64_t conn, size_t len, dbr_time now)
{
    debros_node *node = data;
    (void)now;
    if (node->phase != DBR_PHASE_CLOSING) {
        dbr_core_written(node->core, conn, len, dbr_node_now(node));
    }
}

void dbr_effects_closed(void *data, uint64_t conn, dbr_time now)
{
    debros_node *node = data;
    (void)now;
    if (node->phase != DBR_PHASE_CLOSING) {
        dbr_core_closed(node->core, conn, dbr_node_now(node));
    }
}

void dbr_effects_multicast(void *data, debros_bytes packet, bool same_host, dbr_time now)
{
    debros_node *node = data;
    (void)now;
    if (node->phase != DBR_PHASE_CLOSING) {
        dbr_core_multicast(node->core, packet, same_host, dbr_node_now(node));
    }
}

void dbr_effects_network_changed(void *data, dbr_time now)
{
    debros_node *node = data;
    (void)now;
    if (node->phase != DBR_PHASE_CLOSING) {
        dbr_addresses_look(node);
        dbr_core_network_changed(node->core, dbr_node_now(node));
    }
}
