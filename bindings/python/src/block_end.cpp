#include "block_end.hpp"

namespace binding
{
namespace
{

// Takes the current exception.
PyObject *take_error()
{
    PyObject *kind = nullptr;
    PyObject *error = nullptr;
    PyObject *trace = nullptr;
    PyErr_Fetch(&kind, &error, &trace);
    PyErr_NormalizeException(&kind, &error, &trace);
    if (trace != nullptr) {
        (void)PyException_SetTraceback(error, trace);
    }
    Py_XDECREF(kind);
    Py_XDECREF(trace);
    return error;
}

// An interrupt of the cleanup replaces the current exception, as in a `finally`.
void give_up(PyObject *self)
{
    constexpr int tries = 3;
    PyObject *error = take_error();
    for (int i = 0; i < tries; i++) {
        if (PyObject *done = PyObject_CallMethod(self, "_give_up", nullptr)) {
            Py_DECREF(done);
            break;
        }
        PyObject *later = take_error();
        if (later == error) { // a handler can raise one object each time
            Py_DECREF(error);
        } else {
            PyException_SetContext(later, error);
        }
        error = later;
    }
    PyErr_Restore(PyObject_Type(error), error, PyException_GetTraceback(error));
}

// Not a function of pybind11, in which a greenlet must not switch.
PyObject *call_guarded(PyObject *method, PyObject *args, PyObject *keywords)
{
    PyObject *result = PyObject_Call(method, args, keywords);
    if (result == nullptr && PyTuple_Size(args) > 0) {
        give_up(PyTuple_GetItem(args, 0));
    }
    return result;
}

} // namespace

pybind11::object guarded(const pybind11::function &method)
{
    static PyMethodDef definition = {
        "guarded",
        reinterpret_cast<PyCFunction>(reinterpret_cast<void (*)()>(call_guarded)),
        METH_VARARGS | METH_KEYWORDS, nullptr};
    PyObject *made = PyCFunction_New(&definition, method.ptr());
    if (made == nullptr) {
        throw pybind11::error_already_set();
    }
    return pybind11::reinterpret_steal<pybind11::object>(made);
}

} // namespace binding
