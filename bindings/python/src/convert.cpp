#include "convert.hpp"

#include <array>
#include <cmath>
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
py::object item(double number)
{
    return py::float_(number);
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
template <typename T> py::object item(const std::optional<T> &value)
{
    return value ? item(*value) : py::none();
}
template <typename T> py::object item(const std::vector<T> &items)
{
    return to_python(items);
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
    py::object out = own(of->tp_alloc(of, static_cast<Py_ssize_t>(size)));
#if PY_VERSION_HEX >= 0x030E0000
    reinterpret_cast<PyTupleObject *>(out.ptr())->ob_hash = -1; // not computed yet
#endif
    return out;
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

template <typename T> py::tuple tuple_of(const std::vector<T> &items)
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

// Row.__getitem__. In Python it would cost more than the row itself.
PyObject *item_of_row(PyObject *row, PyObject *key)
{
    static PyObject *const by_name = PyUnicode_InternFromString("_by_name");
    return PyUnicode_Check(key) ? PyObject_CallMethodOneArg(row, by_name, key)
                                : PyTuple_Type.tp_as_mapping->mp_subscript(row, key);
}

// What the results of one statement have in common.
struct Shape {
    py::object columns;
    py::object types;
    py::object row_type;
};

Shape shape_of(const debros::Rows &rows)
{
    constexpr std::size_t max_shapes = 512;
    constexpr std::size_t max_shape_bytes = 2048; // of the names of one that is kept
    static const py::handle row_type = type_named("_row_type");
    static auto &known = *new std::array<std::pair<std::string, Shape>, max_shapes>();
    std::string key;
    for (const auto *names : {&rows.columns, &rows.types}) {
        for (const std::string &name : *names) {
            key.append(name.c_str(), name.size() + 1);
        }
    }
    auto &slot = known[std::hash<std::string>()(key) % max_shapes];
    if (slot.second.columns && slot.first == key) {
        return slot.second;
    }
    py::tuple columns = tuple_of(rows.columns);
    Shape shape{columns, tuple_of(rows.types), row_type(columns)};
    if (key.size() <= max_shape_bytes) {
        std::pair entry(std::move(key), shape);
        slot.swap(entry); // no Python runs while the slot is half changed
    }
    return shape;
}

} // namespace

// An import may let other threads run, and so must not happen later, in a static's
// making.
void load_classes()
{
    static PyMethodDef get_item{"__getitem__", item_of_row, METH_O, nullptr};
    py::handle row = type_named("Row");
    row.attr(get_item.ml_name) =
        own(PyDescr_NewMethod(reinterpret_cast<PyTypeObject *>(row.ptr()), &get_item));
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

debros::Level level_from(const std::string &name)
{
    static const std::pair<const char *, debros::Level> levels[] = {
        {"linearizable", debros::Level::linearizable},
        {"none", debros::Level::none},
        {"weak", debros::Level::weak},
        {"strong", debros::Level::strong},
        {"auto", debros::Level::automatic},
    };
    for (const auto &[known, level] : levels) {
        if (name == known) {
            return level;
        }
    }
    throw debros::Error(DEBROS_EINVAL, "there is no level '" + name +
                                           "': linearizable, none, weak, strong, auto");
}

std::chrono::milliseconds time_from(const char *name, double seconds)
{
    constexpr double longest = 1e15; // its milliseconds fit into 63 bits
    if (!(seconds >= 0)) {
        throw debros::Error(DEBROS_EINVAL,
                            std::string(name) + " is " +
                                std::string(py::repr(py::float_(seconds))) +
                                ": use 0 or more seconds");
    }
    if (seconds > longest) {
        return std::chrono::milliseconds::max();
    }
    return std::chrono::milliseconds(static_cast<std::int64_t>(std::ceil(seconds * 1e3)));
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
        statement.params.reserve(
            static_cast<std::size_t>(PySequence_Fast_GET_SIZE(items.ptr())));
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
    py::object out = type();
    Shape shape = shape_of(rows);
    auto cell = rows.cells.begin();
    for (std::size_t r = 0; r < rows.n_rows; r++) {
        py::object row = new_tuple(shape.row_type, rows.columns.size());
        for (std::size_t c = 0; c < rows.columns.size(); c++, ++cell) {
            PyTuple_SET_ITEM(row.ptr(), static_cast<Py_ssize_t>(c),
                             cell_to_python(*cell).release().ptr());
        }
        if (PyList_Append(out.ptr(), row.ptr()) != 0) {
            throw py::error_already_set();
        }
    }
    set_field<0>(out, "columns", shape.columns);
    set_field<1>(out, "types", shape.types);
    set_field<2>(out, "rowcount", py::int_(rows.rows_affected));
    set_field<3>(out, "lastrowid", py::int_(rows.last_insert_id));
    set_field<4>(out, "log_index", py::int_(rows.index));
    return out;
}

py::object to_python(const debros::Description &description)
{
    static const py::handle type = type_named("Description");
    py::list params = list_of(description.params, [](const std::string &name) {
        return name.empty() ? py::object(py::none()) : to_python(name);
    });
    return record(type, tuple_of(description.columns), tuple_of(description.types),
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

py::object to_python(const debros::Value &value)
{
    return cell_to_python(value);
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

py::object to_python(const std::chrono::microseconds &time)
{
    return item(time);
}

py::object to_python(const debros::Verification &found)
{
    return py::make_tuple(found.run, to_python(found.replicas));
}

py::object to_python(const debros::Stored &stored)
{
    static const py::handle type = type_named("Stored");
    return record(type, to_python(stored.record), stored.nodes);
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

py::object to_python(const debros::Pair &pair)
{
    static const py::handle type = type_named("Entry");
    py::object ttl = pair.ttl.count() == 0 ? py::object(py::none()) : item(pair.ttl);
    return record(type, to_bytes(pair.key), to_bytes(pair.value), to_bytes(pair.version),
                  std::move(ttl));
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

py::object to_python(std::uint64_t number)
{
    return py::int_(number);
}

py::object to_python(std::int64_t number)
{
    return py::int_(number);
}

py::object to_python(const debros::RequestList &list)
{
    static const py::handle type = type_named("RequestList");
    py::object out = type(to_python(list.requests));
    py::setattr(out, "more", item(list.n_more));
    py::setattr(out, "warning", item(list.warning));
    return out;
}

py::object to_python(const std::vector<debros::Label> &labels)
{
    py::dict out;
    for (const debros::Label &label : labels) {
        out[item(label.name)] = item(label.value);
    }
    return out;
}

py::object to_python(const std::vector<debros::NamespaceLimit> &limits)
{
    static const py::handle in_seconds = type_named("_in_seconds");
    py::dict out;
    for (const debros::NamespaceLimit &limit : limits) {
        out[item(limit.name)] = in_seconds(to_python(limit));
    }
    return out;
}

// BEGIN records, generated by scripts/records.py

py::object to_python(const debros::Lease &r)
{
    static const py::handle type = type_named("Lease");
    py::object out = record(type, r.ns, r.holder, r.held, r.n_waiting);
    return out;
}

py::object to_python(const debros::ReplicaStatus &r)
{
    static const py::handle type = type_named("ReplicaStatus");
    py::object out = record(type, r.group, debros_role_name(r.role), r.leader, r.term,
        r.commit_index, r.applied_index, r.database_size);
    return out;
}

py::object to_python(const debros::Status &r)
{
    static const py::handle type = type_named("Status");
    py::object out = record(type, r.node_id, r.cluster_id, r.leader,
        debros_role_name(r.role), r.term, r.commit_index, r.applied_index, r.peer_count,
        r.database_size, r.uptime, r.members, r.voters, r.standbys,
        debros_health_name(r.health), r.receiving_bytes, r.receiving_total,
        r.sending_bytes, r.sending_total, r.known_peers, r.buckets, r.values, r.providers,
        r.sqlite_version, tuple_of(r.leases), r.leases_lost_idle,
        r.leases_lost_disconnected);
    py::setattr(out, "hubs", item(r.hubs));
    py::setattr(out, "hub", item(r.hub));
    py::setattr(out, "groups", item(r.groups));
    py::setattr(out, "replicas", item(tuple_of(r.replicas)));
    return out;
}

py::object to_python(const debros::Check &r)
{
    static const py::handle type = type_named("Check");
    py::object out = record(type, r.name, debros_health_name(r.state), r.value, r.limit,
        r.is_floor, r.unit, r.reason);
    return out;
}

py::object to_python(const debros::Health &r)
{
    static const py::handle type = type_named("Health");
    py::object out = record(type, debros_health_name(r.state), r.node_id, r.checks);
    return out;
}

py::object to_python(const debros::Sample &r)
{
    static const py::handle type = type_named("Sample");
    py::object out = record(type, r.name, r.labels, r.value);
    return out;
}

py::object to_python(const debros::Metric &r)
{
    static const py::handle type = type_named("Metric");
    py::object out = record(type, r.name, r.type, r.help, r.samples);
    return out;
}

py::object to_python(const debros::Metrics &r)
{
    static const py::handle type = type_named("Metrics");
    py::object out = record(type, r.node_id, r.metrics, r.text);
    return out;
}

py::object to_python(const debros::RequestInfo &r)
{
    static const py::handle type = type_named("RequestInfo");
    py::object out = record(type, r.id, r.member, r.caller, r.ns, r.kind, r.state, r.age,
        r.sql, r.rows, r.ended, debros::detail::error_name(r.status));
    py::setattr(out, "blocks", item(r.blocks));
    return out;
}

py::object to_python(const debros::Member &r)
{
    static const py::handle type = type_named("Member");
    py::object out = record(type, r.id, r.addrs, debros_role_name(r.role), r.connected,
        r.lag, r.silent);
    py::setattr(out, "http_url", item(r.http_url));
    py::setattr(out, "rtt", item(r.rtt));
    py::setattr(out, "route", item(r.route));
    py::setattr(out, "needs_relay", item(r.needs_relay));
    py::setattr(out, "replicas", item(r.replicas));
    py::setattr(out, "leads", item(r.leads));
    py::setattr(out, "name", item(r.name));
    py::setattr(out, "zone", item(r.zone));
    return out;
}

py::object to_python(const debros::Replica &r)
{
    static const py::handle type = type_named("Replica");
    py::object out = record(type, r.number, r.peer, r.state, debros_role_name(r.role));
    py::setattr(out, "should_lead", item(r.should_lead));
    return out;
}

py::object to_python(const debros::Group &r)
{
    static const py::handle type = type_named("Group");
    py::object out = record(type, r.id, r.state, r.leader, r.namespaces, r.replicas);
    py::setattr(out, "waits", item(r.waits));
    return out;
}

py::object to_python(const debros::Obstacle &r)
{
    static const py::handle type = type_named("Obstacle");
    py::object out = record(type, r.group, r.detail, r.is_removal, r.is_stuck);
    return out;
}

py::object to_python(const debros::SurveyMember &r)
{
    static const py::handle type = type_named("SurveyMember");
    py::object out = record(type, r.id, r.name, r.zone, r.state, r.addrs, r.data_dir,
        r.is_listed);
    return out;
}

py::object to_python(const debros::SurveyReplica &r)
{
    static const py::handle type = type_named("SurveyReplica");
    py::object out = record(type, r.member, r.number, r.seat, r.state,
        debros_role_name(r.role), r.term, r.index, r.is_damaged);
    py::setattr(out, "is_full", item(r.is_full));
    return out;
}

py::object to_python(const debros::SurveyGroup &r)
{
    static const py::handle type = type_named("SurveyGroup");
    py::object out = record(type, r.id, r.state, r.leader, r.namespaces, r.names,
        r.voters, r.voters_up, r.replicas);
    py::setattr(out, "is_blocked", item(r.is_blocked));
    return out;
}

py::object to_python(const debros::Survey &r)
{
    static const py::handle type = type_named("Survey");
    py::object out = record(type, r.member, r.cluster_id, r.age, r.is_older, r.members,
        r.groups);
    return out;
}

py::object to_python(const debros::VerifiedReplica &r)
{
    static const py::handle type = type_named("VerifiedReplica");
    py::object out = record(type, r.group, r.member, r.pages, r.damaged, r.repaired,
        debros::detail::verify_state_name(r.state), r.detail);
    return out;
}

py::object to_python(const debros::Grant &r)
{
    static const py::handle type = type_named("Grant");
    py::object out = record(type, r.ns, r.peer, r.roles, r.since, r.by, r.note);
    py::setattr(out, "expires", item(r.expires));
    return out;
}

py::object to_python(const debros::Token &r)
{
    static const py::handle type = type_named("Token");
    py::object out = record(type, r.id, r.ns, r.roles, r.by, r.expires, r.uses);
    return out;
}

py::object to_python(const debros::DroppedNamespace &r)
{
    static const py::handle type = type_named("DroppedNamespace");
    py::object out = record(type, r.name, r.dropped, r.expires);
    return out;
}

py::object to_python(const debros::NamespaceLimit &r)
{
    static const py::handle type = type_named("NamespaceLimit");
    py::object out = record(type, r.value, r.ceiling, r.unit, r.is_default);
    return out;
}

py::object to_python(const debros::NamespaceInfo &r)
{
    static const py::handle type = type_named("NamespaceInfo");
    py::object out = record(type, r.size, r.tables, r.keys, r.max_size, r.backup,
        r.read_only, r.last_backup, r.dropped, r.grants);
    py::setattr(out, "limits", item(r.limits));
    py::setattr(out, "group", item(r.group));
    py::setattr(out, "partition_groups", item(tuple_of(r.partition_groups)));
    py::setattr(out, "moves_to", item(r.moves_to));
    py::setattr(out, "auto_groups", item(r.auto_groups));
    py::setattr(out, "rqlite_no_foreign_keys", item(r.rqlite_no_foreign_keys));
    py::setattr(out, "leader_zone", item(r.leader_zone));
    py::setattr(out, "archived_until", item(r.archived_until));
    return out;
}

py::object to_python(const debros::BackupResult &r)
{
    static const py::handle type = type_named("Backup");
    py::object out = record(type, r.bytes, r.index);
    py::setattr(out, "numbers_may_fall", item(r.numbers_may_fall));
    return out;
}

py::object to_python(const debros::SealInfo &r)
{
    static const py::handle type = type_named("SealInfo");
    py::object out = record(type, r.name, r.epoch, r.readers, r.owners);
    return out;
}

py::object to_python(const debros::Peer &r)
{
    static const py::handle type = type_named("Peer");
    py::object out = record(type, r.id, r.addrs, r.agent, r.protocols, r.observed, r.rtt,
        r.connected, r.inbound, r.member, r.client, r.since, r.services);
    py::setattr(out, "route", item(r.route));
    return out;
}

py::object to_python(const debros::Record &r)
{
    static const py::handle type = type_named("Record");
    py::object out = record(type, r.key, to_bytes(r.value), r.writer, r.version,
        r.expires);
    return out;
}

py::object to_python(const debros::TablePeer &r)
{
    static const py::handle type = type_named("TablePeer");
    py::object out = record(type, r.id, r.connected, r.outbound, r.failures, r.idle);
    return out;
}

py::object to_python(const debros::Bucket &r)
{
    static const py::handle type = type_named("Bucket");
    py::object out = record(type, r.prefix, r.peers);
    return out;
}

py::object to_python(const debros::Table &r)
{
    static const py::handle type = type_named("Table");
    py::object out = record(type, r.buckets, r.values, r.keys, r.providers);
    return out;
}

py::object to_python(const debros::Topic &r)
{
    static const py::handle type = type_named("Topic");
    py::object out = record(type, r.pattern, r.peers, r.group);
    return out;
}

py::object to_python(const debros::StreamMessage &r)
{
    static const py::handle type = type_named("StreamMessage");
    py::object out = record(type, r.seq, r.position, r.time, r.topic, r.id,
        to_bytes(r.payload), r.receipt, r.attempt);
    return out;
}

py::object to_python(const debros::Appended &r)
{
    static const py::handle type = type_named("Appended");
    py::object out = record(type, r.seq, r.duplicates, r.index);
    return out;
}

py::object to_python(const debros::Taken &r)
{
    static const py::handle type = type_named("Taken");
    py::object out = record(type, r.messages, r.gap);
    return out;
}

py::object to_python(const debros::ConsumerInfo &r)
{
    static const py::handle type = type_named("ConsumerInfo");
    py::object out = record(type, r.name, r.lag, r.pending, r.ack_wait, r.attempts,
        r.max_pending);
    return out;
}

py::object to_python(const debros::StreamInfo &r)
{
    static const py::handle type = type_named("StreamInfo");
    py::object out = record(type, r.name, r.messages, r.first_seq, r.last_seq, r.keep,
        r.max_messages, r.tables, r.consumers);
    return out;
}
// END records

} // namespace binding
