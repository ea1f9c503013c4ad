// The interface for SWIG: each call takes plain values and returns a number at once. The
// answer is read later with that number. lib/link.js converts these calls to promises.
#pragma once
#include <debros/debros.hpp>
#include <napi.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <vector>

#include "apart.hpp"
#include "to_js.hpp"

#ifdef _WIN32
#include "waker_windows.hpp"
#else
#include <fcntl.h>
#endif

namespace debros_js
{

inline std::string error_name(int status)
{
    return debros_err_name(status);
}
inline std::string error_text(int status)
{
    return debros_strerror(status);
}

// Tells the garbage collector that objects hold so much more memory outside its heap.
inline void count_memory(std::int64_t bytes, napi_env env)
{
    Napi::MemoryManagement::AdjustExternalMemory(env, bytes);
}

// Creates a cluster in a new folder.
inline void init(const debros::Config &config)
{
    debros::init(config);
}
// Returns the peer id of a key file.
inline std::string identity(const std::string &path)
{
    return debros::identity(path);
}
inline std::string new_identity(const std::string &path)
{
    return debros::new_identity(path);
}
inline bool is_access_code(const std::string &text)
{
    return debros::is_access_code(text);
}
inline std::string export_identity(const std::string &path)
{
    return debros::export_identity(path);
}
inline std::string http_token_peer(const std::string &token)
{
    return debros::http_token_peer(token);
}
inline std::string hide_secrets(const std::string &message)
{
    return debros::hide_secrets(message);
}

inline std::string ack_sql()
{
    return DEBROS_STREAM_ACK_SQL;
}
// Returns [sql, params].
inline Napi::Value append_statement(const std::string &stream, debros::StreamPost post,
                                    napi_env env)
{
    debros::Statement made = debros::append_statement(stream, post);
    Napi::Array params = Napi::Array::New(env);
    for (const debros::Value &value : made.params) {
        params.Set(params.Length(), js::to_js(env, value));
    }
    Napi::Array pair = Napi::Array::New(env, 2);
    pair.Set(0u, js::to_js(env, made.sql));
    pair.Set(1u, params);
    return pair;
}

// A node or a client, for one JavaScript thread. Each call returns the number of a
// request, or throws debros::Error when it is refused at once. After drain() has returned
// the answer, the number may be used again. `ms` is the time limit of the request; 0: the
// configured one.
class Connection
{
  public:
    explicit Connection(const debros::Config &config)
        : node_(std::make_unique<debros::Node>(config))
    {
    }
    ~Connection()
    {
        end_threads();
    }
    Connection(const Connection &) = delete;
    Connection &operator=(const Connection &) = delete;

#ifdef _WIN32
    // `wake` is called when drain() would return something.
    void wake_by(Napi::Function wake)
    {
        waker_.emplace(node().event_fd(), wake);
    }
    void keep_process(bool is_kept)
    {
        if (waker_) {
            waker_->keep_process(is_kept);
        }
    }
#else
    // A duplicate that is readable when drain() would return something. The caller closes
    // it.
    int event_fd()
    {
        return fcntl(node().event_fd(), F_DUPFD_CLOEXEC, 0);
    }
#endif

    // Returns at most `max` answers and events, as an array of triples. For an answer:
    // the number of the request, its status, and the result or [detail, statement]. For
    // an event: the negative number of the subscription, the type of the event, and its
    // content.
    Napi::Value drain(std::uint32_t max, napi_env env)
    {
        debros::Node &from = node();
#ifdef _WIN32
        waker_->rearm();
#endif
        return listen(env, [&from, max] { from.dispatch(max); });
    }

    void cancel(std::uint32_t request)
    {
        if (request < requests_.size()) {
            requests_[request].cancel();
        }
    }

    // Frees the node and blocks until its threads have ended. Pending requests get an
    // answer.
    Napi::Value destroy(napi_env env)
    {
        end_threads();
        return listen(env, [this] { node_.reset(); });
    }

    std::string peer_id()
    {
        return node().peer_id();
    }
    std::vector<std::string> listen_addrs()
    {
        return node().listen_addrs();
    }
    void check()
    {
        node().check();
    }

    std::uint32_t start(std::uint32_t ms)
    {
        return begin(node().start(), ms);
    }
    std::uint32_t stop(std::uint32_t ms)
    {
        return begin(node().stop(), ms);
    }

