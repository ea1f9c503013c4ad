// Looks like one SQLite connection: transactions, savepoints, settings and the id of the
// last row last over several calls. It does no I/O, and never sees values or rows. A
// statement goes in, and the calls of the library come out:
//
//     Step step = session.run(parse(sql));
//     for (;;) {
//         if (step.rolls_back) { debros_tx_rollback(); }
//         if (step.action == Action::done) { break; }
//         step = session.next(step, call_the_library(step));
//     }
//
// In a transaction, one statement runs at a time. Outside, calls may overlap.
#pragma once
#include "session/counters.hpp"
#include "session/temp_tables.hpp"
#include "session/text.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace session
{

struct Options {
    // A write gets EINVAL with DEBROS_REASON_STATEMENT_WRITES.
    bool only_reads = false;
    // SQLite ignores PRAGMA foreign_keys = OFF in a transaction. With this option it
    // works until ON or the end of the transaction.
    bool switches_keys_inside = false;
    // BEGIN IMMEDIATE waits for the lease. Otherwise its first statement does.
    bool begin_takes_lease = false;
    // A savepoint goes to the leader at once, so ROLLBACK TO also undoes a write whose
    // answer an interrupt has lost. Otherwise it goes with the next write.
    bool savepoint_takes_lease = false;
    // The result of a write that inserts no row has the id of the last one, not 0.
    bool shows_last_id = false;
    std::size_t max_savepoints = 1000000; // that are open
    std::size_t max_savepoint_name = 65535;
    // Of reads that are not for update. In a transaction it is at least weak.
    debros_level read_level = DEBROS_LINEARIZABLE;
};

constexpr unsigned default_settings = bit_of(Setting::foreign_keys);

// What lasts from one transaction to the next.
struct State {
    Counters counters;
    unsigned settings = default_settings; // a bit for each Setting that is on
    // With switches_keys_inside: a transaction has said OFF, and no ON has followed.
    bool keeps_child_rows = false;
    LostTables lost_tables;
};

struct Error {
    int code = 0;   // DEBROS_E*; 0: there is no error
    int reason = 0; // see debros_reason_code
    std::string message;

    explicit operator bool() const
    {
        return code != 0;
    }
};

// A function of debros.h: debros_sql_run(), debros_tx_begin(), and so on.
enum class Action { done, run, query, exec, describe, tx_begin, tx_run, tx_commit };

// What the driver does next.
class Step
{
  public:
    // First roll back the transaction of the last tx_begin. Nobody has to wait for this.
    bool rolls_back = false;
    Action action = Action::done;

    // ---- A call. Its statements are `before`, and then sql(i) for each of `texts`.
    unsigned flags = 0;              // of tx_begin and tx_run
    std::vector<std::string> before; // they have no values, and nobody wants their rows
    debros_level level = DEBROS_LINEARIZABLE; // of run, query and describe
    // Empty, or all that the caller gave. Then this is the last call, and has their
    // results. A driver may send a single text many times, with different values.
    std::vector<SharedText> texts;
    bool changes_schema = false; // so it may take long
    const std::string &sql(std::size_t i) const;
    std::string repeated_sql; // not empty: it replaces sql(0) after the first time
    // Not null: it gets debros_sql_counters() of the call, before next().
    std::shared_ptr<debros_counters> counters;

    // ---- The end
    Error error;
    bool is_own_error = false; // false: it is the error of the last call
    std::size_t failed = 0;    // the text with the error, from 1; 0: none of them
    // Not null: the result is one row with this column and this value.
    const char *column = nullptr;
    int value = 0;

  private:
    friend class Session;
    void add_mark(std::size_t i, std::string_view mark);

    std::vector<std::string> rewritten_; // by text; missing or empty: it is unchanged
    bool is_begin_ = false;              // if it fails, there is no transaction
    bool is_together_ = false;
    bool undoes_ = false;   // a ROLLBACK TO
    bool releases_ = false; // `before` begins with the RELEASE that has waited
    std::optional<bool> keeps_child_rows_; // at the end of a script
    // What the leader has after `before`. Of a script: the settings at its end.
    unsigned settings_ = 0;
    std::size_t n_savepoints_ = 0;
};

// Of debros_result.
struct Change {
    std::int64_t last_insert_id = 0;
    std::int64_t rows_affected = 0;
};

// How a call has ended. One that could not be made has an error too.
struct Reply {
    Error error;
    std::size_t failed = 0; // of debros_sql, so it counts `before` too
    bool is_open = true;    // debros_tx_is_open() after an error of tx_run
    // For each result after those of `before`; also for that of tx_commit.
    std::vector<Change> changes;
};

class Session
{
  public:
    explicit Session(Options options = {}, State state = {});

    // Runs a statement of any kind. After an error that SQLite would not have, such as a
    // conflict, each statement fails until the transaction is ended. `flags` are those of
    // debros_tx_run().
    Step run(const SharedText &text, unsigned flags = 0);
    // Runs all statements or none in one write, which never conflicts. No transaction
    // may be open. BEGIN, COMMIT and ROLLBACK among them are errors.
    Step run_together(std::vector<SharedText> texts);
    // The same for a script that has its own BEGIN and COMMIT. In a transaction, it runs
    // ordinary statements until one fails.
    Step run_script(std::vector<SharedText> texts, unsigned flags = 0);
    // Done without an error: the statement has no columns and no parameters.
    Step describe(const SharedText &text) const;
    // BEGIN with the flags of debros_tx_begin(). `is_implicit`: the program has not asked
    // for it, so foreign keys can be switched until it changes rows or has a savepoint.
    Step begin(unsigned flags, bool is_implicit = false);
    // The program says BEGIN in an implicit transaction, which goes on.
    void make_explicit()
    {
        tx_.is_implicit = false;
    }
    Step commit();
    // It is done at once, and also succeeds without a transaction.
    Step roll_back();
    Step next(const Step &step, const Reply &reply);

    // While this is set, DROP TABLE runs without foreign keys, whatever the setting is.
    void keep_child_rows(bool keeps)
    {
        keeps_child_rows_ = keeps;
    }

    // A transaction keeps the level with which it has begun.
    void set_read_level(debros_level level)
    {
        options_.read_level = level;
    }

    // Outside a transaction, for a driver that runs a failed call again.
    void set_counters(const Counters &counters)
    {
        state_.counters = counters;
    }

    bool in_transaction() const
    {
        return tx_.is_open;
    }
    bool is_implicit() const
    {
        return tx_.is_implicit;
    }
    // The cluster has ended the transaction, and the caller has got that error.
    bool is_aborted() const
    {
        return static_cast<bool>(tx_.abort);
    }
    const State &state() const
    {
        return state_;
    }
    // Whether a new session with the same counters and lost tables would differ.
    bool has_state() const;
    bool is_on(Setting setting) const;
    // Whether it is a COMMIT, or a RELEASE that works like one.
    bool commits(const Text &text) const;

  private:
    enum class Form { statement, batch, script };

    Error refusal_of(const Text &text) const;
    Step refusal_of(const std::vector<SharedText> &texts, bool is_script) const;
    unsigned settings_for(const std::vector<SharedText> &texts) const;
    Step run_own(const Text &text, bool may_roll_back);
    void set(const Text &text);
    void drop_lost(const Text &text);
    Step call_with(std::vector<SharedText> texts, bool is_script) const;
    void protect_drops(Step &step) const;
    void mark_counters(Step &step, bool is_autocommit) const;
    Step run_alone(std::vector<SharedText> texts, Form form) const;
    Step run_inside(std::vector<SharedText> texts, unsigned flags);
    Step call_inside() const;
    void add_release(Step &step) const;
    void add_savepoints(Step &step) const;
    Step open_savepoint(const Text &text);
    bool names_transaction(const Text &text) const;
    Step begin_again(const Text &text);
    Step end_savepoint(const Text &text);
    void forget_transaction();
    bool take_counters(const Step &step);
    void doubt_counters(const Step &step, const Reply &reply);
    void note_changes(const Step &step, const Reply &reply);
    void after_alone(const Step &step, const Reply &reply);
    Step after_begin(const Step &step, const Reply &reply);
    Step after_inside(const Step &step, const Reply &reply);
    Step after_commit(const Step &step, const Reply &reply);

    Options options_;
    State state_;
    bool keeps_child_rows_ = false;
    // In SQLite, a transaction is still open after a failed COMMIT.
    bool expects_rollback_ = false;

    // Settings and savepoints go to the leader with the next write. So they work for a
    // reader too, and take no lease.
    struct Transaction {
        bool is_open = false;
        bool is_implicit = false;
        Error abort; // why the cluster has ended it
        unsigned sent_settings = default_settings;
        std::vector<std::string> savepoints;
        std::size_t n_sent_savepoints = 0;
        // The leader still has the savepoints behind those. A commit ends them too.
        bool owes_release = false;
        bool began_with_savepoint = false;
        bool changes_schema = false;
        bool keeps_child_rows = false; // it has seen PRAGMA foreign_keys = OFF
        bool has_keys_off = false;     // see switches_keys_inside
        TempTables temp_tables;
        Earlier earlier;
        bool hides_id = false; // only the leader knows the id of the last row
        Counters before;
    } tx_;
};

} // namespace session
