// The limits of the server: see docs/reference/limits.md.
#pragma once
#include <cstddef>

namespace gateway
{

constexpr std::size_t max_head_bytes = 64U << 10U; // the request line and the headers
constexpr int head_timeout_ms = 10000;
constexpr unsigned idle_timeout_s = 120;
// Above http.max_connections, for probes and for clients that have yet to show a token.
constexpr unsigned spare_connections = 16;
constexpr std::size_t max_body_bytes = 16U << 20U;
constexpr std::size_t max_json_values = 2000000;      // in one body
constexpr std::size_t max_answer_bytes = 128U << 20U; // unless it is streamed
// Of all requests together, and two parts of that.
constexpr std::size_t max_memory_bytes = 640U << 20U;
constexpr std::size_t max_all_bodies_bytes = 256U << 20U;
constexpr std::size_t max_all_decoded_bytes = 512U << 20U;
// Smaller bodies and answers do not count, so that large ones cannot keep them out.
constexpr std::size_t uncounted_bytes = 64U << 10U;
// The loop decodes only short texts itself. Medium ones do not wait for long ones.
constexpr std::size_t max_short_text_bytes = 16U << 10U;
constexpr std::size_t max_medium_text_bytes = 1U << 20U;
// For so long, the rest of a refused body is read, so that the client can get the answer.
constexpr int discard_timeout_ms = 10000;
constexpr std::size_t max_waiting_log_lines = 256;
constexpr std::size_t max_cached_tokens = 4096;
constexpr int token_question_timeout_ms = 3000;
// Of the requests that other members have passed on to this one.
constexpr std::size_t max_forwarded_requests = 4096;
constexpr std::size_t forward_part_bytes = 256U << 10U;
// After the signal to stop: the port stays open for the transactions that were open, and
// then the connections for all transactions.
constexpr int drain_port_ms = 5000;
constexpr int drain_ms = 6000;

} // namespace gateway
