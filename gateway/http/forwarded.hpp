// Runs the requests that other members pass on (forward.hpp), with the roles of their
// callers. Members trust each other to have checked the token.
#pragma once
#include "gateway/http/forward_message.hpp"
#include "gateway/http/request.hpp"

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace gateway
{

class Forwarded
{
  public:
    explicit Forwarded(Entrance &entrance);

    // Takes requests from now on.
    void accept();
    // Cancels the requests. Destroy it only when the calls of the context have ended.
    void close();
    bool has_requests() const
    {
        return !running_.empty();
    }

  private:
    class Remote;
    using Name = std::pair<std::string, std::int64_t>; // the member, and its id

    void take(const debros_rpc &accepted);
    void end(const Name &name);
    void send(const Name &name, debros_rpc_id id, std::shared_ptr<std::string> message);
    // For a call that the node has refused, because it has too many.
    void retry(Task task);

    Entrance &entrance_;
    Context &context_;
    std::map<Name, std::shared_ptr<Remote>> running_;
    Call *accepting_ = nullptr;
    bool is_closed_ = false;
    std::vector<Task> retries_;
    Timer retry_;
};

} // namespace gateway
