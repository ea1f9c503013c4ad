// init, invite, join: create a cluster and add members.
#include "commands/commands.hpp"
#include "config/config_args.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "folder_owner.hpp"
#include "output/output.hpp"
#include "secrets.hpp"
#include "session.hpp"
#include "shell_word.hpp"

#include <algorithm>
#include <iostream>
#include <memory>

namespace cli::cmd_cluster
{
namespace
{

struct Args : Options {
    ConfigArgs node;                 // of init and join: --data-dir, --config
    std::vector<std::string> invite; // the shell splits it at line breaks
    std::string ttl;
    bool list = false;
    bool keep_groups = false;
    bool for_restore = false;
    std::vector<std::string> cancel;
};

// The same data folder and key that `debros node` will use with this configuration file.
debros::Config folder_config(const Args &args)
{
    Configuration values = configuration_of(args.node);
    values.check();
    NodeSettings node = values.node();
    need_data_dir(node.data_dir);
    debros::Config config;
    config.data_dir = node.data_dir;
    config.identity_path = node.identity_path;
    configure_log(config);
    return config;
}

// The flags for starting the new node.
std::string node_flags(const Args &args, const debros::Config &config)
{
    bool by_file = !args.node.file.empty();
    bool by_flag = std::any_of(args.node.flags.begin(), args.node.flags.end(),
                               [](const auto &given) { return !given.empty(); });
    return (by_file ? "--config " + shell_word(args.node.file) : "") +
           (by_file && by_flag ? " " : "") +
           (by_flag || !by_file ? "--data-dir " + shell_word(config.data_dir) : "");
}

int init(const Args &args)
{
    Format format = parse_format(args.format);
    debros::Config config = folder_config(args);
    if (args.for_restore) {
        debros::init_for_restore(config);
    } else {
        debros::init(config);
    }
    std::string key = config.data_dir + "/operator.key";
    std::string node = config.identity_path.empty() ? config.data_dir + "/identity.key"
                                                    : config.identity_path;
    write_stdout(render_record(
        format,
        {{"node_id", "operator_id", "data_dir", "operator_key"},
         {debros::Value(debros::identity(node)), debros::Value(debros::identity(key)),
          debros::Value(config.data_dir), debros::Value(key)}}));
    std::cerr << "Created a new cluster. To start its node: debros node "
              << node_flags(args, config) << "\n";
    auto node_args = configuration_of(args.node).node();
    if (!node_args.bootstrap.empty() || !node_args.invite.empty()) {
        std::cerr << "This is a new, separate cluster: "
                  << (node_args.bootstrap.empty() ? "node.invite"
                                                  : node_args.bootstrap.front())
                  << " does not belong to it. To join the other cluster instead, delete "
                  << config.data_dir
                  << ", get an invite there (debros invite) and run: debros join INVITE "
                  << node_flags(args, config) << "\n";
    }
    return exit_done;
}

int list_invites(const Args &args)
{
    Format format = parse_format(args.format);
    Sheet sheet{{"id", "expires", "by"}, {}};
    for (const debros::Token &t : Session(args).node().invites().get()) {
        sheet.cells.insert(sheet.cells.end(), {debros::Value(t.id), time_value(t.expires),
                                               debros::Value(t.by)});
    }
    write_stdout(render(format, sheet));
    return exit_done;
}

int cancel_invites(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    for (std::size_t i = 0; i < args.cancel.size(); i++) {
        session.node().cancel_invite(args.cancel[i]).get();
        set_done_so_far("canceled " + plural(i + 1, "join token"));
    }
    report_done(format, "canceled " + plural(args.cancel.size(), "join token"),
                {{"canceled"}, {integer(args.cancel.size())}});
    return exit_done;
}

int invite(const Args &args)
{
    if (args.list + !args.cancel.empty() + !args.ttl.empty() > 1) {
        throw UsageError("use only one of --list, --cancel and --ttl");
    }
    if (args.list || !args.cancel.empty()) {
        return args.list ? list_invites(args) : cancel_invites(args);
    }
    Format format = parse_format(args.format);
    auto ttl = parse_ttl(args.ttl, std::chrono::hours(7 * 24));
    Session session(args);
    std::string text = session.node().invite(ttl).get();
    set_done_so_far("made a join token");
    write_stdout(format == Format::table
                     ? text + "\n"
                     : render_record(format, {{"invite"}, {debros::Value(text)}}));
    return exit_done;
}

// Joins and stops again. `debros node` runs the node later; until then it does not
// listen.
int join(const Args &args)
{
    Format format = parse_format(args.format);
    debros::Config config = folder_config(args);
    for (const std::string &part : args.invite) {
        config.invite += part;
    }
    if (config.invite == "-") {
        config.invite = read_secret();
    }
    // this happens when the command in "$(debros invite)" fails
    if (config.invite.find_first_not_of(" \t\r\n") == std::string::npos) {
        throw UsageError("the invite is empty: paste all that `debros invite` printed");
    }
    config.callback_thread = false;
    Options options = args;
    options.config = args.node.file;
    ClientSettings settings = client_settings(options);
    config.request_timeout = settings.request_timeout;
    config.connect_timeout = settings.connect_timeout;
    config.retry_delay = settings.retry_delay;
    config.mdns = settings.mdns;
    OwnerKeeper keeper(config.data_dir);
    if (args.keep_groups) {
        debros::keep_groups(config);
    }
    need_no_cluster(config.data_dir);
    make_directory(config.data_dir);
    debros::Node node(config);
    node.start()
        .timeout(time_to_start(settings.request_timeout, settings.connect_timeout))
        .get();
    std::string id = node.peer_id();
    node.stop().wait();
    write_stdout(
        render_record(format, {{"node_id", "data_dir"},
                               {debros::Value(id), debros::Value(config.data_dir)}}));
    std::cerr << "Joined the cluster. To start the node: debros node "
              << node_flags(args, config) << "\n";
    if (args.keep_groups) {
        std::cerr << "Its old replica of group 0 is in the subfolder before-*: delete "
                     "that when you have checked the data\n";
    }
    return exit_done;
}

void add_data_dir(Command command, Args &args)
{
    add_folder_options(command, args.node);
}

void add_invite(Command app, const std::shared_ptr<Args> &args)
{
    Command top =
        app.command("invite", "print a one-time join token, or list or cancel tokens");
    top.option("--ttl", args->ttl, "how long the token is valid (default: 1h)")
        .type("TIME")
        .warn_if_empty();
    top.flag("--list", args->list, "the same as `invite list`");
    top.option("--cancel", args->cancel, "the same as `invite cancel ID`")
        .type("ID")
        .warn_if_empty();
    add_client_options(top, *args);
    top.run(invite, args);

    Command command = top.command("list", "list the join tokens that can still be used");
    add_client_options(command, *args);
    command.run(list_invites, args);

    command = top.command("cancel", "cancel join tokens");
    command.option("ID", args->cancel, "an id from `debros invite list`, or the token")
        .required();
    add_client_options(command, *args);
    command.run(cancel_invites, args);
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();

    Command command = app.command("init", "create a new cluster of one node");
    command.flag("--for-restore", args->for_restore,
                 "let versions and lock numbers begin above those of a lost cluster");
    add_data_dir(command, *args);
    add_format_option(command, *args);
    command.run(init, args);

    add_invite(app, args);

    command = app.command(
        "join", "create a new node that belongs to the cluster of the join token");
    command
        .option("INVITE", args->invite,
                "the join token from `debros invite`; - reads it from stdin")
        .required();
    add_data_dir(command, *args);
    command.flag("--keep-groups", args->keep_groups,
                 "after `cluster recover` on another member: keep the key of this "
                 "member, and its replicas of the groups above 0");
    command.option("-t,--timeout", args->timeout, "for example 30s").type("TIME");
    add_format_option(command, *args);
    command.run(join, args);
}

} // namespace cli::cmd_cluster
