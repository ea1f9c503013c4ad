#include "gateway/rqlite/request.hpp"

#include "gateway/http/json_writer.hpp"
#include "session/tokens.hpp"

#include <algorithm>
#include <charconv>
#include <optional>
#include <unordered_map>
#include <utility>

namespace gateway::rqlite
{
namespace
{

// The bytes of a text such as x'00ff'.
std::optional<std::string> blob_of_literal(std::string_view text)
{
    if (text.size() < 3 || text.size() % 2 == 0 || (text[0] != 'x' && text[0] != 'X') ||
        text[1] != '\'' || text.back() != '\'') {
        return std::nullopt;
    }
    std::string bytes;
    for (std::size_t at = 2; at + 1 < text.size(); at += 2) {
        unsigned char byte = 0;
        if (std::from_chars(&text[at], &text[at + 2], byte, 16).ptr != &text[at + 2]) {
            return std::nullopt;
        }
        bytes += static_cast<char>(byte);
    }
    return bytes;
}

class RequestReader
{
  public:
    explicit RequestReader(Request &request) : request_(request)
    {
    }

    void add_element(json_t *element)
    {
        number_++;
        values_.clear();
        if (!named_.empty()) {
            named_ = Named(); // clear() would cost as much as its largest size
        }
        json_t *sql = json_is_array(element) ? json_array_get(element, 0) : element;
        if (!json_is_string(sql)) {
            refuse("invalid request",
                   "is neither a text, nor an array that begins with a text");
        }
        for (std::size_t i = 1; i < json_array_size(element); i++) {
            add_parameter(json_array_get(element, i));
        }
        add_text(text_of(sql));
    }

    void add_text(std::string_view sql)
    {
        if (sql.empty()) {
            return;
        }
        if (sql != last_sql_) {
            texts_ = sql::split(sql, request_.memory);
            last_sql_ = sql;
        }
        std::vector<sql::Statement> &all = request_.statements;
        std::size_t begin = all.size();
        n_statements_ += texts_.empty() ? 1 : texts_.size();
        if (n_statements_ > sql::max_statements) {
            throw Refusal(DEBROS_ELIMIT, "the request has more than " +
                                             std::to_string(sql::max_statements) +
                                             " statements: split it");
        }
        Error error =
            is_torn_
                ? Error{DEBROS_ECANCELED, 0,
                        "not run: a text that begins or ends a transaction has failed"}
                : add_statements();
        if (error) {
            is_torn_ = is_torn_ || !stands_alone();
            all.resize(begin);
        }
        request_.memory.add(sizeof(Item) + error.message.size() +
                            sql::short_result_bytes);
        request_.items.push_back({all.size(), std::move(error)});
    }

  private:
    using Named = std::unordered_map<std::string_view, debros_value>;

    [[noreturn]] void refuse(const char *kind, const char *what) const
    {
        throw Refusal(DEBROS_EINVAL, std::string(kind) + ": statement " +
                                         std::to_string(number_) + " " + what);
    }

    // Whether the next texts are in the same transaction without this one.
    bool stands_alone() const
    {
        int depth = 0;
        bool has_begin = false;
        for (const sql::SharedText &text : texts_) {
            sql::Kind kind = text->kind;
            bool ends = kind == sql::Kind::commit || kind == sql::Kind::rollback;
            bool needs_savepoint =
                kind == sql::Kind::release || kind == sql::Kind::rollback_to;
            has_begin = has_begin || kind == sql::Kind::begin;
            if ((ends && !has_begin) || (needs_savepoint && depth == 0)) {
                return false;
            }
            depth += kind == sql::Kind::begin || kind == sql::Kind::savepoint;
            depth = ends ? 0 : depth - (kind == sql::Kind::release);
        }
        return depth == 0;
    }

    void add_parameter(json_t *parameter)
    {
        if (!json_is_object(parameter)) {
            values_.push_back(value_of(parameter));
            return;
        }
        for (void *at = json_object_iter(parameter); at != nullptr;
             at = json_object_iter_next(parameter, at)) {
            named_[json_object_iter_key(at)] = value_of(json_object_iter_value(at));
        }
    }

    debros_value value_of(const json_t *json)
    {
        debros_value value{};
        if (json_is_integer(json) || json_is_boolean(json)) {
            value.type = DEBROS_INTEGER;
            value.as.integer = json_is_true(json) ? 1 : json_integer_value(json);
        } else if (json_is_real(json)) {
            value.type = DEBROS_REAL;
            value.as.real = json_real_value(json);
        } else if (json_is_array(json)) {
            value = keep(DEBROS_BLOB, blob_of_array(json));
        } else if (json_is_object(json)) {
            refuse("unsupported type", "has an object as the value of a parameter");
        } else if (auto blob = blob_of_literal(text_of(json))) {
            value = keep(DEBROS_BLOB, *blob);
        } else if (json_is_string(json)) {
            value = keep(DEBROS_TEXT, text_of(json));
        }
        return value;
    }

