// The body of a pipeline or of a cursor: it is refused, or it gives a plan that can run.
#include "gateway/hrana/baton.hpp"
#include "gateway/hrana/fields.hpp"
#include "gateway/hrana/plan.hpp"
#include "target.h"

#include <cstdlib>

namespace
{

void check_plan(const gateway::hrana::Plan &plan)
{
    using namespace gateway::hrana;
    for (size_t at = 0; at < plan.requests.size(); at++) {
        const Request &request = plan.requests[at];
        std::vector<StepState> states;
        for (size_t i = 0; i < request.n_steps; i++) {
            const Step &step = plan.steps.at(request.first + i);
            const auto &[text, values] = plan.statements.at(request.first + i);
            if (!step.error && text->n_statements == 1 &&
                values.size() != text->n_parameters) {
                std::abort();
            }
            // The steps of a transaction that runs as one request run after a success.
            size_t commit = find_commit(plan, at, i, true).value_or(i);
            for (size_t k = i + 1; k <= commit; k++) {
                const Condition &condition = plan.steps.at(request.first + k).condition;
                if (!condition.holds(std::vector(k, StepState::ok), false)) {
                    std::abort();
                }
            }
            states.push_back(step.condition.holds(states, true) ? StepState::ok
                                                                : StepState::skipped);
        }
    }
}

} // namespace

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    using namespace gateway::hrana;
    for (auto decode : {decode_pipeline, decode_cursor}) {
        try {
            gateway::Json body = parse_body({reinterpret_cast<const char *>(data), size},
                                            [] { return gateway::Claim(); });
            (void)state_of(baton_of(body.get()));
            check_plan(decode(body.get(), {}, {}));
        } catch (const gateway::Refusal &) {
            continue;
        }
    }
    return 0;
}
