#include "load/load.hpp"

#include "base/outcome.h"
#include "deadline.hpp"
#include "errors.hpp"
#include "load/dump.hpp"
#include "load/load_keys.hpp"
#include "load/load_schema.hpp"
#include "load/load_seals.hpp"
#include "load/load_streams.hpp"
#include "output/output.hpp"
#include "output/progress.hpp"
#include "process/signals.hpp"
#include "sqltext/splitter.hpp"

#include <algorithm>
#include <iostream>
#include <map>
#include <numeric>
#include <optional>
#include <utility>

#include <poll.h>

namespace cli
{
namespace
{

const size_t max_params = 4000; // in one INSERT
const size_t max_rows = 500; // in one INSERT
const size_t max_bytes = 512 << 10; // in one transaction, approximately
const size_t in_flight = 4; // transactions at the same time
const int look_ms = 100; // between two looks at Ctrl-C

const size_t max_write = (16U << 20) - (4U << 10); // of values and their SQL
const size_t max_piece = 2 << 20; // of a value in a row above that
const size_t max_inline = 4 << 10; // a value that stays in such a row

std::string_view bytes_of(const debros::Value &value)
{
    auto text = std::get_if<std::string>(&value.variant());
    auto blob = std::get_if<debros::Blob>(&value.variant());
    return text ? *text : blob ? view(*blob) : std::string_view();
}

size_t size_of(const debros::Value &value)
{
    return 12 + bytes_of(value).size();
}

class Loader
{
  public:
    Loader(debros::Node &node, const std::string &ns, Database &source,
           const LoadOptions &options)
        : node_(node), target_(node.ns(ns).sql()), streams_(node.ns(ns).streams()),
          source_(source), schema_(read_schema(source, !options.replace)),
          options_(options)
    {
        if (options.with_keys && count_keys(source) > 0) {
            keys_.emplace(node, node.ns(ns).kv(), source);
        }
    }

    Loaded run()
    {
        if (schema_.names.empty() && !keys_ && !options_.may_be_empty) {
            throw Failure(exit_failed, "it has no tables");
        }
        if (!options_.replace) {
            check_names();
        }
        if (has_streams(source_)) {
            require_streams(streams_);
        }
        if (keys_) {
            check_keys(*keys_);
        }
        try {
            copy_all();
            if (options_.replace) { // a refusal comes before any key is visible
                (void)hand_over_seals(schema_, target_);
            }
            loaded_.keys = keys_ ? copy_keys(*keys_) : 0;
            finish();
        } catch (const std::exception &error) {
            clean_up();
            std::string text = error.what();
            if (text.find("no such table: " + schema_.prefix) != text.npos) {
                throw Failure(exit_conflict,
                              "the tables of this load were dropped meanwhile, as by "
                              "another load or an erasure: load again");
            }
            throw;
        }
        return loaded_;
    }

  private:
    // Checks whether the tables exist already, and whether rows can be added to them.
    void check_names()
    {
        if (has_streams(source_) && has_streams(target_)) {
            throw Failure(exit_conflict, "a stream already exists: drop all streams, or "
                                         "load into another namespace with -n");
        }
        auto there = target_.query("SELECT name, type FROM sqlite_schema").get();
        for (const auto &row : there) {
            const std::string &name = row[0].as<std::string>();
            const std::string &type = row[1].as<std::string>();
            for (const std::string &table : schema_.names) {
                appends_ = appends_ || (same_name(table, name) && type != "trigger");
            }
            // Each namespace can have the tables of SQLite and of the library.
            bool is_asked =
                options_.asked.absent.count({upper_case(name), type == "trigger"}) > 0 &&
                name.rfind("sqlite_", 0) != 0 && name.rfind("_debros_", 0) != 0;
            if (is_asked || (appends_ && !options_.append)) {
                throw Failure(exit_conflict, "the " + type + " " + name +
                                                 " already exists: drop it, or load "
                                                 "into another namespace with -n");
            }
        }
        if (appends_) {
            schema_.last = append_statements(schema_.tables.at(0));
        }
    }

