#include "gateway/hrana/batch_run.hpp"

#include "gateway/hrana/answers.hpp"
#include "gateway/hrana/limits.hpp"

#include <algorithm>
#include <utility>

namespace gateway::hrana
{

BatchRun::BatchRun(Exchange &exchange, std::shared_ptr<Stream> stream, Plan plan)
    : exchange_(exchange), stream_(std::move(stream)), plan_(std::move(plan))
{
    stream_->session->begin_request(plan_.writes || !plan_.closes);
}

void BatchRun::start_batch(std::size_t request)
{
    request_ = request;
    states_.clear();
}

void BatchRun::end_step(StepState state)
{
    states_.push_back(state);
}

Error BatchRun::hold_rows(std::size_t answer_bytes)
{
    Error error = exchange_.hold(answer_bytes);
    if (error) {
        error.reason = DEBROS_REASON_RESULT_TOO_LARGE;
        error.message =
            "the statement has run, but its rows are left out: " + error.message;
    }
    return error;
}

Error BatchRun::check_begin(const sql::Text &text, bool has_rest)
{
    auto has_sql = [](const Request &later) {
        return later.n_steps > 0 || later.type == RequestType::sequence;
    };
    stream_->has_just_begun =
        (text.kind == sql::Kind::begin || text.kind == sql::Kind::savepoint) &&
        text.n_statements == 1 && !stream_->session->in_transaction();
    if (!stream_->has_just_begun || !plan_.closes || step() + 1 < batch().n_steps ||
        has_rest ||
        std::any_of(&batch() + 1, &std::as_const(plan_.requests).back(), has_sql)) {
        return {};
    }
    return {DEBROS_ESQL, 1,
            text.verb + " would have no effect, because its stream is closed next: use "
                        "transaction() or batch() of the client"};
}

void BatchRun::succeed(const debros_result &result)
{
    const sql::Text &text = *statement().text;
    bool is_exact = stream_->session->has_exact_ids() && result.rows_affected > 0;
    if (text.changes_rows() && (is_exact || result.last_insert_id != 0)) {
        last_insert_id_ = result.last_insert_id;
    }
    bool has_id = last_insert_id_ != 0 || text.verb == "INSERT" || text.verb == "REPLACE";
    std::chrono::duration<double, std::milli> duration = Clock::now() - called_at_;
    Error error = write_result({result, plan_.steps[batch().first + step()].wants_rows,
                                has_id ? std::optional(last_insert_id_) : std::nullopt,
                                duration.count()});
    if (error) {
        fail(error);
    } else {
        end_step(StepState::ok);
    }
}

void BatchRun::fail(const Error &error)
{
    write_failure(error, code_of(*statement().text, error));
    end_step(StepState::error);
}

void BatchRun::skip()
{
    write_skip();
    end_step(StepState::skipped);
}

void BatchRun::note_call()
{
    last_insert_id_ = stream_->session->state().counters.last_insert_id;
    called_at_ = Clock::now();
}

// The transactions of all nodes share the snapshots of the leader, so the queue of this
// node cannot know when one is free. True: the step runs again after a pause.
bool BatchRun::wait_for_slot(const Error &error)
{
    const sql::Session &session = *stream_->session;
    const sql::Text &text = *statement().text;
    bool is_read = text.kind == sql::Kind::ordinary && !text.writes &&
                   session.in_transaction() && !session.is_aborted();
    if (error.code != DEBROS_EBUSY || error.reason != DEBROS_REASON_QUOTA ||
        (!is_read && text.kind != sql::Kind::begin) || waited_ms_ >= stream_wait_ms) {
        return false;
    }
    int pause_ms = std::clamp(waited_ms_, min_slot_pause_ms, max_slot_pause_ms);
    waited_ms_ += pause_ms;
    retry_.start(pause_ms,
                 [self = shared_from_this(), held = exchange_.shared_from_this()] {
                     held->context().n_pending--;
                     held->guard([&] { self->run_step(); });
                 });
    exchange_.context().n_pending++;
    return true;
}

void BatchRun::run_step()
{
    note_call();
    stream_->session->run(exchange_, statement(),
                          [self = shared_from_this()](const sql::Outcome &outcome) {
                              if (self->wait_for_slot(outcome.error)) {
                                  return;
                              }
                              if (outcome.error) {
                                  self->fail(outcome.error);
                              } else {
                                  self->succeed(outcome.results[0]);
                              }
                              self->resume();
                          });
}

void BatchRun::run_transaction(std::size_t commit)
{
    note_call();
    auto take = [self = shared_from_this(), commit](const sql::Outcome &outcome) {
        // An interactive transaction can be larger.
        if (outcome.error.reason == DEBROS_REASON_TRANSACTION_TOO_LARGE) {
            self->run_step();
            return;
        }
        self->take_transaction(commit, outcome);
        self->resume();
    };
    stream_->session->run_together(exchange_, &statement() + 1, commit - step() - 1,
                                   take);
}

// After an error, the cluster has no results of the steps before it. They get empty ones,
// because clients blame the first step without a result.
void BatchRun::take_transaction(std::size_t commit, const sql::Outcome &outcome)
{
    static const debros_result nothing{};
    std::size_t begin = step();
    std::size_t last =
        outcome.failed > 0 ? std::min(begin + outcome.failed, commit) : commit;
    succeed(nothing);
    while (step() < last) {
        succeed(outcome.error ? nothing : outcome.results[step() - begin - 1]);
    }
    if (outcome.error) {
        fail(outcome.error);
    } else {
        succeed(nothing);
    }
    while (step() <= commit) {
        skip();
    }
}

bool BatchRun::advance()
{
    while (!is_batch_done()) {
        const Step &next = plan_.steps[batch().first + step()];
        const sql::Session &session = *stream_->session;
        if (!next.condition.holds(states_, !session.in_transaction())) {
            skip();
            continue;
        }
        if (Error error = next.error ? next.error : check_begin(*statement().text)) {
            fail(error);
            continue;
        }
        std::optional<std::size_t> commit =
            session.in_transaction()
                ? std::nullopt
                : find_commit(plan_, request_, step(),
                              session.is_on(sql::Setting::foreign_keys));
        if (commit) {
            run_transaction(*commit);
        } else if (!next.wants_rows || !run_otherwise()) {
            run_step();
        }
        return false;
    }
    return true;
}

} // namespace gateway::hrana
