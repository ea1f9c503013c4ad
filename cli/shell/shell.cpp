#include "shell/shell.hpp"

#include "deadline.hpp"
#include "encoding.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "load/dump.hpp"
#include "load/dumped_keys.hpp"
#include "load/load.hpp"
#include "load/load_schema.hpp"
#include "load/load_source.hpp"
#include "nearest.hpp"
#include "output/terminal.hpp"
#include "restore_warning.hpp"
#include "schema.hpp"
#include "shell/completer.hpp"
#include "shell/line_reader.hpp"
#include "shell/run_sql.hpp"
#include "shell/sql_connection.hpp"
#include "sqltext/script_file.hpp"
#include "sqltext/script_keeper.hpp"
#include "sqltext/splitter.hpp"
#include "sqltext/sqlite3_script.hpp"
#include "sqltext/table_rebuild.hpp"

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <sstream>

namespace cli
{
namespace
{

const size_t max_kept = 16 << 20; // bytes of statements that wait for COMMIT
const size_t max_kept_statements = 250000;
const size_t max_script = 64 << 20; // for one statement, and for a file with all comments
const int idle_ms = 100; // after this time, the writer of a pipe waits for a result
const char *const too_long = "this is longer than a transaction can be (16 MiB): `debros "
                             "load` reads scripts of any size";

// A word with spaces is in single or double quotes.
std::vector<std::string> words_of_command(const std::string &line)
{
    std::istringstream in(line);
    std::vector<std::string> words;
    for (char first = 0; in >> first;) {
        if (first != '"' && first != '\'') {
            in.unget() >> words.emplace_back();
        } else if (std::getline(in, words.emplace_back(), first).eof()) {
            throw UsageError(std::string("the closing ") + first + " is missing");
        }
    }
    return words;
}

// Such a word could name the file, or say how to read it.
void refuse_words_after(const std::vector<std::string> &words, size_t count)
{
    if (words.size() > count && words[count] != ";" && words[count] != "--" &&
        words[count][0] != '#') {
        throw UsageError(
            "'" + words[count] +
            "' is one word too many: see .help, and quote a name with spaces");
    }
}

class Shell
{
  public:
    Shell(Session &session, const Options &options, const std::string &encoding)
        : session_(session), options_(options), encoding_(encoding),
          format_(parse_format(options.format)),
          reader_(encoding,
                  [this](const std::string &word) {
                      return completer_.complete(session_.sql(options_.ns), word);
                  }),
          fits_(reader_.is_terminal() && format_ == Format::table)
    {
    }

    int run()
    {
        if (reader_.is_terminal()) {
            std::cout
                << "debros " << debros_version()
                << ": statements end with ';', .help lists the commands, Ctrl-D ends\n";
        }
        while (!done_) {
            std::optional<std::string> line;
            try {
                line =
                    reader_.next(text_.empty() ? (is_inside() ? "   tx> " : prompt())
                                               : "   ...> ");
            } catch (const LineReader::Canceled &) {
                std::cout << "\n";
                text_.clear();
                roll_back();
                continue;
            }
            if (!line) {
                break;
            }
            line_++;
            if (int code = attempt([&] {
                    take(*line);
                    advance();
                })) {
                return code;
            }
        }
        return attempt([&] { finish(); });
    }

  private:
    using Texts = ScriptKeeper::Texts;

    bool is_inside() const
    {
        return !kept_.is_empty() || sql_.in_transaction();
    }

    std::string prompt() const
    {
        return (options_.ns == "default" ? "debros" : escaped_line(options_.ns)) + "> ";
    }

    // At a terminal, prints an error and continues; otherwise returns its exit code.
    template <typename Function> int attempt(Function function)
    {
        int code = 0;
        std::string text;
        try {
            function();
        } catch (const Failure &failure) {
            code = failure.code();
            text = failure.what();
        } catch (const debros::Error &error) {
            code = exit_code(error.err());
            text = describe(error);
        }
        if (code != 0) {
            text_.clear();
            note_error();
            std::cerr << "debros: sql: "
                      << (reader_.is_terminal() ? ""
                                                : "line " + std::to_string(line_) + ": ")
                      << text << "\n";
        }
        return reader_.is_terminal() ? 0 : code;
    }

