#include "gateway/rest/streams.hpp"

#include "gateway/http/parameters.hpp"
#include "gateway/rest/keys.hpp"
#include "gateway/rest/query.hpp"

namespace gateway::rest
{
namespace
{

debros_streams stream_request(const Exchange &exchange)
{
    refuse_conditions(exchange);
    refuse_nul(exchange.rest(), "the name of a stream");
    debros_streams req{};
    req.ns = exchange.ns().c_str();
    req.stream = exchange.rest().c_str();
    return req;
}

void write_envelope(JsonWriter &json, const debros_stream_message &message)
{
    json.key("seq").natural(message.seq).key("position").text(message.position);
    json.key("time_ms").integer(message.time_ms);
    json.bytes_member("topic", message.topic).bytes_member("id", message.id);
}

class MessageStream final : public EventStream
{
  public:
    MessageStream(Exchange &exchange, std::shared_ptr<Readers> readers,
                  std::string_view last_event_id)
        : EventStream(exchange, std::move(readers)),
          after_(decode_follow(exchange.target(), last_event_id))
    {
    }

  private:
    void open(Exchange &exchange) override
    {
        debros_streams req = stream_request(exchange);
        req.after = after_.c_str();
        req.follow = true;
        exchange.call<debros_streams>(
            debros_stream_read, req,
            [this, self = shared_from_this()](const debros_streams &done,
                                              const Error &error) {
                if (!error && !std::exchange(is_ready_, true)) {
                    after_ = done.position;
                    announce("ready", after_);
                }
                opened(done.feed, error);
            });
    }

    void write(std::string &out, const debros_event &event) override
    {
        const debros_stream_message &message = *event.stream_message;
        after_ = message.position;
        if (event.type == DEBROS_EVENT_STREAM_MESSAGE) {
            JsonWriter json = EventWriter::begin(out, "message", after_);
            write_envelope(json, message);
            writer().end_with(out, "payload", view(message.payload));
        } else if (event.type == DEBROS_EVENT_STREAM_GAP) {
            EventWriter::begin(out, "gap", after_).key("count").natural(event.count);
            EventWriter::end(out);
        } else {
            EventWriter::begin(out, "resync", after_);
            EventWriter::end(out);
        }
    }

    std::string after_; // the position of the last event
    bool is_ready_ = false;
};

// Messages for which there is no room are left out. They return like those of a lost
// answer.
void reply_taken(Exchange &exchange, const debros_stream_taken &taken)
{
    std::string body;
    JsonWriter json(body);
    json.begin_object().key("messages").begin_array();
    for (std::size_t i = 0; i < taken.n_messages; i++) {
        const debros_stream_message &message = taken.messages[i];
        std::size_t before = body.size();
        write_envelope(json.begin_object(), message);
        json.bytes_member("payload", view(message.payload));
        json.key("receipt").text(message.receipt);
        json.key("attempt").natural(message.attempt).end_object();
        if (Error error = exchange.hold(body.size())) {
            if (i == 0) {
                throw Refusal(error, 503);
            }
            cut_back(body, before);
            break;
        }
    }
    json.end_array().key("gap").natural(taken.gap).end_object();
    exchange.reply_json(std::move(body));
}

void settle(Exchange &exchange, bool is_retry)
{
    allow_parameters(exchange.target(), {});
    debros_streams req = stream_request(exchange);
    auto body = std::make_shared<Receipts>(decode_receipts(exchange.body(), is_retry));
    req.receipts = body->receipts.data();
    req.n_receipts = body->receipts.size();
    req.delay_ms = body->in_ms;
    exchange.call<debros_streams>(
        is_retry ? debros_stream_retry : debros_stream_ack, req,
        [&exchange, body](const debros_streams &, const Error &error) {
            if (error) {
                throw failure_of(exchange.method(), error);
            }
            Answer answer;
            answer.status = 204;
            exchange.reply(std::move(answer));
        });
}

} // namespace

void append_message(Exchange &exchange)
{
    debros_streams req = stream_request(exchange);
    auto post = std::make_shared<debros_stream_post>(decode_append(exchange.target()));
    post->payload = bytes_of(exchange.body());
    req.posts = post.get();
    req.n_posts = 1;
    exchange.call<debros_streams>(
        debros_stream_append, req,
        [&exchange, post](const debros_streams &done, const Error &error) {
            if (error) {
                throw failure_of(exchange.method(), error);
            }
            std::string body;
            JsonWriter json(body);
            json.begin_object().key("seq").natural(done.appended->seq);
            json.key("duplicate").boolean(done.appended->duplicates > 0).end_object();
            exchange.reply_json(std::move(body));
        });
}

void follow_stream(Exchange &exchange, const std::shared_ptr<Readers> &readers)
{
    std::string_view last = exchange.header("Last-Event-ID").value_or("");
    std::make_shared<MessageStream>(exchange, readers, last)->start("");
}

void take_messages(Exchange &exchange)
{
    debros_streams req = stream_request(exchange);
    TakeQuery query = decode_take(exchange.target());
    req.consumer = query.consumer;
    req.count = query.count;
    req.wait_ms = query.wait_ms;
    if (query.wait_ms > 0) {
        exchange.set_long_poll();
    }
    exchange.call<debros_streams>(
        debros_stream_take, req,
        [&exchange](const debros_streams &done, const Error &error) {
            if (error) {
                throw Refusal(error);
            }
            reply_taken(exchange, *done.taken);
        });
}

void ack_messages(Exchange &exchange)
{
    settle(exchange, false);
}

void retry_messages(Exchange &exchange)
{
    settle(exchange, true);
}

} // namespace gateway::rest
