#include "process/work_folder.hpp"

#include "files.hpp"
#include "options.hpp"
#include "process/signals.hpp"

#include <cstdio>
#include <cstdlib>
#include <memory>
#include <mutex>
#include <set>
#include <thread>

#include <dirent.h>
#include <unistd.h>

namespace cli
{
namespace
{

constexpr int max_folder_sweeps = 1000;

struct WorkFolders {
    std::mutex mutex;
    std::set<std::string> paths;
};

// It is never destroyed, because a signal can come during exit().
WorkFolders &work_folders()
{
    static auto *all = new WorkFolders;
    return *all;
}

std::string temporary_prefix()
{
    std::string parent = environment("TMPDIR");
    return (parent.empty() ? "/tmp" : parent) + "/debros-";
}

// After a signal, another thread can still add files.
void remove_work_folder(const std::string &path)
{
    for (int i = 0; i < max_folder_sweeps && ::rmdir(path.c_str()) != 0; i++) {
        DIR *folder = ::opendir(path.c_str());
        if (folder == nullptr) {
            return;
        }
        while (const dirent *entry = ::readdir(folder)) {
            ::unlinkat(::dirfd(folder), entry->d_name, 0);
        }
        ::closedir(folder);
    }
}

[[noreturn]] void end_by_signal(int number)
{
    std::signal(number, SIG_DFL);
    exit_on_interrupt();
    sigset_t one;
    sigemptyset(&one);
    sigaddset(&one, number);
    pthread_sigmask(SIG_UNBLOCK, &one, nullptr);
    std::raise(number);
    std::_Exit(128 + number); // Process 1 has no default actions.
}

} // namespace

WorkFolder::WorkFolder() : WorkFolder(temporary_prefix())
{
}

// With "./", SQLite cannot take a path for a URI.
WorkFolder::WorkFolder(const std::string &prefix)
    : path_((prefix[0] == '/' ? "" : "./") + prefix + "XXXXXX")
{
    std::lock_guard lock(work_folders().mutex);
    if (::mkdtemp(path_.data()) == nullptr) {
        throw_errno("cannot create a folder in", path_.substr(0, path_.rfind('/') + 1));
    }
    work_folders().paths.insert(path_);
}

WorkFolder::~WorkFolder()
{
    std::lock_guard lock(work_folders().mutex);
    remove_work_folder(path_);
    work_folders().paths.erase(path_);
}

std::string WorkFolder::new_path()
{
    return path_ + "/" + std::to_string(++n_files_) + ".db";
}

void remove_work_folders_on_signal()
{
    struct sigaction hangup = {};
    sigaction(SIGHUP, nullptr, &hangup);
    bool has_nohup = hangup.sa_handler == SIG_IGN;
    auto numbers = {SIGINT, SIGTERM, has_nohup ? SIGTERM : SIGHUP};
    std::thread([signals = std::make_unique<Signals>(numbers)] {
        int number = 0;
        while (number == 0) {
            number = signals->next(-1);
        }
        // Work that misses its files waits for this lock before it can report that.
        std::lock_guard lock(work_folders().mutex);
        for (const std::string &path : work_folders().paths) {
            // First the name goes, so that SQLite creates no empty file in their place.
            std::string away = path + "-ended";
            bool is_away = std::rename(path.c_str(), away.c_str()) == 0;
            remove_work_folder(is_away ? away : path);
        }
        end_by_signal(number);
    }).detach();
}

} // namespace cli
