#include "load/load_seals.hpp"

#include "errors.hpp"
#include "sqltext/splitter.hpp"

#include <algorithm>

namespace cli
{
namespace
{

// Positions in a keyring, from 1 and without its name: see seal/keyring.h.
const int revision_at = 18;
const int epoch_at = 22;
const int first_box_at = 66;
const int number_size = 4;
const int box_size = 80;

// These functions give SQL. A row is `here` in the namespace, or `file`.
std::string bytes_of(const std::string &row, int at, int size)
{
    return "substr(" + row + ".keyring, length(" + row + ".name) + " +
           std::to_string(at) + ", " + std::to_string(size) + ")";
}

// A text that sorts like the number.
std::string number_of(const std::string &row, int at)
{
    std::string sql = "''";
    for (int i = number_size - 1; i >= 0; i--) {
        sql += " || hex(" + bytes_of(row, at + i, 1) + ")";
    }
    return sql;
}

// NULL if a version before 0.10.30 has made the last change.
std::string fingerprints_of(const std::string &row)
{
    return "substr(" + row + ".owners, nullif(instr(" + row + ".owners, '#'), 0))";
}

std::string is_above(const std::string &next, const std::string &known, int at)
{
    return number_of(next, at) + " > " + number_of(known, at);
}

// True, unless the rows show that `next` is not a later state of `known`. The creator's
// box changes only with the key, and rows without fingerprints have it too.
std::string follows(const std::string &next, const std::string &known)
{
    return "(" + is_above(next, known, revision_at) + " AND instr(" +
           fingerprints_of(next) + ", " + fingerprints_of(known) + ") IS NOT 0 AND (" +
           is_above(next, known, epoch_at) + " OR " +
           bytes_of(next, first_box_at, box_size) + " = " +
           bytes_of(known, first_box_at, box_size) + "))";
}

std::string conflict()
{
    return "here.creator = file.creator AND here.name = file.name AND here.keyring <> "
           "file.keyring AND NOT " +
           follows("here", "file") + " AND NOT " + follows("file", "here");
}

bool has_seals(const debros::Sql &target)
{
    const char *sql = "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = ?";
    return !target.query({sql, {seals_table}}).get().empty();
}

} // namespace

std::vector<debros::Statement> hand_over_seals(const LoadSchema &schema,
                                               const debros::Sql &target)
{
    auto table = std::find_if(
        schema.tables.begin(), schema.tables.end(),
        [](const LoadTable &one) { return same_name(one.source->name, seals_table); });
    if (table == schema.tables.end() || !has_seals(target)) {
        return {};
    }
    std::string here = std::string(seals_table) + " AS here";
    std::string file = quoted_name(table->staging) + " AS file";
    auto found = target
                     .query("SELECT here.creator || '/' || here.name FROM " + here +
                            " JOIN " + file + " ON " + conflict() + " LIMIT 1")
                     .get();
    if (!found.empty()) {
        throw Failure(exit_conflict,
                      "the seal " + found[0][0].as<std::string>() +
                          " was created or changed separately in the file and in the "
                          "namespace: load into another namespace, or delete this seal "
                          "on the side whose sealed values you do not need");
    }
    // If a seal changes after that query, NOT NULL fails the transaction.
    return {debros::Statement("UPDATE " + file +
                              " SET keyring = NULL WHERE EXISTS (SELECT 1 FROM " + here +
                              " WHERE " + conflict() + ")"),
            debros::Statement("REPLACE INTO " + quoted_name(table->staging) +
                              " SELECT here.* FROM " + here + " LEFT JOIN " + file +
                              " USING (creator, name) WHERE " +
                              is_above("here", "file", revision_at))};
}

} // namespace cli
