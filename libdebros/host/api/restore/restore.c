/* Restores an SQLite file: by its pages if the leader takes them, else by its rows. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "access/partitions.h"
#include "api/life.h"
#include "api/restore/checks.h"
#include "api/restore/keys.h"
#include "api/restore/numbers.h"
#include "api/restore/pages.h"
#include "api/restore/seen.h"
#include "api/restore/stack.h"
#include "api/sql.h"
#include "api/talk.h"
#include "base/check.h"
#include "base/deadline.h"
#include "base/detail.h"
#include "command/command.h"
#include "command/types.h"
#include "db/backup/unfinished.h"
#include "db/backup/file.h"
#include "db/backup/unload.h"
#include "db/script.h"
#include "os/clock.h"
#include "runtime/handle.h"

#define UNFINISHED DBR_SCRIPT_RESTORING
#define WRITES     4u
#define MOVES_MAX  8u /* during one write */

/* The name of the namespace can go to another one meanwhile: life.h. So the marker has a
 * column for this life, and each transaction of SQL reads it. Pages and keys cannot
 * share a transaction with SQL, so the leader checks these writes: seen.h. For leaders
 * before 0.10.54, the life is also checked between them. */
#define LIFE_COLUMN   "life_%" PRIu64
#define MARK_SIZE     128
#define LIFE_CHECK_US 1000000u

struct writes {
    struct write {
        debros_sql req;
        struct dbr_unload_batch batch;
        char partition[DBR_PARTITION_NAME_SIZE];
        const struct dbr_sql_seen *seen; /* NULL: it has SQL */
        struct dbr_sql_seen sent;
        bool asked;
    } list[WRITES];
    size_t next;
    struct dbr_restore_keys keys;
    struct dbr_restore_seen *seen;
    uint64_t check_life_at; /* microseconds */
    char guard[MARK_SIZE];  /* the statement that reads the marker */
};

/* What is known of the namespace. */
struct target {
    struct dbr_restore_seen seen;
    bool is_of_tenant; /* it can send only a few keys in one transaction */
};

/* The caller's timeout is for one step. By rows, each MiB would be a step. */
static debros_msec pages_timeout(const struct dbr_talk *t)
{
    uint64_t ms = dbr_talk_long_timeout(t) * (1 + t->progress->total / DBR_BACKUP_PART);
    return ms < DEBROS_NO_DEADLINE ? (debros_msec)ms : DEBROS_NO_DEADLINE;
}

/* Frees the results. */
static int await_write(const struct dbr_talk *t, debros_sql *req)
{
    int err = dbr_talk_await(t, req);
    if (err != 0) {
        return err;
    }
    /* A partition can have the indexes of another group. */
    if (req->ns == t->ns && req->index > t->backup->index) {
        t->backup->index = req->index;
    }
    err = dbr_restore_check_created(t, req);
    debros_release(t->node, &req->base);
    return err;
}

static int send_write(const struct dbr_talk *t, struct write *w)
{
    w->sent = w->seen != NULL ? *w->seen : (struct dbr_sql_seen){0};
    int err = dbr_sql_exec_as_is(t->node, &w->req, w->sent);
    return err == 0 ? 0 : dbr_talk_complain(t, &w->req, err);
}

static int write_again(const struct dbr_talk *t, struct write *w)
{
    if (t->detail != NULL) {
        *t->detail = (debros_detail){{0}};
    }
    int err = send_write(t, w);
    return err == 0 ? await_write(t, &w->req) : err;
}

/* In a partition, members up to 0.10.0 take keys of several prefixes only as puts. */
static int write_as_puts(const struct dbr_talk *t, struct write *w)
{
    for (size_t i = 0; i < w->batch.n; i++) {
        debros_statement *s = &w->batch.statements[i];
        s->sql = dbr_command_is(s, DBR_CMD_KV_CREATE) ? DBR_COMMAND(DBR_CMD_KV_PUT)
                                                      : DBR_COMMAND(DBR_CMD_KV_PUT_TTL);
    }
    return write_again(t, w);
}

