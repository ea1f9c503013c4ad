#include "load/load_script.hpp"

#include "errors.hpp"
#include "load/dump.hpp"
#include "load/plain_insert.hpp"
#include "output/progress.hpp"
#include "sqltext/splitter.hpp"
#include "sqltext/sqlite3_script.hpp"

#include <algorithm>
#include <map>

namespace cli
{
namespace
{

size_t count_lines(std::string_view text)
{
    size_t n = 0;
    for (size_t at = 0; (at = text.find('\n', at)) != text.npos; at++) {
        n++;
    }
    return n;
}

// Runs statements, and keeps the prepared form of plain INSERTs.
class Runner
{
  public:
    explicit Runner(Database &database) : database_(database)
    {
    }

    void run(const std::string &sql)
    {
        if (!read_plain_insert(insert_, sql)) {
            database_.run(portable_sql(sql));
            return;
        }
        Cursor &cursor = prepared(insert_.sql);
        int at = 0;
        for (const debros::Value &value : insert_.params) {
            cursor.bind(++at, value);
        }
        while (cursor.next()) { // PRAGMA count_changes gives a row
        }
        cursor.reset();
    }

  private:
    Cursor &prepared(const std::string &sql)
    {
        auto found = prepared_.find(sql);
        if (found != prepared_.end()) {
            return found->second;
        }
        if (prepared_.size() == max_prepared) {
            prepared_.clear();
        }
        return prepared_.emplace(sql, database_.query(sql)).first->second;
    }

    static constexpr size_t max_prepared = 16; // each keeps the values of its last row
    Database &database_;
    PlainInsert insert_;
    std::map<std::string, Cursor> prepared_;
};

// In capitals, and without its quotes.
std::string take_name(std::string_view &sql)
{
    SqlToken token = session::take_token(sql);
    if (token.kind != SqlToken::name && token.kind != SqlToken::string) {
        return upper_case(token.text);
    }
    std::string name;
    for (size_t i = 1; i + 1 < token.text.size(); i++) {
        name += token.text[i];
        i += token.text[i] == token.text.back() ? 1 : 0; // a doubled quote
    }
    return upper_case(name);
}

// Empty for a name in another database, such as temp.
std::string take_main_name(std::string_view &sql)
{
    std::string name = take_name(sql);
    std::string_view rest = sql;
    if (session::take_token(rest).text != ".") {
        return name;
    }
    sql = rest;
    return name == "MAIN" ? take_name(sql) : "";
}

// DROP ... IF EXISTS and CREATE ... IF NOT EXISTS, of what is not temporary.
void note_asked(AskedNames &asked, std::string_view sql)
{
    using session::take_token;
    SqlToken token = take_token(sql);
    if (!session::is_one_of(token, {"CREATE", "DROP"})) {
        return;
    }
    bool is_trigger = false;
    do {
        is_trigger = is_trigger || session::is_keyword(token, "TRIGGER");
        token = take_token(sql);
    } while (session::is_one_of(
        token, {"TABLE", "VIEW", "INDEX", "TRIGGER", "UNIQUE", "VIRTUAL", "IF", "NOT"}));
    if (!session::is_keyword(token, "EXISTS")) {
        return;
    }
    asked.absent.emplace(take_main_name(sql), is_trigger);
}

// The stored value that this PRAGMA sets, or nothing.
std::string stored_pragma(std::string_view sql)
{
    (void)session::take_token(sql);
    std::string name = take_main_name(sql);
    std::string_view sign = session::take_token(sql).text;
    bool is_stored = name == "USER_VERSION" || name == "APPLICATION_ID";
    return is_stored && (sign == "=" || sign == "(") ? name : "";
}

// The savepoint of SAVEPOINT, RELEASE and ROLLBACK TO.
std::string last_name(std::string_view sql)
{
    std::string name;
    for (std::string_view rest = sql;; name = take_name(sql)) {
        std::string_view text = session::take_token(rest).text;
        if (text.empty() || text == ";") {
            return name;
        }
    }
}

// The stored PRAGMAs that a script has set to 0. A rollback takes that back.
class ZeroedPragmas
{
  public:
    // The statement has run. `keyword` is its first one.
    void note(Database &database, const std::string &keyword, std::string_view sql)
    {
        if (keyword == "PRAGMA") {
            note_pragma(database, stored_pragma(sql));
        } else if (keyword == "SAVEPOINT") {
            savepoints_.emplace_back(last_name(sql), names_.size());
        } else if (keyword == "ROLLBACK") {
            bool is_partial = database.in_transaction() && go_back_to(last_name(sql));
            names_.resize(is_partial ? savepoints_.back().second : n_committed_);
        } else if (keyword == "RELEASE" && go_back_to(last_name(sql))) {
            savepoints_.pop_back();
        }
        if (!database.in_transaction()) {
            n_committed_ = names_.size();
            savepoints_.clear();
        }
    }

    const std::vector<std::string> &names() const
    {
        return names_;
    }

  private:
    void note_pragma(Database &database, const std::string &name)
    {
        if (!name.empty() && database.texts("PRAGMA " + name).at(0) == "0" &&
            std::find(names_.begin(), names_.end(), name) == names_.end()) {
            names_.push_back(name);
        }
    }

    // Forgets the later savepoints. False: there is no such one.
    bool go_back_to(const std::string &name)
    {
        while (!savepoints_.empty() && savepoints_.back().first != name) {
            savepoints_.pop_back();
        }
        return !savepoints_.empty();
    }

    std::vector<std::string> names_;
    size_t n_committed_ = 0;
    std::vector<std::pair<std::string, size_t>> savepoints_; // with the size of names_
};

// An earlier transaction may have ended correctly; only the last one counts.
void check_end(const Database &database, const std::string &last,
               const std::string &beginning)
{
    bool lacks_begin = !beginning.empty() && beginning != dump_beginning &&
                       dump_beginning.substr(0, beginning.size()) == beginning;
    if (database.in_transaction() || lacks_begin) {
        throw Failure(exit_failed, "it ends without COMMIT: the file is incomplete");
    }
    if (last == "ROLLBACK") {
        throw Failure(exit_failed, "it ends with ROLLBACK: sqlite3 could not read the "
                                   "whole database. Search the file for ERROR");
    }
}

} // namespace

Database run_script(TextFile &file, const std::string &caller, AskedNames &asked)
{
    Database database = Database::temporary();
    database.define_constant("debros_caller", caller);
    Runner runner(database);
    ZeroedPragmas zeroed;
    Progress progress("reading", file.size());
    std::string text, last;
    const std::string beginning = file.head().substr(0, dump_beginning.size());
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
        line += count_lines(rest.substr(0, piece.begin));
        std::string sql(rest.substr(piece.begin, piece.size));
        if (ends_script(sql)) {
            break;
        }
        std::string where = "line " + std::to_string(line) + ": ";
        check_text(sql, file.encoding(), where);
        try {
            last = sql.empty() ? last : first_keyword(sql);
            note_asked(asked, sql);
            asked.allows_orphans |=
                rest.substr(0, piece.begin).find(orphans_mark) != rest.npos;
            runner.run(sql);
            zeroed.note(database, sql.empty() ? "" : last, sql);
        } catch (const Failure &failure) {
            throw Failure(failure.code(), where + failure.what());
        }
        line += count_lines(rest.substr(piece.begin, piece.next - piece.begin));
        at += piece.next;
    }
    check_end(database, last, beginning);
    // .dump uses this to write virtual tables
    database.run("PRAGMA writable_schema = RESET");
    asked.zeroed = zeroed.names();
    database.defend();
    return database;
}

} // namespace cli
