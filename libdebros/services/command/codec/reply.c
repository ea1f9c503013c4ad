#include "command/codec/reply.h"

#include <string.h>

#include "command/codec.h"
#include "command/codec/internal.h"

/* Fields, as sql.proto numbers them. */
enum { FRAME_ID = 1, FRAME_EXEC = 2, FRAME_QUERY = 3, FRAME_REPLY = 4 };
enum { STATUS = 1, DETAIL, FAILED, INDEX, RESULTS, LEADER, LEADER_ADDRS, REASON };
enum { ROUTE_EPOCH = 9, GROUP, REPLICAS, COUNTERS, LOG, PARTITIONS, HAS_GROUPS };
enum { COLUMNS = 1, TYPES, CELLS, ROWS_AFFECTED, LAST_INSERT_ID, N_ROWS };

/* ---- Sizes ------------------------------------------------------------------------- */

static size_t result_size(const debros_result *result)
{
    size_t n = result->n_columns * result->n_rows;
    size_t size = dbr_proto_number_size((uint64_t)result->rows_affected) +
                  dbr_proto_number_size((uint64_t)result->last_insert_id) +
                  dbr_proto_number_size(result->n_rows);
    for (size_t i = 0; i < result->n_columns; i++) {
        size += dbr_proto_bytes_size(strlen(result->columns[i]));
        size += dbr_proto_bytes_size(strlen(result->types[i]));
    }
    for (size_t i = 0; i < n; i++) {
        size += dbr_proto_bytes_size(value_size(&result->cells[i]));
    }
    return size;
}

static size_t counters_size(const debros_counters *c)
{
    return c->flags == 0
               ? 0
               : dbr_proto_bytes_size(dbr_uvarint_size(zigzag(c->flags)) +
                                      dbr_uvarint_size(zigzag(c->last_insert_id)) +
                                      dbr_uvarint_size(zigzag(c->changes)) +
                                      dbr_uvarint_size(zigzag(c->total_changes)));
}

static size_t reply_size(const struct dbr_sql_reply *reply)
{
    size_t len = strlen(reply->detail);
    size_t size =
        dbr_proto_number_size(zigzag(reply->status)) +
        (len > 0 ? dbr_proto_bytes_size(len) : 0) + dbr_proto_number_size(reply->failed) +
        dbr_proto_number_size(reply->index) +
        dbr_proto_number_size((uint64_t)reply->reason) +
        dbr_proto_number_size(reply->log) + dbr_proto_number_size(reply->partitions) +
        dbr_proto_number_size(reply->has_groups) +
        dbr_proto_number_size(reply->route_epoch) + dbr_proto_number_size(reply->group) +
        counters_size(&reply->counters) +
        (reply->leader.len > 0 ? dbr_proto_bytes_size(reply->leader.len) : 0);
    for (size_t i = 0; i < reply->n_results; i++) {
        size += dbr_proto_bytes_size(result_size(&reply->results[i]));
    }
    for (size_t i = 0; i < reply->n_leader_addrs; i++) {
        size += dbr_proto_bytes_size(reply->leader_addrs[i].len);
    }
    for (size_t i = 0; i < reply->n_replicas; i++) {
        size += dbr_proto_bytes_size(reply->replicas[i].len);
    }
    return size;
}

/* ---- Writing ----------------------------------------------------------------------- */

static void put_result(uint8_t **at, const debros_result *result)
{
    const uint8_t *end = *at;
    dbr_proto_put_number(at, N_ROWS, result->n_rows);
    dbr_proto_put_number(at, LAST_INSERT_ID, (uint64_t)result->last_insert_id);
    dbr_proto_put_number(at, ROWS_AFFECTED, (uint64_t)result->rows_affected);
    for (size_t i = result->n_columns * result->n_rows; i > 0; i--) {
        put_value(at, CELLS, &result->cells[i - 1]);
    }
    for (size_t i = result->n_columns; i > 0; i--) {
        dbr_proto_put_bytes(at, TYPES, result->types[i - 1],
                            strlen(result->types[i - 1]));
    }
    for (size_t i = result->n_columns; i > 0; i--) {
        dbr_proto_put_bytes(at, COLUMNS, result->columns[i - 1],
                            strlen(result->columns[i - 1]));
    }
    dbr_proto_put_length(at, RESULTS, end);
}