    // ---- SQL --------------------------------------------------------------------
    std::uint32_t exec(std::uint32_t ms, const std::string &ns,
                       std::vector<debros::Statement> statements)
    {
        return begin(node().ns(ns).sql().exec(std::move(statements)), ms);
    }
    std::uint32_t query(std::uint32_t ms, const std::string &ns,
                        std::vector<debros::Statement> statement, std::uint32_t level,
                        std::uint32_t freshness_ms)
    {
        return begin(node().ns(ns).sql().query(std::move(statement.at(0)),
                                               static_cast<debros::Level>(level),
                                               std::chrono::milliseconds(freshness_ms)),
                     ms);
    }
    std::uint32_t run(std::uint32_t ms, const std::string &ns,
                      std::vector<debros::Statement> statement, std::uint32_t level,
                      std::uint32_t freshness_ms)
    {
        return begin(node().ns(ns).sql().run(std::move(statement.at(0)),
                                             static_cast<debros::Level>(level),
                                             std::chrono::milliseconds(freshness_ms)),
                     ms);
    }
    std::uint32_t schema(std::uint32_t ms, const std::string &ns)
    {
        return begin(node().ns(ns).sql().schema(), ms);
    }
    std::uint32_t describe(std::uint32_t ms, const std::string &ns,
                           std::vector<debros::Statement> statement)
    {
        return begin(node().ns(ns).sql().describe(std::move(statement.at(0).sql)), ms);
    }
    // The answer is the feed for the three calls below.
    std::uint32_t stream(std::uint32_t ms, const std::string &ns,
                         std::vector<debros::Statement> statement, std::uint32_t level,
                         std::uint32_t freshness_ms)
    {
        return begin(node().ns(ns).sql().stream(std::move(statement.at(0)),
                                                static_cast<debros::Level>(level),
                                                std::chrono::milliseconds(freshness_ms)),
                     ms);
    }
    // Returns some rows, or an event of stream_read(); null: none have arrived yet;
    // undefined: there are no more. Throws an error when the rest cannot be read.
    Napi::Value take_rows(std::uint64_t feed, napi_env env)
    {
        const debros_event *event = nullptr;
        int err = debros_next(node().handle(), feed, &event, 0);
        if (err == DEBROS_ETIMEDOUT) {
            return Napi::Env(env).Null();
        }
        if (err == 0 && event->type == DEBROS_EVENT_ROWS) {
            return js::to_js(env, debros::detail::from_c(*event->rows, 0));
        }
        if (err == 0 && event->stream_message) {
            auto message = js::to_js(env, debros::detail::from_c(*event->stream_message));
            return js::Object(env)("type", std::uint32_t(event->type))(
                "count", event->count)("message", message);
        }
        if (err == 0 && event->status != 0) {
            throw debros::Error(*event);
        }
        return Napi::Env(env).Undefined();
    }
    // Reports an event for -`subscription` when take_rows() has more rows. False: it has
    // some now.
    bool await_rows(std::uint64_t feed, std::uint32_t subscription)
    {
        Awaited &awaited = awaited_[feed] = {this, subscription};
        auto tell_that = [](void *data) {
            auto *which = static_cast<Awaited *>(data);
            which->by->tell(-static_cast<double>(which->subscription), DEBROS_EVENT_ROWS,
                            debros::Done{});
        };
        return debros_next_ready(node().handle(), feed, tell_that, &awaited) == 0;
    }
    void end_rows(std::uint64_t feed)
    {
        if (node_) {
            (void)debros_next_ready(node_->handle(), feed, nullptr, nullptr);
            debros::Subscription(node_->handle(), feed); // this ends it
        }
        awaited_.erase(feed);
    }

    // The answer is the transaction for the calls below. `mode` is a TxMode.
    std::uint32_t tx_begin(std::uint32_t ms, const std::string &ns, std::uint32_t mode)
    {
        return begin(node().ns(ns).sql().begin(static_cast<debros::TxMode>(mode)), ms);
    }
    std::uint32_t tx_run(std::uint32_t ms, std::uint64_t tx,
                         std::vector<debros::Statement> statements, bool insert_id,
                         bool for_update)
    {
        auto id = insert_id ? debros::InsertId::wanted : debros::InsertId::hidden;
        auto lease = for_update ? debros::ForUpdate::yes : debros::ForUpdate::no;
        return begin(
            debros::TxRef(node().handle(), tx).run(std::move(statements), id, lease), ms);
    }
    std::uint32_t tx_describe(std::uint32_t ms, std::uint64_t tx,
                              std::vector<debros::Statement> statement)
    {
        debros::TxRef ref(node().handle(), tx);
        return begin(ref.describe(std::move(statement.at(0).sql)), ms);
    }
    std::uint32_t tx_commit(std::uint32_t ms, std::uint64_t tx)
    {
        return begin(debros::TxRef(node().handle(), tx).commit_result(), ms);
    }
    bool tx_is_open(std::uint64_t tx)
    {
        return node_ && debros_tx_is_open(node_->handle(), tx);
    }
    std::uint32_t tx_rollback(std::uint32_t ms, std::uint64_t tx)
    {
        return begin(debros::TxRef(node().handle(), tx).rollback(), ms);
    }
    // Whether the next calls keep their debros_counters, for take_counters().
    void want_counters(bool is_wanted)
    {
        wants_counters_ = is_wanted;
    }
    // Their four fields, after the answer.
    Napi::Value take_counters(std::uint32_t request, napi_env env)
    {
        auto kept = counters_.extract(request);
        debros_counters c = kept ? *kept.mapped() : debros_counters{};
        return js::to_js(env, std::vector<std::int64_t>{c.flags, c.last_insert_id,
                                                        c.changes, c.total_changes});
    }
    // The debros_tx_scope of the next calls.
    void set_scope(std::uint32_t pause, std::uint64_t a, std::uint64_t b, std::uint64_t c,
                   std::uint64_t d)
    {
        debros_tx_scope scope{{a, b, c, d}, pause};
        debros_tx_scope_swap(&scope);
    }

