// The limits of Hrana: see docs/reference/limits.md.
#pragma once
#include <cstddef>

namespace gateway::hrana
{

// Of streams that have state between two requests.
constexpr std::size_t max_streams = 1024;
constexpr std::size_t max_streams_of_key = 256;
constexpr int stream_idle_ms = 10000;
constexpr int stream_wait_ms = 30000; // for a place among them, or for a snapshot
constexpr int min_slot_pause_ms = 10; // between two tries to get a snapshot
constexpr int max_slot_pause_ms = 250;

constexpr std::size_t max_stored_texts = 1024; // of one stream
constexpr std::size_t max_stored_bytes = 1U << 20U;
// Of the memory that stored SQL takes.
constexpr std::size_t max_stored_bytes_of_key = 32U << 20U;
constexpr std::size_t max_all_stored_bytes = 128U << 20U;

// Of all `sequence` requests of a pipeline, also if their SQL is stored.
constexpr std::size_t max_sequence_bytes = 16U << 20U;
// A cursor sends parts of about this size, and runs no step while one waits.
constexpr std::size_t cursor_part_bytes = 64U << 10U;

} // namespace gateway::hrana
