#include "requests/partitions/partitions.h"

#include "cluster/commands.h"
#include "command/check.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "requests/partitions/counts.h"

#define REROUTES_MAX 4U /* replicas that are behind can disagree about the count */
#define SEVERAL      UINT32_MAX

static bool names_partition(const struct dbr_request *request)
{
    return strchr(request->ns, DBR_PARTITION_MARK) != NULL;
}

bool dbr_partitions_allow_name(const struct dbr_request *request)
{
    char parent[DBR_PARTITION_NAME_SIZE] = "";
    uint32_t number = 0;
    if (dbr_namespace_is_valid(request->ns)) {
        return true;
    }
    debros_bytes name = dbr_bytes_str(request->ns);
    if (!dbr_partition_number(&number, name) || request->n_statements == 0 ||
        dbr_command_has_sql(dbr_command_type(request->statements->sql))) {
        return false;
    }
    memcpy(parent, name.data, dbr_partition_parent(name).len);
    return dbr_namespace_is_valid(parent);
}

/* ---- The choice -------------------------------------------------------------------- */

static uint32_t of_range(debros_bytes start, bool is_one_key, uint32_t count)
{
    return is_one_key || dbr_partition_has_one_prefix(start)
               ? dbr_partition_of(start, count)
               : SEVERAL;
}

/* As debros_kv_exists() asks for it. */
static bool lists_one_key(const debros_statement *list)
{
    debros_bytes start = list->params[0].as.bytes;
    debros_bytes end = list->params[2].as.bytes;
    return end.len == start.len + 1 && end.data[start.len] == 0 &&
           dbr_bytes_equal(start, dbr_bytes(end.data, start.len));
}

static uint32_t of_keys(const debros_statement *many, uint32_t count)
{
    uint32_t first = 0;
    for (size_t i = 0; i < many->n_params && many->params[i].type == DEBROS_BLOB; i++) {
        uint32_t number = dbr_partition_of(many->params[i].as.bytes, count);
        if (i > 0 && number != first) {
            return SEVERAL;
        }
        first = number;
    }
    return first;
}

/* A transaction goes by its first key. The member refuses it if it has other prefixes. */
static uint32_t number_of(const struct dbr_request *request, uint32_t count)
{
    const debros_statement *first = request->statements;
    if (request->type == DBR_REQUEST_WATCH) {
        return of_range(request->watch->key, request->watch->exact, count);
    }
    switch (dbr_command_type(first->sql)) {
    case DBR_CMD_KV_LIST:
        return of_range(first->params->as.bytes, lists_one_key(first), count);
    case DBR_CMD_KV_CLEAR:
        return of_range(first->params->as.bytes, request->n_statements > 1, count);
    case DBR_CMD_KV_MANY:
        return of_keys(first, count);
    default:
        return dbr_partition_of(first->params->as.bytes, count);
    }
}

const char *dbr_partitions_choose(char name[DBR_PARTITION_NAME_SIZE],
                                  const struct dbr_request *request, uint32_t count)
{
    if (count == 0 || names_partition(request)) {
        return request->ns;
    }
    uint32_t number = number_of(request, count);
    return number == SEVERAL
               ? NULL
               : dbr_partition_name(name, dbr_bytes_str(request->ns), number);
}

enum debros_level dbr_partitions_level(const struct dbr_request *request)
{
    return request->min_index != 0 && request->level != DEBROS_STRONG
               ? DEBROS_LINEARIZABLE
               : request->level;
}

/* ---- Answers ----------------------------------------------------------------------- */

static bool take_count(struct dbr_core *core, struct dbr_operation *op,
                       struct dbr_sql_reply *reply)
{
    const char *ns = op->request->ns;
    uint32_t count = reply->partitions;
    if (!dbr_partitions_are_valid(count) ||
        dbr_partition_parent(dbr_bytes_str(ns)).len > DBR_PARENT_NAME_MAX) {
        return false;
    }
    dbr_partition_count_learn(core, op, count);
    /* It may be the same namespace, after an undrop. A write that was sent twice may have
     * run there, and must not run again with a new key. */
    if (count == op->missing_partitions) {
        dbr_sql_reply_fail(reply, DEBROS_ENOTFOUND, "there was no namespace '%s'", ns);
        reply->reason = DEBROS_REASON_NO_SUCH_NAMESPACE;
        return false;
    }
    op->partitions = count;
    return true;
}

/* The partition is gone. Only its parent knows whether the name has another count now. */
static bool forget_count(struct dbr_core *core, struct dbr_operation *op)
{
    if (dbr_partition_count(core, op) == op->partitions) {
        dbr_partition_count_learn(core, op, 0);
    }
    op->missing_partitions = op->partitions;
    op->partitions = 0;
    return true;
}

bool dbr_partitions_reroute(struct dbr_core *core, struct dbr_operation *op,
                            struct dbr_sql_reply *reply)
{
    bool has_count = reply->status == DEBROS_ESTATE && reply->partitions != 0;
    bool is_missing = reply->status == DEBROS_ENOTFOUND && op->partitions != 0 &&
                      reply->reason == DEBROS_REASON_NO_SUCH_NAMESPACE &&
                      !names_partition(op->request);
    if (!has_count && !is_missing) {
        return false;
    }
    if (op->reroutes++ == REROUTES_MAX) {
        dbr_sql_reply_fail(
            reply, DEBROS_EBUSY,
            "the members disagree about the partitions of '%s', because it "
            "was just created again: try again",
            op->request->ns);
        return false;
    }
    return has_count ? take_count(core, op, reply) : forget_count(core, op);
}