    // ---- Keys and values --------------------------------------------------------
    std::uint32_t kv_put(std::uint32_t ms, js::Scope ns, js::Bytes key, js::Bytes value,
                         std::chrono::milliseconds ttl)
    {
        return begin<js::Bytes>(kv(ns).put(std::move(key.all), std::move(value.all), ttl),
                                ms);
    }
    std::uint32_t kv_create(std::uint32_t ms, js::Scope ns, js::Bytes key,
                            js::Bytes value, std::chrono::milliseconds ttl)
    {
        return begin<js::Bytes>(
            kv(ns).create(std::move(key.all), std::move(value.all), ttl), ms);
    }
    std::uint32_t kv_cas(std::uint32_t ms, js::Scope ns, js::Bytes key, js::Bytes version,
                         js::Bytes value, std::chrono::milliseconds ttl)
    {
        return begin<js::Bytes>(kv(ns).cas(std::move(key.all), std::move(version.all),
                                           std::move(value.all), ttl),
                                ms);
    }
    std::uint32_t kv_touch(std::uint32_t ms, js::Scope ns, js::Bytes key,
                           std::chrono::milliseconds ttl, js::Bytes version)
    {
        return begin(kv(ns).touch(std::move(key.all), ttl, std::move(version.all)), ms);
    }
    std::uint32_t kv_add(std::uint32_t ms, js::Scope ns, js::Bytes key,
                         std::int64_t delta)
    {
        return begin(kv(ns).add(std::move(key.all), delta), ms);
    }
    std::uint32_t kv_clear(std::uint32_t ms, js::Scope ns, js::Bytes prefix,
                           std::uint32_t limit)
    {
        return begin(kv(ns).clear(std::move(prefix.all), limit), ms);
    }
    std::uint32_t kv_get_many(std::uint32_t ms, js::Scope ns, std::vector<js::Bytes> keys)
    {
        std::vector<std::string> all;
        for (js::Bytes &key : keys) {
            all.push_back(std::move(key.all));
        }
        return begin(kv(ns).get_many(all), ms);
    }
    std::uint32_t kv_commit(std::uint32_t ms, js::Scope ns, std::vector<debros::KvOp> ops)
    {
        return begin(kv(ns).commit(std::move(ops)), ms);
    }
    std::uint32_t kv_get(std::uint32_t ms, js::Scope ns, js::Bytes key,
                         std::uint32_t level)
    {
        return begin(kv(ns).get(std::move(key.all), static_cast<debros::Level>(level)),
                     ms);
    }
    std::uint32_t kv_exists(std::uint32_t ms, js::Scope ns, js::Bytes key,
                            std::uint32_t level)
    {
        return begin(kv(ns).exists(std::move(key.all), static_cast<debros::Level>(level)),
                     ms);
    }
    std::uint32_t kv_take(std::uint32_t ms, js::Scope ns, js::Bytes key)
    {
        return begin(kv(ns).take(std::move(key.all)), ms);
    }
    std::uint32_t kv_delete(std::uint32_t ms, js::Scope ns, js::Bytes key)
    {
        return begin(kv(ns).remove(std::move(key.all)), ms);
    }
    std::uint32_t kv_list(std::uint32_t ms, js::Scope ns, js::Bytes prefix,
                          js::Bytes after, std::uint32_t limit, bool with_values)
    {
        return begin(
            kv(ns).list(std::move(prefix.all), std::move(after.all), limit, with_values),
            ms);
    }