    void take(const std::string &line)
    {
        if (text_.empty() && line.compare(0, 1, ".") == 0) {
            reader_.remember(line);
            command(line);
            return;
        }
        has_begun_ = has_begun_ && !text_.empty();
        if (line.find_first_not_of(" \r") != line.npos) {
            last_line_ = text_.empty() ? line : "";
        }
        text_ += line + "\n";
        if (text_.size() > max_script) {
            throw Failure(exit_limit, too_long);
        }
        if (has_begun_ && line.find(';') == line.npos) {
            return; // this line cannot end the statement
        }
        Piece piece = first_piece(text_);
        for (; piece.ends; piece = first_piece(text_)) {
            std::string statement = text_.substr(piece.begin, piece.size);
            text_.erase(0, piece.next);
            if (ends_script(statement)) {
                done_ = true;
                text_.clear();
            } else if (!statement.empty()) {
                reader_.remember(statement + ";");
                add(std::move(statement));
            }
        }
        has_begun_ = piece.size > 0;
        if (piece.size == 0 && text_.find("/*") == text_.npos) {
            text_.clear();
        }
    }

    void finish()
    {
        std::string last = std::exchange(text_, "");
        if (!reader_.is_terminal() && first_piece(last).size > 0) {
            add(last);
        }
        send_held_writes();
        if (is_inside() && !reader_.is_terminal()) {
            throw Failure(exit_failed, "the end is missing: there is no COMMIT");
        }
        roll_back();
        if (!reader_.is_terminal()) {
            refuse_failed_dump(last_line_);
        }
    }

    // ---- Statements

    void add(const std::string &written)
    {
        check_text(written, reader_.encoding(), "");
        std::string statement = clustered_sql(written);
        if (statement.empty() || keys_.leave_out(statement)) {
            return;
        }
        size_t n_kept = waiting().size();
        kept_bytes_ = statement.size() + (n_kept == 0 ? 0 : kept_bytes_);
        if (kept_bytes_ > max_kept || n_kept >= max_kept_statements) {
            throw Failure(exit_limit, too_long);
        }
        session::SharedText text = session::parse(statement);
        has_written_ = (has_written_ && is_inside()) ||
                       (text->writes && text->kind == session::Kind::ordinary);
        if (text->verb == "VACUUM") {
            send_held_writes();
        }
        if (sql_.in_transaction()) {
            add_inside(text);
        } else if (kept_.add(text)) {
            send_kept();
        } else if (text->creates_temp) { // one request cannot have it
            make_interactive();
        }
    }

    void add_inside(const session::SharedText &text)
    {
        // Somebody who has pasted a script has not seen the error yet.
        if (has_failed_ && sql_.machine().commits(*text)) {
            run_unsent();
            is_refusing_ = true;
            throw Failure(exit_failed, "not committed, because a statement has failed: "
                                       "ROLLBACK, or COMMIT again to keep the others");
        }
        unsent_.push_back(text);
        if (text->kind != session::Kind::ordinary) {
            run_unsent();
        }
    }

    const Texts &waiting() const
    {
        return sql_.in_transaction() ? unsent_ : kept_.statements();
    }

    // Runs the statements that wait, if somebody waits for their results.
    void advance()
    {
        if (waiting().empty() || done_ || !(reader_.is_terminal() || awaits_rows())) {
            return;
        }
        if (sql_.in_transaction()) {
            run_unsent();
        } else if (kept_.awaits_commit()) {
            make_interactive();
        } else {
            send_kept();
        }
    }

    bool awaits_rows() const
    {
        const session::Text &last = *waiting().back();
        bool has_rows =
            last.writes
                ? ::strcasestr(last.sql.c_str(), "RETURNING") != nullptr
                : last.kind == session::Kind::ordinary || last.kind == session::Kind::get;
        return text_.empty() && has_rows &&
               reader_.is_idle(sql_.in_transaction() ? 0 : idle_ms);
    }

