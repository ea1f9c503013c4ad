#include "tx.hpp"

#include "scope.hpp"
#include "session/session.hpp"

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

py::object begin(Connection &self, const std::string &ns, bool read_only,
                 const std::string &mode_name)
{
    debros::TxMode mode = tx_mode_from(mode_name);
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
    self.go_first(scope::enter(id));
    auto lease = for_update ? debros::ForUpdate::yes : debros::ForUpdate::no;
    return self.run(tx_of(self, id)
                        .run(std::move(statement), insert_id(wants_id), lease)
                        .timeout(timeout_from(timeout)));
}

py::object execute_many(Connection &self, debros_tx id, const std::string &sql,
                        py::handle rows, double timeout)
{
    auto operation = tx_of(self, id)
                         .run(statements_from(sql, rows), debros::InsertId::hidden)
                         .timeout(timeout_from(timeout));
    self.go_first(scope::enter(id));
    return self.run(std::move(operation));
}

py::object describe(Connection &self, debros_tx id, const std::string &sql)
{
    return self.run(tx_of(self, id).describe(sql));
}

py::object commit(Connection &self, debros_tx id, double timeout)
{
    self.go_first(scope::leave(id));
    return self.run(tx_of(self, id).commit().timeout(timeout_from(timeout)), index_of);
}

py::object rollback(Connection &self, debros_tx id)
{
    self.go_first(scope::leave(id));
    return self.run(tx_of(self, id).rollback());
}

// The last result, and the number of rows that the statements before it have changed.
py::object last_of(debros::Result<std::vector<debros::Rows>> &&done)
{
    std::vector<debros::Rows> all = std::move(done).value();
    std::int64_t n_before = 0;
    for (std::size_t i = 0; i + 1 < all.size(); i++) {
        n_before += all[i].rows_affected;
    }
    return py::make_tuple(to_python(all.at(all.size() - 1)), n_before);
}

py::object only_of(debros::Result<debros::Rows> &&done)
{
    return py::make_tuple(to_python(done.value()), 0);
}

// The call of a session. `sql` runs for each of `rows`, if the step has a text.
py::object run_step(Connection &self, const std::string &ns, debros_tx id,
                    const session::Step &step, const std::string &sql, py::handle rows,
                    bool is_many, double seconds)
{
    std::vector<debros::Statement> all;
    if (is_many && !step.repeated_sql.empty() && py::len(rows) > 1) {
        all = statements_from(step.repeated_sql, rows);
        all[0] = statement_from(sql, rows[py::int_(0)]);
    } else if (is_many) {
        all = statements_from(sql, rows);
    } else if (!step.texts.empty()) {
        all.push_back(statement_from(sql, rows[py::int_(0)]));
    }
    std::vector<debros::Statement> before(step.before.begin(), step.before.end());
    all.insert(all.begin(), before.begin(), before.end());
    debros::Sql db = self.node()->ns(ns).sql();
    auto of_step = [&step, timeout = timeout_from(seconds)](auto operation) {
        return std::move(operation).timeout(timeout).counters(step.counters);
    };
    if (step.action == session::Action::tx_begin) {
        return self.run(db.begin(static_cast<debros::TxMode>(step.flags)), id_of);
    }
    if (step.action == session::Action::tx_commit) {
        self.go_first(scope::leave(id));
        return self.run(of_step(tx_of(self, id).commit_result()), only_of);
    }
    if (step.action == session::Action::tx_run) {
        self.go_first(scope::enter(id));
        auto wanted = static_cast<debros::InsertId>(step.flags & DEBROS_TX_NO_INSERT_ID);
        auto lease = static_cast<debros::ForUpdate>(step.flags & DEBROS_TX_FOR_UPDATE);
        auto operation = tx_of(self, id).run(std::move(all), wanted, lease);
        return self.run(of_step(std::move(operation)), last_of);
    }
    return all.size() == 1 ? self.run(of_step(db.run(std::move(all[0]))), only_of)
                           : self.run(of_step(db.exec(std::move(all))), last_of);
}

bool is_open_tx(const Connection &self, debros_tx id)
{
    return self.is_open() && debros_tx_is_open(self.node()->handle(), id);
}

} // namespace

debros::TxMode tx_mode_from(const std::string &name)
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
    c.def("tx_is_open", &is_open_tx);
    c.def("run_step", &run_step);
}

} // namespace binding
