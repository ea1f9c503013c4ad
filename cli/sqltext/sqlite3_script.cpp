#include "sqltext/sqlite3_script.hpp"

#include "byte_text.hpp"
#include "encoding.hpp"
#include "errors.hpp"
#include "sqltext/splitter.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <vector>

namespace cli
{
namespace
{

std::string hex_text(const std::string &text)
{
    return "CAST(x'" + hex(text) + "' AS TEXT)";
}

std::string quoted_text(const std::string &text)
{
    // SQLite reads a literal only up to a zero byte.
    if (text.find('\0') != text.npos || valid_utf8(text) < text.size()) {
        return hex_text(text);
    }
    std::string out = "'";
    for (char c : text) {
        out += c == '\'' ? "''" : std::string(1, c);
    }
    return out + "'";
}

// Reads an escape and returns its character and length: \\, \XXXX, \uXXXX, \+XXXXXX or
// \UXXXXXXXX (sqlite.org/lang_corefunc.html#unistr).
std::optional<char32_t> read_escape(std::string_view text, size_t &size)
{
    char kind = text.size() > 1 ? text[1] : '\0';
    if (kind == '\\') {
        size = 2;
        return U'\\';
    }
    size_t digits = kind == '+' ? 6 : kind == 'U' ? 8 : 4;
    size_t begin = kind == '+' || kind == 'U' || kind == 'u' ? 2 : 1;
    size = begin + digits;
    std::uint32_t c = 0;
    if (text.size() < size) {
        return std::nullopt;
    }
    auto read = std::from_chars(&text[begin], text.data() + size, c, 16);
    bool is_character = c < 0xd800 || (c >= 0xe000 && c <= 0x10ffff);
    return read.ptr == text.data() + size && is_character ? std::optional<char32_t>(c)
                                                          : std::nullopt;
}

// Works like unistr() of SQLite 3.50; empty where that would fail.
std::optional<std::string> unescaped(std::string_view text)
{
    std::string out;
    while (!text.empty()) {
        size_t size = 1;
        if (text[0] != '\\') {
            out += text[0];
        } else if (auto c = read_escape(text, size)) {
            append_utf8(out, *c);
        } else {
            return std::nullopt;
        }
        text.remove_prefix(size);
    }
    return out;
}

// Reads the tokens of a statement and writes it again.
class Translator
{
  public:
    explicit Translator(std::string_view sql) : sql_(sql)
    {
    }

    std::string run()
    {
        for (SqlToken token = take(); token.kind != SqlToken::end; token = take()) {
            std::string word =
                token.kind == SqlToken::word ? upper_case(token.text) : std::string();
            if (word == "UNISTR" && translate_unistr()) {
                continue;
            }
            bool is_infinity = token.text == "Inf" && in_values_ && depth_ == 1;
            out_ += is_infinity ? "9e999" : token.text;
            depth_ += (token.text == "(") - (token.text == ")");
            if (!word.empty() && depth_ == 0) {
                in_values_ = word == "VALUES";
            }
        }
        return out_;
    }

  private:
    SqlToken take()
    {
        SqlToken token = next_token(sql_);
        sql_.remove_prefix(token.text.size());
        return token;
    }

    SqlToken take_next() // skips blanks
    {
        SqlToken token = take();
        while (token.kind == SqlToken::blank) {
            token = take();
        }
        return token;
    }

    // Call it after the name: ('...') is replaced by its text. Otherwise nothing is read.
    bool translate_unistr()
    {
        std::string_view before = sql_;
        bool opens = take_next().text == "(";
        SqlToken literal = take_next();
        if (opens && literal.kind == SqlToken::string && take_next().text == ")") {
            if (auto text = unescaped(session::text_in_quotes(literal.text))) {
                out_ += quoted_text(*text);
                return true;
            }
        }
        sql_ = before;
        return false;
    }

