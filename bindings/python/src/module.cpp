// The module debros._native: calls that give a future, or block. What people use, with
// its words and types, is Python: debros/_async.py.
#include "block_end.hpp"
#include "blocking.hpp"
#include "feed.hpp"
#include "log.hpp"
#include "requests.hpp"
#include "roles.hpp"
#include "seal.hpp"
#include "sql_session.hpp"
#include "stream.hpp"
#include "streams.hpp"
#include "tx.hpp"

#include <algorithm>

namespace binding
{
namespace
{

using Shared = std::shared_ptr<Connection>;

// The lambdas below are handed over as pointers (+): pybind11's templates are then made
// once for each signature, and not for each call.

// 0: it lasts.
std::chrono::milliseconds ttl_from(double seconds)
{
    return time_from("ttl", seconds);
}

// Rounds down, but not to 0, which means the default.
std::chrono::seconds whole_ttl_from(double seconds)
{
    return std::max(std::chrono::floor<std::chrono::seconds>(ttl_from(seconds)),
                    std::chrono::seconds(seconds > 0 ? 1 : 0));
}

debros::Post post_from(py::handle topic, py::handle payload, py::handle headers)
{
    debros::Post post{bytes_from(topic), bytes_from(payload)};
    if (!headers.is_none()) {
        for (auto [name, value] : headers.cast<py::dict>()) {
            post.headers.push_back({bytes_from(name), bytes_from(value)});
        }
    }
    return post;
}

void bind_sql(py::class_<Connection, Shared> &c)
{
    c.def(
        "execute", +[](Connection &self, const std::string &ns, const std::string &sql,
                       py::handle params, const std::string &level, double freshness,
                       double timeout) {
            if (freshness != 0 && debros_sql_is_write(sql.c_str())) {
                freshness = 0; // a write ignores it, whatever it is
            }
            auto operation = self.node()->ns(ns).sql().run(
                statement_from(sql, params), level_from(level),
                time_from("freshness", freshness));
            return self.run(std::move(operation).timeout(timeout_from(timeout)));
        });
    c.def(
        "stream", +[](const Shared &self, const std::string &ns, const std::string &sql,
                      py::handle params, const std::string &level, double freshness) {
            return stream(self, ns, statement_from(sql, params), level_from(level),
                          time_from("freshness", freshness));
        });
    c.def(
        "schema", +[](Connection &self, const std::string &ns) {
            return self.run(self.node()->ns(ns).sql().schema());
        });
    c.def(
        "describe", +[](Connection &self, const std::string &ns, const std::string &sql) {
            return self.run(self.node()->ns(ns).sql().describe(sql));
        });
    c.def(
        "transaction", +[](Connection &self, const std::string &ns, py::list statements) {
            std::vector<debros::Statement> all;
            for (py::handle one : statements) {
                all.push_back(statement_from(bytes_from(one[py::int_(0)]),
                                             one[py::int_(1)],
                                             {"statement", all.size() + 1}));
            }
            return self.run(self.node()->ns(ns).sql().exec(std::move(all)));
        });
    c.def(
        "execute_many", +[](Connection &self, const std::string &ns,
                            const std::string &sql, py::handle rows, double timeout) {
            auto operation = self.node()->ns(ns).sql().exec(statements_from(sql, rows));
            return self.run(std::move(operation).timeout(timeout_from(timeout)));
        });
}

using Found = debros::Result<debros::Pair>;

bool is_missing(const Found &found)
{
    return !found && found.error().reason() == DEBROS_REASON_NO_SUCH_KEY;
}

// What there is of a key; None where there is nothing.
py::object entry_of(Found &&found)
{
    return is_missing(found) ? py::none() : to_python(found.value());
}
py::object value_of(Found &&found)
{
    return is_missing(found) ? py::none() : to_bytes(found.value().value);
}

py::object version_of(debros::Result<std::string> &&version)
{
    return to_bytes(version.value());
}

// (type, key, value, version, ttl, delta)
debros::KvOp op_from(const py::tuple &op)
{
    static const std::pair<const char *, debros_kv_type> types[] = {
        {"put", DEBROS_KV_PUT},     {"create", DEBROS_KV_CREATE},
        {"cas", DEBROS_KV_CAS},     {"delete", DEBROS_KV_DELETE},
        {"add", DEBROS_KV_ADD},     {"touch", DEBROS_KV_TOUCH},
        {"check", DEBROS_KV_CHECK},
    };
    debros::KvOp out;
    for (const auto &[name, type] : types) {
        if (bytes_from(op[0]) == name) {
            out.type = type;
        }
    }
    out.key = bytes_from(op[1]);
    out.value = bytes_from(op[2]);
    out.version = bytes_from(op[3]);
    out.ttl = ttl_from(op[4].cast<double>());
    out.delta = op[5].cast<std::int64_t>();
    return out;
}

void bind_kv(py::class_<Connection, Shared> &c)
{
    c.def(
        "kv_put", +[](Connection &self, py::handle scope, py::handle key,
                      py::handle value, double ttl) {
            return self.run(in_scope<debros::Kv>(self, scope)
                                .put(bytes_from(key), bytes_from(value), ttl_from(ttl)),
                            version_of);
        });
    c.def(
        "kv_create", +[](Connection &self, py::handle scope, py::handle key,
                         py::handle value, double ttl) {
            return self.run(
                in_scope<debros::Kv>(self, scope)
                    .create(bytes_from(key), bytes_from(value), ttl_from(ttl)),
                version_of);
        });
    c.def(
        "kv_cas", +[](Connection &self, py::handle scope, py::handle key, py::handle old,
                      py::handle value, double ttl) {
            return self.run(in_scope<debros::Kv>(self, scope)
                                .cas(bytes_from(key), bytes_from(old), bytes_from(value),
                                     ttl_from(ttl)),
                            version_of);
        });
    c.def(
        "kv_touch", +[](Connection &self, py::handle scope, py::handle key, double ttl,
                        py::handle version) {
            return self.run(
                in_scope<debros::Kv>(self, scope)
                    .touch(bytes_from(key), ttl_from(ttl), bytes_from(version)));
        });
    c.def(
        "kv_add",
        +[](Connection &self, py::handle scope, py::handle key, std::int64_t delta) {
            return self.run(
                in_scope<debros::Kv>(self, scope).add(bytes_from(key), delta));
        });
    c.def(
        "kv_clear", +[](Connection &self, py::handle scope, py::handle prefix) {
            return self.run(in_scope<debros::Kv>(self, scope).clear(bytes_from(prefix)));
        });
    c.def(
        "kv_get_many", +[](Connection &self, py::handle scope, py::list keys) {
            std::vector<std::string> all;
            for (py::handle key : keys) {
                all.push_back(bytes_from(key));
            }
            return self.run(in_scope<debros::Kv>(self, scope).get_many(all));
        });
    c.def(
        "kv_commit", +[](Connection &self, py::handle scope, py::list ops) {
            std::vector<debros::KvOp> all;
            for (py::handle op : ops) {
                all.push_back(op_from(op.cast<py::tuple>()));
            }
            return self.run(in_scope<debros::Kv>(self, scope).commit(std::move(all)));
        });
}

void bind_kv_reads(py::class_<Connection, Shared> &c)
{
    c.def(
        "kv_get", +[](Connection &self, py::handle scope, py::handle key,
                      const std::string &level) {
            return self.run(
                in_scope<debros::Kv>(self, scope).get(bytes_from(key), level_from(level)),
                value_of);
        });
    c.def(
        "kv_entry", +[](Connection &self, py::handle scope, py::handle key,
                        const std::string &level) {
            return self.run(
                in_scope<debros::Kv>(self, scope).get(bytes_from(key), level_from(level)),
                entry_of);
        });
    c.def(
        "kv_exists", +[](Connection &self, py::handle scope, py::handle key,
                         const std::string &level) {
            return self.run(in_scope<debros::Kv>(self, scope)
                                .exists(bytes_from(key), level_from(level)),
                            [](debros::Result<bool> &&found) -> py::object {
                                return py::bool_(std::move(found).value());
                            });
        });
    c.def(
        "kv_take", +[](Connection &self, py::handle scope, py::handle key) {
            return self.run(in_scope<debros::Kv>(self, scope).take(bytes_from(key)),
                            value_of);
        });
    c.def(
        "kv_delete", +[](Connection &self, py::handle scope, py::handle key) {
            return self.run(in_scope<debros::Kv>(self, scope).remove(bytes_from(key)));
        });
    c.def(
        "kv_list", +[](Connection &self, py::handle scope, py::handle prefix,
                       py::handle after, std::uint32_t limit, bool with_values) {
            return self.run(
                in_scope<debros::Kv>(self, scope)
                    .list(bytes_from(prefix), bytes_from(after), limit, with_values));
        });
    c.def(
        "kv_watch", +[](const Shared &self, py::handle scope, py::handle key, bool exact,
                        py::handle after) {
            return watch(self, scope, bytes_from(key), {exact, bytes_from(after)});
        });
}

debros_overflow overflow_from(const std::string &name)
{
    static const std::pair<const char *, debros_overflow> all[] = {
        {"drop_oldest", DEBROS_DROP_OLDEST},
        {"drop_newest", DEBROS_DROP_NEWEST},
        {"close", DEBROS_CLOSE_WHEN_FULL}};
    for (const auto &[known, overflow] : all) {
        if (name == known) {
            return overflow;
        }
    }
    throw debros::Error(DEBROS_EINVAL,
                        "overflow is drop_oldest, drop_newest or close, and "
                        "not '" +
                            name + "'");
}

void bind_pubsub(py::class_<Connection, Shared> &c)
{
    c.def(
        "publish", +[](Connection &self, py::handle scope, py::list posts) {
            std::vector<debros::Post> all;
            for (py::handle one : posts) {
                all.push_back(
                    post_from(one[py::int_(0)], one[py::int_(1)], one[py::int_(2)]));
            }
            return self.run(
                in_scope<debros::Pubsub>(self, scope).publish(std::move(all)));
        });
    c.def(
        "ask", +[](Connection &self, py::handle scope, const std::string &topic,
                   py::handle payload, double timeout) {
            auto asked =
                in_scope<debros::Pubsub>(self, scope).ask(topic, bytes_from(payload));
            // -1 is no limit, as in C++.
            auto time = timeout == -1 ? std::chrono::milliseconds{-1}
                                      : time_from("timeout", timeout);
            return self.run(std::move(asked).timeout(time));
        });
    c.def(
        "topics", +[](Connection &self, py::handle scope) {
            return self.run(in_scope<debros::Pubsub>(self, scope).topics());
        });
    c.def(
        "subscribe", +[](const Shared &self, py::handle scope, const std::string &pattern,
                         const std::string &overflow, std::uint32_t queue_events,
                         std::uint64_t queue_bytes, std::uint32_t last, double since,
                         const std::string &group, bool presence,
                         const std::string &member, py::handle meta) {
            debros::SubscribeOptions options;
            options.overflow = overflow_from(overflow);
            options.queue_events = queue_events;
            options.queue_bytes = queue_bytes;
            options.last = last;
            options.since = time_from("since", since);
            options.group = group;
            options.presence = presence;
            options.member = member;
            options.meta = bytes_from(meta);
            return subscribe(self, scope, pattern, options);
        });
}

void bind_network(py::class_<Connection, Shared> &c)
{
    using Text = const std::string &;
    c.def(
        "status", +[](Connection &self) { return self.run(self.node()->status()); });
    c.def(
        "health", +[](Connection &self) { return self.run(self.node()->health()); });
    c.def("metrics", +[](Connection &self) { return self.run(self.node()->metrics()); });
    c.def(
        "peers", +[](Connection &self, Text service) {
            return self.run(self.node()->peers(service));
        });
    c.def(
        "find_peer", +[](Connection &self, Text peer) {
            return self.run(self.node()->find_peer(peer));
        });
    c.def(
        "connect", +[](Connection &self, Text address) {
            return self.run(self.node()->connect(address));
        });
    c.def(
        "disconnect", +[](Connection &self, Text peer) {
            return self.run(self.node()->disconnect(peer));
        });
    c.def(
        "ping", +[](Connection &self, Text address) {
            return self.run(self.node()->ping(address));
        });
    c.def(
        "identify", +[](Connection &self, Text address) {
            return self.run(self.node()->identify(address));
        });
    c.def(
        "create_namespace", +[](Connection &self, Text name) {
            return self.run(self.node()->create_namespace(name));
        });
    c.def(
        "namespaces",
        +[](Connection &self) { return self.run(self.node()->namespaces()); });
    c.def(
        "invite", +[](Connection &self, double ttl) {
            return self.run(self.node()->invite(whole_ttl_from(ttl)));
        });
}

void bind_members(py::class_<Connection, Shared> &c)
{
    using Text = const std::string &;
    c.def(
        "survey", +[](Connection &self) { return self.run(self.node()->survey()); });
    c.def(
        "members", +[](Connection &self) { return self.run(self.node()->members()); });
    c.def(
        "remove_member", +[](Connection &self, Text peer, bool force) {
            return self.run(force ? self.node()->force_remove_member(peer)
                                  : self.node()->remove_member(peer));
        });
    c.def(
        "cancel_removal", +[](Connection &self, Text peer) {
            return self.run(self.node()->cancel_removal(peer));
        });
    c.def(
        "stop_obstacles", +[](Connection &self, Text members) {
            return self.run(self.node()->stop_obstacles({members}));
        });
    c.def(
        "end_group", +[](Connection &self, std::uint64_t group, bool forget_names) {
            return self.run(self.node()->end_group(group, forget_names));
        });
    c.def(
        "transfer_leadership", +[](Connection &self, Text peer) {
            return self.run(self.node()->transfer_leadership(peer));
        });
}

void bind_verify(py::class_<Connection, Shared> &c)
{
    c.def(
        "verify", +[](Connection &self, const std::string &ns, std::uint64_t run) {
            return self.run(self.node()->verify(ns, run));
        });
}

void bind_dht(py::class_<Connection, Shared> &c)
{
    using Text = const std::string &;
    c.def(
        "dht_put", +[](Connection &self, Text key, py::handle value, double ttl,
                       std::uint64_t version) {
            return self.run(self.node()->dht().put(
                key, bytes_from(value), whole_ttl_from(ttl), version));
        });
    c.def(
        "dht_get", +[](Connection &self, Text key, std::uint32_t want) {
            return self.run(self.node()->dht().get(key, want));
        });
    c.def(
        "dht_remove", +[](Connection &self, Text key) {
            return self.run(self.node()->dht().remove(key));
        });
    c.def(
        "dht_provide", +[](Connection &self, Text key) {
            return self.run(self.node()->dht().provide(key));
        });
    c.def(
        "dht_unprovide", +[](Connection &self, Text key) {
            return self.run(self.node()->dht().unprovide(key));
        });
    c.def(
        "dht_providers", +[](Connection &self, Text key, std::uint32_t want) {
            return self.run(self.node()->dht().providers(key, want));
        });
    c.def(
        "dht_table",
        +[](Connection &self) { return self.run(self.node()->dht().table()); });
}

void bind_life(py::class_<Connection, Shared> &c)
{
    c.def(py::init([](const py::dict &settings, py::object reply) {
        return std::make_shared<Connection>(config_from(settings), std::move(reply));
    }));
    c.def(
        "start", +[](Connection &self, double timeout) {
            auto started = self.node()->start();
            return self.run_long(
                std::move(started).timeout(time_from("timeout", timeout)));
        });
    c.def(
        "stop", +[](Connection &self) { return self.run_long(self.node()->stop()); });
    c.def("close", &Connection::close);
    c.def("cancel", &Connection::cancel);
    c.def("dispatch", &Connection::dispatch);
    c.def(
        "event_fd", +[](Connection &self) { return self.node()->event_fd(); });
    c.def(
        "check", +[](Connection &self) { self.node()->check(); });
    c.def(
        "peer_id", +[](Connection &self) { return self.node()->peer_id(); });
    c.def(
        "listen_addrs",
        +[](Connection &self) { return to_python(self.node()->listen_addrs()); });
}

void bind_blocking(py::module_ &m, py::class_<Connection, Shared> &c)
{
    c.def(
        "lock", +[](const Shared &self, const std::string &ns, py::handle name,
                    double ttl, double patience, py::object go_on) {
            using Time = std::chrono::milliseconds;
            return std::make_shared<Lock>(self, ns, bytes_from(name), ttl_from(ttl),
                                          patience < 0 ? Time{-1}
                                                       : time_from("wait", patience),
                                          std::move(go_on));
        });
    c.def(
        "release_lock", +[](Connection &, Lock &lock) { return lock.release(); });
    c.def(
        "abandon_lock", +[](Connection &, Lock &lock) { (void)lock.release(); });
    c.def("release_locks", &Connection::release_locks);
    c.def("has_locks", &Connection::has_locks);
    c.def(
        "backup",
        +[](Connection &self, const std::string &ns, const std::string &path,
            bool replace, py::object go_on) {
            return to_python(back_up(self, ns, path, replace, std::move(go_on)));
        });
    c.def(
        "restore", +[](Connection &self, const std::string &ns, const std::string &path,
                       py::object go_on) {
            return to_python(restore(self, ns, path, std::move(go_on)));
        });
    py::class_<Lock, std::shared_ptr<Lock>>(m, "Lock")
        .def("number", &Lock::number)
        .def("left", &Lock::left)
        .def("is_lost", &Lock::is_lost);
}

void bind_module(py::module_ &m)
{
    m.def("version", [] { return std::string(debros_version()); });
    m.def("is_write", &debros_sql_is_write);
    m.def("guarded", &guarded);
    m.def("take_log", &take_log);
    m.def("forked", &Connection::forked);
    m.def("close_all", &Connection::close_all);
    m.def("init", [](const py::dict &settings) {
        debros::Config config = config_from(settings);
        Released released;
        debros::init(config);
    });
    m.def("recover", [](const py::dict &settings, bool only_look, bool may_lose_groups,
                        std::uint64_t group, std::uint64_t replica,
                        bool may_lose_writes) {
        debros::Config config = config_from(settings);
        debros_recovery found;
        {
            Released released;
            found = debros::recover(config, only_look, may_lose_groups, group, replica,
                                    may_lose_writes);
        }
        return to_python(found);
    });
    m.def("keep_groups", [](const py::dict &settings) {
        debros::Config config = config_from(settings);
        Released released;
        debros::keep_groups(config);
    });
    m.def("new_identity", &debros::new_identity);
    m.def("export_identity", &debros::export_identity);
    m.def("http_token_peer", &debros::http_token_peer);
    m.def("is_access_code", &debros::is_access_code);
    m.def("is_key_text", &debros::is_key_text);
    m.def("hide_secrets",
          [](const std::string &text) { return to_bytes(debros::hide_secrets(text)); });
    m.def("identity", [](const std::string &path) { return debros::identity(path); });
}

} // namespace
} // namespace binding

PYBIND11_MODULE(_native, m)
{
    using namespace binding;
    load_classes();
    py::register_exception_translator([](std::exception_ptr thrown) {
        try {
            std::rethrow_exception(thrown);
        } catch (const debros::Error &error) {
            py::object exception = to_python(error);
            PyErr_SetObject(reinterpret_cast<PyObject *>(Py_TYPE(exception.ptr())),
                            exception.ptr());
        }
    });
    py::class_<Connection, Shared> connection(m, "Connection");
    bind_life(connection);
    bind_sql(connection);
    bind_sql_session(m, connection);
    bind_transactions(connection);
    bind_kv(connection);
    bind_kv_reads(connection);
    bind_pubsub(connection);
    bind_streams(m, connection);
    bind_roles(connection);
    bind_requests(connection);
    bind_seals(connection);
    bind_network(connection);
    bind_members(connection);
    bind_verify(connection);
    bind_dht(connection);
    bind_blocking(m, connection);
    py::class_<Feed, std::shared_ptr<Feed>>(m, "Feed")
        .def("take", &Feed::take)
        .def("ready", &Feed::ready)
        .def("close", &Feed::close)
        .def("has_ended", &Feed::has_ended);
    bind_module(m);
}
