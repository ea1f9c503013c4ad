// Follows the sums of a group's namespaces through its entries, without pages. So it
// finds the gaps, and where a namespace leaves or comes.
#pragma once
#include "archive/source.hpp"
#include "archive/survey.hpp"

#include <set>

struct dbr_replay_part;

namespace cli::archive
{

class Tracker
{
  public:
    // Takes the next round, and returns the time up to which it is complete.
    // `is_new_group`: its namespaces may have moved here.
    int64_t take(const Source::Round &round, bool is_new_group);
    void reset();
    // After reset(), it goes on behind this object. Throws BadObject.
    void load(const Store &store, const LogName &object);
    // The entries up to `last` are lost.
    void skip_to(uint64_t last);
    // The group is gone, before `index`.
    void end_all(uint64_t index, int64_t time_ms);

    Table rows;
    Tips tips;
    int64_t head_ms = 0;

    // What has happened. The caller clears them.
    std::vector<Mark> marks;        // without their group, and with a sum as `state`
    std::set<std::string> changed;  // rows
    std::set<std::string> differed; // The cluster has another history of them.
    bool has_removed = false;       // a row
    bool has_news = false;          // any of these

  private:
    void touch(const std::string &ns);
    void take_list(const Source::Round &round, bool may_have_moved);
    void take_entry(const Entry &entry);
    void take_part(const dbr_replay_part &part);
    void take_unlisted(const dbr_replay_part &part);
    void take_system_change(uint64_t number);
    void finish_change(const std::string &ns, Row &row, const dbr_replay_part &part);
    void compare(const Source::State &state, const Source::Round &round);
    void settle(const std::string &ns, Row &row, uint64_t position);
    void learn_sum(const std::string &ns, Row &row, uint64_t sum, int64_t time_ms);
    void leave(const std::string &ns, const Row &row, uint64_t index);
    int64_t sure_until(const std::string &ns, const Row &row) const;
    Row new_row(uint64_t from) const;

    int64_t round_ms_ = 0;
    int64_t entry_ms_ = 0;               // of the newest entry
    std::map<std::string, Mark> missed_; // the last change of each name in this round

    // A namespace leaves only by a change of the group's own _system.
    bool was_at_head_ = true;
    uint64_t system_changed_ = 0;
    std::set<std::string> served_;             // after that change, for certain
    std::map<std::string, int64_t> served_ms_; // until then, if later than `head_ms`
    std::vector<Source::Left> left_;           // of this round
};

// Makes one of Tracker::marks ready for the bucket.
void complete_mark(Mark &mark, uint32_t group, const Key &key);
// The marks that an archiver gives to `object` if it starts after `before`. So the log
// can stand for a lost one. Throws BadObject.
std::vector<Mark> marks_of_round(const Store &store, const LogName &before,
                                 const LogName &object);

} // namespace cli::archive
