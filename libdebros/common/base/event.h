/* An event for the application: one block of memory with all its data. A machine creates
 * it, core/ passes it on, and api/ frees it after the application has received it. */
#ifndef DBR_BASE_EVENT_H
#define DBR_BASE_EVENT_H

#include "base/arena.h"
#include "base/list.h"
#include "debros.h"

struct dbr_series;

struct dbr_event {
    struct dbr_list link;
    debros_event event;
    size_t size;      /* of the whole block */
    uint64_t dropped; /* events that were dropped before this one, because the queue was
                         full */
    struct dbr_series *series; /* series.h; NULL: it is one event */
    struct dbr_arena arena; /* the rest of the event's data, besides `data` */
    bool is_granted; /* its publisher was let through, so even a full queue takes it */
    max_align_t data[];
};

/* Creates an event with `size` bytes of `data`. NULL: out of memory. */
struct dbr_event *dbr_event_create(enum debros_event_type type, debros_feed feed,
                                   size_t size);
void dbr_event_destroy(struct dbr_event *event); /* NULL allowed */

#endif
