// The HTTP gateway of `debros node`.
#pragma once
#include "config/config.hpp"
#include "log.hpp"
#include "process/signals.hpp"

#include "gateway/gateway.hpp"

#include <memory>
#include <string>
#include <vector>

namespace cli
{

// The keys `http.*`. Without http.listen, database.rqlite_port gives the address. With
// neither, `listen` is "".
gateway::Settings http_settings(const Configuration &config);

// Throws UsageError if the settings are wrong, or do not fit together.
void check_http(const gateway::Settings &settings);

// The file in the folder of a node that has its URL while it serves HTTP.
std::string url_file(const std::string &data_dir);

// Without a listen address it has no gateway, and only waits for signals.
class NodeHttp
{
  public:
    // Takes the port. `listen` has the multiaddrs of the node. Throws Failure.
    NodeHttp(const Configuration &config, const std::vector<std::string> &listen,
             LogWriter &log);
    ~NodeHttp();
    NodeHttp(const NodeHttp &) = delete;
    NodeHttp &operator=(const NodeHttp &) = delete;

    // Sets what the gateway needs of its node.
    void configure(debros::Config &node) const;
    // Owns the node, because it must outlive the gateway.
    debros::Node &keep(std::unique_ptr<debros::Node> node);
    // Begins to serve. Throws Failure.
    void start();
    // Writes url_file(), or removes that of an earlier run. Throws Failure.
    void write_url() const;
    // The line that follows `ready` on stdout, or "".
    std::string announcement() const;

    // Serves until a signal arrives or the time has passed. Returns the signal, or 0.
    int serve(Signals &signals, int timeout_ms);
    bool has_certificate() const
    {
        return gateway_ && has_certificate_;
    }
    // Reads the certificate and the default token again. A failure is logged.
    void reload();
    // For work with files, which must not hold requests: see Gateway::run_chore().
    void run_chore(const std::string &complaint, std::function<void()> work);
    // Answers the running requests, and closes the port.
    void stop(int timeout_ms);

  private:
    void open(gateway::Settings settings);
    void log(debros_log_level level, const std::string &message) const;

    LogWriter &log_;
    debros_log_level log_level_;
    std::string data_dir_;
    std::string url_;
    bool is_asked_for_; // by http.listen, not only by database.rqlite_port
    bool has_certificate_ = false;
    std::unique_ptr<debros::Node> node_; // destroyed after the gateway
    std::unique_ptr<gateway::Gateway> gateway_;
    bool is_started_ = false;
};

} // namespace cli