/* After a refusal of keys: they follow their namespace, if it has only moved. */
static int follow_move(const struct dbr_talk *t, struct writes *writes, struct write *w)
{
    int err = DEBROS_ECONFLICT;
    for (unsigned n = 0; err == DEBROS_ECONFLICT && n < MOVES_MAX; n++) {
        if (w->sent.log == w->seen->log && w->sent.index == w->seen->index) {
            struct dbr_restore_seen again = *writes->seen; /* it may be of another life */
            err = dbr_restore_see(t, &again);
            if (err != 0) {
                return err;
            }
            *writes->seen = again;
        }
        err = write_again(t, w);
    }
    return err;
}

static int write_done(const struct dbr_talk *t, struct writes *writes, struct write *w)
{
    if (!w->asked) {
        return 0;
    }
    int err = await_write(t, &w->req);
    if (err == DEBROS_ECONFLICT && w->seen != NULL && writes->seen->life != 0) {
        err = follow_move(t, writes, w);
    }
    if (err == DEBROS_EINVAL && w->req.ns != t->ns &&
        debros_reason(&w->req.base) == DEBROS_REASON_SEVERAL_PARTITIONS) {
        err = write_as_puts(t, w);
    }
    w->asked = false;
    dbr_unload_batch_finish(&w->batch);
    return err;
}

static int all_done(const struct dbr_talk *t, struct writes *writes)
{
    int err = 0;
    for (size_t i = 0; i < WRITES; i++) {
        struct dbr_talk after = *t;
        after.detail = err == 0 ? t->detail : NULL; /* the first message counts */
        int one = write_done(&after, writes, &writes->list[i]);
        err = err == 0 ? one : err;
    }
    return err;
}

static int guard_sql(const struct dbr_talk *t, const struct writes *writes,
                     struct dbr_unload_batch *batch)
{
    debros_statement *all = dbr_arena_calloc(&batch->arena, batch->n + 1, sizeof(*all));
    if (all == NULL) {
        return dbr_detail_set(t->detail, DEBROS_ENOMEM, "out of memory");
    }
    memcpy(all, batch->statements, batch->n * sizeof(*all));
    all[batch->n++].sql = writes->guard;
    batch->statements = all;
    return 0;
}

/* Without group 0, the question takes its whole time. Then it is asked seldom. */
static int guard_keys(const struct dbr_talk *t, struct writes *writes)
{
    uint64_t began = dbr_clock_now_us();
    if (writes->seen->life == 0 || began < writes->check_life_at) {
        return 0;
    }
    uint64_t life = dbr_life_ask(t);
    uint64_t wasted = life == 0 ? dbr_clock_now_us() - began : 0;
    writes->check_life_at = began + LIFE_CHECK_US + 10 * wasted;
    return dbr_life_compare(t, writes->seen->life, life);
}

/* Takes over the batch. `number` is that of its partition; UINT32_MAX: it has none. */
static int write_batch(const struct dbr_talk *t, struct writes *writes,
                       struct dbr_unload_batch *batch, uint32_t number)
{
    struct write *w = &writes->list[writes->next++ % WRITES];
    int err = batch->alone ? all_done(t, writes) : write_done(t, writes, w);
    bool has_keys = dbr_command_is_kv(dbr_command_type(batch->statements->sql));
    w->batch = *batch;
    w->seen = has_keys ? &writes->seen->parent : NULL;
    if (err == 0) {
        err = has_keys ? guard_keys(t, writes) : guard_sql(t, writes, &w->batch);
    }
    if (err != 0) {
        dbr_unload_batch_finish(&w->batch);
        return err;
    }
    w->req = (debros_sql){.base.timeout = dbr_talk_long_timeout(t),
                          .ns = t->ns,
                          .statements = w->batch.statements,
                          .n_statements = w->batch.n};
    if (number != UINT32_MAX) {
        w->req.ns = dbr_partition_name(w->partition, dbr_bytes_str(t->ns), number);
        w->seen = &writes->seen->partitions[number];
    }
    err = send_write(t, w);
    w->asked = err == 0;
    if (err != 0) {
        dbr_unload_batch_finish(&w->batch);
        return err;
    }
    return w->batch.alone ? write_done(t, writes, w) : 0;
}

static int write_keys(const struct dbr_talk *t, struct writes *writes, uint32_t number)
{
    struct dbr_unload_batch batch;
    dbr_restore_keys_take(&batch, &writes->keys, number);
    if (batch.n == 0) {
        dbr_unload_batch_finish(&batch);
        return 0;
    }
    return write_batch(t, writes, &batch,
                       writes->keys.partitions != 0 ? number : UINT32_MAX);
}

