// Completes keywords and the names of the schema, for Tab.
#pragma once
#include <debros/debros.hpp>

#include <string>
#include <vector>

namespace cli
{

class Completer
{
  public:
    std::vector<std::string> complete(const debros::Sql &sql, const std::string &word);
    // Call it when the schema may have changed.
    void forget()
    {
        names_.clear();
    }

  private:
    std::vector<std::string> names_;
};

} // namespace cli
