/* Encodes messages; message.c decodes them. */
#include "base/proto.h"
#include "cluster.pb-c.h"
#include "cluster/route_text.h"
#include "message.h"
#include "swarm/swarm.h"

#define ENCODE_ARENA_MAX (64u << 20)

static ProtobufCBinaryData *addrs(struct dbr_arena *arena,
                                  const struct dbr_multiaddr *values, size_t n)
{
    ProtobufCBinaryData *out = dbr_arena_calloc(arena, n + 1, sizeof(*out));
    for (size_t i = 0; out != NULL && i < n; i++) {
        out[i] = dbr_proto_bytes(dbr_bytes(values[i].bytes, values[i].len));
    }
    return out;
}

static void fill_node(DbrPb__NodeStatus *pb, const debros_status *node)
{
    pb->node_id = dbr_proto_text(node->node_id);
    pb->cluster_id = dbr_proto_text(node->cluster_id);
    pb->leader = dbr_proto_text(node->leader);
    pb->role = (uint32_t)node->role;
    pb->term = node->term;
    pb->commit_index = node->commit_index;
    pb->applied_index = node->applied_index;
    pb->peer_count = node->peer_count;
    pb->sqlite_version = node->sqlite_version;
    pb->database_size = node->database_size;
    pb->uptime_ms = node->uptime_ms;
    pb->receiving_bytes = node->receiving_bytes;
    pb->receiving_total = node->receiving_total;
    pb->sending_bytes = node->sending_bytes;
    pb->sending_total = node->sending_total;
    pb->members = node->members;
    pb->voters = node->voters;
    pb->standbys = node->standbys;
    pb->health = (uint32_t)node->health;
    pb->known_peers = node->known_peers;
    pb->hubs = node->hubs;
    pb->hub = dbr_proto_text(node->hub);
    pb->buckets = (uint32_t *)(uintptr_t)node->buckets;
    pb->n_buckets = node->n_buckets;
    pb->values = node->values;
    pb->providers = node->providers;
}

/* False: out of memory. */
static bool fill_leases(DbrPb__NodeStatus *pb, struct dbr_arena *arena,
                        const debros_status *node)
{
    DbrPb__Lease *leases = dbr_arena_calloc(arena, node->n_leases + 1, sizeof(*leases));
    pb->leases = dbr_arena_calloc(arena, node->n_leases + 1, sizeof(*pb->leases));
    if (leases == NULL || pb->leases == NULL) {
        return false;
    }
    for (size_t i = 0; i < node->n_leases; i++) {
        dbr_pb__lease__init(&leases[i]);
        leases[i].ns = dbr_proto_text(node->leases[i].ns);
        leases[i].holder = dbr_proto_text(node->leases[i].holder);
        leases[i].held_ms = node->leases[i].held_ms;
        leases[i].n_waiting = node->leases[i].n_waiting;
        pb->leases[pb->n_leases++] = &leases[i];
    }
    pb->leases_lost_idle = node->leases_lost_idle;
    pb->leases_lost_disconnected = node->leases_lost_disconnected;
    return true;
}

/* False: out of memory. */
static bool fill_replicas(DbrPb__NodeStatus *pb, struct dbr_arena *arena,
                          const debros_status *node)
{
    DbrPb__ReplicaStatus *all =
        dbr_arena_calloc(arena, node->n_replicas + 1, sizeof(*all));
    pb->replicas = dbr_arena_calloc(arena, node->n_replicas + 1, sizeof(*pb->replicas));
    if (all == NULL || pb->replicas == NULL) {
        return false;
    }
    for (size_t i = 0; i < node->n_replicas; i++) {
        const debros_replica_status *from = &node->replicas[i];
        dbr_pb__replica_status__init(&all[i]);
        all[i].group = from->group;
        all[i].role = (uint32_t)from->role;
        all[i].leader = dbr_proto_text(from->leader);
        all[i].term = from->term;
        all[i].commit_index = from->commit_index;
        all[i].applied_index = from->applied_index;
        all[i].database_size = from->database_size;
        pb->replicas[pb->n_replicas++] = &all[i];
    }
    pb->groups = node->groups;
    return true;
}