    // A virtual table goes first: it may need another table for that. It takes its shadow
    // tables along, but not a table that only has such a name.
    void drop_old(std::vector<debros::Statement> &last)
    {
        const char *sql =
            "SELECT name, type = 'view' FROM temp.pragma_table_list WHERE "
            "schema = 'main' AND name NOT GLOB 'sqlite_*' AND name NOT GLOB '_debros_*' "
            "AND name NOT GLOB ? ORDER BY type <> 'virtual'";
        for (const auto &row : target_.query({sql, {schema_.prefix + "*"}}).get()) {
            if (row[0].as<std::string>() == seals_table) {
                auto moves = hand_over_seals(schema_, target_);
                if (moves.empty()) {
                    continue;
                }
                last.insert(last.end(), moves.begin(), moves.end());
            }
            bool is_view = row[1].as<std::int64_t>() != 0;
            last.emplace_back((is_view ? "DROP VIEW " : "DROP TABLE IF EXISTS ") +
                              quoted_name(row[0].as<std::string>()));
        }
        last.emplace_back("PRAGMA user_version = 0");
        last.emplace_back("PRAGMA application_id = 0");
    }

    void copy_all()
    {
        std::vector<std::uint64_t> counts;
        for (const LoadTable &table : schema_.tables) {
            counts.push_back(std::stoull(source_.texts(table.source->count).at(0)));
        }
        Progress progress(
            "loading", std::accumulate(counts.begin(), counts.end(), std::uint64_t{0}));
        for (const LoadTable &table : schema_.tables) {
            std::uint64_t count = counts[made_++];
            send({debros::Statement(table.create)});
            settle();
            copy(table, progress);
            settle();
            check_count(table, count);
            loaded_.rows += table.source->kind != DBR_SOURCE_SHADOW ? count : 0;
            for (const std::string &index : table.indexes) {
                send({debros::Statement(index)});
                settle();
            }
        }
    }

    void check_count(const LoadTable &table, std::uint64_t wanted)
    {
        auto rows = target_.query("SELECT count(*) FROM " + quoted_name(table.staging))
                        .timeout(options_.timeout)
                        .get();
        auto found = static_cast<std::uint64_t>(rows[0][0].as<std::int64_t>());
        if (found != wanted) {
            throw Failure(exit_failed,
                          "the table " + std::string(table.source->name) + " has got " +
                              std::to_string(found) + " of the " + plural(wanted, "row") +
                              " of the file, so nothing was loaded: check the file with "
                              "PRAGMA integrity_check");
        }
    }

    void copy(const LoadTable &table, Progress &progress)
    {
        Cursor cursor = source_.query(std::string("SELECT ") + table.source->list +
                                      " FROM " + table.source->from);
        size_t columns = static_cast<size_t>(cursor.size());
        size_t rows = std::clamp<size_t>(max_params / columns, 1, max_rows);
        std::vector<debros::Value> values;
        std::vector<debros::Statement> batch;
        size_t bytes = 0;
        auto flush = [&] {
            if (!values.empty()) {
                batch.emplace_back(insert_rows(table, columns, values.size() / columns),
                                   std::move(values));
                values.clear();
                values.reserve(rows * columns);
            }
        };
        auto send_batch = [&] {
            flush();
            if (!batch.empty()) {
                send(std::exchange(batch, {}));
            }
            bytes = 0;
            progress.reach(copied_);
        };
        while (cursor.next()) {
            size_t size = 0;
            for (size_t i = 0; i < columns; i++) {
                values.push_back(cursor.value(static_cast<int>(i)));
                size += size_of(values.back());
            }
            bytes += size;
            copied_++;
            // The leader has to prepare each statement that has another number of rows.
            bool is_whole = values.size() == rows * columns;
            if (size > max_write / 2) { // it may not fit beside the others
                auto begin = values.end() - static_cast<std::ptrdiff_t>(columns);
                std::vector<debros::Value> row(std::make_move_iterator(begin),
                                               std::make_move_iterator(values.end()));
                values.erase(begin, values.end());
                send_batch();
                send_alone(table, std::move(row), size);
            } else if (bytes >= (is_whole ? max_bytes : 2 * max_bytes)) {
                send_batch();
            } else if (is_whole) {
                flush();
            }
        }
        send_batch();
    }

