// A script of SQL: whatever the bytes, it falls into statements that hold all of it but
// the space, and translating what is translated changes nothing more.
#include "errors.hpp"
#include "load/plain_insert.hpp"
#include "sqltext/script_keeper.hpp"
#include "sqltext/splitter.hpp"
#include "sqltext/sqlite3_script.hpp"
#include "target.h"

#include <cstdlib>
#include <iostream>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    std::string_view text(reinterpret_cast<const char *>(data), size);
    size_t line = 1;
    cli::ScriptKeeper keeper;
    for (const auto &statement : cli::split_script(text)) {
        if (statement.sql.empty() || statement.line < line) {
            std::cerr << "an empty statement, or one in the wrong place" << std::endl;
            std::abort();
        }
        line = statement.line;
        cli::PlainInsert insert;
        if (cli::read_plain_insert(insert, statement.sql) &&
            cli::split_script(insert.sql).size() != 1) {
            std::cerr << "not one statement: " << insert.sql << std::endl;
            std::abort();
        }
        if (keeper.add(session::parse(statement.sql))) {
            keeper.all();
        }
        try {
            std::string sql = cli::portable_sql(statement.sql);
            (void)cli::clustered_sql(statement.sql);
            if (cli::portable_sql(sql) != sql) {
                std::cerr << "translated twice: " << statement.sql << std::endl;
                std::abort();
            }
        } catch (const cli::Failure &) {
            continue;
        }
    }
    return 0;
}
