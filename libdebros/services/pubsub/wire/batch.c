#include "pubsub/wire/batch.h"

#include "base/proto_writer.h"

#define ARENA_CAP 4096u /* a valid first message needs none of it */

uint32_t dbr_batch_count(const struct dbr_recent *recent,
                         const struct dbr_recent_message *first)
{
    const struct dbr_recent_message *next;
    uint32_t n = 1;
    while ((next = dbr_recent_at(recent, first->position + n)) != NULL && next->follows &&
           next->offset - first->offset < DBR_BATCH_SIZE) {
        n++;
    }
    return n >= DBR_BATCH_MIN ? n : 1;
}

static void add_part(struct dbr_buf *out, debros_bytes part)
{
    size_t head = dbr_uvarint_size(part.len);
    uint8_t *to = dbr_buf_extend(out, head + part.len);
    if (to != NULL) {
        uint8_t *at = to + head;
        dbr_proto_put_varint(&at, part.len);
        memcpy(to + head, part.data, part.len);
    }
}

int dbr_batch_encode(struct dbr_buf *out, const struct dbr_recent *recent,
                     const struct dbr_recent_message *first, uint32_t count)
{
    struct dbr_pubsub_message message = dbr_recent_fields(first);
    const struct dbr_pubsub_frame head = {
        .type = DBR_PUBSUB_BATCH, .count = count, .message.pause_ms = message.pause_ms};
    int err = dbr_pubsub_frame_encode(out, &head);
    size_t padded = out->len + (size_t)count * DBR_BATCH_SHARE;
    uint8_t room[DBR_RECENT_ROOM];
    message.pause_ms = 0;
    debros_bytes part = dbr_recent_encode(room, &message);
    for (uint32_t i = 0; i < count; i++) {
        if (i > 0) {
            part = dbr_recent_payload(dbr_recent_at(recent, first->position + i));
        }
        add_part(out, part);
    }
    size_t missing = padded > out->len ? padded - out->len : 0;
    uint8_t *padding = dbr_buf_extend(out, missing);
    if (padding == NULL) {
        return DEBROS_ENOMEM;
    }
    memset(padding, 0, missing);
    return err;
}

static inline debros_bytes read_part(struct dbr_reader *reader)
{
    uint64_t len = dbr_reader_uvarint(reader);
    return dbr_reader_bytes(reader,
                            len <= DBR_PUBSUB_PAYLOAD_MAX ? (size_t)len : SIZE_MAX);
}

int dbr_batch_open(struct dbr_batch_reader *out, const struct dbr_pubsub_frame *frame)
{
    struct dbr_pubsub_frame first;
    struct dbr_arena arena;
    if (frame->count == 0 || frame->count > frame->inner.len / DBR_BATCH_SHARE) {
        return DEBROS_EPROTO;
    }
    dbr_reader_init(&out->rest, frame->inner);
    dbr_arena_init(&arena, ARENA_CAP);
    int err = dbr_pubsub_frame_decode(&first, &arena, read_part(&out->rest));
    bool is_plain = arena.used == 0; /* no headers and no unknown fields */
    dbr_arena_finish(&arena);
    out->message = first.message;
    out->message.pause_ms = frame->message.pause_ms;
    out->left = frame->count - 1;
    struct dbr_reader ahead = out->rest;
    out->payload_len = 0;
    for (uint32_t i = 0; i < out->left; i++) {
        out->payload_len += read_part(&ahead).len;
    }
    out->rest.end = ahead.pos;
    uint64_t max = (uint64_t)INT64_MAX - out->left;
    bool is_valid = err == 0 && is_plain && first.type == DBR_PUBSUB_MESSAGE &&
                    !ahead.bad && first.message.number <= max &&
                    first.message.position <= max;
    return is_valid ? 0 : DEBROS_EPROTO;
}

bool dbr_batch_next(struct dbr_batch_reader *batch)
{
    if (batch->left == 0) {
        return false;
    }
    batch->left--;
    batch->message.position++;
    batch->message.number++;
    batch->message.place++;
    batch->message.pause_ms = DBR_PUBSUB_NO_PAUSE;
    batch->message.payload = read_part(&batch->rest);
    batch->payload_len -= batch->message.payload.len;
    return true;
}
