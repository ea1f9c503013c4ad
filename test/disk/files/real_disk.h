/* An empty folder on the real disk for each test. */
#ifndef DBR_TEST_REAL_DISK_H
#define DBR_TEST_REAL_DISK_H

#include <stdio.h>

#include "base/buf.h"
#include "files/fs.h"
#include "files/user_file.h"
#include "lib/folder.h"
#include "lib/test.h"

static char root[256];
static struct dbr_fs *disk;

static int setup(void **state)
{
    (void)state;
    test_folder_make(root, sizeof(root));
    return dbr_fs_local_create(&disk, root, NULL);
}

static int teardown(void **state)
{
    (void)state;
    dbr_fs_local_destroy(disk);
    test_folder_remove(root);
    return 0;
}

/* Two results are valid at a time. */
static const char *in_root(const char *name)
{
    static char paths[2][DBR_USER_PATH_MAX];
    static size_t n;
    char *path = paths[n++ % 2];
    (void)snprintf(path, DBR_USER_PATH_MAX, "%s/%s", root, name);
    return path;
}

static struct dbr_file *must_open(const char *name, unsigned flags)
{
    struct dbr_file *file = NULL;
    assert_int_equal(disk->ops->open(disk, &file, name, flags), 0);
    return file;
}

static void put(const char *name, const char *text)
{
    assert_int_equal(dbr_fs_write_file(disk, name, dbr_bytes_str(text)), 0);
}

static void assert_holds(const char *name, const char *expected)
{
    char text[64] = "";
    struct dbr_file *file = must_open(name, DBR_FS_READONLY);
    assert_int_equal(disk->ops->read(disk, file, text, sizeof(text) - 1, 0),
                     strlen(expected));
    assert_string_equal(text, expected);
    disk->ops->close(disk, file);
}

static void add_name(void *names, const char *name)
{
    dbr_buf_printf(names, "%s", name);
}

/* The folder has only this name, or none for "". */
static void assert_lists(const char *folder, const char *name)
{
    struct dbr_buf names = {0};
    assert_int_equal(disk->ops->list(disk, folder, add_name, &names), 0);
    dbr_buf_u8(&names, 0);
    assert_string_equal((char *)names.data, name);
    dbr_buf_finish(&names);
}

#endif
