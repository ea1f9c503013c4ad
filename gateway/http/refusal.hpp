// Errors of the library and of the gateway, and their status in HTTP.
#pragma once
#include "base/outcome.h"

#include <debros.h>

#include <exception>
#include <string>
#include <string_view>

namespace gateway
{

struct Error {
    int code = 0;   // DEBROS_E*; 0: there is no error
    int reason = 0; // see debros_reason_code
    std::string message;

    explicit operator bool() const
    {
        return code != 0;
    }
};

// For the error of a write.
inline bool may_be_applied(const Error &error)
{
    return !dbr_outcome_is_refused(error.code, error.reason);
}

// 400 for EINVAL, 404 for ENOTFOUND, and so on.
unsigned http_status(const Error &error);

// Ends a request with {"error", "reason", "message"}. A handler can throw it, and so can
// each callback that it has given to Exchange::call().
class Refusal : public std::exception
{
  public:
    // With `status` 0, it is http_status().
    explicit Refusal(Error error, unsigned status = 0);
    Refusal(int code, std::string message, unsigned status = 0);

    const Error &error() const
    {
        return error_;
    }
    unsigned status() const
    {
        return status_;
    }
    const char *what() const noexcept override
    {
        return error_.message.c_str();
    }

  private:
    Error error_;
    unsigned status_;
};

// For the call that does the work of a request: 504 if it may have changed something.
Refusal failure_of(std::string_view method, const Error &error);

// A value of the user for a message: in quotes, short, and without secrets.
std::string in_quotes(std::string_view text);

} // namespace gateway
