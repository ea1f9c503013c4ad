// Decides the columns of a table from the fields of all JSON objects. Every value stays
// exact: a number that SQLite cannot hold becomes text.
#pragma once
#include "load/file_options.hpp"
#include "load/json_reader.hpp"

#include <debros/debros.hpp>

#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace cli
{

enum class JsonType { any, integer, real, text, blob };

struct JsonColumn {
    std::string name;
    JsonType type = JsonType::any;
    std::string default_sql;     // for the objects that lack the field; "": NULL
    bool is_for_numbers = false; // it exists, and is declared so
};

// A value for each column; empty: the object lacks the field.
using JsonRow = std::vector<std::optional<debros::Value>>;

// All functions throw Failure with the line.
class JsonColumns
{
  public:
    // First, call it for each object.
    void add(const JsonObject &object, size_t line);
    // Then, once. `notes` receives messages for the user about the result.
    const std::vector<JsonColumn> &finish(const FileOptions &options,
                                          std::vector<std::string> &notes);
    // Then, for the same objects again.
    void fill(JsonRow &row, const JsonObject &object, size_t line);

  private:
    // What the values of a field were.
    struct Kinds {
        bool integer = false;
        bool wide = false; // an integer that a real cannot represent
        bool real = false;
        bool inexact = false;  // a number that is neither
        bool infinity = false; // the strings "Infinity" and "-Infinity"
        bool text = false;     // other strings, and nested values
        bool blob = false;
    };
    struct Field {
        std::string name;
        size_t line = 0; // of its first object
        std::uint64_t last_object = 0;
        std::uint64_t objects = 0; // how many have it
        Kinds kinds;
        bool may_be_base64 = false; // NAME_base64 for the bytes of NAME
        size_t inexact_line = 0;
        std::string inexact; // the first such number
        size_t column = 0;
    };

    Field &field_of(const std::string &name, size_t line);
    const Field *find(const std::string &name) const;
    static void study(Field &field, const JsonField &value, size_t line);
    size_t column_of(Field &field, const FileOptions &options,
                     std::vector<std::string> &notes);
    static JsonType type_of(const Kinds &kinds);
    debros::Value value_of(const Field &field, const JsonField &value) const;

    std::vector<Field> fields_;
    // A name has several fields if one object has it several times.
    std::unordered_map<std::string, std::vector<size_t>> by_name_;
    std::uint64_t object_ = 0; // number of the present object
    std::vector<JsonColumn> columns_;
    std::vector<std::string> sources_; // for each column, the name that it was made for
    std::unordered_set<std::string> taken_; // the names of the columns, in lower case
};

} // namespace cli
