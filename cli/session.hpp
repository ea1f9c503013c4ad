// A client that is connected to the target of a command.
#pragma once
#include "config/config.hpp"
#include "options.hpp"
#include "target.hpp"

#include <debros/debros.hpp>

namespace cli
{

// Logs to stderr at LOG_LEVEL; without LOG_LEVEL there is no log.
void configure_log(debros::Config &config);

class Session
{
  public:
    // Connects. Throws Failure with a message for people.
    Session(const Target &target, const ClientSettings &settings);
    // Another member serves it while the node of a folder is down, except at level none.
    explicit Session(const Options &options);
    // For a command about the node itself.
    static Session with_this_node(const Options &options);

    debros::Node &node()
    {
        return node_;
    }
    debros::Sql sql(const std::string &ns) const
    {
        return node_.ns(ns).sql();
    }

  private:
    debros::Node node_;
};

// The configuration of the client; with an empty target it has no member.
debros::Config client_config(const Target &target, const ClientSettings &settings);

// The configured values; --timeout replaces the time limit for requests.
ClientSettings client_settings(const Options &options);

} // namespace cli
