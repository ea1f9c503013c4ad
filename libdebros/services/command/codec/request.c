#include "command/codec/request.h"

#include <string.h>

#include "command/codec/internal.h"
#include "command/codec/statement.h"

/* Fields, as sql.proto numbers them. */
enum {
    ID = 1,
    EXEC,
    QUERY,
    REPLY,
    TIMEOUT_MS,
    HOPS,
    CANCEL,
    CONFIRMED,
    FOR_USER,
    CALLER,
    CALLER_KIND,
    REPEATED_WRITE,
    LEASE,
    TAKES_NOTICES,
    NOTICE,
    STOPS = 17,
    LOST_PEER,
    ROUTE_EPOCH,
    OWNER,
    GROUP,
    FOLLOWS_GROUPS,
    MIN_COPIED,
    TX_TAG,
    MAX_PAUSE_MS,
    PASS_MS,
    OUTER_TAGS,
    MORE_OUTER_TAGS,
    LOSSES,
    PARTITIONS,
    AGE_MS
};
enum {
    CLIENT = 1,
    SEQ,
    NS,
    STATEMENTS,
    EXPECT,
    OWN_CONFIRMED,
    OWN_CALLER,
    RESTRICTED,
    ALIAS,
    SEEN_INDEX,
    SEEN_LOG
};
enum { QUERY_NS = 1, STATEMENT, LEVEL, FRESHNESS_MS, MIN_INDEX, OWN_INDEX, MIN_LOG };

/* ---- Writing ----------------------------------------------------------------------- */

/* That of an admin key follows from its request key. */
static size_t alias_size(const struct dbr_sql_transaction *t)
{
    bool is_sent = t->caller.kind == DBR_CALLER_TENANT && t->alias.seq != 0;
    return is_sent ? DBR_SQL_CLIENT_SIZE : 0;
}

static size_t transaction_size(const struct dbr_sql_transaction *t)
{
    size_t expected = 0;
    size_t size =
        dbr_proto_bytes_size(DBR_SQL_CLIENT_SIZE) + dbr_proto_number_size(t->key.seq) +
        dbr_proto_nonempty_size(alias_size(t)) + dbr_proto_nonempty_size(strlen(t->ns));
    size += dbr_proto_number_size(t->seen.index) + dbr_proto_number_size(t->seen.log);
    for (size_t i = 0; i < t->n_statements; i++) {
        size += dbr_proto_bytes_size(dbr_sql_statement_size(&t->statements[i]));
        expected += t->expect != NULL ? dbr_uvarint_size(zigzag(t->expect[i])) : 0;
    }
    return size + dbr_proto_nonempty_size(expected);
}

static void put_transaction(uint8_t **at, const struct dbr_sql_transaction *t)
{
    const uint8_t *end = *at;
    dbr_proto_put_number(at, SEEN_LOG, t->seen.log);
    dbr_proto_put_number(at, SEEN_INDEX, t->seen.index);
    dbr_proto_put_nonempty(at, ALIAS, t->alias.client, alias_size(t));
    const uint8_t *expect_end = *at;
    for (size_t i = t->n_statements; t->expect != NULL && i > 0; i--) {
        dbr_proto_put_varint(at, zigzag(t->expect[i - 1]));
    }
    if (*at != expect_end) {
        dbr_proto_put_length(at, EXPECT, expect_end);
    }
    for (size_t i = t->n_statements; i > 0; i--) {
        const uint8_t *next = *at;
        dbr_sql_statement_put(at, &t->statements[i - 1]);
        dbr_proto_put_length(at, STATEMENTS, next);
    }
    dbr_proto_put_nonempty(at, NS, t->ns, strlen(t->ns));
    dbr_proto_put_number(at, SEQ, t->key.seq);
    dbr_proto_put_bytes(at, CLIENT, t->key.client, DBR_SQL_CLIENT_SIZE);
    dbr_proto_put_length(at, EXEC, end);
}

/* For a field above 15, whose tag has two bytes. 0 is left out. */
static void append_number(struct dbr_buf *out, unsigned field, uint64_t n)
{
    if (n != 0) {
        dbr_buf_uvarint(out, DBR_PROTO_TAG(field, DBR_PROTO_VARINT));
        dbr_buf_uvarint(out, n);
    }
}

