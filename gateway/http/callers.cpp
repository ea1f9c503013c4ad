#include "gateway/http/callers.hpp"

#include "gateway/http/call.hpp"
#include "gateway/http/header_text.hpp"
#include "gateway/http/limits.hpp"
#include "gateway/http/setting_file.hpp"

#include <algorithm>

namespace gateway
{
namespace
{

// "": the text is not a token.
std::string peer_of_token(const std::string &token)
{
    char peer[64];
    bool is_token = token.find('\0') == std::string::npos &&
                    debros_http_token_peer(token.c_str(), peer) == 0;
    return is_token ? peer : "";
}

// `asked` is the outcome of the question to the leader.
Error verdict(const Caller &caller, const Error &asked)
{
    if (debros_node_check(caller.node(), nullptr) == 0) {
        return {};
    }
    if (asked && asked.code != DEBROS_EACCES) {
        return {DEBROS_EUNREACHABLE,
                asked.reason == DEBROS_REASON_NO_MAJORITY ? asked.reason : 0,
                "this member does not know the token, and cannot ask the leader: " +
                    asked.message};
    }
    return {DEBROS_EAUTH, DEBROS_REASON_UNKNOWN_KEY,
            "the cluster does not know this token, or it was revoked or has expired: "
            "create one with `debros ns token`"};
}

} // namespace

Callers::Found Callers::find(const std::string &token)
{
    auto cached = known_.find(token);
    if (cached != known_.end()) {
        Found found{cached->second,
                    debros_node_check(cached->second->node(), nullptr) == 0};
        if (!found.is_known) {
            known_.erase(cached);
        }
        return found;
    }
    std::string peer = peer_of_token(token);
    if (peer.empty()) {
        throw Refusal(DEBROS_EAUTH, "this is not a token, which has dbt_ and 32 letters "
                                    "and digits: create one with `debros ns token`");
    }
    auto caller = std::make_shared<Caller>(context_.node, std::move(peer), token);
    if (debros_node_check(caller->node(), nullptr) != 0) {
        return {caller, false};
    }
    if (known_.size() >= max_cached_tokens) {
        known_.erase(known_.begin());
    }
    known_.emplace(token, caller);
    return {caller, true};
}

void Callers::confirm(const std::shared_ptr<Caller> &caller, Done done)
{
    if (waiting_.size() >= 2 * std::size_t{context_.settings.max_connections}) {
        auto has_ended = [](const Waiting &one) { return one.caller.expired(); };
        waiting_.erase(std::remove_if(waiting_.begin(), waiting_.end(), has_ended),
                       waiting_.end());
    }
    waiting_.push_back({caller, std::move(done)});
    ask();
}

// The answer counts only for those that have waited when the question was sent.
void Callers::ask()
{
    std::shared_ptr<Caller> asking;
    for (std::size_t i = 0; !is_asking_ && !asking && i < waiting_.size(); i++) {
        asking = waiting_[i].caller.lock();
    }
    if (!asking) {
        return;
    }
    is_asking_ = true;
    debros_ns question{};
    question.base.timeout = token_question_timeout_ms;
    auto tell = [this, all = std::exchange(waiting_, {})](const debros_ns &,
                                                          const Error &asked) {
        is_asking_ = false;
        for (const Waiting &one : all) {
            if (std::shared_ptr<Caller> caller = one.caller.lock()) {
                one.done(verdict(*caller, asked));
            }
        }
        ask();
    };
    call(context_, asking->node(), debros_whoami, question, std::move(tell));
}

std::string read_token_file(const std::string &path)
{
    std::string text = read_setting_file("http.default_token_file", path);
    std::string token(without_spaces(text));
    if (peer_of_token(token).empty()) {
        throw Refusal(DEBROS_EINVAL, "http.default_token_file: " + path +
                                         " has no token: write the output of `debros ns "
                                         "token` into it");
    }
    return token;
}

} // namespace gateway
