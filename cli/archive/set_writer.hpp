// Copies one page set from the cluster to the bucket, a part in each step.
//
// Members that start from old folders use their indexes again, but no view outlasts a
// start. So a set gets its end only if its view is still there after the archived log has
// reached its index. Then both are of one history.
#pragma once
#include "archive/source.hpp"
#include "archive/store.hpp"
#include "archive/survey.hpp"

namespace cli::archive
{

struct WantedSet {
    std::string ns;
    std::optional<Tip> after; // empty: a base
    bool is_urgent = false;   // Until it is stored, new moments cannot be restored.
};

// What the rounds of its group say about the view of a set.
struct LogProof {
    uint64_t first = 0; // A lower index is of another history.
    uint64_t last = 0;  // The archived log is the leader's up to here; 0: not known yet.
    bool is_failing = false;
};

class SetWriter
{
  public:
    SetWriter(uint32_t group, WantedSet wanted, uint32_t writer);

    // After an error, the next step tries the same again, unless it has given up.
    void step(Source &source, const Store &store, const LogProof &proof);

    const SetName &name() const
    {
        return name_;
    }
    const std::optional<Tip> &result() const
    {
        return result_;
    }
    bool has_given_up() const;
    bool has_view() const
    {
        return has_view_;
    }
    // It has all pages. Its steps only keep the view.
    bool awaits_log() const
    {
        return awaits_log_;
    }

    std::vector<std::string> warnings;

  private:
    void begin(Source &source, const Store &store);
    void copy_part(Source &source, const Store &store, const LogProof &proof);
    void finish(const Store &store);
    size_t write_part(const Store &store, uint32_t number, std::string_view plain);
    void remove_parts(const Store &store);
    void close_view(Source &source);

    SetName name_;
    std::optional<Tip> after_;
    Source::View view_;
    bool has_view_ = false;
    End end_;
    std::string unsent_; // the next part
    bool awaits_log_ = false;
    bool has_all_ = false;
    uint64_t n_read_ = 0;
    uint32_t last_page_ = 0;
    uint64_t bytes_ = 0;
    uint32_t n_tried_ = 0;       // So many parts can be in the bucket.
    bool has_tried_end_ = false; // It can land after its error, and then needs the parts.
    int n_errors_ = 0;           // in a row
    std::optional<Tip> result_;
};

} // namespace cli::archive
