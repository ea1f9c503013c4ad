#include "gateway/rest/watch.hpp"

#include "byte_text.hpp"
#include "gateway/rest/keys.hpp"
#include "gateway/rest/query.hpp"
#include "gateway/rest/version.hpp"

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

    // `now` is the version of the newest state.
    void begin(std::string now)
    {
        now_ = std::move(now);
        if (after_.empty()) {
            after_ = now_;
        }
        start(cli::hex(after_));
    }

  private:
    void open(Exchange &exchange) override
    {
        // A version of the future is of another cluster. The watch would be silent until
        // this cluster has reached it.
        if (!now_.empty() && after_ > now_) {
            after_ = now_;
            announce("resync", cli::hex(after_));
        }
        now_.clear();
        debros_watch req{};
        req.ns = exchange.ns().c_str();
        req.key = bytes_of(prefix_);
        req.after = bytes_of(after_);
        exchange.call<debros_watch>(debros_kv_watch, req,
                                    [this, self = shared_from_this()](
                                        const debros_watch &done, const Error &error) {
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
    std::string after_; // the version of the last event
    std::string now_;   // only before the first feed
};

} // namespace

// A watch does not tell where it begins, but a client needs an id before the first
// change. So a read finds the position.
void watch(Exchange &exchange, const std::shared_ptr<Readers> &readers)
{
    static const debros_statement look{"SELECT 1", nullptr, 0};
    refuse_conditions(exchange);
    auto stream = std::make_shared<WatchStream>(
        exchange, readers,
        decode_watch(exchange.target(), exchange.header("Last-Event-ID").value_or("")));
    debros_sql req{};
    req.ns = exchange.ns().c_str();
    req.statements = &look;
    req.n_statements = 1;
    exchange.call<debros_sql>(debros_sql_query, req,
                              [stream](const debros_sql &done, const Error &error) {
                                  if (error) {
                                      throw Refusal(error);
                                  }
                                  stream->begin(version_after(done.index));
                              });
}

} // namespace gateway::rest
