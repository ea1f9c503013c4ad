#include "runtime/replicas/folders.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/buf.h"
#include "base/bytes.h"
#include "base/detail.h"
#include "command/damage.h"
#include "files/subfolder.h"
#include "log/log.h"
#include "store/folder.h"
#include "store/keep_files.h"

#define PARTIAL   ".partial"
#define STOPPED   ".stopped"
#define RECOVER   ".recover"
#define EMPTY     ".empty"
#define FROM      ".from-"
#define ANYWAY    ".anyway"
#define MADE_COPY "log/made"
#define LINE_SIZE 24 /* 20 digits, the end of the line and the NUL */

/* ---- Names ----------------------------------------------------------------------- */

/* A number without a leading zero, up to `max`. 0: there is none. */
static uint64_t take_number(const char **text, uint64_t max)
{
    uint64_t number = 0;
    for (; **text >= '0' && **text <= '9'; (*text)++) {
        uint64_t digit = (uint64_t)(**text - '0');
        if ((number == 0 && digit == 0) || number > (max - digit) / 10) {
            return 0;
        }
        number = 10 * number + digit;
    }
    return number;
}

bool dbr_replica_folders_parse(struct dbr_replica_info *out, const char *name)
{
    out->group = (uint32_t)take_number(&name, UINT32_MAX);
    if (out->group == 0 || *name++ != '-') {
        return false;
    }
    out->number = take_number(&name, UINT64_MAX);
    out->state = *name == '\0'                ? DBR_REPLICA_STARTING
                 : strcmp(name, STOPPED) == 0 ? DBR_REPLICA_STOPPED
                 : strcmp(name, PARTIAL) == 0 ? DBR_REPLICA_DELETING
                                              : DBR_REPLICA_NONE;
    return out->number != 0 && out->state != DBR_REPLICA_NONE;
}

void dbr_replica_folder_path(char out[DBR_PATH_MAX], uint32_t group, uint64_t number)
{
    dbr_path_format(out, DBR_GROUPS_FOLDER "/%" PRIu32 "-%" PRIu64, group, number);
}

static bool take_word(const char **text, const char *word)
{
    bool is_there = strncmp(*text, word, strlen(word)) == 0;
    *text += is_there ? strlen(word) : 0;
    return is_there;
}

bool dbr_recovery_request_parse(struct dbr_recovery_request *out, const char *name)
{
    bool is_known = false;
    *out =
        (struct dbr_recovery_request){.group = (uint32_t)take_number(&name, UINT32_MAX)};
    if (take_word(&name, FROM)) {
        out->replica = take_number(&name, INT64_MAX);
        is_known = out->replica != 0;
    } else {
        out->is_empty = take_word(&name, EMPTY);
        is_known = out->is_empty || take_word(&name, RECOVER);
    }
    out->may_lose_writes = take_word(&name, ANYWAY);
    return out->group != 0 && is_known && *name == '\0';
}

void dbr_recovery_request_path(char out[DBR_PATH_MAX],
                               const struct dbr_recovery_request *request)
{
    const char *end = request->may_lose_writes ? ANYWAY : "";
    if (request->replica != 0) {
        dbr_path_format(out, DBR_GROUPS_FOLDER "/%" PRIu32 FROM "%" PRIu64 "%s",
                        request->group, request->replica, end);
    } else {
        dbr_path_format(out, DBR_GROUPS_FOLDER "/%" PRIu32 "%s%s", request->group,
                        request->is_empty ? EMPTY : RECOVER, end);
    }
}

/* ---- Files with one number ------------------------------------------------------- */

uint64_t dbr_replica_line_parse(debros_bytes content)
{
    char line[LINE_SIZE] = "";
    const char *text = line;
    if (content.len == 0 || content.len >= sizeof(line)) {
        return 0;
    }
    memcpy(line, content.data, content.len);
    uint64_t number = take_number(&text, UINT64_MAX);
    return text == line + content.len - 1 && *text == '\n' ? number : 0;
}

int dbr_replica_line_write(struct dbr_fs *fs, const char *path, uint64_t number)
{
    char line[LINE_SIZE];
    (void)snprintf(line, sizeof(line), "%" PRIu64 "\n", number);
    return dbr_fs_write_file(fs, path, dbr_bytes_str(line));
}

int dbr_replica_line_read(uint64_t *out, struct dbr_fs *fs, const char *path)
{
    struct dbr_buf line = {0};
    *out = 0;
    int err = !dbr_fs_is_missing(fs, path)
                  ? dbr_fs_read_file(fs, path, &line, DBR_PATH_MAX)
                  : DEBROS_ENOTFOUND;
    if (err == 0) {
        *out = dbr_replica_line_parse(dbr_bytes(line.data, line.len));
        err = *out != 0 ? 0 : DEBROS_EIO;
    }
    dbr_buf_finish(&line);
    return err == DEBROS_ENOTFOUND ? 0 : err;
}

