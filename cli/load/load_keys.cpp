#include "load/load_keys.hpp"

#include "errors.hpp"
#include "output/output.hpp"
#include "output/progress.hpp"
#include "process/signals.hpp"

#include <algorithm>
#include <iostream>
#include <set>
#include <utility>

namespace cli
{
namespace
{

bool has_column(Database &source, const std::string &table, const std::string &column)
{
    return !source
                .texts("SELECT 1 FROM temp.pragma_table_info('" + table +
                       "') WHERE name = '" + column + "'")
                .empty();
}

// The table of version 0.2 has no deadlines.
bool has_deadlines(Database &source)
{
    return has_column(source, "_debros_kv", "deadline") &&
           has_column(source, "_debros_kv_clock", "ms");
}

// The values of the keys of locks (debros/detail/lock_keys.hpp). Each names one holder.
std::set<std::string> lock_owners(Database &source)
{
    auto owners =
        source.texts("SELECT value FROM _debros_kv WHERE "
                     "substr(CAST(key AS BLOB), 1, 6) = CAST('_lock/' AS BLOB)");
    return {owners.begin(), owners.end()};
}

// Finds keys that come in their order. Each page of the namespace begins at one of them,
// so a few keys need only a few requests, however many the namespace has. A page has
// values only if it follows a key that exists.
class KeyFinder
{
  public:
    explicit KeyFinder(const debros::Kv &kv) : kv_(kv)
    {
    }

    // No later key exists.
    bool is_over() const
    {
        return at_ == page_.size() && !has_more_;
    }

    std::optional<debros::Pair> find(const std::string &key)
    {
        while (at_ < page_.size() && page_[at_].key < key) {
            at_++;
        }
        bool is_listed = at_ < page_.size() && page_[at_].key == key;
        if (is_listed && has_values_) {
            return std::move(page_[at_++]);
        }
        if (!is_listed && (at_ < page_.size() || !has_more_)) {
            return std::nullopt;
        }
        std::optional<debros::Pair> pair;
        auto found = kv_.get(key).wait();
        if (found || found.error().reason() != DEBROS_REASON_NO_SUCH_KEY) {
            pair = std::move(found).value();
        }
        has_values_ = pair.has_value();
        debros::Pairs after = kv_.list("", key, page_size, has_values_).get();
        page_ = std::move(after.pairs);
        has_more_ = after.more;
        at_ = 0;
        return pair;
    }

