// Options for watching keys, used by Kv::watch().
#pragma once
#include "pubsub.hpp"

#include <memory>
#include <string>

namespace debros
{

struct WatchOptions {
    bool exact = false; // only the key itself, not all keys with this prefix
    std::string after{}; // report changes after this version; "": from now on
};

namespace detail
{

struct WatchInputs {
    debros_node *node;
    std::string ns;
    std::string key;
    WatchOptions options{};
    std::shared_ptr<Listener> listener{};
    std::optional<std::string> seal{};

    void fill(debros_watch &req)
    {
        req.ns = c_text(ns);
        req.seal = seal ? c_text(*seal) : nullptr;
        req.key = to_bytes(key);
        req.exact = options.exact;
        req.after = to_bytes(options.after);
        req.event = listener ? Listener::event : nullptr;
        req.event_data = listener ? static_cast<void *>(listener.get()) : node;
    }
};

inline debros_feed read_watch_feed(const debros_watch &req)
{
    static_cast<Listener *>(req.event_data)->keep();
    return req.feed;
}

inline Subscription read_watch(const debros_watch &req)
{
    return Subscription(static_cast<debros_node *>(req.event_data), req.feed);
}

} // namespace detail
} // namespace debros