static uint64_t two_tags(const uint32_t *tags)
{
    return tags[0] | (uint64_t)tags[1] << 32;
}

static void append_scope(struct dbr_buf *out, const struct dbr_lease_scope *scope)
{
    append_number(out, TX_TAG, scope->tag);
    append_number(out, MAX_PAUSE_MS, scope->max_pause_ms);
    append_number(out, PASS_MS, scope->pass_ms);
    append_number(out, OUTER_TAGS, two_tags(&scope->outer[0]));
    append_number(out, MORE_OUTER_TAGS, two_tags(&scope->outer[2]));
}

void dbr_sql_frame_exec(struct dbr_buf *out, uint64_t id, uint32_t timeout_ms,
                        uint32_t hops, const struct dbr_sql_transaction *transaction)
{
    const struct dbr_peer_id *caller = &transaction->caller.peer;
    const uint64_t numbers[] = {
        [ID] = id,
        [TIMEOUT_MS] = timeout_ms,
        [HOPS] = hops,
        [CONFIRMED] = transaction->confirmed,
        [FOR_USER] = transaction->for_user,
        [CALLER_KIND] = transaction->caller.kind,
        [REPEATED_WRITE] = transaction->is_repeated ? 1 + transaction->age_ms : 0,
        [LEASE] = transaction->lease,
        [TAKES_NOTICES] = true};
    size_t size = dbr_proto_bytes_size(transaction_size(transaction)) +
                  dbr_proto_nonempty_size(caller->len);
    for (unsigned field = ID; field <= TAKES_NOTICES; field++) {
        size += dbr_proto_number_size(numbers[field]);
    }
    uint8_t *begin = dbr_buf_extend(out, size);
    if (begin == NULL) {
        return;
    }
    uint8_t *at = begin + size;
    for (unsigned field = TAKES_NOTICES; field >= ID; field--) {
        if (field == CALLER) {
            dbr_proto_put_nonempty(&at, CALLER, caller->bytes, caller->len);
        } else if (field == EXEC) {
            put_transaction(&at, transaction);
        } else {
            dbr_proto_put_number(&at, field, numbers[field]);
        }
    }
    append_number(out, ROUTE_EPOCH, transaction->route_epoch);
    append_number(out, GROUP, transaction->group);
    append_number(out, FOLLOWS_GROUPS, transaction->knows_groups);
    append_scope(out, &transaction->scope);
    append_number(out, PARTITIONS, transaction->partitions);
}

static size_t ns_size(const struct dbr_sql_read *read)
{
    return read->ns != NULL ? strlen(read->ns) : 0;
}

static size_t query_size(const struct dbr_sql_read *read)
{
    return dbr_proto_nonempty_size(ns_size(read)) +
           dbr_proto_bytes_size(dbr_sql_statement_size(&read->statement)) +
           dbr_proto_number_size(read->level) +
           dbr_proto_number_size(read->freshness_ms) +
           dbr_proto_number_size(read->min_index) +
           dbr_proto_number_size(read->own_index) + dbr_proto_number_size(read->min_log);
}

static void put_query(uint8_t **at, const struct dbr_sql_read *read)
{
    const uint8_t *end = *at;
    dbr_proto_put_number(at, MIN_LOG, read->min_log);
    dbr_proto_put_number(at, OWN_INDEX, read->own_index);
    dbr_proto_put_number(at, MIN_INDEX, read->min_index);
    dbr_proto_put_number(at, FRESHNESS_MS, read->freshness_ms);
    dbr_proto_put_number(at, LEVEL, read->level);
    const uint8_t *next = *at;
    dbr_sql_statement_put(at, &read->statement);
    dbr_proto_put_length(at, STATEMENT, next);
    dbr_proto_put_nonempty(at, QUERY_NS, read->ns, ns_size(read));
    dbr_proto_put_length(at, QUERY, end);
}

