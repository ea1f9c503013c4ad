// Interactive transactions: read, decide, write, commit. See docs/use/transactions.md.
#pragma once
#include "sql.hpp"
#include "stream_post.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

namespace debros
{

// Whether a result has last_insert_id. A transaction that has seen the id conflicts with
// another INSERT that takes it.
enum class InsertId { wanted = 0, hidden = DEBROS_TX_NO_INSERT_ID };

// Whether a call takes the lease first, like SELECT FOR UPDATE.
enum class ForUpdate { no = 0, yes = DEBROS_TX_FOR_UPDATE };

namespace detail
{

// A debros_sql with the other arguments of debros_tx_*().
struct TxInputs {
    SqlInputs sql;
    debros_tx id;
    unsigned flags;
};

class TxCall final : public Call
{
  public:
    enum Step { begins, runs, commits, rolls_back };

    TxCall(debros_node *node, Step step, TxInputs inputs)
        : Call(node), step_(step), in_(std::move(inputs))
    {
        fill(in_.sql, req_);
        req_.base.data = this;
    }
    int send(bool has_callback) override
    {
        debros_sql_cb cb = has_callback ? completed : nullptr;
        is_started_ = true;
        switch (step_) {
        case begins:
            return debros_tx_begin(node(), &in_.id, in_.flags, &req_, cb);
        case runs:
            return debros_tx_run(node(), in_.id, in_.flags, &req_, cb);
        case commits:
            return debros_tx_commit(node(), in_.id, &req_, cb);
        default:
            return debros_tx_rollback(node(), in_.id, &req_, cb);
        }
    }
    debros_req &base() noexcept override
    {
        return req_.base;
    }
    const void *request() const noexcept override
    {
        return &req_;
    }
    void note_counters() noexcept override
    {
        if (counters) {
            read_counters(node(), req_, *counters);
        }
    }
    debros_tx id() const noexcept
    {
        return in_.id;
    }
    bool is_unstarted(Step step) const noexcept
    {
        return step_ == step && !is_started_;
    }
    bool may_have_committed() const noexcept
    {
        return step_ == commits && is_started_ && !has_conflict();
    }
    void expect_wait() const noexcept override
    {
        if (step_ == runs) {
            debros_tx_scope_add(in_.id);
        }
    }

  private:
    static void completed(debros_sql *req, int status)
    {
        static_cast<TxCall *>(req->base.data)->finish(status);
    }
    std::size_t failed() const noexcept override
    {
        return req_.failed;
    }

    Step step_;
    std::atomic<bool> is_started_{false};
    TxInputs in_;
    debros_sql req_{};
};

inline std::uint64_t read_commit_index(const debros_sql &req)
{
    return req.index;
}

inline Rows read_commit(const debros_sql &req)
{
    Rows rows = read_rows(req);
    rows.index = req.index; // a transaction without writes has no result
    return rows;
}

} // namespace detail

// Refers to a transaction without owning it. It is cheap to copy and must not outlive its
// node. One call runs at a time.
class TxRef
{
  public:
    TxRef(debros_node *node, debros_tx id) noexcept : node_(node), id_(id)
    {
    }

