// Seals: end-to-end encryption.
#pragma once
#include "connection.hpp"

namespace binding
{

// The Kv or Pubsub of `scope`: the name of a namespace, or a tuple of it and a seal.
template <typename Service> Service in_scope(const Connection &self, py::handle scope)
{
    debros_node *node = self.node()->handle();
    if (!py::isinstance<py::tuple>(scope)) {
        return Service(node, bytes_from(scope));
    }
    return Service(node, bytes_from(scope[py::int_(0)]), bytes_from(scope[py::int_(1)]));
}

// The exception for DEBROS_EVENT_REFUSED.
py::object refusal(const debros::Event &event);

void bind_seals(py::class_<Connection, std::shared_ptr<Connection>> &c);

} // namespace binding
