// A bucket in memory and a model of a cluster: weeks of an archive take a second.
#pragma once
#include "archive/archiver.hpp"

#include <algorithm>
#include <cstring>
#include <set>

extern "C" {
#include "vfs/page.h"
}

namespace archive_model
{
using namespace cli::archive;

struct MemoryBucket : Bucket {
    std::map<std::string, std::string> objects;
    std::function<bool()> fails = [] { return false; };
    // Such a PUT or DELETE fails, and has its effect only with land().
    std::function<bool(const std::string &)> is_late = [](auto &) { return false; };
    std::vector<std::function<void()>> late;
    // Such a PUT fails, and leaves a part of its object, as with rclone's server.
    std::function<bool()> is_torn = [] { return false; };
    bool refuses_delete = false;
    bool refuses_list = false;
    std::function<bool(const std::string &)> refuses_get = [](auto &) { return false; };
    size_t n_puts = 0;

    void may_fail() const
    {
        if (fails()) {
            throw cli::Failure(cli::exit_unavailable, "the bucket is down");
        }
    }
    void change(const std::string &name, const std::function<void()> &effect)
    {
        may_fail();
        if (is_late(name)) {
            late.push_back(effect);
            throw cli::Failure(cli::exit_unavailable, "the bucket does not answer");
        }
        effect();
    }
    void land(size_t i)
    {
        late.at(i)();
        late.erase(late.begin() + static_cast<std::ptrdiff_t>(i));
    }
    void put(const std::string &name, std::string_view bytes) override
    {
        if (is_torn()) {
            objects[name] = bytes.substr(0, bytes.size() / 2);
            throw cli::Failure(cli::exit_unavailable, "the bucket has died");
        }
        change(name, [this, name, copy = std::string(bytes)] { objects[name] = copy; });
        n_puts++;
        may_fail(); // The answer is lost.
    }
    std::optional<std::string> get(const std::string &name) override
    {
        may_fail();
        if (refuses_get(name)) {
            throw cli::Failure(cli::exit_refused, "no GET");
        }
        auto at = objects.find(name);
        return at == objects.end() ? std::nullopt : std::optional(at->second);
    }
    void remove(const std::string &name) override
    {
        if (refuses_delete) {
            throw cli::Failure(cli::exit_refused, "no DELETE");
        }
        change(name, [this, name] { objects.erase(name); });
    }
    void list(const std::string &prefix, const std::string &after,
              const Found &found) override
    {
        if (refuses_list) {
            throw cli::Failure(cli::exit_refused, "no LIST");
        }
        std::string name = std::max(prefix, after);
        for (auto at = objects.upper_bound(name); at != objects.end();
             at = objects.upper_bound(name)) {
            name = at->first;
            if (name.rfind(prefix, 0) != 0 || !found(name, at->second.size())) {
                return;
            }
        }
    }
    std::vector<std::string> names(const std::string &prefix)
    {
        std::vector<std::string> all;
        list(prefix, "", [&](const std::string &name, uint64_t) {
            all.push_back(name);
            return true;
        });
        return all;
    }
};

// One process's way to the bucket. As with S3, a list that continues has the old names.
struct KeptListings : Bucket {
    explicit KeptListings(MemoryBucket &all) : bucket(all)
    {
    }
    void put(const std::string &name, std::string_view bytes) override
    {
        bucket.put(name, bytes);
    }
    std::optional<std::string> get(const std::string &name) override
    {
        return bucket.get(name);
    }
    void remove(const std::string &name) override
    {
        bucket.remove(name);
    }
    void list(const std::string &prefix, const std::string &after,
              const Found &found) override
    {
        auto &[listed, kept] = listings[prefix.substr(0, prefix.find('/'))];
        if (after.empty() || !kept || prefix.rfind(listed, 0) != 0) {
            listed = prefix;
            kept = std::make_shared<MemoryBucket>();
            bucket.list(prefix, "",
                        [&to = *kept](const std::string &name, uint64_t size) {
                            to.objects[name].resize(size);
                            return true;
                        });
        }
        std::shared_ptr(kept)->list(prefix, after, found); // `found` can replace it.
    }

