#include "requests/rpc.h"

#include <string.h>

#include "base/alloc.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/protocols.h"
#include "frame/request.h"
#include "frame/wake.h"
#include "membership/membership.h"
#include "requests/rpc_frame.h"
#include "swarm/swarm.h"

/* One stream. Its lists have operations. */
struct channel {
    struct dbr_list link;
    struct dbr_peer_id peer;
    uint64_t stream;
    bool is_inbound;
    bool is_greeted;
    bool was_used;          /* since the last sweep */
    struct dbr_list unsent; /* calls or replies that wait for room in the stream */
    struct dbr_list sent;   /* calls that wait for their reply */
};

/* A call in the inbox. */
struct arrival {
    struct dbr_list link;
    const struct channel *channel;
    uint64_t number;
    size_t len;
    uint8_t message[];
};

struct dbr_rpc {
    struct dbr_list channels;
    struct dbr_list acceptors; /* operations */
    struct dbr_list inbox;
    size_t n_arrivals;
    size_t inbox_size;
    dbr_time sweep_at;
};

/* ---- Operations -------------------------------------------------------------------- */

static void leave_list(struct dbr_core *core, struct dbr_operation *op)
{
    (void)core;
    dbr_list_remove(&op->held);
}

/* NULL: the list is empty. */
static struct dbr_operation *first_of(const struct dbr_list *list)
{
    return dbr_list_is_empty(list)
               ? NULL
               : DBR_LIST_ENTRY(list->next, struct dbr_operation, held);
}

/* False: out of memory. */
static bool keep_message(struct dbr_request *request, debros_bytes message)
{
    const void *copy = message.len > 0
                           ? dbr_arena_memdup(&request->arena, message.data, message.len)
                           : "";
    request->envelope = dbr_bytes(copy, copy != NULL ? message.len : 0);
    return copy != NULL;
}

/* ---- Channels ---------------------------------------------------------------------- */

/* The one with this stream, or with `peer` the one for calls to it. */
static struct channel *find_channel(const struct dbr_rpc *rpc, uint64_t stream,
                                    const struct dbr_peer_id *peer)
{
    for (struct dbr_list *at = rpc->channels.next; at != &rpc->channels; at = at->next) {
        struct channel *channel = DBR_LIST_ENTRY(at, struct channel, link);
        if (peer != NULL ? !channel->is_inbound && dbr_peer_id_equal(&channel->peer, peer)
                         : channel->stream == stream) {
            return channel;
        }
    }
    return NULL;
}

/* NULL: out of memory, and the stream is reset. */
static struct channel *add_channel(struct dbr_core *core, const struct dbr_peer_id *peer,
                                   uint64_t stream, bool is_inbound, dbr_time now)
{
    struct channel *channel = dbr_calloc(1, sizeof(*channel));
    if (channel == NULL) {
        dbr_swarm_reset(core->swarm, stream, now);
        return NULL;
    }
    *channel =
        (struct channel){.peer = *peer, .stream = stream, .is_inbound = is_inbound};
    dbr_list_init(&channel->link);
    dbr_list_init(&channel->unsent);
    dbr_list_init(&channel->sent);
    dbr_list_push_back(&core->rpc->channels, &channel->link);
    if (!is_inbound && core->rpc->sweep_at == DBR_TIME_NEVER) {
        core->rpc->sweep_at = dbr_time_add(now, DBR_RPC_IDLE_MS);
        dbr_wake(core, DBR_PART_RPC);
    }
    return channel;
}

static void drop_arrival(struct dbr_rpc *rpc, struct arrival *arrival)
{
    rpc->n_arrivals--;
    rpc->inbox_size -= arrival->len;
    dbr_list_remove(&arrival->link);
    dbr_free(arrival);
}

/* It has no operations. */
static void drop_channel(struct dbr_rpc *rpc, struct channel *channel)
{
    struct dbr_list *item = NULL;
    struct dbr_list *next = NULL;
    DBR_LIST_FOREACH(item, next, &rpc->inbox)
    {
        struct arrival *arrival = DBR_LIST_ENTRY(item, struct arrival, link);
        if (arrival->channel == channel) {
            drop_arrival(rpc, arrival);
        }
    }
    dbr_list_remove(&channel->link);
    dbr_free(channel);
}

