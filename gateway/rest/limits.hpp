// The limits of server-sent events: see docs/reference/limits.md.
#pragma once
#include <cstddef>

namespace gateway::rest
{

constexpr int event_comment_ms = 15000;
constexpr int leader_check_ms = 5000;
constexpr int max_leaderless_checks = 3; // in a row, so an election ends no stream
constexpr std::size_t event_part_bytes = 16U << 10U; // and the event that passes it
constexpr std::size_t event_slice_bytes = 6U << 10U; // of a large value
constexpr std::size_t topic_queue_bytes = 2U << 20U;
// A reader is stalled if its socket has taken nothing from one check to the next.
constexpr int stall_check_ms = 250;
// With more streams, new queues are smaller, and the checks are more frequent.
constexpr std::size_t crowd_streams = 128;
constexpr std::size_t crowd_queue_bytes = 256U << 10U;
constexpr int crowd_check_ms = 50;
constexpr std::size_t max_stalled_queues = 16;
// A new feed of a watch fills its queue at once, and its reader may stall again.
constexpr std::size_t new_feeds_per_check = 8;
// The ends of the events that all other stalled readers have begun.
constexpr std::size_t max_stalled_bytes = 32U << 20U;

} // namespace gateway::rest