    // Runs a statement that reads or writes.
    template <typename... Params>
    Operation<Rows> run(std::string sql, Params &&...params) const
    {
        return run(Statement(std::move(sql), {Value(params)...}));
    }
    Operation<Rows> run(Statement statement, InsertId id = InsertId::wanted) const
    {
        return run(std::move(statement), id, ForUpdate::no);
    }
    Operation<Rows> run(Statement statement, InsertId id, ForUpdate for_update) const
    {
        unsigned flags = static_cast<unsigned>(id) | static_cast<unsigned>(for_update);
        return {call(detail::TxCall::runs, {std::move(statement)}, flags),
                detail::answer<Rows, debros_sql, detail::read_rows>};
    }
    // Runs statements until one fails. Those before it keep their effect.
    Operation<std::vector<Rows>> run(std::vector<Statement> statements,
                                     InsertId id = InsertId::wanted) const
    {
        return run(std::move(statements), id, ForUpdate::no);
    }
    Operation<std::vector<Rows>> run(std::vector<Statement> statements, InsertId id,
                                     ForUpdate for_update) const
    {
        unsigned flags = static_cast<unsigned>(id) | static_cast<unsigned>(for_update);
        return {call(detail::TxCall::runs, std::move(statements), flags),
                detail::answer<std::vector<Rows>, debros_sql, detail::read_results>};
    }
    // Appends a message to a stream, if the transaction commits. Throws Error for a wrong
    // argument.
    Operation<Done> append(const std::string &stream, std::string payload,
                           std::string topic = "", std::string id = "") const
    {
        StreamPost post{std::move(payload), std::move(topic), std::move(id)};
        return write(append_statement(stream, post));
    }
    // Acknowledges a message, if the transaction commits. A stale receipt ends it.
    Operation<Done> ack(std::string receipt) const
    {
        return write(ack_statement(std::move(receipt)));
    }
    // Like Sql::describe(), with the schema that the transaction sees.
    Operation<Description> describe(std::string sql) const
    {
        return {call(detail::TxCall::runs, {Statement(std::move(sql), {})},
                     DEBROS_TX_DESCRIBE),
                detail::answer<Description, debros_sql, detail::read_description>};
    }
    // Returns the index of the log entry. The transaction also ends after an error.
    Operation<std::uint64_t> commit() const
    {
        return {call(detail::TxCall::commits),
                detail::answer<std::uint64_t, debros_sql, detail::read_commit_index>};
    }
    // Like commit(). The result also has the last_insert_id of the whole transaction.
    Operation<Rows> commit_result() const
    {
        return {call(detail::TxCall::commits),
                detail::answer<Rows, debros_sql, detail::read_commit>};
    }
    // It also succeeds if the transaction has ended.
    Operation<Done> rollback() const
    {
        return {call(detail::TxCall::rolls_back),
                [](const detail::Call &) { return Done{}; }};
    }
    debros_tx id() const noexcept
    {
        return id_;
    }

  private:
    Operation<Done> write(Statement statement) const
    {
        return {
            call(detail::TxCall::runs, {std::move(statement)}, DEBROS_TX_NO_INSERT_ID),
            [](const detail::Call &) { return Done{}; }};
    }
    std::shared_ptr<detail::Call> call(detail::TxCall::Step step,
                                       std::vector<Statement> statements = {},
                                       unsigned flags = 0) const
    {
        detail::TxInputs inputs{
            {"default", std::move(statements), Level::linearizable}, id_, flags};
        detail::Call *made = new detail::TxCall(node_, step, std::move(inputs));
        return std::shared_ptr<detail::Call>(made);
    }

    debros_node *node_;
    debros_tx id_;
};

// Owns a transaction. The destructor rolls it back, and does not block.
class Tx : private TxRef
{
  public:
    explicit Tx(TxRef ref) noexcept : TxRef(ref)
    {
    }
    Tx(Tx &&other) noexcept
        : TxRef(other), is_open_(std::exchange(other.is_open_, false)),
          end_(std::move(other.end_)), fate_(std::move(other.fate_))
    {
    }
    Tx &operator=(Tx other) noexcept
    {
        std::swap<TxRef>(*this, other);
        std::swap(is_open_, other.is_open_);
        end_.swap(other.end_);
        fate_.swap(other.fate_);
        return *this;
    }
    ~Tx()
    {
        if (fate_) {
            *fate_ = lacks_end()            ? Fate::abandoned
                     : may_have_committed() ? Fate::may_have_committed
                                            : Fate::other;
        }
        try {
            if (lacks_end() || has_dropped(detail::TxCall::rolls_back)) {
                rollback().then([](const Result<Done> &) {});
            }
        } catch (const std::bad_alloc &) {
            // The transaction expires without any effect.
        }
    }

    using TxRef::ack;
    using TxRef::append;
    using TxRef::describe;
    using TxRef::id;
    using TxRef::run;
    Operation<std::uint64_t> commit()
    {
        return end_with(release().commit());
    }
    Operation<Rows> commit_result()
    {
        return end_with(release().commit_result());
    }
    Operation<Done> rollback()
    {
        return end_with(release().rollback());
    }
    // False after commit(), rollback() and release().
    bool is_open() const noexcept
    {
        return is_open_;
    }
    // From now on the caller must end the transaction.
    TxRef release() noexcept
    {
        is_open_ = false;
        return *this;
    }

