#include "gateway/http/json_reader.hpp"

#include "gateway/http/json_repair.hpp"
#include "gateway/http/limits.hpp"
#include "gateway/http/refusal.hpp"

#include <string>

namespace gateway
{
namespace
{

// A value of two bytes needs up to 200 bytes in Jansson's tree, so they are counted
// before. Each but the first follows a comma or a bracket.
bool has_too_many_values(std::string_view text)
{
    if (text.size() < max_json_values) {
        return false;
    }
    std::size_t count = 0;
    bool is_in_string = false;
    for (std::size_t at = 0; at < text.size(); at++) {
        char c = text[at];
        if (c == '"') {
            is_in_string = !is_in_string;
        } else if (is_in_string) {
            at += c == '\\' ? 1 : 0;
        } else if (c == ',' || c == '[' || c == '{') {
            count++;
        }
    }
    return count >= max_json_values;
}

} // namespace

Json parse_json(std::string_view text, std::size_t flags)
{
    if (text.substr(0, 3) == "\xef\xbb\xbf") {
        text.remove_prefix(3);
    }
    if (text.empty()) {
        throw Refusal(DEBROS_EINVAL, "the request has no body: send JSON");
    }
    if (text.substr(0, 2) == "\xff\xfe" || text.substr(0, 2) == "\xfe\xff") {
        throw Refusal(DEBROS_EINVAL, "the body is UTF-16: send JSON in UTF-8");
    }
    if (has_too_many_values(text)) {
        throw Refusal(DEBROS_ELIMIT, "the body has more than " +
                                         std::to_string(max_json_values) +
                                         " JSON values: send it in several requests");
    }
    json_error_t error;
    Json json(json_loadb(text.data(), text.size(), JSON_ALLOW_NUL | flags, &error));
    if (std::string other; !json && (other = repair_json(text)) != text) {
        json.reset(
            json_loadb(other.data(), other.size(), JSON_ALLOW_NUL | flags, &error));
    }
    if (!json) {
        throw Refusal(DEBROS_EINVAL,
                      "invalid JSON body at line " + std::to_string(error.line) +
                          ", column " + std::to_string(error.column) + ": " + error.text);
    }
    return json;
}

} // namespace gateway
