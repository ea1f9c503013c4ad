#include "gateway/http/byte_pool.hpp"

#include "gateway/http/limits.hpp"

namespace gateway
{

BytePool::Share::~Share()
{
    force(key_, 0);
}

bool BytePool::Share::resize(const std::string &key, std::size_t bytes)
{
    if (bytes > uncounted_bytes && bytes > bytes_) {
        auto own = pool_.used_by_.find(key);
        std::size_t of_key = own == pool_.used_by_.end() ? 0 : own->second;
        std::size_t more = bytes - bytes_;
        if (pool_.used_ + more > pool_.limit_ || of_key + more > pool_.limit_ / 8 * 7) {
            return false;
        }
    }
    force(key, bytes);
    return true;
}

void BytePool::Share::force(const std::string &key, std::size_t bytes)
{
    bytes = bytes > uncounted_bytes ? bytes : 0;
    if (bytes == bytes_) {
        return;
    }
    key_ = key;
    std::size_t &of_key = pool_.used_by_[key];
    of_key = of_key - bytes_ + bytes;
    pool_.used_ = pool_.used_ - bytes_ + bytes;
    bytes_ = bytes;
    if (of_key == 0) {
        pool_.used_by_.erase(key);
    }
}

} // namespace gateway
