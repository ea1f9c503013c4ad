// backup, restore: writes a namespace to a SQLite file, and restores it.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "output/output.hpp"
#include "partitions.hpp"
#include "session.hpp"

#include <cstdio>
#include <iostream>
#include <memory>

#include <unistd.h>

namespace cli::cmd_backup
{
namespace
{

struct Args : Options {
    std::string file;
    std::string partitions;
    bool replace = false;
};

std::string megabytes(std::uint64_t bytes)
{
    char text[40];
    std::snprintf(text, sizeof text, "%.1f MB", static_cast<double>(bytes) / 1e6);
    return text;
}

// One line that shows the progress.
class Progress
{
  public:
    bool tell(std::uint64_t bytes, std::uint64_t total)
    {
        auto now = std::chrono::steady_clock::now();
        if (shown_ && now - told_ > std::chrono::milliseconds(200)) {
            // not std::cerr, which shows control characters as escapes
            std::fprintf(stderr, "\r%s of %s ", megabytes(bytes).c_str(),
                         megabytes(total).c_str());
            told_ = now;
            used_ = true;
        }
        return true;
    }
    ~Progress()
    {
        if (used_) {
            std::fputs("\r\x1b[K", stderr);
        }
    }

  private:
    bool shown_ = isatty(STDERR_FILENO) != 0;
    bool used_ = false;
    std::chrono::steady_clock::time_point told_ = std::chrono::steady_clock::now();
};

void create_namespace(debros::Node &node, const Args &args)
{
    std::uint64_t wanted = parse_partitions(args.partitions);
    std::uint64_t found = 0;
    try {
        found = node.count_partitions(args.ns);
    } catch (const debros::Error &error) {
        if (error.err() != DEBROS_ENOTFOUND) {
            throw;
        }
        (void)read_some(args.file, 0); // a wrong name must leave no namespace
        if (wanted == 0) {
            node.create_namespace(args.ns).get();
        } else {
            node.create_namespace(args.ns, debros::any_group, wanted).get();
        }
        return;
    }
    if (found != wanted) {
        throw Failure(exit_conflict, "the namespace " + args.ns + " exists, and has " +
                                         (found == 0 ? "no" : std::to_string(found)) +
                                         " partitions: use another namespace");
    }
}

using Call = debros::BackupResult (debros::Node::*)(const debros::Backup &);

int run_backup(const Args &args, Call call, const std::string &did)
{
    Format format = parse_format(args.format);
    Session session(args);
    if (!args.partitions.empty()) {
        create_namespace(session.node(), args);
    }
    debros::BackupResult done;
    {
        Progress progress;
        debros::Backup backup;
        backup.path = args.file;
        backup.ns = args.ns;
        backup.replace = args.replace;
        if (!args.timeout.empty()) {
            backup.timeout = parse_duration(args.timeout, "--timeout");
        }
        backup.progress = [&progress](std::uint64_t bytes, std::uint64_t total) {
            return progress.tell(bytes, total);
        };
        done = (session.node().*call)(backup);
    }
    if (format == Format::table) {
        std::cerr << did << " " << args.file << ", " << megabytes(done.bytes)
                  << ": the namespace " << args.ns << " at log index " << done.index
                  << "\n";
    } else {
        write_stdout(render_record(
            format, {{"file", "namespace", "log_index", "bytes"},
                     {debros::Value(args.file), debros::Value(args.ns),
                      debros::Value(static_cast<std::int64_t>(done.index)),
                      debros::Value(static_cast<std::int64_t>(done.bytes))}}));
    }
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();

    Command command = app.command("backup", "write a namespace to an SQLite file");
    command.option("FILE", args->file, "the file, on this machine").required();
    command.flag("--replace", args->replace, "replace an existing file");
    add_namespace_option(command, *args);
    add_client_options(command, *args);
    command.run([args] { return run_backup(*args, &debros::Node::backup, "wrote"); });

    command = app.command("restore",
                          "write the content of an SQLite file to an empty namespace");
    command.option("FILE", args->file, "a backup, or any other SQLite file").required();
    command
        .option("--partitions", args->partitions,
                "of a new namespace; 0: none (default: those of the backup)")
        .type("N");
    add_namespace_option(command, *args);
    add_client_options(command, *args);
    command.footer("If the namespace does not exist, it is created.");
    command.run([args] { return run_backup(*args, &debros::Node::restore, "restored"); });
}

} // namespace cli::cmd_backup
