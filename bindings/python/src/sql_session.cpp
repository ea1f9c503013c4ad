#include "sql_session.hpp"

#include "scope.hpp"
#include "session/session.hpp"
#include "tx.hpp"

namespace binding
{
namespace
{

using session::Action;
using session::Step;

// Python holds a T in a capsule, which costs much less than an object of pybind11.
template <typename T> T &held(py::handle capsule)
{
    void *found = PyCapsule_GetPointer(capsule.ptr(), typeid(T).name());
    if (found == nullptr) {
        throw py::error_already_set();
    }
    return *static_cast<T *>(found);
}

template <typename T> py::object hold(T value)
{
    auto kept = std::make_unique<T>(std::move(value));
    py::capsule capsule(
        kept.get(), typeid(T).name(), +[](PyObject *self) { delete &held<T>(self); });
    (void)kept.release(); // NOLINT(bugprone-unused-return-value)
    return capsule;
}

struct Session : session::Session {
    using session::Session::Session;
    std::string ns;
    debros_tx tx = 0;
    // Of `tx`. An interrupt can hide the answer from Python, and the session may be gone.
    std::shared_ptr<bool> has_committed = std::make_shared<bool>();
};

// A statement on its way, with its next step. It must not outlive its session.
struct Run {
    Session &owner;
    Step step;
};

std::string_view without_nul(std::string_view sql)
{
    if (sql.find('\0') != std::string::npos) {
        throw debros::Error(
            DEBROS_EINVAL,
            "the SQL has a NUL character: pass such a value as a parameter");
    }
    return sql;
}

const char *kind_name(const session::Text &text)
{
    switch (text.kind) {
    case session::Kind::ordinary:
        return text.n_statements == 0 ? "empty" : "ordinary";
    case session::Kind::begin:
        return text.begin == session::Begin::deferred    ? "begin"
               : text.begin == session::Begin::immediate ? "begin immediate"
                                                         : "other";
    case session::Kind::commit:
        return "commit";
    case session::Kind::rollback:
        return "rollback";
    case session::Kind::savepoint:
        return "savepoint";
    default:
        return "other";
    }
}

// The fields of _session.Text.
py::tuple parse_sql(const std::string &sql)
{
    session::SharedText text = session::parse(without_nul(sql));
    return py::make_tuple(hold(text),
                          text->n_statements > 1 ? "several" : kind_name(*text),
                          to_python(text->verb), text->writes, text->changes_rows(),
                          text->may_insert(), text->creates_temp, text->footprint());
}

py::list split_sql(const std::string &script)
{
    py::list all;
    std::string_view rest = without_nul(script);
    for (auto one = session::take_statement(rest); !one.empty();
         one = session::take_statement(rest)) {
        all.append(to_python(std::string(one)));
    }
    return all;
}

Session new_session(std::string ns, bool keeps_child_rows)
{
    session::Options options;
    options.switches_keys_inside = true;
    options.savepoint_takes_lease = true;
    Session made(options);
    made.ns = std::move(ns);
    made.keep_child_rows(keeps_child_rows);
    return made;
}

int code_named(const std::string &name)
{
    constexpr int lowest_code = -100;
    for (int code = -1; code >= lowest_code; code--) {
        if (name == debros_err_name(code)) {
            return code;
        }
    }
    return DEBROS_ECANCELED;
}

// An answer is the last result, its id, the number of rows that it has changed, and that
// of the statements before it. The result itself gets their sum.
py::object answer_of(debros::Rows &last, std::int64_t n_before)
{
    std::int64_t n_own = std::exchange(last.rows_affected, last.rows_affected + n_before);
    return py::make_tuple(to_python(last), last.last_insert_id, n_own, n_before);
}

py::object last_of(debros::Result<std::vector<debros::Rows>> &&done)
{
    std::vector<debros::Rows> all = std::move(done).value();
    std::int64_t n_before = 0;
    for (std::size_t i = 0; i + 1 < all.size(); i++) {
        n_before += all[i].rows_affected;
    }
    return answer_of(all.at(all.size() - 1), n_before);
}

py::object only_of(debros::Result<debros::Rows> &&done)
{
    debros::Rows rows = std::move(done).value();
    return answer_of(rows, 0);
}

// Of tx_begin: no result, and the id of the transaction.
py::object begun_of(debros::Result<debros::Tx> &&begun)
{
    return py::make_tuple(py::none(), std::move(begun).value().release().id());
}

std::vector<debros::Statement> statements_of(const Step &step, py::handle values,
                                             bool is_many)
{
    std::vector<debros::Statement> all;
    if (is_many && !step.repeated_sql.empty() && py::len(values) > 1) {
        all = statements_from(step.repeated_sql, values);
        all[0] = statement_from(step.sql(0), values[py::int_(0)]);
    } else if (is_many) {
        all = statements_from(step.sql(0), values);
    } else if (!step.texts.empty()) {
        all.push_back(statement_from(step.sql(0), values));
    }
    std::vector<debros::Statement> before(step.before.begin(), step.before.end());
    all.insert(all.begin(), before.begin(), before.end());
    return all;
}

// After a cancel, a commit can still be applied behind the next read. So its future
// spares it for a moment. A single write is not spared: it may only wait for the lease.
py::object commit_session(Connection &self, const Session &own,
                          debros::Operation<debros::Rows> operation)
{
    auto note = [has_committed = own.has_committed](debros::Result<debros::Rows> &&done) {
        *has_committed = static_cast<bool>(done);
        return only_of(std::move(done));
    };
    self.go_first(scope::leave(own.tx));
    py::object reply = self.run(std::move(operation), note);
    if (self.is_async()) {
        reply.attr("spare")();
    }
    return reply;
}

// With `ends`, the session forgets its transaction in the same call. An interrupt between
// the two would leave the lease to nobody. The answer is never an error.
py::object roll_back_session(Connection &self, Session &own, bool ends)
{
    if ((ends && !own.roll_back().rolls_back) || !self.is_open()) {
        return py::none();
    }
    self.go_first(scope::leave(own.tx));
    return self.run(debros::TxRef(self.node()->handle(), own.tx).rollback(),
                    [](debros::Result<debros::Done> &&) { return py::none(); });
}

// Makes the call of a step. None: there is none, or a rollback must come first.
py::object run_step(Connection &self, py::handle run, py::handle values, bool is_many,
                    double seconds)
{
    const Step &step = held<Run>(run).step;
    Session &own = held<Run>(run).owner;
    if (step.rolls_back || step.action == Action::done) {
        return py::none();
    }
    std::vector<debros::Statement> all = statements_of(step, values, is_many);
    debros::Sql db(self.node()->handle(), own.ns);
    debros::TxRef tx(self.node()->handle(), own.tx);
    auto of_step = [&step, timeout = timeout_from(seconds)](auto operation) {
        return std::move(operation).timeout(timeout).counters(step.counters);
    };
    if (step.action == Action::tx_begin) {
        own.has_committed = std::make_shared<bool>();
        return self.run(db.begin(static_cast<debros::TxMode>(step.flags)), begun_of);
    }
    if (step.action == Action::tx_commit) {
        return commit_session(self, own, of_step(tx.commit_result()));
    }
    if (step.action == Action::tx_run) {
        self.go_first(scope::enter(own.tx));
        auto wanted = static_cast<debros::InsertId>(step.flags & DEBROS_TX_NO_INSERT_ID);
        auto lease = static_cast<debros::ForUpdate>(step.flags & DEBROS_TX_FOR_UPDATE);
        return self.run(of_step(tx.run(std::move(all), wanted, lease)), last_of);
    }
    auto level = static_cast<debros::Level>(step.level);
    return all.size() == 1 ? self.run(of_step(db.run(std::move(all[0]), level)), only_of)
                           : self.run(of_step(db.exec(std::move(all))), last_of);
}

// True: that was the last step.
bool after_success(py::handle run, const py::tuple &answer)
{
    auto &[own, step] = held<Run>(run);
    session::Reply reply;
    if (step.action == Action::tx_begin) {
        own.tx = answer[1].cast<debros_tx>();
    } else if (step.action != Action::run) {
        auto id = answer[1].cast<std::int64_t>();
        reply.changes = {{id, answer[3].cast<std::int64_t>()},
                         {id, answer[2].cast<std::int64_t>()}};
    }
    step = own.next(step, reply);
    return step.action == Action::done;
}

// Returns how many statements the session has put before that of the program.
std::size_t after_error(py::handle run, py::handle error, bool is_open)
{
    auto &[own, step] = held<Run>(run);
    session::Error cause{code_named(bytes_from(error.attr("code"))),
                         error.attr("reason").cast<int>(),
                         bytes_from(py::str(error).attr("encode")("utf-8", "replace"))};
    std::size_t n_before = step.before.size();
    if (step.action != Action::done) {
        bool rolls_back = step.rolls_back; // an interrupt has come before it
        step =
            own.next(step, {cause, error.attr("statement").cast<std::size_t>(), is_open});
        step.rolls_back |= rolls_back;
    }
    return n_before;
}

// Throws the session's own error.
const Step &checked_step(py::handle run)
{
    const Step &step = held<Run>(run).step;
    if (step.error) {
        throw debros::Error(step.error.code, step.error.message, 0, step.error.reason);
    }
    return step;
}

void bind_run(py::module_ &module)
{
    module.def("after_success", &after_success);
    module.def("after_error", &after_error);
    module.def("take_rollback", [](py::handle run) {
        return std::exchange(held<Run>(run).step.rolls_back, false);
    });
    module.def("own_result", [](py::handle run) {
        const Step &step = checked_step(run);
        return py::make_tuple(step.column, step.value);
    });
    module.def("sql_of", [](py::handle run) { return checked_step(run).sql(0); });
}

} // namespace

void bind_sql_session(py::module_ &module,
                      py::class_<Connection, std::shared_ptr<Connection>> &connection)
{
    bind_run(module);
    module.def("parse_sql", &parse_sql);
    module.def("split_sql", &split_sql);
    py::class_<Session> c(module, "Session");
    connection.def("run_step", &run_step);
    connection.def("roll_back_session", &roll_back_session);
    c.def(py::init(&new_session));
    c.def("run", [](Session &self, py::handle text, bool wants_id, bool for_update) {
        unsigned flags = (wants_id ? 0 : DEBROS_TX_NO_INSERT_ID) |
                         (for_update ? DEBROS_TX_FOR_UPDATE : 0);
        return hold(Run{self, self.run(held<session::SharedText>(text), flags)});
    });
    c.def("begin", [](Session &self, const std::string &mode, bool is_implicit) {
        auto flags = static_cast<unsigned>(tx_mode_from(mode));
        return hold(Run{self, self.begin(flags, is_implicit)});
    });
    c.def("make_explicit", &Session::make_explicit);
    c.def("commit", [](Session &self) { return hold(Run{self, self.commit()}); });
    c.def("set_read_level", [](Session &self, const std::string &level) {
        self.set_read_level(static_cast<debros_level>(level_from(level)));
    });
    c.def_readonly("tx", &Session::tx);
    c.def_property_readonly("in_transaction", &Session::in_transaction);
    c.def_property_readonly("has_committed",
                            [](const Session &self) { return *self.has_committed; });
    c.def_property_readonly("is_implicit", &Session::is_implicit);
    c.def_property_readonly("has_foreign_keys", [](const Session &self) {
        return self.is_on(session::Setting::foreign_keys);
    });
}

} // namespace binding
