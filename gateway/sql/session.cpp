#include "gateway/sql/session.hpp"

#include "gateway/sql/errors.hpp"
#include "gateway/sql/snapshot_read.hpp"

#include <algorithm>
#include <utility>

namespace gateway::sql
{
namespace
{

using session::Action;
using session::Step;

constexpr debros_result no_rows{};

session::Options machine_options(const Options &options)
{
    session::Options own;
    // Only for transactions. Some of rqlite's clients send level=weak by themselves.
    own.read_level = options.is_of_rqlite ? DEBROS_LINEARIZABLE : options.level;
    own.only_reads = options.only_reads;
    own.begin_takes_lease = true;
    own.shows_last_id = !options.is_of_rqlite;
    own.max_savepoints = max_savepoints;
    own.max_savepoint_name = max_savepoint_name;
    return own;
}

void later(Exchange &exchange, std::function<void()> work)
{
    exchange.context().n_pending++;
    exchange.context().loop.post(
        [held = exchange.shared_from_this(), work = std::move(work)] {
            held->context().n_pending--;
            held->guard(work);
        });
}

// For a statement that has needed no call.
void answer(const Step &end, const Session::Done &done)
{
    if (end.error) {
        done({{end.error.code, end.error.reason, end.error.message},
              nullptr,
              0,
              end.failed});
        return;
    }
    const char *type = "";
    debros_value value{DEBROS_INTEGER, {end.value}};
    debros_result setting{&end.column, &type, &value, 1, 1, 0, 0};
    done({{}, end.column != nullptr ? &setting : &no_rows, 1, 0, 0});
}

// Of a statement that the session answers itself: no columns and no parameters.
Outcome description_of_own(const Text &text)
{
    static const char *const names[] = {"", ""};
    static const debros_value no = {DEBROS_INTEGER, {0}};
    static const debros_value reads[] = {{DEBROS_INTEGER, {1}}, no};
    static const debros_value writes[] = {no, no};
    static const debros_result of_read[] = {{}, {}, {names, names, reads, 2, 1, 0, 0}};
    static const debros_result of_write[] = {{}, {}, {names, names, writes, 2, 1, 0, 0}};
    return {{}, text.begin == Begin::immediate ? of_write : of_read, 3, 0, 0};
}

bool commits(const Step &step)
{
    auto writes = [](const SharedText &text) { return text->writes; };
    return step.action == Action::tx_commit ||
           ((step.action == Action::exec || step.action == Action::run) &&
            std::any_of(step.texts.begin(), step.texts.end(), writes));
}

// A cancel, a lost result and an error of SQLite tell by their reasons what has happened.
bool hides_outcome(const Error &error)
{
    return may_be_applied(error) && error.code != DEBROS_ECANCELED &&
           !dbr_outcome_is_applied(error.reason) && sqlite_code(error) == 0;
}

// Nobody waits for it, and it can outlive the gateway.
void send_rollback(debros_node *node, debros_tx tx)
{
    auto *req = new (std::nothrow) debros_sql{};
    auto forget = [](debros_sql *done, int) { delete done; };
    if (req != nullptr && debros_tx_rollback(node, tx, req, forget) != 0) {
        delete req;
    }
}

} // namespace

Session::Session(const Exchange &exchange, Options options, State state)
    : caller_(exchange.caller()), ns_(exchange.ns()), options_(options),
      machine_(machine_options(options), std::move(state))
{
}

Session::~Session()
{
    roll_back();
}

bool Session::can_stream(const Text &text) const
{
    return !in_transaction() && !is_on(Setting::case_sensitive_like) &&
           session::TempTables().lost_in(text, state().lost_tables).empty() &&
           text.n_statements == 1 && !text.writes && !text.reads_counters &&
           (text.verb == "SELECT" || text.verb == "WITH" || text.verb == "VALUES");
}

void Session::roll_back_for(const Step &step)
{
    if (step.rolls_back && tx_ != 0) {
        send_rollback(caller_->node(), std::exchange(tx_, 0));
    }
}

void Session::roll_back()
{
    roll_back_for(machine_.roll_back());
}

Session::Submit Session::submit_of(const Step &step)
{
    return [this, action = step.action, flags = step.flags](debros_node *node,
                                                            debros_sql *req, auto cb) {
        switch (action) {
        case Action::tx_begin:
            return debros_tx_begin(node, &tx_, flags | DEBROS_TX_REMOTE, req, cb);
        case Action::tx_run:
            return debros_tx_run(node, tx_, flags, req, cb);
        case Action::tx_commit:
            return debros_tx_commit(node, tx_, req, cb);
        case Action::exec:
            return debros_sql_exec(node, req, cb);
        case Action::query:
            return debros_sql_query(node, req, cb);
        case Action::describe:
            return debros_sql_describe(node, req, cb);
        default:
            return debros_sql_run(node, req, cb);
        }
    };
}

// A call has a copy of each text that the machine changes, although many statements can
// share one text. False: `done` gets the error.
bool Session::make_room(Exchange &exchange, const Statement *statements, std::size_t n,
                        const Done &done)
{
    constexpr std::size_t marked_copies = 3; // of one text
    Claim memory = exchange.claim(&Amounts::all);
    bool marks_all = is_on(Setting::case_sensitive_like);
    std::size_t largest = 0;
    try {
        for (std::size_t i = 0; i < n; i++) {
            const Text &text = *statements[i].text;
            std::size_t size = rewritten_size(text);
            largest = std::max(largest, size);
            marks_all |= text.setting == Setting::case_sensitive_like;
            memory.add(sizeof(debros_statement) + sizeof(SharedText) +
                       sizeof(std::string) +
                       (marks_all || text.reads_counters ? size : 0));
        }
        memory.add(marked_copies * largest);
    } catch (const Refusal &refusal) {
        later(exchange,
              [error = refusal.error(), done] { done({error, nullptr, 0, 1}); });
        return false;
    }
    memory_ = std::move(memory);
    return true;
}

void Session::drive(Exchange &exchange, Step step, const Statement *statements, Done done)
{
    roll_back_for(step);
    if (step.action == Action::done) {
        memory_ = Claim();
        later(exchange,
              [step = std::move(step), done = std::move(done)] { answer(step, done); });
        return;
    }
    step_ = std::move(step);
    sent_.clear();
    for (const std::string &sql : step_.before) {
        sent_.push_back({sql.c_str(), nullptr, 0});
    }
    for (std::size_t i = 0; i < step_.texts.size(); i++) {
        sent_.push_back({step_.sql(i).c_str(), nullptr, 0});
        if (statements != nullptr) {
            sent_.back().params = statements[i].values.data();
            sent_.back().n_params = statements[i].values.size();
        }
    }
    marked_ = foreign_keys_.marked(step_);
    if (!marked_.empty()) {
        sent_[step_.before.size()].sql = marked_.c_str();
    }
    debros_sql req{};
    req.base.timeout = options_.timeout == 0 && step_.changes_schema ? DEBROS_NO_DEADLINE
                                                                     : options_.timeout;
    req.ns = ns_.c_str();
    req.statements = sent_.data();
    req.n_statements = sent_.size();
    req.level = options_.level;
    req.freshness = options_.freshness;
    auto take = [self = shared_from_this(), &exchange,
                 done = std::move(done)](const debros_sql &sent, const Error &error) {
        self->take(exchange, sent, error, done);
    };
    exchange.call<debros_sql>(submit_of(step_), req, std::move(take));
}

void Session::take(Exchange &exchange, const debros_sql &sent, Error error,
                   const Done &done)
{
    Step step = std::exchange(step_, {});
    sent_ = std::vector<debros_statement>(); // an idle stream keeps no memory
    memory_ = Claim();
    std::string().swap(marked_);
    std::size_t first = std::min(step.before.size(), sent.n_results);
    session::Reply reply;
    if (error) {
        if (const char *message = debros_sql_message(&sent.base); *message != '\0') {
            error.message = message;
        }
        reply = {{error.code, error.reason, error.message},
                 sent.failed,
                 debros_tx_is_open(caller_->node(), tx_)};
    }
    for (std::size_t i = first; !error && i < sent.n_results; i++) {
        reply.changes.push_back(
            {sent.results[i].last_insert_id, sent.results[i].rows_affected});
    }
    if (step.counters) {
        debros_sql_counters(caller_->node(), &sent, step.counters.get());
        has_exact_ids_ = (step.counters->flags & DEBROS_COUNTERS_KNOWN) != 0;
    }
    Step next = machine_.next(step, reply);
    if (next.action != Action::done) {
        drive(exchange, std::move(next), nullptr, done);
        return;
    }
    roll_back_for(next);
    if (error) {
        if (commits(step) && hides_outcome(error)) {
            error.reason = DEBROS_REASON_OUTCOME_UNKNOWN;
        }
        done({std::move(error), nullptr, 0, next.failed});
    } else if (step.texts.empty()) {
        done({{}, &no_rows, 1, 0, step.action == Action::tx_commit ? sent.index : 0});
    } else {
        done({{}, sent.results + first, sent.n_results - first, 0, sent.index});
    }
}

void Session::send_own(Exchange &exchange, const char *sql, Done done)
{
    memory_ = Claim();
    sent_ = {{sql, nullptr, 0}};
    debros_sql req{};
    req.base.timeout = options_.timeout;
    req.ns = ns_.c_str();
    req.statements = sent_.data();
    req.n_statements = 1;
    exchange.call<debros_sql>(
        options_.only_reads ? debros_sql_query : debros_sql_run, req,
        [self = shared_from_this(), done = std::move(done)](const debros_sql &sent,
                                                            const Error &error) {
            done(error ? Outcome{error, nullptr, 0, 1} : Outcome{{}, sent.results, 1});
        });
}

void Session::remember(Exchange &exchange, bool is_on, Done done)
{
    send_own(exchange, foreign_keys_.remember(is_on),
             [this, is_on, done = std::move(done)](const Outcome &outcome) {
                 // If an ON is lost, rows only stay.
                 Error error =
                     is_on ? Error()
                           : foreign_keys_.error_of_off(outcome.error, can_use_off_);
                 done(error ? Outcome{error, nullptr, 0, 1} : Outcome{{}, &no_rows, 1});
             });
}

void Session::close(Exchange &exchange, Done done)
{
    remember(exchange, foreign_keys_.last_word().value_or(true), std::move(done));
}

// The machine scans some texts again. A worker gets a copy of it, because the loop can
// look at this session meanwhile.
template <typename Ask, typename Then>
void Session::ask_machine(Exchange &exchange, const Statement *statements, std::size_t n,
                          Ask ask, Then then)
{
    std::size_t bytes = 0;
    for (std::size_t i = 0; i < n; i++) {
        const Text &text = *statements[i].text;
        bytes +=
            text.reads_counters || !state().lost_tables.empty() ? text.sql.size() : 0;
    }
    if (bytes <= max_short_text_bytes) {
        then(ask(machine_));
        return;
    }
    auto copy = std::make_shared<std::pair<session::Session, Step>>(machine_, Step());
    exchange.compute(
        bytes,
        [copy, ask = std::move(ask)]() mutable { copy->second = ask(copy->first); },
        [self = shared_from_this(), copy, then = std::move(then)]() mutable {
            self->machine_ = std::move(copy->first);
            then(std::move(copy->second));
        });
}

void Session::run(Exchange &exchange, const Statement &statement, Done done)
{
    if (!make_room(exchange, &statement, 1, done)) {
        return;
    }
    const Text &text = *statement.text;
    machine_.keep_child_rows(foreign_keys_.continues_rebuild(text, in_transaction()));
    auto ask = [&statement](session::Session &machine) {
        return machine.run(statement.text);
    };
    auto then = [this, &exchange, &statement, done = std::move(done)](Step step) mutable {
        drive_one(exchange, std::move(step), statement, std::move(done));
    };
    ask_machine(exchange, &statement, 1, ask, std::move(then));
}

void Session::drive_one(Exchange &exchange, Step step, const Statement &statement,
                        Done done)
{
    const Text &text = *statement.text;
    bool is_of_keys = !step.error && text.setting == Setting::foreign_keys;
    if (!step.error) {
        foreign_keys_.note(text, in_transaction());
    }
    if (is_of_keys && text.kind == Kind::set && !in_transaction() &&
        !options_.is_of_rqlite) {
        remember(exchange, text.is_on, std::move(done));
    } else if (is_of_keys && text.kind == Kind::get && step.value != 0 &&
               foreign_keys_.question() != nullptr) {
        send_own(exchange, foreign_keys_.question(), std::move(done));
    } else {
        drive(exchange, std::move(step), &statement, std::move(done));
    }
}

void Session::run_together(Exchange &exchange, const Statement *statements, std::size_t n,
                           Done done)
{
    if (!make_room(exchange, statements, n, done)) {
        return;
    }
    std::vector<SharedText> texts;
    bool writes = false;
    for (std::size_t i = 0; i < n; i++) {
        writes |= texts.emplace_back(statements[i].text)->writes;
        foreign_keys_.note(*statements[i].text, true);
    }
    auto ask = [texts = std::move(texts)](session::Session &machine) mutable {
        return machine.run_together(std::move(texts));
    };
    auto then = [this, &exchange, statements, n, writes,
                 done = std::move(done)](Step step) mutable {
        if (step.error || writes ||
            (n == 1 && statements->text->kind == Kind::ordinary)) {
            drive(exchange, std::move(step), statements, std::move(done));
        } else if (n == 0) {
            later(exchange, [done = std::move(done)] { done({}); });
        } else {
            read_snapshot(shared_from_this(), exchange, statements, n, std::move(done));
        }
    };
    ask_machine(exchange, statements, n, std::move(ask), std::move(then));
}

void Session::describe(Exchange &exchange, const SharedText &text, Done done)
{
    if (const Statement statement{text, {}}; !make_room(exchange, &statement, 1, done)) {
        return;
    }
    Step step = machine_.describe(text);
    if (step.action == Action::done && !step.error) {
        memory_ = Claim();
        later(exchange,
              [text, done = std::move(done)] { done(description_of_own(*text)); });
    } else {
        drive(exchange, std::move(step), nullptr, std::move(done));
    }
}

} // namespace gateway::sql
