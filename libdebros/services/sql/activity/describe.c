#include "sql/activity/describe.h"

#include <string.h>

#include "crypto/hash.h"
#include "sql/internal.h"
#include "sql/write/abandon.h"
#include "sql/write/lane.h"
#include "sql/write/state.h"

/* ---- Ids --------------------------------------------------------------------------- */

static uint64_t hash(enum dbr_activity_kind kind, debros_bytes owner, uint64_t number)
{
    uint8_t head[1 + sizeof(number)] = {(uint8_t)kind};
    uint8_t digest[DBR_SHA256_SIZE];
    struct dbr_reader reader;
    for (size_t i = 0; i < sizeof(number); i++) {
        head[1 + i] = (uint8_t)(number >> (8 * i));
    }
    dbr_sha256_two(digest, dbr_bytes(head, sizeof(head)), owner);
    dbr_reader_init(&reader, dbr_bytes(digest, sizeof(digest)));
    return dbr_reader_le64(&reader);
}

uint64_t dbr_describe_transaction_id(const struct dbr_peer_id *caller, uint64_t seed)
{
    return hash(DBR_ACTIVITY_TRANSACTION, dbr_bytes(caller->bytes, caller->len), seed);
}

uint64_t dbr_describe_stream_id(const struct dbr_sql *sql, int64_t cursor)
{
    return hash(DBR_ACTIVITY_STREAM, dbr_router_client_id(sql->router), (uint64_t)cursor);
}

uint64_t dbr_describe_write_id(const struct dbr_sql_transaction *t)
{
    struct dbr_tx_head head;
    if (t->n_statements > 0 && dbr_tx_head_decode(&head, t->statements)) {
        return dbr_describe_transaction_id(&t->caller.peer, head.seed);
    }
    return hash(DBR_ACTIVITY_WRITE, dbr_bytes(t->key.client, sizeof(t->key.client)),
                t->key.seq);
}

uint64_t dbr_describe_id(const struct dbr_sql *sql, const struct dbr_pending *p)
{
    int64_t cursor = dbr_describe_cursor(p);
    if (cursor != 0) {
        return dbr_describe_stream_id(sql, cursor);
    }
    if (!p->is_query || dbr_lease_seed_of(p) != 0) {
        return dbr_describe_write_id(&p->transaction);
    }
    return hash(DBR_ACTIVITY_READ, dbr_router_client_id(sql->router), p->id);
}

/* ---- What it is -------------------------------------------------------------------- */

static enum dbr_command_type type_of(const struct dbr_pending *p)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    return t->n_statements > 0 ? dbr_command_type(t->statements->sql) : DBR_CMD_SQL;
}

bool dbr_describe_is_shown(const struct dbr_pending *p)
{
    enum dbr_command_type type = type_of(p);
    return p->transaction.n_statements > 0 && !p->internal && !p->write.is_expiry &&
           dbr_commands[type].right != DBR_FOR_MEMBER && type != DBR_CMD_KV_WATCH &&
           type != DBR_CMD_ROWS_END && dbr_sql_tx_step(p) != DBR_TX_END;
}

int64_t dbr_describe_cursor(const struct dbr_pending *p)
{
    const debros_statement *s = p->transaction.statements;
    enum dbr_command_type type = type_of(p);
    bool names_one = p->is_query && dbr_command_is_rows(type) &&
                     type != DBR_CMD_ROWS_BEGIN && s->n_params > 0 &&
                     s->params[0].type == DEBROS_INTEGER;
    return names_one ? s->params[0].as.integer : 0;
}

enum dbr_activity_kind dbr_describe_kind(const struct dbr_pending *p)
{
    enum dbr_command_type type = type_of(p);
    if (type == DBR_CMD_TX) {
        return DBR_ACTIVITY_TRANSACTION;
    }
    if (!p->is_query) {
        return DBR_ACTIVITY_WRITE;
    }
    if (dbr_command_is_rows(type)) {
        return DBR_ACTIVITY_STREAM;
    }
    return dbr_command_is_backup(type) ? DBR_ACTIVITY_BACKUP : DBR_ACTIVITY_READ;
}

