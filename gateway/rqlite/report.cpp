#include "gateway/rqlite/report.hpp"

#include "gateway/http/json_writer.hpp"
#include "gateway/sql/errors.hpp"

#include <algorithm>
#include <utility>

namespace gateway::rqlite
{

Report::Report(const Request &request, const Options &options, Hold hold)
    : request_(request), options_(options), hold_(std::move(hold))
{
}

void Report::note_index(std::uint64_t index)
{
    index_ = std::max(index_, index);
}

void Report::add_result(const debros_result &result, double seconds)
{
    pass_items_without_statements();
    if (++next_ == request_.items[item_].end) {
        end_item(result, seconds);
    }
}

void Report::add_error(const Error &error)
{
    pass_items_without_statements();
    next_ = request_.items[item_].end;
    end_item(error);
}

void Report::leave_out_rest(const char *why)
{
    const Error error{DEBROS_ECANCELED, 0, std::string("not run: ") + why};
    while (next_ < request_.statements.size()) {
        add_error(error);
    }
}

void Report::fail_transaction(std::size_t item, const Error &error)
{
    while (item_ < item) {
        end_item(debros_result{}, 0);
    }
    end_item(error);
    item_ = request_.items.size();
    next_ = request_.statements.size();
}

void Report::fail_last(Error error)
{
    pass_items_without_statements();
    if (!last_error_.empty()) {
        error.message = last_error_ + "; " + error.message;
    }
    cut_back(out_, last_at_);
    item_--;
    end_item(error);
}

std::string Report::finish(std::uint64_t sequence_number)
{
    pass_items_without_statements();
    JsonWriter json(out_);
    json.end_array();
    if (options_.timings) {
        json.key("time").real(
            std::chrono::duration<double>(Clock::now() - began_).count());
    }
    if (options_.queue) {
        json.key("sequence_number").natural(sequence_number);
    }
    if (options_.raft_index && index_ != 0) {
        json.key("raft_index").natural(index_);
    }
    json.end_object();
    if (options_.pretty) {
        indent(out_, hold_);
    }
    return std::move(out_);
}

void Report::pass_items_without_statements()
{
    while (item_ < request_.items.size() && request_.items[item_].end == next_) {
        if (const Error &error = request_.items[item_].error) {
            end_item(error);
        } else {
            end_item(debros_result{}, 0);
        }
    }
}

void Report::end_item(const Error &error)
{
    last_at_ = out_.size();
    last_error_ = error.message;
    item_++;
    write_error(out_, error, sql::sqlite_code(error));
    is_full_ = is_full_ || hold_(out_.size());
}

void Report::end_item(const debros_result &result, double seconds)
{
    last_at_ = out_.size();
    last_error_.clear();
    Error error;
    if (!options_.queue) {
        error = write_result(out_, result, options_, seconds, hold_);
    }
    if (error) {
        end_item({DEBROS_ELIMIT, DEBROS_REASON_RESULT_TOO_LARGE,
                  "the statement has run, but its rows are left out: " + error.message});
        return;
    }
    item_++;
    is_full_ = is_full_ || hold_(out_.size());
}

} // namespace gateway::rqlite
