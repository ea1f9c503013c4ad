#include "load/file_options.hpp"

#include "encoding.hpp"

#include <strings.h>

#include <algorithm>
#include <cstring>

namespace cli
{

Affinity affinity_of(const DeclaredColumn &column)
{
    auto has = [&](const char *word) { return ::strcasestr(column.type.c_str(), word); };
    if (has("INT")) {
        return Affinity::numeric;
    }
    if (has("CHAR") || has("CLOB") || has("TEXT")) {
        return Affinity::text;
    }
    if (has("BLOB") || column.type.empty() || same_name(column.type, "ANY")) {
        return Affinity::none;
    }
    return has("REAL") || has("FLOA") || has("DOUB") ? Affinity::real : Affinity::numeric;
}

bool is_number_column(const DeclaredColumn &column)
{
    static const char *const words[] = {"INT", "REAL", "FLOA", "DOUB",
                                        "NUM", "DEC",  "BOOL"};
    return affinity_of(column) != Affinity::text &&
           std::any_of(std::begin(words), std::end(words), [&](const char *word) {
               return ::strcasestr(column.type.c_str(), word) != nullptr;
           });
}

const DeclaredColumn *find_column(const FileOptions &options, const std::string &name)
{
    for (const DeclaredColumn &column : options.columns) {
        if (same_name(column.name, name)) {
            return &column;
        }
    }
    return nullptr;
}

std::string no_such_column(const FileOptions &options, const std::string &name)
{
    std::string known;
    for (const DeclaredColumn &column : options.columns) {
        known += (known.empty() ? "" : ", ") + column.name;
    }
    return "the table " + options.table + " has no column '" + excerpt(name) +
           "': it has " + known;
}

bool same_name(const std::string &a, const std::string &b)
{
    return ::strcasecmp(a.c_str(), b.c_str()) == 0;
}

} // namespace cli
