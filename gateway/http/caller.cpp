#include "gateway/http/caller.hpp"

#include "gateway/http/refusal.hpp"

#include <utility>

namespace gateway
{

Caller::Caller(debros_node *member, std::string peer, std::string token)
    : peer_(std::move(peer)), token_(std::move(token))
{
    if (int err = debros_node_as(member, peer_.c_str(), &node_)) {
        throw Refusal(err, "the node cannot act for the key " + peer_ + ": " +
                               debros_strerror(err));
    }
}

Caller::~Caller()
{
    debros_node_destroy(node_);
}

} // namespace gateway