    // If one write cannot carry the row, its long values wait in a table, in pieces.
    void send_alone(const LoadTable &table, std::vector<debros::Value> row, size_t size)
    {
        std::string sql = insert_rows(table, row.size(), 1);
        if (sql.size() + size <= max_write) {
            send({debros::Statement(sql, std::move(row))});
            return;
        }
        has_pieces_ = true;
        send({debros::Statement("CREATE TABLE " + pieces_table() + "(bytes)")});
        settle();
        std::string list;
        std::vector<debros::Value> params;
        std::int64_t n_pieces = 0;
        for (debros::Value &value : row) {
            list += list.empty() ? "(" : ",";
            if (bytes_of(value).size() > max_inline) {
                list += send_pieces(value, n_pieces);
            } else {
                list += "?";
                params.push_back(std::move(value));
            }
        }
        settle();
        send({debros::Statement(table.insert + list + ")", std::move(params))});
        settle();
        send({debros::Statement("DROP TABLE " + pieces_table())});
        settle();
    }

    // Returns the expression that joins them again.
    std::string send_pieces(const debros::Value &value, std::int64_t &n_pieces)
    {
        std::string_view bytes = bytes_of(value);
        std::int64_t first = n_pieces + 1;
        for (size_t at = 0; at < bytes.size(); at += max_piece) {
            std::string_view piece = bytes.substr(at, max_piece);
            send({debros::Statement(
                "INSERT INTO " + pieces_table() + "(rowid, bytes) VALUES (?, ?)",
                {++n_pieces, debros::Blob{{piece.begin(), piece.end()}}})});
        }
        return "(SELECT CAST(group_concat(bytes, '') AS " +
               std::string(value.is<std::string>() ? "TEXT" : "BLOB") + ") FROM " +
               pieces_table() + " WHERE rowid BETWEEN " + std::to_string(first) +
               " AND " + std::to_string(n_pieces) + ")";
    }

    std::string pieces_table() const
    {
        return schema_.prefix + std::to_string(schema_.tables.size() + 1);
    }

    static std::string insert_rows(const LoadTable &table, size_t columns, size_t rows)
    {
        std::string row = "(?";
        for (size_t i = 1; i < columns; i++) {
            row += ",?";
        }
        row += ")";
        std::string sql = table.insert + row;
        for (size_t i = 1; i < rows; i++) {
            sql += "," + row;
        }
        return sql;
    }

    // Several transactions run at the same time; the first error is thrown.
    void send(std::vector<debros::Statement> batch)
    {
        std::uint64_t number = ++sent_;
        auto done = [this, number](const auto &result) {
            running_.erase(number);
            answered_ = number;
            has_written_ |= result || !dbr_outcome_is_refused(result.error().err(),
                                                              result.error().reason());
            if (!result && !error_) {
                error_ = result.error();
            }
        };
        auto canceler =
            target_.exec(std::move(batch)).timeout(options_.timeout).then(done);
        if (answered_ != number) { // otherwise it was refused at once
            running_[number] = canceler;
        }
        wait_for_fewer_than(in_flight);
        check();
    }

    // Ctrl-C cancels them, because an index can take any time.
    void wait_for_fewer_than(size_t count)
    {
        while (running_.size() >= count) {
            if (interrupted()) {
                for (auto &[number, canceler] : running_) {
                    canceler.cancel();
                }
            }
            pollfd answers{node_.event_fd(), POLLIN, 0};
            (void)::poll(&answers, 1, look_ms);
            node_.dispatch();
        }
    }

