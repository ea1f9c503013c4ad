// SQLite keeps a temporary table or view for its connection, but the cluster only for its
// transaction. A later statement must not use a real table of the same name instead.
#pragma once
#include "session/text.hpp"

#include <cstddef>
#include <set>
#include <string>
#include <vector>

namespace session
{

// In capitals. Later and longer ones are not remembered.
using LostTables = std::set<std::string>;
constexpr std::size_t max_temp_names = 256;
constexpr std::size_t max_temp_name_bytes = 255;

// Those that one transaction has created and dropped.
class TempTables
{
  public:
    // The name of a lost table that the statement uses, or "".
    std::string lost_in(const Text &text, const LostTables &lost) const;
    // After a statement has succeeded.
    void note(const Text &text, const LostTables &lost, std::size_t n_savepoints);
    void end_savepoints(std::size_t n_left, bool rolls_back);
    void commit(LostTables &lost) const;

  private:
    struct Entry {
        std::string name;
        bool exists;
        std::size_t n_savepoints;
    };

    const Entry *newest(const std::string &name) const;

    std::vector<Entry> entries_;
};

} // namespace session
