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

// Closes `fd`. It works on descriptors, because the owner could swap a name for a link.
// NOLINTNEXTLINE(misc-no-recursion): the depth has a limit
bool hand_over(int fd, const struct stat &top, int depth)
{
    struct stat found = {};
    bool is_inside =
        fstat(fd, &found) == 0 && found.st_dev == top.st_dev &&
        (S_ISDIR(found.st_mode) || (S_ISREG(found.st_mode) && found.st_nlink == 1));
    bool is_done =
        !is_inside || found.st_uid != 0 || fchown(fd, top.st_uid, top.st_gid) == 0;
    DIR *folder = is_inside && depth < max_folder_depth ? fdopendir(fd) : nullptr;
    if (folder == nullptr) {
        close(fd);
        return is_done;
    }
    while (const dirent *entry = readdir(folder)) {
        std::string_view name = entry->d_name;
        int child = name == "." || name == ".."
                        ? -1
                        : openat(fd, entry->d_name,
                                 O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
        is_done = (child < 0 || hand_over(child, top, depth + 1)) && is_done;
    }
    closedir(folder);
    return is_done;
}

} // namespace

OwnerKeeper::OwnerKeeper(std::string folder) : folder_(std::move(folder))
{
}

OwnerKeeper::~OwnerKeeper()
{
    struct stat top = {};
    int fd =
        geteuid() == 0 ? ::open(folder_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
    if (fd < 0) {
        return;
    }
    // A wrong --data-dir must not change anything.
    if (fstat(fd, &top) != 0 || top.st_uid == 0 ||
        faccessat(fd, "cluster.json", F_OK, 0) != 0) {
        close(fd);
    } else if (!hand_over(fd, top, 0)) {
        std::cerr << "debros: warning: some files in " << folder_
                  << " still belong to root: give them to the owner of the folder\n";
    }
}

} // namespace cli
