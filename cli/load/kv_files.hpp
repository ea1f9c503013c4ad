// Copies keys and values to and from files.
#pragma once
#include "seal_options.hpp"

#include <debros/debros.hpp>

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

// Collects writes and sends many of them together.
class KvWriter
{
  public:
    explicit KvWriter(debros::Kv kv) : kv_(std::move(kv))
    {
    }
    void add(debros::KvOp op);
    void flush();
    std::uint64_t written() const
    {
        return written_;
    }

  private:
    debros::Kv kv_;
    std::vector<debros::KvOp> ops_;
    std::size_t bytes_ = 0;
    std::uint64_t written_ = 0;
};

int import_pairs(const SealOptions &options, const std::string &file);
int export_pairs(const SealOptions &options, const std::string &prefix);
int commit_file(const SealOptions &options, const std::string &file);

} // namespace cli