static void channel_closed(struct dbr_core *core, struct channel *channel, int status,
                           dbr_time now)
{
    bool is_refused = status == DEBROS_EPROTO && !channel->is_greeted;
    const char *why = is_refused ? "the member accepts no calls, or does not answer"
                                 : "the connection with the member was lost";
    struct dbr_operation *op = NULL;
    while ((op = first_of(&channel->sent)) != NULL) {
        op->request->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
        dbr_operation_done(core, op, DEBROS_EUNREACHABLE, why, now);
    }
    while ((op = first_of(&channel->unsent)) != NULL) {
        dbr_operation_done(core, op, DEBROS_EUNREACHABLE, why, now);
    }
    drop_channel(core->rpc, channel);
}

static int send_frame(struct dbr_core *core, const struct channel *channel,
                      const struct dbr_rpc_frame *frame, dbr_time now)
{
    struct dbr_buf bytes = {0};
    dbr_rpc_frame_encode(&bytes, frame);
    int err = bytes.failed
                  ? DEBROS_ENOMEM
                  : dbr_swarm_send_buf(core->swarm, channel->stream, &bytes, now);
    dbr_buf_finish(&bytes);
    return err;
}

/* Calls wait for this reply to no call. A stream that ends before it may be refused, or
 * only slow: nobody could tell whether its calls have arrived. */
static void greet(struct dbr_core *core, const struct dbr_swarm_event *opened,
                  dbr_time now)
{
    const struct dbr_rpc_frame greeting = {.type = DBR_RPC_REPLY};
    struct channel *channel = add_channel(core, &opened->peer, opened->stream, true, now);
    if (channel == NULL) {
        return;
    }
    channel->is_greeted = true;
    if (send_frame(core, channel, &greeting, now) != 0) {
        dbr_swarm_reset(core->swarm, channel->stream, now);
    }
}

static void send_unsent(struct dbr_core *core, struct channel *channel, dbr_time now)
{
    struct dbr_operation *op = NULL;
    while (channel->is_greeted && (op = first_of(&channel->unsent)) != NULL) {
        const struct dbr_rpc_frame frame = {
            channel->is_inbound ? DBR_RPC_REPLY : DBR_RPC_CALL,
            channel->is_inbound ? op->request->number : op->token, op->request->value};
        int err = send_frame(core, channel, &frame, now);
        if (err != 0) {
            if (err != DEBROS_EBUSY) { /* else a caller could wait for a lost reply */
                dbr_swarm_reset(core->swarm, channel->stream, now);
            }
            return;
        }
        if (channel->is_inbound) {
            dbr_operation_done(core, op, 0, NULL, now);
        } else {
            op->id = channel->stream;
            dbr_list_remove(&op->held);
            dbr_list_push_back(&channel->sent, &op->held);
        }
    }
}

/* `channel` can be NULL. */
static void send_on(struct dbr_core *core, struct channel *channel,
                    struct dbr_operation *op, dbr_time now)
{
    if (channel == NULL) {
        dbr_operation_done(core, op, DEBROS_EUNREACHABLE,
                           "there is no connection with the member", now);
        return;
    }
    channel->was_used = true;
    dbr_list_push_back(&channel->unsent, &op->held);
    if (first_of(&channel->unsent) == op) {
        send_unsent(core, channel, now);
    }
}

/* ---- The caller -------------------------------------------------------------------- */

void dbr_rpc_dialed(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct channel *channel = find_channel(core->rpc, 0, &op->peer);
    uint64_t stream = 0;
    if (channel == NULL &&
        dbr_swarm_open(core->swarm, &stream, &op->peer, DBR_PROTOCOL_RPC, now) == 0) {
        channel = add_channel(core, &op->peer, stream, false, now);
    }
    send_on(core, channel, op, now);
}

