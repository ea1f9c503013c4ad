/* Turns the answer of the core into the results of each kind of call, and gives
 * them to the application. */
#include "base/check.h"
#include "base/secret/secret.h"
#include "requests/metrics/codec.h"
#include "requests/verify.h"
#include "runtime/calls/call.h"
#include "runtime/calls/kv_answer.h"
#include "runtime/calls/ns_info.h"
#include "runtime/calls/request_info.h"
#include "runtime/calls/stream_answer.h"
#include "runtime/seal/call.h"

static int take_archive_answer(struct dbr_request *request, const char **detail)
{
    const struct dbr_sql_reply *reply = request->sql;
    const debros_result *result = reply->n_results == 1 ? reply->results : NULL;
    if (result == NULL || result->n_rows != 1 || result->n_columns != 1 ||
        result->cells->type != DEBROS_BLOB) {
        *detail = "the answer for the archiver is malformed";
        return DEBROS_EPROTO;
    }
    request->envelope = result->cells->as.bytes;
    return 0;
}

void dbr_call_set_answer(struct dbr_call *call, int status, const char *detail)
{
    dbr_assert(!call->with_core);
    if (call->kind == DBR_CALL_KV) {
        status = status == 0 ? dbr_kv_answer(call, &detail)
                             : dbr_kv_failed(call, status, &detail);
    }
    if (call->kind == DBR_CALL_STREAMS || call->kind == DBR_CALL_STREAM_SETUP) {
        status = dbr_stream_answer(call, status, &detail);
    }
    if (status == 0 && call->kind == DBR_CALL_NS && dbr_ns_has_info(call->request.type)) {
        status = dbr_ns_info_decode(&call->info, &call->request.arena, call->request.sql);
    }
    if (status == 0 && call->kind == DBR_CALL_REQUESTS) {
        status = dbr_request_info_make(call);
    }
    if (status == 0 && call->kind == DBR_CALL_ARCHIVE) {
        status = take_archive_answer(&call->request, &detail);
    }
    call->status = status;
    call->request.reason = status != 0 ? call->request.reason : 0;
    if (detail != call->request.detail && detail != NULL) {
        call->request.detail = dbr_arena_strdup(&call->request.arena, detail);
    }
    bool is_silent = call->request.detail == NULL || call->request.detail[0] == '\0';
    if (status == DEBROS_ENOMEM && is_silent) {
        call->request.detail = "out of memory"; /* not even enough for the message */
    }
    dbr_list_remove(&call->link);
}

static void show_sql(debros_sql *out, const struct dbr_sql_reply *reply)
{
    out->results = reply == NULL ? NULL : reply->results;
    out->n_results = reply == NULL ? 0 : reply->n_results;
    out->index = reply == NULL ? 0 : reply->index;
    out->failed = reply == NULL ? 0 : reply->failed;
}

static void show_net(debros_net *out, const struct dbr_request *from)
{
    out->status = from->node_status;
    out->health = from->health;
    out->peers = from->peers;
    out->n_peers = from->n_peers;
    out->names = from->names;
    out->n_names = from->n_names;
    out->text = from->text;
    out->rtt_us = from->rtt_us;
}

static void show_dht(debros_dht *out, const struct dbr_request *from)
{
    out->record = from->record;
    out->peers = from->peers;
    out->n_peers = from->n_peers;
    out->stored = from->stored;
    out->table = from->table;
}

static void show_pubsub(debros_pubsub *out, const struct dbr_request *from)
{
    out->feed = from->status == 0 ? from->feed : 0;
    out->subscribers = from->subscribers;
    out->peers = from->peers_reached;
    out->topics = from->topics;
    out->n_topics = from->n_topics;
    out->gossip_peers = from->gossip_peers;
    out->n_gossip_peers = from->n_gossip_peers;
    out->reply = from->reply != NULL ? from->reply->event.message : NULL;
}

static void show_cluster(debros_cluster *out, const struct dbr_request *from)
{
    out->members = from->members;
    out->n_members = from->n_members;
    if (from->type == DBR_REQUEST_SURVEY) {
        out->survey = from->census;
    }
    out->obstacles = from->obstacles;
    out->n_obstacles = from->n_obstacles;
}

static void show_verify(debros_verify *out, const struct dbr_call *call)
{
    out->run = call->request.number;
    out->replicas = call->status == 0 ? call->request.verify->rows : NULL;
    out->n_replicas = call->status == 0 ? call->request.verify->n_rows : 0;
}

static void show_metrics(debros_metrics *out, const struct dbr_metrics *from)
{
    out->node_id = from != NULL ? from->node_id : NULL;
    out->metrics = from != NULL ? from->metrics : NULL;
    out->n_metrics = from != NULL ? from->n_metrics : 0;
    out->text = from != NULL ? from->text : NULL;
}

static void show_seal(debros_sealed *out, const struct dbr_call *call)
{
    out->result = call->status == 0 ? call->sealed->result : dbr_bytes(NULL, 0);
    out->info = call->status == 0 ? call->sealed->info : NULL;
    out->seals = call->status == 0 ? call->sealed->seals : NULL;
    out->n_seals = call->status == 0 ? call->sealed->n_seals : 0;
}

