#include "gateway/hrana/answers.hpp"

#include "gateway/sql/errors.hpp"

#include <charconv>

namespace gateway::hrana
{
namespace
{

void write_integer_text(JsonWriter json, std::int64_t number)
{
    char text[24] = "\"";
    char *end = std::to_chars(text + 1, text + sizeof(text) - 1, number).ptr;
    *end++ = '"';
    json.raw({text, static_cast<std::size_t>(end - text)});
}

void write_value(JsonWriter json, const debros_value &value)
{
    switch (value.type) {
    case DEBROS_NULL:
        json.raw(R"({"type":"null")");
        break;
    case DEBROS_INTEGER:
        write_integer_text(json.raw(R"({"type":"integer","value":)"), value.as.integer);
        break;
    case DEBROS_REAL:
        json.raw(R"({"type":"float","value":)").real(value.as.real);
        break;
    case DEBROS_TEXT:
        json.raw(R"({"type":"text","value":)").text(view(value.as.bytes));
        break;
    case DEBROS_BLOB:
        json.raw(R"({"type":"blob","base64":)").base64(view(value.as.bytes));
        break;
    }
    json.end_object();
}

// The codes that libSQL's server has for errors which are not SQLite's; NULL: none.
const char *own_code(const Error &error)
{
    switch (error.reason) {
    case DEBROS_REASON_PARAMETER_COUNT:
        return "ARGS_INVALID";
    case DEBROS_REASON_RESULT_TOO_LARGE:
        return "RESPONSE_TOO_LARGE";
    case DEBROS_REASON_OUTCOME_UNKNOWN:
        return "OUTCOME_UNKNOWN";
    case DEBROS_REASON_RESULT_LOST:
        return "RESULT_LOST";
    case DEBROS_REASON_DAMAGED:
        return "DAMAGED";
    default:
        return nullptr;
    }
}

} // namespace

void write_error(JsonWriter json, const Error &error, const char *code)
{
    code = code != nullptr ? code : own_code(error);
    int sqlite = code != nullptr ? 0 : sql::sqlite_code(error);
    json.begin_object().key("message");
    // Programs probe for a table, and compare the code together with the message. sqld
    // never sends SQLITE_ERROR, so they know it only with the message of a local file.
    bool has_prefix =
        error.code == DEBROS_ESQL && error.message.rfind("no such table: ", 0) != 0;
    json.text((has_prefix ? "SQLite error: " : "") + sql::sqlite_message(error));
    if (sqlite != 0) {
        json.key("code").text(sql::sqlite_code_name(sqlite & 0xFF));
        json.key("extended_code").text(sql::sqlite_code_name(sqlite));
    } else {
        json.key("code").text(code != nullptr ? code : debros_err_name(error.code));
    }
    json.end_object();
}

const char *code_of(const sql::Text &text, const Error &error)
{
    return error.reason != DEBROS_REASON_STATEMENT_COUNT ? nullptr
           : text.n_statements == 0                      ? "SQL_NO_STATEMENT"
                                                         : "SQL_MANY_STATEMENTS";
}

void write_columns(JsonWriter json, const debros_result &result)
{
    json.key("cols").begin_array();
    for (std::size_t i = 0; i < result.n_columns; i++) {
        json.raw(R"({"name":)").text(result.columns[i]).key("decltype");
        (*result.types[i] != '\0' ? json.text(result.types[i]) : json.null())
            .end_object();
    }
    json.end_array();
}

void write_row(JsonWriter json, const debros_result &result, std::size_t row)
{
    json.begin_array();
    for (std::size_t i = 0; i < result.n_columns; i++) {
        write_value(json, result.cells[row * result.n_columns + i]);
    }
    json.end_array();
}

void write_counts(JsonWriter json, std::int64_t rows_affected,
                  std::optional<std::int64_t> last_insert_id)
{
    json.raw(R"("affected_row_count":)").integer(rows_affected);
    json.raw(R"("last_insert_rowid":)");
    if (last_insert_id) {
        write_integer_text(json, *last_insert_id);
    } else {
        json.null();
    }
}

void write_description(JsonWriter json, const debros_result *results)
{
    json.begin_object().key("params").begin_array();
    for (std::size_t i = 0; i < results[1].n_rows; i++) {
        const debros_value &name = results[1].cells[i * results[1].n_columns];
        json.begin_object().key("name");
        (name.type == DEBROS_TEXT ? json.text(view(name.as.bytes)) : json.null())
            .end_object();
    }
    write_columns(json.end_array(), results[0]);
    json.key("is_explain").boolean(results[2].cells[1].as.integer != 0);
    json.key("is_readonly").boolean(results[2].cells[0].as.integer != 0).end_object();
}

} // namespace gateway::hrana
