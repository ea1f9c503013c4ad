// POST /v3/cursor: runs a batch, and sends its results as lines while it runs.
#pragma once
#include "gateway/hrana/plan.hpp"
#include "gateway/hrana/streams.hpp"

namespace gateway::hrana
{

void run_cursor(Exchange &exchange, std::shared_ptr<Streams> streams,
                std::shared_ptr<Stream> stream, Plan plan);

} // namespace gateway::hrana