    void make_interactive()
    {
        if (is_too_old_ || !kept_.is_one_transaction() ||
            kept_.statements().size() == 1) {
            return;
        }
        ScriptKeeper before = kept_;
        unsent_ = kept_.as_written();
        has_failed_ = false;
        try {
            run_unsent();
        } catch (const debros::Error &error) {
            if (error.reason() != DEBROS_REASON_OLD_VERSION) {
                throw;
            }
            std::cerr
                << "a member runs a version before 0.7: the statements run at COMMIT\n";
            sql_.drive(sql_.machine().roll_back());
            kept_ = std::move(before);
            is_too_old_ = true;
        }
    }

    void run_unsent()
    {
        auto began = std::chrono::steady_clock::now();
        auto results = sql_.run_each(std::exchange(unsent_, {}));
        print_all(results);
        if (reader_.is_terminal() && results.size() == 1 && results[0].columns.empty()) {
            std::cerr << plural(results[0].rows_affected, "row") << " affected\n";
        }
        finish_request(began);
    }

    // Forgets the statements that have not run. A transaction goes on.
    void note_error()
    {
        bool has_begun = kept_.awaits_commit();
        Texts kept = kept_.all();
        unsent_.clear();
        has_failed_ = !std::exchange(is_refusing_, false);
        auto begin = std::find_if(kept.rbegin(), kept.rend(), [](const auto &text) {
            return text->kind == session::Kind::begin;
        });
        if (has_begun && begin != kept.rend()) {
            sql_.run_each({*begin});
        }
    }

    void roll_back()
    {
        if (is_inside()) {
            std::cerr << "the transaction was rolled back\n";
        }
        kept_.all();
        unsent_.clear();
        sql_.drive(sql_.machine().roll_back());
    }

    // Those that wait for the end of a rebuild, and not for a COMMIT.
    void send_held_writes()
    {
        if (!kept_.is_empty() && !kept_.awaits_commit()) {
            send_kept();
        }
    }

    void send_kept()
    {
        auto began = std::chrono::steady_clock::now();
        Texts texts = kept_.all();
        is_too_old_ = false;
        rebuilds_ |= begins_rebuild(texts[0]->sql);
        sql_.machine().keep_child_rows(rebuilds_);
        session::Step step = sql_.machine().run_script(texts);
        for (const session::SharedText &text : texts) {
            rebuilds_ &= !text->renames_table;
        }
        sql_.machine().keep_child_rows(rebuilds_);
        if (step.action == session::Action::run && !fits_) {
            print_statement(session_, options_, format_, debros::Statement(step.sql(0)));
        } else if (auto results = sql_.drive(std::move(step)); texts.size() > 1) {
            print_all(results);
        } else if (!texts[0]->switches_foreign_keys(false)) {
            results.resize(1);
            print(results[0]);
        }
        finish_request(began);
    }

    void print_all(const std::vector<debros::Rows> &results)
    {
        for (const auto &rows : results) {
            if (!rows.columns.empty()) {
                print(rows);
            }
        }
    }

    void finish_request(std::chrono::steady_clock::time_point began)
    {
        completer_.forget();
        if (timer_) {
            std::chrono::duration<double, std::milli> time =
                std::chrono::steady_clock::now() - began;
            std::fprintf(stderr, "%.1f ms\n", time.count());
        }
    }

    void print(const debros::Rows &rows)
    {
        if (fits_ && !rows.columns.empty()) {
            print_fitting(rows);
        } else {
            print_result(format_, rows);
        }
    }

    // ---- Commands

