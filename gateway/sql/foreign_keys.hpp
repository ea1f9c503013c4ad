// What a stream tells the leader about foreign keys, because its client can go on in
// another stream. libdebros/disk/db/foreign_keys.h has the rule and the marks. No I/O.
#pragma once
#include "gateway/sql/text.hpp"
#include "session/session.hpp"

#include <optional>
#include <string>

namespace gateway::sql
{

class ForeignKeys
{
  public:
    explicit ForeignKeys(bool is_of_rqlite) : is_of_rqlite_(is_of_rqlite)
    {
    }

    // Call it before each statement.
    void note(const Text &text, bool in_transaction);
    // Call it before each statement too. True for the DROP TABLE of a rebuild by GORM,
    // which expects SQLite's default: for some changes it sends no OFF.
    bool continues_rebuild(const Text &text, bool in_transaction);
    // The value that the cluster must remember if the stream ends now.
    std::optional<bool> last_word() const
    {
        return last_word_;
    }
    // The statement that makes it remember a value.
    const char *remember(bool is_on);
    // What the client is told if that has failed for OFF.
    Error error_of_off(Error error, bool can_use_off) const;
    // The query for the setting. Null: the session knows it.
    const char *question() const;
    // What to send for the first text of a call. Empty: the text itself.
    std::string marked(const session::Step &step) const;

  private:
    bool is_of_rqlite_;
    bool has_said_on_ = false;
    std::optional<bool> last_word_;
    std::string expected_drop_;
};

} // namespace gateway::sql
