#include "gateway/http/refusal.hpp"

#include <utility>

namespace gateway
{

unsigned http_status(const Error &error)
{
    if (error.reason == DEBROS_REASON_OUTCOME_UNKNOWN) {
        return 504;
    }
    switch (error.code) {
    case DEBROS_EINVAL:
    case DEBROS_ESQL:
        return 400;
    case DEBROS_EAUTH:
        return 401;
    case DEBROS_EACCES:
        return error.reason == DEBROS_REASON_UNKNOWN_KEY ? 401 : 403;
    case DEBROS_ENOTFOUND:
        return 404;
    case DEBROS_ECONFLICT:
    case DEBROS_EEXISTS:
        return 409;
    case DEBROS_ELIMIT:
        return 413;
    case DEBROS_EINTERNAL:
        return 500;
    case DEBROS_ENOSPC:
        return 507;
    default:
        return 503;
    }
}

Refusal::Refusal(Error error, unsigned status)
    : error_(std::move(error)), status_(status != 0 ? status : http_status(error_))
{
}

Refusal::Refusal(int code, std::string message, unsigned status)
    : Refusal(Error{code, 0, std::move(message)}, status)
{
}

Refusal failure_of(std::string_view method, const Error &error)
{
    bool writes = method != "GET" && method != "HEAD";
    return Refusal(error, writes && may_be_applied(error) ? 504 : 0);
}

std::string in_quotes(std::string_view text)
{
    const std::size_t max_shown = 100;
    std::string shown(text.substr(0, max_shown));
    for (char &c : shown) {
        c = static_cast<unsigned char>(c) < ' ' ? '?' : c;
    }
    debros_hide_secrets(shown.data());
    shown.resize(std::char_traits<char>::length(shown.data()));
    return "'" + shown + (text.size() > max_shown ? "...'" : "'");
}

} // namespace gateway
