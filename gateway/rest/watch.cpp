#include "gateway/rest/watch.hpp"

#include "byte_text.hpp"
#include "gateway/rest/keys.hpp"
#include "gateway/rest/query.hpp"
#include "gateway/rest/version.hpp"

#include <utility>

namespace gateway::rest
{
namespace
{

class WatchStream final : public EventStream
{
  public:
    WatchStream(Exchange &exchange, std::shared_ptr<Readers> readers, WatchQuery query)
        : EventStream(exchange, std::move(readers)), prefix_(std::move(query.prefix)),
          after_(std::move(query.after))
    {
    }

    const std::string &prefix() const
    {
        return prefix_;
    }

    // `now` is the version of the newest state.
    void begin(std::string now)
    {
        has_position_ = !after_.empty();
        if (after_.empty()) {
            after_ = std::move(now);
        }
        start(cli::hex(after_));
    }

  private:
    void open(Exchange &exchange) override
    {
        debros_watch req{};
        req.ns = exchange.ns().c_str();
        req.key = bytes_of(prefix_);
        req.after = spans_partitions_ ? debros_bytes{} : bytes_of(after_);
        exchange.call<debros_watch>(
            debros_kv_watch, req,
            [this, &exchange, self = shared_from_this()](const debros_watch &done,
                                                         const Error &error) {
                if (error.reason == DEBROS_REASON_SEVERAL_PARTITIONS &&
                    !std::exchange(spans_partitions_, true)) {
                    open(exchange);
                    return;
                }
                // Their versions have no common order, so it can only begin again. The
                // client lists the keys then, and that must be after the new beginning.
                if (!error && spans_partitions_ && std::exchange(has_position_, true)) {
                    announce("resync", cli::hex(after_));
                }
                opened(done.feed, error);
            });
    }

    void write(std::string &out, const debros_event &event) override
    {
        after_ = view(event.pair->version);
        std::string id = cli::hex(after_);
        if (event.type == DEBROS_EVENT_PUT) {
            EventWriter::begin(out, "put", id).bytes_member("key", view(event.pair->key));
            writer().end_with(out, "value", view(event.pair->value));
        } else if (event.type == DEBROS_EVENT_DELETE) {
            EventWriter::begin(out, "delete", id);
            writer().end_with(out, "key", view(event.pair->key));
        } else {
            EventWriter::begin(out, "resync", id);
            EventWriter::end(out);
        }
    }

    std::string prefix_;
    std::string after_;         // the version of the last event
    bool has_position_ = false; // the client knows the keys up to `after_`
    bool spans_partitions_ = false;
};

} // namespace

// A watch does not tell where it begins, but a client needs an id before the first
// change. So a read finds the position. With partitions, it goes to that of the prefix.
void watch(Exchange &exchange, const std::shared_ptr<Readers> &readers)
{
    refuse_conditions(exchange);
    auto stream = std::make_shared<WatchStream>(
        exchange, readers,
        decode_watch(exchange.target(), exchange.header("Last-Event-ID").value_or("")));
    debros_kv req{};
    req.ns = exchange.ns().c_str();
    req.key = stream->prefix().empty() ? bytes_of("/") : bytes_of(stream->prefix());
    exchange.call<debros_kv>(debros_kv_exists, req,
                             [stream](const debros_kv &done, const Error &error) {
                                 if (error) {
                                     throw Refusal(error);
                                 }
                                 stream->begin(version_after(done.index));
                             });
}

} // namespace gateway::rest
