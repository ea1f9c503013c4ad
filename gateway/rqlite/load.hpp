// /db/load. An error is a status: rqlite-js does not read the answer, and a load that is
// sent again cannot be applied twice.
#pragma once
#include "gateway/rqlite/transfers.hpp"

#include <memory>

namespace gateway::rqlite
{

// The body is read only after the leader has confirmed that the caller is an admin.
std::shared_ptr<Sink> open_upload(Exchange &exchange, Transfers &transfers);
void load_upload(Exchange &exchange);

} // namespace gateway::rqlite
