// Copies keys and values to and from files.
#pragma once
#include "seal_options.hpp"

#include <debros/debros.hpp>

#include <functional>
#include <string>
#include <vector>

namespace cli
{

// Reads a list of any length page by page; pages with long values are shorter.
class KvPages
{
  public:
    // Reads at most `limit` keys; 0: all.
    KvPages(debros::Kv kv, std::string prefix, bool with_values, std::uint32_t limit);
    // False: there are no more pages.
    bool next(std::vector<debros::Pair> &page);

  private:
    debros::Kv kv_;
    std::string prefix_;
    std::string after_;
    bool with_values_;
    std::uint32_t left_;
    bool has_limit_;
    bool more_ = true;
    static constexpr std::uint32_t size_max = 1000;
    std::uint32_t size_ = size_max;
};

// `touch` keeps the version, so a CAS with the time to live of an earlier read can undo
// it. `before` shows that: the result of a GET before the CAS, in the same transaction.
bool has_undone_touch(const debros::KvOp &cas, const debros::Pair &before);

// Collects writes and sends many of them together: in one transaction, or in a namespace
// with partitions one by one. After a CAS, it repeats a touch that this has undone.
class KvWriter
{
  public:
    // Gets each write that is done. A conflict is then no error: `done` is null.
    using Report = std::function<void(const debros::KvOp &op, const debros::Pair *done)>;

    KvWriter(debros::Node &node, debros::Kv kv, Report report = nullptr)
        : node_(node), kv_(std::move(kv)), report_(std::move(report))
    {
    }
    void add(debros::KvOp op);
    void flush();
    // So many of the first writes are done.
    std::uint64_t written() const
    {
        return written_;
    }
    // After an error: so many later writes are done too.
    std::size_t strays() const
    {
        return strays_;
    }
    // After an error: so many writes have no answer, and may be done too.
    std::size_t unsure() const
    {
        return unsure_;
    }

  private:
    void write_all();
    const debros::Pair *note_done(const debros::KvOp &op, const debros::Pair *results);
    bool write_together();
    std::size_t write_apart(std::size_t begin);

    debros::Node &node_;
    debros::Kv kv_;
    Report report_;
    std::vector<debros::KvOp> ops_;
    std::vector<debros::KvOp> touches_; // to repeat
    std::size_t n_steps_ = 0;           // of ops_: a CAS has two
    std::size_t bytes_ = 0;
    std::uint64_t written_ = 0;
    std::size_t strays_ = 0;
    std::size_t unsure_ = 0;
    bool has_partitions_ = false;
};

int import_pairs(const SealOptions &options, const std::string &file);
int export_pairs(const SealOptions &options, const std::string &prefix);
int commit_file(const SealOptions &options, const std::string &file);

} // namespace cli