static DbrPb__Check *encode_check(struct dbr_arena *arena, const debros_check *from)
{
    DbrPb__Check *pb = dbr_arena_alloc(arena, sizeof(*pb));
    if (pb != NULL) {
        dbr_pb__check__init(pb);
        pb->name = dbr_proto_text(from->name);
        pb->state = (uint32_t)from->state;
        pb->value = from->value;
        pb->limit = from->limit;
        pb->is_floor = from->is_floor;
        pb->unit = dbr_proto_text(from->unit);
        pb->reason = dbr_proto_text(from->reason);
    }
    return pb;
}

/* NULL: out of memory. */
static DbrPb__Health *health(struct dbr_arena *arena, const debros_health *from)
{
    DbrPb__Health *pb = dbr_arena_alloc(arena, sizeof(*pb));
    if (pb == NULL) {
        return NULL;
    }
    dbr_pb__health__init(pb);
    pb->node_id = dbr_proto_text(from->node_id);
    pb->state = (uint32_t)from->state;
    pb->checks = dbr_arena_calloc(arena, from->n_checks + 1, sizeof(*pb->checks));
    for (size_t i = 0; pb->checks != NULL && i < from->n_checks; i++) {
        pb->checks[i] = encode_check(arena, &from->checks[i]);
        if (pb->checks[i] == NULL) {
            return NULL;
        }
        pb->n_checks++;
    }
    return pb;
}

static DbrPb__PeerInfo *peer(struct dbr_arena *arena, const debros_peer *from)
{
    DbrPb__PeerInfo *pb = dbr_arena_alloc(arena, sizeof(*pb));
    if (pb == NULL) {
        return NULL;
    }
    dbr_pb__peer_info__init(pb);
    pb->id = dbr_proto_text(from->id);
    pb->addrs = dbr_proto_texts(arena, from->addrs, from->n_addrs);
    pb->n_addrs = pb->addrs != NULL ? from->n_addrs : 0;
    pb->agent = dbr_proto_text(from->agent);
    pb->protocols = dbr_proto_texts(arena, from->protocols, from->n_protocols);
    pb->n_protocols = pb->protocols != NULL ? from->n_protocols : 0;
    pb->observed = dbr_proto_text(from->observed);
    pb->rtt_us = from->rtt_us;
    pb->connected = from->connected;
    pb->inbound = from->inbound;
    pb->member = from->member;
    pb->client = from->client;
    pb->since = from->since;
    pb->route = dbr_proto_text(dbr_route_text_of(from));
    pb->services = dbr_proto_texts(arena, from->services, from->n_services);
    pb->n_services = pb->services != NULL ? from->n_services : 0;
    return pb;
}

static DbrPb__TablePeer *table_peer(struct dbr_arena *arena,
                                    const debros_table_peer *from)
{
    DbrPb__TablePeer *pb = dbr_arena_alloc(arena, sizeof(*pb));
    if (pb != NULL) {
        dbr_pb__table_peer__init(pb);
        pb->id = dbr_proto_text(from->id);
        pb->connected = from->connected;
        pb->outbound = from->outbound;
        pb->failures = from->failures;
        pb->idle_ms = from->idle_ms;
    }
    return pb;
}

static DbrPb__Bucket *bucket(struct dbr_arena *arena, const debros_bucket *from)
{
    DbrPb__Bucket *pb = dbr_arena_alloc(arena, sizeof(*pb));
    if (pb == NULL) {
        return NULL;
    }
    dbr_pb__bucket__init(pb);
    pb->prefix = from->prefix;
    pb->peers = dbr_arena_calloc(arena, from->n_peers + 1, sizeof(*pb->peers));
    for (size_t i = 0; pb->peers != NULL && i < from->n_peers; i++) {
        pb->peers[i] = table_peer(arena, &from->peers[i]);
        if (pb->peers[i] == NULL) {
            return NULL;
        }
        pb->n_peers++;
    }
    return pb;
}

/* NULL: out of memory. */
static DbrPb__Table *table(struct dbr_arena *arena, const debros_table *from)
{
    DbrPb__Table *pb = dbr_arena_alloc(arena, sizeof(*pb));
    if (pb == NULL) {
        return NULL;
    }
    dbr_pb__table__init(pb);
    pb->values = from->values;
    pb->keys = from->keys;
    pb->providers = from->providers;
    pb->buckets = dbr_arena_calloc(arena, from->n_buckets + 1, sizeof(*pb->buckets));
    for (size_t i = 0; pb->buckets != NULL && i < from->n_buckets; i++) {
        pb->buckets[i] = bucket(arena, &from->buckets[i]);
        if (pb->buckets[i] == NULL) {
            return NULL;
        }
        pb->n_buckets++;
    }
    return pb;
}

