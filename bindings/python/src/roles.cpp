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

double seconds(std::chrono::milliseconds time)
{
    return std::chrono::duration<double>(time).count();
}

py::object list_of_grants(const std::vector<debros::Grant> &grants)
{
    py::object type = py::module_::import("debros._values").attr("Grant");
    py::list all;
    for (const debros::Grant &g : grants) {
        py::object grant =
            type(g.ns, g.peer, g.roles, seconds(g.since.time_since_epoch()), g.by,
                 to_python(g.note));
        grant.attr("expires") = seconds(g.expires.time_since_epoch());
        all.append(grant);
    }
    return all;
}

py::object grants_of(debros::Result<std::vector<debros::Grant>> &&result)
{
    return list_of_grants(result.value());
}

py::object tokens_of(debros::Result<std::vector<debros::Token>> &&result)
{
    py::object type = py::module_::import("debros._values").attr("Token");
    py::list all;
    for (const debros::Token &t : result.value()) {
        all.append(type(t.id, t.ns, t.roles, t.by, seconds(t.expires.time_since_epoch()),
                        t.uses));
    }
    return all;
}

py::object dropped_of(debros::Result<std::vector<debros::DroppedNamespace>> &&result)
{
    py::object type = py::module_::import("debros._values").attr("DroppedNamespace");
    py::list all;
    for (const debros::DroppedNamespace &ns : result.value()) {
        all.append(type(ns.name, seconds(ns.dropped.time_since_epoch()),
                        seconds(ns.expires.time_since_epoch())));
    }
    return all;
}

py::object groups_of(debros::Result<std::vector<debros::Group>> &&result)
{
    py::module_ values = py::module_::import("debros._values");
    py::list all;
    for (const debros::Group &g : result.value()) {
        py::list replicas;
        for (const debros::Replica &r : g.replicas) {
            py::object replica = values.attr("Replica")(r.number, r.peer, r.state,
                                                        debros_role_name(r.role));
            replica.attr("should_lead") = r.should_lead;
            replicas.append(replica);
        }
        py::object group =
            values.attr("Group")(g.id, g.state, g.leader, g.namespaces, replicas);
        group.attr("waits") = g.waits;
        all.append(group);
    }
    return all;
}

py::object nothing_of(debros::Result<std::uint64_t> &&result)
{
    (void)result.value();
    return py::none();
}

py::object group_of(debros::Result<std::uint64_t> &&result)
{
    return py::int_(result.value());
}

py::object limits_of(const std::vector<debros::NamespaceLimit> &limits)
{
    py::object type = py::module_::import("debros._values").attr("NamespaceLimit");
    py::dict all;
    for (const debros::NamespaceLimit &l : limits) {
        all[py::str(l.name)] =
            l.unit == "ms"
                ? type(static_cast<double>(l.value) / 1000,
                       static_cast<double>(l.ceiling) / 1000, "s", l.is_default)
                : type(l.value, l.ceiling, l.unit, l.is_default);
    }
    return all;
}

py::object info_of(debros::Result<debros::NamespaceInfo> &&result)
{
    const debros::NamespaceInfo &info = result.value();
    py::object type = py::module_::import("debros._values").attr("NamespaceInfo");
    py::object shown =
        type(info.size, info.tables, info.keys, info.max_size, seconds(info.backup),
             info.read_only, seconds(info.last_backup.time_since_epoch()),
             seconds(info.dropped.time_since_epoch()), list_of_grants(info.grants));
    shown.attr("limits") = limits_of(info.limits);
    shown.attr("group") = info.group;
    shown.attr("moves_to") = info.moves_to;
    shown.attr("auto_groups") = info.auto_groups;
    shown.attr("leader_zone") = info.leader_zone;
    shown.attr("rqlite_no_foreign_keys") = info.rqlite_no_foreign_keys;
    py::list groups;
    for (std::uint64_t group : info.partition_groups) {
        groups.append(group);
    }
    shown.attr("partition_groups") = py::tuple(groups);
    return shown;
}

void bind_lists(py::class_<Connection, std::shared_ptr<Connection>> &c)
{
    c.def(
        "grants", +[](Connection &self, Text peer) {
            return self.run(self.node()->grants(peer), grants_of);
        });
    c.def(
        "access_codes", +[](Connection &self, Text ns) {
            return self.run(self.node()->access_codes(name_from(ns)), tokens_of);
        });
    c.def(
        "invites",
        +[](Connection &self) { return self.run(self.node()->invites(), tokens_of); });
    c.def(
        "dropped_namespaces", +[](Connection &self) {
            return self.run(self.node()->dropped_namespaces(), dropped_of);
        });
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
            return self.run(std::move(move).timeout(timeout_from(timeout)), group_of);
        });
    c.def(
        "cancel_move", +[](Connection &self, Text name) {
            return self.run(self.node()->cancel_move(name));
        });
    c.def(
        "groups",
        +[](Connection &self) { return self.run(self.node()->groups(), groups_of); });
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
