#include "archive/drops.hpp"

#include <algorithm>

namespace cli::archive
{
namespace
{

// Between the stamp of a drop and the time of its entry.
constexpr int64_t max_stamp_error_s = 900;

// One name can be dropped twice in a second, so the last drop with its stamp counts.
void watch_drops(SystemTables &tables, Timeline &timeline, Rebuild rebuild, Lives lives,
                 const Pace &pace)
{
    std::map<std::string, uint64_t> found;
    rebuild.watch = [&](const Reached &) {
        Lives before = lives;
        read_lives(lives, rebuild.path);
        for (const auto &[ns, life] : lives) {
            if (life.dropped_s == tables.scopes.at(ns).dropped_s &&
                life.dropped_s != before.at(ns).dropped_s) {
                found[ns] = before.at(ns).created;
            }
        }
    };
    replay_all(timeline, {rebuild}, pace, [](const Rebuild &done) { done.result(); });
    for (const auto &[ns, created] : found) {
        tables.scopes.at(ns).created = created;
    }
}

} // namespace

std::vector<std::string> trace_drops(SystemTables &tables, Timeline &timeline,
                                     const std::string &path, const Pace &pace)
{
    std::vector<std::string> errors;
    History history = list_history(timeline.store().bucket(), system_namespace);
    std::vector<Route> routes = timeline.routes(history);
    for (size_t i = 0; i < routes.size(); i++) {
        int64_t from_ms = std::max(routes[i].set.time_ms, timeline.horizon_ms());
        int64_t next_ms = i + 1 < routes.size() ? routes[i + 1].set.time_ms : max_time_ms;
        int64_t until_ms = std::min({routes[i].until_ms, next_ms, tables.time_ms});
        int64_t needed_ms = 0;
        Lives lives;
        for (const auto &[ns, scope] : tables.scopes) {
            if (scope.is_dropped &&
                scope.dropped_s >= from_ms / 1000 - max_stamp_error_s &&
                scope.dropped_s <= until_ms / 1000 + max_stamp_error_s) {
                lives[ns].dropped_s = scope.dropped_s; // So the set itself is no drop.
                needed_ms =
                    std::max(needed_ms, (scope.dropped_s + max_stamp_error_s) * 1000);
            }
        }
        until_ms = std::min(until_ms, needed_ms);
        Plan plan = plan_of(history, routes[i], until_ms);
        try {
            if (from_ms <= until_ms && !plan.chain.empty()) {
                watch_drops(tables, timeline, {plan, path}, std::move(lives), pace);
            }
        } catch (const BrokenRoute &broken) {
            errors.emplace_back(broken.what());
        }
    }
    return errors;
}

Moment trace_end_of_life(const std::string &ns, uint64_t created, Span within,
                         Timeline &timeline, const std::string &path, const Pace &pace)
{
    History history = list_history(timeline.store().bucket(), system_namespace);
    Moment end;
    for (int64_t at_ms = within.until_ms; !end && at_ms >= within.from_ms;) {
        Rebuild rebuild{timeline.plan(history, at_ms), path};
        rebuild.watch = [&](const Reached &reached) {
            Lives lives{{ns, {}}};
            read_lives(lives, path);
            if (lives[ns].created == created && lives[ns].dropped_s == 0) {
                end = at_ms;
            } else if (end) {
                end = std::min(*end, reached.changed_ms - 1);
            }
        };
        replay_all(timeline, {rebuild}, pace, [](const Rebuild &done) { done.result(); });
        at_ms = rebuild.plan.route.set.time_ms - 1;
    }
    return end >= within.from_ms ? end : std::nullopt;
}

LastHome trace_last_home(const std::string &ns, int64_t since_ms, Timeline &timeline,
                         const std::string &path, const Pace &pace)
{
    History history = list_history(timeline.store().bucket(), system_namespace);
    std::vector<Route> routes = timeline.routes(history);
    since_ms = std::max(since_ms, timeline.horizon_ms());
    LastHome last;
    last.is_sure = !routes.empty();
    Moment next_ms; // It has seen all from then on.
    for (auto route = routes.rbegin();
         route != routes.rend() && last.created == 0 && (!next_ms || next_ms > since_ms);
         ++route) {
        bool is_whole =
            next_ms ? route->until_ms >= next_ms : route->ending == Route::open;
        Rebuild rebuild{plan_of(history, *route, is_whole ? next_ms : Moment()), path};
        rebuild.watch = [&](const Reached &) {
            if (Home home = read_home(ns, path); home.created != 0) {
                static_cast<Home &>(last) = std::move(home);
            }
        };
        if (rebuild.plan.chain.empty()) {
            continue; // The set before it can lead as far.
        }
        replay_all(timeline, {rebuild}, pace, [&](const Rebuild &done) {
            last.is_sure = last.is_sure && is_whole && !done.error;
        });
        next_ms = route->set.time_ms;
    }
    last.is_sure =
        last.is_sure && (last.created != 0 || (next_ms && next_ms <= since_ms));
    return last;
}

} // namespace cli::archive
