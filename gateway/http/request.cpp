#include "gateway/http/request.hpp"

#include "gateway/http/header_text.hpp"

#include <cstring>

namespace gateway
{
namespace
{

using Response = std::unique_ptr<MHD_Response, void (*)(MHD_Response *)>;

bool add_headers(MHD_Response *response, const Answer &answer)
{
    bool is_whole = true;
    auto add = [&](const char *name, const char *value) {
        is_whole = MHD_add_response_header(response, name, value) == MHD_YES && is_whole;
    };
    bool may_be_stored = false;
    for (const auto &[name, value] : answer.headers) {
        add(name, value.c_str());
        may_be_stored = may_be_stored || std::strcmp(name, "Cache-Control") == 0;
    }
    if (!may_be_stored) {
        add("Cache-Control", "no-store");
    }
    if (answer.source || !answer.body.empty()) {
        add("Content-Type", answer.type);
    }
    add("X-Content-Type-Options", "nosniff");
    add("X-Rqlite-Version", "debros-" DEBROS_VERSION); // rqlite's clients need it
    return is_whole;
}

} // namespace

Request::Request(Entrance &entrance, MHD_Connection *http, Connection &connection,
                 const char *target)
    : Exchange(entrance.context), entrance_(entrance), http_(http),
      connection_(connection), target_text_(target), discard_(entrance.context.loop)
{
}

bool Request::advance(const char *method, std::string_view version, std::string_view part)
{
    if (is_gone()) {
        return false;
    }
    switch (phase_) {
    case Phase::head:
        connection_.begin_request([this] {
            // A complete answer is still sent: libmicrohttpd notices if that fails.
            if (!answer_ || answer_->source) {
                drop();
            }
        });
        phase_ = Phase::token;
        has_chunks_ = version != MHD_HTTP_VERSION_1_0;
        guard([&] { read_head(method); });
        [[fallthrough]];
    case Phase::token:
        return end_head();
    case Phase::body:
        if (!part.empty()) {
            read_body(part);
            return true;
        }
        phase_ = Phase::route;
        discard_.stop();
        if (!answer_) {
            guard([this] { route_->handle(*this); });
        }
        [[fallthrough]];
    case Phase::route:
        if (answer_) {
            return send_answer();
        }
        suspend();
        return true;
    case Phase::sending:
        break;
    }
    return true;
}

// An answer at this point closes the connection. So one without a body waits for the next
// call.
bool Request::end_head()
{
    if (is_confirming_) {
        suspend();
        return true;
    }
    if (!answer_ && !sink_) {
        guard([this] { prepare_body(); });
    }
    if (!answer_ && sink_ && !sink_->is_ready()) {
        suspend();
        return true;
    }
    phase_ = Phase::body;
    if (answer_ && has_body_) {
        connection_.has_unread_body = true;
        return send_answer();
    }
    return true;
}

// libmicrohttpd takes no answer in the middle of a body, so the rest is discarded.
void Request::read_body(std::string_view part)
{
    if (answer_) {
        return;
    }
    guard([&] {
        if (sink_) {
            sink_->write(part);
        } else {
            make_room(body_.size() + part.size());
            body_ += part;
        }
    });
    if (!answer_ && sink_ && !sink_->is_ready()) {
        suspend();
    }
}

bool Request::send_answer()
{
    phase_ = Phase::sending;
    Answer &answer = *answer_; // NOLINT(bugprone-unchecked-optional-access)
    if (is_listed_page_) {
        answer.headers.emplace_back("Access-Control-Allow-Origin", header_text("Origin"));
        answer.headers.emplace_back("Access-Control-Expose-Headers", "ETag");
        answer.headers.emplace_back("Vary", "Origin");
    }
    context().last_answer = Clock::now();
    if (context().is_stopping || (context().is_port_closed && !answer.keeps_connection) ||
        (answer.status >= 400 && route_ != nullptr && route_->closes_after_error)) {
        answer.headers.emplace_back("Connection", "close");
    }
    auto read = [](void *self, std::uint64_t, char *out, std::size_t room) {
        return static_cast<Request *>(self)->read_source(out, room);
    };
    std::optional<std::uint64_t> size =
        answer.source ? answer.source->size() : answer.body.size();
    // Without a length and without chunks, a closed connection is a complete answer.
    connection_.reset_at_close(!size && !has_chunks_ && !is_head_method_);
    const std::size_t block_bytes = size ? uncounted_bytes : 4096; // not used for chunks
    Response response(
        answer.source
            ? MHD_create_response_from_callback(size.value_or(MHD_SIZE_UNKNOWN),
                                                block_bytes, read, this, nullptr)
            : MHD_create_response_from_buffer(answer.body.size(), answer.body.data(),
                                              MHD_RESPMEM_PERSISTENT),
        MHD_destroy_response);
    if (response && !size && is_head_method_) {
        // Else libmicrohttpd 0.9.75 sends a last chunk, although HEAD has no body.
        MHD_set_response_options(response.get(), MHD_RF_HTTP_VERSION_1_0_ONLY,
                                 MHD_RO_END);
    }
    context()
        .counts.requests[{route_ != nullptr ? route_->path : "none", answer.status}]++;
    return response && add_headers(response.get(), answer) &&
           MHD_queue_response(http_, answer.status, response.get()) == MHD_YES;
}

ssize_t Request::read_source(char *out, std::size_t room)
{
    Answer &answer = *answer_; // NOLINT(bugprone-unchecked-optional-access)
    std::string &part = answer.body;
    bool has_more = source_state_ == Source::State::more ||
                    (source_state_ == Source::State::wait && is_woken_);
    if (n_sent_ == part.size() && has_more && !is_gone()) {
        part.clear();
        if (part.capacity() > 4 * uncounted_bytes) {
            part.shrink_to_fit();
        }
        n_sent_ = 0;
        is_woken_ = false;
        source_state_ = Source::State::broken;
        guard([&] { source_state_ = answer.source->read(part); });
        answer_share_.force(account(), part.size());
    }
    std::size_t size = is_gone() ? 0 : part.copy(out, room, n_sent_);
    n_sent_ += size;
    if (size > 0) {
        return static_cast<ssize_t>(size);
    }
    if (is_gone() || source_state_ == Source::State::broken) {
        connection_.cut(); // libmicrohttpd closes it only at the next event of the socket
        return MHD_CONTENT_READER_END_WITH_ERROR;
    }
    if (source_state_ == Source::State::end) {
        connection_.reset_at_close(false);
        return MHD_CONTENT_READER_END_OF_STREAM;
    }
    if (source_state_ == Source::State::wait && !is_woken_) {
        suspend();
    }
    return 0;
}

void Request::suspend()
{
    if (!std::exchange(is_suspended_, true)) {
        MHD_suspend_connection(http_);
        connection_.ask_for_turn();
    }
}

void Request::wake()
{
    is_woken_ = true;
    if (std::exchange(is_suspended_, false)) {
        MHD_resume_connection(http_);
        connection_.ask_for_turn();
    }
}

void Request::drop()
{
    if (!is_gone()) {
        abandon();
        connection_.cut();
        wake();
    }
}

void Request::end()
{
    abandon();
    http_ = nullptr;
    is_suspended_ = false;
    discard_.stop();
    connection_.end_request();
    if (answer_) { // a source can own this request
        answer_->source.reset();
    }
}

std::optional<std::string_view> Request::header(const char *name) const
{
    const char *value =
        is_gone() ? nullptr : MHD_lookup_connection_value(http_, MHD_HEADER_KIND, name);
    return value != nullptr ? std::optional<std::string_view>(value) : std::nullopt;
}

std::optional<std::string> Request::list_header(const char *name) const
{
    struct Search {
        const char *name;
        std::optional<std::string> list;
    } search{name, std::nullopt};
    auto add = [](void *data, MHD_ValueKind, const char *key, const char *value) {
        auto &[wanted, list] = *static_cast<Search *>(data);
        if (is_same_word(key, wanted)) {
            (list ? list->append(",") : list.emplace())
                .append(value != nullptr ? value : "");
        }
        return MHD_YES;
    };
    if (!is_gone()) {
        MHD_get_connection_values(http_, MHD_HEADER_KIND, add, &search);
    }
    return search.list;
}

void Request::reply(Answer answer)
{
    if (answer_ || is_gone()) {
        return;
    }
    if (caller_) {
        // The answer to a write is always sent.
        Error error = method_ == "GET" ? hold(answer.body.size()) : Error{};
        if (error) {
            answer = answer_of(Refusal(error));
        }
        answer_share_.force(account(), answer.body.size());
    }
    answer_ = std::move(answer);
    if (phase_ == Phase::body) {
        std::string().swap(body_);
        body_share_.release();
        discard_.start(discard_timeout_ms, [this] { drop(); });
    }
    wake();
}

Error Request::hold(std::size_t answer_bytes)
{
    return hold_answer(answer_share_, answer_bytes);
}

} // namespace gateway
