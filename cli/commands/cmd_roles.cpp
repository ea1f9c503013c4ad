// ns grant, revoke, grants, token, code, codes: give roles to keys, and take them away.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <memory>

namespace cli::cmd_roles
{
namespace
{

constexpr int max_uses = 16384;
constexpr std::chrono::hours max_ttl{365 * 24};
constexpr size_t id_size = 16; // of a code; a peer id is longer
constexpr const char *never = "never";

struct Args : Options {
    std::string scope = "*"; // of codes
    std::string roles;
    std::string peer;
    std::string note;
    std::string ttl = "7d";
    std::string grant_ttl = never; // not "": an empty variable of a script is an error
    unsigned uses = 1;
};

// No output shows a token.
std::string shown_peer(const Args &args)
{
    return debros::is_http_token(args.peer) ? debros::http_token_peer(args.peer)
                                            : args.peer;
}

int grant(const Args &args)
{
    Format format = parse_format(args.format);
    bool expires = args.grant_ttl != never;
    auto ttl = expires ? parse_ttl(args.grant_ttl) : std::chrono::seconds(0);
    Session session(args);
    if (expires) {
        session.node().grant_for(args.ns, args.roles, args.peer, ttl, args.note).get();
    } else {
        session.node().grant(args.ns, args.roles, args.peer, args.note).get();
    }
    std::string peer = shown_peer(args);
    report_done(
        format,
        peer + " is " + args.roles + " of " + args.ns +
            (expires ? " for " + args.grant_ttl : ""),
        {{"namespace", "peer_id", "roles"},
         {debros::Value(args.ns), debros::Value(peer), debros::Value(args.roles)}});
    return exit_done;
}

int revoke(const Args &args)
{
    Format format = parse_format(args.format);
    Session(args).node().revoke(args.ns, args.peer).get();
    std::string peer = shown_peer(args);
    bool is_code = debros::is_access_code(args.peer) || args.peer.size() == id_size;
    report_done(format,
                is_code
                    ? "canceled the access code; keys that have used it keep their roles"
                    : "revoked the roles of " + peer + " for " + args.ns,
                {{"namespace", is_code ? "code" : "peer_id"},
                 {debros::Value(args.ns), debros::Value(peer)}});
    return exit_done;
}

int code(const Args &args)
{
    Format format = parse_format(args.format);
    auto ttl = std::chrono::floor<std::chrono::seconds>(read_duration(args.ttl, max_ttl));
    if (ttl.count() == 0) {
        throw UsageError("--ttl " + args.ttl +
                         " is not a time from 1s to 365d with a unit");
    }
    std::string text =
        Session(args).node().access_code(args.ns, args.roles, args.uses, ttl).get();
    write_stdout(format == Format::table
                     ? text + "\n"
                     : render_record(format, {{"code"}, {debros::Value(text)}}));
    return exit_done;
}

int token(const Args &args)
{
    using debros::Value;
    Format format = parse_format(args.format);
    auto ttl =
        args.grant_ttl != never ? parse_ttl(args.grant_ttl) : std::chrono::seconds(0);
    if (args.grant_ttl.empty()) {
        throw UsageError("--ttl is empty: use a time such as 30d, or never");
    }
    std::string text =
        Session(args).node().http_token(args.ns, args.roles, args.note, ttl).get();
    Sheet record{{"token", "namespace", "peer_id", "roles"},
                 {Value(text), Value(args.ns), Value(debros::http_token_peer(text)),
                  Value(args.roles)}};
    set_done_so_far("granted the role to " + debros::http_token_peer(text));
    write_stdout(format == Format::table ? text + "\n" : render_record(format, record));
    return exit_done;
}

int grants(const Args &args)
{
    Format format = parse_format(args.format);
    write_stdout(render(format, sheet_of(Session(args).node().grants(args.peer).get())));
    return exit_done;
}

int codes(const Args &args)
{
    using debros::Value;
    Format format = parse_format(args.format);
    Sheet sheet{{"id", "namespace", "roles", "uses", "expires", "by"}, {}};
    for (const debros::Token &t : Session(args).node().access_codes(args.scope).get()) {
        sheet.cells.insert(sheet.cells.end(),
                           {Value(t.id), Value(t.ns), Value(t.roles), integer(t.uses),
                            time_value(t.expires), Value(t.by)});
    }
    write_stdout(render(format, sheet));
    return exit_done;
}

} // namespace

void add_commands(Command ns)
{
    auto args = std::make_shared<Args>();
    auto add = [&](const char *name, const char *help, int (*function)(const Args &)) {
        Command command = ns.command(name, help);
        command.option("NAME", args->ns, "a namespace; '*': all of them, and the cluster")
            .required();
        add_client_options(command, *args);
        command.run(function, args);
        return command;
    };
    const char *roles =
        "reader, publisher, writer or admin, or several: reader,publisher";

    Command command = add("grant", "give roles to a key", grant);
    command.option("ROLES", args->roles, roles).required();
    command.option("PEER", args->peer, "the peer id of the key, or an HTTP token")
        .required();
    command.option("--note", args->note, "whose key it is; at most 200 bytes");
    command.option("--ttl", args->grant_ttl, "when the roles end (default: never)")
        .type("TIME");
    command.footer("The roles replace the earlier roles of the key in this namespace.");

    add("revoke", "take the roles of a key away, or cancel an access code", revoke)
        .option("PEER", args->peer,
                "a peer id, an HTTP token, an access code, or the id of a code")
        .required();

    command = ns.command("grants", "list the roles of all keys in all namespaces");
    command.option("PEER", args->peer, "only the roles that this key has, or has given");
    add_client_options(command, *args);
    command.run(grants, args);

    command = add("token", "print a new token for HTTP, which has these roles", token);
    command.option("ROLES", args->roles, roles).required();
    command.option("--note", args->note, "whose token it is; at most 200 bytes");
    command.option("--ttl", args->grant_ttl, "when the roles end (default: never)")
        .type("TIME");
    command.footer("The cluster does not store the token, so nobody can print it again.");

    command = add("code", "print an access code, which gives roles to its users", code);
    command.option("ROLES", args->roles, roles).required();
    command.option("--uses", args->uses, "how many keys can use it (default: 1)")
        .range(1, max_uses);
    command.option("--ttl", args->ttl, "how long it is valid (default: 7d)").type("TIME");
    command.footer("Use it in any command: --node CODE --identity FILE");

    command = ns.command("codes", "list the access codes that can still be used");
    command.option("NAME", args->scope, "a namespace (default: all of them)");
    add_client_options(command, *args);
    command.run(codes, args);
}

} // namespace cli::cmd_roles
