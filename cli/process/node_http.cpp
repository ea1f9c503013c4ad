#include "process/node_http.hpp"

#include "config/config_value.hpp"
#include "errors.hpp"
#include "files.hpp"

#include "gateway/http/refusal.hpp"

#include <algorithm>

#include <sys/resource.h>
#include <unistd.h>

namespace cli
{
namespace
{

[[noreturn]] void fail_with(const gateway::Refusal &refusal)
{
    int code = refusal.error().code;
    throw Failure(code == DEBROS_EINVAL ? exit_usage : exit_code(code), refusal.what());
}

// The program has raised its limit of open files as far as it can. Half of them stay for
// the databases and the peers.
unsigned connections_that_fit(unsigned wanted)
{
    rlimit files{};
    if (::getrlimit(RLIMIT_NOFILE, &files) != 0) {
        return wanted;
    }
    return static_cast<unsigned>(std::min<rlim_t>(wanted, files.rlim_cur / 2));
}

bool has_port(const std::vector<std::string> &multiaddrs, const std::string &address)
{
    std::string part = "/tcp/" + address.substr(address.rfind(':') + 1) + "/";
    return std::any_of(multiaddrs.begin(), multiaddrs.end(), [&](const auto &multiaddr) {
        return (multiaddr + "/").find(part) != std::string::npos;
    });
}

} // namespace

gateway::Settings http_settings(const Configuration &config)
{
    auto text = [&](Key key) { return config.entry(key).text; };
    gateway::Settings settings;
    settings.listen = text(Key::http_listen);
    std::uint64_t port = number_of(text(Key::rqlite_port));
    if (settings.listen.empty() && port != 0) {
        settings.listen = "127.0.0.1:" + std::to_string(port);
    }
    settings.advertise = text(Key::http_url);
    settings.cert_file = text(Key::http_cert_file);
    settings.key_file = text(Key::http_key_file);
    settings.plain = text(Key::http_plain) == "true";
    settings.default_token_file = text(Key::http_default_token_file);
    settings.origins = config.entry(Key::http_origins).items;
    settings.max_connections =
        static_cast<unsigned>(number_of(text(Key::http_max_connections)));
    settings.temporary_folder = text(Key::data_dir) + "/http-tmp";
    settings.disk_reserve = config.node().disk_reserve;
    return settings;
}

void check_http(const gateway::Settings &settings)
{
    debros::Config node;
    node.data_dir = "node";
    node.http_url = settings.advertise;
    try {
        debros::check(node);
        if (!settings.listen.empty()) {
            gateway::check(settings);
        }
    } catch (const gateway::Refusal &refusal) {
        throw UsageError(refusal.what());
    } catch (const debros::Error &error) { // it begins with the library's name of the key
        std::string why = describe(error);
        throw UsageError("http.advertise: " + why.substr(why.find(' ') + 1));
    }
}

std::string url_file(const std::string &data_dir)
{
    return data_dir + "/http.url";
}

NodeHttp::NodeHttp(const Configuration &config, const std::vector<std::string> &listen,
                   LogWriter &log)
    : log_(log), log_level_(config.node().log_level),
      data_dir_(config.entry(Key::data_dir).text),
      is_asked_for_(!config.entry(Key::http_listen).text.empty())
{
    gateway::Settings settings = http_settings(config);
    if (settings.listen.empty()) {
        return;
    }
    // Earlier versions ignored database.rqlite_port, so it must not keep a node from
    // starting.
    const std::string without = "the node runs without HTTP at database.rqlite_port: ";
    if (!is_asked_for_ && has_port(listen, settings.listen)) {
        this->log(DEBROS_LOG_WARN, without + "this is its port for other nodes");
        return;
    }
    bool has_files = !settings.cert_file.empty() || !settings.default_token_file.empty();
    try {
        open(std::move(settings));
    } catch (const gateway::Refusal &refusal) {
        if (is_asked_for_ || (has_files && refusal.error().code != DEBROS_EBUSY)) {
            fail_with(refusal);
        }
        this->log(DEBROS_LOG_WARN, without + refusal.what());
    }
}

NodeHttp::~NodeHttp()
{
    gateway_.reset(); // a chore may write the file
    if (is_started_) {
        ::unlink(url_file(data_dir_).c_str());
    }
}

void NodeHttp::open(gateway::Settings settings)
{
    unsigned wanted = std::min(settings.max_connections, gateway::most_connections);
    unsigned allowed = settings.max_connections = connections_that_fit(wanted);
    has_certificate_ = !settings.cert_file.empty();
    settings.log = [this](debros_log_level level, const std::string &message) {
        log(level, message);
    };
    gateway_ = std::make_unique<gateway::Gateway>(std::move(settings));
    url_ = gateway_->url();
    if (allowed < wanted) {
        log(DEBROS_LOG_WARN, "the limit of open files allows only " +
                                 std::to_string(allowed) + " connections: for " +
                                 std::to_string(wanted) + ", raise it to " +
                                 std::to_string(2 * wanted) + " (ulimit -n)");
    }
}

void NodeHttp::log(debros_log_level level, const std::string &message) const
{
    if (level <= log_level_) {
        log_.write({std::chrono::system_clock::now(), level, "http", "",
                    debros::hide_secrets(message)});
    }
}

void NodeHttp::configure(debros::Config &node) const
{
    if (gateway_) {
        node.http_url = gateway_->advertised_url();
        node.only_dispatch = true;
    }
}

debros::Node &NodeHttp::keep(std::unique_ptr<debros::Node> node)
{
    node_ = std::move(node);
    return *node_;
}

void NodeHttp::start()
{
    if (!gateway_) {
        return;
    }
    try {
        gateway_->start(node_->handle());
    } catch (const gateway::Refusal &refusal) {
        fail_with(refusal);
    }
    is_started_ = true;
    log(DEBROS_LOG_INFO, "listening at " + gateway_->url());
}

void NodeHttp::write_url() const
{
    if (!url_.empty()) {
        write_file(url_file(data_dir_), url_ + "\n");
    } else {
        ::unlink(url_file(data_dir_).c_str());
    }
}

// With a configuration of earlier versions, stdout stays as it was.
std::string NodeHttp::announcement() const
{
    return gateway_ && is_asked_for_ ? "http " + gateway_->url() + "\n" : "";
}

int NodeHttp::serve(Signals &signals, int timeout_ms)
{
    if (!gateway_) {
        return signals.next(timeout_ms);
    }
    gateway_->serve(timeout_ms, signals.fd());
    return signals.next(0);
}

void NodeHttp::reload()
{
    if (gateway_) {
        gateway_->reload();
    }
}

void NodeHttp::run_chore(const std::string &complaint, std::function<void()> work)
{
    if (gateway_) {
        gateway_->run_chore(complaint, std::move(work));
    } else {
        work();
    }
}

void NodeHttp::stop(int timeout_ms)
{
    if (is_started_) {
        gateway_->stop(timeout_ms);
    }
}

} // namespace cli
