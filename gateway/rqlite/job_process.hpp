// The process of one backup or load: see job_protocol.hpp.
#pragma once
#include "gateway/http/context.hpp"
#include "gateway/http/refusal.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <sys/types.h>

namespace gateway::rqlite
{

class JobProcess
{
  public:
    // The error has the text of the process also after a success. It may destroy this.
    using Ended = std::function<void(const Error &)>;

    // Starts it. `args` stand after the command. Throws Refusal.
    JobProcess(Context &context, std::vector<std::string> args, const std::string &token,
               Ended ended);
    // A process that still runs takes back what it has written, and ends by itself.
    ~JobProcess();
    JobProcess(const JobProcess &) = delete;
    JobProcess &operator=(const JobProcess &) = delete;

    // Asks it to end early.
    void stop() const;

  private:
    void read_answer();
    void collect();

    Context &context_;
    Ended ended_;
    Timer next_look_;
    int socket_ = -1;
    // The disk thread sets it before the socket can close. 0: it has not started.
    std::shared_ptr<std::atomic<pid_t>> pid_ = std::make_shared<std::atomic<pid_t>>(0);
    std::string answer_;
};

} // namespace gateway::rqlite
