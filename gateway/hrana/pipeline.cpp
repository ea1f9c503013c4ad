#include "gateway/hrana/pipeline.hpp"

#include "gateway/hrana/answers.hpp"
#include "gateway/hrana/batch_run.hpp"

#include <utility>

namespace gateway::hrana
{
namespace
{

constexpr std::size_t first_answer_bytes = 1024;

class Pipeline final : public BatchRun
{
  public:
    Pipeline(Exchange &exchange, std::shared_ptr<Streams> streams,
             std::shared_ptr<Stream> stream, Plan plan)
        : BatchRun(exchange, std::move(stream), std::move(plan)),
          streams_(std::move(streams))
    {
        out_.reserve(first_answer_bytes);
        out_ = R"({"results":[)";
    }

    // Without a client, nobody gets the next baton. So the stream ends with this object.
    void resume() override
    {
        while (!exchange_.is_gone()) {
            if (at_ == plan_.requests.size()) {
                reply();
                return;
            }
            if (!std::exchange(is_started_, true)) {
                begin_request();
            }
            if (!advance_request()) {
                return;
            }
            end_request();
        }
    }

  private:
    const Request &request() const
    {
        return plan_.requests[at_];
    }
    JsonWriter json()
    {
        return JsonWriter(out_);
    }

    void begin_request()
    {
        request_at_ = out_.size();
        error_ = request().error;
        error_code_ = error_ && request().type == RequestType::store_sql
                          ? "SQL_STORE_TOO_LARGE"
                          : nullptr;
        json().raw(R"({"type":"ok","response":{"type":)").text(name_of(request().type));
        start_batch(at_);
        switch (request().type) {
        case RequestType::execute:
            json().key("result");
            break;
        case RequestType::batch:
            json().key("result").raw(R"({"step_results":[)");
            step_errors_ = "[";
            break;
        case RequestType::sequence:
            n_taken_ = 0;
            keys_off_.reset();
            break;
        case RequestType::get_autocommit:
            json().key("is_autocommit").boolean(!stream_->session->in_transaction());
            break;
        case RequestType::close:
            // A pool closes a stream in a request of its own, and ignores the answer.
            if (stream_->has_just_begun || !was_in_transaction_) {
                streams_->warn_of_rollback(*stream_,
                                           "its stream was closed after BEGIN, without "
                                           "COMMIT. Use the transactions of the client");
            }
            stream_->session->roll_back();
            break;
        case RequestType::describe:
        case RequestType::store_sql:
        case RequestType::close_sql:
            break;
        }
    }

    // False: a call runs.
    bool advance_request()
    {
        if (error_) {
            return true;
        }
        if (request().type == RequestType::close && stream_->session->must_close()) {
            stream_->session->close(exchange_, [self = self()](const sql::Outcome &end) {
                self->error_ = end.error;
                self->resume();
            });
            return false;
        }
        return request().type == RequestType::sequence   ? advance_sequence()
               : request().type == RequestType::describe ? advance_describe()
                                                         : advance();
    }

    void end_request()
    {
        if (error_) {
            cut_back(out_, request_at_);
            write_error(json().raw(R"({"type":"error","error":)"), held(error_),
                        error_code_);
        } else if (request().type == RequestType::batch) {
            json().end_array().key("step_errors").raw(step_errors_).end_array();
            json().end_object().end_object();
            step_errors_.clear();
        } else {
            json().end_object();
        }
        json().end_object();
        is_started_ = is_described_ = false;
        at_++;
    }

    void reply()
    {
        Answer answer;
        answer.keeps_connection = stream_->session->in_transaction();
        json().end_array().key("baton");
        if (plan_.closes) {
            json().null();
        } else {
            json().text(streams_->put(std::move(stream_)));
        }
        json().raw(R"("base_url":null})");
        answer.body = std::move(out_);
        exchange_.reply(std::move(answer));
    }

    std::shared_ptr<Pipeline> self()
    {
        return std::static_pointer_cast<Pipeline>(shared_from_this());
    }

    bool has_rest() const
    {
        return n_taken_ < request().sequence.size();
    }