  private:
    friend class Sql;

    template <typename T> Operation<T> end_with(Operation<T> operation)
    {
        if (!may_have_committed()) {
            end_ = operation.call_;
        }
        return operation;
    }
    bool may_have_committed() const noexcept
    {
        return end_ && static_cast<const detail::TxCall &>(*end_).may_have_committed();
    }
    // The program has destroyed the operation of this step, and has never started it.
    bool has_dropped(detail::TxCall::Step step) const noexcept
    {
        return end_.use_count() == 1 &&
               static_cast<const detail::TxCall &>(*end_).is_unstarted(step);
    }
    bool lacks_end() const noexcept
    {
        return is_open_ || has_dropped(detail::TxCall::commits);
    }

    bool is_open_ = true;
    std::shared_ptr<detail::Call> end_;
    // For Sql::transaction(), whose function can move this object and destroy it.
    enum class Fate { other, abandoned, may_have_committed };
    std::shared_ptr<std::atomic<Fate>> fate_;
};

// How long to wait after conflict number `n_conflicts`, counted from 1. The time is
// random, so that two transactions do not meet again. Its limit doubles up to 256 ms.
inline std::chrono::microseconds conflict_pause(unsigned n_conflicts)
{
    constexpr unsigned max_doublings = 8;
    unsigned limit_us = 1000u << std::min(n_conflicts, max_doublings);
    return std::chrono::microseconds(std::random_device()() % limit_us);
}

// The mode for attempt number `attempt`, counted from 1. Two conflicts show that others
// write the same rows: with the lease from its first statement, it has no third one.
inline TxMode mode_of_attempt(TxMode mode, unsigned attempt) noexcept
{
    constexpr unsigned first_with_lease = 3;
    bool checks_reads = mode == TxMode::read_write || mode == TxMode::deferred;
    return checks_reads && attempt >= first_with_lease ? TxMode::immediate : mode;
}

inline Operation<Tx> Sql::begin(TxMode mode) const
{
    return begin(mode, Level::linearizable);
}

inline Operation<Tx> Sql::begin(TxMode mode, Level read_level) const
{
    detail::TxInputs inputs{
        {ns_, {}, Level::linearizable}, 0, static_cast<unsigned>(mode)};
    if (read_level != Level::linearizable && read_level != Level::strong) {
        inputs.flags |= DEBROS_TX_WEAK_READS;
    }
    detail::Call *made =
        new detail::TxCall(node_, detail::TxCall::begins, std::move(inputs));
    return {std::shared_ptr<detail::Call>(made), [](const detail::Call &call) {
                auto &begun = static_cast<const detail::TxCall &>(call);
                return Tx(TxRef(begun.node(), begun.id()));
            }};
}

template <typename F>
std::invoke_result_t<F &, Tx &> Sql::transaction(F work, TxMode mode,
                                                 unsigned attempts) const
{
    for (unsigned attempt = 1;; attempt++) {
        auto fate = std::make_shared<std::atomic<Tx::Fate>>(Tx::Fate::other);
        std::optional<Tx> begun;
        try {
            Tx &tx = begun.emplace(begin(mode_of_attempt(mode, attempt)).get());
            tx.fate_ = fate;
            auto commit = [&tx, &fate] {
                if (tx.lacks_end()) {
                    tx.commit().get();
                } else if (*fate == Tx::Fate::abandoned) {
                    throw Error(DEBROS_ESTATE,
                                "the function has moved its Tx, whose destructor has "
                                "rolled back: pass it on by reference");
                }
            };
            if constexpr (std::is_void_v<decltype(work(tx))>) {
                work(tx);
                return commit();
            } else {
                decltype(auto) result = work(tx);
                commit();
                return result;
            }
        } catch (const Error &error) {
            if (error.err() != DEBROS_ECONFLICT || attempt >= attempts ||
                error.reason() == DEBROS_REASON_STALE_RECEIPT ||
                *fate == Tx::Fate::may_have_committed ||
                (begun && begun->may_have_committed())) {
                throw;
            }
        }
        begun.reset();
        std::this_thread::sleep_for(conflict_pause(attempt));
    }
}

} // namespace debros
