#include "archive/retention.hpp"

#include "archive/catalog.hpp"

#include <algorithm>

namespace cli::archive
{
namespace
{

constexpr size_t max_retention_warnings = 100;

// A group at the cut: no later moment has an earlier state.
struct Edge {
    std::optional<LogName> object; // empty: it has no log
    bool is_gone = false;          // The group has ended before the cut.
    uint64_t last = max_index;
    uint64_t oldest = max_index; // the first index of its log
    Table rows;
    std::set<const Row *> anchored; // the rows with a good set before the cut
    uint64_t keep_from = max_index;

    void keep(uint64_t index)
    {
        keep_from = std::min(keep_from, index);
    }
};

// A namespace in one group.
struct Lineage {
    Edge *edge = nullptr;        // none: all of it stays
    const Row *row = nullptr;    // none: it was not there at the cut
    const Set *anchor = nullptr; // the newest good set before the cut
    const Set *newest = nullptr; // good set
    uint64_t floor = max_index;  // the index of the oldest base that stays
    std::set<const Set *> bases; // that stay
    bool has_come = false;

    bool has_ended() const
    {
        return edge != nullptr && row == nullptr;
    }
    // The oldest set that stays for sure.
    const Set *copy() const
    {
        return row != nullptr && anchor != nullptr ? anchor
               : newest != anchor                  ? newest
                                                   : nullptr;
    }
};
using Lineages = std::map<uint32_t, Lineage>;

// Reads the pages of the sets from the index `from` on, as a restore would.
void read_chain(const Store &store, const std::vector<const Set *> &chain, uint64_t from)
{
    std::vector<uint32_t> checksums;
    auto at = std::find_if(chain.begin(), chain.end(),
                           [&](const Set *set) { return set->name.index >= from; });
    if (at != chain.begin()) {
        checksums = store.read_end(at[-1]->name, at[-1]->n_parts).checksums;
    }
    for (; at != chain.end(); ++at) {
        const Set *set = *at;
        End end = store.read_end(set->name, set->n_parts);
        end.checksums = std::vector<uint32_t>();
        checksums.resize(end.n_pages);
        for (uint32_t number = 0; number < end.n_page_parts; number++) {
            Part part = store.read_part(set->name, number);
            if (part.numbers.back() > end.n_pages) {
                throw BadObject(set->name.part(number), false);
            }
            for (size_t i = 0; i < part.numbers.size(); i++) {
                checksums[part.numbers[i] - 1] =
                    checksum_of(part.page(i), part.numbers[i]).value_or(0);
            }
        }
        if (sum_of(checksums) != end.sum) {
            throw BadObject(set->name.end(set->n_parts), false);
        }
    }
}

class Retention
{
  public:
    Retention(Retained &out, const Store &store, ClusterNow cluster)
        : out_(out), store_(store), bucket_(store.bucket()), cluster_(std::move(cluster))
    {
        std::sort(cluster_.namespaces.begin(), cluster_.namespaces.end());
    }

    void run(const Settings &settings)
    {
        logs_ = list_logs(bucket_);
        if (!find_cut(settings)) {
            return;
        }
        for (const auto &[group, log] : logs_) {
            find_edge(group, log);
        }
        list_histories(bucket_, [this](const History &history) { trim(history); });
        for (auto &[group, edge] : edges_) {
            keep_log_of_unseen(edge);
            trim_log(group, edge);
        }
    }

  private:
    void warn(const BadObject &bad)
    {
        if (out_.warnings.size() < max_retention_warnings) {
            out_.warnings.push_back(
                bad.what() +
                std::string(", so older objects stay: run `debros archive verify`"));
        }
    }

    void remove(const std::string &name)
    {
        bucket_.remove(name);
        out_.n_deleted++;
    }

    std::optional<Log> table_of(const LogName &name)
    {
        try {
            return store_.read_table(name);
        } catch (const BadObject &bad) {
            warn(bad);
            return std::nullopt;
        }
    }

    bool is_live(uint32_t group) const
    {
        return std::count(cluster_.groups.begin(), cluster_.groups.end(), group) != 0;
    }

    // A wrong clock has made it. It is as old as what follows it in the log.
    bool is_future(int64_t time_ms) const
    {
        return time_ms > cluster_.time_ms + day_ms;
    }

    // It stops at the first later object, so a clock that has fallen makes nothing old.
    std::optional<LogName> last_before(const GroupLog &log, int64_t time_ms)
    {
        std::optional<LogName> found;
        for (const LogRun &run : log.runs) {
            if (run.max_ms <= time_ms) {
                found = run.back;
                continue;
            }
            for (const LogName &name : list_run(bucket_, run)) {
                if (name.time_ms <= time_ms) {
                    found = name;
                } else if (!is_future(name.time_ms)) {
                    return found;
                }
            }
        }
        return found;
    }

