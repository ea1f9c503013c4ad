// The files of the console, which the build puts into the program: see embed.py.
#pragma once
#include <cstddef>
#include <string_view>

namespace gateway::console
{

struct File {
    std::string_view name; // below /console/
    const char *type;
    const char *etag; // with its quotes
    std::string_view content;
};

extern const File files[];
extern const std::size_t n_files;

} // namespace gateway::console