    void check() const
    {
        if (interrupted()) {
            throw Failure(exit_interrupted, "interrupted: nothing was loaded");
        }
        if (error_) {
            throw *error_;
        }
    }

    void settle()
    {
        wait_for_fewer_than(1);
        check();
    }

    // The user does not know these statements, so their numbers are left out of error
    // messages.
    std::vector<debros::Rows> exec_last(std::vector<debros::Statement> statements)
    {
        check();
        try {
            return target_.exec(std::move(statements)).timeout(options_.timeout).get();
        } catch (const debros::Error &error) {
            if (!dbr_outcome_is_refused(error.err(), error.reason())) {
                may_be_loaded_ = true;
                throw;
            }
            may_be_loaded_ = exit_code(error.err()) == exit_unavailable &&
                             error.err() != DEBROS_ENOSPC;
            std::string text = describe(error);
            if (text.find("may not be modified") != text.npos) {
                text += " (for such a full-text index, the leader needs version 0.9.2)";
            }
            size_t begin =
                text.compare(0, 10, "statement ") == 0 ? text.find(": ") : text.npos;
            throw Failure(exit_code(error.err()),
                          begin == text.npos ? text : text.substr(begin + 2));
        }
    }

    // 0: an old member does not tell it.
    std::int64_t number_of(const std::string &pragma)
    {
        auto rows = target_.query("PRAGMA " + pragma).wait();
        return rows && !rows->empty() ? (*rows)[0][0].as<std::int64_t>() : 0;
    }

    // Applications count their migrations in user_version.
    std::map<std::string, std::int64_t>
    numbers_at_risk(const std::vector<debros::Statement> &last)
    {
        std::map<std::string, std::int64_t> found;
        for (const std::string pragma : {"user_version", "application_id"}) {
            std::string begin = "PRAGMA " + pragma;
            auto sets = [&](const debros::Statement &one) {
                return same_name(one.sql.substr(0, begin.size()), begin);
            };
            if (!options_.replace && std::any_of(last.begin(), last.end(), sets)) {
                found[pragma] = number_of(pragma);
            }
        }
        return found;
    }

    void warn_of_changed_numbers(const std::map<std::string, std::int64_t> &before)
    {
        for (const auto &[pragma, number] : before) {
            if (number != 0 && number_of(pragma) != number) {
                std::cerr << "debros: warning: the file has changed " << pragma
                          << ". To undo that: PRAGMA " << pragma << " = " << number
                          << "\n";
            }
        }
    }

    void warn_of_rows_not_taken(std::int64_t taken) const
    {
        if (static_cast<std::uint64_t>(taken) != loaded_.rows) {
            std::cerr << "debros: warning: the table has taken " << taken << " of the "
                      << plural(loaded_.rows, "row")
                      << ": ON CONFLICT or a trigger has decided about the others\n";
        }
    }

    void finish()
    {
        std::vector<debros::Statement> last;
        // As in a restore: what a namespace has had can come back.
        bool allows_orphans = source_.is_backup() || options_.asked.allows_orphans;
        last.emplace_back(std::string(allows_orphans ? orphans_mark : "") +
                          "PRAGMA foreign_keys = OFF");
        if (options_.replace && has_streams(source_) && has_streams(target_)) {
            drop_streams(last, target_);
        }
        if (options_.replace) {
            drop_old(last);
        }
        for (const std::string &pragma : options_.asked.zeroed) {
            last.emplace_back("PRAGMA " + pragma + " = 0"); // a later value follows
        }
        last.insert(last.end(), schema_.last.begin(), schema_.last.end());
        if (has_marker_) { // it fails if the namespace was erased, and the keys with it
            last.emplace_back("DROP TABLE " + key_marker());
        }
        auto before = numbers_at_risk(last);
        auto results = exec_last(std::move(last));
        warn_of_changed_numbers(before);
        if (appends_) { // the INSERT follows the PRAGMA
            warn_of_rows_not_taken(results.at(1).rows_affected);
        }
        loaded_.tables = schema_.names.size();
        loaded_.index = results.empty() ? 0 : results[0].index;
    }

