// Any bytes as the body or the URL of a request to rqlite's API, and as a stored value.
// They are understood or refused, and what is written is JSON.
#include "gateway/http/json_writer.hpp"
#include "gateway/rqlite/groups.hpp"
#include "gateway/rqlite/report.hpp"

#include "target.h"

#include <cstdlib>

namespace rqlite_fuzz
{

using namespace gateway;
using namespace gateway::rqlite;

static void need(bool holds)
{
    if (!holds) {
        std::abort();
    }
}

static Error hold_all(std::size_t)
{
    return {};
}

// Each statement returns its own values, in columns of all types.
static void answer(const Request &request, const Options &options)
{
    static const char *const types[] = {"", "DATETIME", "boolean", "text"};
    Report report(request, options, hold_all);
    while (report.next() < request.statements.size()) {
        std::size_t at = report.next();
        const std::vector<debros_value> &values = request.statements[at].values;
        need(values.size() == request.statements[at].text->n_parameters);
        need(at + count_row_changes(request.statements, at, 8) <=
             request.statements.size());
        need(at + count_enclosed_writes(request.statements, at) <
             request.statements.size());
        std::size_t n = std::min(values.size(), std::size(types));
        if (at % 3 == 2) {
            report.add_error({DEBROS_ESQL, 1, request.statements[at].text->sql});
        } else {
            report.add_result({types, types, values.data(), n, n > 0 ? 1U : 0U, 1, 1}, 0);
        }
    }
    std::string out = report.finish(1);
    Json json(json_loadb(out.data(), out.size(), JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL,
                         nullptr));
    need(json_array_size(json_object_get(json.get(), "results")) == request.items.size());
}

static void check(std::string_view text)
{
    Options options;
    options.associative = text.size() % 2 == 0;
    options.blob_array = options.pretty = text.size() % 3 == 0;
    try {
        (void)read_duration(text);
        if (text.substr(0, 1) == "/") {
            (void)read_options(parse_target(text));
        } else {
            answer(is_plain("text/plain", text)
                       ? read_plain(text, {})
                       : read_array(gateway::parse_json(text).get(), true, {}),
                   options);
        }
    } catch (const Refusal &refusal) {
        need(refusal.status() >= 400 && refusal.status() < 500);
    }
}

} // namespace rqlite_fuzz

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    rqlite_fuzz::check({reinterpret_cast<const char *>(data), size});
    return 0;
}
