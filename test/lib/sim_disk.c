#include "sim_disk.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/rng.h"

#define SECTOR 512
#define PAGE   4096 /* of the system's cache */

struct content {
    uint8_t *data;
    size_t len, cap;
};

/* What happened to a file since its last sync, in order. */
struct pending {
    struct pending *next;
    size_t offset, len; /* data NULL: `offset` became the size */
    uint8_t *data;
};

/* What a name leads to; lives as long as a name or an open file refers to it. */
struct inode {
    struct content now;
    struct content stable; /* at the last sync */
    struct pending *pending, **pending_tail;
    size_t n_pending;
    bool has_forgotten; /* a sync failed: `now` may hold what no later sync writes */
    int refs;
    const struct dbr_file *holder;
    char path[96];
    uint64_t bad_at; /* as in struct sim_disk_io */
};

struct name {
    struct name *next;
    char *path;
    struct inode *inode;
};

/* A change of a folder that no sync of it has covered. */
struct change {
    struct change *next;
    char *path;
    struct inode *inode; /* NULL: removed */
};

struct dbr_file {
    struct dbr_file *next; /* that is open */
    struct inode *inode;
};

struct sim_disk {
    struct dbr_fs fs;
    pthread_mutex_t mutex;
    struct dbr_rng rng;
    struct name *names;
    struct name *stable_names;
    struct change *changes, **changes_tail;
    struct dbr_file *files;
    uint64_t size; /* 0: no limit */
    uint64_t least_free;
    uint64_t ops;
    uint64_t fail_in, fail_sync_in, crash_in; /* UINT64_MAX: never */
    int fail_err;
    uint64_t good_finds, bad_finds;
    int find_err;
    bool is_dead, is_full, is_locked;
    uint64_t n_syncs;
    bool ends_at_sync, is_gone;
    bool counts_reads;
    bool keeps_cache;
    void (*hook)(void *data, struct sim_disk_io *io);
    void *hook_data;
};

static struct sim_disk *disk_of(struct dbr_fs *fs)
{
    return (struct sim_disk *)(void *)fs;
}

/* ---- Contents ---------------------------------------------------------------------- */

static void content_resize(struct content *c, size_t len)
{
    if (len > c->cap) {
        c->cap = len > 2 * c->cap ? len : 2 * c->cap;
        c->data = realloc(c->data, c->cap);
    }
    if (len > c->len) {
        memset(c->data + c->len, 0, len - c->len);
    }
    c->len = len;
}

static void content_copy(struct content *to, const struct content *from)
{
    content_resize(to, from->len);
    if (from->len > 0) {
        memcpy(to->data, from->data, from->len);
    }
}

static void content_write(struct content *c, const uint8_t *data, size_t len,
                          size_t offset)
{
    if (offset + len > c->len) {
        content_resize(c, offset + len);
    }
    memcpy(c->data + offset, data, len);
}

static void pending_clear(struct inode *inode)
{
    while (inode->pending != NULL) {
        struct pending *next = inode->pending->next;
        free(inode->pending->data);
        free(inode->pending);
        inode->pending = next;
    }
    inode->pending_tail = &inode->pending;
    inode->n_pending = 0;
}

/* `data` NULL: a new size. */
static void pending_add(struct inode *inode, const void *data, size_t len, size_t offset)
{
    struct pending *p = calloc(1, sizeof(*p));
    p->offset = offset;
    p->len = len;
    if (data != NULL) {
        p->data = malloc(len);
        memcpy(p->data, data, len);
    }
    *inode->pending_tail = p;
    inode->pending_tail = &p->next;
    inode->n_pending++;
}

static struct inode *inode_create(void)
{
    struct inode *inode = calloc(1, sizeof(*inode));
    inode->refs = 1;
    inode->pending_tail = &inode->pending;
    return inode;
}

static struct inode *inode_hold(struct inode *inode)
{
    if (inode != NULL) {
        inode->refs++;
    }
    return inode;
}

static void inode_drop(struct inode *inode)
{
    if (inode != NULL && --inode->refs == 0) {
        pending_clear(inode);
        free(inode->now.data);
        free(inode->stable.data);
        free(inode);
    }
}

