// Replaces functions whose results SQLite keeps for each connection. For the user the
// shell is one connection, but each request is a transaction of its own.
#pragma once
#include "session/counters.hpp"

#include <debros/debros.hpp>

#include <string>
#include <vector>

namespace cli
{

class EarlierWrites
{
  public:
    // Replaces last_insert_rowid(), changes() and total_changes() by numbers when they
    // refer to writes before the transaction.
    std::vector<std::string> filled(std::vector<std::string> transaction) const;
    void note(const std::vector<std::string> &transaction,
              const std::vector<debros::Rows> &results);

  private:
    session::Counters counters_;
};

} // namespace cli
