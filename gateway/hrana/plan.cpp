#include "gateway/hrana/plan.hpp"

#include "byte_text.hpp"
#include "gateway/hrana/fields.hpp"
#include "gateway/hrana/limits.hpp"
#include "gateway/http/json_writer.hpp"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <iterator>

namespace gateway::hrana
{
namespace
{

// By RequestType.
constexpr const char *request_names[] = {"execute",        "batch",     "sequence",
                                         "describe",       "store_sql", "close_sql",
                                         "get_autocommit", "close"};

std::int64_t decode_integer(const json_t *json)
{
    std::string_view text = text_of(json_object_get(json, "value"));
    std::int64_t number = 0;
    auto [end, error] = std::from_chars(text.begin(), text.end(), number);
    if (error != std::errc() || end != text.end()) {
        refuse_field("value", "a string with an integer of 64 bits");
    }
    return number;
}

double decode_float(const json_t *json)
{
    const json_t *value = json_object_get(json, "value");
    if (text_of(value) == "1e999" || text_of(value) == "-1e999") {
        return text_of(value)[0] == '-' ? -HUGE_VAL : HUGE_VAL;
    }
    if (!json_is_number(value)) {
        refuse_field("value", "a number");
    }
    return json_number_value(value);
}

// Adds the place to the message of a refusal.
template <typename Decode>
void decode_each(const json_t *object, const char *name, const Decode &decode)
{
    const json_t *array = array_field(object, name);
    for (std::size_t i = 0; i < json_array_size(array); i++) {
        try {
            decode(json_array_get(array, i), i);
        } catch (const Refusal &refusal) {
            Error error = refusal.error();
            error.message = name + ("[" + std::to_string(i) + "]: ") + error.message;
            throw Refusal(std::move(error), refusal.status());
        }
    }
}

class Decoder
{
  public:
    Decoder(const json_t *body, const StoredSql &stored, Claim memory)
        : body_(body), stored_before_(stored)
    {
        plan_.memory = std::move(memory);
    }

    Plan pipeline() &&
    {
        decode_each(body_, "requests",
                    [this](const json_t *json, std::size_t) { add_request(json); });
        return std::move(plan_);
    }

    Plan cursor() &&
    {
        plan_.requests.emplace_back().type = RequestType::batch;
        add_batch(body_);
        return std::move(plan_);
    }

  private:
    const StoredSql &stored() const
    {
        return plan_.stored ? *plan_.stored : stored_before_;
    }
    StoredSql &changed_stored()
    {
        return plan_.stored ? *plan_.stored : plan_.stored.emplace(stored_before_);
    }

    void count_statement()
    {
        if (++n_statements_ > sql::max_statements) {
            throw sql::too_many_statements();
        }
    }

    debros_value decode_value(const json_t *json)
    {
        std::string_view type = text_field(json, "type");
        debros_value value{};
        if (type == "integer") {
            value.type = DEBROS_INTEGER;
            value.as.integer = decode_integer(json);
        } else if (type == "float") {
            value.type = DEBROS_REAL;
            value.as.real = decode_float(json);
        } else if (type == "text") {
            value.type = DEBROS_TEXT;
            value.as.bytes =
                bytes_of(plan_.bytes.emplace_front(text_field(json, "value")));
            plan_.memory.add(sql::kept_value_bytes + value.as.bytes.len);
        } else if (type == "blob") {
            std::string &bytes = plan_.bytes.emplace_front();
            if (!cli::parse_base64(bytes, text_field(json, "base64"))) {
                refuse_field("base64", "a string in base64");
            }
            value.type = DEBROS_BLOB;
            value.as.bytes = bytes_of(bytes);
            plan_.memory.add(sql::kept_value_bytes + bytes.size());
        } else if (type != "null") {
            refuse_type(type, "null, integer, float, text, blob");
        }
        return value;
    }

