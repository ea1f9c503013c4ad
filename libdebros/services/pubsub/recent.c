#include "pubsub/recent.h"

#include "base/alloc.h"
#include "base/check.h"

#define CAP_MIN    64u
#define BLOCK_SIZE 65536u
#define BLOCKS_MIN 16u

void dbr_recent_init(struct dbr_recent *recent, size_t max)
{
    *recent = (struct dbr_recent){.first = 1, .next = 1, .max = max};
}

static struct dbr_recent_message **place(const struct dbr_recent *recent,
                                         uint64_t position)
{
    return &recent->items[position & (recent->cap - 1)];
}

/* ---- Memory ------------------------------------------------------------------------ */

static size_t block_size(const struct dbr_recent *recent)
{
    return recent->max / BLOCKS_MIN < BLOCK_SIZE ? recent->max / BLOCKS_MIN : BLOCK_SIZE;
}

/* A large message gets a block of its own, so that no other block stays half empty. */
static struct dbr_block *add_block(struct dbr_recent *recent, size_t size)
{
    size_t usual = block_size(recent);
    size_t cap = size > usual / 4 ? size : usual;
    struct dbr_block *block = recent->spare;
    if (block != NULL && block->cap == cap) {
        recent->spare = NULL;
    } else {
        block = dbr_malloc(sizeof(*block) + cap);
    }
    if (block == NULL) {
        return NULL;
    }
    *block = (struct dbr_block){.cap = cap};
    if (recent->newest != NULL) {
        recent->newest->next = block;
    } else {
        recent->oldest = block;
    }
    recent->newest = block;
    recent->size += cap;
    return block;
}

static size_t aligned(size_t size)
{
    const size_t align = _Alignof(struct dbr_recent_message);
    return (size + align - 1) & ~(align - 1);
}

static bool has_room(const struct dbr_block *block, size_t size)
{
    return block != NULL && block->cap - block->used >= aligned(size);
}

static void *take_room(struct dbr_recent *recent, size_t size)
{
    struct dbr_block *block = recent->newest;
    size = aligned(size);
    if (!has_room(block, size)) {
        block = add_block(recent, size);
    }
    if (block == NULL) {
        return NULL;
    }
    void *room = (uint8_t *)block->data + block->used;
    block->used += size;
    block->n_posts++;
    return room;
}

static void drop_block(struct dbr_recent *recent)
{
    struct dbr_block *block = recent->oldest;
    recent->oldest = block->next;
    recent->newest = block->next != NULL ? recent->newest : NULL;
    recent->size -= block->cap;
    if (recent->spare == NULL && block->cap == block_size(recent)) {
        recent->spare = block;
    } else {
        dbr_free(block);
    }
}

static void drop_oldest(struct dbr_recent *recent)
{
    *place(recent, recent->first++) = NULL;
    if (--recent->oldest->n_posts == 0) {
        drop_block(recent);
    }
}

void dbr_recent_finish(struct dbr_recent *recent)
{
    while (recent->first < recent->next) {
        drop_oldest(recent);
    }
    dbr_free(recent->spare);
    dbr_free(recent->items);
    recent->spare = NULL;
    recent->items = NULL;
    recent->cap = 0;
}

static bool grow(struct dbr_recent *recent)
{
    if (recent->next - recent->first < recent->cap) {
        return true;
    }
    struct dbr_recent larger = *recent;
    larger.cap = recent->cap > 0 ? 2 * recent->cap : CAP_MIN;
    larger.items = dbr_calloc(larger.cap, sizeof(*larger.items));
    if (larger.items == NULL) {
        return false;
    }
    for (uint64_t i = recent->first; i < recent->next; i++) {
        *place(&larger, i) = *place(recent, i);
    }
    dbr_free(recent->items);
    *recent = larger;
    return true;
}

static debros_bytes copy(uint8_t **to, debros_bytes from)
{
    uint8_t *begin = *to;
    memcpy(begin, from.data, from.len);
    *to += from.len;
    return dbr_bytes(begin, from.len);
}

static struct dbr_recent_message *create(struct dbr_recent *recent,
                                         const struct dbr_pubsub_message *message)
{
    size_t frame = dbr_pubsub_message_size(message);
    size_t size =
        sizeof(struct dbr_recent_message) + message->ns.len + message->topic.len + frame;
    struct dbr_recent_message *post = take_room(recent, size);
    if (post != NULL) {
        uint8_t *to = post->data;
        *post = (struct dbr_recent_message){.position = message->position,
                                            .session = message->session,
                                            .number = message->number,
                                            .time_ms = message->time_ms};
        post->ns = copy(&to, message->ns);
        post->topic = copy(&to, message->topic);
        post->bytes = dbr_bytes(to, frame);
        dbr_pubsub_message_put(to, frame, DBR_PUBSUB_MESSAGE, message);
    }
    return post;
}

/* Whether both have the same receivers, and differ only as messages of a batch do. */
static bool is_next(const struct dbr_recent_message *last,
                    const struct dbr_recent_message *post)
{
    return last != NULL && post->session == last->session &&
           post->number == last->number + 1 && post->time_ms == last->time_ms &&
           post->first_at == last->first_at && post->is_ours == last->is_ours &&
           post->leaf == last->leaf && dbr_bytes_equal(post->topic, last->topic) &&
           dbr_bytes_equal(post->ns, last->ns);
}

