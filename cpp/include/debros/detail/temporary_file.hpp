// A temporary file that only this user can open.
#pragma once
#include "error.hpp"

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <string>

#ifdef _WIN32
#include <filesystem>
#include <random>
#else
#include <unistd.h> // <filesystem> would slow down the build of every program
#endif

namespace debros::detail
{

// The path for one file, in UTF-8 and in a new folder. The destructor removes both.
class TemporaryFile
{
  public:
#ifdef _WIN32
    // The folder inherits the rights of TMP, which Windows gives to each user.
    TemporaryFile()
    {
        std::random_device random;
        std::error_code why;
        folder_ = std::filesystem::temp_directory_path(why) /
                  ("debros-" + std::to_string(random()) + std::to_string(random()));
        auto text = folder_.u8string();
        path_.assign(text.begin(), text.end());
        if (why || !std::filesystem::create_directory(folder_, why)) {
            throw Error(DEBROS_EIO, "cannot create the temporary folder " + path_ + ": " +
                                        why.message() + "; set TMP");
        }
        path_ += "/copy.db";
    }
    ~TemporaryFile()
    {
        std::error_code ignored;
        std::filesystem::remove_all(folder_, ignored);
    }
#else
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
#endif
    TemporaryFile(const TemporaryFile &) = delete;
    TemporaryFile &operator=(const TemporaryFile &) = delete;

    const std::string &path() const noexcept
    {
        return path_;
    }

  private:
#ifdef _WIN32
    std::filesystem::path folder_;
#else
    std::string folder_;
#endif
    std::string path_;
};

} // namespace debros::detail