static void put_counters(uint8_t **at, const debros_counters *c)
{
    const uint8_t *end = *at;
    if (c->flags != 0) {
        dbr_proto_put_varint(at, zigzag(c->total_changes));
        dbr_proto_put_varint(at, zigzag(c->changes));
        dbr_proto_put_varint(at, zigzag(c->last_insert_id));
        dbr_proto_put_varint(at, zigzag(c->flags));
        dbr_proto_put_length(at, COUNTERS, end);
    }
}

static void put_reply(uint8_t **at, const struct dbr_sql_reply *reply)
{
    const uint8_t *end = *at;
    dbr_proto_put_number(at, HAS_GROUPS, reply->has_groups);
    dbr_proto_put_number(at, PARTITIONS, reply->partitions);
    dbr_proto_put_number(at, LOG, reply->log);
    put_counters(at, &reply->counters);
    for (size_t i = reply->n_replicas; i > 0; i--) {
        const struct dbr_peer_id *peer = &reply->replicas[i - 1];
        dbr_proto_put_bytes(at, REPLICAS, peer->bytes, peer->len);
    }
    dbr_proto_put_number(at, GROUP, reply->group);
    dbr_proto_put_number(at, ROUTE_EPOCH, reply->route_epoch);
    dbr_proto_put_number(at, REASON, (uint64_t)reply->reason);
    for (size_t i = reply->n_leader_addrs; i > 0; i--) {
        const struct dbr_multiaddr *addr = &reply->leader_addrs[i - 1];
        dbr_proto_put_bytes(at, LEADER_ADDRS, addr->bytes, addr->len);
    }
    if (reply->leader.len > 0) {
        dbr_proto_put_bytes(at, LEADER, reply->leader.bytes, reply->leader.len);
    }
    for (size_t i = reply->n_results; i > 0; i--) {
        put_result(at, &reply->results[i - 1]);
    }
    dbr_proto_put_number(at, INDEX, reply->index);
    dbr_proto_put_number(at, FAILED, reply->failed);
    if (reply->detail[0] != '\0') {
        dbr_proto_put_bytes(at, DETAIL, reply->detail, strlen(reply->detail));
    }
    dbr_proto_put_number(at, STATUS, zigzag(reply->status));
    dbr_proto_put_length(at, FRAME_REPLY, end);
}

size_t dbr_sql_reply_size(const struct dbr_sql_reply *reply)
{
    return dbr_proto_bytes_size(reply_size(reply));
}

void dbr_sql_reply_encode(struct dbr_buf *out, uint64_t id,
                          const struct dbr_sql_reply *reply)
{
    size_t size = dbr_proto_number_size(id) + dbr_sql_reply_size(reply);
    uint8_t *begin = dbr_buf_extend(out, size);
    if (begin != NULL) {
        uint8_t *at = begin + size;
        put_reply(&at, reply);
        dbr_proto_put_number(&at, FRAME_ID, id);
    }
}

/* ---- Reading ----------------------------------------------------------------------- */

/* What a result is filled into. */
struct place {
    const char **columns;
    const char **types;
    debros_value *cells;
    size_t n_columns;
    size_t n_types;
    size_t n_cells;
};

static int read_result_field(debros_result *out, struct place *to,
                             struct dbr_arena *arena, const struct field *f)
{
    if (is(f, CELLS, DBR_PROTO_BYTES)) {
        int err = read_value(&to->cells[to->n_cells++], f->bytes);
        return err == DEBROS_ESTATE ? 0 : err;
    }
    if (is(f, COLUMNS, DBR_PROTO_BYTES)) {
        return read_text(&to->columns[to->n_columns++], arena, f->bytes,
                         DBR_SQL_MAX_REPLY);
    }
    if (is(f, TYPES, DBR_PROTO_BYTES)) {
        return read_text(&to->types[to->n_types++], arena, f->bytes, DBR_SQL_MAX_REPLY);
    }
    if (is(f, ROWS_AFFECTED, DBR_PROTO_VARINT)) {
        out->rows_affected = (int64_t)f->value;
    } else if (is(f, LAST_INSERT_ID, DBR_PROTO_VARINT)) {
        out->last_insert_id = (int64_t)f->value;
    } else if (is(f, N_ROWS, DBR_PROTO_VARINT)) {
        out->n_rows = (size_t)f->value;
    }
    return 0;
}

