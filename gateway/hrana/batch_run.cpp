#include "gateway/hrana/batch_run.hpp"

#include "gateway/hrana/answers.hpp"

#include <utility>

namespace gateway::hrana
{

BatchRun::BatchRun(Exchange &exchange, std::shared_ptr<Stream> stream, Plan plan)
    : exchange_(exchange), stream_(std::move(stream)), plan_(std::move(plan))
{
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

void BatchRun::succeed(const debros_result &result)
{
    const sql::Text &text = *statement().text;
    if (text.changes_rows() && result.last_insert_id != 0) {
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
    last_insert_id_ = stream_->session->counters().last_insert_id;
    called_at_ = Clock::now();
}

void BatchRun::run_step()
{
    note_call();
    stream_->session->run(exchange_, statement(),
                          [self = shared_from_this()](const sql::Outcome &outcome) {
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
        if (next.error) {
            fail(next.error);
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