    bool advance_sequence()
    {
        if (!has_rest()) {
            return true;
        }
        sql::SharedText text = request().sequence[n_taken_++];
        error_ = check_begin(*text, has_rest());
        if (error_) {
            return true;
        }
        if (text->switches_foreign_keys(false)) {
            keys_off_ = text;
        }
        auto take = [self = self()](const sql::Outcome &outcome) {
            self->error_ = outcome.error;
            self->resume();
        };
        sql::Session &session = *stream_->session;
        sql::SharedText rename = take_rename(*text);
        if (!rename) {
            sequence_ = {{text, {}}};
            session.run(exchange_, sequence_[0], take);
            return false;
        }
        sequence_ = {{text, {}}, {rename, {}}};
        if (keys_off_) {
            sequence_.insert(sequence_.begin(), {keys_off_, {}});
        }
        session.run_together(exchange_, sequence_.data(), sequence_.size(), take);
        return false;
    }

    // The DROP and the RENAME of a rebuild are one transaction, because the cluster
    // checks foreign keys at each commit. The keys stay off for each rebuild of the
    // sequence: drizzle-kit switches them on after the first one.
    sql::SharedText take_rename(const sql::Text &before)
    {
        const sql::Session &session = *stream_->session;
        if (!before.drops_table || session.in_transaction() ||
            (session.is_on(sql::Setting::foreign_keys) && !keys_off_)) {
            return nullptr;
        }
        bool renames = has_rest() && request().sequence[n_taken_]->renames_table;
        return renames ? request().sequence[n_taken_++] : nullptr;
    }

    bool advance_describe()
    {
        if (std::exchange(is_described_, true)) {
            return true;
        }
        auto take = [self = self()](const sql::Outcome &outcome) {
            self->error_ = outcome.error;
            if (!outcome.error) {
                write_description(self->json().key("result"), outcome.results);
                self->error_ = self->exchange_.hold(self->out_.size());
            }
            self->error_code_ = code_of(*self->request().text, self->error_);
            self->resume();
        };
        stream_->session->describe(exchange_, request().text, take);
        return false;
    }

    Error write_result(const StepResult &step) override
    {
        const debros_result &result = step.result;
        std::size_t start = out_.size();
        write_columns(json().begin_object(), result);
        json().raw(R"("rows":[)");
        // A result without columns is small, and must always say that it has succeeded.
        Error error = result.n_columns > 0 ? hold_rows(size()) : Error();
        for (std::size_t i = 0; !error && step.wants_rows && i < result.n_rows; i++) {
            write_row(json(), result, i);
            error = hold_rows(size());
        }
        if (error) {
            cut_back(out_, start);
            exchange_.hold(size());
            return error;
        }
        write_counts(json().end_array(), result.rows_affected, step.last_insert_id);
        json().raw(R"("rows_read":)").natural(result.n_rows);
        json().raw(R"("rows_written":)").integer(result.rows_affected);
        json().raw(R"("query_duration_ms":)").real(step.duration_ms).end_object();
        if (request().type == RequestType::batch) {
            JsonWriter(step_errors_).null();
        }
        return {};
    }

    void write_failure(const Error &error, const char *code) override
    {
        if (request().type == RequestType::execute) {
            error_ = error;
            error_code_ = code;
        } else {
            json().null();
            write_error(JsonWriter(step_errors_), held(error), code);
        }
    }

    void write_skip() override
    {
        json().null();
        JsonWriter(step_errors_).null();
    }

    // The plan has room for an error of each step, but not for its message.
    Error held(Error error)
    {
        if (error.reason != DEBROS_REASON_RESULT_TOO_LARGE &&
            exchange_.hold(size() + error.message.size())) {
            error.message = "the answer has no room for the message";
        }
        return error;
    }

    std::size_t size() const
    {
        return out_.size() + step_errors_.size();
    }

    std::shared_ptr<Streams> streams_;
    bool was_in_transaction_ = stream_->session->in_transaction();
    std::string out_;
    std::size_t at_ = 0; // the current request; the members below are about it
    bool is_started_ = false;
    bool is_described_ = false;
    std::size_t request_at_ = 0; // in `out_`
    Error error_;
    const char *error_code_ = nullptr;
    std::string step_errors_;
    std::size_t n_taken_ = 0;              // statements of a sequence
    sql::SharedText keys_off_;             // the PRAGMA, if the sequence has had it
    std::vector<sql::Statement> sequence_; // its statements that run now
};

} // namespace

void run_pipeline(Exchange &exchange, std::shared_ptr<Streams> streams,
                  std::shared_ptr<Stream> stream, Plan plan)
{
    std::make_shared<Pipeline>(exchange, std::move(streams), std::move(stream),
                               std::move(plan))
        ->resume();
}

} // namespace gateway::hrana
