// Looks like one SQLite connection: transactions, savepoints, settings and the id of the
// last row last over several calls, and over several HTTP requests.
#pragma once
#include "gateway/http/exchange.hpp"
#include "gateway/sql/statement.hpp"

#include <debros.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace gateway::sql
{

struct Options {
    debros_level level = DEBROS_LINEARIZABLE; // of reads outside a transaction
    debros_msec freshness = 0;
    // Of each call. 0: that of the node, and none for a change of the schema.
    debros_msec timeout = 0;
    // A write gets EINVAL with DEBROS_REASON_STATEMENT_WRITES.
    bool only_reads = false;
};

// What SQLite counts for each connection.
struct Counters {
    std::int64_t last_insert_id = 0;
    std::int64_t changes = 0;
    std::int64_t total_changes = 0;
};

// It is valid until the function that gets it returns.
struct Outcome {
    Error error; // its message is SQLite's own, without the number of the statement
    // Without an error: one for each statement, also for BEGIN or a setting.
    const debros_result *results = nullptr;
    std::size_t n_results = 0;
    std::size_t failed = 0;  // the statement with the error, from 1; 0: none of them
    std::uint64_t index = 0; // the log entry that it wrote or saw; 0: none
};

// Create it with std::make_shared(). One call runs at a time. `done` runs exactly once,
// in a later turn and inside Exchange::guard(), and can make the next call. The
// statements and the bytes of their values must stay valid until then.
class Session : public std::enable_shared_from_this<Session>
{
  public:
    using Done = std::function<void(const Outcome &)>;

    // It has the caller and the namespace of this exchange.
    explicit Session(const Exchange &exchange, Options options = {},
                     Counters counters = {});
    ~Session(); // rolls back
    Session(const Session &) = delete;
    Session &operator=(const Session &) = delete;

    // Runs a statement of any kind. After an error that SQLite would not have, such as a
    // conflict, each statement fails until the transaction is ended.
    void run(Exchange &exchange, const Statement &statement, Done done);
    // Runs all statements or none, outside a transaction. If one of them writes, this is
    // one request, which never conflicts. Otherwise they read one snapshot, which a
    // reader may do too. BEGIN, COMMIT and ROLLBACK among them are errors.
    void run_together(Exchange &exchange, const Statement *statements, std::size_t n,
                      Done done);
    // The results are those of debros_sql_describe().
    void describe(Exchange &exchange, const SharedText &text, Done done);
    // Ends the transaction, if there is one. No call may be running.
    void roll_back();

    bool in_transaction() const
    {
        return tx_ != 0 || is_aborted_;
    }
    // Whether a new session with the same counters would behave differently.
    bool has_state() const;
    bool is_on(Setting setting) const;
    // Whether debros_sql_stream() gives the same rows as run(), unless it writes.
    bool can_stream(const Text &text) const;
    const Counters &counters() const
    {
        return counters_;
    }
    const std::shared_ptr<Caller> &caller() const
    {
        return caller_;
    }
    const std::string &ns() const
    {
        return ns_;
    }

  private:
    Context &context_;
    std::shared_ptr<Caller> caller_;
    std::string ns_;
    Options options_;
    Counters counters_;
    debros_tx tx_ = 0;
    bool is_aborted_ = false;
};

} // namespace gateway::sql
