// status, peers, connect, ping, identify: the network as a node sees it.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "member_names.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <memory>

namespace cli::cmd_net
{
namespace
{

struct Args : Options {
    std::string addr;
    std::string service;
};

// For people; programs get bytes and seconds as numbers.
std::string human_size(std::uint64_t bytes)
{
    static const char *const units[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    double size = static_cast<double>(bytes);
    size_t unit = 0;
    for (; size >= 1024 && unit < 4; unit++) {
        size /= 1024;
    }
    char text[32];
    std::snprintf(text, sizeof text, unit ? "%.1f %s" : "%.0f %s", size, units[unit]);
    return text;
}

std::string human_time(std::chrono::milliseconds uptime)
{
    long long s = uptime.count() / 1000;
    std::string text = std::to_string(s % 60) + "s";
    if (s >= 60) {
        text = std::to_string(s / 60 % 60) + "m " + text;
    }
    return s >= 3600 ? std::to_string(s / 3600) + "h " + text : text;
}

// For example "receiving 34 % of 1.0 GiB"; "" when no snapshot is being transferred.
std::string human_snapshot(const debros::Status &s)
{
    std::string text;
    if (s.receiving_total != 0) {
        text = "receiving " +
               std::to_string(100 * s.receiving_bytes / s.receiving_total) + " % of " +
               human_size(s.receiving_total);
    }
    if (s.sending_total != 0) {
        text += (text.empty() ? "sending " : ", sending ") +
                std::to_string(100 * s.sending_bytes / s.sending_total) + " % of " +
                human_size(s.sending_total);
    }
    return text;
}

// For example "shop: 12D3KooW... for 40 ms, 3 waiting", with "; " between two leases.
std::string human_leases(const std::vector<debros::Lease> &leases)
{
    std::string text;
    for (const debros::Lease &lease : leases) {
        text += (text.empty() ? "" : "; ") + lease.ns + ": " +
                (lease.holder.empty() ? "the last holder" : lease.holder) + " for " +
                std::to_string(lease.held.count()) + " ms, " +
                std::to_string(lease.n_waiting) + " waiting";
    }
    return text;
}

std::string json_leases(const std::vector<debros::Lease> &leases)
{
    std::string text;
    for (const debros::Lease &lease : leases) {
        Sheet one{{"namespace", "holder", "held", "waiting"},
                  {debros::Value(lease.ns), debros::Value(lease.holder),
                   debros::Value(static_cast<double>(lease.held.count()) / 1000.0),
                   integer(lease.n_waiting)}};
        text += (text.empty() ? "" : ", ") + json_object(one, 0);
    }
    return "[" + text + "]";
}

// Adds the leases as the last field. A cell cannot hold objects, so CSV has JSON in it.
std::string render_with_leases(Format format, Sheet record,
                               const std::vector<debros::Lease> &leases)
{
    if (format == Format::json || format == Format::jsonl) {
        std::string object = json_object(record, 0);
        object.insert(object.size() - 1, ", \"leases\": " + json_leases(leases));
        return object + "\n";
    }
    record.columns.emplace_back("leases");
    record.cells.push_back(
        debros::Value(is_csv(format) ? json_leases(leases) : human_leases(leases)));
    return render_record(format, record);
}

Sheet status_record(const debros::Status &s)
{
    return {{"node_id", "cluster_id", "role", "leader", "term", "commit_index",
             "applied_index", "members", "voters", "standbys", "peer_count", "health",
             "known_peers", "buckets", "values", "providers"},
            {debros::Value(s.node_id), debros::Value(s.cluster_id),
             debros::Value(debros_role_name(s.role)), debros::Value(s.leader),
             integer(s.term), integer(s.commit_index), integer(s.applied_index),
             integer(s.members), integer(s.voters), integer(s.standbys),
             integer(s.peer_count), debros::Value(debros_health_name(s.health)),
             integer(s.known_peers), Numbers(s.buckets.begin(), s.buckets.end()),
             integer(s.values), integer(s.providers)}};
}

Numbers groups_of(const debros::Status &s, bool only_led)
{
    Numbers groups;
    for (const debros::ReplicaStatus &replica : s.replicas) {
        if (!only_led || replica.role == DEBROS_ROLE_LEADER) {
            groups.push_back(static_cast<std::int64_t>(replica.group));
        }
    }
    return groups;
}

int status(const Args &args)
{
    Format format = parse_format(args.format);
    Session session = Session::with_this_node(args);
    debros::Status s = session.node().status().get();
    Sheet record = status_record(s);
    auto add = [&record](const char *name, debros::Value value) {
        record.columns.emplace_back(name);
        record.cells.push_back(std::move(value));
    };
    if (format == Format::table) {
        add("database_size", human_size(s.database_size));
        add("uptime", human_time(s.uptime));
        add("snapshot", human_snapshot(s));
    } else {
        add("database_size", integer(s.database_size));
        add("uptime", static_cast<double>(s.uptime.count()) / 1000.0);
        add("receiving_bytes", integer(s.receiving_bytes));
        add("receiving_total", integer(s.receiving_total));
        add("sending_bytes", integer(s.sending_bytes));
        add("sending_total", integer(s.sending_total));
    }
    if (s.hubs > 0 && s.members > s.hubs) {
        add("hubs", integer(s.hubs));
        add("hub", s.hub);
    }
    if (s.groups > 0) {
        add("groups", integer(s.groups));
        record.columns.insert(record.columns.end(), {"replicas", "leads"});
        record.cells.insert(record.cells.end(),
                            {groups_of(s, false), groups_of(s, true)});
    }
    add("sqlite_version", s.sqlite_version);
    add("leases_lost_idle", integer(s.leases_lost_idle));
    add("leases_lost_disconnected", integer(s.leases_lost_disconnected));
    // Programs poll the status, and must not wait for another member.
    if (format == Format::table) {
        MemberNames names(session.node(), !s.leader.empty());
        add("name", names.name_of(s.node_id));
        add("leader_name", names.name_of(s.leader));
    }
    write_stdout(render_with_leases(format, std::move(record), s.leases));
    return exit_done;
}

debros::Value rtt_ms(std::chrono::microseconds rtt)
{
    return rtt.count() ? debros::Value(static_cast<double>(rtt.count()) / 1000.0)
                       : debros::Value();
}

debros::Value direction(const debros::Peer &peer)
{
    return peer.connected ? debros::Value(peer.inbound ? "in" : "out") : debros::Value();
}

int peers(const Args &args)
{
    Format format = parse_format(args.format);
    Session session = Session::with_this_node(args);
    Sheet sheet{{"id", "connected", "direction", "since", "member", "rtt_ms", "agent",
                 "services", "addrs", "route"},
                {}};
    std::vector<std::string> ids;
    for (const auto &p : session.node().peers(args.service).get()) {
        if (p.client) {
            continue; // a client, such as this program
        }
        sheet.cells.insert(sheet.cells.end(),
                           {debros::Value(p.id), p.connected, direction(p),
                            time_value(p.since), p.member, rtt_ms(p.rtt),
                            debros::Value(p.agent), p.services, p.addrs,
                            debros::Value(p.route)});
        ids.push_back(p.id);
    }
    write_stdout(render(format, with_names(sheet, ids, session.node())));
    return exit_done;
}

int connect(const Args &args)
{
    Format format = parse_format(args.format);
    Session session = Session::with_this_node(args);
    std::string id = session.node().connect(args.addr).get();
    write_stdout(render_record(
        format, {{"id", "addr"}, {debros::Value(id), debros::Value(args.addr)}}));
    return exit_done;
}

// ping and identify connect to ADDR themselves. They need no member, but use a key if
// there is one.
Target direct(const Args &args)
{
    if (!args.node.empty() || !environment("DEBROS_NODE").empty()) {
        return resolve_target(args);
    }
    Target target;
    target.identity = resolve_key(args);
    return target;
}

int ping(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(direct(args), client_settings(args));
    auto rtt = session.node().ping(args.addr).get();
    write_stdout(render_record(
        format, {{"addr", "rtt_ms"}, {debros::Value(args.addr), rtt_ms(rtt)}}));
    return exit_done;
}

int identify(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(direct(args), client_settings(args));
    debros::Peer p = session.node().identify(args.addr).get();
    Sheet record{{"id", "agent", "observed", "addrs", "protocols"},
                 {debros::Value(p.id), debros::Value(p.agent), debros::Value(p.observed),
                  p.addrs, p.protocols}};
    write_stdout(render_record(format, record));
    return exit_done;
}

using Function = int (*)(const Args &);

void add(Command app, const char *name, const char *help, Function function,
         bool with_addr)
{
    bool by_service = function == peers;
    auto args = std::make_shared<Args>();
    Command command = app.command(name, help);
    if (with_addr) {
        command.option("ADDR", args->addr, "multiaddr").required();
    }
    if (by_service) {
        command.option("--service", args->service,
                       "only peers that offer this service: database, dht");
    }
    add_client_options(command, *args);
    command.run(function, args);
}

} // namespace

void add_commands(Command app)
{
    cmd_health::add_commands(app);
    cmd_requests::add_commands(app);
    cmd_metrics::add_commands(app);
    add(app, "status", "show the state of the node", status, false);
    add(app, "peers", "list the peers that the node knows", peers, false);
    add(app, "connect", "make the node dial ADDR", connect, true);
    add(app, "ping", "dial ADDR and measure the round-trip time", ping, true);
    add(app, "identify", "dial ADDR and show what the peer reports about itself",
        identify, true);
}

} // namespace cli::cmd_net
