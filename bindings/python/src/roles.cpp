#include "roles.hpp"

#include "tx.hpp"

namespace binding
{
namespace
{

using Text = const std::string &;

// C would end the name at a NUL, and so the call would change another namespace.
std::string name_from(Text name)
{
    if (name.find('\0') != name.npos) {
        throw debros::Error(DEBROS_EINVAL,
                            "the name of a namespace cannot contain a NUL");
    }
    return name;
}

py::object nothing_of(debros::Result<std::uint64_t> &&result)
{
    (void)result.value();
    return py::none();
}

void bind_lists(py::class_<Connection, std::shared_ptr<Connection>> &c)
{
    c.def(
        "grants",
        +[](Connection &self, Text peer) { return self.run(self.node()->grants(peer)); });
    c.def(
        "access_codes", +[](Connection &self, Text ns) {
            return self.run(self.node()->access_codes(name_from(ns)));
        });
    c.def("invites", +[](Connection &self) { return self.run(self.node()->invites()); });
    c.def(
        "dropped_namespaces",
        +[](Connection &self) { return self.run(self.node()->dropped_namespaces()); });
    c.def(
        "move_replica", +[](Connection &self, std::uint64_t group, Text from, Text to) {
            return self.run(self.node()->move_replica(group, from, to));
        });
    c.def(
        "move_namespaces", +[](Connection &self, const py::list &names, double timeout) {
            std::vector<std::string> all;
            for (py::handle name : names) {
                all.push_back(name.cast<std::string>());
            }
            auto move = self.node()->move_namespaces(std::move(all));
            return self.run(std::move(move).timeout(timeout_from(timeout)));
        });
    c.def(
        "cancel_move", +[](Connection &self, Text name) {
            return self.run(self.node()->cancel_move(name));
        });
    c.def("groups", +[](Connection &self) { return self.run(self.node()->groups()); });
    c.def(
        "create_namespace_in",
        +[](Connection &self, Text name, std::uint64_t group, std::uint64_t partitions) {
            return self.run(self.node()->create_namespace(name, group, partitions),
                            nothing_of);
        });
}

} // namespace

void bind_roles(py::class_<Connection, std::shared_ptr<Connection>> &c)
{
    bind_lists(c);
    c.def(
        "grant_for", +[](Connection &self, Text ns, Text roles, Text peer,
                         std::int64_t ttl_s, Text note) {
            return self.run(self.node()->grant_for(name_from(ns), roles, peer,
                                                   std::chrono::seconds(ttl_s), note));
        });
    c.def(
        "cancel_invite", +[](Connection &self, Text token) {
            return self.run(self.node()->cancel_invite(token));
        });
    c.def(
        "grant", +[](Connection &self, Text ns, Text roles, Text peer, Text note) {
            return self.run(self.node()->grant(name_from(ns), roles, peer, note));
        });
    c.def(
        "revoke", +[](Connection &self, Text ns, Text peer) {
            return self.run(self.node()->revoke(name_from(ns), peer));
        });
    c.def(
        "access_code", +[](Connection &self, Text ns, Text roles, std::uint32_t uses,
                           std::int64_t ttl_s) {
            return self.run(self.node()->access_code(name_from(ns), roles, uses,
                                                     std::chrono::seconds(ttl_s)));
        });
    c.def(
        "http_token",
        +[](Connection &self, Text ns, Text roles, Text note, std::int64_t ttl_s) {
            return self.run(self.node()->http_token(name_from(ns), roles, note,
                                                    std::chrono::seconds(ttl_s)));
        });
    c.def("whoami", +[](Connection &self) { return self.run(self.node()->whoami()); });
    c.def(
        "show_namespace", +[](Connection &self, Text ns) {
            return self.run(self.node()->show_namespace(name_from(ns)));
        });
    c.def(
        "set_namespace",
        +[](Connection &self, Text ns, Text setting, std::int64_t value) {
            return self.run(self.node()->set_namespace(
                name_from(ns), setting, static_cast<std::uint64_t>(value)));
        });
    c.def(
        "set_leader_zone", +[](Connection &self, Text zone) {
            return self.run(self.node()->set_leader_zone(zone));
        });
    c.def(
        "drop_namespace", +[](Connection &self, Text ns, bool now) {
            return self.run(self.node()->drop_namespace(name_from(ns), now));
        });
    c.def(
        "undrop_namespace", +[](Connection &self, Text ns) {
            return self.run(self.node()->undrop_namespace(name_from(ns)));
        });
}

} // namespace binding
