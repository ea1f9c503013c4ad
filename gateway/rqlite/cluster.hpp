// /status and /nodes. Any role may ask, so they show members, but nothing of namespaces.
#pragma once
#include "gateway/http/exchange.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace gateway::rqlite
{

class Cluster
{
  public:
    explicit Cluster(Context &context) : context_(context)
    {
    }
    void answer_status(Exchange &exchange);
    void answer_nodes(Exchange &exchange);

  private:
    struct Member {
        std::string id;
        std::string address;
        std::string url;
        bool is_voter = false;
        bool is_connected = false;
        std::uint64_t rtt_us = 0;
    };

    // All requests that wait share one round of questions.
    void look(Exchange &exchange, std::function<void(Exchange &)> answer);
    void take_status(const debros_status &status);
    void take_members(const debros_cluster &result);
    void ask_peers();
    void take_peers(const debros_net &result);
    void answer_all(const Error &error);
    std::string status_text() const;
    std::string nodes_text(const Target &target) const;

    Context &context_;
    std::vector<std::function<void(const Error &)>> waiting_;
    debros_status status_{}; // only its numbers
    std::string id_;
    std::string leader_;
    // Without a leader: those of its last answer, or only this node.
    std::vector<Member> members_;
};

} // namespace gateway::rqlite
