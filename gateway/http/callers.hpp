// Finds the caller of a token. It remembers the key of a token, but never its roles.
#pragma once
#include "gateway/http/caller.hpp"
#include "gateway/http/context.hpp"
#include "gateway/http/refusal.hpp"

#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

namespace gateway
{

class Callers
{
  public:
    explicit Callers(Context &context) : context_(context)
    {
    }

    struct Found {
        std::shared_ptr<Caller> caller;
        bool is_known; // by this member; else confirm() decides
    };
    // Throws Refusal if the text is not a token.
    Found find(const std::string &token);

    // Asks the leader, because this member may not have the newest grants yet. All
    // unknown tokens share one question at a time. The request can end before `done`.
    using Done = std::function<void(const Error &)>;
    void confirm(const std::shared_ptr<Caller> &caller, Done done);

  private:
    struct Waiting {
        std::weak_ptr<Caller> caller;
        Done done;
    };
    void ask();

    Context &context_;
    std::unordered_map<std::string, std::shared_ptr<Caller>> known_;
    std::vector<Waiting> waiting_; // for the next question
    bool is_asking_ = false;
};

// The token in a file. Throws Refusal.
std::string read_token_file(const std::string &path);

} // namespace gateway
