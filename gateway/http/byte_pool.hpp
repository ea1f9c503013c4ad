// Memory that the requests of all keys share.
#pragma once
#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>

namespace gateway
{

// One key leaves an eighth of it to the others.
class BytePool
{
  public:
    // What it holds also counts in `whole`.
    explicit BytePool(std::size_t limit, BytePool *whole = nullptr)
        : limit_(limit), whole_(whole)
    {
    }
    std::size_t used() const
    {
        return used_;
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
        void release();

      private:
        BytePool &pool_;
        std::string key_;
        std::size_t bytes_ = 0;
    };

  private:
    bool has_room(const std::string &key, std::size_t more) const;

    std::size_t limit_;
    BytePool *whole_;
    std::size_t used_ = 0;
    std::unordered_map<std::string, std::size_t> used_by_;
};

// A share that grows while a request is decoded. Keep it with what it counts.
class Claim
{
  public:
    Claim() = default; // it has no limit
    // `key` must exist at each add().
    Claim(BytePool &pool, const std::string &key) : pool_(&pool), key_(&key)
    {
    }

    // Throws Refusal (503) if there is no room.
    void add(std::size_t bytes);

  private:
    BytePool *pool_ = nullptr;
    const std::string *key_ = nullptr;
    std::unique_ptr<BytePool::Share> share_;
    std::size_t unshared_ = 0; // the share grows in steps
    std::size_t shared_ = 0;
};

} // namespace gateway
