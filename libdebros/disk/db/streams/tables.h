/* The tables of streams. They are ordinary tables, so an admin's statements can make them
 * again from a backup. A table is ours if it has one of these names, and the mark in its
 * CREATE. The first stream brings the common tables, and the last one takes them away.
 *
 * A stream is live when its trigger and the common tables exist. A restore makes triggers
 * last, so no rule of streams applies to its rows. */
#ifndef DBR_DB_STREAMS_TABLES_H
#define DBR_DB_STREAMS_TABLES_H

#define DBR_STREAMS_MARK "/*debros:stream*/"

/* An earlier version would take these tables, and keep none of their rules. So a restore
 * first acknowledges this receipt, which no take gives. It is stale if streams work. */
#define DBR_STREAMS_PROBE "0-0-0"
#define DBR_STREAMS_NOT_RESTORED                                                         \
    "the file has streams, and a member is too old for them: update all members first"

/* The name of the stream follows. */
#define DBR_STREAM_TABLE   "debros_stream_"
#define DBR_STREAM_INDEX   "debros_ids_"
#define DBR_STREAM_TRIGGER "debros_append_"

/* For a row of sqlite_schema: it is one of our tables or triggers. */
#define DBR_STREAMS_IS_MARKED                                                            \
    "(name GLOB 'debros_*' AND instr(sql, '" DBR_STREAMS_MARK "'))"

/* Whether `column` names one of these. Other names need no look at the schema. */
#define DBR_STREAMS_HAVE(column)                                                         \
    "(substr(" column ", 1, 7) IS 'debros_' AND " column " IN (SELECT name FROM "        \
    "main.sqlite_schema WHERE " DBR_STREAMS_IS_MARKED "))"

/* `last` is the newest message that a consumer has got, and `pending` counts its rows of
 * debros_pending. None of them is due before `due_ms`. `gap` counts lost messages, until
 * the next message that is taken tells of them. debros_ack is empty between
 * statements. */
#define DBR_STREAMS_SCHEMA                                                               \
    "CREATE TABLE main.debros_streams(" DBR_STREAMS_MARK "name TEXT PRIMARY KEY, "       \
    "keep_ms INTEGER NOT NULL, max_messages INTEGER NOT NULL) WITHOUT ROWID;"            \
    "CREATE TABLE main.debros_consumers(" DBR_STREAMS_MARK "id INTEGER PRIMARY KEY, "    \
    "stream TEXT NOT NULL, name TEXT NOT NULL, ack_wait_ms INTEGER NOT NULL, "           \
    "attempts INTEGER NOT NULL, max_pending INTEGER NOT NULL, last INTEGER NOT NULL, "   \
    "pending INTEGER NOT NULL, due_ms INTEGER NOT NULL, gap INTEGER NOT NULL, "          \
    "UNIQUE(stream, name));"                                                             \
    "CREATE TABLE main.debros_pending(" DBR_STREAMS_MARK "consumer INTEGER, "            \
    "seq INTEGER, take INTEGER NOT NULL, attempt INTEGER NOT NULL, "                     \
    "due_ms INTEGER NOT NULL, gap INTEGER NOT NULL, PRIMARY KEY(consumer, seq)) "        \
    "WITHOUT ROWID;"                                                                     \
    "CREATE TABLE main.debros_captures(" DBR_STREAMS_MARK "stream TEXT, "                \
    "name TEXT COLLATE NOCASE, PRIMARY KEY(stream, name)) WITHOUT "                      \
    "ROWID;" DBR_STREAMS_ACK_SCHEMA
#define DBR_STREAMS_ACK_SCHEMA "CREATE TABLE main.debros_ack(" DBR_STREAMS_MARK "receipt)"

/* A row of debros_streams with this name is no stream. It has the position of the last
 * deleted message: the time in keep_ms, and the number in max_messages. A reader can
 * stand there without a gap, and only the time tells its history. A leader of 0.10.0 does
 * not renew the row, so compare the number. */
#define DBR_STREAM_TRIMMED "'$:trimmed'"

/* Nor is a row with this name and the id of a consumer. Its keep_ms is about the time at
 * which due times were last set. max_messages is how far they have fallen with the clock.
 * A leader before 0.10.27 ignores the row. */
#define DBR_STREAM_CLOCK "'clock:' || "

/* With some indexes, db/functions/dates.c would refuse the argument 'now'. */
#define DBR_STREAM_NOW "CAST((julianday() - 2440587.5) * 86400000 + 0.5 AS INTEGER)"

/* Each $ stands for the name of the stream. In a BEFORE trigger, a rowid that SQLite has
 * yet to choose is -1. The trigger also keeps OR REPLACE from deleting a message. A
 * time in the future would stop the retention of all later messages. An empty id is
 * none, as readers get it. */
#define DBR_STREAM_SCHEMA                                                                \
    "CREATE TABLE main.debros_stream_$(" DBR_STREAMS_MARK                                \
    "seq INTEGER PRIMARY KEY CHECK(seq > 0), time_ms INTEGER NOT NULL DEFAULT "          \
    "(" DBR_STREAM_NOW ") "                                                              \
    "CHECK(typeof(time_ms) = 'integer' AND time_ms >= 0), "                              \
    "topic TEXT NOT NULL DEFAULT '' CHECK(length(CAST(topic AS BLOB)) <= 1024) "         \
    "CHECK(NOT instr(CAST(topic AS BLOB), x'00')), "                                     \
    "id TEXT CHECK(length(CAST(id AS BLOB)) <= 1024) "                                   \
    "CHECK(NOT instr(CAST(id AS BLOB), x'00')), "                                        \
    "payload TEXT NOT NULL CHECK(length(CAST(payload AS BLOB)) <= 1048576));"            \
    "CREATE UNIQUE INDEX main.debros_ids_$ ON debros_stream_$(id) WHERE id <> '';"       \
    "CREATE TRIGGER main.debros_append_$ BEFORE INSERT ON debros_stream_$ "              \
    "WHEN NEW.seq <> -1 OR NEW.id IS NOT NULL OR NEW.time_ms <> " DBR_STREAM_NOW         \
    " BEGIN " DBR_STREAMS_MARK                                                           \
    "SELECT RAISE(ABORT, 'a message gets the time of the leader: leave out time_ms') "   \
    "WHERE NEW.time_ms <> " DBR_STREAM_NOW "; "                                          \
    "SELECT RAISE(ABORT, 'a message gets the next number: leave out seq') "              \
    "WHERE NEW.seq NOT IN (-1, (SELECT ifnull(max(seq), 0) + 1 FROM debros_stream_$)); " \
    "SELECT RAISE(IGNORE) FROM debros_stream_$ WHERE id = NEW.id AND id <> ''; END"

#endif
