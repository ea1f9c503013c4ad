// The condition of a step of a batch. It can have any depth, so nothing here recurses.
#pragma once
#include <jansson.h>

#include <cstddef>
#include <cstdint>
#include <vector>

namespace gateway::hrana
{

enum class StepState : char { skipped, ok, error };

class Condition
{
  public:
    Condition() = default; // always true
    // For the step with this number. Throws Refusal, also if it names no earlier step.
    Condition(const json_t *json, std::size_t step);

    bool holds(const std::vector<StepState> &steps, bool is_autocommit) const;
    // Whether it holds if the steps `first` to `last` have succeeded and a transaction is
    // open, and never unless `last` has succeeded.
    bool follows_success(std::size_t first, std::size_t last) const;
    // Whether it is "not ok" of this step.
    bool is_failure_of(std::size_t step) const;
    std::size_t footprint() const
    {
        return terms_.capacity() * sizeof(Term);
    }

  private:
    enum class Type : char { ok, error, is_autocommit, negation, all, any };
    struct Term {
        Type type;
        std::uint32_t number; // the step, or how many operands it has
    };

    std::vector<Term> terms_; // each before its operands
};

} // namespace gateway::hrana
