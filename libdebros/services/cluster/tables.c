#include "cluster/tables.h"

#include "base/alloc.h"
#include "base/hash.h"
#include "base/reader.h"
#include "cluster/directory.h"
#include "cluster/members/members.h"

#define COLUMNS_MAX 64

enum { CELL_NULL, CELL_INTEGER, CELL_TEXT };

debros_statement dbr_tables_query(size_t table)
{
    static const debros_value no_counts = {.type = DEBROS_INTEGER};
    return table == DBR_TABLE_MEMBERS
               ? (debros_statement){.sql = dbr_members_access_query}
               : (debros_statement){dbr_directory_query, &no_counts, 1};
}

/* ---- Rows -------------------------------------------------------------------------- */

static void add_bytes(struct dbr_buf *out, debros_bytes bytes)
{
    dbr_buf_uvarint(out, bytes.len);
    dbr_buf_add(out, bytes.data, bytes.len);
}

static debros_bytes read_bytes(struct dbr_reader *in)
{
    uint64_t len = dbr_reader_uvarint(in);
    return dbr_reader_bytes(in, len < SIZE_MAX ? (size_t)len : SIZE_MAX);
}

/* Empties `line`. */
static void add_line(struct dbr_buf *rows, struct dbr_buf *line)
{
    add_bytes(rows, dbr_bytes(line->data, line->len));
    rows->failed = rows->failed || line->failed;
    dbr_buf_clear(line);
}

static void add_cell(struct dbr_buf *line, const debros_value *cell)
{
    if (cell->type == DEBROS_INTEGER) {
        dbr_buf_u8(line, CELL_INTEGER);
        dbr_buf_le64(line, (uint64_t)cell->as.integer);
    } else if (cell->type == DEBROS_TEXT) {
        dbr_buf_u8(line, CELL_TEXT);
        add_bytes(line, cell->as.bytes);
    } else {
        dbr_buf_u8(line, CELL_NULL);
    }
}

void dbr_tables_add(struct dbr_buf *rows, const debros_result *result)
{
    struct dbr_buf line = {0};
    dbr_buf_uvarint(&line, result->n_columns);
    dbr_buf_uvarint(&line, result->n_rows);
    add_line(rows, &line);
    for (size_t i = 0; i < result->n_rows; i++) {
        for (size_t k = 0; k < result->n_columns; k++) {
            add_cell(&line, &result->cells[i * result->n_columns + k]);
        }
        add_line(rows, &line);
    }
    dbr_buf_finish(&line);
}

static debros_value read_cell(struct dbr_reader *line)
{
    debros_value cell = {.type = DEBROS_NULL};
    uint8_t type = dbr_reader_u8(line);
    if (type == CELL_INTEGER) {
        cell.type = DEBROS_INTEGER;
        cell.as.integer = (int64_t)dbr_reader_le64(line);
    } else if (type == CELL_TEXT) {
        cell.type = DEBROS_TEXT;
        cell.as.bytes = read_bytes(line);
    } else if (type != CELL_NULL) {
        dbr_reader_fail(line);
    }
    return cell;
}

/* Texts end with a NUL, as in any result. */
static int read_row(debros_value *cells, size_t n, struct dbr_arena *arena,
                    debros_bytes bytes)
{
    struct dbr_reader line;
    dbr_reader_init(&line, bytes);
    for (size_t i = 0; i < n && !line.bad; i++) {
        cells[i] = read_cell(&line);
        if (cells[i].type != DEBROS_TEXT || line.bad) {
            continue;
        }
        debros_bytes *text = &cells[i].as.bytes;
        text->data = (const uint8_t *)dbr_arena_strndup(arena, (const char *)text->data,
                                                        text->len);
        if (text->data == NULL) {
            return DEBROS_ENOMEM;
        }
    }
    return line.bad || dbr_reader_left(&line) > 0 ? DEBROS_EPROTO : 0;
}

static int read_table(struct dbr_table *out, struct dbr_arena *arena,
                      struct dbr_reader *in)
{
    struct dbr_reader head;
    const debros_bytes rest = dbr_bytes(in->pos, dbr_reader_left(in));
    dbr_reader_init(&head, read_bytes(in));
    uint64_t n_columns = dbr_reader_uvarint(&head);
    uint64_t n_rows = dbr_reader_uvarint(&head);
    if (head.bad || n_columns == 0 || n_columns > COLUMNS_MAX ||
        n_rows > dbr_reader_left(in) / n_columns) {
        return DEBROS_EPROTO;
    }
    debros_value *cells = dbr_arena_calloc(arena, n_rows * n_columns + 1, sizeof(*cells));
    int err = cells != NULL ? 0 : DEBROS_ENOMEM;
    for (size_t i = 0; err == 0 && i < n_rows; i++) {
        err = read_row(&cells[i * n_columns], n_columns, arena, read_bytes(in));
    }
    *out = (struct dbr_table){
        .result = {.cells = cells, .n_columns = n_columns, .n_rows = n_rows},
        .bytes = dbr_bytes(rest.data, rest.len - dbr_reader_left(in))};
    return err;
}

int dbr_tables_decode(struct dbr_table out[DBR_TABLES], struct dbr_arena *arena,
                      debros_bytes rows)
{
    struct dbr_reader in;
    int err = 0;
    dbr_reader_init(&in, rows);
    for (size_t i = 0; err == 0 && i < DBR_TABLES; i++) {
        err = read_table(&out[i], arena, &in);
    }
    return err == 0 && dbr_reader_left(&in) > 0 ? DEBROS_EPROTO : err;
}

/* ---- Differences ------------------------------------------------------------------- */

struct line {
    UT_hash_handle hh; /* by its bytes */
    size_t offset;
};

