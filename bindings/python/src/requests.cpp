#include "requests.hpp"

namespace binding
{

void bind_requests(py::class_<Connection, std::shared_ptr<Connection>> &c)
{
    c.def(
        "requests", +[](Connection &self, const std::string &ns, bool is_slow) {
            return self.run(is_slow ? self.node()->slow_requests(ns)
                                    : self.node()->requests(ns));
        });
    c.def(
        "cancel_request", +[](Connection &self, const std::string &id) {
            return self.run(self.node()->cancel_request(id));
        });
}

} // namespace binding
