#include "process/process_table.hpp"

#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace cli
{
namespace
{

constexpr int fields_before_start = 15; // after SESSION

// Reads /proc/PID/stat: "PID (NAME) STATE PARENT GROUP SESSION ...". NAME may contain any
// character. False: the process has ended.
bool read_stat(const std::string &folder, ProcessInfo &out)
{
    std::string text;
    std::ifstream file(folder + "/stat");
    std::getline(file, text, '\0');
    std::size_t begin = text.find('(');
    std::size_t end = text.rfind(')');
    if (begin == std::string::npos || end == std::string::npos) {
        return false;
    }
    char state = 0;
    pid_t group = 0;
    std::istringstream rest(text.substr(end + 1));
    rest >> state >> out.parent >> group >> out.session;
    std::string skipped;
    for (int i = 0; i < fields_before_start; i++) {
        rest >> skipped;
    }
    rest >> out.start;
    out.pid = static_cast<pid_t>(std::strtol(text.c_str(), nullptr, 10));
    out.name = text.substr(begin + 1, end - begin - 1);
    return rest && state != 'Z' && state != 'X';
}

} // namespace

std::vector<ProcessInfo> all_processes()
{
    std::vector<ProcessInfo> out;
    std::error_code error;
    for (std::filesystem::directory_iterator at("/proc", error), end; !error && at != end;
         at.increment(error)) {
        ProcessInfo process;
        std::string name = at->path().filename();
        if (name.find_first_not_of("0123456789") == std::string::npos &&
            read_stat(at->path(), process)) {
            out.push_back(std::move(process));
        }
    }
    return out;
}

bool ignores_hangup(pid_t pid)
{
    const std::string label = "SigIgn:";
    std::ifstream file("/proc/" + std::to_string(pid) + "/status");
    for (std::string line; std::getline(file, line);) {
        if (line.compare(0, label.size(), label) == 0) {
            auto mask = std::strtoull(line.c_str() + label.size(), nullptr, 16);
            return (mask >> (SIGHUP - 1) & 1) != 0;
        }
    }
    return false;
}

std::string pipe_name(pid_t pid, int fd)
{
    std::error_code error;
    std::string link = "/proc/" + std::to_string(pid) + "/fd/" + std::to_string(fd);
    std::string name = std::filesystem::read_symlink(link, error);
    return name.rfind("pipe:", 0) == 0 ? name : "";
}

} // namespace cli
