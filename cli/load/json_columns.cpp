#include "load/json_columns.hpp"

#include "byte_text.hpp"
#include "encoding.hpp"
#include "errors.hpp"
#include "load/digits.hpp"
#include "options.hpp"
#include "system.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>

namespace cli
{
namespace
{

const size_t max_columns = 1999; // SQLite's limit for columns, without the row id
const size_t max_name = 1024;    // bytes
const size_t max_json_notes = 10;
const std::int64_t max_exact_integer = 1LL << 53; // a double has every integer up to here

void note(std::vector<std::string> &notes, size_t line, const std::string &text)
{
    if (notes.size() < max_json_notes) {
        notes.push_back(at_line(line) + text);
    }
}

bool is_infinity(std::string_view text)
{
    return text == "Infinity" || text == "-Infinity";
}

// Empty: neither an integer nor a real keeps it.
std::optional<debros::Value> number_of(const std::string &text)
{
    // as Python and sqlite3 write an infinity
    std::string_view size = std::string_view(text).substr(text[0] == '-' ? 1 : 0);
    if (size == "Infinity" || size == "1e999" || size == "9.0e+999") {
        return text[0] == '-' ? -HUGE_VAL : HUGE_VAL;
    }
    const char *end = text.data() + text.size();
    std::int64_t integer = 0;
    auto read = std::from_chars(text.data(), end, integer);
    if (read.ptr == end) {
        return read.ec == std::errc() ? std::optional<debros::Value>(integer)
                                      : std::nullopt;
    }
    double real = 0;
    read = read_number(text.data(), end, real);
    return read.ec == std::errc() && is_exact(real, text)
               ? std::optional<debros::Value>(real)
               : std::nullopt;
}

// "photo" for photo_base64, and for photo_base64_2, which `-o json` writes if there is a
// column photo_base64 too. "": another name.
std::string without_base64(const std::string &name)
{
    size_t at = name.rfind("_base64");
    std::string ending = at == name.npos ? "" : name.substr(at);
    return ending == "_base64" || ending == "_base64_2" ? name.substr(0, at) : "";
}

} // namespace

JsonColumns::Field &JsonColumns::field_of(const std::string &name, size_t line)
{
    std::vector<size_t> &same = by_name_[name];
    // Those that the object has had already come first.
    auto unused = std::partition_point(same.begin(), same.end(), [this](size_t i) {
        return fields_[i].last_object == object_;
    });
    if (unused != same.end()) {
        fields_[*unused].last_object = object_;
        return fields_[*unused];
    }
    if (fields_.size() == max_columns) {
        throw Failure(exit_limit, at_line(line) + "the objects have more than 1999 "
                                                  "different fields: a table cannot have "
                                                  "so many columns");
    }
    if (name.size() > max_name || name.find('\0') != name.npos) {
        throw Failure(exit_failed, at_line(line) + "'" + excerpt(name) +
                                       "' cannot name a column: a name has at most 1024 "
                                       "bytes, and no zero byte");
    }
    same.push_back(fields_.size());
    Field &field = fields_.emplace_back();
    field.name = name;
    field.line = line;
    field.last_object = object_;
    field.may_be_base64 = same.size() == 1 && !without_base64(name).empty();
    return field;
}

const JsonColumns::Field *JsonColumns::find(const std::string &name) const
{
    auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : &fields_[found->second.front()];
}

void JsonColumns::study(Field &field, const JsonField &value, size_t line)
{
    Kinds &kinds = field.kinds;
    std::string bytes;
    field.objects++;
    field.may_be_base64 = field.may_be_base64 && value.kind == JsonField::string &&
                          parse_base64(bytes, value.text);
    if (value.kind == JsonField::truth) {
        kinds.integer = true;
    } else if (value.kind == JsonField::string && is_infinity(value.text)) {
        kinds.infinity = true;
    } else if (value.kind != JsonField::number) {
        kinds.text = kinds.text || value.kind != JsonField::null;
    } else if (auto number = number_of(value.text)) {
        auto integer = std::get_if<std::int64_t>(&number->variant());
        (integer ? kinds.integer : kinds.real) = true;
        kinds.wide =
            kinds.wide ||
            (integer && (*integer > max_exact_integer || *integer < -max_exact_integer));
    } else if (!kinds.inexact) {
        kinds.inexact = true;
        field.inexact_line = line;
        field.inexact = excerpt(value.text);
    }
}

void JsonColumns::add(const JsonObject &object, size_t line)
{
    std::vector<size_t> coded;
    object_++;
    for (const JsonField &value : object) {
        Field &field = field_of(value.name, line);
        study(field, value, line);
        if (field.may_be_base64) {
            coded.push_back(static_cast<size_t>(&field - fields_.data()));
        }
    }
    // NAME_base64 beside NAME or NAME_base64_2 is a field of its own.
    for (size_t i : coded) {
        Field &field = fields_[i];
        for (const Field *other :
             {find(without_base64(field.name)), find(field.name + "_2")}) {
            field.may_be_base64 =
                field.may_be_base64 && !(other && other->last_object == object_);
        }
    }
}

// Finds or adds the column.
size_t JsonColumns::column_of(Field &field, const FileOptions &options,
                              std::vector<std::string> &notes)
{
    field.may_be_base64 = field.may_be_base64 && !find_column(options, field.name);
    std::string wanted = field.may_be_base64 ? without_base64(field.name) : field.name;
    bool is_first = find(field.name) == &field; // in its object
    auto made = std::find(sources_.begin(), sources_.end(), wanted);
    if (field.may_be_base64) {
        field.kinds = Kinds();
        field.kinds.blob = true;
        note(notes, field.line, field.name + " is decoded into the column " + wanted);
    }
    if (is_first && made != sources_.end()) {
        return static_cast<size_t>(made - sources_.begin());
    }
    std::string base =
        wanted.empty() ? "column_" + std::to_string(columns_.size() + 1) : wanted;
    std::string name = base;
    auto is_it = [&](const JsonColumn &other) { return same_name(other.name, name); };
    auto same = std::find_if(columns_.begin(), columns_.end(), is_it);
    if (is_first && same != columns_.end() && !options.columns.empty()) {
        return static_cast<size_t>(same - columns_.begin()); // "ID" and "id"
    }
    for (int n = 2; taken_.count(lower_case(name)) > 0; n++) {
        name = base + "_" + std::to_string(n);
    }
    if (name != base) {
        note(notes, field.line, "a second field " + base + " is the column " + name);
    }
    if (!options.columns.empty() && !find_column(options, name)) {
        throw Failure(exit_failed, at_line(field.line) + no_such_column(options, name) +
                                       ". Add the column, or use another --table");
    }
    columns_.push_back({name, JsonType::any, ""});
    sources_.push_back(wanted);
    taken_.insert(lower_case(name));
    return columns_.size() - 1;
}

JsonType JsonColumns::type_of(const Kinds &kinds)
{
    bool has_number = kinds.integer || kinds.real || kinds.inexact;
    bool has_text = kinds.text || (kinds.infinity && !has_number);
    if (has_number + has_text + kinds.blob != 1) {
        return JsonType::any;
    }
    if (!has_number || kinds.inexact) {
        return kinds.blob ? JsonType::blob : JsonType::text;
    }
    return !kinds.real && !kinds.infinity ? JsonType::integer
           : kinds.wide                   ? JsonType::any
                                          : JsonType::real;
}

const std::vector<JsonColumn> &JsonColumns::finish(const FileOptions &options,
                                                   std::vector<std::string> &notes)
{
    std::vector<Kinds> kinds(fields_.size());
    for (Field &field : fields_) {
        field.column = column_of(field, options, notes);
        Kinds &all = kinds[field.column];
        for (auto kind : {&Kinds::integer, &Kinds::wide, &Kinds::real, &Kinds::inexact,
                          &Kinds::infinity, &Kinds::text, &Kinds::blob}) {
            all.*kind = all.*kind || field.kinds.*kind;
        }
    }
    if (columns_.empty() && options.columns.empty()) {
        throw Failure(exit_failed, "it has no object with a field, so the table would "
                                   "have no column: create the table first");
    }
    if (columns_.empty()) {
        columns_.push_back({options.columns[0].name, JsonType::any, ""});
    }
    for (size_t i = 0; i < columns_.size(); i++) {
        const DeclaredColumn *declared = find_column(options, columns_[i].name);
        columns_[i].default_sql = declared ? declared->default_sql : "";
        columns_[i].is_for_numbers = declared && is_number_column(*declared);
        columns_[i].type = !declared                                  ? type_of(kinds[i])
                           : affinity_of(*declared) == Affinity::text ? JsonType::text
                                                                      : JsonType::any;
    }
    for (const Field &field : fields_) {
        const JsonColumn &column = columns_[field.column];
        if (field.kinds.inexact &&
            (options.columns.empty() || column.type != JsonType::text)) {
            note(notes, field.inexact_line,
                 field.name + " is " + field.inexact +
                     ", which a number of SQLite cannot hold: " +
                     (!options.columns.empty()        ? "a column for numbers rounds it"
                      : column.type == JsonType::text ? "the column is text"
                                                      : "it is stored as text"));
        }
        if (field.objects == object_) {
            columns_[field.column].default_sql.clear();
        }
    }
    return columns_;
}

debros::Value JsonColumns::value_of(const Field &field, const JsonField &value) const
{
    const Kinds &kinds = field.kinds;
    JsonType type = columns_[field.column].type;
    if (value.kind == JsonField::null) {
        return nullptr;
    }
    if (kinds.blob) {
        std::string bytes;
        parse_base64(bytes, value.text);
        return debros::Blob{{bytes.begin(), bytes.end()}};
    }
    if (type == JsonType::text) {
        return value.text;
    }
    if (value.kind == JsonField::truth) {
        return std::int64_t{value.text == "true"};
    }
    // `-o json` writes an infinity as a string.
    bool is_among_numbers = columns_[field.column].is_for_numbers ||
                            (!kinds.text && (kinds.integer || kinds.real));
    bool is_number =
        value.kind == JsonField::number || (is_among_numbers && is_infinity(value.text));
    auto number = is_number ? number_of(value.text) : std::nullopt;
    return number ? std::move(*number) : debros::Value(value.text);
}

void JsonColumns::fill(JsonRow &row, const JsonObject &object, size_t line)
{
    size_t known = fields_.size();
    row.assign(columns_.size(), std::nullopt);
    object_++;
    for (const JsonField &value : object) {
        const Field &field = field_of(value.name, line);
        if (fields_.size() > known) {
            throw Failure(exit_failed, at_line(line) + "the file has changed meanwhile");
        }
        if (row[field.column]) {
            throw Failure(exit_failed, at_line(line) + "two fields are for the column " +
                                           columns_[field.column].name);
        }
        row[field.column] = value_of(field, value);
    }
}

} // namespace cli
