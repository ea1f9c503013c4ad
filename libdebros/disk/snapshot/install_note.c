#include "snapshot/install_note.h"

#include <string.h>

#include "base/reader.h"
#include "crypto/hash.h"

#define COPY_FOLDER  "log"
#define SWAP_COPY    COPY_FOLDER "/swap"
#define CRC_SIZE     4U
#define INDEX_DIGITS 16U

static const char *copy_of(char out[DBR_PATH_MAX], const char *path)
{
    dbr_path_format(out, COPY_FOLDER "/%s", path + sizeof(DBR_IMAGE_FOLDER));
    return out;
}

static int remove_any(struct dbr_fs *fs, const char *path)
{
    int err = fs->ops->remove(fs, path);
    return err == DEBROS_ENOTFOUND ? 0 : err;
}

int dbr_install_note_write(struct dbr_fs *fs, const char *path, debros_bytes descriptor)
{
    char copy[DBR_PATH_MAX];
    struct dbr_buf bytes = {0};
    dbr_buf_add(&bytes, descriptor.data, descriptor.len);
    dbr_buf_le32(&bytes, dbr_crc32c(0, descriptor.data, descriptor.len));
    int err = bytes.failed ? DEBROS_ENOMEM : dbr_fs_write_file(fs, path, descriptor);
    if (err == 0 && dbr_fs_is_missing(fs, COPY_FOLDER)) { /* the log tells of its loss */
        err = dbr_fs_make_again(fs, COPY_FOLDER);
    }
    if (err == 0) {
        err =
            dbr_fs_write_file(fs, copy_of(copy, path), dbr_bytes(bytes.data, bytes.len));
    }
    dbr_buf_finish(&bytes);
    return err;
}

int dbr_install_note_look(bool *exists, struct dbr_fs *fs, const char *path,
                          debros_detail *detail)
{
    char copy[DBR_PATH_MAX];
    int err = dbr_fs_look(exists, fs, path, detail);
    return err != 0 || *exists ? err
                               : dbr_fs_look(exists, fs, copy_of(copy, path), detail);
}

int dbr_install_note_sync(struct dbr_fs *fs)
{
    int err = fs->ops->sync_dir(fs, DBR_IMAGE_FOLDER);
    return err == DEBROS_ENOTFOUND ? fs->ops->sync_dir(fs, ".") : err;
}

/* The copy comes last. So a start finds it by its index until both have the new name. */
int dbr_install_note_begin(struct dbr_fs *fs, const char *path)
{
    char copy[DBR_PATH_MAX];
    int err = fs->ops->rename(fs, path, DBR_SWAP_PATH);
    bool is_missing = err == DEBROS_ENOTFOUND;
    err = err == 0 || is_missing ? dbr_install_note_sync(fs) : err;
    err = err == 0 ? fs->ops->rename(fs, copy_of(copy, path), SWAP_COPY) : err;
    err = err == DEBROS_ENOTFOUND && !is_missing ? remove_any(fs, SWAP_COPY) : err;
    return err == 0 ? fs->ops->sync_dir(fs, COPY_FOLDER) : err;
}

struct sweep {
    struct dbr_fs *fs;
    const char *kept;
    int err;
};

static void sweep_one(void *data, const char *name)
{
    struct sweep *sweep = data;
    char path[DBR_PATH_MAX];
    bool is_note = strspn(name, "0123456789abcdef") == INDEX_DIGITS &&
                   strncmp(name + INDEX_DIGITS, ".img", 4) == 0;
    if (sweep->err == 0 && is_note && strcmp(name, sweep->kept) != 0 &&
        strlen(name) < DBR_PATH_MAX - sizeof(COPY_FOLDER "/")) {
        dbr_path_format(path, COPY_FOLDER "/%s", name);
        sweep->err = remove_any(sweep->fs, path);
    }
}

int dbr_install_note_sweep(struct dbr_fs *fs, const char *path)
{
    struct sweep sweep = {.fs = fs, .kept = path + sizeof(DBR_IMAGE_FOLDER)};
    int err = fs->ops->list(fs, COPY_FOLDER, sweep_one, &sweep);
    return err == 0 ? sweep.err : err;
}

int dbr_install_note_read(struct dbr_fs *fs, const char *path, struct dbr_descriptor *out,
                          debros_detail *detail)
{
    char name[DBR_PATH_MAX];
    struct dbr_buf copy = {0};
    struct dbr_reader r;
    int err =
        dbr_fs_read_file(fs, copy_of(name, path), &copy, DBR_DESCRIPTOR_MAX + CRC_SIZE);
    dbr_reader_init(&r, dbr_bytes(copy.data, copy.len));
    debros_bytes bytes =
        dbr_reader_bytes(&r, copy.len > CRC_SIZE ? copy.len - CRC_SIZE : 0);
    bool is_good = err == 0 && bytes.len > 0 &&
                   dbr_reader_le32(&r) == dbr_crc32c(0, bytes.data, bytes.len) &&
                   dbr_snapshot_file_decode(out, bytes) == 0;
    dbr_buf_finish(&copy);
    return is_good ? 0 : dbr_snapshot_file_read(fs, path, out, detail);
}

int dbr_install_note_remove(struct dbr_fs *fs)
{
    int err = remove_any(fs, SWAP_COPY);
    err = err == 0 ? fs->ops->sync_dir(fs, COPY_FOLDER) : err;
    return err == 0 ? remove_any(fs, DBR_SWAP_PATH) : err;
}
