#include "requests/dht_requests.h"

#include "base/detail.h"
#include "base/hash.h"
#include "dht/dht.h"
#include "dht/envelope.h"
#include "dht/kind.h"
#include "dht/name.h"
#include "dht/records/values.h"
#include "dht/signer.h"
#include "discovery/dht_part.h"
#include "frame/frame.h"
#include "frame/operations.h"
#include "frame/request.h"
#include "requests/dht_views.h"
#include "requests/peer_requests.h"
#include "requests/views.h"
#include "swarm/swarm.h"

#define RAISES_MAX 3u /* after that, another node is constantly writing the same name */

static bool is_of_values(enum dbr_request_type type)
{
    return type == DBR_REQUEST_DHT_PUT || type == DBR_REQUEST_DHT_GET ||
           type == DBR_REQUEST_DHT_REMOVE;
}

/* ---- Arguments ------------------------------------------------------------------- */

/* Signs the value to be stored. */
static int seal(struct dbr_core *core, struct dbr_request *request)
{
    struct dbr_dht_signer signer;
    struct dbr_buf out = {0};
    uint64_t wall_ms = (uint64_t)core->wall_ms;
    uint32_t ttl_s = request->ttl_s != 0 ? request->ttl_s : DBR_DHT_TTL_S;
    uint64_t version = request->version;
    if (version == 0) { /* gives an order to two puts in the same millisecond */
        core->dht->put_version =
            wall_ms > core->dht->put_version ? wall_ms : core->dht->put_version + 1;
        version = core->dht->put_version > request->above ? core->dht->put_version
                                                          : request->above + 1;
    }
    dbr_dht_signer_init(&signer, core->config.identity);
    int err = dbr_dht_envelope_seal(&out, &signer, dbr_bytes_str(request->full_key),
                                    version, wall_ms + UINT64_C(1000) * ttl_s,
                                    request->value);
    request->envelope =
        dbr_bytes(dbr_arena_memdup(&request->arena, out.data, out.len), out.len);
    dbr_buf_finish(&out);
    return err != 0 || request->envelope.data != NULL ? err : DEBROS_ENOMEM;
}

/* The highest version to which a pending, earlier put of the same key was raised. */
static uint64_t raised_before(const struct dbr_core *core,
                              const struct dbr_request *request)
{
    uint64_t version = 0;
    for (const struct dbr_operation *op = core->operations->table;
         op != NULL && op->request != request; op = op->hh.next) {
        const struct dbr_request *earlier = op->request;
        if (op->kind == DBR_OPERATION_REQUEST && earlier != NULL && earlier->raises > 0 &&
            earlier->above >= version &&
            strcmp(earlier->full_key, request->full_key) == 0) {
            version = earlier->above + 1;
        }
    }
    return version;
}

/* When the application gives no version, the time is the version. If the writer's clock
 * was ahead before, a later put would get a lower version. So the version is raised,
 * because the later put must win. */
bool dbr_dht_request_raise(struct dbr_core *core, struct dbr_request *request,
                           debros_bytes newer)
{
    struct dbr_dht_signer signer;
    struct dbr_dht_envelope e;
    const struct dbr_dht_rules rules = {
        .kinds = dbr_dht_kinds, .n_kinds = DBR_DHT_KINDS, .signer = &signer};
    dbr_dht_signer_init(&signer, NULL);
    if (request->version != 0 || request->raises == RAISES_MAX ||
        !dbr_dht_verdict_is_good(
            dbr_dht_envelope_judge(&e, &rules, dbr_bytes_str(request->full_key), newer,
                                   dbr_bytes(NULL, 0), 0)) ||
        e.version == UINT64_MAX) {
        return false;
    }
    uint64_t taken = raised_before(core, request);
    request->above = taken > e.version && taken < UINT64_MAX ? taken : e.version;
    request->raises++;
    return seal(core, request) == 0;
}

