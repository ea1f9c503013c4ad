#include "requests/ns_requests.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/detail.h"
#include "base/reader.h"
#include "base/text.h"
#include "cluster/expired.h"
#include "cluster/invite.h"
#include "cluster/listings.h"
#include "cluster/message.h"
#include "cluster/moves/ns_move.h"
#include "cluster/partitions.h"
#include "cluster/recovery/recovery.h"
#include "cluster/tenancy.h"
#include "crypto/hash.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "membership/advertised.h"
#include "membership/wall_clocks.h"
#include "requests/groups/placement_requests.h"
#include "requests/partitions/ns_partitions.h"
#include "sql/router.h"

#define CODE_TTL_S      604800u
#define CODE_TTL_MAX_S  31536000u
#define CODE_USES_MAX   (DBR_GRANTS_MAX / 2)
#define GRANT_TTL_MAX_S 3155760000u
#define ARCHIVE_MAX     (UINT64_C(1) << 48) /* of a note: health multiplies it */
#define ROWS_MAX        (DBR_CLUSTER_MAX_MESSAGE - 1024) /* bytes of a list */

/* Those that are no limits (access/limits.h). */
static const struct {
    const char *name;
    uint64_t min;
    uint64_t max;
    const char *bounds;
} settings[] = {
    {"backup", 1000, UINT32_MAX, "1 second to 49 days"},
    {"read_only", 1, 1, "1"},
    {"rqlite_no_foreign_keys", 1, 1, "1"},
    {"last_backup", 1, INT64_MAX, "a Unix time"}, /* set by api/backup/auto_backup.c */
};

/* ---- Arguments; false: the request has ended ----------------------------------------
 */

#ifdef __GNUC__
__attribute__((format(printf, 4, 5)))
#endif
static bool
invalid(struct dbr_core *core, struct dbr_operation *op, dbr_time now, const char *format,
        ...)
{
    char text[256];
    va_list args;
    va_start(args, format);
    dbr_text_format(text, sizeof(text), format, args);
    va_end(args);
    dbr_operation_done(core, op, DEBROS_EINVAL, text, now);
    return false;
}

static bool is_all(const struct dbr_operation *op)
{
    return strcmp(op->request->target, DBR_ALL_NAMESPACES) == 0;
}

static bool has_name(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    return dbr_namespace_is_valid(op->request->target) ||
           invalid(core, op, now, "\"%.64s\" is not the name of a namespace",
                   op->request->target);
}

bool dbr_ns_request_has_scope(struct dbr_core *core, struct dbr_operation *op,
                              dbr_time now)
{
    return is_all(op) || strcmp(op->request->target, DEBROS_RAW_TOPICS) == 0 ||
           has_name(core, op, now);
}

static bool has_roles(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    return dbr_roles_text(op->request->rights)[0] != '\0' ||
           invalid(core, op, now, "the role is missing");
}

/* A peer id has several forms as text. The rows use one. */
bool dbr_ns_request_has_peer(char id[DBR_PEER_ID_TEXT_SIZE], struct dbr_core *core,
                             struct dbr_operation *op, dbr_time now)
{
    struct dbr_peer_id peer;
    const char *text = op->request->subject;
    if (dbr_peer_id_parse(&peer, text, strlen(text)) != 0) {
        return invalid(core, op, now,
                       "\"%.80s\" is not a peer id: `debros identity new FILE` makes a "
                       "key and prints its id",
                       text);
    }
    dbr_peer_id_text(&peer, id);
    return true;
}

/* The subject is the id or the text of an access code, or of a join token. The text is a
 * secret, so no message repeats it. */
static bool has_token(char id[DBR_INVITE_ID_SIZE], bool is_code, struct dbr_core *core,
                      struct dbr_operation *op, dbr_time now)
{
    const char *text = op->request->subject;
    struct dbr_invite invite;
    debros_detail why;
    if (dbr_invite_is_id(text)) {
        memcpy(id, text, DBR_INVITE_ID_SIZE);
        return true;
    }
    if (dbr_invite_decode(&invite, text, &why) != 0) {
        return invalid(core, op, now, "%s, or use the id from `%s`", why.text,
                       is_code ? "debros ns codes" : "debros invite list");
    }
    dbr_invite_id(id, &invite);
    dbr_wipe(invite.seed, sizeof(invite.seed));
    return is_code || invite.rights == 0 ||
           invalid(core, op, now,
                   "this is an access code: cancel it with `debros ns revoke`");
}

