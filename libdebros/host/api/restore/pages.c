#include "api/restore/pages.h"

#include "api/restore/stack.h"
#include "base/alloc.h"
#include "command/command.h"
#include "command/types.h"
#include "db/backup/file.h"
#include "db/backup/unload.h"
#include "runtime/handle.h"

#define PARTS 4u /* on their way at the same time */

/* The leader answers the queries of this level. */
static struct dbr_talk with_leader(const struct dbr_talk *t)
{
    struct dbr_talk leader = *t;
    leader.level = DEBROS_WEAK;
    return leader;
}

static debros_value blob(const uint8_t *data, size_t len)
{
    return (debros_value){.type = DEBROS_BLOB, .as.bytes = dbr_bytes(data, len)};
}

static int offer(const struct dbr_talk *t, const uint8_t trailer[DBR_PAGE_SIZE],
                 uint64_t *id)
{
    struct dbr_talk_question q = {.params = {blob(trailer, DBR_PAGE_SIZE)}};
    const debros_value *row = NULL;
    int err = dbr_talk_send(t, &q, DBR_COMMAND(DBR_CMD_UPLOAD_BEGIN), 1);
    err = err == 0 ? dbr_talk_hear(t, &q, 2, &row) : err;
    if (err == 0) {
        *id = (uint64_t)row[0].as.integer;
        debros_release(t->node, &q.req.base);
    }
    return err;
}

/* If no member of this cluster has signed the backup, the caller checks it and signs. */
static int begin(const struct dbr_talk *t, struct dbr_unload *from, uint64_t *id)
{
    uint8_t trailer[DBR_PAGE_SIZE] = {0};
    const struct dbr_backup_pages *pages = dbr_unload_pages(from);
    struct dbr_keypair key;
    int err = DEBROS_EINVAL;
    if (pages->is_signed) {
        err = dbr_unload_read(from, trailer, sizeof(trailer), pages->trailer.size,
                              t->detail);
        err = err == 0 ? offer(t, trailer, id) : err;
    }
    if (err != DEBROS_EINVAL || !dbr_handle_copy_identity(&key, t->node)) {
        return err;
    }
    dbr_backup_trailer_encode(trailer, &pages->trailer, &key);
    dbr_keypair_wipe(&key);
    err = dbr_restore_step(t, from, dbr_unload_check);
    return err == 0 ? offer(t, trailer, id) : err;
}

static int await_part(const struct dbr_talk *t, struct dbr_talk_question *q)
{
    const debros_value *none = NULL;
    if (!q->asked) {
        return 0;
    }
    int err = dbr_talk_hear(t, q, 0, &none);
    if (err != 0) {
        return err;
    }
    debros_release(t->node, &q->req.base);
    uint64_t end = (uint64_t)q->params[1].as.integer + q->params[2].as.bytes.len;
    return dbr_talk_report(t, end, t->progress->total);
}

static int send_parts(const struct dbr_talk *t, struct dbr_unload *from, uint64_t size,
                      uint64_t id)
{
    struct dbr_talk_question parts[PARTS] = {0};
    uint8_t *memory = dbr_malloc((size_t)PARTS * DBR_BACKUP_PART);
    uint64_t n_parts = (size + DBR_BACKUP_PART - 1) / DBR_BACKUP_PART;
    int err = memory == NULL ? DEBROS_ENOMEM : 0;
    for (uint64_t i = 0; err == 0 && i < n_parts + PARTS; i++) {
        struct dbr_talk_question *q = &parts[i % PARTS];
        uint8_t *data = memory + i % PARTS * DBR_BACKUP_PART;
        err = await_part(t, q);
        if (err != 0 || i >= n_parts) {
            continue;
        }
        uint64_t at = i * DBR_BACKUP_PART;
        size_t len = size - at < DBR_BACKUP_PART ? (size_t)(size - at) : DBR_BACKUP_PART;
        *q = (struct dbr_talk_question){
            .params = {dbr_sql_integer(id), dbr_sql_integer(at), blob(data, len)}};
        err = dbr_unload_read(from, data, len, at, t->detail);
        err = err == 0 ? dbr_talk_send(t, q, DBR_COMMAND(DBR_CMD_UPLOAD_WRITE), 3) : err;
    }
    dbr_talk_cancel(t, parts, PARTS);
    dbr_free(memory);
    return err;
}

int dbr_restore_send_pages(const struct dbr_talk *t, struct dbr_unload *from,
                           uint64_t *id)
{
    const struct dbr_talk leader = with_leader(t);
    uint64_t size = dbr_unload_pages(from)->trailer.size;
    int err = begin(&leader, from, id);
    if (err != 0) {
        return err;
    }
    err = send_parts(&leader, from, size, *id);
    if (err != 0) {
        dbr_talk_end(&leader, *id);
    }
    return err;
}

void dbr_restore_drop_pages(const struct dbr_talk *t, uint64_t id)
{
    const struct dbr_talk leader = with_leader(t);
    dbr_talk_end(&leader, id);
}
