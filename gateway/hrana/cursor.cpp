#include "gateway/hrana/cursor.hpp"

#include "gateway/hrana/answers.hpp"
#include "gateway/hrana/batch_run.hpp"
#include "gateway/hrana/limits.hpp"

#include <algorithm>
#include <utility>

namespace gateway::hrana
{
namespace
{

// The first line has the baton, which depends on what the batch does. So it waits until
// the batch has ended or one part is full.
class Cursor final : public BatchRun
{
  public:
    Cursor(Exchange &exchange, std::shared_ptr<Streams> streams,
           std::shared_ptr<Stream> stream, Plan plan)
        : BatchRun(exchange, std::move(stream), std::move(plan)),
          streams_(std::move(streams)), caller_(exchange.caller())
    {
        start_batch(0);
    }

    Source::State read(std::string &out)
    {
        if (!is_calling_) {
            fill();
        }
        if (!has_head_ && !has_ended_ && !is_full()) {
            return Source::State::wait;
        }
        if (!std::exchange(has_head_, true)) {
            JsonWriter json(out);
            json.begin_object().key("baton").text(next_baton());
            json.key("base_url").null().end_object();
            out += '\n';
        }
        bool was_full = is_full();
        if (out.empty()) {
            out.swap(part_);
        } else {
            out += part_;
        }
        std::string().swap(part_);
        return has_ended_                 ? Source::State::end
               : was_full && !is_calling_ ? Source::State::more
                                          : Source::State::wait;
    }

    // The request has ended. A call can still be running.
    void abandon()
    {
        is_abandoned_ = true;
        close_feed();
        streams_->forget(promised_);
    }

  private:
    bool is_full() const
    {
        return part_.size() >= cursor_part_bytes;
    }

    // Goes on until a part is full, a call runs, the feed is empty, or all is done.
    void fill()
    {
        while (!has_ended_ && !is_full() && !is_calling_) {
            if (feed_ != 0) {
                if (!take_event()) {
                    break;
                }
            } else {
                is_calling_ = !advance();
                has_ended_ = !is_calling_;
            }
        }
        // The client must know at once that it can use its baton.
        has_ended_ |= !is_calling_ && is_batch_done();
        if (!promised_.empty() && !needs_stream()) {
            streams_->put_as(std::exchange(promised_, {}), std::move(stream_));
        }
    }

    void resume() override
    {
        is_calling_ = false;
        if (!is_abandoned_ && !exchange_.is_gone()) {
            exchange_.wake();
        }
    }

    // The rows of the last step come from a snapshot of their own.
    bool needs_stream() const
    {
        return !is_batch_done() && (feed_ == 0 || step() + 1 < batch().n_steps);
    }

    // A stateless baton has last_insert_rowid() and changes(), so these must be final.
    bool has_writes_left() const
    {
        const auto &all = plan_.statements;
        return std::any_of(all.begin() + static_cast<std::ptrdiff_t>(step()), all.end(),
                           [](const auto &one) { return one.text && one.text->writes; });
    }

    std::string next_baton()
    {
        if (!needs_stream()) {
            return streams_->put(std::move(stream_));
        }
        if (!stream_->has_state() && !plan_.may_leave_state && !has_writes_left()) {
            return stateless_baton(stream_->session->state());
        }
        promised_ = streams_->promise();
        return promised_;
    }

    // ---- Lines ----

    JsonWriter begin_line(const char *type)
    {
        return JsonWriter(part_).begin_object().key("type").text(type);
    }
    void end_line()
    {
        part_ += "}\n";
    }

    void write_begin(const debros_result &result)
    {
        write_columns(begin_line("step_begin").key("step").natural(step()), result);
        end_line();
    }

    Error write_rows(const debros_result &result)
    {
        for (std::size_t i = 0; i < result.n_rows; i++) {
            std::size_t start = part_.size();
            write_row(JsonWriter(part_).raw(R"({"type":"row","row":)"), result, i);
            end_line();
            if (Error error = hold_rows(part_.size())) {
                cut_back(part_, start);
                return error;
            }
        }
        return {};
    }

    void write_end(std::int64_t rows_affected, std::optional<std::int64_t> id)
    {
        write_counts(begin_line("step_end"), rows_affected, id);
        end_line();
    }

    Error write_result(const StepResult &step) override
    {
        std::size_t start = part_.size();
        write_begin(step.result);
        if (Error error = step.wants_rows ? write_rows(step.result) : Error()) {
            cut_back(part_, start);
            return error;
        }
        write_end(step.result.rows_affected, step.last_insert_id);
        return {};
    }

    void write_failure(const Error &error, const char *code) override
    {
        write_error(begin_line("step_error").key("step").natural(step()).key("error"),
                    error, code);
        end_line();
    }

