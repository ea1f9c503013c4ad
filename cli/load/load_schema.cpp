#include "load/load_schema.hpp"

#include "errors.hpp"

#include <algorithm>
#include <random>

namespace cli
{
namespace
{

// Different each time, so that two loads at the same time do not use the same names.
std::string staging_prefix()
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz";
    std::random_device random;
    std::string name = "_load_"; // see db/script.h
    for (int i = 0; i < 8; i++) {
        name += letters[random() % 26];
    }
    return name + "_";
}

std::string literal(const std::string &text)
{
    std::string out = "'";
    for (char c : text) {
        out += c == '\'' ? "''" : std::string(1, c);
    }
    return out + "'";
}

std::string lower(std::string text)
{
    std::transform(text.begin(), text.end(), text.begin(), [](unsigned char c) {
        return static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
    });
    return text;
}

// A full-text index on the rows of another table; it is created again after loading.
bool is_external(const std::string &sql)
{
    std::string text = lower(sql);
    text.erase(std::remove_if(text.begin(), text.end(),
                              [](char c) { return c == ' ' || c == '\n' || c == '\t'; }),
               text.end());
    if (text.find(",content=''") != text.npos ||
        text.find(",content=\"\"") != text.npos) {
        throw Failure(exit_failed,
                      "a full text index without content cannot be read: " + sql);
    }
    return text.find("usingfts") != text.npos && text.find(",content=") != text.npos;
}

struct TableKind {
    std::string name;
    std::string type; // table, virtual, shadow or view
    bool has_rowid;
};

std::vector<TableKind> kinds_of(Database &source)
{
    std::vector<TableKind> kinds;
    Cursor cursor = source.query(
        "SELECT l.name, l.type, l.wr FROM pragma_table_list l JOIN "
        "sqlite_schema s ON s.name = l.name WHERE l.schema = 'main' "
        "AND l.name NOT LIKE 'sqlite\\_%' ESCAPE '\\' AND l.name NOT GLOB '_debros_*' "
        "ORDER BY s.rowid");
    while (cursor.next()) {
        kinds.push_back({cursor.text(0), cursor.text(1), cursor.integer(2) == 0});
    }
    return kinds;
}

// A name for the row id in SQL; "": the row id is a column, or there is none.
std::string rowid_of(Database &source, const TableKind &kind, const std::string &create,
                     std::vector<std::string> &columns)
{
    std::string table = literal(kind.name);
    columns = source.texts("SELECT name FROM pragma_table_xinfo(" + table +
                           ") WHERE hidden = 0 ORDER BY cid");
    auto keys = source.texts("SELECT lower(type) FROM pragma_table_info(" + table +
                             ") WHERE pk > 0");
    bool is_tree = lower(create).find("rtree") != create.npos && kind.type == "virtual";
    if (!kind.has_rowid || is_tree || (keys.size() == 1 && keys[0] == "integer")) {
        return "";
    }
    for (const char *name : {"rowid", "_rowid_", "oid"}) {
        if (std::none_of(columns.begin(), columns.end(),
                         [&](const std::string &c) { return same_name(c, name); })) {
            return name;
        }
    }
    return "";
}

void describe_rows(Database &source, const TableKind &kind, LoadTable &table)
{
    std::vector<std::string> columns;
    std::string rowid = rowid_of(source, kind, table.create, columns);
    std::string names, all = rowid;
    if (!rowid.empty()) {
        table.all.push_back(rowid);
    }
    for (const auto &column : columns) {
        table.all.push_back(quoted_name(column));
        names += (names.empty() ? "" : ", ") + quoted_name(column);
        all += (all.empty() ? "" : ", ") + quoted_name(column);
    }
    table.columns = "(" + names + ")";
    table.select = "SELECT " + all + " FROM " + quoted_name(kind.name);
    table.insert = "INSERT INTO " + quoted_name(table.staging) + "(" + all + ") VALUES ";
}

// Lets SQLite itself rename the tables, so that the statements of the schema change
// correctly.
void rename(Database &model, LoadTable &table)
{
    model.run("ALTER TABLE " + quoted_name(table.name) + " RENAME TO " +
              quoted_name(table.staging));
    std::string of = " FROM sqlite_schema WHERE tbl_name = " + literal(table.staging) +
                     " AND sql IS NOT NULL AND type = ";
    table.create = model.texts("SELECT sql" + of + "'table'").at(0);
    table.indexes = model.texts("SELECT sql" + of + "'index' ORDER BY rowid");
}

// Keeps the settings of FTS5 tables, such as the weights of their columns. Only those
// that every supported SQLite knows.
void keep_search_settings(Database &source, LoadSchema &schema)
{
    for (const auto &name : source.texts(
             "SELECT t.name FROM pragma_table_list t JOIN pragma_table_list c ON "
             "c.name = t.name || '_config' WHERE t.type = 'virtual' AND "
             "c.type = 'shadow'")) {
        for (const auto &values :
             source.texts("SELECT quote(k) || ', ' || quote(v) FROM " +
                          quoted_name(name + "_config") +
                          " WHERE k IN ('rank', 'pgsz', 'automerge', 'usermerge', "
                          "'crisismerge', 'hashsize')")) {
            schema.last.emplace_back("INSERT INTO " + quoted_name(name) + "(" +
                                     quoted_name(name) + ", rank) VALUES (" + values +
                                     ")");
        }
    }
}

// Keeps the counters of AUTOINCREMENT, so that ids of deleted rows are not used again.
void keep_sequences(Database &source, LoadSchema &schema)
{
    if (source.texts("SELECT name FROM sqlite_schema WHERE name = 'sqlite_sequence'")
            .empty()) {
        return;
    }
    Cursor cursor = source.query("SELECT name, seq FROM sqlite_sequence");
    while (cursor.next()) {
        std::string name = literal(cursor.text(0));
        schema.last.emplace_back("DELETE FROM sqlite_sequence WHERE name = " + name);
        schema.last.emplace_back("INSERT INTO sqlite_sequence VALUES (" + name + ", " +
                                 cursor.text(1) + ")");
    }
}

} // namespace

