// Backups: writes a namespace to a SQLite file, and restores it. See
// debros_backup_make().
#pragma once
#include "error.hpp"
#include "operation.hpp"
#include "records.hpp"
#include "temporary_file.hpp"
#include "time.hpp"

#include <debros.h>

#include <chrono>
#include <cstdint>
#include <exception>
#include <functional>
#include <string>

namespace debros
{

struct Backup {
    std::string path;
    std::string ns = "default";
    bool replace = false; // a backup replaces an existing file
    std::chrono::milliseconds timeout{0}; // for each step; 0: the node's default
    // Called from time to time with the bytes done and the total. Return false to cancel.
    // An exception cancels too, and reaches the caller.
    std::function<bool(std::uint64_t, std::uint64_t)> progress = nullptr;
};

namespace detail
{

struct BackupRun {
    const Backup &backup;
    std::exception_ptr thrown{};
};

// The library has requests on its stack, so no exception may pass through it.
inline bool backup_progress(void *data, std::uint64_t bytes, std::uint64_t total)
{
    auto &run = *static_cast<BackupRun *>(data);
    try {
        return !run.thrown && (!run.backup.progress || run.backup.progress(bytes, total));
    } catch (...) {
        run.thrown = std::current_exception();
        if (!run.thrown) {
            throw; // pthread_exit()
        }
        return false;
    }
}

inline BackupResult run_backup(int (*call)(debros_node *, debros_backup *,
                                           debros_detail *),
                               debros_node *node, const Backup &backup)
{
    check_may_wait(node);
    debros_backup request{};
    debros_detail detail{};
    request.ns = c_text(backup.ns);
    request.path = c_text(backup.path);
    request.replace = backup.replace;
    request.timeout = detail::to_timeout(backup.timeout);
    request.progress = backup_progress;
    BackupRun run{backup};
    request.data = &run;
    int err = call(node, &request, &detail);
    if (run.thrown) {
        std::rethrow_exception(run.thrown);
    }
    if (err != 0) {
        throw Error(err, detail);
    }
    return from_c(request);
}

} // namespace detail
} // namespace debros