static bool is_in_range(struct dbr_core *core, struct dbr_operation *op, uint64_t min,
                        uint64_t max, const char *range, dbr_time now)
{
    const struct dbr_request *r = op->request;
    return r->number == 0 || (r->number >= min && r->number <= max) ||
           invalid(core, op, now,
                   "%s cannot be %" PRIu64 ": use %s, or 0 for the default", r->subject,
                   r->number, range);
}

static bool has_setting(struct dbr_core *core, struct dbr_operation *op,
                        enum dbr_limit limit, dbr_time now)
{
    const char *name = op->request->subject;
    if (limit != DBR_LIMITS) {
        const struct dbr_limit_kind *kind = dbr_limit_kind(limit);
        return is_in_range(core, op, kind->min, kind->max, kind->range, now);
    }
    for (size_t i = 0; i < DBR_COUNT(settings); i++) {
        if (strcmp(name, settings[i].name) == 0) {
            return is_in_range(core, op, settings[i].min, settings[i].max,
                               settings[i].bounds, now);
        }
    }
    return invalid(core, op, now,
                   "\"%.64s\" is not a setting of a namespace: use backup, read_only, "
                   "rqlite_no_foreign_keys, or a limit such as max_size (debros ns show "
                   "--limits)",
                   name);
}

/* ---- Roles ------------------------------------------------------------------------- */

void dbr_ns_request_grant(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *r = op->request;
    struct dbr_commands commands;
    char peer[DBR_PEER_ID_TEXT_SIZE];
    char by[DBR_PEER_ID_TEXT_SIZE];
    char note[DBR_NS_NOTE_MAX + 1];
    if (!dbr_ns_request_has_scope(core, op, now) || !has_roles(core, op, now) ||
        !dbr_ns_request_has_peer(peer, core, op, now)) {
        return;
    }
    bool expires = r->type == DBR_REQUEST_NS_GRANT_FOR;
    if (expires && (r->ttl_s == 0 || r->ttl_s > GRANT_TTL_MAX_S)) {
        invalid(core, op, now, "the time of a grant must be from 1 second to 100 years");
        return;
    }
    size_t len = strlen(r->note);
    if (len > DBR_NS_NOTE_MAX) {
        invalid(core, op, now, "the note has %zu bytes: use at most %u", len,
                DBR_NS_NOTE_MAX);
        return;
    }
    memcpy(note, r->note, len + 1);
    dbr_text_clean(note);
    dbr_operation_commands(&commands, op, r->target);
    commands.is_full = dbr_access_is_full(core->access);
    dbr_tenancy_grant(&commands, r->target, peer, r->rights,
                      dbr_peer_id_text(&op->caller.peer, by), note,
                      expires ? r->ttl_s : 0);
    (void)dbr_operation_propose(core, op, &commands, now);
}

static void revoke_code(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_commands commands;
    char id[DBR_INVITE_ID_SIZE];
    if (has_token(id, true, core, op, now)) {
        dbr_operation_commands(&commands, op, op->request->target);
        dbr_tenancy_revoke_code(&commands, op->request->target, id);
        (void)dbr_operation_propose(core, op, &commands, now);
    }
}

void dbr_ns_request_cancel_invite(struct dbr_core *core, struct dbr_operation *op,
                                  dbr_time now)
{
    struct dbr_commands commands;
    char id[DBR_INVITE_ID_SIZE];
    if (has_token(id, false, core, op, now)) {
        dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
        dbr_commands_cancel_invite(&commands, id);
        (void)dbr_operation_propose(core, op, &commands, now);
    }
}

void dbr_ns_request_revoke(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *r = op->request;
    struct dbr_commands commands;
    char peer[DBR_PEER_ID_TEXT_SIZE];
    if (!dbr_ns_request_has_scope(core, op, now)) {
        return;
    }
    if (dbr_invite_is_code(r->subject) || dbr_invite_is_id(r->subject)) {
        revoke_code(core, op, now);
    } else if (dbr_ns_request_has_peer(peer, core, op, now)) {
        dbr_operation_commands(&commands, op, r->target);
        if (core->access->has_groups) {
            dbr_recovery_assume_grant(&commands, r->target, peer);
        }
        dbr_tenancy_revoke(&commands, r->target, peer);
        (void)dbr_operation_propose(core, op, &commands, now);
    }
}

