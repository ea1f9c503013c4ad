#include "staging/message.h"

#include <string.h>

#include "base/proto.h"
#include "base/reader.h"
#include "staging.pb-c.h"

#define HEAD_MAX  512U
#define ARENA_CAP 4096U

int dbr_staging_encode(struct dbr_buf *out, const struct dbr_staging_message *message)
{
    const struct dbr_staged *staged = &message->staged;
    DbrPb__StagingFrame frame = DBR_PB__STAGING_FRAME__INIT;
    frame.type = message->type;
    frame.term = staged->id.term;
    frame.number = staged->id.number;
    frame.index = message->index;
    frame.ns = dbr_proto_text(staged->ns);
    frame.base_index = staged->base;
    frame.n_before = staged->n_before;
    frame.n_pages = staged->n_pages;
    frame.n_staged = staged->n_staged;
    frame.image = staged->is_image;
    frame.sum = staged->sum;
    frame.from = message->from;
    frame.next = message->next;
    frame.position = message->position;
    frame.limit = message->limit;
    frame.chunk = message->chunk;
    frame.restart = message->is_restart;
    (void)dbr_buf_reserve(out, HEAD_MAX + message->data.len);
    dbr_proto_pack_frame(&frame.base, out);
    dbr_buf_add(out, message->data.data, message->data.len);
    return out->failed ? DEBROS_ENOMEM : 0;
}

static bool is_valid(const struct dbr_staging_message *m)
{
    const struct dbr_staged *staged = &m->staged;
    if (staged->id.term == 0 || staged->id.number == 0) {
        return false;
    }
    if (m->type == DBR_STAGING_PAGES) {
        return m->from > 0 && (m->next == 0 || m->next > m->from) &&
               m->data.len % DBR_STAGED_ITEM == 0 &&
               m->data.len / DBR_STAGED_ITEM <= DBR_STAGING_CHUNK;
    }
    if (m->data.len != 0) {
        return false;
    }
    if (m->type == DBR_STAGING_FETCH) {
        return m->from > 0 && m->chunk > 0 && m->chunk <= DBR_STAGING_CHUNK &&
               m->limit >= m->position && m->limit - m->position <= DBR_STAGING_WINDOW;
    }
    return m->type != DBR_STAGING_OFFER || (staged->ns[0] != '\0' && staged->n_pages > 0);
}

static int take(struct dbr_staging_message *out, const DbrPb__StagingFrame *frame,
                debros_bytes payload)
{
    if (frame->type == 0 || frame->type >= DBR_STAGING_TYPES ||
        frame->ns.len > DBR_SQL_MAX_NAME) {
        return DEBROS_EPROTO;
    }
    *out = (struct dbr_staging_message){.type = (enum dbr_staging_type)frame->type,
                                        .staged = {.id = {frame->term, frame->number},
                                                   .base = frame->base_index,
                                                   .n_before = frame->n_before,
                                                   .n_pages = frame->n_pages,
                                                   .n_staged = frame->n_staged,
                                                   .is_image = frame->image != 0,
                                                   .sum = frame->sum},
                                        .index = frame->index,
                                        .from = frame->from,
                                        .next = frame->next,
                                        .position = frame->position,
                                        .limit = frame->limit,
                                        .chunk = frame->chunk,
                                        .is_restart = frame->restart != 0,
                                        .data = payload};
    if (frame->ns.len > 0) {
        memcpy(out->staged.ns, frame->ns.data, frame->ns.len);
    }
    return strlen(out->staged.ns) == frame->ns.len && is_valid(out) ? 0 : DEBROS_EPROTO;
}

int dbr_staging_decode(struct dbr_staging_message *out, debros_bytes bytes)
{
    debros_bytes head;
    size_t used = 0;
    struct dbr_arena arena;
    if (dbr_frame_decode(bytes, HEAD_MAX, &head, &used) != 1) {
        return DEBROS_EPROTO;
    }
    dbr_arena_init(&arena, ARENA_CAP);
    const DbrPb__StagingFrame *frame =
        dbr_proto_unpack(&dbr_pb__staging_frame__descriptor, &arena, head);
    int rv = frame == NULL
                 ? DEBROS_EPROTO
                 : take(out, frame, dbr_bytes(bytes.data + used, bytes.len - used));
    dbr_arena_finish(&arena);
    return rv;
}
