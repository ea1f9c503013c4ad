// Builds Jansson's tree for the usual request without Jansson's scanner, which needs
// more than a hundred instructions for each byte.
#pragma once
#include <jansson.h>

#include <string_view>

namespace gateway
{

// Returns what json_loadb() would, or NULL. Then the text is wrong, or only unusual: ask
// Jansson, which also has the messages.
json_t *load_plain_json(std::string_view text, std::size_t flags);

} // namespace gateway