    // The horizon that readers have known for all the grace. So neither a shorter --keep
    // nor a jump of the clocks takes anything at once.
    bool find_cut(const Settings &settings)
    {
        int64_t due_ms = cluster_.time_ms - settings.grace_ms;
        due_ms -= due_ms % retention_step_ms(settings);
        auto name = logs_.count(0) != 0 ? last_before(logs_.at(0), due_ms) : std::nullopt;
        auto log = name ? table_of(*name) : std::nullopt;
        cut_ms_ = log ? std::min(log->horizon_ms, due_ms - settings.keep_ms) - 1 : 0;
        return cut_ms_ > 0;
    }

    void find_edge(uint32_t group, const GroupLog &log)
    {
        auto name = last_before(log, cut_ms_);
        if (!name) {
            return;
        }
        Edge edge{name, !is_live(group) && name->text() == log.newest().text()};
        edge.oldest = log.oldest().first;
        if (!edge.is_gone) {
            auto table = table_of(*name);
            if (!table) {
                return;
            }
            edge.rows = std::move(table->rows);
            edge.last = name->last;
        }
        edges_[group] = std::move(edge);
    }

    bool is_old(const SetName &set, const Edge *edge) const
    {
        return edge != nullptr && set.index <= edge->last &&
               (set.time_ms <= cut_ms_ ||
                (is_future(set.time_ms) && set.index < edge->last));
    }

    Lineage &lineage_of(Lineages &all, uint32_t group, const std::string &ns)
    {
        if (logs_.count(group) == 0 && !is_live(group)) {
            edges_[group].is_gone = true;
        }
        Lineage &lineage = all[group];
        if (auto edge = edges_.find(group); edge != edges_.end()) {
            auto row = edge->second.rows.find(ns);
            lineage.edge = &edge->second;
            lineage.row = row != edge->second.rows.end() ? &row->second : nullptr;
        }
        return lineage;
    }

    Lineages lineages_of(const History &history)
    {
        Lineages all;
        for (auto set = history.sets.rbegin(); set != history.sets.rend(); ++set) {
            Lineage &lineage = lineage_of(all, set->name.group, history.ns);
            bool old = is_old(set->name, lineage.edge);
            if (old && lineage.anchor != nullptr) {
                continue;
            }
            if (auto chain = history.chain(*set); !chain.empty()) {
                lineage.newest = lineage.newest != nullptr ? lineage.newest : &*set;
                lineage.anchor = old ? &*set : lineage.anchor;
                if (!old || !lineage.has_ended()) {
                    lineage.floor = std::min(lineage.floor, chain.front()->name.index);
                    lineage.bases.insert(chain.front());
                }
            }
        }
        for (const Mark &mark : history.marks) {
            Lineage &lineage = lineage_of(all, mark.group, history.ns);
            bool is_over = lineage.has_ended() && mark.index <= lineage.edge->last;
            lineage.has_come |= mark.kind == Mark::came && !is_over;
        }
        return all;
    }

    bool prove(const History &history, const Lineage &lineage, const Set &set,
               uint64_t from = 0)
    {
        auto [proof, is_new] = proofs_.try_emplace({&set, from}, true);
        if (is_new) {
            auto chain = history.chain(set);
            try {
                read_chain(store_, chain, from);
            } catch (const BadObject &bad) {
                warn(bad);
                proof->second = false;
                if (history.chain(*lineage.newest).front() == chain.front()) {
                    out_.damaged[set.name.group].insert(history.ns);
                }
            }
        }
        return proof->second;
    }

    // Whether the name can do without the groups that it has left before the cut.
    bool has_successor(const History &history, const Lineages &all)
    {
        for (const auto &[group, lineage] : all) {
            if (lineage.has_come &&
                (lineage.anchor == nullptr || lineage.row == nullptr)) {
                return false; // Its first moments there need a set of the old group.
            }
        }
        bool has_copy = false;
        for (const auto &[group, lineage] : all) {
            if (const Set *copy = lineage.copy()) {
                if (!prove(history, lineage, *copy)) {
                    return false;
                }
                has_copy = true;
            }
        }
        return has_copy || !std::binary_search(cluster_.namespaces.begin(),
                                               cluster_.namespaces.end(), history.ns);
    }

    // The newest first. A set that was given up has no end.
    std::vector<const Set *> needless_sets(const History &history, uint32_t group,
                                           const Lineage &lineage) const
    {
        std::vector<const Set *> found;
        for (auto set = history.sets.rbegin(); set != history.sets.rend(); ++set) {
            const SetName &name = set->name;
            bool is_before =
                name.index <= lineage.floor && lineage.bases.count(&*set) == 0;
            bool is_given_up = !set->has_end && lineage.newest != nullptr &&
                               name.index <= lineage.newest->name.index;
            if (name.group == group && is_old(name, lineage.edge) &&
                (is_before || is_given_up)) {
                found.push_back(&*set);
            }
        }
        return found;
    }

    bool may_trim(const History &history, const Lineages &all, const Lineage &lineage,
                  bool takes_sets)
    {
        if (lineage.has_ended()) {
            return !takes_sets || has_successor(history, all);
        }
        if (lineage.anchor == nullptr) {
            return false;
        }
        if (takes_sets) {
            return prove(history, lineage, *lineage.anchor);
        }
        // The log before a set is another way to its state, if there is an earlier set.
        bool takes_log = lineage.edge->oldest <= lineage.anchor->name.index &&
                         lineage.anchor != &history.sets.front();
        return !takes_log ||
               prove(history, lineage, *lineage.anchor, lineage.edge->oldest);
    }

