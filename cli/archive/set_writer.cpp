#include "archive/set_writer.hpp"

#include <algorithm>
#include <utility>

namespace cli::archive
{

constexpr int max_set_errors = 5;

SetWriter::SetWriter(uint32_t group, WantedSet wanted, uint32_t writer)
    : name_{std::move(wanted.ns), group, 0, 0, 0, writer}, after_(std::move(wanted.after))
{
}

bool SetWriter::has_given_up() const
{
    return n_errors_ >= max_set_errors;
}

void SetWriter::step(Source &source, const Store &store, const LogProof &proof)
{
    try {
        if (has_all_) {
            finish(store);
        } else if (has_view_) {
            copy_part(source, store, proof);
        } else {
            begin(source, store);
        }
        n_errors_ = 0;
    } catch (const Failure &failure) {
        bool can_go_on = (has_view_ || has_all_) && failure.code() == exit_unavailable;
        n_errors_ = can_go_on ? n_errors_ + 1 : max_set_errors;
        if (has_given_up()) {
            close_view(source);
            remove_parts(store);
        }
        throw;
    }
}

void SetWriter::begin(Source &source, const Store &store)
{
    end_ = {};
    name_.since = 0;
    if (after_) {
        try {
            end_ = store.read_end(after_->name, after_->n_parts);
            name_.since = after_->name.index;
        } catch (const BadObject &bad) {
            warnings.push_back(bad.what() + (", so " + name_.ns) + " gets a new base");
        }
    }
    view_ = source.begin(name_.group, name_.ns, name_.since);
    has_view_ = true;
    if (view_.index <= name_.since) {
        throw Failure(exit_failed, "the leader is at entry " +
                                       std::to_string(view_.index) +
                                       ", which is not after the last page set");
    }
    name_.index = view_.index;
    name_.time_ms = std::clamp<int64_t>(view_.time_ms, 1, max_time_ms);
    end_.n_pages = view_.n_pages;
    end_.sum = view_.sum;
    end_.n_page_parts = 0;
    end_.checksums.reserve(end_.n_pages); // resize() alone would double it
    end_.checksums.resize(end_.n_pages);
    n_read_ = bytes_ = last_page_ = 0;
}

void SetWriter::copy_part(Source &source, const Store &store, const LogProof &proof)
{
    awaits_log_ = false;
    if (view_.index < proof.first) {
        throw Failure(exit_failed, "the leader's pages are of entry " +
                                       std::to_string(view_.index) +
                                       ", but the archive was already at " +
                                       std::to_string(proof.first));
    }
    if (unsent_.empty()) {
        Part part = source.read(view_, n_read_);
        if (part.numbers.empty()) {
            has_all_ = view_.index <= proof.last;
            if (has_all_) {
                close_view(source);
            } else if (proof.is_failing) {
                throw Failure(exit_unavailable,
                              "the log of its group is not archived up to entry " +
                                  std::to_string(view_.index));
            }
            awaits_log_ = !has_all_;
            return;
        }
        for (size_t i = 0; i < part.numbers.size(); i++) {
            uint32_t number = part.numbers[i];
            auto checksum = checksum_of(part.page(i), number);
            if (!checksum || number <= last_page_ || number > end_.n_pages) {
                throw Failure(exit_failed, "the leader has sent a wrong page " +
                                               std::to_string(number) +
                                               ": run `debros cluster verify`");
            }
            end_.checksums[number - 1] = *checksum;
            last_page_ = number;
        }
        n_read_ += part.numbers.size();
        unsent_ = encode_part(part);
    }
    bytes_ += write_part(store, end_.n_page_parts, unsent_);
    end_.n_page_parts++;
    std::string().swap(unsent_);
}

void SetWriter::finish(const Store &store)
{
    if (sum_of(end_.checksums) != end_.sum) {
        if (name_.since == 0) {
            throw Failure(exit_failed, "the leader's pages do not give their sum: run "
                                       "`debros cluster verify`");
        }
        warnings.push_back("the changed pages of " + name_.ns +
                           " do not fit its last page set, so it gets a new base");
        remove_parts(store);
        after_.reset();
        has_all_ = false;
        return;
    }
    uint32_t n_parts = end_.n_page_parts;
    uint64_t bytes = bytes_;
    for (size_t piece = 1; piece * max_object_checksums < end_.n_pages; piece++) {
        bytes += write_part(store, n_parts++, encode_checksums(end_, piece));
    }
    has_tried_end_ = true;
    bytes += store.write(name_.end(n_parts), encode_end(end_));
    Tip tip = after_.value_or(Tip());
    tip.add(name_, n_parts, bytes);
    tip.sum = end_.sum;
    result_ = tip;
}

size_t SetWriter::write_part(const Store &store, uint32_t number, std::string_view plain)
{
    n_tried_ = std::max(n_tried_, number + 1);
    return store.write(name_.part(number), plain);
}

// The next try needs their room.
void SetWriter::remove_parts(const Store &store)
{
    uint32_t n_parts = has_tried_end_ ? 0 : std::exchange(n_tried_, 0);
    try {
        for (uint32_t number = 0; number < n_parts; number++) {
            store.bucket().remove(name_.part(number));
        }
    } catch (const Failure &) {
        return; // Retention takes them later.
    }
}

void SetWriter::close_view(Source &source)
{
    try {
        if (std::exchange(has_view_, false)) {
            source.end(view_);
        }
    } catch (const Failure &) {
        return; // The leader ends a view that nobody reads.
    }
}

} // namespace cli::archive