static void inode_sync(struct inode *inode)
{
    for (const struct pending *p = inode->pending; p != NULL; p = p->next) {
        if (p->data == NULL) {
            content_resize(&inode->stable, p->offset);
        } else {
            content_write(&inode->stable, p->data, p->len, p->offset);
        }
    }
    pending_clear(inode);
}

/* The part of an operation that falls into one sector. */
static void apply_to_sector(struct content *c, const struct pending *p, size_t sector)
{
    size_t from = sector * SECTOR;
    size_t to = from + SECTOR < c->len ? from + SECTOR : c->len;
    if (p->data == NULL) {
        from = p->offset > from ? p->offset : from;
        if (from < to) {
            memset(c->data + from, 0, to - from);
        }
        return;
    }
    size_t start = p->offset > from ? p->offset : from;
    size_t end = p->offset + p->len < to ? p->offset + p->len : to;
    if (start < end) {
        memcpy(c->data + start, p->data + (start - p->offset), end - start);
    }
}

/* What the disk holds without a sync. Each sector, and the size, is as it was after some
 * of the operations since the last sync: none, the first, the first two, ... each its own
 * number. But a file is cut as a whole or not at all, as the journals of ext4, XFS and
 * btrfs have it: SQLite relies on that where it empties a WAL whose pages are in the
 * database. */
static void inode_settle(struct inode *inode, struct dbr_rng *rng)
{
    if (inode->n_pending == 0) {
        return;
    }
    size_t most = inode->stable.len > inode->now.len ? inode->stable.len : inode->now.len;
    for (const struct pending *p = inode->pending; p != NULL; p = p->next) {
        most = p->offset + p->len > most ? p->offset + p->len : most;
    }
    size_t n_sectors = most / SECTOR + 1;
    uint32_t *kept = calloc(n_sectors, sizeof(*kept));
    for (size_t i = 0; i < n_sectors; i++) {
        kept[i] = (uint32_t)dbr_rng_below(rng, inode->n_pending + 1);
    }
    size_t size_kept = dbr_rng_below(rng, inode->n_pending + 1);
    size_t size = inode->stable.len;
    size_t number = 0;
    content_resize(&inode->stable, most);
    for (const struct pending *p = inode->pending; p != NULL; p = p->next, number++) {
        size_t end = p->data == NULL ? most : p->offset + p->len;
        for (size_t i = p->offset / SECTOR; i * SECTOR < end; i++) {
            if (number < (p->data == NULL ? size_kept : kept[i])) {
                apply_to_sector(&inode->stable, p, i);
            }
        }
        if (number < size_kept) {
            size =
                p->data == NULL || p->offset + p->len > size ? p->offset + p->len : size;
        }
    }
    content_resize(&inode->stable, size);
    pending_clear(inode);
    free(kept);
}

static void inode_crash(struct inode *inode, struct dbr_rng *rng)
{
    bool is_other = inode->n_pending > 0 || inode->has_forgotten;
    inode_settle(inode, rng);
    if (is_other) {
        content_copy(&inode->now, &inode->stable);
    }
    inode->has_forgotten = false;
}

/* As Linux does after a failed flush: the pages stay in the cache and count as clean.
 * Reads find them, later flushes write nothing of them. */
static void inode_forget(struct inode *inode, struct dbr_rng *rng)
{
    inode->has_forgotten = inode->has_forgotten || inode->n_pending > 0;
    inode_settle(inode, rng);
}

/* A write that has changed `now` makes whole pages dirty: that counts where these hold
 * more than the disk does. */
static void inode_dirty(struct inode *inode, size_t len, size_t offset)
{
    size_t from = offset;
    size_t end = offset + len;
    if (inode->has_forgotten) {
        from -= from % PAGE;
        end += PAGE - 1 - (end + PAGE - 1) % PAGE;
        end = end < inode->now.len ? end : inode->now.len;
    }
    pending_add(inode, inode->now.data + from, end - from, from);
}

/* ---- Names ----------------------------------------------------------------------- */