static int read_result(debros_result *out, struct dbr_arena *arena, debros_bytes message)
{
    struct dbr_reader r;
    struct field f;
    size_t counts[FIELDS];
    count(counts, message);
    size_t columns = counts[COLUMNS];
    size_t cells = counts[CELLS];
    if (columns > DBR_SQL_MAX_COLUMNS || counts[TYPES] != columns) {
        return DEBROS_EPROTO;
    }
    struct place to = {.columns = dbr_arena_calloc(arena, columns, sizeof(char *)),
                       .types = dbr_arena_calloc(arena, columns, sizeof(char *)),
                       .cells = dbr_arena_calloc(arena, cells, sizeof(debros_value))};
    int err = to.columns == NULL || to.types == NULL || to.cells == NULL ? DEBROS_ENOMEM
                                                                         : 0;
    dbr_reader_init(&r, message);
    while (err == 0 && next_field(&r, &f)) {
        err = read_result_field(out, &to, arena, &f);
    }
    out->columns = to.columns;
    out->types = to.types;
    out->cells = to.cells;
    out->n_columns = columns;
    bool fits = columns == 0 ? cells == 0 && out->n_rows == 0
                             : cells % columns == 0 && cells / columns == out->n_rows;
    return err != 0 ? err : r.bad || !fits ? DEBROS_EPROTO : 0;
}

/* An address of a kind that we do not know is left out. */
static void read_addr(struct dbr_sql_reply *out, struct dbr_multiaddr *addrs,
                      debros_bytes bytes)
{
    out->n_leader_addrs +=
        dbr_multiaddr_from_bytes(&addrs[out->n_leader_addrs], bytes) == 0;
}

/* A later version may name more of them. */
static int read_replica(struct dbr_sql_reply *out, debros_bytes bytes)
{
    struct dbr_peer_id *replicas = (struct dbr_peer_id *)(uintptr_t)out->replicas;
    if (replicas == NULL) {
        replicas = dbr_arena_calloc(&out->arena, DBR_SQL_MAX_REPLICAS, sizeof(*replicas));
        out->replicas = replicas;
    }
    if (replicas == NULL) {
        return DEBROS_ENOMEM;
    }
    bool is_good = out->n_replicas == DBR_SQL_MAX_REPLICAS ||
                   dbr_peer_id_from_bytes(&replicas[out->n_replicas++], bytes) == 0;
    return is_good ? 0 : DEBROS_EPROTO;
}

static int read_counters(debros_counters *out, debros_bytes packed)
{
    struct dbr_reader r;
    dbr_reader_init(&r, packed);
    out->flags = (unsigned)unzigzag(dbr_reader_varint(&r));
    out->last_insert_id = unzigzag(dbr_reader_varint(&r));
    out->changes = unzigzag(dbr_reader_varint(&r));
    out->total_changes = unzigzag(dbr_reader_varint(&r));
    return r.bad ? DEBROS_EPROTO : 0;
}

