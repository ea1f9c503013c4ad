// A backup that was made from an archive, and what its user must know about it.
#pragma once
#include "archive/spans.hpp"

namespace cli::archive
{

struct Extracted {
    std::string ns;
    std::string path;
    uint64_t index = 0;
    int64_t time_ms = 0;               // with partitions, the earliest
    bool is_before_gap = false;        // The newest changes are not in the archive.
    std::optional<BrokenRoute> error;  // Then there is no file.
    Moment earlier_end = std::nullopt; // a restore can use it
    uint64_t unseen_group = 0; // It was last there, but the archive has no state of that.
    // At the end of the archive, if the newest state is before the horizon.
    int64_t age_ms = 0;
    bool has_returned = false;       // The name had a later life, without a state.
    bool may_have_returned = false;  // The log of group 0 cannot tell.
    int64_t mixed_until_ms = 0;      // Some partitions can have changes up to this time.
    bool lacks_end = false;          // Its moment ends a span, but the drop was later.
    Moment later_end = std::nullopt; // the last moment before it, if the archive has that
};

// For people; "" if there is nothing to warn of.
std::string warning_of(const Extracted &extracted);

} // namespace cli::archive
