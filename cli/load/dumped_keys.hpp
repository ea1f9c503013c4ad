// A dump has the keys of its namespace in the same tables as a backup. So sqlite3 reads
// it, and `debros restore` reads the database that sqlite3 makes of it.
#pragma once
#include <string>
#include <string_view>

namespace cli
{

// The statements that create the tables. The clock is 0, so a deadline is the time to
// live in milliseconds.
extern const char *const key_tables;

// SQL cannot write keys. So the commands that send a script as it is leave them out.
class DumpedKeys
{
  public:
    // Call it for each statement of a script. True: it belongs to the keys of a dump.
    // Says so on stderr, once for each dump.
    bool leave_out(std::string_view statement);

  private:
    bool are_next_ = false;
};

} // namespace cli