/* system_requests.c makes the text, as for a join token. */
void dbr_ns_request_code(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *r = op->request;
    struct dbr_commands commands;
    struct dbr_keypair key;
    struct dbr_multiaddr addr;
    char by[DBR_PEER_ID_TEXT_SIZE];
    if (!dbr_ns_request_has_scope(core, op, now) || !has_roles(core, op, now)) {
        return;
    }
    if (r->ttl_s > CODE_TTL_MAX_S || r->number > CODE_USES_MAX) {
        invalid(core, op, now,
                "an access code is valid for at most 365 days and 16,384 uses");
        return;
    }
    if (dbr_advertised_addrs(core, &addr, 1) == 0) {
        dbr_operation_done(core, op, DEBROS_ESTATE,
                           "this node does not listen, so no client could use the code",
                           now);
        return;
    }
    dbr_rng_fill(core->rng, op->seed, sizeof(op->seed));
    dbr_keypair_from_seed(&key, op->seed);
    struct dbr_code code = {.key = key.public_key,
                            .ns = dbr_bytes_str(r->target),
                            .rights = r->rights,
                            .ttl_s = r->ttl_s != 0 ? r->ttl_s : CODE_TTL_S,
                            .uses = r->number != 0 ? (uint32_t)r->number : 1};
    op->expires = (uint64_t)(core->sql_wall_ms / 1000) + code.ttl_s;
    dbr_operation_commands(&commands, op, r->target);
    dbr_expired_delete_codes(&commands, dbr_wall_clocks_prove(core, now));
    dbr_tenancy_add_code(&commands, &code, dbr_peer_id_text(&op->caller.peer, by));
    (void)dbr_operation_propose(core, op, &commands, now);
    dbr_keypair_wipe(&key);
}

/* ---- Show and set ------------------------------------------------------------------ */

static void shown(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_sql_reply *reply = op->request->sql;
    if (dbr_listing_has_rows(reply) && reply->results->n_rows == 0) {
        dbr_sql_reply_fail(reply, DEBROS_ENOTFOUND, "there is no namespace '%s'",
                           op->request->target);
        reply->reason = DEBROS_REASON_NO_SUCH_NAMESPACE;
    }
    dbr_ns_partitions_show(core, op, now);
}

/* A dropped namespace, and `*`, have settings and grants but no database. */
static void show_rows(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    enum { N_USAGE = 3 };
    const struct dbr_sql_reply *usage = op->request->sql;
    char id[DBR_PEER_ID_TEXT_SIZE];
    debros_value params[2 + N_USAGE] = {
        dbr_sql_text(op->request->target),
        dbr_sql_text(dbr_peer_id_text(&op->caller.peer, id))};
    if (usage->reason == DEBROS_REASON_OLD_VERSION) {
        op->request->reason = usage->reason;
        dbr_operation_done(core, op, DEBROS_ESTATE,
                           "the leader is too old for this request: update it to "
                           "libdebros 0.7 or later",
                           now);
        return;
    }
    if (usage->status != 0 && usage->status != DEBROS_ENOTFOUND) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    if (usage->n_results == 1 && usage->results->n_rows == 1 &&
        usage->results->n_columns == N_USAGE) {
        memcpy(&params[2], usage->results->cells, N_USAGE * sizeof(*params));
    }
    op->then = shown;
    dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                        (debros_statement){dbr_listing_show, params, DBR_COUNT(params)},
                        now);
}

void dbr_ns_request_show(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    if (dbr_ns_request_has_scope(core, op, now)) {
        op->then = show_rows;
        dbr_operation_query(core, op, op->request->target,
                            (debros_statement){.sql = DBR_COMMAND(DBR_CMD_KV_USAGE)},
                            now);
    }
}

static void set_for_all(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *r = op->request;
    struct dbr_commands commands;
    bool is_time = strcmp(r->subject, "archived_until") == 0;
    if (!is_time && strcmp(r->subject, "archive_interval") != 0) {
        dbr_placement_request_set(core, op, now);
    } else if (is_in_range(core, op, 1, ARCHIVE_MAX,
                           is_time ? "a Unix time" : "a shorter time", now)) {
        dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
        dbr_tenancy_note_archive(&commands, r->subject, r->number);
        (void)dbr_operation_propose(core, op, &commands, now);
    }
}

