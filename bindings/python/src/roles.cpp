#include "roles.hpp"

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

double seconds(std::chrono::milliseconds time)
{
    return std::chrono::duration<double>(time).count();
}

py::object list_of(const std::vector<debros::Grant> &grants)
{
    py::object type = py::module_::import("debros._values").attr("Grant");
    py::list all;
    for (const debros::Grant &g : grants) {
        all.append(type(g.ns, g.peer, g.roles, seconds(g.since.time_since_epoch()), g.by,
                        to_python(g.note)));
    }
    return all;
}

py::object grants_of(debros::Result<std::vector<debros::Grant>> &&result)
{
    return list_of(result.value());
}

py::object info_of(debros::Result<debros::NamespaceInfo> &&result)
{
    const debros::NamespaceInfo &info = result.value();
    py::object type = py::module_::import("debros._values").attr("NamespaceInfo");
    return type(info.size, info.tables, info.keys, info.max_size, seconds(info.backup),
                info.read_only, seconds(info.last_backup.time_since_epoch()),
                seconds(info.dropped.time_since_epoch()), list_of(info.grants));
}

} // namespace

void bind_roles(py::class_<Connection, std::shared_ptr<Connection>> &c)
{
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
        "whoami",
        +[](Connection &self) { return self.run(self.node()->whoami(), grants_of); });
    c.def(
        "show_namespace", +[](Connection &self, Text ns) {
            return self.run(self.node()->show_namespace(name_from(ns)), info_of);
        });
    c.def(
        "set_namespace",
        +[](Connection &self, Text ns, Text setting, std::int64_t value) {
            return self.run(self.node()->set_namespace(
                name_from(ns), setting, static_cast<std::uint64_t>(value)));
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
