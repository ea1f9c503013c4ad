// The distributed hash table: small signed values, and providers of keys.
#pragma once
#include "net.hpp"
#include "operation.hpp"

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace debros
{

// The result of a put.
struct Stored {
    Record record;
    std::uint32_t nodes; // number of other nodes that have stored it
};

namespace detail
{

struct DhtInputs {
    std::string key;
    std::string value{};
    std::uint32_t ttl_s = 0;
    std::uint64_t version = 0;
    std::uint32_t want = 0;

    void fill(debros_dht &req)
    {
        req.key = c_text(key);
        req.value = {reinterpret_cast<const std::uint8_t *>(value.data()), value.size()};
        req.ttl_s = ttl_s;
        req.version = version;
        req.want = want;
    }
};

inline Record read_record(const debros_dht &req)
{
    return from_c(*req.record);
}

inline Stored read_stored(const debros_dht &req)
{
    return Stored{read_record(req), req.stored};
}

inline std::uint32_t read_nodes(const debros_dht &req)
{
    return req.stored;
}

inline Done read_nothing(const debros_dht &)
{
    return Done{};
}

inline Table read_table(const debros_dht &req)
{
    return from_c(*req.table);
}

} // namespace detail

// For keys, limits and errors see debros.h. It is cheap to copy and must not outlive its
// node.
class Dht
{
  public:
    explicit Dht(debros_node *node) : node_(node)
    {
    }

    // `key`: a name that belongs to this node, or a full key with this node's id. 0
    // seconds: a day. Version 0: higher than the previous one.
    Operation<Stored> put(std::string key, std::string value,
                          std::chrono::seconds ttl = std::chrono::seconds{0},
                          std::uint64_t version = 0)
    {
        return run<Stored, detail::read_stored>(
            debros_dht_put,
            {std::move(key), std::move(value), detail::to_ttl_s(ttl), version});
    }
    // `want`: the search ends when so many peers have returned the same value; 0: it
    // returns the newest value of all peers that are asked.
    Operation<Record> get(std::string key, std::uint32_t want = 0)
    {
        return run<Record, detail::read_record>(debros_dht_get,
                                                {std::move(key), {}, 0, 0, want});
    }
    Operation<Done> remove(std::string key)
    {
        return run<Done, detail::read_nothing>(debros_dht_remove, {std::move(key)});
    }
    // Returns how many other nodes have stored the record.
    Operation<std::uint32_t> provide(std::string key)
    {
        return run<std::uint32_t, detail::read_nodes>(debros_dht_provide,
                                                      {std::move(key)});
    }
    Operation<Done> unprovide(std::string key)
    {
        return run<Done, detail::read_nothing>(debros_dht_unprovide, {std::move(key)});
    }
    // `want`: the search ends after so many providers; 0: it returns all that are found.
    Operation<std::vector<Peer>> providers(std::string key, std::uint32_t want = 0)
    {
        return run<std::vector<Peer>, detail::read_peers<debros_dht>>(
            debros_dht_providers, {std::move(key), {}, 0, 0, want});
    }
    Operation<Table> table()
    {
        return run<Table, detail::read_table>(debros_dht_table, {{}});
    }

  private:
    using Submit = int (*)(debros_node *, debros_dht *, debros_dht_cb);

    template <typename T, T (*Read)(const debros_dht &)>
    Operation<T> run(Submit submit, detail::DhtInputs inputs)
    {
        return {detail::make_call(node_, submit, std::move(inputs)),
                detail::answer<T, debros_dht, Read>};
    }

    debros_node *node_;
};

} // namespace debros
