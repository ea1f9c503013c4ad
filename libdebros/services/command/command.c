#include "command/command.h"

#include <string.h>

#define MARK '@' /* each name begins with it, and no SQL does */

#define KEY     DBR_PARAM_KEY
#define VALUE   DBR_PARAM_VALUE
#define VERSION DBR_PARAM_VERSION
#define TTL     DBR_PARAM_TTL
#define BOUND   DBR_PARAM_BOUND
#define COUNT   DBR_PARAM_COUNT
#define NUMBER  DBR_PARAM_NUMBER
#define BYTES   DBR_PARAM_BYTES
#define SQL     DBR_PARAM_SQL
#define KEYS    DBR_PARAM_KEYS
#define ANY     DBR_PARAM_ANY

#define STREAM   DBR_PARAM_STREAM
#define CONSUMER DBR_PARAM_CONSUMER
#define RECEIPT  DBR_PARAM_RECEIPT
#define LABEL    DBR_PARAM_LABEL
#define UNSIGNED DBR_PARAM_UNSIGNED
#define TIME     DBR_PARAM_TIME
#define BATCH    DBR_PARAM_BATCH

#define ADMIN   .right = DBR_FOR_ADMIN, .in_write = true
#define READ    .right = DBR_FOR_READER, .in_query = true
#define WRITE   .right = DBR_FOR_WRITER, .in_write = true
#define STORE   WRITE, .stores = true
#define CLOCKED .needs_clock = true

/* Released names and parameters never change. Members before 0.7 see by a "/" in the
 * name that a command needs the clock. */
