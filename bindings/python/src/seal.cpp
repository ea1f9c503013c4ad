#include "seal.hpp"

namespace binding
{
namespace
{

using Text = const std::string &;

debros::Sealed::Peers peers_from(py::handle peers)
{
    debros::Sealed::Peers all;
    for (py::handle peer : peers) {
        all.push_back(bytes_from(peer));
    }
    return all;
}

py::object sealed_of(debros::Result<debros::Blob> &&result)
{
    const auto &bytes = result.value().bytes;
    return py::bytes(reinterpret_cast<const char *>(bytes.data()), bytes.size());
}

py::object opened_of(debros::Result<std::string> &&result)
{
    return to_bytes(result.value());
}

} // namespace

py::object refusal(const debros::Event &event)
{
    std::string what =
        event.pair.key.empty()
            ? "a message on " + event.message.topic
            : "the value of " + std::string(py::repr(to_bytes(event.pair.key)));
    return to_python(debros::Error(event.status, "the seal does not open " + what + ": " +
                                                     event.detail));
}

void bind_seals(py::class_<Connection, std::shared_ptr<Connection>> &c)
{
    c.def(
        "seal",
        +[](Connection &self, Text ns, Text seal, py::handle value, py::handle place) {
            return self.run(self.node()->ns(ns).sealed(seal).seal(bytes_from(value),
                                                                  bytes_from(place)),
                            sealed_of);
        });
    c.def(
        "open",
        +[](Connection &self, Text ns, Text seal, py::handle value, py::handle place) {
            return self.run(self.node()->ns(ns).sealed(seal).open(bytes_from(value),
                                                                  bytes_from(place)),
                            opened_of);
        });
    c.def(
        "seal_create",
        +[](Connection &self, Text ns, Text seal, py::handle peers, bool owner) {
            return self.run(
                self.node()->ns(ns).sealed(seal).create(peers_from(peers), owner));
        });
    c.def(
        "seal_add",
        +[](Connection &self, Text ns, Text seal, py::handle peers, bool owner) {
            return self.run(
                self.node()->ns(ns).sealed(seal).add(peers_from(peers), owner));
        });
    c.def(
        "seal_remove", +[](Connection &self, Text ns, Text seal, py::handle peers) {
            return self.run(self.node()->ns(ns).sealed(seal).remove(peers_from(peers)));
        });
    c.def(
        "seal_rotate", +[](Connection &self, Text ns, Text seal) {
            return self.run(self.node()->ns(ns).sealed(seal).rotate());
        });
    c.def(
        "seal_list",
        +[](Connection &self, Text ns) { return self.run(self.node()->ns(ns).seals()); });
    c.def(
        "seal_show", +[](Connection &self, Text ns, Text seal) {
            return self.run(self.node()->ns(ns).sealed(seal).show());
        });
}

} // namespace binding
