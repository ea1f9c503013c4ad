// A statement with the values of its parameters. Pure functions.
#pragma once
#include "gateway/http/refusal.hpp"
#include "gateway/sql/text.hpp"

#include <debros.h>

#include <string_view>
#include <vector>

namespace gateway::sql
{

// The memory of a text or blob in a list, besides its bytes.
constexpr std::size_t kept_value_bytes = 64;
// A result without rows is never left out, so a request claims its memory before it runs.
constexpr std::size_t short_result_bytes = 160;

struct Statement {
    SharedText text;
    std::vector<debros_value> values; // by place. It does not own their bytes

    // Its memory, without the text and the bytes of the values.
    std::size_t footprint() const
    {
        return sizeof(*this) + values.capacity() * sizeof(debros_value);
    }
};

struct NamedValue {
    std::string_view name; // with or without its first character: ":id" or "id"
    debros_value value;
};

enum class UnusedName { ignored, refused };

// Before, `statement.values` has the values without a name, for the first places. After,
// it has one for each parameter; a named value wins. EINVAL with PARAMETER_COUNT: a value
// is missing, or there are too many.
Error bind(Statement &statement, const std::vector<NamedValue> &named,
           UnusedName unused = UnusedName::ignored);

} // namespace gateway::sql
