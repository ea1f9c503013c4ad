#include "sqlite.hpp"

#include "byte_text.hpp"
#include "db/backup/source.h"
#include "db/functions/supplied.h"
#include "errors.hpp"

namespace cli
{
namespace
{

struct Bind {
    sqlite3_stmt *statement;
    int at;

    int operator()(std::nullptr_t) const
    {
        return sqlite3_bind_null(statement, at);
    }
    int operator()(std::int64_t integer) const
    {
        return sqlite3_bind_int64(statement, at, integer);
    }
    int operator()(double real) const
    {
        return sqlite3_bind_double(statement, at, real);
    }
    int operator()(const std::string &text) const
    {
        return sqlite3_bind_text64(statement, at, text.data(), text.size(),
                                   SQLITE_TRANSIENT, SQLITE_UTF8);
    }
    int operator()(const debros::Blob &blob) const
    {
        const void *data =
            blob.bytes.empty() ? "" : static_cast<const void *>(blob.bytes.data());
        return sqlite3_bind_blob64(statement, at, data, blob.bytes.size(),
                                   SQLITE_TRANSIENT);
    }
};

[[noreturn]] void fail(sqlite3 *sql)
{
    int code = sqlite3_errcode(sql) & 0xff;
    throw Failure(code == SQLITE_FULL || code == SQLITE_BUSY ? exit_unavailable
                                                             : exit_failed,
                  sqlite3_errmsg(sql));
}

} // namespace

// ---- Cursor -------------------------------------------------------------------------

Cursor::Cursor(sqlite3_stmt *statement) : statement_(statement, sqlite3_finalize)
{
}

bool Cursor::next()
{
    int rc = sqlite3_step(statement_.get());
    if (rc != SQLITE_ROW && rc != SQLITE_DONE) {
        fail(sqlite3_db_handle(statement_.get()));
    }
    return rc == SQLITE_ROW;
}

debros::Value Cursor::value(int column) const
{
    sqlite3_stmt *row = statement_.get();
    switch (sqlite3_column_type(row, column)) {
    case SQLITE_INTEGER:
        return std::int64_t(sqlite3_column_int64(row, column));
    case SQLITE_FLOAT:
        return sqlite3_column_double(row, column);
    case SQLITE_TEXT:
        return text(column);
    case SQLITE_BLOB: {
        auto data = static_cast<const std::uint8_t *>(sqlite3_column_blob(row, column));
        return debros::Blob{{data, data + sqlite3_column_bytes(row, column)}};
    }
    default:
        return nullptr;
    }
}

std::string Cursor::text(int column) const
{
    auto data =
        reinterpret_cast<const char *>(sqlite3_column_text(statement_.get(), column));
    auto size = static_cast<size_t>(sqlite3_column_bytes(statement_.get(), column));
    return data ? std::string(data, size) : "";
}

std::int64_t Cursor::integer(int column) const
{
    return sqlite3_column_int64(statement_.get(), column);
}

int Cursor::size() const
{
    return sqlite3_column_count(statement_.get());
}

void Cursor::bind(int at, const debros::Value &value)
{
    if (std::visit(Bind{statement_.get(), at}, value.variant()) != SQLITE_OK) {
        fail(sqlite3_db_handle(statement_.get()));
    }
}

void Cursor::reset()
{
    sqlite3_reset(statement_.get());
}

// ---- Database -----------------------------------------------------------------------

Database::Database(sqlite3 *sql) : sql_(sql, sqlite3_close_v2)
{
}

Database::Database(const std::string &path, int flags) : Database(nullptr)
{
    sqlite3 *sql = nullptr;
    int rc = sqlite3_open_v2(path.c_str(), &sql, flags | SQLITE_OPEN_NOMUTEX, nullptr);
    sql_.reset(sql);
    // The schema may call the functions that a node supplies.
    rc = rc == SQLITE_OK ? dbr_supplied_add(sql) : rc;
    if (rc != SQLITE_OK) {
        throw Failure(exit_failed, path + ": " + sqlite3_errmsg(sql));
    }
    sqlite3_busy_timeout(sql, 10000);
}

Database Database::open(const std::string &path)
{
    debros_detail detail{};
    dbr_source source{path.c_str(), nullptr, nullptr, nullptr, false};
    int err = dbr_source_open(&source, nullptr, &detail);
    Database database(source.sql);
    database.is_backup_ = source.is_backup;
    if (err != 0 || dbr_source_check(&source, &detail) != 0) {
        throw Failure(err == DEBROS_EBUSY ? exit_unavailable : exit_failed, detail.text);
    }
    return database;
}

Database Database::open_to_write(const std::string &path)
{
    Database database(path, SQLITE_OPEN_READWRITE);
    database.run("PRAGMA synchronous = OFF");
    return database;
}

Database Database::open_immutable(const std::string &path)
{
    std::string uri = "file:";
    for (char c : path) {
        uri += "%" + hex(std::string(1, c));
    }
    return Database(uri + "?immutable=1", SQLITE_OPEN_READONLY | SQLITE_OPEN_URI);
}

Database Database::temporary()
{
    Database database("", SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE);
    // A user's script must not write to other files.
    sqlite3_limit(database.sql_.get(), SQLITE_LIMIT_ATTACHED, 0);
    // It keeps its journal: without one, a ROLLBACK undoes nothing.
    database.run("PRAGMA synchronous = OFF; PRAGMA cache_size = -32768");
    return database;
}

void Database::define_constant(const char *name, const std::string &text)
{
    auto call = [](sqlite3_context *context, int, sqlite3_value **) {
        auto *value = static_cast<const std::string *>(sqlite3_user_data(context));
        sqlite3_result_text(context, value->c_str(), -1, SQLITE_TRANSIENT);
    };
    // SQLite also calls this when it cannot add the function.
    auto destroy = [](void *value) { delete static_cast<std::string *>(value); };
    if (sqlite3_create_function_v2(sql_.get(), name, 0, SQLITE_UTF8 | SQLITE_INNOCUOUS,
                                   new std::string(text), call, nullptr, nullptr,
                                   destroy) != SQLITE_OK) {
        fail(sql_.get());
    }
}

void Database::run(const std::string &sql)
{
    if (sqlite3_exec(sql_.get(), sql.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK) {
        fail(sql_.get());
    }
}

bool Database::try_run(const std::string &sql)
{
    return sqlite3_exec(sql_.get(), sql.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK;
}

Schema Database::schema()
{
    debros_detail detail{};
    dbr_source_schema *schema = nullptr;
    if (dbr_source_schema_create(&schema, sql_.get(), &detail) != 0) {
        throw Failure(exit_failed, detail.text);
    }
    return {schema, dbr_source_schema_destroy};
}

void Database::check(const Schema &schema)
{
    debros_detail detail{};
    if (dbr_source_schema_check(schema.get(), sql_.get(), true, &detail) != 0) {
        throw Failure(exit_failed, detail.text);
    }
}

void Database::defend()
{
    dbr_source_defend(sql_.get());
}

void Database::renew_checksums()
{
    if (int rc = dbr_source_renew_checksums(sql_.get())) {
        throw Failure(exit_unavailable,
                      std::string("the backup cannot be written: ") + sqlite3_errstr(rc));
    }
}

Cursor Database::query(const std::string &sql)
{
    sqlite3_stmt *statement = nullptr;
    if (sqlite3_prepare_v2(sql_.get(), sql.c_str(), -1, &statement, nullptr) !=
        SQLITE_OK) {
        fail(sql_.get());
    }
    return Cursor(statement);
}

std::vector<std::string> Database::texts(const std::string &sql)
{
    std::vector<std::string> found;
    for (Cursor cursor = query(sql); cursor.next();) {
        found.push_back(cursor.text(0));
    }
    return found;
}

bool Database::in_transaction() const
{
    return sqlite3_get_autocommit(sql_.get()) == 0;
}

std::string quoted_name(const std::string &name)
{
    std::string out = "\"";
    for (char c : name) {
        out += c == '"' ? "\"\"" : std::string(1, c);
    }
    return out + "\"";
}

} // namespace cli
