#include <stdio.h>

#include "disks.h"
#include "files/path.h"
#include "vfs/page.h"

#define TRIES 20 /* to find a fault that changes something */

static const char *const fault_names[FAULTS] = {
    "bit", "oldpage", "swapped", "missing", "empty", "cut", "foreign",
    "old", "no-dir",  "old-dir", "lost",    "stray", "eio", "sector"};

/* A path is of the first kind whose part it has. Files that live shortly weigh more. */
static const struct {
    const char *name;
    const char *part;
    int weight;
} kinds[KINDS] = {[KIND_TMP] = {"tmp", "tmp/", 40},
                  [KIND_RECEIVED] = {"received", "db/in-", 40},
                  [KIND_IMAGE] = {"image", "image/", 20},
                  [KIND_STAGE] = {"stage", ".staged", 30},
                  [KIND_CHECKPOINT] = {"checkpoint", "/checkpoint", 2},
                  [KIND_VOTE] = {"vote", "log/vote", 8},
                  [KIND_LOG] = {"log", "log/", 4},
                  [KIND_IDENTITY] = {"identity", "groups/made", 8},
                  [KIND_PEERS] = {"peer cache", "network.db", 1},
                  [KIND_CHECKSUMS] = {"checksums", ".checksums", 2},
                  [KIND_SUMS] = {"sums", "db/sums", 2},
                  [KIND_SYSTEM_WAL] = {"_system WAL", "db/_system.db-wal", 3},
                  [KIND_SYSTEM] = {"_system", "db/_system.db", 6},
                  [KIND_WAL] = {"WAL", ".db-wal", 3},
                  [KIND_DATABASE] = {"database", ".db", 6},
                  [KIND_OTHER] = {"other", "", 2}};

static unsigned hits[KINDS][FAULTS];

/* ---- Files ---- */

static struct sim_disk *disk_of(const struct disks_member *m)
{
    return m->run->w.nodes[m->node].disk;
}

enum disks_kind disks_kind_of(const char *path)
{
    int kind = strstr(path, "differed/") != NULL ? KIND_OTHER : 0;
    while (strstr(path, kinds[kind].part) == NULL) {
        kind++;
    }
    return (enum disks_kind)kind;
}

static bool is_vital(enum disks_kind kind)
{
    return kind == KIND_VOTE || kind == KIND_LOG || kind == KIND_IDENTITY;
}

bool disks_has_kind(const struct disks_member *m, enum disks_kind kind)
{
    const char *path = sim_disk_path(disk_of(m), 0);
    for (size_t i = 1; path != NULL && disks_kind_of(path) != kind; i++) {
        path = sim_disk_path(disk_of(m), i);
    }
    return path != NULL;
}

static bool pick_file(char out[DBR_PATH_MAX], struct disks_member *m)
{
    const char *path;
    int total = 0;
    for (size_t i = 0; (path = sim_disk_path(disk_of(m), i)) != NULL; i++) {
        enum disks_kind kind = disks_kind_of(path);
        int weight = m->run->spares_logs && is_vital(kind) ? 0 : kinds[kind].weight;
        total += weight;
        if (weight > 0 && disks_pick(m->run, (size_t)total) < weight) {
            (void)snprintf(out, DBR_PATH_MAX, "%s", path);
        }
    }
    return total > 0;
}

static void note_hit(struct disks_member *m, enum disks_fault fault, const char *path,
                     uint64_t offset)
{
    struct disks *d = m->run;
    size_t len = strlen(d->story);
    hits[disks_kind_of(path)][fault]++;
    m->may_end = m->may_end || is_vital(disks_kind_of(path));
    m->may_doubt_log = m->may_doubt_log || strstr(path, "log/checkpoint") != NULL;
    sim_trace(&d->w, "n%d FAULT %s in %s at %llu", m->node, fault_names[fault], path,
              (unsigned long long)offset);
    (void)snprintf(d->story + len, sizeof(d->story) - len, " n%d:%s:%s", m->node,
                   fault_names[fault], path);
}

static debros_bytes content_of(struct sim_disk *disk, const char *path)
{
    size_t len = 0;
    const uint8_t *data = sim_disk_data(disk, path, &len);
    return dbr_bytes(data, len);
}

/* ---- Faults of what a file has ---- */

static size_t count_pages(size_t len)
{
    return (len + DBR_PAGE_SIZE - 1) / DBR_PAGE_SIZE;
}