    sql::SharedText decode_text(const json_t *json)
    {
        bool has_id = optional_field(json, "sql_id") != nullptr;
        if (has_id == (optional_field(json, "sql") != nullptr)) {
            throw Refusal(DEBROS_EINVAL, R"(give either "sql" or "sql_id")");
        }
        if (!has_id) {
            sql::SharedText text = sql::parse(text_field(json, "sql"));
            plan_.memory.add(text->footprint());
            return text;
        }
        std::int32_t id = int32_field(json, "sql_id");
        sql::SharedText text = stored().find(id);
        if (!text) {
            throw Refusal(DEBROS_EINVAL,
                          "the stream has no SQL with the id " + std::to_string(id));
        }
        return text;
    }

    void add_step(const json_t *holder, Condition condition)
    {
        const json_t *json = object_field(holder, "stmt");
        sql::Statement statement{decode_text(json), {}};
        std::vector<sql::NamedValue> named;
        if (optional_field(json, "args") != nullptr) {
            decode_each(json, "args", [&](const json_t *value, std::size_t) {
                statement.values.push_back(decode_value(value));
            });
        }
        if (optional_field(json, "named_args") != nullptr) {
            decode_each(json, "named_args", [&](const json_t *arg, std::size_t) {
                named.push_back(
                    {text_field(arg, "name"), decode_value(object_field(arg, "value"))});
            });
        }
        const json_t *wants_rows = optional_field(json, "want_rows");
        if (wants_rows != nullptr && !json_is_boolean(wants_rows)) {
            refuse_field("want_rows", "true or false");
        }
        Error error = statement.text->n_statements == 1
                          ? sql::bind(statement, named, sql::UnusedName::refused)
                          : Error();
        note(*statement.text);
        plan_.memory.add(sizeof(Step) + statement.footprint() + condition.footprint() +
                         error.message.size() + sql::short_result_bytes);
        plan_.steps.push_back(
            {std::move(condition), !json_is_false(wants_rows), std::move(error)});
        plan_.statements.push_back(std::move(statement));
        plan_.requests.back().n_steps++;
    }

    void add_batch(const json_t *holder)
    {
        decode_each(object_field(holder, "batch"), "steps",
                    [this](const json_t *json, std::size_t step) {
                        const json_t *condition = optional_field(json, "condition");
                        count_statement();
                        add_step(json, condition != nullptr ? Condition(condition, step)
                                                            : Condition());
                    });
    }

    void split_sequence(Request &request)
    {
        n_sequence_bytes_ += request.text->sql.size();
        if (n_sequence_bytes_ > max_sequence_bytes) {
            throw Refusal(DEBROS_ELIMIT, "the sequences of the pipeline have more than " +
                                             std::to_string(max_sequence_bytes) +
                                             " bytes of SQL: divide it");
        }
        // A short body can name a long stored text many times.
        auto [first, is_new] =
            sequences_.try_emplace(request.text.get(), plan_.requests.size() - 1);
        request.sequence = is_new ? sql::split(request.text->sql, plan_.memory)
                                  : plan_.requests[first->second].sequence;
        plan_.memory.add(request.sequence.size() * sizeof(sql::SharedText));
        for (const sql::SharedText &text : request.sequence) {
            count_statement();
            note(*text);
        }
    }

    Error store_sql(const json_t *json)
    {
        std::int32_t id = int32_field(json, "sql_id");
        if (stored().find(id)) {
            throw Refusal(DEBROS_EINVAL,
                          "the stream already has SQL with the id " + std::to_string(id));
        }
        Error error = changed_stored().store(id, text_field(json, "sql"));
        plan_.memory.add(error ? error.message.size() : stored().find(id)->footprint());
        return error;
    }

    void add_request(const json_t *json)
    {
        std::string_view type = text_field(json, "type");
        const auto *known =
            std::find(std::begin(request_names), std::end(request_names), type);
        if (known == std::end(request_names)) {
            refuse_type(type, "execute, batch, sequence, describe, store_sql, close_sql, "
                              "get_autocommit, close");
        }
        Request &request = plan_.requests.emplace_back();
        request.type = static_cast<RequestType>(known - std::begin(request_names));
        request.first = plan_.steps.size();
        plan_.memory.add(sizeof(request));
        if (plan_.closes && request.type != RequestType::close) {
            throw Refusal(DEBROS_EINVAL, "no request can follow \"close\"");
        }
        if (plan_.requests.size() > sql::max_statements) {
            throw sql::too_many_statements();
        }
        switch (request.type) {
        case RequestType::execute:
            count_statement();
            return add_step(json, {});
        case RequestType::batch:
            return add_batch(json);
        case RequestType::sequence:
            request.text = decode_text(json);
            return split_sequence(request);
        case RequestType::describe:
            request.text = decode_text(json);
            return;
        case RequestType::store_sql:
            request.error = store_sql(json);
            return;
        case RequestType::close_sql:
            return changed_stored().close(int32_field(json, "sql_id"));
        case RequestType::close:
            plan_.closes = true;
            return;
        case RequestType::get_autocommit:
            return;
        }
    }

