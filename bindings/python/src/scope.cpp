#include "scope.hpp"

#include <algorithm>
#include <cstring>

namespace binding::scope
{
namespace
{

// The pause of the holder after which a write passes it. The less sure it is that the
// holder waits for the write, the longer: a needless pass can cause a conflict.
constexpr debros_msec blocked_ms = 100;
constexpr debros_msec likely_ms = 1000;
constexpr debros_msec unlikely_ms = 4000;

// They live as long as the process.
py::handle variable; // of the context; it has the bytes of a Known
py::handle running_loop;
py::handle asyncio;
py::handle threading;
py::handle get_ident; // only the name: gevent replaces the function

// The transactions, the oldest first, each with the thread or task that has used it.
struct Known {
    std::size_t n;
    debros_tx txs[DEBROS_TX_SCOPE_MAX];
    std::uintptr_t users[DEBROS_TX_SCOPE_MAX];

    std::size_t place_of(debros_tx tx) const
    {
        return static_cast<std::size_t>(std::find(txs, txs + n, tx) - txs);
    }
    void remove(std::size_t place)
    {
        std::copy(txs + place + 1, txs + n, txs + place);
        std::copy(users + place + 1, users + n, users + place);
        n--;
    }
};

Known get_known()
{
    PyObject *value = nullptr;
    if (PyContextVar_Get(variable.ptr(), nullptr, &value) != 0) {
        throw py::error_already_set();
    }
    auto bytes = py::reinterpret_steal<py::object>(value);
    Known known{};
    if (bytes && PyBytes_Check(value) && PyBytes_GET_SIZE(value) == sizeof(known)) {
        std::memcpy(&known, PyBytes_AS_STRING(value), sizeof(known));
    }
    return known;
}

void set_known(const Known &known)
{
    py::bytes bytes(reinterpret_cast<const char *>(&known), sizeof(known));
    if (!py::reinterpret_steal<py::object>(
            PyContextVar_Set(variable.ptr(), bytes.ptr()))) {
        throw py::error_already_set();
    }
}

// Who runs now. The loop and the task can be None.
struct User {
    py::object loop = running_loop();
    py::object task = loop.is_none() ? loop : asyncio.attr("current_task")(loop);
    std::uintptr_t id = task.is_none()
                            ? threading.attr(get_ident)().cast<std::uintptr_t>()
                            : reinterpret_cast<std::uintptr_t>(task.ptr());
};

debros_msec pause_for(const Known &known, bool blocks)
{
    User user;
    if (std::all_of(known.users, known.users + known.n,
                    [&user](std::uintptr_t id) { return id == user.id; })) {
        // A greenlet of gevent blocks, but its connection is that of an event loop.
        return blocks || user.loop.is_none() ? blocked_ms : likely_ms;
    }
    // Whoever waits for a task gives it a callback.
    py::bool_ is_awaited(py::getattr(user.task, "_callbacks", py::bool_(true)));
    return is_awaited ? likely_ms : unlikely_ms;
}

} // namespace

void load()
{
    asyncio = py::module_::import("asyncio").release();
    variable =
        py::module_::import("contextvars").attr("ContextVar")("debros_scope").release();
    running_loop = py::getattr(asyncio, "_get_running_loop").release();
    threading = py::module_::import("threading").release();
    get_ident = PyUnicode_InternFromString("get_ident");
}

bool enter(debros_tx tx)
{
    Known known = get_known();
    if (known.place_of(tx) < known.n) {
        return true;
    }
    if (known.n == DEBROS_TX_SCOPE_MAX) {
        known.remove(0);
    }
    known.txs[known.n] = tx;
    known.users[known.n++] = User().id;
    set_known(known);
    return false;
}

bool leave(debros_tx tx)
{
    Known known = get_known();
    std::size_t place = known.place_of(tx);
    if (place == known.n) {
        return false;
    }
    known.remove(place);
    set_known(known);
    return true;
}

debros_tx_scope current(bool blocks)
{
    debros_tx_scope scope{};
    if (Known known = get_known(); known.n > 0) {
        std::copy_n(known.txs, known.n, scope.txs);
        scope.pause = pause_for(known, blocks);
    }
    return scope;
}

} // namespace binding::scope