const struct dbr_command dbr_commands[DBR_COMMANDS] = {
    [DBR_CMD_SQL] = {"", READ, .in_write = true, .params = {ANY}},
    [DBR_CMD_TX] = {"@tx", READ, .in_write = true, .params = {BYTES, SQL, ANY},
                    .may_end = 1u << 1},
    [DBR_CMD_IMAGE] = {"@image", DBR_FOR_MEMBER, .in_write = true},
    [DBR_CMD_ERASE] = {"@erase", DBR_FOR_MEMBER, .in_write = true},
    [DBR_CMD_RAW] = {"@raw ", DBR_FOR_ADMIN, .in_write = true, .params = {SQL, ANY}},
    [DBR_CMD_RESTORE] = {"@restore", DBR_FOR_ADMIN, .in_write = true, .params = {NUMBER}},
    [DBR_CMD_DESCRIBE] = {"@describe", READ, .params = {NUMBER, SQL}},
    [DBR_CMD_ARCHIVE] = {"@archive", DBR_FOR_ADMIN, .in_query = true, .params = {BYTES}},

    [DBR_CMD_ROWS_BEGIN] = {"@rows.begin", READ, .params = {NUMBER, SQL, ANY}},
    [DBR_CMD_ROWS_NEXT] = {"@rows.next", READ, .params = {NUMBER, NUMBER, NUMBER}},
    [DBR_CMD_ROWS_KEEP] = {"@rows.keep", READ, .params = {NUMBER}},
    [DBR_CMD_ROWS_END] = {"@rows.end", READ, .params = {NUMBER}},
    [DBR_CMD_ROWS_LEAVE] = {"@rows.leave", DBR_FOR_MEMBER, .in_query = true,
                            .params = {NUMBER}},
    [DBR_CMD_ROWS_SWEEP] = {"@rows.sweep", DBR_FOR_MEMBER, .in_query = true},

    [DBR_CMD_BACKUP_BEGIN] = {"@backup.begin", READ},
    [DBR_CMD_BACKUP_COPY] = {"@backup.copy", READ, .params = {NUMBER}},
    [DBR_CMD_BACKUP_READ] = {"@backup.read", READ, .params = {NUMBER, NUMBER, NUMBER}},
    [DBR_CMD_UPLOAD_BEGIN] = {"@upload.begin", DBR_FOR_ADMIN, .in_query = true,
                              .params = {BYTES}},
    [DBR_CMD_UPLOAD_WRITE] = {"@upload.write", DBR_FOR_ADMIN, .in_query = true,
                              .params = {NUMBER, NUMBER, BYTES}},
    [DBR_CMD_BACKUP_END] = {"@backup.end", READ, .params = {NUMBER}},

    [DBR_CMD_STREAM_APPEND] = {"@stream.append", DBR_FOR_PUBLISHER, .in_write = true,
                               .params = {STREAM, LABEL, LABEL, DBR_PARAM_PAYLOAD},
                               .may_be_null = 1u << 2},
    [DBR_CMD_STREAM_TAKE] = {"@stream.take", WRITE,
                             .params = {STREAM, CONSUMER, UNSIGNED, BATCH}},
    [DBR_CMD_STREAM_ACK] = {"@stream.ack", WRITE, .params = {RECEIPT}},
    [DBR_CMD_STREAM_RETRY] = {"@stream.retry", WRITE, .params = {RECEIPT, TIME}},
    [DBR_CMD_STREAM_CREATE] = {"@stream.create", ADMIN,
                               .params = {STREAM, TIME, UNSIGNED},
                               .may_be_null = ~0u << 1},
    [DBR_CMD_STREAM_CONSUMER] = {"@consumer", ADMIN,
                                 .params = {STREAM, CONSUMER, UNSIGNED,
                                            DBR_PARAM_ACK_WAIT, UNSIGNED,
                                            DBR_PARAM_PENDING},
                                 .may_be_null = ~0u << 2},
    [DBR_CMD_STREAM_CAPTURE] = {"@stream.capture", ADMIN,
                                .params = {STREAM, LABEL, UNSIGNED}},
    [DBR_CMD_STREAM_TRIM] = {"@stream.trim", ADMIN, .params = {STREAM, TIME},
                             .may_be_null = 1u << 1},
    [DBR_CMD_STREAM_DROP] = {"@stream.drop", ADMIN, .params = {STREAM, CONSUMER},
                             .may_be_null = 1u << 1},
    [DBR_CMD_STREAM_READ] = {"@stream.read", READ,
                             .params = {STREAM, UNSIGNED, BATCH, UNSIGNED}},
    [DBR_CMD_STREAM_TAKEN] = {"@stream.taken", READ,
                              .params = {STREAM, CONSUMER, UNSIGNED, BATCH, UNSIGNED}},
    [DBR_CMD_STREAM_LOOK] = {"@stream.look", READ, .params = {STREAM, CONSUMER}},
    [DBR_CMD_STREAM_LIST] = {"@stream.list", READ, .params = {STREAM}, .may_be_null = 1u},

    [DBR_CMD_KV_PUT] = {"@kv.put", STORE, .params = {KEY, VALUE}},
    [DBR_CMD_KV_CREATE] = {"@kv.create", STORE, .params = {KEY, VALUE}},
    [DBR_CMD_KV_CAS] = {"@kv.cas", STORE, .params = {KEY, VALUE, VERSION}},
    [DBR_CMD_KV_TAKE] = {"@kv.take", WRITE, .params = {KEY}},
    [DBR_CMD_KV_DELETE] = {"@kv.delete", WRITE, .params = {KEY}},
    [DBR_CMD_KV_GET] = {"@kv.get", READ, .in_write = true, .params = {KEY}},
    /* The prefix, the key before the first, the end, how many, and whether with values.
     * A negative number there gives the size instead of a value that is longer. */
    [DBR_CMD_KV_LIST] = {"@kv.list", READ,
                         .params = {BOUND, BOUND, BOUND, COUNT, NUMBER}},
    [DBR_CMD_KV_MANY] = {"@kv.many", READ, .params = {KEYS}},
    [DBR_CMD_KV_WATCH] = {"@kv.watch", READ,
                          .params = {BOUND, NUMBER, BYTES, NUMBER, NUMBER, BYTES},
                          .may_end = 1u << 5},
    [DBR_CMD_KV_USAGE] = {"@kv.usage", READ},
    [DBR_CMD_KV_GET_PLAIN] = {"@kv-get", DBR_FOR_MEMBER},
    [DBR_CMD_KV_LIST_PLAIN] = {"@kv-list", DBR_FOR_MEMBER},
    [DBR_CMD_KV_MANY_PLAIN] = {"@kv-many", DBR_FOR_MEMBER},
    [DBR_CMD_KV_USAGE_PLAIN] = {"@kv-usage", DBR_FOR_MEMBER},
    [DBR_CMD_KV_PUT_TTL] = {"@kv/put", STORE, CLOCKED, .params = {KEY, VALUE, TTL}},
    [DBR_CMD_KV_CREATE_TTL] = {"@kv/create", STORE, CLOCKED, .params = {KEY, VALUE, TTL}},
    [DBR_CMD_KV_CAS_TTL] = {"@kv/cas", STORE, CLOCKED,
                            .params = {KEY, VALUE, TTL, VERSION}},
    [DBR_CMD_KV_TOUCH] = {"@kv/touch", WRITE, CLOCKED, .params = {KEY, TTL, VERSION},
                          .may_be_null = 1u << 1 | 1u << 2},
    [DBR_CMD_KV_CHECK] = {"@kv/check", WRITE, CLOCKED, .params = {KEY, VERSION}},
    [DBR_CMD_KV_ABSENT] = {"@kv/absent", WRITE, CLOCKED, .params = {KEY}},
    [DBR_CMD_KV_ADD] = {"@kv/add", STORE, CLOCKED, .params = {KEY, NUMBER}},
    [DBR_CMD_KV_CLEAR] = {"@kv/clear", WRITE, CLOCKED, .params = {BOUND, BOUND, COUNT}},
    [DBR_CMD_KV_EXPIRE] = {"@kv/expire", DBR_FOR_MEMBER, .in_write = true, CLOCKED,
                           .params = {NUMBER, COUNT}},
};

enum dbr_command_type dbr_command_type(const char *sql)
{
    uintptr_t offset = (uintptr_t)sql - (uintptr_t)dbr_commands;
    if (offset < sizeof(dbr_commands)) {
        return (enum dbr_command_type)(offset / sizeof(dbr_commands[0]));
    }
    return sql[0] == MARK ? DBR_CMD_UNKNOWN : DBR_CMD_SQL;
}

size_t dbr_command_place(const struct dbr_command *command, enum dbr_param param)
{
    for (size_t i = 0; i < DBR_COMMAND_PARAMS; i++) {
        if (command->params[i] == param) {
            return i;
        }
    }
    return SIZE_MAX;
}

enum dbr_command_type dbr_command_named(debros_bytes text)
{
    if (text.len == 0 || text.data[0] != MARK) {
        return DBR_CMD_SQL;
    }
    /* Backwards, because most are key-value operations. */
    for (int type = DBR_COMMANDS - 1; type > DBR_CMD_UNKNOWN; type--) {
        const char *name = DBR_COMMAND(type);
        size_t len = type == DBR_CMD_RAW ? strlen(name) : text.len;
        if (len <= text.len && len < sizeof(dbr_commands[0].name) && name[len] == '\0' &&
            name[len - 1] != '\0' && memcmp(text.data, name, len) == 0) {
            return (enum dbr_command_type)type;
        }
    }
    return DBR_CMD_SQL;
}
