// Copies the log of one group to the bucket, in rounds, and says which page sets are due.
#pragma once
#include "archive/set_writer.hpp"
#include "archive/settings.hpp"
#include "archive/tracker.hpp"

namespace cli::archive
{

class Follower
{
  public:
    // What other jobs have found since the last round.
    struct News {
        std::optional<GroupSurvey> survey;
        Tips sets;
        std::set<std::string> damaged; // Their newest chain cannot be read.
        bool has_views = false; // Their sets rely on this round to compare the history.
    };
    struct Outcome {
        bool is_at_head = false;
        int64_t time_ms = 0;  // the leader's
        int64_t until_ms = 0; // All its namespaces are stored up to this time.
        uint64_t stored = 0;
        bool is_empty = false; // It has no namespaces.
        std::vector<uint32_t> groups;
        std::vector<WantedSet> wanted;    // the urgent ones first
        std::vector<std::string> samples; // objects that the newest state needs
        uint64_t history_from = 0;        // The log below it is of another history.
        uint64_t survey = 0;              // the number of the last one that it knows
        bool has_lost = false;            // So an earlier `until_ms` no longer holds.
    };

    // `start` is for a group without a log in the bucket: from_oldest or from_now.
    Follower(uint32_t group, const Settings &settings, uint64_t start);

    void take(News news);
    // After an error it goes on from what the bucket has. `resting` get no set now.
    Outcome round(Source &source, const Store &store, int64_t unix_ms,
                  const std::set<std::string> &resting);
    // The group is gone, with the end of its log.
    void close(const Store &store);

    std::vector<std::string> warnings;
    bool awaits_leader = false; // The last round has failed there, not at the bucket.
    // It has failed because the bucket has more of the log. Its other news are old too.
    bool is_overtaken = false;

  private:
    struct LastEntry {
        explicit LastEntry(const Entry &entry);
        uint64_t index;
        size_t hash;
    };

    struct Sent {
        LogName name;
        std::optional<LastEntry> last;
    };

    void take_listing(GroupSurvey survey);
    void load(const Store &store);
    void load_sums(const Store &store);
    void load_last_entry(const Store &store);
    void note_stored(const Sent &sent);
    void look_for_sent(const Store &store);
    Source::Round ask(Source &source, uint64_t after) const;
    std::optional<Source::Round> ask_from(Source &source, LastEntry own, uint64_t stored);
    Source::Round fetch(Source &source);
    void prove_end(const Store &store, uint64_t next);
    LogName write_skips(const Store &store, const Source::Round &round);
    void write_marks(const Store &store, Source *source);
    void forget_passed_barriers();
    bool has_barrier(const SetName &set) const;
    void write_log(const Store &store, const LogName &name, Log log);
    std::optional<WantedSet> wanted_set(const std::string &ns, const Row &row,
                                        int64_t now_ms) const;
    void add_wanted(Outcome &outcome, const std::set<std::string> &resting) const;

    uint32_t group_;
    Settings settings_;
    uint64_t start_;
    // Where its first round has begun. That object can be stored despite an error.
    std::optional<uint64_t> began_after_;
    Tracker tracker_;
    bool is_loaded_ = false; // The rows are those after `newest_`.
    std::optional<LogName> newest_;
    std::optional<LastEntry> last_entry_; // of the bucket
    std::optional<LogName> filled_;       // It has that entry, and is not read yet.
    std::optional<Sent> sent_;            // Its PUT has failed, but it may be stored.
    // What the leader has in the place of that entry.
    enum { unknown, same, other } history_ = unknown;
    uint64_t history_from_ = 0;
    bool has_views_ = false;
    std::optional<LogName> table_; // the last object with all rows
    size_t table_cost_ = 0;        // rows and objects since then
    std::vector<uint32_t> groups_;
    int64_t quiet_rounds_ = 0; // so many more may pass without an object
    uint64_t proven_ = 0;      // the entry after the last proven skip
    uint64_t survey_ = 0;
    bool has_lost_ = false; // by a survey since the last outcome
    uint64_t oldest_ = 0;
    uint64_t missing_ = 0;
    uint64_t hole_ahead_ = 0; // its last index; no base helps before the log is there
    std::set<std::string> damaged_;
    // A mark is stored before its log object. If the members start from old folders in
    // between, no row tells of it.
    Barriers barriers_;
};

} // namespace cli::archive
