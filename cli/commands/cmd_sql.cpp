// query, tx: run SQL from the command line.
#include "commands/commands.hpp"
#include "encoding.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "load/dumped_keys.hpp"
#include "output/output.hpp"
#include "params.hpp"
#include "session.hpp"
#include "shell/run_sql.hpp"
#include "shell/shell.hpp"
#include "sqltext/script_file.hpp"
#include "sqltext/splitter.hpp"
#include "sqltext/sqlite3_script.hpp"
#include "sqltext/table_rebuild.hpp"

#include <algorithm>
#include <iostream>
#include <memory>

namespace cli::cmd_sql
{
namespace
{

struct Args : Options {
    std::string sql;
    std::vector<std::string> params;
    std::string file;
    std::string encoding;
};

int query(const Args &args)
{
    Format format = parse_format(args.format);
    parse_level(args.level);
    freshness_of(args);
    index_of(args);
    // "$(cat FILE)" keeps the byte order mark of the file.
    size_t mark = args.sql.rfind("\xef\xbb\xbf", 0) == 0 ? 3 : 0;
    auto statements = split_statements(std::string_view(args.sql).substr(mark));
    if (statements.empty()) {
        throw UsageError("the statement is empty");
    }
    if (statements.size() != 1) {
        throw UsageError("takes one statement, not " + std::to_string(statements.size()) +
                         "; `debros tx` runs several as one transaction");
    }
    check_argument(statements[0], "the statement",
                   "convert it with iconv, or use `debros tx --encoding NAME FILE`");
    std::vector<debros::Value> params;
    for (const auto &param : args.params) {
        params.push_back(parse_param(param));
    }
    Session session(args);
    print_statement(session, args, format, debros::Statement(statements[0], params));
    return exit_done;
}

std::string json_result(const debros::Rows &rows)
{
    std::string out = "{\"rows_affected\": " + std::to_string(rows.rows_affected) +
                      ", \"last_insert_id\": " + std::to_string(rows.last_insert_id);
    if (!rows.columns.empty()) {
        std::string array = render(Format::json, sheet_of(rows));
        array.pop_back();
        out += ", \"rows\": " + array;
    }
    return out + "}";
}

void print_transaction(Format format, const std::vector<debros::Rows> &results)
{
    std::string out;
    std::int64_t affected = 0;
    std::uint64_t index = results.empty() ? 0 : results[0].index;
    for (const auto &rows : results) {
        affected += rows.rows_affected;
        if (format == Format::json) {
            out += (out.empty() ? "" : ",\n ") + json_result(rows);
        } else if (format == Format::jsonl) {
            out += json_result(rows) + "\n";
        } else if (!rows.columns.empty()) {
            out += render(format, sheet_of(rows));
        }
    }
    if (format == Format::json) {
        out = "{\"index\": " + std::to_string(index) + ", \"results\": [" + out + "]}\n";
    } else if (format != Format::jsonl) {
        std::cerr << plural(results.size(), "statement") << ", "
                  << plural(affected, "row") << " affected, log index " << index << "\n";
    }
    write_stdout(out);
}

int shell(const Args &args)
{
    if (!args.sql.empty()) {
        return query(args);
    }
    parse_format(args.format);
    parse_level(args.level);
    Session session(args);
    return run_shell(session, args, args.encoding);
}

// bytes including comments; only 16 MiB of statements are allowed
const size_t max_script = 64 << 20;

std::string too_long(const std::string &file)
{
    return file + " is longer than a transaction can be (16 MiB): `debros load` reads "
                  "scripts of any size";
}

std::vector<ScriptStatement> read_script(const std::string &file,
                                         const std::string &encoding)
{
    std::string text = read_some(file, max_script + 1);
    if (text.size() > max_script) {
        throw Failure(exit_limit, too_long(file));
    }
    auto script = decode_script(text, file, encoding);
    DumpedKeys keys;
    for (ScriptStatement &statement : script) {
        std::string where = file + ", line " + std::to_string(statement.line) + ": ";
        try {
            statement.sql = keys.leave_out(statement.sql)
                                ? ""
                                : clustered_sql(std::move(statement.sql));
        } catch (const Failure &failure) {
            throw Failure(failure.code(), where + failure.what());
        }
    }
    script.erase(std::remove_if(script.begin(), script.end(),
                                [](const auto &s) { return s.sql.empty(); }),
                 script.end());
    return script;
}

// The number of the statement in the error also counts those that we have supplied.
std::string failure_in(const Script &script, const debros::Error &error)
{
    auto end = script.begin() + static_cast<std::ptrdiff_t>(error.statement());
    auto own = std::count_if(script.begin(), end, std::not_fn(is_supplied));
    std::string counted = "statement " + std::to_string(error.statement()) + ": ";
    std::string text = describe(error);
    if (text.compare(0, counted.size(), counted) == 0) {
        text.replace(0, counted.size(), "statement " + std::to_string(own) + ": ");
    }
    return "line " + std::to_string(std::prev(end)->line) + ": " + text;
}

int tx(const Args &args)
{
    Format format = parse_format(args.format);
    std::vector<debros::Statement> statements;
    auto script = read_script(args.file, args.encoding);
    Session session(args);
    auto [scripts, warnings] = keep_child_rows(std::move(script), session.sql(args.ns));
    script = std::move(scripts[0]);
    for (const auto &statement : script) {
        statements.emplace_back(statement.sql);
    }
    auto result = session.sql(args.ns).exec(std::move(statements)).wait();
    if (!result) {
        const auto &error = result.error();
        bool is_one = error.statement() >= 1 && error.statement() <= script.size();
        throw Failure(exit_code(error.err()),
                      is_one ? args.file + ", " + failure_in(script, error)
                      : error.reason() == DEBROS_REASON_TRANSACTION_TOO_LARGE
                          ? too_long(args.file)
                          : describe(error));
    }
    for (const std::string &warning : warnings[0]) {
        std::cerr << "debros: warning: " << args.file << ", " << warning << "\n";
    }
    std::vector<debros::Rows> all = std::move(result).value();
    std::vector<debros::Rows> results;
    for (size_t i = 0; i < all.size(); i++) {
        if (!is_supplied(script.at(i))) {
            results.push_back(std::move(all[i]));
        }
    }
    print_transaction(format, results);
    return exit_done;
}

void add_read_options(Command command, Options &options)
{
    command
        .option("--level", options.level,
                "consistency level of a read: linearizable (default), weak, strong, none "
                "or auto")
        .type("LEVEL");
    command
        .option("--freshness", options.freshness,
                "with --level none or auto: fail if the state of the node is older than "
                "this, for example 2s")
        .type("TIME")
        .warn_if_empty();
    command
        .option("--min-index", options.min_index,
                "for a read: wait until the node has applied this log entry; the output "
                "of a write contains its index")
        .type("INDEX");
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();

    Command command =
        app.command("sql", "start a shell for SQL, or run the statements from a pipe");
    command.option("SQL", args->sql, "run one statement instead");
    add_encoding_option(command, args->encoding);
    add_read_options(command, *args);
    add_namespace_option(command, *args);
    add_strict_names_option(command, *args);
    add_client_options(command, *args);
    command.run(shell, args);

    command = app.command("query", "run one SQL statement");
    command.option("SQL", args->sql, "the statement").required();
    command.option("PARAM", args->params, "values for the ? in the statement");
    command.footer(param_rule);
    add_read_options(command, *args);
    add_namespace_option(command, *args);
    add_strict_names_option(command, *args);
    add_client_options(command, *args);
    command.run(query, args);

    command = app.command("tx", "run the statements of a file as one transaction");
    command.option("FILE", args->file, "statements that end with ';'; - reads stdin")
        .required();
    add_encoding_option(command, args->encoding);
    add_namespace_option(command, *args);
    add_strict_names_option(command, *args);
    add_client_options(command, *args);
    command.run(tx, args);
}

} // namespace cli::cmd_sql
