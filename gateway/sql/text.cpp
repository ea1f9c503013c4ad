#include "gateway/sql/text.hpp"

namespace gateway::sql
{
namespace
{

void refuse_nul(std::string_view sql)
{
    std::size_t at = sql.find('\0');
    if (at != std::string_view::npos) {
        throw Refusal(DEBROS_EINVAL, "the SQL has a NUL character after " +
                                         std::to_string(at) +
                                         " bytes: send such a value as a parameter");
    }
}

} // namespace

SharedText parse(std::string_view sql)
{
    refuse_nul(sql);
    return session::parse(sql);
}

std::vector<SharedText> split(std::string_view sql, std::size_t max)
{
    refuse_nul(sql);
    std::vector<SharedText> texts;
    for (auto one = take_statement(sql); !one.empty(); one = take_statement(sql)) {
        if (texts.size() == max) {
            throw too_many_statements();
        }
        texts.push_back(parse(one));
    }
    return texts;
}

Refusal too_many_statements()
{
    return {DEBROS_ELIMIT, "the request has more than " + std::to_string(max_statements) +
                               " statements: divide it"};
}

} // namespace gateway::sql
