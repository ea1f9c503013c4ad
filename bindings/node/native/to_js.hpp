// Converts answers and events of debros.hpp to JavaScript values: plain objects, and for
// rows flat arrays, which are faster. lib/rows.js reads these.
#pragma once
#include <array>
#include <debros/debros.hpp>
#include <napi.h>

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace js
{

// For bytes that the JavaScript part returns as a Buffer or as a string.
struct Bytes {
    std::string all;
};

// A namespace, with or without a seal.
struct Scope {
    std::string ns;
    std::optional<std::string> seal;
};

inline Napi::Value to_js(Napi::Env env, bool value)
{
    return Napi::Boolean::New(env, value);
}
inline Napi::Value to_js(Napi::Env env, std::uint32_t value)
{
    return Napi::Number::New(env, value);
}
// A count or a size. It is always small enough for an exact JavaScript number.
inline Napi::Value to_js(Napi::Env env, std::uint64_t value)
{
    return Napi::Number::New(env, static_cast<double>(value));
}
// An SQL integer: a BigInt if a JavaScript number would not be exact.
inline Napi::Value to_js(Napi::Env env, std::int64_t value)
{
    constexpr std::int64_t safe = 9007199254740991;
    if (value >= -safe && value <= safe) {
        return Napi::Number::New(env, static_cast<double>(value));
    }
    return Napi::BigInt::New(env, value);
}
inline Napi::Value to_js(Napi::Env env, const std::string &text)
{
    return Napi::String::New(env, text);
}
inline Napi::Value to_js(Napi::Env env, debros::UnixTime time)
{
    return Napi::Date::New(env, static_cast<double>(time.time_since_epoch().count()));
}
template <typename Rep, typename Period>
Napi::Value to_js(Napi::Env env, std::chrono::duration<Rep, Period> time)
{
    return Napi::Number::New(env,
                             std::chrono::duration<double, std::milli>(time).count());
}
inline Napi::Value to_js(Napi::Env env, debros::Done)
{
    return env.Undefined();
}
inline Napi::Value buffer(Napi::Env env, const std::string &bytes)
{
    return Napi::Buffer<char>::Copy(env, bytes.data(), bytes.size());
}
inline Napi::Value to_js(Napi::Env env, const Bytes &bytes)
{
    return buffer(env, bytes.all);
}
inline Napi::Value big(Napi::Env env, std::uint64_t value)
{
    return Napi::BigInt::New(env, value);
}

// The receiver of the number has to end it.
inline Napi::Value to_js(Napi::Env env, debros::Stream &&stream)
{
    return to_js(env, static_cast<std::uint64_t>(stream.release()));
}
inline Napi::Value to_js(Napi::Env env, debros::Tx &&tx)
{
    return to_js(env, tx.release().id());
}

Napi::Value to_js(Napi::Env env, const debros::Value &value);
Napi::Value to_js(Napi::Env env, const debros::Rows &rows);
Napi::Value to_js(Napi::Env env, const debros::Pair &pair);
Napi::Value to_js(Napi::Env env, const std::optional<debros::Pair> &pair);
Napi::Value to_js(Napi::Env env, const debros::Topic &topic);
Napi::Value to_js(Napi::Env env, const debros::SealInfo &info);
Napi::Value to_js(Napi::Env env, const std::vector<debros::Header> &items);
Napi::Value to_js(Napi::Env env, const debros::Check &check);
Napi::Value to_js(Napi::Env env, const debros::Sample &sample);
Napi::Value to_js(Napi::Env env, const debros::Metric &metric);
Napi::Value to_js(Napi::Env env, const debros::Peer &peer);
Napi::Value to_js(Napi::Env env, const debros::Member &member);
Napi::Value to_js(Napi::Env env, const debros::VerifiedReplica &replica);
Napi::Value to_js(Napi::Env env, const debros::SurveyMember &member);
Napi::Value to_js(Napi::Env env, const debros::SurveyReplica &replica);
Napi::Value to_js(Napi::Env env, const debros::SurveyGroup &group);
Napi::Value to_js(Napi::Env env, const debros::Obstacle &obstacle);
Napi::Value to_js(Napi::Env env, const debros::TablePeer &peer);
Napi::Value to_js(Napi::Env env, const debros::Bucket &bucket);
Napi::Value to_js(Napi::Env env, const debros::Grant &grant);
Napi::Value to_js(Napi::Env env, const debros::Token &token);
Napi::Value to_js(Napi::Env env, const debros::RequestInfo &r);
Napi::Value to_js(Napi::Env env, const debros::DroppedNamespace &ns);
Napi::Value to_js(Napi::Env env, const debros::NamespaceLimit &limit);
Napi::Value to_js(Napi::Env env, const debros::Lease &lease);
Napi::Value to_js(Napi::Env env, const debros::Replica &replica);
Napi::Value to_js(Napi::Env env, const debros::ReplicaStatus &replica);
Napi::Value to_js(Napi::Env env, const debros::Group &group);

template <typename T> Napi::Value to_js(Napi::Env env, const std::vector<T> &items)
{
    Napi::Array array = Napi::Array::New(env, items.size());
    for (std::uint32_t i = 0; i < items.size(); i++) {
        array[i] = to_js(env, items[i]);
    }
    return array;
}

inline Napi::Value to_js(Napi::Env env, const debros::BackupResult &result)
{
    Napi::Array array = Napi::Array::New(env, 3);
    array[0u] = to_js(env, result.bytes);
    array[1u] = to_js(env, result.index);
    array[2u] = to_js(env, result.numbers_may_fall);
    return array;
}

// For an error: the message, the number of the SQL statement, and the reason.
inline Napi::Value to_js(Napi::Env env, const debros::Error &error)
{
    Napi::Array array = Napi::Array::New(env, 3);
    array[0u] = to_js(env, error.detail());
    array[1u] = to_js(env, static_cast<std::uint32_t>(error.statement()));
    array[2u] = Napi::Number::New(env, error.reason());
    return array;
}

// Creates an object: Object(env)("name", value)("other", value).
class Object
{
  public:
    explicit Object(Napi::Env env) : env_(env), object_(Napi::Object::New(env))
    {
    }
    template <typename T> Object &operator()(const char *name, const T &value)
    {
        object_.Set(name, to_js(env_, value));
        return *this;
    }
    Object &operator()(const char *name, const char *value)
    {
        object_.Set(name, Napi::String::New(env_, value));
        return *this;
    }
    Object &operator()(const char *name, const Napi::Value &value)
    {
        object_.Set(name, value);
        return *this;
    }
    operator Napi::Value() const
    {
        return object_;
    }

  private:
    Napi::Env env_;
    Napi::Object object_;
};

// ---- SQL, keys and values -------------------------------------------------------

inline Napi::Value to_js(Napi::Env env, const debros::Value &value)
{
    struct Visitor {
        Napi::Env env;
        Napi::Value operator()(std::nullptr_t) const
        {
            return env.Null();
        }
        Napi::Value operator()(double number) const
        {
            return Napi::Number::New(env, number);
        }
        Napi::Value operator()(const debros::Blob &blob) const
        {
            return Napi::Buffer<std::uint8_t>::Copy(env, blob.bytes.data(),
                                                    blob.bytes.size());
        }
        Napi::Value operator()(std::int64_t number) const
        {
            return to_js(env, number);
        }
        Napi::Value operator()(const std::string &text) const
        {
            return to_js(env, text);
        }
    };
    return std::visit(Visitor{env}, value.variant());
}

inline Napi::Value to_js(Napi::Env env, const debros::Rows &rows)
{
    Napi::Array array = Napi::Array::New(env, 6);
    array[0u] = to_js(env, rows.columns);
    array[1u] = to_js(env, rows.cells);
    array[2u] = to_js(env, rows.types);
    array[3u] = to_js(env, rows.rows_affected);
    array[4u] = to_js(env, rows.last_insert_id);
    array[5u] = to_js(env, rows.index);
    return array;
}

inline Napi::Value to_js(Napi::Env env, const debros::Pair &pair)
{
    Napi::Array array = Napi::Array::New(env, 4);
    array[0u] = buffer(env, pair.key);
    array[1u] = buffer(env, pair.value);
    array[2u] = buffer(env, pair.version);
    array[3u] = to_js(env, pair.ttl);
    return array;
}

inline Napi::Value to_js(Napi::Env env, const std::optional<debros::Pair> &pair)
{
    return pair ? to_js(env, *pair) : env.Undefined();
}

inline Napi::Value to_js(Napi::Env env, const debros::Cleared &cleared)
{
    Napi::Array array = Napi::Array::New(env, 2);
    array[0u] = to_js(env, cleared.count);
    array[1u] = to_js(env, cleared.more);
    return array;
}

inline Napi::Value to_js(Napi::Env env, const debros::Pairs &pairs)
{
    Napi::Array array = Napi::Array::New(env, 2);
    array[0u] = to_js(env, pairs.pairs);
    array[1u] = to_js(env, pairs.more);
    return array;
}

// ---- Topic messages -------------------------------------------------------------

// Every header becomes an own property, whatever its name is.
inline Napi::Value to_js(Napi::Env env, const std::vector<debros::Header> &items)
{
    Napi::Object headers = Napi::Object::New(env);
    for (const auto &header : items) {
        headers.DefineProperty(Napi::PropertyDescriptor::Value(
            header.name, buffer(env, header.value),
            static_cast<napi_property_attributes>(napi_enumerable | napi_writable |
                                                  napi_configurable)));
    }
    return headers;
}

inline Napi::Value to_js(Napi::Env env, const debros::Message &message)
{
    Object object(env);
    object("topic", message.topic)("payload", buffer(env, message.payload));
    object("headers", message.headers);
    object("author", message.author)("session", big(env, message.session));
    object("number", message.number)("time", message.time);
    if (!message.reply_to.empty()) {
        object("replyTo", message.reply_to);
    }
    return object;
}

inline Napi::Value to_js(Napi::Env env, const debros::Presence &presence)
{
    return Object(env)("topic", presence.topic)("member", presence.member)(
        "meta", buffer(env, presence.meta))("peer", presence.peer);
}

inline Napi::Value to_js(Napi::Env env, const debros::Event &event)
{
    switch (event.type) {
    case DEBROS_EVENT_MESSAGE:
        return to_js(env, event.message);
    case DEBROS_EVENT_JOIN:
    case DEBROS_EVENT_LEAVE:
        return to_js(env, event.presence);
    case DEBROS_EVENT_PUT:
    case DEBROS_EVENT_DELETE:
    case DEBROS_EVENT_LIST_AGAIN:
        return to_js(env, event.pair);
    case DEBROS_EVENT_REFUSED:
        return Object(env)("pair", to_js(env, event.pair))(
            "status", std::int64_t{event.status})("detail", event.detail);
    case DEBROS_EVENT_CLOSED: {
        Napi::Array array = Napi::Array::New(env, 4);
        array[0u] = Napi::Number::New(env, event.status);
        array[1u] = to_js(env, event.detail);
        array[2u] = Napi::Number::New(env, 0); // no statement
        array[3u] = Napi::Number::New(env, event.reason);
        return array;
    }
    default:
        return to_js(env, event.count);
    }
}

inline Napi::Value to_js(Napi::Env env, const debros::Reached &reached)
{
    return Object(env)("subscribers", reached.subscribers)("peers", reached.peers);
}

inline Napi::Value to_js(Napi::Env env, const debros::Topic &topic)
{
    return Object(env)("pattern", topic.pattern)("peers", topic.peers)("group",
                                                                       topic.group);
}

inline Napi::Value to_js(Napi::Env env, const debros::SealInfo &info)
{
    return Object(env)("name", info.name)("epoch", info.epoch)("readers", info.readers)(
        "owners", info.owners);
}

inline Napi::Value date_or_null(Napi::Env env, debros::UnixTime time)
{
    return time != debros::UnixTime{} ? to_js(env, time) : env.Null();
}

inline Napi::Value to_js(Napi::Env env, const debros::Grant &grant)
{
    Object object(env);
    object("namespace", grant.ns)("peer", grant.peer)("roles", grant.roles);
    object("since", date_or_null(env, grant.since));
    if (grant.expires != debros::UnixTime{}) {
        object("expires", grant.expires);
    }
    return object("by", grant.by)("note", grant.note);
}

inline Napi::Value to_js(Napi::Env env, const debros::Token &token)
{
    Object object(env);
    object("id", token.id)("namespace", token.ns)("roles", token.roles)("by", token.by);
    return object("expires", token.expires)("uses", token.uses);
}

inline Napi::Value to_js(Napi::Env env, const debros::DroppedNamespace &ns)
{
    return Object(env)("name", ns.name)("dropped", ns.dropped)("expires", ns.expires);
}

inline Napi::Value to_js(Napi::Env env, const debros::Replica &replica)
{
    Object object(env);
    object("number", replica.number)("peer", replica.peer)("state", replica.state);
    object("shouldLead", replica.should_lead);
    return object("role", debros_role_name(replica.role));
}

inline Napi::Value to_js(Napi::Env env, const debros::Group &group)
{
    Object object(env);
    object("id", group.id)("state", group.state)("leader", group.leader);
    object("waits", group.waits);
    return object("namespaces", group.namespaces)("replicas", group.replicas);
}

inline Napi::Value to_js(Napi::Env env, const debros::NamespaceLimit &limit)
{
    Object object(env);
    object("name", limit.name)("value", limit.value)("ceiling", limit.ceiling);
    return object("unit", limit.unit)("isDefault", limit.is_default);
}

inline Napi::Value to_js(Napi::Env env, const debros::NamespaceInfo &info)
{
    Object object(env);
    object("size", info.size)("tables", info.tables)("keys", info.keys)("group",
                                                                        info.group);
    object("partitionGroups", info.partition_groups);
    object("movesTo", info.moves_to)("autoGroups", info.auto_groups);
    object("leaderZone", info.leader_zone);
    object("rqliteNoForeignKeys", info.rqlite_no_foreign_keys);
    object("maxSize", info.max_size)("backup", info.backup)("readOnly", info.read_only);
    object("lastBackup", date_or_null(env, info.last_backup))("limits", info.limits);
    return object("dropped", date_or_null(env, info.dropped))("grants", info.grants);
}

// ---- Requests -------------------------------------------------------------------

inline Napi::Value to_js(Napi::Env env, const debros::RequestInfo &r)
{
    Object object(env);
    object("id", r.id)("member", r.member)("caller", r.caller)("namespace", r.ns);
    object("kind", r.kind)("state", r.state)("age", r.age)("sql", r.sql)("rows", r.rows);
    object("ended", date_or_null(env, r.ended))("blocks", r.blocks);
    return object("error", std::string(r.status != 0 ? debros_err_name(r.status) : ""));
}

inline Napi::Value to_js(Napi::Env env, const debros::RequestList &list)
{
    auto array = to_js(env, list.requests).As<Napi::Object>();
    if (list.n_more > 0) {
        array.Set("more", to_js(env, list.n_more));
    }
    if (!list.warning.empty()) {
        array.Set("warning", list.warning);
    }
    return array;
}

// ---- The network ----------------------------------------------------------------

inline Napi::Value to_js(Napi::Env env, const debros::Lease &lease)
{
    return Object(env)("namespace", lease.ns)("holder", lease.holder)("held", lease.held)(
        "waiting", lease.n_waiting);
}

inline Napi::Value to_js(Napi::Env env, const debros::ReplicaStatus &replica)
{
    Object object(env);
    object("group", replica.group)("role", debros_role_name(replica.role));
    object("leader", replica.leader)("term", replica.term);
    object("commitIndex", replica.commit_index)("appliedIndex", replica.applied_index);
    return object("databaseSize", replica.database_size);
}

inline Napi::Value to_js(Napi::Env env, const debros::Status &s)
{
    Object object(env);
    object("nodeId", s.node_id)("clusterId", s.cluster_id)("leader", s.leader);
    object("role", debros_role_name(s.role))("health", debros_health_name(s.health));
    object("term", s.term)("commitIndex", s.commit_index)("appliedIndex",
                                                          s.applied_index);
    object("peerCount", s.peer_count)("members", s.members)("voters", s.voters)(
        "standbys", s.standbys);
    object("databaseSize", s.database_size)("uptime", s.uptime);
    object("receivingBytes", s.receiving_bytes)("receivingTotal", s.receiving_total);
    object("sendingBytes", s.sending_bytes)("sendingTotal", s.sending_total);
    object("knownPeers", s.known_peers)("buckets", s.buckets);
    object("sqliteVersion", s.sqlite_version)("leases", s.leases);
    object("leasesLostIdle", s.leases_lost_idle);
    object("leasesLostDisconnected", s.leases_lost_disconnected);
    object("groups", s.groups)("replicas", s.replicas);
    return object("values", s.values)("providers", s.providers);
}

inline Napi::Value to_js(Napi::Env env, const debros::Check &check)
{
    Object object(env);
    object("name", check.name)("state", debros_health_name(check.state));
    object("value", check.value)("limit", check.limit)("isFloor", check.is_floor);
    return object("unit", check.unit)("reason", check.reason);
}

inline Napi::Value to_js(Napi::Env env, const debros::Health &health)
{
    return Object(env)("state", debros_health_name(health.state))(
        "nodeId", health.node_id)("checks", health.checks);
}

inline Napi::Value to_js(Napi::Env env, const debros::Sample &sample)
{
    Napi::Object object = Napi::Object::New(env);
    Napi::Object labels = Napi::Object::New(env);
    for (const debros::Label &label : sample.labels) {
        labels.Set(label.name, label.value);
    }
    object.Set("name", sample.name);
    object.Set("labels", labels);
    object.Set("value", sample.value);
    return object;
}

inline Napi::Value to_js(Napi::Env env, const debros::Metric &metric)
{
    Object object(env);
    object("name", metric.name)("type", metric.type);
    return object("help", metric.help)("samples", metric.samples);
}

inline Napi::Value to_js(Napi::Env env, const debros::Metrics &all)
{
    return Object(env)("nodeId", all.node_id)("metrics", all.metrics)("text", all.text);
}

inline Napi::Value to_js(Napi::Env env, const debros::Peer &peer)
{
    Object object(env);
    object("id", peer.id)("addresses", peer.addrs)("agent", peer.agent);
    object("protocols", peer.protocols)("services", peer.services);
    object("observed", peer.observed)("rtt", peer.rtt);
    object("connected", peer.connected)("inbound", peer.inbound);
    object("member", peer.member)("client", peer.client)("route", peer.route);
    return object("since", peer.connected ? to_js(env, peer.since) : env.Null());
}

inline Napi::Value to_js(Napi::Env env, const debros::Member &member)
{
    Object object(env);
    object("id", member.id)("addresses", member.addrs);
    object("role", debros_role_name(member.role))("connected", member.connected);
    object("httpUrl", member.http_url)("rtt", member.rtt);
    object("route", member.route)("needsRelay", member.needs_relay);
    object("replicas", member.replicas)("leads", member.leads);
    object("name", member.name)("zone", member.zone);
    return object("lag", member.lag)("silent", member.silent ? to_js(env, *member.silent)
                                                             : env.Null());
}

inline Napi::Value to_js(Napi::Env env, const debros::Obstacle &obstacle)
{
    Object object(env);
    object("group", obstacle.group)("detail", obstacle.detail);
    return object("isRemoval", obstacle.is_removal)("isStuck", obstacle.is_stuck);
}

inline Napi::Value to_js(Napi::Env env, const debros::VerifiedReplica &replica)
{
    static const std::array states{"checking", "repairing", "ok", "damaged", "unchecked"};
    Object object(env);
    object("group", replica.group)("member", replica.member)("pages", replica.pages);
    object("damaged", replica.damaged)("repaired", replica.repaired);
    return object("state", states.at(replica.state))("detail", replica.detail);
}

inline Napi::Value to_js(Napi::Env env, const debros::SurveyMember &member)
{
    Object object(env);
    object("id", member.id)("name", member.name)("zone", member.zone);
    object("state", member.state)("addresses", member.addrs);
    return object("dataDir", member.data_dir)("isListed", member.is_listed);
}

inline Napi::Value to_js(Napi::Env env, const debros::SurveyReplica &replica)
{
    Object object(env);
    object("member", replica.member)("number", replica.number)("seat", replica.seat);
    object("state", replica.state)("role", debros_role_name(replica.role));
    object("term", replica.term)("index", replica.index);
    return object("isDamaged", replica.is_damaged);
}

inline Napi::Value to_js(Napi::Env env, const debros::SurveyGroup &group)
{
    Object object(env);
    object("id", group.id)("state", group.state)("leader", group.leader);
    object("namespaces", group.namespaces)("names", group.names);
    object("voters", group.voters)("votersUp", group.voters_up);
    return object("replicas", group.replicas);
}

inline Napi::Value to_js(Napi::Env env, const debros::Survey &survey)
{
    Object object(env);
    object("member", survey.member)("clusterId", survey.cluster_id);
    object("age", survey.age)("isOlder", survey.is_older);
    return object("members", survey.members)("groups", survey.groups);
}

inline Napi::Value to_js(Napi::Env env, const debros::Verification &found)
{
    return Object(env)("run", std::to_string(found.run))("replicas", found.replicas);
}

inline Napi::Value to_js(Napi::Env env, const debros::Description &description)
{
    Napi::Array params = Napi::Array::New(env, description.params.size());
    for (std::uint32_t i = 0; i < description.params.size(); i++) {
        const std::string &name = description.params[i];
        params[i] = name.empty() ? env.Null() : to_js(env, name);
    }
    Object object(env);
    object("columns", description.columns)("types", description.types);
    object("params", Napi::Value(params))("readOnly", description.is_read_only);
    return object("explain", description.is_explain);
}

inline Napi::Value to_js(Napi::Env env, const debros::Record &record)
{
    Object object(env);
    object("key", record.key)("value", buffer(env, record.value));
    object("writer", record.writer)("version", big(env, record.version));
    return object("expires", record.expires);
}

// The record without its value, which the caller has, and how many nodes have stored it.
inline Napi::Value to_js(Napi::Env env, const debros::Stored &stored)
{
    const debros::Record &record = stored.record;
    Object object(env);
    object("key", record.key)("version", big(env, record.version));
    return object("expires", record.expires)("nodes", stored.nodes);
}

inline Napi::Value to_js(Napi::Env env, const debros::TablePeer &peer)
{
    Object object(env);
    object("id", peer.id)("connected", peer.connected)("outbound", peer.outbound);
    return object("failures", peer.failures)("idle", peer.idle);
}

inline Napi::Value to_js(Napi::Env env, const debros::Bucket &bucket)
{
    return Object(env)("prefix", bucket.prefix)("peers", bucket.peers);
}

inline Napi::Value to_js(Napi::Env env, const debros::Table &table)
{
    return Object(env)("buckets", table.buckets)("values", table.values)(
        "keys", table.keys)("providers", table.providers);
}

} // namespace js