static void run_call(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const char *target = op->request->target;
    const struct dbr_member *member =
        dbr_peer_id_parse(&op->peer, target, strlen(target)) == 0
            ? dbr_members_find(&core->membership->members, &op->peer)
            : NULL;
    if (member == NULL || member->is_client ||
        dbr_peer_id_equal(&op->peer, &core->self)) {
        dbr_operation_done(core, op, DEBROS_ENOTFOUND,
                           "no other member of the cluster has this peer id", now);
    } else if (dbr_swarm_is_connected(core->swarm, &op->peer)) {
        dbr_rpc_dialed(core, op, now);
    } else {
        struct dbr_multiaddr addr = {0};
        dbr_multiaddr_set_peer(&addr, &op->peer);
        dbr_wake_all(core);
        dbr_swarm_connect(core->swarm, &addr, op->token, now);
    }
}

static void recv_reply(struct dbr_core *core, const struct channel *channel,
                       const struct dbr_rpc_frame *frame, dbr_time now)
{
    struct dbr_operation *op = dbr_operation_find(core, frame->number);
    if (op == NULL || op->finish != leave_list || op->id != channel->stream) {
        return;
    }
    if (frame->type == DBR_RPC_BUSY) {
        dbr_operation_done(core, op, DEBROS_EBUSY,
                           "too many calls wait at the member: try again later", now);
    } else if (keep_message(op->request, frame->message)) {
        dbr_operation_done(core, op, 0, NULL, now);
    } else {
        op->request->reason = DEBROS_REASON_OUTCOME_UNKNOWN;
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
    }
}

/* ---- The member that is called ----------------------------------------------------- */

static void deliver(struct dbr_core *core, dbr_time now)
{
    struct dbr_rpc *rpc = core->rpc;
    struct dbr_operation *op = first_of(&rpc->acceptors);
    if (op == NULL || dbr_list_is_empty(&rpc->inbox)) {
        return;
    }
    struct arrival *arrival = DBR_LIST_ENTRY(rpc->inbox.next, struct arrival, link);
    struct dbr_request *request = op->request;
    char peer[DBR_PEER_ID_TEXT_SIZE];
    request->index = arrival->channel->stream;
    request->number = arrival->number;
    request->text = dbr_arena_strdup(&request->arena,
                                     dbr_peer_id_text(&arrival->channel->peer, peer));
    bool is_kept = request->text != NULL &&
                   keep_message(request, dbr_bytes(arrival->message, arrival->len));
    if (is_kept) {
        drop_arrival(rpc, arrival);
    }
    dbr_operation_done(core, op, is_kept ? 0 : DEBROS_ENOMEM, NULL, now);
}

static void recv_call(struct dbr_core *core, const struct channel *channel,
                      const struct dbr_rpc_frame *frame, dbr_time now)
{
    struct dbr_rpc *rpc = core->rpc;
    size_t len = frame->message.len;
    bool fits = rpc->n_arrivals < DBR_RPC_INBOX_CALLS &&
                rpc->inbox_size + len <= DBR_RPC_INBOX_SIZE;
    struct arrival *arrival = fits ? dbr_malloc(sizeof(*arrival) + len) : NULL;
    if (arrival == NULL) {
        const struct dbr_rpc_frame busy = {.type = DBR_RPC_BUSY, .number = frame->number};
        if (send_frame(core, channel, &busy, now) != 0) {
            dbr_swarm_reset(core->swarm, channel->stream, now);
        }
        return;
    }
    *arrival = (struct arrival){.channel = channel, .number = frame->number, .len = len};
    if (len > 0) {
        memcpy(arrival->message, frame->message.data, len);
    }
    dbr_list_init(&arrival->link);
    dbr_list_push_back(&rpc->inbox, &arrival->link);
    rpc->n_arrivals++;
    rpc->inbox_size += len;
    deliver(core, now);
}

static void run_accept(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    if (!dbr_swarm_is_offered(core->swarm, DBR_PROTOCOL_RPC)) {
        dbr_swarm_offer(core->swarm, DBR_PROTOCOL_RPC, true);
    }
    dbr_list_push_back(&core->rpc->acceptors, &op->held);
    deliver(core, now);
}

