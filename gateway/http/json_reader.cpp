#include "gateway/http/json_reader.hpp"

#include "gateway/http/json_plain.hpp"
#include "gateway/http/json_repair.hpp"
#include "gateway/http/json_text.hpp"
#include "gateway/http/limits.hpp"
#include "gateway/http/refusal.hpp"

#include <string>

namespace gateway
{
namespace
{

// What Jansson allocates, with the overhead of malloc() and of tables that double.
constexpr std::size_t json_value_bytes = 48; // a number, and its place in a container
constexpr std::size_t json_object_bytes = 192;
constexpr std::size_t json_array_bytes = 96;
constexpr std::size_t json_string_bytes = 48;
constexpr std::size_t json_member_bytes = 32;
// In the tree, in the scanner, and a repaired text.
constexpr std::size_t json_text_copies = 3;

struct TreeSize {
    std::size_t n_values = 0;
    std::size_t bytes = 0;
};

// Each value but the first follows a comma or a bracket.
TreeSize measure_tree(std::string_view text)
{
    TreeSize size{0, json_text_copies * text.size()};
    bool is_in_string = false;
    for (std::size_t at = 0; at < text.size(); at++) {
        char c = text[at];
        if (c == '"') {
            is_in_string = !is_in_string;
            size.bytes += is_in_string ? json_string_bytes : 0;
        } else if (is_in_string) {
            at = c == '\\' ? at + 1 : skip_plain_ascii(text, at + 1) - 1;
        } else if (c == ',' || c == '[' || c == '{') {
            size.n_values++;
            size.bytes += json_value_bytes + (c == '{' ? json_object_bytes : 0) +
                          (c == '[' ? json_array_bytes : 0);
        } else if (c == ':') {
            size.bytes += json_member_bytes;
        }
    }
    return size;
}

} // namespace

Json parse_json(std::string_view text, std::size_t flags, Claim memory)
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
    TreeSize size = measure_tree(text);
    if (size.n_values >= max_json_values) {
        throw Refusal(DEBROS_ELIMIT, "the body has more than " +
                                         std::to_string(max_json_values) +
                                         " JSON values: send it in several requests");
    }
    memory.add(size.bytes);
    flags |= JSON_ALLOW_NUL;
    Json json(load_plain_json(text, flags), {std::move(memory)});
    if (json) {
        return json;
    }
    json_error_t error;
    json.reset(json_loadb(text.data(), text.size(), flags, &error));
    if (std::string other; !json && (other = repair_json(text)) != text) {
        json.reset(json_loadb(other.data(), other.size(), flags, &error));
    }
    if (!json) {
        throw Refusal(DEBROS_EINVAL,
                      "invalid JSON body at line " + std::to_string(error.line) +
                          ", column " + std::to_string(error.column) + ": " + error.text);
    }
    return json;
}

} // namespace gateway
