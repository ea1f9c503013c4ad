#include "load/dump.hpp"

#include "byte_text.hpp"
#include "files.hpp"
#include "load/dumped_keys.hpp"
#include "load/load_keys.hpp"
#include "load/load_schema.hpp"
#include "output/output.hpp"
#include "sqltext/sqlite3_script.hpp"

#include <cstdlib>
#include <filesystem>
#include <functional>
#include <utility>

namespace cli
{
namespace
{

// A value as an SQL literal. SQLite's quote() stops at a zero byte and writes "Inf".
std::string column_literal(const std::string &column)
{
    std::string type = "typeof(" + column + ")";
    return "CASE WHEN " + type + " = 'text' AND instr(" + column +
           ", char(0)) THEN 'CAST(x''' || hex(" + column + ") || ''' AS TEXT)' WHEN " +
           type + " = 'real' AND abs(" + column + ") = 9e999 THEN iif(" + column +
           " > 0, '9e999', '-9e999') ELSE quote(" + column + ") END";
}

void write_rows(Database &source, const LoadTable &table,
                const std::function<void(const std::string &)> &write)
{
    std::string literals, names;
    for (const auto &column : table.all) {
        literals += (literals.empty() ? "" : ", ") + column_literal(column);
        names += (names.empty() ? "" : ", ") + column;
    }
    std::string insert =
        "INSERT INTO " + quoted_name(table.name) + "(" + names + ") VALUES(";
    Cursor cursor =
        source.query("SELECT " + literals + " FROM " + quoted_name(table.name));
    while (cursor.next()) {
        std::string row = insert;
        for (int i = 0; i < cursor.size(); i++) {
            row += (i ? "," : "") + script_literal(cursor.text(i));
        }
        write(row + ");\n");
    }
}

void write_keys(Database &source, std::int64_t clock,
                const std::function<void(const std::string &)> &write)
{
    write("-- The keys and values, for `debros load`.\n");
    write(key_tables);
    for (Cursor cursor = read_keys(source, clock); cursor.next();) {
        write("INSERT INTO _debros_kv VALUES(X'" + hex(cursor.text(0)) + "',X'" +
              hex(cursor.text(1)) + "'," +
              (cursor.value(2).is_null() ? "NULL" : cursor.text(2)) + ");\n");
    }
}

// A folder that is deleted with its content.
class TemporaryFolder
{
  public:
    TemporaryFolder()
        : path_((std::filesystem::temp_directory_path() / "debros-XXXXXX").string())
    {
        if (!::mkdtemp(path_.data())) {
            throw_errno("make a folder", path_);
        }
    }
    TemporaryFolder(const TemporaryFolder &) = delete;
    ~TemporaryFolder()
    {
        std::error_code error;
        std::filesystem::remove_all(path_, error);
    }
    const std::string &path() const
    {
        return path_;
    }

  private:
    std::string path_;
};

void write_tables(Database &source,
                  const std::function<void(const std::string &)> &write)
{
    LoadSchema schema = read_schema(source);
    for (const LoadTable &table : schema.tables) {
        if (table.is_copied) {
            write(table.original + ";\n");
            write_rows(source, table, write);
        }
    }
    for (const auto &sql : schema.indexes) {
        write(sql + ";\n");
    }
    for (const auto &statement : schema.last) {
        write(statement.sql + ";\n");
    }
}

} // namespace

void dump_namespace(debros::Node &node, const std::string &ns, bool with_keys)
{
    TemporaryFolder folder;
    debros::Backup backup;
    backup.path = folder.path() + "/dump.db";
    backup.ns = ns;
    node.backup(backup);
    dump_backup(backup.path, node.ns(ns).kv(), with_keys);
}

void dump_backup(const std::string &path, const debros::Kv &kv, bool with_keys)
{
    const size_t piece = 64 << 10;
    Database source = Database::open(path);
    with_keys = with_keys && count_keys(source) > 0;
    std::int64_t clock = with_keys ? present_clock(source, kv) : 0;
    std::string text = "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n";
    auto write = [&text](const std::string &sql) {
        text += sql;
        if (text.size() >= piece) {
            write_stdout(std::exchange(text, ""));
        }
    };
    write_tables(source, write);
    if (with_keys) {
        write_keys(source, clock, write);
    }
    write_stdout(text + "COMMIT;\n");
}

} // namespace cli
