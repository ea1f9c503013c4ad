/* The table debros_seals, which has the keyrings of a namespace. It is an ordinary table,
 * so backups and dumps contain it. */
#include <stdio.h>

#include "base/detail.h"
#include "runtime/seal/internal.h"
#include "seal/change.h"

/* SQLITE_ERROR. For the query of a load, it means that the table does not exist. */
#define REASON_SQL_ERROR 1

#define REFUSE " BEGIN SELECT RAISE(ABORT, 'only an owner can change a seal'); END"

/* Signatures protect the content of a keyring. The triggers keep other writers from
 * destroying it, and db/keyrings.h does so for DROP and ALTER. With a rowid, INSERT OR
 * REPLACE could delete any row. */
static const char *const schema[] = {
    "CREATE TABLE IF NOT EXISTS debros_seals(creator TEXT NOT NULL, name TEXT NOT NULL, "
    "owners TEXT NOT NULL, keyring BLOB NOT NULL, PRIMARY KEY(creator, name)) "
    "WITHOUT ROWID",
    "CREATE TRIGGER IF NOT EXISTS debros_seals_insert BEFORE INSERT ON debros_seals "
    "WHEN NEW.creator IS NOT debros_caller()" REFUSE,
    "CREATE TRIGGER IF NOT EXISTS debros_seals_update BEFORE UPDATE ON debros_seals "
    "WHEN NEW.creator IS NOT OLD.creator OR NEW.name IS NOT OLD.name OR "
    "instr(OLD.creator || ' ' || OLD.owners, debros_caller()) IS NOT TRUE" REFUSE,
    "CREATE TRIGGER IF NOT EXISTS debros_seals_delete BEFORE DELETE ON debros_seals "
    "WHEN OLD.creator IS NOT debros_caller()" REFUSE,
};

/* ?3 is the signature of the keyring that this node knows. */
#define SELECT                                                                           \
    "SELECT iif(substr(keyring, -64) = ?3, NULL, keyring) FROM debros_seals WHERE "      \
    "creator = ?1 AND name = ?2"
#define INSERT                                                                           \
    "INSERT INTO debros_seals(creator, name, owners, keyring) VALUES (?1, ?2, ?4, ?5) "  \
    "ON CONFLICT DO NOTHING"
#define UPDATE                                                                           \
    "UPDATE debros_seals SET owners = ?4, keyring = ?5 WHERE creator = ?1 AND name = "   \
    "?2 AND substr(keyring, -64) = ?3"

/* Gives the call its statements: `n_schema` of the schema, then `sql`. `row` has the
 * owners and the keyring, or is NULL. False: out of memory. */
static bool build(struct dbr_call *call, size_t n_schema, const char *sql,
                  const struct dbr_buf *row)
{
    const struct dbr_cached_seal *seal = call->sealed->seal;
    struct dbr_arena *arena = &call->request.arena;
    debros_bytes values[5] = {dbr_bytes_str(seal->creator),
                              dbr_bytes_str(seal->id.name.text),
                              dbr_bytes(seal->ring.signature, DBR_SIGNATURE_SIZE)};
    static const enum debros_value_type types[] = {DEBROS_TEXT, DEBROS_TEXT, DEBROS_BLOB,
                                                   DEBROS_TEXT, DEBROS_BLOB};
    size_t n = 3;
    for (size_t i = 0; row != NULL && i < 2; i++) {
        values[n++] = dbr_bytes(row[i].data, row[i].len);
    }
    debros_value *params = dbr_arena_calloc(arena, n, sizeof(*params));
    debros_statement *out = dbr_arena_calloc(arena, n_schema + 1, sizeof(*out));
    if (params == NULL || out == NULL) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        const void *copy = dbr_arena_memdup(arena, values[i].data, values[i].len);
        if (copy == NULL) {
            return false;
        }
        params[i].type = types[i];
        params[i].as.bytes = dbr_bytes(copy, values[i].len);
    }
    for (size_t i = 0; i < n_schema; i++) {
        out[i].sql = schema[i];
    }
    out[n_schema] = (debros_statement){sql, params, n};
    call->request.statements = out;
    call->request.n_statements = n_schema + 1;
    return true;
}

bool dbr_seal_table_select(struct dbr_call *call)
{
    call->request.type = DBR_REQUEST_QUERY;
    call->request.level = DEBROS_LINEARIZABLE;
    call->request.ns = call->sealed->seal->id.ns;
    return build(call, 0, SELECT, NULL);
}

bool dbr_seal_table_is_missing(const struct dbr_call *call)
{
    return call->status == DEBROS_ESQL && call->request.reason == REASON_SQL_ERROR;
}