/* Takes over a batch of puts. Some of them wait for more of their partition. */
static int sort_keys(const struct dbr_talk *t, struct writes *writes,
                     struct dbr_unload_batch *batch)
{
    int err = 0;
    for (size_t i = 0; err == 0 && i < batch->n; i++) {
        uint32_t due = 0;
        if (dbr_restore_keys_add(&due, &writes->keys, &batch->statements[i]) != 0) {
            err = dbr_detail_set(t->detail, DEBROS_ENOMEM, "out of memory");
        } else if (due != UINT32_MAX) {
            err = write_keys(t, writes, due);
        }
    }
    dbr_unload_batch_finish(batch);
    return err;
}

static int write_now(const struct dbr_talk *t, const debros_statement *statements,
                     size_t n)
{
    debros_sql req = {.base.timeout = dbr_talk_long_timeout(t),
                      .ns = t->ns,
                      .statements = statements,
                      .n_statements = n};
    int err = debros_sql_exec(t->node, &req, NULL);
    return err == 0 ? await_write(t, &req) : dbr_talk_complain(t, &req, err);
}

/* Because of the PRAGMA, the marker goes only when all foreign keys are valid. A backup
 * needs no such check: a namespace has had these rows. */
static int unmark(const struct dbr_talk *t, bool is_backup)
{
    const debros_statement end[] = {{.sql = "PRAGMA foreign_keys = OFF"},
                                    {.sql = "DROP TABLE " UNFINISHED}};
    int err = is_backup ? write_now(t, &end[1], 1) : write_now(t, end, DBR_COUNT(end));
    if (err != DEBROS_ESQL || t->detail == NULL) {
        return err;
    }
    const debros_detail why = *t->detail;
    dbr_detail_set(
        t->detail, err,
        "%.160s. All rows have arrived: to keep them so, DROP TABLE " UNFINISHED,
        why.text);
    return dbr_detail_reason(t->detail, debros_detail_reason(&why), err);
}

static int look_at(const struct dbr_talk *t, struct target *target, bool *is_missing)
{
    debros_ns show = {.base.timeout = t->backup->timeout, .ns = t->ns};
    int err = debros_ns_show(t->node, &show, NULL);
    err = err == 0 ? debros_wait(t->node, &show.base) : err;
    if (err == 0 && dbr_partitions_are_valid(show.info->n_partitions) &&
        strlen(t->ns) <= DBR_PARENT_NAME_MAX) {
        target->seen.n_partitions = (uint32_t)show.info->n_partitions;
    }
    *is_missing = err == DEBROS_ENOTFOUND;
    /* An old member has no partitions. The next steps tell what else is wrong. */
    bool is_harmless = *is_missing || err == DEBROS_EINVAL || err == DEBROS_EACCES ||
                       debros_reason(&show.base) == DEBROS_REASON_OLD_VERSION;
    return dbr_talk_explain(t, &show.base, is_harmless ? 0 : err);
}

/* Also the admin of all namespaces is one, if it has that role by a grant. True in doubt:
 * everybody may do what a tenant may. */
static bool is_tenant(const struct dbr_talk *t)
{
    debros_ns who = {.base.timeout = t->backup->timeout};
    int err = debros_whoami(t->node, &who, NULL);
    err = err == 0 ? debros_wait(t->node, &who.base) : err;
    bool has_only_grants = true;
    for (size_t i = 0; err == 0 && has_only_grants && i < who.info->n_grants; i++) {
        has_only_grants = who.info->grants[i].since != 0;
    }
    debros_release(t->node, &who.base);
    return has_only_grants;
}

static int create(const struct dbr_talk *t)
{
    debros_net net = {.base.timeout = t->backup->timeout, .target = t->ns};
    int err = debros_ns_create(t->node, &net, NULL);
    err = err == 0 ? debros_wait(t->node, &net.base) : err;
    /* The admin of one namespace cannot create it, but can restore into it. */
    bool may_exist =
        err == DEBROS_EEXISTS || debros_reason(&net.base) == DEBROS_REASON_MISSING_ROLE;
    return dbr_talk_explain(t, &net.base, may_exist ? 0 : err);
}

