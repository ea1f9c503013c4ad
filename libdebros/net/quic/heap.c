/* The memory of ngtcp2. It is counted for each connection.
 *
 * ngtcp2 fails an assertion if it gets no memory for a packet that it has just written.
 * So if the heap has none, the session fails, but ngtcp2 completes its current call with
 * memory from the reserve of the node. */
#include <string.h>

#include "base/alloc.h"
#include "quic/internal.h"

struct block {
    alignas(max_align_t) size_t size;
    bool is_of_reserve;
};

static struct block *take_from_reserve(struct dbr_quic_reserve *reserve, size_t size)
{
    size_t n_units = 2 + size / sizeof(struct block);
    if (n_units > (sizeof(reserve->bytes) - reserve->used) / sizeof(struct block)) {
        return NULL;
    }
    struct block *block = (void *)(reserve->bytes + reserve->used);
    reserve->used += n_units * sizeof(struct block);
    reserve->n_blocks++;
    return block;
}

static void *on_malloc(size_t size, void *user_data)
{
    struct dbr_quic_session *q = user_data;
    struct block *block = size > SIZE_MAX / 2 ? NULL : dbr_malloc(sizeof(*block) + size);
    bool is_of_reserve = block == NULL;
    if (is_of_reserve) {
        dbr_quic_fail_memory(q);
        block = take_from_reserve(&q->transport->reserve, size);
    }
    if (block == NULL) {
        return NULL;
    }
    *block = (struct block){size, is_of_reserve};
    q->heap += size;
    return block + 1;
}

static void on_free(void *memory, void *user_data)
{
    struct dbr_quic_session *q = user_data;
    struct dbr_quic_reserve *reserve = &q->transport->reserve;
    if (memory == NULL) {
        return;
    }
    struct block *block = (struct block *)memory - 1;
    q->heap -= block->size;
    if (!block->is_of_reserve) {
        dbr_free(block);
    } else if (--reserve->n_blocks == 0) {
        reserve->used = 0;
    }
}

static void *on_calloc(size_t count, size_t size, void *user_data)
{
    if (size != 0 && count > SIZE_MAX / size) {
        return NULL;
    }
    void *memory = on_malloc(count * size, user_data);
    return memory == NULL ? NULL : memset(memory, 0, count * size);
}

static void *on_realloc(void *old, size_t size, void *user_data)
{
    void *memory = on_malloc(size, user_data);
    if (memory != NULL && old != NULL) {
        size_t old_size = ((struct block *)old - 1)->size;
        memcpy(memory, old, old_size < size ? old_size : size);
        on_free(old, user_data);
    }
    return memory;
}

void dbr_quic_heap_init(struct dbr_quic_session *q)
{
    q->mem = (ngtcp2_mem){q, on_malloc, on_free, on_calloc, on_realloc};
}