    // ---- Topic messages ---------------------------------------------------------
    std::uint32_t publish(std::uint32_t ms, js::Scope ns, std::vector<debros::Post> posts)
    {
        return begin(pubsub(ns).publish(std::move(posts)), ms);
    }
    std::uint32_t ask(std::uint32_t ms, js::Scope ns, const std::string &topic,
                      js::Bytes payload)
    {
        return begin(pubsub(ns).ask(topic, std::move(payload.all)), ms);
    }
    std::uint32_t topics(std::uint32_t ms, js::Scope ns)
    {
        return begin(pubsub(ns).topics(), ms);
    }
    // The answer is the feed for close(). Events are reported for -`subscription`.
    std::uint32_t subscribe(std::uint32_t ms, js::Scope ns, std::uint32_t subscription,
                            const std::string &pattern, debros::SubscribeOptions options)
    {
        return begin(
            pubsub(ns).subscribe(pattern, teller(subscription), std::move(options)), ms);
    }
    // The same for changes of keys.
    std::uint32_t kv_watch(std::uint32_t ms, js::Scope ns, std::uint32_t subscription,
                           js::Bytes key, bool exact, js::Bytes after)
    {
        debros::WatchOptions options;
        options.exact = exact;
        options.after = std::move(after.all);
        return begin(
            kv(ns).watch(std::move(key.all), teller(subscription), std::move(options)),
            ms);
    }
    void close(std::uint64_t feed)
    {
        if (node_) {
            debros_feed_close(node_->handle(), feed);
        }
    }

    // ---- Streams ----------------------------------------------------------------
    std::uint32_t stream_append(std::uint32_t ms, js::Scope ns, const std::string &stream,
                                std::vector<debros::StreamPost> posts)
    {
        return begin(streams(ns).append_many(stream, std::move(posts)), ms);
    }
    // The answer has the feed for take_rows().
    std::uint32_t stream_read(std::uint32_t ms, js::Scope ns, const std::string &stream,
                              const std::string &after, bool follow)
    {
        return begin(streams(ns).read(stream, {after, follow}), ms);
    }
    std::uint32_t stream_take(std::uint32_t ms, js::Scope ns, const std::string &stream,
                              const std::string &consumer, std::uint32_t count,
                              std::optional<std::chrono::milliseconds> wait)
    {
        return begin(streams(ns).take(stream, consumer, count,
                                      wait.value_or(debros::Streams::Time{0})),
                     ms);
    }
    std::uint32_t stream_ack(std::uint32_t ms, js::Scope ns,
                             std::vector<std::string> receipts)
    {
        return begin(streams(ns).ack_many(std::move(receipts)), ms);
    }
    std::uint32_t stream_retry(std::uint32_t ms, js::Scope ns,
                               std::vector<std::string> receipts,
                               std::chrono::milliseconds delay)
    {
        return begin(streams(ns).retry_many(std::move(receipts), delay), ms);
    }
    std::uint32_t stream_create(std::uint32_t ms, js::Scope ns, const std::string &stream,
                                std::optional<std::chrono::milliseconds> keep,
                                std::optional<std::uint64_t> max_messages)
    {
        return begin(streams(ns).create(stream, {keep, max_messages}), ms);
    }
    std::uint32_t stream_drop(std::uint32_t ms, js::Scope ns, const std::string &stream)
    {
        return begin(streams(ns).drop(stream), ms);
    }
    std::uint32_t consumer_create(std::uint32_t ms, js::Scope ns,
                                  const std::string &stream, const std::string &consumer,
                                  bool only_new,
                                  std::optional<std::chrono::milliseconds> ack_wait,
                                  std::optional<std::uint32_t> attempts,
                                  std::optional<std::uint32_t> max_pending)
    {
        debros::ConsumerSettings settings{only_new, ack_wait, attempts, max_pending};
        return begin(streams(ns).create_consumer(stream, consumer, settings), ms);
    }
    std::uint32_t consumer_drop(std::uint32_t ms, js::Scope ns, const std::string &stream,
                                const std::string &consumer)
    {
        return begin(streams(ns).drop_consumer(stream, consumer), ms);
    }
    std::uint32_t stream_capture(std::uint32_t ms, js::Scope ns,
                                 const std::string &stream,
                                 std::vector<std::string> names, bool is_on)
    {
        return begin(is_on ? streams(ns).capture(stream, std::move(names))
                           : streams(ns).drop_capture(stream, std::move(names)),
                     ms);
    }
    std::uint32_t stream_trim(std::uint32_t ms, js::Scope ns, const std::string &stream,
                              std::optional<std::chrono::milliseconds> keep)
    {
        return begin(streams(ns).trim(stream, keep), ms);
    }
    std::uint32_t stream_list(std::uint32_t ms, js::Scope ns)
    {
        return begin(streams(ns).list(), ms);
    }
    std::uint32_t stream_show(std::uint32_t ms, js::Scope ns, const std::string &stream)
    {
        return begin(streams(ns).show(stream), ms);
    }

