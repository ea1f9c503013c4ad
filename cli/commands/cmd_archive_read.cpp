// archive status, verify, extract, and restore --from: the commands that read an archive.
#include "commands/cmd_archive_read.hpp"

#include "archive/restore_all.hpp"
#include "archive/settings.hpp"
#include "archive/verify.hpp"
#include "files.hpp"
#include "output/output.hpp"
#include "output/progress.hpp"
#include "restore_warning.hpp"
#include "session.hpp"

#include <iostream>

extern "C" {
#include "files/journal.h" // the same rule as for a backup
}

namespace cli::cmd_archive_read
{
namespace
{

using archive::moment_text;
using debros::Value;

// An open archive, and the progress of the work on it.
class Reader
{
  public:
    explicit Reader(const Args &args)
        : bucket(archive::open_bucket(args.url)),
          store(archive::Store::open(*bucket, archive::Key::load(args.key))),
          timeline(store, archive::moves_by_system(timeline, pace))
    {
        pace.tell = [this](const std::string &what, uint64_t done, uint64_t total) {
            show(what, done, total);
        };
    }
    void show(const std::string &what, uint64_t done, uint64_t total)
    {
        if (!bar_ || what != what_ || total != total_) {
            bar_.emplace(what_ = what, total_ = total);
        }
        bar_->reach(done);
    }
    void hide()
    {
        bar_.reset();
    }
    void warn(const std::string &text)
    {
        hide();
        if (!text.empty()) {
            std::cerr << "debros: warning: " << text << "\n";
        }
    }
    // Nothing names the newest objects of a log. Only later work of the archiver shows
    // that there should be more. `noted_ms` is what the cluster knows of that.
    void warn_of_early_ends(int64_t noted_ms = 0)
    {
        int64_t latest_ms = std::max(timeline.latest_ms(), noted_ms);
        if (timeline.early_ends(latest_ms, 0).empty()) {
            return;
        }
        std::optional<archive::SystemTables> tables = system_tables({});
        int64_t interval_ms = tables ? tables->archive_interval_ms : 0;
        for (const auto &end : timeline.early_ends(latest_ms, interval_ms)) {
            warn("the archive lacks " + end.name +
                 (end.time_ms != 0 ? ", so this log ends at " + moment_text(end.time_ms)
                                   : "") +
                 ", although the archiver has worked until " + moment_text(latest_ms) +
                 ": get the newer objects from a copy, or check `debros archive run`");
        }
    }
    // Empty if the archive lacks them: the command itself may not need _system.
    std::optional<archive::SystemTables> system_tables(archive::Moment at)
    {
        try {
            WorkFolder folder;
            return archive::Extractor(timeline, folder, pace).system_tables(at);
        } catch (const Failure &) {
            return std::nullopt;
        }
    }

    std::unique_ptr<archive::Bucket> bucket;
    archive::Store store;
    archive::Timeline timeline;
    archive::Pace pace;