static bool change_page(struct disks_member *m, enum disks_fault fault, const char *path,
                        size_t page)
{
    uint8_t wrong[DBR_PAGE_SIZE] = {0};
    size_t size = 0;
    uint8_t *data = sim_disk_data(disk_of(m), path, &size);
    size_t at = page * DBR_PAGE_SIZE;
    if (at >= size) {
        return false;
    }
    size_t len = size - at < DBR_PAGE_SIZE ? size - at : DBR_PAGE_SIZE;
    debros_bytes source = content_of(fault == FAULT_OLD_PAGE ? m->old : disk_of(m), path);
    size_t from = fault != FAULT_OTHER_PAGE
                      ? at
                      : (size_t)disks_pick(m->run, count_pages(size)) * DBR_PAGE_SIZE;
    if (from < source.len) {
        memcpy(wrong, (const uint8_t *)source.data + from,
               source.len - from < len ? source.len - from : len);
    }
    if (fault == FAULT_BIT) {
        /* Headers are small, and matter most. */
        int byte =
            disks_pick(m->run, len > 100 && disks_pick(m->run, 3) == 0 ? 100 : len);
        wrong[byte] ^= (uint8_t)(1U << (unsigned)disks_pick(m->run, 8));
    }
    if (memcmp(data + at, wrong, len) == 0) {
        return false;
    }
    memcpy(data + at, wrong, len);
    sim_disk_put(disk_of(m), path, dbr_bytes(data, size));
    note_hit(m, fault, path, at);
    return true;
}

void disks_damage_page(struct disks_member *m, const char *path, size_t page)
{
    if (disks_pick(m->run, 3) == 0 || !change_page(m, FAULT_OLD_PAGE, path, page)) {
        (void)change_page(m, disks_pick(m->run, 3) == 0 ? FAULT_OTHER_PAGE : FAULT_BIT,
                          path, page);
    }
}

static bool change_any_page(struct disks_member *m, enum disks_fault fault,
                            const char *path)
{
    size_t n = count_pages(content_of(disk_of(m), path).len);
    for (int i = 0; i < TRIES && n > 0; i++) {
        int page = disks_pick(m->run, disks_pick(m->run, 4) == 0 ? 3 : n);
        if (change_page(m, fault, path, (size_t)page)) {
            return true;
        }
    }
    return false;
}

/* The same file of another database; else `path`. */
static const char *other_file(struct disks_member *m, const char *path)
{
    enum disks_kind kind = disks_kind_of(path);
    bool has_others = kind == KIND_DATABASE || kind == KIND_WAL || kind == KIND_CHECKSUMS;
    const char *found = path;
    const char *other;
    for (size_t i = 0, n = 0;
         has_others && (other = sim_disk_path(disk_of(m), i)) != NULL; i++) {
        if (disks_kind_of(other) == kind && disks_pick(m->run, ++n) == 0) {
            found = other;
        }
    }
    return found;
}

/* All files of a database get those of another one, so they agree with each other. */
static bool change_database(struct disks_member *m, const char *path)
{
    static const char *const endings[] = {".db", ".db-wal", ".checksums"};
    char other[DBR_PATH_MAX];
    char from[DBR_PATH_MAX];
    char to[DBR_PATH_MAX];
    dbr_path_format(other, "%s", other_file(m, path));
    if (strcmp(other, path) == 0) {
        return false;
    }
    for (size_t i = 0; i < DBR_COUNT(endings); i++) {
        dbr_path_format(from, "%.*s%s", (int)strcspn(other, "."), other, endings[i]);
        dbr_path_format(to, "%.*s%s", (int)strcspn(path, "."), path, endings[i]);
        debros_bytes content = content_of(disk_of(m), from);
        sim_disk_put(disk_of(m), to, content.len > 0 ? content : dbr_bytes_str(""));
    }
    m->may_doubt_log = m->had_other_database = true;
    note_hit(m, FAULT_OTHER_FILE, path, 0);
    return true;
}

void disks_copy_aside(struct disks *d, int node)
{
    static const char *const endings[] = {".db", ".db-wal"};
    struct sim_disk *disk = d->w.nodes[node].disk;
    char from[DBR_PATH_MAX];
    char to[DBR_PATH_MAX];
    for (size_t i = 0; i < DBR_COUNT(endings); i++) {
        dbr_path_format(from, "db/%s%s", disks_spaces[0], endings[i]);
        dbr_path_format(to, "db/old%s", endings[i]);
        if (content_of(disk, from).len > 0) {
            sim_disk_put(disk, to, content_of(disk, from));
            d->members[node].has_copy = true;
        }
    }
    (void)sim_disk_fs(disk)->ops->sync_dir(sim_disk_fs(disk), "db");
}

