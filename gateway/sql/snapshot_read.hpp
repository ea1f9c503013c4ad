// Several reads in one transaction, with all their results at the end.
#pragma once
#include "gateway/sql/session.hpp"

namespace gateway::sql
{

// Session::run_together() for statements that do not write.
void read_snapshot(std::shared_ptr<Session> session, Exchange &exchange,
                   const Statement *statements, std::size_t n, Session::Done done);

} // namespace gateway::sql