static int read_reply_field(struct dbr_sql_reply *out, debros_result *results,
                            struct dbr_multiaddr *addrs, const struct field *f)
{
    if (is(f, RESULTS, DBR_PROTO_BYTES)) {
        return read_result(&results[out->n_results++], &out->arena, f->bytes);
    }
    if (is(f, DETAIL, DBR_PROTO_BYTES)) {
        return read_text(&out->detail, &out->arena, f->bytes, DBR_SQL_MAX_TEXT);
    }
    if (is(f, LEADER, DBR_PROTO_BYTES) && f->bytes.len > 0) {
        return dbr_peer_id_from_bytes(&out->leader, f->bytes) == 0 ? 0 : DEBROS_EPROTO;
    }
    if (is(f, REPLICAS, DBR_PROTO_BYTES)) {
        return read_replica(out, f->bytes);
    }
    if (is(f, COUNTERS, DBR_PROTO_BYTES)) {
        return read_counters(&out->counters, f->bytes);
    }
    if (is(f, LEADER_ADDRS, DBR_PROTO_BYTES)) {
        read_addr(out, addrs, f->bytes);
    } else if (is(f, STATUS, DBR_PROTO_VARINT)) {
        out->status = (int)unzigzag((uint32_t)f->value);
    } else if (is(f, FAILED, DBR_PROTO_VARINT)) {
        out->failed = (size_t)f->value;
    } else if (is(f, INDEX, DBR_PROTO_VARINT)) {
        out->index = f->value;
    } else if (is(f, REASON, DBR_PROTO_VARINT)) {
        out->reason = f->value <= INT32_MAX ? (int)f->value : 0;
    } else if (is(f, LOG, DBR_PROTO_VARINT)) {
        out->log = (uint32_t)f->value;
    } else if (is(f, PARTITIONS, DBR_PROTO_VARINT)) {
        out->partitions = (uint32_t)f->value;
    } else if (is(f, ROUTE_EPOCH, DBR_PROTO_VARINT)) {
        out->route_epoch = (uint32_t)f->value;
    } else if (is(f, GROUP, DBR_PROTO_VARINT)) {
        out->group = (uint32_t)f->value;
    } else if (is(f, HAS_GROUPS, DBR_PROTO_VARINT)) {
        out->has_groups = f->value != 0;
    }
    return 0;
}

static int read_reply(struct dbr_sql_reply *out, debros_bytes message)
{
    struct dbr_reader r;
    struct field f;
    size_t counts[FIELDS];
    count(counts, message);
    size_t n_results = counts[RESULTS];
    size_t n_addrs = counts[LEADER_ADDRS];
    if (n_results > DBR_SQL_MAX_STATEMENTS || n_addrs > DBR_SQL_MAX_LEADER_ADDRS) {
        return DEBROS_EPROTO;
    }
    /* One copy, in which all values are. */
    const uint8_t *data = dbr_arena_memdup(&out->arena, message.data, message.len);
    debros_result *results =
        dbr_arena_calloc(&out->arena, n_results, sizeof(*results));
    struct dbr_multiaddr *addrs =
        n_addrs == 0 ? NULL : dbr_arena_calloc(&out->arena, n_addrs, sizeof(*addrs));
    if (data == NULL || results == NULL || (addrs == NULL && n_addrs > 0)) {
        return DEBROS_ENOMEM;
    }
    out->results = results;
    out->leader_addrs = addrs;
    dbr_reader_init(&r, dbr_bytes(data, message.len));
    int err = 0;
    while (err == 0 && next_field(&r, &f)) {
        err = read_reply_field(out, results, addrs, &f);
    }
    bool is_good = !r.bad && out->status <= 0 && out->failed <= DBR_SQL_MAX_STATEMENTS;
    return err != 0 ? err : is_good ? 0 : DEBROS_EPROTO;
}

int dbr_sql_reply_decode(struct dbr_sql_reply **out, uint64_t *id, debros_bytes frame)
{
    struct dbr_reader r;
    struct field f;
    debros_bytes message = {0};
    bool is_reply = false;
    *id = 0;
    dbr_reader_init(&r, frame);
    while (next_field(&r, &f)) {
        if (is(&f, FRAME_ID, DBR_PROTO_VARINT)) {
            *id = f.value;
        } else if (is(&f, FRAME_EXEC, DBR_PROTO_BYTES) ||
                   is(&f, FRAME_QUERY, DBR_PROTO_BYTES)) {
            return 0;
        } else if (is(&f, FRAME_REPLY, DBR_PROTO_BYTES)) {
            message = f.bytes;
            is_reply = true;
        }
    }
    if (r.bad || !is_reply) {
        return 0; /* whoever reads the rest says why */
    }
    struct dbr_sql_reply *reply = dbr_sql_reply_create();
    int err = reply == NULL ? DEBROS_ENOMEM : read_reply(reply, message);
    if (err != 0) {
        dbr_sql_reply_destroy(reply);
        return err;
    }
    *out = reply;
    return 1;
}
