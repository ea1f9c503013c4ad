#include "gateway/http/server.hpp"

#include "system.hpp"

#include <algorithm>
#include <cerrno>

#include <unistd.h>

namespace gateway
{
namespace
{

const std::size_t accepts_in_turn = 64;
// A connection has this time to show its token, before a new one may replace it.
const int grace_ms = 100;
const int crowded_pause_ms = 1000;
const std::size_t max_lingering = 64;
// For the head of the answer, and libmicrohttpd's list of the headers.
const std::size_t spare_bytes = 4096;

#ifdef DBR_LINUX
constexpr bool has_epoll = true;
#else
constexpr bool has_epoll = false;
#endif

// The callback for the certificate gets no data of ours.
thread_local const Certificate *current_certificate = nullptr;

#ifdef HAVE_TLS
int give_certificate(gnutls_session_t, const gnutls_datum_t *, int,
                     const gnutls_pk_algorithm_t *, int, gnutls_pcert_st **chain,
                     unsigned *length, gnutls_privkey_t *key)
{
    *chain = current_certificate->chain();
    *length = current_certificate->length();
    *key = current_certificate->key();
    return 0;
}
#else
void *const give_certificate = nullptr;
#endif

} // namespace

Server::Server(Entrance &entrance, Address &address,
               std::shared_ptr<const Certificate> certificate)
    : entrance_(entrance), context_(entrance.context),
      certificate_(std::move(certificate)), listen_fd_(listen_at(address)),
      next_check_(context_.loop), next_accept_(context_.loop)
{
    start_daemon();
    if (daemon_ == nullptr) {
        ::close(listen_fd_);
        throw Refusal(
            DEBROS_EIO,
            "libmicrohttpd does not start: it needs open files, and epoll on Linux");
    }
    if (has_epoll) {
        int fd = MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
        context_.loop.watch(fd, POLLIN, [] {});
    }
    check_heads();
}

Server::~Server()
{
    stop_accepting();
    // libmicrohttpd must not stop while a connection is suspended.
    for (Client &client : clients_) {
        if (client.request) {
            client.request->drop();
        } else if (client.handshake) {
            client.handshake->resume();
        }
    }
    current_certificate = certificate_.get();
    MHD_run(daemon_);
    if (has_epoll) {
        context_.loop.unwatch(
            MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd);
    }
    MHD_stop_daemon(daemon_);
}

void Server::start_daemon()
{
    MHD_AccessHandlerCallback advance = [](void *, MHD_Connection *, const char *,
                                           const char *method, const char *version,
                                           const char *part, std::size_t *size,
                                           void **state) {
        auto *client = static_cast<Client *>(*state);
        try {
            std::string_view bytes(part, std::exchange(*size, 0));
            return client != nullptr && client->request->advance(method, version, bytes)
                       ? MHD_YES
                       : MHD_NO;
        } catch (const std::bad_alloc &) {
            return MHD_NO;
        }
    };
    // It gets sockets from accept_clients(), which also limits their number.
    unsigned flags = (has_epoll ? MHD_USE_EPOLL : 0) | MHD_USE_TURBO |
                     MHD_ALLOW_SUSPEND_RESUME | MHD_USE_NO_LISTEN_SOCKET |
                     (certificate_ ? MHD_USE_TLS : 0);
    daemon_ = MHD_start_daemon(
        flags, 0, nullptr, nullptr, advance, nullptr,      //
        MHD_OPTION_NOTIFY_CONNECTION, on_connection, this, //
        MHD_OPTION_URI_LOG_CALLBACK, on_target, this,      //
        MHD_OPTION_NOTIFY_COMPLETED, on_end, this,         //
        MHD_OPTION_CONNECTION_LIMIT,
        2 * (context_.settings.max_connections + spare_connections),      //
        MHD_OPTION_CONNECTION_MEMORY_LIMIT, max_head_bytes + spare_bytes, //
        MHD_OPTION_CONNECTION_TIMEOUT, idle_timeout_s,                    //
        certificate_ ? MHD_OPTION_HTTPS_CERT_CALLBACK : MHD_OPTION_END, give_certificate,
        MHD_OPTION_HTTPS_PRIORITIES, "NORMAL:-VERS-TLS1.0:-VERS-TLS1.1", MHD_OPTION_END);
}

void Server::start_accepting()
{
    context_.loop.watch(listen_fd_, POLLIN, [this] { accept_clients(); });
}

void Server::close_port()
{
    if (!std::exchange(context_.is_port_closed, true)) {
        next_accept_.stop();
        context_.loop.unwatch(listen_fd_);
        ::close(std::exchange(listen_fd_, -1));
    }
}

void Server::stop_accepting()
{
    close_port();
    context_.is_stopping = true;
    for (Client &client : clients_) {
        if (client.request && client.request->is_long_poll()) {
            client.request->refuse({DEBROS_ECANCELED, "the node stops: ask another one"});
        }
        if (client.request) {
            client.request->wake();
        }
    }
}

void Server::replace(std::shared_ptr<const Certificate> certificate)
{
    for (Client &client : clients_) {
        // One that has shown a token has finished its handshake with one of these.
        if (client.connection.certificates.empty() || client.connection.key.empty()) {
            client.connection.certificates.push_back(certificate_);
        }
    }
    certificate_ = std::move(certificate);
}

#ifdef DBR_LINUX

void Server::wait_and_run(int timeout_ms)
{
    context_.loop.turn(timeout_ms);
    current_certificate = certificate_.get();
    MHD_run(daemon_);
}

#else

// The loop watches the sockets of libmicrohttpd for one turn.
void Server::wait_and_run(int timeout_ms)
{
    struct Sets {
        fd_set in, out, failed;
    } wanted{}, ready{};
    int highest = -1;
    MHD_get_fdset(daemon_, &wanted.in, &wanted.out, &wanted.failed, &highest);
    auto unwatch = [&] {
        for (int fd = 0; fd <= highest; fd++) {
            if (FD_ISSET(fd, &wanted.in) || FD_ISSET(fd, &wanted.out)) {
                context_.loop.unwatch(fd);
            }
        }
    };
    try {
        for (int fd = 0; fd <= highest; fd++) {
            if (FD_ISSET(fd, &wanted.in)) {
                context_.loop.watch(fd, POLLIN, [&ready, fd] { FD_SET(fd, &ready.in); });
            } else if (FD_ISSET(fd, &wanted.out)) {
                context_.loop.watch(fd, POLLOUT,
                                    [&ready, fd] { FD_SET(fd, &ready.out); });
            }
        }
        context_.loop.turn(timeout_ms);
    } catch (const std::exception &) {
        unwatch();
        throw;
    }
    unwatch();
    for (Client &client : clients_) {
        if (FD_ISSET(client.connection.fd(), &ready.in)) {
            client.connection.note_input();
        }
    }
    current_certificate = certificate_.get();
    MHD_run_from_select(daemon_, &ready.in, &ready.out, &ready.failed);
}

#endif

void Server::turn(int timeout_ms)
{
    MHD_UNSIGNED_LONG_LONG due_ms = 0;
    if (MHD_get_timeout(daemon_, &due_ms) == MHD_YES) {
        timeout_ms =
            static_cast<int>(std::min<MHD_UNSIGNED_LONG_LONG>(due_ms, timeout_ms));
    }
    wait_and_run(timeout_ms);
    while (!shaking_hands_.empty()) {
        Client *client = shaking_hands_.extract(shaking_hands_.begin()).value();
        client->handshake->suspend_unless_complete();
    }
}

bool Server::has_requests() const
{
    return std::any_of(clients_.begin(), clients_.end(),
                       [](const Client &client) { return client.request != nullptr; });
}

void Server::accept_clients()
{
    // Newer versions of libmicrohttpd report a connection only in MHD_run().
    std::size_t n_added = clients_.size();
    std::size_t limit = context_.settings.max_connections + spare_connections;
    for (std::size_t i = 0; i < accepts_in_turn; i++) {
        // Only at the first one it is certain that a client waits.
        if (n_added >= limit && i > 0) {
            return;
        }
        if (n_added >= limit && !make_room(limit)) {
            pause_accepting(grace_ms / 10);
            return;
        }
        Address from;
        socklen_t size = sizeof from.socket;
        int fd = cli::accept_socket(listen_fd_, &from.socket.any, &size);
        if (fd < 0) {
            if (errno == EMFILE || errno == ENFILE || errno == ENOBUFS ||
                errno == ENOMEM) {
                pause_accepting(grace_ms / 10);
            }
            return;
        }
        if (!has_epoll && fd >= FD_SETSIZE) {
            ::close(fd);
            context_.log(DEBROS_LOG_WARN,
                         "a connection is closed, because the node has over 1,024 open "
                         "files: on this system, use fewer namespaces or connections");
            pause_accepting(crowded_pause_ms);
            return;
        }
        n_added +=
            MHD_add_connection(daemon_, fd, &from.socket.any, size) == MHD_YES ? 1 : 0;
    }
}

void Server::pause_accepting(int time_ms)
{
    context_.loop.unwatch(listen_fd_);
    next_accept_.start(time_ms, [this] { start_accepting(); });
}

// Connections that have never shown a token cannot keep others out, not even with an
// answer that they do not read. Idle ones go first.
bool Server::make_room(std::size_t limit)
{
    Clock::time_point old = Clock::now() - std::chrono::milliseconds(grace_ms);
    std::size_t n_open = 0;
    Connection *oldest = nullptr;
    for (Client &client : clients_) {
        Connection &one = client.connection;
        n_open += one.is_cut() ? 0 : 1;
        bool goes_earlier = oldest == nullptr || (!oldest->is_idle() && one.is_idle());
        if (goes_earlier && one.is_dispensable() && one.opened <= old) {
            oldest = &one;
        }
    }
    if (n_open >= limit && oldest != nullptr) {
        oldest->cut();
        n_open--;
    }
    return n_open < limit;
}

void Server::linger(int fd)
{
    if (lingering_.size() >= max_lingering) {
        lingering_.pop_front();
    }
    auto place = lingering_.emplace(lingering_.end());
    *place = std::make_unique<Lingering>(context_.loop, fd,
                                         [this, place] { lingering_.erase(place); });
}

void Server::check_heads()
{
    Clock::time_point now = Clock::now();
    for (Client &client : clients_) {
        client.connection.check_head(now);
    }
    next_check_.start(1000, [this] { check_heads(); });
}

void Server::add_client(MHD_Connection *http, void **state)
{
    int fd = MHD_get_connection_info(http, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    std::list<Client> added; // it goes if there is no memory for the rest
    Client &client = added.emplace_back(context_.loop, fd);
    if (certificate_ && has_epoll) {
        auto note = [this, &client] { shaking_hands_.insert(&client); };
        client.handshake =
            std::make_unique<Handshake>(context_.loop, http, client.connection, note);
        note();
    }
    client.place = added.begin();
    clients_.splice(clients_.end(), added);
    *state = &client;
}

void Server::on_connection(void *self, MHD_Connection *http, void **state,
                           MHD_ConnectionNotificationCode what)
{
    auto &server = *static_cast<Server *>(self);
    auto *client = static_cast<Client *>(*state);
    try {
        if (what == MHD_CONNECTION_NOTIFY_STARTED) {
            server.add_client(http, state);
        } else if (client != nullptr) {
            server.shaking_hands_.erase(client);
            client->end_request();
            int fd = client->connection.has_unread_body ? client->connection.fd() : -1;
            server.entrance_.seats.leave(client->connection);
            server.clients_.erase(client->place);
            if (fd >= 0) {
                server.linger(fd);
            }
        }
    } catch (const std::bad_alloc &) {
        *state = nullptr; // then on_target() refuses its requests
    }
    server.context_.counts.connections = server.clients_.size();
}

// The request line has arrived. libmicrohttpd would decode the path too early for keys.
void *Server::on_target(void *self, const char *target, MHD_Connection *http)
{
    auto *client = static_cast<Client *>(
        MHD_get_connection_info(http, MHD_CONNECTION_INFO_SOCKET_CONTEXT)
            ->socket_context);
    try {
        if (client != nullptr) {
            client->end_request();
            client->request = std::make_shared<Request>(
                static_cast<Server *>(self)->entrance_, http, client->connection,
                target != nullptr ? target : "");
        }
        return client;
    } catch (const std::bad_alloc &) {
        return nullptr;
    }
}

void Server::on_end(void *, MHD_Connection *, void **state, MHD_RequestTerminationCode)
{
    if (*state != nullptr) {
        static_cast<Client *>(*state)->end_request();
    }
}

void Server::Client::end_request()
{
    if (request) {
        // libmicrohttpd has refused a head that is too large, or malformed.
        connection.has_unread_body = connection.has_unread_body || !request->has_head();
        std::exchange(request, nullptr)->end();
    }
}

} // namespace gateway
