// The streams that have state wait in a table between two requests. Their batons are
// random, and work once.
#pragma once
#include "gateway/hrana/baton.hpp"
#include "gateway/hrana/stored_sql.hpp"
#include "gateway/sql/session.hpp"

#include <memory>
#include <string>
#include <unordered_map>
#include <unordered_set>

namespace gateway::hrana
{

// The refusal of a baton, with the code STREAM_EXPIRED.
class Expired : public Refusal
{
  public:
    // A browser or a proxy can send a request twice, and its caller does not know that.
    static constexpr const char *outcome =
        "the stream has expired. Its transaction is not committed, unless this request "
        "was sent twice: then the first copy may have run. ";

    explicit Expired(std::string message)
        : Refusal(DEBROS_ESTATE, std::move(message), 400)
    {
    }
};

class Stream;

// What streams with state take, in total and for each key.
struct Usage {
    struct Amount {
        std::size_t n_streams = 0;
        std::size_t stored_bytes = 0;
    };
    Amount total;
    std::unordered_map<std::string, Amount> of_key;
    std::unordered_set<const Stream *> streams;
    Task on_release; // can be empty
};

class Stream
{
  public:
    Stream(const Exchange &exchange, sql::State state);
    ~Stream();
    Stream(const Stream &) = delete;
    Stream &operator=(const Stream &) = delete;

    bool has_state() const
    {
        return session->has_state() || !stored.is_empty() ||
               !fits_baton(session->state());
    }
    // From now on it counts, with so much stored SQL. Throws Refusal at a limit.
    void reserve(const std::shared_ptr<Usage> &usage, std::size_t stored_bytes);

    const std::shared_ptr<sql::Session> session;
    StoredSql stored;
    const Clock::time_point opened = Clock::now();
    bool has_just_begun = false; // its last statement has begun a transaction

  private:
    void release();

    std::shared_ptr<Usage> usage_; // empty while it does not count
    std::size_t stored_bytes_ = 0;
    SharedAccount account_; // of its first request
    Share memory_;
};

class Streams
{
  public:
    explicit Streams(Context &context) : context_(context)
    {
    }

    // The stream of a baton, or a new one. It changes nothing. Throws Expired.
    std::shared_ptr<Stream> find(const Exchange &exchange, std::string_view baton) const;
    // Makes room for a stream that can have state after its request. Throws Refusal.
    void reserve(Stream &stream, std::size_t stored_bytes);
    // The baton does not work any more.
    void forget(std::string_view baton);
    // At the end of a request: returns the next baton.
    std::string put(std::shared_ptr<Stream> stream);

    // These four are about the streams for which room is reserved.
    std::size_t count() const
    {
        return usage_->total.n_streams;
    }
    // Whether their number allows one more of this key.
    bool has_place(const std::string &key) const;
    bool has_transactions(Clock::time_point opened_before) const;
    // The task runs whenever one of them ends.
    void on_release(Task task)
    {
        usage_->on_release = std::move(task);
    }

    // Logs the end of a transaction of which no client will hear, at most once a minute.
    void warn_of_rollback(const Stream &stream, const char *why);

    // For a cursor, which sends its baton before its end. The baton works after
    // put_as(). Without that, call forget().
    std::string promise();
    void put_as(const std::string &baton, std::shared_ptr<Stream> stream);

  private:
    struct Waiting {
        explicit Waiting(Loop &loop) : expiry(loop)
        {
        }
        std::shared_ptr<Stream> stream; // empty while it is only promised
        Timer expiry;
    };

    Context &context_;
    Clock::time_point next_warning_;
    std::shared_ptr<Usage> usage_ = std::make_shared<Usage>();
    std::unordered_map<std::string, Waiting> waiting_;
};

} // namespace gateway::hrana
