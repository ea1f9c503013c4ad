// Drives a session (session/session.hpp) for the HTTP requests of one stream.
#pragma once
#include "gateway/http/exchange.hpp"
#include "gateway/sql/foreign_keys.hpp"
#include "gateway/sql/statement.hpp"
#include "session/session.hpp"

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
    debros_level level = DEBROS_LINEARIZABLE; // see session::Options
    debros_msec freshness = 0;
    // Of each call. 0: that of the node, and none for a change of the schema.
    debros_msec timeout = 0;
    // A write gets EINVAL with DEBROS_REASON_STATEMENT_WRITES.
    bool only_reads = false;
    bool is_of_rqlite = false; // see foreign_keys.hpp
};

using State = session::State;

// It is valid until the function that gets it returns.
struct Outcome {
    Error error; // its message is SQLite's own, without the number of the statement
    // Without an error: one for each statement, also for BEGIN or a setting.
    const debros_result *results = nullptr;
    std::size_t n_results = 0;
    std::size_t failed = 0;  // the statement with the error, from 1; 0: none of them
    std::uint64_t index = 0; // the log entry that it wrote or saw; 0: none
};

// Create it with std::make_shared(). One call runs at a time. `done` runs once, unless
// the client is gone. It runs in a later turn and inside Exchange::guard(), and can make
// the next call. The statements and the bytes of their values must stay valid until
// then.
class Session : public std::enable_shared_from_this<Session>
{
  public:
    using Done = std::function<void(const Outcome &)>;

    // It has the caller and the namespace of this exchange.
    explicit Session(const Exchange &exchange, Options options = {}, State state = {});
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
    // Call it for each request of Hrana. If it writes, or leaves its stream open,
    // this session can use its PRAGMA foreign_keys = OFF.
    void begin_request(bool can_use_off)
    {
        can_use_off_ = can_use_off;
    }
    // Whether close() has work to do.
    bool must_close() const
    {
        return foreign_keys_.last_word().has_value();
    }
    // After roll_back(): lets the cluster remember the last PRAGMA foreign_keys.
    void close(Exchange &exchange, Done done);

    bool in_transaction() const
    {
        return machine_.in_transaction();
    }
    // The cluster has ended the transaction, and the client has got that error.
    bool is_aborted() const
    {
        return machine_.is_aborted();
    }
    // Whether a new session with the same counters and lost tables would differ.
    bool has_state() const
    {
        return machine_.has_state();
    }
    bool is_on(Setting setting) const
    {
        return machine_.is_on(setting);
    }
    // Whether debros_sql_stream() gives the same rows as run(), unless it writes.
    bool can_stream(const Text &text) const;
    debros_level read_level() const
    {
        return options_.level;
    }
    const State &state() const
    {
        return machine_.state();
    }
    void set_counters(const session::Counters &counters)
    {
        machine_.set_counters(counters);
    }
    // Whether the id 0 in the last results is a real one, if they have changed rows.
    bool has_exact_ids() const
    {
        return has_exact_ids_;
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

    bool make_room(Exchange &exchange, const Statement *statements, std::size_t n,
                   const Done &done);
    template <typename Ask, typename Then>
    void ask_machine(Exchange &exchange, const Statement *statements, std::size_t n,
                     Ask ask, Then then);
    void drive_one(Exchange &exchange, session::Step step, const Statement &statement,
                   Done done);
    // `statements` has the values for the texts of the step; null: there are none.
    void drive(Exchange &exchange, session::Step step, const Statement *statements,
               Done done);
    // Sends a statement that the machine does not know. `sql` must stay valid.
    void send_own(Exchange &exchange, const char *sql, Done done);
    void remember(Exchange &exchange, bool is_on, Done done);
    Submit submit_of(const session::Step &step);
    void take(Exchange &exchange, const debros_sql &sent, Error error, const Done &done);
    void roll_back_for(const session::Step &step);

    std::shared_ptr<Caller> caller_;
    std::string ns_;
    Options options_;
    session::Session machine_;
    ForeignKeys foreign_keys_{options_.is_of_rqlite};
    bool can_use_off_ = false;
    bool has_exact_ids_ = false;
    debros_tx tx_ = 0;
    Claim memory_;                       // for the members below
    std::string marked_;                 // the first text of the running call
    session::Step step_;                 // of the running call,
    std::vector<debros_statement> sent_; // and its statements
};

} // namespace gateway::sql
