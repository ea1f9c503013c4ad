#include "load/load_keys.hpp"

#include "errors.hpp"
#include "output/output.hpp"
#include "output/progress.hpp"
#include "process/signals.hpp"

#include <algorithm>
#include <iostream>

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

std::optional<std::string> value_of(const debros::Kv &kv, const std::string &key)
{
    auto found = kv.get(key).wait();
    if (!found && found.error().reason() == DEBROS_REASON_NO_SUCH_KEY) {
        return std::nullopt;
    }
    return std::move(found).value().value;
}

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
    : node_(node), target_(std::move(target)), source_(source), writer_(node, target_)
{
}

// Both lists are sorted. Each page of the namespace begins at a key of the source, so a
// few keys need only a few requests, however many the namespace has. A page has values
// only if it follows a key that exists.
void KeyLoader::check()
{
    const std::uint32_t page_size = 1000;
    std::vector<debros::Pair> page;
    size_t at = 0;
    bool has_more = true;
    bool has_values = false;
    for (Cursor cursor = read_keys(source_); cursor.next();) {
        std::string key = cursor.text(0);
        while (at < page.size() && page[at].key < key) {
            at++;
        }
        if (at == page.size() && !has_more) {
            return;
        }
        bool is_listed = at < page.size() && page[at].key == key;
        std::optional<std::string> value;
        if (is_listed && has_values) {
            value = std::move(page[at].value);
        } else if (is_listed || at == page.size()) {
            value = value_of(target_, key);
            has_values = value.has_value();
            debros::Pairs after = target_.list("", key, page_size, has_values).get();
            page = std::move(after.pairs);
            has_more = after.more;
            at = 0;
        }
        if (value && *value != cursor.text(1)) {
            throw Failure(exit_conflict,
                          "the key " + cell_text(Bytes{key}) +
                              " already exists: it has another value. Delete it, load "
                              "into another namespace with -n, or leave out the keys "
                              "with --no-keys");
        }
        present_.push_back(value.has_value());
    }
}

bool KeyLoader::is_present(std::uint64_t place) const
{
    return place < present_.size() && present_[place];
}

std::uint64_t KeyLoader::copy()
{
    Progress progress("loading keys", count_keys(source_));
    Cursor cursor = read_keys(source_);
    for (std::uint64_t place = 0; cursor.next(); place++) {
        if (!is_present(place)) {
            std::chrono::milliseconds ttl(cursor.integer(2));
            writer_.add(debros::KvOp::create(cursor.text(0), cursor.text(1), ttl));
        }
        progress.reach(place);
        if (interrupted()) {
            throw Failure(exit_interrupted, "interrupted: nothing was loaded");
        }
    }
    writer_.flush();
    return writer_.written();
}

void KeyLoader::undo()
{
    if (writer_.unsure() > 0) { // somebody else may have made these
        std::cerr << "debros: warning: " << plural(writer_.unsure(), "key")
                  << " of the file may be written: the same load accepts them again\n";
    }
    KvWriter remover(node_, target_);
    try {
        Cursor cursor = read_keys(source_);
        std::uint64_t to_remove = writer_.written();
        for (std::uint64_t place = 0; to_remove > 0 && cursor.next(); place++) {
            if (!is_present(place)) {
                remover.add(debros::KvOp::remove(cursor.text(0)));
                to_remove--;
            }
        }
        for (const std::string &key : writer_.strays()) {
            remover.add(debros::KvOp::remove(key));
        }
        remover.flush();
    } catch (const debros::Error &) {
        std::uint64_t left = writer_.written() + writer_.strays().size() -
                             remover.written() - remover.strays().size();
        std::cerr << "debros: warning: " << plural(left, "key")
                  << " of the file could not be deleted again\n";
    }
}

} // namespace cli
