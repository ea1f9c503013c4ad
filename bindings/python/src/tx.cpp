#include "tx.hpp"

#include "scope.hpp"

#include <algorithm>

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
                 const std::string &mode_name, const std::string &read_level)
{
    debros::TxMode mode = tx_mode_from(mode_name);
    if (read_only && mode != debros::TxMode::read_write) {
        throw debros::Error(DEBROS_EINVAL, "a read-only transaction takes no lease: "
                                           "remove read_only or the mode '" +
                                               mode_name + "'");
    }
    mode = read_only ? debros::TxMode::read_only : mode;
    return self.run(self.node()->ns(ns).sql().begin(mode, level_from(read_level)), id_of);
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

bool is_open_tx(const Connection &self, debros_tx id)
{
    return self.is_open() && debros_tx_is_open(self.node()->handle(), id);
}

// Rolls a transaction back when it is destroyed, on any thread and without a wait. A
// finalizer in Python would swallow the exception of a signal handler.
class TxOwner
{
  public:
    TxOwner(const std::shared_ptr<Connection> &connection, debros_tx id)
        : connection_(connection), id_(id)
    {
    }
    ~TxOwner()
    {
        auto connection = connection_.lock();
        if (connection && is_open_tx(*connection, id_)) {
            tx_of(*connection, id_).rollback().then([](const auto &) {});
        }
    }
    TxOwner(const TxOwner &) = delete;
    TxOwner &operator=(const TxOwner &) = delete;

  private:
    std::weak_ptr<Connection> connection_;
    debros_tx id_;
};

py::object owner_of(const std::shared_ptr<Connection> &self, debros_tx id)
{
    auto destroy = [](void *owner) { delete static_cast<TxOwner *>(owner); };
    return py::capsule(new TxOwner(self, id), +destroy);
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
    return std::min(time_from("timeout", seconds),
                    std::chrono::milliseconds(DEBROS_NO_DEADLINE));
}

void bind_transactions(py::class_<Connection, std::shared_ptr<Connection>> &c)
{
    scope::load();
    c.def("tx_begin", &begin);
    c.def("tx_execute", &execute);
    c.def("tx_execute_many", &execute_many);
    c.def("tx_describe", &describe);
    c.def("tx_commit", &commit);
    c.def("tx_rollback", &rollback);
    c.def("tx_is_open", &is_open_tx);
    c.def("tx_owner", &owner_of);
}

} // namespace binding