static struct name **find(struct name **list, const char *path)
{
    while (*list != NULL && strcmp((*list)->path, path) != 0) {
        list = &(*list)->next;
    }
    return list;
}

/* `inode` NULL removes. Takes a reference of its own. */
static void set_name(struct name **list, const char *path, struct inode *inode)
{
    struct name **at = find(list, path);
    if (inode_hold(inode) != NULL) {
        (void)snprintf(inode->path, sizeof(inode->path), "%s", path);
    }
    if (*at != NULL) {
        struct name *name = *at;
        inode_drop(name->inode);
        name->inode = inode;
        if (inode == NULL) {
            *at = name->next;
            free(name->path);
            free(name);
        }
    } else if (inode != NULL) {
        struct name *name = calloc(1, sizeof(*name));
        name->path = strdup(path);
        name->inode = inode;
        *at = name;
    }
}

static void clear_names(struct name **list)
{
    while (*list != NULL) {
        set_name(list, (*list)->path, NULL);
    }
}

static void change_name(struct sim_disk *disk, const char *path, struct inode *inode)
{
    struct change *change = calloc(1, sizeof(*change));
    change->path = strdup(path);
    change->inode = inode_hold(inode);
    *disk->changes_tail = change;
    disk->changes_tail = &change->next;
    set_name(&disk->names, path, inode);
}

/* The change is on the disk (or, not `keep`, never happened). */
static void settle(struct sim_disk *disk, struct change **at, bool keep)
{
    struct change *change = *at;
    if (keep) {
        set_name(&disk->stable_names, change->path, change->inode);
    }
    *at = change->next;
    if (*at == NULL) {
        disk->changes_tail = at;
    }
    inode_drop(change->inode);
    free(change->path);
    free(change);
}

static bool is_in(const char *path, const char *folder)
{
    const char *slash = strrchr(path, '/');
    size_t len = slash != NULL ? (size_t)(slash - path) : 0;
    bool is_root = folder[0] == '\0' || strcmp(folder, ".") == 0;
    return is_root ? len == 0 : len == strlen(folder) && strncmp(path, folder, len) == 0;
}

/* What follows `folder` in the path; NULL: it is not below that folder. */
static const char *below(const char *path, const char *folder)
{
    size_t len = strlen(folder);
    return strncmp(path, folder, len) == 0 && path[len] == '/' ? path + len + 1 : NULL;
}

static bool has_below(const struct name *names, const struct name *end,
                      const char *folder)
{
    while (names != end && below(names->path, folder) == NULL) {
        names = names->next;
    }
    return names != end;
}

/* The name of the subfolder of `folder` that has this file, if it is the first one there;
 * else NULL. */
static char *subfolder_of(const struct sim_disk *disk, const struct name *name,
                          const char *folder)
{
    const char *rest = below(name->path, folder);
    const char *slash = rest != NULL ? strchr(rest, '/') : NULL;
    if (slash == NULL) {
        return NULL;
    }
    char *whole = strdup(name->path);
    whole[slash - name->path] = '\0';
    bool is_first = !has_below(disk->names, name, whole);
    char *last = is_first ? strdup(whole + (rest - name->path)) : NULL;
    free(whole);
    return last;
}

/* ---- Faults ---------------------------------------------------------------------- */

/* Before an operation: 0, or what it fails with. */
static int allowed(struct sim_disk *disk)
{
    if (disk->is_dead || disk->is_gone) {
        return DEBROS_EIO;
    }
    disk->ops++;
    if (disk->crash_in != UINT64_MAX && disk->crash_in-- == 0) {
        disk->is_dead = true;
        return DEBROS_EIO;
    }
    if (disk->fail_in != UINT64_MAX && disk->fail_in-- == 0) {
        disk->fail_in = UINT64_MAX;
        return disk->fail_err;
    }
    return 0;
}

static int change_allowed(struct sim_disk *disk)
{
    return allowed(disk);
}

/* Before one that only looks. */
static int look_allowed(struct sim_disk *disk)
{
    if (disk->counts_reads) {
        return allowed(disk);
    }
    return disk->is_dead ? DEBROS_EIO : 0;
}

