#include "gateway/sql/text.hpp"

#include <algorithm>
#include <cstring>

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

// Also those in values and comments.
std::size_t count_words(const Text &text, std::initializer_list<const char *> words)
{
    std::size_t n = 0;
    for (const char *word : words) {
        for (const char *at = ::strcasestr(text.sql.c_str(), word); at != nullptr;
             at = ::strcasestr(at + 1, word)) {
            n++;
        }
    }
    return n;
}

} // namespace

SharedText parse(std::string_view sql)
{
    refuse_nul(sql);
    return session::parse(sql);
}

std::vector<SharedText> split(std::string_view sql, Claim &memory)
{
    refuse_nul(sql);
    std::vector<SharedText> texts;
    for (auto one = take_statement(sql); !one.empty(); one = take_statement(sql)) {
        if (texts.size() == max_statements) {
            throw too_many_statements();
        }
        memory.add(texts.emplace_back(parse(one))->footprint());
    }
    return texts;
}

std::size_t rewritten_size(const Text &text)
{
    constexpr std::size_t call_bytes = 256;
    constexpr std::size_t max_names = 4; // nested columns get their text as a name
    if (!text.reads_counters) {
        return text.sql.size();
    }
    std::size_t n_names = std::min(count_words(text, {"select", "returning"}), max_names);
    return (1 + n_names) * text.sql.size() +
           call_bytes * count_words(text, {"changes", "last_insert_rowid"});
}

Refusal too_many_statements()
{
    return {DEBROS_ELIMIT, "the request has more than " + std::to_string(max_statements) +
                               " statements: divide it"};
}

} // namespace gateway::sql
