/* A queue of items with the same size, which grows up to its limit. Every machine has one
 * for its events. If it is full, the machine must wait; nothing is lost. */
#ifndef DBR_BASE_RING_H
#define DBR_BASE_RING_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct dbr_ring {
    uint8_t *items;
    size_t item_size;
    size_t head; /* index of the oldest item */
    size_t len;
    size_t cap;   /* allocated, a power of two or 0 */
    size_t limit; /* maximum number of items */
};

void dbr_ring_init(struct dbr_ring *ring, size_t item_size, size_t limit);
void dbr_ring_finish(struct dbr_ring *ring);
/* Copies the item into the queue. False: the queue is full, or there is no memory. */
bool dbr_ring_push(struct dbr_ring *ring, const void *item);
bool dbr_ring_pop(struct dbr_ring *ring, void *item);
bool dbr_ring_is_full(const struct dbr_ring *ring);

#endif
