#include "gateway/rqlite/statements.hpp"

#include "gateway/rqlite/groups.hpp"
#include "gateway/rqlite/report.hpp"
#include "gateway/sql/errors.hpp"
#include "gateway/sql/session.hpp"
#include "session/tokens.hpp"

#include <algorithm>
#include <memory>
#include <utility>

namespace gateway::rqlite
{
namespace
{

// Fewer statements do not pay for the question about the schema.
constexpr std::size_t min_first_group = 4;
constexpr std::size_t first_group = 8;
// Groups grow only while they are faster, because a group has the timeout of one write.
constexpr double quick_group_s = 0.25;

// The statement has failed for a reason of its own, and has changed nothing.
bool is_own_error(const Error &error)
{
    if (may_be_applied(error)) {
        return false;
    }
    return error.code == DEBROS_ESQL || error.code == DEBROS_EINVAL ||
           error.code == DEBROS_EACCES || error.code == DEBROS_ELIMIT ||
           error.code == DEBROS_ENOSPC || error.code == DEBROS_ECONFLICT;
}

// After any other error, each later statement would wait for its timeout, or could
// overtake this one.
bool can_go_on(const Error &error)
{
    return is_own_error(error) || dbr_outcome_is_applied(error.reason);
}

// Whether `text` ends the transaction that `first` has begun.
bool ends(const sql::Text &first, const sql::Text &text)
{
    return text.kind == sql::Kind::commit || text.kind == sql::Kind::rollback ||
           (text.kind == sql::Kind::release && first.kind == sql::Kind::savepoint &&
            session::upper_case(text.savepoint) == session::upper_case(first.savepoint));
}

// Clients know some of rqlite's texts.
Error in_rqlite_words(Error error, bool writes)
{
    if (error.reason == DEBROS_REASON_STATEMENT_WRITES) {
        error.message = "attempt to change database via query operation";
    } else if (error.reason == DEBROS_REASON_STALE_READ) {
        error.message = "stale read";
    } else if (error.reason == DEBROS_REASON_OUTCOME_UNKNOWN ||
               (writes && may_be_applied(error) && !can_go_on(error))) {
        error.reason = DEBROS_REASON_OUTCOME_UNKNOWN;
        error.message = (error.code == DEBROS_ETIMEDOUT ? "execute timeout, " : "") +
                        ("outcome unknown: " + error.message);
    } else if (error.code == DEBROS_ETIMEDOUT) {
        error.message = "query timeout";
    } else {
        error.message = sql::sqlite_message(error);
    }
    return error;
}

sql::Options session_options(const Options &options, Endpoint endpoint)
{
    bool is_shorter = options.db_timeout != 0 &&
                      (options.timeout == 0 || options.db_timeout < options.timeout);
    return {options.level, options.freshness,
            is_shorter ? options.db_timeout : options.timeout,
            endpoint == Endpoint::query, true};
}

// It lives in the callback of its running call.
class Run : public std::enable_shared_from_this<Run>
{
  public:
    Run(Exchange &exchange, Endpoint endpoint, const Options &options, Request request,
        std::uint64_t &sequence)
        : exchange_(exchange), only_reads_(endpoint == Endpoint::query),
          options_(options), request_(std::move(request)), sequence_(sequence),
          report_(request_, options_,
                  [&exchange](std::size_t bytes) { return exchange.hold(bytes); }),
          session_(std::make_shared<sql::Session>(exchange,
                                                  session_options(options, endpoint)))
    {
        for (const sql::Statement &statement : all()) {
            writes_ |= !only_reads_ && statement.text->writes;
        }
    }

    void start()
    {
        if (options_.transaction && !only_reads_) {
            run_transaction();
        } else if (options_.transaction && all().size() > 1) {
            begin_snapshot();
        } else {
            go_on();
        }
    }

  private:
    enum class Deferred { unknown, absent, present }; // foreign keys in the schema

    const std::vector<sql::Statement> &all() const
    {
        return request_.statements;
    }

