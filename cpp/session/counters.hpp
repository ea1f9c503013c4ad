// last_insert_rowid(), changes() and total_changes(): SQLite keeps their results for each
// connection, but the cluster only for one transaction. db/functions/counters.h of the
// library says how they travel.
#pragma once
#include "session/text.hpp"

#include <debros.h>

#include <cstdint>
#include <string>

namespace session
{

constexpr const char *unknown_id =
    "last_insert_rowid() is not known after this rollback or leader change: read it in "
    "the transaction of its row";

struct Counters {
    std::int64_t last_insert_id = 0;
    std::int64_t changes = 0;
    std::int64_t total_changes = 0;
    // False after the rollback of DEBROS_TX_NO_INSERT_ID, by a leader before 0.9.5; and
    // after some DEBROS_COUNTERS_LOST, which can also set `mixes_changes`.
    bool knows_id = true;
    bool knows_total = true; // false after DEBROS_COUNTERS_LOST
    // Writes have overlapped, so nobody knows which one a caller means. Then a call
    // stays as it is, and the library refuses it unless its transaction has the answer.
    bool mixes_ids = false;
    bool mixes_changes = false;

    // Takes DEBROS_COUNTERS_KNOWN.
    void add(const debros_counters &transaction);

    // Without them, the results tell most of it. 0: no row was inserted.
    void note_id(std::int64_t id)
    {
        last_insert_id = id != 0 ? id : last_insert_id;
        knows_id |= id != 0;
        mixes_ids &= id == 0;
    }
    // After an INSERT, UPDATE or DELETE.
    void note(std::int64_t id, std::int64_t rows)
    {
        note_id(id);
        changes = rows;
        mixes_changes = false;
        total_changes += rows;
    }
};

// What the statements before have done in the same transaction.
struct Earlier {
    bool inserts = false;
    bool writes = false;

    void note(const Text &text)
    {
        inserts |= text.may_insert();
        writes |= text.changes_rows();
    }
};

// The comment that gives the leader the counters from before the transaction.
std::string mark_of(const Counters &counters, bool is_autocommit, bool shows_id);
// Whether the leader needs that comment before this statement runs.
bool needs_mark(const Text &text);

// Replaces the calls by expressions for readers and old leaders, which ignore the mark.
// The columns of the result keep their names.
std::string fill_counters(const Text &text, const Counters &counters, Earlier earlier);

} // namespace session
