#include <errno.h>
#include <wchar.h>
#include <windows.h>
/* It needs windows.h. */
#include <sddl.h>

#include "files/local.h"
#include "files/path_windows.h"
#include "real_disk.h"
#include "runtime/key_source.h"

static const wchar_t *wide(const char *name)
{
    static wchar_t path[DBR_USER_PATH_MAX];
    assert_int_equal(dbr_windows_path(path, in_root(name)), 0);
    return path;
}

static void paths_get_their_long_form(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"C:/a/../日本/", "\\\\?\\C:\\日本"},
        {"C:\\", "\\\\?\\C:\\"},
        {"\\\\localhost\\share/a", "\\\\?\\UNC\\localhost\\share\\a"},
        {"\\\\?\\C:\\a/b", "\\\\?\\C:\\a\\b"},
        {"//./pipe/a", "\\\\.\\pipe\\a"}};
    wchar_t path[DBR_USER_PATH_MAX];
    char text[DBR_USER_PATH_MAX];
    for (size_t i = 0; i < DBR_COUNT(rows); i++) {
        assert_int_equal(dbr_windows_path(path, rows[i][0]), 0);
        assert_int_equal(dbr_windows_path_utf8(text, path), 0);
        assert_string_equal(text, rows[i][1]);
    }
    (void)snprintf(text, sizeof(text), "%0*d", DBR_USER_PATH_MAX - 1, 0);
    assert_int_equal(dbr_windows_path(path, text), ENAMETOOLONG);
    assert_int_equal(dbr_windows_path_inside(path, wide("."), text), ENAMETOOLONG);
    assert_int_equal(dbr_windows_path_inside(path, wide("."), "a:b"), ENOENT);
    assert_int_equal(dbr_windows_path(path, "\xff"), EILSEQ);
}

static void a_short_name_leads_to_no_other_file(void **state)
{
    (void)state;
    WIN32_FIND_DATAW found;
    char alias[DBR_PATH_MAX];
    assert_int_equal(disk->ops->mkdir(disk, "db"), 0);
    put("db/orders_of_old.db", "long");
    assert_true(FindClose(FindFirstFileW(wide("db/*.db"), &found)));
    if (found.cAlternateFileName[0] == L'\0') {
        skip(); /* this drive makes no short names */
    }
    dbr_path_format(alias, "db/%ls", found.cAlternateFileName);
    assert_int_equal(dbr_user_file_find(in_root(alias)), 0);
    assert_false(dbr_fs_is_there(disk, alias));
    put(alias, "short");
    assert_holds("db/orders_of_old.db", "long");
    assert_int_equal(disk->ops->remove(disk, "db/orders_of_old.db"), 0);
    assert_holds(alias, "short");
    assert_lists("db", dbr_path_name(alias));
}

static bool is_for_everyone(const char *name)
{
    uint64_t descriptor[512];
    DWORD size = 0;
    BOOL unused = FALSE;
    ACL *acl = NULL;
    assert_true(GetFileSecurityW(wide(name), DACL_SECURITY_INFORMATION, descriptor,
                                 sizeof(descriptor), &size));
    assert_true(GetSecurityDescriptorDacl(descriptor, &unused, &acl, &unused));
    bool is_open = acl == NULL;
    for (DWORD i = 0; !is_open && i < acl->AceCount; i++) {
        ACCESS_ALLOWED_ACE *entry = NULL;
        assert_true(GetAce(acl, i, (void **)&entry));
        is_open = IsWellKnownSid(&entry->SidStart, WinWorldSid);
    }
    return is_open;
}

static void new_files_are_private_in_a_public_folder(void **state)
{
    (void)state;
    SECURITY_ATTRIBUTES all = {.nLength = sizeof(all)};
    assert_true(ConvertStringSecurityDescriptorToSecurityDescriptorW(
        L"D:(A;OICI;FA;;;WD)", SDDL_REVISION_1, &all.lpSecurityDescriptor, NULL));
    assert_true(CreateDirectoryW(wide("all"), &all));
    (void)LocalFree(all.lpSecurityDescriptor);
    assert_true(is_for_everyone("all"));
    put("all/file", "x");
    assert_int_equal(disk->ops->mkdir(disk, "all/folder"), 0);
    assert_int_equal(
        dbr_user_file_create(in_root("all/key"), in_root("all/new"), dbr_bytes_str("x")),
        0);
    assert_false(is_for_everyone("all/file"));
    assert_false(is_for_everyone("all/folder"));
    assert_false(is_for_everyone("all/key"));
}