    sql::Session::Done then(void (Run::*take)(const sql::Outcome &))
    {
        sent_ = Clock::now();
        return [self = shared_from_this(), take](const sql::Outcome &outcome) {
            self->report_.note_index(outcome.index);
            ((*self).*take)(outcome);
        };
    }

    double seconds() const
    {
        return std::chrono::duration<double>(Clock::now() - sent_).count();
    }

    void add_results(const sql::Outcome &outcome)
    {
        double each = seconds() / static_cast<double>(outcome.n_results);
        for (std::size_t i = 0; i < outcome.n_results; i++) {
            report_.add_result(outcome.results[i], each);
        }
    }

    // The next `n` statements share this error, and the others do not run.
    void give_up(const Error &error, std::size_t n)
    {
        for (std::size_t end = report_.next() + n; report_.next() < end;) {
            report_.add_error(error);
        }
        report_.leave_out_rest("an earlier statement has no answer");
        finish();
    }

    // ---- With the flag `transaction`

    void run_transaction()
    {
        const std::vector<Item> &items = request_.items;
        for (std::size_t i = 0; i < items.size(); i++) {
            if (items[i].error) {
                report_.fail_transaction(i, items[i].error);
                finish();
                return;
            }
        }
        if (all().empty() || (all().size() == 1 && is_ordinary_read(*all()[0].text))) {
            go_on(); // so the level counts
        } else {
            session_->run_together(exchange_, all().data(), all().size(),
                                   then(&Run::take_transaction));
        }
    }

    static bool is_ordinary_read(const sql::Text &text)
    {
        return text.kind == sql::Kind::ordinary && !text.writes;
    }

    std::size_t item_of(std::size_t statement) const
    {
        const std::vector<Item> &items = request_.items;
        auto found =
            std::partition_point(items.begin(), items.end() - 1,
                                 [&](const Item &item) { return item.end <= statement; });
        return static_cast<std::size_t>(found - items.begin());
    }

    void take_transaction(const sql::Outcome &outcome)
    {
        if (outcome.error) {
            report_.fail_transaction(outcome.failed > 0 ? item_of(outcome.failed - 1) : 0,
                                     in_rqlite_words(outcome.error, writes_));
        } else {
            add_results(outcome);
        }
        finish();
    }

    // Queries go on after an error, as in rqlite.
    void begin_snapshot()
    {
        has_snapshot_ = true;
        own_ = {sql::parse("BEGIN TRANSACTION READONLY"), {}};
        session_->run(exchange_, own_, then(&Run::take_snapshot));
    }

    void take_snapshot(const sql::Outcome &outcome)
    {
        if (outcome.error) {
            give_up(in_rqlite_words(outcome.error, false), 1);
        } else {
            go_on();
        }
    }

    // ---- One after the other

    void go_on()
    {
        if (report_.is_full()) {
            report_.leave_out_rest("the answer is too large");
        } else if (exchange_.context().is_stopping && report_.next() > 0) {
            report_.leave_out_rest("the node stops");
        }
        began_at_ = session_->in_transaction() ? began_at_ : report_.next();
        if (report_.next() == all().size() || exchange_.is_gone()) {
            finish();
        } else if (!start_group()) {
            session_->run(exchange_, all()[report_.next()], then(&Run::take_single));
        }
    }

    void take_single(const sql::Outcome &outcome)
    {
        std::size_t at = report_.next();
        const sql::Text &text = *all()[at].text;
        if (!outcome.error) {
            add_results(outcome);
            group_max_ = std::max<std::size_t>(group_max_, 2);
            if (text.verb == "CREATE" || text.verb == "ALTER" || text.verb == "DROP") {
                deferred_ = Deferred::unknown;
            }
            go_on();
            return;
        }
        bool writes = !only_reads_ && (text.kind == sql::Kind::commit ||
                                       (text.writes && !session_->in_transaction()));
        Error error = in_rqlite_words(outcome.error, writes);
        bool is_slow_read = error.code == DEBROS_ETIMEDOUT && options_.db_timeout != 0 &&
                            is_ordinary_read(text);
        if (can_go_on(error) || is_slow_read) {
            report_.add_error(error);
            if (is_torn(at)) {
                report_.leave_out_rest(
                    "a text that begins or ends a transaction has failed");
            }
            go_on();
        } else {
            give_up(error, 1);
        }
    }

