/* Loaded before the program. While the file DEBROS_HANG_WHILE exists, a read hangs if it
 * has met the text DEBROS_HANG_AT. */
#undef _FILE_OFFSET_BITS
#undef _FORTIFY_SOURCE
#define _GNU_SOURCE
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define HANG_MAX_S 300

ssize_t pread64(int fd, void *out, size_t len, off64_t offset)
{
    const char *flag = getenv("DEBROS_HANG_WHILE");
    const char *text = getenv("DEBROS_HANG_AT");
    ssize_t n = syscall(SYS_pread64, fd, out, len, offset);
    if (n > 0 && flag != NULL && text != NULL &&
        memmem(out, (size_t)n, text, strlen(text)) != NULL) {
        for (int i = 0; i < HANG_MAX_S && access(flag, F_OK) == 0; i++) {
            sleep(1);
        }
    }
    return n;
}
