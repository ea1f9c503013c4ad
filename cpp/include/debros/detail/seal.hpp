// Seals: end-to-end encryption. See debros.h and docs/use/seals.md.
#pragma once
#include "kv.hpp"

namespace debros
{

namespace detail
{

struct SealInputs {
    std::string ns;
    std::string seal;
    std::string value{};
    std::string place{};
    std::vector<std::string> peers{};
    bool as_owner = false;
    std::vector<const char *> views{};

    void fill(debros_sealed &req)
    {
        for (const std::string &peer : peers) {
            views.push_back(c_text(peer));
        }
        req.ns = c_text(ns);
        req.seal = c_text(seal);
        req.value = to_bytes(value);
        req.place = to_bytes(place);
        req.peers = views.data();
        req.n_peers = views.size();
        req.as_owner = as_owner;
    }
};

inline Blob read_sealed(const debros_sealed &req)
{
    return Blob{{req.result.data, req.result.data + req.result.len}};
}

inline std::string read_opened(const debros_sealed &req)
{
    return to_string(req.result);
}

inline SealInfo read_seal_info(const debros_sealed &req)
{
    return from_c(*req.info);
}

inline std::vector<SealInfo> read_seals(const debros_sealed &req)
{
    std::vector<SealInfo> seals;
    for (std::size_t i = 0; i < req.n_seals; i++) {
        seals.push_back(from_c(*req.seals[i]));
    }
    return seals;
}

} // namespace detail

// A namespace with a seal. It is cheap to copy and must not outlive its node.
class Sealed
{
  public:
    using Peers = std::vector<std::string>;

    Sealed(debros_node *node, std::string ns, std::string seal)
        : node_(node), ns_(std::move(ns)), seal_(std::move(seal))
    {
    }

    // Its values are encrypted.
    Kv kv() const
    {
        return Kv(node_, ns_, seal_);
    }
    // Its payloads are encrypted.
    Pubsub pubsub() const
    {
        return Pubsub(node_, ns_, seal_);
    }

    // Encrypts a parameter of SQL. `place` says where it belongs, such as "card/7".
    Operation<Blob> seal(std::string value, std::string place) const
    {
        return run<Blob, detail::read_sealed>(
            debros_seal, {ns_, seal_, std::move(value), std::move(place)});
    }
    // Decrypts a result of seal(). `place` must be the same.
    Operation<std::string> open(std::string value, std::string place) const
    {
        return run<std::string, detail::read_opened>(
            debros_seal_open, {ns_, seal_, std::move(value), std::move(place)});
    }
    Operation<std::string> open(const Blob &value, std::string place) const
    {
        return open(std::string(value.bytes.begin(), value.bytes.end()),
                    std::move(place));
    }

    // Creates the seal for this identity and `peers`.
    Operation<SealInfo> create(Peers peers = Peers(), bool as_owner = false) const
    {
        return manage(debros_seal_create, std::move(peers), as_owner);
    }
    Operation<SealInfo> add(Peers peers, bool as_owner = false) const
    {
        return manage(debros_seal_add, std::move(peers), as_owner);
    }
    // Gives the other readers a new key. It takes one second.
    Operation<SealInfo> remove(Peers peers) const
    {
        return manage(debros_seal_remove, std::move(peers), false);
    }
    // Gives the same readers a new key. It takes one second.
    Operation<SealInfo> rotate() const
    {
        return manage(debros_seal_rotate, {}, false);
    }
    Operation<SealInfo> show() const
    {
        return manage(debros_seal_show, {}, false);
    }

  private:
    using Submit = int (*)(debros_node *, debros_sealed *, debros_sealed_cb);

    template <typename T, T (*Read)(const debros_sealed &)>
    Operation<T> run(Submit submit, detail::SealInputs inputs) const
    {
        return {detail::make_call(node_, submit, std::move(inputs)),
                detail::answer<T, debros_sealed, Read>};
    }
    Operation<SealInfo> manage(Submit submit, Peers peers, bool as_owner) const
    {
        return run<SealInfo, detail::read_seal_info>(
            submit, {ns_, seal_, {}, {}, std::move(peers), as_owner});
    }

    debros_node *node_;
    std::string ns_;
    std::string seal_;
};

} // namespace debros
