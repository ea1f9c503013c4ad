// What a statement does to tables, as far as its words show.
#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace cli
{

struct Parent {
    std::string name;
    std::string action; // ON DELETE
};

// The names of the tables that a statement concerns in these ways.
struct TableStep {
    std::string created, dropped, renamed, new_name, view, dropped_view;
    std::string altered; // it gets a column, or loses one
    std::string dropped_column;
    std::string inserted;             // it gets rows
    std::vector<Parent> parents;      // new ones, of `created` or `altered`
    std::string filled;               // from other tables
    std::vector<std::string> sources; // words; among them are the tables that it reads
};

// The names are in capitals.
TableStep table_step_of(std::string_view sql);

} // namespace cli
