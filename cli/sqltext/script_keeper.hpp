// Keeps statements that only work together, until the one that ends them: a transaction,
// or the rebuild of a table, because each commit checks foreign keys.
#pragma once
#include "session/text.hpp"

#include <string>
#include <vector>

namespace cli
{

class ScriptKeeper
{
  public:
    using Texts = std::vector<session::SharedText>;

    // Adds a statement. True: all() must be sent now; false: more statements must follow.
    // After PRAGMA foreign_keys = OFF, writes wait for a COMMIT or for = ON.
    bool add(const session::SharedText &text);
    // Returns the statements and forgets them. A SAVEPOINT outside a transaction has got
    // a BEGIN, and its RELEASE a COMMIT.
    Texts all();
    // The same without these two, if is_one_transaction().
    Texts as_written();

    const Texts &statements() const
    {
        return statements_;
    }
    bool is_empty() const
    {
        return statements_.empty();
    }
    bool is_one_transaction() const
    {
        return !is_empty() && statements_[0]->kind == session::Kind::begin;
    }
    bool awaits_commit() const
    {
        return has_begun_;
    }

  private:
    bool follow_savepoints(const session::Text &text);

    Texts statements_;
    std::vector<std::string> savepoints_;
    bool has_begun_ = false;   // BEGIN
    bool is_implicit_ = false; // the first savepoint has begun the transaction
    bool keys_off_ = false;    // PRAGMA foreign_keys = OFF
    bool rebuilds_ = false;    // see table_rebuild.hpp
};

} // namespace cli