    // An error skips the rest of its text. If that would have begun or ended a
    // transaction, the later texts would run in another one than their author means.
    bool is_torn(std::size_t failed) const
    {
        using sql::Kind;
        std::size_t item = item_of(failed);
        std::size_t begin = item > 0 ? request_.items[item - 1].end : 0;
        std::size_t end = request_.items[item].end;
        if (has_snapshot_ || end - begin == 1 || end == all().size()) {
            return false;
        }
        bool is_open = session_->in_transaction();
        const sql::Text *first = is_open ? all()[began_at_].text.get() : nullptr;
        for (std::size_t i = failed; i < end; i++) {
            const sql::Text &text = *all()[i].text;
            bool begins = text.kind == Kind::begin || text.kind == Kind::savepoint;
            if (is_open && text.kind == Kind::begin) {
                return false; // it fails, and the COMMIT is its own
            }
            if (first != nullptr && ends(*first, text)) {
                if (is_open) {
                    Kind next = all()[end].text->kind;
                    return next != Kind::rollback && next != Kind::rollback_to;
                }
                first = nullptr;
            } else if (first == nullptr && begins) {
                first = &text;
            }
        }
        return !is_open && first != nullptr;
    }

    // ---- Groups

    // False: the next statement must run alone. `db_timeout` is for each statement.
    bool start_group()
    {
        std::size_t at = report_.next();
        if (only_reads_ || options_.db_timeout != 0 || at + 1 == all().size() ||
            session_->in_transaction() || !session_->is_on(sql::Setting::foreign_keys) ||
            session_->is_on(sql::Setting::defer_foreign_keys)) {
            return false;
        }
        before_group_ = session_->state().counters;
        n_grouped_ = at == failed_begin_ ? 0 : count_enclosed_writes(all(), at);
        if (n_grouped_ > 0) {
            session_->run_together(exchange_, &all()[at + 1], n_grouped_,
                                   then(&Run::take_enclosed));
            return true;
        }
        if (deferred_ == Deferred::present) {
            return false;
        }
        n_grouped_ = count_row_changes(all(), at, group_max_);
        if (deferred_ == Deferred::absent && n_grouped_ > 1) {
            session_->run_together(exchange_, &all()[at], n_grouped_,
                                   then(&Run::take_group));
            return true;
        }
        if (deferred_ == Deferred::unknown &&
            count_row_changes(all(), at, min_first_group) == min_first_group) {
            ask_for_deferred_keys();
            return true;
        }
        return false;
    }

    // A write that breaks such a key fails alone, but a later one of its group could
    // mend the key.
    void ask_for_deferred_keys()
    {
        static const debros_statement question = {
            "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND "
            "sql LIKE '%initially%deferred%' LIMIT 1",
            nullptr, 0};
        debros_sql req{};
        req.base.timeout = options_.timeout;
        req.ns = exchange_.ns().c_str();
        req.statements = &question;
        req.n_statements = 1;
        exchange_.call<debros_sql>(
            debros_sql_query, req,
            [self = shared_from_this()](const debros_sql &done, const Error &error) {
                if (error && !can_go_on(error)) {
                    self->give_up(error, 1);
                    return;
                }
                bool is_absent = !error && done.results[0].n_rows == 0;
                self->deferred_ = is_absent ? Deferred::absent : Deferred::present;
                self->go_on();
            });
    }

    // A group is at most twice as large as the last one that has succeeded, or than the
    // part of it before the error. So errors at most triple the work.
    void take_group(const sql::Outcome &outcome)
    {
        if (!outcome.error) {
            add_results(outcome);
            group_max_ = seconds() < quick_group_s ? 2 * n_grouped_ : n_grouped_ / 2;
        } else if (!is_own_error(outcome.error)) {
            give_up(in_rqlite_words(outcome.error, true), n_grouped_);
            return;
        } else {
            session_->set_counters(before_group_);
            group_max_ = outcome.failed > 0 ? outcome.failed - 1 : n_grouped_ / 2;
        }
        go_on();
    }

