// schema: prints the tables, views, indexes and triggers of a namespace.
#include "commands/commands.hpp"
#include "errors.hpp"
#include "schema.hpp"
#include "session.hpp"

#include <memory>

namespace cli::cmd_schema
{
namespace
{

struct Args : Options {
    std::string table;
    bool as_sql = false;
};

int schema(const Args &args)
{
    Format format = parse_format(args.format);
    Session session(args);
    debros::Rows rows = session.sql(args.ns).schema().get();
    if (!args.table.empty()) {
        rows = schema_like(rows, args.table);
        if (rows.empty()) {
            throw Failure(exit_not_found, "the namespace " + args.ns +
                                              " has no table or view " + args.table);
        }
    }
    bool for_people = format == Format::table || format == Format::box ||
                      format == Format::markdown;
    Sheet sheet = for_people ? schema_sheet(rows) : sheet_of(rows);
    sheet.is_sql_result = false;
    write_stdout(args.as_sql ? schema_script(rows) : render(format, sheet));
    return exit_done;
}

} // namespace

void add_commands(Command app)
{
    auto args = std::make_shared<Args>();
    Command command = app.command("schema", "list tables with their columns and indexes");
    command.option("TABLE", args->table,
                   "only this table or view; % stands for any text");
    command.flag("--sql", args->as_sql, "print the statements that create them");
    add_namespace_option(command, *args);
    add_client_options(command, *args);
    command.run(schema, args);
}

} // namespace cli::cmd_schema
