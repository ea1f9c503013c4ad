// Decides by its head whether a request may run.
#include "gateway/http/browser_rules.hpp"
#include "gateway/http/credentials.hpp"
#include "gateway/http/header_text.hpp"
#include "gateway/http/request.hpp"

#include <charconv>

namespace gateway
{
namespace
{

Answer preflight(std::string_view wanted_headers)
{
    Answer answer;
    answer.status = 204;
    answer.headers = {{"Access-Control-Allow-Methods", "GET, POST, PUT, DELETE"},
                      {"Access-Control-Max-Age", "600"}};
    if (!wanted_headers.empty()) {
        answer.headers.emplace_back("Access-Control-Allow-Headers", wanted_headers);
    }
    return answer;
}

Refusal no_such_route(const Target &target)
{
    // libSQL's clients resolve "v2/pipeline" against the URL, as a browser does.
    if (target.ns == "v2" || target.ns == "v3") {
        return {DEBROS_ENOTFOUND, "the URL of a namespace must end with a slash, as in "
                                  "http://HOST:PORT/ns/NAME/"};
    }
    return {DEBROS_ENOTFOUND,
            "there is no route " + in_quotes(target.path) + ": /openapi.json lists all"};
}

// libmicrohttpd 0.9.75 adds the second line of a header to its name. Without one of these
// headers, a request would write something else.
bool is_folded(std::string_view name)
{
    for (std::string_view known :
         {"If-Match", "If-None-Match", "Content-Length", "Transfer-Encoding"}) {
        if (name.size() > known.size() &&
            is_same_word(name.substr(0, known.size()), known)) {
            return name[known.size()] != '-';
        }
    }
    return false;
}

// Other servers take the namespace from such a parameter or header. If a route ignored
// it, the request would use another namespace than the caller means.
void refuse_other_namespace(const std::string &source, std::string_view wanted,
                            const std::string &ns)
{
    if (!wanted.empty() && wanted != ns) {
        throw Refusal(DEBROS_EINVAL, "unknown " + source + ": for the namespace " +
                                         in_quotes(wanted) +
                                         ", begin the path with /ns/NAME/");
    }
}

} // namespace

std::string_view Request::header_text(const char *name) const
{
    return header(name).value_or("");
}

void Request::read_head(const char *method)
{
    is_head_method_ = std::string_view(method) == "HEAD";
    method_ = is_head_method_ ? "GET" : method;
    find_body();
    target_ = parse_target(std::exchange(target_text_, {}));
    find_route();
    keep_pages_out();
    if (context().is_stopping) {
        throw Refusal(DEBROS_ESTATE, "this node stops: send the request to another one");
    }
    if (!answer_ && route_->needs_token) {
        find_caller();
    }
}

// libmicrohttpd would guess where a doubtful body ends. Then it could store a part of it,
// and take the rest for a request that a proxy has not seen.
void Request::find_body()
{
    struct Framing {
        std::optional<std::string_view> length;
        bool is_chunked = false;
        const char *fault = nullptr;
    } framing;
    auto note = [](void *data, MHD_ValueKind, const char *key, const char *text) {
        auto &[length, is_chunked, fault] = *static_cast<Framing *>(data);
        std::string_view name = key;
        std::string_view value = text != nullptr ? text : "";
        if (without_spaces(name).size() != name.size()) {
            fault = "the name of a header has white space: remove it";
        } else if (is_folded(name)) {
            fault = "a header goes on in the next line: write it in one line";
        } else if (is_same_word(name, "Content-Length")) {
            if (length.value_or(value) != value) {
                fault = "the request has two values of Content-Length: send one";
            }
            length = value;
        } else if (is_same_word(name, "Transfer-Encoding")) {
            if (is_chunked || !is_same_word(value, "chunked")) {
                fault = "Transfer-Encoding can only be chunked";
            }
            is_chunked = true;
        }
        return MHD_YES;
    };
    MHD_get_connection_values(http_, MHD_HEADER_KIND, note, &framing);
    if (framing.fault == nullptr && framing.length && framing.is_chunked) {
        framing.fault = "the request has Content-Length and Transfer-Encoding: send one";
    }
    // After a fault too, because then the answer closes the connection.
    has_body_ =
        framing.fault != nullptr || framing.is_chunked ||
        framing.length.value_or("").find_first_not_of('0') != std::string_view::npos;
    if (framing.fault != nullptr) {
        throw Refusal(DEBROS_EINVAL, framing.fault);
    }
}

// Without a route, it leaves the answer to keep_pages_out().
void Request::find_route()
{
    Router::Match match = entrance_.router.find(method_, target_.path);
    route_ = match.route;
    if (route_ != nullptr) {
        rest_ = percent_decode(match.rest);
        ns_ = target_.ns.empty() ? "default" : target_.ns;
    } else if (method_ == "OPTIONS") {
        answer_ = preflight(header_text("Access-Control-Request-Headers"));
    } else if (match.allowed.empty()) {
        answer_ = answer_of(no_such_route(target_));
    } else {
        answer_ = answer_of(Refusal(DEBROS_EINVAL,
                                    in_quotes(target_.path) + " does not take " +
                                        in_quotes(method_) + ": use " + match.allowed,
                                    405));
        answer_->headers.emplace_back("Allow", match.allowed);
    }
}

void Request::keep_pages_out()
{
    BrowserHeaders headers{header_text("Host"), header_text("Origin"),
                           header_text("Sec-Fetch-Site")};
    Page page = page_of(headers, context().settings.origins, context().url);
    is_listed_page_ = page == Page::listed;
    if (page != Page::foreign) {
        return;
    }
    bool is_link_to_console = route_ != nullptr && !route_->needs_token &&
                              header_text("Sec-Fetch-Mode") == "navigate";
    // A proxy may have replaced Host. No page can forge Sec-Fetch-Site, but a foreign
    // name can lead to this address, so such a page gets no default token. Without TLS
    // there is no such header: then the console loads, and can show the message below.
    bool is_console = target_.path.rfind("/console/", 0) == 0;
    bool is_behind_proxy =
        headers.fetch_site == "same-origin"
            ? is_console || !parse_credentials(header_text("Authorization")).token.empty()
            : is_console && headers.fetch_site.empty();
    if (!is_link_to_console && !is_behind_proxy) {
        answer_.reset();
        std::string origin =
            headers.origin.empty() ? "another site" : in_quotes(headers.origin);
        throw Refusal(DEBROS_EACCES, "a page of " + origin +
                                         " may not call this node: add its origin to "
                                         "http.origins");
    }
}

void Request::find_namespace(const std::string &user)
{
    if (target_.ns.empty() && !user.empty()) {
        ns_ = user;
    }
    if (route_->is_about_cluster) {
        return;
    }
    for (const auto &[name, value] : target_.query) {
        if (name == "ns" || name == "namespace") {
            refuse_other_namespace("parameter " + in_quotes(name), value, ns_);
        }
    }
    if (target_.ns.empty() && user.empty()) { // a proxy can add it for its own use
        refuse_other_namespace("header X-Namespace", header_text("X-Namespace"), ns_);
    }
}

void Request::find_caller()
{
    Credentials given = parse_credentials(header_text("Authorization"));
    find_namespace(given.user);
    if (given.token.empty() && is_loopback_host(header_text("Host"))) {
        given.token = entrance_.default_token;
    }
    if (given.token.empty()) {
        throw Refusal(DEBROS_EAUTH, "the request has no token: create one with `debros "
                                    "ns token`, and send Authorization: Bearer TOKEN");
    }
    Callers::Found found = entrance_.callers.find(given.token);
    caller_ = found.caller;
    if (found.is_known) {
        return;
    }
    entrance_.callers.confirm(caller_,
                              [weak = weak_from_this(), this](const Error &error) {
                                  if (std::shared_ptr<Exchange> alive = weak.lock()) {
                                      is_confirming_ = false;
                                      if (error) {
                                          refuse(Refusal(error));
                                      }
                                      wake();
                                  }
                              });
    is_confirming_ = true;
}

void Request::prepare_body()
{
    if (caller_) {
        entrance_.seats.take(connection_, caller_->peer());
    }
    std::string_view encoding = has_body_ ? header_text("Content-Encoding") : "";
    if (!encoding.empty() && !is_same_word(encoding, "identity")) {
        throw Refusal(DEBROS_EINVAL,
                      "the body has the encoding " + in_quotes(encoding) +
                          ": send it without compression",
                      415);
    }
    if (route_->open_sink) {
        sink_ = route_->open_sink(*this);
    } else if (has_body_ && !route_->needs_token) {
        throw Refusal(DEBROS_EINVAL, in_quotes(target_.path) + " takes no body");
    } else if (has_body_) {
        std::string_view digits = header_text("Content-Length");
        std::size_t length = 0;
        std::from_chars(digits.data(), digits.data() + digits.size(), length);
        make_room(length);
    }
}

void Request::make_room(std::size_t body_bytes)
{
    if (body_bytes > max_body_bytes) {
        throw Refusal(DEBROS_ELIMIT, "the body has more than " +
                                         std::to_string(max_body_bytes >> 20U) +
                                         " MiB: send it in several requests");
    }
    if (body_bytes <= body_.capacity()) {
        return;
    }
    body_bytes = std::min(std::max(body_bytes, 2 * body_.size()), max_body_bytes);
    if (body_share_.resize(account(), body_bytes) != 0) {
        throw Refusal(DEBROS_EBUSY, "the node has no memory for another large body now: "
                                    "nothing was done, so try again later");
    }
    std::string larger; // reserve() would double the old one, also above the limit
    larger.reserve(body_bytes);
    body_.swap(larger.append(body_));
}

} // namespace gateway
