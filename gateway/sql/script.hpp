// The statements of one call of the library.
#pragma once
#include <debros.h>

#include <forward_list>
#include <string>
#include <utility>
#include <vector>

namespace gateway::sql
{

struct Script {
    std::vector<debros_statement> statements;
    std::forward_list<std::string> texts; // those that the session has made
    bool has_inserted = false;
    bool has_written = false;
    bool changes_schema = false;

    void add(const char *literal)
    {
        statements.push_back({literal, nullptr, 0});
    }
    const char *keep(std::string text)
    {
        return texts.emplace_front(std::move(text)).c_str();
    }
};

} // namespace gateway::sql
