/* Commands: what a request asks for that is not SQL, such as a key-value operation or a
 * step of a backup.
 *
 * A command travels in a debros_statement, so that it commits and is answered like SQL.
 * Its `sql` points into the table of commands, and this address gives the type. So no
 * text of a user is ever a command. On the wire and in old log entries a command has a
 * name in the place of the SQL text. Only the codec reads these names. */
#ifndef DBR_COMMAND_COMMAND_H
#define DBR_COMMAND_COMMAND_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "debros.h"

#define DBR_KV_KEY_MAX      1024u
#define DBR_KV_VALUE_MAX    (1u << 20)
#define DBR_KV_VERSION_SIZE 12u
#define DBR_KV_TTL_MAX      UINT64_C(3155760000000) /* ms; a hundred years */
#define DBR_KV_LIST_MAX     10000u                  /* keys of one answer */
#define DBR_KV_MANY         128u                    /* keys of DBR_CMD_KV_MANY */

/* The numbers are not on the wire. */
enum dbr_command_type {
    DBR_CMD_SQL,
    DBR_CMD_UNKNOWN,  /* a text that looks like the name of a command */
    DBR_CMD_TX,       /* the head of a step of an interactive transaction: tx.h */
    DBR_CMD_IMAGE,    /* the leader's entry gets all pages of the database */
    DBR_CMD_ERASE,    /* empties the database of a dropped namespace */
    DBR_CMD_RAW,      /* an INSERT of a restore into the tables of a search index */
    DBR_CMD_RESTORE,  /* an upload becomes the pages of the database */
    DBR_CMD_DESCRIBE, /* description.h */
    DBR_CMD_ARCHIVE,  /* archive.h */
    /* A result in parts: store/read/cursor.h. */
    DBR_CMD_ROWS_BEGIN,
    DBR_CMD_ROWS_NEXT,
    DBR_CMD_ROWS_KEEP,
    DBR_CMD_ROWS_END,
    DBR_CMD_ROWS_LEAVE,
    DBR_CMD_ROWS_SWEEP,
    /* store/backup/backup.h */
    DBR_CMD_BACKUP_BEGIN,
    DBR_CMD_BACKUP_COPY,
    DBR_CMD_BACKUP_READ,
    DBR_CMD_UPLOAD_BEGIN,
    DBR_CMD_UPLOAD_WRITE,
    DBR_CMD_BACKUP_END,
    /* streams.h */
    DBR_CMD_STREAM_APPEND,
    DBR_CMD_STREAM_TAKE,
    DBR_CMD_STREAM_ACK,
    DBR_CMD_STREAM_RETRY,
    DBR_CMD_STREAM_CREATE,
    DBR_CMD_STREAM_CONSUMER,
    DBR_CMD_STREAM_CAPTURE,
    DBR_CMD_STREAM_TRIM,
    DBR_CMD_STREAM_DROP,
    DBR_CMD_STREAM_READ,
    DBR_CMD_STREAM_TAKEN,
    DBR_CMD_STREAM_LOOK,
    DBR_CMD_STREAM_LIST,
    /* All from here on are key-value operations: db/kv.c. */
    DBR_CMD_KV_PUT,
    DBR_CMD_KV_CREATE,
    DBR_CMD_KV_CAS,
    DBR_CMD_KV_TAKE,
    DBR_CMD_KV_DELETE,
    DBR_CMD_KV_GET,
    DBR_CMD_KV_LIST,
    DBR_CMD_KV_MANY,
    DBR_CMD_KV_WATCH, /* sql/read/watch.h */
    DBR_CMD_KV_USAGE, /* bytes, tables and keys of the namespace */
    /* A reader uses these for a table of version 0.2, which has no deadlines. */
    DBR_CMD_KV_GET_PLAIN,
    DBR_CMD_KV_LIST_PLAIN,
    DBR_CMD_KV_MANY_PLAIN,
    DBR_CMD_KV_USAGE_PLAIN, /* there is no table of keys at all */
    DBR_CMD_KV_PUT_TTL,
    DBR_CMD_KV_CREATE_TTL,
    DBR_CMD_KV_CAS_TTL,
    DBR_CMD_KV_TOUCH,
    DBR_CMD_KV_CHECK,
    DBR_CMD_KV_ABSENT,
    DBR_CMD_KV_ADD,
    DBR_CMD_KV_CLEAR,
    DBR_CMD_KV_EXPIRE,
    DBR_COMMANDS
};