    // ---- Seals ------------------------------------------------------------------
    std::uint32_t seal(std::uint32_t ms, js::Scope ns, js::Bytes value, js::Bytes place)
    {
        return begin<debros::Value>(
            sealed(ns).seal(std::move(value.all), std::move(place.all)), ms);
    }
    std::uint32_t open(std::uint32_t ms, js::Scope ns, js::Bytes value, js::Bytes place)
    {
        return begin<js::Bytes>(
            sealed(ns).open(std::move(value.all), std::move(place.all)), ms);
    }
    std::uint32_t seal_create(std::uint32_t ms, js::Scope ns,
                              std::vector<std::string> peers, bool owner)
    {
        return begin(sealed(ns).create(std::move(peers), owner), ms);
    }
    std::uint32_t seal_add(std::uint32_t ms, js::Scope ns, std::vector<std::string> peers,
                           bool owner)
    {
        return begin(sealed(ns).add(std::move(peers), owner), ms);
    }
    std::uint32_t seal_remove(std::uint32_t ms, js::Scope ns,
                              std::vector<std::string> peers)
    {
        return begin(sealed(ns).remove(std::move(peers)), ms);
    }
    std::uint32_t seal_rotate(std::uint32_t ms, js::Scope ns)
    {
        return begin(sealed(ns).rotate(), ms);
    }
    std::uint32_t seal_list(std::uint32_t ms, js::Scope ns)
    {
        return begin(node().ns(ns.ns).seals(), ms);
    }
    std::uint32_t seal_show(std::uint32_t ms, js::Scope ns)
    {
        return begin(sealed(ns).show(), ms);
    }

    // ---- Blocking calls ---------------------------------------------------------
    // `told` is called with a status and the progress, and at the end with the answer.
    // Call forget() then. give_up() cancels the call.

    // The answer has the number of the lock for release_lock(), and the fencing token.
    // `patience` < 0: no time limit.
    std::uint32_t lock(Napi::Function told, const std::string &ns, js::Bytes name,
                       std::chrono::milliseconds ttl, std::int64_t patience)
    {
        auto work = [this, keys = node().ns(ns).kv(), name = std::move(name.all), ttl,
                     patience](const Apart::Caller &caller) {
            auto lock = std::make_unique<debros::Lock>(
                keys, name, ttl, std::chrono::milliseconds(patience),
                [&caller] { return caller.is_wanted(); });
            std::uint64_t number = lock->number();
            // Each half fits into a number of JavaScript.
            return std::vector<std::uint64_t>{locks_.add(std::move(lock)), number >> 32,
                                              number & UINT32_MAX};
        };
        return apart_.begin(told, std::move(work));
    }
    std::chrono::milliseconds lock_left(std::uint32_t lock)
    {
        return locks_.left(lock);
    }
    bool lock_is_lost(std::uint32_t lock)
    {
        return locks_.is_lost(lock);
    }
    // The answer says whether the lock was held until then.
    std::uint32_t release_lock(Napi::Function told, std::uint32_t lock)
    {
        return apart_.begin(told, [this, lock](const Apart::Caller &) {
            auto held = locks_.take(lock);
            return held == nullptr || held->release();
        });
    }
    bool has_locks()
    {
        return !locks_.is_empty();
    }
    std::uint32_t release_locks(Napi::Function told)
    {
        return apart_.begin(told, [this](const Apart::Caller &) {
            locks_.release_all();
            return debros::Done{};
        });
    }
    std::uint32_t backup(Napi::Function told, const std::string &ns,
                         const std::string &path, bool replace)
    {
        return copy(told, &debros::Node::backup, {path, ns, replace});
    }
    std::uint32_t restore(Napi::Function told, const std::string &ns,
                          const std::string &path)
    {
        return copy(told, &debros::Node::restore, {path, ns});
    }
    void give_up(std::uint32_t call)
    {
        apart_.cancel(call);
    }
    void forget(std::uint32_t call)
    {
        apart_.forget(call);
    }

