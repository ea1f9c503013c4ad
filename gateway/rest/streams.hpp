// The routes below /streams.
#pragma once
#include "gateway/rest/event_stream.hpp"

namespace gateway::rest
{

void append_message(Exchange &exchange);
void follow_stream(Exchange &exchange, const std::shared_ptr<Readers> &readers);
// EventSource never connects again after an error status. So one that resumes gets the
// event `closed` in place of 503.
Answer refuse_follower(const Exchange &exchange, const Refusal &refusal);
void take_messages(Exchange &exchange);
void ack_messages(Exchange &exchange);
void retry_messages(Exchange &exchange);

} // namespace gateway::rest
