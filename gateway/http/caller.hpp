// The key of a token, with a handle of the node that has the roles of this key.
#pragma once
#include <debros.h>

#include <string>

namespace gateway
{

class Caller
{
  public:
    Caller(debros_node *member, std::string peer, std::string token); // throws Refusal
    ~Caller();
    Caller(const Caller &) = delete;
    Caller &operator=(const Caller &) = delete;

    debros_node *node() const
    {
        return node_;
    }
    // Two objects can have the same key: compare this, not their addresses.
    const std::string &peer() const
    {
        return peer_;
    }
    // A secret. The process of a backup or a load needs it for its key.
    const std::string &token() const
    {
        return token_;
    }

  private:
    std::string peer_;
    std::string token_;
    debros_node *node_ = nullptr;
};

} // namespace gateway
