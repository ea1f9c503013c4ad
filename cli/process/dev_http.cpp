#include "process/dev_http.hpp"

#include "config/config_value.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "output/output.hpp"
#include "process/node_http.hpp"
#include "shell_word.hpp"
#include "system.hpp"

#include <array>

#include <netdb.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <unistd.h>

namespace cli
{
namespace
{

constexpr std::size_t port_max = 65535;
constexpr timeval http_probe_timeout{5, 0};

std::string new_token()
{
    std::array<unsigned char, 32> random{};
    if (::getentropy(random.data(), random.size()) != 0) {
        throw_errno("cannot read", "the random source of the system");
    }
    std::string token = "dbt_";
    for (unsigned char byte : random) {
        token += "abcdefghijklmnopqrstuvwxyz234567"[byte % 32];
    }
    return token;
}

std::string kept_token(const std::string &path)
{
    std::string token = read_line(path);
    char peer[64];
    if (token.empty()) {
        token = new_token();
        write_file(path, token + "\n", 0600);
    } else if (debros_http_token_peer(token.c_str(), peer) != 0) {
        throw Failure(exit_failed, path + " has no token: delete it to get a new one");
    }
    return token;
}

bool fits(const gateway::Settings &settings)
{
    try {
        check_http(settings);
        return true;
    } catch (const UsageError &) {
        return false;
    }
}

// HOST:PORT of a URL without a path.
std::string address_of(const std::string &url)
{
    std::size_t at = url.find("://");
    return at == std::string::npos ? "" : url.substr(at + 3);
}

// Returns a socket, or -1.
int connect_to(const std::string &address)
{
    std::size_t colon = address.rfind(':');
    std::string host = address.substr(0, colon);
    if (host.size() > 2 && host.front() == '[') {
        host = host.substr(1, host.size() - 2);
    }
    addrinfo hints{};
    addrinfo *found = nullptr;
    hints.ai_socktype = SOCK_STREAM;
    if (::getaddrinfo(host.c_str(), address.substr(colon + 1).c_str(), &hints, &found) !=
        0) {
        return -1;
    }
    int fd = -1;
    for (const addrinfo *at = found; at != nullptr && fd < 0; at = at->ai_next) {
        fd = open_socket(at->ai_family, SOCK_STREAM, Blocking::yes);
        for (int option : {SO_SNDTIMEO, SO_RCVTIMEO}) {
            ::setsockopt(fd, SOL_SOCKET, option, &http_probe_timeout, sizeof(timeval));
        }
        if (fd >= 0 && ::connect(fd, at->ai_addr, at->ai_addrlen) != 0) {
            ::close(fd);
            fd = -1;
        }
    }
    ::freeaddrinfo(found);
    return fd;
}

bool knows_caller(const std::string &address, const std::string &header)
{
    int fd = connect_to(address);
    if (fd < 0) {
        return false;
    }
    std::string request =
        "GET /whoami HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + header +
        "\r\n";
    const std::string good = "HTTP/1.1 200";
    std::string answer(good.size(), '\0');
    if (::send(fd, request.data(), request.size(), MSG_NOSIGNAL) > 0) {
        (void)::recv(fd, answer.data(), answer.size(), MSG_WAITALL);
    }
    ::close(fd);
    return answer == good;
}

} // namespace

DevHttp::DevHttp(const std::string &address, std::size_t nodes, std::string folder,
                 const Configuration &config)
    : folder_(std::move(folder))
{
    if (address.empty()) {
        return;
    }
    gateway::Settings settings = http_settings(config);
    settings.listen = address;
    settings.advertise.clear();
    settings.default_token_file.clear();
    check_http(settings);
    settings.default_token_file = default_token_file();
    has_default_token_ = fits(settings);
    std::size_t colon = address.rfind(':');
    host_ = address.substr(0, colon);
    port_ = number_of(address.substr(colon + 1));
    if (port_ + nodes - 1 > port_max) {
        throw UsageError("--http " + address + " does not leave enough ports for " +
                         plural(nodes, "node"));
    }
}

std::string DevHttp::default_token_file() const
{
    return folder_ + "/default.token";
}

void DevHttp::keep_tokens()
{
    if (has_default_token_) {
        default_token_ = kept_token(default_token_file());
    }
    if (is_on()) {
        console_token_ = kept_token(folder_ + "/console.token");
    }
}

std::vector<std::string> DevHttp::node_args(std::size_t index) const
{
    std::string address =
        is_on() ? host_ + ":" + std::to_string(port_ == 0 ? 0 : port_ + index) : "";
    return {
        "--set",
        "database.rqlite_port=",
        "--set",
        "http.advertise=",
        "--set",
        "http.listen=" + address,
        "--set",
        "http.default_token_file=" + (has_default_token_ ? default_token_file() : "")};
}

std::string DevHttp::restart_args(const std::string &url) const
{
    std::string text = is_on() ? " --http " + address_of(url) : "";
    return has_default_token_
               ? text +
                     " --set http.default_token_file=" + shell_word(default_token_file())
               : text;
}

void DevHttp::grant(debros::Node &admin) const
{
    admin.grant("*", "admin", console_token_, "debros dev: the console").get();
    if (has_default_token_) {
        admin
            .grant("default", "admin", default_token_,
                   "debros dev: requests without a token")
            .get();
    }
}

bool DevHttp::accepts_tokens(const std::string &url) const
{
    if (!has_default_token_ || url.rfind("https:", 0) == 0) {
        return true;
    }
    return knows_caller(address_of(url), "") &&
           knows_caller(address_of(url),
                        "Authorization: Bearer " + console_token_ + "\r\n");
}

std::string DevHttp::announcement(const std::vector<std::string> &urls) const
{
    std::string text;
    for (std::size_t i = 0; is_on() && i < urls.size(); i++) {
        text += "node" + std::to_string(i + 1) + ": " + urls[i] + "\n";
    }
    return is_on()
               ? text + "console: " + urls[0] + "/console/#token=" + console_token_ + "\n"
               : "";
}

} // namespace cli
