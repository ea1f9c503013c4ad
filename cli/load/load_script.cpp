#include "load/load_script.hpp"

#include "errors.hpp"
#include "load/text_file.hpp"
#include "progress.hpp"
#include "shell/splitter.hpp"
#include "shell/sqlite3_script.hpp"

#include <algorithm>

namespace cli
{
namespace
{

size_t lines(std::string_view text)
{
    return static_cast<size_t>(std::count(text.begin(), text.end(), '\n'));
}

// An earlier transaction may have ended correctly; only the last one counts.
void check_end(const Database &database, const std::string &last)
{
    if (database.in_transaction()) {
        throw Failure(exit_failed, "it ends without COMMIT: the file is incomplete");
    }
    if (last == "ROLLBACK") {
        throw Failure(exit_failed, "it ends with ROLLBACK: sqlite3 could not read the "
                                   "whole database. Search the file for ERROR");
    }
}

} // namespace

Database run_script(const std::string &path, const std::string &encoding,
                    const std::string &caller)
{
    Database database = Database::temporary();
    database.define_constant("debros_caller", caller);
    TextFile file(path, encoding);
    Progress progress("reading", file.size());
    std::string text, last;
    size_t at = 0; // in `text`; everything before it has run
    size_t line = 1;
    for (bool is_last = false; !is_last || at < text.size();) {
        Piece piece = first_piece(std::string_view(text).substr(at));
        if (!piece.ends && !is_last) {
            text.erase(0, at);
            at = 0;
            // Reads as much again each time, so that a long statement is not scanned too
            // often.
            for (size_t wanted = 2 * text.size() + 1; !is_last && text.size() < wanted;) {
                is_last = !file.more(text);
            }
            progress.reach(file.done());
            continue;
        }
        std::string_view rest = std::string_view(text).substr(at);
        line += lines(rest.substr(0, piece.begin));
        std::string sql(rest.substr(piece.begin, piece.size));
        std::string where = "line " + std::to_string(line) + ": ";
        check_text(sql, file.encoding(), where);
        try {
            last = sql.empty() ? last : first_keyword(sql);
            database.run(portable_sql(std::move(sql)));
        } catch (const Failure &failure) {
            throw Failure(failure.code(), where + failure.what());
        }
        line += lines(rest.substr(piece.begin, piece.next - piece.begin));
        at += piece.next;
    }
    check_end(database, last);
    // .dump uses this to write virtual tables
    database.run("PRAGMA writable_schema = RESET");
    return database;
}

} // namespace cli
