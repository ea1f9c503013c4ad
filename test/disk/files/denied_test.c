#include "files/denied.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/test.h"

static char folder[] = "/tmp/debros-denied-XXXXXX";
static char file[64], missing[64];

static int setup(void **state)
{
    (void)state;
    if (mkdtemp(folder) == NULL) {
        return -1;
    }
    (void)snprintf(file, sizeof(file), "%s/file", folder);
    (void)snprintf(missing, sizeof(missing), "%s/a/b", folder);
    FILE *out = fopen(file, "w");
    return out == NULL || fclose(out) != 0 || chmod(file, 0400) != 0;
}

static int teardown(void **state)
{
    (void)state;
    return unlink(file) != 0 || rmdir(folder) != 0;
}

static void says(const char *path, const char *words)
{
    debros_detail detail;
    assert_int_equal(dbr_denied(path, &detail), DEBROS_EACCES);
    if (strstr(detail.text, words) == NULL) {
        fail_msg("'%s' is not in: %s", words, detail.text);
    }
}

static void a_file_has_its_owner_and_mode(void **state)
{
    (void)state;
    char words[128];
    (void)snprintf(words, sizeof(words), "permission denied: '%s' belongs to ", file);
    says(file, words);
    says(file, " (mode 0400), this process runs as ");
    says(file, ": change its mode");
}

static void what_is_not_there_has_its_folder_s(void **state)
{
    (void)state;
    char words[192];
    (void)snprintf(words, sizeof(words), "'%s': the folder '%s' belongs to ", missing,
                   folder);
    says(missing, words);
    says("no-such-file", "'no-such-file': the folder '.' belongs to ");
    says("/no-such-file", "'/no-such-file': the folder '/' belongs to ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_has_its_owner_and_mode),
        cmocka_unit_test(what_is_not_there_has_its_folder_s),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
