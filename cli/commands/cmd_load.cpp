// load, dump: copy a file of any size into a namespace, and write a namespace as an SQL
// script.
#include "process/work_folder.hpp"
#include "commands/commands.hpp"
#include "deadline.hpp"
#include "errors.hpp"
#include "load/dump.hpp"
#include "load/load.hpp"
#include "load/load_source.hpp"
#include "output/output.hpp"
#include "process/signals.hpp"
#include "restore_warning.hpp"
#include "session.hpp"

#include <iostream>
#include <memory>

namespace cli::cmd_load
{
namespace
{

struct Args : Options {
    std::string path;
    FileOptions file;
    bool no_keys = false;
};

int load_file(const Args &args)
{
    Format format = parse_format(args.format);
    LoadSource source(args.path, args.file);
    Session session(args);
    std::vector<std::string> notes;
    Database database =
        source.read(session.sql(args.ns), session.node().peer_id(), notes);
    for (const std::string &note : notes) {
        std::cerr << "debros: load: " << note << "\n";
    }
    note_interrupt();
    Loaded loaded = load(
        session.node(), args.ns, database,
        {source.is_table(), !args.no_keys, long_write_timeout(args), source.asked()});
    warn_of_consumers_and_seals(database, args.ns);
    if (format == Format::table) {
        std::cerr << plural(loaded.tables, "table") << ", " << plural(loaded.rows, "row")
                  << (loaded.keys > 0 ? ", " + plural(loaded.keys, "key") : "")
                  << " loaded, log index " << loaded.index << "\n";
        return exit_done;
    }
    Sheet record{{"tables", "rows", "index"},
                 {integer(loaded.tables), integer(loaded.rows), integer(loaded.index)}};
    if (loaded.keys > 0) {
        record.columns.push_back("keys");
        record.cells.push_back(integer(loaded.keys));
    }
    write_stdout(render_record(format, record));
    return exit_done;
}

int dump(const Args &args)
{
    remove_work_folders_on_signal();
    Session session(args);
    dump_namespace(session.node(), args.ns, !args.no_keys);
    return exit_done;
}

void add_csv_options(Command command, FileOptions &file)
{
    command
        .option("--delimiter", file.delimiter,
                "the delimiter of a CSV file: one character, or tab (default: detected "
                "from the first lines)")
        .type("CHAR");
    command
        .option("--decimal", file.decimal,
                "the decimal mark of the numbers in a CSV file: . or , (default: "
                "detected from the numbers)")
        .type("MARK");
    command
        .option("--skip", file.skip,
                "leave out the first N lines of a CSV file, for example a title")
        .type("N");
    command.flag("--no-header", file.no_header,
                 "a CSV file has no line with names: its cells fill the columns of the "
                 "table in order, or column_1, column_2 and so on");
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command command = app.command(
        "load", "load an SQL script, an SQLite database, CSV or JSON of any size");
    command
        .option("FILE", args->path,
                "a script from dump or from .dump of sqlite3, a database file, a CSV "
                "file, a JSON array of objects, or JSON Lines; - reads stdin")
        .required();
    command
        .option("--table", args->file.table,
                "the table for CSV or JSON, new or existing (default: the name of the "
                "file)")
        .type("NAME");
    add_csv_options(command, args->file);
    add_encoding_option(command, args->file.encoding);
    command.flag("--no-keys", args->no_keys, "leave out the keys and values");
    add_namespace_option(command, *args);
    add_client_options(command, *args);
    command.run(load_file, args);

    command =
        app.command("dump", "write the tables and keys of a namespace as an SQL script");
    command.footer(
        "`debros load` and sqlite3 read it. It needs room in TMPDIR. The roles "
        "and settings of the namespace are not in it: `debros ns show` prints "
        "them.");
    command.flag("--no-keys", args->no_keys, "leave out the keys and values");
    add_namespace_option(command, *args);
    add_client_options(command, *args);
    command.run(dump, args);
}

} // namespace cli::cmd_load