enum dbr_activity_state dbr_describe_state(const struct dbr_sql *sql,
                                           const struct dbr_pending *p)
{
    if (p->state == DBR_PENDING_FORWARDED) {
        return DBR_ACTIVITY_FORWARDED;
    }
    if (p->is_query) {
        return p->state == DBR_PENDING_QUERYING ? DBR_ACTIVITY_RUNNING
                                                : DBR_ACTIVITY_WAITING;
    }
    /* The copy that has begun a write may have ended. Then another one waits for it. */
    if (p->state == DBR_PENDING_PROPOSED
            ? dbr_abandon_runs_itself(sql, p)
            : p->write.is_successor && dbr_abandon_is_running(sql, p)) {
        const struct dbr_lane *lane =
            dbr_lane_find(&sql->writes->lanes, p->transaction.ns);
        if (lane != NULL && lane->state == DBR_LANE_STAGING) {
            return DBR_ACTIVITY_STAGING;
        }
        bool lacks_thread = lane != NULL && lane->state == DBR_LANE_READY;
        return lacks_thread ? DBR_ACTIVITY_WAITING : DBR_ACTIVITY_RUNNING;
    }
    return p->state == DBR_PENDING_PROPOSED && dbr_sql_tx_step(p) != DBR_TX_TRY
               ? DBR_ACTIVITY_COMMITTING
               : DBR_ACTIVITY_WAITING;
}

struct dbr_activity dbr_describe(const struct dbr_sql *sql, const struct dbr_pending *p,
                                 dbr_time now)
{
    return (struct dbr_activity){
        .id = dbr_describe_id(sql, p),
        .member = sql->config.self,
        .caller = p->transaction.caller.peer,
        .kind = dbr_describe_kind(p),
        .state = dbr_describe_state(sql, p),
        .ns = p->transaction.ns,
        .sql = "",
        .source = dbr_describe_cursor(p) == 0 ? p : NULL,
        .age_ms = p->account.began_at != 0 ? now - p->account.began_at : 0};
}

/* ---- Its SQL ----------------------------------------------------------------------- */

/* One byte more than dbr_redact() reads, so that it knows of the rest. */
static debros_bytes beginning_of(const char *text)
{
    size_t len = 0;
    while (len <= DBR_REDACT_READ && text[len] != '\0') {
        len++;
    }
    return dbr_bytes(text, len);
}

static void add_statement(struct dbr_redacted *out, const debros_statement *s)
{
    enum dbr_command_type type = dbr_command_type(s->sql);
    size_t at = dbr_command_place(&dbr_commands[type], DBR_PARAM_SQL);
    char name[sizeof(dbr_commands->name)];
    if (type == DBR_CMD_SQL || type == DBR_CMD_UNKNOWN) {
        dbr_redact(out, beginning_of(s->sql));
    } else if (at < s->n_params && s->params[at].type == DEBROS_TEXT) {
        dbr_redact(out, s->params[at].as.bytes);
    } else if (type != DBR_CMD_TX && !dbr_command_is_rows(type)) {
        memcpy(name, dbr_commands[type].name, sizeof(name));
        char *slash = strchr(name, '/');
        if (slash != NULL) {
            *slash = '.';
        }
        dbr_redact(out, dbr_bytes_str(&name[1]));
    }
}

void dbr_describe_sql(struct dbr_redacted *out, const struct dbr_pending *p)
{
    const struct dbr_sql_transaction *t = &p->transaction;
    struct dbr_tx_head head = {0};
    size_t first = 0;
    *out = (struct dbr_redacted){0};
    if (!p->is_query && t->n_statements > 0 && dbr_tx_head_decode(&head, t->statements)) {
        first = 1 + head.digests.len / DBR_TX_DIGEST_SIZE; /* behind the history */
    }
    if (head.step == DBR_TX_COMMIT) {
        dbr_redact(out, dbr_bytes_str("COMMIT"));
        return;
    }
    for (size_t i = first;
         i < t->n_statements && i - first < DBR_REDACT_MAX && !out->is_cut; i++) {
        add_statement(out, &t->statements[i]);
    }
}

bool dbr_describe_may_see(const struct dbr_sql *sql, const struct dbr_caller *viewer,
                          const struct dbr_peer_id *caller, const char *ns)
{
    const struct dbr_access *access = sql->config.access;
    return viewer->kind != DBR_CALLER_TENANT ||
           dbr_peer_id_equal(&viewer->peer, caller) ||
           (access->is_current &&
            (dbr_access_rights(access, &viewer->peer, dbr_bytes_str(ns)) &
             DBR_RIGHT_ADMIN) != 0);
}

uint64_t dbr_describe_created(const struct dbr_sql *sql, const char *ns)
{
    const struct dbr_access_namespace *found =
        dbr_access_namespace(sql->config.access, dbr_bytes_str(ns));
    return found != NULL ? found->created : 0;
}

bool dbr_describe_is_hidden(const struct dbr_sql *sql, const struct dbr_caller *viewer,
                            const struct dbr_peer_id *caller, const char *ns,
                            uint64_t created)
{
    return created != dbr_describe_created(sql, ns) &&
           !dbr_describe_may_see(sql, viewer, caller, DBR_ALL_NAMESPACES);
}
