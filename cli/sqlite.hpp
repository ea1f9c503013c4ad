// SQLite databases on this machine: the source for loading, and the result of a dump.
#pragma once
#include "db/backup/source_schema.h"

#include <debros/debros.hpp>

#include <memory>
#include <string>
#include <vector>

#include <sqlite3.h>

namespace cli
{

class Cursor
{
  public:
    explicit Cursor(sqlite3_stmt *statement);

    // Throws Failure with SQLite's message.
    bool next();
    debros::Value value(int column) const;
    std::string text(int column) const; // "" for NULL
    std::int64_t integer(int column) const;
    int size() const; // number of columns
    void bind(int at, const debros::Value &value);
    void reset();

  private:
    std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt *)> statement_;
};

using Schema = std::unique_ptr<dbr_source_schema, void (*)(dbr_source_schema *)>;

class Database
{
  public:
    // Opens a user's file for reading only, as it is at this moment. Throws Failure, also
    // if it is damaged or incomplete.
    static Database open(const std::string &path);
    // For a backup that this program has just made.
    static Database open_to_write(const std::string &path);
    // For the pages of a member's database. It takes no lock, and makes no WAL.
    static Database open_immutable(const std::string &path);
    // A temporary database. When it is large it is on the disk; it disappears with the
    // process.
    static Database temporary();

    // These functions throw Failure with SQLite's message.
    void run(const std::string &sql);
    bool try_run(const std::string &sql); // false instead of the Failure
    Schema schema();
    void check(const Schema &schema); // see dbr_source_schema_check()
    void defend();          // see dbr_source_defend()
    void renew_checksums(); // see dbr_source_renew_checksums()
    // Adds an SQL function without arguments that returns `text`.
    void define_constant(const char *name, const std::string &text);
    Cursor query(const std::string &sql);
    // the values of the first column
    std::vector<std::string> texts(const std::string &sql);
    bool in_transaction() const;
    bool is_backup() const // open() has found an unchanged one
    {
        return is_backup_;
    }

  private:
    explicit Database(sqlite3 *sql);
    explicit Database(const std::string &path, int flags);
    std::unique_ptr<sqlite3, int (*)(sqlite3 *)> sql_;
    bool is_backup_ = false;
};

// For example "a ""quoted"" name".
std::string quoted_name(const std::string &name);

} // namespace cli
