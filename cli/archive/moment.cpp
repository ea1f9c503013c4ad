#include "archive/moment.hpp"

#include "errors.hpp"
#include "options.hpp"

#include <cstdio>
#include <ctime>

namespace cli::archive
{
namespace
{

// In `shape`, 0 stands for any digit.
bool has_shape(std::string_view text, std::string_view shape)
{
    bool fits = text.size() == shape.size();
    for (size_t i = 0; fits && i < shape.size(); i++) {
        fits = shape[i] == '0' ? text[i] >= '0' && text[i] <= '9' : text[i] == shape[i];
    }
    return fits;
}

int digits_at(std::string_view text, size_t at, size_t count = 2)
{
    return std::stoi(std::string(text.substr(at, count)));
}

// The seconds by which the zone is ahead of UTC.
std::optional<int> read_zone(std::string_view zone)
{
    if (zone == "z") {
        return 0;
    }
    if (!(has_shape(zone, "+00:00") || has_shape(zone, "-00:00")) ||
        digits_at(zone, 1) > 23 || digits_at(zone, 4) > 59) {
        return std::nullopt;
    }
    return (digits_at(zone, 1) * 60 + digits_at(zone, 4)) * (zone[0] == '-' ? -60 : 60);
}

// RFC 3339, section 5.6, in lower case.
std::optional<int64_t> read_date(std::string_view text)
{
    std::string_view head = text.substr(0, 19);
    if (!has_shape(head, "0000-00-00t00:00:00") &&
        !has_shape(head, "0000-00-00 00:00:00")) {
        return std::nullopt;
    }
    text.remove_prefix(head.size());
    int ms = 0;
    if (has_shape(text.substr(0, 2), ".0")) {
        size_t end = std::min(text.find_first_not_of("0123456789", 1), text.size());
        ms = digits_at(std::string(text.substr(0, end)) + "00", 1, 3);
        text.remove_prefix(end);
    }
    tm given{};
    given.tm_year = digits_at(head, 0, 4) - 1900;
    given.tm_mon = digits_at(head, 5) - 1;
    given.tm_mday = digits_at(head, 8);
    given.tm_hour = digits_at(head, 11);
    given.tm_min = digits_at(head, 14);
    int second = digits_at(head, 17);
    tm normal = given;
    int64_t minute = timegm(&normal);
    auto zone = read_zone(text);
    if (!zone || second > 60 || normal.tm_mon != given.tm_mon ||
        normal.tm_mday != given.tm_mday || normal.tm_hour != given.tm_hour) {
        return std::nullopt;
    }
    return (minute + second - *zone) * 1000 + ms;
}

} // namespace

std::optional<int64_t> read_moment(std::string_view text, int64_t now_ms)
{
    int64_t age = read_duration(text, hundred_years).count();
    return age != 0 || text == "0s" ? now_ms - age : read_date(lower_case(text));
}

int64_t parse_moment(const std::string &text, const char *option)
{
    auto now = std::chrono::duration_cast<std::chrono::milliseconds>(
        std::chrono::system_clock::now().time_since_epoch());
    if (auto ms = read_moment(text, now.count())) {
        return *ms;
    }
    throw UsageError(std::string(option) + " cannot be '" + text +
                     "': use a time with its zone, such as 2026-11-28T19:32:00Z, or an "
                     "age such as 10m");
}

std::string moment_text(int64_t ms)
{
    int64_t fraction = (ms % 1000 + 1000) % 1000;
    auto seconds = static_cast<std::time_t>((ms - fraction) / 1000);
    tm utc{};
    char text[96];
    gmtime_r(&seconds, &utc);
    std::snprintf(text, sizeof text, "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ",
                  utc.tm_year + 1900, utc.tm_mon + 1, utc.tm_mday, utc.tm_hour,
                  utc.tm_min, utc.tm_sec, static_cast<int>(fraction));
    return text;
}

} // namespace cli::archive