static int create_with_partitions(const struct dbr_talk *t, uint32_t partitions)
{
    debros_ns req = {.base.timeout = t->backup->timeout,
                     .ns = t->ns,
                     .group = DEBROS_ANY_GROUP,
                     .partitions = partitions};
    int err = debros_ns_create_in(t->node, &req, NULL);
    return dbr_talk_explain(t, &req.base,
                            err == 0 ? debros_wait(t->node, &req.base) : err);
}

/* Creates the namespace if necessary, with the partitions of the file. Checks that it
 * is empty. */
static int prepare(const struct dbr_talk *t, struct target *target,
                   struct dbr_unload *from)
{
    uint32_t partitions = dbr_unload_partitions(from);
    uint64_t n[2] = {0};
    bool is_missing = false;
    int err = look_at(t, target, &is_missing);
    if (err == 0 && is_missing && target->seen.life != 0) {
        return dbr_life_dropped(t);
    }
    if (err == 0 && is_missing && partitions != 0) {
        target->seen.n_partitions = partitions;
        err = create_with_partitions(t, partitions);
    } else if (err == 0) {
        err = create(t);
        target->is_of_tenant = err == 0 && is_tenant(t);
    }
    if (err != 0) {
        return err;
    }
    uint64_t life = dbr_life_ask(t);
    err = dbr_life_compare(t, target->seen.life, life);
    if (err != 0) {
        return err;
    }
    target->seen.life = life != 0 ? life : target->seen.life;
    err = dbr_talk_ask_two(
        t,
        "SELECT iif(count(*) > 0, 1, (" DBR_UNFINISHED_STREAMS_QUERY ")), "
        "ifnull(sum(name = '" UNFINISHED "'), 0) FROM "
        "sqlite_schema WHERE name NOT LIKE '!_debros!_%' ESCAPE '!' AND name "
        "NOT LIKE 'sqlite!_%' ESCAPE '!'",
        NULL, 0, n);
    if (err == 0 && n[0] > 0) {
        err = dbr_detail_set(t->detail, DEBROS_EEXISTS,
                             n[1] > 0
                                 ? "the namespace %s has the result of an unfinished "
                                   "restore: erase it, or use another namespace"
                                 : "the namespace %s is not empty: use another namespace",
                             t->ns);
    }
    err = err == 0 && !is_missing ? dbr_restore_check_keys(t, from) : err;
    err = err == 0 ? dbr_restore_check_streams(t, from) : err;
    char mark[MARK_SIZE];
    (void)snprintf(mark, sizeof(mark), DBR_SCRIPT_BEGIN_RESTORE_WITH(", " LIFE_COLUMN),
                   target->seen.life);
    /* The file sends these two numbers only if they are not 0. */
    const debros_statement begin[] = {{.sql = mark},
                                      {.sql = "PRAGMA user_version = 0"},
                                      {.sql = "PRAGMA application_id = 0"}};
    err = err == 0 ? write_now(t, begin, DBR_COUNT(begin)) : err;
    return err == 0 ? dbr_restore_see(t, &target->seen) : err;
}

static int write_all(const struct dbr_talk *t, struct target *target,
                     struct dbr_unload *from)
{
    struct writes writes = {.keys.partitions = target->seen.n_partitions,
                            .seen = &target->seen};
    (void)snprintf(writes.guard, sizeof(writes.guard),
                   "SELECT " LIFE_COLUMN " FROM " UNFINISHED " LIMIT 0",
                   target->seen.life);
    bool sorts = target->seen.n_partitions != 0 || target->is_of_tenant;
    struct dbr_unload_batch batch;
    uint64_t done = 0;
    uint64_t total = 0;
    int err = 0;
    int rest = 0;
    do {
        err = dbr_unload_next(from, &batch, t->detail);
        if (err != 0 || batch.n == 0) {
            dbr_unload_batch_finish(&batch);
            break;
        }
        err = sorts && dbr_command_is_kv(dbr_command_type(batch.statements->sql))
                  ? sort_keys(t, &writes, &batch)
                  : write_batch(t, &writes, &batch, UINT32_MAX);
        dbr_unload_progress(from, &done, &total);
        err = err == 0 ? dbr_talk_report(t, done, total) : err;
    } while (err == 0);
    for (uint32_t i = 0; err == 0 && i < dbr_restore_keys_count(&writes.keys); i++) {
        err = write_keys(t, &writes, i);
    }
    dbr_restore_keys_finish(&writes.keys);
    struct dbr_talk last = *t;
    last.detail = err == 0 ? t->detail : NULL;
    rest = all_done(&last, &writes);
    return err == 0 ? rest : err;
}

