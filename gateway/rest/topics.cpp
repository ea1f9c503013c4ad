#include "gateway/rest/topics.hpp"

#include "gateway/http/parameters.hpp"
#include "gateway/rest/keys.hpp"
#include "gateway/rest/limits.hpp"
#include "gateway/rest/query.hpp"

namespace gateway::rest
{
namespace
{

// Topics have no position. The id only makes a client say that it reconnects.
constexpr std::string_view topic_event_id = "0";

const char *topic_of(const Exchange &exchange)
{
    refuse_nul(exchange.rest(), "a topic");
    return exchange.rest().c_str();
}

void write_headers(JsonWriter &json, const debros_message &message)
{
    json.key("headers").begin_array();
    for (std::size_t i = 0; i < message.n_headers; i++) {
        json.begin_object().key("name").text(message.headers[i].name);
        json.bytes_member("value", view(message.headers[i].value)).end_object();
    }
    json.end_array();
}

class TopicStream final : public EventStream
{
  public:
    TopicStream(Exchange &exchange, std::shared_ptr<Readers> readers)
        : EventStream(exchange, std::move(readers)),
          query_(decode_subscribe(exchange.target())),
          has_gap_(!exchange.header("Last-Event-ID").value_or("").empty())
    {
    }

  private:
    bool needs_leader() const override
    {
        return false;
    }

    void open(Exchange &exchange) override
    {
        debros_pubsub req{};
        req.ns = exchange.ns().c_str();
        req.pattern = topic_of(exchange);
        req.queue_bytes = readers().is_crowd() ? crowd_queue_bytes : topic_queue_bytes;
        req.last = std::exchange(query_.last, 0);
        req.group = query_.group.empty() ? nullptr : query_.group.c_str();
        exchange.call<debros_pubsub>(debros_subscribe, req,
                                     [this, self = shared_from_this()](
                                         const debros_pubsub &done, const Error &error) {
                                         if (std::exchange(has_gap_, true)) {
                                             announce("gap", topic_event_id);
                                         }
                                         opened(done.feed, error);
                                     });
    }

    void write(std::string &out, const debros_event &event) override
    {
        if (event.type == DEBROS_EVENT_MESSAGE) {
            write_message(out, *event.message);
        } else if (event.type == DEBROS_EVENT_GAP || event.type == DEBROS_EVENT_DROPPED) {
            EventWriter::begin(out, "gap", topic_event_id)
                .key("count")
                .natural(event.count);
            EventWriter::end(out);
        }
    }

    void write_message(std::string &out, const debros_message &message)
    {
        JsonWriter json = EventWriter::begin(out, "message", topic_event_id);
        json.bytes_member("topic", message.topic).key("author").text(message.author);
        if (message.reply_to != nullptr) {
            json.key("reply_to").text(message.reply_to);
        }
        if (message.n_headers > 0) {
            write_headers(json, message);
        }
        writer().end_with(out, "payload", view(message.payload));
    }

    TopicQuery query_;
    bool has_gap_; // before the next feed
};

} // namespace

void publish(Exchange &exchange)
{
    refuse_conditions(exchange);
    allow_parameters(exchange.target(), {});
    auto post = std::make_shared<debros_post>();
    post->topic = topic_of(exchange);
    post->payload = bytes_of(exchange.body());
    debros_pubsub req{};
    req.ns = exchange.ns().c_str();
    req.posts = post.get();
    req.n_posts = 1;
    exchange.call<debros_pubsub>(
        debros_publish, req,
        [&exchange, post](const debros_pubsub &done, const Error &error) {
            if (error) {
                throw failure_of(exchange.method(), error);
            }
            std::string body;
            JsonWriter json(body);
            json.begin_object().key("subscribers").natural(done.subscribers);
            json.key("peers").natural(done.peers).end_object();
            exchange.reply_json(std::move(body));
        });
}

void subscribe(Exchange &exchange, const std::shared_ptr<Readers> &readers)
{
    refuse_conditions(exchange);
    std::make_shared<TopicStream>(exchange, readers)->start(topic_event_id);
}

} // namespace gateway::rest
