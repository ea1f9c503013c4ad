// The log of a node: lines for people or for programs, on stderr or in a file.
#pragma once
#include <debros/debros.hpp>

#include <mutex>
#include <string>

namespace cli
{

// "2026-11-23T04:05:06.789Z".
std::string utc_text(std::chrono::system_clock::time_point time);

// Including the newline. Text: TIME LEVEL MODULE [PEER]: MESSAGE. JSON: an object with
// strings. Both have no control characters, because people read log files at a terminal.
std::string log_line(const debros::LogRecord &record, bool json);

// Writes each line with one system call, so that the file can be moved at any time. May
// be used by any thread.
class LogWriter
{
  public:
    // "": stderr. Throws Failure when the file cannot be opened.
    LogWriter(std::string file, bool json);
    ~LogWriter();
    LogWriter(const LogWriter &) = delete;
    LogWriter &operator=(const LogWriter &) = delete;

    // When the file cannot be written, for example because the disk is full, the line
    // goes to stderr.
    void write(const debros::LogRecord &record);
    // Opens the file by its name again, because the old one was moved. False: it cannot
    // be opened, and the old file stays in use.
    bool reopen();
    bool has_file() const noexcept
    {
        return !file_.empty();
    }

  private:
    std::string file_;
    bool json_;
    std::mutex mutex_;
    int fd_;
};

} // namespace cli
