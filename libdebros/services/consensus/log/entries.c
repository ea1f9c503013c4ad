#include "consensus/log/entries.h"

#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "crypto/hash.h"

static struct dbr_entries_slot *slot_of(const struct dbr_entries *log, size_t i)
{
    return &log->slots[(log->head + i) & (log->cap - 1)];
}

static bool make_room(struct dbr_entries *log, size_t n)
{
    size_t cap = log->cap == 0 ? 64 : log->cap;
    while (cap < log->n + n) {
        cap *= 2;
    }
    if (cap == log->cap) {
        return true;
    }
    struct dbr_entries_slot *slots = dbr_calloc(cap, sizeof(*slots));
    if (slots == NULL) {
        return false;
    }
    for (size_t i = 0; i < log->n; i++) {
        slots[i] = *slot_of(log, i);
    }
    dbr_free(log->slots);
    log->slots = slots;
    log->cap = cap;
    log->head = 0;
    return true;
}

static void destroy_block(struct dbr_shared *shared)
{
    struct dbr_entries_block *block =
        DBR_CONTAINER_OF(shared, struct dbr_entries_block, shared);
    dbr_buf_finish(&block->taken);
    dbr_free(block);
}

struct dbr_entries_block *dbr_entries_copy(const struct dbr_log_entry *entries, size_t n)
{
    size_t size = sizeof(struct dbr_entries_block) + n * sizeof(*entries);
    size_t total = size;
    for (size_t i = 0; i < n; i++) {
        total += entries[i].data.len;
    }
    struct dbr_entries_block *block = dbr_malloc(total);
    if (block == NULL) {
        return NULL;
    }
    uint8_t *to = (uint8_t *)block + size;
    *block = (struct dbr_entries_block){.shared = {1, destroy_block}};
    for (size_t i = 0; i < n; i++) {
        debros_bytes data = entries[i].data;
        block->entries[i] = entries[i];
        block->entries[i].data = dbr_bytes(to, data.len);
        if (data.len > 0) {
            memcpy(to, data.data, data.len);
        }
        to += data.len;
    }
    return block;
}

/* The offset of slot `i`, or behind the last one. */
static uint64_t offset_of(const struct dbr_entries *log, size_t i)
{
    if (i < log->n) {
        return slot_of(log, i)->offset;
    }
    const struct dbr_entries_slot *last = log->n > 0 ? slot_of(log, log->n - 1) : NULL;
    return last != NULL ? last->offset + dbr_entry_size(&last->entry) : 0;
}

static void add_slot(struct dbr_entries *log, const struct dbr_log_entry *entry,
                     struct dbr_entries_block *block)
{
    uint64_t offset = offset_of(log, log->n);
    *slot_of(log, log->n++) =
        (struct dbr_entries_slot){.entry = *entry, .block = block, .offset = offset};
}

struct dbr_entries_block *
dbr_entries_append(struct dbr_entries *log, const struct dbr_log_entry *entries, size_t n)
{
    struct dbr_entries_block *block =
        make_room(log, n) ? dbr_entries_copy(entries, n) : NULL;
    if (block == NULL) {
        return NULL;
    }
    block->shared.refs += n;
    log->n_cached += n;
    for (size_t i = 0; i < n; i++) {
        add_slot(log, &block->entries[i], block);
    }
    return block;
}

struct dbr_entries_block *dbr_entries_append_taken(struct dbr_entries *log,
                                                   const struct dbr_log_entry *entry,
                                                   struct dbr_buf *data)
{
    dbr_assert(entry->data.data == data->data && entry->data.len == data->len);
    const struct dbr_log_entry bare = {.term = entry->term, .type = entry->type};
    struct dbr_entries_block *block = dbr_entries_append(log, &bare, 1);
    if (block != NULL) {
        block->taken = dbr_buf_take(data);
        block->entries[0] = slot_of(log, log->n - 1)->entry = *entry;
    }
    return block;
}

