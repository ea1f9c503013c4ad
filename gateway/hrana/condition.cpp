#include "gateway/hrana/condition.hpp"

#include "gateway/hrana/fields.hpp"

#include <algorithm>

namespace gateway::hrana
{

Condition::Condition(const json_t *json, std::size_t step)
{
    std::vector<const json_t *> waiting{json};
    while (!waiting.empty()) {
        const json_t *one = waiting.back();
        waiting.pop_back();
        std::string_view type = text_field(one, "type");
        if (type == "ok" || type == "error") {
            std::int32_t named = int32_field(one, "step");
            if (named < 0 || static_cast<std::size_t>(named) >= step) {
                refuse_field("step", "the number of an earlier step, from 0");
            }
            terms_.push_back({type == "ok" ? Type::ok : Type::error,
                              static_cast<std::uint32_t>(named)});
        } else if (type == "is_autocommit") {
            terms_.push_back({Type::is_autocommit, 0});
        } else if (type == "not") {
            terms_.push_back({Type::negation, 1});
            waiting.push_back(object_field(one, "cond"));
        } else if (type == "and" || type == "or") {
            const json_t *operands = array_field(one, "conds");
            auto n = static_cast<std::uint32_t>(json_array_size(operands));
            terms_.push_back({type == "and" ? Type::all : Type::any, n});
            for (std::size_t i = 0; i < n; i++) {
                waiting.push_back(json_array_get(operands, i));
            }
        } else {
            refuse_type(type, "ok, error, not, and, or, is_autocommit");
        }
    }
}

bool Condition::holds(const std::vector<StepState> &steps, bool is_autocommit) const
{
    std::vector<char> values;
    for (auto term = terms_.rbegin(); term != terms_.rend(); ++term) {
        if (term->type == Type::ok || term->type == Type::error) {
            auto wanted = term->type == Type::ok ? StepState::ok : StepState::error;
            values.push_back(static_cast<char>(steps[term->number] == wanted));
        } else if (term->type == Type::is_autocommit) {
            values.push_back(static_cast<char>(is_autocommit));
        } else {
            auto operands = values.end() - term->number;
            auto n_true = std::count(operands, values.end(), 1);
            values.erase(operands, values.end());
            values.push_back(static_cast<char>(term->type == Type::all
                                                   ? n_true == term->number
                                               : term->type == Type::any ? n_true > 0
                                                                         : n_true == 0));
        }
    }
    return values.empty() || values[0] != 0;
}

bool Condition::follows_success(std::size_t first, std::size_t last) const
{
    bool names_last = false;
    for (std::size_t i = 0; i < terms_.size(); i++) {
        const Term &term = terms_[i];
        if (term.type == Type::negation && terms_[i + 1].type == Type::is_autocommit) {
            i++;
        } else if (term.type == Type::ok && term.number >= first) {
            names_last |= term.number == last;
        } else if (term.type != Type::all) {
            return false;
        }
    }
    return names_last;
}

bool Condition::is_failure_of(std::size_t step) const
{
    return terms_.size() == 2 && terms_[0].type == Type::negation &&
           terms_[1].type == Type::ok && terms_[1].number == step;
}

} // namespace gateway::hrana
