#include "session/text.hpp"

#include "session/piece.hpp"
#include "session/tokens.hpp"

#include <debros.h>

#include <algorithm>
#include <cstdlib>
#include <optional>

namespace session
{
namespace
{

constexpr std::size_t too_many_parameters = 32767;           // for SQLite
constexpr std::string_view byte_order_mark = "\xEF\xBB\xBF"; // a space for SQLite

bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

bool is_name_char(char c)
{
    return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' ||
           c == '$' || static_cast<unsigned char>(c) >= 0x80;
}

// The tokens of one statement, without spaces and comments.
class Tokens
{
  public:
    explicit Tokens(std::string_view sql) : rest_(sql)
    {
        skip();
    }

    const SqlToken &next() const
    {
        return next_;
    }
    bool is_at_end() const
    {
        return next_.kind == SqlToken::end;
    }
    void skip()
    {
        do {
            while (rest_.substr(0, byte_order_mark.size()) == byte_order_mark) {
                rest_.remove_prefix(byte_order_mark.size());
            }
            next_ = next_token(rest_);
            rest_.remove_prefix(next_.text.size());
        } while (next_.kind == SqlToken::blank || next_.text == "\v");
    }
    // A keyword in capitals, or a sign.
    bool take(std::string_view text)
    {
        bool fits = next_.text == text || is_keyword(next_, text);
        if (fits) {
            skip();
        }
        return fits;
    }
    // In capitals, and without quotes.
    std::optional<std::string> take_name()
    {
        std::optional<std::string> name = take_written_name();
        return name ? std::optional(upper_case(*name)) : std::nullopt;
    }
    std::optional<std::string> take_written_name()
    {
        std::string_view text = next_.text;
        std::string name;
        if (next_.kind == SqlToken::word) {
            name = text;
        } else if ((next_.kind == SqlToken::name || next_.kind == SqlToken::string) &&
                   text.size() >= 2 && text.back() == (text[0] == '[' ? ']' : text[0])) {
            for (std::size_t i = 1; i + 1 < text.size(); i++) {
                name += text[i];
                i += text[i] == text.back() ? 1 : 0; // a quote stands twice
            }
        } else {
            return std::nullopt;
        }
        skip();
        return name;
    }

