#include "convert.hpp"

#include <array>
#include <type_traits>
#include <utility>

namespace binding
{
namespace
{

// The classes of _values.py. They live as long as the process: nothing of Python may be
// destroyed behind the interpreter's end.
py::handle type_named(const char *name)
{
    static const py::handle module = py::module_::import("debros._values").release();
    return py::object(module.attr(name)).release();
}

// What makes a value that SQL has of another one, or throws TypeError.
py::handle adapter()
{
    static const py::handle adapt =
        py::object(py::module_::import("debros._sql").attr("adapt")).release();
    return adapt;
}

// Says in an exception which parameter has caused it.
py::handle blame()
{
    static const py::handle function =
        py::object(py::module_::import("debros._sql").attr("blame")).release();
    return function;
}

// Owned text and numbers, as items of a record.
py::object item(const std::string &text)
{
    return to_python(text);
}
py::object item(const char *text)
{
    return py::str(text);
}
py::object item(bool value)
{
    return py::bool_(value);
}
template <typename N, std::enable_if_t<std::is_integral_v<N>, int> = 0>
py::object item(N number)
{
    return py::int_(number);
}
py::object item(py::object object)
{
    return object;
}
template <typename Rep, typename Period>
py::object item(std::chrono::duration<Rep, Period> time)
{
    return py::float_(std::chrono::duration<double>(time).count());
}
py::object item(debros::UnixTime time)
{
    return item(time.time_since_epoch());
}

// Throws what Python has set when `object` is NULL.
py::object own(PyObject *object)
{
    if (object == nullptr) {
        throw py::error_already_set();
    }
    return py::reinterpret_steal<py::object>(object);
}

// A tuple of the class `type`, as its own constructor makes it.
py::object new_tuple(py::handle type, std::size_t size)
{
    auto *of = reinterpret_cast<PyTypeObject *>(type.ptr());
    return own(of->tp_alloc(of, static_cast<Py_ssize_t>(size)));
}

// A NamedTuple of _values.py, with its fields in their order.
template <typename... Items> py::object record(py::handle type, Items &&...items)
{
    py::object out = new_tuple(type, sizeof...(items));
    Py_ssize_t i = 0;
    ((PyTuple_SET_ITEM(out.ptr(), i, item(std::forward<Items>(items)).release().ptr()),
      i++),
     ...);
    return out;
}

template <typename T, typename F> py::list list_of(const std::vector<T> &items, F &&make)
{
    py::list out(items.size());
    for (std::size_t i = 0; i < items.size(); i++) {
        PyList_SET_ITEM(out.ptr(), static_cast<Py_ssize_t>(i),
                        make(items[i]).release().ptr());
    }
    return out;
}

py::tuple texts(const std::vector<std::string> &items)
{
    py::tuple out(items.size());
    for (std::size_t i = 0; i < items.size(); i++) {
        PyTuple_SET_ITEM(out.ptr(), static_cast<Py_ssize_t>(i),
                         to_python(items[i]).release().ptr());
    }
    return out;
}

py::object cell_to_python(const debros::Value &value)
{
    struct Visitor {
        py::object operator()(std::nullptr_t) const
        {
            return py::none();
        }
        py::object operator()(std::int64_t number) const
        {
            return py::int_(number);
        }
        py::object operator()(double number) const
        {
            return py::float_(number);
        }
        py::object operator()(const std::string &text) const
        {
            return binding::to_python(text);
        }
        py::object operator()(const debros::Blob &blob) const
        {
            return py::bytes(reinterpret_cast<const char *>(blob.bytes.data()),
                             blob.bytes.size());
        }
    };
    return std::visit(Visitor{}, value.variant());
}

py::object class_of(int err)
{
    static const py::handle module = py::module_::import("debros._errors").release();
    static const py::handle classes = [] {
        py::dict found;
        for (auto entry : module.attr("__dict__").cast<py::dict>()) {
            if (PyType_Check(entry.second.ptr()) && py::hasattr(entry.second, "code")) {
                found[entry.second.attr("code")] = entry.second;
            }
        }
        return found.release();
    }();
    PyObject *found = PyDict_GetItemString(classes.ptr(), debros_err_name(err));
    return found ? py::reinterpret_borrow<py::object>(found)
                 : py::object(module.attr("Error"));
}

} // namespace

// An import may let other threads run, and so must not happen later, in a static's
// making.
void load_classes()
{
    type_named("Row");
    class_of(0);
    adapter();
    blame();
}

// ---- From Python ----------------------------------------------------------------------

std::string bytes_from(py::handle object)
{
    if (PyUnicode_Check(object.ptr())) {
        Py_ssize_t size = 0;
        const char *text = PyUnicode_AsUTF8AndSize(object.ptr(), &size);
        if (text == nullptr) {
            throw py::error_already_set();
        }
        return std::string(text, static_cast<std::size_t>(size));
    }
    Py_buffer view;
    if (PyObject_GetBuffer(object.ptr(), &view, PyBUF_SIMPLE) != 0) {
        throw py::error_already_set();
    }
    std::string out(static_cast<const char *>(view.buf),
                    static_cast<std::size_t>(view.len));
    bool is_number = view.ndim == 0; // one of numpy's
    PyBuffer_Release(&view);
    if (is_number) {
        PyErr_Format(PyExc_TypeError, "%s is a number: write its str()",
                     Py_TYPE(object.ptr())->tp_name);
        throw py::error_already_set();
    }
    return out;
}

debros::Value value_from(py::handle object)
{
    PyObject *o = object.ptr();
    if (o == Py_None) {
        return nullptr;
    }
    if (PyFloat_Check(o)) {
        return PyFloat_AS_DOUBLE(o);
    }
    if (PyLong_Check(o)) { // bool as well
        int overflow = 0;
        long long value = PyLong_AsLongLongAndOverflow(o, &overflow);
        if (overflow != 0) {
            PyErr_Format(PyExc_OverflowError,
                         "a parameter is %R, which is not a 64-bit integer", o);
            throw py::error_already_set();
        }
        return static_cast<std::int64_t>(value);
    }
    if (PyUnicode_Check(o)) {
        return bytes_from(object);
    }
    if (PyBytes_Check(o) || PyByteArray_Check(o)) {
        std::string bytes = bytes_from(object);
        return debros::Blob{{bytes.begin(), bytes.end()}};
    }
    return value_from(adapter()(object)); // one of those above
}

debros::Statement statement_from(const std::string &sql, py::handle params, Place place)
{
    debros::Statement statement(sql);
    Py_ssize_t i = -1;
    try {
        if (PyUnicode_Check(params.ptr()) || PyBytes_Check(params.ptr())) {
            PyErr_SetString(PyExc_TypeError,
                            "parameters are a sequence: write (value,) for one");
            throw py::error_already_set();
        }
        py::object items =
            own(PySequence_Fast(params.ptr(), "parameters are a sequence"));
        for (i = 0; i < PySequence_Fast_GET_SIZE(items.ptr()); i++) {
            statement.params.push_back(
                value_from(PySequence_Fast_GET_ITEM(items.ptr(), i)));
        }
    } catch (py::error_already_set &error) {
        blame()(error.value(), params, i, place.noun, place.number);
        throw;
    }
    return statement;
}

std::vector<debros::Statement> statements_from(const std::string &sql, py::handle rows)
{
    std::vector<debros::Statement> all;
    for (py::handle params : rows) {
        all.push_back(statement_from(sql, params, {"row", all.size() + 1}));
    }
    return all;
}

// ---- To Python ------------------------------------------------------------------------

py::object to_python(const debros::Error &error)
{
    const std::string &detail = error.detail();
    py::object out = class_of(error.err())(
        to_python(detail.empty() ? std::string(debros_strerror(error.err())) : detail));
    if (error.reason() != 0) {
        out.attr("reason") = error.reason();
    }
    if (error.statement() != 0) {
        out.attr("statement") = error.statement();
    }
    return out;
}

py::object to_python(const debros::Done &)
{
    return py::none();
}

// SQLite keeps text that is no UTF-8: such bytes become lone surrogates, as in file
// names.
py::object to_python(const std::string &text)
{
    return own(PyUnicode_DecodeUTF8(text.data(), static_cast<Py_ssize_t>(text.size()),
                                    "surrogateescape"));
}

py::object to_bytes(const std::string &bytes)
{
    return py::bytes(bytes);
}

// Each `Field` has a name that is made once.
template <int Field>
static void set_field(const py::object &object, const char *name, const py::object &value)
{
    static const py::handle known = PyUnicode_InternFromString(name);
    if (PyObject_SetAttr(object.ptr(), known.ptr(), value.ptr()) != 0) {
        throw py::error_already_set();
    }
}

py::object to_python(const debros::Rows &rows)
{
    static const py::handle type = type_named("Rows");
    static const py::handle row_type = type_named("_row_type");
    py::object out = type();
    py::tuple columns = texts(rows.columns);
    if (rows.n_rows > 0) {
        py::object row_of = row_type(columns);
        auto cell = rows.cells.begin();
        for (std::size_t r = 0; r < rows.n_rows; r++) {
            py::object row = new_tuple(row_of, rows.columns.size());
            for (std::size_t c = 0; c < rows.columns.size(); c++, ++cell) {
                PyTuple_SET_ITEM(row.ptr(), static_cast<Py_ssize_t>(c),
                                 cell_to_python(*cell).release().ptr());
            }
            if (PyList_Append(out.ptr(), row.ptr()) != 0) {
                throw py::error_already_set();
            }
        }
    }
    set_field<0>(out, "columns", columns);
    set_field<1>(out, "types", texts(rows.types));
    set_field<2>(out, "rowcount", py::int_(rows.rows_affected));
    set_field<3>(out, "lastrowid", py::int_(rows.last_insert_id));
    set_field<4>(out, "log_index", py::int_(rows.index));
    return out;
}

py::object to_python(const std::vector<debros::Rows> &results)
{
    return list_of(results, [](const auto &rows) { return to_python(rows); });
}

py::object to_python(const debros::Description &description)
{
    static const py::handle type = type_named("Description");
    py::list params = list_of(description.params, [](const std::string &name) {
        return name.empty() ? py::object(py::none()) : to_python(name);
    });
    return record(type, texts(description.columns), texts(description.types),
                  py::tuple(params), description.is_read_only, description.is_explain);
}

py::object to_python(const debros::Message &m)
{
    static const py::handle type = type_named("Message");
    py::dict headers;
    for (const debros::Header &header : m.headers) {
        headers[to_python(header.name)] = to_bytes(header.value);
    }
    return record(type, m.topic, to_bytes(m.payload), std::move(headers), m.author,
                  m.session, m.number, m.time, m.reply_to, m.ns);
}

py::object to_python(const debros::Event &event)
{
    static const py::handle lost = type_named("Lost");
    static const py::handle presence = type_named("Presence");
    static const py::handle change = type_named("Change");
    const debros::Presence &who = event.presence;
    const debros::Pair &pair = event.pair;
    switch (event.type) {
    case DEBROS_EVENT_GAP:
        return record(lost, event.count, to_python(event.message));
    case DEBROS_EVENT_DROPPED:
        return record(lost, event.count, py::object(py::none()));
    case DEBROS_EVENT_JOIN:
    case DEBROS_EVENT_LEAVE:
        return record(presence, event.type == DEBROS_EVENT_JOIN, who.topic, who.member,
                      to_bytes(who.meta), who.peer);
    case DEBROS_EVENT_PUT:
    case DEBROS_EVENT_DELETE:
    case DEBROS_EVENT_LIST_AGAIN: // without a key
        return record(change, to_bytes(pair.key),
                      event.type == DEBROS_EVENT_PUT ? to_bytes(pair.value)
                                                     : py::object(py::none()),
                      to_bytes(pair.version));
    default:
        return to_python(event.message);
    }
}

py::object to_python(const debros::Reached &reached)
{
    static const py::handle type = type_named("Reached");
    return record(type, reached.subscribers, reached.peers);
}

py::object to_python(const std::vector<debros::Topic> &topics)
{
    static const py::handle type = type_named("Topic");
    return list_of(topics, [](const debros::Topic &topic) {
        return record(type, topic.pattern, topic.peers, topic.group);
    });
}

py::object to_python(const debros::Status &s)
{
    static const py::handle type = type_named("Status");
    static const py::handle lease = type_named("Lease");
    static const py::handle replica = type_named("ReplicaStatus");
    py::object buckets = list_of(s.buckets, [](auto n) { return py::int_(n); });
    py::object leases = py::tuple(list_of(s.leases, [](const debros::Lease &l) {
        return record(lease, l.ns, l.holder, l.held, l.n_waiting);
    }));
    py::object status =
        record(type, s.node_id, s.cluster_id, s.leader, debros_role_name(s.role), s.term,
               s.commit_index, s.applied_index, s.peer_count, s.database_size, s.uptime,
               s.members, s.voters, s.standbys, debros_health_name(s.health),
               s.receiving_bytes, s.receiving_total, s.sending_bytes, s.sending_total,
               s.known_peers, std::move(buckets), s.values, s.providers, s.sqlite_version,
               std::move(leases), s.leases_lost_idle, s.leases_lost_disconnected);
    status.attr("groups") = s.groups;
    status.attr("replicas") =
        py::tuple(list_of(s.replicas, [](const debros::ReplicaStatus &r) {
            return record(replica, r.group, debros_role_name(r.role), r.leader, r.term,
                          r.commit_index, r.applied_index, r.database_size);
        }));
    return status;
}

py::object to_python(const debros::Health &health)
{
    static const py::handle type = type_named("Health");
    static const py::handle check = type_named("Check");
    py::object checks = list_of(health.checks, [](const debros::Check &c) {
        return record(check, c.name, debros_health_name(c.state), c.value, c.limit,
                      c.is_floor, c.unit, c.reason);
    });
    return record(type, debros_health_name(health.state), health.node_id,
                  std::move(checks));
}

py::object to_python(const debros::Metrics &all)
{
    static const py::handle type = type_named("Metrics");
    static const py::handle metric = type_named("Metric");
    static const py::handle sample = type_named("Sample");
    py::object metrics = list_of(all.metrics, [](const debros::Metric &m) {
        py::object samples = list_of(m.samples, [](const debros::Sample &s) {
            py::dict labels;
            for (const debros::Label &label : s.labels) {
                labels[item(label.name)] = item(label.value);
            }
            return record(sample, s.name, py::object(std::move(labels)),
                          py::object(py::float_(s.value)));
        });
        return record(metric, m.name, m.type, m.help, std::move(samples));
    });
    return record(type, all.node_id, std::move(metrics), all.text);
}

py::object to_python(const debros::Peer &p)
{
    static const py::handle type = type_named("Peer");
    py::object peer =
        record(type, p.id, to_python(p.addrs), p.agent, to_python(p.protocols),
               p.observed, p.rtt, p.connected, p.inbound, p.member, p.client, p.since,
               to_python(p.services));
    peer.attr("route") = to_python(p.route);
    return peer;
}

py::object to_python(const std::vector<debros::Peer> &peers)
{
    return list_of(peers, [](const debros::Peer &peer) { return to_python(peer); });
}

py::object to_python(const std::vector<debros::Obstacle> &obstacles)
{
    static const py::handle type = type_named("Obstacle");
    return list_of(obstacles, [](const debros::Obstacle &o) {
        return record(type, o.group, o.detail, o.is_removal, o.is_stuck);
    });
}

py::object to_python(const std::vector<debros::Member> &members)
{
    static const py::handle type = type_named("Member");
    return list_of(members, [](const debros::Member &m) {
        py::object member =
            record(type, m.id, to_python(m.addrs), debros_role_name(m.role), m.connected,
                   m.lag, m.silent ? item(*m.silent) : py::object(py::none()));
        member.attr("http_url") = to_python(m.http_url);
        member.attr("rtt") = item(m.rtt);
        member.attr("route") = to_python(m.route);
        member.attr("needs_relay") = py::bool_(m.needs_relay);
        member.attr("replicas") = m.replicas;
        member.attr("leads") = m.leads;
        member.attr("name") = to_python(m.name);
        member.attr("zone") = to_python(m.zone);
        return member;
    });
}

py::object to_python(const std::vector<std::string> &names)
{
    return list_of(names, [](const std::string &name) { return to_python(name); });
}

py::object to_python(const std::chrono::microseconds &time)
{
    return item(time);
}

py::object to_python(const debros::Survey &survey)
{
    static const py::handle type = type_named("Survey");
    static const py::handle member = type_named("SurveyMember");
    static const py::handle group = type_named("SurveyGroup");
    static const py::handle replica = type_named("SurveyReplica");
    py::object members = list_of(survey.members, [](const debros::SurveyMember &m) {
        return record(member, m.id, m.name, m.zone, m.state, to_python(m.addrs),
                      m.data_dir, m.is_listed);
    });
    py::object groups = list_of(survey.groups, [](const debros::SurveyGroup &g) {
        py::object replicas = list_of(g.replicas, [](const debros::SurveyReplica &r) {
            return record(replica, r.member, r.number, r.seat, r.state,
                          debros_role_name(r.role), r.term, r.index, r.is_damaged);
        });
        return record(group, g.id, g.state, g.leader, g.namespaces, g.names, g.voters,
                      g.voters_up, replicas);
    });
    return record(type, survey.member, survey.cluster_id, survey.age, survey.is_older,
                  members, groups);
}

py::object to_python(const debros::Verification &found)
{
    static const py::handle type = type_named("VerifiedReplica");
    static const std::array states{"checking", "repairing", "ok", "damaged", "unchecked"};
    py::list replicas = list_of(found.replicas, [](const debros::VerifiedReplica &r) {
        return record(type, r.group, r.member, r.pages, r.damaged, r.repaired,
                      states.at(r.state), r.detail);
    });
    return py::make_tuple(found.run, replicas);
}

py::object to_python(const debros::Record &r)
{
    static const py::handle type = type_named("Record");
    return record(type, r.key, to_bytes(r.value), r.writer, r.version, r.expires);
}

py::object to_python(const debros::Stored &stored)
{
    static const py::handle type = type_named("Stored");
    return record(type, to_python(stored.record), stored.nodes);
}

py::object to_python(const debros::Table &table)
{
    static const py::handle type = type_named("Table");
    static const py::handle bucket = type_named("Bucket");
    static const py::handle peer = type_named("TablePeer");
    py::object buckets = list_of(table.buckets, [](const debros::Bucket &b) {
        py::object peers = list_of(b.peers, [](const debros::TablePeer &p) {
            return record(peer, p.id, p.connected, p.outbound, p.failures, p.idle);
        });
        return record(bucket, b.prefix, std::move(peers));
    });
    return record(type, std::move(buckets), table.values, table.keys, table.providers);
}

py::object to_python(const debros_recovery &recovery)
{
    static const py::handle type = type_named("Recovery");
    py::object members = py::str(recovery.members).attr("split")();
    py::object found = record(type, recovery.index,
                              std::chrono::milliseconds(recovery.time_ms), members);
    found.attr("term") = recovery.term;
    return found;
}

py::object to_python(const debros::BackupResult &result)
{
    static const py::handle type = type_named("Backup");
    py::object backup = record(type, result.bytes, result.index);
    backup.attr("numbers_may_fall") = py::bool_(result.numbers_may_fall);
    return backup;
}

py::object to_python(const debros::Pair &pair)
{
    static const py::handle type = type_named("Entry");
    py::object ttl = pair.ttl.count() == 0 ? py::object(py::none()) : item(pair.ttl);
    return record(type, to_bytes(pair.key), to_bytes(pair.value), to_bytes(pair.version),
                  std::move(ttl));
}

py::object to_python(const std::vector<debros::Pair> &pairs)
{
    return list_of(pairs, [](const debros::Pair &pair) { return to_python(pair); });
}

py::object to_python(const std::vector<std::optional<debros::Pair>> &pairs)
{
    return list_of(pairs, [](const std::optional<debros::Pair> &pair) {
        return pair ? to_python(*pair) : py::object(py::none());
    });
}

py::object to_python(const debros::Cleared &cleared)
{
    return py::make_tuple(cleared.count, cleared.more);
}

py::object to_python(const debros::Pairs &pairs)
{
    return py::make_tuple(to_python(pairs.pairs), pairs.more);
}

py::object to_python(std::uint32_t number)
{
    return py::int_(number);
}

py::object to_python(std::int64_t number)
{
    return py::int_(number);
}

} // namespace binding
