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
    auto readers = std::make_shared<Readers>(context.loop);
    // Before /kv, so that /kv/ is a missing key and not a list.
    add("GET", "/kv/{key}", get_key);
    add("PUT", "/kv/{key}", put_key);
    add("DELETE", "/kv/{key}", delete_key);
    add("GET", "/kv", list_keys);
    add("GET", "/watch", [readers](Exchange &exchange) { watch(exchange, readers); });
    add("POST", "/topics/{topic}", publish);
    add("GET", "/topics/{topic}",
        [readers](Exchange &exchange) { subscribe(exchange, readers); });
    add("POST", "/streams/{stream}/take", take_messages);
    add("POST", "/streams/{stream}/ack", ack_messages);
    add("POST", "/streams/{stream}/retry", retry_messages);
    add("POST", "/streams/{stream}", append_message);
    Route follow{"GET", "/streams/{stream}",
                 [readers](Exchange &exchange) { follow_stream(exchange, readers); },
                 true, nullptr};
    follow.refusal_answer = refuse_follower;
    router.add(std::move(follow));
}

} // namespace gateway::rest
