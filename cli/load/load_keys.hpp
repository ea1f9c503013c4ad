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
//
// A load that fails deletes the versions that it has made, and no others. So a load that
// relies on a key of a rival, a load that may still fail, claims it: it writes the same
// value again. It claims no lock, whose holder needs its version.
class KeyLoader
{
  public:
    KeyLoader(debros::Node &node, debros::Kv target, Database &source);

    // Throws Failure when one of the keys has another value in the namespace.
    void check();
    // `has_rivals`: one may have run during check(). Returns the number of the new keys.
    std::uint64_t copy(bool has_rivals);
    // It stops when other loads no longer see this one, and so claim nothing.
    void undo(const std::function<bool()> &is_seen);
    // The keys that copy() may have written, and that undo() has not reached.
    std::uint64_t count_own() const
    {
        return n_own_;
    }

  private:
    void write_all(KvWriter &writer, bool has_rivals);
    void settle_conflicts(KvWriter &writer);

    debros::Node &node_;
    debros::Kv target_;
    Database &source_;
    Database notes_ = Database::temporary(); // the versions; they grow with the source
    std::vector<bool> present_;              // by the place of a key in the source
    std::vector<debros::KvOp> conflicts_;
    std::uint64_t n_own_ = 0;
};

} // namespace cli
