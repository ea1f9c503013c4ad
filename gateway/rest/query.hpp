// Decodes the queries of the routes for keys and topics. Each function throws Refusal.
#pragma once
#include "gateway/http/target.hpp"

#include <debros.h>

#include <cstdint>
#include <string>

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

debros_level decode_get(const Target &target);
// Returns ttl_ms.
std::uint64_t decode_put(const Target &target);
ListQuery decode_list(const Target &target);
// The header counts before `after`, because a browser reconnects with its first URL.
WatchQuery decode_watch(const Target &target, std::string_view last_event_id);
TopicQuery decode_subscribe(const Target &target);

} // namespace gateway::rest