/* What a parameter is. Each kind has one type and its limits: see check.c. */
enum dbr_param {
    DBR_PARAM_NONE, /* behind the last one */
    DBR_PARAM_KEY,
    DBR_PARAM_VALUE,
    DBR_PARAM_VERSION,
    DBR_PARAM_TTL,
    DBR_PARAM_BOUND, /* of a range of keys */
    DBR_PARAM_COUNT, /* of keys */
    DBR_PARAM_NUMBER,
    DBR_PARAM_BYTES,
    DBR_PARAM_SQL,
    /* streams.c: texts, the payload, and numbers. */
    DBR_PARAM_STREAM,
    DBR_PARAM_CONSUMER,
    DBR_PARAM_RECEIPT,
    DBR_PARAM_LABEL,
    DBR_PARAM_PAYLOAD,
    DBR_PARAM_UNSIGNED,
    DBR_PARAM_TIME,
    DBR_PARAM_ACK_WAIT,
    DBR_PARAM_BATCH,
    DBR_PARAM_PENDING,
    /* These stand for all parameters from their place on. */
    DBR_PARAM_KEYS, /* DBR_KV_MANY of them; those that are not needed are NULL */
    DBR_PARAM_ANY   /* of the SQL that comes before them */
};

/* The least that a caller must be. */
enum dbr_command_right {
    DBR_FOR_READER,
    DBR_FOR_PUBLISHER,
    DBR_FOR_WRITER,
    DBR_FOR_ADMIN,
    DBR_FOR_MEMBER
};

#define DBR_COMMAND_PARAMS 6u

struct dbr_command {
    char name[16]; /* on the wire */
    enum dbr_command_right right;
    bool in_query;
    bool in_write;
    bool needs_clock; /* of the cluster: DBR_FEATURE_CLOCK */
    bool stores;      /* it gives a key a value */
    enum dbr_param params[DBR_COMMAND_PARAMS];
    unsigned may_be_null; /* bit i: parameter i */
    unsigned may_end;     /* bit i: parameter i and all behind it may be missing */
};

extern const struct dbr_command dbr_commands[DBR_COMMANDS];

/* The value of debros_statement.sql for a command. It is a constant. */
#define DBR_COMMAND(type) (dbr_commands[type].name)

/* The type of the statement with this `sql`. */
enum dbr_command_type dbr_command_type(const char *sql);

static inline const struct dbr_command *dbr_command_of(const debros_statement *statement)
{
    return &dbr_commands[dbr_command_type(statement->sql)];
}

static inline bool dbr_command_is(const debros_statement *statement,
                                  enum dbr_command_type type)
{
    return statement->sql == DBR_COMMAND(type);
}

static inline bool dbr_command_is_kv(enum dbr_command_type type)
{
    return type >= DBR_CMD_KV_PUT;
}

static inline bool dbr_command_is_rows(enum dbr_command_type type)
{
    return type >= DBR_CMD_ROWS_BEGIN && type <= DBR_CMD_ROWS_SWEEP;
}

static inline bool dbr_command_is_backup(enum dbr_command_type type)
{
    return type >= DBR_CMD_BACKUP_BEGIN && type <= DBR_CMD_BACKUP_END;
}

static inline bool dbr_command_is_stream(enum dbr_command_type type)
{
    return type >= DBR_CMD_STREAM_APPEND && type <= DBR_CMD_STREAM_LIST;
}

/* The place of the first parameter of this kind; SIZE_MAX: the command has none. */
size_t dbr_command_place(const struct dbr_command *command, enum dbr_param param);

/* For the codec: the command with this name on the wire, else DBR_CMD_SQL. The name of
 * DBR_CMD_RAW has the SQL behind it. */
enum dbr_command_type dbr_command_named(debros_bytes text);

#endif
