// HTTP for the nodes of `debros dev`: their addresses, and two tokens in its folder.
#pragma once
#include "config/config.hpp"

#include <string>
#include <vector>

namespace cli
{

class DevHttp
{
  public:
    // `address` is HOST:PORT of the first node; "": the nodes serve no HTTP. Throws
    // UsageError.
    DevHttp(const std::string &address, std::size_t nodes, std::string folder,
            const Configuration &config);

    bool is_on() const
    {
        return !host_.empty();
    }
    // Reads the tokens, or makes them. The nodes need the default token before the
    // cluster runs. Throws Failure.
    void keep_tokens();
    // The arguments of `debros node` for the node with this index.
    std::vector<std::string> node_args(std::size_t index) const;
    // The same as text, for a person who starts this node again at its last address.
    std::string restart_args(const std::string &url) const;
    // Gives the tokens their roles. Throws debros::Error.
    void grant(debros::Node &admin) const;
    // Whether the node accepts the tokens. A node with TLS, or outside of loopback, is
    // not asked.
    bool accepts_tokens(const std::string &url) const;
    // The lines with the URLs.
    std::string announcement(const std::vector<std::string> &urls) const;

  private:
    std::string default_token_file() const;

    std::string host_;
    std::size_t port_ = 0; // 0: the kernel chooses each port
    std::string folder_;
    bool has_default_token_ = false; // only loopback can have one
    std::string default_token_;
    std::string console_token_;
};

} // namespace cli