static int check_put(struct dbr_core *core, const struct dbr_operation *op,
                     debros_detail *detail)
{
    struct dbr_request *request = op->request;
    struct dbr_dht_envelope e;
    if (op->stream == 0) {
        int err = seal(core, request);
        return err == 0 ? 0
                        : dbr_detail_set(detail, err,
                                         err == DEBROS_ELIMIT
                                             ? "a value has at most %u bytes"
                                             : "the value cannot be signed",
                                         DBR_DHT_CONTENT_MAX);
    }
    if (dbr_dht_envelope_decode(&e, request->envelope) != 0) {
        return dbr_detail_set(detail, DEBROS_EPROTO, "the value has no signature");
    }
    uint64_t latest = (uint64_t)core->wall_ms + UINT64_C(1000) * DBR_DHT_TTL_MAX_S +
                      DBR_DHT_CLOCK_SKEW_MS;
    return e.expires_ms <= latest
               ? 0
               : dbr_detail_set(detail, DEBROS_EINVAL,
                                "the time to live of a value is at most %u seconds: "
                                "check the clock of the caller",
                                DBR_DHT_TTL_MAX_S);
}

static int check_value(struct dbr_core *core, const struct dbr_operation *op,
                       debros_detail *detail)
{
    struct dbr_request *request = op->request;
    const struct dbr_peer_id *owner = &op->caller.peer;
    int err = dbr_dht_name_to_key(&request->full_key, &request->arena, owner,
                                  request->key, detail);
    if (err != 0 || request->type == DBR_REQUEST_DHT_GET) {
        return err;
    }
    if (!dbr_dht_key_may_write(request->full_key, owner)) {
        char peer[DBR_PEER_ID_TEXT_SIZE];
        return dbr_detail_set(detail, DEBROS_EACCES,
                              "%s may not write %.200s: the key must name the writer",
                              dbr_peer_id_text(owner, peer), request->full_key);
    }
    return request->type == DBR_REQUEST_DHT_PUT ? check_put(core, op, detail) : 0;
}

static int check_provider(struct dbr_request *request, debros_detail *detail)
{
    bool is_change = request->type == DBR_REQUEST_DHT_PROVIDE ||
                     request->type == DBR_REQUEST_DHT_UNPROVIDE;
    if (is_change && dbr_dht_name_is_reserved(request->key)) {
        return dbr_detail_set(detail, DEBROS_EACCES,
                              "keys that begin with %s are reserved", DBR_DHT_RESERVED);
    }
    request->full_key = request->key;
    return dbr_dht_name_to_multihash(request->multihash, request->key, detail);
}

static int check_peer(struct dbr_request *request, debros_detail *detail)
{
    return dbr_peer_request_target(&request->peer, request->target, detail);
}

int dbr_dht_request_prepare(struct dbr_core *core, struct dbr_operation *op,
                            debros_detail *detail)
{
    struct dbr_request *request = op->request;
    if (request->type == DBR_REQUEST_DHT_TABLE) {
        return 0;
    }
    if (request->type == DBR_REQUEST_FIND_PEER) {
        return check_peer(request, detail);
    }
    return is_of_values(request->type) ? check_value(core, op, detail)
                                       : check_provider(request, detail);
}

/* ---- Beginning ------------------------------------------------------------------- */

static const char *words_of(int err)
{
    switch (err) {
    case DEBROS_EBUSY:
        return "too many lookups are running: try again later";
    case DEBROS_ECONFLICT:
        return "there is already a value with the same or a higher version";
    case DEBROS_ENOSPC:
        return "this node cannot store more of its own: remove some";
    case DEBROS_EAUTH:
        return "the signature is not the writer's";
    case DEBROS_ETIMEDOUT:
        return "the value has expired: check the clock of the caller";
    case DEBROS_ENOMEM:
        return "out of memory";
    default:
        return "the DHT refuses it";
    }
}

