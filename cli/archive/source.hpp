// What the archiver asks of a cluster. The program has a client behind it.
#pragma once
#include "archive/format.hpp"
#include "errors.hpp"

namespace cli::archive
{

// An error that ends the archiver.
class Fatal : public Failure
{
  public:
    using Failure::Failure;
};

// Each call waits for its answer, and throws Failure. exit_conflict means that another
// archiver is at work. Several threads call at once.
class Source
{
  public:
    static constexpr uint64_t from_oldest = 0;
    static constexpr uint64_t from_now = UINT64_MAX;

    struct State {
        std::string ns;
        uint64_t index = 0; // of its last change
        uint64_t sum = 0;   // 0: not known
    };
    // The group has served it from the entry `created` on, and still after `served`.
    struct Left {
        std::string ns;
        uint64_t created = 0;
        uint64_t served = 0;
    };
    struct Round {
        uint64_t first = 0; // above `after` + 1 if the members have lost entries
        uint64_t last = 0;
        bool is_at_head = false; // No later entry was committed at `time_ms`.
        int64_t time_ms = 0;
        std::vector<Entry> entries;
        std::vector<std::string> namespaces; // that the group serves now
        std::vector<State> states; // of these, at the head. Not each round has them
        std::vector<Left> left;    // Any of them can be missing.
    };
    struct View {
        uint32_t group = 0;
        uint64_t id = 0;
        uint64_t index = 0; // It has exactly the changes with a number up to this one.
        int64_t time_ms = 0;
        uint64_t sum = 0;
        uint32_t n_pages = 0;
        uint64_t count = 0; // of the pages to read
    };

    virtual ~Source() = default;

    // These three are at least as new as the last log() of group 0.
    virtual std::vector<uint32_t> groups() = 0;
    // Of all groups, with partitions and dropped ones.
    virtual std::vector<std::string> namespaces() = 0;
    // 0 also for a dropped or unknown one.
    virtual uint32_t group_of(const std::string &ns) = 0;
    // Asks group 0. Such a group can be without namespaces, and without a leader.
    virtual bool has_group(uint32_t group) = 0;
    // The bucket has the entries up to `after`, so the members may forget them. With
    // from_now they forget none.
    virtual Round log(uint32_t group, uint64_t after) = 0;
    // The pages that have changed after the index `since`; with 0, all.
    virtual View begin(uint32_t group, const std::string &ns, uint64_t since) = 0;
    // Those after the first `n_read`: at most max_part_pages, and none at the end.
    // Also then it fails if the leader has lost the view.
    virtual Part read(const View &view, uint64_t n_read) = 0;
    virtual void end(const View &view) = 0;
    // Sets `archived_until`. The next note comes after `interval_ms`.
    virtual void note(int64_t until_ms, int64_t interval_ms) = 0;
    // `archived_until`, by whichever archiver. 0: it promises no time, or is not known.
    virtual int64_t last_note_ms() = 0;
};

} // namespace cli::archive
