#include "archive/catalog.hpp"

#include <algorithm>
#include <deque>
#include <set>
#include <tuple>

namespace cli::archive
{
namespace
{

// `explained`: objects and skips cover the log up to this index.
void add_to_log(GroupLog &log, const LogName &name, uint64_t size, uint64_t explained)
{
    bool begins_run = log.runs.empty();
    if (begins_run) {
        log.is_start_explained = name.first <= explained + 1;
    } else {
        const LogName &newest = log.newest();
        if (name.first > newest.last + 1) {
            log.holes.push_back({newest.last + 1, name.first - 1, newest.time_ms,
                                 name.first > explained + 1});
            begins_run = true;
            log.filled.reset();
        } else if (name.first > newest.last) {
            begins_run = log.runs.back().n_objects >= max_run_objects;
        } else {
            log.has_overlap = true;
        }
    }
    if (begins_run) {
        log.runs.push_back({name, name, name.time_ms, name.time_ms});
    }
    LogRun &run = log.runs.back();
    if (name.last >= run.back.last) {
        run.back = name;
        log.filled = name.first <= name.last ? name : log.filled;
    }
    run.min_ms = std::min(run.min_ms, name.time_ms);
    run.max_ms = std::max(run.max_ms, name.time_ms);
    run.n_objects++;
    run.bytes += size;
}

// Whether `skip` has ended the history of an object that has landed late.
bool is_ended_by(const LogName &name, const LogName &skip)
{
    return skip.first > 1 && name.first <= skip.first && skip.last <= name.last &&
           name.time_ms < skip.time_ms;
}

// The parts come in their order, and then `end`.
void add_to_history(History &history, const SetObject &object, uint64_t size)
{
    if (history.sets.empty() ||
        history.sets.back().name.folder() != object.set.folder()) {
        history.sets.push_back({object.set});
    }
    Set &set = history.sets.back();
    set.bytes += size;
    if (set.has_end) {
        return;
    }
    if (object.number > set.n_parts && !set.missing_part) {
        set.missing_part = set.n_parts;
    }
    set.has_end = object.is_end;
    set.n_parts = object.number + (object.is_end ? 0 : 1);
}

// In an idle group, a new base has the index of the set that it replaces. And of two
// writers, one can know more about a mark.
void put_in_order(History &history)
{
    std::stable_sort(history.sets.begin(), history.sets.end(),
                     [](const Set &a, const Set &b) {
                         return std::tie(a.name.group, a.name.index, a.name.time_ms) <
                                std::tie(b.name.group, b.name.index, b.name.time_ms);
                     });
    auto rank = [](const Mark &m) {
        return std::tuple(m.group, m.index, m.state == 0, -m.time_ms);
    };
    std::stable_sort(history.marks.begin(), history.marks.end(),
                     [&](const Mark &a, const Mark &b) { return rank(a) < rank(b); });
}

void list_pages(Bucket &bucket, const std::string &folder,
                const std::function<void(const History &)> &found)
{
    History history;
    auto turn_to = [&](const std::string &ns) {
        if (ns != history.ns) {
            if (!history.ns.empty()) {
                put_in_order(history);
                found(history);
            }
            history = {ns};
        }
    };
    bucket.list(folder, "", [&](const std::string &name, uint64_t size) {
        if (auto object = parse_set_object(name)) {
            turn_to(object->set.ns);
            add_to_history(history, *object, size);
        } else if (auto mark = parse_mark(name)) {
            turn_to(mark->ns);
            history.marks.push_back(*mark);
        }
        return true;
    });
    turn_to("");
}

} // namespace

std::vector<LogRun>::const_iterator GroupLog::run_after(const Hole &hole) const
{
    return std::partition_point(runs.begin(), runs.end(), [&](const LogRun &run) {
        return run.front.first <= hole.last;
    });
}

Logs list_logs(Bucket &bucket, const std::string &folder)
{
    Logs logs;
    std::map<uint32_t, uint64_t> explained;
    std::deque<std::pair<LogName, uint64_t>> open; // A skip may still begin in them.
    std::vector<LogName> skips;
    auto add_before = [&](uint32_t group, uint64_t index) {
        for (; !open.empty(); open.pop_front()) {
            const LogName &name = open.front().first;
            if (name.group == group && name.last >= index) {
                return;
            }
            auto ends_it = [&](const LogName &skip) { return is_ended_by(name, skip); };
            uint64_t &end = explained[name.group];
            if (!name.is_skip && std::none_of(skips.begin(), skips.end(), ends_it)) {
                add_to_log(logs[name.group], name, open.front().second, end);
            }
            if (!name.is_skip || name.first <= end + 1) {
                end = std::max(end, name.last);
            }
        }
        skips.clear();
    };
    bucket.list(folder, "", [&](const std::string &text, uint64_t size) {
        if (auto name = parse_log_name(text)) {
            add_before(name->group, name->first);
            open.emplace_back(*name, size);
            if (name->is_skip) {
                skips.push_back(*name);
            }
        }
        return true;
    });
    add_before(0, UINT64_MAX);
    return logs;
}

std::vector<LogName> list_run(Bucket &bucket, const LogRun &run)
{
    std::vector<LogName> names{run.front};
    std::string back = run.back.text();
    // What a second writer has stored can lie within `back`, and so follow its name.
    auto found = [&](const std::string &text, uint64_t) {
        auto name = parse_log_name(text);
        if (!name || name->is_skip) {
            return true;
        }
        if (text > back && name->last >= run.back.last) {
            return false;
        }
        if (name->last <= run.back.last) { // Else it is newer than the run.
            names.push_back(*name);
        }
        return true;
    };
    if (run.n_objects > 1) {
        bucket.list(log_folder(run.front.group), run.front.text(), found);
    }
    return names;
}

// Of several sets with one index, it tries the newest first.
std::vector<const Set *> History::chain(const Set &set) const
{
    auto place = [](const Set &s) { return std::pair(s.name.group, s.name.index); };
    std::vector<const Set *> way;
    std::set<const Set *> tried;
    if (set.is_whole()) {
        way.push_back(&set);
    }
    while (!way.empty() && way.back()->name.since != 0) {
        std::pair wanted(set.name.group, way.back()->name.since);
        auto at = std::partition_point(sets.rbegin(), sets.rend(),
                                       [&](const Set &s) { return place(s) > wanted; });
        const Set *before = nullptr;
        for (; before == nullptr && at != sets.rend() && place(*at) == wanted; ++at) {
            before = at->is_whole() && tried.insert(&*at).second ? &*at : nullptr;
        }
        if (before != nullptr) {
            way.push_back(before);
        } else {
            way.pop_back();
        }
    }
    std::reverse(way.begin(), way.end());
    return way;
}

History list_history(Bucket &bucket, const std::string &ns)
{
    History history{ns};
    if (is_namespace(ns)) {
        list_pages(bucket, "pages/" + ns + "/", [&](const History &h) { history = h; });
    }
    return history;
}

void list_histories(Bucket &bucket, const std::function<void(const History &)> &found)
{
    list_pages(bucket, "pages/", found);
}

} // namespace cli::archive
