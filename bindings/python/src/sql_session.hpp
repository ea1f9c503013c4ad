// The machine of session/session.hpp, which debros/_session.py drives.
#pragma once
#include "connection.hpp"

namespace binding
{

void bind_sql_session(py::module_ &module,
                      py::class_<Connection, std::shared_ptr<Connection>> &connection);

} // namespace binding
