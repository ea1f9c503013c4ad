// Runs the steps of a batch on a stream. A pipeline and a cursor differ in how they write
// the results.
#pragma once
#include "gateway/hrana/plan.hpp"
#include "gateway/hrana/streams.hpp"

#include <memory>
#include <optional>
#include <vector>

namespace gateway::hrana
{

// What a step has returned, besides its rows.
struct StepResult {
    const debros_result &result;
    bool wants_rows;
    std::optional<std::int64_t> last_insert_id;
    double duration_ms;
};

// Each of its calls keeps it and its exchange alive.
class BatchRun : public std::enable_shared_from_this<BatchRun>
{
  public:
    BatchRun(Exchange &exchange, std::shared_ptr<Stream> stream, Plan plan);
    virtual ~BatchRun() = default;
    BatchRun(const BatchRun &) = delete;
    BatchRun &operator=(const BatchRun &) = delete;

  protected:
    void start_batch(std::size_t request);
    // Runs steps. False: one of them runs, and resume() follows it. True: the batch has
    // ended.
    bool advance();
    // For a step that run_otherwise() has taken.
    void end_step(StepState state);
    void run_step();

    std::size_t step() const
    {
        return states_.size();
    }
    bool is_batch_done() const
    {
        return step() == batch().n_steps;
    }
    const Request &batch() const
    {
        return plan_.requests[request_];
    }
    const sql::Statement &statement() const
    {
        return plan_.statements[batch().first + step()];
    }
    // Says how large the answer has become with the rows of the current step.
    Error hold_rows(std::size_t answer_bytes);
    // Runs before each statement. `has_rest`: more follow in its sequence. It refuses
    // a BEGIN after which the stream closes: the next writes would commit one by one.
    Error check_begin(const sql::Text &text, bool has_rest = false);

    virtual void resume() = 0;
    // These three are about step(). An error means that nothing was written.
    virtual Error write_result(const StepResult &result) = 0;
    virtual void write_failure(const Error &error, const char *code) = 0;
    virtual void write_skip() = 0;
    // True: the class below runs this step, which wants its rows.
    virtual bool run_otherwise()
    {
        return false;
    }

    Exchange &exchange_;
    std::shared_ptr<Stream> stream_;
    Plan plan_;

  private:
    void run_transaction(std::size_t commit);
    void take_transaction(std::size_t commit, const sql::Outcome &outcome);
    void succeed(const debros_result &result);
    void fail(const Error &error);
    void skip();
    void note_call();
    bool wait_for_slot(const Error &error);

    std::size_t request_ = 0;
    std::vector<StepState> states_; // of the steps so far
    std::int64_t last_insert_id_ = 0;
    Clock::time_point called_at_;
    int waited_ms_ = 0; // for a slot, by all steps
    Timer retry_{exchange_.context().loop};
};

} // namespace gateway::hrana
