#include "sqltext/script_keeper.hpp"

#include "sqltext/table_rebuild.hpp"

#include <algorithm>
#include <utility>

namespace cli
{

using session::Kind;

// True: the statement releases the savepoint that has begun the transaction.
bool ScriptKeeper::follow_savepoints(const session::Text &text)
{
    std::string name = upper_case(text.savepoint);
    if (text.kind == Kind::savepoint) {
        savepoints_.push_back(name);
    } else if (text.kind == Kind::release || text.kind == Kind::rollback_to) {
        auto found = std::find(savepoints_.rbegin(), savepoints_.rend(), name);
        if (found != savepoints_.rend()) {
            savepoints_.erase(found.base() - (text.kind == Kind::release),
                              savepoints_.end());
        }
    }
    return savepoints_.empty();
}

bool ScriptKeeper::add(const session::SharedText &text)
{
    if (text->kind == Kind::savepoint && !has_begun_) {
        add(session::parse("BEGIN"));
        is_implicit_ = true;
    }
    bool is_first = is_empty();
    rebuilds_ = is_first ? begins_rebuild(text->sql) : rebuilds_ && !text->renames_table;
    statements_.push_back(text);
    if (is_implicit_ && follow_savepoints(*text)) {
        statements_.push_back(session::parse("COMMIT"));
        return true;
    }
    // By the verb, so that a syntax error is reported at once.
    const std::string &verb = text->verb;
    if (has_begun_) {
        return verb == "COMMIT" || verb == "END" ||
               (verb == "ROLLBACK" && text->kind != Kind::rollback_to);
    }
    has_begun_ = verb == "BEGIN";
    keys_off_ = text->switches_foreign_keys(false) ||
                (keys_off_ && !text->switches_foreign_keys(true));
    bool waits = keys_off_ && (!is_first || (text->writes && verb != "VACUUM"));
    return !has_begun_ && !waits && !rebuilds_;
}

ScriptKeeper::Texts ScriptKeeper::all()
{
    ScriptKeeper before = std::exchange(*this, {});
    keys_off_ = before.keys_off_ && !before.has_begun_;
    return std::move(before.statements_);
}

ScriptKeeper::Texts ScriptKeeper::as_written()
{
    if (is_implicit_) {
        statements_.resize(statements_.size() - (savepoints_.empty() ? 1 : 0));
        statements_.erase(statements_.begin());
    }
    return all();
}

} // namespace cli