bool dbr_entries_append_stored(struct dbr_entries *log, const struct dbr_log_entry *entry)
{
    struct dbr_log_entry bare = *entry;
    dbr_assert(log->n_cached == 0);
    if (!make_room(log, 1)) {
        return false;
    }
    bare.data.data = NULL;
    add_slot(log, &bare, NULL);
    return true;
}

void dbr_entries_release(struct dbr_entries_block *block)
{
    dbr_shared_release(block != NULL ? &block->shared : NULL);
}

static struct dbr_entries_slot *slot_at(const struct dbr_entries *log, uint64_t index)
{
    bool is_there = index >= log->first && index - log->first < log->n;
    return is_there ? slot_of(log, (size_t)(index - log->first)) : NULL;
}

const struct dbr_log_entry *dbr_entries_at(const struct dbr_entries *log, uint64_t index)
{
    const struct dbr_entries_slot *slot = slot_at(log, index);
    return slot != NULL ? &slot->entry : NULL;
}

struct dbr_entries_block *dbr_entries_block_at(const struct dbr_entries *log,
                                               uint64_t index)
{
    const struct dbr_entries_slot *slot = slot_at(log, index);
    return slot != NULL ? slot->block : NULL;
}

uint32_t dbr_entry_sum(const struct dbr_log_entry *entry)
{
    uint8_t head[9];
    for (int i = 0; i < 8; i++) {
        head[i] = (uint8_t)(entry->term >> 8 * i);
    }
    head[8] = (uint8_t)entry->type;
    uint32_t sum = dbr_crc32c(0, head, sizeof(head));
    sum = entry->data.len > 0 ? dbr_crc32c(sum, entry->data.data, entry->data.len) : sum;
    return sum != 0 ? sum : 1;
}

uint32_t dbr_entries_sum(struct dbr_entries *log, uint64_t index)
{
    struct dbr_entries_slot *slot = slot_at(log, index);
    if (slot != NULL && slot->sum == 0 && slot->block != NULL) {
        slot->sum = dbr_entry_sum(&slot->entry);
    }
    return slot != NULL ? slot->sum : 0;
}

uint64_t dbr_entries_last(const struct dbr_entries *log)
{
    return log->first + log->n - 1;
}

uint64_t dbr_entries_first_cached(const struct dbr_entries *log)
{
    return log->first + log->n - log->n_cached;
}

uint64_t dbr_entries_size(const struct dbr_entries *log, uint64_t first, uint64_t last)
{
    first = first > log->first ? first : log->first;
    last = last < dbr_entries_last(log) ? last : dbr_entries_last(log);
    return first > last ? 0
                        : offset_of(log, (size_t)(last + 1 - log->first)) -
                              offset_of(log, (size_t)(first - log->first));
}

static void release_slot(struct dbr_entries *log, struct dbr_entries_slot *slot)
{
    log->n_cached -= slot->block != NULL;
    dbr_entries_release(slot->block);
    slot->block = NULL;
    slot->entry.data.data = NULL;
}

void dbr_entries_evict(struct dbr_entries *log, uint64_t stored, uint64_t max_size)
{
    for (uint64_t index = dbr_entries_first_cached(log);
         index <= stored && dbr_entries_size(log, index, UINT64_MAX) > max_size;
         index++) {
        release_slot(log, slot_at(log, index));
    }
}

void dbr_entries_cut(struct dbr_entries *log, uint64_t index)
{
    while (log->n > 0 && dbr_entries_last(log) >= index) {
        release_slot(log, slot_of(log, --log->n));
    }
}

void dbr_entries_drop(struct dbr_entries *log, uint64_t index)
{
    while (log->n > 0 && log->first < index) {
        release_slot(log, slot_of(log, 0));
        log->head++;
        log->first++;
        log->n--;
    }
}

void dbr_entries_reset(struct dbr_entries *log, uint64_t first)
{
    dbr_entries_cut(log, 0);
    log->first = first;
}

void dbr_entries_finish(struct dbr_entries *log)
{
    dbr_entries_cut(log, 0);
    dbr_free(log->slots);
    *log = (struct dbr_entries){0};
}
