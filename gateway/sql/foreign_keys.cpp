#include "gateway/sql/foreign_keys.hpp"

#include "session/tokens.hpp"

#include <algorithm>
#include <utility>

namespace gateway::sql
{

void ForeignKeys::note(const Text &text, bool in_transaction)
{
    if (text.switches_foreign_keys(false)) {
        last_word_ = false;
        has_said_on_ &= in_transaction;
    } else if (text.switches_foreign_keys(true)) {
        // SQLite ignores it in a transaction. But gorqlite sends everything in one.
        last_word_ = is_of_rqlite_ ? std::optional(true) : std::nullopt;
        has_said_on_ |= !in_transaction;
    } else if (last_word_ == false && (is_of_rqlite_ ? text.writes : text.drops_table)) {
        last_word_.reset(); // the OFF was meant for this statement
    }
}

bool ForeignKeys::continues_rebuild(const Text &text, bool in_transaction)
{
    constexpr std::string_view before = "INSERT INTO `";
    constexpr std::size_t max_name_size = 1024;
    std::string expected = std::exchange(expected_drop_, {});
    std::string_view sql = text.sql;
    if (in_transaction && sql.substr(0, before.size()) == before) {
        std::string_view rest = sql.substr(before.size(), max_name_size);
        if (std::size_t end = rest.find("__temp`("); end != std::string_view::npos) {
            expected_drop_.append("DROP TABLE `").append(rest.substr(0, end)).append("`");
        }
    }
    return in_transaction && text.drops_table && sql == expected;
}

const char *ForeignKeys::remember(bool is_on)
{
    last_word_.reset();
    if (is_on) {
        return "/*debros:remember*/PRAGMA foreign_keys = ON";
    }
    return is_of_rqlite_ ? "/*debros:remember_rqlite*/PRAGMA foreign_keys = OFF"
                         : "/*debros:remember*/PRAGMA foreign_keys = OFF";
}

Error ForeignKeys::error_of_off(Error error, bool can_use_off) const
{
    bool cannot_drop = error.reason == DEBROS_REASON_MISSING_ROLE ||
                       error.reason == DEBROS_REASON_READ_ONLY;
    // A leader of an earlier version, or a full disk, must not stop a whole migration.
    bool is_refused = error.code == DEBROS_EACCES || error.code == DEBROS_ENOSPC;
    if (!error || (cannot_drop && !is_of_rqlite_) || (is_refused && can_use_off)) {
        return {};
    }
    error.message = "PRAGMA foreign_keys = OFF would have no effect on later requests: " +
                    error.message;
    return error;
}

const char *ForeignKeys::question() const
{
    return is_of_rqlite_ && !has_said_on_ ? "/*debros:rqlite*/PRAGMA foreign_keys"
                                          : nullptr;
}

std::string ForeignKeys::marked(const session::Step &step) const
{
    auto writes = [](const SharedText &text) { return text->writes; };
    if (!is_of_rqlite_ || std::none_of(step.texts.begin(), step.texts.end(), writes)) {
        return {};
    }
    return session::with_mark(step.sql(0), has_said_on_ ? "/*debros:rqlite_on*/"
                                                        : "/*debros:rqlite*/");
}

} // namespace gateway::sql