const debros_seal_info *dbr_seal_table_info(struct dbr_arena *arena,
                                            const struct dbr_keyring *ring)
{
    enum { NAME_SIZE = DBR_PEER_ID_TEXT_SIZE + DBR_SEAL_NAME_MAX + 1 };
    struct dbr_peer_id id;
    char creator[DBR_PEER_ID_TEXT_SIZE];
    debros_seal_info *info = dbr_arena_calloc(arena, 1, sizeof(*info));
    char *name = dbr_arena_alloc(arena, NAME_SIZE);
    const char **readers = dbr_arena_calloc(arena, ring->n_readers, sizeof(*readers));
    const char **owners = dbr_arena_calloc(arena, DBR_SEAL_OWNERS_MAX, sizeof(*owners));
    char *texts = dbr_arena_calloc(arena, ring->n_readers, DBR_PEER_ID_TEXT_SIZE);
    if (info == NULL || name == NULL || readers == NULL || owners == NULL ||
        texts == NULL) {
        return NULL;
    }
    dbr_peer_id_from_key(&id, ring->name.creator);
    snprintf(name, NAME_SIZE, "%s/%s", dbr_peer_id_text(&id, creator), ring->name.text);
    *info = (debros_seal_info){.name = name,
                               .epoch = ring->keys.epoch,
                               .readers = readers,
                               .n_readers = ring->n_readers,
                               .owners = owners};
    for (size_t i = 0; i < ring->n_readers; i++) {
        dbr_peer_id_from_key(&id, ring->readers[i].public_key);
        readers[i] = dbr_peer_id_text(&id, texts + i * DBR_PEER_ID_TEXT_SIZE);
        if (ring->readers[i].appointed != 0) {
            owners[info->n_owners++] = readers[i];
        }
    }
    return info;
}

int dbr_seal_table_describe(struct dbr_call *call, const struct dbr_keyring *ring)
{
    call->sealed->info = dbr_seal_table_info(&call->request.arena, ring);
    return call->sealed->info != NULL ? 0 : DEBROS_ENOMEM;
}

static bool build_write(debros_node *node, struct dbr_call *call,
                        const struct dbr_keyring *ring)
{
    const struct dbr_sealed_call *sealed = call->sealed;
    struct dbr_buf row[2] = {{0}};
    for (size_t i = 0; i < sealed->info->n_owners; i++) {
        dbr_buf_printf(&row[0], "%s%s", i == 0 ? "" : " ", sealed->info->owners[i]);
    }
    /* For a load. Older versions write the whole column, so it is never stale. */
    dbr_buf_str(&row[0], " #");
    dbr_keyring_fingerprints(&row[0], ring);
    dbr_keyring_encode(&row[1], ring, &node->identity, &node->rng);
    /* Only an admin may run CREATE, also with IF NOT EXISTS. */
    size_t n_schema = sealed->seal->lacks_table ? DBR_COUNT(schema) : 0;
    bool ok =
        !row[0].failed && !row[1].failed &&
        build(call, n_schema, sealed->op == DBR_SEAL_OP_CREATE ? INSERT : UPDATE, row);
    dbr_buf_finish(&row[0]);
    dbr_buf_finish(&row[1]);
    return ok;
}

int dbr_seal_table_change(debros_node *node, struct dbr_call *call, debros_detail *detail)
{
    const debros_sealed *req = (const debros_sealed *)call->req;
    const struct dbr_sealed_call *sealed = call->sealed;
    const struct dbr_seal_change change = {
        .name = &sealed->id.name,
        .from = sealed->op == DBR_SEAL_OP_CREATE ? NULL : &sealed->seal->ring,
        .peers = req->peers,
        .n_peers = sealed->op == DBR_SEAL_OP_ROTATE ? 0 : req->n_peers,
        .removes = dbr_seal_op_replaces_key(sealed->op),
        .as_owner = req->as_owner,
        .me = &node->identity,
        .rng = &node->rng};
    struct dbr_keyring ring;
    int err = dbr_seal_change(&ring, &change, detail);
    if (err == 0 &&
        (dbr_seal_table_describe(call, &ring) != 0 || !build_write(node, call, &ring))) {
        err = DEBROS_ENOMEM;
    }
    dbr_keyring_finish(&ring);
    dbr_sql_reply_destroy(call->request.sql); /* of an earlier attempt */
    call->request.sql = NULL;
    return err;
}

int dbr_seal_table_outcome(const struct dbr_call *call, debros_detail *detail)
{
    const struct dbr_sql_reply *reply = call->request.sql;
    const struct dbr_seal_id *id = &call->sealed->id;
    size_t n = call->request.n_statements;
    if (call->status == DEBROS_EACCES && n > 1 && call->request.detail != NULL) {
        dbr_detail_set(
            detail, DEBROS_EACCES,
            "the first seal of the namespace %s creates the table debros_seals: %s",
            id->ns, call->request.detail);
        return dbr_detail_reason(detail, call->request.reason, DEBROS_EACCES);
    }
    if (call->status != 0) {
        return call->status;
    }
    if (reply == NULL || reply->n_results != n) {
        return dbr_detail_set(detail, DEBROS_EPROTO, "the member's answer is malformed");
    }
    if (reply->results[n - 1].rows_affected > 0) {
        return 0;
    }
    return call->sealed->op == DBR_SEAL_OP_CREATE
               ? dbr_detail_set(detail, DEBROS_EEXISTS, "the seal %s exists already",
                                id->name.text)
               : dbr_detail_set(detail, DEBROS_ECONFLICT,
                                "other calls keep changing the seal %s: try again",
                                id->name.text);
}
