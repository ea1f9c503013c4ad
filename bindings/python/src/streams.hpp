// Streams: messages that last.
#pragma once
#include "connection.hpp"

namespace binding
{

void bind_streams(py::module_ &m, py::class_<Connection, std::shared_ptr<Connection>> &c);

} // namespace binding
