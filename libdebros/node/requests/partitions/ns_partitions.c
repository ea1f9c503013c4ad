#include "requests/partitions/ns_partitions.h"

#include "access/partitions.h"
#include "base/reader.h"
#include "cluster/listings.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "requests/partitions/fan_out.h"

enum { SIZE, TABLES, KEYS, N_USAGE }; /* the columns of DBR_CMD_KV_USAGE */

bool dbr_ns_partitions_are_possible(struct dbr_core *core, struct dbr_operation *op,
                                    dbr_time now)
{
    const struct dbr_request *r = op->request;
    const char *wrong = NULL;
    if (r->partitions != 0 && !dbr_partitions_are_valid(r->partitions)) {
        wrong = "the number of partitions must be 2, 4, 8, 16, 32, 64, 128 or 256";
    } else if (r->partitions != 0 && strlen(r->target) > DBR_PARENT_NAME_MAX) {
        wrong = "the name of a namespace with partitions has at most 59 characters: use "
                "a shorter one";
    }
    if (wrong != NULL) {
        dbr_operation_done(core, op, DEBROS_EINVAL, wrong, now);
    }
    return wrong == NULL;
}

static struct dbr_fan *plan(struct dbr_core *core, struct dbr_operation *op, size_t count,
                            enum dbr_command_type command, dbr_time now)
{
    struct dbr_fan *fan = dbr_fan_create(core, op, op->request->target, (uint32_t)count,
                                         dbr_operation_resume, now);
    for (uint32_t i = 0; fan != NULL && i < count; i++) {
        fan->parts[i].statement.sql = DBR_COMMAND(command);
        fan->is_internal = true;
    }
    return fan;
}

static void succeed(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    dbr_fan_end(core, op, dbr_sql_reply_create(), now);
}

void dbr_ns_partitions_wait(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    if (plan(core, op, op->request->partitions, DBR_CMD_KV_USAGE, now) != NULL) {
        dbr_fan_run(core, op, succeed, now);
    }
}

void dbr_ns_partitions_erase(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now)
{
    const struct dbr_sql_reply *reply = op->request->sql;
    const debros_result *groups = reply->results;
    size_t count = reply->n_results == 1 && groups->n_columns == 1 && groups->n_rows > 0
                       ? groups->n_rows - 1
                       : SIZE_MAX;
    if (count != 0 && !dbr_partitions_are_valid(count)) {
        dbr_operation_done(core, op, DEBROS_EPROTO, "the leader's answer is malformed",
                           now);
        return;
    }
    op->request->group = (uint32_t)groups->cells[count].as.integer;
    if (count == 0) {
        dbr_operation_resume(core, op, dbr_sql_reply_create(), now);
        return;
    }
    struct dbr_fan *fan = plan(core, op, count, DBR_CMD_ERASE, now);
    if (fan == NULL) {
        return;
    }
    fan->writes = true;
    for (uint32_t i = 0; i < fan->count; i++) {
        fan->parts[i].group = (uint32_t)groups->cells[i].as.integer;
    }
    dbr_fan_run(core, op, succeed, now);
}

/* ---- Show -------------------------------------------------------------------------- */

/* The cell behind the first key that begins with `start`, and how many keys do. */
static size_t find_rows(const debros_value **value, const debros_result *rows,
                        const char *start)
{
    size_t n = 0;
    for (size_t i = rows->n_rows; i > 0; i--) {
        const debros_value *row = &rows->cells[2 * (i - 1)];
        if (row[0].type == DEBROS_TEXT && row[1].type == DEBROS_INTEGER &&
            row->as.bytes.len >= strlen(start) &&
            memcmp(row->as.bytes.data, start, strlen(start)) == 0) {
            *value = &row[1];
            n++;
        }
    }
    return n;
}

static void add_usage(const struct dbr_fan *fan, const debros_result *rows,
                      const char *key, size_t column)
{
    const debros_value *cell = NULL;
    uint64_t sum = 0;
    for (uint32_t i = 0; i < fan->count; i++) {
        const struct dbr_sql_reply *usage = fan->parts[i].reply;
        if (usage->n_results == 1 && usage->results->n_rows == 1 &&
            usage->results->n_columns == N_USAGE) {
            sum += (uint64_t)usage->results->cells[column].as.integer;
        }
    }
    if (find_rows(&cell, rows, key) == 1) { /* the cell is in the arena of the reply */
        *(debros_value *)cell = dbr_sql_integer((uint64_t)cell->as.integer + sum);
    }
}

static void add_usages(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_sql_reply *reply = op->request->sql;
    add_usage(op->work, reply->results, "ns::size", SIZE);
    add_usage(op->work, reply->results, "ns::keys", KEYS);
    op->request->sql = NULL;
    dbr_fan_end(core, op, reply, now);
}

void dbr_ns_partitions_show(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_sql_reply *reply = op->request->sql;
    const debros_value *cell = NULL;
    /* A dropped namespace has no size. */
    size_t count =
        dbr_listing_has_rows(reply) && find_rows(&cell, reply->results, "ns::size") == 1
            ? find_rows(&cell, reply->results, "partition:")
            : 0;
    op->then = dbr_operation_sql_done;
    if (!dbr_partitions_are_valid(count)) {
        dbr_operation_sql_done(core, op, now);
    } else if (plan(core, op, count, DBR_CMD_KV_USAGE, now) != NULL) {
        dbr_fan_run(core, op, add_usages, now);
    }
}

/* ---- Between client and member ----------------------------------------------------- */

void dbr_ns_partitions_write_arguments(struct dbr_buf *out,
                                       const struct dbr_request *request)
{
    dbr_buf_le64(out, request->number);
    dbr_buf_le32(out, request->partitions);
}

int dbr_ns_partitions_read_arguments(struct dbr_request *request, debros_bytes payload)
{
    struct dbr_reader reader;
    dbr_reader_init(&reader, payload);
    request->number = dbr_reader_le64(&reader);
    request->partitions = dbr_reader_le32(&reader);
    request->subject = request->note = "";
    return reader.bad ? DEBROS_EPROTO : 0;
}