static bool meets_bad_sector(const struct inode *inode, uint64_t offset, size_t len)
{
    uint64_t start = (inode->bad_at - 1) / SECTOR * SECTOR;
    return inode->bad_at != 0 && offset < start + SECTOR && start < offset + len;
}

static struct sim_disk_io ask_hook(struct sim_disk *disk, struct inode *inode,
                                   bool is_write, uint64_t offset, size_t len)
{
    struct sim_disk_io io = {.path = inode->path,
                             .is_write = is_write,
                             .len = len,
                             .file_len = inode->now.len,
                             .offset = offset,
                             .bad_at = inode->bad_at};
    if (disk->hook != NULL) {
        disk->hook(disk->hook_data, &io);
    }
    inode->bad_at = io.bad_at;
    return io;
}

static void write_inode(struct sim_disk *disk, struct inode *inode, const void *data,
                        size_t len, uint64_t offset)
{
    struct sim_disk_io io = ask_hook(disk, inode, true, offset, len);
    if ((io.fails || io.offset != offset) && offset + len > inode->now.len) {
        content_resize(&inode->now, offset + len);
        pending_add(inode, NULL, 0, offset + len);
    }
    if (!io.fails) {
        content_write(&inode->now, data, len, io.offset);
        inode_dirty(inode, len, io.offset);
        inode->bad_at = meets_bad_sector(inode, io.offset, len) ? 0 : inode->bad_at;
    }
}

/* ---- Operations ------------------------------------------------------------------ */

static int locked_open(struct sim_disk *disk, struct dbr_file **out, const char *path,
                       unsigned flags)
{
    struct name *name = *find(&disk->names, path);
    int look = look_allowed(disk);
    if (look != 0) {
        return look;
    }
    if (name == NULL && (flags & DBR_FS_CREATE) == 0) {
        return DEBROS_ENOTFOUND;
    }
    if (name != NULL && (flags & DBR_FS_EXCLUSIVE) != 0) {
        return DEBROS_EEXISTS;
    }
    if (name == NULL) {
        int err = change_allowed(disk);
        if (err != 0) {
            return err;
        }
        struct inode *inode = inode_create();
        change_name(disk, path, inode);
        inode_drop(inode);
        name = *find(&disk->names, path);
    }
    *out = calloc(1, sizeof(**out));
    (*out)->inode = inode_hold(name->inode);
    (*out)->next = disk->files;
    disk->files = *out;
    return 0;
}

static int sim_open(struct dbr_fs *fs, struct dbr_file **out, const char *path,
                    unsigned flags)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    int err = locked_open(disk, out, path, flags);
    pthread_mutex_unlock(&disk->mutex);
    return err;
}

static void sim_close(struct dbr_fs *fs, struct dbr_file *file)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    if (file->inode->holder == file) {
        file->inode->holder = NULL;
    }
    struct dbr_file **at = &disk->files;
    while (*at != file) {
        at = &(*at)->next;
    }
    *at = file->next;
    inode_drop(file->inode);
    free(file);
    pthread_mutex_unlock(&disk->mutex);
}

static int64_t sim_read(struct dbr_fs *fs, struct dbr_file *file, void *out, size_t len,
                        uint64_t offset)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    const struct content *c = &file->inode->now;
    int64_t n = look_allowed(disk);
    if (n == 0) {
        n = offset < c->len ? (int64_t)(c->len - offset < len ? c->len - offset : len)
                            : 0;
        if (n > 0 && (ask_hook(disk, file->inode, false, offset, (size_t)n).fails ||
                      meets_bad_sector(file->inode, offset, (size_t)n))) {
            n = DEBROS_EIO;
        } else if (n > 0) {
            memcpy(out, c->data + offset, (size_t)n);
        }
    }
    pthread_mutex_unlock(&disk->mutex);
    return n;
}

static uint64_t count_used(const struct sim_disk *disk)
{
    uint64_t used = 0;
    for (const struct name *name = disk->names; name != NULL; name = name->next) {
        used += name->inode->now.len;
    }
    for (const struct dbr_file *file = disk->files; file != NULL; file = file->next) {
        const struct name *name = disk->names;
        while (name != NULL && name->inode != file->inode) {
            name = name->next;
        }
        used += name == NULL ? file->inode->now.len : 0;
    }
    return used;
}

