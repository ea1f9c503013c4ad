// What connect() and Node() are told: the fields of debros::Config by their names.
#include "convert.hpp"

#include <limits>

namespace binding
{
namespace
{

using debros::Config;

[[noreturn]] void refuse(const char *name, py::handle value, const char *wanted)
{
    std::string shown = debros::hide_secrets(py::repr(value));
    PyErr_Format(PyExc_ValueError, "%s is %s, and not %s", name, wanted, shown.c_str());
    throw py::error_already_set();
}

void read(std::string &out, const char *, py::handle value)
{
    out = bytes_from(value);
}

void read(bool &out, const char *, py::handle value)
{
    out = PyObject_IsTrue(value.ptr()) == 1;
}

void read(std::vector<std::string> &out, const char *name, py::handle value)
{
    if (PyUnicode_Check(value.ptr())) {
        refuse(name, value, "a list of addresses");
    }
    for (py::handle one : value) {
        out.push_back(bytes_from(one));
    }
}

void read(debros_log_level &out, const char *name, py::handle value)
{
    for (int level = DEBROS_LOG_ERROR; level <= DEBROS_LOG_DEBUG; level++) {
        out = static_cast<debros_log_level>(level);
        if (bytes_from(value) == debros_log_level_name(out)) {
            return;
        }
    }
    refuse(name, value, "error, warn, info or debug");
}

template <typename N, std::enable_if_t<std::is_integral_v<N>, int> = 0>
void read(N &out, const char *name, py::handle value)
{
    long long number = PyLong_AsLongLong(value.ptr());
    if (PyErr_Occurred()) {
        throw py::error_already_set();
    }
    constexpr auto most = std::numeric_limits<N>::max();
    if (number < 0 || static_cast<unsigned long long>(number) > most) {
        refuse(name, value, "0 or more, and not that large");
    }
    out = static_cast<N>(number);
}

void read(std::chrono::milliseconds &out, const char *name, py::handle value)
{
    double seconds = PyFloat_AsDouble(value.ptr());
    if (PyErr_Occurred()) {
        throw py::error_already_set();
    }
    // 0 would be the library's default.
    if (!(seconds > 0) || seconds > UINT32_MAX / 1000) {
        refuse(name, value, "a number of seconds, more than 0");
    }
    out = time_from(name, seconds);
}

} // namespace

Config config_from(const py::dict &settings)
{
    Config config;
    for (auto item : settings) {
        std::string given = bytes_from(item.first);
        bool is_known = false;
        debros::detail::for_each_setting([&](const char *name, auto member, auto...) {
            if (given == name) {
                read(config.*member, name, item.second);
                is_known = true;
            }
        });
        if (!is_known) {
            throw py::type_error("there is no setting " + given);
        }
    }
    return config;
}

} // namespace binding
