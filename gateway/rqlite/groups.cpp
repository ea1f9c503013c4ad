#include "gateway/rqlite/groups.hpp"

#include <cstring>

namespace gateway::rqlite
{
namespace
{

constexpr std::size_t max_group_bytes = 1U << 20U;
constexpr std::size_t heavy_weight = 16;

// It also finds the word in a name or a string. That only makes a group smaller.
bool mentions(const sql::Text &text, const char *word)
{
    return ::strcasestr(text.sql.c_str(), word) != nullptr;
}

// The rows of a write can be lost with the leader, or be too many for one answer.
bool is_silent_write(const sql::Text &text)
{
    return text.writes && !text.reads_counters && !mentions(text, "returning");
}

std::size_t size_of_statement(const sql::Statement &statement)
{
    std::size_t size = statement.text->sql.size();
    for (const debros_value &value : statement.values) {
        bool has_bytes = value.type == DEBROS_TEXT || value.type == DEBROS_BLOB;
        size += sizeof value + (has_bytes ? value.as.bytes.len : 0);
    }
    return size;
}

} // namespace

std::size_t count_row_changes(const std::vector<sql::Statement> &statements,
                              std::size_t at, std::size_t max)
{
    std::size_t n = 0;
    std::size_t weight = 0;
    std::size_t bytes = 0;
    for (; n < max && at + n < statements.size(); n++) {
        const sql::Text &text = *statements[at + n].text;
        bool inserts = text.verb == "INSERT" || text.verb == "REPLACE";
        if (!(inserts || text.verb == "UPDATE" || text.verb == "DELETE") ||
            !is_silent_write(text)) {
            break;
        }
        weight += inserts && !mentions(text, "select") ? 1 : heavy_weight;
        bytes += size_of_statement(statements[at + n]);
        if (weight > max_group_weight || bytes > max_group_bytes) {
            break;
        }
    }
    return n;
}

std::size_t count_enclosed_writes(const std::vector<sql::Statement> &statements,
                                  std::size_t at)
{
    const sql::Text &first = *statements[at].text;
    if (first.kind != sql::Kind::begin || first.begin == sql::Begin::read_only) {
        return 0;
    }
    for (std::size_t i = at + 1; i < statements.size(); i++) {
        const sql::Text &text = *statements[i].text;
        if (text.kind == sql::Kind::commit) {
            return i - at - 1;
        }
        if (!is_silent_write(text) || text.verb == "VACUUM") {
            break;
        }
    }
    return 0;
}

} // namespace gateway::rqlite
