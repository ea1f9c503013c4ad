// /db/backup. The file is complete before the answer begins, so an error has its status.
#pragma once
#include "gateway/rqlite/transfers.hpp"

namespace gateway::rqlite
{

void send_backup(Exchange &exchange, Transfers &transfers);
// /dump of libSQL's server: the same as /db/backup?fmt=sql.
void send_dump(Exchange &exchange, Transfers &transfers);

} // namespace gateway::rqlite