    using Words = std::vector<std::string>;
    struct Command {
        const char *name;
        const char *operands;
        const char *about;
        void (Shell::*run)(const Words &);
        bool uses_tables = false;
    };
    static const std::vector<Command> &commands()
    {
        static const std::vector<Command> all = {
            {".tables", "[PATTERN]", "tables and views", &Shell::tables, true},
            {".schema", "[NAME]", "the statements that created them", &Shell::schema,
             true},
            {".indexes", "[TABLE]", "indexes", &Shell::indexes, true},
            {".mode", "FORMAT",
             "table, line, box, markdown, json, jsonl, csv or safe-csv", &Shell::mode},
            {".read", "FILE", "runs the statements of a file", &Shell::read},
            {".import", "FILE [TABLE]", "loads a file, as `debros load` does",
             &Shell::import, true},
            {".dump", "", "writes the namespace as a script", &Shell::dump, true},
            {".backup", "FILE", "writes the namespace to an SQLite file", &Shell::backup,
             true},
            {".restore", "FILE", "reads such a file into an empty namespace",
             &Shell::restore, true},
            {".namespace", "NAME", "selects the namespace", &Shell::set_namespace, true},
            {".level", "LEVEL", "selects the consistency level of reads", &Shell::level},
            {".nodes", "", "the members of the cluster", &Shell::nodes},
            {".timer", "on|off", "shows the time of each statement", &Shell::timer},
            {".help", "", "this list", &Shell::help},
            {".quit", "", "ends the shell", &Shell::quit},
            {".exit", "", "the same", &Shell::quit}};
        return all;
    }

    void command(const std::string &line)
    {
        Words given = words_of_command(line);
        std::vector<std::string> known;
        for (const Command &command : commands()) {
            if (command.name == given[0]) {
                given.erase(given.begin());
                if (given.empty() && command.operands[0] != '\0' &&
                    command.operands[0] != '[') {
                    throw UsageError(std::string(command.name) + " needs " +
                                     command.operands);
                }
                if (command.uses_tables) {
                    send_held_writes();
                }
                (this->*command.run)(given);
                return;
            }
            known.push_back(command.name);
        }
        std::string near = nearest(given[0], known);
        throw UsageError(
            "unknown command " + given[0] +
            (near.empty() ? ": .help lists them" : ": did you mean " + near + "?"));
    }

    void list(const std::vector<std::string> &found, const char *end)
    {
        std::string text;
        for (const auto &item : found) {
            text += shown_line(item) + end;
        }
        write_stdout(text);
    }

    debros::Rows schema_of(const Words &given) const
    {
        auto all = session_.sql(options_.ns).schema().get();
        return given.empty() ? all : schema_like(all, given[0]);
    }

    void tables(const Words &given)
    {
        auto names = names_of(schema_of(given), {"table", "view"});
        std::sort(names.begin(), names.end());
        list(names, "\n");
    }

    void schema(const Words &given)
    {
        write_stdout(schema_script(schema_of(given)));
    }

    void indexes(const Words &given)
    {
        auto names = names_of(schema_of(given), {"index"});
        std::sort(names.begin(), names.end());
        list(names, "\n");
    }

    void mode(const Words &given)
    {
        format_ = parse_format(given[0]);
        fits_ = false;
    }

    // After BEGIN, the whole file belongs to that transaction.
    void read(const Words &given)
    {
        refuse_words_after(given, 1);
        std::string text = read_some(given[0], max_script + 1);
        if (text.size() > max_script) {
            throw Failure(exit_limit, too_long);
        }
        for (auto &statement : decode_script(text, given[0], encoding_)) {
            try {
                add(std::move(statement.sql));
            } catch (const debros::Error &error) {
                throw Failure(exit_code(error.err()), given[0] + ", line " +
                                                          std::to_string(statement.line) +
                                                          ": " + describe(error));
            }
        }
    }

    // The schema of a file may have texts in double quotes.
    Session &loading_session()
    {
        if (options_.strict_names && !loose_) {
            Options options = options_;
            options.strict_names = false;
            loose_.emplace(options);
        }
        return loose_ ? *loose_ : session_;
    }

    // The file would be committed first, and an earlier DELETE would then take its rows.
    void refuse_after_writes() const
    {
        if (is_inside() && has_written_) {
            throw UsageError(
                "a file is loaded outside the transaction, which has writes: "
                "COMMIT first");
        }
    }

