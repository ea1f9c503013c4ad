// What the body of a pipeline or of a cursor asks for. Pure functions.
// The protocol: the file HRANA_3_SPEC of github.com/tursodatabase/libsql.
#pragma once
#include "gateway/hrana/condition.hpp"
#include "gateway/hrana/stored_sql.hpp"
#include "gateway/http/json_reader.hpp"
#include "gateway/sql/statement.hpp"

#include <forward_list>
#include <optional>
#include <string>
#include <vector>

namespace gateway::hrana
{

struct Step {
    Condition condition;
    bool wants_rows = true;
    Error error; // it fails with this, and does not run
};

enum class RequestType {
    execute,
    batch,
    sequence,
    describe,
    store_sql,
    close_sql,
    get_autocommit,
    close
};
const char *name_of(RequestType type);

struct Request {
    RequestType type = RequestType::close;
    std::size_t first = 0; // its steps in the plan; `execute` has one
    std::size_t n_steps = 0;
    sql::SharedText text;                  // of `sequence` and `describe`
    std::vector<sql::SharedText> sequence; // the statements of that text
    Error error;                           // it fails with this, and does not run
};

// It does not point into the tree of the JSON, which can be much larger.
struct Plan {
    std::forward_list<std::string> bytes; // of the values
    std::vector<Request> requests;
    std::vector<Step> steps;
    std::vector<sql::Statement> statements; // one for each step
    std::optional<StoredSql> stored;        // after all requests, if they change it
    bool closes = false;
    bool writes = false;
    // Some statement begins a transaction or changes a setting.
    bool may_leave_state = false;
    Claim memory;
};

// Each of these throws Refusal if the body breaks the protocol, or `memory` has no room.

// "" for a new stream.
std::string_view baton_of(const json_t *body);
Plan decode_pipeline(const json_t *body, const StoredSql &stored, Claim memory);
// It has one request: the batch.
Plan decode_cursor(const json_t *body, const StoredSql &stored, Claim memory);

// Whether this statement can give a stream state.
bool leaves_state(const sql::Text &text);

// The step of the COMMIT, if the steps from `begin` on are a transaction that can run as
// one request of the cluster: BEGIN, statements of which one writes, COMMIT. Each runs
// only after the success of the one before, and each failure leads to a rollback.
std::optional<std::size_t> find_commit(const Plan &plan, std::size_t request,
                                       std::size_t begin, bool has_foreign_keys);

} // namespace gateway::hrana
