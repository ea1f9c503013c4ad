// GET /watch: the changes of keys as server-sent events.
#pragma once
#include "gateway/rest/event_stream.hpp"

namespace gateway::rest
{

void watch(Exchange &exchange, const std::shared_ptr<Readers> &readers);

} // namespace gateway::rest