static void fill_result(DbrPb__CallReply *pb, struct dbr_arena *arena,
                        DbrPb__NodeStatus *node, const struct dbr_remote_result *result)
{
    pb->status = result->status;
    pb->reason = (uint32_t)result->reason;
    pb->detail = dbr_proto_text(result->detail);
    pb->text = dbr_proto_text(result->text);
    pb->rtt_us = result->rtt_us;
    pb->names = dbr_proto_texts(arena, result->names, result->n_names);
    pb->n_names = pb->names != NULL ? result->n_names : 0;
    if (result->node != NULL) {
        fill_node(node, result->node);
        bool is_whole = fill_leases(node, arena, result->node) &&
                        fill_replicas(node, arena, result->node);
        pb->node = is_whole ? node : NULL;
    }
    pb->health = result->health != NULL ? health(arena, result->health) : NULL;
    pb->table = result->table != NULL ? table(arena, result->table) : NULL;
    pb->payload = dbr_proto_bytes(result->payload);
    pb->stored = result->stored;
    pb->peers = dbr_arena_calloc(arena, result->n_peers + 1, sizeof(*pb->peers));
    for (size_t i = 0; pb->peers != NULL && i < result->n_peers; i++) {
        pb->peers[i] = peer(arena, &result->peers[i]);
        if (pb->peers[i] == NULL) {
            return;
        }
        pb->n_peers++;
    }
}

static void encode_join_reply(DbrPb__ClusterFrame *pb, struct dbr_arena *arena,
                              const struct dbr_cluster_frame *frame, struct dbr_buf *out)
{
    DbrPb__JoinReply reply = DBR_PB__JOIN_REPLY__INIT;
    reply.status = frame->status;
    reply.detail = dbr_proto_text(frame->detail);
    reply.cluster_id = dbr_proto_bytes(frame->cluster_id);
    reply.members = addrs(arena, frame->members, frame->n_members);
    reply.n_members = reply.members != NULL ? frame->n_members : 0;
    pb->body_case = DBR_PB__CLUSTER_FRAME__BODY_JOIN_REPLY;
    pb->join_reply = &reply;
    dbr_proto_pack(&pb->base, out);
}

static DbrPb__ListedMember *listed(struct dbr_arena *arena,
                                   const struct dbr_listed_member *from)
{
    DbrPb__ListedMember *pb = dbr_arena_alloc(arena, sizeof(*pb));
    if (pb == NULL) {
        return NULL;
    }
    dbr_pb__listed_member__init(pb);
    pb->peer = dbr_proto_bytes(dbr_bytes(from->peer.bytes, from->peer.len));
    pb->votes = from->votes;
    pb->services = dbr_proto_texts(arena, from->services, from->n_services);
    pb->n_services = pb->services != NULL ? from->n_services : 0;
    pb->addrs = addrs(arena, from->addrs, from->n_addrs);
    pb->n_addrs = pb->addrs != NULL ? from->n_addrs : 0;
    return pb;
}

static void fill_listed(DbrPb__HelloReply *pb, struct dbr_arena *arena,
                        const struct dbr_cluster_frame *frame)
{
    pb->leader = dbr_proto_bytes(dbr_bytes(frame->leader.bytes, frame->leader.len));
    pb->term = frame->term;
    pb->unsure_index = frame->unsure_index;
    pb->is_removed = frame->is_removed;
    pb->weak_voters = frame->faults.n_weak;
    pb->is_stuck = frame->faults.is_stuck;
    pb->lacks_logs = frame->faults.lacks_logs;
    pb->members_index = frame->members_index;
    pb->members = dbr_arena_calloc(arena, frame->n_listed + 1, sizeof(*pb->members));
    for (size_t i = 0; pb->members != NULL && i < frame->n_listed; i++) {
        pb->members[i] = listed(arena, &frame->listed[i]);
        if (pb->members[i] == NULL) {
            return;
        }
        pb->n_members++;
    }
}

