// What the operator decides about the gateway: the keys `http.*` of the configuration.
#pragma once
#include <debros.h>

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace gateway
{

#ifdef DBR_LINUX
constexpr unsigned most_connections = ~0U;
#else
// Without epoll, libmicrohttpd takes only descriptors below 1,024. The node needs some.
constexpr unsigned most_connections = 512;
#endif

struct Settings {
    std::string listen;    // HOST:PORT; with port 0 the kernel chooses one
    std::string advertise; // the URL for others; "": that of `listen`
    std::string cert_file; // PEM; "": no TLS
    std::string key_file;
    bool plain = false;               // no TLS, although the address is not loopback
    std::string default_token_file;   // for requests without a token; "": they get 401
    std::vector<std::string> origins; // web pages of these origins may call
    unsigned max_connections = 1024;
    std::string temporary_folder;   // for uploads and backups; its owner is the gateway
    std::uint64_t disk_reserve = 0; // that of the node; 0: its default
    std::function<void(debros_log_level, const std::string &)> log;
};

} // namespace gateway