/* Whether the file may be `len` bytes long. */
static bool fits(struct sim_disk *disk, const struct dbr_file *file, uint64_t len)
{
    uint64_t had = file->inode->now.len;
    if (len <= had || disk->is_full || disk->size == 0) {
        return len <= had || !disk->is_full;
    }
    uint64_t used = count_used(disk) + len - had;
    if (used <= disk->size && disk->size - used < disk->least_free) {
        disk->least_free = disk->size - used;
    }
    return used <= disk->size;
}

static int sim_space(struct dbr_fs *fs, const char *folder, struct dbr_fs_space *out)
{
    (void)folder;
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    uint64_t total = disk->size != 0 ? disk->size : (uint64_t)1 << 40;
    uint64_t used = disk->is_full ? total : disk->size != 0 ? count_used(disk) : 0;
    *out = (struct dbr_fs_space){.free = used < total ? total - used : 0, .total = total};
    pthread_mutex_unlock(&disk->mutex);
    return 0;
}

static int sim_write(struct dbr_fs *fs, struct dbr_file *file, const void *data,
                     size_t len, uint64_t offset)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    int err = change_allowed(disk);
    if (err == 0 && !fits(disk, file, offset + len)) {
        err = DEBROS_ENOSPC;
    }
    if (err == 0 && len > 0) {
        write_inode(disk, file->inode, data, len, offset);
    }
    pthread_mutex_unlock(&disk->mutex);
    return err;
}

static int sim_sync(struct dbr_fs *fs, struct dbr_file *file)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    int err = change_allowed(disk);
    disk->n_syncs++;
    if (err == 0 && disk->fail_sync_in != UINT64_MAX && disk->fail_sync_in-- == 0) {
        disk->fail_sync_in = UINT64_MAX;
        disk->is_gone = disk->ends_at_sync;
        err = disk->fail_err;
    }
    if (err == 0) {
        inode_sync(file->inode);
    } else if (!disk->is_dead) {
        inode_forget(file->inode, &disk->rng);
    }
    pthread_mutex_unlock(&disk->mutex);
    return err;
}

static int sim_truncate(struct dbr_fs *fs, struct dbr_file *file, uint64_t size)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    int err = change_allowed(disk);
    if (err == 0 && !fits(disk, file, size)) {
        err = DEBROS_ENOSPC;
    }
    if (err == 0) {
        content_resize(&file->inode->now, size);
        pending_add(file->inode, NULL, 0, size);
        file->inode->bad_at = file->inode->bad_at > size ? 0 : file->inode->bad_at;
    }
    pthread_mutex_unlock(&disk->mutex);
    return err;
}

static int sim_size(struct dbr_fs *fs, struct dbr_file *file, uint64_t *out)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    *out = file->inode->now.len;
    int err = look_allowed(disk);
    pthread_mutex_unlock(&disk->mutex);
    return err;
}

static int sim_remove(struct dbr_fs *fs, const char *path)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    int err = disk->is_dead                       ? DEBROS_EIO
              : *find(&disk->names, path) == NULL ? DEBROS_ENOTFOUND
                                                  : change_allowed(disk);
    if (err == 0) {
        change_name(disk, path, NULL);
    }
    pthread_mutex_unlock(&disk->mutex);
    return err;
}

static void move_below(char **path, const char *from, const char *to)
{
    const char *rest = below(*path, from);
    if (rest != NULL) {
        size_t size = strlen(to) + 1 + strlen(rest) + 1;
        char *moved = malloc(size);
        (void)snprintf(moved, size, "%s/%s", to, rest);
        free(*path);
        *path = moved;
    }
}

/* It is durable at once. */
static int rename_folder(struct sim_disk *disk, const char *from, const char *to)
{
    int err = has_below(disk->names, NULL, to) ? DEBROS_EEXISTS : change_allowed(disk);
    for (struct name *name = disk->names; err == 0 && name != NULL; name = name->next) {
        move_below(&name->path, from, to);
    }
    for (struct name *name = disk->stable_names; err == 0 && name != NULL;
         name = name->next) {
        move_below(&name->path, from, to);
    }
    for (struct change *c = disk->changes; err == 0 && c != NULL; c = c->next) {
        move_below(&c->path, from, to);
    }
    return err;
}

