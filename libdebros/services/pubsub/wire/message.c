/* Encodes and decodes messages. Most are MESSAGE or PUBLISH, for which protobuf-c takes
 * several times as long as the functions here. They write the same bytes, and leave
 * unusual messages to protobuf-c. */
#include "pubsub/wire/message.h"

#include "base/check.h"
#include "base/proto_writer.h"
#include "base/reader.h"
#include "pubsub/wire/message_pb.h"

#define HEAD_MAX   DBR_PUBSUB_FRAME_MAX /* a list of topics has no payload, only a head */
#define OWN_HEADER 128u                 /* bytes for the header reply-to */
#define NUMBER_MAX INT64_MAX            /* limit for positions, numbers and times */

/* Fields, as pubsub.proto numbers them. */
enum { IN_MESSAGE = 4, IN_PUBLISH = 5 };
enum {
    POSITION = 1,
    SESSION,
    NUMBER,
    PLACE,
    TIME_MS,
    AUTHOR,
    NS,
    TOPIC,
    HEADER,
    REPEAT_MS,
    PAUSE_MS
};
enum { HEADER_NAME = 1, HEADER_VALUE };

#define NUMBER_TAG(field) DBR_PROTO_TAG(field, DBR_PROTO_VARINT)
#define BYTES_TAG(field)  DBR_PROTO_TAG(field, DBR_PROTO_BYTES)

/* ---- Out: fields that are 0 or empty are left out ---------------------------------- */

static size_t body_size(const struct dbr_pubsub_message *m)
{
    size_t size =
        dbr_proto_number_size(m->position) +
        (m->session != 0 ? DBR_PROTO_FIXED64_SIZE : 0) +
        dbr_proto_number_size(m->number) + dbr_proto_number_size(m->place) +
        dbr_proto_number_size(m->time_ms) + dbr_proto_nonempty_size(m->author.len) +
        dbr_proto_nonempty_size(m->ns.len) + dbr_proto_nonempty_size(m->topic.len) +
        dbr_proto_number_size(m->repeat_ms) + dbr_proto_number_size(m->pause_ms);
    for (size_t i = 0; i < m->n_headers; i++) {
        size += dbr_proto_bytes_size(dbr_proto_nonempty_size(m->headers[i].name.len) +
                                     dbr_proto_nonempty_size(m->headers[i].value.len));
    }
    return size;
}

static void put_body(uint8_t **at, const struct dbr_pubsub_message *m)
{
    dbr_proto_put_number(at, PAUSE_MS, m->pause_ms);
    dbr_proto_put_number(at, REPEAT_MS, m->repeat_ms);
    for (size_t i = m->n_headers; i > 0; i--) {
        const struct dbr_pubsub_header *header = &m->headers[i - 1];
        const uint8_t *end = *at;
        dbr_proto_put_nonempty(at, HEADER_VALUE, header->value.data, header->value.len);
        dbr_proto_put_nonempty(at, HEADER_NAME, header->name.data, header->name.len);
        dbr_proto_put_length(at, HEADER, end);
    }
    dbr_proto_put_nonempty(at, TOPIC, m->topic.data, m->topic.len);
    dbr_proto_put_nonempty(at, NS, m->ns.data, m->ns.len);
    dbr_proto_put_nonempty(at, AUTHOR, m->author.bytes, m->author.len);
    dbr_proto_put_number(at, TIME_MS, m->time_ms);
    dbr_proto_put_number(at, PLACE, m->place);
    dbr_proto_put_number(at, NUMBER, m->number);
    if (m->session != 0) {
        dbr_proto_put_fixed64(at, SESSION, m->session);
    }
    dbr_proto_put_number(at, POSITION, m->position);
}

size_t dbr_pubsub_message_size(const struct dbr_pubsub_message *message)
{
    size_t head = dbr_proto_bytes_size(body_size(message));
    return dbr_uvarint_size(head) + head + message->payload.len;
}

void dbr_pubsub_message_put(uint8_t *to, size_t size, enum dbr_pubsub_frame_type type,
                            const struct dbr_pubsub_message *message)
{
    uint8_t *payload = to + size - message->payload.len;
    uint8_t *at = payload;
    put_body(&at, message);
    dbr_proto_put_length(&at, type == DBR_PUBSUB_MESSAGE ? IN_MESSAGE : IN_PUBLISH,
                         payload);
    dbr_proto_put_varint(&at, (uint64_t)(payload - at));
    dbr_assert(at == to);
    if (message->payload.len > 0) {
        memcpy(payload, message->payload.data, message->payload.len);
    }
}

