#include "requests.hpp"

namespace binding
{
namespace
{

py::object requests_of(debros::Result<debros::RequestList> &&result)
{
    using Seconds = std::chrono::duration<double>;
    const debros::RequestList &list = result.value();
    py::module_ values = py::module_::import("debros._values");
    py::object type = values.attr("RequestInfo");
    py::object all = values.attr("RequestList")();
    for (const debros::RequestInfo &r : list.requests) {
        py::object info =
            type(r.id, r.member, r.caller, r.ns, r.kind, r.state, Seconds(r.age).count(),
                 r.sql, r.rows, Seconds(r.ended.time_since_epoch()).count(),
                 r.status != 0 ? debros_err_name(r.status) : "");
        info.attr("blocks") = r.blocks;
        all.attr("append")(info);
    }
    all.attr("more") = list.n_more;
    all.attr("warning") = to_python(list.warning);
    return all;
}

} // namespace

void bind_requests(py::class_<Connection, std::shared_ptr<Connection>> &c)
{
    c.def(
        "requests", +[](Connection &self, const std::string &ns, bool is_slow) {
            return self.run(is_slow ? self.node()->slow_requests(ns)
                                    : self.node()->requests(ns),
                            requests_of);
        });
    c.def(
        "cancel_request", +[](Connection &self, const std::string &id) {
            return self.run(self.node()->cancel_request(id));
        });
}

} // namespace binding
