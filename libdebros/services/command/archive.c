#include "command/archive.h"

#include <string.h>

#include "base/buf.h"
#include "base/check.h"
#include "base/reader.h"
#include "command/types.h"

#define PAGE_BYTES 4096U

enum { IS_TAKEN = 1, HAS_LISTS = 2, HAS_LEFT = 4 };

_Static_assert(DBR_ARCHIVE_NAME_SIZE == DBR_SQL_MAX_NAME + 1, "each name fits");

static void add_bytes(struct dbr_buf *out, debros_bytes bytes)
{
    dbr_buf_uvarint(out, bytes.len);
    dbr_buf_add(out, bytes.data, bytes.len);
}

static debros_bytes take_bytes(struct dbr_reader *r)
{
    return dbr_reader_bytes(r, dbr_reader_uvarint(r));
}

static void take_name(char out[DBR_ARCHIVE_NAME_SIZE], struct dbr_reader *r)
{
    debros_bytes name = take_bytes(r);
    memset(out, 0, DBR_ARCHIVE_NAME_SIZE);
    if (name.len > 0 && name.len < DBR_ARCHIVE_NAME_SIZE) {
        memcpy(out, name.data, name.len);
    }
    if (strspn(out, "abcdefghijklmnopqrstuvwxyz0123456789_-~") != name.len) {
        dbr_reader_fail(r);
    }
}

/* ---- Lists ---- */

static bool keep_rest(debros_bytes *list, struct dbr_reader *r)
{
    if (!r->bad) {
        *list = dbr_reader_bytes(r, dbr_reader_left(r));
    }
    return !r->bad;
}

void dbr_archive_add_entry(struct dbr_buf *list, uint64_t index, debros_bytes entry)
{
    dbr_buf_uvarint(list, index);
    add_bytes(list, entry);
}

bool dbr_archive_next_entry(uint64_t *index, debros_bytes *entry, debros_bytes *list)
{
    struct dbr_reader r;
    dbr_reader_init(&r, *list);
    *index = dbr_reader_uvarint(&r);
    *entry = take_bytes(&r);
    return keep_rest(list, &r);
}

void dbr_archive_add_database(struct dbr_buf *list,
                              const struct dbr_archive_database *database)
{
    add_bytes(list, dbr_bytes_str(database->name));
    dbr_buf_uvarint(list, database->group);
    dbr_buf_uvarint(list, database->index);
    dbr_buf_le64(list, database->sum);
}

bool dbr_archive_next_database(struct dbr_archive_database *out, debros_bytes *list)
{
    struct dbr_reader r;
    dbr_reader_init(&r, *list);
    take_name(out->name, &r);
    out->group = dbr_reader_uvarint(&r);
    out->index = dbr_reader_uvarint(&r);
    out->sum = dbr_reader_le64(&r);
    return out->name[0] != '\0' && out->group <= UINT32_MAX && keep_rest(list, &r);
}

void dbr_archive_add_left(struct dbr_buf *list, const struct dbr_archive_left *left)
{
    add_bytes(list, dbr_bytes_str(left->name));
    dbr_buf_uvarint(list, left->created);
    dbr_buf_uvarint(list, left->served);
}

bool dbr_archive_next_left(struct dbr_archive_left *out, debros_bytes *list)
{
    struct dbr_reader r;
    dbr_reader_init(&r, *list);
    take_name(out->name, &r);
    out->created = dbr_reader_uvarint(&r);
    out->served = dbr_reader_uvarint(&r);
    return out->name[0] != '\0' && keep_rest(list, &r);
}

/* A record of transfer/want.h. */
bool dbr_archive_next_page(uint32_t *number, const uint8_t **page, debros_bytes *list)
{
    struct dbr_reader r;
    dbr_reader_init(&r, *list);
    uint32_t file = dbr_reader_le32(&r);
    *number = dbr_reader_le32(&r);
    *page = dbr_reader_bytes(&r, PAGE_BYTES).data;
    return file == 0 && *number != 0 && keep_rest(list, &r);
}

/* ---- Requests ---- */

size_t dbr_archive_request_encode(uint8_t out[DBR_ARCHIVE_REQUEST_MAX],
                                  const struct dbr_archive_request *request)
{
    const struct dbr_archive_request *q = request;
    const uint64_t numbers[] = {q->step,  q->group,  q->archiver, q->hold_ms,
                                q->after, q->stored, q->listed,   q->since,
                                q->view,  q->offset, q->count};
    size_t len = strnlen(q->ns, DBR_SQL_MAX_NAME);
    for (size_t i = 0; i < 8 * DBR_COUNT(numbers); i++) {
        out[i] = (uint8_t)(numbers[i / 8] >> (i % 8 * 8));
    }
    out[sizeof(numbers)] = (uint8_t)len;
    memcpy(&out[sizeof(numbers) + 1], q->ns, len);
    return sizeof(numbers) + 1 + len;
}