    // ---- The cluster and the network --------------------------------------------
    std::uint32_t status(std::uint32_t ms)
    {
        return begin(node().status(), ms);
    }
    std::uint32_t health(std::uint32_t ms)
    {
        return begin(node().health(), ms);
    }
    std::uint32_t metrics(std::uint32_t ms)
    {
        return begin(node().metrics(), ms);
    }
    std::uint32_t peers(std::uint32_t ms, const std::string &service)
    {
        return begin(node().peers(service), ms);
    }
    std::uint32_t survey(std::uint32_t ms)
    {
        return begin(node().survey(), ms);
    }
    std::uint32_t members(std::uint32_t ms)
    {
        return begin(node().members(), ms);
    }
    // `run` has 64 bits, so it is a text in JavaScript.
    std::uint32_t verify(std::uint32_t ms, const std::string &ns, const std::string &run)
    {
        return begin(node().verify(ns, std::strtoull(run.c_str(), nullptr, 10)), ms);
    }
    std::uint32_t find_peer(std::uint32_t ms, const std::string &peer)
    {
        return begin(node().find_peer(peer), ms);
    }
    std::uint32_t connect(std::uint32_t ms, const std::string &address)
    {
        return begin(node().connect(address), ms);
    }
    std::uint32_t disconnect(std::uint32_t ms, const std::string &peer)
    {
        return begin(node().disconnect(peer), ms);
    }
    std::uint32_t ping(std::uint32_t ms, const std::string &address)
    {
        return begin(node().ping(address), ms);
    }
    std::uint32_t identify(std::uint32_t ms, const std::string &address)
    {
        return begin(node().identify(address), ms);
    }
    std::uint32_t remove_member(std::uint32_t ms, const std::string &peer)
    {
        return begin(node().remove_member(peer), ms);
    }
    std::uint32_t force_remove_member(std::uint32_t ms, const std::string &peer)
    {
        return begin(node().force_remove_member(peer), ms);
    }
    std::uint32_t cancel_removal(std::uint32_t ms, const std::string &peer)
    {
        return begin(node().cancel_removal(peer), ms);
    }
    std::uint32_t stop_obstacles(std::uint32_t ms, std::vector<std::string> names)
    {
        return begin(node().stop_obstacles(names), ms);
    }
    std::uint32_t end_group(std::uint32_t ms, std::uint32_t group, bool forget_names)
    {
        return begin(node().end_group(group, forget_names), ms);
    }
    std::uint32_t transfer_leadership(std::uint32_t ms, const std::string &peer)
    {
        return begin(node().transfer_leadership(peer), ms);
    }
    std::uint32_t create_namespace(std::uint32_t ms, const std::string &name)
    {
        return begin(node().create_namespace(name), ms);
    }
    // UINT32_MAX: a new group.
    std::uint32_t create_namespace_in(std::uint32_t ms, const std::string &name,
                                      std::uint32_t group, std::uint32_t partitions)
    {
        std::uint64_t number = group == UINT32_MAX       ? debros::new_group
                               : group == UINT32_MAX - 1 ? debros::any_group
                                                         : group;
        return begin(node().create_namespace(name, number, partitions), ms);
    }
    std::uint32_t groups(std::uint32_t ms)
    {
        return begin(node().groups(), ms);
    }
    std::uint32_t move_replica(std::uint32_t ms, std::uint32_t group,
                               const std::string &from, const std::string &to)
    {
        return begin(node().move_replica(group, from, to), ms);
    }
    std::uint32_t move_namespaces(std::uint32_t ms, std::vector<std::string> names)
    {
        return begin(node().move_namespaces(std::move(names)), ms);
    }
    std::uint32_t cancel_move(std::uint32_t ms, const std::string &name)
    {
        return begin(node().cancel_move(name), ms);
    }
    std::uint32_t namespaces(std::uint32_t ms)
    {
        return begin(node().namespaces(), ms);
    }
    std::uint32_t invite(std::uint32_t ms, std::uint32_t ttl_s)
    {
        return begin(node().invite(std::chrono::seconds(ttl_s)), ms);
    }
    std::uint32_t invites(std::uint32_t ms)
    {
        return begin(node().invites(), ms);
    }
    std::uint32_t cancel_invite(std::uint32_t ms, const std::string &token)
    {
        return begin(node().cancel_invite(token), ms);
    }

