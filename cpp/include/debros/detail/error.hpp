// Errors: the category of the error codes, the exception, and Result<T> for callbacks.
#pragma once
#include <debros.h>

#include <string>
#include <system_error>
#include <utility>
#include <variant>

namespace debros
{

// The values are the DEBROS_E* codes of debros.h, which are negative.
inline const std::error_category &category() noexcept
{
    struct Category final : std::error_category {
        const char *name() const noexcept override
        {
            return "debros";
        }
        std::string message(int err) const override
        {
            return debros_strerror(err);
        }
    };
    static const Category instance;
    return instance;
}

// Thrown by constructors, Operation::get() and Result::value().
class Error : public std::system_error
{
  public:
    Error(int err, std::string detail, std::size_t statement = 0, int reason = 0)
        : std::system_error(err, category(), detail), detail_(std::move(detail)),
          statement_(statement), reason_(reason)
    {
    }
    // For a call that has filled in `detail`.
    Error(int err, const debros_detail &detail)
        : Error(err, detail.text, 0, debros_detail_reason(&detail))
    {
    }

    // For the last event of a feed.
    explicit Error(const debros_event &closed)
        : Error(closed.status, closed.detail, 0, closed.reason)
    {
    }

    // A DEBROS_E* value.
    int err() const noexcept
    {
        return code().value();
    }
    // The exact reason: a DEBROS_REASON_* value, or SQLite's extended result code. 0:
    // there is no more information.
    int reason() const noexcept
    {
        return reason_;
    }
    // SQLite's extended result code; 0: the error does not come from SQLite.
    int sqlite_code() const noexcept
    {
        return reason_ < DEBROS_REASON_RESULT_LOST ? reason_ : 0;
    }
    // A message for people that says what failed. May be empty.
    const std::string &detail() const noexcept
    {
        return detail_;
    }
    // For ESQL, the number of the statement that failed, counted from 1; otherwise 0.
    std::size_t statement() const noexcept
    {
        return statement_;
    }

  private:
    std::string detail_;
    std::size_t statement_;
    int reason_;
};

namespace detail
{

inline constexpr const char *nul_refusal =
    "a name, a path or SQL contains a NUL byte: remove it, or pass the value as a "
    "parameter";

// For each text that goes to the library. C would see only the part before a NUL: another
// name, or a DELETE without its WHERE. NULs at the end, as of a buffer, hide nothing.
inline const char *c_text(const std::string &text)
{
    if (text.find_first_not_of('\0', text.find('\0')) != std::string::npos) {
        throw Error(DEBROS_EINVAL, nul_refusal);
    }
    return text.c_str();
}

} // namespace detail

// The argument of a callback: a T, or the Error that get() would have thrown.
template <typename T> class Result
{
  public:
    Result(T value) : outcome_(std::in_place_index<0>, std::move(value))
    {
    }
    Result(Error error) : outcome_(std::in_place_index<1>, std::move(error))
    {
    }

    explicit operator bool() const noexcept
    {
        return outcome_.index() == 0;
    }
    bool has_value() const noexcept
    {
        return outcome_.index() == 0;
    }
    // Call it only when there is no value.
    const Error &error() const
    {
        return std::get<1>(outcome_);
    }
    const T &value() const &
    {
        check();
        return std::get<0>(outcome_);
    }
    T value() &&
    {
        check();
        return std::get<0>(std::move(outcome_));
    }
    const T &operator*() const &
    {
        return value();
    }
    T operator*() &&
    {
        return std::move(*this).value();
    }
    const T *operator->() const
    {
        return &value();
    }

  private:
    void check() const
    {
        if (!has_value()) {
            throw error();
        }
    }
    std::variant<T, Error> outcome_;
};

// The T of an operation without a result.
struct Done {
};

} // namespace debros
