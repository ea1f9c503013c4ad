// The key-value store: each namespace has one, and it is replicated.
#pragma once
#include "net.hpp"
#include "operation.hpp"
#include "pair.hpp"
#include "sql.hpp"
#include "watch.hpp"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace debros
{

struct Pairs {
    std::vector<Pair> pairs; // sorted by key, byte by byte
    bool more = false; // there are more pairs after the last one
};

struct Cleared {
    std::int64_t count = 0; // number of deleted keys
    bool more = false; // there are more keys to delete
};

// One operation of Kv::commit(); see debros.h.
struct KvOp {
    using Ttl = std::chrono::milliseconds;
    debros_kv_type type = DEBROS_KV_GET;
    std::string key{};
    std::string value{};
    std::string version{};
    Ttl ttl{0};
    std::int64_t delta = 0;

    static KvOp get(std::string key)
    {
        return {DEBROS_KV_GET, std::move(key)};
    }
    static KvOp put(std::string key, std::string value, Ttl ttl = Ttl{0})
    {
        return {DEBROS_KV_PUT, std::move(key), std::move(value), {}, ttl};
    }
    static KvOp create(std::string key, std::string value, Ttl ttl = Ttl{0})
    {
        return {DEBROS_KV_CREATE, std::move(key), std::move(value), {}, ttl};
    }
    static KvOp cas(std::string key, std::string version, std::string value,
                    Ttl ttl = Ttl{0})
    {
        return {DEBROS_KV_CAS, std::move(key), std::move(value), std::move(version), ttl};
    }
    static KvOp remove(std::string key)
    {
        return {DEBROS_KV_DELETE, std::move(key)};
    }
    static KvOp add(std::string key, std::int64_t delta = 1)
    {
        return {DEBROS_KV_ADD, std::move(key), {}, {}, Ttl{0}, delta};
    }
    static KvOp touch(std::string key, Ttl ttl, std::string version = "")
    {
        return {DEBROS_KV_TOUCH, std::move(key), {}, std::move(version), ttl};
    }
    // Requires that the key has this version; "": that it does not exist.
    static KvOp check(std::string key, std::string version)
    {
        return {DEBROS_KV_CHECK, std::move(key), {}, std::move(version)};
    }
};

namespace detail
{

struct KvInputs {
    std::string ns;
    std::string key;
    std::string value{};
    std::string version{};
    std::string after{};
    std::uint32_t limit = 0;
    bool with_values = false;
    Level level = Level::linearizable;
    std::chrono::milliseconds ttl{0};
    std::int64_t delta = 0;
    std::vector<KvOp> ops{};
    Array<debros_kv_op> views{};
    std::optional<std::string> seal{};

    static std::uint64_t count(std::chrono::milliseconds ttl)
    {
        // A negative time becomes larger than the limit, so that the library refuses it.
        return static_cast<std::uint64_t>(ttl.count());
    }
    static debros_bytes view(const std::string &text)
    {
        return {reinterpret_cast<const std::uint8_t *>(text.data()), text.size()};
    }
    void fill(debros_kv &req)
    {
        req.ns = c_text(ns);
        req.seal = seal ? c_text(*seal) : nullptr;
        req.key = view(key);
        req.value = view(value);
        req.version = view(version);
        req.after = view(after);
        req.limit = limit;
        req.with_values = with_values;
        req.level = static_cast<debros_level>(level);
        req.ttl_ms = count(ttl);
        req.delta = delta;
        debros_kv_op *out = views.make(ops.size());
        req.ops = out;
        req.n_ops = ops.size();
        for (const KvOp &op : ops) {
            *out++ = {op.type,
                      view(op.key),
                      view(op.value),
                      view(op.version),
                      count(op.ttl),
                      op.delta,
                      {}};
        }
    }
};

inline std::string bytes(const debros_bytes &from)
{
    return from.len == 0
               ? std::string()
               : std::string(reinterpret_cast<const char *>(from.data), from.len);
}

inline Pair from_c(const debros_pair &pair)
{
    return {bytes(pair.key), bytes(pair.value), bytes(pair.version),
            std::chrono::milliseconds(pair.ttl_ms)};
}

inline std::vector<Pair> read_all(const debros_kv &req)
{
    return list<Pair>(req.pairs, req.n_pairs, from_c);
}

inline Pairs read_pairs(const debros_kv &req)
{
    return {read_all(req), req.more};
}

inline Pair read_pair(const debros_kv &req)
{
    return read_all(req).at(0);
}

inline std::string read_version(const debros_kv &req)
{
    return bytes(req.pairs[0].version);
}

inline std::vector<std::optional<Pair>> read_many(const debros_kv &req)
{
    std::vector<std::optional<Pair>> out(req.n_pairs);
    for (std::size_t i = 0; i < req.n_pairs; i++) {
        if (req.pairs[i].version.len != 0) {
            out[i] = from_c(req.pairs[i]);
        }
    }
    return out;
}

inline std::int64_t read_sum(const debros_kv &req)
{
    return req.number;
}

inline Cleared read_cleared(const debros_kv &req)
{
    return {req.number, req.more};
}

inline bool read_exists(const debros_kv &req)
{
    return req.n_pairs != 0;
}

inline Done read_nothing(const debros_kv &)
{
    return Done{};
}

} // namespace detail

// For limits and errors see debros.h. It is cheap to copy and must not outlive its node.
class Kv
{
  public:
    Kv(debros_node *node, std::string ns, std::optional<std::string> seal = std::nullopt)
        : node_(node), ns_(std::move(ns)), seal_(std::move(seal))
    {
    }

    using Ttl = std::chrono::milliseconds; // the key is deleted after this time; 0: never

    // These functions return the new version.
    Operation<std::string> put(std::string key, std::string value, Ttl ttl = Ttl{0}) const
    {
        detail::KvInputs inputs{ns_, std::move(key), std::move(value)};
        inputs.ttl = ttl;
        return run<std::string, detail::read_version>(debros_kv_put, std::move(inputs));
    }
    Operation<std::string> create(std::string key, std::string value,
                                  Ttl ttl = Ttl{0}) const
    {
        detail::KvInputs inputs{ns_, std::move(key), std::move(value)};
        inputs.ttl = ttl;
        return run<std::string, detail::read_version>(debros_kv_create,
                                                      std::move(inputs));
    }
    Operation<std::string> cas(std::string key, std::string version, std::string value,
                               Ttl ttl = Ttl{0}) const
    {
        detail::KvInputs inputs{ns_, std::move(key), std::move(value),
                                std::move(version)};
        inputs.ttl = ttl;
        return run<std::string, detail::read_version>(debros_kv_cas, std::move(inputs));
    }
    // Sets another time to live and keeps value and version. With `version`, only if the
    // key still has it.
    Operation<Done> touch(std::string key, Ttl ttl, std::string version = "") const
    {
        detail::KvInputs inputs{ns_, std::move(key), {}, std::move(version)};
        inputs.ttl = ttl;
        return run<Done, detail::read_nothing>(debros_kv_touch, std::move(inputs));
    }
    // Returns the sum.
    Operation<std::int64_t> add(std::string key, std::int64_t delta = 1) const
    {
        detail::KvInputs inputs{ns_, std::move(key)};
        inputs.delta = delta;
        return run<std::int64_t, detail::read_sum>(debros_kv_add, std::move(inputs));
    }
    // Runs up to 128 operations as one transaction. Returns a pair with the result of
    // each.
    Operation<std::vector<Pair>> commit(std::vector<KvOp> ops) const
    {
        detail::KvInputs inputs{ns_, {}};
        inputs.ops = std::move(ops);
        return run<std::vector<Pair>, detail::read_all>(debros_kv_commit,
                                                        std::move(inputs));
    }
    // Reads up to 128 keys at the same moment. The result has the order of `keys`.
    Operation<std::vector<std::optional<Pair>>>
    get_many(const std::vector<std::string> &keys) const
    {
        detail::KvInputs inputs{ns_, {}};
        inputs.ops = std::vector<KvOp>(keys.size());
        for (std::size_t i = 0; i < keys.size(); i++) {
            inputs.ops[i].key = keys[i];
        }
        return run<std::vector<std::optional<Pair>>, detail::read_many>(
            debros_kv_get_many, std::move(inputs));
    }
    // Deletes the first `limit` keys with this prefix; "": all keys.
    Operation<Cleared> clear(std::string prefix, std::uint32_t limit = 0) const
    {
        detail::KvInputs inputs{ns_, std::move(prefix)};
        inputs.limit = limit;
        return run<Cleared, detail::read_cleared>(debros_kv_clear, std::move(inputs));
    }

    Operation<Pair> get(std::string key, Level level = Level::linearizable) const
    {
        return run<Pair, detail::read_pair>(
            debros_kv_get, {ns_, std::move(key), {}, {}, {}, 0, false, level});
    }
    // Does not read the value.
    Operation<bool> exists(std::string key, Level level = Level::linearizable) const
    {
        return run<bool, detail::read_exists>(
            debros_kv_exists, {ns_, std::move(key), {}, {}, {}, 0, false, level});
    }
    Operation<Pair> take(std::string key) const
    {
        return run<Pair, detail::read_pair>(debros_kv_take, {ns_, std::move(key)});
    }
    Operation<Done> remove(std::string key) const
    {
        return run<Done, detail::read_nothing>(debros_kv_delete, {ns_, std::move(key)});
    }
    // With values, the result may have fewer than `limit` pairs: see Pairs::more.
    Operation<Pairs> list(std::string prefix = "", std::string after = "",
                          std::uint32_t limit = 0, bool with_values = false) const
    {
        return run<Pairs, detail::read_pairs>(
            debros_kv_list,
            {ns_, std::move(prefix), {}, {}, std::move(after), limit, with_values});
    }

    // Reports each change of the keys that begin with `prefix`, from now on. For a thread
    // that reads the events itself.
    Operation<Subscription> watch(std::string prefix = "",
                                  WatchOptions options = WatchOptions()) const
    {
        detail::WatchInputs inputs{node_, ns_, std::move(prefix), std::move(options), {}};
        inputs.seal = seal_;
        return {detail::make_call(node_, debros_kv_watch, std::move(inputs)),
                detail::answer<Subscription, debros_watch, detail::read_watch>};
    }
    // `callback` runs for each event, on the thread that runs the node's callbacks. The
    // last event is DEBROS_EVENT_CLOSED. To end it, call close() with the returned feed.
    Operation<debros_feed> watch(std::string prefix,
                                 std::function<void(const Event &)> callback,
                                 WatchOptions options = WatchOptions()) const
    {
        detail::WatchInputs inputs{
            node_, ns_, std::move(prefix), std::move(options),
            std::make_shared<detail::Listener>(std::move(callback))};
        inputs.seal = seal_;
        return {detail::make_call(node_, debros_kv_watch, std::move(inputs)),
                detail::answer<debros_feed, debros_watch, detail::read_watch_feed>};
    }
    void close(debros_feed feed) const
    {
        debros_feed_close(node_, feed);
    }

  private:
    template <typename T, T (*Read)(const debros_kv &)>
    Operation<T> run(int (*submit)(debros_node *, debros_kv *, debros_kv_cb),
                     detail::KvInputs inputs) const
    {
        inputs.seal = seal_;
        return {detail::make_call(node_, submit, std::move(inputs)),
                detail::answer<T, debros_kv, Read>};
    }

    debros_node *node_;
    std::string ns_;
    std::optional<std::string> seal_;
};

} // namespace debros
