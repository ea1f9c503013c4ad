// An exchange on a connection of libmicrohttpd: from the head of the request, through the
// token and the body, to the last byte of the answer.
#pragma once
#include "gateway/http/memory.hpp"
#include "gateway/http/callers.hpp"
#include "gateway/http/connection.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/limits.hpp"
#include "gateway/http/router.hpp"
#include "gateway/http/seats.hpp"

#include <microhttpd.h>

namespace gateway
{

// What the requests of one server share.
struct Entrance {
    Context &context;
    const Router &router;
    Callers callers{context};
    Seats seats{context};
    std::string default_token; // "": there is none
};

class Request final : public Exchange
{
  public:
    Request(Entrance &entrance, MHD_Connection *http, Connection &connection,
            const char *target);

    // libmicrohttpd calls for the head, for each part of the body, and then until there
    // is an answer. False: it must close the connection.
    bool advance(const char *method, std::string_view version, std::string_view part);
    bool has_head() const
    {
        return phase_ != Phase::head;
    }
    // The connection closes without the rest of the answer.
    void drop();
    // libmicrohttpd has finished with the request.
    void end();

    std::optional<std::string_view> header(const char *name) const override;
    std::optional<std::string> list_header(const char *name) const override;
    void reply(Answer answer) override;
    void wake() override;
    Error hold(std::size_t answer_bytes) override;

  private:
    enum class Phase { head, token, body, route, sending };

    // request_head.cpp
    void read_head(const char *method);
    void find_body();
    void keep_pages_out();
    void find_route();
    void find_namespace(const std::string &user);
    void find_caller();
    void prepare_body();
    void make_room(std::size_t body_bytes);
    std::string_view header_text(const char *name) const;

    // request.cpp
    bool end_head();
    void read_body(std::string_view part);
    bool send_answer();
    ssize_t read_source(char *out, std::size_t room);
    void suspend();

    Entrance &entrance_;
    MHD_Connection *http_; // NULL after end()
    Connection &connection_;
    std::string target_text_;
    Phase phase_ = Phase::head;
    bool is_head_method_ = false;
    bool has_chunks_ = true; // its version of HTTP
    bool is_listed_page_ = false;
    bool is_confirming_ = false;
    bool is_suspended_ = false;
    bool has_body_ = false;
    Share body_share_{&Amounts::bodies};
    Share answer_share_;
    std::optional<Answer> answer_;
    Timer discard_;
    // Of a streamed answer, whose current part is in its `body`.
    std::size_t n_sent_ = 0;
    Source::State source_state_ = Source::State::more;
    bool is_woken_ = false;
};

} // namespace gateway
