// The listening socket, its connections, and libmicrohttpd, which speaks HTTP on them.
#pragma once
#include "gateway/http/address.hpp"
#include "gateway/http/certificate.hpp"
#include "gateway/http/connection.hpp"
#include "gateway/http/handshake.hpp"
#include "gateway/http/request.hpp"

#include <microhttpd.h>

#include <list>
#include <memory>
#include <unordered_set>

namespace gateway
{

class Server
{
  public:
    // Takes the port, and sets it in `address`. Without a certificate it has no TLS.
    // Throws Refusal.
    Server(Entrance &entrance, Address &address,
           std::shared_ptr<const Certificate> certificate);
    ~Server();
    Server(const Server &) = delete;
    Server &operator=(const Server &) = delete;

    void start_accepting();
    // Takes the connections that wait at the port.
    void accept_clients();
    // The connections go on.
    void close_port();
    // Closes the port, refuses new requests, and wakes the streamed answers.
    void stop_accepting();
    // For new connections.
    void replace(std::shared_ptr<const Certificate> certificate);
    // One turn of the loop, and then the work of libmicrohttpd.
    void turn(int timeout_ms);
    bool has_requests() const;

  private:
    struct Client {
        Client(Loop &loop, int fd) : connection(loop, fd)
        {
        }
        void end_request();

        Connection connection;
        std::unique_ptr<Handshake> handshake; // with TLS and epoll
        std::shared_ptr<Request> request;
        std::list<Client>::iterator place;
    };

    void start_daemon();
    void wait_and_run(int timeout_ms);
    void add_client(MHD_Connection *http, void **state);
    void pause_accepting(int time_ms);
    bool make_room(std::size_t limit);
    void linger(int fd);
    void check_heads();
    static void on_connection(void *self, MHD_Connection *http, void **client,
                              MHD_ConnectionNotificationCode what);
    static void *on_target(void *self, const char *target, MHD_Connection *http);
    static void on_end(void *self, MHD_Connection *http, void **client,
                       MHD_RequestTerminationCode why);

    Entrance &entrance_;
    Context &context_;
    std::shared_ptr<const Certificate> certificate_;
    int listen_fd_;
    MHD_Daemon *daemon_ = nullptr;
    std::list<Client> clients_;                  // the oldest first
    std::unordered_set<Client *> shaking_hands_; // in the next MHD_run()
    std::list<std::unique_ptr<Lingering>> lingering_;
    Timer next_check_;
    Timer next_accept_;
};

} // namespace gateway
