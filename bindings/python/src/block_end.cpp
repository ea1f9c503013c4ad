#include "block_end.hpp"

namespace binding
{
namespace
{

// Not a function of pybind11, in which a greenlet must not switch.
PyObject *call_guarded(PyObject *method, PyObject *args)
{
    PyObject *result = PyObject_Call(method, args, nullptr);
    if (result == nullptr && PyTuple_Size(args) > 0) {
        pybind11::error_scope first; // no exception replaces it
        PyObject *self = PyTuple_GetItem(args, 0);
        PyObject *done = PyObject_CallMethod(self, "_give_up", nullptr);
        if (done == nullptr) {
            PyErr_WriteUnraisable(self);
        }
        Py_XDECREF(done);
    }
    return result;
}

} // namespace

pybind11::object guarded(const pybind11::function &method)
{
    using pybind11::object;
    static PyMethodDef definition = {"__exit__", call_guarded, METH_VARARGS, nullptr};
    auto function =
        pybind11::reinterpret_steal<object>(PyCFunction_New(&definition, method.ptr()));
    PyObject *made = function ? PyInstanceMethod_New(function.ptr()) : nullptr;
    if (made == nullptr) {
        throw pybind11::error_already_set();
    }
    return pybind11::reinterpret_steal<object>(made);
}

} // namespace binding