LoadSchema read_schema(Database &source)
{
    LoadSchema schema;
    std::string prefix = staging_prefix();
    Database model = Database::temporary();
    model.run("PRAGMA foreign_keys = OFF; PRAGMA legacy_alter_table = ON");
    for (const TableKind &kind : kinds_of(source)) {
        if (kind.type != "table" && kind.type != "virtual") {
            continue;
        }
        LoadTable table;
        table.name = kind.name;
        table.staging = prefix + std::to_string(schema.tables.size() + 1);
        std::string of = " FROM sqlite_schema WHERE tbl_name = " + literal(kind.name) +
                         " AND sql IS NOT NULL AND type = ";
        table.original = table.create = source.texts("SELECT sql" + of + "'table'").at(0);
        table.is_copied = kind.type == "table" || !is_external(table.create);
        if (table.is_copied) {
            model.run(table.create);
            for (const auto &index : source.texts("SELECT sql" + of + "'index'")) {
                model.run(index);
                schema.indexes.push_back(index);
            }
            describe_rows(source, kind, table);
            rename(model, table);
        } else {
            schema.last.emplace_back(table.create);
            schema.last.emplace_back("INSERT INTO " + quoted_name(kind.name) + "(" +
                                     quoted_name(kind.name) + ") VALUES ('rebuild')");
        }
        schema.tables.push_back(std::move(table));
    }
    keep_search_settings(source, schema);
    keep_sequences(source, schema);
    for (const auto &sql : source.texts("SELECT sql FROM sqlite_schema WHERE type IN "
                                        "('view', 'trigger') ORDER BY rowid")) {
        schema.last.emplace_back(sql);
    }
    for (std::string pragma : {"PRAGMA user_version", "PRAGMA application_id"}) {
        Cursor number = source.query(pragma);
        if (number.next() && number.integer(0) != 0) {
            schema.last.emplace_back(pragma + " = " + number.text(0));
        }
    }
    return schema;
}

} // namespace cli
