// cluster members, transfer, add-admin: manage the members of a cluster.
#include "commands/commands.hpp"
#include "config/config_args.hpp"
#include "doctor/outage.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "folder_owner.hpp"
#include "member_names.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <algorithm>
#include <iostream>
#include <memory>
#include <thread>


namespace cli::cmd_members
{
namespace
{

struct Args : Options {
    ConfigArgs folder; // for add-admin
    std::string peer;
};

debros::Value seconds(std::optional<std::chrono::milliseconds> time)
{
    return time ? debros::Value(static_cast<double>(time->count()) / 1000.0)
                : debros::Value();
}

Sheet members_sheet(Format format, const std::vector<debros::Member> &all)
{
    Sheet sheet{{"id", "role", "connected", "lag", "silent_s", "addrs"}, {}};
    // Programs always get these columns, and people only if they tell something.
    bool shows_url = format != Format::table ||
                     std::any_of(all.begin(), all.end(),
                                 [](const auto &m) { return !m.http_url.empty(); });
    if (shows_url) {
        sheet.columns.emplace_back("http_url");
    }
    bool shows_route =
        format != Format::table || std::any_of(all.begin(), all.end(), [](const auto &m) {
            return m.needs_relay || (!m.route.empty() && m.route != "tcp");
        });
    if (shows_route) {
        sheet.columns.insert(sheet.columns.end(), {"route", "needs_relay"});
    }
    bool shows_groups =
        std::any_of(all.begin(), all.end(), [](const auto &m) { return m.replicas > 0; });
    if (shows_groups) {
        sheet.columns.insert(sheet.columns.end(), {"replicas", "leads"});
    }
    bool shows_zone = format != Format::table ||
                      std::any_of(all.begin(), all.end(),
                                  [](const auto &m) { return !m.zone.empty(); });
    if (shows_zone) {
        sheet.columns.emplace_back("zone");
    }
    sheet.columns.emplace_back("name");
    for (const auto &m : all) {
        bool has_log = m.role != DEBROS_ROLE_LEARNER;
        sheet.cells.insert(
            sheet.cells.end(),
            {debros::Value(m.id), debros::Value(debros_role_name(m.role)), m.connected,
             has_log ? debros::Value(static_cast<std::int64_t>(m.lag)) : debros::Value(),
             seconds(m.silent), m.addrs});
        if (shows_url) {
            sheet.cells.emplace_back(debros::Value(m.http_url));
        }
        if (shows_route) {
            sheet.cells.insert(sheet.cells.end(),
                               {debros::Value(m.route), m.needs_relay});
        }
        if (shows_groups) {
            sheet.cells.insert(sheet.cells.end(),
                               {debros::Value(std::int64_t{m.replicas}),
                                debros::Value(std::int64_t{m.leads})});
        }
        if (shows_zone) {
            sheet.cells.emplace_back(debros::Value(m.zone));
        }
        sheet.cells.emplace_back(debros::Value(m.name));
    }
    return sheet;
}

int members(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    auto current = [&](const std::vector<debros::Member> &told) {
        return members_sheet(format,
                             told.empty() ? session.node().members().get() : told);
    };
    doctor::print_list(session.node(), args, {}, current, doctor::last_known_members);
    return exit_done;
}

// A learner hears of a new leader a moment later, and asks the former one until then.
// Empty: it has not heard of it in two seconds.
std::string confirmed_leader(debros::Node &node)
{
    for (int i = 0; i < 20; i++) {
        auto members = node.members().timeout(std::chrono::seconds(1)).wait();
        for (size_t k = 0; members && k < members.value().size(); k++) {
            if (members.value()[k].role == DEBROS_ROLE_LEADER) {
                return members.value()[k].id;
            }
        }
        if (!members && members.error().err() == DEBROS_ETIMEDOUT) {
            break;
        }
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    return "";
}

int transfer(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    session.node().transfer_leadership(args.peer).get();
    debros::Status status = session.node().status().get();
    if (status.role == DEBROS_ROLE_LEARNER) {
        status.leader = confirmed_leader(session.node());
    }
    Sheet record{{"leader"}, {debros::Value(status.leader)}};
    write_stdout(
        render_record(format, with_names(record, {status.leader}, session.node())));
    return exit_done;
}

// The node of the folder that the flags or the configuration file name.
debros::Config folder_config(const Args &args)
{
    Configuration values = configuration_of(args.folder);
    values.check();
    debros::Config config = values.node();
    need_data_dir(config.data_dir);
    return config;
}

// A member has all rights. So this runs the member for one grant, without a port.
int add_admin(const Args &args)
{
    Format format = parse_format(args.format);
    debros::Config config = folder_config(args);
    need_cluster(config.data_dir);
    OwnerKeeper keeper(config.data_dir);
    config.listen.clear();
    config.advertise.clear();
    config.invite.clear();
    config.callback_thread = false;
    if (!args.timeout.empty()) {
        config.request_timeout = parse_duration(args.timeout, "--timeout");
    }
    configure_log(config);
    debros::Node node(config);
    node.start().get();
    auto granted = node.grant("*", "admin", args.peer, "cluster add-admin").wait();
    node.stop().wait();
    std::move(granted).value();
    report_done(format, args.peer + " is admin of *: start the node again",
                {{"peer_id"}, {debros::Value(args.peer)}});
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command group = app.group("cluster", "the members of the cluster");

    Command command =
        group.command("members", "list all members, as the leader sees them");
    add_client_options(command, *args);
    command.run(members, args);

    cmd_removal::add_commands(group);

    command = group.command("transfer", "make another voter the leader");
    command.option("PEER", args->peer,
                   "the name or peer id of the voter (default: the best one)");
    add_client_options(command, *args);
    command.run(transfer, args);

    cmd_verify::add_commands(group);

    command = group.command("add-admin",
                            "make a key an admin, through the folder of a stopped node");
    command.option("PEER", args->peer, "the peer id of the key").required();
    add_folder_options(command, args->folder);
    command.option("-t,--timeout", args->timeout, "for example 30s").type("TIME");
    add_format_option(command, *args);
    command.footer("Use it when all admin keys are lost. The other members must run.");
    command.run(add_admin, args);

    cmd_doctor::add_commands(group);
    cmd_recover::add_commands(group);
}

} // namespace cli::cmd_members
