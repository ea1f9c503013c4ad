// The listen address of the server.
#pragma once
#include <cstdint>
#include <string>

#include <netinet/in.h>
#include <sys/socket.h>

namespace gateway
{

struct Address {
    std::string host; // as it was given, with the brackets of IPv6
    std::uint16_t port = 0;
    bool is_loopback = false;
    bool is_any = false; // 0.0.0.0 or [::]
    union {
        sockaddr_in6 ip6;
        sockaddr_in ip4;
        sockaddr any;
    } socket{};

    socklen_t socket_size() const
    {
        return socket.any.sa_family == AF_INET ? sizeof socket.ip4 : sizeof socket.ip6;
    }
};

// HOST:PORT, where HOST is localhost, an IPv4 address, or an IPv6 address in brackets.
// Throws Refusal.
Address parse_address(const std::string &text);

// Listens there, and sets the real port. Returns the socket. Throws Refusal.
int listen_at(Address &address);

} // namespace gateway
