#include "requests/verify.h"

#include <stdlib.h>

#include "access/partitions.h"
#include "base/detail.h"
#include "base/reader.h"
#include "base/text.h"
#include "cluster/message.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/groups.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "group/scrub.h"
#include "group/status.h"
#include "requests/survey.h"

static bool make_call(struct dbr_request *request)
{
    if (request->verify == NULL) {
        request->verify = dbr_arena_calloc(&request->arena, 1, sizeof(*request->verify));
    }
    return request->verify != NULL;
}

static const char *copy_text(struct dbr_request *request, debros_bytes bytes)
{
    if (bytes.len == 0) {
        return "";
    }
    char *text = dbr_arena_strndup(&request->arena, (const char *)bytes.data, bytes.len);
    if (text == NULL) {
        request->verify->has_failed = true;
        return "";
    }
    dbr_text_clean(text);
    return text;
}

static void add_row(struct dbr_request *request, const debros_verify_replica *row)
{
    struct dbr_verify_call *call = request->verify;
    if (call->n_rows == call->cap) {
        size_t cap = call->cap > 0 ? 2 * call->cap : 16;
        debros_verify_replica *rows =
            cap <= DBR_VERIFY_ROWS_MAX
                ? dbr_arena_calloc(&request->arena, cap, sizeof(*rows))
                : NULL;
        if (rows == NULL) {
            call->has_failed = true;
            return;
        }
        for (size_t i = 0; i < call->n_rows; i++) {
            rows[i] = call->rows[i];
        }
        call->rows = rows;
        call->cap = cap;
    }
    call->rows[call->n_rows++] = *row;
}

/* ---- On the wire ----------------------------------------------------------------- */

static void put_arguments(struct dbr_buf *out, uint64_t run, bool is_question)
{
    dbr_buf_le64(out, run);
    dbr_buf_u8(out, is_question);
}

void dbr_verify_write_arguments(struct dbr_buf *out, const struct dbr_request *request)
{
    put_arguments(out, request->number, false);
}

int dbr_verify_read_arguments(struct dbr_request *request, debros_bytes payload)
{
    struct dbr_reader in;
    if (!make_call(request)) {
        return DEBROS_ENOMEM;
    }
    dbr_reader_init(&in, payload);
    request->number = dbr_reader_le64(&in);
    request->verify->is_question = dbr_reader_u8(&in) != 0;
    return in.bad ? DEBROS_EPROTO : 0;
}

static void put_text(struct dbr_buf *out, const char *text)
{
    dbr_buf_uvarint(out, strlen(text));
    dbr_buf_str(out, text);
}

void dbr_verify_write_result(struct dbr_buf *out, const struct dbr_request *request)
{
    size_t n = request->verify != NULL ? request->verify->n_rows : 0;
    dbr_buf_le64(out, request->number);
    dbr_buf_uvarint(out, n);
    for (size_t i = 0; i < n; i++) {
        const debros_verify_replica *row = &request->verify->rows[i];
        put_text(out, row->member);
        dbr_buf_le32(out, row->group);
        dbr_buf_u8(out, (uint8_t)row->state);
        dbr_buf_uvarint(out, row->pages);
        dbr_buf_uvarint(out, row->total);
        dbr_buf_uvarint(out, row->damaged);
        dbr_buf_uvarint(out, row->repaired);
        put_text(out, row->detail);
    }
}

static void get_row(struct dbr_request *request, struct dbr_reader *in)
{
    debros_verify_replica row = {0};
    row.member = copy_text(request, dbr_reader_bytes(in, dbr_reader_uvarint(in)));
    row.group = dbr_reader_le32(in);
    uint8_t state = dbr_reader_u8(in);
    row.state = state < DEBROS_VERIFY_UNCHECKED ? (enum debros_verify_state)state
                                                : DEBROS_VERIFY_UNCHECKED;
    row.pages = dbr_reader_uvarint(in);
    row.total = dbr_reader_uvarint(in);
    row.damaged = dbr_reader_uvarint(in);
    row.repaired = dbr_reader_uvarint(in);
    row.detail = copy_text(request, dbr_reader_bytes(in, dbr_reader_uvarint(in)));
    if (!in->bad) {
        add_row(request, &row);
    }
}