void dbr_sql_frame_query(struct dbr_buf *out, uint64_t id, uint32_t timeout_ms,
                         uint32_t hops, const struct dbr_sql_read *read)
{
    const struct dbr_peer_id *caller = &read->caller.peer;
    size_t size = dbr_proto_number_size(id) + dbr_proto_bytes_size(query_size(read)) +
                  dbr_proto_number_size(timeout_ms) + dbr_proto_number_size(hops) +
                  dbr_proto_nonempty_size(caller->len) +
                  dbr_proto_number_size(read->caller.kind) +
                  dbr_proto_number_size(read->lease) + dbr_proto_number_size(true);
    uint8_t *at = dbr_buf_extend(out, size);
    if (at == NULL) {
        return;
    }
    at += size;
    dbr_proto_put_number(&at, TAKES_NOTICES, true);
    dbr_proto_put_number(&at, LEASE, read->lease);
    dbr_proto_put_number(&at, CALLER_KIND, read->caller.kind);
    dbr_proto_put_nonempty(&at, CALLER, caller->bytes, caller->len);
    dbr_proto_put_number(&at, HOPS, hops);
    dbr_proto_put_number(&at, TIMEOUT_MS, timeout_ms);
    put_query(&at, read);
    dbr_proto_put_number(&at, ID, id);
    append_number(out, ROUTE_EPOCH, read->route_epoch);
    append_number(out, OWNER, read->owner);
    append_number(out, GROUP, read->group);
    append_number(out, MIN_COPIED, read->min_copied);
    append_scope(out, &read->scope);
    append_number(out, PARTITIONS, read->partitions);
}

void dbr_sql_frame_losses(struct dbr_buf *out, const struct dbr_sql_losses *losses)
{
    append_number(out, LOSSES, losses->n);
    append_number(out, AGE_MS, losses->age_ms);
    append_number(out, LOST_PEER, losses->peer);
    append_number(out, STOPS, losses->sender_stops);
}

/* ---- Reading ----------------------------------------------------------------------- */

#define BIT(field) (1u << (field))

/* The known fields of a message: the last value of each, and how often it is there. */
struct fields {
    uint64_t number[AGE_MS + 1];
    debros_bytes bytes[CALLER + 1];
    uint32_t count[CALLER + 1]; /* of those with bytes */
};

/* `numbers` and `bytes` have a bit for each field of this type. False: it is
 * malformed. */
static bool read_fields(struct fields *out, debros_bytes message, uint32_t numbers,
                        uint32_t bytes)
{
    struct dbr_reader r;
    struct field f;
    *out = (struct fields){0};
    dbr_reader_init(&r, message);
    while (next_field(&r, &f)) {
        uint32_t bit = f.number <= AGE_MS ? BIT(f.number) : 0;
        if ((bit & numbers) != 0 && f.type == DBR_PROTO_VARINT) {
            out->number[f.number] = f.value;
        } else if ((bit & bytes) != 0 && f.type == DBR_PROTO_BYTES) {
            out->bytes[f.number] = f.bytes;
            out->count[f.number]++;
        } else if ((bit & (numbers | bytes)) != 0) {
            return false;
        }
    }
    return !r.bad;
}

/* The numbers of `expect`. They may be packed, and in several fields. */
struct expected {
    int32_t *list;
    size_t n;
};

static int add_expected(struct expected *e, struct dbr_arena *arena, size_t max,
                        uint64_t number)
{
    if (e->n == max) {
        return DEBROS_EPROTO;
    }
    if (e->list == NULL &&
        (e->list = dbr_arena_calloc(arena, max, sizeof(*e->list))) == NULL) {
        return DEBROS_ENOMEM;
    }
    e->list[e->n++] = (int32_t)unzigzag((uint32_t)number);
    return 0;
}

static int read_expected(struct expected *e, struct dbr_arena *arena, size_t max,
                         const struct field *f)
{
    struct dbr_reader r;
    if (f->type == DBR_PROTO_VARINT) {
        return add_expected(e, arena, max, f->value);
    }
    int err = f->type == DBR_PROTO_BYTES ? 0 : DEBROS_EPROTO;
    dbr_reader_init(&r, f->bytes);
    while (err == 0 && dbr_reader_left(&r) > 0) {
        err = add_expected(e, arena, max, dbr_reader_varint(&r));
    }
    return r.bad ? DEBROS_EPROTO : err;
}

