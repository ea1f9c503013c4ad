#include "gateway/rqlite/results.hpp"

#include "encoding.hpp"
#include "gateway/http/json_writer.hpp"
#include "gateway/http/limits.hpp"
#include "gateway/rqlite/dates.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace gateway::rqlite
{
namespace
{

// Declared types change values, as in the Go driver below rqlite.
enum class Form { plain, text, boolean, date };

struct Column {
    std::string_view name;
    std::string type;
    Form form;
    std::size_t place;
};

Form form_of(std::string_view type)
{
    if (type == "boolean") {
        return Form::boolean;
    }
    if (type == "date" || type == "datetime" || type == "timestamp") {
        return Form::date;
    }
    for (std::string_view name : {"text", "json", "varchar", "varying character", "nchar",
                                  "native character", "nvarchar", "clob"}) {
        if (type.substr(0, name.size()) == name) {
            return type == "jsonb" ? Form::plain : Form::text;
        }
    }
    return Form::plain;
}

std::vector<Column> columns_of(const debros_result &result)
{
    static constexpr const char *kinds[] = {"", "integer", "real", "text", "blob"};
    std::vector<Column> columns;
    columns.reserve(result.n_columns);
    for (std::size_t i = 0; i < result.n_columns; i++) {
        std::string type = result.types[i];
        for (char &c : type) {
            c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
        }
        Form form = form_of(type);
        if (type.empty() && result.n_rows > 0) {
            type = kinds[result.cells[i].type];
        }
        columns.push_back({result.columns[i], std::move(type), form, i});
    }
    return columns;
}

// Like a map of Go: sorted, and the last column of a name wins.
void make_keys(std::vector<Column> &columns)
{
    std::sort(columns.begin(), columns.end(), [](const Column &a, const Column &b) {
        return a.name != b.name ? a.name < b.name : a.place > b.place;
    });
    auto is_same = [](const Column &a, const Column &b) { return a.name == b.name; };
    columns.erase(std::unique(columns.begin(), columns.end(), is_same), columns.end());
}

void write_blob(JsonWriter &json, std::string_view bytes, Form form, bool as_array)
{
    if (form == Form::text && cli::valid_utf8(bytes) == bytes.size()) {
        json.text(bytes);
    } else if (as_array) {
        json.begin_array();
        for (char byte : bytes) {
            json.natural(static_cast<unsigned char>(byte));
        }
        json.end_array();
    } else {
        json.base64(bytes);
    }
}

void write_cell(JsonWriter &json, const debros_value &cell, Form form, bool blob_array)
{
    if (form == Form::date && (cell.type == DEBROS_INTEGER || cell.type == DEBROS_TEXT)) {
        std::string date = cell.type == DEBROS_TEXT ? date_of_text(view(cell.as.bytes))
                                                    : date_of_number(cell.as.integer);
        if (!date.empty()) {
            json.text(date);
            return;
        }
    }
    if (cell.type == DEBROS_INTEGER && form == Form::boolean) {
        json.boolean(cell.as.integer != 0);
    } else if (cell.type == DEBROS_INTEGER) {
        json.integer(cell.as.integer);
    } else if (cell.type == DEBROS_REAL) {
        json.real(cell.as.real);
    } else if (cell.type == DEBROS_TEXT) {
        json.text(view(cell.as.bytes));
    } else if (cell.type == DEBROS_BLOB) {
        write_blob(json, view(cell.as.bytes), form, blob_array);
    } else {
        json.null();
    }
}

void write_columns(JsonWriter &json, const std::vector<Column> &columns, bool as_object)
{
    if (as_object) {
        json.key("types").begin_object();
        for (const Column &column : columns) {
            json.key(column.name).text(column.type);
        }
        json.end_object();
        return;
    }
    json.key("columns").begin_array();
    for (const Column &column : columns) {
        json.text(column.name);
    }
    json.end_array().key("types").begin_array();
    for (const Column &column : columns) {
        json.text(column.type);
    }
    json.end_array();
}

Error write_rows(std::string &out, const debros_result &result, const Options &options,
                 const Hold &hold)
{
    JsonWriter json(out);
    std::vector<Column> columns = columns_of(result);
    bool as_object = options.associative;
    if (as_object) {
        make_keys(columns);
    }
    write_columns(json, columns, as_object);
    if (result.n_rows == 0 && !as_object) {
        return hold(out.size());
    }
    json.key(as_object ? "rows" : "values").begin_array();
    std::size_t held = out.size();
    for (std::size_t row = 0; row < result.n_rows; row++) {
        as_object ? json.begin_object() : json.begin_array();
        for (const Column &column : columns) {
            if (as_object) {
                json.key(column.name);
            }
            write_cell(json, result.cells[row * result.n_columns + column.place],
                       column.form, options.blob_array);
        }
        as_object ? json.end_object() : json.end_array();
        if (out.size() - held > uncounted_bytes) {
            held = out.size();
            if (Error error = hold(held)) {
                return error;
            }
        }
    }
    json.end_array();
    return hold(out.size());
}

// The size of the string that the text begins with.
std::size_t quoted_size(std::string_view json)
{
    std::size_t at = 1;
    while (at < json.size() && json[at] != '"') {
        at += json[at] == '\\' ? 2 : 1;
    }
    return std::min(at + 1, json.size());
}

} // namespace

Error write_result(std::string &out, const debros_result &result, const Options &options,
                   double seconds, const Hold &hold)
{
    std::size_t before = out.size();
    JsonWriter json(out);
    json.begin_object();
    if (result.n_columns > 0) {
        if (Error error = write_rows(out, result, options, hold)) {
            cut_back(out, before);
            return error;
        }
    } else {
        if (result.last_insert_id != 0) {
            json.key("last_insert_id").integer(result.last_insert_id);
        }
        if (result.rows_affected != 0) {
            json.key("rows_affected").integer(result.rows_affected);
        }
        if (options.associative) {
            json.key("rows").null();
        }
    }
    if (options.timings) {
        json.key("time").real(seconds);
    }
    json.end_object();
    return {};
}

void write_error(std::string &out, const Error &error, int sqlite_code)
{
    JsonWriter json(out);
    json.begin_object().key("error").text(error.message);
    json.key("error_v2").begin_object().key("message").text(error.message);
    if (sqlite_code != 0) {
        json.key("sqlite").begin_object();
        json.key("code").integer(sqlite_code & 0xff);
        json.key("extended_code").integer(sqlite_code).end_object();
    }
    if (error.code != DEBROS_ESQL) {
        json.key("debros").begin_object().key("error").text(debros_err_name(error.code));
        json.key("reason").integer(error.reason).end_object();
    }
    json.end_object().end_object();
}

void indent(std::string &json, const Hold &hold)
{
    std::string out;
    std::size_t depth = 0;
    std::size_t held = 0;
    auto new_line = [&] { out.append("\n").append(4 * depth, ' '); };
    for (std::string_view rest = json; !rest.empty();) {
        char c = rest[0];
        bool is_empty = rest.substr(0, 2) == "[]" || rest.substr(0, 2) == "{}";
        std::size_t size = c == '"' ? quoted_size(rest) : 1 + (is_empty ? 1 : 0);
        if ((c == ']' || c == '}') && depth > 0) {
            depth--;
            new_line();
        }
        out.append(rest.substr(0, size));
        rest.remove_prefix(size);
        bool opens = (c == '[' || c == '{') && !is_empty;
        if (opens || c == ',') {
            depth += opens ? 1 : 0;
            new_line();
        } else if (c == ':') {
            out += ' ';
        }
        if (out.size() - held > uncounted_bytes) {
            held = out.size();
            if (hold(json.size() + held)) {
                return;
            }
        }
    }
    json = std::move(out);
}

} // namespace gateway::rqlite