int dbr_pubsub_frame_encode(struct dbr_buf *out, const struct dbr_pubsub_frame *frame)
{
    if (frame->type == DBR_PUBSUB_MESSAGE || frame->type == DBR_PUBSUB_PUBLISH) {
        size_t size = dbr_pubsub_message_size(&frame->message);
        uint8_t *to = dbr_buf_extend(out, size);
        if (to != NULL) {
            dbr_pubsub_message_put(to, size, frame->type, &frame->message);
        }
        return to != NULL ? 0 : DEBROS_ENOMEM;
    }
    int err = dbr_message_pb_write(out, frame);
    if (err == 0) {
        dbr_buf_add(out, frame->inner.data, frame->inner.len);
        err = out->failed ? DEBROS_ENOMEM : 0;
    }
    return err;
}

/* ---- In ---------------------------------------------------------------------------- */

static inline debros_bytes get_text(struct dbr_reader *reader)
{
    uint64_t len = dbr_reader_uvarint(reader);
    if (reader->bad || len > (size_t)(reader->end - reader->pos)) {
        reader->bad = true;
        return dbr_bytes(NULL, 0);
    }
    reader->pos += len;
    return dbr_bytes(reader->pos - len, (size_t)len);
}

static struct dbr_pubsub_header get_header(struct dbr_reader *reader)
{
    struct dbr_pubsub_header header = {0};
    struct dbr_reader inner;
    dbr_reader_init(&inner, get_text(reader));
    while (dbr_reader_left(&inner) > 0 && !inner.bad) {
        uint8_t tag = dbr_reader_u8(&inner);
        debros_bytes text = get_text(&inner);
        if (tag == BYTES_TAG(HEADER_NAME)) {
            header.name = text;
        } else if (tag == BYTES_TAG(HEADER_VALUE)) {
            header.value = text;
        } else {
            inner.bad = true;
        }
    }
    reader->bad = reader->bad || inner.bad;
    return header;
}

static void get_field(struct dbr_pubsub_message *m, debros_bytes *author, uint8_t tag,
                      struct dbr_reader *reader)
{
    switch (tag) {
    case NUMBER_TAG(POSITION):
        m->position = dbr_reader_uvarint(reader);
        break;
    case DBR_PROTO_TAG(SESSION, DBR_PROTO_FIXED64):
        m->session = dbr_reader_le64(reader);
        break;
    case NUMBER_TAG(NUMBER):
        m->number = dbr_reader_uvarint(reader);
        break;
    case NUMBER_TAG(PLACE):
        m->place = dbr_reader_uvarint(reader);
        break;
    case NUMBER_TAG(TIME_MS):
        m->time_ms = dbr_reader_uvarint(reader);
        break;
    case NUMBER_TAG(REPEAT_MS):
        m->repeat_ms = dbr_reader_uvarint(reader);
        break;
    case NUMBER_TAG(PAUSE_MS):
        m->pause_ms = dbr_reader_uvarint(reader);
        break;
    case BYTES_TAG(AUTHOR):
        *author = get_text(reader);
        break;
    case BYTES_TAG(NS):
        m->ns = get_text(reader);
        break;
    case BYTES_TAG(TOPIC):
        m->topic = get_text(reader);
        break;
    default:
        reader->bad = true;
        break;
    }
}

