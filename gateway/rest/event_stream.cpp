#include "gateway/rest/event_stream.hpp"

#include "gateway/probes.hpp"
#include "gateway/rest/limits.hpp"

namespace gateway::rest
{
namespace
{

class StreamSource final : public Source
{
  public:
    explicit StreamSource(std::shared_ptr<EventStream> stream)
        : stream_(std::move(stream))
    {
    }
    State read(std::string &out) override
    {
        return stream_->read(out);
    }

  private:
    std::shared_ptr<EventStream> stream_;
};

Source::State write_closed(std::string &out, const Error &error)
{
    JsonWriter json = EventWriter::begin(out, "closed", "");
    json.key("error").text(debros_err_name(error.code));
    json.key("reason").integer(error.reason);
    json.key("message").text(error.message);
    EventWriter::end(out);
    return Source::State::end;
}

} // namespace

Answer refuse_reader(const Exchange &exchange, const Refusal &refusal)
{
    Answer answer = answer_of(refusal);
    std::string last(exchange.header("Last-Event-ID").value_or(""));
    if (answer.status == 503 && !last.empty() &&
        last.find_first_of("\r\n") == std::string::npos) {
        answer.status = 200;
        answer.type = "text/event-stream";
        // A first event without an id can make a client forget its position.
        answer.body =
            "retry: 1000\nid: " + last + "\nevent: closed\ndata: " + answer.body + "\n";
    }
    return answer;
}

bool Readers::is_crowd() const
{
    return streams_.size() > crowd_streams;
}

void Readers::plan_check()
{
    if (!is_check_planned_) {
        is_check_planned_ = true;
        timer_.start(is_crowd() ? crowd_check_ms : stall_check_ms, [this] { check(); });
    }
}

// It counts checks and not time, so a pause of this thread stalls no reader.
void Readers::check()
{
    is_check_planned_ = false;
    std::size_t n_stalled = 0;
    for (EventStream *stream : streams_) {
        if (stream->waits_for_socket_ && stream->feed_ != 0) {
            plan_check();
            if (stream->was_checked_ && ++n_stalled > max_stalled_queues) {
                stream->give_up_feed();
            }
            stream->was_checked_ = true;
        }
    }
    for (std::size_t n = 0; n < new_feeds_per_check && !returning_.empty(); n++) {
        plan_check();
        EventStream *stream = returning_.front();
        returning_.pop_front();
        stream->open(*stream->exchange_.lock());
    }
}

// A member that is cut off or removed gets no changes, but its comments would keep the
// readers with it. So they leave by the rule of /readyz.
void Readers::plan_leader_check()
{
    if (streams_.empty() || std::exchange(is_leader_check_planned_, true)) {
        return;
    }
    leader_timer_.start(leader_check_ms, [this] {
        is_leader_check_planned_ = false;
        plan_leader_check();
        debros_net req{};
        req.base.timeout = leader_check_ms;
        auto note = [self = shared_from_this()](const debros_net &done,
                                                const Error &error) {
            self->note_leader(!error && probes::is_ready(*done.status));
        };
        call(context_, context_.node, debros_status_get, req, note);
    });
}

void Readers::note_leader(bool is_known)
{
    for (EventStream *stream : streams_) {
        if (is_known || !stream->has_replied_ || !stream->needs_leader()) {
            stream->n_leaderless_checks_ = 0;
        } else if (++stream->n_leaderless_checks_ == max_leaderless_checks) {
            stream->wake();
        }
    }
}

EventStream::EventStream(Exchange &exchange, std::shared_ptr<Readers> readers)
    : exchange_(exchange.shared_from_this()), context_(exchange.context()),
      caller_(exchange.caller()), account_(exchange.account()),
      readers_(std::move(readers)),
      place_(readers_->streams_.insert(readers_->streams_.end(), this)),
      comment_timer_(context_.loop)
{
}

EventStream::~EventStream()
{
    close_feed();
    forget_copy();
    readers_->streams_.erase(place_);
    readers_->returning_.remove(this);
}

// An id alone would do for browsers, but other clients take it only from an event.
void EventStream::start(std::string_view id)
{
    next_ = "retry: 1000\n";
    if (!id.empty()) {
        announce("ready", id);
    }
    is_opening_ = true;
    open(*exchange_.lock());
}

void EventStream::announce(const char *name, std::string_view id)
{
    EventWriter::begin(next_, name, id);
    EventWriter::end(next_);
}

void EventStream::opened(debros_feed feed, const Error &error)
{
    is_opening_ = false;
    feed_ = error ? 0 : feed;
    if (has_replied_) {
        failure_ = error;
        wake();
        return;
    }
    if (error) {
        throw Refusal(error);
    }
    has_replied_ = true;
    plan_comment();
    readers_->plan_leader_check();
    Answer answer;
    answer.type = "text/event-stream";
    answer.headers.emplace_back("X-Accel-Buffering", "no"); // for nginx
    answer.source = std::make_unique<StreamSource>(shared_from_this());
    exchange_.lock()->reply(std::move(answer));
}

// Proxies, and this server, close a connection that is silent.
void EventStream::plan_comment()
{
    comment_timer_.start(event_comment_ms, [this] {
        if (next_.empty()) {
            next_ = ":\n\n";
        }
        plan_comment();
        wake();
    });
}

void EventStream::wake()
{
    waits_for_socket_ = true;
    readers_->plan_check();
    if (std::shared_ptr<Exchange> exchange = exchange_.lock()) {
        exchange->wake();
    }
}

Source::State EventStream::read(std::string &out)
{
    was_checked_ = false;
    Source::State state = is_broken_ ? Source::State::broken : fill(out);
    waits_for_socket_ = state == Source::State::more;
    if (waits_for_socket_) {
        readers_->plan_check();
    }
    return state;
}

Source::State EventStream::fill(std::string &out)
{
    std::size_t full = out.size() + event_part_bytes;
    Source::State state = Source::State::more;
    while (state == Source::State::more && out.size() < full) {
        if (writer_.rest().empty()) {
            forget_copy();
            state = take(out);
        } else {
            writer_.write_slice(out);
        }
    }
    return state;
}

// Writes at most one event of the feed.
Source::State EventStream::take(std::string &out)
{
    out += next_;
    next_.clear();
    if (context_.is_stopping) {
        return write_closed(out, {DEBROS_ECANCELED, 0, "the node stops: connect again"});
    }
    if (failure_) {
        return write_closed(out, failure_);
    }
    if (n_leaderless_checks_ >= max_leaderless_checks) {
        return write_closed(out, {DEBROS_ECANCELED, 0,
                                  "this member knows no leader: connect to another one"});
    }
    if (feed_ == 0) {
        if (!std::exchange(is_opening_, true)) {
            readers_->returning_.push_back(this);
            readers_->plan_check();
        }
        return Source::State::wait;
    }
    const debros_event *event = nullptr;
    int status = debros_next(caller_->node(), feed_, &event, 0);
    if (status == DEBROS_ETIMEDOUT) {
        auto ready = [](void *self) { static_cast<EventStream *>(self)->wake(); };
        status = debros_next_ready(caller_->node(), feed_, ready, this);
        return status == 0 || status == DEBROS_EBUSY ? Source::State::wait
                                                     : Source::State::more;
    }
    if (status != 0) {
        return write_closed(out, {status, 0, debros_strerror(status)});
    }
    if (event->type == DEBROS_EVENT_CLOSED) {
        feed_ = 0;
        return write_closed(out, {event->status, event->reason, event->detail});
    }
    write(out, *event);
    return Source::State::more;
}

// The library frees a feed when its last event is taken.
void EventStream::close_feed()
{
    if (feed_ == 0) {
        return;
    }
    debros_next_ready(caller_->node(), feed_, nullptr, nullptr);
    debros_feed_close(caller_->node(), feed_);
    const debros_event *event = nullptr;
    while (debros_next(caller_->node(), feed_, &event, 0) == 0) {
    }
    feed_ = 0;
}

// Without room for the rest of an event, the connection breaks. The client then drops
// the beginning of this event, and connects again.
void EventStream::give_up_feed()
{
    if (copy_.empty()) {
        is_broken_ =
            readers_->stalled_bytes_ + writer_.rest().size() > max_stalled_bytes ||
            copy_share_.resize(account_, writer_.rest().size()) != 0;
        copy_ = is_broken_ ? "" : writer_.rest();
        readers_->stalled_bytes_ += copy_.size();
        writer_.replace_rest(copy_);
    }
    close_feed();
}

void EventStream::forget_copy()
{
    readers_->stalled_bytes_ -= copy_.size();
    std::string().swap(copy_);
    copy_share_.release();
}

} // namespace gateway::rest
