// Copies a SQLite database into a namespace. The rows first go to tables with temporary
// names. One transaction at the end renames all of them, so that nobody sees an
// incomplete copy. Keys and values are written just before it.
#pragma once
#include "load/load_script.hpp"
#include "sqlite.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace cli
{

struct Loaded {
    size_t tables = 0;
    std::uint64_t rows = 0;
    std::uint64_t keys = 0;
    std::uint64_t index = 0; // log index of the last transaction
};

struct LoadOptions {
    bool append; // adds rows to a table that exists
    bool with_keys;
    std::chrono::milliseconds timeout; // of each transaction
    AskedNames asked{};
    bool replace = false;      // the last transaction drops all other tables and views
    bool may_be_empty = false; // a source without tables is no error
    bool *has_remains = nullptr; // is set if it could not undo its work after an error
};

// After an error it undoes its work, except for writes with an unknown outcome. Throws
// Failure and debros::Error.
Loaded load(debros::Node &node, const std::string &ns, Database &source,
            const LoadOptions &options);

} // namespace cli
