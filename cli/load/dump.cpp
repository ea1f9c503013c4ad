#include "load/dump.hpp"

#include "process/work_folder.hpp"
#include "byte_text.hpp"
#include "files.hpp"
#include "load/dumped_keys.hpp"
#include "load/load_keys.hpp"
#include "load/real_literals.hpp"
#include "output/output.hpp"
#include "sqltext/sqlite3_script.hpp"

#include <csignal>
#include <functional>
#include <utility>

namespace cli
{
namespace
{

using Write = std::function<void(const std::string &)>;

// A value as an SQL literal, or a real number as it is. quote() stops at a zero byte.
std::string column_literal(const std::string &column)
{
    std::string type = "typeof(" + column + ")";
    return "CASE WHEN " + type + " = 'text' AND instr(" + column +
           ", char(0)) THEN 'CAST(x''' || hex(" + column + ") || ''' AS TEXT)' WHEN " +
           type + " = 'real' THEN " + column + " ELSE quote(" + column + ") END";
}

void write_rows(Database &source, const dbr_source_table &table, const Write &write)
{
    RealLiterals reals(source);
    std::string literals;
    for (size_t i = 0; i < table.n_columns; i++) {
        literals += (i > 0 ? ", " : "") + column_literal(table.columns[i]);
    }
    std::string insert =
        (table.kind == DBR_SOURCE_SHADOW ? DBR_SHADOW_INSERT : "INSERT INTO ") +
        quoted_name(table.name) + "(" + table.list + ") VALUES(";
    Cursor cursor = source.query("SELECT " + literals + " FROM " + table.from);
    while (cursor.next()) {
        std::string row = insert;
        for (int i = 0; i < cursor.size(); i++) {
            debros::Value cell = cursor.value(i);
            const double *real = std::get_if<double>(&cell.variant());
            row += i > 0 ? "," : "";
            row += real ? reals.of(*real) : script_literal(cell.as<std::string>());
        }
        write(row + ");\n");
    }
}

void write_keys(Database &source, std::int64_t clock, const Write &write)
{
    write("-- The keys and values, for `debros load`.\n");
    write(key_tables);
    for (Cursor cursor = read_keys(source, clock); cursor.next();) {
        write("INSERT INTO _debros_kv VALUES(X'" + hex(cursor.text(0)) + "',X'" +
              hex(cursor.text(1)) + "'," +
              (cursor.value(2).is_null() ? "NULL" : cursor.text(2)) + ");\n");
    }
}

// While it exists, a closed stdout is an exception. The program then ends with it.
class LateSigpipe
{
  public:
    LateSigpipe()
    {
        sigset_t one;
        sigemptyset(&one);
        sigaddset(&one, SIGPIPE);
        pthread_sigmask(SIG_BLOCK, &one, &before_);
    }
    LateSigpipe(const LateSigpipe &) = delete;
    ~LateSigpipe()
    {
        pthread_sigmask(SIG_SETMASK, &before_, nullptr);
    }

  private:
    sigset_t before_{};
};

// The text of a view or an index can end inside a comment.
std::string terminated(const std::string &sql)
{
    for (const char *end : {";\n", "\n;\n"}) {
        if (sqlite3_complete((sql + end).c_str()) != 0) {
            return sql + end;
        }
    }
    return sql + "*/;\n";
}

// The statement that makes this full-text index again from the table that has its texts.
// "": there is no such table, or the index would find other rows.
std::string rebuild_statement(Database &source, const dbr_source_table &table)
{
    bool is_fts5 = false;
    const std::string name = table.name;
    for (auto *t = table.next; t != nullptr && t->kind == DBR_SOURCE_SHADOW;
         t = t->next) {
        if (t->name == name + "_content") {
            return "";
        }
        is_fts5 = is_fts5 || t->name == name + "_config";
    }
    std::string insert = "INSERT INTO " + quoted_name(name) + "(" + quoted_name(name);
    std::string check = insert + (is_fts5 ? ", rank) VALUES ('integrity-check', 1)"
                                          : ") VALUES ('integrity-check')");
    std::string rebuild = insert + ") VALUES ('rebuild');\n";
    return source.try_run(check) && source.try_run(rebuild) ? rebuild : "";
}

// Shadow tables are the last resort: nobody can read or edit their rows.
void write_tables(Database &source, const dbr_source_table *table,
                  std::string &rebuilds, const Write &write)
{
    std::string rebuild;
    for (; table != nullptr; table = table->next) {
        if (table->create != nullptr) {
            write(terminated(table->create));
            bool is_derived = table->kind == DBR_SOURCE_DERIVED;
            rebuild = is_derived ? rebuild_statement(source, *table) : "";
            rebuilds += rebuild;
        }
        if (table->from != nullptr && rebuild.empty()) {
            write_rows(source, *table, write);
        }
    }
}

void write_statements(const dbr_source_statement *statement, const Write &write)
{
    for (; statement != nullptr; statement = statement->next) {
        write(terminated(statement->sql));
    }
}

const char *const triggers_on_shadows =
    "SELECT 1 FROM sqlite_schema WHERE type = 'trigger' AND tbl_name COLLATE NOCASE IN "
    "(SELECT name FROM temp.pragma_table_list WHERE type = 'shadow')";

bool has_broken_foreign_key(Database &source)
{
    const char *check = "PRAGMA foreign_key_check";
    source.run("PRAGMA cache_size = -32768"); // it looks up parents in any order
    // SQLite cannot prepare it if the columns of a parent are no longer unique.
    return !source.try_run(std::string("EXPLAIN ") + check) || source.query(check).next();
}

void write_database(Database &source, const Write &write)
{
    Schema schema = source.schema();
    std::string rebuilds;
    if (has_broken_foreign_key(source)) {
        write(std::string(orphans_mark) + "PRAGMA foreign_keys=OFF;\n");
    }
    write_tables(source, schema->tables, rebuilds, write);
    write_statements(schema->views, write);
    write_tables(source, schema->virtual_tables, rebuilds, write);
    write_statements(schema->indexes, write);
    write(rebuilds);
    write_statements(schema->settings, write);
    // A full-text table keeps new words in memory until a savepoint or the commit.
    if (!source.texts(triggers_on_shadows).empty()) {
        write("SAVEPOINT words;\nRELEASE words;\n");
    }
    write_statements(schema->triggers, write);
}

} // namespace

void dump_namespace(debros::Node &node, const std::string &ns, bool with_keys)
{
    LateSigpipe until_the_folder_is_gone;
    WorkFolder folder;
    debros::Backup backup;
    backup.path = folder.new_path();
    backup.ns = ns;
    node.backup(backup);
    dump_backup(backup.path, node.ns(ns).kv(), with_keys);
}

void dump_backup(const std::string &path, const debros::Kv &kv, bool with_keys)
{
    const size_t piece = 64 << 10;
    Database source = Database::open_to_write(path);
    source.defend();
    with_keys = with_keys && count_keys(source) > 0;
    std::int64_t clock = with_keys ? present_clock(source, kv) : 0;
    std::string text(dump_beginning);
    auto write = [&text](const std::string &sql) {
        text += sql;
        if (text.size() >= piece) {
            write_stdout(std::exchange(text, ""));
        }
    };
    write_database(source, write);
    if (with_keys) {
        write_keys(source, clock, write);
    }
    write_stdout(text + "COMMIT;\n");
}

} // namespace cli
