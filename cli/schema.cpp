#include "schema.hpp"

#include <algorithm>

#include <sqlite3.h>

namespace cli
{

namespace
{

bool is_like(const debros::Value &name, const std::string &pattern)
{
    return sqlite3_strlike(pattern.c_str(), name.as<std::string>().c_str(), 0) == 0;
}

// For example "not null, default 0"
std::string in_words(const debros::Rows::Row &row)
{
    std::string words;
    auto add = [&words](const std::string &text) {
        words += (words.empty() ? "" : ", ") + text;
    };
    if (row["key"] == debros::Value(1)) {
        add("primary key");
    } else if (!row["key"].is_null() && !(row["key"] == debros::Value(0))) {
        add("primary key, part " + cell_text(row["key"]));
    }
    if (row["not_null"] == debros::Value(1)) {
        add("not null");
    }
    if (!row["default"].is_null()) {
        add("default " + cell_text(row["default"]));
    }
    if (!row["refers_to"].is_null()) {
        add((row["kind"] == debros::Value("index") ? "on " : "refers to ") +
            cell_text(row["refers_to"]));
    }
    return words;
}

} // namespace

debros::Rows schema_like(const debros::Rows &schema, const std::string &pattern)
{
    debros::Rows found;
    found.columns = schema.columns;
    found.types = schema.types;
    for (const auto &row : schema) {
        bool is_column = row["kind"].as<std::string>() == "column";
        if (is_like(row["table"], pattern) ||
            (!is_column && is_like(row["name"], pattern))) {
            for (size_t i = 0; i < row.size(); i++) {
                found.cells.push_back(row[i]);
            }
            found.n_rows++;
        }
    }
    return found;
}

std::string schema_script(const debros::Rows &schema)
{
    std::string script;
    for (const auto &row : schema) {
        if (!row["sql"].is_null()) {
            script += row["sql"].as<std::string>() + ";\n";
        }
    }
    return script;
}

std::vector<std::string> names_of(const debros::Rows &schema,
                                  const std::vector<std::string> &kinds)
{
    std::vector<std::string> names;
    for (const auto &row : schema) {
        const auto &kind = row["kind"].as<std::string>();
        if (std::find(kinds.begin(), kinds.end(), kind) != kinds.end()) {
            names.push_back(row["name"].as<std::string>());
        }
    }
    return names;
}

Sheet schema_sheet(const debros::Rows &schema)
{
    Sheet sheet{{"table", "kind", "name", "type", "more"}, {}};
    for (const auto &row : schema) {
        sheet.cells.insert(sheet.cells.end(),
                           {row["table"], row["kind"], row["name"], row["type"],
                            debros::Value(in_words(row))});
    }
    return sheet;
}

} // namespace cli