/* How many values of a client this member stores, not counting this key. */
static size_t kept_for(const struct dbr_core *core, const struct dbr_peer_id *writer,
                       debros_bytes key)
{
    const struct dbr_dht_values *values = &dbr_dht_records(core->dht->link->dht)->values;
    const struct dbr_dht_value *value;
    const struct dbr_dht_value *tmp;
    size_t n = 0;
    HASH_ITER(hh, values->table, value, tmp)
    {
        n += value->own && dbr_peer_id_equal(&value->writer, writer) &&
             !dbr_bytes_equal(value->key, key);
    }
    return n;
}

static int begin_put(struct dbr_core *core, const struct dbr_operation *op, dbr_time now)
{
    const struct dbr_request *request = op->request;
    debros_bytes key = dbr_bytes_str(request->full_key);
    if (op->stream != 0 &&
        kept_for(core, &op->caller.peer, key) >= DBR_DHT_CLIENT_VALUES) {
        return DEBROS_ELIMIT;
    }
    return dbr_dht_put(core->dht->link->dht, op->token, key, request->envelope, now);
}

static int begin(struct dbr_core *core, const struct dbr_operation *op, dbr_time now)
{
    struct dbr_dht *dht = core->dht->link->dht;
    const struct dbr_request *request = op->request;
    uint32_t want = request->want < DBR_DHT_WANT_MAX ? request->want : DBR_DHT_WANT_MAX;
    debros_bytes multihash = dbr_bytes(request->multihash, DBR_DHT_MULTIHASH_SIZE);
    switch (request->type) {
    case DBR_REQUEST_DHT_PUT:
        return begin_put(core, op, now);
    case DBR_REQUEST_DHT_GET:
        return dbr_dht_get(dht, op->token, dbr_bytes_str(request->full_key), want, now);
    case DBR_REQUEST_DHT_PROVIDE:
        return dbr_dht_provide(dht, op->token, multihash, now);
    case DBR_REQUEST_DHT_PROVIDERS:
        return dbr_dht_find_providers(dht, op->token, multihash, want, now);
    default:
        return dbr_dht_find_peer(dht, op->token, &request->peer, false, now);
    }
}

static void look(struct dbr_core *core, struct dbr_operation *op, dbr_time now);
static void looked(struct dbr_core *core, struct dbr_operation *op,
                   const struct dbr_dht_event *event, dbr_time now);

/* The network has a newer value. The owner of the key puts a higher version: a node does
 * it for its own values; a client gets the newer value and does it itself. */
static void conflict(struct dbr_core *core, struct dbr_operation *op, debros_bytes newer,
                     dbr_time now)
{
    struct dbr_request *request = op->request;
    if (op->stream == 0 && dbr_dht_request_raise(core, request, newer)) {
        look(core, op, now);
        return;
    }
    const uint8_t *copy = dbr_arena_memdup(&request->arena, newer.data, newer.len);
    request->envelope = dbr_bytes(copy, copy != NULL ? newer.len : 0);
    dbr_operation_done(core, op, DEBROS_ECONFLICT, words_of(DEBROS_ECONFLICT), now);
}

static bool is_alone(const struct dbr_core *core)
{
    return dbr_dht_table(core->dht->link->dht)->n == 0;
}

/* There was no peer to ask. One can enter the table before this result is polled. */
static void looked_alone(struct dbr_core *core, struct dbr_operation *op,
                         const struct dbr_dht_event *event, dbr_time now)
{
    struct dbr_dht_event result = *event;
    result.status = event->status == DEBROS_EUNREACHABLE ? 0 : event->status;
    looked(core, op, &result, now);
}

static void look(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    int err = begin(core, op, now);
    const struct dbr_dht_value *held =
        err == DEBROS_ECONFLICT
            ? dbr_dht_values_get(&dbr_dht_records(core->dht->link->dht)->values,
                                 dbr_bytes_str(op->request->full_key), now)
            : NULL;
    if (held != NULL) {
        conflict(core, op, held->value, now);
        return;
    }
    if (err == DEBROS_ELIMIT) {
        dbr_operation_done(core, op, err,
                           "a member keeps 256 values of one client: "
                           "remove one, or wait until one expires",
                           now);
    } else if (err != 0) {
        dbr_operation_done(core, op, err, words_of(err), now);
    } else {
        dbr_dht_part_await(op, is_alone(core) ? looked_alone : looked);
    }
}

