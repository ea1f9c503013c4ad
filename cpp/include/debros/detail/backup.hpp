// Backups: writes a namespace to a SQLite file, and restores it. See
// debros_backup_make().
#pragma once
#include "error.hpp"
#include "operation.hpp"
#include "records.hpp"
#include "time.hpp"

#include <debros.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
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

// The path for one file, in a new folder in TMPDIR that only this user can open. The
// destructor removes both. <filesystem> would slow down the build of every program.
class TemporaryFile
{
  public:
    TemporaryFile()
    {
        const char *variable = std::getenv("TMPDIR");
        std::string parent = variable && *variable ? variable : "/tmp";
        folder_ = parent + "/debros-XXXXXX";
        if (!::mkdtemp(folder_.data())) {
            std::string why = std::generic_category().message(errno);
            throw Error(DEBROS_EIO, "cannot create a folder in " + parent + ": " + why +
                                        "; set TMPDIR");
        }
        path_ = folder_ + "/copy.db";
    }
    ~TemporaryFile()
    {
        std::remove(path_.c_str());
        std::remove(folder_.c_str());
    }
    TemporaryFile(const TemporaryFile &) = delete;
    TemporaryFile &operator=(const TemporaryFile &) = delete;

    const std::string &path() const noexcept
    {
        return path_;
    }

  private:
    std::string folder_;
    std::string path_;
};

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
    request.ns = backup.ns.c_str();
    request.path = backup.path.c_str();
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
