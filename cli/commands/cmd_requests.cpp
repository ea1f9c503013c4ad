// requests: lists what the cluster works on and what was slow, and cancels a request.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "member_names.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <algorithm>
#include <iostream>
#include <memory>

namespace cli::cmd_requests
{
namespace
{

using debros::Value;

constexpr size_t short_id = 8; // the end of a peer id, as in the log

struct Args : Options {
    std::string action = "list";
    std::string id;
    std::string only; // a namespace
};

Value age_of(const debros::RequestInfo &r, bool for_people)
{
    auto ms = static_cast<std::uint64_t>(r.age.count());
    if (!for_people) {
        return integer(ms);
    }
    return Value(ms < 1000 ? std::to_string(ms) + "ms"
                           : std::to_string(ms / 1000) + "." +
                                 std::to_string(ms % 1000 / 100) + "s");
}

Value member_of(const debros::RequestInfo &r, bool for_people)
{
    bool is_cut = for_people && r.member.size() > short_id;
    return Value(is_cut ? r.member.substr(r.member.size() - short_id) : r.member);
}

Sheet running(const debros::RequestList &list, bool for_people)
{
    Sheet sheet{{"id", "member", "caller", "namespace", "kind", "state",
                 for_people ? "age" : "age_ms", "sql"},
                {}};
    bool has_blocker = std::any_of(list.requests.begin(), list.requests.end(),
                                   [](const auto &r) { return r.blocks > 0; });
    if (has_blocker) {
        sheet.columns.emplace_back("blocks");
    }
    for (const auto &r : list.requests) {
        sheet.cells.insert(sheet.cells.end(),
                           {Value(r.id), member_of(r, for_people), Value(r.caller),
                            Value(r.ns), Value(r.kind), Value(r.state),
                            age_of(r, for_people), Value(r.sql)});
        if (has_blocker) {
            sheet.cells.push_back(integer(r.blocks));
        }
    }
    return sheet;
}

Sheet slow(const debros::RequestList &list, bool for_people)
{
    Sheet sheet{{"ended", "id", "member", "caller", "namespace", "kind",
                 for_people ? "time" : "time_ms", "rows", "status", "sql"},
                {}};
    for (const auto &r : list.requests) {
        sheet.cells.insert(
            sheet.cells.end(),
            {time_value(r.ended), Value(r.id), member_of(r, for_people), Value(r.caller),
             Value(r.ns), Value(r.kind), age_of(r, for_people), integer(r.rows),
             Value(r.status == 0 ? "OK" : debros_err_name(r.status)), Value(r.sql)});
    }
    return sheet;
}

int list(const Args &args, Format format)
{
    bool is_slow = args.action == "slow";
    bool for_people = format == Format::table;
    Session session(args);
    debros::RequestList found = is_slow ? session.node().slow_requests(args.only).get()
                                        : session.node().requests(args.only).get();
    std::vector<std::string> ids;
    ids.reserve(found.requests.size());
    for (const auto &request : found.requests) {
        ids.push_back(request.member);
    }
    Sheet sheet = is_slow ? slow(found, for_people) : running(found, for_people);
    write_stdout(render(format, with_names(sheet, ids, session.node())));
    if (found.n_more > 0) {
        std::cerr << "the list is full, and lacks " << plural(found.n_more, "request")
                  << ": choose a namespace with -n\n";
    }
    if (!found.warning.empty()) {
        std::cerr << found.warning << "\n";
    }
    return exit_done;
}

int run(const Args &args)
{
    Format format = parse_format(args.format);
    bool is_cancel = args.action == "cancel";
    if (!is_cancel && args.action != "list" && args.action != "slow") {
        throw UsageError("unknown command " + args.action + ": use list, slow or cancel");
    }
    if (is_cancel == args.id.empty()) {
        throw UsageError(is_cancel ? "the ID is missing: `debros requests` shows it"
                                   : "unknown argument " + args.id);
    }
    if (!is_cancel) {
        return list(args, format);
    }
    Session(args).node().cancel_request(args.id).get();
    report_done(format, "canceled " + args.id, {{"id"}, {Value(args.id)}});
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command command = app.command(
        "requests", "list running requests and open transactions, or cancel one");
    command.option("ACTION", args->action,
                   "list (the default); slow: the last slow requests; cancel");
    command.option("ID", args->id, "for cancel: an id from the list");
    command.option("-n,--namespace", args->only, "list only this one (default: all)")
        .type("NAME");
    add_client_options(command, *args);
    command.footer("An admin sees and cancels the requests of its namespaces, and every "
                   "key its own.");
    command.run(run, args);
}

} // namespace cli::cmd_requests
