// /db/execute, /db/query and /db/request: runs the statements of one request.
#pragma once
#include "gateway/http/exchange.hpp"

#include <cstdint>

namespace gateway::rqlite
{

enum class Endpoint { execute, query, request };

// `sequence` is the last sequence_number that this gateway has given.
void run_statements(Exchange &exchange, Endpoint endpoint, std::uint64_t &sequence);

} // namespace gateway::rqlite
