#include "tx.hpp"

#include <algorithm>
#include <cmath>

namespace binding
{
namespace
{

debros::TxRef tx_of(const Connection &self, debros_tx id)
{
    return {self.node()->handle(), id};
}

debros::InsertId insert_id(bool is_wanted)
{
    return is_wanted ? debros::InsertId::wanted : debros::InsertId::hidden;
}

py::object id_of(debros::Result<debros::Tx> &&begun)
{
    return py::int_(std::move(begun).value().release().id());
}

py::object index_of(debros::Result<std::uint64_t> &&committed)
{
    return py::int_(committed.value());
}

debros::TxMode mode_from(const std::string &name)
{
    static const std::pair<const char *, debros::TxMode> modes[] = {
        {"optimistic", debros::TxMode::read_write},
        {"deferred", debros::TxMode::deferred},
        {"immediate", debros::TxMode::immediate},
        {"read_committed", debros::TxMode::read_committed},
    };
    for (const auto &[known, mode] : modes) {
        if (name == known) {
            return mode;
        }
    }
    throw debros::Error(DEBROS_EINVAL,
                        "there is no mode '" + name +
                            "': use optimistic, deferred, immediate or read_committed");
}

py::object begin(Connection &self, const std::string &ns, bool read_only,
                 const std::string &mode_name)
{
    debros::TxMode mode = mode_from(mode_name);
    if (read_only && mode != debros::TxMode::read_write) {
        throw debros::Error(DEBROS_EINVAL, "a read-only transaction takes no lease: "
                                           "remove read_only or the mode '" +
                                               mode_name + "'");
    }
    mode = read_only ? debros::TxMode::read_only : mode;
    return self.run(self.node()->ns(ns).sql().begin(mode), id_of);
}

py::object execute(Connection &self, debros_tx id, const std::string &sql,
                   py::handle params, bool wants_id, bool for_update, double timeout)
{
    debros::Statement statement = statement_from(sql, params);
    auto lease = for_update ? debros::ForUpdate::yes : debros::ForUpdate::no;
    return self.run(tx_of(self, id)
                        .run(std::move(statement), insert_id(wants_id), lease)
                        .timeout(timeout_from(timeout)));
}

// Only the last result, with the changed rows of all.
py::object total_of(debros::Result<std::vector<debros::Rows>> &&done)
{
    std::vector<debros::Rows> all = std::move(done).value();
    if (all.size() > 1) {
        for (std::size_t i = 0; i + 1 < all.size(); i++) {
            all.back().rows_affected += all[i].rows_affected;
        }
        all.erase(all.begin(), all.end() - 1);
    }
    return to_python(all);
}

py::object execute_many(Connection &self, debros_tx id, const std::string &sql,
                        py::handle rows, bool only_total, double timeout)
{
    auto operation = tx_of(self, id)
                         .run(statements_from(sql, rows), debros::InsertId::hidden)
                         .timeout(timeout_from(timeout));
    return only_total ? self.run(std::move(operation), total_of)
                      : self.run(std::move(operation));
}

py::object describe(Connection &self, debros_tx id, const std::string &sql)
{
    return self.run(tx_of(self, id).describe(sql));
}

py::object commit(Connection &self, debros_tx id, double timeout)
{
    return self.run(tx_of(self, id).commit().timeout(timeout_from(timeout)), index_of);
}

py::object rollback(Connection &self, debros_tx id)
{
    return self.run(tx_of(self, id).rollback());
}

} // namespace

std::chrono::milliseconds timeout_from(double seconds)
{
    const double no_deadline = DEBROS_NO_DEADLINE;
    if (!(seconds >= 0)) {
        throw debros::Error(DEBROS_EINVAL, "a timeout is a number of seconds, 0 or more");
    }
    return std::chrono::milliseconds(
        static_cast<std::int64_t>(std::min(std::ceil(seconds * 1e3), no_deadline)));
}

void bind_transactions(py::class_<Connection, std::shared_ptr<Connection>> &c)
{
    c.def("tx_begin", &begin);
    c.def("tx_execute", &execute);
    c.def("tx_execute_many", &execute_many);
    c.def("tx_describe", &describe);
    c.def("tx_commit", &commit);
    c.def("tx_rollback", &rollback);
}

} // namespace binding