    void take_enclosed(const sql::Outcome &outcome)
    {
        if (!outcome.error) {
            report_.add_result({}, 0);
            add_results(outcome);
            report_.add_result({}, 0);
            deferred_ = Deferred::unknown;
        } else if (is_own_error(outcome.error)) {
            session_->set_counters(before_group_);
            failed_begin_ = report_.next(); // SQLite goes on after an error
        } else {
            give_up(in_rqlite_words(outcome.error, true), n_grouped_ + 2);
            return;
        }
        go_on();
    }

    void finish()
    {
        if (session_->in_transaction() && !session_->is_aborted() && !has_snapshot_) {
            report_.fail_last({DEBROS_ESTATE, 0,
                               "the transaction is rolled back, because its request has "
                               "ended before a COMMIT"});
        }
        session_->roll_back();
        if (session_->must_close()) {
            session_->close(exchange_, then(&Run::reply));
        } else {
            reply({});
        }
    }

    void reply(const sql::Outcome &closed)
    {
        if (Error error = closed.error) {
            error.message.insert(0, writes_ ? "the writes before it have run, but " : "");
            report_.fail_last(std::move(error));
        }
        if (options_.queue) {
            auto now = std::chrono::system_clock::now().time_since_epoch();
            sequence_ = std::max<std::uint64_t>(
                sequence_ + 1,
                static_cast<std::uint64_t>(std::chrono::nanoseconds(now).count()));
        }
        exchange_.compute(
            options_.pretty ? report_.size() : 0,
            [this, number = sequence_] { answer_ = report_.finish(number); },
            [self = shared_from_this()] {
                self->exchange_.reply_json(std::move(self->answer_));
            });
    }

    Exchange &exchange_;
    bool only_reads_;
    Options options_;
    Request request_;
    std::uint64_t &sequence_;
    Report report_;
    std::string answer_;
    std::shared_ptr<sql::Session> session_;
    sql::Statement own_; // not one of the client
    bool writes_ = false;
    bool has_snapshot_ = false;
    Clock::time_point sent_;
    Deferred deferred_ = Deferred::unknown;
    std::size_t n_grouped_ = 0;      // statements in the running call
    session::Counters before_group_; // after an error, its statements run again
    std::size_t group_max_ = first_group;
    std::size_t began_at_ = 0; // the last statement that found no open transaction
    std::size_t failed_begin_ = SIZE_MAX; // its transaction runs step by step
};

std::string_view input_of(const Exchange &exchange)
{
    if (exchange.method() == "POST") {
        return exchange.body();
    }
    std::string_view sql = exchange.target().parameter("q").value_or("");
    if (sql.empty()) {
        throw Refusal(DEBROS_EINVAL, "query parameter not set: add ?q=SQL");
    }
    return sql;
}

} // namespace

void run_statements(Exchange &exchange, Endpoint endpoint, std::uint64_t &sequence)
{
    Options options = read_options(exchange.target());
    options.queue = options.queue && endpoint == Endpoint::execute;
    std::string_view input = input_of(exchange);
    bool is_sql = exchange.method() != "POST" ||
                  is_plain(exchange.header("Content-Type").value_or(""), input);
    auto request = std::make_shared<Request>();
    auto decode = [&exchange, options, input, is_sql, request] {
        if (is_sql) {
            *request = read_plain(input, exchange.claim(&Amounts::decoded));
            return;
        }
        Json body = parse_json(input, 0, exchange.claim(&Amounts::trees));
        *request = read_array(body.get(), options.queue && options.wait,
                              exchange.claim(&Amounts::decoded));
    };
    auto run = [&exchange, endpoint, options, request, &sequence] {
        std::make_shared<Run>(exchange, endpoint, options, std::move(*request), sequence)
            ->start();
    };
    exchange.compute(input.size(), decode, run);
}

} // namespace gateway::rqlite