/* Bytes that follow each other: a part of the old rows, or else of the new ones. */
struct step {
    bool is_copy;
    size_t offset;
    size_t len;
};

/* With its length. Malformed bytes at the end are one line. */
static debros_bytes next_line(struct dbr_reader *in)
{
    const debros_bytes rest = dbr_bytes(in->pos, dbr_reader_left(in));
    (void)read_bytes(in);
    return dbr_bytes(rest.data, rest.len - dbr_reader_left(in));
}

static const struct line *find_line(const struct line *lines, debros_bytes bytes)
{
    const struct line *found = NULL;
    HASH_FIND(hh, lines, bytes.data, bytes.len, found);
    return found;
}

/* Without memory lines are missing, and the difference is longer. */
static struct line *index_lines(struct dbr_arena *arena, debros_bytes rows)
{
    struct line *lines = NULL;
    struct dbr_reader in;
    dbr_reader_init(&in, rows);
    while (dbr_reader_left(&in) > 0) {
        size_t offset = rows.len - dbr_reader_left(&in);
        debros_bytes bytes = next_line(&in);
        struct line *line = find_line(lines, bytes) == NULL
                                ? dbr_arena_calloc(arena, 1, sizeof(*line))
                                : NULL;
        if (line != NULL) {
            line->offset = offset;
            HASH_ADD_KEYPTR(hh, lines, bytes.data, bytes.len, line);
        }
    }
    return lines;
}

static void add_step(struct dbr_buf *steps, struct step step, debros_bytes to)
{
    if (step.len == 0) {
        return;
    }
    dbr_buf_uvarint(steps, 2 * (uint64_t)step.len + step.is_copy);
    if (step.is_copy) {
        dbr_buf_uvarint(steps, step.offset);
    } else {
        dbr_buf_add(steps, to.data + step.offset, step.len);
    }
}

void dbr_tables_difference(struct dbr_buf *steps, debros_bytes from, debros_bytes to)
{
    struct step step = {0};
    struct dbr_arena arena;
    struct dbr_reader in;
    dbr_arena_init(&arena, 0);
    dbr_reader_init(&in, to);
    struct line *lines = index_lines(&arena, from);
    while (dbr_reader_left(&in) > 0) {
        size_t offset = to.len - dbr_reader_left(&in);
        debros_bytes bytes = next_line(&in);
        const struct line *old = find_line(lines, bytes);
        const struct step next = {old != NULL, old != NULL ? old->offset : offset,
                                  bytes.len};
        if (next.is_copy == step.is_copy && next.offset == step.offset + step.len) {
            step.len += next.len;
        } else {
            add_step(steps, step, to);
            step = next;
        }
    }
    add_step(steps, step, to);
    HASH_CLEAR(hh, lines);
    dbr_arena_finish(&arena);
}

static debros_bytes read_step(struct dbr_reader *in, debros_bytes from)
{
    uint64_t head = dbr_reader_uvarint(in);
    uint64_t len = head / 2;
    uint64_t offset = head % 2 != 0 ? dbr_reader_uvarint(in) : 0;
    if (len == 0 || len > DBR_TABLES_MAX || (head % 2 != 0 && offset + len > from.len)) {
        dbr_reader_fail(in);
        return dbr_bytes(NULL, 0);
    }
    return head % 2 != 0 ? dbr_bytes(from.data + offset, len) : dbr_reader_bytes(in, len);
}

int dbr_tables_apply(struct dbr_tables *out, debros_bytes from,
                     const struct dbr_tables_message *message)
{
    struct dbr_reader in;
    *out = (struct dbr_tables){.index = message->index};
    dbr_reader_init(&in, message->steps);
    while (dbr_reader_left(&in) > 0) {
        debros_bytes bytes = read_step(&in, from);
        if (out->rows.len + bytes.len > DBR_TABLES_MAX) {
            dbr_reader_fail(&in);
        } else {
            dbr_buf_add(&out->rows, bytes.data, bytes.len);
        }
    }
    int err = out->rows.failed ? DEBROS_ENOMEM : 0;
    dbr_sha256(out->digest, dbr_tables_rows(out));
    if (err == 0 && (in.bad || !dbr_tables_have(out, message->digest))) {
        err = DEBROS_EPROTO;
    }
    if (err != 0) {
        dbr_buf_finish(&out->rows);
    }
    return err;
}

/* ---- Messages ---------------------------------------------------------------------- */

static uint32_t sum_of_queries(void)
{
    uint32_t sum = 0;
    for (size_t i = 0; i < DBR_TABLES; i++) {
        const char *sql = dbr_tables_query(i).sql;
        sum = dbr_crc32c(sum, sql, strlen(sql));
    }
    return sum;
}

void dbr_tables_message_encode(struct dbr_buf *out, debros_bytes cluster,
                               const struct dbr_tables_message *message)
{
    dbr_buf_add(out, cluster.data, cluster.len);
    dbr_buf_le32(out, sum_of_queries());
    dbr_buf_le64(out, message->index);
    dbr_buf_add(out, message->digest, DBR_SHA256_SIZE);
    dbr_buf_add(out, message->steps.data, message->steps.len);
}

bool dbr_tables_message_decode(struct dbr_tables_message *out, debros_bytes cluster,
                               debros_bytes bytes)
{
    struct dbr_reader in;
    dbr_reader_init(&in, bytes);
    bool is_ours = dbr_bytes_equal(dbr_reader_bytes(&in, cluster.len), cluster) &&
                   dbr_reader_le32(&in) == sum_of_queries();
    out->index = dbr_reader_le64(&in);
    out->digest = dbr_reader_bytes(&in, DBR_SHA256_SIZE).data;
    out->steps = dbr_reader_bytes(&in, dbr_reader_left(&in));
    return is_ours && !in.bad;
}
