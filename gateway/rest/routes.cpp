#include "gateway/rest/routes.hpp"

#include "gateway/rest/keys.hpp"
#include "gateway/rest/streams.hpp"
#include "gateway/rest/topics.hpp"
#include "gateway/rest/watch.hpp"

namespace gateway::rest
{

void add_routes(Router &router, Context &context)
{
    auto add = [&](std::string_view method, std::string_view path,
                   std::function<void(Exchange &)> handle) {
        router.add({method, path, std::move(handle), true, nullptr});
    };
    auto readers = std::make_shared<Readers>(context);
    auto add_events = [&](std::string_view path, decltype(&watch) open) {
        Route route{"GET", path,
                    [readers, open](Exchange &exchange) { open(exchange, readers); },
                    true, nullptr};
        route.refusal_answer = refuse_reader;
        router.add(std::move(route));
    };
    // Before /kv, so that /kv/ is a missing key and not a list.
    add("GET", "/kv/{key}", get_key);
    add("PUT", "/kv/{key}", put_key);
    add("DELETE", "/kv/{key}", delete_key);
    add("GET", "/kv", list_keys);
    add_events("/watch", watch);
    add("POST", "/topics/{topic}", publish);
    add_events("/topics/{topic}", subscribe);
    add("POST", "/streams/{stream}/take", take_messages);
    add("POST", "/streams/{stream}/ack", ack_messages);
    add("POST", "/streams/{stream}/retry", retry_messages);
    add("POST", "/streams/{stream}", append_message);
    add_events("/streams/{stream}", follow_stream);
}

} // namespace gateway::rest
