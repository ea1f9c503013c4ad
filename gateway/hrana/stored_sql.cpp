#include "gateway/hrana/stored_sql.hpp"

#include "gateway/hrana/limits.hpp"

namespace gateway::hrana
{

sql::SharedText StoredSql::find(std::int32_t id) const
{
    auto found = texts_.find(id);
    return found == texts_.end() ? nullptr : found->second;
}

Error StoredSql::store(std::int32_t id, std::string_view sql)
{
    if (texts_.size() >= max_stored_texts || n_bytes_ + sql.size() > max_stored_bytes) {
        return {DEBROS_ELIMIT, 0,
                "a stream can store " + std::to_string(max_stored_texts) +
                    " texts with " + std::to_string(max_stored_bytes) +
                    " bytes of SQL: remove some with close_sql"};
    }
    const sql::Text &text = *texts_.emplace(id, sql::parse(sql)).first->second;
    n_bytes_ += text.sql.size();
    footprint_ += text.footprint();
    return {};
}

void StoredSql::close(std::int32_t id)
{
    if (sql::SharedText text = find(id)) {
        n_bytes_ -= text->sql.size();
        footprint_ -= text->footprint();
        texts_.erase(id);
    }
}

} // namespace gateway::hrana
