#include "gateway/rqlite/work_folder.hpp"

#include "gateway/http/refusal.hpp"
#include "gateway/rqlite/job_protocol.hpp"
#include "gateway/rqlite/limits.hpp"

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

namespace gateway::rqlite
{
namespace
{

constexpr std::string_view folder_prefix = "job-";

[[noreturn]] void refuse_for_errno(const char *what)
{
    int code = errno == ENOSPC || errno == EDQUOT ? DEBROS_ENOSPC : DEBROS_EIO;
    throw Refusal(code, std::string("the node cannot ") + what + ": " +
                            std::strerror(errno)); // NOLINT(concurrency-mt-unsafe)
}

// The default of database.disk_reserve.
std::uint64_t reserve_of_disk(std::uint64_t total)
{
    std::uint64_t least = std::min<std::uint64_t>(32U << 20U, total / 8 + 1);
    return std::clamp<std::uint64_t>(total / 20, least, 1U << 30U);
}

void remove_folder(const std::string &path)
{
    if (DIR *folder = ::opendir(path.c_str())) {
        while (const dirent *entry = ::readdir(folder)) { // NOLINT(concurrency-mt-unsafe)
            if (std::strcmp(entry->d_name, ".") != 0 &&
                std::strcmp(entry->d_name, "..") != 0) {
                ::unlinkat(::dirfd(folder), entry->d_name, 0);
            }
        }
        ::closedir(folder);
    }
    ::rmdir(path.c_str());
}

} // namespace

void WorkFolder::create(const Settings &settings)
{
    std::string path =
        settings.temporary_folder + "/" + std::string(folder_prefix) + "XXXXXX";
    if (settings.temporary_folder.empty()) {
        throw Refusal(DEBROS_ESTATE, "this node has no folder for temporary files");
    }
    ::mkdir(settings.temporary_folder.c_str(), 0700);
    struct statvfs disk = {};
    if (::statvfs(settings.temporary_folder.c_str(), &disk) != 0 ||
        ::mkdtemp(path.data()) == nullptr) {
        refuse_for_errno("create a temporary folder");
    }
    path_ = std::move(path);
    keep_free_ =
        2 * (settings.disk_reserve != 0
                 ? settings.disk_reserve
                 : reserve_of_disk(std::uint64_t{disk.f_blocks} * disk.f_frsize));
}

WorkFolder::~WorkFolder()
{
    if (fd_ >= 0) {
        ::close(fd_);
    }
    if (!path_.empty()) {
        remove_folder(path_);
    }
}

void WorkFolder::need_room(std::uint64_t bytes) const
{
    struct statvfs disk = {};
    if (::statvfs(path_.c_str(), &disk) != 0) {
        refuse_for_errno("measure its disk");
    }
    std::uint64_t free = std::uint64_t{disk.f_bavail} * disk.f_frsize;
    if (free < keep_free_ || free - keep_free_ < bytes) {
        throw Refusal({DEBROS_ENOSPC, DEBROS_REASON_DISK_FULL,
                       "the disk of this node has no room for the file, because " +
                           std::to_string(keep_free_ >> 20U) + " MiB must stay free"});
    }
}

void WorkFolder::open_file(int flags)
{
    if (fd_ < 0) {
        fd_ = ::open((path_ + "/" + job::file).c_str(), flags | O_CLOEXEC, 0600);
    }
    if (fd_ < 0) {
        refuse_for_errno("open a temporary file");
    }
}

void WorkFolder::append(std::string_view bytes)
{
    need_room(bytes.size());
    open_file(O_WRONLY | O_CREAT | O_EXCL);
    while (!bytes.empty()) {
        ssize_t size = ::write(fd_, bytes.data(), bytes.size());
        if (size < 0 && errno != EINTR) {
            refuse_for_errno("write a temporary file");
        }
        bytes.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    }
}

std::string WorkFolder::read()
{
    open_file(O_RDONLY);
    std::string part(file_part_bytes, '\0');
    ssize_t size = ::read(fd_, part.data(), part.size());
    if (size < 0) {
        refuse_for_errno("read a temporary file");
    }
    part.resize(static_cast<std::size_t>(size));
    return part;
}

std::uint64_t WorkFolder::size()
{
    open_file(O_RDONLY);
    struct stat status = {};
    if (::fstat(fd_, &status) != 0) {
        refuse_for_errno("measure a temporary file");
    }
    return static_cast<std::uint64_t>(status.st_size);
}

void remove_work_folders(const Settings &settings)
{
    DIR *folder = ::opendir(settings.temporary_folder.c_str());
    if (folder == nullptr) {
        return;
    }
    while (const dirent *entry = ::readdir(folder)) { // NOLINT(concurrency-mt-unsafe)
        std::string_view name = entry->d_name;
        if (name.substr(0, folder_prefix.size()) == folder_prefix) {
            remove_folder(settings.temporary_folder + "/" + entry->d_name);
        }
    }
    ::closedir(folder);
}

} // namespace gateway::rqlite
