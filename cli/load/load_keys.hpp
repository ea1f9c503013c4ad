// The keys and values in a SQLite database: in a backup, or in one that a dump has made.
#pragma once
#include "load/kv_files.hpp"
#include "sqlite.hpp"

#include <cstdint>
#include <vector>

namespace cli
{

std::uint64_t count_keys(Database &source);

// Returns key, value, and the milliseconds to live or NULL, in the order of the keys. The
// source must have keys. `clock` is the present time of the cluster; 0: not known.
Cursor read_keys(Database &source, std::int64_t clock = 0);

// The present time by the clock of the cluster that has just made this backup; 0: not
// known. A backup by 0.10.3 or older has only the time of the last write that expires.
// With partitions it has the times that are left, and needs no clock.
std::int64_t present_clock(Database &backup, const debros::Kv &kv);

// Copies the keys of a source that has some into a namespace, and replaces no value. The
// functions throw Failure and debros::Error.
class KeyLoader
{
  public:
    KeyLoader(debros::Node &node, debros::Kv target, Database &source);

    // Throws Failure when one of the keys has another value in the namespace. One with
    // the same value stays as it is.
    void check();
    // Returns the number of the keys that it has written.
    std::uint64_t copy();
    // Deletes the keys that copy() has written, as far as the cluster answers.
    void undo();

  private:
    bool is_present(std::uint64_t place) const;

    debros::Node &node_;
    debros::Kv target_;
    Database &source_;
    KvWriter writer_;
    std::vector<bool> present_; // by the place of a key in the source
};

} // namespace cli
