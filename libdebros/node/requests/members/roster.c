#include "requests/members/roster.h"

#include "base/detail.h"
#include "base/reader.h"
#include "cluster/members/removals.h"
#include "cluster/server_id.h"
#include "directory/questions.h"
#include "directory/state.h"
#include "frame/frame.h"
#include "frame/request.h"
#include "group/status.h"
#include "requests/peer_requests.h"

#define PAUSE_MS 50U
#define SPARE_MS 300U /* for the steps after a pause */

/* A new member can have the name of a removed one. Only a cancel means the second. */
static int find_peer(struct dbr_peer_id *out, const struct dbr_members *first,
                     const struct dbr_members *second, const char *text,
                     debros_detail *why)
{
    if (!dbr_name_is_valid(dbr_bytes_str(text))) {
        return dbr_peer_request_target(out, text, why);
    }
    for (size_t i = 0; i < first->n; i++) {
        if (strcmp(first->items[i].marks.name, text) == 0) {
            return dbr_member_by_name(out, first, text, why);
        }
    }
    return dbr_member_by_name(out, second, text, why);
}

static bool has_replica(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    struct dbr_consensus_status status;
    dbr_group_raft_status(core->group, &status);
    return (dbr_group_is_in_group(core->group) &&
            dbr_group_find(&status, dbr_server_id(peer)) != NULL) ||
           dbr_directory_has_peer(&core->directory->table, 0, peer);
}

/* Else a command that is repeated would remove the successor with the same name. */
static int refuse_namesake(const struct dbr_core *core, const struct dbr_members *removed,
                           const struct dbr_peer_id *found, const char *text,
                           debros_detail *why)
{
    char id[DBR_PEER_ID_TEXT_SIZE];
    for (size_t i = 0; i < removed->n; i++) {
        const struct dbr_member *old = &removed->items[i];
        if (strcmp(old->marks.name, text) == 0 && !dbr_peer_id_equal(&old->peer, found) &&
            has_replica(core, &old->peer)) {
            return dbr_detail_set(why, DEBROS_EINVAL,
                                  "%s is also the name of %s, whose removal has not "
                                  "ended: use an id",
                                  text, dbr_peer_id_text(&old->peer, id));
        }
    }
    return 0;
}

static int add_named(const struct dbr_core *core, struct dbr_request *request,
                     const struct dbr_members *listed, const struct dbr_members *removed,
                     debros_bytes word)
{
    struct dbr_roster *r = request->roster;
    struct dbr_named_member *named = &r->named[r->n_named++];
    const char *text =
        dbr_arena_strndup(&request->sql->arena, (const char *)word.data, word.len);
    bool cancels = request->type == DBR_REQUEST_CANCEL_REMOVE;
    int err = text == NULL ? DEBROS_ENOMEM
                           : find_peer(&named->peer, cancels ? removed : listed,
                                       cancels ? listed : removed, text, &r->why);
    err = err != 0 ? err : refuse_namesake(core, removed, &named->peer, text, &r->why);
    if (err == 0) {
        named->is_listed = dbr_members_find(listed, &named->peer) != NULL;
        named->is_removed = dbr_members_find(removed, &named->peer) != NULL;
        dbr_member_label(named->label, named->is_listed ? listed : removed, &named->peer);
    }
    return err;
}

static int find_named(const struct dbr_core *core, struct dbr_request *request,
                      struct dbr_members *all)
{
    struct dbr_roster *r = request->roster;
    size_t max = request->type == DBR_REQUEST_CAN_STOP ? DBR_ROSTER_NAMED_MAX : 1;
    struct dbr_reader words;
    int err = 0;
    r->n_named = r->n_members = 0;
    for (size_t i = 0; i < all->n; i++) {
        r->n_members += !all->items[i].is_client;
        all->items[i].is_client = false;
    }
    const struct dbr_members listed = {all->items, r->n_members};
    const struct dbr_members removed = {all->items + listed.n, all->n - listed.n};
    dbr_reader_init(&words, dbr_bytes_str(request->target));
    while (err == 0 && dbr_reader_left(&words) > 0 && r->n_named < max) {
        debros_bytes word = dbr_reader_until(&words, ' ');
        err = word.len > 0 ? add_named(core, request, &listed, &removed, word) : 0;
    }
    if (err == 0 && (r->n_named == 0 || dbr_reader_left(&words) > 0)) {
        return dbr_detail_set(&r->why, DEBROS_EINVAL,
                              "name at least one member, and at most %zu", max);
    }
    return err;
}

static void take_members(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_roster *r = op->request->roster;
    const debros_result *rows = dbr_question_rows(op->request->sql);
    struct dbr_members all = {0};
    if (op->request->sql->status != 0) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    r->why = (debros_detail){{0}};
    int err = rows != NULL ? dbr_members_take(&all, rows) : DEBROS_EPROTO;
    err = err != 0 ? err : find_named(core, op->request, &all);
    dbr_members_finish(&all);
    if (err != 0) {
        dbr_operation_done(core, op, err, r->why.text, now);
    } else {
        r->then(core, op, now);
    }
}

static void take_tables(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const debros_result *rows = dbr_question_rows(op->request->sql);
    if (op->request->sql->status != 0) {
        dbr_operation_sql_done(core, op, now);
    } else if (rows == NULL || rows->n_rows != 1 || rows->n_columns != 2) {
        dbr_operation_done(core, op, DEBROS_EPROTO, NULL, now);
    } else {
        const char *sql = dbr_removals_roster_query(rows->cells[0].as.integer != 0);
        op->request->roster->has_groups = rows->cells[1].as.integer != 0;
        op->then = take_members;
        dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                            (debros_statement){.sql = sql}, now);
    }
}

void dbr_roster_read(struct dbr_core *core, struct dbr_operation *op,
                     dbr_roster_step then, dbr_time now)
{
    struct dbr_request *request = op->request;
    if (request->roster == NULL) {
        request->roster = dbr_arena_calloc(&request->arena, 1, sizeof(*request->roster));
        if (request->roster == NULL) {
            dbr_operation_done(core, op, DEBROS_ENOMEM, NULL, now);
            return;
        }
        request->roster->since = now;
    }
    request->roster->then = then;
    op->then = take_tables;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){.sql = dbr_removals_tables_query}, now);
}

static void end_pause(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    op->expire = NULL;
    dbr_operation_set_deadline(core, op, op->request->roster->deadline);
    op->request->roster->then(core, op, now);
}

bool dbr_roster_pause(struct dbr_core *core, struct dbr_operation *op,
                      uint32_t patience_ms, dbr_roster_step then, dbr_time now)
{
    struct dbr_roster *r = op->request->roster;
    dbr_time end = dbr_time_add(now, PAUSE_MS);
    if (end > dbr_time_add(r->since, patience_ms) ||
        dbr_time_add(end, SPARE_MS) > op->deadline) {
        return false;
    }
    r->deadline = op->deadline;
    r->then = then;
    op->expire = end_pause;
    dbr_operation_set_deadline(core, op, end);
    return true;
}
