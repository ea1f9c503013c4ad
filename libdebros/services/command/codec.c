#include "command/codec.h"

#include <string.h>

#include "base/check.h"
#include "base/proto.h"
#include "base/proto_writer.h"
#include "command/codec/pb.h"
#include "command/codec/reply.h"
#include "command/codec/request.h"
#include "command/codec/statement.h"

/* Bytes besides texts and values: tags, lengths and numbers. */
#define ENTRY_HEAD_MAX       30u  /* with the transaction's own tag and length */
#define TRANSACTION_HEAD_MAX 128u /* with the namespace's name */
#define STATEMENT_HEAD_MAX   24u  /* with what it expects */
#define VALUE_HEAD_MAX       16u

#define LENGTH_SIZE 4u    /* bytes that are kept for a length that comes later */
#define MOVE_BELOW  4096u /* bytes of a field */

/* Appends the message, or turns `out` failed when it could not be built. */
static void pack(struct dbr_buf *out, const void *message)
{
    if (message == NULL) {
        out->failed = true;
    } else {
        dbr_proto_pack(message, out);
    }
}

static ProtobufCBinaryData id_of(const struct dbr_caller *caller)
{
    return dbr_proto_bytes(dbr_bytes(caller->peer.bytes, caller->peer.len));
}

void dbr_sql_entry_head(struct dbr_buf *out, uint32_t feature_level, int64_t time_ms,
                        uint64_t seed)
{
    DbrPb__Entry entry = DBR_PB__ENTRY__INIT;
    entry.feature_level = feature_level;
    entry.time_ms = time_ms;
    entry.seed = seed;
    pack(out, &entry);
}

void dbr_sql_entry_clock(struct dbr_buf *out, uint64_t clock_ms)
{
    DbrPb__Entry entry = DBR_PB__ENTRY__INIT;
    entry.clock_ms = clock_ms;
    pack(out, &entry);
}

void dbr_sql_entry_add(struct dbr_buf *out, const struct dbr_sql_transaction *transaction)
{
    /* A field appended to a message is that message with the field added. */
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    DbrPb__Transaction *message = dbr_sql_pb_transaction(&arena, transaction);
    DbrPb__Entry entry = DBR_PB__ENTRY__INIT;
    entry.n_transactions = 1;
    entry.transactions = &message;
    if (message != NULL) {
        message->confirmed = transaction->confirmed;
        message->caller = id_of(&transaction->caller);
        message->restricted = transaction->is_restricted;
    }
    pack(out, message == NULL ? NULL : &entry);
    dbr_arena_finish(&arena);
}

enum { FIRST_PART = 1, LAST_PART = 2 };
enum { ENTRY_PAGES = 6, PAGES_CHANGES = 7, PAGES_KEYS = 8 }; /* numbers of sql.proto */

/* Begins a field whose length is not known yet. Returns the place of the length. */
static size_t open_field(struct dbr_buf *out, unsigned field)
{
    dbr_buf_u8(out, DBR_PROTO_TAG(field, DBR_PROTO_BYTES));
    dbr_buf_le32(out, 0);
    return out->len - LENGTH_SIZE;
}

/* A short field moves, so that its length has no more bytes than it needs. A long one
 * stays: protobuf allows a varint with leading zeroes. An empty one is left out. */
static void close_field(struct dbr_buf *out, size_t at)
{
    if (out->failed) {
        return;
    }
    uint8_t *length = out->data + at;
    size_t len = out->len - at - LENGTH_SIZE;
    size_t size = len < MOVE_BELOW ? dbr_uvarint_size(len) : LENGTH_SIZE;
    dbr_assert(len < 1u << 7 * LENGTH_SIZE);
    for (size_t i = 0; i < size; i++) {
        length[i] = (uint8_t)((len >> 7 * i & 0x7f) | (i + 1 < size ? 0x80 : 0));
    }
    if (size < LENGTH_SIZE) {
        memmove(length + size, length + LENGTH_SIZE, len);
    }
    out->len = len == 0 ? at - 1 : at + size + len;
}

void dbr_sql_pages_begin(struct dbr_sql_pages_writer *w, struct dbr_buf *out)
{
    w->message = open_field(out, ENTRY_PAGES);
    w->field = open_field(out, PAGES_CHANGES);
}

