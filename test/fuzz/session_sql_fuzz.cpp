// SQL for a session of the gateway: each part of a text is one statement, and each name
// of a parameter has a place. Whatever the calls answer, the session and its driver agree
// on whether there is a transaction.
#include "gateway/sql/statement.hpp"
#include "session/session.hpp"
#include "target.h"

#include <cstdlib>

static void drive(session::Session &machine, session::Step step, bool &has_tx,
                  size_t luck)
{
    using session::Action;
    for (has_tx &= !step.rolls_back; step.action != Action::done; luck++) {
        if (has_tx !=
            (step.action == Action::tx_run || step.action == Action::tx_commit)) {
            std::abort();
        }
        session::Reply reply{{}, 0, luck % 3 != 0, {{1, 1}}};
        if (luck % 7 == 0) {
            reply.error.code = luck % 2 == 0 ? DEBROS_ESQL : DEBROS_ECONFLICT;
            reply.failed = luck % (step.before.size() + step.texts.size() + 1);
        }
        has_tx |= step.action == Action::tx_begin;
        has_tx &= step.action != Action::tx_commit || reply.error;
        step = machine.next(step, reply);
        has_tx &= !step.rolls_back;
    }
    if (has_tx != machine.in_transaction()) {
        std::abort();
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    using namespace gateway::sql;
    std::string_view sql(reinterpret_cast<const char *>(data), size);
    try {
        (void)parse(sql);
        session::Session machine({false, size % 2 == 0, size % 3 == 0, size % 5 < 2});
        bool has_tx = false;
        gateway::Claim memory;
        for (const SharedText &text : split(sql, memory)) {
            std::vector<NamedValue> named;
            for (const auto &[name, place] : text->places) {
                named.push_back({name, {}});
                if (place >= text->n_parameters) {
                    std::abort();
                }
            }
            Statement statement{text, {}};
            bool needs_values = text->verb != "EXPLAIN" || !named.empty();
            if (text->n_statements != 1 ||
                (!gateway::sql::bind(statement, named) && needs_values &&
                 statement.values.size() != text->n_parameters)) {
                std::abort();
            }
            drive(machine, machine.run(text), has_tx, text->sql.size());
        }
    } catch (const gateway::Refusal &) {
        return 0;
    }
    return 0;
}
