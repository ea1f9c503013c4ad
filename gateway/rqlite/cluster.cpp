#include "gateway/rqlite/cluster.hpp"

#include "gateway/http/json_reader.hpp"
#include "gateway/http/json_writer.hpp"
#include "gateway/probes.hpp"
#include "gateway/rqlite/limits.hpp"
#include "gateway/rqlite/results.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace gateway::rqlite
{
namespace
{

bool is_voting_role(debros_role role)
{
    return role == DEBROS_ROLE_LEADER || role == DEBROS_ROLE_FOLLOWER ||
           role == DEBROS_ROLE_CANDIDATE;
}

const char *raft_state(debros_role role)
{
    if (role == DEBROS_ROLE_LEADER) {
        return "Leader";
    }
    return role == DEBROS_ROLE_CANDIDATE ? "Candidate" : "Follower";
}

std::string sqlite_version_text(std::uint32_t number)
{
    return std::to_string(number / 1000000) + "." + std::to_string(number / 1000 % 1000) +
           "." + std::to_string(number % 1000);
}

// The value at a path such as "store.raft"; {} if there is none.
std::string part_of_json(const std::string &text, std::string_view path)
{
    Json whole = parse_json(text);
    const json_t *part = whole.get();
    for (std::size_t at = 0; at <= path.size();) {
        std::string name(path.substr(at, path.find('.', at) - at));
        part = json_object_get(part, name.c_str());
        at += name.size() + 1;
    }
    constexpr std::size_t flags = JSON_COMPACT | JSON_ENCODE_ANY;
    std::string out(part == nullptr ? 0 : json_dumpb(part, nullptr, 0, flags), ' ');
    return !out.empty() && json_dumpb(part, out.data(), out.size(), flags) > 0 ? out
                                                                               : "{}";
}

void reply_tree(Exchange &exchange, std::string json)
{
    if (exchange.target().parameter("pretty")) {
        indent(json, [&exchange](std::size_t bytes) { return exchange.hold(bytes); });
    }
    exchange.reply_json(std::move(json));
}

} // namespace

void Cluster::answer_status(Exchange &exchange)
{
    look(exchange, [this](Exchange &asking) {
        std::string_view key = asking.target().parameter("key").value_or("");
        reply_tree(asking,
                   key.empty() ? status_text() : part_of_json(status_text(), key));
    });
}

void Cluster::answer_nodes(Exchange &exchange)
{
    (void)read_options(exchange.target());
    look(exchange,
         [this](Exchange &asking) { reply_tree(asking, nodes_text(asking.target())); });
}

void Cluster::look(Exchange &exchange, std::function<void(Exchange &)> answer)
{
    waiting_.emplace_back([asking = exchange.shared_from_this(),
                           answer = std::move(answer)](const Error &error) {
        asking->guard([&] { error ? asking->refuse(Refusal(error)) : answer(*asking); });
    });
    if (waiting_.size() > 1) {
        return;
    }
    call<debros_net>(context_, context_.node, debros_status_get, {},
                     [this](const debros_net &result, const Error &error) {
                         error ? answer_all(error) : take_status(*result.status);
                     });
}

void Cluster::take_status(const debros_status &status)
{
    status_ = status;
    id_ = status.node_id;
    // Clients send all requests to the leader. With groups, this member is as good.
    leader_ = status.groups > 0 && probes::is_ready(status) ? id_ : status.leader;
    if (status.leader[0] == '\0') {
        ask_peers();
        return;
    }
    debros_cluster req{};
    req.base.timeout = members_timeout_ms;
    call<debros_cluster>(context_, context_.node, debros_cluster_members, req,
                         [this](const debros_cluster &result, const Error &error) {
                             error ? ask_peers() : take_members(result);
                         });
}

void Cluster::take_members(const debros_cluster &result)
{
    members_.clear();
    for (std::size_t i = 0; i < result.n_members; i++) {
        const debros_member &member = result.members[i];
        bool is_self = id_ == member.id;
        members_.push_back({member.id, member.n_addrs > 0 ? member.addrs[0] : "",
                            is_self ? context_.url : member.http_url,
                            is_voting_role(member.role), is_self || member.connected,
                            member.rtt_us});
        if (member.role == DEBROS_ROLE_LEADER && status_.groups == 0) {
            leader_ = member.id;
        }
    }
    answer_all({});
}

void Cluster::ask_peers()
{
    call<debros_net>(context_, context_.node, debros_peers, {},
                     [this](const debros_net &result, const Error &error) {
                         error ? answer_all(error) : take_peers(result);
                     });
}

void Cluster::take_peers(const debros_net &result)
{
    if (members_.empty()) {
        const char *address = debros_node_listen_addr(context_.node, 0);
        members_.push_back({id_, address != nullptr ? address : "", context_.url,
                            is_voting_role(status_.role), true, 0});
    }
    // Connected peers come first.
    const debros_peer *end =
        std::find_if(result.peers, result.peers + result.n_peers,
                     [](const debros_peer &peer) { return !peer.connected; });
    for (Member &member : members_) {
        member.is_connected =
            member.id == id_ ||
            std::any_of(result.peers, end,
                        [&](const debros_peer &peer) { return member.id == peer.id; });
    }
    answer_all({});
}

void Cluster::answer_all(const Error &error)
{
    for (const auto &answer : std::exchange(waiting_, {})) {
        answer(error);
    }
}

std::string Cluster::status_text() const
{
    auto address_of = [this](const std::string &id) {
        auto found = std::find_if(members_.begin(), members_.end(),
                                  [&](const Member &member) { return member.id == id; });
        return found == members_.end() ? "" : found->address;
    };
    std::string out;
    JsonWriter json(out);
    json.begin_object();
    json.key("build").begin_object().key("version").text(debros_version()).end_object();
    json.key("cluster").begin_object().key("addr").text(address_of(id_));
    json.key("api_addr").text(context_.url).end_object();
    json.key("http").begin_object().key("auth").text("enabled");
    json.key("bind_addr").text(context_.settings.listen).end_object();
    json.key("node").begin_object().key("uptime");
    json.text(std::to_string(status_.uptime_ms / 1000) + "s").end_object();
    json.key("store").begin_object().key("addr").text(address_of(id_));
    json.key("db_applied_index").natural(status_.applied_index);
    json.key("fsm_index").natural(status_.applied_index);
    json.key("leader").begin_object().key("addr").text(address_of(leader_));
    json.key("node_id").text(leader_).end_object();
    json.key("node_id").text(id_).key("nodes").begin_array();
    for (const Member &member : members_) {
        json.begin_object().key("id").text(member.id).key("addr").text(member.address);
        json.key("suffrage").text(member.is_voter ? "Voter" : "Nonvoter").end_object();
    }
    json.end_array().key("raft").begin_object();
    json.key("applied_index").natural(status_.applied_index);
    json.key("commit_index").natural(status_.commit_index);
    json.key("state").text(raft_state(status_.role)).key("term").natural(status_.term);
    json.key("voter").boolean(is_voting_role(status_.role)).end_object();
    json.key("ready").boolean(!leader_.empty());
    json.key("sqlite3").begin_object().key("fk_constraints").boolean(true);
    json.key("version").text(sqlite_version_text(status_.sqlite_version)).end_object();
    json.end_object().end_object();
    return out;
}

std::string Cluster::nodes_text(const Target &target) const
{
    bool is_list = target.parameter("ver") == "2";
    bool with_nonvoters = target.parameter("nonvoters").has_value();
    std::string out;
    JsonWriter json(out);
    json.begin_object();
    if (is_list) {
        json.key("nodes").begin_array();
    }
    for (const Member &member : members_) {
        if (!member.is_voter && !with_nonvoters && member.id != leader_) {
            continue;
        }
        if (!is_list) {
            json.key(member.id);
        }
        json.begin_object().key("id").text(member.id);
        if (!member.url.empty()) {
            json.key("api_addr").text(member.url);
        }
        json.key("addr").text(member.address).key("voter").boolean(member.is_voter);
        // gorqlite sends requests to each reachable node.
        json.key("reachable").boolean(member.is_connected && !member.url.empty());
        json.key("leader").boolean(member.id == leader_);
        if (!member.is_connected) {
            json.key("error").text("the member is not connected");
        } else if (member.url.empty()) {
            json.key("error").text("the member does not serve HTTP");
        } else {
            json.key("time").real(static_cast<double>(member.rtt_us) / 1e6);
            json.key("time_s").text(std::to_string(member.rtt_us) + "\xc2\xb5s");
        }
        json.end_object();
    }
    if (is_list) {
        json.end_array();
    }
    json.end_object();
    return out;
}

} // namespace gateway::rqlite