    // ---- Roles, and the life of a namespace -------------------------------------
    std::uint32_t grant(std::uint32_t ms, const std::string &ns, const std::string &roles,
                        const std::string &peer, const std::string &note)
    {
        return begin(node().grant(ns, roles, peer, note), ms);
    }
    std::uint32_t grant_for(std::uint32_t ms, const std::string &ns,
                            const std::string &roles, const std::string &peer,
                            std::uint32_t ttl_s, const std::string &note)
    {
        return begin(node().grant_for(ns, roles, peer, std::chrono::seconds(ttl_s), note),
                     ms);
    }
    std::uint32_t grants(std::uint32_t ms, const std::string &peer)
    {
        return begin(node().grants(peer), ms);
    }
    std::uint32_t revoke(std::uint32_t ms, const std::string &ns, const std::string &peer)
    {
        return begin(node().revoke(ns, peer), ms);
    }
    std::uint32_t access_code(std::uint32_t ms, const std::string &ns,
                              const std::string &roles, std::uint32_t uses,
                              std::uint32_t ttl_s)
    {
        return begin(node().access_code(ns, roles, uses, std::chrono::seconds(ttl_s)),
                     ms);
    }
    std::uint32_t http_token(std::uint32_t ms, const std::string &ns,
                             const std::string &roles, const std::string &note,
                             std::uint32_t ttl_s)
    {
        return begin(node().http_token(ns, roles, note, std::chrono::seconds(ttl_s)), ms);
    }
    std::uint32_t access_codes(std::uint32_t ms, const std::string &ns)
    {
        return begin(node().access_codes(ns), ms);
    }
    std::uint32_t requests(std::uint32_t ms, const std::string &ns, bool is_slow)
    {
        return begin(is_slow ? node().slow_requests(ns) : node().requests(ns), ms);
    }
    std::uint32_t cancel_request(std::uint32_t ms, const std::string &id)
    {
        return begin(node().cancel_request(id), ms);
    }
    std::uint32_t whoami(std::uint32_t ms)
    {
        return begin(node().whoami(), ms);
    }
    std::uint32_t show_namespace(std::uint32_t ms, const std::string &ns)
    {
        return begin(node().show_namespace(ns), ms);
    }
    std::uint32_t set_namespace(std::uint32_t ms, const std::string &ns,
                                const std::string &setting, std::uint64_t value)
    {
        return begin(node().set_namespace(ns, setting, value), ms);
    }
    std::uint32_t set_leader_zone(std::uint32_t ms, const std::string &zone)
    {
        return begin(node().set_leader_zone(zone), ms);
    }
    std::uint32_t drop_namespace(std::uint32_t ms, const std::string &ns, bool now)
    {
        return begin(node().drop_namespace(ns, now), ms);
    }
    std::uint32_t dropped_namespaces(std::uint32_t ms)
    {
        return begin(node().dropped_namespaces(), ms);
    }
    std::uint32_t undrop_namespace(std::uint32_t ms, const std::string &ns)
    {
        return begin(node().undrop_namespace(ns), ms);
    }

    // ---- The distributed hash table ---------------------------------------------
    std::uint32_t dht_put(std::uint32_t ms, const std::string &key, js::Bytes value,
                          std::uint32_t ttl_s, std::uint64_t version)
    {
        return begin(node().dht().put(key, std::move(value.all),
                                      std::chrono::seconds(ttl_s), version),
                     ms);
    }
    std::uint32_t dht_get(std::uint32_t ms, const std::string &key, std::uint32_t want)
    {
        return begin(node().dht().get(key, want), ms);
    }
    std::uint32_t dht_remove(std::uint32_t ms, const std::string &key)
    {
        return begin(node().dht().remove(key), ms);
    }
    std::uint32_t dht_provide(std::uint32_t ms, const std::string &key)
    {
        return begin(node().dht().provide(key), ms);
    }
    std::uint32_t dht_unprovide(std::uint32_t ms, const std::string &key)
    {
        return begin(node().dht().unprovide(key), ms);
    }
    std::uint32_t dht_providers(std::uint32_t ms, const std::string &key,
                                std::uint32_t want)
    {
        return begin(node().dht().providers(key, want), ms);
    }
    std::uint32_t dht_table(std::uint32_t ms)
    {
        return begin(node().dht().table(), ms);
    }

  private:
    debros::Node &node()
    {
        if (!node_) {
            throw debros::Error(DEBROS_ESTATE,
                                "the connection is closed: open a new one");
        }
        return *node_;
    }
    debros::Kv kv(const js::Scope &scope)
    {
        return {node().handle(), scope.ns, scope.seal};
    }
    debros::Pubsub pubsub(const js::Scope &scope)
    {
        return {node().handle(), scope.ns, scope.seal};
    }
    debros::Streams streams(const js::Scope &scope)
    {
        if (scope.seal) {
            throw debros::Error(
                DEBROS_EINVAL,
                "streams have no seal: use the plain namespace, and seal()");
        }
        return {node().handle(), scope.ns};
    }
    debros::Sealed sealed(const js::Scope &scope)
    {
        return node().ns(scope.ns).sealed(scope.seal.value_or(""));
    }

