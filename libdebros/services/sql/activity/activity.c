#include "sql/activity/activity.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text.h"

const char *dbr_activity_kind_name(enum dbr_activity_kind kind)
{
    static const char *const names[DBR_ACTIVITY_KINDS] = {"read", "write", "transaction",
                                                          "stream", "backup"};
    return kind < DBR_ACTIVITY_KINDS ? names[kind] : "request";
}

const char *dbr_activity_state_name(enum dbr_activity_state state)
{
    static const char *const names[DBR_ACTIVITY_STATES] = {
        "running", "committing", "waiting", "forwarded", "idle", "ended", "staging"};
    return state < DBR_ACTIVITY_STATES ? names[state] : "unknown";
}

const char *dbr_activity_id_text(uint64_t id, char out[DBR_ACTIVITY_ID_SIZE])
{
    (void)snprintf(out, DBR_ACTIVITY_ID_SIZE, "%016" PRIx64, id);
    return out;
}

bool dbr_activity_id_parse(uint64_t *id, const char *text)
{
    size_t len = strspn(text, "0123456789abcdef");
    if (len != DBR_ACTIVITY_ID_SIZE - 1 || text[len] != '\0') {
        return false;
    }
    *id = strtoull(text, NULL, 16);
    return true;
}

/* ---- Lists ------------------------------------------------------------------------- */

bool dbr_activities_append(struct dbr_activities *list, struct dbr_arena *arena,
                           const struct dbr_activities *more)
{
    if (more->n > 0) {
        struct dbr_activity *items =
            dbr_arena_calloc(arena, list->n + more->n, sizeof(*items));
        if (items == NULL) {
            return false;
        }
        if (list->n > 0) {
            memcpy(items, list->items, list->n * sizeof(*items));
        }
        memcpy(&items[list->n], more->items, more->n * sizeof(*items));
        list->items = items;
        list->n += more->n;
    }
    list->n_more += more->n_more;
    return true;
}

