// The texts that a client has stored in a stream with `store_sql`.
#pragma once
#include "gateway/sql/text.hpp"

#include <cstdint>
#include <map>

namespace gateway::hrana
{

class StoredSql
{
  public:
    // Empty if there is none.
    sql::SharedText find(std::int32_t id) const;
    // The id must be free. ELIMIT: the stream has no room for it.
    Error store(std::int32_t id, std::string_view sql);
    void close(std::int32_t id);

    bool is_empty() const
    {
        return texts_.empty();
    }
    // About the memory that it takes.
    std::size_t footprint() const
    {
        return footprint_;
    }

  private:
    std::map<std::int32_t, sql::SharedText> texts_;
    std::size_t n_bytes_ = 0;
    std::size_t footprint_ = 0;
};

} // namespace gateway::hrana
