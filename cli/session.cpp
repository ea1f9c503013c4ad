#include "session.hpp"

#include "config/config_args.hpp"
#include "errors.hpp"
#include "files.hpp"
#include "output/terminal.hpp"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <iostream>

#include <fcntl.h>
#include <unistd.h>

namespace cli
{
namespace
{

void write_log(const debros::LogRecord &record)
{
    auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(
                  record.time.time_since_epoch())
                  .count();
    std::time_t seconds = ms / 1000;
    tm utc{};
    char date[32];
    gmtime_r(&seconds, &utc);
    std::strftime(date, sizeof date, "%Y-%m-%dT%H:%M:%S", &utc);
    std::fprintf(stderr, "%s.%03lldZ %s %s: %s\n", date,
                 static_cast<long long>(ms % 1000), debros_log_level_name(record.level),
                 std::string(record.module).c_str(),
                 escaped_line(record.message).c_str());
}

Failure connect_failure(const Target &target, const debros::Error &error)
{
    std::string where = target.address;
    int code = exit_code(error.err());
    if (!target.code.empty()) { // it is a secret, so the message does not repeat it
        return Failure(code, "connecting with the access code: " + describe(error));
    }
    switch (error.err()) {
    case DEBROS_EUNREACHABLE:
    case DEBROS_ETIMEDOUT:
        if (target.dir.empty()) {
            return Failure(code, "no node answers at " + where + ": is it running? (" +
                                     describe(error) + ")");
        }
        if (error.reason() != DEBROS_REASON_CONNECTION_REFUSED && target.may_fall_back) {
            return Failure(code, "neither the node of " + target.dir +
                                     " nor another member serves this client: " +
                                     describe(error));
        }
        if (error.reason() != DEBROS_REASON_CONNECTION_REFUSED) {
            return Failure(code, "the node of " + target.dir +
                                     " does not serve this client: " +
                                     describe(error));
        }
        return Failure(code, "the node of " + target.dir + " does not answer at " +
                                 where + "; " + start_hint(target.dir));
    case DEBROS_EACCES:
        return Failure(
            code, where + " refused " +
                      (target.identity.empty() ? std::string("a client without a key")
                                               : "the key " + target.identity) +
                      ": " + describe(error) +
                      "; select an admin key with --identity" +
                      (target.dir.empty() ? " or DEBROS_IDENTITY" : ""));
    default:
        return Failure(code, "connecting to " + where + ": " + describe(error));
    }
}

Target any_member(const Options &options)
{
    Target target = resolve_target(options);
    target.may_fall_back = !target.dir.empty() && options.level != "none" &&
                           exists(target.dir + "/members.info");
    return target;
}

// A node puts /dev/null in the place of a closed stdin, which would then read as empty.
debros::Node new_node(const debros::Config &config)
{
    if (::fcntl(STDIN_FILENO, F_GETFD) < 0) {
        (void)::open("/dev/null", O_WRONLY | O_CLOEXEC); // reads still fail
    }
    return debros::Node(config);
}

} // namespace

void configure_log(debros::Config &config)
{
    std::string text = environment("LOG_LEVEL");
    if (text.empty()) { // the command itself reports the failure
        return;
    }
    if (auto level = read_log_level(text)) {
        config.log_level = *level;
        config.log = write_log;
    } else {
        std::cerr << "debros: warning: LOG_LEVEL: " << unknown_log_level(text) << "\n";
    }
}

ClientSettings client_settings(const Options &options)
{
    (void)parse_format(options.format); // after a write, it would be too late
    ClientSettings settings =
        client_configuration(options.config, options.assigned).client();
    settings.strict_names = options.strict_names;
    if (!options.timeout.empty()) {
        settings.request_timeout = parse_duration(options.timeout, "--timeout");
        settings.connect_timeout =
            std::min(settings.connect_timeout, settings.request_timeout);
    }
    return settings;
}

// Longer than the 3 s that a member may need to find out that it does not know this key.
const std::chrono::seconds connect_patience{5};

debros::Config client_config(const Target &target, const ClientSettings &settings)
{
    debros::Config config = settings;
    config.client = true;
    config.callback_thread = false;
    if (!target.address.empty()) {
        config.bootstrap = {target.may_fall_back ? target.dir : target.address};
        if (!target.may_fall_back && !target.loopback.empty()) {
            config.bootstrap.push_back(target.loopback);
        }
    }
    config.identity_path = target.identity;
    config.invite = target.code;
    // A person waits for the result, so the command does not wait as long for a node that
    // is down as a program would.
    config.connect_timeout = settings.connect_timeout.count() != 0
                                 ? settings.connect_timeout
                                 : connect_patience;
    configure_log(config);
    return config;
}

Session::Session(const Target &target, const ClientSettings &settings)
    : node_(new_node(client_config(target, settings)))
{
    auto started =
        node_.start()
            .timeout(time_to_start(settings.request_timeout, settings.connect_timeout))
            .wait();
    if (!started) {
        throw connect_failure(target, started.error());
    }
}

Session::Session(const Options &options)
    : Session(any_member(options), client_settings(options))
{
}

Session Session::with_this_node(const Options &options)
{
    return Session(resolve_target(options), client_settings(options));
}

} // namespace cli