void dbr_ns_request_set(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *r = op->request;
    struct dbr_commands commands;
    char by[DBR_PEER_ID_TEXT_SIZE];
    bool is_ceiling = false;
    enum dbr_limit limit = dbr_limit_find(&is_ceiling, dbr_bytes_str(r->subject));
    if (is_all(op)) {
        set_for_all(core, op, now);
        return;
    }
    if (!has_name(core, op, now) || !has_setting(core, op, limit, now)) {
        return;
    }
    dbr_operation_commands(&commands, op, r->target);
    if (limit != DBR_LIMITS) {
        bool is_member = op->caller.kind == DBR_CALLER_MEMBER;
        dbr_tenancy_need_limit(&commands, r->target,
                               is_member ? NULL : dbr_peer_id_text(&op->caller.peer, by),
                               limit, is_ceiling, r->number);
    }
    if (core->access->has_groups && r->number == 0) {
        dbr_recovery_assume_setting(&commands, r->target, r->subject);
    }
    commands.is_full = dbr_access_is_full(core->access);
    dbr_tenancy_set(&commands, r->target, r->subject, r->number);
    (void)dbr_operation_propose(core, op, &commands, now);
}

/* ---- Drop; core/ns_sweep.c repeats the steps if they are interrupted ----------------
 */

static void free_name(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *r = op->request;
    struct dbr_commands commands;
    /* ENOTFOUND: another request has finished the work. */
    if (r->sql->status != 0 && r->sql->status != DEBROS_ENOTFOUND) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    dbr_commands_init(&commands, &r->arena);
    dbr_tenancy_end_erase(&commands, r->target, r->index);
    (void)dbr_operation_propose(core, op, &commands, now);
}

static void erase_database(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    static const debros_statement erase = {.sql = DBR_COMMAND(DBR_CMD_ERASE)};
    struct dbr_request *r = op->request;
    if (r->sql->status != 0) {
        free_name(core, op, now);
        return;
    }
    op->then = free_name;
    op->state = DBR_OPERATION_IN_SQL;
    const struct dbr_sql_transaction transaction = {
        .ns = r->target, .group = r->group, .statements = &erase, .n_statements = 1};
    int err =
        dbr_router_exec_in(core->router, op->token, &transaction, op->deadline, now);
    if (err != 0) {
        dbr_operation_done(core, op, err, DBR_OPERATION_TOO_MANY, now);
    }
}

static void erase_partitions(struct dbr_core *core, struct dbr_operation *op,
                             dbr_time now)
{
    if (op->request->sql->status != 0) {
        dbr_operation_sql_done(core, op, now);
        return;
    }
    op->then = erase_database;
    dbr_ns_partitions_erase(core, op, now);
}

static void find_databases(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *r = op->request;
    debros_value ns = dbr_sql_text(r->target);
    r->index = r->sql->index;
    op->has_committed = r->sql->status == 0;
    if (r->sql->status != 0) {
        dbr_operation_sql_done(core, op, now);
    } else if (!r->sql->has_groups) {
        erase_database(core, op, now);
    } else {
        op->then = erase_partitions;
        dbr_operation_query(core, op, DBR_SQL_SYSTEM_NAMESPACE,
                            (debros_statement){dbr_partitions_groups, &ns, 1}, now);
    }
}

void dbr_ns_request_drop(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *r = op->request;
    struct dbr_commands commands;
    if (!has_name(core, op, now)) {
        return;
    }
    dbr_operation_commands(&commands, op, r->target);
    dbr_ns_move_need_none(&commands, r->target);
    uint64_t agreed_s = dbr_wall_clocks_prove(core, now).agreed_s;
    if (r->number == DBR_DROP_KEEP) {
        dbr_tenancy_drop(&commands, r->target);
        dbr_drops_begin(&commands, r->target, agreed_s);
    } else {
        if (r->number != DBR_DROP_ERASE) {
            dbr_drops_need_due(&commands, r->target, agreed_s);
        }
        dbr_tenancy_begin_erase(&commands, r->target);
        op->then = find_databases;
    }
    (void)dbr_operation_propose(core, op, &commands, now);
}

void dbr_ns_request_undrop(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_commands commands;
    if (has_name(core, op, now)) {
        dbr_operation_commands(&commands, op, DBR_ALL_NAMESPACES);
        dbr_tenancy_undrop(&commands, op->request->target);
        (void)dbr_operation_propose(core, op, &commands, now);
    }
}