static int read_statements(struct dbr_sql_transaction *out, struct dbr_arena *arena,
                           debros_bytes message)
{
    struct dbr_reader r;
    struct field f;
    struct expected expected = {0};
    debros_statement *next = dbr_arena_calloc(arena, out->n_statements, sizeof(*next));
    int err = next == NULL ? DEBROS_ENOMEM : 0;
    out->statements = next;
    dbr_reader_init(&r, message);
    while (err == 0 && next_field(&r, &f)) {
        if (f.number == STATEMENTS) {
            err = dbr_sql_statement_decode(next++, arena, f.bytes, false);
        } else if (f.number == EXPECT) {
            err = read_expected(&expected, arena, out->n_statements, &f);
        }
    }
    out->expect = expected.list;
    bool fits = expected.n == 0 || expected.n == out->n_statements;
    return err != 0 ? err : fits ? 0 : DEBROS_EPROTO;
}

static int read_transaction(struct dbr_sql_transaction *out, struct dbr_arena *arena,
                            debros_bytes message)
{
    struct fields f;
    if (!read_fields(&f, message,
                     BIT(SEQ) | BIT(OWN_CONFIRMED) | BIT(RESTRICTED) | BIT(SEEN_INDEX) |
                         BIT(SEEN_LOG),
                     BIT(CLIENT) | BIT(NS) | BIT(STATEMENTS) | BIT(OWN_CALLER) |
                         BIT(ALIAS)) ||
        f.bytes[CLIENT].len != DBR_SQL_CLIENT_SIZE || f.count[STATEMENTS] == 0 ||
        f.count[STATEMENTS] > DBR_SQL_MAX_STATEMENTS) {
        return DEBROS_EPROTO;
    }
    memcpy(out->key.client, f.bytes[CLIENT].data, DBR_SQL_CLIENT_SIZE);
    out->key.seq = f.number[SEQ];
    if (f.bytes[ALIAS].len == DBR_SQL_CLIENT_SIZE) {
        memcpy(out->alias.client, f.bytes[ALIAS].data, DBR_SQL_CLIENT_SIZE);
        out->alias.seq = out->key.seq;
    }
    out->n_statements = f.count[STATEMENTS];
    out->seen = (struct dbr_sql_seen){f.number[SEEN_INDEX], (uint32_t)f.number[SEEN_LOG]};
    out->is_restricted = f.number[RESTRICTED] != 0;
    int err = read_text(&out->ns, arena, f.bytes[NS], DBR_SQL_MAX_NAME);
    return err == 0 ? read_statements(out, arena, message) : err;
}

static int read_query(struct dbr_sql_read *out, struct dbr_arena *arena,
                      debros_bytes message)
{
    struct fields f;
    if (!read_fields(&f, message,
                     BIT(LEVEL) | BIT(FRESHNESS_MS) | BIT(MIN_INDEX) | BIT(OWN_INDEX) |
                         BIT(MIN_LOG),
                     BIT(QUERY_NS) | BIT(STATEMENT)) ||
        f.count[STATEMENT] != 1 || f.number[LEVEL] > DEBROS_AUTO) {
        return DEBROS_EPROTO;
    }
    out->level = (enum debros_level)f.number[LEVEL];
    out->freshness_ms = (uint32_t)f.number[FRESHNESS_MS];
    out->min_index = f.number[MIN_INDEX];
    out->own_index = f.number[OWN_INDEX];
    out->min_log = (uint32_t)f.number[MIN_LOG];
    int err = read_text(&out->ns, arena, f.bytes[QUERY_NS], DBR_SQL_MAX_NAME);
    return err == 0 ? dbr_sql_statement_decode(&out->statement, arena, f.bytes[STATEMENT],
                                               false)
                    : err;
}

static bool read_caller(struct dbr_caller *out, const struct fields *f)
{
    if (f->number[CALLER_KIND] > DBR_CALLER_TENANT) {
        return false;
    }
    out->kind = (enum dbr_caller_kind)f->number[CALLER_KIND];
    return f->bytes[CALLER].len == 0 ||
           dbr_peer_id_from_bytes(&out->peer, f->bytes[CALLER]) == 0;
}

