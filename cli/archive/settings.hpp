// What `debros archive run` is told.
#pragma once
#include "archive/names.hpp"

#include <algorithm>

namespace cli::archive
{

// An idle group gets a log object after so many rounds, and the cluster a note.
constexpr int64_t idle_rounds = 60;
constexpr int64_t least_hold_ms = 15000;

struct Settings {
    int64_t every_ms = 5000;
    int64_t keep_ms = 7 * day_ms;
    bool once = false;
    uint32_t writer = 0; // random

    // Tests make these smaller.
    int64_t grace_ms = day_ms;   // from the last offer of a moment to its deletion
    int64_t survey_ms = hour_ms; // between two listings
    int64_t set_ms = day_ms;     // from a change to the set that has it
    uint64_t least_dirty_bytes = uint64_t{16} << 20; // Fewer entries outgrow no database.

    // A second archiver takes over after this silence.
    int64_t hold_ms() const
    {
        return std::max(3 * every_ms, least_hold_ms);
    }
};

} // namespace cli::archive
