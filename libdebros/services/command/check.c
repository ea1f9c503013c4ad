#include "command/check.h"

#include "base/check.h"
#include "base/detail.h"
#include "command/description.h"
#include "command/streams.h"
#include "command/tx.h"

#define WRONG_TYPE  "a parameter has the wrong type"
#define WRONG_COUNT "the number of parameters is wrong"
#define LONG_KEY    "a key has at most 1,024 bytes"

static const enum debros_value_type types[] = {
    [DBR_PARAM_KEY] = DEBROS_BLOB,       [DBR_PARAM_VALUE] = DEBROS_BLOB,
    [DBR_PARAM_VERSION] = DEBROS_BLOB,   [DBR_PARAM_TTL] = DEBROS_INTEGER,
    [DBR_PARAM_BOUND] = DEBROS_BLOB,     [DBR_PARAM_COUNT] = DEBROS_INTEGER,
    [DBR_PARAM_NUMBER] = DEBROS_INTEGER, [DBR_PARAM_BYTES] = DEBROS_BLOB,
    [DBR_PARAM_SQL] = DEBROS_TEXT};

static const char *check_form(enum dbr_param param, const debros_value *value)
{
    dbr_assert(param != DBR_PARAM_NONE && param < DBR_COUNT(types));
    if (value->type != types[param]) {
        return WRONG_TYPE;
    }
    switch (param) {
    case DBR_PARAM_KEY:
        return value->as.bytes.len == 0 ? "the key is missing" : NULL;
    case DBR_PARAM_VERSION:
        return value->as.bytes.len != DBR_KV_VERSION_SIZE
                   ? "the version is not valid: use a version from get, put or list"
                   : NULL;
    case DBR_PARAM_TTL:
        return value->as.integer == 0 ? "the time to live is at least 1 ms" : NULL;
    default:
        return NULL;
    }
}

static const char *check_limit(enum dbr_param param, const debros_value *value)
{
    switch (param) {
    case DBR_PARAM_KEY:
        return value->as.bytes.len > DBR_KV_KEY_MAX ? LONG_KEY : NULL;
    case DBR_PARAM_BOUND: /* the end of a range comes after the longest key */
        return value->as.bytes.len > DBR_KV_KEY_MAX + 1 ? LONG_KEY : NULL;
    case DBR_PARAM_VALUE:
        return value->as.bytes.len > DBR_KV_VALUE_MAX
                   ? "a value has at most 1,048,576 bytes"
                   : NULL;
    case DBR_PARAM_TTL:
        return (uint64_t)value->as.integer > DBR_KV_TTL_MAX
                   ? "the time to live of a key is at most a hundred years"
                   : NULL;
    case DBR_PARAM_COUNT: /* a list asks for one more, to see whether it is complete */
        return (uint64_t)value->as.integer > DBR_KV_LIST_MAX + 1
                   ? "a list has at most 10,000 keys"
                   : NULL;
    case DBR_PARAM_SQL:
        return value->as.bytes.len > DBR_SQL_MAX_TEXT
                   ? "a statement is longer than 16 MiB"
                   : NULL;
    default:
        return NULL;
    }
}

static const char *check_param(enum dbr_param param, const debros_value *value, int *err)
{
    if (param >= DBR_PARAM_STREAM) {
        return dbr_stream_check(param, value, err);
    }
    const char *wrong = check_form(param, value);
    *err = wrong != NULL ? DEBROS_EINVAL : DEBROS_ELIMIT;
    return wrong != NULL ? wrong : check_limit(param, value);
}

static const char *check_keys(const debros_value *keys, size_t n, int *err)
{
    const char *wrong = n == DBR_KV_MANY ? NULL : WRONG_COUNT;
    *err = DEBROS_EINVAL;
    for (size_t i = 0; wrong == NULL && i < n; i++) {
        if (keys[i].type != DEBROS_NULL) {
            wrong = check_param(DBR_PARAM_KEY, &keys[i], err);
        }
    }
    return wrong;
}

const char *dbr_command_check(const debros_statement *statement, int *err)
{
    const struct dbr_command *command = dbr_command_of(statement);
    size_t i = 0;
    for (; i < DBR_COMMAND_PARAMS && command->params[i] != DBR_PARAM_NONE; i++) {
        enum dbr_param param = command->params[i];
        if (param == DBR_PARAM_ANY) {
            return NULL;
        }
        if (i == statement->n_params) {
            *err = DEBROS_EINVAL;
            return (command->may_end >> i & 1) != 0 ? NULL : WRONG_COUNT;
        }
        const debros_value *value = &statement->params[i];
        if (param == DBR_PARAM_KEYS) {
            return check_keys(value, statement->n_params - i, err);
        }
        bool is_left_out = value->type == DEBROS_NULL && (command->may_be_null >> i & 1);
        const char *wrong = is_left_out ? NULL : check_param(param, value, err);
        if (wrong != NULL) {
            return wrong;
        }
    }
    *err = DEBROS_EINVAL;
    return i == statement->n_params ? NULL : WRONG_COUNT;
}

