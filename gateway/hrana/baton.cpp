#include "gateway/hrana/baton.hpp"

#include "byte_text.hpp"
#include "gateway/http/refusal.hpp"

#include <charconv>

#include <sys/random.h>
#include <unistd.h>

namespace gateway::hrana
{

// A client can write its own counters. Adding to them must not overflow.
constexpr std::int64_t max_total_changes = INT64_MAX / 2;
constexpr std::size_t max_stateless_size = 4096;

std::string stateless_baton(const session::State &state)
{
    const session::Counters &counters = state.counters;
    std::string baton =
        "0." + std::to_string(counters.last_insert_id) + "." +
        std::to_string(counters.changes) + "." +
        std::to_string(counters.knows_total ? counters.total_changes : -1);
    for (const std::string &name : state.lost_tables) {
        baton += "." + cli::hex(name);
    }
    return baton == "0.0.0.0" ? "0" : baton;
}

bool fits_baton(const session::State &state)
{
    return state.lost_tables.empty() ||
           stateless_baton(state).size() <= max_stateless_size;
}

std::optional<session::State> state_of(std::string_view baton)
{
    session::State state;
    session::Counters &counters = state.counters;
    if (baton.empty() || baton == "0") {
        return state;
    }
    const char *at = baton.begin() + 1;
    for (std::int64_t *number :
         {&counters.last_insert_id, &counters.changes, &counters.total_changes}) {
        if (at == baton.end() || *at != '.' || baton.size() > max_stateless_size) {
            return std::nullopt;
        }
        at = std::from_chars(at + 1, baton.end(), *number).ptr;
    }
    while (at != baton.end()) {
        std::string name;
        for (at++; baton.end() - at >= 2 && *at != '.'; at += 2) {
            unsigned char byte = 0;
            std::from_chars(at, at + 2, byte, 16);
            name += static_cast<char>(byte);
        }
        state.lost_tables.insert(std::move(name));
    }
    counters.knows_total = counters.total_changes >= 0;
    bool is_ours =
        baton == stateless_baton(state) && counters.total_changes <= max_total_changes;
    return is_ours ? std::optional(std::move(state)) : std::nullopt;
}

std::string random_baton(const char *member)
{
    char bytes[20];
    if (::getentropy(bytes, sizeof(bytes)) != 0) {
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
