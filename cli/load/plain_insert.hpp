// A dump has one INSERT for each row. With parameters in the place of its literals,
// SQLite prepares one statement for a whole table.
#pragma once
#include <debros/debros.hpp>

#include <string>
#include <string_view>
#include <vector>

namespace cli
{

struct PlainInsert {
    std::string sql;
    std::vector<debros::Value> params;
};

// Reads `INSERT INTO name VALUES(literal, ...)`. False: the statement has another form.
bool read_plain_insert(PlainInsert &out, std::string_view statement);

} // namespace cli