static void note_follows(struct dbr_recent *recent, struct dbr_recent_message *post,
                         const struct dbr_pubsub_message *message)
{
    bool is_plain = message->n_headers == 0 && message->payload.len <= DBR_RECENT_BATCHED;
    post->payload_len = (uint32_t)message->payload.len;
    post->follows = is_plain && recent->place != 0 &&
                    message->place == recent->place + 1 &&
                    is_next(dbr_recent_at(recent, post->position - 1), post) &&
                    dbr_peer_id_equal(&message->author, &recent->author);
    recent->place = is_plain ? message->place : 0;
    if (!post->follows) {
        recent->author = message->author;
    }
}

static struct dbr_recent_message *append(struct dbr_recent *recent,
                                         struct dbr_recent_message *post)
{
    recent->offset += (size_t)(post->bytes.data + post->bytes.len - (uint8_t *)post);
    *place(recent, recent->next++) = post;
    while (recent->size > recent->max && recent->first + 1 < recent->next) {
        drop_oldest(recent);
    }
    return post;
}

struct dbr_recent_message *dbr_recent_add(struct dbr_recent *recent,
                                          struct dbr_pubsub_message *message,
                                          bool is_ours, dbr_time now)
{
    uint64_t origin = message->position;
    dbr_time first_at = dbr_pubsub_ago(now, message->repeat_ms);
    message->position = recent->next;
    message->repeat_ms = 0;
    struct dbr_recent_message *post = grow(recent) ? create(recent, message) : NULL;
    if (post == NULL) {
        return NULL;
    }
    post->boot = message->boot;
    post->origin = origin;
    post->is_ours = is_ours;
    post->at = now;
    post->first_at = first_at;
    post->leaf = message->leaf;
    post->offset = recent->offset;
    note_follows(recent, post, message);
    return append(recent, post);
}

struct dbr_recent_message *dbr_recent_add_next(struct dbr_recent *recent,
                                               struct dbr_pubsub_message *message,
                                               dbr_time now)
{
    const struct dbr_recent_message *last = *place(recent, recent->next - 1);
    size_t len = message->payload.len;
    dbr_assert(last->number + 1 == message->number && last->first_at == now);
    if (recent->place == 0 || len > DBR_RECENT_BATCHED ||
        !has_room(recent->newest, sizeof(*last) + len) ||
        recent->next - recent->first == recent->cap) {
        return dbr_recent_add(recent, message, last->is_ours, now);
    }
    struct dbr_recent_message *post = take_room(recent, sizeof(*post) + len);
    *post = *last;
    post->head = last->head != NULL ? last->head : last;
    post->origin = message->position;
    post->position = message->position = recent->next;
    post->offset = recent->offset;
    post->number = message->number;
    post->previous = post->previous_at = 0;
    post->subscribers = post->peers = 0;
    post->is_given = false;
    post->follows = true;
    post->payload_len = (uint32_t)len;
    post->bytes = dbr_bytes(post->data, len);
    if (len > 0) {
        memcpy(post->data, message->payload.data, len);
    }
    recent->place = message->place;
    return append(recent, post);
}

struct dbr_pubsub_message dbr_recent_fields(const struct dbr_recent_message *post)
{
    const struct dbr_recent_message *head = post->head != NULL ? post->head : post;
    struct dbr_pubsub_frame frame;
    struct dbr_arena unused = {0}; /* the head has no headers */
    struct dbr_pubsub_message *message = &frame.message;
    int err = dbr_pubsub_frame_decode(&frame, &unused, head->bytes);
    dbr_assert(err == 0);
    dbr_arena_finish(&unused);
    message->place += post->number - message->number;
    message->number = post->number;
    message->position = post->position;
    message->pause_ms = post == head ? message->pause_ms : DBR_PUBSUB_NO_PAUSE;
    message->payload = dbr_recent_payload(post);
    return *message;
}

debros_bytes dbr_recent_encode(uint8_t room[DBR_RECENT_ROOM],
                               const struct dbr_pubsub_message *message)
{
    size_t size = dbr_pubsub_message_size(message);
    dbr_assert(size <= DBR_RECENT_ROOM);
    dbr_pubsub_message_put(room, size, DBR_PUBSUB_MESSAGE, message);
    return dbr_bytes(room, size);
}

debros_bytes dbr_recent_frame(uint8_t room[DBR_RECENT_ROOM],
                              const struct dbr_recent_message *post)
{
    if (post->head == NULL) {
        return post->bytes;
    }
    const struct dbr_pubsub_message message = dbr_recent_fields(post);
    return dbr_recent_encode(room, &message);
}

size_t dbr_recent_frame_size(const struct dbr_recent_message *post)
{
    const struct dbr_recent_message *head = post->head != NULL ? post->head : post;
    return head->bytes.len - head->payload_len + post->payload_len;
}

uint64_t dbr_recent_since(const struct dbr_recent *recent, dbr_time since)
{
    uint64_t low = recent->first;
    uint64_t high = recent->next;
    while (low < high) {
        uint64_t middle = low + (high - low) / 2;
        if (dbr_recent_at(recent, middle)->at < since) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}
