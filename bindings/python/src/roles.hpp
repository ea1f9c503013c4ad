// Roles, and the life of a namespace.
#pragma once
#include "connection.hpp"

namespace binding
{

void bind_roles(py::class_<Connection, std::shared_ptr<Connection>> &c);

} // namespace binding
