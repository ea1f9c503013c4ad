// migrate: runs numbered SQL files, each of them once.
#include "commands/commands.hpp"
#include "deadline.hpp"
#include "errors.hpp"
#include "migrations/migrate.hpp"
#include "output/output.hpp"
#include "session.hpp"

#include <iostream>
#include <memory>

namespace cli::cmd_migrate
{
namespace
{

struct Args : Options {
    std::string folder;
    std::string encoding;
    bool only_status = false;
    bool dry_run = false;
    std::int64_t baseline = -1; // not given
};

void add_row(Sheet &sheet, const MigrationStep &step, const char *state)
{
    sheet.cells.insert(sheet.cells.end(),
                       {debros::Value(step.number), debros::Value(step.name),
                        debros::Value(state),
                        step.time.empty() ? debros::Value() : debros::Value(step.time)});
}

Sheet empty_sheet()
{
    return {{"number", "name", "state", "applied_at"}, {}};
}

void print(Format format, const Sheet &sheet)
{
    if (sheet.rows() > 0 || format != Format::table) {
        write_stdout(render(format, sheet));
    } else {
        std::cerr << "all migrations are applied already\n";
    }
}

int look(const Args &args, Format format, const Migrator &migrator)
{
    auto steps = migrator.steps();
    Sheet sheet = empty_sheet();
    for (const auto &step : steps) {
        if (args.only_status || step.state == MigrationState::pending) {
            add_row(sheet, step, state_name(step.state));
        }
    }
    print(format, sheet);
    check_history(steps, args.folder, args.baseline);
    return exit_done;
}

void tell_baseline(const Migrator &migrator, std::int64_t baseline)
{
    std::int64_t last = 0;
    for (const auto &step : migrator.steps()) {
        if (step.state == MigrationState::pending && step.number <= baseline) {
            std::cerr << step.file->file << " does not run: --baseline only records it\n";
        }
        last = step.number;
    }
    if (last < baseline) {
        std::cerr << "debros: warning: the folder has no migration " << baseline
                  << ". If you add files up to this number, give --baseline again: "
                     "otherwise they run\n";
    }
}

int migrate(const Args &args)
{
    Format format = parse_format(args.format);
    auto time = long_write_timeout(args);
    Session session(args);
    Migrator migrator(session.sql(args.ns), args.folder, time, args.encoding);
    if (args.baseline >= 0) {
        tell_baseline(migrator, args.baseline);
    }
    if (args.only_status || args.dry_run) {
        return look(args, format, migrator);
    }
    if (args.baseline < 0) {
        migrator.check_others();
    }
    Sheet done = empty_sheet();
    try {
        migrator.apply(args.baseline, [&done](const MigrationStep &step) {
            add_row(done, step, state_name(MigrationState::applied));
            for (const std::string &warning : step.warnings) {
                std::cerr << "debros: warning: " << step.file->file << ", " << warning
                          << "\n";
            }
        });
    } catch (const Failure &) {
        if (done.rows() > 0) {
            print(format, done);
        }
        throw;
    }
    print(format, done);
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command command = app.command("migrate", "apply numbered SQL files, each one once");
    command
        .option("DIR", args->folder,
                "the folder with 001_users.sql, 002_orders.sql and so on")
        .required();
    command.flag("--status", args->only_status,
                 "only list all migrations, and show which were applied");
    command.flag("--dry-run", args->dry_run,
                 "only list the migrations that would be applied");
    command
        .option("--baseline", args->baseline,
                "only record the migrations up to this number, because another tool has "
                "applied them")
        .type("NUMBER");
    add_encoding_option(command, args->encoding);
    add_namespace_option(command, *args);
    add_strict_names_option(command, *args);
    add_client_options(command, *args);
    command.run(migrate, args);
}

} // namespace cli::cmd_migrate
