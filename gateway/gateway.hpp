// The HTTP server of a member. Only the thread that has created it may call it.
#pragma once
#include "gateway/settings.hpp"

#include <memory>
#include <string>

namespace gateway
{

// Throws Refusal if the settings do not fit together. It reads no file and opens no port.
void check(const Settings &settings);

class Gateway
{
  public:
    // Reads the files of the settings, and takes the port. Throws Refusal.
    explicit Gateway(Settings settings);
    ~Gateway();
    Gateway(const Gateway &) = delete;
    Gateway &operator=(const Gateway &) = delete;

    // The URL of the listen address, with the real port.
    const std::string &url() const;
    // The URL for other machines: the setting `http_url` of the node.
    const std::string &advertised_url() const;

    // Begins to accept connections. The node has `only_dispatch`, and no callback thread.
    // It must be destroyed after the gateway.
    void start(debros_node *node);
    // Serves requests and runs the callbacks of the node, until the time has passed or
    // `wake_fd` is readable.
    void serve(int timeout_ms, int wake_fd);
    // Reads the certificate and the default token again. After an error, which is logged,
    // the old ones stay.
    void reload();
    // Runs work with files on another thread. An exception is logged after `complaint`.
    // It does nothing if work with the same complaint still waits for its turn.
    void run_chore(const std::string &complaint, std::function<void()> work);
    // Lets open transactions end, for up to `drain_ms`. Then it refuses new requests, and
    // answers the running ones in what is left of the time. Call it after start().
    void stop(int timeout_ms);

  private:
    struct Parts;
    std::unique_ptr<Parts> parts_;
};

} // namespace gateway
