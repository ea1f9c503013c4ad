#include "load/load_source.hpp"

#include "errors.hpp"
#include "files.hpp"
#include "load/encoding.hpp"
#include "load/load_script.hpp"
#include "shell/splitter.hpp"
#include "shell/sql_tokens.hpp"

#include <algorithm>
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
bool is_sql(const std::string &bytes)
{
    static const char *const words[] = {
        "ALTER",   "ANALYZE", "ATTACH",  "BEGIN",     "COMMIT", "CREATE",
        "DELETE",  "DROP",    "END",     "EXPLAIN",   "INSERT", "PRAGMA",
        "REINDEX", "RELEASE", "REPLACE", "SAVEPOINT", "SELECT", "SET",
        "UPDATE",  "VACUUM",  "VALUES",  "WITH"};
    std::string text;
    Decoder decoder;
    decoder.add(bytes, text);
    decoder.finish(text);
    Piece piece = first_piece(text);
    std::string word = first_keyword(std::string_view(text).substr(piece.begin));
    return piece.size == 0 || text[piece.begin] == '.' || text[piece.begin] == '#' ||
           std::any_of(std::begin(words), std::end(words),
                       [&](const char *known) { return word == known; });
}

} // namespace

SourceKind kind_of(const std::string &path)
{
    std::error_code error;
    std::string ending = upper_case(std::filesystem::path(path).extension().string());
    bool is_table = ending == ".CSV" || ending == ".TSV" || ending == ".TAB";
    if (path == "-" || (std::filesystem::exists(path, error) &&
                        !std::filesystem::is_regular_file(path, error))) {
        // a pipe can be read only once
        return is_table ? SourceKind::csv : SourceKind::script;
    }
    std::string bytes = read_some(path, 4096);
    if (bytes.compare(0, 16, "SQLite format 3\0"s) == 0) {
        return SourceKind::database;
    }
    check_beginning(path, bytes);
    return is_table || (ending != ".SQL" && !is_sql(bytes)) ? SourceKind::csv
                                                            : SourceKind::script;
}

std::string table_of(const std::string &path)
{
    return path == "-" ? "stdin" : std::filesystem::path(path).stem().string();
}

Database read_source(const std::string &path, SourceKind kind, const CsvOptions &options,
                     const std::string &caller, std::vector<std::string> &notes)
{
    if (kind == SourceKind::database) {
        return Database::open(path);
    }
    auto named = [&](const std::string &text) {
        bool is_named = path != "-" && text.find(path) != text.npos;
        return is_named ? text
                        : (path == "-" ? "stdin" : path) +
                              (text.compare(0, 5, "line ") == 0 ? ", " : ": ") + text;
    };
    try {
        Database database = kind == SourceKind::csv
                                ? read_csv(path, options, notes)
                                : run_script(path, options.encoding, caller);
        std::transform(notes.begin(), notes.end(), notes.begin(), named);
        return database;
    } catch (const Failure &failure) {
        throw Failure(failure.code(), named(failure.what()));
    }
}

} // namespace cli
