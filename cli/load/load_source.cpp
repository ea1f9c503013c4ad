#include "load/load_source.hpp"

#include "encoding.hpp"
#include "errors.hpp"
#include "load/json_reader.hpp"
#include "load/load_csv.hpp"
#include "load/load_json.hpp"
#include "load/load_script.hpp"
#include "sqltext/splitter.hpp"

#include <algorithm>
#include <array>
#include <filesystem>

namespace cli
{
namespace
{

using std::string_literals::operator""s;

// Recognizes files that users try to load but have to convert first.
void check_beginning(const std::string &path, const std::string &bytes)
{
    static const struct {
        std::string bytes;
        const char *advice;
    } others[] = {
        {"PK\x03\x04", " is a workbook or another archive: save the sheet as CSV"},
        {"\xd0\xcf\x11\xe0", " is a workbook: save the sheet as CSV"},
        {"\x1f\x8b", " is compressed: `gunzip` it first"},
        {"\x28\xb5\x2f\xfd", " is compressed: `unzstd` it first"},
        {"\xfd"s + "7zXZ", " is compressed: `unxz` it first"},
        {"BZh", " is compressed: `bunzip2` it first"},
        {"PGDMP", " is a dump in PostgreSQL's own format"},
    };
    for (const auto &other : others) {
        if (bytes.compare(0, other.bytes.size(), other.bytes) == 0) {
            throw UsageError(path + other.advice);
        }
    }
}

// Whether the text begins like SQL and not like a header with column names.
bool is_sql(const std::string &text)
{
    static const char *const words[] = {
        "ALTER",   "ANALYZE", "ATTACH",  "BEGIN",     "COMMIT", "CREATE",
        "DELETE",  "DROP",    "END",     "EXPLAIN",   "INSERT", "PRAGMA",
        "REINDEX", "RELEASE", "REPLACE", "SAVEPOINT", "SELECT", "SET",
        "UPDATE",  "VACUUM",  "VALUES",  "WITH"};
    Piece piece = first_piece(text);
    std::string word = first_keyword(std::string_view(text).substr(piece.begin));
    return piece.size == 0 || text[piece.begin] == '.' || text[piece.begin] == '#' ||
           std::any_of(std::begin(words), std::end(words),
                       [&](const char *known) { return word == known; });
}

std::string first_text(const std::string &bytes)
{
    const size_t enough = 4096;
    std::string text;
    Decoder decoder;
    decoder.add(std::string_view(bytes).substr(0, enough), text);
    decoder.finish(text);
    return text;
}

// `create` is the statement of a virtual table.
bool is_searched(std::string_view create, const std::string &column)
{
    std::array<std::string, 3> last; // tokens, in capitals
    const std::string name = upper_case(column);
    bool is_full_text = false;
    for (SqlToken token; (token = session::take_token(create)).kind != SqlToken::end;) {
        bool is_quoted = token.kind == SqlToken::name || token.kind == SqlToken::string;
        std::string text =
            is_quoted ? session::text_in_quotes(token.text) : std::string(token.text);
        last = {last[1], last[2], upper_case(text)};
        is_full_text |= last[1] == "USING" && last[2].rfind("FTS", 0) == 0;
        if ((last[1] == name && last[2] == "UNINDEXED") ||
            (last[0] == "NOTINDEXED" && last[2] == name)) {
            return false;
        }
    }
    return is_full_text;
}

std::vector<DeclaredColumn> declared_columns(const debros::Sql &target,
                                             const std::string &table)
{
    const char *sql =
        "SELECT name, type, coalesce(dflt_value, ''), coalesce((SELECT sql FROM "
        "sqlite_schema AS s WHERE s.name = ?1 COLLATE NOCASE AND s.type = 'table' AND "
        "rootpage = 0), '') FROM temp.pragma_table_info(?1)";
    std::vector<DeclaredColumn> columns;
    for (const auto &row : target.query({sql, {table}}).get()) {
        const std::string &name = row[0].as<std::string>();
        columns.push_back({name, row[1].as<std::string>(), row[2].as<std::string>(),
                           is_searched(row[3].as<std::string>(), name)});
    }
    return columns;
}

} // namespace

LoadSource::LoadSource(const std::string &path, FileOptions options)
    : path_(path), ending_(upper_case(std::filesystem::path(path).extension().string())),
      options_(std::move(options)), file_(path, options_.encoding), kind_(find_kind())
{
    if (options_.table.empty()) {
        options_.table =
            path == "-" ? "stdin" : std::filesystem::path(path).stem().string();
    }
    if (is_table()) {
        check_argument(options_.table, "the name of the table", "use another --table");
    }
}

LoadSource::Kind LoadSource::find_kind()
{
    std::error_code error;
    bool is_pipe = path_ == "-" || !std::filesystem::is_regular_file(path_, error);
    bool has_csv_flag = !options_.delimiter.empty() || !options_.decimal.empty() ||
                        options_.skip > 0 || options_.no_header;
    bool is_table = has_csv_flag || !options_.table.empty();
    const std::string &bytes = file_.head();
    const std::string magic = "SQLite format 3\0"s;
    // A database that is cut inside these words must not pass for the header of a CSV.
    bool is_cut = !bytes.empty() && magic.compare(0, bytes.size(), bytes) == 0 &&
                  !is_table && ending_ != ".CSV";
    if (is_cut || bytes.compare(0, magic.size(), magic) == 0) {
        if (is_pipe || is_table || !options_.encoding.empty()) {
            throw UsageError(named("it is an SQLite database: ") +
                             (is_pipe
                                  ? "it must be a file, not a pipe"
                                  : "the flags for text files cannot be used with it"));
        }
        return Kind::database;
    }
    check_beginning(path_ == "-" ? "stdin" : path_, bytes);
    std::string text = first_text(bytes);
    bool is_csv = ending_ == ".CSV" || ending_ == ".TSV" || ending_ == ".TAB";
    bool is_json = ending_ == ".JSON" || ending_ == ".JSONL" || ending_ == ".NDJSON";
    // The first cell of a CSV may be [1], or JSON if there is no header.
    bool may_be_json = is_csv ? !has_csv_flag && text.find("\":") != text.npos
                              : options_.delimiter.empty();
    if (is_json || (may_be_json && looks_like_json(text))) {
        if (has_csv_flag) {
            throw UsageError(named("it is JSON: --delimiter, --decimal, --skip and "
                                   "--no-header are for CSV files"));
        }
        return Kind::json;
    }
    bool is_dump = text.rfind("PRAGMA foreign_keys=OFF;", 0) == 0;
    if (is_table && !is_csv && !has_csv_flag &&
        (is_dump || (ending_ == ".SQL" && is_sql(text)))) {
        throw UsageError(named("it is an SQL script, which names its tables itself: "
                               "leave out the table, or give --delimiter if it is CSV"));
    }
    return is_csv || is_table || (!is_pipe && ending_ != ".SQL" && !is_sql(text))
               ? Kind::csv
               : Kind::script;
}

std::string LoadSource::named(const std::string &message) const
{
    bool is_named = path_ != "-" && message.find(" " + path_ + ":") != message.npos;
    return is_named ? message
                    : (path_ == "-" ? "stdin" : path_) +
                          (message.compare(0, 5, "line ") == 0 ? ", " : ": ") + message;
}

Database LoadSource::read(const debros::Sql &target, const std::string &caller,
                          std::vector<std::string> &notes)
{
    if (kind_ == Kind::database) {
        return Database::open(path_);
    }
    if (is_table()) {
        options_.columns = declared_columns(target, options_.table);
    }
    try {
        bool is_lines = ending_ == ".JSONL" || ending_ == ".NDJSON";
        Database database = kind_ == Kind::csv ? read_csv(file_, options_, notes)
                            : kind_ == Kind::json
                                ? read_json(file_, options_, is_lines, caller, notes)
                                : run_script(file_, caller, asked_);
        for (std::string &note : notes) {
            note = named(note);
        }
        return database;
    } catch (const Failure &failure) {
        throw Failure(failure.code(), named(failure.what()));
    }
}

} // namespace cli