int dbr_verify_read_result(struct dbr_request *request, debros_bytes payload,
                           debros_detail *detail)
{
    struct dbr_reader in;
    (void)detail;
    if (!make_call(request)) {
        return DEBROS_ENOMEM;
    }
    dbr_reader_init(&in, payload);
    uint64_t run = dbr_reader_le64(&in);
    request->number = request->number != 0 ? request->number : run;
    for (uint64_t n = dbr_reader_uvarint(&in); n > 0 && !in.bad; n--) {
        get_row(request, &in);
    }
    return in.bad ? DEBROS_EPROTO : request->verify->has_failed ? DEBROS_ENOMEM : 0;
}

/* ---- The replicas of this member ------------------------------------------------- */

/* An answer of that member takes the place of this row. */
static debros_verify_replica silent_row(struct dbr_request *request, uint32_t group,
                                        const char *member)
{
    return (debros_verify_replica){.member = copy_text(request, dbr_bytes_str(member)),
                                   .group = group,
                                   .state = DEBROS_VERIFY_UNCHECKED,
                                   .detail = ""};
}

static bool is_silent(const debros_verify_replica *row)
{
    return row->state == DEBROS_VERIFY_UNCHECKED && row->detail[0] == '\0';
}

static bool is_in_all_groups(const char *ns)
{
    return ns[0] == '\0' || strcmp(ns, DBR_SQL_SYSTEM_NAMESPACE) == 0;
}

/* A run finds no fault in databases that the replica does not know. */
static void fill_row(debros_verify_replica *row, struct dbr_request *request,
                     struct dbr_group *group, bool replays, dbr_time now)
{
    bool lacks_system = dbr_group_lacks_system(group);
    bool is_empty = !dbr_group_has_rows(group);
    if (lacks_system ? !is_in_all_groups(request->target) : is_empty) {
        row->detail = lacks_system ? "its db/_system.db waits for a repair" : "";
        return;
    }
    const struct dbr_scrub_run *run =
        dbr_scrub_ask(group, request->number, request->target, replays, now);
    if (run == NULL) {
        row->detail = "too many verifications run: try again later";
        return;
    }
    row->state = run->state;
    row->pages = run->pages;
    row->total = run->total > run->pages ? run->total : run->pages;
    row->damaged = run->damaged;
    row->repaired = run->repaired;
    row->detail = copy_text(request, dbr_bytes_str(run->detail));
}

static void add_group(struct dbr_request *request, struct dbr_group *group, dbr_time now)
{
    struct dbr_consensus_status raft;
    dbr_group_raft_status(group, &raft);
    bool replays = !raft.ready && dbr_sql_fresh_at(dbr_group_sql_view(group)) == 0;
    for (size_t i = 0; i < raft.n_servers; i++) {
        debros_verify_replica row =
            silent_row(request, dbr_group_id(group), raft.servers[i].address);
        if (raft.servers[i].id == dbr_group_server(group)) {
            fill_row(&row, request, group, replays, now);
        }
        add_row(request, &row);
    }
}

/* ---- All replicas ---------------------------------------------------------------- */

static bool is_in_group(const struct dbr_access *access, const char *name, uint32_t group)
{
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(access, dbr_bytes_str(name));
    char partition[DBR_PARTITION_NAME_SIZE];
    if (ns == NULL || is_in_all_groups(name) || ns->group == group) {
        return true;
    }
    for (uint32_t i = 0; !ns->is_partition && i < ns->partitions; i++) {
        dbr_partition_name(partition, dbr_bytes_str(name), i);
        if (dbr_access_group(access, dbr_bytes_str(partition)) == group) {
            return true;
        }
    }
    return false;
}

static int compare_replicas(const debros_verify_replica *a,
                            const debros_verify_replica *b)
{
    return a->group == b->group  ? strcmp(a->member, b->member)
           : a->group < b->group ? -1
                                 : 1;
}

static int compare_rows(const void *a, const void *b)
{
    int order = compare_replicas(a, b);
    return order != 0 ? order : is_silent(a) - is_silent(b);
}

