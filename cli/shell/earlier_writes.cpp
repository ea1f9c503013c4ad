#include "shell/earlier_writes.hpp"

#include "sqltext/splitter.hpp"

namespace cli
{
namespace
{

bool inserts(const std::string &verb)
{
    return verb == "INSERT" || verb == "REPLACE" || verb == "WITH";
}

bool writes(const std::string &verb)
{
    return inserts(verb) || verb == "UPDATE" || verb == "DELETE";
}

} // namespace

std::vector<std::string> EarlierWrites::filled(std::vector<std::string> transaction) const
{
    bool has_inserted = false;
    bool has_written = false;
    for (auto &sql : transaction) {
        std::string verb = first_keyword(sql);
        if (verb != "CREATE" &&
            has_empty_call(sql)) { // a trigger calls the function later
            sql = fill_counters(sql, counters_, has_inserted, has_written);
        }
        has_inserted = has_inserted || inserts(verb);
        has_written = has_written || writes(verb);
    }
    return transaction;
}

void EarlierWrites::note(const std::vector<std::string> &transaction,
                         const std::vector<debros::Rows> &results)
{
    for (size_t i = 0; i < results.size() && i < transaction.size(); i++) {
        if (writes(first_keyword(transaction[i]))) {
            counters_.note(results[i].last_insert_id, results[i].rows_affected);
        }
    }
}

} // namespace cli
