// The parameters in the URL of a request to rqlite's API. Pure functions.
#pragma once
#include "gateway/http/target.hpp"

#include <debros.h>

#include <optional>
#include <string_view>

namespace gateway::rqlite
{

// As in rqlite, a flag is on if it is there, whatever its value is.
struct Options {
    bool transaction = false;
    bool timings = false;
    bool pretty = false;
    bool associative = false;
    bool blob_array = false;
    bool queue = false;
    bool wait = false;
    bool raft_index = false;
    debros_level level = DEBROS_LINEARIZABLE;
    debros_msec freshness = 0;
    debros_msec timeout = 0;    // 0: none is given
    debros_msec db_timeout = 0; // 0: none is given
};

// Throws Refusal (400).
Options read_options(const Target &target);

// A duration of Go, such as "1h2m" or "1.5s", rounded up.
std::optional<debros_msec> read_duration(std::string_view text,
                                         debros_msec if_negative = 0);

} // namespace gateway::rqlite
