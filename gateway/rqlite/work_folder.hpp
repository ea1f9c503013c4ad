// The folder of one backup or load, below Settings::temporary_folder. All that uses
// the disk runs on the disk thread, also the destructor.
#pragma once
#include "gateway/settings.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace gateway::rqlite
{

class WorkFolder
{
  public:
    WorkFolder() = default;
    ~WorkFolder(); // removes it with its files
    WorkFolder(const WorkFolder &) = delete;
    WorkFolder &operator=(const WorkFolder &) = delete;

    void create(const Settings &settings); // throws Refusal
    const std::string &path() const
    {
        return path_;
    }
    // Twice the reserve of the node, so that its ordinary writes still have room.
    std::uint64_t keep_free() const
    {
        return keep_free_;
    }
    // Throws Refusal (507) if so many bytes do not fit.
    void need_room(std::uint64_t bytes) const;

    // These throw Refusal. The file is job::file, and stays open as long as the folder.
    void append(std::string_view bytes);
    // The next part of the file; empty at its end.
    std::string read();
    std::uint64_t size();

  private:
    void open_file(int flags);

    std::string path_;
    std::uint64_t keep_free_ = 0;
    int fd_ = -1;
};

// Removes the folders that a crash has left.
void remove_work_folders(const Settings &settings);

} // namespace gateway::rqlite