static struct dbr_lease_scope read_scope(const struct fields *f)
{
    uint64_t first = f->number[OUTER_TAGS];
    uint64_t more = f->number[MORE_OUTER_TAGS];
    return (struct dbr_lease_scope){.tag = (uint32_t)f->number[TX_TAG],
                                    .max_pause_ms = (uint32_t)f->number[MAX_PAUSE_MS],
                                    .outer = {(uint32_t)first, (uint32_t)(first >> 32),
                                              (uint32_t)more, (uint32_t)(more >> 32)},
                                    .pass_ms = (uint32_t)f->number[PASS_MS]};
}

static int read_body(struct dbr_sql_frame *out, struct dbr_arena *arena,
                     const struct fields *f)
{
    bool is_exec = f->count[EXEC] > 0;
    enum dbr_lease_request lease = f->number[LEASE] <= DBR_LEASE_ALIVE
                                       ? (enum dbr_lease_request)f->number[LEASE]
                                       : DBR_LEASE_NONE;
    if (f->count[EXEC] + f->count[QUERY] + f->count[REPLY] != 1 || f->count[REPLY] != 0 ||
        !read_caller(is_exec ? &out->transaction.caller : &out->query.caller, f)) {
        return DEBROS_EPROTO;
    }
    /* One copy, in which all values are. */
    debros_bytes body = f->bytes[is_exec ? EXEC : QUERY];
    body.data = dbr_arena_memdup(arena, body.data, body.len);
    if (body.data == NULL) {
        return DEBROS_ENOMEM;
    }
    if (!is_exec) {
        out->kind = DBR_SQL_FRAME_QUERY;
        out->query.lease = lease;
        out->query.scope = read_scope(f);
        out->query.owner = f->number[OWNER];
        out->query.route_epoch = (uint32_t)f->number[ROUTE_EPOCH];
        out->query.group = (uint32_t)f->number[GROUP];
        out->query.partitions = (uint32_t)f->number[PARTITIONS];
        out->query.min_copied = f->number[MIN_COPIED];
        return read_query(&out->query, arena, body);
    }
    out->kind = DBR_SQL_FRAME_EXEC;
    out->transaction.confirmed = f->number[CONFIRMED];
    out->transaction.for_user = f->number[FOR_USER] != 0;
    out->transaction.is_repeated = f->number[REPEATED_WRITE] != 0;
    out->transaction.age_ms = f->number[REPEATED_WRITE] - out->transaction.is_repeated;
    out->transaction.route_epoch = (uint32_t)f->number[ROUTE_EPOCH];
    out->transaction.group = (uint32_t)f->number[GROUP];
    out->transaction.knows_groups = f->number[FOLLOWS_GROUPS] != 0;
    out->transaction.partitions = (uint32_t)f->number[PARTITIONS];
    out->transaction.lease = lease != DBR_LEASE_ALIVE ? lease : DBR_LEASE_NONE;
    out->transaction.scope = read_scope(f);
    return read_transaction(&out->transaction, arena, body);
}

int dbr_sql_request_decode(struct dbr_sql_frame *out, struct dbr_arena *arena,
                           debros_bytes frame)
{
    const uint32_t bytes = BIT(EXEC) | BIT(QUERY) | BIT(REPLY) | BIT(CALLER);
    const uint32_t known = (BIT(NOTICE + 1) - BIT(ID)) | ~(BIT(STOPS) - 1);
    struct fields f;
    if (!read_fields(&f, frame, known & ~bytes, bytes)) {
        return DEBROS_EPROTO;
    }
    *out = (struct dbr_sql_frame){.id = f.number[ID],
                                  .timeout_ms = (uint32_t)f.number[TIMEOUT_MS],
                                  .hops = (uint32_t)f.number[HOPS],
                                  .losses = {.n = (uint32_t)f.number[LOSSES],
                                             .age_ms = (uint32_t)f.number[AGE_MS],
                                             .peer = (uint32_t)f.number[LOST_PEER],
                                             .sender_stops = f.number[STOPS] != 0},
                                  .takes_notices = f.number[TAKES_NOTICES] != 0};
    if (f.number[CANCEL] != 0 || f.number[NOTICE] != 0) {
        out->kind = f.number[CANCEL] != 0 ? DBR_SQL_FRAME_CANCEL : DBR_SQL_FRAME_NOTICE;
        return 0;
    }
    return read_body(out, arena, &f);
}
