/* The keyrings that a node knows, and the queries that read them. */
#include "base/detail.h"
#include "runtime/seal/internal.h"

void dbr_seal_cache_drop(debros_node *node, struct dbr_cached_seal *seal)
{
    dbr_assert(seal->n_users == 0);
    HASH_DELETE(hh, node->seals.cache, seal);
    dbr_keyring_finish(&seal->ring);
    dbr_free(seal);
}

static void make_room(debros_node *node)
{
    struct dbr_cached_seal *seal = node->seals.cache;
    while (seal != NULL && HASH_COUNT(node->seals.cache) >= DBR_SEAL_CACHE_MAX) {
        struct dbr_cached_seal *next = seal->hh.next;
        if (seal->n_users == 0) {
            dbr_seal_cache_drop(node, seal);
        }
        seal = next;
    }
}

static struct dbr_cached_seal *create(debros_node *node, const struct dbr_seal_id *id)
{
    struct dbr_peer_id creator;
    struct dbr_cached_seal *seal = dbr_calloc(1, sizeof(*seal));
    if (seal == NULL) {
        return NULL;
    }
    make_room(node);
    seal->id = *id;
    dbr_peer_id_from_key(&creator, id->name.creator);
    dbr_peer_id_text(&creator, seal->creator);
    dbr_list_init(&seal->waiting);
    dbr_list_init(&seal->removals);
    dbr_list_init(&seal->feeds);
    HASH_ADD(hh, node->seals.cache, id, sizeof(seal->id), seal);
    if (!dbr_hash_added(seal)) {
        dbr_free(seal);
        return NULL;
    }
    return seal;
}

struct dbr_cached_seal *dbr_seal_cache_use(debros_node *node, struct dbr_seal_id *id)
{
    struct dbr_cached_seal *seal;
    if (dbr_bytes_is_zero(dbr_bytes(id->name.creator, DBR_PUBLIC_KEY_SIZE))) {
        memcpy(id->name.creator, node->identity.public_key, DBR_PUBLIC_KEY_SIZE);
    }
    HASH_FIND(hh, node->seals.cache, id, sizeof(*id), seal);
    seal = seal != NULL ? seal : create(node, id);
    if (seal != NULL) {
        seal->n_users++;
    }
    return seal;
}

int dbr_seal_cache_check(const debros_node *node, const struct dbr_cached_seal *seal,
                         debros_detail *detail)
{
    if (seal->ring.keys.key != NULL) {
        return 0;
    }
    return dbr_detail_set(detail, DEBROS_EACCES,
                          "%s is not a reader of the seal %s: ask an owner to add it",
                          node->peer_id, seal->id.name.text);
}

uint64_t dbr_seal_cache_want(debros_node *node, struct dbr_cached_seal *seal)
{
    node->seals.wake_at = 0;
    seal->wanted = seal->started + 1;
    return seal->wanted;
}

static void end_load(debros_node *node, struct dbr_cached_seal *seal, int status)
{
    seal->status = status;
    seal->finished = seal->started;
    seal->lease_until =
        status == 0 ? dbr_time_add(seal->started_at, DBR_SEAL_LEASE_MS) : 0;
    seal->n_users--;
    node->seals.wake_at = 0;
}

void dbr_seal_cache_load(debros_node *node, struct dbr_cached_seal *seal,
                         dbr_time deadline)
{
    struct dbr_call *call = dbr_call_create(DBR_CALL_SEAL, NULL);
    const struct dbr_sealed_call load = {.op = DBR_SEAL_OP_LOAD, .seal = seal};
    seal->n_users++;
    seal->started++;
    seal->started_at = dbr_loop_now();
    if (call != NULL) {
        call->sealed = dbr_arena_memdup(&call->request.arena, &load, sizeof(load));
        if (call->sealed != NULL && dbr_seal_table_select(call)) {
            call->request.deadline = deadline;
            if (!dbr_node_submit(node, call)) {
                dbr_seal_cache_loaded(node, call);
            }
            return;
        }
        dbr_call_destroy(call);
    }
    end_load(node, seal, dbr_detail_set(&seal->detail, DEBROS_ENOMEM, "out of memory"));
}

static int take_record(debros_node *node, struct dbr_cached_seal *seal,
                       debros_bytes record)
{
    struct dbr_keyring ring;
    int err = dbr_keyring_decode(&ring, record, &seal->id.name, &node->identity);
    if (err == DEBROS_ENOMEM) {
        return dbr_detail_set(&seal->detail, err, "out of memory");
    }
    if (err != 0) {
        return dbr_detail_set(&seal->detail, err,
                              "the keyring of the seal %s is not signed by an owner: "
                              "restore its row in debros_seals from a backup",
                              seal->id.name.text);
    }
    if (!dbr_keyring_follows(&ring, &seal->ring)) {
        dbr_keyring_finish(&ring);
        return dbr_detail_set(&seal->detail, DEBROS_EAUTH,
                              "the keyring of the seal %s was replaced by an older or "
                              "another one: if this was intended, restart the program",
                              seal->id.name.text);
    }
    dbr_keyring_finish(&seal->ring);
    seal->ring = ring;
    return 0;
}

static int report_missing(struct dbr_cached_seal *seal)
{
    return dbr_detail_set(&seal->detail, DEBROS_ENOTFOUND,
                          "the seal %s/%s does not exist in the namespace %s: create it, "
                          "or name its creator as in PEER_ID/NAME",
                          seal->creator, seal->id.name.text, seal->id.ns);
}

static int take_answer(debros_node *node, struct dbr_cached_seal *seal,
                       const struct dbr_call *call)
{
    const struct dbr_request *request = &call->request;
    seal->lacks_table = dbr_seal_table_is_missing(call);
    if (seal->lacks_table) {
        return report_missing(seal);
    }
    if (call->status != 0) {
        dbr_detail_set(&seal->detail, call->status, "cannot read the seal %s: %s",
                       seal->id.name.text,
                       request->detail != NULL ? request->detail
                                               : debros_strerror(call->status));
        return dbr_detail_reason(&seal->detail, request->reason, call->status);
    }
    if (request->sql == NULL || request->sql->n_results != 1 ||
        request->sql->results[0].n_columns != 1) {
        return dbr_detail_set(&seal->detail, DEBROS_EPROTO,
                              "the member's answer is malformed");
    }
    if (request->sql->results[0].n_rows == 0) {
        return report_missing(seal);
    }
    const debros_value *cell = request->sql->results[0].cells;
    if (cell->type == DEBROS_NULL && seal->ring.revision != 0) {
        return 0; /* it has not changed */
    }
    return take_record(node, seal,
                       cell->type == DEBROS_BLOB ? cell->as.bytes : dbr_bytes_str(""));
}

void dbr_seal_cache_loaded(debros_node *node, struct dbr_call *call)
{
    struct dbr_cached_seal *seal = call->sealed->seal;
    end_load(node, seal, take_answer(node, seal, call));
    dbr_call_destroy(call);
}
