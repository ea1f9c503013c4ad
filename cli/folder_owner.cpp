#include "folder_owner.hpp"

#include <iostream>
#include <string_view>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace cli
{
namespace
{

constexpr int max_folder_depth = 8;

struct Handover {
    struct stat top = {};
    std::time_t since = 0;
    std::string left; // one file that is still root's
};

// The owner can link or move a file of root into the folder, but cannot set its time.
bool is_written(const struct stat &file, std::time_t since)
{
    return file.st_mtime >= since && file.st_mtime <= std::time(nullptr) + 1 &&
           (S_ISDIR(file.st_mode) || (S_ISREG(file.st_mode) && file.st_nlink == 1));
}

// Closes `fd`. It works on descriptors, because the owner could swap a name for a link.
// NOLINTNEXTLINE(misc-no-recursion): the depth has a limit
void hand_over(Handover &all, int fd, const std::string &path, int depth)
{
    struct stat found = {};
    if (fstat(fd, &found) == 0 && found.st_uid == 0 &&
        (!is_written(found, all.since) ||
         fchown(fd, all.top.st_uid, all.top.st_gid) != 0)) {
        all.left = path;
    }
    DIR *folder = depth < max_folder_depth ? fdopendir(fd) : nullptr;
    if (folder == nullptr) {
        close(fd);
        return;
    }
    while (const dirent *entry = readdir(folder)) {
        std::string_view name = entry->d_name;
        int child = name == "." || name == ".." || name == "lost+found"
                        ? -1
                        : openat(fd, entry->d_name,
                                 O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
        if (child >= 0) {
            hand_over(all, child, path + "/" + entry->d_name, depth + 1);
        }
    }
    closedir(folder);
}

} // namespace

OwnerKeeper::OwnerKeeper(std::string folder)
    : folder_(std::move(folder)), since_(std::time(nullptr))
{
}

OwnerKeeper::~OwnerKeeper()
{
    Handover all;
    all.since = since_;
    int fd =
        geteuid() == 0 ? ::open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (fd < 0) {
        return;
    }
    // A wrong --data-dir must not change anything. A join that fails leaves only a part.
    auto has = [fd](const char *name) { return faccessat(fd, name, F_OK, 0) == 0; };
    if (fstat(fd, &all.top) != 0 || all.top.st_uid == 0 ||
        !(has("cluster.json") || has("identity.key") || has("lock"))) {
        close(fd);
        return;
    }
    hand_over(all, fd, folder_, 0);
    if (!all.left.empty()) {
        std::cerr << "debros: warning: files such as " << all.left
                  << " belong to root. If the node needs them, give them to the owner of "
                     "the folder\n";
    }
}

} // namespace cli
