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
    session::Earlier earlier;
    for (auto &sql : transaction) {
        session::SharedText text = session::parse(sql);
        sql = text->reads_counters ? fill_counters(*text, counters_, earlier) : sql;
        earlier.note(*text);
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
