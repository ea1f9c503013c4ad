#include "gateway/sql/session.hpp"

#include "gateway/sql/errors.hpp"
#include "gateway/sql/snapshot_read.hpp"
#include "sqltext/sql_tokens.hpp"

#include <algorithm>
#include <utility>

namespace gateway::sql
{
namespace
{

constexpr std::size_t max_together_bytes = 16U << 20U; // the limit of the library

constexpr unsigned bit_of(Setting setting)
{
    return 1U << static_cast<unsigned>(setting);
}

constexpr unsigned default_settings = bit_of(Setting::foreign_keys);

struct SettingWords {
    const char *name;
    const char *on;
    const char *off;
};

// By Setting. case_sensitive_like travels as a comment in each statement.
constexpr SettingWords setting_words[] = {
    {"foreign_keys", "PRAGMA foreign_keys = ON", "PRAGMA foreign_keys = OFF"},
    {"defer_foreign_keys", "PRAGMA defer_foreign_keys = ON",
     "PRAGMA defer_foreign_keys = OFF"},
    {"legacy_alter_table", "PRAGMA legacy_alter_table = ON",
     "PRAGMA legacy_alter_table = OFF"}};

Error sql_error(std::string message)
{
    return {DEBROS_ESQL, 1, std::move(message)};
}

Error write_refusal()
{
    return {DEBROS_EINVAL, DEBROS_REASON_STATEMENT_WRITES,
            "the statement writes, but this request may only read"};
}

Error aborted(Error cause)
{
    cause.message = "the transaction was rolled back, run it again: " + cause.message;
    return cause;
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

// For a statement without rows.
Outcome outcome_of(Error error, std::uint64_t index = 0)
{
    static const debros_result nothing{};
    return error ? Outcome{std::move(error), nullptr, 0, 1, 0}
                 : Outcome{{}, &nothing, 1, 0, index};
}

void answer(Exchange &exchange, Outcome outcome, Session::Done done)
{
    later(exchange,
          [outcome = std::move(outcome), done = std::move(done)] { done(outcome); });
}

void answer_setting(Exchange &exchange, Setting setting, bool is_on, Session::Done done)
{
    if (setting == Setting::case_sensitive_like) { // SQLite returns no row
        answer(exchange, outcome_of({}), std::move(done));
        return;
    }
    later(exchange, [setting, is_on, done = std::move(done)] {
        const char *type = "";
        debros_value value{DEBROS_INTEGER, {is_on ? 1 : 0}};
        debros_result result{
            &setting_words[static_cast<int>(setting)].name, &type, &value, 1, 1, 0, 0};
        done({{}, &result, 1, 0, 0});
    });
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

// Nobody waits for it, and it can outlive the gateway.
void send_rollback(debros_node *node, debros_tx tx)
{
    auto *req = new (std::nothrow) debros_sql{};
    auto forget = [](debros_sql *done, int) { delete done; };
    if (req != nullptr && debros_tx_rollback(node, tx, req, forget) != 0) {
        delete req;
    }
}

std::string with_like_mark(std::string sql)
{
    std::string_view strict = DEBROS_STRICT_NAMES;
    bool is_strict = sql.compare(0, strict.size(), strict) == 0;
    return sql.insert(is_strict ? strict.size() : 0, "/*case_sensitive_like*/");
}

// The leader knows a savepoint by its place.
std::string savepoint_sql(const char *verb, std::size_t place)
{
    return verb + (" s" + std::to_string(place));
}

bool begins_or_ends(const Text &text)
{
    return text.kind == Kind::begin || text.kind == Kind::commit ||
           text.kind == Kind::rollback;
}

} // namespace

Session::Session(const Exchange &exchange, Options options, Counters counters)
    : caller_(exchange.caller()), ns_(exchange.ns()), options_(options),
      counters_(counters), settings_(default_settings)
{
}

Session::~Session()
{
    roll_back();
}

bool Session::has_state() const
{
    return in_transaction() || expects_rollback_ || settings_ != default_settings;
}

bool Session::is_on(Setting setting) const
{
    return (settings_ & bit_of(setting)) != 0;
}

bool Session::can_stream(const Text &text) const
{
    return !in_transaction() && !is_on(Setting::case_sensitive_like) &&
           text.n_statements == 1 && !text.writes && !text.reads_counters &&
           (text.verb == "SELECT" || text.verb == "WITH" || text.verb == "VALUES");
}

// ---- Calls of the library -------------------------------------------------------------

void Session::add_settings(unsigned which)
{
    for (unsigned i = 0; i < std::size(setting_words); i++) {
        if ((which & 1U << i) != 0) {
            script_.add((settings_ & 1U << i) != 0 ? setting_words[i].on
                                                   : setting_words[i].off);
        }
    }
}

void Session::add(const Statement &statement)
{
    const Text &text = *statement.text;
    const char *sql = text.sql.c_str();
    if (text.reads_counters) {
        sql = script_.keep(cli::fill_counters(text.sql, counters_, script_.has_inserted,
                                              script_.has_written));
    }
    if (is_on(Setting::case_sensitive_like) && text.kind == Kind::ordinary) {
        sql = script_.keep(with_like_mark(sql));
    }
    script_.statements.push_back({sql, statement.values.data(), statement.values.size()});
    if (text.changes_rows()) {
        script_.has_written = true;
        script_.has_inserted |= text.verb != "UPDATE" && text.verb != "DELETE";
    }
    script_.changes_schema |= text.changes_schema();
}

void Session::send(Exchange &exchange, const Submit &submit, std::size_t first, Done done)
{
    debros_sql req{};
    req.base.timeout = options_.timeout == 0 && script_.changes_schema
                           ? DEBROS_NO_DEADLINE
                           : options_.timeout;
    req.ns = ns_.c_str();
    req.statements = script_.statements.data();
    req.n_statements = script_.statements.size();
    req.level = options_.level;
    req.freshness = options_.freshness;
    auto take = [self = shared_from_this(), first,
                 done = std::move(done)](const debros_sql &sent, const Error &error) {
        self->script_ = {};
        if (!error) {
            std::size_t skipped = std::min(first, sent.n_results);
            done({{}, sent.results + skipped, sent.n_results - skipped, 0, sent.index});
            return;
        }
        Outcome outcome{error, nullptr, 0, sent.failed > first ? sent.failed - first : 0};
        if (const char *message = debros_sql_message(&sent.base); *message != '\0') {
            outcome.error.message = message;
        }
        done(outcome);
    };
    exchange.call<debros_sql>(submit, req, std::move(take));
}

void Session::send_inside(Exchange &exchange, unsigned flags, std::size_t first,
                          Done done)
{
    auto submit = [id = tx_.id, flags](debros_node *node, debros_sql *req, auto cb) {
        return debros_tx_run(node, id, flags, req, cb);
    };
    send(exchange, submit, first, [this, done = std::move(done)](const Outcome &outcome) {
        note_error(outcome.error);
        done(outcome);
    });
}

// After OR ROLLBACK, a client expects that the transaction has ended. After a conflict it
// does not, and its next statements must not commit one by one.
void Session::note_error(const Error &error)
{
    if (!error || debros_tx_is_open(caller_->node(), tx_.id)) {
        return;
    }
    if (error.code == DEBROS_ESQL) {
        roll_back();
    } else {
        tx_.abort = error;
    }
}

// As in SQLite, a write that breaks a constraint has changed no row.
void Session::note_failed_write(const Text &text, const Error &error)
{
    if (text.changes_rows() && breaks_constraint(error)) {
        counters_.note(0, 0);
    }
}

void Session::note_write(const Text &text, const debros_result &result)
{
    if (text.changes_rows()) {
        counters_.note(result.last_insert_id, result.rows_affected);
    }
}

// ---- Transactions ---------------------------------------------------------------------

void Session::forget_transaction()
{
    tx_ = {};
    settings_ &= ~bit_of(Setting::defer_foreign_keys);
}

void Session::roll_back()
{
    if (in_transaction()) {
        send_rollback(caller_->node(), tx_.id);
        forget_transaction();
    }
}

void Session::begin(Exchange &exchange, Begin how, Done done)
{
    unsigned flags = how == Begin::read_only || options_.only_reads ? DEBROS_TX_READ_ONLY
                     : how == Begin::immediate                      ? DEBROS_TX_IMMEDIATE
                                                                    : DEBROS_TX_DEFERRED;
    tx_.unsent_settings = settings_ ^ default_settings;
    Done finish = [this, done = std::move(done)](const Outcome &outcome) {
        if (outcome.error) {
            send_rollback(caller_->node(), tx_.id);
            tx_ = {};
        }
        done(outcome_of(outcome.error));
    };
    auto submit = [this, flags](debros_node *node, debros_sql *req, auto cb) {
        return debros_tx_begin(node, &tx_.id, flags, req, cb);
    };
    send(exchange, submit, 0, [this, &exchange, flags, finish](const Outcome &outcome) {
        if (outcome.error || flags != DEBROS_TX_IMMEDIATE) {
            finish(outcome);
            return;
        }
        script_.add("SELECT 1"); // the first statement takes the lease
        send_inside(exchange, 0, 0, finish);
    });
}

void Session::commit(Exchange &exchange, Done done)
{
    if (tx_.abort) {
        answer(exchange, outcome_of(aborted(tx_.abort)), std::move(done));
        roll_back();
        expects_rollback_ = true;
        return;
    }
    auto submit = [id = tx_.id](debros_node *node, debros_sql *req, auto cb) {
        return debros_tx_commit(node, id, req, cb);
    };
    script_.changes_schema = tx_.changes_schema;
    send(exchange, submit, 0, [this, done = std::move(done)](const Outcome &outcome) {
        if (outcome.error.code == DEBROS_ESQL) {
            // A deferred foreign key. SQLite's transaction would still be open, so the
            // next statements must not commit one by one.
            tx_.abort = outcome.error;
        } else if (outcome.error) {
            roll_back(); // the library may not have seen the commit
            expects_rollback_ = true;
        } else {
            forget_transaction();
        }
        done(outcome_of(outcome.error, outcome.index));
    });
}

void Session::open_savepoint(Exchange &exchange, const Text &text, Done done)
{
    if (tx_.savepoints.size() >= max_savepoints ||
        text.savepoint.size() > max_savepoint_name) {
        Error error{DEBROS_ELIMIT, 0,
                    "a transaction can have " + std::to_string(max_savepoints) +
                        " open savepoints, with names of up to " +
                        std::to_string(max_savepoint_name) + " bytes"};
        answer(exchange, outcome_of(std::move(error)), std::move(done));
        return;
    }
    tx_.savepoints.push_back(cli::upper_case(text.savepoint));
    if (in_transaction()) {
        answer(exchange, outcome_of({}), std::move(done));
    } else {
        tx_.began_with_savepoint = true;
        begin(exchange, Begin::deferred, std::move(done));
    }
}

// Whether it is a ROLLBACK TO the savepoint that has begun the transaction.
bool Session::undoes_all(const Text &text) const
{
    if (text.kind != Kind::rollback_to || !tx_.began_with_savepoint) {
        return false;
    }
    const std::vector<std::string> &all = tx_.savepoints;
    return all[0] == cli::upper_case(text.savepoint) &&
           std::count(all.begin(), all.end(), all[0]) == 1;
}

// RELEASE or ROLLBACK TO
void Session::end_savepoint(Exchange &exchange, const Text &text, Done done)
{
    auto found = std::find(tx_.savepoints.rbegin(), tx_.savepoints.rend(),
                           cli::upper_case(text.savepoint));
    if (found == tx_.savepoints.rend()) {
        std::string name = text.savepoint.substr(0, max_savepoint_name);
        answer(exchange, outcome_of(sql_error("no such savepoint: " + name)),
               std::move(done));
        return;
    }
    auto place = static_cast<std::size_t>(tx_.savepoints.rend() - found) - 1;
    bool releases = text.kind == Kind::release;
    std::size_t n_left = releases ? place : place + 1;
    if (n_left == 0 && tx_.began_with_savepoint) {
        commit(exchange, std::move(done));
        return;
    }
    if (place >= tx_.n_sent_savepoints) {
        tx_.savepoints.resize(n_left);
        answer(exchange, outcome_of({}), std::move(done));
        return;
    }
    script_.add(script_.keep(savepoint_sql(releases ? "RELEASE" : "ROLLBACK TO", place)));
    send_inside(exchange, 0, 0,
                [this, n_left, done = std::move(done)](const Outcome &outcome) {
                    if (!outcome.error) {
                        tx_.savepoints.resize(n_left);
                        tx_.n_sent_savepoints = n_left;
                    }
                    done(outcome_of(outcome.error));
                });
}

// ---- Statements -----------------------------------------------------------------------

void Session::set(const Text &text)
{
    // SQLite ignores it here. But a tool that says OFF does not want to lose rows.
    if (text.setting == Setting::foreign_keys && in_transaction()) {
        tx_.keeps_child_rows |= !text.is_on;
        return;
    }
    unsigned bit = bit_of(text.setting);
    settings_ = text.is_on ? settings_ | bit : settings_ & ~bit;
    if (in_transaction()) {
        tx_.unsent_settings |= bit;
    }
}

void Session::run_alone(Exchange &exchange, const Statement &statement, Done done)
{
    const Text &text = *statement.text;
    if (text.writes && text.verb != "VACUUM") {
        add_settings(settings_ ^ default_settings);
    }
    std::size_t first = script_.statements.size();
    add(statement);
    Submit submit = text.writes           ? debros_sql_exec
                    : options_.only_reads ? debros_sql_query
                                          : debros_sql_run;
    if (!text.writes) {
        send(exchange, submit, first, std::move(done));
        return;
    }
    send(exchange, submit, first,
         [this, &text, done = std::move(done)](const Outcome &outcome) {
             if (!outcome.error) {
                 note_write(text, outcome.results[0]);
             }
             note_failed_write(text, outcome.error);
             forget_transaction();
             done(outcome);
         });
}

void Session::run_inside(Exchange &exchange, const Statement &statement, Done done)
{
    const Text &text = *statement.text;
    unsigned changed = 0; // the settings that this call changes for itself
    if (text.writes) {
        add_settings(tx_.unsent_settings);
        for (std::size_t i = tx_.n_sent_savepoints; i < tx_.savepoints.size(); i++) {
            script_.add(script_.keep(savepoint_sql("SAVEPOINT", i)));
        }
    }
    if (text.drops_table && tx_.keeps_child_rows && is_on(Setting::foreign_keys)) {
        script_.add("PRAGMA foreign_keys"); // only after this, a later ON has an effect
        script_.add("PRAGMA foreign_keys = OFF");
        changed = bit_of(Setting::foreign_keys);
        tx_.unsent_settings |= changed;
    }
    std::size_t first = script_.statements.size();
    add(statement);
    tx_.changes_schema |= script_.changes_schema;
    send_inside(exchange, 0, first,
                [this, &text, changed, done = std::move(done)](const Outcome &outcome) {
                    bool has_run = !outcome.error || outcome.failed > 0;
                    if (text.writes && has_run && in_transaction()) {
                        tx_.unsent_settings = changed;
                        tx_.n_sent_savepoints = tx_.savepoints.size();
                    }
                    if (!outcome.error) {
                        note_write(text, outcome.results[0]);
                    }
                    note_failed_write(text, outcome.error);
                    done(outcome);
                });
}

// Why a statement cannot run, whatever the transaction is.
Error Session::refusal_of(const Text &text) const
{
    if (text.n_statements != 1) {
        return {DEBROS_EINVAL, DEBROS_REASON_STATEMENT_COUNT,
                text.n_statements == 0 ? "the SQL contains no statement"
                                       : "the SQL contains more than one statement"};
    }
    return text.writes && options_.only_reads ? write_refusal() : Error();
}

void Session::run(Exchange &exchange, const Statement &statement, Done done)
{
    const Text &text = *statement.text;
    bool may_roll_back = std::exchange(expects_rollback_, false) || in_transaction();
    Error error = refusal_of(text);
    if (!error && tx_.abort && undoes_all(text)) {
        roll_back();
        return open_savepoint(exchange, text, std::move(done));
    }
    if (!error && tx_.abort && !begins_or_ends(text)) {
        error = aborted(tx_.abort);
    }
    if (error) {
        return answer(exchange, outcome_of(std::move(error)), std::move(done));
    }
    switch (text.kind) {
    case Kind::ordinary:
        return in_transaction() ? run_inside(exchange, statement, std::move(done))
                                : run_alone(exchange, statement, std::move(done));
    case Kind::begin:
        if (!in_transaction()) {
            return begin(exchange, text.begin, std::move(done));
        }
        error = sql_error("cannot start a transaction within a transaction");
        break;
    case Kind::commit:
        if (in_transaction()) {
            return commit(exchange, std::move(done));
        }
        error = sql_error("cannot commit - no transaction is active");
        break;
    case Kind::rollback:
        if (!may_roll_back) {
            error = sql_error("cannot rollback - no transaction is active");
        }
        roll_back();
        break;
    case Kind::savepoint:
        return open_savepoint(exchange, text, std::move(done));
    case Kind::release:
    case Kind::rollback_to:
        return end_savepoint(exchange, text, std::move(done));
    case Kind::set:
        set(text);
        break;
    case Kind::get:
        return answer_setting(exchange, text.setting, is_on(text.setting),
                              std::move(done));
    }
    answer(exchange, outcome_of(std::move(error)), std::move(done));
}

// Why these statements cannot run together.
Outcome Session::refusal_of(const Statement *statements, std::size_t n) const
{
    Error nested = sql_error("cannot start a transaction within a transaction");
    if (in_transaction()) {
        return {nested};
    }
    std::size_t n_bytes = 0;
    for (std::size_t i = 0; i < n; i++) {
        const Text &text = *statements[i].text;
        Error error = refusal_of(text);
        if (!error && begins_or_ends(text)) {
            error =
                text.kind == Kind::begin
                    ? nested
                    : sql_error("the request is one transaction: remove " + text.verb);
        }
        if (error) {
            return {std::move(error), nullptr, 0, i + 1};
        }
        n_bytes += text.sql.size();
    }
    if (n_bytes > max_together_bytes) {
        return {{DEBROS_ELIMIT, DEBROS_REASON_TRANSACTION_TOO_LARGE,
                 "the statements are larger than 16 MiB: divide the transaction"}};
    }
    return {};
}

void Session::run_together(Exchange &exchange, const Statement *statements, std::size_t n,
                           Done done)
{
    Outcome refusal = refusal_of(statements, n);
    if (refusal.error || n == 0) {
        return answer(exchange, std::move(refusal), std::move(done));
    }
    auto writes = [](const Statement &statement) { return statement.text->writes; };
    if (std::none_of(statements, statements + n, writes)) {
        return n == 1 && statements->text->kind == Kind::ordinary
                   ? run_alone(exchange, *statements, std::move(done))
                   : read_snapshot(shared_from_this(), exchange, statements, n,
                                   std::move(done));
    }
    add_settings(settings_ ^ default_settings);
    std::size_t first = script_.statements.size();
    for (std::size_t i = 0; i < n; i++) {
        const Text &text = *statements[i].text;
        add(statements[i]);
        if (text.kind == Kind::set && text.setting != Setting::foreign_keys) {
            set(text);
        }
    }
    send(exchange, debros_sql_exec, first,
         [this, statements, done = std::move(done)](const Outcome &outcome) {
             for (std::size_t i = 0; i < outcome.n_results; i++) {
                 note_write(*statements[i].text, outcome.results[i]);
             }
             forget_transaction();
             expects_rollback_ = static_cast<bool>(outcome.error);
             done(outcome);
         });
}

void Session::describe(Exchange &exchange, const SharedText &text, Done done)
{
    Error error = text->n_statements != 1 ? refusal_of(*text) : Error();
    bool is_own = text->kind != Kind::ordinary && text->kind != Kind::get;
    if (error) {
        return answer(exchange, outcome_of(std::move(error)), std::move(done));
    }
    if (is_own) {
        return answer(exchange, description_of_own(*text), std::move(done));
    }
    script_.add(text->sql.c_str());
    if (in_transaction() && !tx_.abort) {
        send_inside(exchange, DEBROS_TX_DESCRIBE, 0, std::move(done));
    } else {
        send(exchange, debros_sql_describe, 0, std::move(done));
    }
}

} // namespace gateway::sql
