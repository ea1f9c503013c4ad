// Decodes the requests for keys, topics and streams. Each function throws Refusal.
#pragma once
#include "gateway/http/json_reader.hpp"
#include "gateway/http/target.hpp"

#include <debros.h>

#include <cstdint>
#include <string>
#include <vector>

namespace gateway::rest
{

struct ListQuery {
    std::string prefix;
    std::string after;
    std::uint32_t limit = 0; // 0: the default of the library
    bool with_values = true;
    debros_level level = DEBROS_LINEARIZABLE;
};

struct WatchQuery {
    std::string prefix;
    std::string after; // a version; "": now
};

struct TopicQuery {
    std::uint32_t last = 0;
    std::string group; // "": none
};

struct TakeQuery {
    const char *consumer = nullptr;
    std::uint32_t count = 0;
    debros_msec wait_ms = 0;
};

struct Receipts {
    Json body;
    std::vector<const char *> receipts; // in `body`
    std::uint64_t in_ms = 0;
};

debros_level decode_get(const Target &target);
// Returns ttl_ms.
std::uint64_t decode_put(const Target &target);
ListQuery decode_list(const Target &target);
// The header counts before `after`, because a browser reconnects with its first URL.
WatchQuery decode_watch(const Target &target, std::string_view last_event_id);
TopicQuery decode_subscribe(const Target &target);
// The results of these two point into `target`.
debros_stream_post decode_append(const Target &target);
TakeQuery decode_take(const Target &target);
// Returns `after` for the library. The header counts as in decode_watch().
std::string decode_follow(const Target &target, std::string_view last_event_id);
Receipts decode_receipts(std::string_view body, bool is_retry);

} // namespace gateway::rest