    // While a load may delete its keys again, it has this empty table.
    std::string key_marker() const
    {
        return schema_.prefix + "0";
    }

    bool has_table(const std::string &pattern)
    {
        const char *sql = "SELECT 1 FROM sqlite_schema WHERE name GLOB ? LIMIT 1";
        return !target_.query({sql, {pattern}}).get().empty();
    }

    // A rival that begins during the check changes the schema with its marker.
    void check_keys(KeyLoader &keys)
    {
        const char *markers = "_load_????????_0";
        std::int64_t before = number_of("schema_version");
        has_rivals_ = has_table(markers);
        keys.check();
        has_rivals_ |=
            before != 0 ? number_of("schema_version") != before : has_table(markers);
    }

    std::uint64_t copy_keys(KeyLoader &keys)
    {
        has_marker_ = true;
        send({debros::Statement("CREATE TABLE " + key_marker() + "(keys)")});
        settle();
        return keys.copy(has_rivals_);
    }

    bool drop_tables()
    {
        std::vector<debros::Statement> drops{"PRAGMA foreign_keys = OFF"};
        for (size_t i = 0; i < made_; i++) {
            drops.emplace_back("DROP TABLE IF EXISTS " +
                               quoted_name(schema_.tables[i].staging));
        }
        if (has_pieces_) {
            drops.emplace_back("DROP TABLE IF EXISTS " + pieces_table());
        }
        return made_ == 0 || target_.exec(std::move(drops)).timeout(no_deadline).wait();
    }

    void undo_keys(KeyLoader &keys)
    {
        if (!may_be_loaded_) {
            keys.undo([this] { return has_table(key_marker()); });
        }
        target_.exec("DROP TABLE IF EXISTS " + key_marker()).timeout(no_deadline).get();
    }

    void clean_up()
    {
        wait_for_fewer_than(1);
        bool is_dropped = drop_tables();
        try {
            if (keys_ && has_marker_) {
                undo_keys(*keys_);
            }
        } catch (const std::exception &) {
            is_dropped = false;
        }
        if (!is_dropped && has_written_) {
            warn("tables with the prefix " + schema_.prefix + " can remain: drop them");
        }
        if (keys_ && keys_->count_own() > 0) {
            warn(plural(keys_->count_own(), "key") +
                 " of the file may be written: the same load accepts them again");
        }
    }

    void warn(const std::string &what_remains) const
    {
        std::cerr << "debros: warning: " << what_remains << "\n";
        if (options_.has_remains != nullptr) {
            *options_.has_remains = true;
        }
    }

    debros::Node &node_;
    debros::Sql target_;
    debros::Streams streams_;
    Database &source_;
    LoadSchema schema_;
    LoadOptions options_;
    std::optional<KeyLoader> keys_;
    bool may_be_loaded_ = false; // the last transaction has no answer
    bool has_rivals_ = false;
    bool has_marker_ = false;
    bool has_pieces_ = false;
    bool has_written_ = false;
    Loaded loaded_;
    bool appends_ = false;     // the one table of the source exists
    std::uint64_t copied_ = 0; // rows, also of shadow tables
    size_t made_ = 0; // number of tables that may still have their temporary names
    std::uint64_t sent_ = 0;
    std::uint64_t answered_ = 0; // the number of the last answer
    std::map<std::uint64_t, debros::Canceler> running_; // by their numbers
    std::optional<debros::Error> error_;
};

} // namespace

Loaded load(debros::Node &node, const std::string &ns, Database &source,
            const LoadOptions &options)
{
    return Loader(node, ns, source, options).run();
}

} // namespace cli
