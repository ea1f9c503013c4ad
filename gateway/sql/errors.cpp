#include "gateway/sql/errors.hpp"

#include <iterator>

namespace gateway::sql
{
namespace
{

// https://sqlite.org/rescode.html
enum SqliteCode {
    sqlite_error = 1,
    sqlite_busy = 5,
    sqlite_readonly = 8,
    sqlite_full = 13,
    sqlite_toobig = 18,
    sqlite_constraint = 19,
    sqlite_auth = 23,
    sqlite_range = 25,
    sqlite_busy_snapshot = 517
};

} // namespace

int sqlite_code(const Error &error)
{
    switch (error.reason) {
    case DEBROS_REASON_OUTCOME_UNKNOWN:
    case DEBROS_REASON_RESULT_LOST:
    case DEBROS_REASON_RESULT_TOO_LARGE:
        return 0;
    case DEBROS_REASON_STATEMENT_WRITES:
    case DEBROS_REASON_READ_ONLY:
        return sqlite_readonly;
    case DEBROS_REASON_PARAMETER_COUNT:
        return sqlite_range;
    case DEBROS_REASON_TRANSACTION_TOO_LARGE:
        return sqlite_toobig;
    case DEBROS_REASON_STALE_RECEIPT: // clients run a transaction again after SQLITE_BUSY
        return sqlite_constraint;
    default:
        break;
    }
    if (error.reason > 0 && error.reason < DEBROS_REASON_RESULT_LOST) {
        return error.reason;
    }
    switch (error.code) {
    case DEBROS_ESQL:
        return sqlite_error;
    case DEBROS_ECONFLICT:
        return sqlite_busy_snapshot;
    case DEBROS_EBUSY:
        return sqlite_busy;
    case DEBROS_EACCES:
        return sqlite_auth;
    case DEBROS_ENOSPC:
        return sqlite_full;
    default:
        return 0;
    }
}

std::string sqlite_message(const Error &error)
{
    std::string_view words;
    switch (error.code == DEBROS_ESQL ? 0 : sqlite_code(error) & 0xFF) {
    case sqlite_busy:
        words = "database is locked";
        break;
    case sqlite_readonly:
        words = "attempt to write a readonly database";
        break;
    case sqlite_full:
        words = "database or disk is full";
        break;
    case sqlite_auth:
        words = "not authorized";
        break;
    default:
        return error.message;
    }
    bool has_words = error.message.compare(0, words.size(), words) == 0;
    return (has_words ? "" : std::string(words) + ": ") + error.message + " (" +
           sqlite_code_name(sqlite_code(error) & 0xFF) + ")";
}

const char *sqlite_code_name(int code)
{
    static const char *const primary[] = {
        "SQLITE_OK",       "SQLITE_ERROR",     "SQLITE_INTERNAL", "SQLITE_PERM",
        "SQLITE_ABORT",    "SQLITE_BUSY",      "SQLITE_LOCKED",   "SQLITE_NOMEM",
        "SQLITE_READONLY", "SQLITE_INTERRUPT", "SQLITE_IOERR",    "SQLITE_CORRUPT",
        "SQLITE_NOTFOUND", "SQLITE_FULL",      "SQLITE_CANTOPEN", "SQLITE_PROTOCOL",
        "SQLITE_EMPTY",    "SQLITE_SCHEMA",    "SQLITE_TOOBIG",   "SQLITE_CONSTRAINT",
        "SQLITE_MISMATCH", "SQLITE_MISUSE",    "SQLITE_NOLFS",    "SQLITE_AUTH",
        "SQLITE_FORMAT",   "SQLITE_RANGE",     "SQLITE_NOTADB"};
    static const char *const constraints[] = {"SQLITE_CONSTRAINT",
                                              "SQLITE_CONSTRAINT_CHECK",
                                              "SQLITE_CONSTRAINT_COMMITHOOK",
                                              "SQLITE_CONSTRAINT_FOREIGNKEY",
                                              "SQLITE_CONSTRAINT_FUNCTION",
                                              "SQLITE_CONSTRAINT_NOTNULL",
                                              "SQLITE_CONSTRAINT_PRIMARYKEY",
                                              "SQLITE_CONSTRAINT_TRIGGER",
                                              "SQLITE_CONSTRAINT_UNIQUE",
                                              "SQLITE_CONSTRAINT_VTAB",
                                              "SQLITE_CONSTRAINT_ROWID",
                                              "SQLITE_CONSTRAINT_PINNED",
                                              "SQLITE_CONSTRAINT_DATATYPE"};
    unsigned low = static_cast<unsigned>(code) & 0xFFU;
    unsigned high = static_cast<unsigned>(code) >> 8U;
    if (low == sqlite_constraint && high < std::size(constraints)) {
        return constraints[high];
    }
    return code == sqlite_busy_snapshot ? "SQLITE_BUSY_SNAPSHOT"
           : low < std::size(primary)   ? primary[low]
                                        : "SQLITE_UNKNOWN";
}

} // namespace gateway::sql
