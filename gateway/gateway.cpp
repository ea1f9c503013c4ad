#include "gateway/gateway.hpp"

#include "gateway/http/browser_rules.hpp"
#include "gateway/http/forwarded.hpp"
#include "gateway/http/server.hpp"
#include "gateway/routes.hpp"

#include <algorithm>
#include <climits>
#include <optional>

#include <unistd.h>

namespace gateway
{
namespace
{

// Without an answer for so long, a proxy has turned to other nodes, and the last reply to
// a member has left.
constexpr std::chrono::milliseconds quiet_time{100};
constexpr int stop_look_ms = 10;

std::shared_ptr<const Certificate> certificate_of(const Settings &settings)
{
    return settings.cert_file.empty()
               ? nullptr
               : std::make_shared<Certificate>(settings.cert_file, settings.key_file);
}

std::string default_token_of(const Settings &settings)
{
    const std::string &path = settings.default_token_file;
    return path.empty() ? "" : read_token_file(path);
}

std::string url_of(const Settings &settings, const std::string &host, unsigned port)
{
    return (settings.cert_file.empty() ? "http://" : "https://") + host + ":" +
           std::to_string(port);
}

// Nobody can dial 0.0.0.0.
std::string host_for_others(const Address &address)
{
    char name[_POSIX_HOST_NAME_MAX + 1] = "";
    bool has_name = address.is_any && ::gethostname(name, sizeof name - 1) == 0;
    return has_name ? name : address.host;
}

int ms_until(Clock::time_point end)
{
    auto left = std::chrono::ceil<std::chrono::milliseconds>(end - Clock::now()).count();
    return left > 0 ? static_cast<int>(left) : 0;
}

} // namespace

void check(const Settings &settings)
{
    Address address = parse_address(settings.listen);
    if (settings.cert_file.empty() != settings.key_file.empty()) {
        throw Refusal(DEBROS_EINVAL, "TLS needs both http.cert_file and http.key_file");
    }
    if (!settings.cert_file.empty()) {
        require_tls();
    }
    if (!address.is_loopback && settings.cert_file.empty() && !settings.plain) {
        throw Refusal(
            DEBROS_EINVAL,
            "http.listen is " + settings.listen +
                ", so tokens would cross the network without encryption: set "
                "http.cert_file and http.key_file, or http.plain behind a proxy");
    }
    if (!address.is_loopback && !settings.default_token_file.empty()) {
        throw Refusal(DEBROS_EINVAL,
                      "http.default_token_file would give its roles to everybody who "
                      "reaches " +
                          settings.listen + ": remove it, or listen at 127.0.0.1");
    }
    for (const std::string &origin : settings.origins) {
        if (!is_origin(origin)) {
            throw Refusal(DEBROS_EINVAL, "http.origins has " + in_quotes(origin) +
                                             ": name each origin, such as "
                                             "https://app.example.org");
        }
    }
}

struct Gateway::Parts {
    Context context;
    Router router;
    Entrance entrance{context, router};
    Forwarded forwarded{entrance};
    std::optional<Server> server;
    std::string url;

    // Callbacks use the context and the state of the routes.
    void await_calls()
    {
        while (context.is_busy()) {
            context.loop.turn(100);
        }
    }
    void close()
    {
        server.reset();
        forwarded.close();
        await_calls();
        router = Router(); // rolls the open transactions back
        await_calls();
    }
};

Gateway::Gateway(Settings given) : parts_(new Parts)
{
    check(given);
    Context &context = parts_->context;
    const Settings &settings = context.settings = std::move(given);
    parts_->entrance.default_token = default_token_of(settings);
    Address address = parse_address(settings.listen);
    parts_->server.emplace(parts_->entrance, address, certificate_of(settings));
    parts_->url = url_of(settings, address.host, address.port);
    context.url = settings.advertise.empty()
                      ? url_of(settings, host_for_others(address), address.port)
                      : settings.advertise;
}

Gateway::~Gateway()
{
    parts_->close();
}

const std::string &Gateway::url() const
{
    return parts_->url;
}

const std::string &Gateway::advertised_url() const
{
    return parts_->context.url;
}

void Gateway::start(debros_node *node)
{
    Context &context = parts_->context;
    context.node = node;
    // Only now the node holds its folder, so that routes may remove old files.
    add_routes(parts_->router, context);
    if (!context.loop.watch(debros_event_fd(node), POLLIN,
                            [node] { debros_dispatch(node, 0); })) {
        throw Refusal(DEBROS_EINVAL,
                      "the gateway needs a node without a callback thread");
    }
    parts_->forwarded.accept();
    parts_->server->start_accepting(); // NOLINT(bugprone-unchecked-optional-access)
}

void Gateway::serve(int timeout_ms, int wake_fd)
{
    Loop &loop = parts_->context.loop;
    Clock::time_point end = Clock::now() + std::chrono::milliseconds(timeout_ms);
    bool is_woken = false;
    loop.watch(wake_fd, POLLIN, [&is_woken] { is_woken = true; });
    for (int left = timeout_ms; parts_->server && !is_woken && left > 0;
         left = ms_until(end)) {
        try {
            parts_->server->turn(left);
        } catch (const std::exception &exception) { // the node goes on
            parts_->context.log(DEBROS_LOG_ERROR, exception.what());
        }
    }
    loop.unwatch(wake_fd);
}

void Gateway::reload()
{
    run_chore("the old certificate and token stay in use", [&parts = *parts_] {
        auto certificate = certificate_of(parts.context.settings);
        std::string token = default_token_of(parts.context.settings);
        parts.context.loop.ask([&] {
            parts.entrance.default_token = std::move(token);
            if (certificate && parts.server) {
                parts.server->replace(std::move(certificate));
            }
        });
    });
}

void Gateway::run_chore(const std::string &complaint, std::function<void()> work)
{
    Context &context = parts_->context;
    auto report = [&context, complaint](const std::exception_ptr &failure) {
        try {
            if (failure) {
                std::rethrow_exception(failure);
            }
        } catch (const std::exception &exception) {
            context.log(DEBROS_LOG_ERROR, complaint + ": " + exception.what());
        }
    };
    try {
        if (!context.chores.has_waiting(complaint)) {
            context.chores.run(std::move(work), report, complaint);
        }
    } catch (const std::bad_alloc &) {
        report(std::current_exception());
    }
}

void Gateway::stop(int timeout_ms)
{
    std::optional<Server> &server = parts_->server;
    if (!server) {
        return;
    }
    Context &context = parts_->context;
    Clock::time_point began = Clock::now();
    auto serve_while = [&open = *server](Clock::time_point end, const auto &is_needed) {
        open.turn(0);
        while (is_needed() && ms_until(end) > 0) {
            open.turn(stop_look_ms);
        }
    };
    auto after = [began](int ms) { return began + std::chrono::milliseconds(ms); };
    context.is_draining = true;
    // The next statement can come on a new connection. Other requests are served too,
    // because a proxy would not send a refused POST to another node.
    serve_while(after(drain_port_ms), [&] { return context.has_transactions(began); });
    server->accept_clients();
    server->close_port();
    serve_while(after(drain_ms), [&] {
        return context.has_transactions(Clock::now()) ||
               Clock::now() < context.last_answer + quiet_time;
    });
    server->stop_accepting();
    serve_while(std::max(after(timeout_ms), Clock::now() + 3 * quiet_time),
                [this, &open = *server] {
                    return open.has_requests() || parts_->forwarded.has_requests();
                });
    parts_->close();
}

} // namespace gateway
