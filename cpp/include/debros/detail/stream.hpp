// Results of any size: rows arrive while you read them.
#pragma once
#include "pubsub.hpp"
#include "sql.hpp"

#include <chrono>
#include <cstdint>
#include <iterator>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace debros
{

// Read the rows in a loop, or in parts with next():
//
//     for (debros::Rows::Row row : stream) { ... }
//
// After a `break`, the next loop or next() goes on with the first row that you have not
// got. Both throw Error when the remaining rows cannot be read, also if you try again.
// Only one thread may use a stream. A stream must not outlive its node; its rows may.
class Stream
{
  public:
    Stream(debros_node *node, debros_feed feed, std::uint64_t index)
        : node_(node), id_(feed), index_(index), feed_(node, feed)
    {
    }

    // Returns some rows, or nothing after the last one. The first part may be empty, and
    // has the names of the columns.
    std::optional<Rows> next()
    {
        if (auto part = std::exchange(part_, nullptr); part && n_read_ < part->size()) {
            Rows rest = *part;
            auto n_cells = static_cast<std::ptrdiff_t>(n_read_ * rest.columns.size());
            rest.cells.erase(rest.cells.begin(), rest.cells.begin() + n_cells);
            rest.n_rows -= n_read_;
            return rest;
        }
        if (error_) {
            throw *error_;
        }
        const debros_event *event = nullptr;
        detail::check_may_wait(node_);
        int err = debros_next(node_, id_, &event, -1);
        if (err == DEBROS_ESTATE) {
            throw Error(err, "this result belongs to the parent process: create a new "
                             "node after fork()");
        }
        if (err != 0) {
            return std::nullopt; // the end was already reported
        }
        if (event->type == DEBROS_EVENT_ROWS) {
            return detail::from_c(*event->rows, index_);
        }
        if (event->status != 0) {
            throw error_.emplace(*event);
        }
        return std::nullopt;
    }
    // Log index of the data that all rows show.
    std::uint64_t index() const noexcept
    {
        return index_;
    }
    // May be called from any thread: ends the stream early, without an error.
    void close()
    {
        feed_.close();
    }
    // See Subscription::release(). The events contain rows as in debros.h.
    debros_feed release() noexcept
    {
        return feed_.release();
    }

    class iterator
    {
      public:
        using iterator_category = std::input_iterator_tag;
        using value_type = Rows::Row;
        using difference_type = std::ptrdiff_t;
        using pointer = void;
        using reference = Rows::Row;

        explicit iterator(Stream *from = nullptr) : from_(from)
        {
            if (from_) {
                rows_ = from_->part_;
                row_ = from_->n_read_;
            }
            fill();
        }
        Rows::Row operator*() const
        {
            from_->n_read_ = row_ + 1;
            return (*rows_)[row_];
        }
        iterator &operator++()
        {
            from_->n_read_ = ++row_;
            fill();
            return *this;
        }
        bool operator==(const iterator &other) const
        {
            return from_ == other.from_;
        }
        bool operator!=(const iterator &other) const
        {
            return from_ != other.from_;
        }

      private:
        void fill()
        {
            while (from_ && (!rows_ || row_ == rows_->size())) {
                auto part = from_->next();
                rows_ = part ? std::make_shared<Rows>(std::move(*part)) : nullptr;
                from_->part_ = rows_;
                from_->n_read_ = row_ = 0;
                from_ = part ? from_ : nullptr;
            }
        }

        Stream *from_;
        std::shared_ptr<Rows> rows_; // iterators are copied, rows are not
        std::size_t row_ = 0;
    };
    iterator begin()
    {
        return iterator(this);
    }
    iterator end()
    {
        return iterator();
    }

  private:
    debros_node *node_;
    debros_feed id_;
    std::uint64_t index_;
    Subscription feed_; // ends the stream
    std::shared_ptr<Rows> part_; // that of the iterator
    std::size_t n_read_ = 0;     // of its rows
    std::optional<Error> error_; // The feed reports it only once.
};

namespace detail
{

struct StreamInputs {
    debros_node *node;
    std::string ns;
    Statement statement;
    Level level;
    std::chrono::milliseconds freshness;
    Array<debros_value> values{};
    debros_statement view{};

    void fill(debros_stream &req)
    {
        view = to_c(statement, values.make(statement.params.size()));
        req.ns = c_text(ns);
        req.statement = &view;
        req.level = static_cast<debros_level>(level);
        req.freshness = to_msec(freshness, "freshness");
        req.event_data = node; // no callback receives it
    }
};

inline Stream read_stream(const debros_stream &req)
{
    return Stream(static_cast<debros_node *>(req.event_data), req.feed, req.index);
}

} // namespace detail

inline Operation<Stream> Sql::stream(Statement statement, Level level,
                                     std::chrono::milliseconds freshness) const
{
    detail::StreamInputs inputs{node_, ns_, std::move(statement), level, freshness};
    return {detail::make_call(node_, debros_sql_stream, std::move(inputs)),
            detail::answer<Stream, debros_stream, detail::read_stream>};
}

} // namespace debros
