// The node processes of `debros dev`.
#pragma once
#include "process/dev_http.hpp"
#include "process/signals.hpp"
#include "session.hpp"

#include <memory>
#include <string>
#include <vector>

#include <sys/types.h>

namespace cli
{

struct DevArgs {
    unsigned nodes = 3;
    std::string data_dir = "data/dev";
    unsigned base_port = 0; // 0: the kernel chooses the ports
    bool open = false;
    std::string config; // the nodes' configuration file; "": none
    std::string http;   // HOST:PORT of the first node; "": no HTTP
};

// Thrown by start() when a signal asks to stop.
struct Interrupted {
};

class DevCluster
{
  public:
    DevCluster(const DevArgs &args, const Configuration &config, Signals &signals);
    ~DevCluster(); // kills the processes that stop() has left

    // Starts the nodes in DIR, adds missing ones, and waits until all answer. Throws
    // Failure or Interrupted.
    void start();
    // Reports nodes that end, until a signal arrives.
    void watch();
    // Sends SIGTERM to all, and SIGKILL to those that still run after 10 s.
    void stop();

    size_t size() const
    {
        return members_.size();
    }
    std::string dir(size_t i) const
    {
        return members_[i].dir;
    }
    // The URLs of the nodes and of the console; "" without HTTP.
    std::string http_lines() const;

  private:
    struct Member {
        std::string dir;
        pid_t pid = 0; // 0: not running
        bool joined = false;
        std::unique_ptr<Session> session{};
        std::string url{};
    };

    void add_members();
    std::vector<std::string> node_args(const Member &member) const;
    std::string restart_command(const Member &member) const;
    void launch(Member &member, const std::string &invite);
    void await_pid(Member &member);
    std::vector<std::string> invites(size_t count);
    bool answers(Member &member, bool &votes);
    void await_all();
    bool grant_tokens();
    void await_http();
    void pause(int ms);
    bool reap(bool starting);
    bool running() const;

    DevArgs args_;
    Signals &signals_;
    std::vector<Member> members_;
    DevHttp http_;
};

} // namespace cli
