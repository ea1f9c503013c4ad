// The machine of session/session.hpp, which debros/_session.py drives.
#pragma once
#include "convert.hpp"

namespace binding
{

void bind_sql_session(py::module_ &module);

} // namespace binding