    void remove_set(const Set &set)
    {
        if (set.has_end) {
            remove(set.name.end(set.n_parts));
        }
        bucket_.list(set.name.folder(), "", [this](const std::string &name, uint64_t) {
            if (parse_set_object(name)) {
                remove(name);
            }
            return true;
        });
    }

    // What a replay needs after the set with this index.
    static void keep_log(Edge &edge, const Row &row, uint64_t index)
    {
        if (index < row.from || index != row.set) {
            edge.keep(index + 1);
        } else if (row.changed > index) {
            edge.keep(std::max(row.dirty, index + 1));
        }
        if (row.partial > index) {
            edge.keep(row.partial);
        }
    }

    // A set that the listing lacks can come back, as with a disk that was not mounted.
    static void keep_log_of_unseen(Edge &edge)
    {
        for (const auto &[ns, row] : edge.rows) {
            // After a move, the first replay begins with a set of the old group.
            if ((row.set != 0 || row.has_sum) && edge.anchored.count(&row) == 0) {
                keep_log(edge, row, row.set != 0 ? row.set : row.from);
            }
        }
    }

    void trim(const History &history)
    {
        proofs_.clear();
        Lineages all = lineages_of(history);
        bool keeps_source = false; // of a move, whose marks lead through the later groups
        for (const auto &[group, lineage] : all) {
            auto sets = needless_sets(history, group, lineage);
            if (lineage.edge == nullptr) {
                continue;
            }
            if (!may_trim(history, all, lineage,
                          !sets.empty() || (keeps_source && lineage.has_ended()))) {
                keeps_source = true;
                lineage.edge->keep(first_index(history, group));
                continue;
            }
            for (const Set *set : sets) {
                remove_set(*set);
            }
            for (const Mark &mark : history.marks) {
                if (mark.group == group && mark.time_ms <= cut_ms_ &&
                    mark.index <= std::min(lineage.floor, lineage.edge->last + 1) &&
                    (mark.kind != Mark::came || mark.index <= lineage.edge->last)) {
                    remove(mark.text());
                }
            }
            if (!lineage.has_ended()) {
                keep_log(*lineage.edge, *lineage.row, lineage.anchor->name.index);
                lineage.edge->anchored.insert(lineage.row);
            }
        }
    }

    // Where the first replay in this group can begin.
    static uint64_t first_index(const History &history, uint32_t group)
    {
        uint64_t first = max_index;
        for (const Set &set : history.sets) {
            if (set.name.group == group && set.has_end) {
                first = std::min(first, set.name.index + 1);
            }
        }
        for (const Mark &mark : history.marks) {
            if (mark.group == group && mark.kind == Mark::came) {
                first = std::min(first, mark.index);
            }
        }
        return first;
    }

    // The first object that stays has all rows.
    std::optional<LogName> first_to_keep(const LogName &edge, uint64_t keep_from)
    {
        std::string stop = edge.text();
        auto fits = [&](const LogName &name) {
            return name.first <= keep_from && name.text() <= stop;
        };
        const auto &runs = logs_.at(edge.group).runs;
        auto run = std::find_if(runs.rbegin(), runs.rend(),
                                [&](const LogRun &r) { return fits(r.front); });
        if (run == runs.rend()) {
            return std::nullopt;
        }
        auto names = list_run(bucket_, *run);
        LogName first = *std::find_if(names.rbegin(), names.rend(), fits);
        auto log = table_of(first);
        return log ? std::optional(log->table_of.value_or(first)) : std::nullopt;
    }

    void trim_log(uint32_t group, const Edge &edge)
    {
        if (!edge.object) {
            return;
        }
        // A group without namespaces can get one at any time, and then new objects.
        bool takes_all = edge.is_gone && edge.keep_from == max_index;
        auto first =
            takes_all ? edge.object : first_to_keep(*edge.object, edge.keep_from);
        if (!first) {
            return;
        }
        std::string stop = first->text();
        uint64_t first_kept = first->first;
        bucket_.list(log_folder(group), "", [&](const std::string &text, uint64_t) {
            auto name = parse_log_name(text);
            if (!name) {
                return true;
            }
            // An object of a second writer can reach into what stays.
            bool goes = takes_all ? text <= stop : text < stop && name->last < first_kept;
            if (goes) {
                remove(text);
            }
            return goes;
        });
    }

    Retained &out_;
    const Store &store_;
    Bucket &bucket_;
    ClusterNow cluster_;
    Logs logs_;
    int64_t cut_ms_ = 0;
    std::map<uint32_t, Edge> edges_;
    std::map<std::pair<const Set *, uint64_t>, bool> proofs_; // of one namespace
};

} // namespace

int64_t retention_step_ms(const Settings &settings)
{
    return std::max<int64_t>(settings.grace_ms / 4, 1);
}

void retain(Retained &out, const Store &store, const Settings &settings,
            ClusterNow cluster)
{
    Retention(out, store, std::move(cluster)).run(settings);
}

} // namespace cli::archive
