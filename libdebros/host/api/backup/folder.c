#include "api/backup/folder.h"

#include <string.h>
#include <time.h>

#include "base/detail.h"
#include "base/reader.h"
#include "crypto/hash.h"

#define ENDING     "-00000000T000000Z.db"  /* 0 stands for a digit */
#define LAST_S     UINT64_C(253402300799)  /* of the year 9999 */
#define NAME_TRIES DBR_RETENTION_FILES_MAX /* the clock may go back before all files */
#define END_BYTES  4096U

void dbr_backup_folder_name(char out[DBR_PATH_MAX], const char *ns, uint64_t unix_s)
{
    char text[32] = "99991231T235959Z";
    struct tm utc;
    time_t seconds = (time_t)(unix_s < LAST_S ? unix_s : LAST_S);
    if (gmtime_r(&seconds, &utc) != NULL) { /* Windows knows no year after 3001 */
        (void)strftime(text, sizeof(text), "%Y%m%dT%H%M%SZ", &utc);
    }
    dbr_path_format(out, "%s-%s.db", ns, text);
}

static bool is_backup(const char *name)
{
    size_t len = strlen(name);
    bool fits = len > strlen(ENDING);
    for (size_t i = 0; fits && ENDING[i] != '\0'; i++) {
        char c = name[len - strlen(ENDING) + i];
        fits = ENDING[i] == '0' ? c >= '0' && c <= '9' : c == ENDING[i];
    }
    return fits;
}

static void clean(void *fs, const char *name)
{
    char whole[DBR_PATH_MAX];
    if (dbr_atomic_file_name_of(whole, name) && is_backup(whole)) {
        dbr_atomic_file_clean(fs, name);
    }
}

void dbr_backup_folder_clean(const struct dbr_backup_folder *folder)
{
    (void)folder->fs->ops->list(folder->fs, ".", clean, folder->fs);
}

/* ---- Records ---------------------------------------------------------------------- */

int dbr_backup_folder_load(struct dbr_retention *out,
                           const struct dbr_backup_folder *folder, const char *ns)
{
    char path[DBR_PATH_MAX];
    struct dbr_buf bytes = {0};
    *out = (struct dbr_retention){0};
    dbr_path_format(path, DBR_BACKUP_RECORDS "/%s", ns);
    int err = dbr_fs_read_file(folder->data_dir, path, &bytes, DBR_RETENTION_BYTES_MAX);
    err = err == 0 ? dbr_retention_decode(out, dbr_bytes(bytes.data, bytes.len)) : err;
    dbr_buf_finish(&bytes);
    return err == DEBROS_ENOTFOUND ? 0 : err;
}

int dbr_backup_folder_save(const struct dbr_backup_folder *folder, const char *ns,
                           const struct dbr_retention *record)
{
    char path[DBR_PATH_MAX];
    struct dbr_fs *data_dir = folder->data_dir;
    struct dbr_buf bytes = {0};
    dbr_path_format(path, DBR_BACKUP_RECORDS "/%s", ns);
    dbr_retention_encode(&bytes, record);
    int err =
        bytes.failed ? DEBROS_ENOMEM : data_dir->ops->mkdir(data_dir, DBR_BACKUP_RECORDS);
    err = err == 0 ? dbr_fs_write_file(data_dir, path, dbr_bytes(bytes.data, bytes.len))
                   : err;
    dbr_buf_finish(&bytes);
    return err;
}

/* ---- Files ------------------------------------------------------------------------ */

/* From the size and both ends. The first page counts the changes of SQLite, and the
 * trailer has a digest of all pages. */
static int take_fingerprint(uint64_t *out, struct dbr_fs *fs, struct dbr_file *file)
{
    uint8_t ends[2][END_BYTES] = {{0}};
    uint8_t digest[DBR_SHA256_SIZE];
    struct dbr_reader reader;
    uint64_t size = 0;
    int err = fs->ops->size(fs, file, &size);
    for (size_t i = 0; err == 0 && size >= END_BYTES && i < 2; i++) {
        int64_t got = fs->ops->read(fs, file, ends[i], END_BYTES, i * (size - END_BYTES));
        err = got < 0 ? (int)got : 0;
    }
    dbr_sha256(digest, dbr_bytes(ends, sizeof(ends)));
    dbr_reader_init(&reader, dbr_bytes(digest, sizeof(digest)));
    *out = dbr_reader_le64(&reader) ^ size;
    return err;
}

