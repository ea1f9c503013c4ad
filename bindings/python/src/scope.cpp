#include "scope.hpp"

namespace binding::scope
{
namespace
{

// Both are there from the first transaction on, and live as long as the process.
PyObject *functions;
PyObject *transactions;

} // namespace

bool enter(debros_tx tx)
{
    if (transactions == nullptr) {
        functions = py::module_::import("debros._scope").release().ptr();
        transactions = py::getattr(functions, "transactions").release().ptr();
    }
    return py::getattr(functions, "enter")(tx).cast<bool>();
}

bool leave(debros_tx tx)
{
    return transactions != nullptr && py::getattr(functions, "leave")(tx).cast<bool>();
}

debros_tx_scope current(bool blocks)
{
    debros_tx_scope scope{};
    PyObject *value = nullptr;
    if (transactions != nullptr && PyContextVar_Get(transactions, nullptr, &value) != 0) {
        throw py::error_already_set();
    }
    auto known = py::reinterpret_steal<py::object>(value);
    if (!known || known.is_none()) {
        return scope;
    }
    std::size_t n = 0;
    for (py::handle tx : known) {
        scope.txs[n++ % DEBROS_TX_SCOPE_MAX] = tx.cast<debros_tx>();
    }
    scope.pause = py::getattr(functions, "pause")(known, blocks).cast<debros_msec>();
    return scope;
}

} // namespace binding::scope
