#include "load/file_options.hpp"

#include "encoding.hpp"

#include <strings.h>

#include <algorithm>
#include <cstring>

namespace cli
{

bool is_text_column(const DeclaredColumn &column)
{
    auto has = [&](const char *word) { return ::strcasestr(column.type.c_str(), word); };
    return !has("INT") && (has("CHAR") || has("CLOB") || has("TEXT"));
}

bool is_number_column(const DeclaredColumn &column)
{
    static const char *const words[] = {"INT", "REAL", "FLOA", "DOUB",
                                        "NUM", "DEC",  "BOOL"};
    return !is_text_column(column) &&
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
