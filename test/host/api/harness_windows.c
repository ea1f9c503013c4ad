#include <winsock2.h>

#include <tlhelp32.h>

#include "harness.h"

#define HANDLE_STEP 4
#define HANDLE_MAX  8192

bool harness_has_events(debros_node *node, int timeout_ms)
{
    WSAPOLLFD fd = {.fd = (SOCKET)debros_event_fd(node), .events = POLLIN};
    return WSAPoll(&fd, 1, timeout_ms) == 1;
}

/* In wine, GetProcessHandleCount() always reports 0. */
int harness_count_descriptors(void)
{
    int n = 0;
    for (uintptr_t handle = HANDLE_STEP; handle < HANDLE_MAX; handle += HANDLE_STEP) {
        DWORD flags;
        n += GetHandleInformation((HANDLE)handle, &flags) != 0;
    }
    return n;
}

static bool is_named(DWORD id, const char *name)
{
    char text[HARNESS_PATH] = "";
    WCHAR *wide;
    HANDLE thread = OpenThread(THREAD_QUERY_LIMITED_INFORMATION, FALSE, id);
    if (thread == NULL) {
        return false;
    }
    if (SUCCEEDED(GetThreadDescription(thread, &wide))) {
        (void)WideCharToMultiByte(CP_UTF8, 0, wide, -1, text, sizeof(text), NULL, NULL);
        (void)LocalFree(wide);
    }
    (void)CloseHandle(thread);
    return strcmp(text, name) == 0;
}

bool harness_has_thread(const char *name)
{
    bool found = false;
    THREADENTRY32 entry = {.dwSize = sizeof(entry)};
    HANDLE all = CreateToolhelp32Snapshot(TH32CS_SNAPTHREAD, 0);
    assert_true(Thread32First(all, &entry));
    do {
        found = entry.th32OwnerProcessID == GetCurrentProcessId() &&
                is_named(entry.th32ThreadID, name);
    } while (!found && Thread32Next(all, &entry));
    (void)CloseHandle(all);
    return found;
}
