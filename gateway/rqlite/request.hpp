// Decodes the statements of a request to rqlite's API. Pure functions.
#pragma once
#include "gateway/http/json_reader.hpp"
#include "gateway/http/refusal.hpp"
#include "gateway/sql/statement.hpp"

#include <cstddef>
#include <forward_list>
#include <string>
#include <string_view>
#include <vector>

namespace gateway::rqlite
{

// One text of the request. It can have any number of statements, and gets one result.
struct Item {
    std::size_t end = 0; // in `statements`; it begins where the item before ends
    Error error;         // its values do not fit; then it has no statements
};

// It does not point into the tree of the JSON, which can be much larger.
struct Request {
    std::vector<Item> items;
    std::vector<sql::Statement> statements;
    std::forward_list<std::string> bytes; // of the values
    Claim memory;
};

// These functions throw Refusal.

// A JSON array of texts, and of arrays with a text and its values. Only with
// `may_be_empty` it can be [].
Request read_array(const json_t *array, bool may_be_empty, Claim memory);
// One text without values.
Request read_plain(std::string_view sql, Claim memory);
// Browsers send JSON as text/plain too. No statement begins with '['.
bool is_plain(std::string_view content_type, std::string_view body);

} // namespace gateway::rqlite