static int sim_rename(struct dbr_fs *fs, const char *from, const char *to)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    struct name *name = *find(&disk->names, from);
    if (!disk->is_dead && name == NULL && has_below(disk->names, NULL, from)) {
        int failed = rename_folder(disk, from, to);
        pthread_mutex_unlock(&disk->mutex);
        return failed;
    }
    int err = disk->is_dead  ? DEBROS_EIO
              : name == NULL ? DEBROS_ENOTFOUND
                             : change_allowed(disk);
    if (err == 0) {
        struct inode *inode = inode_hold(name->inode);
        change_name(disk, to, inode);
        change_name(disk, from, NULL);
        inode_drop(inode);
    }
    pthread_mutex_unlock(&disk->mutex);
    return err;
}

static bool exists(struct sim_disk *disk, const char *path)
{
    pthread_mutex_lock(&disk->mutex);
    bool is = *find(&disk->names, path) != NULL || has_below(disk->names, NULL, path);
    pthread_mutex_unlock(&disk->mutex);
    return is;
}

static int sim_rename_new(struct dbr_fs *fs, const char *from, const char *to)
{
    return exists(disk_of(fs), to) ? DEBROS_EEXISTS : sim_rename(fs, from, to);
}

/* Folders are part of names here. */
static int sim_mkdir(struct dbr_fs *fs, const char *path)
{
    (void)path;
    return disk_of(fs)->is_dead ? DEBROS_EIO : 0;
}

/* A real disk lists an empty subfolder, so the caller would have synced and removed it.
 * Here it has no name, and so its last changes are settled with this folder. */
static int sim_remove_dir(struct dbr_fs *fs, const char *path)
{
    struct sim_disk *disk = disk_of(fs);
    size_t len = strlen(path);
    if (disk->is_dead || exists(disk, path)) {
        return DEBROS_EIO;
    }
    pthread_mutex_lock(&disk->mutex);
    for (struct change **at = &disk->changes; *at != NULL;) {
        const char *name = (*at)->path;
        if (strncmp(name, path, len) == 0 && name[len] == '/' && !is_in(name, path)) {
            settle(disk, at, true);
        } else {
            at = &(*at)->next;
        }
    }
    pthread_mutex_unlock(&disk->mutex);
    return 0;
}

static int sim_sync_dir(struct dbr_fs *fs, const char *path)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    int err = change_allowed(disk);
    disk->n_syncs++;
    struct change **at = &disk->changes;
    while (err == 0 && *at != NULL) {
        if (is_in((*at)->path, path)) {
            settle(disk, at, true);
        } else {
            at = &(*at)->next;
        }
    }
    pthread_mutex_unlock(&disk->mutex);
    return err;
}

uint64_t sim_disk_fail_finds(struct sim_disk *disk, uint64_t n, uint64_t count, int err)
{
    pthread_mutex_lock(&disk->mutex);
    uint64_t left = disk->bad_finds;
    disk->good_finds = n;
    disk->bad_finds = count;
    disk->find_err = err;
    pthread_mutex_unlock(&disk->mutex);
    return left;
}

static int sim_find(struct dbr_fs *fs, const char *path)
{
    struct sim_disk *disk = disk_of(fs);
    int err = 0;
    pthread_mutex_lock(&disk->mutex);
    if (disk->good_finds > 0) {
        disk->good_finds--;
    } else if (disk->bad_finds > 0) {
        disk->bad_finds--;
        err = disk->find_err;
    }
    pthread_mutex_unlock(&disk->mutex);
    return err != 0 || exists(disk, path) ? err : DEBROS_ENOTFOUND;
}

static int sim_find_file(struct dbr_fs *fs, struct dbr_file *file, const char *path)
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    const struct name *name = *find(&disk->names, path);
    bool is_at = name != NULL && name->inode == file->inode;
    pthread_mutex_unlock(&disk->mutex);
    return is_at ? 0 : DEBROS_ENOTFOUND;
}