static int compare(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

static int by_age(const void *left, const void *right)
{
    const struct dbr_activity *a = left;
    const struct dbr_activity *b = right;
    return a->age_ms != b->age_ms ? compare(b->age_ms, a->age_ms) : compare(a->id, b->id);
}

static uint64_t place_of(enum dbr_activity_state state)
{
    return dbr_activity_is_at_work(state) ? DBR_ACTIVITY_RUNNING : state;
}

static int by_id(const void *left, const void *right)
{
    const struct dbr_activity *a = left;
    const struct dbr_activity *b = right;
    return a->id != b->id ? compare(a->id, b->id)
                          : compare(place_of(a->state), place_of(b->state));
}

static uint64_t rank_of(const struct dbr_activity *a)
{
    bool is_at_work = dbr_activity_is_at_work(a->state) || a->blocks > 0;
    return !is_at_work + (!is_at_work && a->state != DBR_ACTIVITY_IDLE);
}

static int by_rank(const void *a, const void *b)
{
    return rank_of(a) != rank_of(b) ? compare(rank_of(a), rank_of(b)) : by_age(a, b);
}

static int by_end(const void *left, const void *right)
{
    const struct dbr_activity *a = left;
    const struct dbr_activity *b = right;
    return a->ended_ms != b->ended_ms
               ? compare((uint64_t)a->ended_ms, (uint64_t)b->ended_ms)
               : by_age(a, b);
}

static void sort(struct dbr_activities *list, int (*order)(const void *, const void *))
{
    if (list->n > 1) {
        qsort(list->items, list->n, sizeof(*list->items), order);
    }
}

static void join(struct dbr_activity *first, const struct dbr_activity *other)
{
    first->age_ms = first->age_ms > other->age_ms ? first->age_ms : other->age_ms;
    first->blocks = first->blocks > other->blocks ? first->blocks : other->blocks;
    if (first->source == NULL && first->sql[0] == '\0') {
        first->sql = other->sql;
    }
}

void dbr_activities_order_running(struct dbr_activities *list)
{
    size_t n = 0;
    sort(list, by_id);
    for (size_t i = 0; i < list->n; i++) {
        if (n > 0 && list->items[n - 1].id == list->items[i].id) {
            join(&list->items[n - 1], &list->items[i]);
        } else {
            list->items[n++] = list->items[i];
        }
    }
    list->n = n;
    if (n > DBR_ACTIVITIES_MAX) {
        sort(list, by_rank);
        list->n = DBR_ACTIVITIES_MAX;
        list->n_more += n - list->n;
    }
    sort(list, by_age);
}

void dbr_activities_order_slow(struct dbr_activities *list)
{
    sort(list, by_end);
    if (list->n > DBR_SLOW_MAX) {
        list->items = &list->items[list->n - DBR_SLOW_MAX];
        list->n = DBR_SLOW_MAX;
    }
}

/* ---- On the wire ------------------------------------------------------------------- */

static void put_bytes(struct dbr_buf *out, debros_bytes bytes)
{
    dbr_buf_uvarint(out, bytes.len);
    dbr_buf_add(out, bytes.data, bytes.len);
}

/* Each item has its length, so that a later version can add fields at its end. */
void dbr_activities_encode(struct dbr_buf *out, const struct dbr_activities *list)
{
    struct dbr_buf item = {0};
    dbr_buf_le64(out, list->n_more);
    dbr_buf_uvarint(out, list->n);
    for (size_t i = 0; i < list->n; i++) {
        const struct dbr_activity *a = &list->items[i];
        dbr_buf_clear(&item);
        dbr_buf_le64(&item, a->id);
        dbr_buf_le64(&item, a->age_ms);
        dbr_buf_le64(&item, a->rows);
        dbr_buf_le64(&item, (uint64_t)a->ended_ms);
        dbr_buf_u8(&item, (uint8_t)-a->status);
        dbr_buf_u8(&item, (uint8_t)a->kind);
        dbr_buf_u8(&item, (uint8_t)a->state);
        put_bytes(&item, dbr_bytes(a->member.bytes, a->member.len));
        put_bytes(&item, dbr_bytes(a->caller.bytes, a->caller.len));
        put_bytes(&item, dbr_bytes_str(a->ns));
        put_bytes(&item, dbr_bytes_str(a->sql));
        dbr_buf_le64(&item, a->blocks);
        put_bytes(out, dbr_bytes(item.data, item.len));
        out->failed = out->failed || item.failed;
    }
    dbr_buf_finish(&item);
}

static debros_bytes get_bytes(struct dbr_reader *in)
{
    return dbr_reader_bytes(in, (size_t)dbr_reader_uvarint(in));
}

static const char *get_text(struct dbr_arena *arena, struct dbr_reader *in)
{
    debros_bytes bytes = get_bytes(in);
    if (bytes.len == 0) {
        return "";
    }
    char *text = dbr_arena_strndup(arena, (const char *)bytes.data, bytes.len);
    if (text != NULL) {
        dbr_text_clean(text);
    }
    return text;
}

static int decode_item(struct dbr_activity *a, struct dbr_arena *arena,
                       debros_bytes bytes)
{
    struct dbr_reader in;
    dbr_reader_init(&in, bytes);
    a->id = dbr_reader_le64(&in);
    a->age_ms = dbr_reader_le64(&in);
    a->rows = dbr_reader_le64(&in);
    a->ended_ms = (int64_t)dbr_reader_le64(&in);
    a->status = -(int)dbr_reader_u8(&in);
    a->kind = (enum dbr_activity_kind)dbr_reader_u8(&in);
    a->state = (enum dbr_activity_state)dbr_reader_u8(&in);
    if (dbr_peer_id_from_bytes(&a->member, get_bytes(&in)) != 0 ||
        dbr_peer_id_from_bytes(&a->caller, get_bytes(&in)) != 0) {
        return DEBROS_EPROTO;
    }
    a->ns = get_text(arena, &in);
    a->sql = get_text(arena, &in);
    a->blocks = dbr_reader_left(&in) >= sizeof(a->blocks) ? dbr_reader_le64(&in) : 0;
    if (in.bad) {
        return DEBROS_EPROTO;
    }
    return a->ns != NULL && a->sql != NULL ? 0 : DEBROS_ENOMEM;
}

int dbr_activities_decode(struct dbr_activities *out, struct dbr_arena *arena,
                          struct dbr_reader *in)
{
    struct dbr_activities list = {.n_more = dbr_reader_le64(in)};
    uint64_t n = dbr_reader_uvarint(in);
    if (in->bad || n > DBR_ACTIVITIES_MAX) {
        return DEBROS_EPROTO;
    }
    list.items = dbr_arena_calloc(arena, (size_t)n + 1, sizeof(*list.items));
    int err = list.items == NULL ? DEBROS_ENOMEM : 0;
    while (err == 0 && list.n < n) {
        err = decode_item(&list.items[list.n++], arena, get_bytes(in));
    }
    if (err == 0) {
        *out = list;
    }
    return err;
}
