// The one budget of memory of all routes. Any thread may use it.
//
// As in the pools of the library, a namespace gets half of what the others leave. One key
// leaves an eighth of that to the other keys of its namespace.
#pragma once
#include <cstddef>
#include <memory>
#include <mutex>
#include <string>
#include <unordered_map>

namespace gateway
{

// Bodies and decoded requests have limits of their own, so that no stage of a request
// takes the room of the next one.
struct Amounts {
    std::size_t all = 0; // with the three below
    std::size_t bodies = 0;
    std::size_t decoded = 0;
    // Of JSON. A full body needs more than a half. But a tree lives only while it is
    // decoded, and no client can make that last. So it may take seven eighths.
    std::size_t trees = 0;
};
using Part = std::size_t Amounts::*;

class Memory
{
  public:
    explicit Memory(Amounts limits) : limits_(limits)
    {
    }
    std::size_t used() const;

  private:
    friend class Share;

    Amounts limits_;
    mutable std::mutex lock_; // for the members below, and Account::used
    Amounts used_;
    std::unordered_map<std::string, Amounts> used_by_; // payers, and their keys
};

// What one request holds.
struct Account {
    Memory &memory;
    std::string payer; // see debros_node_payer()
    std::string key;
    Amounts used;
};
using SharedAccount = std::shared_ptr<Account>;

// One piece of an account, which is the same in all calls.
class Share
{
  public:
    explicit Share(Part part = &Amounts::all) : part_(part)
    {
    }
    ~Share();
    Share(const Share &) = delete;
    Share &operator=(const Share &) = delete;

    // 0; or nothing has changed. DEBROS_EBUSY: other requests have the room.
    // DEBROS_ELIMIT: the request would not fit without them either.
    int resize(const SharedAccount &account, std::size_t bytes);
    // Also beyond the limit, for memory that is in use already.
    void force(const SharedAccount &account, std::size_t bytes);
    void release();

  private:
    int change(const SharedAccount &account, std::size_t bytes, bool is_forced);

    Part part_;
    SharedAccount account_;
    std::string key_name_; // in `used_by_`
    std::size_t bytes_ = 0;
};

// A share that grows while a request is decoded. Keep it with what it counts.
class Claim
{
  public:
    Claim() = default; // it has no limit
    Claim(SharedAccount account, Part part) : account_(std::move(account)), part_(part)
    {
    }

    // Throws Refusal if there is no room: 503, or 413 if there never is.
    void add(std::size_t bytes);

  private:
    SharedAccount account_;
    Part part_ = nullptr;
    std::unique_ptr<Share> share_;
    std::size_t unshared_ = 0; // the share grows in steps
    std::size_t shared_ = 0;
};

} // namespace gateway
