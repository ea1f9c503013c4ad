#include "runtime/key_source.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "api/harness.h"
#include "files/user_file.h"

static void assert_read_twice(const int ends[2], const char *text)
{
    char path[32];
    snprintf(path, sizeof(path), "/dev/fd/%d", ends[0]);
    assert_int_equal(write(ends[1], text, strlen(text)), strlen(text));
    close(ends[1]);
    assert_true(dbr_user_file_is_pipe(path));
    for (int i = 0; i < 2; i++) {
        struct dbr_key_bytes bytes;
        assert_true(dbr_key_source_read(&bytes, path));
        assert_string_equal(bytes.data, text);
    }
    close(ends[0]);
}

static void each_pipe_gives_its_own_bytes_again(void **state)
{
    (void)state;
    int ends[2];
    for (int i = 0; i < 40; i++) {
        assert_int_equal(pipe(ends), 0);
        assert_read_twice(ends, (const char *[]){"one", "two", ""}[i % 3]);
    }
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    assert_read_twice(ends, "socket");
}

/* As after `sudo -u`: the process has the file open, but may not open it again. */
static void an_inherited_file_is_read_from_its_start(void **state)
{
    (void)state;
    const uid_t self = geteuid();
    const uid_t nobody = 65534;
    struct dbr_key_bytes bytes[2];
    char path[32];
    FILE *file = tmpfile();
    assert_non_null(file);
    snprintf(path, sizeof(path), "/dev/fd/%d", fileno(file));
    assert_int_equal(pwrite(fileno(file), "key", 3, 0), 3);
    assert_int_equal(fchmod(fileno(file), 0), 0);
    if (self == 0 && seteuid(nobody) != 0) {
        (void)fclose(file);
        skip(); /* a user namespace that has only root */
    }
    bool is_read =
        dbr_key_source_read(&bytes[0], path) && dbr_key_source_read(&bytes[1], path);
    assert_int_equal(seteuid(self), 0);
    assert_int_equal(fclose(file), 0);
    assert_true(is_read);
    assert_string_equal(bytes[0].data, "key");
    assert_string_equal(bytes[1].data, "key");
}

static void an_endless_source_ends(void **state)
{
    (void)state;
    struct dbr_key_bytes bytes;
    assert_true(dbr_key_source_read(&bytes, "/dev/zero"));
    assert_int_equal(bytes.len, DBR_KEY_SOURCE_MAX);
    assert_false(dbr_key_source_read(&bytes, "/"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_pipe_gives_its_own_bytes_again),
        cmocka_unit_test(an_inherited_file_is_read_from_its_start),
        cmocka_unit_test(an_endless_source_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
