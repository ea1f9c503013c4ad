// Memory that the requests of all keys share.
#pragma once
#include <cstddef>
#include <string>
#include <unordered_map>

namespace gateway
{

// One key leaves an eighth of it to the others.
class BytePool
{
  public:
    explicit BytePool(std::size_t limit) : limit_(limit)
    {
    }

    // What one request holds.
    class Share
    {
      public:
        explicit Share(BytePool &pool) : pool_(pool)
        {
        }
        ~Share();
        Share(const Share &) = delete;
        Share &operator=(const Share &) = delete;

        // False: there is no room, and nothing has changed. `key` is always the same.
        bool resize(const std::string &key, std::size_t bytes);
        // Also beyond the limit, for memory that is in use already.
        void force(const std::string &key, std::size_t bytes);

      private:
        BytePool &pool_;
        std::string key_;
        std::size_t bytes_ = 0;
    };

  private:
    std::size_t limit_;
    std::size_t used_ = 0;
    std::unordered_map<std::string, std::size_t> used_by_;
};

} // namespace gateway
