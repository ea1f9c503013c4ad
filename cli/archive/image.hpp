// A database in a file of this machine, which takes page sets and changes.
#pragma once
#include "archive/format.hpp"
#include "pages/replay.h"

namespace cli::archive
{

// Only this user can read it. Errors are thrown as Failure.
class WorkFile
{
  public:
    WorkFile(std::string path, bool is_new);
    ~WorkFile();
    WorkFile(const WorkFile &) = delete;
    WorkFile &operator=(const WorkFile &) = delete;

    // False: see errno.
    bool try_read(void *out, size_t size, uint64_t at) const;
    bool try_write(const void *data, size_t size, uint64_t at) const;
    void require(bool has_worked) const;
    void resize(uint64_t size) const;
    void sync() const;

    const std::string &path() const
    {
        return path_;
    }

  private:
    std::string path_;
    int fd_;
};

// The checksums of a database, while it takes the parts of a set.
class SetCheck
{
  public:
    explicit SetCheck(End before = {}) : checksums_(std::move(before.checksums))
    {
    }
    void begin(const End &end);
    bool add(const Part &part);             // false: a page is behind the end
    bool has_reached(const End &end) const; // whether all pages are those of `end`

  private:
    std::vector<uint32_t> checksums_;
};

class Image
{
  public:
    enum Outcome {
        applied,
        waiting, // for its last part
        gap,     // It does not follow this state.
        wrong    // It does not give its sum. The file is of no use.
    };

    explicit Image(const std::string &path);

    void add(const Part &part);
    void end_set(const End &end);
    Outcome take(const dbr_replay_part &part);
    void finish(); // cuts the file to its pages

    uint64_t sum() const
    {
        return state_.sum;
    }

  private:
    Outcome apply(const dbr_replay_part &part);
    void hold(const dbr_replay_part &part);
    Outcome apply_held();

    WorkFile file_;
    dbr_replay state_{};
    // The last part of a change may never come, so the others wait in a file.
    std::vector<dbr_replay_part> held_;
    std::optional<WorkFile> spool_;
    uint64_t spooled_ = 0;
};

} // namespace cli::archive
