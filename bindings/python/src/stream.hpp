// Results of any size: their rows wait at the member until Python takes them.
#pragma once
#include "feed.hpp"

namespace binding
{

// A Feed of rows, or of the messages of a stream. It drops none: they wait in the
// library. For one that `is_endless`, the end of the connection is no error.
py::object pulled_feed(const std::shared_ptr<Connection> &connection, debros_feed id,
                       bool is_endless);
// Gives a Feed whose events are Rows: see debros_sql_stream().
py::object stream(const std::shared_ptr<Connection> &connection, const std::string &ns,
                  debros::Statement statement, debros::Level level,
                  std::chrono::milliseconds freshness);

} // namespace binding
