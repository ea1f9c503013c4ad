// The table of routes. Each of them also exists below /ns/NAME.
#pragma once
#include "gateway/http/exchange.hpp"

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace gateway
{

struct Route {
    std::string_view method;
    // One {NAME} stands for any part of the path, which can be empty. A path
    // without it also matches with one more '/'. The first route that matches is used.
    std::string_view path;
    // It runs when the body has arrived. It replies, at once or later, or throws Refusal.
    std::function<void(Exchange &)> handle;
    bool needs_token = true;
    // If it is set, it runs before the body is read, and the body has no limit but the
    // sink's. It can throw Refusal.
    std::function<std::shared_ptr<Sink>(Exchange &)> open_sink;
    // For clients that do not read the answer to an error, and so spoil their connection.
    bool closes_after_error = false;
    // For a protocol whose refusals have another form than that of answer_of().
    Answer (*refusal_answer)(const Exchange &, const Refusal &) = nullptr;
    // Other members may pass requests on to it. These have no headers, query or token.
    bool takes_forwarded = false;
    // It reads and writes no data of the request's namespace. Other routes refuse a
    // parameter or header that names another namespace.
    bool is_about_cluster = false;
};

class Router
{
  public:
    struct Match {
        const Route *route = nullptr;
        std::string_view rest; // not decoded
        std::string allowed;   // without a route: the methods that the path has
    };

    // The state of a protocol lives in its handlers, and so as long as the router.
    void add(Route route);
    void add_about_cluster(Route route);
    Match find(std::string_view method, std::string_view path) const;
    const std::deque<Route> &routes() const
    {
        return routes_;
    }

  private:
    std::deque<Route> routes_;
};

} // namespace gateway