/* Whatever the leader refuses here, the rows can still go, or they tell what is wrong. */
static int write_pages(const struct dbr_talk *t, const struct target *target,
                       struct dbr_unload *from, bool *is_done)
{
    uint64_t id = 0;
    int err = dbr_restore_send_pages(t, from, &id);
    if (err != 0) {
        return t->progress->is_stopped ? err : 0;
    }
    t->progress->bytes = t->progress->total;
    const debros_value param = dbr_sql_integer(id);
    const debros_statement restore = {DBR_COMMAND(DBR_CMD_RESTORE), &param, 1};
    struct write w = {.req = {.base.timeout = pages_timeout(t),
                              .ns = t->ns,
                              .statements = &restore,
                              .n_statements = 1},
                      .seen = &target->seen.parent};
    err = dbr_life_check(t, target->seen.life);
    if (err != 0) {
        dbr_restore_drop_pages(t, id);
        return err;
    }
    err = send_write(t, &w);
    err = err == 0 ? await_write(t, &w.req) : err;
    *is_done = err == 0;
    if (*is_done) {
        return 0;
    }
    /* After other errors, the write may have happened. */
    bool is_refused =
        err == DEBROS_ESQL || err == DEBROS_ENOSPC || err == DEBROS_ECONFLICT;
    dbr_restore_drop_pages(t, id);
    return is_refused ? 0 : err;
}

static int fill(const struct dbr_talk *t, struct target *target, struct dbr_unload *from)
{
    bool has_pages = false;
    int err = 0;
    const struct dbr_source_schema *schema = dbr_unload_schema(from);
    bool has_tables = schema->tables != NULL || schema->virtual_tables != NULL;
    if (dbr_unload_pages(from)->is_backup && has_tables) { /* keys travel as puts */
        debros_detail why = {{0}}; /* the caller does not see a refusal */
        struct dbr_talk pages = *t;
        pages.detail = &why;
        err = write_pages(&pages, target, from, &has_pages);
        if (err != 0 && t->detail != NULL) {
            *t->detail = why;
        }
    }
    if (has_pages) {
        dbr_unload_begin_keys(from);
        err = dbr_restore_check_rows(t, from);
        return err == 0 ? write_all(t, target, from) : err;
    }
    err = err == 0 ? dbr_restore_step(t, from, dbr_unload_begin_all) : err;
    err = err == 0 ? write_all(t, target, from) : err;
    return err == 0 ? dbr_restore_check_rows(t, from) : err;
}

int debros_backup_restore(debros_node *node, debros_backup *backup, debros_detail *detail)
{
    dbr_assert(node != NULL && backup != NULL && backup->path != NULL);
    struct dbr_talk_progress progress = {0};
    const char *ns = backup->ns == NULL ? DBR_TALK_DEFAULT_NS : backup->ns;
    struct dbr_talk t = {.node = node,
                         .backup = backup,
                         .detail = detail,
                         .ns = ns,
                         .progress = &progress};
    struct dbr_unload *from = NULL;
    struct target target = {.seen.life = dbr_life_ask(&t)}; /* the next step is long */
    int err = dbr_restore_open(&from, &t);
    if (err != 0) {
        return err;
    }
    backup->index = 0;
    dbr_unload_progress(from, &progress.bytes, &progress.total);
    backup->bytes = progress.total;
    progress.bytes = 0;
    bool is_backup = dbr_unload_pages(from)->is_backup;
    err = prepare(&t, &target, from);
    backup->numbers_may_fall = err == 0 && dbr_restore_numbers_may_fall(&t, from);
    err = err == 0 ? fill(&t, &target, from) : err;
    dbr_unload_close(from);
    if (err == 0 || err == DEBROS_ESQL) { /* a guard may have failed */
        int conflict = dbr_life_check(&t, target.seen.life);
        err = conflict != 0 ? conflict : err;
    }
    return err == 0 ? unmark(&t, is_backup) : err;
}
