#include "shell/sql_connection.hpp"

#include "shell/run_sql.hpp"

#include <algorithm>

namespace cli
{
namespace
{

using session::Action;

session::Options shell_options()
{
    session::Options options;
    options.switches_keys_inside = true;
    options.savepoint_takes_lease = true;
    return options;
}

debros::Rows setting_of(const session::Step &end)
{
    debros::Rows rows;
    rows.columns = {end.column};
    rows.types = {""};
    rows.cells = {debros::Value(end.value)};
    rows.n_rows = 1;
    return rows;
}

} // namespace

SqlConnection::SqlConnection(Session &client, const Options &options)
    : client_(client), options_(options), machine_(shell_options())
{
}

std::vector<debros::Rows> SqlConnection::call(const session::Step &step)
{
    std::vector<debros::Statement> all(step.before.begin(), step.before.end());
    for (std::size_t i = 0; i < step.texts.size(); i++) {
        all.emplace_back(step.sql(i));
    }
    debros::Sql sql = client_.sql(options_.ns);
    switch (step.action) {
    case Action::tx_begin:
        tx_ = std::make_unique<debros::Tx>(
            sql.begin(static_cast<debros::TxMode>(step.flags)).get());
        return {};
    case Action::tx_run:
        return tx_->run(std::move(all), static_cast<debros::InsertId>(step.flags))
            .counters(step.counters)
            .get();
    case Action::tx_commit:
        return {tx_->commit_result().counters(step.counters).get()};
    case Action::exec:
        return sql.exec(std::move(all)).counters(step.counters).get();
    default:
        return {run_statement(client_, options_, all.at(0))};
    }
}

void SqlConnection::note_error(const session::Step &step, const debros::Error &error)
{
    bool is_open = tx_ && debros_tx_is_open(client_.node().handle(), tx_->id());
    session::Error own{error.err(), error.reason(), error.detail()};
    if (machine_.next(step, {own, error.statement(), is_open}).rolls_back) {
        tx_.reset();
    }
}

std::vector<debros::Rows> SqlConnection::drive(session::Step step)
{
    if (step.rolls_back) {
        tx_.reset();
    }
    if (step.error) {
        throw debros::Error(step.error.code, step.error.message, step.failed,
                            step.error.reason);
    }
    if (step.column != nullptr) {
        return {setting_of(step)};
    }
    std::vector<debros::Rows> results;
    while (step.action != Action::done) {
        try {
            results = call(step);
        } catch (const debros::Error &error) {
            note_error(step, error);
            throw;
        }
        auto n_before = std::min(step.before.size(), results.size());
        results.erase(results.begin(),
                      results.begin() + static_cast<std::ptrdiff_t>(n_before));
        session::Reply reply;
        for (const debros::Rows &rows : results) {
            reply.changes.push_back({rows.last_insert_id, rows.rows_affected});
        }
        results.resize(step.texts.size());
        step = machine_.next(step, reply);
    }
    return results;
}

std::vector<debros::Rows>
SqlConnection::run_each(const std::vector<session::SharedText> &texts)
{
    // A DROP may get its own setting for foreign keys, or need no call.
    auto is_special = [](const session::SharedText &text) {
        return text->kind != session::Kind::ordinary || text->verb == "DROP";
    };
    std::vector<debros::Rows> results;
    for (auto at = texts.begin(); at != texts.end();) {
        auto end = std::max(at + 1, std::find_if(at, texts.end(), is_special));
        for (auto &rows : drive(machine_.run_script({at, end}, DEBROS_TX_NO_INSERT_ID))) {
            results.push_back(std::move(rows));
        }
        at = end;
    }
    return results;
}

} // namespace cli
