// What the files of the class Session share.
#pragma once
#include "session/session.hpp"

#include <debros.h>

#include <utility>

namespace session
{

constexpr int sqlite_error = 1;
constexpr unsigned keys_bit = bit_of(Setting::foreign_keys);
constexpr unsigned defer_bit = bit_of(Setting::defer_foreign_keys);

inline Error sql_error(std::string message)
{
    return {DEBROS_ESQL, sqlite_error, std::move(message)};
}

inline Step refuse(Error error, std::size_t failed = 1)
{
    Step step;
    step.error = std::move(error);
    step.is_own_error = true;
    step.failed = failed;
    return step;
}

inline unsigned switched(unsigned settings, const Text &text)
{
    return text.is_on ? settings | bit_of(text.setting)
                      : settings & ~bit_of(text.setting);
}

inline bool begins_or_ends(const Text &text)
{
    return text.kind == Kind::begin || text.kind == Kind::commit ||
           text.kind == Kind::rollback;
}

} // namespace session