/* Later versions can add fields at the end, here and in an answer. */
bool dbr_archive_request_decode(struct dbr_archive_request *out, debros_bytes bytes)
{
    struct dbr_reader r;
    dbr_reader_init(&r, bytes);
    uint64_t step = dbr_reader_le64(&r);
    uint64_t group = dbr_reader_le64(&r);
    uint64_t *const numbers[] = {&out->archiver, &out->hold_ms, &out->after,
                                 &out->stored,   &out->listed,  &out->since,
                                 &out->view,     &out->offset,  &out->count};
    for (size_t i = 0; i < DBR_COUNT(numbers); i++) {
        *numbers[i] = dbr_reader_le64(&r);
    }
    take_name(out->ns, &r);
    if (r.bad || bytes.len > DBR_ARCHIVE_REQUEST_MAX || step < DBR_ARCHIVE_LOG ||
        step > DBR_ARCHIVE_END || group > UINT32_MAX) {
        return false;
    }
    out->step = (enum dbr_archive_step)step;
    out->group = (uint32_t)group;
    return out->archiver != 0 && out->since <= INT64_MAX;
}

/* ---- Answers ---- */

void dbr_archive_answer_encode(struct dbr_buf *out,
                               const struct dbr_archive_answer *answer)
{
    const struct dbr_archive_answer *a = answer;
    const uint64_t numbers[] = {a->applied, a->first,   a->last, a->view,
                                a->sum,     a->n_pages, a->count};
    const debros_bytes lists[] = {a->cluster, a->databases, a->homes, a->entries,
                                  a->pages};
    dbr_buf_le64(out, (a->is_taken ? IS_TAKEN : 0U) | (a->has_lists ? HAS_LISTS : 0U) |
                          (a->left.len > 0 ? HAS_LEFT : 0U));
    dbr_buf_le64(out, (uint64_t)a->time_ms);
    for (size_t i = 0; i < DBR_COUNT(numbers); i++) {
        dbr_buf_le64(out, numbers[i]);
    }
    for (size_t i = 0; i < DBR_COUNT(lists); i++) {
        add_bytes(out, lists[i]);
    }
    if (a->left.len > 0) {
        add_bytes(out, a->left);
    }
}

static bool has_right_lists(struct dbr_archive_answer a)
{
    struct dbr_archive_database database;
    struct dbr_archive_left left;
    debros_bytes entry;
    const uint8_t *page = NULL;
    uint64_t index = 0;
    uint32_t number = 0;
    for (; dbr_archive_next_entry(&index, &entry, &a.entries); a.first = index + 1) {
        if (index < a.first || index > a.last) {
            return false;
        }
    }
    for (uint32_t n = 0; dbr_archive_next_page(&number, &page, &a.pages); n = number) {
        if (number <= n) {
            return false;
        }
    }
    while (dbr_archive_next_database(&database, &a.databases) ||
           dbr_archive_next_database(&database, &a.homes) ||
           dbr_archive_next_left(&left, &a.left)) {
    }
    return a.entries.len + a.pages.len + a.databases.len + a.homes.len + a.left.len == 0;
}

bool dbr_archive_answer_decode(struct dbr_archive_answer *out, debros_bytes bytes)
{
    struct dbr_reader r;
    uint64_t *const numbers[] = {&out->applied, &out->first,   &out->last, &out->view,
                                 &out->sum,     &out->n_pages, &out->count};
    debros_bytes *const lists[] = {&out->cluster, &out->databases, &out->homes,
                                   &out->entries, &out->pages};
    dbr_reader_init(&r, bytes);
    uint64_t flags = dbr_reader_le64(&r);
    out->is_taken = (flags & IS_TAKEN) != 0;
    out->has_lists = (flags & HAS_LISTS) != 0;
    out->time_ms = (int64_t)dbr_reader_le64(&r);
    for (size_t i = 0; i < DBR_COUNT(numbers); i++) {
        *numbers[i] = dbr_reader_le64(&r);
    }
    for (size_t i = 0; i < DBR_COUNT(lists); i++) {
        *lists[i] = take_bytes(&r);
    }
    out->left = (flags & HAS_LEFT) != 0 ? take_bytes(&r) : (debros_bytes){0};
    return !r.bad && out->last <= out->applied && out->n_pages <= UINT32_MAX &&
           out->count <= out->n_pages && has_right_lists(*out);
}