    void import(const Words &given)
    {
        refuse_words_after(given, 2);
        refuse_after_writes();
        FileOptions options;
        options.table = given.size() > 1 ? given[1] : "";
        options.encoding = encoding_;
        LoadSource source(given[0], options);
        std::vector<std::string> notes;
        Database database =
            source.read(session_.sql(options_.ns), session_.node().peer_id(), notes);
        for (const std::string &note : notes) {
            std::cerr << note << "\n";
        }
        Loaded loaded =
            load(loading_session().node(), options_.ns, database,
                 {source.is_table(), true, long_write_timeout(options_), source.asked()});
        completer_.forget();
        warn_of_consumers_and_seals(database, options_.ns);
        std::cerr << plural(loaded.rows, "row")
                  << (loaded.keys > 0 ? ", " + plural(loaded.keys, "key") : "")
                  << " loaded\n";
    }

    void dump(const Words &given)
    {
        refuse_words_after(given, 0);
        dump_namespace(session_.node(), options_.ns, true);
    }

    debros::Backup file(const Words &given) const
    {
        size_t at = given.size() > 1 && given[0] == "main" ? 1 : 0; // as in sqlite3
        refuse_words_after(given, at + 1);
        debros::Backup backup;
        backup.path = given[at];
        backup.ns = options_.ns;
        return backup;
    }

    void backup(const Words &given)
    {
        refuse_to_replace_state(file(given).path);
        session_.node().backup(file(given));
    }

    void restore(const Words &given)
    {
        refuse_after_writes();
        warn_if_numbers_may_fall(session_.node().restore(file(given)));
        warn_of_consumers_and_seals(file(given).path, options_.ns);
        completer_.forget();
    }

    void set_namespace(const Words &given)
    {
        if (is_inside()) {
            throw UsageError("a transaction is open: COMMIT or ROLLBACK first");
        }
        // checks whether the namespace exists
        session_.sql(given[0]).query("SELECT 1").get();
        options_.ns = given[0];
        completer_.forget();
    }

    void level(const Words &given)
    {
        parse_level(given[0]);
        options_.level = given[0];
    }

    void nodes(const Words &)
    {
        Sheet sheet{{"id", "role", "connected", "name"}, {}};
        for (const auto &member : session_.node().members().get()) {
            sheet.cells.insert(sheet.cells.end(),
                               {debros::Value(member.id),
                                debros::Value(debros_role_name(member.role)),
                                member.connected, debros::Value(member.name)});
        }
        write_stdout(render(fits_ ? Format::box : format_, sheet));
    }

    void timer(const Words &given)
    {
        timer_ = given[0] == "on";
    }

    void help(const Words &)
    {
        std::string text;
        for (const Command &command : commands()) {
            std::string usage = std::string(command.name) + " " + command.operands;
            usage.resize(std::max<size_t>(usage.size(), 22), ' ');
            text += usage + " " + command.about + "\n";
        }
        write_stdout(text + "Statements between BEGIN and COMMIT are one transaction.\n");
    }

    void quit(const Words &)
    {
        done_ = true;
    }

    Session &session_;
    std::optional<Session> loose_; // without --strict-names
    Options options_;
    std::string encoding_;
    Format format_;
    LineReader reader_;
    bool fits_; // rows are printed in the form that fits the terminal
    std::string text_; // text without a ';' so far
    bool has_begun_ = false; // text_ has more than spaces and comments
    std::string last_line_;  // that is not empty, if it is outside of a statement
    DumpedKeys keys_;
    ScriptKeeper kept_;
    SqlConnection sql_{session_, options_};
    Texts unsent_;             // of an interactive transaction
    bool has_failed_ = false;  // in it, since the last COMMIT that was refused
    bool has_written_ = false; // the open transaction
    bool is_refusing_ = false; // the next error is that refusal
    bool rebuilds_ = false;    // see table_rebuild.hpp
    bool is_too_old_ = false;  // the cluster, for an interactive transaction
    size_t kept_bytes_ = 0;
    Completer completer_;
    size_t line_ = 0;
    bool timer_ = false;
    bool done_ = false;
};

} // namespace

int run_shell(Session &session, const Options &options, const std::string &encoding)
{
    return Shell(session, options, encoding).run();
}

} // namespace cli