/* Keeps one row for each replica that the request concerns. */
static void merge(const struct dbr_core *core, struct dbr_request *request)
{
    struct dbr_verify_call *call = request->verify;
    size_t n = 0;
    if (call->n_rows > 0) {
        qsort(call->rows, call->n_rows, sizeof(*call->rows), compare_rows);
    }
    for (size_t i = 0; i < call->n_rows; i++) {
        debros_verify_replica row = call->rows[i];
        if (is_silent(&row)) {
            row.detail = "it does not answer, has no data yet, or is older than 0.9.3";
        }
        if ((n == 0 || compare_replicas(&call->rows[n - 1], &row) != 0) &&
            is_in_group(core->access, request->target, row.group)) {
            call->rows[n++] = row;
        }
    }
    call->n_rows = n;
}

static bool take_answer(struct dbr_operation *op, const struct dbr_remote_result *result)
{
    return result->status == 0 &&
           dbr_verify_read_result(op->request, result->payload, NULL) == 0;
}

static void answered(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_directory *table = &core->directory->table;
    struct dbr_request *request = op->request;
    const struct dbr_verify_call *call = request->verify;
    char id[DBR_PEER_ID_TEXT_SIZE];
    for (size_t i = 0; i < table->n_assignments; i++) {
        const struct dbr_assignment *assignment = &table->assignments[i];
        if (assignment->state < DBR_ASSIGNMENT_LEAVING) {
            debros_verify_replica row = silent_row(
                request, assignment->group, dbr_peer_id_text(&assignment->peer, id));
            add_row(request, &row);
        }
    }
    merge(core, request);
    if (call->has_failed) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
    } else if (call->n_rows == 0 || (call->rows[0].group != 0 &&
                                     is_in_group(core->access, request->target, 0))) {
        dbr_operation_done(core, op, DEBROS_EUNREACHABLE,
                           "no voter has answered this member: ask another one", now);
    } else {
        dbr_operation_done(core, op, 0, NULL, now);
    }
}

static void ask_others(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    struct dbr_buf arguments = {0};
    put_arguments(&arguments, request->number, true);
    request->survey = dbr_arena_alloc(&request->arena, sizeof(*request->survey));
    if (arguments.failed || request->survey == NULL) {
        dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
    } else {
        *request->survey = (struct dbr_survey){.take = take_answer, .then = answered};
        dbr_survey_ask(core, op, dbr_bytes(arguments.data, arguments.len), now);
    }
    dbr_buf_finish(&arguments);
}

static int check_call(const struct dbr_core *core, const struct dbr_operation *op,
                      debros_detail *why)
{
    const char *name = op->request->target;
    const struct dbr_access_namespace *ns =
        dbr_access_namespace(core->access, dbr_bytes_str(name));
    if (!core->access->is_current) {
        return dbr_detail_set(why, DEBROS_EBUSY,
                              "this member has not read the tables of the cluster yet: "
                              "try again, or ask another one");
    }
    if (!dbr_survey_has_room(core, op)) {
        return dbr_detail_set(why, DEBROS_EBUSY, DBR_OPERATION_TOO_MANY);
    }
    if (!is_in_all_groups(name) &&
        (ns == NULL || (ns->created == 0 && ns->dropped == 0))) {
        return dbr_detail_set(why, DEBROS_ENOTFOUND,
                              "there is no namespace '%.64s': see `debros ns list`",
                              name);
    }
    return 0;
}

void dbr_verify_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    debros_detail why = {0};
    int err = make_call(request) ? 0 : DEBROS_ENOMEM;
    if (err == 0 && !request->verify->is_question) {
        err = check_call(core, op, &why);
    }
    if (err != 0) {
        dbr_operation_done(core, op, err, why.text, now);
        return;
    }
    if (request->number == 0) {
        request->number = dbr_rng_u64(core->rng) | 1U;
    }
    DBR_FOREACH_GROUP(group, core)
    {
        if (dbr_group_is_in_group(group)) {
            add_group(request, group, now);
        }
    }
    if (request->verify->is_question) {
        dbr_operation_done(core, op, request->verify->has_failed ? DEBROS_ENOMEM : 0,
                           NULL, now);
    } else {
        ask_others(core, op, now);
    }
}