/* 0: it is missing or damaged. */
static uint64_t read_copy_of_made(struct dbr_fs *fs)
{
    uint64_t made = 0;
    (void)dbr_replica_line_read(&made, fs, MADE_COPY);
    return made;
}

/* The caller has flushed groups/. */
static int raise_made(struct dbr_fs *fs, uint64_t *made, uint64_t number)
{
    int err = dbr_replica_line_read(made, fs, DBR_MADE_FILE);
    if (err == 0 && *made < number) {
        *made = number;
        err = dbr_replica_line_write(fs, DBR_MADE_FILE, number);
    }
    if (err == 0 && read_copy_of_made(fs) < *made) {
        /* A full disk must not stop a start. */
        (void)dbr_replica_line_write(fs, MADE_COPY, *made);
    }
    return err;
}

/* ---- Marks and recovery requests --------------------------------------------------- */

/* A mark has no content, so that a full disk still takes it. */
static int set_mark(struct dbr_fs *fs, const char *path, const char *ending)
{
    char mark[DBR_PATH_MAX];
    struct dbr_file *file = NULL;
    dbr_path_format(mark, "%s%s", path, ending);
    int err = fs->ops->mkdir(fs, DBR_GROUPS_FOLDER);
    err = err != 0 ? err : fs->ops->open(fs, &file, mark, DBR_FS_CREATE);
    if (err != 0) {
        return err;
    }
    fs->ops->close(fs, file);
    return fs->ops->sync_dir(fs, DBR_GROUPS_FOLDER);
}

static int clear_mark(struct dbr_fs *fs, const char *path, const char *ending)
{
    char mark[DBR_PATH_MAX];
    dbr_path_format(mark, "%s%s", path, ending);
    int err = fs->ops->remove(fs, mark);
    return err != 0 && err != DEBROS_ENOTFOUND ? err
                                               : fs->ops->sync_dir(fs, DBR_GROUPS_FOLDER);
}

static void see_request(void *data, const char *name)
{
    struct dbr_recovery_request request;
    if (dbr_recovery_request_parse(&request, name)) {
        dbr_buf_add(data, &request, sizeof(request));
    }
}

static int find_recovery_requests(struct dbr_replica_folders *out, struct dbr_fs *fs)
{
    struct dbr_buf recovery_requests = {0};
    int err = fs->ops->list(fs, DBR_GROUPS_FOLDER, see_request, &recovery_requests);
    out->recovery_requests = (void *)recovery_requests.data;
    out->n_recovery_requests = recovery_requests.len / sizeof(*out->recovery_requests);
    return err == 0 && recovery_requests.failed ? DEBROS_ENOMEM : err;
}

/* A time that is damaged counts as very old. */
static int read_time(struct dbr_recovery_request *request, struct dbr_fs *fs)
{
    char path[DBR_PATH_MAX];
    struct dbr_buf line = {0};
    dbr_recovery_request_path(path, request);
    int err = dbr_fs_read_start(fs, path, &line, DBR_PATH_MAX);
    uint64_t ms = dbr_replica_line_parse(dbr_bytes(line.data, line.len));
    if (err == 0 && line.len > 0) {
        request->wall_ms = ms != 0 && ms <= INT64_MAX ? (int64_t)ms : 1;
    }
    dbr_buf_finish(&line);
    return err;
}

int dbr_recovery_request_set(struct dbr_fs *fs,
                             const struct dbr_recovery_request *request)
{
    char path[DBR_PATH_MAX];
    dbr_recovery_request_path(path, request);
    int err = fs->ops->mkdir(fs, DBR_GROUPS_FOLDER);
    err = err != 0 ? err : dbr_recovery_requests_clear(fs, request->group);
    if (err != 0) {
        return err;
    }
    return request->wall_ms > 0
               ? dbr_replica_line_write(fs, path, (uint64_t)request->wall_ms)
               : set_mark(fs, path, "");
}

int dbr_recovery_requests_clear(struct dbr_fs *fs, uint32_t group)
{
    struct dbr_replica_folders all = {0};
    bool exists = false;
    int err = dbr_fs_look(&exists, fs, DBR_GROUPS_FOLDER, NULL);
    err = err == 0 && exists ? find_recovery_requests(&all, fs) : err;
    for (size_t i = 0; err == 0 && i < all.n_recovery_requests; i++) {
        char path[DBR_PATH_MAX];
        dbr_recovery_request_path(path, &all.recovery_requests[i]);
        err = group == 0 || group == all.recovery_requests[i].group
                  ? clear_mark(fs, path, "")
                  : 0;
    }
    dbr_replica_folders_finish(&all);
    return err;
}

/* ---- The start ------------------------------------------------------------------- */