    void note(const sql::Text &text)
    {
        plan_.may_leave_state |= leaves_state(text);
        plan_.writes |= text.writes;
    }

    const json_t *body_;
    Plan plan_;
    const StoredSql &stored_before_;
    std::size_t n_statements_ = 0;
    std::size_t n_sequence_bytes_ = 0;
    std::map<const sql::Text *, std::size_t> sequences_; // the first request of each
};

// Whether it has the same effect in one request as in an interactive transaction.
bool fits_one_request(const sql::Text &text)
{
    return text.n_statements == 1 && text.kind != sql::Kind::begin &&
           text.kind != sql::Kind::rollback && text.kind != sql::Kind::get &&
           !text.creates_temp && text.verb != "VACUUM" &&
           (text.verb != "PRAGMA" || text.kind == sql::Kind::set || text.writes);
}

bool is_rolled_back(const Plan &plan, std::size_t request, std::size_t commit)
{
    const Request &batch = plan.requests[request];
    if (commit + 1 == batch.n_steps) {
        return request + 1 < plan.requests.size() &&
               plan.requests[request + 1].type == RequestType::close;
    }
    std::size_t next = batch.first + commit + 1;
    return plan.statements[next].text->kind == sql::Kind::rollback &&
           plan.steps[next].condition.is_failure_of(commit);
}

} // namespace

const char *name_of(RequestType type)
{
    return request_names[static_cast<int>(type)];
}

std::string_view baton_of(const json_t *body)
{
    if (!json_is_object(body)) {
        throw Refusal(DEBROS_EINVAL, "the body must be a JSON object");
    }
    return optional_field(body, "baton") != nullptr ? text_field(body, "baton") : "";
}

Plan decode_pipeline(const json_t *body, const StoredSql &stored, Claim memory)
{
    return Decoder(body, stored, std::move(memory)).pipeline();
}

Plan decode_cursor(const json_t *body, const StoredSql &stored, Claim memory)
{
    return Decoder(body, stored, std::move(memory)).cursor();
}

bool leaves_state(const sql::Text &text)
{
    bool is_default = text.is_on == (text.setting == sql::Setting::foreign_keys);
    return text.kind == sql::Kind::begin || text.kind == sql::Kind::savepoint ||
           (text.kind == sql::Kind::set && !is_default);
}

// The search ends at the next BEGIN, so a batch takes linear time.
std::optional<std::size_t> find_commit(const Plan &plan, std::size_t request,
                                       std::size_t begin, bool has_foreign_keys)
{
    const Request &batch = plan.requests[request];
    const sql::Text &first = *plan.statements[batch.first + begin].text;
    if (first.kind != sql::Kind::begin || first.begin == sql::Begin::read_only ||
        first.n_statements != 1) {
        return std::nullopt;
    }
    bool writes = false;
    for (std::size_t i = begin + 1; i < batch.n_steps; i++) {
        const Step &step = plan.steps[batch.first + i];
        const sql::Text &text = *plan.statements[batch.first + i].text;
        if (step.error || !step.condition.follows_success(begin, i - 1) ||
            !fits_one_request(text) ||
            (has_foreign_keys && text.switches_foreign_keys(false))) {
            break;
        }
        if (text.kind == sql::Kind::commit) {
            bool fits = writes && is_rolled_back(plan, request, i);
            return fits ? std::optional(i) : std::nullopt;
        }
        writes |= text.writes;
    }
    return std::nullopt;
}

} // namespace gateway::hrana
