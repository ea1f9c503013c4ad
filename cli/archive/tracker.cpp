#include "archive/tracker.hpp"

#include "pages/replay.h" // It reads entries as a follower does.

#include <algorithm>
#include <utility>

namespace cli::archive
{
namespace
{

// Only a set with at least this index tells it again.
void forget_state(Row &row, uint64_t index)
{
    row.from = index;
    row.dirty = row.dirty != 0 ? row.dirty : row.set + 1;
    row.has_sum = false;
    row.sum = row.changed = row.partial = 0;
}

// For the first part of a change.
bool erases(const dbr_replay_part &part)
{
    return part.is_image && part.sum_replaced == 0 && !part.is_gap;
}

} // namespace

int64_t Tracker::take(const Source::Round &round, bool is_new_group)
{
    round_ms_ = round.time_ms;
    head_ms = std::min(head_ms, round_ms_);
    entry_ms_ = std::min(entry_ms_, round_ms_);
    left_ = round.left;
    take_list(round, is_new_group);
    for (const Entry &entry : round.entries) {
        take_entry(entry);
    }
    for (auto &[ns, mark] : std::exchange(missed_, {})) {
        marks.push_back(std::move(mark));
    }
    for (auto at = rows.begin(); at != rows.end();) {
        settle(at->first, at->second, round.last);
        if (round.is_at_head && at->second.until_ms != 0) {
            leave(at->first, at->second, round.last + 1);
            at = rows.erase(at);
        } else {
            ++at;
        }
    }
    for (const Source::State &state : round.states) {
        compare(state, round);
    }
    if (round.is_at_head) {
        head_ms = round_ms_;
        served_ms_.clear();
    }
    was_at_head_ = round.is_at_head;
    return std::max(head_ms, entry_ms_);
}

void Tracker::reset()
{
    rows.clear();
    marks.clear();
    missed_.clear();
    differed.clear();
    head_ms = 0;
    was_at_head_ = true;
    system_changed_ = 0;
    served_.clear();
    served_ms_.clear();
}

void Tracker::load(const Store &store, const LogName &object)
{
    Log log = store.read_table(object);
    rows = std::move(log.rows);
    head_ms = log.head_ms;
    // Else a name in its list can be of a namespace that was created again later.
    // An idle round is at the head, but Follower::round() can raise its time.
    was_at_head_ = head_ms >= object.time_ms || object.first > object.last;
}

void Tracker::skip_to(uint64_t last)
{
    was_at_head_ = false;
    served_.clear();
    for (auto &[ns, row] : rows) {
        forget_state(row, last);
        touch(ns);
    }
}

void Tracker::end_all(uint64_t index, int64_t time_ms)
{
    head_ms = time_ms;
    for (const auto &[ns, row] : rows) {
        leave(ns, row, index);
    }
    rows.clear();
}

void Tracker::touch(const std::string &ns)
{
    changed.insert(ns);
    has_news = true;
}

// A namespace leaves by a change of _system, and after a move another group changes it.
// So the first one counts that follows its last write or listing, unless the leader knows
// that it has stayed longer.
int64_t Tracker::sure_until(const std::string &ns, const Row &row) const
{
    auto at = served_ms_.find(ns);
    int64_t served_ms = at != served_ms_.end() ? at->second : 0;
    return std::max({row.changed_ms, head_ms, served_ms, int64_t{1}});
}

void Tracker::take_system_change(uint64_t number)
{
    system_changed_ = number;
    std::set<std::string> before = std::exchange(served_, {});
    for (const std::string &ns : before) {
        served_ms_[ns] = entry_ms_ - 1;
        if (Row &row = rows.at(ns); row.until_ms != 0) {
            row.until_ms = sure_until(ns, row);
            touch(ns);
        }
    }
    for (const Source::Left &one : left_) {
        if (one.created < number && number <= one.served && before.count(one.ns) != 0) {
            served_.insert(one.ns);
        }
    }
}

Row Tracker::new_row(uint64_t from) const
{
    Row row;
    row.from = from;
    row.dirty_ms = head_ms;
    return row;
}

void Tracker::take_list(const Source::Round &round, bool may_have_moved)
{
    std::vector<std::string_view> listed(round.namespaces.begin(),
                                         round.namespaces.end());
    std::sort(listed.begin(), listed.end());
    for (auto &[ns, row] : rows) {
        if (was_at_head_ && row.until_ms == 0) {
            served_.insert(ns);
        }
        bool is_listed = std::binary_search(listed.begin(), listed.end(), ns);
        if (is_listed != (row.until_ms == 0)) {
            row.until_ms = is_listed ? 0 : sure_until(ns, row);
            touch(ns);
        }
    }
    Row row = new_row(round.first - 1);
    row.has_moved = may_have_moved;
    for (const std::string &ns : round.namespaces) {
        if (rows.try_emplace(ns, row).second) {
            touch(ns);
        }
    }
    // A set can end after its namespace has left. And a damaged table loses its rows.
    for (auto at = tips.begin(); at != tips.end();) {
        const SetName &set = at->second.name;
        if (rows.count(at->first) == 0) {
            marks.push_back({set.ns, 0, std::max(round.first, set.index + 1), set.time_ms,
                             0, Mark::left});
            has_news = true;
            at = tips.erase(at);
        } else {
            ++at;
        }
    }
}

void Tracker::take_entry(const Entry &entry)
{
    auto take = [](void *self, const dbr_replay_part *part) -> int {
        try {
            static_cast<Tracker *>(self)->take_part(*part);
            return 0;
        } catch (const std::bad_alloc &) {
            return DEBROS_ENOMEM;
        }
    };
    debros_bytes bytes{reinterpret_cast<const uint8_t *>(entry.bytes.data()),
                       entry.bytes.size()};
    int err = dbr_replay_read(entry.index, bytes, this, take);
    if (err == DEBROS_ESTATE) {
        throw Fatal(exit_failed, "a newer version has written entry " +
                                     std::to_string(entry.index) +
                                     ": update this program");
    }
    if (err != 0) {
        throw Failure(exit_failed, "cannot read entry " + std::to_string(entry.index) +
                                       ": " + debros_strerror(err));
    }
}

// It has lived between two listings, and can have got a set there.
void Tracker::take_unlisted(const dbr_replay_part &part)
{
    if (!part.is_first || std::string_view(part.ns) == "_system") {
        return;
    }
    if (erases(part)) {
        int64_t time_ms = std::max<int64_t>(head_ms, 1);
        marks.push_back({part.ns, 0, part.number, time_ms, 0, Mark::left});
    } else { // Also an image: the first write of a life is one.
        missed_[part.ns] = {part.ns, 0, part.number, entry_ms_, 0, Mark::missed};
    }
    has_news = true;
}

void Tracker::take_part(const dbr_replay_part &part)
{
    entry_ms_ = std::clamp<int64_t>(part.time_ms, 1, round_ms_);
    if (std::string_view(part.ns) == "_system") {
        take_system_change(part.number);
    }
    auto at = rows.find(part.ns);
    if (at == rows.end()) {
        return take_unlisted(part);
    }
    auto &[ns, row] = *at;
    touch(ns);
    if (part.is_first) {
        settle(ns, row, part.number - 1);
        uint64_t before = part.is_image ? part.sum_replaced : part.sum_before;
        if (erases(part)) {
            leave(ns, row, part.number);
            if (row.until_ms != 0) {
                rows.erase(at);
            } else {
                row = new_row(part.number);
            }
            return;
        }
        if (!row.has_sum && !part.is_gap) {
            learn_sum(ns, row, before, entry_ms_);
        }
        bool follows = !part.is_gap && (part.is_image || before == row.sum);
        if (!follows && !part.is_gap) {
            differed.insert(ns);
        }
        row.partial = follows ? part.number : 0;
    }
    row.dirty_bytes += part.changes.len;
    if (part.is_last) {
        finish_change(ns, row, part);
    }
}

void Tracker::finish_change(const std::string &ns, Row &row, const dbr_replay_part &part)
{
    if (row.partial != part.number || part.is_gap) {
        int64_t until_ms =
            part.is_gap ? entry_ms_ - 1 : std::max(row.changed_ms, head_ms);
        marks.push_back({ns, 0, part.number, until_ms, 0, Mark::gap});
        row.from = std::max(row.from, part.number);
        row.has_moved = false;
    }
    row.partial = 0;
    row.changed = part.number;
    row.changed_ms = entry_ms_;
    row.sum = part.sum_after;
    row.has_sum = part.sum_after != 0;
    row.n_pages = part.n_pages;
    if (!part.is_image && part.number > system_changed_) { // Dropped ones get images too.
        served_.insert(ns);
    }
    if (row.until_ms != 0) {
        row.until_ms = sure_until(ns, row);
    }
    if (row.dirty == 0 && part.number > row.set) {
        row.dirty = part.number;
        row.dirty_ms = row.set != 0 ? entry_ms_ : row.dirty_ms;
    }
}

// It shows a start from old folders if the bucket or the leader lacks the last entry.
void Tracker::compare(const Source::State &state, const Source::Round &round)
{
    auto at = rows.find(state.ns);
    if (at == rows.end() || !at->second.has_sum || state.index > round.last) {
        return;
    }
    auto &[ns, row] = *at;
    // Before its first write, each replica has other bytes.
    bool has_sum = state.sum != 0 && state.index != 0;
    if (has_sum ? state.sum == row.sum : state.index >= row.changed) {
        return;
    }
    if (round.last < round.first || round.last <= row.set) { // The gap needs an index.
        throw Failure(exit_failed, ns +
                                       " differs from its archived state: if the cluster "
                                       "runs on old folders, take a new URL");
    }
    marks.push_back({ns, 0, round.last, std::max(row.changed_ms, head_ms), 0, Mark::gap});
    differed.insert(ns);
    forget_state(row, round.last);
    touch(ns);
}

// Sets are made beside the rounds. One counts when the log has reached it.
void Tracker::settle(const std::string &ns, Row &row, uint64_t position)
{
    auto at = tips.find(ns);
    if (at == tips.end() || at->second.name.index > position) {
        return;
    }
    const Tip &tip = at->second;
    uint64_t index = tip.name.index;
    bool is_current = index >= row.from && index >= row.changed;
    if (index > row.set) {
        row.set = index;
        row.dirty = is_current ? 0 : index + 1;
        row.dirty_ms = is_current ? 0 : tip.name.time_ms;
        row.dirty_bytes = 0;
        touch(ns);
    }
    if (is_current && tip.sum && (!row.has_sum || row.sum != *tip.sum)) {
        if (row.has_sum) { // Before its first write, each replica has other bytes.
            marks.push_back({ns, 0, index, tip.name.time_ms - 1, 0, Mark::gap});
            row.from = index;
        }
        learn_sum(ns, row, *tip.sum, tip.name.time_ms);
        touch(ns);
    }
}

void Tracker::learn_sum(const std::string &ns, Row &row, uint64_t sum, int64_t time_ms)
{
    if (row.has_moved) {
        marks.push_back({ns, 0, row.from + 1, time_ms, sum, Mark::came});
    }
    row.has_moved = false;
    row.has_sum = true;
    row.sum = sum;
}

void Tracker::leave(const std::string &ns, const Row &row, uint64_t index)
{
    int64_t time_ms = row.until_ms != 0 ? row.until_ms : sure_until(ns, row);
    marks.push_back({ns, 0, index, time_ms, row.sum, Mark::left});
    if (row.set == 0 && row.changed != 0) {
        marks.push_back({ns, 0, row.changed, row.changed_ms, 0, Mark::missed});
    }
    if (auto at = tips.find(ns); at != tips.end() && at->second.name.index < index) {
        tips.erase(at);
    }
    served_.erase(ns);
    served_ms_.erase(ns);
    has_removed = has_news = true;
}

std::vector<Mark> marks_of_round(const Store &store, const LogName &before,
                                 const LogName &object)
{
    Tracker tracker;
    tracker.load(store, before);
    Source::Round round{before.last + 1, object.last, false, object.time_ms};
    Log table = store.read_table(object);
    round.is_at_head = table.head_ms != tracker.head_ms;
    for (const auto &[ns, row] : table.rows) {
        if (row.until_ms == 0) {
            round.namespaces.push_back(ns);
        }
    }
    for (Entry &entry : store.read_log(object).entries) {
        if (entry.index >= round.first) {
            round.entries.push_back(std::move(entry));
        }
    }
    try {
        tracker.take(round, false);
    } catch (const Failure &) { // A replay that needs the entry says what is wrong.
        throw BadObject(object.text(), false);
    }
    for (Mark &mark : tracker.marks) {
        complete_mark(mark, object.group, store.key());
    }
    return std::move(tracker.marks);
}

void complete_mark(Mark &mark, uint32_t group, const Key &key)
{
    mark.group = group;
    mark.state = mark.state != 0 ? key.state_of(mark.state) : 0;
}

} // namespace cli::archive
