// Where copies of databases are while the program works on them.
#pragma once
#include <cstdint>
#include <string>

namespace cli
{

// A new folder that only this user can open. It goes with all its files.
class WorkFolder
{
  public:
    WorkFolder();                                   // in TMPDIR
    explicit WorkFolder(const std::string &prefix); // of its path
    ~WorkFolder();
    WorkFolder(const WorkFolder &) = delete;
    WorkFolder &operator=(const WorkFolder &) = delete;

    std::string new_path();

  private:
    std::string path_;
    uint64_t n_files_ = 0;
};

// SIGINT, SIGTERM and SIGHUP still end the program at once, but first remove its work
// folders. Call it once, before the first thread.
void remove_work_folders_on_signal();

} // namespace cli