/* ENOTFOUND: it is gone, or another file has its name. */
static int find(char name[DBR_PATH_MAX], struct dbr_fs *fs, const char *ns,
                const struct dbr_kept_backup *kept)
{
    struct dbr_file *file = NULL;
    uint64_t fingerprint = 0;
    dbr_backup_folder_name(name, ns, kept->name_s);
    int err = fs->ops->open(fs, &file, name, DBR_FS_READONLY);
    if (err == 0) {
        err = take_fingerprint(&fingerprint, fs, file);
        fs->ops->close(fs, file);
    }
    return err == 0 && fingerprint != kept->fingerprint ? DEBROS_ENOTFOUND : err;
}

void dbr_backup_folder_check_last(const struct dbr_backup_folder *folder, const char *ns,
                                  struct dbr_retention *record)
{
    char name[DBR_PATH_MAX];
    for (size_t i = record->n_files; i-- > 0;) {
        if (find(name, folder->fs, ns, &record->files[i]) != DEBROS_ENOTFOUND) {
            return;
        }
        dbr_retention_forget(record, i);
    }
}

/* An earlier file may have had this free name. Its deletion would hit the new one. */
static void name_last(struct dbr_retention *record, uint64_t name_s)
{
    record->files[record->n_files - 1].name_s = name_s;
    for (size_t i = record->n_files - 1; i-- > 0;) {
        if (record->files[i].name_s == name_s) {
            dbr_retention_forget(record, i);
        }
    }
}

/* The record comes first. Else each crash between the two would leave a file for ever. */
int dbr_backup_folder_commit(int *save_err, const struct dbr_backup_folder *folder,
                             const char *ns, struct dbr_retention *record,
                             struct dbr_atomic_file *file)
{
    struct dbr_kept_backup *kept = &record->files[record->n_files - 1];
    int err = take_fingerprint(&kept->fingerprint, folder->fs, file->file);
    err = err == 0 ? DEBROS_EEXISTS : err;
    for (uint32_t i = 0; err == DEBROS_EEXISTS && i < NAME_TRIES; i++) {
        uint64_t name_s = record->at.wall_ms / 1000 + i;
        dbr_backup_folder_name(file->name, ns, name_s);
        if (!dbr_fs_is_there(folder->fs, file->name)) {
            name_last(record, name_s);
            *save_err = dbr_backup_folder_save(folder, ns, record);
            err = dbr_atomic_file_commit(file, false);
        }
    }
    if (err != 0 && file->file == NULL) {
        /* It has its name, but a power failure may take that. So another one is due. */
        record->files[record->n_files - 1].max_age_ms = UINT64_MAX;
    } else if (err != 0) {
        dbr_retention_forget(record, record->n_files - 1);
    }
    return err;
}

static int complain(debros_detail *detail, int err, struct dbr_fs *fs, const char *name,
                    const char *verb)
{
    return dbr_detail_set(detail, err,
                          "old backups pile up, because %s/%s cannot be %s: %s: check "
                          "its rights and the disk, or remove it",
                          fs->root, name, verb, debros_strerror(err));
}

int dbr_backup_folder_thin_out(const struct dbr_backup_folder *folder, const char *ns,
                               struct dbr_retention *record, uint32_t keep,
                               debros_detail *detail)
{
    char name[DBR_PATH_MAX];
    struct dbr_fs *fs = folder->fs;
    int outcome = 0;
    if (dbr_retention_mark(record, keep) == 0) {
        return 0;
    }
    for (size_t i = record->n_files; i-- > 0;) {
        int err = find(name, fs, ns, &record->files[i]);
        if (err == DEBROS_ENOTFOUND) {
            dbr_retention_forget(record, i);
        } else if (err != 0) {
            return complain(detail, err, fs, name, "read");
        }
    }
    (void)dbr_retention_mark(record, keep);
    for (size_t i = record->n_files; i-- > 0;) {
        if (!record->files[i].may_go) {
            continue;
        }
        dbr_backup_folder_name(name, ns, record->files[i].name_s);
        int err = fs->ops->remove(fs, name);
        if (err == 0 || err == DEBROS_ENOTFOUND) {
            dbr_retention_forget(record, i);
        } else {
            outcome = complain(detail, err, fs, name, "deleted");
        }
    }
    return outcome;
}