  private:
    static constexpr std::uint32_t page_size = 1000;
    const debros::Kv &kv_;
    std::vector<debros::Pair> page_;
    size_t at_ = 0;
    bool has_more_ = true;
    bool has_values_ = false;
};

} // namespace

std::uint64_t count_keys(Database &source)
{
    if (!has_column(source, "_debros_kv", "key")) {
        return 0;
    }
    Cursor cursor = source.query("SELECT count(*) FROM _debros_kv");
    cursor.next();
    return static_cast<std::uint64_t>(cursor.integer(0));
}

Cursor read_keys(Database &source, std::int64_t clock)
{
    std::string ttl = !has_deadlines(source)
                          ? "NULL"
                          : "max(1, deadline - (SELECT max(coalesce(max(ms), 0), " +
                                std::to_string(clock) + ") FROM _debros_kv_clock))";
    return source.query("SELECT key, value, " + ttl + " FROM _debros_kv ORDER BY key");
}

// A key that nobody has written since the backup shows it: its deadline, less the time
// that it has left now. A `touch` keeps the version, so the earliest time of several keys
// counts.
std::int64_t present_clock(Database &backup, const debros::Kv &kv)
{
    const int tries = 8;
    if (!has_deadlines(backup) ||
        has_column(backup, "_debros_backup_partitions", "keys")) {
        return 0;
    }
    Cursor cursor = backup.query("SELECT key, version, deadline FROM _debros_kv WHERE "
                                 "deadline IS NOT NULL ORDER BY deadline DESC LIMIT " +
                                 std::to_string(tries));
    std::int64_t clock = 0;
    while (cursor.next()) {
        auto pair = kv.get(cursor.text(0)).wait();
        if (pair && pair.value().version == cursor.text(1) &&
            pair.value().ttl.count() > 0) {
            std::int64_t shown = cursor.integer(2) - pair.value().ttl.count();
            clock = clock == 0 ? shown : std::min(clock, shown);
        }
    }
    return clock;
}

KeyLoader::KeyLoader(debros::Node &node, debros::Kv target, Database &source)
    : node_(node), target_(std::move(target)), source_(source)
{
    notes_.run("PRAGMA cache_size = -2048; BEGIN; CREATE TABLE made(key, version)");
}

void KeyLoader::check()
{
    KeyFinder finder(target_);
    bool has_warned = false;
    for (Cursor cursor = read_keys(source_); !finder.is_over() && cursor.next();) {
        auto there = finder.find(cursor.text(0));
        if (there && there->value != cursor.text(1)) {
            throw Failure(exit_conflict,
                          "the key " + cell_text(Bytes{cursor.text(0)}) +
                              " already exists: it has another value. Delete it, load "
                              "into another namespace with -n, or leave out the keys "
                              "with --no-keys");
        }
        if (there && there->ttl.count() > 0 && cursor.integer(2) == 0 &&
            !std::exchange(has_warned, true)) {
            std::cerr << "debros: warning: keys such as "
                      << cell_text(Bytes{cursor.text(0)})
                      << " are permanent in the file, but exist here with a time to "
                         "live, and still expire. To keep them, delete them and load "
                         "again\n";
        }
        present_.push_back(there.has_value());
    }
}

// A claim fails if the other load has just deleted the key. Then it is created.
void KeyLoader::settle_conflicts(KvWriter &writer)
{
    for (debros::KvOp &op : std::exchange(conflicts_, {})) {
        if (op.type == DEBROS_KV_CREATE) {
            throw Failure(exit_conflict, "the key " + cell_text(Bytes{op.key}) +
                                             " was written during the load, by an "
                                             "application or another load: load again");
        }
        writer.add(debros::KvOp::create(std::move(op.key), std::move(op.value), op.ttl));
    }
}

void KeyLoader::write_all(KvWriter &writer, bool has_rivals)
{
    Progress progress("loading keys", count_keys(source_));
    KeyFinder finder(target_);
    const auto owners = has_rivals ? lock_owners(source_) : std::set<std::string>();
    Cursor cursor = read_keys(source_);
    for (std::uint64_t place = 0; cursor.next(); place++) {
        bool was_present = place < present_.size() && present_[place];
        auto there = has_rivals ? finder.find(cursor.text(0)) : std::nullopt;
        if (there && there->value == cursor.text(1)) {
            if (there->ttl.count() == 0 || owners.count(there->value) == 0) {
                writer.add(debros::KvOp::cas(cursor.text(0), there->version, there->value,
                                             there->ttl));
            }
        } else if (!was_present || (has_rivals && !there)) {
            std::chrono::milliseconds ttl(cursor.integer(2));
            writer.add(debros::KvOp::create(cursor.text(0), cursor.text(1), ttl));
        }
        settle_conflicts(writer);
        progress.reach(place);
        if (interrupted()) {
            throw Failure(exit_interrupted, "interrupted: nothing was loaded");
        }
    }
    for (writer.flush(); !conflicts_.empty(); writer.flush()) {
        settle_conflicts(writer);
    }
}

std::uint64_t KeyLoader::copy(bool has_rivals)
{
    Cursor make = notes_.query("INSERT INTO made VALUES (?, ?)");
    std::uint64_t n_new = 0;
    auto note = [&](const debros::KvOp &op, const debros::Pair *done) {
        if (done == nullptr) {
            conflicts_.push_back(op);
            return;
        }
        n_own_++;
        if (op.type == DEBROS_KV_CREATE) {
            n_new++;
            make.bind(1, debros::Value(op.key));
            make.bind(2, debros::Value(done->version));
            make.next();
            make.reset();
        }
    };
    KvWriter writer(node_, target_, note);
    try {
        write_all(writer, has_rivals);
    } catch (...) {
        n_own_ += writer.unsure();
        throw;
    }
    return n_new;
}

void KeyLoader::undo(const std::function<bool()> &is_seen)
{
    const int batch = 64; // an older member counts each of these deletes twice
    KvWriter remover(node_, target_, [this](const auto &, const auto *) { n_own_--; });
    Cursor made = notes_.query("SELECT key, version FROM made WHERE version <> ''");
    for (bool has_more = made.next(); has_more && is_seen(); remover.flush()) {
        for (int i = 0; has_more && i < batch; i++, has_more = made.next()) {
            remover.add({DEBROS_KV_DELETE, made.text(0), {}, made.text(1)});
        }
    }
}

} // namespace cli
