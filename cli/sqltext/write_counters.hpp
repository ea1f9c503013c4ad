// last_insert_rowid(), changes() and total_changes(): SQLite keeps their results for each
// connection, but the cluster only for one request.
#pragma once
#include <cstdint>
#include <string>

namespace cli
{

struct WriteCounters {
    std::int64_t last_insert_id = 0;
    std::int64_t changes = 0;
    std::int64_t total_changes = 0;

    // After an INSERT, UPDATE or DELETE. The id is 0 if it has inserted no row.
    void note(std::int64_t id, std::int64_t rows)
    {
        last_insert_id = id != 0 ? id : last_insert_id;
        changes = rows;
        total_changes += rows;
    }
};

// Whether it contains "()". If not, fill_counters() changes nothing.
bool has_empty_call(const std::string &sql);

// Replaces the calls by numbers, unless the statements before it in the same request
// have set the counter.
std::string fill_counters(const std::string &sql, const WriteCounters &counters,
                          bool has_inserted, bool has_written);

} // namespace cli