/* Anywhere, between two pages, or where an earlier write has ended. */
static size_t pick_cut(struct disks_member *m, const char *path, size_t len)
{
    debros_bytes old = content_of(m->old, path);
    while (old.len > 0 && old.data[old.len - 1] == 0) {
        old.len--;
    }
    if (m->is_needed && old.len < len && disks_pick(m->run, 3) > 0) {
        return old.len + (disks_pick(m->run, 2) == 0 ? 0 : (len - old.len) % 100);
    }
    size_t cut = (size_t)disks_pick(m->run, len);
    return cut > DBR_PAGE_SIZE && disks_pick(m->run, 2) == 0 ? cut - cut % DBR_PAGE_SIZE
                                                             : cut;
}

static bool change_file(struct disks_member *m, enum disks_fault fault, const char *path)
{
    struct dbr_fs *fs = sim_disk_fs(disk_of(m));
    debros_bytes now = content_of(disk_of(m), path);
    debros_bytes wrong = fault == FAULT_OLD ? content_of(m->old, path) : dbr_bytes("", 0);
    if (fault == FAULT_OTHER_FILE && disks_pick(m->run, 2) == 0) {
        return change_database(m, path);
    }
    wrong =
        fault == FAULT_OTHER_FILE ? content_of(disk_of(m), other_file(m, path)) : wrong;
    if (fault == FAULT_CUT && now.len > 0) {
        wrong = dbr_bytes(now.data, pick_cut(m, path, now.len));
    }
    if (fault == FAULT_MISSING) {
        (void)fs->ops->remove(fs, path);
    } else if (dbr_bytes_equal(now, wrong)) {
        return false;
    } else {
        m->had_other_database |=
            disks_kind_of(path) == KIND_DATABASE && wrong.len > now.len;
        sim_disk_put(disk_of(m), path, wrong);
    }
    note_hit(m, fault, path, wrong.len);
    return true;
}

static void remove_all(struct disks_member *m, const char *prefix, size_t len)
{
    struct dbr_fs *fs = sim_disk_fs(disk_of(m));
    const char *path;
    for (size_t i = 0; (path = sim_disk_path(disk_of(m), i)) != NULL;) {
        char copy[DBR_PATH_MAX];
        (void)snprintf(copy, sizeof(copy), "%s", path);
        i += strncmp(copy, prefix, len) != 0 || fs->ops->remove(fs, copy) != 0;
    }
}

/* The folder of this file, or only the files of its database. */
static bool change_folder(struct disks_member *m, enum disks_fault fault,
                          const char *file)
{
    const char *end = strrchr(file, disks_pick(m->run, 3) == 0 ? '.' : '/');
    const char *path;
    bool is_log = strstr(file, "log/") != NULL;
    if (end == NULL || (is_log && m->run->spares_logs) ||
        (strstr(file, "groups/") != NULL && disks_kind_of(file) == KIND_OTHER)) {
        return false;
    }
    size_t len = (size_t)(end - file) + 1;
    remove_all(m, file, len);
    for (size_t i = 0; (path = sim_disk_path(m->old, i)) != NULL; i++) {
        if (fault == FAULT_OLD_FOLDER && strncmp(path, file, len) == 0) {
            sim_disk_put(disk_of(m), path, content_of(m->old, path));
        }
    }
    m->may_end = m->may_end || is_log;
    note_hit(m, fault, file, len);
    return true;
}

/* ---- Faults of operations ---- */

static void on_io(void *data, struct sim_disk_io *io)
{
    struct disks_member *m = data;
    enum disks_kind kind = disks_kind_of(io->path);
    enum disks_fault fault = m->traps[kind].fault;
    if (m->traps[kind].countdown == 0 || io->is_write != (fault < FAULT_READ_ERROR)) {
        return;
    }
    if (--m->traps[kind].countdown > 0) {
        return;
    }
    note_hit(m, fault, io->path, io->offset);
    if (fault == FAULT_STRAY_WRITE) {
        uint64_t page = (uint64_t)disks_pick(m->run, count_pages(io->file_len + 1));
        page += page == io->offset / DBR_PAGE_SIZE;
        io->offset = page * DBR_PAGE_SIZE + io->offset % DBR_PAGE_SIZE;
    } else if (fault == FAULT_BAD_SECTOR) {
        io->bad_at = 1 + io->offset + (uint64_t)disks_pick(m->run, io->len);
    } else {
        io->fails = true;
    }
}

