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
    std::function<bool(std::uint64_t, std::uint64_t)> progress = nullptr;
};

namespace detail
{

inline bool backup_progress(void *data, std::uint64_t bytes, std::uint64_t total)
{
    const auto &progress = static_cast<const Backup *>(data)->progress;
    return !progress || progress(bytes, total);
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
    request.timeout = detail::to_msec(backup.timeout);
    request.progress = backup_progress;
    request.data = const_cast<Backup *>(&backup);
    if (int err = call(node, &request, &detail)) {
        throw Error(err, detail);
    }
    return from_c(request);
}

} // namespace detail
} // namespace debros