    MemoryBucket &bucket;
    std::map<std::string, std::pair<std::string, std::shared_ptr<MemoryBucket>>> listings;
};

inline std::string varint(uint64_t n)
{
    return n < 128 ? std::string(1, char(n)) : char(n | 128) + varint(n >> 7);
}

inline std::string field(uint64_t tag, uint64_t n)
{
    return varint(tag << 3) + varint(n);
}

inline std::string field(uint64_t tag, const std::string &bytes)
{
    return varint(tag << 3 | 2) + varint(bytes.size()) + bytes;
}

inline std::string fixed(uint64_t tag, uint64_t n)
{
    return varint(tag << 3 | 1) + std::string(reinterpret_cast<char *>(&n), 8);
}

inline std::string page_with(uint32_t number, uint64_t value)
{
    std::string page(page_bytes, '\0');
    std::memcpy(page.data(), &value, 8);
    dbr_page_seal(reinterpret_cast<uint8_t *>(page.data()), number);
    return page;
}

struct Cluster : Source {
    enum How { plain, staged, in_two_entries, abandoned };
    static constexpr uint32_t n_pages = 3;
    struct Database {
        uint32_t group = 0;
        std::vector<std::string> pages = std::vector<std::string>(n_pages);
        std::vector<uint32_t> checksums = std::vector<uint32_t>(n_pages);
        std::vector<uint64_t> changed = std::vector<uint64_t>(n_pages);
        uint64_t written = 0; // the number of its last change
        uint64_t created = 0;
    };
    struct Group {
        uint64_t first = 2;
        uint64_t last = 1;
        std::map<uint64_t, std::string> entries;
        std::vector<Left> left{};
    };

    int64_t now_ms = 20000 * day_ms;
    int64_t skew_ms = 0; // of the leaders
    std::map<uint32_t, Group> logs{{0, {}}};
    std::map<std::string, Database> databases;
    std::map<std::string, std::map<int64_t, uint64_t>>
        sums; // from this time on; 0: erased
    std::map<uint64_t, Part> views;
    uint64_t counter = 0;
    bool is_taken = false;
    std::function<bool(uint32_t)> is_silent = [](uint32_t) { return false; }; // a group
    bool forgets_pages = false;
    size_t n_views = 0;
    int64_t asked_ms = 0; // for the log, the last time
    int64_t noted_ms = 0;
    int64_t copied_ms = 0; // The cluster has lost its writes between these two.
    int64_t went_back_ms = 0;

    void fill(Database &db, uint32_t i, uint64_t index)
    {
        db.pages[i] = page_with(i + 1, ++counter);
        std::memcpy(&db.checksums[i], &db.pages[i][page_bytes - 8], 4);
        db.changed[i] = index;
    }
    void append(uint32_t id, const std::string &ns, const std::string &pages)
    {
        Group &group = logs[id];
        group.entries[++group.last] = field(1, now_ms + skew_ms) + field(4, 7) +
                                      field(6, field(1, ns) + field(4, n_pages) + pages);
    }
    void create(const std::string &ns, uint32_t group = 0)
    {
        Database &db = databases[ns] = {group};
        db.created = logs[group].last + 1;
        for (uint32_t i = 0; i < n_pages; i++) {
            fill(db, i, ++logs[group].last);
        }
        sums[ns][++now_ms] = sum_of(db.checksums);
    }
    void write(const std::string &ns, How how = plain)
    {
        Database db = databases.at(ns);
        uint64_t number = logs[db.group].last + 1;
        uint32_t i = counter % n_pages;
        std::string first = field(3, number) + fixed(5, sum_of(db.checksums));
        fill(db, i, number);
        db.written = number;
        first += field(7, varint(2 * i + 3) + db.pages[i].substr(page_bytes - 8, 4) +
                              varint(9) + varint(8 << 2 | 1) + db.pages[i].substr(0, 8));
        std::string last = field(3, number) + fixed(6, sum_of(db.checksums));
        now_ms++;
        if (how == plain || how == staged) {
            append(db.group, ns,
                   field(2, 3) + first + last +
                       (how == staged ? field(12, 1) + field(13, 1) : ""));
        } else {
            append(db.group, ns, field(2, 1) + first);
            if (how == abandoned) {
                return;
            }
            append(db.group, ns, field(2, 2) + last);
        }
        sums[ns][now_ms] = sum_of(db.checksums);
        databases[ns] = db;
    }
    void erase_file(const std::string &ns, uint32_t id)
    {
        now_ms++;
        append(id, ns,
               field(2, 3) + field(3, logs[id].last + 1) + fixed(6, 1) + field(11, 1));
    }
    void erase(const std::string &ns)
    {
        erase_file(ns, databases.at(ns).group);
        databases.erase(ns);
        sums[ns][now_ms] = 0;
    }
    uint32_t split(uint32_t source)
    {
        uint32_t target = logs.rbegin()->first + 1;
        uint64_t index = logs[source].last;
        logs[target] = {index + 1, index + 1, {}};
        return target;
    }
    void move(const std::string &ns)
    {
        uint32_t source = databases.at(ns).group;
        databases.at(ns).group = split(source);
        erase_file(ns, source);
    }
    // Of group 0, by a move or a drop. Its file stays there.
    void leave(const std::string &ns, bool moves)
    {
        logs[0].left.push_back({ns, databases.at(ns).created, logs[0].last});
        write("_system");
        if (moves) {
            databases.at(ns).group = split(0);
        } else {
            databases.erase(ns);
            sums[ns][now_ms] = 0;
        }
    }
    void lose_log(uint32_t id)
    {
        logs[id].first = logs[id].last + 1;
    }
    // All members start from old copies of their folders.
    void go_back(const Cluster &old)
    {
        logs = old.logs;
        views.clear();
        copied_ms = old.now_ms;
        went_back_ms = now_ms;
        for (const auto &[ns, db] : databases) {
            sums[ns][now_ms + 1] = 0;
        }
        databases = old.databases;
        for (const auto &[ns, db] : databases) {
            sums[ns][now_ms + 1] = sum_of(db.checksums);
        }
        now_ms++;
    }
    uint64_t sum_at(const std::string &ns, int64_t ms) const
    {
        auto at = sums.at(ns).upper_bound(ms);
        return at == sums.at(ns).begin() ? 0 : std::prev(at)->second;
    }

