#include "gateway/hrana/streams.hpp"

#include "gateway/hrana/limits.hpp"

#include <algorithm>

namespace gateway::hrana
{
namespace
{

constexpr unsigned too_many_requests = 429;

void check_room(const char *whose, const Usage::Amount &wanted,
                const Usage::Amount &limit, unsigned status)
{
    if (wanted.n_streams > limit.n_streams) {
        throw Refusal(DEBROS_EBUSY,
                      whose + (" has " + std::to_string(limit.n_streams)) +
                          " streams with a transaction, a setting or stored SQL: close "
                          "some, or try again later",
                      status);
    }
    if (wanted.stored_bytes > limit.stored_bytes) {
        throw Refusal(DEBROS_EBUSY,
                      whose + (" has " + std::to_string(limit.stored_bytes)) +
                          " bytes of stored SQL: close some streams, or try again later",
                      status);
    }
}

// The last eighth is for tokens that have little.
Usage::Amount node_limit(const Usage::Amount &of_key)
{
    bool has_little = of_key.n_streams <= max_streams_of_key / 16 &&
                      of_key.stored_bytes <= max_stored_bytes_of_key / 16;
    std::size_t eighths = has_little ? 8 : 7;
    return {max_streams / 8 * eighths, max_all_stored_bytes / 8 * eighths};
}

} // namespace

Stream::Stream(const Exchange &exchange, sql::State state)
    : session(std::make_shared<sql::Session>(
          exchange, sql::Options{exchange.target().read_level}, std::move(state))),
      account_(exchange.account())
{
}

Stream::~Stream()
{
    release();
}

void Stream::reserve(const std::shared_ptr<Usage> &usage, std::size_t stored_bytes)
{
    auto changed = [&](Usage::Amount amount) {
        amount.n_streams += usage_ ? 0 : 1;
        amount.stored_bytes = amount.stored_bytes - stored_bytes_ + stored_bytes;
        return amount;
    };
    const std::string &key = session->caller()->peer();
    auto found = usage->of_key.find(key);
    Usage::Amount of_key =
        changed(found != usage->of_key.end() ? found->second : Usage::Amount());
    Usage::Amount total = changed(usage->total);
    check_room("this token", of_key, {max_streams_of_key, max_stored_bytes_of_key},
               too_many_requests);
    check_room("this node", total, node_limit(of_key), 0);
    memory_.force(account_, stored_bytes); // the plan has claimed what is new
    usage->streams.insert(this);
    usage->of_key[key] = of_key;
    usage->total = total;
    usage_ = usage;
    stored_bytes_ = stored_bytes;
}

void Stream::release()
{
    if (!usage_) {
        return;
    }
    auto of_key = usage_->of_key.find(session->caller()->peer());
    for (Usage::Amount *amount : {&usage_->total, &of_key->second}) {
        amount->n_streams--;
        amount->stored_bytes -= stored_bytes_;
    }
    if (of_key->second.n_streams == 0) {
        usage_->of_key.erase(of_key);
    }
    usage_->streams.erase(this);
    if (usage_->on_release) {
        usage_->on_release();
    }
}

bool Streams::has_place(const std::string &key) const
{
    auto found = usage_->of_key.find(key);
    Usage::Amount wanted =
        found != usage_->of_key.end() ? found->second : Usage::Amount();
    wanted.n_streams++;
    return wanted.n_streams <= max_streams_of_key &&
           count() < node_limit(wanted).n_streams;
}

bool Streams::has_transactions(Clock::time_point opened_before) const
{
    return std::any_of(usage_->streams.begin(), usage_->streams.end(),
                       [opened_before](const Stream *stream) {
                           return stream->opened <= opened_before &&
                                  stream->session->in_transaction();
                       });
}

void Streams::warn_of_rollback(const Stream &stream, const char *why)
{
    const sql::Session &session = *stream.session;
    if (session.in_transaction() && Clock::now() >= next_warning_) {
        next_warning_ = Clock::now() + std::chrono::minutes(1);
        context_.log(DEBROS_LOG_WARN,
                     "a transaction of the key " + session.caller()->peer() + " in " +
                         in_quotes(session.ns()) + " is rolled back: " + why);
    }
}

std::shared_ptr<Stream> Streams::find(const Exchange &exchange,
                                      std::string_view baton) const
{
    if (std::optional<sql::State> state = state_of(baton)) {
        return std::make_shared<Stream>(exchange, std::move(*state));
    }
    auto found = waiting_.find(std::string(baton));
    if (found != waiting_.end()) {
        const std::shared_ptr<Stream> &stream = found->second.stream;
        if (!stream) {
            throw Expired("the cursor of this stream still runs: read it to its end");
        }
        if (stream->session->caller()->peer() == exchange.caller()->peer() &&
            stream->session->ns() == exchange.ns()) {
            return stream;
        }
    }
    throw Expired(std::string(Expired::outcome) + "A baton works once, for " +
                  std::to_string(stream_idle_ms / 1000) +
                  " seconds, and only with the same token and namespace");
}

void Streams::reserve(Stream &stream, std::size_t stored_bytes)
{
    stream.reserve(usage_, stored_bytes);
}

void Streams::forget(std::string_view baton)
{
    if (!baton.empty()) {
        waiting_.erase(std::string(baton));
    }
}

std::string Streams::put(std::shared_ptr<Stream> stream)
{
    if (!stream->has_state()) {
        return stateless_baton(stream->session->state());
    }
    std::string baton = random_baton(debros_node_peer_id(context_.node));
    put_as(baton, std::move(stream));
    return baton;
}

std::string Streams::promise()
{
    return waiting_
        .try_emplace(random_baton(debros_node_peer_id(context_.node)), context_.loop)
        .first->first;
}

void Streams::put_as(const std::string &baton, std::shared_ptr<Stream> stream)
{
    Waiting &waiting = waiting_.try_emplace(baton, context_.loop).first->second;
    waiting.stream = std::move(stream);
    waiting.expiry.start(stream_idle_ms, [this, baton, &waiting] {
        warn_of_rollback(*waiting.stream, "its client has sent no next request in time");
        forget(baton);
    });
}

} // namespace gateway::hrana