  private:
    std::string_view rest_;
    SqlToken next_{};
};

// ---- Statements about the session. Each reader begins after the verb. -----------------

// [TRANSACTION [name]]
std::string read_transaction(Tokens &tokens)
{
    return tokens.take("TRANSACTION") && !is_keyword(tokens.next(), "TO")
               ? tokens.take_name().value_or("")
               : "";
}

// libSQL adds BEGIN READONLY and BEGIN TRANSACTION READONLY.
Kind read_begin(Text &text, Tokens &tokens)
{
    if (tokens.take("IMMEDIATE") || tokens.take("EXCLUSIVE")) {
        text.begin = Begin::immediate;
    } else if (tokens.take("READONLY")) {
        text.begin = Begin::read_only;
    } else {
        tokens.take("DEFERRED");
    }
    if (read_transaction(tokens) == "READONLY") {
        text.begin = Begin::read_only;
    }
    return Kind::begin;
}

Kind read_savepoint(Text &text, Tokens &tokens, Kind kind)
{
    if (kind != Kind::savepoint) {
        tokens.take("SAVEPOINT");
    }
    std::optional<std::string> name = tokens.take_written_name();
    text.savepoint = name.value_or("");
    return name ? kind : Kind::ordinary;
}

// As SQLite's sqlite3GetBoolean(): a value that it does not know is off.
bool means_on(const std::string &value)
{
    if (value.empty() || !is_digit(value[0])) {
        return value == "ON" || value == "YES" || value == "TRUE";
    }
    int base = value.compare(0, 2, "0X") == 0 ? 16 : 10;
    long long number = std::strtoll(value.c_str(), nullptr, base);
    return number <= INT32_MAX && number % 256 != 0;
}

std::optional<bool> read_switch(Tokens &tokens)
{
    bool is_negative = tokens.take("-");
    tokens.take("+");
    std::optional<std::string> value = tokens.take_name();
    if (tokens.take(".")) {
        tokens.take_name();
        value = value.value_or("0");
    }
    return value ? std::optional(!is_negative && means_on(*value)) : std::nullopt;
}

std::optional<Setting> setting_of(const std::string &name)
{
    return name == "FOREIGN_KEYS"          ? std::optional(Setting::foreign_keys)
           : name == "DEFER_FOREIGN_KEYS"  ? std::optional(Setting::defer_foreign_keys)
           : name == "LEGACY_ALTER_TABLE"  ? std::optional(Setting::legacy_alter_table)
           : name == "CASE_SENSITIVE_LIKE" ? std::optional(Setting::case_sensitive_like)
                                           : std::nullopt;
}

Kind read_pragma(Text &text, Tokens &tokens)
{
    std::string name = tokens.take_name().value_or("");
    if ((name == "MAIN" || name == "TEMP") && tokens.take(".")) {
        name = tokens.take_name().value_or("");
    }
    std::optional<Setting> setting = setting_of(name);
    if (!setting) {
        return Kind::ordinary;
    }
    text.setting = *setting;
    bool has_brackets = tokens.take("(");
    if (!has_brackets && !tokens.take("=")) {
        return Kind::get;
    }
    if (!has_brackets) {
        tokens.take("="); // == is the same
    }
    std::optional<bool> is_on = read_switch(tokens);
    text.is_on = is_on.value_or(false);
    return is_on && (!has_brackets || tokens.take(")")) ? Kind::set : Kind::ordinary;
}

Kind read_kind(Text &text, Tokens &tokens)
{
    std::string_view verb = text.verb;
    if (verb == "BEGIN") {
        return read_begin(text, tokens);
    }
    if (verb == "COMMIT" || verb == "END") {
        read_transaction(tokens);
        return Kind::commit;
    }
    if (verb == "ROLLBACK") {
        read_transaction(tokens);
        return tokens.take("TO") ? read_savepoint(text, tokens, Kind::rollback_to)
                                 : Kind::rollback;
    }
    return verb == "SAVEPOINT" ? read_savepoint(text, tokens, Kind::savepoint)
           : verb == "RELEASE" ? read_savepoint(text, tokens, Kind::release)
           : verb == "PRAGMA"  ? read_pragma(text, tokens)
                               : Kind::ordinary;
}

// ---- Other statements -----------------------------------------------------------------

void read_schema_change(Text &text, Tokens tokens)
{
    if (text.verb == "DROP") {
        text.drops_table = tokens.take("TABLE");
        return;
    }
    // CREATE VIRTUAL TABLE IF NOT EXISTS temp.x, ALTER TABLE main.x RENAME TO
    constexpr int max_head_tokens = 9;
    bool is_table = false;
    for (int i = 0; i < max_head_tokens && tokens.next().text != "("; i++) {
        is_table |= is_keyword(tokens.next(), "TABLE") && text.verb == "CREATE";
        if (is_keyword(tokens.next(), "AS")) {
            text.creates_from_query = is_table;
            return;
        }
        std::optional<std::string> name = tokens.take_name();
        if (!name) {
            tokens.skip();
        } else if (text.verb == "ALTER") {
            text.renames_table |= name == "RENAME" && is_keyword(tokens.next(), "TO");
        } else if (name == "TEMP" || name == "TEMPORARY") {
            text.creates_temp |= i == 0 || tokens.next().text == ".";
        }
    }
}

// Of the parameter at the beginning of `sql`, as in SQLite's tokenizer; 0: there is none.
std::size_t parameter_length(std::string_view sql)
{
    std::size_t n = 1;
    if (sql[0] == '?') {
        while (n < sql.size() && is_digit(sql[n])) {
            n++;
        }
        return n;
    }
    if (sql[0] != ':' && sql[0] != '@' && sql[0] != '$' && sql[0] != '#') {
        return 0;
    }
    while (n < sql.size() && (is_name_char(sql[n]) || sql.substr(n, 2) == "::")) {
        n += sql[n] == ':' ? 2 : 1;
    }
    if (n > 1 && n < sql.size() && sql[n] == '(') {
        n = std::min(sql.find(')', n), sql.size() - 1) + 1;
    }
    return n > 1 ? n : 0;
}

void add_parameter(Text &text, std::string_view word)
{
    if (word == "?") {
        text.n_parameters++;
        return;
    }
    std::string name(word);
    std::size_t number = text.n_parameters + 1;
    if (word[0] == '?') {
        number = std::clamp<std::size_t>(std::strtoull(name.c_str() + 1, nullptr, 10), 1,
                                         too_many_parameters);
    }
    if (text.places.size() >= 2 * too_many_parameters) { // ?1, ?01, ?001, ...
        text.n_parameters = too_many_parameters;
    } else if (text.places.emplace(std::move(name), number - 1).second) {
        text.n_parameters = std::max(text.n_parameters, number);
    }
}

void read_call(Text &text, const SqlToken &token, std::string_view behind)
{
    bool is_id = is_keyword(token, "LAST_INSERT_ROWID");
    if (!is_id && !is_keyword(token, "CHANGES") && !is_keyword(token, "TOTAL_CHANGES")) {
        return;
    }
    // A trigger, a view or a default calls the function later.
    bool runs_now = !text.changes_schema() || text.creates_from_query;
    Tokens tokens(behind);
    if (runs_now && tokens.take("(") && tokens.take(")")) {
        text.reads_counters = true;
        text.reads_id |= is_id;
    }
}

void read_setting_table(Text &text, const SqlToken &token)
{
    constexpr std::string_view prefix = "PRAGMA_";
    if (is_keyword({token.kind, token.text.substr(0, prefix.size())}, prefix)) {
        auto setting = setting_of(upper_case(token.text.substr(prefix.size())));
        text.reads_settings |= setting ? bit_of(*setting) : 0;
    }
}

void read_parameters(Text &text, std::string_view sql)
{
    while (!sql.empty() && text.n_parameters < too_many_parameters) {
        std::size_t n = parameter_length(sql);
        if (n > 0) {
            add_parameter(text, sql.substr(0, n));
        } else {
            SqlToken token = next_token(sql);
            n = token.text.size();
            read_call(text, unquoted(token), sql.substr(n));
            read_setting_table(text, unquoted(token));
        }
        sql.remove_prefix(n);
    }
}

// `sql` is a part of `text.sql`.
void read_statement(Text &text, std::string_view sql)
{
    Tokens tokens(sql);
    const char *from_verb = tokens.next().text.data();
    if (tokens.next().kind == SqlToken::word) {
        text.verb = upper_case(tokens.next().text);
        tokens.skip();
    }
    Kind kind = read_kind(text, tokens);
    text.kind = tokens.is_at_end() ? kind : Kind::ordinary;
    if (text.kind != Kind::ordinary) {
        return;
    }
    text.writes = debros_sql_is_write(from_verb);
    if (text.verb == "CREATE" || text.verb == "DROP" || text.verb == "ALTER") {
        read_schema_change(text, tokens);
    }
    read_parameters(text, sql);
}

} // namespace

bool Text::changes_rows() const
{
    return writes && (verb == "INSERT" || verb == "UPDATE" || verb == "DELETE" ||
                      verb == "REPLACE" || verb == "WITH");
}

bool Text::may_insert() const
{
    return changes_rows() && verb != "UPDATE" && verb != "DELETE";
}

bool Text::changes_schema() const
{
    return writes && (verb == "CREATE" || verb == "DROP" || verb == "ALTER" ||
                      verb == "VACUUM" || verb == "REINDEX" || verb == "ANALYZE");
}

std::size_t Text::footprint() const
{
    constexpr std::size_t node_bytes = 80; // of a map
    std::size_t n =
        node_bytes + sizeof(*this) + sql.size() + verb.size() + savepoint.size();
    for (const auto &place : places) {
        n += node_bytes + place.first.size();
    }
    return n;
}

std::string_view take_statement(std::string_view &rest)
{
    while (!rest.empty()) {
        while (!rest.empty() && is_sql_space(rest[0])) {
            rest.remove_prefix(1);
        }
        Piece piece = first_piece(rest);
        std::string_view statement = rest.substr(0, piece.begin + piece.size);
        rest.remove_prefix(piece.next);
        if (piece.size > 0) {
            return statement;
        }
    }
    return {};
}

SharedText parse(std::string_view sql)
{
    auto text = std::make_shared<Text>();
    std::string_view rest = sql;
    std::string_view first = take_statement(rest);
    text->n_statements = first.empty() ? 0 : take_statement(rest).empty() ? 1 : 2;
    text->sql = text->n_statements == 1 ? first : sql;
    if (!first.empty()) {
        auto at = static_cast<std::size_t>(first.data() - sql.data());
        std::string_view own = text->sql;
        read_statement(*text, own.substr(text->n_statements == 1 ? 0 : at, first.size()));
    }
    return text;
}

} // namespace session
