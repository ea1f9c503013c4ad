// backup, restore: writes a namespace to a SQLite file, and restores it.
#include "commands/cmd_archive_read.hpp"
#include "commands/commands.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "output/output.hpp"
#include "partitions.hpp"
#include "restore_warning.hpp"
#include "session.hpp"
#include "sqlite.hpp"

#include <cstdio>
#include <filesystem>
#include <iostream>
#include <memory>

#include <unistd.h>

namespace cli::cmd_backup
{
namespace
{

using cmd_archive_read::Args;

std::string megabytes(std::uint64_t bytes)
{
    char text[40];
    std::snprintf(text, sizeof text, "%.1f MB", static_cast<double>(bytes) / 1e6);
    return text;
}

struct Direction {
    debros::BackupResult (debros::Node::*call)(const debros::Backup &);
    const char *at_start; // what happens before the first byte travels,
    const char *at_end;   // and after the last one
    const char *did;
};

const Direction to_file{&debros::Node::backup, ": a member makes a copy",
                        ": checking the file", "wrote"};
const Direction from_file{&debros::Node::restore, ": checking the file",
                          ": the members store it", "restored"};

// One line that shows the progress.
class Progress
{
  public:
    explicit Progress(const Direction &direction) : direction_(direction)
    {
    }
    bool tell(std::uint64_t bytes, std::uint64_t total)
    {
        auto now = std::chrono::steady_clock::now();
        if (shown_ && now - told_ > std::chrono::milliseconds(200)) {
            const char *step = bytes == 0       ? direction_.at_start
                               : bytes == total ? direction_.at_end
                                                : "";
            // not std::cerr, which shows control characters as escapes
            std::fprintf(stderr, "\r%s of %s, %.0f s%s\x1b[K", megabytes(bytes).c_str(),
                         megabytes(total).c_str(),
                         std::chrono::duration<double>(now - began_).count(), step);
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
    const Direction &direction_;
    bool shown_ = isatty(STDERR_FILENO) != 0;
    bool used_ = false;
    std::chrono::steady_clock::time_point began_ = std::chrono::steady_clock::now();
    std::chrono::steady_clock::time_point told_ = began_;
};

void create_namespace(debros::Node &node, const Args &args, const std::string &file)
{
    if (args.partitions.empty()) {
        return;
    }
    std::uint64_t wanted = parse_partitions(args.partitions);
    std::uint64_t found = 0;
    try {
        found = node.count_partitions(args.ns);
    } catch (const debros::Error &error) {
        if (error.err() != DEBROS_ENOTFOUND) {
            throw;
        }
        (void)read_some(file, 0); // a wrong name must leave no namespace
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

// "": the file is no backup.
std::string namespace_in(const std::string &file)
{
    try {
        Database backup = Database::open_immutable(file);
        auto names = backup.texts("SELECT namespace FROM _debros_backup");
        return names.empty() ? "" : names[0];
    } catch (const Failure &) {
        return "";
    }
}

void warn_of_what_is_replaced(const Args &args)
{
    std::error_code error;
    if (std::filesystem::is_symlink(args.file, error)) {
        std::cerr << "debros: warning: the backup replaces the link " << args.file
                  << ", and its target stays as it is\n";
    } else if (std::string ns = namespace_in(args.file); !ns.empty() && ns != args.ns) {
        std::cerr << "debros: warning: " << args.file << " is a backup of " << ns
                  << ", and is replaced by one of " << args.ns << "\n";
    }
}

// The files of a member have the keys of partitions apart.
void warn_of_partition_files(const std::string &file)
{
    std::error_code error;
    std::filesystem::path first = std::filesystem::path(file).replace_extension();
    if (std::filesystem::exists(first += "~00.db", error) && namespace_in(file).empty()) {
        std::cerr << "debros: warning: the keys of partitions are in " << first.string()
                  << " and the files after it. Restore each under a name of its own, and "
                     "copy its keys with `debros kv export` and `import`\n";
    }
}

int run_backup(const Args &args, const Direction &direction)
{
    Format format = parse_format(args.format);
    if (&direction == &to_file) {
        refuse_to_replace_state(args.file);
    }
    if (&direction == &to_file && args.replace) {
        warn_of_what_is_replaced(args);
    }
    Session session(args);
    create_namespace(session.node(), args, args.file);
    debros::BackupResult done;
    {
        Progress progress(direction);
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
        done = (session.node().*direction.call)(backup);
    }
    if (format == Format::table) {
        std::cerr << direction.did << " " << args.file << ", " << megabytes(done.bytes)
                  << ": the namespace " << args.ns << " at log index " << done.index
                  << "\n";
    } else {
        write_stdout(render_record(
            format, {{"file", "namespace", "log_index", "bytes"},
                     {debros::Value(args.file), debros::Value(args.ns),
                      debros::Value(static_cast<std::int64_t>(done.index)),
                      debros::Value(static_cast<std::int64_t>(done.bytes))}}));
    }
    warn_if_numbers_may_fall(done);
    if (&direction == &from_file) {
        warn_of_consumers_and_seals(args.file, args.ns);
    }
    return exit_done;
}

int run_restore(const Args &args)
{
    if (cmd_archive_read::restores_from_archive(args)) {
        return cmd_archive_read::restore(
            args, [&](debros::Node &node, const std::string &file) {
                create_namespace(node, args, file);
            });
    }
    if (args.file.empty()) {
        throw UsageError("FILE is missing: give a backup, or an archive with --from");
    }
    if (is_directory(args.file)) {
        throw Failure(exit_failed, args.file + " is a folder: give a backup file, or an "
                                               "archive with --from, --key and --of");
    }
    warn_of_partition_files(args.file);
    return run_backup(args, from_file);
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
    command.run([args] { return run_backup(*args, to_file); });

    command = app.command("restore",
                          "fill an empty namespace from an SQLite file or an archive");
    command.option("FILE", args->file, "a backup, or any other SQLite file");
    cmd_archive_read::add_restore_options(command, *args);
    command
        .option("--partitions", args->partitions,
                "of a new namespace; 0: none (default: those of the backup)")
        .type("N");
    add_namespace_option(command, *args);
    add_client_options(command, *args);
    command.footer("If the namespace does not exist, it is created.");
    command.run(run_restore, args);
}

} // namespace cli::cmd_backup
