// The answer to a request with statements. It gets the outcome of each statement in their
// order, and writes one result for each item.
//
// Each error is an item, and the status is always 200. pyrqlite and rqlite-js take an
// "error" at the top for a success. After another status, clients send a write again.
#pragma once
#include "gateway/http/loop.hpp"
#include "gateway/rqlite/options.hpp"
#include "gateway/rqlite/request.hpp"
#include "gateway/rqlite/results.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace gateway::rqlite
{

class Report
{
  public:
    // The request and the options must outlive it.
    Report(const Request &request, const Options &options, Hold hold);

    // The statement that has no outcome yet. After the last one: their number.
    std::size_t next() const
    {
        return next_;
    }
    // The answer is too large for more than short items.
    bool is_full() const
    {
        return is_full_;
    }
    std::size_t size() const
    {
        return out_.size();
    }
    void note_index(std::uint64_t index);

    void add_result(const debros_result &result, double seconds);
    // The other statements of its item are left out.
    void add_error(const Error &error);
    // Each item that has no result yet gets an error that says so.
    void leave_out_rest(const char *why);
    // Nothing was applied. The items before this one get empty results, and those after
    // it get none.
    void fail_transaction(std::size_t item, const Error &error);
    // The last item gets this error, after its own if it has one.
    void fail_last(Error error);

    // `sequence_number` is for a request with `queue`.
    std::string finish(std::uint64_t sequence_number);

  private:
    void pass_items_without_statements();
    void end_item(const Error &error);
    void end_item(const debros_result &result, double seconds);

    const Request &request_;
    const Options &options_;
    Hold hold_;
    Clock::time_point began_ = Clock::now();
    std::string out_ = R"({"results":[)";
    std::size_t next_ = 0;
    std::size_t item_ = 0;    // the first one without a result
    std::size_t last_at_ = 0; // where the result of the item before begins in `out_`
    std::string last_error_;
    std::uint64_t index_ = 0;
    bool is_full_ = false;
};

} // namespace gateway::rqlite