static void forget(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_dht *dht = core->dht->link->dht;
    const struct dbr_request *request = op->request;
    bool is_value = request->type == DBR_REQUEST_DHT_REMOVE;
    bool done = is_value ? dbr_dht_remove(dht, dbr_bytes_str(request->full_key))
                         : dbr_dht_unprovide(dht, dbr_bytes(request->multihash,
                                                            DBR_DHT_MULTIHASH_SIZE));
    dbr_operation_done(core, op, done ? 0 : DEBROS_ENOTFOUND,
                       done       ? NULL
                       : is_value ? "this node does not store such a value for the caller"
                                  : "this node is not a provider of this key",
                       now);
}

/* A connected peer, or this node, need not be searched for. */
static bool is_near(const struct dbr_core *core, const struct dbr_peer_id *peer)
{
    return dbr_peer_id_equal(peer, &core->self) ||
           dbr_swarm_is_connected(core->swarm, peer);
}

static void find(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    struct dbr_request *request = op->request;
    if (is_near(core, &request->peer)) {
        dbr_operation_done(core, op, dbr_view_found(core, request, &request->peer, 1),
                           NULL, now);
    } else {
        look(core, op, now);
    }
}

void dbr_dht_request_run(struct dbr_core *core, struct dbr_operation *op, dbr_time now)
{
    debros_detail detail = {{0}};
    struct dbr_request *request = op->request;
    int err = dbr_dht_request_prepare(core, op, &detail);
    if (err != 0) {
        dbr_operation_done(core, op, err, detail.text, now);
        return;
    }
    switch (request->type) {
    case DBR_REQUEST_DHT_TABLE:
        dbr_operation_done(core, op, dbr_dht_view_table(core, request, now), NULL, now);
        break;
    case DBR_REQUEST_DHT_REMOVE:
    case DBR_REQUEST_DHT_UNPROVIDE:
        forget(core, op, now);
        break;
    case DBR_REQUEST_FIND_PEER:
        find(core, op, now);
        break;
    default:
        look(core, op, now);
        break;
    }
}

/* ---- Answers --------------------------------------------------------------------- */

/* Returns the content of a valid envelope. */
static int show_record(struct dbr_request *request, debros_bytes envelope)
{
    char writer[DBR_PEER_ID_TEXT_SIZE];
    struct dbr_arena *arena = &request->arena;
    struct dbr_dht_envelope e;
    struct dbr_peer_id id;
    debros_record *record = dbr_arena_calloc(arena, 1, sizeof(*record));
    uint8_t *copy = dbr_arena_memdup(arena, envelope.data, envelope.len);
    if (record == NULL || copy == NULL) {
        return DEBROS_ENOMEM;
    }
    request->envelope = dbr_bytes(copy, envelope.len);
    if (dbr_dht_envelope_decode(&e, request->envelope) != 0) {
        return DEBROS_EPROTO;
    }
    dbr_dht_envelope_writer(&id, &e);
    *record = (debros_record){
        .key = dbr_arena_strdup(arena, request->full_key),
        .value = request->type == DBR_REQUEST_DHT_GET ? e.value : dbr_bytes(NULL, 0),
        .writer = dbr_arena_strdup(arena, dbr_peer_id_text(&id, writer)),
        .version = e.version,
        .expires_ms = e.expires_ms};
    request->record = record;
    return record->key != NULL && record->writer != NULL ? 0 : DEBROS_ENOMEM;
}