/* ---- Between client and member ----------------------------------------------------- */

void dbr_ns_request_write_arguments(struct dbr_buf *out,
                                    const struct dbr_request *request)
{
    dbr_buf_le32(out, request->rights);
    dbr_buf_le64(out, request->number);
    dbr_buf_add(out, request->subject, strlen(request->subject) + 1);
    dbr_buf_add(out, request->note, strlen(request->note) + 1);
}

static const char *read_text(struct dbr_arena *arena, struct dbr_reader *reader)
{
    debros_bytes text = dbr_reader_until(reader, '\0');
    return dbr_arena_strndup(arena, (const char *)text.data, text.len);
}

int dbr_ns_request_read_arguments(struct dbr_request *request, debros_bytes payload)
{
    struct dbr_reader reader;
    dbr_reader_init(&reader, payload);
    request->rights = dbr_reader_le32(&reader);
    request->number = dbr_reader_le64(&reader);
    if (reader.bad) {
        return DEBROS_EPROTO;
    }
    request->subject = read_text(&request->arena, &reader);
    request->note = read_text(&request->arena, &reader);
    return request->subject != NULL && request->note != NULL ? 0 : DEBROS_ENOMEM;
}

/* If the row is a grant, its note keeps at most `max` bytes and ends in "...". */
static bool cut_note(debros_value row[2], size_t max, struct dbr_arena *arena)
{
    struct dbr_reader key, value;
    if (row[0].type != DEBROS_TEXT || row[1].type != DEBROS_TEXT) {
        return true;
    }
    debros_bytes *text = &row[1].as.bytes;
    dbr_reader_init(&key, row[0].as.bytes);
    dbr_reader_init(&value, *text);
    for (int word = 0; word < 3; word++) { /* ROLES SINCE BY */
        (void)dbr_reader_until(&value, ' ');
    }
    debros_bytes note = dbr_reader_until(&value, '\0');
    if (note.len <= max + 3 ||
        !dbr_bytes_equal(dbr_reader_until(&key, ':'), dbr_bytes_str("may"))) {
        return true;
    }
    while (max > 0 && (note.data[max] & 0xc0) == 0x80) { /* inside a character */
        max--;
    }
    size_t kept = (size_t)(note.data - text->data) + max;
    uint8_t *cut = dbr_arena_memdup(arena, text->data, kept + 3);
    if (cut != NULL) {
        memset(cut + kept, '.', 3);
        *text = dbr_bytes(cut, kept + 3);
    }
    return cut != NULL;
}

static void write_short_notes(struct dbr_buf *out, struct dbr_sql_reply reply, size_t max)
{
    struct dbr_arena arena;
    debros_result rows = *reply.results;
    dbr_arena_init(&arena, 0);
    debros_value *cells =
        dbr_arena_memdup(&arena, rows.cells, 2 * rows.n_rows * sizeof(*cells));
    bool has_memory = cells != NULL;
    for (size_t i = 0; has_memory && i < rows.n_rows; i++) {
        has_memory = cut_note(&cells[2 * i], max, &arena);
    }
    if (has_memory) {
        rows.cells = cells;
        reply.results = &rows;
        dbr_sql_frame_reply(out, 0, &reply);
    } else {
        out->failed = true;
    }
    dbr_arena_finish(&arena);
}

/* Every key must be listed. So if the list does not fit a message, notes give way. */
void dbr_ns_request_write_rows(struct dbr_buf *out, const struct dbr_request *request)
{
    if (request->status != 0) {
        return;
    }
    dbr_sql_frame_reply(out, 0, request->sql);
    for (size_t max = DBR_NS_NOTE_MAX; max > 0 && !out->failed && out->len > ROWS_MAX &&
                                       dbr_listing_has_rows(request->sql);) {
        max /= 2;
        dbr_buf_clear(out);
        write_short_notes(out, *request->sql, max);
    }
}

int dbr_ns_request_read_rows(struct dbr_request *request, debros_bytes payload,
                             debros_detail *detail)
{
    struct dbr_sql_frame frame;
    (void)detail;
    int err = dbr_sql_frame_decode(&frame, &request->arena, payload);
    if (err != 0 || frame.kind != DBR_SQL_FRAME_REPLY) {
        return err != 0 ? err : DEBROS_EPROTO;
    }
    request->sql = frame.reply;
    return 0;
}
