#include "gateway/http/seats.hpp"

#include "gateway/http/refusal.hpp"

#include <algorithm>

namespace gateway
{

void Seats::take(Connection &connection, const std::string &key)
{
    if (!connection.key.empty()) {
        return;
    }
    if (n_taken_ >= context_.settings.max_connections) {
        free_one_for(key);
    }
    std::string copy = key;
    by_key_[key].push_back(&connection);
    connection.key = std::move(copy);
    n_taken_++;
}

void Seats::leave(Connection &connection)
{
    auto found = by_key_.find(std::exchange(connection.key, {}));
    if (found == by_key_.end()) {
        return;
    }
    std::vector<Connection *> &own = found->second;
    own.erase(std::find(own.begin(), own.end(), &connection));
    n_taken_--;
    if (own.empty()) {
        by_key_.erase(found);
    }
}

void Seats::free_one_for(const std::string &key)
{
    auto most = std::max_element(by_key_.begin(), by_key_.end(), [](auto &a, auto &b) {
        return a.second.size() < b.second.size();
    });
    std::string cause = "the node has " + std::to_string(n_taken_) +
                        " HTTP connections: close some, or raise http.max_connections";
    context_.counts.refused_connections++;
    if (Clock::now() >= next_warning_) {
        next_warning_ = Clock::now() + std::chrono::minutes(1);
        context_.log(DEBROS_LOG_WARN, cause + "; the key " + most->first + " has " +
                                          std::to_string(most->second.size()));
    }
    auto own = by_key_.find(key);
    if (most->second.size() < (own == by_key_.end() ? 0 : own->second.size()) + 2) {
        throw Refusal(Error{DEBROS_EBUSY, DEBROS_REASON_QUOTA, cause});
    }
    std::vector<Connection *> &all = most->second;
    auto idle = std::find_if(all.begin(), all.end(),
                             [](const Connection *one) { return one->is_idle(); });
    Connection &loser = idle != all.end() ? **idle : *all.back();
    leave(loser);
    loser.cut();
}

} // namespace gateway
