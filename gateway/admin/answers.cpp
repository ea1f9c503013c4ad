#include "gateway/admin/answers.hpp"

#include "gateway/http/refusal.hpp"

#include <array>

namespace gateway::admin
{
namespace
{

// A member of an earlier version leaves newer texts NULL.
void put_text(JsonWriter &json, std::string_view name, const char *text)
{
    json.key(name).text(text != nullptr ? text : "");
}

void put_texts(JsonWriter &json, std::string_view name, const char *const *texts,
               std::size_t n)
{
    json.key(name).begin_array();
    for (std::size_t i = 0; i < n; i++) {
        json.text(texts[i]);
    }
    json.end_array();
}

template <typename Item>
void put_objects(JsonWriter &json, std::string_view name, const Item *items,
                 std::size_t n, void (*put)(JsonWriter &, const Item &))
{
    json.key(name).begin_array();
    for (std::size_t i = 0; i < n; i++) {
        put(json.begin_object(), items[i]);
        json.end_object();
    }
    json.end_array();
}

void put_lease(JsonWriter &json, const debros_lease &lease)
{
    put_text(json, "ns", lease.ns);
    put_text(json, "holder", lease.holder);
    json.key("held_ms").natural(lease.held_ms);
    json.key("n_waiting").natural(lease.n_waiting);
}

void put_replica_status(JsonWriter &json, const debros_replica_status &replica)
{
    json.key("group").natural(replica.group);
    put_text(json, "role", debros_role_name(replica.role));
    put_text(json, "leader", replica.leader);
    json.key("term").natural(replica.term);
    json.key("commit_index").natural(replica.commit_index);
    json.key("applied_index").natural(replica.applied_index);
    json.key("database_size").natural(replica.database_size);
}

void put_replica(JsonWriter &json, const debros_replica &replica)
{
    json.key("number").natural(replica.number);
    put_text(json, "peer", replica.peer);
    put_text(json, "state", replica.state);
    put_text(json, "role", debros_role_name(replica.role));
    json.key("should_lead").boolean(replica.should_lead);
}

void put_group(JsonWriter &json, const debros_group &group)
{
    json.key("id").natural(group.id);
    put_text(json, "state", group.state);
    put_text(json, "leader", group.leader);
    json.key("n_namespaces").natural(group.n_namespaces);
    put_objects(json, "replicas", group.replicas, group.n_replicas, put_replica);
    put_text(json, "waits", group.waits);
}

void put_check(JsonWriter &json, const debros_check &check)
{
    put_text(json, "name", check.name);
    put_text(json, "state", debros_health_name(check.state));
    json.key("value").natural(check.value);
    json.key("limit").natural(check.limit);
    json.key("is_floor").boolean(check.is_floor);
    put_text(json, "unit", check.unit);
    put_text(json, "reason", check.reason);
}

void put_member(JsonWriter &json, const debros_member &member)
{
    put_text(json, "id", member.id);
    put_texts(json, "addrs", member.addrs, member.n_addrs);
    put_text(json, "role", debros_role_name(member.role));
    json.key("connected").boolean(member.connected);
    json.key("lag").natural(member.lag);
    if (member.silent_ms == DEBROS_NEVER_HEARD) {
        json.key("silent_ms").null();
    } else {
        json.key("silent_ms").natural(member.silent_ms);
    }
    put_text(json, "http_url", member.http_url);
    json.key("rtt_us").natural(member.rtt_us);
    put_text(json, "route", member.route);
    json.key("needs_relay").boolean(member.needs_relay);
    json.key("replicas").natural(member.replicas);
    json.key("leads").natural(member.leads);
    put_text(json, "name", debros_member_name(&member));
    put_text(json, "zone", debros_member_zone(&member));
}

void put_surveyed_member(JsonWriter &json, const debros_survey_member &member)
{
    put_text(json, "id", member.id);
    put_text(json, "name", member.name);
    put_text(json, "zone", member.zone);
    put_text(json, "state", member.state);
    put_texts(json, "addrs", member.addrs, member.n_addrs);
    put_text(json, "data_dir", member.data_dir);
    json.key("is_listed").boolean(member.is_listed);
}

void put_surveyed_replica(JsonWriter &json, const debros_survey_replica &replica)
{
    put_text(json, "member", replica.member);
    json.key("number").natural(replica.number);
    put_text(json, "seat", replica.seat);
    put_text(json, "state", replica.state);
    put_text(json, "role", debros_role_name(replica.role));
    json.key("term").natural(replica.term);
    json.key("index").natural(replica.index);
    json.key("is_damaged").boolean(replica.is_damaged);
}

void put_surveyed_group(JsonWriter &json, const debros_survey_group &group)
{
    json.key("id").natural(group.id);
    put_text(json, "state", group.state);
    put_text(json, "leader", group.leader);
    json.key("n_namespaces").natural(group.n_namespaces);
    put_text(json, "names", group.names);
    json.key("voters").natural(group.voters);
    json.key("voters_up").natural(group.voters_up);
    put_objects(json, "replicas", group.replicas, group.n_replicas, put_surveyed_replica);
}

void put_grant(JsonWriter &json, const debros_grant &grant)
{
    put_text(json, "ns", grant.ns);
    put_text(json, "peer", grant.peer);
    put_text(json, "roles", grant.roles);
    json.key("since").integer(grant.since);
    put_text(json, "by", grant.by);
    put_text(json, "note", grant.note);
    json.key("expires").integer(grant.expires);
}

void put_limit(JsonWriter &json, const debros_ns_limit &limit)
{
    put_text(json, "name", limit.name);
    put_text(json, "unit", limit.unit);
    json.key("value").natural(limit.value);
    json.key("ceiling").natural(limit.ceiling);
    json.key("is_default").boolean(limit.is_default);
}

void put_topic(JsonWriter &json, const debros_topic &topic)
{
    put_text(json, "pattern", topic.pattern);
    json.key("peers").natural(topic.peers);
    put_text(json, "group", topic.group);
}

void put_request(JsonWriter &json, const debros_request_info &request)
{
    put_text(json, "id", request.id);
    put_text(json, "member", request.member);
    put_text(json, "caller", request.caller);
    put_text(json, "ns", request.ns);
    put_text(json, "kind", request.kind);
    put_text(json, "state", request.state);
    put_text(json, "sql", request.sql);
    json.key("age_ms").natural(request.age_ms);
    json.key("rows").natural(request.rows);
    json.key("blocks").natural(request.blocks);
    json.key("ended_ms").integer(request.ended_ms);
    put_text(json, "status", debros_err_name(request.status));
}

void put_cell(JsonWriter &json, const debros_value &cell)
{
    if (cell.type == DEBROS_NULL) {
        json.null();
    } else if (cell.type == DEBROS_INTEGER) {
        json.integer(cell.as.integer);
    } else if (cell.type == DEBROS_REAL) {
        json.real(cell.as.real);
    } else {
        json.text(view(cell.as.bytes));
    }
}

} // namespace

void write_status(JsonWriter &json, const debros_net &req)
{
    const debros_status &status = *req.status;
    put_text(json, "node_id", status.node_id);
    put_text(json, "cluster_id", status.cluster_id);
    put_text(json, "leader", status.leader);
    put_text(json, "role", debros_role_name(status.role));
    json.key("term").natural(status.term);
    json.key("commit_index").natural(status.commit_index);
    json.key("applied_index").natural(status.applied_index);
    json.key("peer_count").natural(status.peer_count);
    json.key("sqlite_version").natural(status.sqlite_version);
    json.key("database_size").natural(status.database_size);
    json.key("uptime_ms").natural(status.uptime_ms);
    json.key("members").natural(status.members);
    json.key("voters").natural(status.voters);
    json.key("standbys").natural(status.standbys);
    put_text(json, "health", debros_health_name(status.health));
    json.key("receiving_bytes").natural(status.receiving_bytes);
    json.key("receiving_total").natural(status.receiving_total);
    json.key("sending_bytes").natural(status.sending_bytes);
    json.key("sending_total").natural(status.sending_total);
    json.key("known_peers").natural(status.known_peers);
    json.key("buckets").begin_array();
    for (std::size_t i = 0; i < status.n_buckets; i++) {
        json.natural(status.buckets[i]);
    }
    json.end_array();
    json.key("values").natural(status.values);
    json.key("providers").natural(status.providers);
    json.key("hubs").natural(status.hubs);
    put_text(json, "hub", status.hub);
    put_objects(json, "leases", status.leases, status.n_leases, put_lease);
    json.key("leases_lost_idle").natural(status.leases_lost_idle);
    json.key("leases_lost_disconnected").natural(status.leases_lost_disconnected);
    json.key("groups").natural(status.groups);
    put_objects(json, "replicas", status.replicas, status.n_replicas, put_replica_status);
}

void write_health(JsonWriter &json, const debros_net &req)
{
    put_text(json, "state", debros_health_name(req.health->state));
    put_text(json, "node_id", req.health->node_id);
    put_objects(json, "checks", req.health->checks, req.health->n_checks, put_check);
}

void write_members(JsonWriter &json, const debros_cluster &req)
{
    put_objects(json, "members", req.members, req.n_members, put_member);
}

void write_survey(JsonWriter &json, const debros_cluster &req)
{
    const debros_survey &survey = *req.survey;
    put_text(json, "member", survey.member);
    put_text(json, "cluster_id", survey.cluster_id);
    json.key("age_ms").natural(survey.age_ms);
    json.key("is_older").boolean(survey.is_older);
    put_objects(json, "members", survey.members, survey.n_members, put_surveyed_member);
    put_objects(json, "groups", survey.groups, survey.n_groups, put_surveyed_group);
}

void write_groups(JsonWriter &json, const debros_ns &req)
{
    json.key("auto").boolean(req.info->auto_groups);
    put_objects(json, "groups", req.info->groups, req.info->n_groups, put_group);
}

void write_namespaces(JsonWriter &json, const debros_net &req)
{
    put_texts(json, "namespaces", req.names, req.n_names);
}

void write_namespace(JsonWriter &json, const debros_ns &req)
{
    const debros_ns_info &info = *req.info;
    put_text(json, "name", req.ns);
    json.key("size").natural(info.size);
    json.key("tables").natural(info.tables);
    json.key("keys").natural(info.keys);
    json.key("max_size").natural(info.max_size);
    json.key("backup_ms").natural(info.backup_ms);
    json.key("read_only").boolean(info.read_only);
    json.key("rqlite_no_foreign_keys").boolean(info.rqlite_no_foreign_keys);
    json.key("last_backup").integer(info.last_backup);
    json.key("dropped").integer(info.dropped);
    write_grants(json, req);
    put_objects(json, "limits", info.limits, info.n_limits, put_limit);
    json.key("group").natural(info.group);
    json.key("moves_to").natural(info.moves_to);
    json.key("partition_groups").begin_array();
    for (std::size_t i = 0; i < info.n_partitions; i++) {
        json.natural(info.partition_groups[i]);
    }
    json.end_array();
}

void write_schema(JsonWriter &json, const debros_sql &req)
{
    const debros_result &result = req.results[0];
    json.key("rows").begin_array();
    for (std::size_t row = 0; row < result.n_rows; row++) {
        json.begin_object();
        for (std::size_t column = 0; column < result.n_columns; column++) {
            put_cell(json.key(result.columns[column]),
                     result.cells[(row * result.n_columns) + column]);
        }
        json.end_object();
    }
    json.end_array();
}

void write_topics(JsonWriter &json, const debros_pubsub &req)
{
    put_objects(json, "topics", req.topics, req.n_topics, put_topic);
}

void write_grants(JsonWriter &json, const debros_ns &req)
{
    put_objects(json, "grants", req.info->grants, req.info->n_grants, put_grant);
}

void write_token(JsonWriter &json, const debros_ns &req)
{
    std::array<char, 64> peer{};
    if (debros_http_token_peer(req.code, peer.data()) != 0) {
        throw Refusal(DEBROS_EINTERNAL, "the new token is not valid");
    }
    put_text(json, "token", req.code);
    put_text(json, "peer", peer.data());
}

void write_requests(JsonWriter &json, const debros_requests &req)
{
    put_objects(json, "requests", req.requests, req.n_requests, put_request);
    json.key("more").natural(req.n_more);
    if (req.base.detail != nullptr && req.base.detail[0] != '\0') {
        put_text(json, "detail", req.base.detail);
    }
}

} // namespace gateway::admin