  private:
    std::optional<Progress> bar_;
    std::string what_;
    uint64_t total_ = 0;
};

archive::Moment moment_of(const Args &args, const char *option = "--at")
{
    return args.has_at ? archive::Moment(archive::parse_moment(args.at, option))
                       : std::nullopt;
}

void check_name(const std::string &of)
{
    if (!archive::is_namespace(of) || of.find('~') != std::string::npos) {
        throw UsageError("--of cannot be '" + of +
                         "': use a name from `debros archive status`");
    }
}

std::string state_text(const archive::Extracted &file)
{
    return file.ns + " as of " + moment_text(file.time_ms) + ", log index " +
           std::to_string(file.index);
}

// ---- status --------------------------------------------------------------------------

using AllSpans = std::map<std::string, archive::Spans>; // by database

int64_t end_of_spans(const archive::Spans &spans)
{
    return spans.empty() ? 0 : spans.back().until_ms;
}

archive::Spans spans_of(Reader &reader, const AllSpans &all, const std::string &ns)
{
    return archive::spans_with_partitions(ns, all, [&](int64_t ms) {
        std::optional<archive::SystemTables> tables = reader.system_tables(ms);
        bool is_listed = tables && tables->scopes[ns].has_data;
        return is_listed ? archive::databases_of(ns, tables->scopes[ns].partitions)
                         : std::vector<std::string>();
    });
}

std::string why_no_span(const archive::Timeline &timeline, const AllSpans &all,
                        const std::string &ns)
{
    bool has_all =
        !all.at(ns).empty() &&
        std::none_of(all.lower_bound(ns + "~"), all.lower_bound(ns + "~:"),
                     [&](const auto &one) {
                         return one.second.empty() && timeline.has_namespace(one.first);
                     });
    return has_all
               ? ns + " and its partitions have no common moment: restore it without --at"
               : "the archive has no state of the namespace " + ns;
}

// `of` is empty for all namespaces.
void require_complete(Reader &reader, const AllSpans &all, const std::string &of,
                      int64_t until_ms)
{
    const archive::Timeline &timeline = reader.timeline;
    std::string advice = "wait, or check `debros archive run`. An idle group is "
                         "confirmed only every " +
                         std::to_string(archive::idle_rounds) + " rounds" +
                         (of.empty() ? "; --of NAME asks for one namespace" : "");
    auto require = [&](const std::string &what, int64_t reached_ms) {
        if (reached_ms == 0 || reached_ms < until_ms) {
            throw Failure(exit_unavailable,
                          "the archive has " + what +
                              (reached_ms == 0
                                   ? " not yet"
                                   : " only until " + moment_text(reached_ms)) +
                              ": " + advice);
        }
    };
    if (of.empty()) {
        require("the logs of all groups", timeline.logged_until());
        for (const std::string &ns : timeline.namespaces()) {
            require("the namespace " + ns, end_of_spans(all.at(ns)));
        }
    } else if (all.count(of) == 0) {
        advice = "check the name, or wait";
        require("the namespace " + of, 0);
    } else {
        if (!timeline.has_namespace(of)) {
            advice = "if it was dropped, a restore without --at has its last state. Wait "
                     "if it has moved";
        }
        archive::Spans spans = spans_of(reader, all, of);
        require("the namespace " + of, end_of_spans(spans));
        auto has_it = [until_ms](const archive::Span &span) {
            return span.from_ms <= until_ms && until_ms <= span.until_ms;
        };
        if (std::none_of(spans.begin(), spans.end(), has_it)) {
            reader.warn(moment_text(until_ms) + " is outside the spans of " + of +
                        ", so that moment cannot be restored");
        }
    }
}

int status(const Args &args)
{
    Format format = parse_format(args.format);
    archive::Moment until = moment_of(args, "--until");
    if (!args.of.empty()) {
        check_name(args.of);
    }
    remove_work_folders_on_signal();
    Reader reader(args);
    archive::Timeline &timeline = reader.timeline;
    AllSpans all;
    std::set<std::string> faults;
    auto add = [&](const archive::History &history) {
        all[history.ns] = timeline.spans(history);
        for (const std::string &name : timeline.missing(history)) {
            faults.insert(archive::BadObject(name, true).what());
        }
        reader.pace.tell("listing databases:", all.size(), 0);
    };
    archive::list_histories(*reader.bucket, add);
    for (const std::string &ns : timeline.namespaces()) {
        if (all.count(ns) == 0) {
            add({ns, {}, {}});
        }
    }
    for (const archive::BadObject &bad : timeline.faults()) {
        faults.insert(bad.what());
    }
    Sheet sheet{{"namespace", "from", "until"}, {}};
    for (const auto &[ns, own] : all) {
        if (ns.find('~') != std::string::npos || (!args.of.empty() && ns != args.of)) {
            continue;
        }
        archive::Spans spans = spans_of(reader, all, ns);
        for (const archive::Span &span : spans) {
            sheet.cells.insert(sheet.cells.end(),
                               {Value(ns), Value(moment_text(span.from_ms)),
                                Value(moment_text(span.until_ms))});
        }
        if (spans.empty() && timeline.has_namespace(ns)) {
            faults.insert(why_no_span(timeline, all, ns));
        }
    }
    reader.hide();
    write_stdout(render(format, sheet));
    for (const std::string &fault : faults) {
        reader.warn(fault);
    }
    reader.warn_of_early_ends();
    reader.hide();
    if (until) {
        require_complete(reader, all, args.of, *until);
    } else if (!args.of.empty() && all.count(args.of) == 0) {
        throw Failure(exit_not_found, "the archive has no namespace " + args.of +
                                          ": leave out --of to list all");
    }
    return exit_done;
}

// ---- verify, extract -----------------------------------------------------------------

int verify(const Args &args)
{
    Format format = parse_format(args.format);
    remove_work_folders_on_signal();
    Reader reader(args);
    archive::Verdict verdict = archive::verify(reader.timeline, reader.pace);
    for (const std::string &ns : verdict.awaited) {
        reader.warn("the archive has no state of the namespace " + ns +
                    " yet: wait, or check `debros archive run`");
    }
    reader.warn_of_early_ends();
    reader.hide();
    Sheet sheet{{"name", "fault"}, {}};
    for (const auto &[name, fault] : verdict.faults) {
        sheet.cells.insert(sheet.cells.end(), {Value(name), Value(fault)});
    }
    if (format != Format::table || !verdict.faults.empty()) {
        write_stdout(render(format, sheet));
    }
    if (!verdict.faults.empty()) {
        throw Failure(exit_failed,
                      "the archive has " + plural(verdict.faults.size(), "fault") +
                          ": get these objects from a copy, or begin a new archive");
    }
    if (verdict.n_databases == 0) {
        throw Failure(exit_not_found,
                      "the archive has no database: check `debros archive run`");
    }
    if (format == Format::table) {
        std::cerr << "verified " << plural(verdict.n_objects, "object") << " and "
                  << plural(verdict.n_databases, "database") << "\n";
    }
    return exit_done;
}

int extract(const Args &args)
{
    Format format = parse_format(args.format);
    archive::Moment at = moment_of(args);
    check_name(args.of);
    if (args.file.empty() || is_directory(args.file) ||
        debros_secret_kind(args.file.c_str()) != DEBROS_SECRET_NONE) {
        throw UsageError("FILE cannot be '" + args.file +
                         "': use a name such as shop.db");
    }
    refuse_to_replace_state(args.file);
    if (!args.replace && exists(args.file)) {
        throw Failure(exit_conflict,
                      args.file + " exists: use another name, or --replace");
    }
    if (debros_detail why{}; dbr_journal_refuse(args.file.c_str(), &why) != 0) {
        throw Failure(exit_conflict, why.text);
    }
    remove_work_folders_on_signal();
    Reader reader(args);
    WorkFolder folder(args.file + ".unfinished-");
    archive::Extracted file =
        archive::Extractor(reader.timeline, folder, reader.pace).extract(args.of, at);
    archive::publish_file(file.path, args.file, args.replace);
    if (!at) {
        reader.warn_of_early_ends();
    }
    reader.warn(archive::warning_of(file));
    report_done(format, "wrote " + args.file + ": " + state_text(file),
                {{"file", "namespace", "time", "log_index"},
                 {Value(args.file), Value(file.ns), Value(moment_text(file.time_ms)),
                  integer(file.index)}});
    return exit_done;
}

// ---- restore -------------------------------------------------------------------------

void check_restore(const Args &args)
{
    if (args.url.empty() || args.key.empty() || !args.file.empty()) {
        throw UsageError("give either FILE, or an archive with --from and --key");
    }
    if (args.all == !args.of.empty()) {
        throw UsageError("give either --of with a namespace of the archive, or --all");
    }
    if (args.all && (args.ns != "default" || !args.partitions.empty())) {
        throw UsageError(
            "--all keeps the names and partitions: leave out -n and --partitions");
    }
    if (!args.all) {
        check_name(args.of);
    }
}

bool is_in_cluster(debros::Node &node, const std::string &cluster_id)
{
    auto status = node.status().wait();
    return status && status.value().cluster_id == cluster_id;
}

// 0: the archive is of another cluster, or this key may not ask.
int64_t archived_until_ms(debros::Node &node, const std::string &cluster_id)
{
    if (!is_in_cluster(node, cluster_id)) {
        return 0;
    }
    auto all = node.show_namespace("*").wait();
    debros::UnixTime until = all ? all.value().archived_until : debros::UnixTime{};
    return until.time_since_epoch() / std::chrono::milliseconds(1);
}

debros::BackupResult send_file(debros::Node &node, Reader &reader, const Args &args,
                               debros::Backup backup)
{
    if (!args.timeout.empty()) {
        backup.timeout = parse_duration(args.timeout, "--timeout");
    }
    backup.progress = [&](uint64_t bytes, uint64_t total) {
        reader.show("restoring " + backup.ns, bytes, total);
        return true;
    };
    return node.restore(backup);
}

Command add_reader(Command parent, const char *name, const char *about, Args &args)
{
    Command command = parent.command(name, about);
    command.option("URL", args.url, "a folder, or s3://BUCKET/PREFIX").required();
    command.option("--key", args.key, "the key of the archive").type("FILE").required();
    add_format_option(command, args);
    return command;
}

void add_moment_option(Command command, Args &args)
{
    command
        .option(
            "--at", args.at,
            "such as 2026-11-28T19:32:00Z, or an age such as 10m (default: the newest)")
        .type("TIME")
        .given(args.has_at);
}

} // namespace

bool restores_from_archive(const Args &args)
{
    return args.all || args.has_at || !(args.url + args.key + args.of).empty();
}

int restore(const Args &args,
            const std::function<void(debros::Node &, const std::string &)> &prepare)
{
    Format format = parse_format(args.format);
    check_restore(args);
    archive::Moment at = moment_of(args);
    remove_work_folders_on_signal();
    Session session(args);
    Reader reader(args);
    int64_t noted_ms =
        at ? 0 : archived_until_ms(session.node(), reader.store.cluster_id());
    Sheet sheet{{"namespace", "of", "time", "archived_index", "log_index", "bytes"}, {}};
    bool has_warned = false;
    auto send = [&](const archive::Extracted &file) {
        const std::string &ns = args.all ? file.ns : args.ns;
        debros::BackupResult done =
            send_file(session.node(), reader, args, {file.path, ns});
        reader.warn(archive::warning_of(file));
        if (format == Format::table) {
            std::cerr << "restored " << state_text(file)
                      << (ns == file.ns ? "" : ", into the namespace " + ns) << "\n";
        }
        sheet.cells.insert(sheet.cells.end(),
                           {Value(ns), Value(file.ns), Value(moment_text(file.time_ms)),
                            integer(file.index), integer(done.index),
                            integer(done.bytes)});
        if (done.numbers_may_fall && ns != file.ns &&
            is_in_cluster(session.node(), reader.store.cluster_id())) {
            std::cerr << "if programs switch from " << file.ns << " to " << ns
                      << ", let them forget their versions and lock numbers\n";
        } else if (!has_warned) {
            warn_if_numbers_may_fall(done);
            has_warned = done.numbers_may_fall;
        }
        warn_of_consumers_and_seals(file.path, ns);
    };
    if (args.all) {
        auto warn = [&](const std::string &text) { reader.warn(text); };
        archive::restore_all(session.node(), reader.timeline, reader.pace,
                             {args.at, at, send, warn});
    } else {
        WorkFolder folder;
        archive::Extracted file =
            archive::Extractor(reader.timeline, folder, reader.pace).extract(args.of, at);
        prepare(session.node(), file.path);
        send(file);
    }
    if (!at) {
        reader.warn_of_early_ends(noted_ms);
    }
    reader.hide();
    if (format != Format::table) {
        write_stdout(args.all ? render(format, sheet) : render_record(format, sheet));
    }
    return exit_done;
}

void add_restore_options(Command command, Args &args)
{
    command
        .option("--from", args.url,
                "an archive instead of FILE: a folder, or s3://BUCKET/PREFIX")
        .type("URL");
    command.option("--key", args.key, "the key of the archive").type("FILE");
    command.option("--of", args.of, "the namespace in the archive").type("NAME");
    command.flag("--all", args.all,
                 "all namespaces, roles and settings, into a new cluster");
    add_moment_option(command, args);
}

void add_commands(Command parent)
{
    auto args = std::make_shared<Args>();

    Command command =
        add_reader(parent, "status", "list the times that can be restored", *args);
    command
        .option("--until", args->at,
                "exit with 5 unless all is archived up to this time or age")
        .type("TIME")
        .given(args->has_at);
    command.option("--of", args->of, "only this namespace").type("NAME");
    command.run(status, args);

    add_reader(parent, "verify", "read all objects, and check the databases", *args)
        .run(verify, args);

    command = add_reader(parent, "extract", "write a namespace to an SQLite file", *args);
    command.option("FILE", args->file, "the file, on this machine").required();
    command.option("--of", args->of, "the namespace in the archive")
        .type("NAME")
        .required();
    add_moment_option(command, *args);
    command.flag("--replace", args->replace, "replace an existing file");
    command.run(extract, args);
}

} // namespace cli::cmd_archive_read
