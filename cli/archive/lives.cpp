#include "archive/lives.hpp"

#include "pages/replay.h"

namespace cli::archive
{
namespace
{

// max_time_ms: the object does not tell it.
int64_t time_of_entry(const Store &store, const LogName &object, uint64_t index)
{
    auto take = [](void *out, const dbr_replay_part *part) {
        *static_cast<int64_t *>(out) = part->time_ms;
        return 0;
    };
    int64_t time_ms = max_time_ms;
    for (const Entry &entry : store.read_log(object).entries) {
        debros_bytes bytes{reinterpret_cast<const uint8_t *>(entry.bytes.data()),
                           entry.bytes.size()};
        if (entry.index == index && dbr_replay_read(index, bytes, &time_ms, take) == 0) {
            break;
        }
    }
    return time_ms;
}

} // namespace

// The clock of group 0 can fall, so each later object counts.
bool was_committed(Timeline &timeline, uint64_t index, int64_t at_ms)
{
    auto log = timeline.logs().find(0);
    if (log == timeline.logs().end() || index <= log->second.oldest().first) {
        return true;
    }
    std::optional<LogName> holder;
    for (const LogRun &run : log->second.runs) {
        if (run.back.last >= index && run.back.time_ms <= at_ms) {
            return true;
        }
        if (run.front.first <= index && index <= run.back.last) {
            auto names = timeline.objects(run);
            for (const LogName &name : *names) {
                if (name.last >= index && name.time_ms <= at_ms) {
                    return true;
                }
                holder = name.first <= index && index <= name.last ? name : holder;
            }
        }
    }
    return holder && time_of_entry(timeline.store(), *holder, index) <= at_ms;
}

bool ends_after(Timeline &timeline, const Leg &leg, int64_t at_ms)
{
    bool is_found = false;
    for (const LogRun &run : timeline.logs().at(leg.group).runs) {
        if (run.front.first >= leg.stop || run.back.last + 1 < leg.stop) {
            continue;
        }
        auto names = timeline.objects(run);
        for (const LogName &name : *names) {
            if (name.first >= leg.stop || name.last + 1 < leg.stop) {
                continue;
            }
            int64_t time_ms = name.last < leg.stop
                                  ? name.time_ms
                                  : time_of_entry(timeline.store(), name, leg.stop);
            if (time_ms <= at_ms || time_ms == max_time_ms) {
                return false;
            }
            is_found = true;
        }
    }
    return is_found;
}

bool outlasts(Timeline &timeline, const Route &route, uint64_t created)
{
    const Leg &leg = route.legs.back();
    return leg.group == 0 ? created < leg.stop
                          : was_committed(timeline, created, route.until_ms);
}

bool is_unseen(const Route &route, uint64_t group, SystemTables &tables)
{
    uint32_t seen = route.legs.back().group;
    return group > seen && group != tables.heirs[seen];
}

int64_t middle_of(const Route &route)
{
    return std::max(route.from_ms, (route.set.time_ms + route.until_ms) / 2);
}

int64_t last_moment_without(Timeline &timeline, uint64_t index, int64_t from_ms)
{
    for (int64_t end_ms = timeline.latest_ms(); end_ms - from_ms > 1;) {
        int64_t middle_ms = from_ms + (end_ms - from_ms) / 2;
        (was_committed(timeline, index, middle_ms) ? end_ms : from_ms) = middle_ms;
    }
    return from_ms;
}

} // namespace cli::archive
