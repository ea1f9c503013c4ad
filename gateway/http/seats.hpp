// Divides http.max_connections between the keys. A connection takes a seat when it first
// shows a token.
#pragma once
#include "gateway/http/connection.hpp"
#include "gateway/http/context.hpp"

#include <string>
#include <unordered_map>
#include <vector>

namespace gateway
{

class Seats
{
  public:
    explicit Seats(Context &context) : context_(context)
    {
    }

    // If all are taken, the key with the most loses a connection, unless the new one
    // would then have more. Throws Refusal.
    void take(Connection &connection, const std::string &key);
    // It need not have a seat.
    void leave(Connection &connection);

  private:
    void free_one_for(const std::string &key);

    Context &context_;
    std::unordered_map<std::string, std::vector<Connection *>> by_key_;
    std::size_t n_taken_ = 0;
    Clock::time_point next_warning_;
};

} // namespace gateway