static bool read_quickly(struct dbr_pubsub_frame *out, debros_bytes *author,
                         struct dbr_arena *arena, debros_bytes head)
{
    struct dbr_pubsub_header headers[DBR_PUBSUB_HEADERS_MAX + 1];
    struct dbr_pubsub_message *m = &out->message;
    struct dbr_reader reader;
    dbr_reader_init(&reader, head);
    uint8_t kind = dbr_reader_u8(&reader);
    uint64_t len = dbr_reader_uvarint(&reader);
    if ((kind != BYTES_TAG(IN_MESSAGE) && kind != BYTES_TAG(IN_PUBLISH)) ||
        len != dbr_reader_left(&reader)) {
        return false;
    }
    out->type = kind == BYTES_TAG(IN_MESSAGE) ? DBR_PUBSUB_MESSAGE : DBR_PUBSUB_PUBLISH;
    *m = (struct dbr_pubsub_message){0};
    *author = dbr_bytes(NULL, 0);
    while (dbr_reader_left(&reader) > 0 && !reader.bad) {
        uint8_t tag = dbr_reader_u8(&reader);
        if (tag == BYTES_TAG(HEADER) && m->n_headers <= DBR_PUBSUB_HEADERS_MAX) {
            headers[m->n_headers++] = get_header(&reader);
        } else {
            get_field(m, author, tag, &reader);
        }
    }
    if (reader.bad || m->n_headers == 0) {
        return !reader.bad;
    }
    struct dbr_pubsub_header *kept = dbr_arena_calloc(arena, m->n_headers, sizeof(*kept));
    if (kept != NULL) {
        memcpy(kept, headers, m->n_headers * sizeof(*kept));
    }
    m->headers = kept;
    return kept != NULL;
}

/* ---- What may be in a message ------------------------------------------------------ */

/* The application reads a name as a C string, so it must not contain a NUL. There is
 * extra room for the library's own header. */
static int check_headers(const struct dbr_pubsub_message *message, size_t more)
{
    size_t size = 0;
    for (size_t i = 0; i < message->n_headers; i++) {
        const struct dbr_pubsub_header *header = &message->headers[i];
        size += header->name.len + header->value.len;
        if (size > DBR_PUBSUB_HEADERS_SIZE + more * OWN_HEADER ||
            (header->name.len > 0 &&
             memchr(header->name.data, 0, header->name.len) != NULL)) {
            return DEBROS_ELIMIT;
        }
    }
    return message->n_headers <= DBR_PUBSUB_HEADERS_MAX + more ? 0 : DEBROS_ELIMIT;
}

static int check(const struct dbr_pubsub_message *message, size_t more, const char **why)
{
    *why = dbr_topic_check(message->topic);
    if (*why != NULL) {
        return DEBROS_EINVAL;
    }
    if (message->payload.len > DBR_PUBSUB_PAYLOAD_MAX) {
        *why = "a message has at most 1,044,480 bytes (1 MiB less 4 KiB)";
        return DEBROS_ELIMIT;
    }
    *why = "a message has at most 64 headers, with 2,048 bytes in total";
    return check_headers(message, more);
}

int dbr_pubsub_check(const struct dbr_pubsub_message *message, const char **why)
{
    return check(message, 0, why);
}

/* Checks a message, whichever function has decoded it. */
static int judge(struct dbr_pubsub_message *message, debros_bytes author)
{
    const char *why;
    bool has_author =
        author.len == 0 || dbr_peer_id_from_bytes(&message->author, author) == 0;
    bool counts = message->place > 0 && message->place <= message->number &&
                  message->number <= NUMBER_MAX && message->position <= NUMBER_MAX &&
                  message->time_ms <= NUMBER_MAX && message->repeat_ms <= NUMBER_MAX;
    return has_author && counts && dbr_topic_check_namespace(message->ns) == NULL &&
                   check(message, 1, &why) == 0
               ? 0
               : DEBROS_EPROTO;
}

int dbr_pubsub_frame_decode(struct dbr_pubsub_frame *out, struct dbr_arena *arena,
                            debros_bytes bytes)
{
    debros_bytes head;
    debros_bytes author;
    size_t used;
    *out = (struct dbr_pubsub_frame){.type = DBR_PUBSUB_HELLO};
    if (dbr_frame_decode(bytes, HEAD_MAX, &head, &used) != 1) {
        return DEBROS_EPROTO;
    }
    debros_bytes payload = dbr_bytes(bytes.data + used, bytes.len - used);
    int err = read_quickly(out, &author, arena, head)
                  ? 0
                  : dbr_message_pb_read(out, &author, arena, head, payload);
    if (err == 0 &&
        (out->type == DBR_PUBSUB_MESSAGE || out->type == DBR_PUBSUB_PUBLISH)) {
        out->message.payload = payload;
        return judge(&out->message, author);
    }
    bool has_payload = out->type == DBR_PUBSUB_REPLAYED ||
                       out->type == DBR_PUBSUB_TO_GROUP || out->type == DBR_PUBSUB_BATCH;
    return err == 0 && payload.len > 0 && !has_payload ? DEBROS_EPROTO : err;
}
