// load, dump: copy a file of any size into a namespace, and write a namespace as an SQL
// script.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "load/dump.hpp"
#include "load/load.hpp"
#include "load/load_source.hpp"
#include "output.hpp"
#include "session.hpp"
#include "signals.hpp"

#include <iostream>
#include <memory>

namespace cli
{
namespace
{

struct Args : Options {
    std::string file;
    CsvOptions csv;
};

SourceKind chosen_kind(const Args &args)
{
    bool is_csv = !args.csv.table.empty() || !args.csv.delimiter.empty() ||
                  !args.csv.decimal.empty();
    SourceKind kind = kind_of(args.file);
    if (kind == SourceKind::database && (is_csv || !args.csv.encoding.empty())) {
        throw UsageError(
            args.file +
            " is an SQLite database: the flags for text files cannot be used with it");
    }
    return is_csv ? SourceKind::csv : kind;
}

int load_file(const Args &args)
{
    Format format = parse_format(args.format);
    SourceKind kind = chosen_kind(args);
    CsvOptions csv = args.csv;
    if (csv.table.empty()) {
        csv.table = table_of(args.file);
    }
    Session session(args);
    debros::Sql target = session.sql(args.ns);
    if (kind == SourceKind::csv) {
        csv.columns = declared_columns(target, csv.table);
    }
    std::vector<std::string> notes;
    Database source = read_source(args.file, kind, csv, session.node().peer_id(), notes);
    for (const std::string &note : notes) {
        std::cerr << "debros: load: " << note << "\n";
    }
    note_interrupt();
    Loaded loaded = load(target, source, kind == SourceKind::csv);
    if (format == Format::table) {
        std::cerr << plural(loaded.tables, "table") << ", " << plural(loaded.rows, "row")
                  << " loaded, log index " << loaded.index << "\n";
    } else {
        write_stdout(render_record(format, {{"tables", "rows", "index"},
                                            {integer(loaded.tables), integer(loaded.rows),
                                             integer(loaded.index)}}));
    }
    return exit_done;
}

int dump(const Options &args)
{
    Session session(args);
    dump_namespace(session.node(), args.ns);
    return exit_done;
}

} // namespace

void add_load_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command command = app.command(
        "load", "load an SQL script, an SQLite database or a CSV file of any size");
    command
        .option("FILE", args->file,
                "a script from .dump of sqlite3, a database file, or a CSV file whose "
                "first line has the column names; - reads a script from stdin")
        .required();
    command
        .option(
            "--table", args->csv.table,
            "the table for a CSV file, new or existing (default: the name of the file)")
        .type("NAME");
    command
        .option("--delimiter", args->csv.delimiter,
                "the delimiter of a CSV file: one character, or tab (default: detected "
                "from the first lines)")
        .type("CHAR");
    command
        .option("--decimal", args->csv.decimal,
                "the decimal mark of the numbers in a CSV file: . or , (default: "
                "detected from the numbers)")
        .type("MARK");
    command
        .option("--encoding", args->csv.encoding,
                "the encoding of a CSV file or script, if it is not UTF-8 or UTF-16, for "
                "example WINDOWS-1252; `iconv --list` prints all names")
        .type("NAME");
    add_namespace_option(command, *args);
    add_client_options(command, *args);
    command.run(load_file, args);

    auto options = std::make_shared<Options>();
    command = app.command("dump", "write a namespace as an SQL script");
    command.footer("`debros load` and sqlite3 read it. It needs room in TMPDIR.");
    add_namespace_option(command, *options);
    add_client_options(command, *options);
    command.run(dump, options);
}

} // namespace cli
