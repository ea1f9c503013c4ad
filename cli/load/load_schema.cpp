#include "load/load_schema.hpp"

#include <map>
#include <random>

namespace cli
{
namespace
{

// Different each time, so that two loads at the same time do not use the same names.
std::string staging_prefix()
{
    static const char letters[] = "abcdefghijklmnopqrstuvwxyz";
    std::random_device random;
    std::string name = "_load_"; // see db/script.h
    for (int i = 0; i < 8; i++) {
        name += letters[random() % 26];
    }
    return name + "_";
}

std::string rename_statement(const std::string &from, const std::string &to)
{
    return "ALTER TABLE " + quoted_name(from) + " RENAME TO " + quoted_name(to);
}

class Planner
{
  public:
    Planner(Database &source, bool may_index)
        : plan_{source.schema(), staging_prefix(), {}, {}, {}}, may_index_(may_index)
    {
        source.check(plan_.source);
        model_.defend();
        model_.run("PRAGMA foreign_keys = OFF; PRAGMA legacy_alter_table = ON");
    }

    LoadSchema run()
    {
        const dbr_source_schema &source = *plan_.source;
        for (auto *index = source.indexes; index != nullptr; index = index->next) {
            indexes_[index->table].emplace_back(index->sql);
        }
        plan_.last.emplace_back("PRAGMA legacy_alter_table = ON");
        add(source.tables);
        add(source.views);
        add(source.virtual_tables);
        plan_.last.emplace_back("PRAGMA legacy_alter_table = OFF");
        for (const auto &[table, indexes] : indexes_) {
            plan_.last.insert(plan_.last.end(), indexes.begin(), indexes.end());
        }
        add(source.settings);
        add(source.triggers);
        return std::move(plan_);
    }

  private:
    void add(const dbr_source_statement *statement)
    {
        for (; statement != nullptr; statement = statement->next) {
            plan_.last.emplace_back(statement->sql);
        }
    }

    void add(const dbr_source_table *source)
    {
        for (; source != nullptr; source = source->next) {
            if (source->kind != DBR_SOURCE_SHADOW) {
                plan_.names.emplace_back(source->name);
            }
            if (source->kind == DBR_SOURCE_DERIVED) {
                plan_.last.emplace_back(source->create);
                continue;
            }
            LoadTable &table = plan_.tables.emplace_back();
            table.source = source;
            table.staging = plan_.prefix + std::to_string(plan_.tables.size());
            if (source->kind == DBR_SOURCE_SHADOW || !stage_by_rename(table)) {
                stage_by_copy(table);
            }
        }
    }

    // Lets SQLite itself rename the table, so that its statements change correctly.
    // False: it cannot, for example because a CHECK names the table.
    bool stage_by_rename(LoadTable &table)
    {
        const dbr_source_table &source = *table.source;
        std::vector<std::string> none;
        std::vector<std::string> &indexes = may_index_ ? indexes_[source.name] : none;
        model_.run("BEGIN");
        model_.query(source.create).next();
        for (const std::string &index : indexes) {
            model_.query(index).next();
        }
        bool is_renamed = model_.try_run(rename_statement(source.name, table.staging));
        if (is_renamed) {
            std::string select = "SELECT sql FROM sqlite_schema WHERE tbl_name = '" +
                                 table.staging + "' AND sql IS NOT NULL AND type = ";
            table.create = model_.texts(select + "'table'").at(0);
            table.indexes = model_.texts(select + "'index' ORDER BY rowid");
            table.insert = "INSERT INTO " + quoted_name(table.staging) + "(" +
                           source.list + ") VALUES ";
            plan_.last.push_back(rename_statement(table.staging, source.name));
            indexes.clear();
        }
        model_.run("ROLLBACK");
        return is_renamed;
    }

    // Columns without a type keep each value as it is.
    void stage_by_copy(LoadTable &table)
    {
        const dbr_source_table &source = *table.source;
        std::string staging = quoted_name(table.staging), columns;
        for (size_t i = 0; i < source.n_columns; i++) {
            columns += (i > 0 ? ", c" : "c") + std::to_string(i);
        }
        table.create = "CREATE TABLE " + staging + "(" + columns + ")";
        table.insert = "INSERT INTO " + staging + " VALUES ";
        bool is_shadow = source.kind == DBR_SOURCE_SHADOW;
        if (!is_shadow) {
            plan_.last.emplace_back(source.create);
        }
        plan_.last.push_back((is_shadow ? DBR_SHADOW_INSERT : "INSERT OR ABORT INTO ") +
                             quoted_name(source.name) + "(" + source.list +
                             ") SELECT * FROM " + staging);
        plan_.last.push_back("DROP TABLE " + staging);
    }

    LoadSchema plan_;
    bool may_index_;
    Database model_ = Database::temporary();
    // By their tables: those that no staging table has.
    std::map<std::string, std::vector<std::string>> indexes_;
};

} // namespace

LoadSchema read_schema(Database &source, bool may_index)
{
    return Planner(source, may_index).run();
}

std::vector<std::string> append_statements(const LoadTable &table)
{
    const dbr_source_table &source = *table.source;
    std::string staging = quoted_name(table.staging), columns;
    for (size_t i = source.has_rowid ? 1 : 0; i < source.n_columns; i++) {
        columns += std::string(columns.empty() ? "" : ", ") + source.columns[i];
    }
    return {"INSERT INTO " + quoted_name(source.name) + "(" + columns + ") SELECT " +
                columns + " FROM " + staging + " ORDER BY " +
                (source.has_rowid ? source.columns[0] : "rowid"),
            "DROP TABLE " + staging};
}

} // namespace cli
