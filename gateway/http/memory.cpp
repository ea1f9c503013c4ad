#include "gateway/http/memory.hpp"

#include "gateway/http/limits.hpp"
#include "gateway/http/refusal.hpp"

#include <algorithm>
#include <utility>

namespace gateway
{
namespace
{

// Whether a key may hold so much, after this part has grown.
bool allows(const Amounts &limits, Part part, const Amounts &total, const Amounts &payer,
            const Amounts &key)
{
    auto left_by_others = [&](const auto &of) {
        return of(limits) - std::min(of(limits), of(total) - of(payer));
    };
    auto is_in_share = [&](const auto &of) {
        std::size_t share = left_by_others(of) / 2;
        return of(payer) <= share && of(key) <= share / 8 * 7;
    };
    if (payer.all > left_by_others([](const Amounts &a) { return a.all; }) / 8 * 7) {
        return false;
    }
    return part == &Amounts::trees ||
           (is_in_share([](const Amounts &a) { return a.all - a.trees; }) &&
            (part == &Amounts::all ||
             is_in_share([part](const Amounts &a) { return a.*part; })));
}

} // namespace

std::size_t Memory::used() const
{
    std::lock_guard<std::mutex> guard(lock_);
    return used_.all;
}

Share::~Share()
{
    release();
}

void Share::release()
{
    change(account_, 0, true);
}

int Share::resize(const SharedAccount &account, std::size_t bytes)
{
    return change(account, bytes, bytes <= bytes_);
}

void Share::force(const SharedAccount &account, std::size_t bytes)
{
    change(account, bytes, true);
}

int Share::change(const SharedAccount &account, std::size_t bytes, bool is_forced)
{
    bytes = bytes > uncounted_bytes ? bytes : 0;
    if (bytes == bytes_) {
        return 0;
    }
    if (!account_) {
        key_name_ = account->payer + ":" + account->key;
        account_ = account;
    }
    Memory &memory = account_->memory;
    std::lock_guard<std::mutex> guard(memory.lock_);
    Amounts &payer = memory.used_by_[account_->payer];
    Amounts &key = memory.used_by_[key_name_];
    Amounts &own = account_->used;
    auto set = [&](std::size_t to) {
        for (Amounts *sum : {&memory.used_, &payer, &key, &own}) {
            sum->*part_ += to - bytes_;
            sum->all += part_ != &Amounts::all ? to - bytes_ : 0;
        }
        return std::exchange(bytes_, to);
    };
    std::size_t before = set(bytes);
    int err = 0;
    if (!is_forced && !allows(memory.limits_, part_, memory.used_, payer, key)) {
        err = allows(memory.limits_, part_, own, own, own) ? DEBROS_EBUSY : DEBROS_ELIMIT;
        set(before);
    }
    if (key.all == 0) {
        memory.used_by_.erase(key_name_);
    }
    if (payer.all == 0) {
        memory.used_by_.erase(account_->payer);
    }
    return err;
}

void Claim::add(std::size_t bytes)
{
    unshared_ += bytes;
    if (unshared_ <= uncounted_bytes || !account_) {
        return;
    }
    if (!share_) {
        share_ = std::make_unique<Share>(part_);
    }
    if (int err = share_->resize(account_, shared_ + unshared_)) {
        throw Refusal(err,
                      "the node has no memory for so many statements and parameters " +
                          std::string(err == DEBROS_EBUSY
                                          ? "now: send fewer, or try again later"
                                          : "in one request: divide it"));
    }
    shared_ += std::exchange(unshared_, 0);
}

} // namespace gateway
