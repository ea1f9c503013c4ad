#include <dirent.h>
#include <poll.h>
#include <stdio.h>

#include "harness.h"

bool harness_has_events(debros_node *node, int timeout_ms)
{
    struct pollfd fd = {.fd = debros_event_fd(node), .events = POLLIN};
    return poll(&fd, 1, timeout_ms) == 1;
}

int harness_count_descriptors(void)
{
    int n = 0;
    DIR *dir = opendir("/proc/self/fd");
    if (dir == NULL) {
        return -1;
    }
    while (readdir(dir) != NULL) {
        n++;
    }
    (void)closedir(dir);
    return n;
}

static bool is_named(const char *id, const char *name)
{
    char path[2 * HARNESS_PATH];
    char text[32];
    (void)snprintf(path, sizeof(path), "/proc/self/task/%s/comm", id);
    FILE *file = fopen(path, "r");
    if (file == NULL) {
        return false;
    }
    bool is_same = fscanf(file, "%31s", text) == 1 && strcmp(text, name) == 0;
    (void)fclose(file);
    return is_same;
}

bool harness_has_thread(const char *name)
{
    bool found = false;
    DIR *dir = opendir("/proc/self/task");
    if (dir == NULL) {
        return false;
    }
    for (struct dirent *entry; !found && (entry = readdir(dir)) != NULL;) {
        found = is_named(entry->d_name, name);
    }
    (void)closedir(dir);
    return found;
}
