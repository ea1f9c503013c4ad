// Writes real numbers so that SQLite reads the same bits again. Its quote() writes "Inf",
// drops the sign of a zero, and can miss the last bit of a very small or large number.
#pragma once
#include "sqlite.hpp"

#include <string>

namespace cli
{

class RealLiterals
{
  public:
    explicit RealLiterals(Database &database);

    std::string of(double real);

  private:
    Cursor write_;
    Cursor read_;
};

} // namespace cli
