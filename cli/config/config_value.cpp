#include "config/config_value.hpp"

#include "errors.hpp"
#include "options.hpp"

#include <charconv>
#include <cstring>

namespace cli
{
namespace
{

const size_t max_path = 4095; // PATH_MAX without the NUL

std::string in_quotes(const std::string &text)
{
    const size_t shown = 100;
    return "'" + (text.size() > shown ? text.substr(0, shown) + "..." : text) + "'";
}

bool read_number(const std::string &text, std::uint64_t &number)
{
    const char *end = text.data() + text.size();
    auto [at, error] = std::from_chars(text.data(), end, number);
    return error == std::errc() && at == end && !text.empty();
}

// "67108864" for "64MiB", "64 MB" and "64m", which databases treat as equal; "" when the
// text has no such unit.
std::string without_unit(const std::string &text)
{
    std::string lower = lower_case(text);
    size_t digits = lower.find_first_not_of("0123456789");
    std::uint64_t number = 0;
    if (digits == lower.npos || !read_number(lower.substr(0, digits), number)) {
        return "";
    }
    digits += lower[digits] == ' ' ? 1 : 0;
    std::string unit = lower.substr(digits);
    const std::string letters = "kmgt";
    size_t at = unit.empty() ? letters.npos : letters.find(unit[0]);
    std::string end = unit.substr(unit.empty() ? 0 : 1);
    if (at == letters.npos || (end != "" && end != "b" && end != "ib")) {
        return "";
    }
    unsigned bits = 10 * (static_cast<unsigned>(at) + 1);
    return number > (UINT64_MAX >> bits) ? "" : std::to_string(number << bits);
}

std::string number_error(const Setting &setting, const std::string &text)
{
    std::uint64_t number = 0;
    bool fits =
        read_number(text, number) && number >= setting.min && number <= setting.max;
    if (&setting == &cli::setting(Key::voters)) {
        return fits && number % 2 == 1 ? "" : in_quotes(text) + " is not 3, 5 or 7";
    }
    if (fits) {
        return "";
    }
    return in_quotes(text) + " is not an integer from " + std::to_string(setting.min) +
           " to " + std::to_string(setting.max) +
           (setting.kind == Kind::bytes ? ", or a size such as 64MiB" : "");
}

std::string duration_error(const Setting &setting, const std::string &text)
{
    auto ms = static_cast<std::uint64_t>(read_duration(text).count());
    if (ms >= setting.min && ms <= setting.max) {
        return "";
    }
    if (&setting == &cli::setting(Key::read_lease)) { // its name suggests true or false
        return in_quotes(text) + " is not a time from 10ms to 1s: use a time such as " +
               "200ms to turn the lease on, or remove the setting to turn it off";
    }
    return in_quotes(text) + is_not_a_time(std::chrono::milliseconds(setting.min),
                                           std::chrono::milliseconds(setting.max));
}

std::string word_error(const Setting &setting, const std::string &text)
{
    std::string known;
    for (const auto &word : setting.words) {
        if (word == text) {
            return "";
        }
        known += (known.empty() ? "" : ", ") + word;
    }
    std::string near = similar(text, setting.words);
    return in_quotes(text) + " is not one of " + known +
           (near.empty() ? "" : ": did you mean " + near + "?");
}

// The library's message without the value at its beginning.
std::string library_error(const Setting &setting, const std::string &text)
{
    debros::Config config;
    config.data_dir = "node";
    if (setting.kind == Kind::protocol) {
        config.kad_protocol = text;
    } else if (&setting == &cli::setting(Key::node_name)) {
        config.node_name = text;
    } else if (&setting == &cli::setting(Key::zone)) {
        config.zone = text;
    } else if (setting.kind == Kind::text) {
        return "";
    } else if (setting.kind == Kind::advertise) {
        config.advertise = {text};
    } else {
        (setting.kind == Kind::listen ? config.listen : config.bootstrap) = {text};
    }
    try {
        debros::check(config);
        return "";
    } catch (const debros::Error &error) {
        std::string why = describe(error);
        size_t at = why.rfind(setting.kind == Kind::text ? "\": " : "': ");
        return in_quotes(text) + ": " + (at == why.npos ? why : why.substr(at + 3));
    }
}

// The library decides, as for the folder of a node.
bool is_secret_name(const std::string &text)
{
    debros::Config config;
    config.data_dir = text;
    try {
        debros::check(config);
        return false;
    } catch (const debros::Error &) {
        return debros::hide_secrets(text) != text;
    }
}

std::string path_error(const Setting &setting, const std::string &text)
{
    bool is_key = &setting == &cli::setting(Key::identity_path);
    if (!is_key && is_secret_name(text)) {
        return "this is a secret, not the name of a file or folder";
    }
    if (text.size() > max_path) {
        return "a path of " + std::to_string(text.size()) + " bytes; at most " +
               std::to_string(max_path);
    }
    return "";
}

} // namespace

std::string plain_value(const Setting &setting, const std::string &text)
{
    std::string plain = text;
    if (setting.kind == Kind::flag) {
        std::string word = lower_case(text);
        bool on = word == "yes" || word == "on" || word == "y" || word == "1";
        bool off = word == "no" || word == "off" || word == "n" || word == "0";
        plain = on ? "true" : off ? "false" : word;
    } else if (setting.kind == Kind::word) {
        plain = lower_case(text);
    } else if (setting.kind == Kind::level) {
        auto level = read_log_level(text);
        plain = level ? debros_log_level_name(*level) : text;
    } else if (setting.kind == Kind::bytes) {
        plain = without_unit(text);
    }
    bool known = !plain.empty() && value_error(setting, plain).empty();
    return known ? plain : text; // the error message shows this text
}

std::string value_error(const Setting &setting, const std::string &text)
{
    switch (setting.kind) {
    case Kind::number:
    case Kind::bytes:
        return number_error(setting, text);
    case Kind::duration:
        return duration_error(setting, text);
    case Kind::flag:
        return text == "true" || text == "false"
                   ? ""
                   : in_quotes(text) + " is not true or false";
    case Kind::word:
    case Kind::level:
        return word_error(setting, text);
    case Kind::listen:
    case Kind::advertise:
    case Kind::peers:
    case Kind::protocol:
    case Kind::text:
        return library_error(setting, text);
    case Kind::path:
        return path_error(setting, text);
    default:
        return "";
    }
}

bool is_quic(const std::string &multiaddr)
{
    for (const char *quic : {"/quic", "/quic-v1"}) {
        size_t at = multiaddr.find(quic);
        std::string after =
            at == multiaddr.npos ? "x" : multiaddr.substr(at + std::strlen(quic));
        if (multiaddr.find("/udp/") < at && (after.empty() || after[0] == '/')) {
            return true;
        }
    }
    return false;
}

std::string why_skipped(const Setting &setting, const std::string &multiaddr,
                        std::size_t n_items)
{
    if (n_items > setting.max) {
        return "there are more than " + std::to_string(setting.max) + " addresses";
    }
    std::string why = library_error(setting, multiaddr);
    return why.empty() ? why : why.substr(why.rfind("': ") + 3);
}

bool is_placeholder(const std::string &multiaddr)
{
    return multiaddr.find("/p2p/1111KooW") != multiaddr.npos;
}

bool read_size(const std::string &text, std::uint64_t &bytes)
{
    return read_number(text, bytes) || read_number(without_unit(text), bytes);
}

std::uint64_t number_of(const std::string &text)
{
    std::uint64_t number = 0;
    read_number(text, number);
    return number;
}

std::chrono::milliseconds duration_of(const std::string &text)
{
    return parse_duration(text);
}

} // namespace cli
