// Interactive transactions. Python keeps their ids: debros/_async_tx.py.
#pragma once
#include "connection.hpp"

namespace binding
{

void bind_transactions(py::class_<Connection, std::shared_ptr<Connection>> &c);

} // namespace binding
