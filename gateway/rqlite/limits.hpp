// The limits of rqlite's API: see docs/reference/limits.md.
#pragma once
#include <cstddef>
#include <cstdint>

namespace gateway::rqlite
{

// /status and /nodes wait so long for the leader.
constexpr unsigned members_timeout_ms = 1000;

// Backups and loads, from their first byte to their last one.
constexpr std::size_t max_transfers = 32;
constexpr std::size_t max_transfers_of_namespace = 8;
// Each has about two such parts of its file in memory.
constexpr std::size_t file_part_bytes = 256U << 10U;
// Those of them that have a process. A namespace has at most one.
constexpr std::size_t max_jobs = 2;
constexpr std::uint64_t max_job_memory_bytes = 512U << 20U;
// Processor time of one process, and one more second for each MiB of its file.
constexpr std::uint64_t max_job_time_s = 60;

} // namespace gateway::rqlite
