#include "gateway/http/target.hpp"

#include "gateway/http/header_text.hpp"
#include "gateway/http/refusal.hpp"

#include <algorithm>
#include <charconv>

namespace gateway
{
namespace
{

// Removes the text up to `separator`, and the separator. Returns that text.
std::string_view take_until(std::string_view &text, char separator)
{
    std::string_view front = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(text.size(), front.size() + 1));
    return front;
}

// False unless the whole text is a number that fits.
template <typename Number> bool read_number(Number &out, std::string_view text, int base)
{
    auto [stop, error] =
        std::from_chars(text.data(), text.data() + text.size(), out, base);
    return error == std::errc() && stop == text.data() + text.size();
}

// In a query, '+' is a space.
std::string decode_in_query(std::string_view text)
{
    std::string spaced(text);
    std::replace(spaced.begin(), spaced.end(), '+', ' ');
    return percent_decode(spaced);
}

// Clients join a URL that ends in '/' with a path that begins with it.
std::string_view with_one_slash(std::string_view path)
{
    while (path.substr(0, 2) == "//") {
        path.remove_prefix(1);
    }
    return path.empty() ? "/" : path;
}

// A proxy sends the whole URL.
std::string_view without_authority(std::string_view path)
{
    for (std::string_view scheme : {"http://", "https://"}) {
        if (path.substr(0, scheme.size()) == scheme) {
            return path.substr(std::min(path.size(), path.find('/', scheme.size())));
        }
    }
    return path;
}

// It is in the path because libSQL's clients refuse a query that they do not know.
debros_level take_read_level(std::string_view &path)
{
    constexpr std::string_view prefix = "/read_level/";
    if (path.substr(0, prefix.size()) != prefix) {
        return DEBROS_LINEARIZABLE;
    }
    path.remove_prefix(prefix.size());
    std::string_view word = path.substr(0, path.find('/'));
    std::optional<debros_level> level = level_named(word);
    if (!level) {
        throw Refusal(DEBROS_EINVAL, "read_level is " + in_quotes(word) + ": use " +
                                         level_names + ", with a slash behind it");
    }
    path = with_one_slash(path.substr(word.size()));
    return *level;
}

} // namespace

std::optional<debros_level> level_named(std::string_view word)
{
    constexpr std::pair<std::string_view, debros_level> levels[] = {
        {"linearizable", DEBROS_LINEARIZABLE},
        {"none", DEBROS_NONE},
        {"weak", DEBROS_WEAK},
        {"strong", DEBROS_LINEARIZABLE}, // the same answer, and GET never writes
        {"auto", DEBROS_AUTO}};
    for (const auto &[name, level] : levels) {
        if (name == word) {
            return level;
        }
    }
    return std::nullopt;
}

std::optional<std::string_view> Target::parameter(std::string_view name) const
{
    for (const auto &[found, value] : query) {
        if (found == name) {
            return value;
        }
    }
    return std::nullopt;
}

std::optional<std::uint64_t> Target::number(std::string_view name, std::uint64_t max,
                                            std::uint64_t min) const
{
    std::optional<std::string_view> text = parameter(name);
    if (!text) {
        return std::nullopt;
    }
    std::uint64_t value = 0;
    if (!read_number(value, *text, 10) || value < min || value > max) {
        throw Refusal(DEBROS_EINVAL, std::string(name) + " is " + in_quotes(*text) +
                                         ": give a whole number from " +
                                         std::to_string(min) + " to " +
                                         std::to_string(max));
    }
    return value;
}

bool Target::flag(std::string_view name) const
{
    bool is_on = false;
    bool is_off = false;
    for (const auto &[found, value] : query) {
        if (found != name) {
            continue;
        }
        if (value.empty() || value == "1" || is_same_word(value, "true")) {
            is_on = true;
        } else if (value == "0" || is_same_word(value, "false")) {
            is_off = true;
        } else {
            throw Refusal(DEBROS_EINVAL,
                          found + " is " + in_quotes(value) + ": give true or false");
        }
    }
    if (is_on && is_off) {
        throw Refusal(DEBROS_EINVAL,
                      std::string(name) + " is both true and false: give it once");
    }
    return is_on;
}

std::string percent_decode(std::string_view text)
{
    std::string out;
    out.reserve(text.size());
    for (std::size_t at = 0; (at = text.find('%')) != std::string_view::npos;) {
        std::string_view digits = text.substr(at + 1, 2);
        unsigned char byte = 0;
        if (digits.size() < 2 || !read_number(byte, digits, 16)) {
            throw Refusal(DEBROS_EINVAL, "the URL has " + in_quotes(text.substr(at, 3)) +
                                             ": write a percent sign as %25");
        }
        out += text.substr(0, at);
        out += static_cast<char>(byte);
        text.remove_prefix(at + 3);
    }
    return out += text;
}

Target parse_target(std::string_view text)
{
    Target target;
    std::string_view path = with_one_slash(without_authority(take_until(text, '?')));
    if (path.front() != '/') {
        throw Refusal(DEBROS_EINVAL,
                      "the path " + in_quotes(path) + " does not begin with a slash");
    }
    if (path.substr(0, 4) == "/ns/") {
        std::size_t end = std::min(path.size(), path.find('/', 4));
        target.ns = percent_decode(path.substr(4, end - 4));
        if (target.ns.empty() || target.ns.find('\0') != std::string::npos) {
            throw Refusal(DEBROS_EINVAL, in_quotes(target.ns) +
                                             " is not the name of a namespace: the path "
                                             "must begin with /ns/NAME/");
        }
        path = with_one_slash(path.substr(end));
    }
    target.read_level = take_read_level(path);
    target.path = path;
    while (!text.empty()) {
        std::string_view value = take_until(text, '&');
        if (!value.empty()) {
            std::string name = decode_in_query(take_until(value, '='));
            target.query.emplace_back(std::move(name), decode_in_query(value));
        }
    }
    return target;
}

} // namespace gateway
