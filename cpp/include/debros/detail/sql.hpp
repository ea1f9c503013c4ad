// SQL in one namespace, and transactions.
#pragma once
#include "operation.hpp"
#include "value.hpp"

#include <chrono>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace debros
{

// Which earlier acknowledged writes a query must see; see debros_level.
enum class Level {
    linearizable = DEBROS_LINEARIZABLE, // all of them
    none = DEBROS_NONE, // those that this node has; they may be old
    // those that the leader has, without checking that it is still the leader
    weak = DEBROS_WEAK,
    strong = DEBROS_STRONG, // all of them, ensured by a log entry
    automatic = DEBROS_AUTO // weak on a voter, otherwise none
};

// When a transaction takes the lease on the writer, so that other writes wait for it.
enum class TxMode {
    read_write = 0,                  // never: it may conflict
    read_only = DEBROS_TX_READ_ONLY, // never: it cannot write
    deferred = DEBROS_TX_DEFERRED,   // at its first write
    immediate = DEBROS_TX_IMMEDIATE, // at its first statement
    // at its first write; the reads before that are outside the transaction
    read_committed = DEBROS_TX_READ_COMMITTED
};

// How often Sql::transaction() runs a function at most, by default.
inline constexpr unsigned tx_attempts = 50;

// What a statement takes and returns: see debros_sql_describe().
struct Description {
    std::vector<std::string> columns;
    std::vector<std::string> types;  // as declared; "" for an expression
    std::vector<std::string> params; // such as ":id" or "?2"; "" for a plain ?
    bool is_read_only = false;
    bool is_explain = false;
};

namespace detail
{

// Owns all data that a debros_sql points to.
struct SqlInputs {
    std::string ns;
    std::vector<Statement> statements;
    Level level;
    std::chrono::milliseconds freshness{0};
    Array<debros_value> values{};
    Array<debros_statement> views{};

    void fill(debros_sql &req)
    {
        std::size_t n_values = 0;
        for (const Statement &statement : statements) {
            n_values += statement.params.size();
        }
        debros_value *value = values.make(n_values);
        debros_statement *view = views.make(statements.size());
        req.ns = c_text(ns);
        req.statements = view;
        req.n_statements = statements.size();
        for (const Statement &statement : statements) {
            *view++ = to_c(statement, value);
            value += statement.params.size();
        }
        req.level = static_cast<debros_level>(level);
        req.freshness = to_msec(freshness, "freshness");
    }
};

inline std::vector<Rows> read_results(const debros_sql &req)
{
    std::vector<Rows> results(req.n_results);
    for (std::size_t i = 0; i < req.n_results; i++) {
        results[i] = from_c(req.results[i], req.index);
    }
    return results;
}

inline Rows read_rows(const debros_sql &req)
{
    return req.n_results ? from_c(req.results[0], req.index) : Rows{};
}

inline Description read_description(const debros_sql &req)
{
    Rows rows = read_rows(req);
    Description out{std::move(rows.columns), std::move(rows.types), {}};
    const debros_result &params = req.results[1];
    out.params.resize(params.n_rows);
    for (std::size_t i = 0; i < params.n_rows; i++) {
        if (params.cells[i].type == DEBROS_TEXT) {
            const debros_bytes &name = params.cells[i].as.bytes;
            out.params[i].assign(name.data, name.data + name.len);
        }
    }
    out.is_read_only = req.results[2].cells[0].as.integer != 0;
    out.is_explain = req.results[2].cells[1].as.integer != 0;
    return out;
}

} // namespace detail

class Transaction;
class Stream; // stream.hpp
class Tx;     // tx.hpp

// It is cheap to copy and must not outlive its node.
class Sql
{
  public:
    Sql(debros_node *node, std::string ns) : node_(node), ns_(std::move(ns))
    {
    }

    // Runs one statement in a transaction of its own.
    template <typename... Params>
    Operation<Rows> exec(std::string sql, Params &&...params) const
    {
        return call<Rows, detail::read_rows>(
            debros_sql_exec, {Statement(std::move(sql), {Value(params)...})});
    }
    // Runs all statements as one transaction and returns a result for each.
    Operation<std::vector<Rows>> exec(std::vector<Statement> statements) const
    {
        return call<std::vector<Rows>, detail::read_results>(debros_sql_exec,
                                                             std::move(statements));
    }
    Operation<Rows> exec(Statement statement) const
    {
        return call<Rows, detail::read_rows>(debros_sql_exec, {std::move(statement)});
    }

    template <typename... Params>
    Operation<Rows> query(std::string sql, Params &&...params) const
    {
        return query(Statement(std::move(sql), {Value(params)...}));
    }
    // Runs a statement that does not write. `freshness`, for Level::none and automatic:
    // the call fails with ESTATE when the data of the answering node is older; 0: any
    // age. A negative one gets EINVAL.
    Operation<Rows> query(Statement statement, Level level = Level::linearizable,
                          std::chrono::milliseconds freshness = {}) const
    {
        return call<Rows, detail::read_rows>(debros_sql_query, {std::move(statement)},
                                             level, freshness);
    }

    // The same for results of any size: rows arrive while you read them.
    Operation<Stream> stream(Statement statement, Level level = Level::linearizable,
                             std::chrono::milliseconds freshness = {}) const;

    // Runs a statement that reads or writes: see debros_sql_run(). A write ignores
    // `level` and `freshness`.
    Operation<Rows> run(Statement statement, Level level = Level::linearizable,
                        std::chrono::milliseconds freshness = {}) const
    {
        if (freshness.count() < 0 && debros_sql_is_write(statement.sql.c_str())) {
            freshness = {};
        }
        return call<Rows, detail::read_rows>(debros_sql_run, {std::move(statement)},
                                             level, freshness);
    }
    template <typename... Params>
    Operation<Rows> run(std::string sql, Params &&...params) const
    {
        return run(Statement(std::move(sql), {Value(params)...}));
    }

    // Returns the tables, views, indexes and triggers of the namespace: see
    // debros_sql_schema().
    Operation<Rows> schema(Level level = Level::linearizable,
                           std::chrono::milliseconds freshness = {}) const
    {
        return call<Rows, detail::read_rows>(debros_sql_schema, {}, level, freshness);
    }

    // Returns the columns and the parameters of a statement, and does not run it.
    Operation<Description> describe(std::string sql, Level level = Level::linearizable,
                                    std::chrono::milliseconds freshness = {}) const
    {
        return call<Description, detail::read_description>(
            debros_sql_describe, {Statement(std::move(sql), {})}, level, freshness);
    }

    // For statements that you know in advance. This never conflicts.
    Transaction transaction() const;

    // Begins an interactive transaction, without a request to the cluster.
    Operation<Tx> begin(TxMode mode = TxMode::read_write) const;
    // With weak, none or automatic, its reads before the lease are weak.
    Operation<Tx> begin(TxMode mode, Level read_level) const;
    // Calls work(Tx &), commits, and returns the result of `work`. An exception rolls
    // back. After ECONFLICT it waits a moment and calls `work` again, from the
    // third attempt with the lease, but never after its commit. It blocks like
    // Operation::wait().
    template <typename F>
    std::invoke_result_t<F &, Tx &> transaction(F work, TxMode mode = TxMode::read_write,
                                                unsigned attempts = tx_attempts) const;

  private:
    template <typename T, T (*Read)(const debros_sql &)>
    Operation<T> call(int (*submit)(debros_node *, debros_sql *, debros_sql_cb),
                      std::vector<Statement> statements,
                      Level level = Level::linearizable,
                      std::chrono::milliseconds freshness = {}) const
    {
        detail::SqlInputs inputs{ns_, std::move(statements), level, freshness};
        return {detail::make_call(node_, submit, std::move(inputs)),
                detail::answer<T, debros_sql, Read>};
    }

    debros_node *node_;
    std::string ns_;
};

// Collects statements and sends them together. It holds no lock and needs no rollback.
class Transaction
{
  public:
    explicit Transaction(Sql sql) : sql_(std::move(sql))
    {
    }
    template <typename... Params> Transaction &add(std::string sql, Params &&...params)
    {
        statements_.emplace_back(std::move(sql), std::vector<Value>{Value(params)...});
        return *this;
    }
    std::size_t size() const noexcept
    {
        return statements_.size();
    }
    // Returns a result for each statement. Afterwards the object is empty. ESTATE: the
    // last commit has failed, and nothing was added again.
    Operation<std::vector<Rows>> commit()
    {
        bool is_repeated = statements_.empty() && has_failed_ && *has_failed_;
        bool has_statements = !statements_.empty();
        auto operation = sql_.exec(std::exchange(statements_, {}));
        if (is_repeated) {
            operation.call_->refuse(DEBROS_ESTATE, "the failed commit has taken the "
                                                   "statements: add them again");
        } else if (has_statements) {
            has_failed_ = std::make_shared<std::atomic<bool>>(false);
            operation.call_->has_failed = has_failed_;
        }
        return operation;
    }

  private:
    Sql sql_;
    std::vector<Statement> statements_;
    std::shared_ptr<std::atomic<bool>> has_failed_; // the last commit with statements
};

inline Transaction Sql::transaction() const
{
    return Transaction(*this);
}

} // namespace debros