    std::vector<uint32_t> groups() override
    {
        std::set<uint32_t> homes{0};
        for (const auto &[ns, db] : databases) {
            homes.insert(db.group);
        }
        return {homes.begin(), homes.end()};
    }
    std::vector<std::string> namespaces() override
    {
        std::vector<std::string> names;
        for (const auto &[ns, db] : databases) {
            names.push_back(ns);
        }
        return names;
    }
    uint32_t group_of(const std::string &ns) override
    {
        return databases.count(ns) != 0 ? databases[ns].group : 0;
    }
    bool has_group(uint32_t id) override
    {
        if (is_silent(0)) {
            throw cli::Failure(cli::exit_unavailable, "no");
        }
        return logs.count(id) != 0;
    }
    Round log(uint32_t id, uint64_t after) override
    {
        if (is_taken || logs.count(id) == 0 || is_silent(id)) {
            throw cli::Failure(is_taken ? cli::exit_conflict : cli::exit_unavailable,
                               "no");
        }
        asked_ms = now_ms;
        const Group &group = logs[id];
        Round round{std::max(std::min(after, group.last) + 1, group.first)};
        round.last = std::min(group.last, round.first + 6);
        round.is_at_head = round.last == group.last;
        round.time_ms = ++now_ms + skew_ms;
        round.left = group.left;
        for (auto at = group.entries.lower_bound(round.first);
             at != group.entries.end() && at->first <= round.last; ++at) {
            round.entries.push_back({at->first, at->second});
        }
        for (const auto &[ns, db] : databases) {
            if (db.group == id) {
                round.namespaces.push_back(ns);
            }
            if (db.group == id && round.is_at_head) {
                round.states.push_back({ns, db.written, sum_of(db.checksums)});
            }
        }
        return round;
    }
    View begin(uint32_t id, const std::string &ns, uint64_t since) override
    {
        if (databases.count(ns) == 0 || databases[ns].group != id) {
            throw cli::Failure(cli::exit_not_found, "no such database");
        }
        const Database &db = databases[ns];
        Part &part = views[++n_views];
        for (uint32_t i = 0; i < n_pages; i++) {
            if (since == 0 || (db.changed[i] > since && !forgets_pages)) {
                part.numbers.push_back(i + 1);
                part.pages += db.pages[i];
            }
        }
        return {id,     n_views, logs[id].last, ++now_ms + skew_ms, sum_of(db.checksums),
                n_pages};
    }
    Part read(const View &view, uint64_t n_read) override
    {
        if (views.count(view.id) == 0) {
            throw cli::Failure(cli::exit_not_found, "no such view");
        }
        const Part &all = views.at(view.id);
        if (n_read == all.numbers.size()) {
            return {};
        }
        return {{all.numbers[n_read]}, all.pages.substr(n_read * page_bytes, page_bytes)};
    }
    void end(const View &view) override
    {
        views.erase(view.id);
    }
    void note(int64_t until_ms, int64_t) override
    {
        noted_ms = until_ms != 0 || noted_ms < 0 ? until_ms : noted_ms; // as the CLI
    }
    int64_t last_note_ms() override
    {
        return noted_ms;
    }
};

} // namespace archive_model
