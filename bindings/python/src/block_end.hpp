// The end of a `with` block, whatever the handler of a signal does.
#pragma once
#include <pybind11/pybind11.h>

namespace binding
{

// A function that calls `method`, and after an exception `_give_up()` of its first
// argument. A handler can raise one before the first line of a method, so Python cannot
// do this. `_give_up()` must be harmless twice, and must not switch to another greenlet.
pybind11::object guarded(const pybind11::function &method);

} // namespace binding