static void encode_hello(DbrPb__ClusterFrame *pb, struct dbr_arena *arena,
                         const struct dbr_cluster_frame *frame, struct dbr_buf *out)
{
    DbrPb__Hello hello = DBR_PB__HELLO__INIT;
    DbrPb__HelloReply reply = DBR_PB__HELLO_REPLY__INIT;
    if (frame->kind == DBR_CLUSTER_HELLO) {
        hello.cluster_id = dbr_proto_bytes(frame->cluster_id);
        hello.timeout_ms = frame->timeout_ms;
        pb->body_case = DBR_PB__CLUSTER_FRAME__BODY_HELLO;
        pb->hello = &hello;
    } else {
        reply.cluster_id = dbr_proto_bytes(frame->cluster_id);
        reply.peer_class = frame->cls;
        fill_listed(&reply, arena, frame);
        pb->body_case = DBR_PB__CLUSTER_FRAME__BODY_HELLO_REPLY;
        pb->hello_reply = &reply;
    }
    dbr_proto_pack(&pb->base, out);
}

static void encode_join(DbrPb__ClusterFrame *pb, const struct dbr_cluster_frame *frame,
                        struct dbr_buf *out)
{
    DbrPb__Join join = DBR_PB__JOIN__INIT;
    join.invite_key = dbr_proto_bytes(frame->invite_key);
    join.signature = dbr_proto_bytes(frame->signature);
    join.operator_key = dbr_proto_bytes(frame->operator_key);
    join.ns = dbr_proto_bytes(frame->ns);
    join.rights = frame->rights;
    pb->body_case = DBR_PB__CLUSTER_FRAME__BODY_JOIN;
    pb->join = &join;
    dbr_proto_pack(&pb->base, out);
}

static void encode_call(DbrPb__ClusterFrame *pb, struct dbr_arena *arena,
                        const struct dbr_cluster_frame *frame, struct dbr_buf *out)
{
    DbrPb__Call call = DBR_PB__CALL__INIT;
    DbrPb__CallReply reply = DBR_PB__CALL_REPLY__INIT;
    DbrPb__NodeStatus node = DBR_PB__NODE_STATUS__INIT;
    if (frame->kind == DBR_CLUSTER_REQUEST) {
        call.type = frame->call;
        call.target = dbr_proto_text(frame->target);
        call.ttl_s = frame->ttl_s;
        call.timeout_ms = frame->timeout_ms;
        call.service = dbr_proto_text(frame->service);
        call.key = dbr_proto_text(frame->key);
        call.payload = dbr_proto_bytes(frame->payload);
        call.want = frame->want;
        pb->body_case = DBR_PB__CLUSTER_FRAME__BODY_CALL;
        pb->call = &call;
    } else {
        fill_result(&reply, arena, &node, &frame->result);
        pb->body_case = DBR_PB__CLUSTER_FRAME__BODY_CALL_REPLY;
        pb->call_reply = &reply;
    }
    dbr_proto_pack(&pb->base, out);
}

void dbr_cluster_frame_encode(struct dbr_buf *out, const struct dbr_cluster_frame *frame)
{
    DbrPb__ClusterFrame pb = DBR_PB__CLUSTER_FRAME__INIT;
    struct dbr_arena arena;
    dbr_arena_init(&arena, ENCODE_ARENA_MAX);
    pb.id = frame->id;
    pb.seen = frame->seen;
    pb.send_again = frame->send_again;
    switch (frame->kind) {
    case DBR_CLUSTER_HELLO:
    case DBR_CLUSTER_HELLO_REPLY:
        encode_hello(&pb, &arena, frame, out);
        break;
    case DBR_CLUSTER_JOIN:
        encode_join(&pb, frame, out);
        break;
    case DBR_CLUSTER_JOIN_REPLY:
        encode_join_reply(&pb, &arena, frame, out);
        break;
    case DBR_CLUSTER_REQUEST:
    case DBR_CLUSTER_RESPONSE:
        encode_call(&pb, &arena, frame, out);
        break;
    }
    dbr_arena_finish(&arena);
}

int dbr_cluster_frame_send(struct dbr_swarm *swarm, uint64_t stream,
                           const struct dbr_cluster_frame *frame, dbr_time now)
{
    struct dbr_buf out = {0};
    dbr_cluster_frame_encode(&out, frame);
    int err = out.failed
                  ? DEBROS_ENOMEM
                  : dbr_swarm_send(swarm, stream, dbr_bytes(out.data, out.len), now);
    dbr_buf_finish(&out);
    return err;
}
