#include "gateway/rqlite/dates.hpp"

#include <algorithm>
#include <cstdio>
#include <ctime>

namespace gateway::rqlite
{
namespace
{

// Removes the beginning of the text if it has this form, in which '0' is any digit.
std::string_view take_form(std::string_view &text, std::string_view form)
{
    std::string_view found = text.substr(0, form.size());
    auto fits = [](char c, char wanted) {
        return wanted == '0' ? c >= '0' && c <= '9' : c == wanted;
    };
    if (!std::equal(found.begin(), found.end(), form.begin(), form.end(), fits)) {
        return {};
    }
    text.remove_prefix(found.size());
    return found;
}

int two_digits(std::string_view text, std::size_t at)
{
    return (text[at] - '0') * 10 + (text[at + 1] - '0');
}

bool is_real_day(std::string_view date)
{
    static constexpr int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    int year = two_digits(date, 0) * 100 + two_digits(date, 2);
    int month = two_digits(date, 5);
    int day = two_digits(date, 8);
    bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    return month >= 1 && month <= 12 && day >= 1 &&
           day <= days[month - 1] + (month == 2 && is_leap ? 1 : 0);
}

bool is_real_clock(std::string_view clock)
{
    return !clock.empty() && two_digits(clock, 0) < 24 && two_digits(clock, 3) < 60;
}

// At most nanoseconds, and no zeros at the end.
void append_fraction(std::string &out, std::string_view digits)
{
    digits = digits.substr(0, 9);
    digits = digits.substr(0, digits.find_last_not_of('0') + 1);
    if (!digits.empty()) {
        out.append(".").append(digits);
    }
}

bool take_time_of_day(std::string &out, std::string_view &text)
{
    std::string_view clock = take_form(text, "00:00");
    std::string_view seconds = take_form(text, ":00");
    if (!is_real_clock(clock) || (!seconds.empty() && two_digits(seconds, 1) > 59)) {
        return false;
    }
    out.append(clock).append(seconds.empty() ? ":00" : seconds);
    if (!seconds.empty() && !take_form(text, ".").empty()) {
        std::string_view digits = text.substr(0, text.find_first_not_of("0123456789"));
        text.remove_prefix(digits.size());
        append_fraction(out, digits);
        return !digits.empty();
    }
    return true;
}

} // namespace

std::string date_of_number(std::int64_t time)
{
    constexpr std::int64_t most_seconds = 1000000000000;
    std::int64_t ms = 0;
    if (time > most_seconds || time < -most_seconds) {
        ms = (time % 1000 + 1000) % 1000;
        time = time / 1000 - (time % 1000 < 0 ? 1 : 0);
    }
    std::time_t seconds = time;
    std::tm utc{};
    if (gmtime_r(&seconds, &utc) == nullptr || utc.tm_year < -1900 ||
        utc.tm_year > 9999 - 1900) {
        return "";
    }
    char text[80];
    (void)std::snprintf(text, sizeof text, "%04d-%02d-%02dT%02d:%02d:%02d",
                        utc.tm_year + 1900, utc.tm_mon + 1, utc.tm_mday, utc.tm_hour,
                        utc.tm_min, utc.tm_sec);
    std::string out = text;
    append_fraction(out, std::to_string(1000 + ms).substr(1));
    return out + "Z";
}

std::string date_of_text(std::string_view text)
{
    std::string out(take_form(text, "0000-00-00"));
    if (out.empty() || !is_real_day(out)) {
        return "";
    }
    if (text.empty() || text == "Z") {
        return out + "T00:00:00Z";
    }
    out += 'T';
    bool has_time = !take_form(text, " ").empty() || !take_form(text, "T").empty();
    if (!has_time || !take_time_of_day(out, text)) {
        return "";
    }
    if (text.empty() || text == "Z" || text == "+00:00" || text == "-00:00") {
        return out + "Z";
    }
    std::string_view zone = take_form(text, text[0] == '-' ? "-00:00" : "+00:00");
    bool is_zone = !zone.empty() && text.empty() && is_real_clock(zone.substr(1));
    return is_zone ? out.append(zone) : "";
}

} // namespace gateway::rqlite