static void see(void *data, const char *name)
{
    struct dbr_replica_info info;
    if (dbr_replica_folders_parse(&info, name)) {
        dbr_buf_add(data, &info, sizeof(info));
    }
}

/* Of the names of one replica, the one with the latest state comes first. */
static int compare(const void *left, const void *right)
{
    const struct dbr_replica_info *a = left;
    const struct dbr_replica_info *b = right;
    if (a->number != b->number) {
        return a->number < b->number ? -1 : 1;
    }
    if (a->group != b->group) {
        return a->group < b->group ? -1 : 1;
    }
    return (int)b->state - (int)a->state;
}

static void keep_one_name_each(struct dbr_replica_folders *all)
{
    size_t n = 0;
    if (all->n > 1) {
        qsort(all->items, all->n, sizeof(*all->items), compare);
    }
    for (size_t i = 0; i < all->n; i++) {
        const struct dbr_replica_info *info = &all->items[i];
        if (n == 0 || all->items[n - 1].number != info->number ||
            all->items[n - 1].group != info->group) {
            all->items[n++] = *info;
        }
    }
    all->n = n;
}

static bool clash(const struct dbr_replica_info *a, const struct dbr_replica_info *b)
{
    return a->number == b->number ||
           (a->group == b->group && a->state == DBR_REPLICA_STARTING &&
            b->state == DBR_REPLICA_STARTING);
}

/* Only folders that were copied by hand fail here. */
static int check(const struct dbr_replica_folders *all, const char *root,
                 debros_detail *detail)
{
    size_t n_running = 1;
    for (const struct dbr_replica_info *a = all->items; a != all->items + all->n; a++) {
        n_running += a->state == DBR_REPLICA_STARTING;
        for (const struct dbr_replica_info *b = all->items; b != a; b++) {
            if (clash(a, b)) {
                return dbr_detail_set(detail, DEBROS_ESTATE,
                                      "%s/" DBR_GROUPS_FOLDER " has both %" PRIu32
                                      "-%" PRIu64 " and %" PRIu32 "-%" PRIu64
                                      ": move away the one that was copied there",
                                      root, b->group, b->number, a->group, a->number);
            }
        }
    }
    if (n_running > DBR_REPLICAS_MAX) {
        return dbr_detail_set(detail, DEBROS_ESTATE,
                              "%s has %zu replicas, and a member runs at most %u: move "
                              "away those that were copied there",
                              root, n_running, DBR_REPLICAS_MAX);
    }
    return 0;
}

static int find(struct dbr_replica_folders *out, struct dbr_fs *fs, debros_detail *detail)
{
    struct dbr_buf names = {0};
    uint64_t highest = 0;
    int err = fs->ops->list(fs, DBR_GROUPS_FOLDER, see, &names);
    out->items = (void *)names.data;
    out->n = names.len / sizeof(*out->items);
    err = err == 0 && names.failed ? DEBROS_ENOMEM : err;
    err = err != 0 ? err : find_recovery_requests(out, fs);
    for (size_t i = 0; err == 0 && i < out->n_recovery_requests; i++) {
        err = read_time(&out->recovery_requests[i], fs);
    }
    if (err != 0) {
        return dbr_detail_set(detail, err,
                              "%s/" DBR_GROUPS_FOLDER ": cannot be listed: %s", fs->root,
                              debros_strerror(err));
    }
    keep_one_name_each(out);
    for (size_t i = 0; i < out->n; i++) {
        if (out->items[i].state != DBR_REPLICA_DELETING) {
            highest = out->items[i].number;
        }
    }
    /* A process may have ended before its own flush. */
    err = fs->ops->sync_dir(fs, DBR_GROUPS_FOLDER);
    if (err != 0) {
        return dbr_detail_set(
            detail, err, "%s/" DBR_GROUPS_FOLDER " cannot be flushed: %s: check the disk",
            fs->root, debros_strerror(err));
    }
    err = raise_made(fs, &out->made, highest);
    if (err != 0) {
        return dbr_detail_set(detail, err,
                              "%s/" DBR_MADE_FILE " cannot be used: %s; it must be a "
                              "line with the highest number that a replica has had here",
                              fs->root, debros_strerror(err));
    }
    return out->n > 0 ? check(out, fs->root, detail) : 0;
}

int dbr_replica_folders_find(struct dbr_replica_folders *out, struct dbr_fs *fs,
                             debros_detail *detail)
{
    *out = (struct dbr_replica_folders){0};
    uint64_t copy = read_copy_of_made(fs);
    int err = copy != 0
                  ? dbr_folder_check_disk(fs, DBR_GROUPS_FOLDER, DBR_MADE_FILE, detail)
                  : 0;
    if (err == 0) {
        dbr_folder_note_disk(fs, DBR_GROUPS_FOLDER);
        bool exists = false;
        err = dbr_fs_look(&exists, fs, DBR_GROUPS_FOLDER, detail);
        err = err == 0 && exists ? find(out, fs, detail) : err;
    }
    out->made = copy > out->made ? copy : out->made;
    if (err != 0) {
        dbr_replica_folders_finish(out);
    }
    return err;
}

