#include "gateway/http/address.hpp"

#include "gateway/http/refusal.hpp"
#include "system.hpp"

#include <cerrno>
#include <charconv>
#include <cstring>

#include <arpa/inet.h>
#include <unistd.h>

namespace gateway
{
namespace
{

bool read_ip(Address &address)
{
    const std::string &host = address.host;
    if (host.size() > 2 && host.front() == '[' && host.back() == ']') {
        sockaddr_in6 &ip6 = address.socket.ip6;
        ip6.sin6_family = AF_INET6;
        ip6.sin6_port = htons(address.port);
        std::string digits = host.substr(1, host.size() - 2);
        bool is_ip = ::inet_pton(AF_INET6, digits.c_str(), &ip6.sin6_addr) == 1;
        address.is_loopback = IN6_IS_ADDR_LOOPBACK(&ip6.sin6_addr);
        address.is_any = IN6_IS_ADDR_UNSPECIFIED(&ip6.sin6_addr);
        return is_ip;
    }
    sockaddr_in &ip4 = address.socket.ip4;
    ip4.sin_family = AF_INET;
    ip4.sin_port = htons(address.port);
    const char *digits = host == "localhost" ? "127.0.0.1" : host.c_str();
    bool is_ip = ::inet_pton(AF_INET, digits, &ip4.sin_addr) == 1;
    address.is_loopback = ntohl(ip4.sin_addr.s_addr) >> 24U == IN_LOOPBACKNET;
    address.is_any = ip4.sin_addr.s_addr == 0;
    return is_ip;
}

Refusal cannot_listen(const Address &address, int cause)
{
    std::string text = "http.listen: the node cannot listen at " + address.host + ":" +
                       std::to_string(address.port) + ": ";
    switch (cause) {
    case EADDRINUSE:
        return {DEBROS_EBUSY, text + "the port is in use; choose another one"};
    case EACCES:
        return {DEBROS_EACCES, text + "not permitted; choose a port from 1024 on"};
    case EADDRNOTAVAIL:
        return {DEBROS_EINVAL, text + "this machine does not have this address"};
    default:
        return {DEBROS_EIO, text + std::strerror(cause)};
    }
}

} // namespace

Address parse_address(const std::string &text)
{
    Address address;
    std::size_t colon = text.rfind(':');
    if (colon != std::string::npos && text.find('\0') == std::string::npos) {
        const char *end = text.data() + text.size();
        auto [stop, error] = std::from_chars(text.data() + colon + 1, end, address.port);
        address.host = text.substr(0, colon);
        if (error == std::errc() && stop == end && read_ip(address)) {
            return address;
        }
    }
    throw Refusal(DEBROS_EINVAL, "http.listen is " + in_quotes(text) +
                                     ": give an IP address and a port up to 65535, such "
                                     "as 127.0.0.1:5001, 0.0.0.0:5001 or [::1]:5001");
}

int listen_at(Address &address)
{
    int family = address.socket.any.sa_family;
    int fd = cli::open_socket(family, SOCK_STREAM, cli::Blocking::no);
    int on = 1;
    socklen_t size = address.socket_size();
    if (fd < 0 || ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0 ||
        ::bind(fd, &address.socket.any, size) != 0 || ::listen(fd, SOMAXCONN) != 0 ||
        ::getsockname(fd, &address.socket.any, &size) != 0) {
        int cause = errno;
        ::close(fd);
        throw cannot_listen(address, cause);
    }
    address.port = ntohs(family == AF_INET ? address.socket.ip4.sin_port
                                           : address.socket.ip6.sin6_port);
    return fd;
}

} // namespace gateway