void dbr_sql_pages_keys(struct dbr_sql_pages_writer *w, struct dbr_buf *out)
{
    close_field(out, w->field);
    w->field = open_field(out, PAGES_KEYS);
}

/* Fields may come in any order. */
void dbr_sql_pages_end(struct dbr_sql_pages_writer *w, struct dbr_buf *out,
                       const struct dbr_sql_pages *pages)
{
    DbrPb__Pages message = DBR_PB__PAGES__INIT;
    close_field(out, w->field);
    message.ns = dbr_proto_text(pages->ns);
    message.part =
        (pages->is_first ? FIRST_PART : 0u) | (pages->is_last ? LAST_PART : 0u);
    message.image = pages->is_image;
    message.number = pages->number;
    message.n_pages = pages->n_pages;
    message.sum_before = pages->sum_before;
    message.sum_after = pages->sum_after;
    message.due_ms = pages->due_ms;
    message.clock_ms = pages->clock_ms;
    message.staged_term = pages->is_image ? pages->sum_replaced : pages->staged.term;
    message.staged_number = pages->staged.number;
    pack(out, &message);
    close_field(out, w->message);
}

void dbr_sql_entry_add_pages(struct dbr_buf *out, const struct dbr_sql_pages *pages)
{
    struct dbr_sql_pages_writer w;
    dbr_sql_pages_begin(&w, out);
    dbr_buf_add(out, pages->changes.data, pages->changes.len);
    dbr_sql_pages_keys(&w, out);
    dbr_buf_add(out, pages->keys.data, pages->keys.len);
    dbr_sql_pages_end(&w, out, pages);
}

void dbr_sql_entry_more(struct dbr_buf *out)
{
    DbrPb__Entry entry = DBR_PB__ENTRY__INIT;
    entry.more = true;
    pack(out, &entry);
}

static bool is_known(const void *message)
{
    return ((const ProtobufCMessage *)message)->n_unknown_fields == 0;
}

/* A field that is skipped is a change that only some replicas make. */
static bool knows_entry(const DbrPb__Entry *entry)
{
    if (!dbr_level_is_known(entry->feature_level) || !is_known(entry)) {
        return false;
    }
    for (size_t i = 0; i < entry->n_transactions; i++) {
        const DbrPb__Transaction *transaction = entry->transactions[i];
        if (!is_known(transaction)) {
            return false;
        }
    }
    for (size_t i = 0; i < entry->n_pages; i++) {
        if (!is_known(entry->pages[i])) {
            return false;
        }
    }
    return true;
}

/* No less than its encoding takes. */
static size_t size_at_most(const struct dbr_sql_transaction *transaction)
{
    size_t size = ENTRY_HEAD_MAX + TRANSACTION_HEAD_MAX;
    for (size_t i = 0; i < transaction->n_statements; i++) {
        const debros_statement *statement = &transaction->statements[i];
        size += strlen(statement->sql) + STATEMENT_HEAD_MAX;
        for (size_t k = 0; k < statement->n_params; k++) {
            const debros_value *value = &statement->params[k];
            bool has_bytes = value->type == DEBROS_TEXT || value->type == DEBROS_BLOB;
            size += VALUE_HEAD_MAX + (has_bytes ? value->as.bytes.len : 0);
        }
    }
    return size;
}

bool dbr_sql_entry_fits(const struct dbr_sql_transaction *transaction)
{
    if (size_at_most(transaction) <= DBR_SQL_MAX_REQUEST) {
        return true; /* nearly always: nothing has to be built to know it */
    }
    struct dbr_arena arena;
    dbr_arena_init(&arena, 0);
    const DbrPb__Transaction *message = dbr_sql_pb_transaction(&arena, transaction);
    size_t size = message == NULL ? 0 : dbr_pb__transaction__get_packed_size(message);
    bool fits = message != NULL && ENTRY_HEAD_MAX + size <= DBR_SQL_MAX_REQUEST;
    dbr_arena_finish(&arena);
    return fits;
}