/* An error repeats wrong arguments, and one of them can be a secret. */
static void hide_secrets(struct dbr_request *request)
{
    if (request->detail != NULL && dbr_secret_is_in(request->detail)) {
        char *copy = dbr_arena_strdup(&request->arena, request->detail);
        if (copy != NULL) {
            debros_hide_secrets(copy);
        }
        request->detail = copy;
    }
}

void dbr_call_show(struct dbr_call *call)
{
    hide_secrets(&call->request);
    call->req->detail = call->request.detail;
    if (call->kind == DBR_CALL_SQL) {
        show_sql((debros_sql *)call->req, call->request.sql);
    } else if (call->kind == DBR_CALL_NET) {
        show_net((debros_net *)call->req, &call->request);
    } else if (call->kind == DBR_CALL_DHT) {
        show_dht((debros_dht *)call->req, &call->request);
    } else if (call->kind == DBR_CALL_PUBSUB) {
        show_pubsub((debros_pubsub *)call->req, &call->request);
    } else if (call->kind == DBR_CALL_METRICS) {
        show_metrics((debros_metrics *)call->req, call->request.metrics);
    } else if (call->kind == DBR_CALL_KV) {
        dbr_kv_show(call);
    } else if (call->kind == DBR_CALL_SEAL) {
        show_seal((debros_sealed *)call->req, call);
    } else if (call->kind == DBR_CALL_NS) {
        ((debros_ns *)call->req)->info = call->info;
        const char *token = call->status == 0 ? call->http_token : NULL;
        ((debros_ns *)call->req)->code =
            call->http_token != NULL ? token : call->request.text;
    } else if (call->kind == DBR_CALL_REQUESTS) {
        dbr_request_info_show(call);
    } else if (call->kind == DBR_CALL_VERIFY) {
        show_verify((debros_verify *)call->req, call);
    } else if (call->kind == DBR_CALL_RPC) {
        debros_rpc *out = (debros_rpc *)call->req;
        out->id = (debros_rpc_id){{call->request.index, call->request.number}};
        out->received = call->request.envelope;
        out->caller = call->request.text;
    } else if (call->kind == DBR_CALL_ARCHIVE) {
        ((debros_archive *)call->req)->answer = call->request.envelope;
    } else if (call->kind == DBR_CALL_WATCH) {
        ((debros_watch *)call->req)->feed = call->status == 0 ? call->request.feed : 0;
    } else if (call->kind == DBR_CALL_STREAM) {
        debros_stream *out = (debros_stream *)call->req;
        out->feed = call->status == 0 ? call->request.feed : 0;
        out->index = call->request.index;
    } else if (call->kind == DBR_CALL_STREAMS || call->kind == DBR_CALL_STREAM_SETUP) {
        dbr_stream_answer_show(call);
    } else if (call->kind == DBR_CALL_CLUSTER) {
        show_cluster((debros_cluster *)call->req, &call->request);
    }
}

void dbr_call_run(struct dbr_call *call)
{
    switch (call->kind) {
    case DBR_CALL_SQL:
        call->callback.sql((debros_sql *)call->req, call->status);
        break;
    case DBR_CALL_NET:
        call->callback.net((debros_net *)call->req, call->status);
        break;
    case DBR_CALL_DHT:
        call->callback.dht((debros_dht *)call->req, call->status);
        break;
    case DBR_CALL_PUBSUB:
        call->callback.pubsub((debros_pubsub *)call->req, call->status);
        break;
    case DBR_CALL_METRICS:
        call->callback.metrics((debros_metrics *)call->req, call->status);
        break;
    case DBR_CALL_KV:
        call->callback.kv((debros_kv *)call->req, call->status);
        break;
    case DBR_CALL_WATCH:
        call->callback.watch((debros_watch *)call->req, call->status);
        break;
    case DBR_CALL_STREAM:
        call->callback.stream((debros_stream *)call->req, call->status);
        break;
    case DBR_CALL_CLUSTER:
        call->callback.cluster((debros_cluster *)call->req, call->status);
        break;
    case DBR_CALL_SEAL:
        call->callback.sealed((debros_sealed *)call->req, call->status);
        break;
    case DBR_CALL_NS:
        call->callback.ns((debros_ns *)call->req, call->status);
        break;
    case DBR_CALL_REQUESTS:
        call->callback.requests((debros_requests *)call->req, call->status);
        break;
    case DBR_CALL_VERIFY:
        call->callback.verify((debros_verify *)call->req, call->status);
        break;
    case DBR_CALL_RPC:
        call->callback.rpc((debros_rpc *)call->req, call->status);
        break;
    case DBR_CALL_ARCHIVE:
        call->callback.archive((debros_archive *)call->req, call->status);
        break;
    case DBR_CALL_STREAMS:
        call->callback.streams((debros_streams *)call->req, call->status);
        break;
    case DBR_CALL_STREAM_SETUP:
        call->callback.stream_setup((debros_stream_setup *)call->req, call->status);
        break;
    case DBR_CALL_START:
    case DBR_CALL_STOP:
        call->callback.life(call->req, call->status);
        break;
    }
}
