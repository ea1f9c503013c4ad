// Values of debros.hpp as Python objects, and back. The GIL is held in all of this.
#pragma once
#include <debros/debros.hpp>
#include <pybind11/pybind11.h>

#include <optional>
#include <string>
#include <vector>

namespace binding
{
namespace py = pybind11;

// Once, when the module is loaded: finds the classes of Python that this makes objects
// of.
void load_classes();

// ---- From Python ----------------------------------------------------------------------

// The UTF-8 of a str, or what a bytes-like object holds. Throws TypeError.
std::string bytes_from(py::handle object);
// What SQLite has a type for. Throws TypeError, OverflowError.
debros::Value value_from(py::handle object);
// For errors: which one of several statements it is.
struct Place {
    const char *noun = "";
    std::size_t number = 0; // from 1; 0: it is the only one
};
debros::Statement statement_from(const std::string &sql, py::handle params,
                                 Place place = {});
// One for each of `rows`.
std::vector<debros::Statement> statements_from(const std::string &sql, py::handle rows);
debros::Config config_from(const py::dict &settings);

// ---- To Python ------------------------------------------------------------------------

// The exception that stands for an error, of a class of _errors.py.
py::object to_python(const debros::Error &error);

py::object to_python(const debros::Done &);
py::object to_python(const std::string &text);
py::object to_python(const debros::Rows &rows);
py::object to_python(const std::vector<debros::Rows> &results);
py::object to_python(const debros::Description &description);
py::object to_python(const debros::Message &message);
py::object to_python(const debros::Event &event); // not of the end
py::object to_python(const debros::Reached &reached);
py::object to_python(const std::vector<debros::Topic> &topics);
py::object to_python(const debros::Status &status);
py::object to_python(const debros::Health &health);
py::object to_python(const debros::Metrics &all);
py::object to_python(const debros::Peer &peer);
py::object to_python(const std::vector<debros::Peer> &peers);
py::object to_python(const std::vector<debros::Obstacle> &obstacles);
py::object to_python(const std::vector<debros::Member> &members);
py::object to_python(const std::vector<std::string> &names);
py::object to_python(const std::chrono::microseconds &time); // seconds
py::object to_python(const debros::Survey &survey);
py::object to_python(const debros::Verification &found);
py::object to_python(const debros::Record &record);
py::object to_python(const debros::Stored &stored);
py::object to_python(const debros::Table &table);
py::object to_python(const debros_recovery &recovery);
py::object to_python(const debros::BackupResult &result);
py::object to_python(const debros::Pair &pair);
py::object to_python(const debros::Pairs &pairs); // with whether there are more
py::object to_python(const std::vector<debros::Pair> &pairs);
py::object to_python(const std::vector<std::optional<debros::Pair>> &pairs);
py::object to_python(const debros::Cleared &cleared); // with whether there are more
py::object to_python(std::uint32_t number);
py::object to_python(std::int64_t number);

py::object to_bytes(const std::string &bytes);

} // namespace binding