void disks_set_trap(struct disks_member *m, enum disks_kind kind)
{
    bool is_busy = kind >= KIND_SYSTEM_WAL && disks_pick(m->run, 2) == 0;
    m->traps[kind].fault =
        FAULT_LOST_WRITE + disks_pick(m->run, FAULTS - FAULT_LOST_WRITE);
    m->traps[kind].countdown = 1 + disks_pick(m->run, is_busy ? 30 : 3);
    sim_disk_set_hook(disk_of(m), on_io, m);
}

/* ---- All of them ---- */

static bool change(struct disks_member *m, enum disks_fault fault, const char *path)
{
    return fault >= FAULT_NO_FOLDER ? change_folder(m, fault, path)
           : fault >= FAULT_MISSING ? change_file(m, fault, path)
                                    : change_any_page(m, fault, path);
}

void disks_strike(struct disks_member *m)
{
    char path[DBR_PATH_MAX];
    bool has_hit = false;
    for (int i = 0; m->run->mixes_files && i < TRIES * TRIES && pick_file(path, m); i++) {
        if (disks_kind_of(path) == KIND_DATABASE && change_database(m, path)) {
            return;
        }
    }
    for (int i = 0; i < TRIES && !has_hit && pick_file(path, m); i++) {
        enum disks_fault fault =
            (enum disks_fault)disks_pick(m->run, FAULTS + 3) % FAULTS;
        if (fault >= FAULT_LOST_WRITE) {
            disks_set_trap(m, disks_kind_of(path));
            return;
        }
        has_hit = change(m, fault, path);
    }
}

/* The newest segment of the same log. */
static void find_newest(char path[DBR_PATH_MAX], struct disks_member *m)
{
    size_t len = (size_t)(strrchr(path, '/') - path);
    const char *other;
    for (size_t i = 0; (other = sim_disk_path(disk_of(m), i)) != NULL; i++) {
        if (strncmp(other, path, len) == 0 && strstr(other, ".seg") != NULL &&
            strcmp(other, path) > 0) {
            dbr_path_format(path, "%s", other);
        }
    }
}

void disks_strike_log(struct disks_member *m, bool has_crashed)
{
    /* After a crash, the last ones can look exactly like writes that never came. */
    enum { VISIBLE = 7 };
    static const enum disks_fault faults[] = {
        FAULT_CUT,      FAULT_CUT,        FAULT_CUT,        FAULT_BIT,
        FAULT_MISSING,  FAULT_EMPTY,      FAULT_NO_FOLDER,  FAULT_OLD,
        FAULT_OLD_PAGE, FAULT_OTHER_PAGE, FAULT_OLD_FOLDER, FAULT_OLD_FOLDER};
    char path[DBR_PATH_MAX];
    if (disks_has_kind(m, KIND_IDENTITY) && disks_pick(m->run, 6) == 0) {
        remove_all(m, "groups/", strlen("groups/"));
        note_hit(m, FAULT_NO_FOLDER, "groups/made", 0);
        return;
    }
    if (disks_pick(m->run, 10) == 0) {
        static const uint8_t zeros[DBR_PAGE_SIZE];
        remove_all(m, "log/", strlen("log/"));
        remove_all(m, "db/", strlen("db/"));
        if (disks_pick(m->run, 2) == 0) {
            sim_disk_put(disk_of(m), "log/vote", dbr_bytes(zeros, sizeof(zeros)));
        }
        note_hit(m, FAULT_NO_FOLDER, "log/vote", 0);
        return;
    }
    for (int i = 0; i < TRIES * TRIES && pick_file(path, m); i++) {
        if (disks_kind_of(path) != KIND_VOTE && disks_kind_of(path) != KIND_LOG) {
            continue;
        }
        if (disks_pick(m->run, 4) > 0) {
            find_newest(path, m);
        }
        size_t n = has_crashed ? VISIBLE : DBR_COUNT(faults);
        if (change(m, faults[disks_pick(m->run, n)], path)) {
            return;
        }
    }
}

bool disks_print_hits(void)
{
    unsigned seen = 0;
    printf("%-12s", "hits");
    for (unsigned fault = 0; fault < FAULTS; fault++) {
        printf("%8s", fault_names[fault]);
    }
    for (unsigned kind = 0; kind < KINDS; kind++) {
        printf("\n%-12s", kinds[kind].name);
        for (unsigned fault = 0; fault < FAULTS; fault++) {
            printf("%8u", hits[kind][fault]);
            seen |= hits[kind][fault] > 0 ? 1U << fault : 0;
        }
    }
    printf("\n");
    return seen == (1U << (unsigned)FAULTS) - 1;
}
