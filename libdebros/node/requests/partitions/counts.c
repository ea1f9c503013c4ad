#include "requests/partitions/counts.h"

#include "access/access.h"
#include "access/partitions.h"
#include "base/alloc.h"
#include "command/check.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"

struct dbr_partition_count {
    UT_hash_handle hh; /* by name */
    char name[DBR_PARTITION_NAME_SIZE];
    uint32_t count;
    uint64_t last_old; /* the token of the last write with another count; 0: none */
    struct dbr_list held;
};

/* A caller can send any command as SQL. A wrong one goes to the member, which refuses it.
 */
bool dbr_partitions_concern(const struct dbr_request *request)
{
    const debros_statement *first = request->statements;
    if (request->n_statements == 0 || request->describes ||
        request->type == DBR_REQUEST_STREAM ||
        !dbr_command_has_keys(dbr_command_type(first->sql))) {
        return false;
    }
    const struct dbr_command *command = dbr_command_of(first);
    int err = 0;
    return (request->type == DBR_REQUEST_EXEC ? command->in_write : command->in_query) &&
           dbr_command_check(first, &err) == NULL;
}

static debros_bytes name_of(const struct dbr_operation *op)
{
    return dbr_partition_parent(dbr_bytes_str(op->request->ns));
}

static struct dbr_partition_count *find(const struct dbr_core *core,
                                        const struct dbr_operation *op)
{
    struct dbr_partition_count *known = NULL;
    if (core->partition_counts != NULL) {
        debros_bytes name = name_of(op);
        HASH_FIND(hh, core->partition_counts, name.data, name.len, known);
    }
    return known;
}

uint32_t dbr_partition_count(const struct dbr_core *core, const struct dbr_operation *op)
{
    const struct dbr_partition_count *known = find(core, op);
    if (known != NULL) {
        return known->count;
    }
    const struct dbr_access_namespace *ns =
        core->access->has_partitions ? dbr_access_namespace(core->access, name_of(op))
                                     : NULL;
    return ns != NULL && ns->created != 0 ? ns->partitions : 0;
}

/* NULL: there is no room. The next request is then refused once more. */
static struct dbr_partition_count *add(struct dbr_core *core, debros_bytes name)
{
    struct dbr_partition_count *known = core->partition_counts;
    if (HASH_COUNT(core->partition_counts) == DBR_PARTITION_COUNTS_MAX) {
        if (known->last_old != 0) {
            return NULL;
        }
        HASH_DELETE(hh, core->partition_counts, known);
        dbr_free(known);
    }
    known = dbr_calloc(1, sizeof(*known));
    if (known == NULL) {
        return NULL;
    }
    memcpy(known->name, name.data, name.len);
    dbr_list_init(&known->held);
    HASH_ADD_KEYPTR(hh, core->partition_counts, known->name, name.len, known);
    if (!dbr_hash_added(known)) {
        dbr_free(known);
        return NULL;
    }
    return known;
}

static uint64_t find_last_old(const struct dbr_core *core,
                              const struct dbr_partition_count *known,
                              const struct dbr_operation *answered)
{
    uint64_t token = 0;
    for (const struct dbr_operation *op = core->operations->table; op != NULL;
         op = op->hh.next) {
        if (op != answered && op->kind == DBR_OPERATION_REQUEST &&
            op->state == DBR_OPERATION_IN_SQL && op->request->type == DBR_REQUEST_EXEC &&
            op->partitions != known->count && dbr_partitions_concern(op->request) &&
            dbr_bytes_equal(name_of(op), dbr_bytes_str(known->name))) {
            token = op->token;
        }
    }
    return token;
}

void dbr_partition_count_learn(struct dbr_core *core, const struct dbr_operation *op,
                               uint32_t count)
{
    struct dbr_partition_count *known = find(core, op);
    if (known != NULL && known->count == count) {
        return;
    }
    known = known != NULL ? known : add(core, name_of(op));
    if (known != NULL) {
        known->count = count;
        known->last_old = find_last_old(core, known, op);
    }
}

bool dbr_partition_count_holds(struct dbr_core *core, struct dbr_operation *op)
{
    struct dbr_partition_count *known = find(core, op);
    if (known == NULL || known->last_old == 0) {
        return false;
    }
    op->state = DBR_OPERATION_HELD;
    dbr_list_init(&op->held);
    dbr_list_push_back(&known->held, &op->held);
    return true;
}

void dbr_partition_count_release(struct dbr_list *released, struct dbr_core *core,
                                 const struct dbr_operation *op)
{
    struct dbr_partition_count *known = find(core, op);
    if (known != NULL && known->last_old == op->token) {
        known->last_old = find_last_old(core, known, op);
    }
    while (known != NULL && known->last_old == 0 && !dbr_list_is_empty(&known->held)) {
        dbr_list_push_back(released, dbr_list_pop_front(&known->held));
    }
}

void dbr_partition_counts_finish(struct dbr_core *core)
{
    struct dbr_partition_count *known = core->partition_counts;
    HASH_CLEAR(hh, core->partition_counts);
    while (known != NULL) {
        struct dbr_partition_count *next = known->hh.next;
        dbr_free(known);
        known = next;
    }
}
