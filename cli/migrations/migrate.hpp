// Applies numbered SQL files to a namespace, each once, and wholly or not at all.
#pragma once
#include "migrations/migration.hpp"
#include "sqltext/table_rebuild.hpp"

#include <debros/debros.hpp>

#include <chrono>
#include <functional>

namespace cli
{

class Migrator
{
  public:
    // `patience`: how long one file may take. `encoding`: as for read_migrations().
    Migrator(debros::Sql sql, std::string folder, std::chrono::milliseconds patience,
             const std::string &encoding);

    // The present state. The result is valid as long as this object.
    std::vector<MigrationStep> steps() const;
    // Throws Failure when another tool has a history in the namespace and we have none.
    void check_others() const;
    // Applies the pending files in order; `applied` is called for each. Files up to
    // `baseline` are only added to the history and do not run. Throws Failure; the files
    // before the failed transaction stay applied.
    void apply(std::int64_t baseline,
               const std::function<void(const MigrationStep &)> &applied);

  private:
    JoinedScripts next_scripts(const std::vector<MigrationStep> &steps, size_t first,
                               std::int64_t baseline) const;
    bool apply_some(std::vector<MigrationStep> &steps, size_t first,
                    const std::vector<Script> &scripts);

    debros::Sql sql_;
    std::string folder_;
    std::chrono::milliseconds patience_;
    std::vector<Migration> files_;
};

} // namespace cli
