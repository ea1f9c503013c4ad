#include "load/dumped_keys.hpp"

#include <iostream>

namespace cli
{

const char *const key_tables =
    "CREATE TABLE _debros_kv(key BLOB PRIMARY KEY, value BLOB NOT NULL, "
    "deadline INTEGER);\n"
    "CREATE TABLE _debros_kv_clock(ms INTEGER NOT NULL);\n"
    "INSERT INTO _debros_kv_clock VALUES(0);\n";

bool DumpedKeys::leave_out(std::string_view statement)
{
    std::string_view tables = key_tables;
    if (statement == tables.substr(0, tables.find(';'))) {
        std::cerr << "debros: warning: this command leaves out the keys and values of "
                     "the dump: `debros load` reads them\n";
        are_next_ = true;
        return true;
    }
    are_next_ = are_next_ && (statement.rfind("INSERT INTO _debros_kv", 0) == 0 ||
                              statement.rfind("CREATE TABLE _debros_kv", 0) == 0);
    return are_next_;
}

} // namespace cli
