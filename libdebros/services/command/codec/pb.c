#include "command/codec/pb.h"

#include <string.h>

#include "base/proto.h"
#include "command/codec.h"
#include "command/codec/statement.h"

/* ---- Ours to protobuf's ---------------------------------------------------------- */

DbrPb__Transaction *dbr_sql_pb_transaction(struct dbr_arena *arena,
                                           const struct dbr_sql_transaction *transaction)
{
    size_t count = transaction->n_statements;
    DbrPb__Transaction *out = dbr_arena_alloc(arena, sizeof(*out));
    ProtobufCBinaryData *statements = dbr_arena_calloc(arena, count, sizeof(*statements));
    if (out == NULL || statements == NULL) {
        return NULL;
    }
    dbr_pb__transaction__init(out);
    out->client =
        dbr_proto_bytes(dbr_bytes(transaction->key.client, DBR_SQL_CLIENT_SIZE));
    out->seq = transaction->key.seq;
    out->ns = dbr_proto_text(transaction->ns);
    for (size_t i = 0; i < count; i++) {
        statements[i] =
            dbr_proto_bytes(dbr_sql_statement_encode(arena, &transaction->statements[i]));
        if (statements[i].data == NULL) {
            return NULL;
        }
    }
    out->n_statements = count;
    out->statements = statements;
    if (transaction->expect != NULL) {
        out->n_expect = count;
        out->expect =
            dbr_arena_memdup(arena, transaction->expect, count * sizeof(int32_t));
        return out->expect == NULL ? NULL : out;
    }
    return out;
}

/* ---- Protobuf's to ours ---------------------------------------------------------- */

struct unpack_memory {
    struct dbr_arena *arena;
    bool failed;
};

static void *unpack_alloc(void *data, size_t size)
{
    struct unpack_memory *memory = data;
    void *taken = dbr_arena_alloc(memory->arena, size);
    memory->failed = memory->failed || taken == NULL;
    return taken;
}

static void unpack_free(void *data, void *ptr)
{
    (void)data;
    (void)ptr;
}

int dbr_sql_pb_unpack(void **out, const ProtobufCMessageDescriptor *type,
                      struct dbr_arena *arena, debros_bytes bytes)
{
    struct unpack_memory memory = {.arena = arena};
    ProtobufCAllocator allocator = {
        .alloc = unpack_alloc, .free = unpack_free, .allocator_data = &memory};
    *out = protobuf_c_message_unpack(type, &allocator, bytes.len, bytes.data);
    if (*out != NULL) {
        return 0;
    }
    return memory.failed ? DEBROS_ENOMEM : DEBROS_EPROTO;
}

int dbr_sql_pb_read_text(const char **out, struct dbr_arena *arena,
                         ProtobufCBinaryData bytes, size_t max)
{
    if (bytes.len > max ||
        (bytes.len > 0 && memchr(bytes.data, '\0', bytes.len) != NULL)) {
        return DEBROS_EPROTO;
    }
    *out = dbr_arena_strndup(arena, (const char *)bytes.data, bytes.len);
    return *out == NULL ? DEBROS_ENOMEM : 0;
}

int dbr_sql_pb_read_transaction(struct dbr_sql_transaction *out, struct dbr_arena *arena,
                                const DbrPb__Transaction *message)
{
    size_t count = message->n_statements;
    if (message->client.len != DBR_SQL_CLIENT_SIZE || count == 0 ||
        count > DBR_SQL_MAX_STATEMENTS ||
        (message->n_expect != 0 && message->n_expect != count)) {
        return DEBROS_EPROTO;
    }
    *out = (struct dbr_sql_transaction){
        .key.seq = message->seq, .confirmed = message->confirmed, .n_statements = count};
    out->is_restricted = message->restricted;
    if (message->caller.len > 0 &&
        dbr_peer_id_from_bytes(&out->caller.peer, dbr_proto_view(message->caller)) != 0) {
        return DEBROS_EPROTO;
    }
    memcpy(out->key.client, message->client.data, DBR_SQL_CLIENT_SIZE);
    int err = dbr_sql_pb_read_text(&out->ns, arena, message->ns, DBR_SQL_MAX_NAME);
    debros_statement *statements = dbr_arena_calloc(arena, count, sizeof(*statements));
    if (statements == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; err == 0 && i < count; i++) {
        err = dbr_sql_statement_decode(&statements[i], arena,
                                       dbr_proto_view(message->statements[i]), true);
    }
    out->statements = statements;
    out->expect = message->n_expect == 0 ? NULL : message->expect;
    return err;
}