static void a_refusal_names_the_file(void **state)
{
    (void)state;
    debros_detail detail;
    struct dbr_fs *fs = NULL;
    put("x", "x");
    assert_int_equal(dbr_fs_local_create(&fs, in_root("x"), &detail), DEBROS_ENOTFOUND);
    assert_non_null(strstr(detail.text, "/x': Not a directory"));
    assert_int_not_equal(dbr_fs_local_create(&fs, "", &detail), 0);
    int err = dbr_local_path_error(disk, "x", EACCES);
    assert_int_equal(dbr_fs_local_explain(disk, err, &detail), DEBROS_EACCES);
    assert_non_null(strstr(detail.text, "/x': give "));
    assert_true(SetFileAttributesW(wide("x"), FILE_ATTRIBUTE_READONLY));
    assert_int_equal(dbr_local_root_error(in_root("x"), EACCES, &detail), DEBROS_EACCES);
    assert_non_null(strstr(detail.text, "/x' is read-only"));
}

static DWORD WINAPI close_soon(void *file)
{
    Sleep(100);
    return CloseHandle(file);
}

static void scan(const char *name)
{
    HANDLE file = CreateFileW(wide(name), GENERIC_READ, 0, NULL, OPEN_EXISTING, 0, NULL);
    assert_true(file != INVALID_HANDLE_VALUE);
    assert_true(CloseHandle(CreateThread(NULL, 0, close_soon, file, 0, NULL)));
}

static void a_virus_scanner_only_delays(void **state)
{
    (void)state;
    put("x", "old");
    scan("x");
    put("x", "new");
    scan("x");
    assert_holds("x", "new");
    scan("x");
    assert_int_equal(disk->ops->remove(disk, "x"), 0);
}

/* A backup of exactly 1 GiB has its trailer there. */
static void only_a_database_has_its_lock_at_one_gib(void **state)
{
    (void)state;
    char holder[DBR_FS_HOLDER];
    for (int is_database = 0; is_database < 2; is_database++) {
        struct dbr_file *other = must_open("x", DBR_FS_CREATE);
        struct dbr_file *held = must_open("x", is_database ? 0 : DBR_FS_FOR_SQLITE);
        assert_int_equal(disk->ops->hold(disk, held, holder), 0);
        assert_int_equal(disk->ops->write(disk, other, "x", 1, DBR_SQLITE_LOCKS),
                         is_database ? DEBROS_EIO : 0);
        disk->ops->close(disk, held);
        disk->ops->close(disk, other);
    }
}

static void a_removed_file_leaves_nothing(void **state)
{
    (void)state;
    WIN32_FIND_DATAW found;
    put(".debros-removed-1-1", "left by a crash");
    assert_int_equal(disk->ops->lock(disk), 0);
    struct dbr_file *file = must_open("x", DBR_FS_CREATE);
    assert_int_equal(disk->ops->remove(disk, "x"), 0);
    disk->ops->close(disk, file);
    assert_true(FindFirstFileW(wide(".debros*"), &found) == INVALID_HANDLE_VALUE);
}

static void a_key_comes_through_stdin(void **state)
{
    (void)state;
    HANDLE ends[2];
    HANDLE before = GetStdHandle(STD_INPUT_HANDLE);
    DWORD len = 0;
    assert_true(CreatePipe(&ends[0], &ends[1], NULL, 0));
    assert_true(WriteFile(ends[1], "key", 3, &len, NULL) && CloseHandle(ends[1]));
    assert_true(SetStdHandle(STD_INPUT_HANDLE, ends[0]));
    for (int i = 0; i < 2; i++) {
        struct dbr_key_bytes bytes;
        assert_true(dbr_key_source_read(&bytes, "/dev/stdin"));
        assert_string_equal(bytes.data, "key");
    }
    assert_true(SetStdHandle(STD_INPUT_HANDLE, before) && CloseHandle(ends[0]));
}

static void the_tests_clofork_and_lock_need_fork(void **state)
{
    (void)state;
    skip();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(paths_get_their_long_form, setup, teardown),
        cmocka_unit_test_setup_teardown(a_short_name_leads_to_no_other_file, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(new_files_are_private_in_a_public_folder, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_refusal_names_the_file, setup, teardown),
        cmocka_unit_test_setup_teardown(a_virus_scanner_only_delays, setup, teardown),
        cmocka_unit_test_setup_teardown(only_a_database_has_its_lock_at_one_gib, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(a_removed_file_leaves_nothing, setup, teardown),
        cmocka_unit_test_setup_teardown(a_key_comes_through_stdin, setup, teardown),
        cmocka_unit_test_setup_teardown(the_tests_clofork_and_lock_need_fork, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
