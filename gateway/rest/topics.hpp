// The routes below /topics/.
#pragma once
#include "gateway/rest/event_stream.hpp"

namespace gateway::rest
{

void publish(Exchange &exchange);
void subscribe(Exchange &exchange, const std::shared_ptr<Readers> &readers);

} // namespace gateway::rest