    // The progress has the bytes done and the total.
    std::uint32_t copy(const Napi::Function &told,
                       debros::BackupResult (debros::Node::*call)(const debros::Backup &),
                       debros::Backup backup)
    {
        auto work = [from = &node(), call, backup](Apart::Caller &caller) mutable {
            backup.progress = [&caller](std::uint64_t bytes, std::uint64_t total) {
                caller.tell(Apart::on_its_way, std::vector<std::uint64_t>{bytes, total});
                return caller.is_wanted();
            };
            return (from->*call)(backup);
        };
        return apart_.begin(told, std::move(work));
    }
    // Other threads use the node, so they must end first.
    void end_threads()
    {
#ifdef _WIN32
        waker_.reset();
#endif
        locks_.release_all();
        if (node_ && !apart_.is_empty()) {
            node_->stop().then([](const debros::Result<debros::Done> &) {});
        }
        apart_.end();
        locks_.release_all(); // a lock may have been taken meanwhile
    }

    // Reports the result as an `As`.
    template <typename As = void, typename T>
    std::uint32_t begin(debros::Operation<T> operation, std::uint32_t ms)
    {
        std::uint32_t request = take_number();
        auto counters = wants_counters_ ? std::make_shared<debros_counters>() : nullptr;
        is_beginning_ = true; // an answer at this time is a refusal
        debros::Canceler canceler = std::move(operation)
                                        .timeout(std::chrono::milliseconds(ms))
                                        .counters(counters)
                                        .then([this, request](debros::Result<T> result) {
                                            finish<As>(request, std::move(result));
                                        });
        is_beginning_ = false;
        if (refusal_) {
            free_.push_back(request);
            throw *std::exchange(refusal_, std::nullopt);
        }
        if (counters) {
            counters_[request] = std::move(counters);
        }
        requests_[request] = std::move(canceler);
        return request;
    }

    std::uint32_t take_number()
    {
        if (free_.empty()) {
            requests_.emplace_back();
            return static_cast<std::uint32_t>(requests_.size() - 1);
        }
        std::uint32_t request = free_.back();
        free_.pop_back();
        return request;
    }

    template <typename As, typename T>
    void finish(std::uint32_t request, debros::Result<T> result)
    {
        if (is_beginning_) {
            refusal_.emplace(result.error());
            return;
        }
        requests_[request] = debros::Canceler();
        free_.push_back(request);
        if (!result) {
            tell(request, result.error().err(), result.error());
        } else if constexpr (std::is_void_v<As>) {
            tell(request, 0, std::move(result).value());
        } else {
            tell(request, 0, As{*result});
        }
    }

    std::function<void(const debros::Event &)> teller(std::uint32_t subscription)
    {
        return [this, subscription](const debros::Event &event) {
            tell(-static_cast<double>(subscription), event.type, event);
        };
    }

    // Collects the reports of callbacks that `run` causes.
    template <typename Run> Napi::Value listen(napi_env env, Run run)
    {
        Napi::Array told = Napi::Array::New(env);
        told_ = &told;
        n_told_ = 0;
        run();
        told_ = nullptr;
        return told;
    }

    // Runs on the JavaScript thread, in listen(). During the end nobody listens any more.
    template <typename T> void tell(double number, int status, T &&what)
    {
        if (!told_) {
            return;
        }
        Napi::Env env = told_->Env();
        try {
            Napi::HandleScope scope(env);
            told_->Set(n_told_, Napi::Number::New(env, number));
            told_->Set(n_told_ + 1, Napi::Number::New(env, status));
            told_->Set(n_told_ + 2, js::to_js(env, std::forward<T>(what)));
            n_told_ += 3;
        } catch (const Napi::Error &) {
            // The thread is ending, so nothing can be reported any more.
        }
    }

    struct Awaited { // rows
        Connection *by;
        std::uint32_t subscription;
    };

#ifdef _WIN32
    std::optional<Waker> waker_;
#endif
    Locks locks_;
    Apart apart_;
    std::unordered_map<std::uint64_t, Awaited> awaited_; // by feed
    std::vector<debros::Canceler> requests_;
    std::vector<std::uint32_t> free_;
    std::unordered_map<std::uint32_t, std::shared_ptr<debros_counters>> counters_;
    bool wants_counters_ = false;
    std::optional<debros::Error> refusal_;
    bool is_beginning_ = false;
    Napi::Array *told_ = nullptr;
    std::uint32_t n_told_ = 0;
    std::unique_ptr<debros::Node> node_; // last: its end completes pending requests
};

} // namespace debros_js
