// POST /v3/pipeline: runs requests one after another, and answers when all are done.
#pragma once
#include "gateway/hrana/plan.hpp"
#include "gateway/hrana/streams.hpp"

namespace gateway::hrana
{

void run_pipeline(Exchange &exchange, std::shared_ptr<Streams> streams,
                  std::shared_ptr<Stream> stream, Plan plan);

} // namespace gateway::hrana