    std::string_view sql_; // the text that was not read yet
    std::string out_;
    int depth_ = 0; // number of open parentheses
    bool in_values_ = false;
};

std::string_view command_name(std::string_view line)
{
    return line.substr(0, line.find_first_of(" \t\r"));
}

// Accepts commands that only change how sqlite3 prints, and not the data.
void check_command(const std::string &line)
{
    static const char *const harmless[] = {
        ".bail",      ".changes", ".dbconfig", ".echo",   ".eqp",
        ".exit",      ".explain", ".headers",  ".header", ".mode",
        ".nullvalue", ".output",  ".print",    ".prompt", ".quit",
        ".separator", ".stats",   ".timeout",  ".timer",  ".width"};
    std::string name(command_name(line));
    if (std::none_of(std::begin(harmless), std::end(harmless),
                     [&](const char *known) { return name == known; })) {
        throw Failure(exit_failed,
                      name + " is a command of the program sqlite3, not SQL: run the "
                             "script with sqlite3, and load its .dump");
    }
}

// The first words in capitals, without the text between them.
std::vector<std::string> first_words(std::string_view sql, size_t count)
{
    std::vector<std::string> words;
    for (SqlToken token = next_token(sql);
         token.kind != SqlToken::end && words.size() < count; token = next_token(sql)) {
        bool is_name = token.kind == SqlToken::name || token.kind == SqlToken::string;
        if (token.kind == SqlToken::word || is_name) {
            words.push_back(
                upper_case(is_name ? session::text_in_quotes(token.text) : token.text));
        }
        sql.remove_prefix(token.text.size());
    }
    return words;
}

// It runs for each row of a dump, and find() is much faster than a loop over all letters.
bool mentions_unistr(std::string_view sql)
{
    for (char first : {'u', 'U'}) {
        for (size_t at = sql.find(first); at != sql.npos; at = sql.find(first, at + 1)) {
            if (upper_case(sql.substr(at, 6)) == "UNISTR") {
                return true;
            }
        }
    }
    return false;
}

bool is_schema(const std::string &table)
{
    return table == "SQLITE_SCHEMA" || table == "SQLITE_MASTER";
}

} // namespace

void refuse_failed_dump(std::string_view text)
{
    constexpr std::string_view end = "ROLLBACK; -- due to errors";
    text = text.substr(0, text.find_last_not_of(" \r\n") + 1);
    if (text.substr(text.rfind('\n') + 1) == end) {
        throw Failure(exit_failed, "it ends with ROLLBACK: sqlite3 could not read the "
                                   "whole database. Search the file for ERROR");
    }
}

bool ends_script(std::string_view statement)
{
    std::string_view name = command_name(statement.substr(0, sizeof(".quit")));
    return name == ".quit" || name == ".exit";
}

std::string portable_sql(std::string statement)
{
    if (statement.compare(0, 1, "#") == 0) {
        return "";
    }
    if (statement.compare(0, 1, ".") == 0) {
        check_command(statement);
        return "";
    }
    bool is_plain =
        statement.find("Inf") == statement.npos && !mentions_unistr(statement);
    return is_plain ? statement : Translator(statement).run();
}

std::string script_literal(std::string literal)
{
    // The program sqlite3 removes the CR at the end of a line, also in a literal.
    bool is_script =
        valid_utf8(literal) == literal.size() && literal.find("\r\n") == literal.npos;
    return is_script ? literal : hex_text(session::text_in_quotes(literal));
}

std::string clustered_sql(std::string statement)
{
    std::string sql = portable_sql(std::move(statement));
    auto words = first_words(sql, 6);
    words.resize(6);
    if (words[0] == "PRAGMA" && words[1] == "WRITABLE_SCHEMA") {
        return "";
    }
    if (words[0] == "CREATE" && words[1] == "TABLE" &&
        words[words[2] == "IF" ? 5 : 2] == "SQLITE_SEQUENCE") {
        return "";
    }
    bool is_insert = words[0] == "INSERT" && words[1] == "INTO";
    if ((is_insert && words[2].compare(0, 11, "SQLITE_STAT") == 0) ||
        (words[0] == "ANALYZE" && is_schema(words[1]))) {
        return ""; // statistics of another database
    }
    if (is_insert && is_schema(words[2])) {
        throw Failure(exit_failed, "the script writes a virtual table into the schema: "
                                   "use `debros load` for it");
    }
    return sql;
}

} // namespace cli
