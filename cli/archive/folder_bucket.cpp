#include "archive/folder_bucket.hpp"

#include "files.hpp"

extern "C" {
#include "files/calls_posix.h" // it knows how each system makes a file durable
}

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <iostream>
#include <mutex>
#include <set>

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace cli::archive
{
namespace folder_bucket
{

constexpr const char *draft_prefix = ".draft-";
constexpr std::time_t draft_life_s = 3600;
constexpr int max_depth = 8; // links can form a circle
constexpr int max_draft_names = 1000;
constexpr size_t max_batch_names = 65536;
constexpr int max_renames = 4;

struct OpenFile {
    int fd = -1;

    OpenFile() = default;
    OpenFile(const OpenFile &) = delete;
    OpenFile &operator=(const OpenFile &) = delete;
    ~OpenFile()
    {
        if (fd >= 0) {
            ::close(fd);
        }
    }
};

struct CloseFolder {
    void operator()(DIR *folder) const
    {
        ::closedir(folder);
    }
};

// All is 0 if another process has removed the file.
static struct stat status_of(const std::string &path)
{
    struct stat st = {};
    if (::stat(path.c_str(), &st) != 0 && errno != ENOENT) {
        throw_errno("cannot find", path);
    }
    return st;
}

// The first names behind `after`. Those of folders end with '/', as `path` does.
static std::set<std::string> read_batch(const std::string &path, const std::string &after)
{
    std::set<std::string> names;
    std::unique_ptr<DIR, CloseFolder> folder(::opendir(path.c_str()));
    while (folder) {
        errno = 0;
        const dirent *entry = ::readdir(folder.get());
        if (!entry) {
            break;
        }
        std::string name = entry->d_name;
        if (entry->d_type != DT_REG && S_ISDIR(status_of(path + name).st_mode)) {
            name += '/';
        }
        if (name > after) {
            names.insert(std::move(name));
        }
        if (names.size() > max_batch_names) {
            names.erase(std::prev(names.end()));
        }
    }
    if (errno != 0 && errno != ENOENT) {
        throw_errno("cannot list", path);
    }
    return names;
}

static void sync_name(const std::string &path)
{
    if ((errno = dbr_posix_sync_parent(AT_FDCWD, path.c_str())) != 0) {
        throw_errno("cannot flush the folder of", path);
    }
}

static void make_parents(const std::string &path)
{
    for (size_t end = 0; (end = path.find('/', end + 1)) != std::string::npos;) {
        std::string parent = path.substr(0, end);
        if (::access(parent.c_str(), F_OK) == 0) {
            continue;
        }
        // ENOENT: another process has removed the empty one above. The caller notices.
        if (::mkdir(parent.c_str(), 0777) != 0 && errno != EEXIST && errno != ENOENT) {
            throw_errno("cannot create the folder", parent);
        }
        sync_name(parent);
    }
}

static void warn_if_root_writes_for_another(const std::string &root)
{
    struct stat st = status_of(root);
    bool is_shared = (st.st_mode & S_IWGRP) != 0 && st.st_gid != 0;
    if (::geteuid() == 0 && (st.st_uid != 0 || is_shared)) {
        std::cerr << "debros: warning: root writes into " + root +
                         ", which another user has. Its archiver cannot write into "
                         "root's new folders: give them to it with chown or chmod\n";
    }
}

static void write_durably(int fd, std::string_view bytes, const std::string &path)
{
    while (!bytes.empty()) {
        ssize_t n = ::write(fd, bytes.data(), bytes.size());
        if (n < 0 && errno != EINTR) {
            throw_errno("cannot write", path);
        }
        bytes.remove_prefix(n > 0 ? static_cast<size_t>(n) : 0);
    }
    if ((errno = dbr_posix_sync(fd)) != 0) {
        throw_errno("cannot flush", path);
    }
}

// A file at `path` stays. link() is one step also on NFS. Not all file systems have it.
static void publish_new(const std::string &draft, const std::string &path)
{
    if (::link(draft.c_str(), path.c_str()) != 0 && errno != EEXIST) {
        errno = dbr_posix_rename_new(AT_FDCWD, draft.c_str(), path.c_str());
        if (errno != 0 && errno != EEXIST) {
            throw_errno("cannot write", path);
        }
    }
    ::unlink(draft.c_str());
}

class Folder final : public Bucket
{
  public:
    explicit Folder(const std::string &path)
        : root_(path.back() == '/' ? path : path + '/')
    {
    }

    void put(const std::string &name, std::string_view bytes) override
    {
        write(root_ + name, bytes,
              [&](const std::string &draft, const std::string &path) {
                  publish(draft, path);
              });
    }

    // Only for the top folder.
    void put_new(const std::string &name, std::string_view bytes) override
    {
        write(root_ + name, bytes, publish_new);
    }

    std::optional<std::string> get(const std::string &name) override
    {
        std::string path = root_ + name;
        OpenFile file;
        file.fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
        if (file.fd < 0 && errno == ENOENT) {
            return std::nullopt;
        }
        struct stat st = {};
        if (file.fd < 0 || ::fstat(file.fd, &st) != 0) {
            throw_errno("cannot read", path);
        }
        if (!S_ISREG(st.st_mode)) {
            return std::nullopt;
        }
        if (static_cast<std::uint64_t>(st.st_size) > max_object_bytes) {
            throw Failure(exit_limit, path + " is larger than any object of an archive");
        }
        std::string bytes(static_cast<size_t>(st.st_size), '\0');
        for (size_t done = 0; done < bytes.size();) {
            ssize_t n = ::read(file.fd, &bytes[done], bytes.size() - done);
            if (n > 0) {
                done += static_cast<size_t>(n);
            } else if (n == 0) {
                bytes.resize(done);
            } else if (errno != EINTR) {
                throw_errno("cannot read", path);
            }
        }
        return bytes;
    }

    void remove(const std::string &name) override
    {
        std::string path = root_ + name;
        if (::unlink(path.c_str()) != 0 && errno != ENOENT) {
            throw_errno("cannot remove", path);
        }
        std::lock_guard<std::mutex> lock(folders_);
        do {
            path.erase(path.rfind('/'));
        } while (path.size() > root_.size() && ::rmdir(path.c_str()) == 0);
    }

    void list(const std::string &prefix, const std::string &start_after,
              const Found &found) override
    {
        list_below(prefix, start_after, 0, found);
    }

  private:
    template <typename Publish>
    void write(const std::string &path, std::string_view bytes, Publish publish_draft)
    {
        prepare_root();
        OpenFile file;
        std::string draft = create_draft(file);
        try {
            write_durably(file.fd, bytes, path);
            publish_draft(draft, path);
        } catch (...) {
            ::unlink(draft.c_str());
            throw;
        }
        sync_name(path);
    }

    // False: `found` wants no more.
    bool list_below(const std::string &prefix, const std::string &start_after, int depth,
                    const Found &found)
    {
        if (depth > max_depth) {
            throw Failure(exit_failed, root_ + prefix +
                                           " is too deep for an archive: give a folder "
                                           "that has nothing else");
        }
        auto report = [&](const std::string &name) {
            if (name.back() == '/') {
                return list_below(name, start_after, depth + 1, found);
            }
            if (name <= start_after) {
                return true;
            }
            struct stat st = status_of(root_ + name);
            return !S_ISREG(st.st_mode) ||
                   found(name, static_cast<std::uint64_t>(st.st_size));
        };
        std::string after;
        if (start_after.rfind(prefix, 0) == 0) {
            after = start_after.substr(prefix.size());
            after = after.substr(0, after.find('/'));
        }
        for (;;) {
            std::set<std::string> names = read_batch(root_ + prefix, after);
            for (const std::string &name : names) {
                if (name[0] != '.' && name != "lost+found/" && !report(prefix + name)) {
                    return false;
                }
            }
            if (names.size() < max_batch_names) {
                return true;
            }
            after = *names.rbegin();
        }
    }

    // The later one of its writer and of the file system: their clocks can differ.
    std::time_t time_of(const std::string &draft) const
    {
        const char *digits = draft.c_str() + std::string_view(draft_prefix).size();
        return std::max<std::time_t>(std::strtoll(digits, nullptr, 10),
                                     status_of(root_ + draft).st_mtime);
    }

    // Also removes the drafts of killed writers. If one is alive, its put() fails.
    void prepare_root()
    {
        std::lock_guard<std::mutex> lock(folders_);
        if (!has_root_) {
            make_parents(root_);
            warn_if_root_writes_for_another(root_);
            has_root_ = true;
        } else if (!exists(root_)) {
            // A new one would lack the older objects, and may be on the wrong disk.
            throw Failure(
                exit_unavailable,
                "the folder " + root_ +
                    " is gone: mount it, or restart the archiver to begin anew");
        }
        std::time_t now = std::time(nullptr);
        if (now - swept_at_ < draft_life_s) {
            return;
        }
        swept_at_ = now;
        for (const std::string &name : read_batch(root_, draft_prefix)) {
            if (name.rfind(draft_prefix, 0) == 0 && time_of(name) < now - draft_life_s) {
                ::unlink((root_ + name).c_str());
            }
        }
    }

    // mkstemp() would ignore the umask.
    std::string create_draft(OpenFile &file)
    {
        std::string stem = root_ + draft_prefix + std::to_string(std::time(nullptr)) +
                           '-' + std::to_string(::getpid()) + '-';
        for (int i = 1;; i++) {
            std::string path = stem + std::to_string(n_drafts_++);
            file.fd = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
            if (file.fd >= 0) {
                return path;
            }
            if (errno != EEXIST || i == max_draft_names) {
                throw_errno("cannot write into", root_);
            }
        }
    }

    void publish(const std::string &draft, const std::string &path)
    {
        std::lock_guard<std::mutex> lock(folders_);
        for (int i = 1; ::rename(draft.c_str(), path.c_str()) != 0; i++) {
            if (errno != ENOENT || i == max_renames ||
                ::access(draft.c_str(), F_OK) != 0) {
                throw_errno("cannot write", path);
            }
            make_parents(path);
        }
    }

    const std::string root_; // ends with '/'
    std::mutex folders_;     // no thread uses a folder before it is durable
    bool has_root_ = false;
    std::time_t swept_at_ = 0;
    std::atomic<std::uint64_t> n_drafts_{0};
};

} // namespace folder_bucket

std::unique_ptr<Bucket> open_folder_bucket(const std::string &path)
{
    return std::make_unique<folder_bucket::Folder>(path);
}

} // namespace cli::archive
