// Passes a POST on to the gateway of another member, and its answer back to the client.
// forwarded.hpp is the other side.
#pragma once
#include "gateway/http/exchange.hpp"

#include <functional>
#include <string>

namespace gateway
{

// `member` is a peer id. If it is certain that no gateway runs the request there,
// `unreached` makes the answer.
void forward(Exchange &exchange, std::string member,
             std::function<void(const Error &)> unreached);

} // namespace gateway