    std::string blob_of_array(const json_t *array) const
    {
        std::string bytes;
        for (std::size_t i = 0; i < json_array_size(array); i++) {
            const json_t *cell = json_array_get(array, i);
            json_int_t byte = json_is_integer(cell) ? json_integer_value(cell) : -1;
            if (byte < 0 || byte > 255) {
                refuse("unsupported type",
                       "has an array as a value, but not of integers from 0 to 255");
            }
            bytes += static_cast<char>(byte);
        }
        return bytes;
    }

    // Short values share a block, or a full body of them would not fit into the budget.
    debros_value keep(debros_value_type type, std::string_view bytes)
    {
        constexpr std::size_t block_bytes = 1000;
        auto &blocks = request_.bytes;
        if (blocks.empty() ||
            blocks.front().capacity() - blocks.front().size() < bytes.size()) {
            std::size_t size = std::max(block_bytes, bytes.size());
            request_.memory.add(sql::kept_value_bytes + size);
            blocks.emplace_front().reserve(size);
        }
        std::string_view block = blocks.front().append(bytes);
        debros_value value{};
        value.type = type;
        value.as.bytes = bytes_of(block.substr(block.size() - bytes.size()));
        return value;
    }

    // Each statement takes as many of the values without a name as it needs.
    Error add_statements()
    {
        std::size_t next = 0;
        for (const sql::SharedText &text : texts_) {
            request_.statements.push_back({text, {}});
            if (!fill(request_.statements.back(), next)) {
                return count_error("not enough args: a parameter has no value");
            }
            request_.memory.add(request_.statements.back().footprint());
        }
        if (next < values_.size()) {
            return count_error("too many args: want " + std::to_string(next) + ", got " +
                               std::to_string(values_.size()));
        }
        return {};
    }

    static Error count_error(std::string message)
    {
        return {DEBROS_EINVAL, DEBROS_REASON_PARAMETER_COUNT, std::move(message)};
    }

    bool fill(sql::Statement &statement, std::size_t &next) const
    {
        const sql::Text &text = *statement.text;
        std::vector<std::pair<std::size_t, debros_value>> by_name;
        for (const auto &[name, place] : text.places) {
            auto found = named_.find(name);
            if (found == named_.end()) {
                found = named_.find(std::string_view(name).substr(1));
            }
            if (found != named_.end()) {
                by_name.emplace_back(place, found->second);
            }
        }
        if (text.n_parameters > by_name.size() + values_.size() - next) {
            return false;
        }
        statement.values.resize(text.n_parameters);
        std::vector<bool> is_named(by_name.empty() ? 0 : text.n_parameters);
        for (const auto &[place, value] : by_name) {
            statement.values.at(place) = value;
            is_named.at(place) = true;
        }
        for (std::size_t place = 0; place < text.n_parameters; place++) {
            if (!is_named.empty() && is_named[place]) {
                continue;
            }
            if (next == values_.size()) {
                return false;
            }
            statement.values[place] = values_[next++];
        }
        return true;
    }

    Request &request_;
    std::size_t number_ = 0; // of the element, from 1
    std::size_t n_statements_ = 0;
    std::vector<debros_value> values_; // without a name
    Named named_;
    // Bulk requests repeat one text.
    std::string_view last_sql_;
    std::vector<sql::SharedText> texts_;
    bool is_torn_ = false; // a text is left out that does not stand alone
};

} // namespace

Request read_array(const json_t *array, bool may_be_empty, Claim memory)
{
    Request request;
    request.memory = std::move(memory);
    if (!json_is_array(array)) {
        throw Refusal(DEBROS_EINVAL, "invalid request: the body must be a JSON array of "
                                     "statements, such as [\"SELECT 1\"]");
    }
    if (json_array_size(array) == 0 && !may_be_empty) {
        throw Refusal(DEBROS_EINVAL, "no statements: the array is empty");
    }
    RequestReader reader(request);
    for (std::size_t i = 0; i < json_array_size(array); i++) {
        reader.add_element(json_array_get(array, i));
    }
    return request;
}

Request read_plain(std::string_view sql, Claim memory)
{
    if (sql.empty()) {
        throw Refusal(DEBROS_EINVAL, "no statements: the text is empty");
    }
    Request request;
    request.memory = std::move(memory);
    RequestReader(request).add_text(sql);
    return request;
}

bool is_plain(std::string_view content_type, std::string_view body)
{
    constexpr std::string_view plain = "TEXT/PLAIN";
    if (session::upper_case(content_type.substr(0, plain.size())) != plain) {
        return false;
    }
    std::size_t first = body.find_first_not_of(" \t\r\n\xef\xbb\xbf");
    return first == std::string_view::npos || body[first] != '[';
}

} // namespace gateway::rqlite
