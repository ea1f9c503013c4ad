#include "folder.h"

#include <stdio.h>
#include <uv.h>

#include "test.h"

#define PATH_SIZE 4096

void test_folder_make(char *out, size_t size)
{
    char parent[PATH_SIZE];
    size_t len = sizeof(parent);
    uv_fs_t request;
    assert_int_equal(uv_os_tmpdir(parent, &len), 0);
    assert_true((size_t)snprintf(out, size, "%s/debros-XXXXXX", parent) < size);
    assert_int_equal(uv_fs_mkdtemp(NULL, &request, out, NULL), 0);
    (void)snprintf(out, size, "%s", request.path);
    uv_fs_req_cleanup(&request);
}

void test_folder_remove(const char *path)
{
    uv_fs_t request;
    uv_dirent_t entry;
    int err = uv_fs_unlink(NULL, &request, path, NULL);
    uv_fs_req_cleanup(&request);
    if (err == 0) {
        return;
    }
    err = uv_fs_scandir(NULL, &request, path, 0, NULL);
    while (err >= 0 && uv_fs_scandir_next(&request, &entry) == 0) {
        char inner[PATH_SIZE];
        if (snprintf(inner, sizeof(inner), "%s/%s", path, entry.name) < PATH_SIZE) {
            test_folder_remove(inner);
        }
    }
    uv_fs_req_cleanup(&request);
    (void)uv_fs_rmdir(NULL, &request, path, NULL);
    uv_fs_req_cleanup(&request);
}
