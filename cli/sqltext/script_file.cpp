#include "sqltext/script_file.hpp"

#include "encoding.hpp"
#include "sqltext/sqlite3_script.hpp"

#include <algorithm>

namespace cli
{

std::vector<ScriptStatement> decode_script(std::string_view bytes,
                                           const std::string &name,
                                           const std::string &encoding)
{
    std::string text = to_utf8(bytes, name, encoding);
    refuse_failed_dump(text);
    auto script = split_script(text);
    auto is_end = [](const ScriptStatement &one) { return ends_script(one.sql); };
    script.erase(std::find_if(script.begin(), script.end(), is_end), script.end());
    check_script(script, encoding, name + ", ");
    return script;
}

void check_script(const std::vector<ScriptStatement> &script, const std::string &encoding,
                  const std::string &where)
{
    for (const ScriptStatement &statement : script) {
        check_text(statement.sql, encoding.empty() ? "UTF-8" : encoding,
                   where + "line " + std::to_string(statement.line) + ": ");
    }
}

} // namespace cli
