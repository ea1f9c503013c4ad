#include "gateway/hrana/baton.hpp"

#include "byte_text.hpp"
#include "gateway/http/refusal.hpp"

#include <charconv>

#include <sys/random.h>

namespace gateway::hrana
{

// A client can write its own counters. Adding to them must not overflow.
constexpr std::int64_t max_total_changes = INT64_MAX / 2;

std::string stateless_baton(const session::Counters &counters)
{
    if (counters.last_insert_id == 0 && counters.changes == 0 &&
        counters.total_changes == 0) {
        return "0";
    }
    return "0." + std::to_string(counters.last_insert_id) + "." +
           std::to_string(counters.changes) + "." +
           std::to_string(counters.total_changes);
}

std::optional<session::Counters> counters_of(std::string_view baton)
{
    session::Counters counters;
    if (baton.empty() || baton == "0") {
        return counters;
    }
    const char *at = baton.begin() + 1;
    for (std::int64_t *number :
         {&counters.last_insert_id, &counters.changes, &counters.total_changes}) {
        if (at == baton.end() || *at != '.') {
            return std::nullopt;
        }
        at = std::from_chars(at + 1, baton.end(), *number).ptr;
    }
    bool is_ours = baton == stateless_baton(counters) && counters.total_changes >= 0 &&
                   counters.total_changes <= max_total_changes;
    return is_ours ? std::optional(counters) : std::nullopt;
}

std::string random_baton(const char *member)
{
    char bytes[20];
    if (::getrandom(bytes, sizeof(bytes), 0) != sizeof(bytes)) {
        throw Refusal(DEBROS_EIO, "the system gives no random numbers");
    }
    return cli::hex({bytes, sizeof(bytes)}) + "@" + member;
}

std::string_view member_of(std::string_view baton)
{
    constexpr std::size_t max_baton_size = 128;
    std::size_t at = baton.find('@');
    return at < baton.size() && baton.size() <= max_baton_size ? baton.substr(at + 1)
                                                               : "";
}

} // namespace gateway::hrana
