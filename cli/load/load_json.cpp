#include "load/load_json.hpp"

#include "encoding.hpp"
#include "errors.hpp"
#include "load/json_columns.hpp"
#include "output/progress.hpp"
#include "sqltext/splitter.hpp"

#include <algorithm>

namespace cli
{
namespace
{

// In a default, SQLite takes a name for a text: DEFAULT none, DEFAULT [none].
std::string default_expression(const std::string &sql)
{
    static const char *const values[] = {
        "NULL", "TRUE", "FALSE", "CURRENT_DATE", "CURRENT_TIME", "CURRENT_TIMESTAMP"};
    SqlToken token = next_token(sql);
    bool is_name = token.kind == SqlToken::name;
    bool is_word = token.kind == SqlToken::word && (sql[0] < '0' || sql[0] > '9') &&
                   std::count(std::begin(values), std::end(values), upper_case(sql)) == 0;
    if (token.text.size() < sql.size() || !(is_name || is_word)) {
        return "(" + sql + "\n)"; // it may end with a comment
    }
    std::string text = "'";
    for (char c : is_name ? sql.substr(1, sql.size() - 2) : sql) {
        text.append(c == '\'' ? 2 : 1, c);
    }
    return text + "'";
}

// Reads the file twice: for the columns, and for the rows.
class JsonLoader
{
  public:
    JsonLoader(TextFile &file, const FileOptions &options,
               std::vector<std::string> &notes)
        : file_(file), options_(options), notes_(notes)
    {
        file_.keep();
    }

    Database run(bool is_lines, const std::string &caller)
    {
        is_wrapped_ = !is_lines;
        try {
            study();
        } catch (const JsonReader::NotWrapped &) {
            is_wrapped_ = false;
            study();
        }
        Database database = Database::temporary();
        database.define_constant("debros_caller", caller);
        insert_rows(database, columns_.finish(options_, notes_));
        return database;
    }

  private:
    template <typename Take> void read_objects(const char *what, Take take)
    {
        file_.rewind();
        Progress progress(what, file_.size());
        JsonReader reader(
            [&](std::string &text) {
                progress.reach(file_.done());
                return file_.more(text);
            },
            is_wrapped_, options_.encoding.empty() ? "UTF-8" : options_.encoding);
        for (JsonObject object; reader.next(object);) {
            take(object, reader);
        }
    }

    void study()
    {
        std::string note;
        std::uint64_t objects = 0;
        columns_ = JsonColumns();
        read_objects("checking", [&](const JsonObject &object, const JsonReader &reader) {
            if (++objects == 1 && is_wrapped_ &&
                find_column(options_, reader.wrapper())) {
                throw JsonReader::NotWrapped();
            }
            if (objects == 1) {
                note = is_wrapped_ ? "the rows are the objects in the field " +
                                         excerpt(reader.wrapper())
                                   : note_on_single(object);
            }
            columns_.add(object, reader.line());
        });
        if (!note.empty() && (is_wrapped_ || objects == 1)) {
            notes_.push_back(note);
        }
    }

    // For {"total": 2, "items": [{...}, {...}]}.
    static std::string note_on_single(const JsonObject &object)
    {
        for (const JsonField &field : object) {
            if (field.kind == JsonField::nested && field.text.rfind("[{", 0) == 0) {
                return "it has one object, which becomes one row. If the rows are in the "
                       "field " +
                       excerpt(field.name) + ", select it with jq";
            }
        }
        return "";
    }

    // Column i has the parameter 2i + 1 for its value. Parameter 2i + 2 says that the
    // object lacks the field.
    static std::string value_sql(const JsonColumn &column, size_t i)
    {
        std::string value = "?" + std::to_string(2 * i + 1);
        return column.default_sql.empty()
                   ? value
                   : "iif(?" + std::to_string(2 * i + 2) + ", " +
                         default_expression(column.default_sql) + ", " + value + ")";
    }

    void insert_rows(Database &database, const std::vector<JsonColumn> &columns)
    {
        static const char *const types[] = {"", " INTEGER", " REAL", " TEXT", " BLOB"};
        std::string names, values, table = quoted_name(options_.table);
        for (size_t i = 0; i < columns.size(); i++) {
            names += (i ? ", " : "") + quoted_name(columns[i].name) +
                     types[static_cast<size_t>(columns[i].type)];
            values += (i ? ", " : "") + value_sql(columns[i], i);
        }
        database.run("BEGIN; CREATE TABLE " + table + "(" + names + ")");
        Cursor insert =
            database.query("INSERT INTO " + table + " VALUES(" + values + ")");
        JsonRow row;
        const debros::Value null;
        read_objects("reading", [&](const JsonObject &object, const JsonReader &reader) {
            columns_.fill(row, object, reader.line());
            for (size_t i = 0; i < row.size(); i++) {
                int at = static_cast<int>(2 * i + 1);
                insert.bind(at, row[i] ? *row[i] : null);
                if (!columns[i].default_sql.empty()) {
                    insert.bind(at + 1, std::int64_t{!row[i]});
                }
            }
            insert.next();
            insert.reset();
        });
        database.run("COMMIT");
    }

    TextFile &file_;
    const FileOptions &options_;
    std::vector<std::string> &notes_;
    JsonColumns columns_;
    bool is_wrapped_ = false;
};

} // namespace

Database read_json(TextFile &file, const FileOptions &options, bool is_lines,
                   const std::string &caller, std::vector<std::string> &notes)
{
    return JsonLoader(file, options, notes).run(is_lines, caller);
}

} // namespace cli