static int read_pages(struct dbr_sql_pages *out, struct dbr_arena *arena,
                      const DbrPb__Pages *message)
{
    *out = (struct dbr_sql_pages){
        .is_first = (message->part & FIRST_PART) != 0,
        .is_last = (message->part & LAST_PART) != 0,
        .is_image = message->image,
        .number = message->number,
        .n_pages = message->n_pages,
        .sum_before = message->sum_before,
        .sum_after = message->sum_after,
        .changes = dbr_proto_view(message->changes),
        .keys = dbr_proto_view(message->keys),
        .due_ms = message->due_ms,
        .clock_ms = message->clock_ms,
        .sum_replaced = message->image ? message->staged_term : 0,
        .staged = {.term = message->image ? 0 : message->staged_term,
                   .number = message->staged_number}};
    if (message->part > (FIRST_PART | LAST_PART) || message->n_pages == 0 ||
        message->number == 0) {
        return DEBROS_EPROTO;
    }
    return dbr_sql_pb_read_text(&out->ns, arena, message->ns, DBR_SQL_MAX_NAME);
}

static int read_all_pages(struct dbr_sql_entry *out, struct dbr_arena *arena,
                          const DbrPb__Entry *entry)
{
    int err = 0;
    out->pages = dbr_arena_calloc(arena, entry->n_pages, sizeof(*out->pages));
    out->n_pages = entry->n_pages;
    for (size_t i = 0; out->pages != NULL && err == 0 && i < entry->n_pages; i++) {
        err = read_pages(&out->pages[i], arena, entry->pages[i]);
    }
    return out->pages == NULL ? DEBROS_ENOMEM : err;
}

int dbr_sql_entry_decode(struct dbr_sql_entry *out, struct dbr_arena *arena,
                         debros_bytes bytes)
{
    void *unpacked = NULL;
    int err = dbr_sql_pb_unpack(&unpacked, &dbr_pb__entry__descriptor, arena, bytes);
    if (err != 0) {
        return err;
    }
    const DbrPb__Entry *entry = unpacked;
    *out = (struct dbr_sql_entry){.feature_level = entry->feature_level,
                                  .time_ms = entry->time_ms,
                                  .clock_ms = entry->clock_ms,
                                  .seed = entry->seed,
                                  .has_more = entry->more};
    if (!knows_entry(entry)) {
        return DEBROS_ESTATE;
    }
    out->transactions =
        dbr_arena_calloc(arena, entry->n_transactions, sizeof(*out->transactions));
    if (out->transactions == NULL) {
        return DEBROS_ENOMEM;
    }
    for (size_t i = 0; i < entry->n_transactions; i++) {
        err = dbr_sql_pb_read_transaction(&out->transactions[i], arena,
                                          entry->transactions[i]);
        if (err != 0) {
            return err;
        }
    }
    out->n_transactions = entry->n_transactions;
    return read_all_pages(out, arena, entry);
}

/* ---- Frames ------------------------------------------------------------------------ */

void dbr_sql_frame_cancel(struct dbr_buf *out, uint64_t id)
{
    DbrPb__Query query = DBR_PB__QUERY__INIT;
    DbrPb__Frame frame = DBR_PB__FRAME__INIT;
    ProtobufCBinaryData statement = dbr_proto_text("");
    query.statement = &statement;
    query.n_statement = 1;
    query.level = (uint32_t)DEBROS_NONE; /* of no concern to the leader */
    frame.id = id;
    frame.timeout_ms = 1;
    frame.body_case = DBR_PB__FRAME__BODY_QUERY;
    frame.query = &query;
    frame.cancel = true;
    pack(out, &frame);
}

void dbr_sql_frame_notice(struct dbr_buf *out, uint64_t id)
{
    DbrPb__Frame frame = DBR_PB__FRAME__INIT;
    frame.id = id;
    frame.notice = true;
    pack(out, &frame);
}

void dbr_sql_frame_reply(struct dbr_buf *out, uint64_t id,
                         const struct dbr_sql_reply *reply)
{
    dbr_sql_reply_encode(out, id, reply);
}

int dbr_sql_frame_decode(struct dbr_sql_frame *out, struct dbr_arena *arena,
                         debros_bytes bytes)
{
    *out = (struct dbr_sql_frame){.kind = DBR_SQL_FRAME_REPLY};
    int err = dbr_sql_reply_decode(&out->reply, &out->id, bytes);
    if (err != 0) {
        return err < 0 ? err : 0;
    }
    return dbr_sql_request_decode(out, arena, bytes);
}
