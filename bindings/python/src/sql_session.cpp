#include "sql_session.hpp"

#include "session/session.hpp"
#include "tx.hpp"

namespace binding
{
namespace
{

using session::Session;
using session::Step;

// pybind11 holds no pointer to a constant.
struct HeldText {
    session::SharedText text;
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
    return py::make_tuple(HeldText{text},
                          text->n_statements > 1 ? "several" : kind_name(*text),
                          to_python(text->verb), text->writes, text->changes_rows(),
                          text->may_insert(), text->creates_temp);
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

Session new_session(bool keeps_child_rows)
{
    session::Options options;
    options.switches_keys_inside = true;
    options.savepoint_takes_lease = true;
    Session made(options);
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

Step after_error(Session &self, const Step &step, py::handle error, bool is_open)
{
    session::Error own{code_named(bytes_from(error.attr("code"))),
                       error.attr("reason").cast<int>(),
                       bytes_from(py::str(error).attr("encode")("utf-8", "replace"))};
    return self.next(step, {own, error.attr("statement").cast<std::size_t>(), is_open});
}

// `n_rows`: those that the last statement has changed.
Step after_success(Session &self, const Step &step, std::int64_t id, std::int64_t n_rows,
                   std::int64_t n_rows_before)
{
    session::Reply reply;
    reply.changes = {{id, n_rows_before}, {id, n_rows}};
    return self.next(step, reply);
}

void bind_step(py::module_ &module)
{
    py::class_<Step> step(module, "Step");
    step.def_readonly("rolls_back", &Step::rolls_back);
    step.def_readonly("column", &Step::column);
    step.def_readonly("value", &Step::value);
    step.def_property_readonly(
        "is_done", [](const Step &self) { return self.action == session::Action::done; });
    step.def_property_readonly("begins", [](const Step &self) {
        return self.action == session::Action::tx_begin;
    });
    step.def_property_readonly("n_before",
                               [](const Step &self) { return self.before.size(); });
    step.def_property_readonly(
        "sql", [](const Step &self) { return self.texts.empty() ? "" : self.sql(0); });
    step.def("check", [](const Step &self) {
        if (self.error) {
            throw debros::Error(self.error.code, self.error.message, 0,
                                self.error.reason);
        }
    });
}

} // namespace

void bind_sql_session(py::module_ &module)
{
    py::class_<HeldText> text(module, "Text");
    bind_step(module);
    module.def("parse_sql", &parse_sql);
    module.def("split_sql", &split_sql);
    py::class_<Session> c(module, "Session");
    c.def(py::init(&new_session));
    c.def("run", [](Session &self, const HeldText &held, bool wants_id, bool for_update) {
        return self.run(held.text, (wants_id ? 0 : DEBROS_TX_NO_INSERT_ID) |
                                       (for_update ? DEBROS_TX_FOR_UPDATE : 0));
    });
    c.def("begin", [](Session &self, const std::string &mode, bool is_implicit) {
        return self.begin(static_cast<unsigned>(tx_mode_from(mode)), is_implicit);
    });
    c.def("make_explicit", &Session::make_explicit);
    c.def("commit", &Session::commit);
    c.def("roll_back", &Session::roll_back);
    c.def("after_success", &after_success);
    c.def("after_error", &after_error);
    c.def_property_readonly("in_transaction", &Session::in_transaction);
    c.def_property_readonly("is_implicit", &Session::is_implicit);
    c.def_property_readonly("has_foreign_keys", [](const Session &self) {
        return self.is_on(session::Setting::foreign_keys);
    });
}

} // namespace binding