void dbr_replica_folders_finish(struct dbr_replica_folders *folders)
{
    dbr_free(folders->items);
    dbr_free(folders->recovery_requests);
    *folders = (struct dbr_replica_folders){0};
}

int dbr_replica_folders_check_none(struct dbr_fs *fs, debros_detail *detail)
{
    bool exists = false;
    int err = dbr_fs_look(&exists, fs, DBR_GROUPS_FOLDER, detail);
    if (err != 0 || !exists) {
        return err;
    }
    return dbr_detail_set(detail, DEBROS_EEXISTS,
                          "%s/" DBR_GROUPS_FOLDER " has the replicas of an earlier "
                          "member, which may be the last ones: use another folder. After "
                          "`debros cluster recover`, put back its cluster.json, and run "
                          "`debros join --keep-groups`",
                          fs->root);
}

/* ---- One folder ------------------------------------------------------------------ */

int dbr_replica_folder_is_whole(bool *out, struct dbr_fs *fs, const char *path,
                                debros_detail *detail)
{
    char mark[DBR_PATH_MAX];
    bool is_partial = false;
    dbr_path_format(mark, "%s" PARTIAL, path);
    int err = dbr_fs_look(out, fs, path, detail);
    err = err == 0 && *out ? dbr_fs_look(&is_partial, fs, mark, detail) : err;
    *out = *out && !is_partial;
    return err;
}

int dbr_replica_folder_begin(struct dbr_fs *fs, const char *path)
{
    int err = set_mark(fs, path, PARTIAL);
    err = err != 0 ? err : dbr_fs_remove_tree(fs, path);
    return err != 0 ? err : fs->ops->mkdir(fs, path);
}

int dbr_replica_folder_complete(struct dbr_fs *fs, const char *path, uint64_t number)
{
    uint64_t made = 0;
    int err = clear_mark(fs, path, PARTIAL);
    return err != 0 ? err : raise_made(fs, &made, number);
}

int dbr_replica_folder_inherit(struct dbr_fs *fs, const char *path, const char *from)
{
    int err = fs->ops->rename(fs, from, path);
    err = err != 0 ? err : fs->ops->sync_dir(fs, DBR_GROUPS_FOLDER);
    return err != 0 ? err : clear_mark(fs, from, STOPPED);
}

int dbr_replica_folder_stop(struct dbr_fs *fs, const char *path)
{
    return set_mark(fs, path, STOPPED);
}

/* Only a person deletes these: store/repair/fork.h. If the log differs from that of the
 * group, the whole replica is a fork. */
static int keep_forks(struct dbr_fs *fs, const char *path, bool differs)
{
    char from[DBR_PATH_MAX];
    dbr_path_format(from, "%s%s", path, differs ? "" : "/" DBR_FORKED_FOLDER);
    if (dbr_fs_is_missing(fs, from) || fs->ops->remove_dir(fs, from) == 0) {
        return 0;
    }
    return dbr_fs_set_aside(fs, from, DBR_FORKED_FOLDER, strrchr(path, '/') + 1);
}

/* It may be a fork, but most are only stale. So it does not go to forked/, whose data
 * the health check advises to restore. A partial folder needs no log/vote. */
static int keep_damaged(struct dbr_fs *fs, const char *path)
{
    char name[DBR_PATH_MAX];
    dbr_path_format(name, "%s" PARTIAL, path);
    bool is_partial = false;
    int err = dbr_fs_look(&is_partial, fs, name, NULL);
    if (err != 0 || is_partial) {
        return err;
    }
    dbr_path_format(name, "%s" DBR_REPLICA_DAMAGED, strrchr(path, '/') + 1);
    return dbr_fs_set_aside(fs, path, DBR_GROUPS_FOLDER, name);
}

int dbr_replica_folder_delete(struct dbr_fs *fs, const char *path)
{
    enum dbr_log_history history = DBR_HISTORY_UNKNOWN;
    int err = dbr_log_history(fs, path, &history);
    err = err != 0 ? err : keep_forks(fs, path, history == DBR_HISTORY_DIFFERS);
    err = err != 0 ? err : dbr_keep_ended(fs, path);
    err = err == 0 && history == DBR_HISTORY_UNKNOWN ? keep_damaged(fs, path) : err;
    err = err != 0 ? err : set_mark(fs, path, PARTIAL);
    err = err != 0 ? err : dbr_fs_remove_tree(fs, path);
    err = err != 0 ? err : clear_mark(fs, path, STOPPED);
    return err != 0 ? err : clear_mark(fs, path, PARTIAL);
}
