#include "look.h"

#include <sqlite3.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/check.h"

#define DATABASES_MAX 16
#ifdef _WIN32
#define PARENT "" /* the folder in which the test runs */
#else
#define PARENT "/tmp/"
#endif

/* ---- Files ----------------------------------------------------------------------- */

/* What is not there leaves no file. */
static void copy_out(struct sim_disk *disk, const char *from, const char *to)
{
    size_t len = 0;
    const uint8_t *data = sim_disk_data(disk, from, &len);
    if (data == NULL && len == 0 && !dbr_fs_is_there(sim_disk_fs(disk), from)) {
        return;
    }
    FILE *file = fopen(to, "wb");
    dbr_assert(file != NULL);
    dbr_assert(len == 0 || fwrite(data, 1, len, file) == len);
    dbr_assert(fclose(file) == 0);
}

/* ENOSPC leaves a part, as it does to whoever moves pages himself. */
static int copy_in(struct sim_disk *disk, const char *from, const char *to)
{
    struct dbr_fs *fs = sim_disk_fs(disk);
    struct dbr_file *out = NULL;
    uint8_t data[65536];
    uint64_t offset = 0;
    FILE *file = fopen(from, "rb");
    dbr_assert(file != NULL);
    int err = fs->ops->open(fs, &out, to, DBR_FS_CREATE);
    dbr_assert(err == 0);
    for (size_t got = 0; err == 0 && (got = fread(data, 1, sizeof(data), file)) > 0;
         offset += got) {
        err = fs->ops->write(fs, out, data, got, offset);
    }
    if (err == 0) {
        err = fs->ops->truncate(fs, out, offset);
    }
    dbr_assert(err == 0 || err == DEBROS_ENOSPC);
    dbr_assert(fs->ops->sync(fs, out) == 0);
    fs->ops->close(fs, out);
    (void)fclose(file);
    return err;
}

/* SQLite does that before a checkpoint writes to the database. */
static void flush(struct dbr_fs *fs, const char *wal)
{
    struct dbr_file *file = NULL;
    if (fs->ops->open(fs, &file, wal, 0) == 0) {
        dbr_assert(fs->ops->sync(fs, file) == 0);
        fs->ops->close(fs, file);
    }
}

/* ---- One database ---------------------------------------------------------------- */

void look_open(struct look *look, struct sim_disk *disk, const char *path)
{
    char wal[DBR_PATH_MAX];
    char text[64];
    (void)snprintf(look->database, sizeof(look->database), PARENT "debros-look-XXXXXX");
    int fd = mkstemp(look->database);
    dbr_assert(fd >= 0);
    (void)close(fd);
    (void)snprintf(look->wal, sizeof(look->wal), "%s-wal", look->database);
    dbr_path_format(wal, "%s-wal", path);
    copy_out(disk, path, look->database);
    copy_out(disk, wal, look->wal);
    dbr_assert(sqlite3_open(look->database, &look->sql) == SQLITE_OK);
    (void)look_ask(look, "PRAGMA synchronous = OFF", text);
}

static int keep_cell(void *out, int n, char **cells, char **names)
{
    (void)n;
    (void)names;
    (void)snprintf(out, 64, "%s", cells[0] == NULL ? "NULL" : cells[0]);
    return 0;
}

const char *look_ask(struct look *look, const char *text, char out[64])
{
    char *message = NULL;
    out[0] = '\0';
    if (sqlite3_exec(look->sql, text, keep_cell, out, &message) != SQLITE_OK) {
        (void)snprintf(out, 64, "%s", message);
    }
    sqlite3_free(message);
    return out;
}

void look_close(struct look *look, struct sim_disk *disk, const char *path)
{
    struct dbr_fs *fs = sim_disk_fs(disk);
    char wal[DBR_PATH_MAX];
    char shm[sizeof(look->wal)];
    dbr_path_format(wal, "%s-wal", path);
    (void)snprintf(shm, sizeof(shm), "%s-shm", look->database);
    dbr_assert(sqlite3_close(look->sql) == SQLITE_OK);
    flush(fs, wal);
    int err = copy_in(disk, look->database, path);
    if (access(look->wal, F_OK) == 0) {
        (void)copy_in(disk, look->wal, wal);
    } else if (err == 0) {
        (void)fs->ops->remove(fs, wal);
    }
    (void)unlink(look->database);
    (void)unlink(look->wal);
    (void)unlink(shm); /* is left where the WAL is */
}

/* ---- All of them ----------------------------------------------------------------- */

struct names {
    struct dbr_fs *fs;
    char paths[DATABASES_MAX][DBR_PATH_MAX];
    size_t n;
};

/* Not a database whose making a crash has cut short: its journal undoes that. */
static void add_name(void *data, const char *name)
{
    struct names *names = data;
    char journal[DBR_PATH_MAX + 16];
    (void)snprintf(journal, sizeof(journal), "db/%s-journal", name);
    if (dbr_fs_is_there(names->fs, journal)) {
        return;
    }
    size_t len = strlen(name);
    if (len > 3 && strcmp(name + len - 3, ".db") == 0 && names->n < DATABASES_MAX) {
        dbr_path_format(names->paths[names->n++], "db/%s", name);
    }
}

/* "", or what is wrong. One that a crash has met at its making may still be anybody's. */
static const char *judge(struct look *look, char text[64])
{
    if (strcmp(look_ask(look, "PRAGMA integrity_check", text), "ok") != 0) {
        return text;
    }
    if (strcmp(look_ask(look, "PRAGMA journal_mode", text), "wal") == 0 &&
        strstr(look_ask(look, "PRAGMA user_version = 1", text), "readonly") == NULL) {
        return "can be written";
    }
    return "";
}

const char *look_at_all(struct sim_disk *disk, char out[160])
{
    struct dbr_fs *fs = sim_disk_fs(disk);
    struct names names = {.fs = fs};
    struct look look;
    char text[64];
    out[0] = '\0';
    (void)fs->ops->list(fs, "db", add_name, &names);
    for (size_t i = 0; i < names.n && out[0] == '\0'; i++) {
        look_open(&look, disk, names.paths[i]);
        const char *wrong = judge(&look, text);
        if (wrong[0] != '\0') {
            (void)snprintf(out, 160, "%.80s: %s", names.paths[i], wrong);
        }
        look_close(&look, disk, names.paths[i]);
    }
    return out;
}