/* ---- The part ---------------------------------------------------------------------- */

void dbr_rpc_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    op->state = DBR_OPERATION_RUNNING;
    op->finish = leave_list;
    dbr_list_init(&op->held);
    if (core->rpc == NULL) {
        dbr_operation_done(core, op, DEBROS_ESTATE,
                           "only members call each other, and this node is a client",
                           now);
    } else if (op->request->type == DBR_REQUEST_RPC_CALL) {
        run_call(core, op, now);
    } else if (op->request->type == DBR_REQUEST_RPC_ACCEPT) {
        run_accept(core, op, now);
    } else {
        struct channel *channel = find_channel(core->rpc, op->request->index, NULL);
        send_on(core, channel != NULL && channel->is_inbound ? channel : NULL, op, now);
    }
}

void dbr_rpc_stream(struct dbr_core *core, const struct dbr_swarm_event *event,
                    dbr_time now)
{
    struct channel *channel = find_channel(core->rpc, event->stream, NULL);
    struct dbr_rpc_frame frame;
    if (channel == NULL) {
        if (event->type == DBR_SWARM_STREAM_OPENED) {
            greet(core, event, now);
        }
    } else if (event->type == DBR_SWARM_STREAM_CLOSED) {
        channel_closed(core, channel, event->status, now);
    } else if (event->type == DBR_SWARM_STREAM_WRITABLE) {
        send_unsent(core, channel, now);
    } else if (event->type != DBR_SWARM_STREAM_MESSAGE ||
               dbr_rpc_frame_decode(&frame, event->message) != 0 ||
               channel->is_inbound != (frame.type == DBR_RPC_CALL)) {
        dbr_swarm_reset(core->swarm, event->stream, now);
    } else if (channel->is_inbound) {
        recv_call(core, channel, &frame, now);
    } else if (!channel->is_greeted) {
        channel->is_greeted = true;
        send_unsent(core, channel, now);
    } else {
        recv_reply(core, channel, &frame, now);
    }
}

dbr_time dbr_rpc_deadline(const struct dbr_core *core)
{
    return core->rpc->sweep_at;
}

void dbr_rpc_expire(struct dbr_core *core, dbr_time now)
{
    struct dbr_rpc *rpc = core->rpc;
    if (now < rpc->sweep_at) {
        return;
    }
    rpc->sweep_at = DBR_TIME_NEVER;
    struct dbr_list *item = NULL;
    struct dbr_list *next = NULL;
    DBR_LIST_FOREACH(item, next, &rpc->channels)
    {
        struct channel *channel = DBR_LIST_ENTRY(item, struct channel, link);
        if (channel->is_inbound) {
            continue;
        }
        if (channel->was_used || !dbr_list_is_empty(&channel->sent) ||
            !dbr_list_is_empty(&channel->unsent)) {
            channel->was_used = false;
            rpc->sweep_at = dbr_time_add(now, DBR_RPC_IDLE_MS);
        } else {
            dbr_swarm_reset(core->swarm, channel->stream, now);
            drop_channel(rpc, channel);
        }
    }
}

int dbr_rpc_create(struct dbr_core *core, dbr_time now)
{
    (void)now;
    struct dbr_rpc *rpc = dbr_calloc(1, sizeof(*rpc));
    if (rpc == NULL) {
        return DEBROS_ENOMEM;
    }
    dbr_list_init(&rpc->channels);
    dbr_list_init(&rpc->acceptors);
    dbr_list_init(&rpc->inbox);
    rpc->sweep_at = DBR_TIME_NEVER;
    core->rpc = rpc;
    return 0;
}

/* The operations have ended before. */
void dbr_rpc_destroy(struct dbr_core *core)
{
    if (core->rpc == NULL) {
        return;
    }
    struct dbr_list *item = NULL;
    struct dbr_list *next = NULL;
    DBR_LIST_FOREACH(item, next, &core->rpc->channels)
    {
        drop_channel(core->rpc, DBR_LIST_ENTRY(item, struct channel, link));
    }
    dbr_free(core->rpc);
    core->rpc = NULL;
}
