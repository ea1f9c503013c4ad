// The routes below /streams.
#pragma once
#include "gateway/rest/event_stream.hpp"

namespace gateway::rest
{

void append_message(Exchange &exchange);
void follow_stream(Exchange &exchange, const std::shared_ptr<Readers> &readers);
void take_messages(Exchange &exchange);
void ack_messages(Exchange &exchange);
void retry_messages(Exchange &exchange);

} // namespace gateway::rest
