#define _GNU_SOURCE /* RUSAGE_THREAD */
#include "os/process.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "os/clock.h"

#define US_PER_S 1000000U

/* Fields of /proc/self/stat, as proc(5) counts them. */
enum { STAT_NAME = 2, STAT_THREADS = 20, STAT_START = 22, STAT_VIRTUAL, STAT_RESIDENT };

static uint64_t count_fds(void)
{
    uint64_t n = 0;
    DIR *dir = opendir("/proc/self/fd");
    if (dir == NULL) {
        return UINT64_MAX;
    }
    for (const struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        n += entry->d_name[0] != '.';
    }
    (void)closedir(dir);
    return n - 1; /* that of `dir` */
}

/* False: the file cannot be read. */
static bool read_stat(uint64_t fields[STAT_RESIDENT + 1])
{
    char text[1024];
    int fd = open("/proc/self/stat", O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return false;
    }
    ssize_t len = read(fd, text, sizeof(text) - 1);
    (void)close(fd);
    text[len > 0 ? len : 0] = '\0';
    const char *at = strrchr(text, ')'); /* the name can contain any character */
    for (int i = STAT_NAME + 1; at != NULL && i <= STAT_RESIDENT; i++) {
        at = strchr(at + 1, ' ');
        fields[i] = at != NULL ? strtoull(at, NULL, 10) : 0;
    }
    return at != NULL;
}

/* The system counts from its boot. */
static uint64_t unix_time_us(uint64_t ticks)
{
    struct timespec up;
    long per_second = sysconf(_SC_CLK_TCK);
    if (per_second <= 0 || clock_gettime(CLOCK_BOOTTIME, &up) != 0) {
        return UINT64_MAX;
    }
    int64_t boot_ms = dbr_clock_wall_ms() - (up.tv_sec * 1000) - (up.tv_nsec / 1000000);
    return ((uint64_t)boot_ms * 1000) + (ticks * US_PER_S / (uint64_t)per_second);
}

void dbr_process_usage_read(struct dbr_process_usage *out)
{
    struct timespec cpu;
    struct rlimit files;
    uint64_t fields[STAT_RESIDENT + 1];
    memset(out, 0xff, sizeof(*out)); /* nothing is known */
    out->open_fds = count_fds();
    if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &cpu) == 0) {
        out->cpu_us = ((uint64_t)cpu.tv_sec * US_PER_S) + ((uint64_t)cpu.tv_nsec / 1000);
    }
    if (getrlimit(RLIMIT_NOFILE, &files) == 0 && files.rlim_cur != RLIM_INFINITY) {
        out->max_fds = files.rlim_cur;
    }
    if (read_stat(fields)) {
        out->threads = fields[STAT_THREADS];
        out->start_us = unix_time_us(fields[STAT_START]);
        out->virtual_bytes = fields[STAT_VIRTUAL];
        out->resident_bytes = fields[STAT_RESIDENT] * (uint64_t)sysconf(_SC_PAGESIZE);
    }
}

int64_t dbr_process_touched_bytes(void)
{
    struct rusage thread = {0};
    (void)getrusage(RUSAGE_THREAD, &thread);
    return (int64_t)thread.ru_minflt * sysconf(_SC_PAGESIZE);
}
