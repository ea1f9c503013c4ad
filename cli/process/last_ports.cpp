#include "process/last_ports.hpp"

#include "system.hpp"

#include <cerrno>
#include <sstream>

#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

namespace cli
{
namespace
{

// /FAMILY/IP/TRANSPORT/PORT, and for UDP /quic-v1.
struct ListenAddress {
    explicit ListenAddress(const std::string &addr)
    {
        std::istringstream in(addr);
        in.ignore();
        for (std::string *part : {&family, &ip, &transport, &port}) {
            std::getline(in, *part, '/');
        }
    }

    [[nodiscard]] std::string with_port(const std::string &other) const
    {
        return "/" + family + "/" + ip + "/" + transport + "/" + other +
               (transport == "udp" ? "/quic-v1" : "");
    }

    std::string family, ip, transport, port;
};

bool is_taken_udp_port(const ListenAddress &addr)
{
    addrinfo hints{};
    addrinfo *found = nullptr;
    hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
    if (addr.transport != "udp" ||
        ::getaddrinfo(addr.ip.c_str(), addr.port.c_str(), &hints, &found) != 0) {
        return false;
    }
    int fd = open_socket(found->ai_family, SOCK_DGRAM, Blocking::yes);
    bool is_taken = fd >= 0 && ::bind(fd, found->ai_addr, found->ai_addrlen) != 0 &&
                    errno == EADDRINUSE;
    if (fd >= 0) {
        ::close(fd);
    }
    ::freeaddrinfo(found);
    return is_taken;
}

} // namespace

std::vector<std::string> without_taken_udp_ports(std::vector<std::string> addrs)
{
    for (auto &text : addrs) {
        ListenAddress addr(text);
        if (is_taken_udp_port(addr)) {
            text = addr.with_port("0");
        }
    }
    return addrs;
}

} // namespace cli
