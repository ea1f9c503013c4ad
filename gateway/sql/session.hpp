// Looks like one SQLite connection: transactions, savepoints, settings and the id of the
// last row last over several calls, and over several HTTP requests.
#pragma once
#include "gateway/http/exchange.hpp"
#include "gateway/sql/script.hpp"
#include "gateway/sql/statement.hpp"
#include "sqltext/write_counters.hpp"

#include <debros.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace gateway::sql
{

constexpr std::size_t max_savepoints = 4096; // that are open
constexpr std::size_t max_savepoint_name = 255;

struct Options {
    debros_level level = DEBROS_LINEARIZABLE; // of reads outside a transaction
    debros_msec freshness = 0;
    // Of each call. 0: that of the node, and none for a change of the schema.
    debros_msec timeout = 0;
    // A write gets EINVAL with DEBROS_REASON_STATEMENT_WRITES.
    bool only_reads = false;
};

using Counters = cli::WriteCounters;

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
        return tx_.id != 0;
    }
    // The cluster has ended the transaction, and the client has got that error.
    bool is_aborted() const
    {
        return static_cast<bool>(tx_.abort);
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
    using Submit = CallOf<debros_sql>::Submit;

    Error refusal_of(const Text &text) const;
    Outcome refusal_of(const Statement *statements, std::size_t n) const;
    void begin(Exchange &exchange, Begin how, Done done);
    void commit(Exchange &exchange, Done done);
    void set(const Text &text);
    void open_savepoint(Exchange &exchange, const Text &text, Done done);
    bool undoes_all(const Text &text) const;
    void end_savepoint(Exchange &exchange, const Text &text, Done done);
    void run_alone(Exchange &exchange, const Statement &statement, Done done);
    void run_inside(Exchange &exchange, const Statement &statement, Done done);
    void add_settings(unsigned which);
    void add(const Statement &statement);
    // Sends `script_`. `done` gets the results of its statements from `first` on.
    void send(Exchange &exchange, const Submit &submit, std::size_t first, Done done);
    void send_inside(Exchange &exchange, unsigned flags, std::size_t first, Done done);
    void note_error(const Error &error);
    void note_failed_write(const Text &text, const Error &error);
    void note_write(const Text &text, const debros_result &result);
    void forget_transaction();

    std::shared_ptr<Caller> caller_;
    std::string ns_;
    Options options_;
    Counters counters_;
    unsigned settings_; // a bit for each Setting that is on
    Script script_;     // of the running call
    // In SQLite, a transaction is still open after a failed COMMIT.
    bool expects_rollback_ = false;

    // Settings and savepoints go to the leader with the next write. So they work for a
    // reader too, and take no lease.
    struct Transaction {
        debros_tx id = 0;
        Error abort; // why the cluster has ended it
        unsigned unsent_settings = 0;
        std::vector<std::string> savepoints;
        std::size_t n_sent_savepoints = 0;
        bool began_with_savepoint = false;
        bool changes_schema = false;
        bool keeps_child_rows = false; // it has seen PRAGMA foreign_keys = OFF
    } tx_;
};

} // namespace gateway::sql
