#include "session/session.hpp"

#include "session/internal.hpp"
#include "session/tokens.hpp"

#include <debros.h>

#include <algorithm>
#include <utility>

namespace session
{
namespace
{

constexpr std::size_t max_together_bytes = 16U << 20U; // the limit of the library
constexpr int sqlite_constraint = 19;
constexpr const char *nested_begin = "cannot start a transaction within a transaction";

// By Setting. case_sensitive_like travels as a comment in each statement.
constexpr const char *setting_names[] = {"foreign_keys", "defer_foreign_keys",
                                         "legacy_alter_table"};

Error aborted(Error cause)
{
    std::string advice =
        cause.reason == DEBROS_REASON_STALE_RECEIPT ? "" : ", run it again";
    cause.message = "the transaction was rolled back" + advice + ": " + cause.message;
    return cause;
}

bool breaks_constraint(const Error &error)
{
    return error.code == DEBROS_ESQL && (error.reason & 0xFF) == sqlite_constraint;
}

// Only a write takes the settings along. `unsent` are those that the member lacks.
Error refusal_of_read(const Text &text, unsigned unsent)
{
    for (unsigned i = 0; i < std::size(setting_names); i++) {
        if ((text.reads_settings & unsent & 1U << i) != 0) {
            return sql_error(
                std::string("the table pragma_") + setting_names[i] +
                " is not allowed after a change of its setting: use PRAGMA " +
                setting_names[i]);
        }
    }
    return {};
}

void add_settings(Step &step, unsigned from, unsigned to)
{
    for (unsigned i = 0; i < std::size(setting_names); i++) {
        if (((from ^ to) & 1U << i) != 0) {
            step.before.push_back(std::string("PRAGMA ") + setting_names[i] +
                                  ((to & 1U << i) != 0 ? " = ON" : " = OFF"));
        }
    }
}

// The leader knows a savepoint by its place.
std::string savepoint_sql(const char *verb, std::size_t place)
{
    return verb + (" s" + std::to_string(place));
}

bool has_any(const std::vector<SharedText> &texts, bool Text::*property)
{
    return std::any_of(texts.begin(), texts.end(),
                       [property](const SharedText &text) { return *text.*property; });
}

unsigned flags_of(Begin how)
{
    return how == Begin::read_only   ? DEBROS_TX_READ_ONLY
           : how == Begin::immediate ? DEBROS_TX_IMMEDIATE
                                     : DEBROS_TX_DEFERRED;
}

// From 1; 0: the call has failed as a whole, or in `before`.
std::size_t failed_text(const Step &step, const Reply &reply)
{
    return reply.failed - std::min(reply.failed, step.before.size());
}

// A single text may have run many times.
const Text &text_at(const Step &step, std::size_t i)
{
    return *step.texts[std::min(i, step.texts.size() - 1)];
}

} // namespace

Session::Session(Options options, State state)
    : options_(options), state_(std::move(state))
{
}

bool Session::has_state() const
{
    return in_transaction() || expects_rollback_ || state_.keeps_child_rows ||
           state_.settings != default_settings || !state_.counters.knows_id ||
           state_.counters.mixes_changes;
}

// ---- Settings -------------------------------------------------------------------------

bool Session::is_on(Setting setting) const
{
    return (settings_for({}) & bit_of(setting)) != 0;
}

unsigned Session::settings_for(const std::vector<SharedText> &texts) const
{
    bool keeps_rows =
        keeps_child_rows_ || state_.keeps_child_rows || tx_.keeps_child_rows;
    bool is_off = tx_.has_keys_off || (keeps_rows && has_any(texts, &Text::drops_table));
    return is_off ? state_.settings & ~keys_bit : state_.settings;
}

void Session::set(const Text &text)
{
    bool is_of_keys = text.setting == Setting::foreign_keys;
    if (!is_of_keys || !in_transaction() || tx_.is_implicit) {
        state_.settings = switched(state_.settings, text);
        state_.keeps_child_rows &= !is_of_keys;
        return;
    }
    // SQLite ignores it here. But a tool that says OFF does not want to lose rows.
    tx_.keeps_child_rows |= !text.is_on;
    if (options_.switches_keys_inside) {
        tx_.has_keys_off = state_.keeps_child_rows = !text.is_on;
    }
}

// ---- Transactions ---------------------------------------------------------------------

void Session::forget_transaction()
{
    tx_ = {};
    state_.settings &= ~defer_bit;
}

Step Session::roll_back()
{
    Step step;
    step.rolls_back = in_transaction();
    if (in_transaction()) {
        state_.counters.knows_id &= !tx_.hides_id;
        forget_transaction();
    }
    return step;
}

Step Session::begin(unsigned flags, bool is_implicit)
{
    if (in_transaction()) {
        return refuse(sql_error(nested_begin));
    }
    tx_.is_open = true;
    tx_.is_implicit = is_implicit;
    tx_.before = state_.counters;
    Step step;
    step.action = Action::tx_begin;
    step.flags = options_.only_reads ? flags_of(Begin::read_only) : flags;
    if (options_.read_level != DEBROS_LINEARIZABLE &&
        options_.read_level != DEBROS_STRONG) {
        step.flags |= DEBROS_TX_WEAK_READS;
    }
    step.is_begin_ = true;
    return step;
}

Step Session::after_begin(const Step &step, const Reply &reply)
{
    if (reply.error) {
        Step end;
        end.rolls_back = true;
        tx_ = {};
        return end;
    }
    bool takes_lease =
        tx_.began_with_savepoint
            ? options_.savepoint_takes_lease
            : options_.begin_takes_lease && (step.flags & DEBROS_TX_IMMEDIATE) != 0;
    if (step.action != Action::tx_begin || !takes_lease) {
        tx_.n_sent_savepoints = step.n_savepoints_;
        return {};
    }
    Step first = call_inside();
    add_savepoints(first);
    if (first.before.empty()) {
        first.before = {"SELECT 1"};
    }
    first.is_begin_ = true;
    return first;
}

Step Session::commit()
{
    if (!in_transaction()) {
        return refuse(sql_error("cannot commit - no transaction is active"));
    }
    if (tx_.abort) {
        Step end = refuse(aborted(tx_.abort));
        end.rolls_back = roll_back().rolls_back;
        expects_rollback_ = true;
        return end;
    }
    Step step;
    step.action = Action::tx_commit;
    step.counters = std::make_shared<debros_counters>(); // a replay may change them
    step.changes_schema = tx_.changes_schema;
    return step;
}

Step Session::after_commit(const Step &step, const Reply &reply)
{
    if (reply.error.code == DEBROS_ESQL) {
        // A deferred foreign key. SQLite's transaction would still be open, so the next
        // statements must not commit one by one.
        tx_.abort = reply.error;
        return {};
    }
    if (reply.error) {
        expects_rollback_ = true;
        return roll_back(); // the library may not have seen the commit
    }
    if (take_counters(step) || reply.changes.empty()) {
        state_.counters.knows_id &= !tx_.hides_id;
    } else if (tx_.earlier.inserts) {
        state_.counters.note_id(reply.changes[0].last_insert_id);
    }
    tx_.temp_tables.commit(state_.lost_tables);
    forget_transaction();
    return {};
}

// ---- Savepoints -----------------------------------------------------------------------

// A call that leaves the settings and the savepoints of the leader as they are.
Step Session::call_inside() const
{
    Step step;
    step.action = Action::tx_run;
    step.settings_ = tx_.sent_settings;
    step.n_savepoints_ = tx_.n_sent_savepoints;
    return step;
}

void Session::add_release(Step &step) const
{
    if (tx_.owes_release) {
        step.before.push_back(savepoint_sql("RELEASE", tx_.n_sent_savepoints));
        step.releases_ = true;
    }
}

void Session::add_savepoints(Step &step) const
{
    for (; step.n_savepoints_ < tx_.savepoints.size(); step.n_savepoints_++) {
        step.before.push_back(savepoint_sql("SAVEPOINT", step.n_savepoints_));
    }
}

Step Session::open_savepoint(const Text &text)
{
    if (tx_.savepoints.size() >= options_.max_savepoints ||
        text.savepoint.size() > options_.max_savepoint_name) {
        return refuse({DEBROS_ELIMIT, 0,
                       "a transaction can have " +
                           std::to_string(options_.max_savepoints) +
                           " open savepoints, with names of up to " +
                           std::to_string(options_.max_savepoint_name) + " bytes"});
    }
    tx_.savepoints.push_back(upper_case(text.savepoint));
    tx_.is_implicit = false;
    if (!in_transaction()) {
        tx_.began_with_savepoint = true;
        return begin(DEBROS_TX_DEFERRED);
    }
    if (!options_.savepoint_takes_lease) {
        return {};
    }
    Step step = call_inside();
    add_release(step);
    add_savepoints(step);
    return step;
}

// Whether it names the savepoint that has begun the transaction.
bool Session::names_transaction(const Text &text) const
{
    if (!tx_.began_with_savepoint) {
        return false;
    }
    const std::vector<std::string> &all = tx_.savepoints;
    return all[0] == upper_case(text.savepoint) &&
           std::count(all.begin(), all.end(), all[0]) == 1;
}

// ROLLBACK TO that savepoint, after the cluster has ended the transaction. For the
// program it goes on, with its settings.
Step Session::begin_again(const Text &text)
{
    unsigned settings = state_.settings;
    bool keeps_child_rows = tx_.keeps_child_rows;
    bool has_keys_off = tx_.has_keys_off;
    roll_back();
    state_.settings = settings;
    tx_.keeps_child_rows = keeps_child_rows;
    tx_.has_keys_off = has_keys_off;
    Step step = open_savepoint(text);
    step.rolls_back = true;
    return step;
}

bool Session::commits(const Text &text) const
{
    return text.kind == Kind::commit ||
           (text.kind == Kind::release && names_transaction(text));
}

// RELEASE or ROLLBACK TO
Step Session::end_savepoint(const Text &text)
{
    auto found = std::find(tx_.savepoints.rbegin(), tx_.savepoints.rend(),
                           upper_case(text.savepoint));
    if (found == tx_.savepoints.rend()) {
        return refuse(sql_error("no such savepoint: " +
                                text.savepoint.substr(0, options_.max_savepoint_name)));
    }
    auto place = static_cast<std::size_t>(tx_.savepoints.rend() - found) - 1;
    bool releases = text.kind == Kind::release;
    std::size_t n_left = releases ? place : place + 1;
    if (n_left == 0 && tx_.began_with_savepoint) {
        return commit();
    }
    tx_.temp_tables.end_savepoints(n_left, !releases);
    if (releases && place < tx_.n_sent_savepoints) {
        tx_.n_sent_savepoints = place;
        tx_.owes_release = true;
    }
    if (place >= tx_.n_sent_savepoints) {
        tx_.savepoints.resize(n_left);
        return {};
    }
    Step step = call_inside();
    add_release(step);
    step.before.push_back(savepoint_sql("ROLLBACK TO", place));
    step.n_savepoints_ = n_left;
    step.undoes_ = true;
    return step;
}

// ---- Statements -----------------------------------------------------------------------

// False: the leader has not sent them.
bool Session::take_counters(const Step &step)
{
    unsigned flags = step.counters ? step.counters->flags : 0;
    state_.counters.knows_total &= (flags & DEBROS_COUNTERS_LOST) == 0;
    if ((flags & DEBROS_COUNTERS_KNOWN) == 0) {
        return false;
    }
    if (step.action != Action::exec) {
        state_.counters = tx_.before;
        tx_.hides_id = false;
    }
    state_.counters.add(*step.counters);
    return true;
}

Step Session::run_alone(std::vector<SharedText> texts, Form form) const
{
    Step step = call_with(std::move(texts), form == Form::script);
    if (step.error) {
        return step;
    }
    const Text &first = *step.texts[0];
    if (step.texts.size() == 1 && !first.writes) {
        if (Error error = refusal_of_read(first, state_.settings ^ default_settings)) {
            return refuse(std::move(error));
        }
        step.action = options_.only_reads ? Action::query : Action::run;
        step.level = options_.read_level;
        return step;
    }
    step.action = Action::exec;
    mark_counters(step, form == Form::statement);
    if (form == Form::script && options_.switches_keys_inside) {
        protect_drops(step);
        add_settings(step, default_settings,
                     keeps_child_rows_ ? settings_for(step.texts) : state_.settings);
    } else if (first.verb != "VACUUM") {
        add_settings(step, default_settings, settings_for(step.texts));
    }
    return step;
}

// After DEBROS_COUNTERS_LOST. An error or the id 0 does not tell what has happened.
void Session::doubt_counters(const Step &step, const Reply &reply)
{
    bool inserts = std::any_of(step.texts.begin(), step.texts.end(),
                               [](const SharedText &text) { return text->may_insert(); });
    bool has_id = !reply.changes.empty() && reply.changes.back().last_insert_id != 0;
    state_.counters.knows_id &= has_id || !inserts;
    state_.counters.mixes_changes |=
        reply.error || has_any(step.texts, &Text::drops_table);
}

void Session::after_alone(const Step &step, const Reply &reply)
{
    if (step.action != Action::exec) {
        return;
    }
    note_changes(step, reply);
    if (step.counters && (step.counters->flags & DEBROS_COUNTERS_LOST) != 0) {
        doubt_counters(step, reply);
    }
    if (step.is_together_) {
        expects_rollback_ = static_cast<bool>(reply.error);
        state_.keeps_child_rows =
            step.keeps_child_rows_.value_or(state_.keeps_child_rows);
        std::size_t failed = reply.error ? failed_text(step, reply) : 0;
        unsigned reached = failed == 0 ? step.settings_ : state_.settings;
        for (std::size_t i = 0; i + 1 < failed; i++) {
            const Text &text = text_at(step, i);
            reached = text.kind == Kind::set ? switched(reached, text) : reached;
        }
        // A script that fails between OFF and ON does not leave foreign keys off.
        state_.settings = (reached & ~keys_bit) | (step.settings_ & keys_bit);
    }
    if (!in_transaction()) {
        forget_transaction();
    }
}

Step Session::run_inside(std::vector<SharedText> texts, unsigned flags)
{
    Step step = call_with(std::move(texts), false);
    if (step.error) {
        return step;
    }
    step.action = Action::tx_run;
    step.flags = flags;
    mark_counters(step, false);
    step.settings_ = tx_.sent_settings;
    step.n_savepoints_ = tx_.n_sent_savepoints;
    add_release(step);
    if (has_any(step.texts, &Text::writes)) {
        step.settings_ = settings_for(step.texts);
        if ((tx_.sent_settings & ~step.settings_ & keys_bit) != 0) {
            // Without it, a later ON has no effect.
            step.before.emplace_back("PRAGMA foreign_keys");
        }
        add_settings(step, tx_.sent_settings, step.settings_);
        add_savepoints(step);
    } else {
        for (const SharedText &text : step.texts) {
            if (Error error =
                    refusal_of_read(*text, settings_for({}) ^ tx_.sent_settings)) {
                return refuse(std::move(error));
            }
        }
    }
    tx_.changes_schema |= step.changes_schema;
    return step;
}

Step Session::after_inside(const Step &step, const Reply &reply)
{
    if (!reply.error || failed_text(step, reply) > 0) {
        tx_.sent_settings = step.settings_;
        tx_.n_sent_savepoints = step.n_savepoints_;
    }
    // A canceled call may have run. A second RELEASE would then fail, but a savepoint
    // that stays does no harm: the next one at its place hides it.
    if (step.releases_ &&
        (!reply.error || reply.failed > 0 || reply.error.code == DEBROS_ECANCELED)) {
        tx_.owes_release = false;
    }
    if (step.texts.empty() && (!reply.error || options_.savepoint_takes_lease)) {
        tx_.savepoints.resize(tx_.n_sent_savepoints);
    }
    if ((step.flags & DEBROS_TX_DESCRIBE) == 0) {
        note_changes(step, reply);
    }
    // Programs expect that ROLLBACK TO works. If it fails, they would commit its rows.
    if (!reply.error || (reply.is_open && !step.undoes_)) {
        return {};
    }
    // After OR ROLLBACK, a program expects that the transaction has ended. After a
    // conflict it does not, and its next statements must not commit one by one.
    if (reply.error.code == DEBROS_ESQL && !reply.is_open) {
        return roll_back();
    }
    tx_.abort = reply.error;
    return {};
}

void Session::note_changes(const Step &step, const Reply &reply)
{
    bool is_inside = step.action == Action::tx_run;
    bool is_told = take_counters(step);
    std::size_t n = reply.error ? failed_text(step, reply) : reply.changes.size();
    // As in SQLite, a write that breaks a constraint has run, and has changed no row.
    n -= n > 0 && reply.error && !breaks_constraint(reply.error) ? 1 : 0;
    for (std::size_t i = 0; i < n && !step.texts.empty(); i++) {
        const Text &text = *step.texts[std::min(i, step.texts.size() - 1)];
        if (is_inside) {
            tx_.temp_tables.note(text, state_.lost_tables, tx_.savepoints.size());
        }
        if (is_inside && text.changes_rows()) {
            tx_.earlier.note(text);
            tx_.is_implicit = false;
        }
        if (is_told || !text.changes_rows()) {
            continue;
        }
        Change change = reply.error ? Change() : reply.changes[i];
        state_.counters.note(change.last_insert_id, change.rows_affected);
        if (is_inside) {
            bool is_hidden = reply.error ? i + 1 < failed_text(step, reply)
                                         : (step.flags & DEBROS_TX_NO_INSERT_ID) != 0 &&
                                               change.rows_affected > 0;
            tx_.hides_id |= is_hidden && text.may_insert();
            tx_.hides_id &= change.last_insert_id == 0;
        }
    }
}

// Why a statement cannot run, whatever the transaction is.
Error Session::refusal_of(const Text &text) const
{
    if (text.n_statements != 1) {
        return {DEBROS_EINVAL, DEBROS_REASON_STATEMENT_COUNT,
                text.n_statements == 0 ? "the SQL contains no statement"
                                       : "the SQL contains more than one statement"};
    }
    if (text.writes && options_.only_reads) {
        return {DEBROS_EINVAL, DEBROS_REASON_STATEMENT_WRITES,
                "the statement writes, but this request may only read"};
    }
    return {};
}

Step Session::run_own(const Text &text, bool may_roll_back)
{
    Step end;
    switch (text.kind) {
    case Kind::begin:
        return begin(flags_of(text.begin));
    case Kind::commit:
        return commit();
    case Kind::rollback:
        return may_roll_back
                   ? roll_back()
                   : refuse(sql_error("cannot rollback - no transaction is active"));
    case Kind::savepoint:
        return open_savepoint(text);
    case Kind::release:
    case Kind::rollback_to:
        return end_savepoint(text);
    case Kind::set:
        set(text);
        break;
    case Kind::get:
        if (text.setting != Setting::case_sensitive_like) { // SQLite returns no row
            end.column = setting_names[static_cast<int>(text.setting)];
            end.value = is_on(text.setting) ? 1 : 0;
        }
        break;
    case Kind::ordinary:
        break;
    }
    return end;
}

void Session::drop_lost(const Text &text)
{
    tx_.temp_tables.note(text, state_.lost_tables, tx_.savepoints.size());
    if (!in_transaction()) {
        tx_.temp_tables.commit(state_.lost_tables);
        forget_transaction();
    }
}

Step Session::run(const SharedText &text, unsigned flags)
{
    bool may_roll_back = std::exchange(expects_rollback_, false) || in_transaction();
    if (Error error = refusal_of(*text)) {
        return refuse(std::move(error));
    }
    if (tx_.abort && text->kind == Kind::rollback_to && names_transaction(*text)) {
        return begin_again(*text);
    }
    if (tx_.abort && !begins_or_ends(*text)) {
        return refuse(aborted(tx_.abort));
    }
    if (text->kind != Kind::ordinary) {
        return run_own(*text, may_roll_back);
    }
    if (text->verb == "DROP" &&
        !tx_.temp_tables.lost_in(*text, state_.lost_tables).empty()) {
        drop_lost(*text);
        return {};
    }
    Step step =
        in_transaction() ? run_inside({text}, flags) : run_alone({text}, Form::statement);
    if ((flags & DEBROS_TX_FOR_UPDATE) != 0) {
        step.level = DEBROS_LINEARIZABLE;
    }
    return step;
}

// Why these statements cannot run in one call.
Step Session::refusal_of(const std::vector<SharedText> &texts, bool is_script) const
{
    std::size_t n_bytes = 0;
    for (std::size_t i = 0; i < texts.size(); i++) {
        const Text &text = *texts[i];
        Error error = refusal_of(text);
        bool fits = in_transaction() ? text.kind == Kind::ordinary
                                     : is_script || !begins_or_ends(text);
        if (!error && !fits) {
            error =
                sql_error(text.kind == Kind::begin
                              ? nested_begin
                              : "the request is one transaction: remove " + text.verb);
        }
        if (error) {
            return refuse(std::move(error), i + 1);
        }
        n_bytes += text.sql.size();
    }
    if (n_bytes > max_together_bytes) {
        return refuse({DEBROS_ELIMIT, DEBROS_REASON_TRANSACTION_TOO_LARGE,
                       "the statements are larger than 16 MiB: divide the transaction"},
                      0);
    }
    return {};
}

Step Session::run_together(std::vector<SharedText> texts)
{
    Step step =
        in_transaction() ? refuse(sql_error(nested_begin), 0) : refusal_of(texts, false);
    if (!step.error && !texts.empty()) {
        step = run_alone(std::move(texts), Form::batch);
        step.is_together_ = true;
    }
    return step;
}

Step Session::run_script(std::vector<SharedText> texts, unsigned flags)
{
    if (texts.size() == 1) {
        return run(texts[0], flags);
    }
    Step step = tx_.abort ? refuse(aborted(tx_.abort)) : refusal_of(texts, true);
    if (!step.error && !texts.empty()) {
        step = in_transaction() ? run_inside(std::move(texts), flags)
                                : run_alone(std::move(texts), Form::script);
        step.is_together_ = true;
    }
    return step;
}

Step Session::describe(const SharedText &text) const
{
    if (text->n_statements != 1) {
        return refuse(refusal_of(*text));
    }
    if (text->kind != Kind::ordinary && text->kind != Kind::get) {
        return {};
    }
    Step step = call_inside();
    step.action = in_transaction() && !tx_.abort ? Action::tx_run : Action::describe;
    step.flags = DEBROS_TX_DESCRIBE;
    step.level = options_.read_level;
    step.texts = {text};
    return step;
}

Step Session::next(const Step &step, const Reply &reply)
{
    Step after;
    if (step.action < Action::tx_begin) {
        after_alone(step, reply);
    } else if (in_transaction()) { // else roll_back() has not waited for this call
        after = step.is_begin_                  ? after_begin(step, reply)
                : step.action == Action::tx_run ? after_inside(step, reply)
                                                : after_commit(step, reply);
    }
    if (reply.error) {
        after.error = reply.error;
        after.failed = step.texts.empty() ? 1 : failed_text(step, reply);
    }
    return after;
}

} // namespace session
