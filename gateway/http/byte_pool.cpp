#include "gateway/http/byte_pool.hpp"

#include "gateway/http/limits.hpp"
#include "gateway/http/refusal.hpp"

#include <utility>

namespace gateway
{

bool BytePool::has_room(const std::string &key, std::size_t more) const
{
    for (const BytePool *pool = this; pool != nullptr; pool = pool->whole_) {
        auto own = pool->used_by_.find(key);
        std::size_t of_key = own == pool->used_by_.end() ? 0 : own->second;
        if (pool->used_ + more > pool->limit_ || of_key + more > pool->limit_ / 8 * 7) {
            return false;
        }
    }
    return true;
}

BytePool::Share::~Share()
{
    release();
}

void BytePool::Share::release()
{
    force(key_, 0);
}

bool BytePool::Share::resize(const std::string &key, std::size_t bytes)
{
    if (bytes > uncounted_bytes && bytes > bytes_ &&
        !pool_.has_room(key, bytes - bytes_)) {
        return false;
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
    for (BytePool *pool = &pool_; pool != nullptr; pool = pool->whole_) {
        pool->used_by_.try_emplace(key); // it can throw, so no sum has changed yet
    }
    for (BytePool *pool = &pool_; pool != nullptr; pool = pool->whole_) {
        std::size_t &of_key = pool->used_by_[key];
        of_key = of_key - bytes_ + bytes;
        pool->used_ = pool->used_ - bytes_ + bytes;
        if (of_key == 0) {
            pool->used_by_.erase(key);
        }
    }
    bytes_ = bytes;
}

void Claim::add(std::size_t bytes)
{
    unshared_ += bytes;
    if (unshared_ <= uncounted_bytes || pool_ == nullptr) {
        return;
    }
    if (!share_) {
        share_ = std::make_unique<BytePool::Share>(*pool_);
    }
    if (!share_->resize(*key_, shared_ + unshared_)) {
        throw Refusal(DEBROS_EBUSY, "the node has no memory for so many statements and "
                                    "parameters now: send fewer, or try again later");
    }
    shared_ += std::exchange(unshared_, 0);
}

} // namespace gateway