static int sim_list(struct dbr_fs *fs, const char *path,
                    void (*entry)(void *data, const char *name), void *data)
{
    struct sim_disk *disk = disk_of(fs);
    char *found[256];
    size_t n = 0;
    pthread_mutex_lock(&disk->mutex);
    int err = look_allowed(disk);
    for (struct name *name = disk->names; err == 0 && name != NULL && n < 256;
         name = name->next) {
        if (is_in(name->path, path)) {
            const char *slash = strrchr(name->path, '/');
            found[n++] = strdup(slash != NULL ? slash + 1 : name->path);
        } else if ((found[n] = subfolder_of(disk, name, path)) != NULL) {
            n++;
        }
    }
    pthread_mutex_unlock(&disk->mutex);
    for (size_t i = 0; i < n; i++) {
        entry(data, found[i]);
        free(found[i]);
    }
    return err;
}

static int sim_lock(struct dbr_fs *fs)
{
    struct sim_disk *disk = disk_of(fs);
    int err = disk->is_locked ? DEBROS_EBUSY : 0;
    disk->is_locked = true;
    return err;
}

static int sim_hold(struct dbr_fs *fs, struct dbr_file *file, char holder[DBR_FS_HOLDER])
{
    struct sim_disk *disk = disk_of(fs);
    pthread_mutex_lock(&disk->mutex);
    bool is_free = file->inode->holder == NULL || file->inode->holder == file;
    if (is_free) {
        file->inode->holder = file;
    } else {
        (void)snprintf(holder, DBR_FS_HOLDER, "another program");
    }
    pthread_mutex_unlock(&disk->mutex);
    return is_free ? 0 : DEBROS_EBUSY;
}

static const struct dbr_fs_ops ops = {
    .open = sim_open,
    .close = sim_close,
    .read = sim_read,
    .write = sim_write,
    .sync = sim_sync,
    .truncate = sim_truncate,
    .size = sim_size,
    .remove = sim_remove,
    .rename = sim_rename,
    .rename_new = sim_rename_new,
    .mkdir = sim_mkdir,
    .remove_dir = sim_remove_dir,
    .sync_dir = sim_sync_dir,
    .find = sim_find,
    .find_file = sim_find_file,
    .list = sim_list,
    .lock = sim_lock,
    .hold = sim_hold,
    .space = sim_space,
};

/* ---- The disk -------------------------------------------------------------------- */

struct sim_disk *sim_disk_create(uint64_t seed)
{
    struct sim_disk *disk = calloc(1, sizeof(*disk));
    disk->fs = (struct dbr_fs){.ops = &ops, .root = "sim"};
    disk->changes_tail = &disk->changes;
    disk->fail_in = disk->fail_sync_in = disk->crash_in = UINT64_MAX;
    dbr_rng_seed(&disk->rng, seed);
    pthread_mutex_init(&disk->mutex, NULL);
    return disk;
}

void sim_disk_destroy(struct sim_disk *disk)
{
    if (disk == NULL) {
        return;
    }
    while (disk->changes != NULL) {
        settle(disk, &disk->changes, false);
    }
    clear_names(&disk->names);
    clear_names(&disk->stable_names);
    pthread_mutex_destroy(&disk->mutex);
    free(disk);
}

struct sim_disk *sim_disk_clone(const struct sim_disk *disk, uint64_t seed)
{
    struct sim_disk *clone = sim_disk_create(seed);
    for (const struct name *name = disk->names; name != NULL; name = name->next) {
        struct inode *inode = inode_create();
        content_copy(&inode->now, &name->inode->now);
        content_copy(&inode->stable, &name->inode->now);
        set_name(&clone->names, name->path, inode);
        set_name(&clone->stable_names, name->path, inode);
        inode_drop(inode);
    }
    return clone;
}

struct dbr_fs *sim_disk_fs(struct sim_disk *disk)
{
    return &disk->fs;
}

uint64_t sim_disk_ops(const struct sim_disk *disk)
{
    return disk->ops;
}