const struct dbr_command *dbr_command_of_members(const debros_statement *statements,
                                                 size_t n)
{
    for (size_t i = 0; i < n; i++) {
        const struct dbr_command *command = dbr_command_of(&statements[i]);
        if (command->right == DBR_FOR_MEMBER) {
            return command;
        }
    }
    return NULL;
}

static int check_command(debros_detail *why, const debros_statement *statement,
                         bool is_query, bool is_restricted)
{
    const struct dbr_command *command = dbr_command_of(statement);
    int len = (int)strcspn(statement->sql, " \t\r\n");
    len = len < (int)sizeof(command->name) ? len : (int)sizeof(command->name);
    if (dbr_command_type(statement->sql) == DBR_CMD_UNKNOWN) {
        dbr_detail_set(why, DEBROS_ESQL,
                       "this member does not know the command %.*s: update it", len,
                       statement->sql);
        return dbr_detail_reason(why, DEBROS_REASON_OLD_VERSION, DEBROS_ESQL);
    }
    if (!(is_query ? command->in_query : command->in_write)) {
        return dbr_detail_set(why, DEBROS_EINVAL, "%.*s cannot be sent as a %s", len,
                              statement->sql, is_query ? "query" : "write");
    }
    if (command->right == DBR_FOR_ADMIN && is_restricted) {
        dbr_detail_set(why, DEBROS_EACCES, "%.*s needs the role admin", len,
                       statement->sql);
        return dbr_detail_reason(why, DEBROS_REASON_MISSING_ROLE, DEBROS_EACCES);
    }
    int err = 0;
    const char *wrong = dbr_command_check(statement, &err);
    return wrong == NULL
               ? 0
               : dbr_detail_set(why, err, "%.*s: %s", len, statement->sql, wrong);
}

bool dbr_sql_may_be_long(const struct dbr_sql_transaction *transaction)
{
    for (size_t i = 0; i < transaction->n_statements; i++) {
        enum dbr_command_type type = dbr_command_type(transaction->statements[i].sql);
        if (type != DBR_CMD_SQL && type != DBR_CMD_TX && type != DBR_CMD_RAW &&
            type != DBR_CMD_DESCRIBE && !dbr_command_is_stream(type)) {
            return transaction->n_statements == 1 &&
                   (type == DBR_CMD_KV_CLEAR || type == DBR_CMD_KV_EXPIRE ||
                    type == DBR_CMD_RESTORE);
        }
    }
    return true;
}

/* Several operations on keys cannot move to the long lane, and all namespaces wait for
 * them. So a tenant may send only what the API does. */
static int check_keys_of_tenant(debros_detail *why,
                                const struct dbr_sql_transaction *request)
{
    size_t n_keys = 0;
    size_t n_conditions = 0; /* a check and a delete are one operation of the API */
    bool clears = false;
    for (size_t i = 0; i < request->n_statements; i++) {
        enum dbr_command_type type = dbr_command_type(request->statements[i].sql);
        n_keys += dbr_command_is_kv(type);
        n_conditions += type == DBR_CMD_KV_DELETE && i > 0 &&
                        dbr_command_is(&request->statements[i - 1], DBR_CMD_KV_CHECK);
        clears = clears || type == DBR_CMD_KV_CLEAR;
    }
    if (n_keys != 0 && n_keys != request->n_statements) {
        return dbr_detail_set(why, DEBROS_EINVAL,
                              "keys and SQL cannot share a transaction: send them apart");
    }
    n_keys -= n_conditions;
    if (n_keys > (clears ? 1 : DBR_KV_MANY)) {
        return dbr_detail_set(why, DEBROS_ELIMIT,
                              "a transaction has %zu operations on keys: send at most "
                              "128, and a clear alone",
                              n_keys);
    }
    return 0;
}

int dbr_command_check_request(size_t *failed, debros_detail *why,
                              const struct dbr_sql_transaction *request, bool is_query)
{
    for (size_t i = 0; i < request->n_statements; i++) {
        const debros_statement *statement = &request->statements[i];
        if (dbr_command_type(statement->sql) == DBR_CMD_SQL) {
            continue;
        }
        bool describes =
            i + 1 == request->n_statements && dbr_description_ends_trial(request);
        int err = i > 0 && !describes && dbr_command_is(request->statements, DBR_CMD_TX)
                      ? dbr_detail_set(why, DEBROS_EINVAL, DBR_TX_ONLY_SQL)
                      : check_command(why, statement, is_query || describes,
                                      request->is_restricted);
        if (err != 0) {
            *failed = i + 1;
            return err;
        }
    }
    return request->n_statements > 1 && request->caller.kind == DBR_CALLER_TENANT
               ? check_keys_of_tenant(why, request)
               : 0;
}

bool dbr_command_has_keys(enum dbr_command_type type)
{
    return dbr_command_is_kv(type) && type != DBR_CMD_KV_USAGE &&
           dbr_commands[type].right != DBR_FOR_MEMBER;
}

bool dbr_command_has_sql(enum dbr_command_type type)
{
    return type == DBR_CMD_SQL || type == DBR_CMD_UNKNOWN ||
           dbr_command_is_stream(type) ||
           dbr_command_place(&dbr_commands[type], DBR_PARAM_SQL) != SIZE_MAX;
}