/* A put or an announcement has ended. */
static void stored(struct dbr_core *core, struct dbr_operation *op,
                   const struct dbr_dht_event *event, dbr_time now)
{
    struct dbr_request *request = op->request;
    int err = event->status;
    if (err == DEBROS_ECONFLICT) {
        conflict(core, op, event->data, now);
        return;
    }
    request->stored = event->stored;
    if (err == 0 && request->type == DBR_REQUEST_DHT_PUT && op->stream == 0) {
        err = show_record(request, request->envelope);
    }
    dbr_operation_done(
        core, op, err,
        err == DEBROS_EUNREACHABLE
            ? "no other node has accepted it; this node stores it, and tries again"
            : NULL,
        now);
}

static void found_peer(struct dbr_core *core, struct dbr_operation *op,
                       const struct dbr_dht_event *event, dbr_time now)
{
    struct dbr_request *request = op->request;
    int err = dbr_view_found(core, request, &request->peer, 1);
    if (err == 0) {
        err = dbr_view_addrs(request, &request->peers[0], event->addrs, event->n_addrs);
    }
    dbr_operation_done(core, op, err, NULL, now);
}

static void found(struct dbr_core *core, struct dbr_operation *op,
                  const struct dbr_dht_event *event, dbr_time now)
{
    struct dbr_request *request = op->request;
    int err = event->status;
    if (err == DEBROS_ENOTFOUND) {
        dbr_operation_done(core, op, err,
                           request->type == DBR_REQUEST_DHT_GET
                               ? "no node has returned such a value"
                           : request->type == DBR_REQUEST_FIND_PEER
                               ? "no node knows an address of this peer"
                               : "no node knows a provider",
                           now);
        return;
    }
    if (err == 0 && request->type == DBR_REQUEST_FIND_PEER) {
        found_peer(core, op, event, now);
        return;
    }
    if (err == 0 && request->type == DBR_REQUEST_DHT_GET) {
        err = show_record(request, event->data);
    } else if (err == 0) {
        err = dbr_view_found(core, request, event->peers, event->n_peers);
    }
    dbr_operation_done(core, op, err, NULL, now);
}

static void looked(struct dbr_core *core, struct dbr_operation *op,
                   const struct dbr_dht_event *event, dbr_time now)
{
    if (op->request->type == DBR_REQUEST_DHT_PUT ||
        op->request->type == DBR_REQUEST_DHT_PROVIDE) {
        stored(core, op, event, now);
    } else {
        found(core, op, event, now);
    }
}

/* ---- A client -------------------------------------------------------------------- */

void dbr_dht_request_write_value(struct dbr_buf *out, const struct dbr_request *request)
{
    dbr_buf_add(out, request->envelope.data, request->envelope.len);
}

int dbr_dht_request_read_value(struct dbr_request *request, debros_bytes payload)
{
    request->envelope = payload;
    return 0;
}

void dbr_dht_request_write_newer(struct dbr_buf *out, const struct dbr_request *request)
{
    if (request->status == DEBROS_ECONFLICT) {
        dbr_dht_request_write_value(out, request);
    }
}

int dbr_dht_request_answered(struct dbr_request *request, debros_bytes envelope,
                             debros_detail *detail)
{
    struct dbr_dht_signer signer;
    struct dbr_dht_envelope e;
    const struct dbr_dht_rules rules = {
        .kinds = dbr_dht_kinds, .n_kinds = DBR_DHT_KINDS, .signer = &signer};
    if (request->type == DBR_REQUEST_DHT_PUT) {
        return show_record(request, request->envelope);
    }
    dbr_dht_signer_init(&signer, NULL);
    /* The member has already checked the expiry time; the clock of this node may be
     * wrong. */
    enum dbr_dht_verdict verdict =
        dbr_dht_envelope_judge(&e, &rules, dbr_bytes_str(request->full_key), envelope,
                               dbr_bytes(NULL, 0), 0);
    if (!dbr_dht_verdict_is_good(verdict)) {
        return dbr_detail_set(detail, DEBROS_EPROTO,
                              "the answer of the member contains a value that is %s",
                              dbr_dht_verdict_words(verdict));
    }
    return show_record(request, envelope);
}
