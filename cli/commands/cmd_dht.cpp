// dht, disconnect: the distributed hash table, and connections.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "member_names.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <cstdio>
#include <iostream>
#include <memory>

namespace cli::cmd_dht
{
namespace
{

constexpr size_t value_max = 65423;
const char *const value_rule = "a value has at most 65,423 bytes";

struct Args : Options {
    std::string key;
    std::string value;
    std::string ttl;
    std::uint32_t want = 0;
    bool raw = false;
};

// A number that is too large for an SQL integer is printed as text.
int find(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    MemberNames names(session.node());
    debros::Peer p = session.node().find_peer(names.id_of(args.key)).get();
    Sheet record{{"id", "connected", "member", "agent", "addrs", "name"},
                 {debros::Value(p.id), p.connected, p.member, debros::Value(p.agent),
                  p.addrs, debros::Value(names.name_of(p.id))}};
    write_stdout(render_record(format, record));
    return exit_done;
}

int provide(const Args &args)
{
    Format format = parse_format(args.format);
    Session session = Session::with_this_node(args);
    std::uint32_t n = session.node().dht().provide(args.key).get();
    if (format == Format::table) {
        std::cerr << "registered as a provider at " << plural(n, "other node") << "\n";
    } else {
        write_stdout(render_record(
            format, {{"key", "stored"}, {debros::Value(args.key), integer(n)}}));
    }
    return exit_done;
}

// For remove and unprovide, which have no result except the key.
int done(const Args &args, const char *word)
{
    Format format = parse_format(args.format);
    if (format == Format::table) {
        std::cerr << word << "\n";
    } else {
        write_stdout(render_record(format, {{"key"}, {debros::Value(args.key)}}));
    }
    return exit_done;
}

int unprovide(const Args &args)
{
    Session session = Session::with_this_node(args);
    session.node().dht().unprovide(args.key).get();
    return done(args, "no longer a provider");
}

int remove(const Args &args)
{
    Session session(args);
    session.node().dht().remove(args.key).get();
    return done(args, "no longer stored here; other nodes have it until it expires");
}

int providers(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    Sheet sheet{{"id", "connected", "member", "addrs"}, {}};
    std::vector<std::string> ids;
    for (const auto &p : session.node().dht().providers(args.key, args.want).get()) {
        sheet.cells.insert(sheet.cells.end(),
                           {debros::Value(p.id), p.connected, p.member, p.addrs});
        ids.push_back(p.id);
    }
    write_stdout(render(format, with_names(sheet, ids, session.node())));
    return exit_done;
}

int put(const Args &args)
{
    Format format = parse_format(args.format);
    std::string value = read_operand(args.value, value_max, value_rule);
    auto ttl = parse_ttl(args.ttl, std::chrono::hours(7 * 24));
    Session session(args);
    auto stored = session.node().dht().put(args.key, value, ttl).get();
    Sheet record{{"key", "version", "expires", "stored"},
                 {debros::Value(stored.record.key), integer(stored.record.version),
                  time_value(stored.record.expires), integer(stored.nodes)}};
    write_stdout(render_record(format, record));
    return exit_done;
}

int get(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    debros::Record r = session.node().dht().get(args.key, args.want).get();
    if (args.raw) {
        write_stdout(r.value);
        return exit_done;
    }
    Sheet record{{"key", "value", "writer", "version", "expires"},
                 {debros::Value(r.key), Bytes{r.value}, debros::Value(r.writer),
                  integer(r.version), time_value(r.expires)}};
    write_stdout(render_record(format, record));
    return exit_done;
}

int table(const Args &args)
{
    Format format = parse_format(args.format);
    Session session = Session::with_this_node(args);
    debros::Table t = session.node().dht().table().get();
    Sheet sheet{{"bucket", "id", "connected", "dialed", "failures", "idle_s"}, {}};
    std::vector<std::string> ids;
    for (const auto &bucket : t.buckets) {
        for (const auto &p : bucket.peers) {
            sheet.cells.insert(
                sheet.cells.end(),
                {integer(bucket.prefix), debros::Value(p.id), p.connected, p.outbound,
                 integer(p.failures),
                 debros::Value(static_cast<double>(p.idle.count()) / 1000.0)});
            ids.push_back(p.id);
        }
    }
    write_stdout(render(format, with_names(sheet, ids, session.node())));
    if (format == Format::table) {
        std::cerr << plural(sheet.rows(), "peer") << " in "
                  << plural(t.buckets.size(), "bucket") << "; holds "
                  << plural(t.values, "value") << ", and "
                  << plural(t.providers, "provider") << " of " << plural(t.keys, "key")
                  << "\n";
    }
    return exit_done;
}

int disconnect(const Args &args)
{
    Format format = parse_format(args.format);
    Session session = Session::with_this_node(args);
    session.node().disconnect(args.key).get();
    if (format == Format::table) {
        std::cerr << "disconnected\n";
    } else {
        write_stdout(render_record(format, {{"peer"}, {debros::Value(args.key)}}));
    }
    return exit_done;
}

using Function = int (*)(const Args &);

// Returns the command and its arguments, so that options can be added.
Command add(Command app, const char *name, const char *help, Function function,
            const char *operand, std::shared_ptr<Args> &args)
{
    args = std::make_shared<Args>();
    Command command = app.command(name, help);
    if (operand) {
        command.option(operand, args->key).required();
    }
    add_client_options(command, *args);
    command.run(function, args);
    return command;
}

void add_want(Command command, Args &args, const char *help)
{
    command.option("--want", args.want, help).range(0, 64);
}

void add_values(Command group)
{
    std::shared_ptr<Args> args;
    Command command =
        add(group, "put", "sign VALUE and store it in the DHT", put, "NAME", args);
    command.option("VALUE", args->value, "text, or - for stdin").required();
    command.option("--ttl", args->ttl, "time to live, 1s to 7d (default: 24h)")
        .type("TIME")
        .warn_if_empty();
    command = add(group, "get", "print the newest value of a key", get, "KEY", args);
    add_want(command, *args, "stop when N peers have returned the same value");
    command.flag("--raw", args->raw, "print only the bytes of the value");
    add(group, "remove", "stop storing one of your own values", remove, "NAME", args);
}

} // namespace

void add_commands(Command app)
{
    std::shared_ptr<Args> args;
    Command group = app.group("dht", "the distributed hash table");
    add(group, "find", "find the addresses of a peer", find, "PEER", args);
    add_values(group);
    add(group, "provide", "register the node as a provider of KEY", provide, "KEY", args);
    add(group, "unprovide", "stop providing KEY", unprovide, "KEY", args);
    Command command =
        add(group, "providers", "list the providers of KEY", providers, "KEY", args);
    add_want(command, *args, "stop when N providers are found");
    add(group, "table", "print the routing table of the node", table, nullptr, args);
    add(app, "disconnect", "make the node close its connections with PEER", disconnect,
        "PEER", args);
}

} // namespace cli::cmd_dht