    void write_skip() override
    {
    }

    // ---- A read of any size ----

    bool run_otherwise() override
    {
        if (!stream_->session->can_stream(*statement().text)) {
            return false;
        }
        streamed_ = {statement().text->sql.c_str(), statement().values.data(),
                     statement().values.size()};
        last_id_ = stream_->session->state().counters.last_insert_id;
        debros_stream req{};
        req.ns = exchange_.ns().c_str();
        req.statement = &streamed_;
        req.level = stream_->session->read_level();
        auto take = [self = std::static_pointer_cast<Cursor>(shared_from_this())](
                        const debros_stream &opened, const Error &error) {
            self->take_feed(opened, error);
        };
        exchange_.call<debros_stream>(debros_sql_stream, req, take);
        return true;
    }

    void take_feed(const debros_stream &opened, Error error)
    {
        // A small result needs none of the few snapshots.
        if (error.reason == DEBROS_REASON_STATEMENT_WRITES ||
            error.code == DEBROS_EBUSY) {
            run_step();
            return;
        }
        if (error) {
            const char *message = debros_sql_message(&opened.base);
            error.message = *message != '\0' ? message : error.message;
            end_feed(error);
        } else {
            feed_ = opened.feed;
            has_columns_ = false;
        }
        if (is_abandoned_) {
            close_feed();
        }
        resume();
    }

    // False: there is none yet, and the exchange is woken for it.
    bool take_event()
    {
        const debros_event *event = nullptr;
        int status = exchange_.context().is_stopping
                         ? DEBROS_ECANCELED
                         : debros_next(caller_->node(), feed_, &event, 0);
        if (status == DEBROS_ETIMEDOUT) {
            auto ready = [](void *self) {
                static_cast<Cursor *>(self)->exchange_.wake();
            };
            status = debros_next_ready(caller_->node(), feed_, ready, this);
            return status != 0 && status != DEBROS_EBUSY;
        }
        if (status != 0) {
            end_feed({status, 0, debros_strerror(status)});
        } else if (event->type == DEBROS_EVENT_CLOSED) {
            end_feed({event->status, event->reason, event->detail});
        } else if (event->type == DEBROS_EVENT_ROWS) {
            if (!std::exchange(has_columns_, true)) {
                write_begin(*event->rows);
            }
            if (Error error = write_rows(*event->rows)) {
                end_feed(error);
            }
        }
        return true;
    }

    void end_feed(const Error &error)
    {
        close_feed();
        if (error) {
            write_failure(error, nullptr);
        } else {
            write_end(0, last_id_ != 0 ? std::optional(last_id_) : std::nullopt);
        }
        end_step(error ? StepState::error : StepState::ok);
    }

    // The library frees a feed when its last event is taken.
    void close_feed()
    {
        if (debros_feed feed = std::exchange(feed_, 0)) {
            debros_next_ready(caller_->node(), feed, nullptr, nullptr);
            debros_feed_close(caller_->node(), feed);
            const debros_event *event = nullptr;
            while (debros_next(caller_->node(), feed, &event, 0) == 0) {
            }
        }
    }

    std::shared_ptr<Streams> streams_;
    std::shared_ptr<Caller> caller_;
    std::string part_;     // lines that are not sent yet
    std::string promised_; // the baton that was sent, while the stream is still here
    bool has_head_ = false;
    bool is_calling_ = false;
    bool has_ended_ = false;
    bool is_abandoned_ = false;
    debros_statement streamed_{};
    debros_feed feed_ = 0;
    bool has_columns_ = false;
    std::int64_t last_id_ = 0;
};

class CursorSource final : public Source
{
  public:
    explicit CursorSource(std::shared_ptr<Cursor> cursor) : cursor_(std::move(cursor))
    {
    }
    ~CursorSource() override
    {
        cursor_->abandon();
    }
    CursorSource(const CursorSource &) = delete;
    CursorSource &operator=(const CursorSource &) = delete;

    State read(std::string &out) override
    {
        return cursor_->read(out);
    }

  private:
    std::shared_ptr<Cursor> cursor_;
};

} // namespace

void run_cursor(Exchange &exchange, std::shared_ptr<Streams> streams,
                std::shared_ptr<Stream> stream, Plan plan)
{
    Answer answer;
    answer.type = "text/plain; charset=utf-8"; // lines of JSON, with the type of sqld
    answer.keeps_connection = plan.may_leave_state || stream->session->in_transaction();
    answer.source = std::make_unique<CursorSource>(std::make_shared<Cursor>(
        exchange, std::move(streams), std::move(stream), std::move(plan)));
    exchange.reply(std::move(answer));
}

} // namespace gateway::hrana
