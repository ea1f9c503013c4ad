// SQL for a session of the gateway: each part of a text is one statement, and each name
// of a parameter has a place.
#include "gateway/sql/statement.hpp"
#include "session/counters.hpp"
#include "target.h"

#include <cstdlib>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    using namespace gateway::sql;
    std::string_view sql(reinterpret_cast<const char *>(data), size);
    try {
        (void)parse(sql);
        for (const SharedText &text : split(sql)) {
            std::vector<NamedValue> named;
            for (const auto &[name, place] : text->places) {
                named.push_back({name, {}});
                if (place >= text->n_parameters) {
                    std::abort();
                }
            }
            Statement statement{text, {}};
            if (text->n_statements != 1 ||
                (!gateway::sql::bind(statement, named) &&
                 statement.values.size() != text->n_parameters)) {
                std::abort();
            }
            (void)session::fill_counters(*text, {}, {});
        }
    } catch (const gateway::Refusal &) {
        return 0;
    }
    return 0;
}
