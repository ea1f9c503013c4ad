/* A series: one event for several messages that follow each other on one topic. They
 * differ only in their numbers and payloads. The event is always the first message that
 * is left, with the `size` that this message would have alone. */
#ifndef DBR_BASE_SERIES_H
#define DBR_BASE_SERIES_H

#include "base/event.h"
#include "base/reader.h"

struct dbr_series {
    struct dbr_reader rest; /* of each further message: its length as a uvarint, and its
                               payload */
    size_t n;               /* of these, at least 1 */
    size_t payload_len;     /* of all of them */
};

/* How many messages the event stands for, and the sum of their sizes. */
static inline size_t dbr_series_count(const struct dbr_event *event)
{
    return event->series == NULL ? 1 : 1 + event->series->n;
}

static inline size_t dbr_series_size(const struct dbr_event *event)
{
    const struct dbr_series *series = event->series;
    if (series == NULL) {
        return event->size;
    }
    size_t bare = event->size - event->event.message->payload.len;
    return event->size + series->n * bare + series->payload_len;
}

/* The event becomes its next message. As the last one, it has no series any more. The
 * texts and the payload of an earlier one stay valid as long as the event. */
static inline void dbr_series_next(struct dbr_event *event)
{
    struct dbr_series *series = event->series;
    debros_message *message = (debros_message *)(void *)event->data;
    size_t len = (size_t)dbr_reader_varint(&series->rest);
    event->size = event->size - message->payload.len + len;
    message->payload = dbr_reader_bytes(&series->rest, len);
    message->number++;
    series->payload_len -= len;
    event->series = --series->n > 0 ? series : NULL;
}

#endif
