#include "load/load_streams.hpp"

#include "db/streams/tables.h" // only names: it finds streams in a file
#include "errors.hpp"

namespace cli
{

bool has_streams(Database &source)
{
    const char *sql = "SELECT name FROM sqlite_schema WHERE " DBR_STREAMS_IS_MARKED;
    return !source.texts(sql).empty();
}

// A node lists a user's table of this name, and hides its own.
bool has_streams(const debros::Sql &target)
{
    const char *sql =
        "SELECT 1 FROM temp.pragma_table_info('debros_streams') WHERE NOT EXISTS"
        "(SELECT 1 FROM sqlite_schema WHERE lower(name) = 'debros_streams')";
    return !target.query(sql).get().empty();
}

bool captures_rowids(Database &source)
{
    const char *sql = "SELECT name FROM debros_captures c WHERE "
                      "(SELECT max(pk) FROM temp.pragma_table_info(c.name)) = 0";
    return has_streams(source) && !source.texts(sql).empty();
}

void require_streams(const debros::Streams &target)
{
    try {
        target.ack(DBR_STREAMS_PROBE).get();
    } catch (const debros::Error &error) {
        if (error.reason() == DEBROS_REASON_OLD_VERSION) {
            throw Failure(exit_code(error.err()), DBR_STREAMS_NOT_RESTORED);
        }
        if (error.err() != DEBROS_ECONFLICT) {
            throw;
        }
    }
}

void drop_streams(std::vector<debros::Statement> &out, const debros::Sql &target)
{
    // Only beside the marker of a restore can SQL drop them.
    out.emplace_back("CREATE TABLE IF NOT EXISTS restore_is_not_finished(since)");
    const char *names = "SELECT name FROM debros_streams WHERE NOT instr(name, ':')";
    for (const auto &row : target.query(names).get()) {
        out.emplace_back("DROP TABLE IF EXISTS " +
                         quoted_name(DBR_STREAM_TABLE + row[0].as<std::string>()));
    }
    for (const char *name : {"captures", "ack", "pending", "consumers", "streams"}) {
        out.emplace_back(std::string("DROP TABLE IF EXISTS debros_") + name);
    }
    out.emplace_back("DROP TABLE restore_is_not_finished");
}

} // namespace cli
