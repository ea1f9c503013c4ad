#include "archive/follower.hpp"

#include "archive/moment.hpp"

#include <algorithm>
#include <utility>

namespace cli::archive
{

constexpr size_t small_table_rows = 32;  // Each log object has all of them.
constexpr size_t max_wanted_sets = 2048; // of one round
constexpr uint32_t max_chain_sets = 1000;

Follower::Follower(uint32_t group, const Settings &settings, uint64_t start)
    : group_(group), settings_(settings), start_(start)
{
}

Follower::LastEntry::LastEntry(const Entry &entry)
    : index(entry.index), hash(std::hash<std::string>()(entry.bytes))
{
}

void Follower::take(News news)
{
    for (auto &[ns, tip] : news.sets) {
        if (tip.name.since == 0) {
            damaged_.erase(ns);
        }
        tracker_.tips[ns] = std::move(tip);
        tracker_.has_news = true;
    }
    damaged_.merge(news.damaged);
    has_views_ = news.has_views;
    if (news.survey) {
        take_listing(std::move(*news.survey));
    }
}

void Follower::take_listing(GroupSurvey survey)
{
    for (const auto &[ns, tip] : tracker_.tips) {
        auto listed = survey.tips.find(ns);
        if (tip.surveys >= survey.number) {
            survey.tips[ns] = tip; // The listing may be older.
        } else if (listed == survey.tips.end() ||
                   listed->second.name.index < tip.name.index) {
            warnings.push_back("the bucket lacks an object that " + tip.name.folder() +
                               " needs, so " + ns + " gets a new base");
            has_lost_ = true;
        }
    }
    survey_ = survey.number;
    tracker_.tips = std::move(survey.tips);
    hole_ahead_ = newest_ && survey.missing > newest_->last ? survey.missing : 0;
    if (hole_ahead_ != 0 && survey.newest) {
        warnings.push_back("the object " + survey.newest->text() +
                           " is ahead of the log: remove it if it is of another archive");
    } else if (survey.missing > missing_) {
        warnings.push_back("the bucket lacks objects of " + log_folder(group_) +
                           ", up to entry " + std::to_string(survey.missing) +
                           ": run `debros archive verify`");
        missing_ = survey.missing;
        has_lost_ = true;
    }
    barriers_.merge(survey.barriers);
    oldest_ = survey.oldest;
    if (!newest_) {
        newest_ = survey.newest;
        filled_ = survey.filled;
    }
    table_.reset(); // It may be lost too.
}

void Follower::load(const Store &store)
{
    tracker_.reset();
    table_.reset();
    quiet_rounds_ = 0;
    try {
        if (newest_) {
            tracker_.load(store, *newest_);
        }
    } catch (const BadObject &bad) {
        warnings.push_back(bad.what() +
                           std::string(", so its namespaces get new page sets"));
    }
}

// An archiver can end between a set and the log object with its sum. And a set that no
// row has named may be only a name.
void Follower::load_sums(const Store &store)
{
    for (const auto &[ns, row] : tracker_.rows) {
        auto at = tracker_.tips.find(ns);
        if (at == tracker_.tips.end() || at->second.sum ||
            at->second.name.index < row.from ||
            (row.has_sum && at->second.name.index <= row.set)) {
            continue;
        }
        try {
            at->second.sum = store.read_end(at->second.name, at->second.n_parts).sum;
        } catch (const BadObject &bad) {
            warnings.push_back(bad.what() + (", so " + ns) + " gets a new base");
            tracker_.tips.erase(at);
        }
    }
}

void Follower::load_last_entry(const Store &store)
{
    try {
        if (Log log = filled_ ? store.read_log(*filled_) : Log{}; !log.entries.empty()) {
            last_entry_.emplace(log.entries.back());
        }
    } catch (const BadObject &bad) {
        warnings.push_back(bad.what() + std::string(": run `debros archive verify`"));
    }
    filled_.reset();
}

void Follower::note_stored(const Sent &sent)
{
    if (sent.last || (newest_ && sent.name.first > newest_->last + 1)) {
        last_entry_ = sent.last;
    }
    newest_ = sent.name;
}

// The leader's log must continue what the bucket has, not what it has confirmed.
void Follower::look_for_sent(const Store &store)
{
    store.complete_writes(sent_ ? sent_->name.text() : "");
    if (sent_ && store.bucket().get(sent_->name.text())) {
        note_stored(*sent_);
    }
    sent_.reset();
}

Source::Round Follower::ask(Source &source, uint64_t after) const
{
    Source::Round round = source.log(group_, after);
    uint64_t stored = newest_ ? after : 0;
    if (round.first <= stored || round.last + 1 < round.first ||
        round.last >= max_index) {
        throw Failure(exit_failed,
                      "the archive has entry " + std::to_string(stored) +
                          ", but the leader's log ends at " + std::to_string(round.last) +
                          ": if the cluster runs on old folders, take a new URL; `debros "
                          "archive verify` names objects of another archive");
    }
    round.time_ms = std::clamp<int64_t>(round.time_ms, 1, max_time_ms);
    return round;
}

// Members that start from old folders use their indexes again. But an entry has its time
// and its sums, so only one history has it. Empty: the leader has another one.
std::optional<Source::Round> Follower::ask_from(Source &source, LastEntry own,
                                                uint64_t stored)
{
    Source::Round round = ask(source, own.index - 1);
    if (round.last < own.index) { // A new leader learns from this how far it must go.
        ask(source, stored);
        round = ask(source, own.index - 1);
    }
    std::vector<Entry> &entries = round.entries;
    auto fresh = std::find_if(entries.begin(), entries.end(),
                              [&](const Entry &entry) { return entry.index > stored; });
    if (round.first > own.index) {
        history_ = unknown;
    } else if (!entries.empty() && entries[0].index == own.index &&
               LastEntry(entries[0]).hash == own.hash) {
        history_ = same;
    } else {
        return std::nullopt;
    }
    if (round.last < stored || (round.last == stored && !round.is_at_head)) {
        return ask(source, stored);
    }
    entries.erase(entries.begin(), fresh);
    round.first = std::max(round.first, stored + 1);
    return round;
}

Source::Round Follower::fetch(Source &source)
{
    if (!newest_) {
        uint64_t after = began_after_.value_or(start_);
        if (after == Source::from_now) { // The next rounds need a last entry.
            after = std::max<uint64_t>(ask(source, after).last, 1) - 1;
        }
        return ask(source, after);
    }
    uint64_t stored = newest_->last;
    if (!last_entry_) {
        history_ = unknown;
        return ask(source, stored);
    }
    // That entry can be large, so a round that stores nothing does without it.
    if (is_loaded_ && quiet_rounds_ > 0 && !tracker_.has_news && !has_views_ &&
        !settings_.once) {
        Source::Round round = ask(source, stored);
        const auto &names = round.namespaces;
        auto has_row = [&](const std::string &ns) {
            return tracker_.rows.count(ns) != 0;
        };
        if (round.last == stored && names.size() == tracker_.rows.size() &&
            std::all_of(names.begin(), names.end(), has_row)) {
            return round;
        }
    }
    if (auto round = ask_from(source, *last_entry_, stored)) {
        return std::move(*round);
    }
    // No replay passes a skip. It must follow all sets of the history before.
    history_ = other;
    is_loaded_ = false;
    uint64_t end = stored;
    for (const auto &[ns, tip] : tracker_.tips) {
        end = std::max(end, tip.name.index);
    }
    return ask(source, end + 1);
}

// Before it says that entries are lost. A claim can end and return unnoticed, and the
// members keep no entry that the other archiver has stored in between. An object that
// begins after the entry `next` cannot be the cause.
void Follower::prove_end(const Store &store, uint64_t next)
{
    Logs listed = list_logs(store.bucket(), log_folder(group_));
    for (const LogRun &run : listed[group_].runs) {
        if (run.back.last > (newest_ ? newest_->last : 0) && run.front.first <= next) {
            is_overtaken = true;
            throw Failure(exit_failed, "the bucket has " + run.back.text() +
                                           ", which this archiver did not know");
        }
    }
}

// Returns the object before this round.
LogName Follower::write_skips(const Store &store, const Source::Round &round)
{
    uint64_t after = began_after_.value_or(round.first - 1);
    began_after_ = after;
    // The bucket can refuse the skip in many rounds.
    if (round.first > (newest_ ? newest_->last : 0) + 1 && round.first != proven_) {
        prove_end(store, round.first);
        proven_ = round.first;
    }
    if (!newest_ && after > 0) { // Another writer may have begun this log earlier.
        LogName skip{group_, 1, after, round.time_ms, settings_.writer, true};
        store.write(skip.text(), encode_log({}));
    }
    LogName before = newest_.value_or(LogName{group_, after + 1, after});
    if (round.first > before.last + 1) {
        LogName skip{group_,         before.last + 1,  round.first - 1,
                     before.time_ms, settings_.writer, true};
        if (history_ == other) { // So no late object of the old history fills it.
            skip.time_ms = round.time_ms;
        }
        store.write(skip.text(), encode_log({}));
        tracker_.skip_to(skip.last);
        history_from_ = history_ == other ? skip.last : history_from_;
        std::string what =
            history_ == other
                ? " gets a gap: its log differs from its archived state, as after a "
                  "start from old folders"
                : " has not kept the entries " + std::to_string(skip.first) + " to " +
                      std::to_string(skip.last) +
                      ", so their moments are lost: check max_retained_log and the "
                      "disks of the members";
        warnings.push_back("group " + std::to_string(group_) + what);
    }
    return before;
}

Follower::Outcome Follower::round(Source &source, const Store &store, int64_t unix_ms,
                                  const std::set<std::string> &resting)
{
    awaits_leader = false;
    load_last_entry(store);
    look_for_sent(store);
    awaits_leader = true;
    Source::Round round = fetch(source);
    awaits_leader = false;
    if (history_ == same && round.last < round.first) {
        round.states.clear(); // Blank replicas can differ, and a gap needs an index.
    }
    Log log;
    log.groups = source.groups();
    if (!std::exchange(is_loaded_, false)) {
        load(store);
    }
    load_sums(store);
    bool is_empty = tracker_.rows.empty();
    LogName before = write_skips(store, round);
    LogName name{group_, round.first, round.last, 0, settings_.writer};
    name.time_ms =
        tracker_.take(round, is_empty && group_ != 0 && start_ != Source::from_now);
    Outcome outcome{round.is_at_head, round.time_ms,         name.time_ms,
                    round.last,       tracker_.rows.empty(), log.groups};
    bool has_news = tracker_.has_news || round.last > before.last ||
                    (group_ == 0 && log.groups != groups_);
    if (has_news || settings_.once || quiet_rounds_-- <= 0) {
        if (name.text() == before.text()) {
            name.time_ms++; // No object is replaced.
        }
        log.horizon_ms =
            std::max<int64_t>(std::min(round.time_ms, unix_ms) - settings_.keep_ms, 0);
        log.entries = std::move(round.entries);
        write_marks(store, &source);
        write_log(store, name, std::move(log));
        // One more object soon tells that the last change has stayed the last.
        quiet_rounds_ = has_news ? 0 : idle_rounds - 1;
    }
    is_loaded_ = true;
    if (hole_ahead_ > round.last && !settings_.once) {
        outcome.until_ms = 0; // Readers take the object behind it for the newest.
    }
    outcome.history_from = history_from_;
    outcome.survey = survey_;
    outcome.has_lost = std::exchange(has_lost_, false);
    forget_passed_barriers();
    add_wanted(outcome, resting);
    if (newest_ && !tracker_.tips.empty()) {
        const Tip &tip = tracker_.tips.begin()->second;
        outcome.samples = {newest_->text(), tip.name.end(tip.n_parts)};
    }
    return outcome;
}

void Follower::close(const Store &store)
{
    prove_end(store, max_index);
    if (newest_) {
        LogName last = *newest_;
        is_loaded_ = false;
        load(store);
        if (!tracker_.rows.empty()) {
            warnings.push_back(
                "group " + std::to_string(group_) +
                " has ended: the archive lacks what it has written after " +
                moment_text(last.time_ms));
        }
        tracker_.end_all(last.last + 1, last.time_ms);
        write_marks(store, nullptr);
    }
}

// `source` is nullptr for a group that has ended.
void Follower::write_marks(const Store &store, Source *source)
{
    bool has_spans = newest_ || start_ != Source::from_now;
    for (Mark mark : tracker_.marks) {
        complete_mark(mark, group_, store.key());
        if (mark.stops_replay()) {
            barriers_.emplace(mark.ns, mark.index);
        }
        store.write(mark.text(), "");
        if (mark.kind == Mark::gap && has_spans) {
            std::string why = tracker_.differed.erase(mark.ns) != 0
                                  ? "it differs from its archived state, as after a "
                                    "start from old folders"
                                  : "entry " + std::to_string(mark.index) +
                                        " cannot be replayed, as after a large write";
            warnings.push_back(mark.ns + " has a gap after " + moment_text(mark.time_ms) +
                               ", until its pages are copied: " + why);
        } else if (mark.kind == Mark::missed && has_spans &&
                   (source == nullptr ||
                    source->group_of(mark.ns) <= group_)) { // no move
            warnings.push_back(mark.ns + " has changed at " + moment_text(mark.time_ms) +
                               ", and has left group " + std::to_string(group_) +
                               " before its pages were copied: a restore can lack that");
        }
    }
    tracker_.marks.clear();
}

void Follower::forget_passed_barriers()
{
    for (auto at = barriers_.begin(); newest_ && at != barriers_.end();) {
        auto row = tracker_.rows.find(at->first);
        uint64_t passed = row != tracker_.rows.end() ? row->second.set : newest_->last;
        at = at->second <= passed ? barriers_.erase(at) : std::next(at);
    }
}

// Whether a replay from this set stops before the end of the stored log.
bool Follower::has_barrier(const SetName &set) const
{
    auto next = barriers_.upper_bound({set.ns, set.index});
    return newest_ && next != barriers_.end() && next->first == set.ns &&
           next->second <= newest_->last;
}

// All rows are written again when their changes have cost as much.
void Follower::write_log(const Store &store, const LogName &name, Log log)
{
    Table &rows = tracker_.rows;
    table_cost_ += tracker_.changed.size() + 1;
    bool has_all = !table_ || tracker_.has_removed || rows.size() <= small_table_rows ||
                   table_cost_ >= rows.size();
    if (has_all) {
        log.rows.swap(rows);
    } else {
        log.table_of = table_;
        for (const std::string &ns : tracker_.changed) {
            log.rows[ns] = rows.at(ns);
        }
    }
    log.head_ms = tracker_.head_ms;
    std::string plain = encode_log(log);
    Sent sent{name, std::nullopt};
    if (!log.entries.empty()) {
        sent.last.emplace(log.entries.back());
    }
    log.entries.clear();
    sent_ = sent;
    store.write(name.text(), plain);
    sent_.reset();
    note_stored(sent);
    if (has_all) {
        log.rows.swap(rows);
        table_ = name;
        table_cost_ = 0;
        tracker_.changed.clear();
    }
    tracker_.has_news = tracker_.has_removed = false;
    groups_ = log.groups;
}

std::optional<WantedSet> Follower::wanted_set(const std::string &ns, const Row &row,
                                              int64_t now_ms) const
{
    auto at = tracker_.tips.find(ns);
    if (at == tracker_.tips.end()) {
        return WantedSet{ns, std::nullopt, true};
    }
    const Tip &tip = at->second;
    uint64_t index = tip.name.index;
    bool is_dirty = index == row.set && row.dirty != 0;
    bool lacks_entries =
        index < missing_ || (is_dirty && row.dirty < oldest_ && index >= row.from);
    if (index < row.set || lacks_entries || damaged_.count(ns) != 0) {
        return WantedSet{ns, std::nullopt, true};
    }
    // A time in the future must not put off the next set.
    bool is_old = std::abs(now_ms - tip.base_ms) > settings_.keep_ms;
    uint64_t size =
        std::max(uint64_t{row.n_pages} * page_bytes, settings_.least_dirty_bytes);
    bool is_due = is_dirty && (std::abs(now_ms - row.dirty_ms) >= settings_.set_ms ||
                               row.dirty_bytes > size);
    bool has_gap = index < row.from || has_barrier(tip.name);
    if (!has_gap && !is_due && !(is_old && (is_dirty || tip.n_sets > 1))) {
        return std::nullopt;
    }
    bool is_base =
        is_old || tip.later_bytes > tip.base_bytes || tip.n_sets >= max_chain_sets;
    return WantedSet{ns, is_base ? std::nullopt : std::optional(tip), has_gap};
}

void Follower::add_wanted(Outcome &outcome, const std::set<std::string> &resting) const
{
    std::vector<WantedSet> later;
    for (const auto &[ns, row] : tracker_.rows) {
        auto wanted =
            row.until_ms == 0 ? wanted_set(ns, row, outcome.time_ms) : std::nullopt;
        if (!wanted) {
            continue;
        }
        if (wanted->is_urgent) {
            auto tip = tracker_.tips.find(ns);
            int64_t good_ms = tip != tracker_.tips.end() ? tip->second.name.time_ms
                              : row.set == 0             ? row.dirty_ms
                                                         : 0; // Its sets are lost.
            outcome.until_ms = std::min(outcome.until_ms, good_ms);
        }
        auto &list = wanted->is_urgent ? outcome.wanted : later;
        if (list.size() < max_wanted_sets && resting.count(ns) == 0) {
            list.push_back(std::move(*wanted));
        }
    }
    outcome.wanted.insert(outcome.wanted.end(), later.begin(), later.end());
}

} // namespace cli::archive