void sim_disk_fail_after(struct sim_disk *disk, uint64_t n, int err)
{
    disk->fail_in = n;
    disk->fail_err = err;
}

uint64_t sim_disk_syncs(const struct sim_disk *disk)
{
    return disk->n_syncs;
}

void sim_disk_fail_sync_after(struct sim_disk *disk, uint64_t n, int err, bool is_last)
{
    disk->fail_sync_in = n;
    disk->fail_err = err;
    disk->ends_at_sync = is_last;
}

void sim_disk_crash_after(struct sim_disk *disk, uint64_t n)
{
    disk->crash_in = n;
}

void sim_disk_count_reads(struct sim_disk *disk)
{
    disk->counts_reads = true;
}

void sim_disk_set_size(struct sim_disk *disk, uint64_t bytes)
{
    disk->size = disk->least_free = bytes;
}

uint64_t sim_disk_least_free(const struct sim_disk *disk)
{
    return disk->least_free;
}

uint64_t sim_disk_used(struct sim_disk *disk)
{
    return count_used(disk);
}

void sim_disk_set_full(struct sim_disk *disk, bool is_full)
{
    disk->is_full = is_full;
}

void sim_disk_crash(struct sim_disk *disk)
{
    disk->is_dead = true;
}

void sim_disk_kill(struct sim_disk *disk)
{
    disk->is_dead = disk->keeps_cache = true;
}

/* Of each folder the first changes have made it, however many. */
static void settle_some(struct sim_disk *disk)
{
    while (disk->changes != NULL) {
        char folder[512] = "";
        const char *slash = strrchr(disk->changes->path, '/');
        size_t len = slash == NULL ? 0 : (size_t)(slash - disk->changes->path);
        memcpy(folder, disk->changes->path, len);
        folder[len] = '\0';
        size_t n = 0;
        for (struct change *c = disk->changes; c != NULL; c = c->next) {
            n += is_in(c->path, folder);
        }
        size_t kept = dbr_rng_below(&disk->rng, n + 1);
        for (struct change **at = &disk->changes; *at != NULL;) {
            if (is_in((*at)->path, folder)) {
                settle(disk, at, kept > 0);
                kept -= kept > 0;
            } else {
                at = &(*at)->next;
            }
        }
    }
}

void sim_disk_revive(struct sim_disk *disk)
{
    if (disk->is_dead && !disk->keeps_cache) {
        settle_some(disk);
        clear_names(&disk->names);
        for (struct name *name = disk->stable_names; name != NULL; name = name->next) {
            inode_crash(name->inode, &disk->rng);
            set_name(&disk->names, name->path, name->inode);
        }
    }
    disk->is_dead = disk->is_locked = disk->is_gone = disk->keeps_cache = false;
    disk->crash_in = disk->fail_in = disk->fail_sync_in = UINT64_MAX;
}

uint8_t *sim_disk_data(struct sim_disk *disk, const char *path, size_t *len)
{
    struct name *name = *find(&disk->names, path);
    *len = name != NULL ? name->inode->now.len : 0;
    return name != NULL ? name->inode->now.data : NULL;
}

const char *sim_disk_path(const struct sim_disk *disk, size_t i)
{
    const struct name *name = disk->names;
    for (; name != NULL && i > 0; i--) {
        name = name->next;
    }
    return name != NULL ? name->path : NULL;
}

void sim_disk_put(struct sim_disk *disk, const char *path, debros_bytes content)
{
    struct dbr_file *file = NULL;
    if (sim_open(&disk->fs, &file, path, DBR_FS_CREATE) != 0) {
        abort();
    }
    struct inode *inode = file->inode;
    pending_clear(inode);
    content_resize(&inode->stable, content.len);
    if (content.len > 0) {
        memcpy(inode->stable.data, content.data, content.len);
    }
    content_copy(&inode->now, &inode->stable);
    sim_close(&disk->fs, file);
}

void sim_disk_set_hook(struct sim_disk *disk,
                       void (*hook)(void *data, struct sim_disk_io *io), void *data)
{
    disk->hook = hook;
    disk->hook_data = data;
}
