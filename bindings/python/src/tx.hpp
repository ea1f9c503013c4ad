// Interactive transactions. Python keeps their ids: debros/_async_tx.py.
#pragma once
#include "connection.hpp"

namespace binding
{

// Seconds as the timeout of a statement. 0: the default; infinity: no deadline.
std::chrono::milliseconds timeout_from(double seconds);

debros::TxMode tx_mode_from(const std::string &name);
void bind_transactions(py::class_<Connection, std::shared_ptr<Connection>> &c);

} // namespace binding
