// Opens any file that `debros load` accepts as a SQLite database. Nothing is sent before
// the whole file was read without an error.
#pragma once
#include "load/file_options.hpp"
#include "load/load_script.hpp"
#include "load/text_file.hpp"
#include "sqlite.hpp"

#include <string>
#include <vector>

namespace cli
{

class LoadSource
{
  public:
    // "-" reads stdin. Decides the kind of the file from its first bytes, its name and
    // the options. Throws Failure when it cannot be read.
    LoadSource(const std::string &path, FileOptions options);

    // CSV or JSON: the rows of one table, which may exist already.
    bool is_table() const
    {
        return kind_ == Kind::csv || kind_ == Kind::json;
    }
    bool is_database() const
    {
        return kind_ == Kind::database;
    }
    // `notes` receives messages for the user about the result. In SQL, debros_caller()
    // returns `caller`. Throws Failure with the file and the line.
    Database read(const debros::Sql &target, const std::string &caller,
                  std::vector<std::string> &notes);
    // After read().
    const AskedNames &asked() const
    {
        return asked_;
    }

  private:
    enum class Kind { script, database, csv, json };

    Kind find_kind();
    std::string named(const std::string &message) const;

    std::string path_;
    std::string ending_; // ".CSV"
    FileOptions options_;
    TextFile file_;
    Kind kind_;
    AskedNames asked_;
};

} // namespace cli
